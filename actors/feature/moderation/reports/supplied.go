package reports

import (
	"encoding/binary"
	"encoding/json"
	"slices"

	"google.golang.org/protobuf/encoding/protojson"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
)

// The server cannot read encrypted messages, and does not store the messages of rooms, so the reporter supplies
// them. The functions in this file run on the reporter's entity. Signing the messages of rooms would prevent forged
// reports there, but add work to every message.

const (
	// maxPayloadBytes is the encryption protocol's limit for a payload.
	maxPayloadBytes = 20 << 10
	// maxUploads limits the decrypted attachments of a report. It is enough for one album.
	maxUploads = 10
)

func validateDecrypted(messages []*pb.DecryptedMessage) error {
	if len(messages) > maxEarlier+1 {
		return entity.ErrTooManyItems.With("decrypted", maxEarlier+1)
	}
	uploads := 0
	for _, m := range messages {
		if m.Payload == "" || len(m.Payload) > maxPayloadBytes {
			return entity.ErrFieldInvalid.With("decrypted.payload", "must be 1 byte to 20 KiB long")
		}
		uploads += len(m.Uploads)
		if uploads > maxUploads {
			return entity.ErrTooManyItems.With("decrypted.uploads", maxUploads)
		}
	}
	return nil
}

func roomMessageReport(tx *entity.Tx, req *pb.SendReportRequest) (*pb.FileReportRequest, error) {
	room := entity.AskOptional[*pb.QuoteReportedResponse](tx, &pb.QuoteReportedRequest{ConversationId: req.ConversationId})
	switch err := conversation.ValidateContent(tx, req.RoomMessage); {
	case room.GetReport().GetSubject().GetType() != pb.CaseSubject_ROOM:
		return nil, conversation.ErrRoomNotFound
	case err != nil:
		return nil, err
	case !isAcceptable(tx, req.RoomMessage):
		return nil, entity.ErrFieldInvalid.With("room_message", "must be valid content without files")
	}
	return &pb.FileReportRequest{
		Subject:  unstoredMessage(tx, req.ConversationId, conversation.PlainText(req.RoomMessage)),
		About:    req.UserId,
		Evidence: []*pb.CaseEntry{{Author: req.UserId, Evidence: &pb.Evidence{Content: req.RoomMessage, Unverified: true}}},
	}, nil
}

func secretChatReport(tx *entity.Tx, req *pb.SendReportRequest) (*pb.FileReportRequest, error) {
	reported := req.Decrypted[len(req.Decrypted)-1]
	if reported.Own {
		return nil, errCannotReportSelf
	}
	var records []*pb.CaseEntry
	for _, m := range req.Decrypted {
		record := &pb.CaseEntry{Author: req.UserId, Evidence: &pb.Evidence{}}
		if m.Own {
			record.Author = tx.Caller().User
		}
		_ = json.Unmarshal(payloadField(m.Payload, "at"), &record.Evidence.SentAt) // The time is optional.
		records = append(records, record)
	}
	evidence, err := decryptedEvidence(tx, req.Decrypted, records)
	return &pb.FileReportRequest{Subject: unstoredMessage(tx, 0, reported.Payload), About: req.UserId, Evidence: evidence}, err
}

// unstoredMessage identifies a message that has no seq by a keyed hash of its text.
func unstoredMessage(v entity.Viewer, conversationID uint64, text string) *pb.CaseSubject {
	hash := binary.BigEndian.Uint64(v.KeyedHash("reported message", text)) >> (64 - entity.NumberBits)
	return &pb.CaseSubject{Type: pb.CaseSubject_MESSAGE, ConversationId: conversationID, ItemId: hash}
}

// decryptedEvidence returns an entry for each message and each of its uploads. records has the author, time and
// commitment of each message. A message with an empty record is omitted.
func decryptedEvidence(v entity.Viewer, messages []*pb.DecryptedMessage, records []*pb.CaseEntry) (entries []*pb.CaseEntry, err error) {
	for i, m := range messages {
		record := records[i].Evidence
		if record == nil {
			continue
		}
		add := func(content *pb.Content, verified bool) {
			entries = append(entries, &pb.CaseEntry{Author: records[i].Author, Evidence: &pb.Evidence{
				Content: content, SentAt: record.SentAt, Context: i < len(messages)-1, Unverified: !verified,
			}})
		}
		add(payloadContent(v, m.Payload), conversation.MatchesCommitment(record.Content, m.Key, m.Payload))
		for _, ref := range m.Uploads {
			content, err := uploadContent(v, ref)
			if err != nil {
				return nil, err
			}
			add(content, false)
		}
	}
	return entries, nil
}

// payloadContent returns the content in a payload. If that is invalid, it returns the whole payload as text, so
// that a sender cannot evade reports with malformed messages.
func payloadContent(v entity.Viewer, payload string) *pb.Content {
	content := &pb.Content{}
	if protojson.Unmarshal(payloadField(payload, "content"), content) != nil || !isAcceptable(v, content) {
		return pb.TextContent(payload)
	}
	return content
}

// payloadField returns a field of a JSON object, or nil. Decoding into a struct would ignore case, so a sender
// could show "content" to the recipient and "Content" to reviewers.
func payloadField(payload, name string) json.RawMessage {
	var fields map[string]json.RawMessage
	if json.Unmarshal([]byte(payload), &fields) != nil {
		return nil
	}
	return fields[name]
}

// isAcceptable reports whether supplied content is valid and refers to no user's file, which the case would
// disclose to its reviewers.
func isAcceptable(v entity.Viewer, content *pb.Content) bool {
	return conversation.ValidateContent(v, content) == nil && !slices.ContainsFunc(conversation.Files(content), func(ref string) bool {
		owner, _ := conversation.ParseFileRef(v, ref)
		return owner != 0
	})
}

// uploadContent returns one of the reporter's uploads as an image or a document.
func uploadContent(v entity.Viewer, ref string) (*pb.Content, error) {
	file := trust.OwnUpload(v, ref)
	if file.GetMetadata() == nil {
		return nil, entity.ErrFieldInvalid.With("decrypted.uploads", "must be files that you have uploaded completely")
	}
	return trust.UploadContent(ref, file), nil
}

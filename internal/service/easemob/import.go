package easemob

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/internal/service/easemob/payload"
)

type importParams struct {
	sendParams
	Target text   `json:"target"`
	At     number `json:"msg_timestamp"` // Unix milliseconds
}

func importToUser(r *request) (any, error) {
	p, message, err := r.decodeImport()
	if err != nil {
		return nil, err
	}
	if userID(*p.From) == entity.AdminID {
		if err := r.ensureAdmin(); err != nil {
			return nil, err
		}
	}
	message.Author.UserId = userID(*p.From)
	direct, err := asTenant[*pb.ImportChatResponse](r, &pb.ImportDirectRequest{UserId: userID(*p.From), PeerId: userID(p.Target)})
	if err != nil {
		return nil, err
	}
	return r.importMessage(direct.ConversationId, message)
}

// importToGroup imports a message from admin as a system message, like toGroup.
func importToGroup(r *request) (any, error) {
	p, message, err := r.decodeImport()
	if err != nil {
		return nil, err
	}
	id, err := parseRecipientID(string(p.Target))
	if err != nil {
		return nil, illegalArgument("target must be a group ID")
	}
	if userID(*p.From) == entity.AdminID {
		message.Author = nil
	}
	return r.importMessage(id, message)
}

// decodeImport returns the request's message. Its author has a user ID only if the sender is registered.
func (r *request) decodeImport() (*importParams, *pb.ImportMessage, error) {
	var p importParams
	switch {
	case r.decode(&p) != nil:
		return nil, nil, errInvalidMessageBody
	case p.From == nil || *p.From == "":
		return nil, nil, illegalArgument("from not allow empty")
	case p.Target == "":
		return nil, nil, illegalArgument("target not allow empty")
	case p.Type == "":
		return nil, nil, illegalArgument("type not allow empty")
	case len(p.Body) == 0:
		return nil, nil, illegalArgument("message body not allow empty")
	case p.At < 0:
		return nil, nil, illegalArgument("msg_timestamp must not be negative")
	}
	m, err := r.newMessage(&p.sendParams)
	if err != nil {
		return nil, nil, err
	}
	message := &pb.ImportMessage{At: int64(p.At), Author: &pb.ImportAuthor{Name: userID(*p.From)}, Content: m.content}
	if m.from != entity.AdminID {
		message.Author.UserId = m.from
	}
	// Easemob's requests have no message ID, so a message is identified by its sender, time and content.
	identity := []any{userID(*p.From), p.At, p.Type, p.Body, m.content.Ext, r.x.Header("Idempotency-Key")}
	if p.At == 0 {
		message.At = r.Now().UnixMilli()
		identity = append(identity, m.requestID)
	}
	encoded, err := json.Marshal(identity)
	hash := sha256.Sum256(encoded)
	message.SourceId = "easemob:" + hex.EncodeToString(hash[:])
	return &p, message, err
}

func (r *request) importMessage(conversation uint64, message *pb.ImportMessage) (any, error) {
	resp, err := asTenant[*pb.ImportMessagesResponse](r, &pb.ImportMessagesRequest{
		ConversationId: conversation,
		Messages:       []*pb.ImportMessage{message},
	})
	if err != nil {
		return nil, err
	}
	result := resp.Results[0]
	switch {
	case slices.Contains([]string{"message_too_large", "message_too_long"}, result.Error.GetReason()):
		return nil, errMessageTooLarge
	case result.Status == pb.ImportResult_SKIPPED:
		return nil, illegalArgument("%s", result.Error.GetDetail())
	}
	return &response{Data: object{"msg_id": payload.MessageID(conversation, result.Seq)}}, nil
}

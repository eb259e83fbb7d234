package reports

import (
	"cmp"
	"slices"
	"strings"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
)

// The functions in this file run on the conversation that contains the reported item.

func quote(v *entity.View, req *pb.QuoteReportedRequest) (resp *pb.QuoteReportedResponse, err error) {
	resp = &pb.QuoteReportedResponse{}
	switch {
	case req.Seq == 0:
		resp.Report, err = quoteConversation(v, req)
	case conversation.HasPosts(v) || req.ItemId != 0:
		resp.Report, err = quotePost(v, req)
	default:
		return quoteMessage(v, req)
	}
	if err == nil {
		return resp, nil
	}
	if _, notReader := conversation.RequireReader(v); notReader != nil { // Do not reveal that the conversation exists.
		return nil, notReader
	}
	return nil, err
}

// quoteConversation returns a report about the conversation itself, for which its owner is responsible.
func quoteConversation(v *entity.View, req *pb.QuoteReportedRequest) (*pb.FileReportRequest, error) {
	info := conversation.Of(v)
	if info == nil || info.DissolvedAt != 0 || !knowsConversation(v, req.Link) {
		return nil, conversation.ErrNotFound
	}
	subject := &pb.CaseSubject{ConversationId: v.Self().ID}
	report := &pb.FileReportRequest{Subject: subject, About: conversation.Owner(v)}
	switch info.Type {
	case pb.Conversation_GROUP:
		subject.Type = pb.CaseSubject_GROUP
	case pb.Conversation_CHANNEL:
		subject.Type = pb.CaseSubject_CHANNEL
	case pb.Conversation_TRIBE:
		subject.Type = pb.CaseSubject_TRIBE
	case pb.Conversation_ROOM:
		room, _ := conversation.Rooms.Get(v)
		subject.Type = pb.CaseSubject_ROOM
		report.About = room.OwnerId
	case pb.Conversation_PAGE:
		subject.Type = pb.CaseSubject_PAGE
		report.About = info.PageOf
		return report, nil
	default:
		return nil, entity.ErrFieldInvalid.With("seq", "or user_id is required in this type of conversation")
	}
	t := conversation.Tribes.Edit(v)
	texts := description("", info.Name, info.Username, t.Description, t.Rules, strings.Join(t.Tags, ", "), t.Question, info.Announcement)
	report.Evidence = []*pb.CaseEntry{{Author: report.About, Evidence: &pb.Evidence{Content: texts}}}
	if photo := cmp.Or(t.Cover.GetMedia().GetRef(), info.Photo); photo != "" { // A separate entry, so that its uploader's erasure finds it.
		uploader := conversation.Name(v, cmp.Or(t.CoverBy, info.PhotoBy))
		report.Evidence = append(report.Evidence, &pb.CaseEntry{Author: uploader, Evidence: &pb.Evidence{Content: description(photo)}})
	}
	if _, scope, err := conversation.RequireReaderOrVisitor(v); err == nil && !info.Encrypted && (req.IncludeEarlier || conversation.IsPublic(v)) {
		report.Evidence = append(report.Evidence, earlierMessages(v, scope, scope.Last(v.Head().Seq)+1)...)
	}
	return report, nil
}

// knowsConversation reports whether the caller can see the conversation, or once could. A ban does not prevent
// a report. The IDs of rooms and pages cannot be guessed, so knowing one is sufficient.
func knowsConversation(v *entity.View, link string) bool {
	info := conversation.Of(v)
	switch info.Type {
	case pb.Conversation_ROOM:
		return conversation.Rooms.Has(v)
	case pb.Conversation_PAGE:
		return info.PageOf != ""
	}
	m, _ := conversation.Member(v, v.Caller().User)
	return len(m.GetReadable()) > 0 || conversation.IsPublic(v) || info.Visibility > pb.Conversation_HIDDEN ||
		entity.AskOptional[*pb.GetGroupResponse](v, &pb.GetGroupRequest{ConversationId: v.Self().ID, Link: link}) != nil
}

// quotePost returns a report about a post or an album item.
func quotePost(v *entity.View, req *pb.QuoteReportedRequest) (*pb.FileReportRequest, error) {
	if req.ItemId != 0 {
		key := pb.AlbumEntryKey{Seq: req.Seq, Id: req.ItemId}
		item, err := conversation.AlbumItem(v, key)
		if err != nil {
			return nil, err
		}
		return trust.AlbumItemReport(v, key, item), nil
	}
	event, post, err := conversation.Post(v, req.Seq)
	if err != nil {
		return nil, err
	}
	return messageReport(v, event, post), nil
}

// quoteMessage returns a report about a chat message or a comment.
func quoteMessage(v *entity.View, req *pb.QuoteReportedRequest) (*pb.QuoteReportedResponse, error) {
	me, scope, err := conversation.RequireReaderOrVisitor(v)
	if err != nil {
		return nil, err
	}
	event, message, err := conversation.MessageWithin(v, req.Seq, scope)
	switch {
	case err != nil:
		return nil, err
	case message.Revoked:
		return nil, conversation.ErrRevoked.With(req.Seq)
	}
	report := messageReport(v, event, message)
	if conversation.Of(v).Encrypted {
		return quoteEncrypted(v, scope, report, req.EncryptedSeqs)
	}
	if req.IncludeEarlier {
		report.Evidence = append(earlierMessages(v, scope, req.Seq), report.Evidence...)
	}
	if me.Expelled && conversation.ModeratesParentTribe(v, me.UserId) { // A case must not restore their access to the group's files.
		report.TribeId = 0
		for _, entry := range report.Evidence {
			entry.StaffOnly = true
		}
	}
	return &pb.QuoteReportedResponse{Report: report}, nil
}

func messageReport(v *entity.View, event *entity.Event, message *pb.MessageSent) *pb.FileReportRequest {
	entry := messageEvidence(v, event, message)
	report := &pb.FileReportRequest{About: trust.Accused(v, event, message), ForStaff: entry.StaffOnly, Evidence: []*pb.CaseEntry{entry}}
	report.Subject = trust.MessageSubject(v, event.Seq)
	report.TribeId = conversation.TribeOf(v)
	report.Subject.EditedAt = message.EditedAt
	return report
}

// messageEvidence copies a message. A view-once image is only for staff, or else a tribe's moderator could keep
// one by reporting it. A forwarded message is copied too, or else its sender could destroy the evidence by deleting
// the original.
func messageEvidence(v *entity.View, event *entity.Event, message *pb.MessageSent) *pb.CaseEntry {
	content := message.Content.CloneVT()
	entry := trust.MessageEvidence(v, event, message, content)
	if image := content.GetImage(); image.GetOnce() {
		image.Once, entry.StaffOnly = false, true
	}
	return entry
}

// earlierMessages copies those of the maxEarlier messages before seq that the caller can read, oldest first.
func earlierMessages(v *entity.View, scope entity.ReadScope, seq uint64) []*pb.CaseEntry {
	var seqs []uint64
	v.MessagesBefore(seq, func(e *entity.Event) bool {
		seqs = append(seqs, e.Seq)
		return len(seqs) < maxEarlier
	})
	slices.Reverse(seqs)
	entries := slices.DeleteFunc(copyMessages(v, scope, seqs), func(e *pb.CaseEntry) bool { return e.Evidence == nil })
	for _, entry := range entries {
		entry.Evidence.Context = true
	}
	return entries
}

// copyMessages returns an entry for each seq. It is empty if the message is deleted or hidden.
func copyMessages(v *entity.View, scope entity.ReadScope, seqs []uint64) []*pb.CaseEntry {
	return entity.Each(v, seqs, func(seq uint64) *pb.CaseEntry {
		event, message, err := conversation.MessageWithin(v, seq, scope)
		if err != nil || message.Content == nil {
			return &pb.CaseEntry{}
		}
		return messageEvidence(v, event, message)
	})
}

// quoteEncrypted adds the server's records of the messages that the reporter has decrypted.
func quoteEncrypted(v *entity.View, scope entity.ReadScope, report *pb.FileReportRequest, seqs []uint64) (*pb.QuoteReportedResponse, error) {
	if len(seqs) == 0 {
		return nil, entity.ErrFieldRequired.With("decrypted")
	}
	records := copyMessages(v, scope, seqs)
	if last := len(seqs) - 1; seqs[last] != report.Subject.Seq {
		edit := records[last]
		if edit.Author != report.About || !edit.Evidence.GetContent().GetEncrypted().GetQuiet() {
			return nil, entity.ErrFieldInvalid.With("decrypted", "must end with the reported message or its last edit")
		}
		report.Subject.EditedAt = edit.Evidence.SentAt
	}
	return &pb.QuoteReportedResponse{Report: report, Encrypted: records}, nil
}

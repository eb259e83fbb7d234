package trust

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// MessageSubject identifies the message at seq.
func MessageSubject(v entity.Viewer, seq uint64) *pb.CaseSubject {
	subject := &pb.CaseSubject{Type: pb.CaseSubject_MESSAGE, ConversationId: v.Self().ID, Seq: seq}
	switch {
	case conversation.HasPosts(v):
		subject.Type = pb.CaseSubject_POST
	case conversation.IsThread(v) && !conversation.IsChatThread(v):
		subject.Type = pb.CaseSubject_COMMENT
	}
	return subject
}

// Accused returns the user who wrote the current version of a message, or "" for the tenant and assistants.
func Accused(v entity.Viewer, event *entity.Event, message *pb.MessageSent) string {
	switch {
	case entity.IsAssistant(event.By):
		return ""
	case message.Imported != nil && message.Edited == 0 && conversation.Of(v).GetImportState().GetImporter() != 0:
		return conversation.Importer(v) // The importer could have forged it.
	case !event.HasAuthor() && !message.System: // A channel does not record who wrote an unsigned post.
		return conversation.Owner(v)
	}
	return event.By
}

// MessageEvidence returns a case entry that attributes content to the author of a message.
func MessageEvidence(v entity.Viewer, event *entity.Event, message *pb.MessageSent, content *pb.Content) *pb.CaseEntry {
	evidence := &pb.Evidence{Content: content, SentAt: event.At, Forwarded: message.Forwarded != nil}
	if message.Imported != nil {
		evidence.Imported = true
		evidence.ImportedBy = conversation.Importer(v)
		evidence.AuthorName = message.Imported.AuthorName
	}
	return &pb.CaseEntry{Author: event.By, Evidence: evidence}
}

// Package automod opens cases about spam and prohibited content. It never blocks or deletes a message.
//
// spam.go detects one text sent to many places, and samples.go near copies of confirmed spam. limit.go limits
// a suspected spammer until staff decide. Word rules and classifiers need configuration and I/O, so they run in
// internal/service/review, which calls the methods in this file.
//
// The spam rules are fixed, because a trained model does not carry over between communities. They need no trial mode,
// because a hit only opens a case.
package automod

import (
	"cmp"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
)

// Feature implements the Automod service.
var Feature = entity.Feature{Name: "automod", Parts: []entity.Part{
	entity.After(onMessageSent),
	entity.After(onMessageEdited),
	entity.Define("automod", conversation.ImportHook(onImported)),
	entity.After(onGroupChanged),
	entity.Command(checkImported),
	entity.Command(check),
	entity.Query(inspect),
	entity.Query(isStranger),
	entity.Query(isOpen),

	entity.Before(beforeFinishCase),
	entity.Command(setSamples),
	entity.Query(match),

	entity.Before(beforeFileReport),
	entity.Command(suspect),
	entity.Command(limit),

	entity.ConsumedBy(entity.Consumer{Name: "content_review", Events: []proto.Message{&pb.MessageSent{}, &pb.MessageEdited{}}, Imports: true}),
	entity.Query(reviewText),
	entity.Command(flag),
}}

// reviewText skips conversations that no other person reads. Encrypted messages have no text.
func reviewText(v *entity.View, req *pb.ReviewTextRequest) (*pb.ReviewTextResponse, error) {
	seq := req.Seq
	if e := v.Event(seq); e != nil {
		if edited, ok := e.Body.(*pb.MessageEdited); ok {
			seq = edited.Seq
		}
	}
	_, sent := userMessage(v, seq)
	if info := conversation.Of(v); sent == nil || info.Type == pb.Conversation_SAVED || info.Assistant != "" {
		return &pb.ReviewTextResponse{}, nil
	}
	return &pb.ReviewTextResponse{Text: conversation.PlainText(sent.Content), Seq: seq, Edited: sent.Edited}, nil
}

// userMessage returns the message at seq, or nil if it is deleted or a user did not write it.
func userMessage(v entity.Viewer, seq uint64) (*entity.Event, *pb.MessageSent) {
	e, sent, err := conversation.MessageWithin(v, seq, entity.FullScope)
	if err != nil || sent.Revoked || sent.System || entity.IsAssistant(e.By) {
		return nil, nil
	}
	return e, sent
}

func flag(tx *entity.Tx, req *pb.FlagMessageRequest) (*pb.FlagMessageResponse, error) {
	e, sent := userMessage(tx, req.Seq)
	if sent == nil || !req.AboutSender && sent.Edited != req.Edited { // The new version gets its own review.
		return &pb.FlagMessageResponse{}, nil
	}
	subject := trust.MessageSubject(tx, req.Seq)
	subject.EditedAt = sent.EditedAt
	if req.AboutSender {
		subject = &pb.CaseSubject{Type: pb.CaseSubject_USER}
	}
	// Staff get only the text that the detector read. Attachments need a report by a recipient.
	text := cmp.Or(conversation.TextOf(sent.Content), &pb.Text{})
	trust.Report(tx, &pb.FileReportRequest{
		Subject: subject, About: trust.Accused(tx, e, sent),
		Report:   &pb.CaseEntry{Reason: req.Reason, Text: req.Note, StaffOnly: true},
		Evidence: []*pb.CaseEntry{trust.MessageEvidence(tx, e, sent, pb.TextContent(text.Text, text.Entities...))},
	})
	return &pb.FlagMessageResponse{}, nil
}

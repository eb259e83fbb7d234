// Package webhooks reads events for a tenant's webhook, and lets the webhook accept, refuse or rewrite
// user-written text. Features declare both in their .proto files, with webhook: true on an event and
// the (user_text) option on a field. internal/service/webhooks sends the requests.
//
// An event is read at delivery time, so erased data is never sent from a queue. An edited message
// is delivered with its current content, a revoked one as revoked, and a deleted event not at all.
package webhooks

import (
	"cmp"
	"strings"
	"unicode"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Feature registers the pre-send check, and the events that webhooks receive.
var Feature = entity.Feature{Name: "webhooks", Parts: []entity.Part{
	entity.External[*pb.CheckMessageRequest, *pb.CheckMessageResponse](),
	entity.AfterCommands(checkHookFor),
	entity.Define("forwards", conversation.ForwardChecker(checkForwarded)),
	entity.Query(show),
	entity.Query(showAccount),
	entity.Query(showReport),
	entity.ConsumedBy(entity.Consumer{Name: "webhooks", Selects: isDelivered}),

	entity.After(watchForUnread),
	entity.Command(findUnread),
	entity.Query(unreadFilter),
	entity.Command(reportUnread),
	entity.Query(showUnread),

	entity.Query(showCallback),
	callbackConsumer("1"), callbackConsumer("2"), callbackConsumer("3"), callbackConsumer("4"),
}}

// isDelivered reports whether an event is declared with webhook: true.
func isDelivered(event proto.Message) bool { return optionsOf(event).GetWebhook() }

func optionsOf(event proto.Message) *pb.EventType {
	return proto.GetExtension(event.ProtoReflect().Descriptor().Options(), pb.E_Event).(*pb.EventType)
}

// show returns a conversation event with the tenant's unrestricted read access. For seq 0, it returns only the setting.
func show(v *entity.View, req *pb.ShowWebhookRequest) (*pb.ShowWebhookResponse, error) {
	if req.Seq == 0 {
		return &pb.ShowWebhookResponse{Setting: settingOf(v, 0)}, nil
	}
	event := v.Event(req.Seq)
	post := req.Seq
	if event == nil || conversation.IsThread(v) && event.Type.Name == "GroupDissolved" { // Deleting a post implies that its thread is deleted.
		return &pb.ShowWebhookResponse{}, nil
	}
	if change, ok := event.Body.(interface{ GetSeq() uint64 }); ok {
		post = change.GetSeq()
	}
	scope := entity.FullScope
	scope.Hidden = func(seq uint64) bool { return seq != req.Seq && seq != post && !quotable(v, seq) }
	resp := logged(v, req.Seq, scope)
	resp.HiddenFrom = conversation.ClosedAt(v, req.Seq, post)
	resp.Setting = deliveredSettingOf(v, post)
	return resp, nil
}

// quotable reports whether a delivery may include the message at seq as a quote. A delivery describes only
// the reply's audience, which may be wider than the quoted message's.
func quotable(v entity.Viewer, seq uint64) bool {
	return !conversation.HasPosts(v) && !conversation.IsThread(v) && conversation.ClosedAt(v, seq) == nil
}

// deliveredSettingOf is like settingOf, but a thread also gets its parent's external ID and custom type. For a check,
// internal/service/webhooks adds them, so that sending a reply takes no further round of asks.
func deliveredSettingOf(v *entity.View, seq uint64) *pb.WebhookSetting {
	s := settingOf(v, seq)
	if s.Type == pb.Conversation_THREAD {
		parent := entity.AskOptional[*pb.ShowWebhookResponse](v, &pb.ShowWebhookRequest{ConversationId: s.ParentId}).GetSetting()
		s.ExternalId = parent.GetExternalId()
		s.CustomType = parent.GetCustomType()
	}
	return s
}

// settingOf returns the conversation's type and parent, and the current readers of the message at seq.
func settingOf(v entity.Viewer, seq uint64) *pb.WebhookSetting {
	info := conversation.Of(v)
	s := &pb.WebhookSetting{Type: info.GetType(), ParentId: info.GetParentId(), Post: info.GetPost()}
	if conversation.IsManaged(info) {
		details := conversation.Details(v)
		s.ExternalId = details.GetExternalId()
		s.CustomType = details.GetCustomType()
	}
	switch {
	case conversation.IsChatThread(v):
	case conversation.IsThread(v):
		above := entity.AskOptional[*pb.ShowWebhookResponse](v, &pb.ShowWebhookRequest{ConversationId: s.ParentId, Seq: s.Post})
		s.Readers = cmp.Or(above.GetSetting().GetReaders(), pb.Readers_ONLY_ME) // ONLY_ME if the post was deleted.
	case conversation.HasPosts(v) && conversation.MessageExists(v, seq):
		row, _ := conversation.PostSettings.Get(v, pb.PostSettingsKey{Seq: seq})
		s.Readers = cmp.Or(row.GetKind(), pb.Readers_MEMBERS)
	}
	if s.Readers == pb.Readers_PUBLIC && !isPublic(v, seq) {
		s.Readers = pb.Readers_MEMBERS
	}
	return s
}

// isPublic reports whether strangers can actually read a message marked PUBLIC. They cannot if the tribe
// has since been closed, or if the author is a minor.
func isPublic(v entity.Viewer, seq uint64) bool {
	e := v.Event(seq)
	if e == nil || !conversation.IsThread(v) && !conversation.OpenToStrangers(conversation.Of(v)) {
		return false
	}
	if e.By == "" {
		sent, _ := e.Body.(*pb.MessageSent)
		return sent.GetSystem()
	}
	said := conversation.AskAuthor(v, e.By, "", pb.Readers_PUBLIC)
	return said.GetYes() && e.At >= said.Since
}

// showAccount returns an account event. An erased user's log is deleted, so it rebuilds AccountErased from
// the tombstone and returns none of their other events.
func showAccount(v *entity.View, req *pb.ShowAccountWebhookRequest) (*pb.ShowWebhookResponse, error) {
	account, _ := user.Accounts.Get(v)
	switch {
	case account.GetErasedAt() == 0:
		e := v.Event(req.Seq)
		if e == nil || !isDelivered(e.Body) { // Seqs start over when a user ID is reused.
			break
		}
		if _, ok := e.Body.(*pb.MessagesUnread); ok {
			return withCurrentUnread(v, e, account.GetUserId()), nil
		}
		resp := logged(v, req.Seq, entity.FullScope)
		resp.UserId = account.GetUserId()
		return resp, nil
	case account.ErasedSeq == req.Seq && account.ErasedId != "":
		number := optionsOf(&pb.AccountErased{}).Number
		return &pb.ShowWebhookResponse{
			Type: eventTypeName("AccountErased"), UserId: account.ErasedId, Event: &pb.Event{Type: number, Seq: req.Seq, At: account.ErasedAt},
		}, nil
	}
	return &pb.ShowWebhookResponse{}, nil
}

// showReport returns an event from the tenant's own log.
func showReport(v *entity.View, req *pb.ShowReportWebhookRequest) (*pb.ShowWebhookResponse, error) {
	return logged(v, req.Seq, entity.FullScope), nil
}

func logged(v *entity.View, seq uint64, scope entity.ReadScope) *pb.ShowWebhookResponse {
	event := v.Event(seq)
	if event == nil {
		return &pb.ShowWebhookResponse{}
	}
	return &pb.ShowWebhookResponse{Type: eventTypeName(event.Type.Name), Event: v.Visible(event, scope).Wire()}
}

// eventTypeName returns the name of an event in the format of Standard Webhooks: MessageSent is
// message.sent.
func eventTypeName(name string) string {
	var b strings.Builder
	for i, r := range name {
		if unicode.IsUpper(r) && i > 0 {
			b.WriteByte('.')
		}
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}

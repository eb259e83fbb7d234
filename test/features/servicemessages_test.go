package features_test

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

var serviceKey = entity.KeyCaller(1, "shop", "")

func (s *server) sendServiceMessage(category pb.ServiceMessage_Category, to *pb.ServiceAudience) uint64 {
	s.T.Helper()
	req := &pb.SendServiceMessageRequest{Category: category, Audience: to, Title: "Title", Text: "announcement"}
	return do[*pb.SendServiceMessageResponse](s, serviceKey, "ServiceMessages.Send", req).Id
}

func (s *server) serviceMessage(id uint64) *pb.ServiceMessage {
	return do[*pb.GetServiceMessageResponse](s, serviceKey, "ServiceMessages.Get", &pb.GetServiceMessageRequest{Id: id}).Message
}

func TestServiceMessages_ReachEachUserOnceAcrossStores(t *testing.T) {
	t.Parallel()
	const users = 40
	s := newShardedServer(t)
	for i := range users {
		s.SignUp(fmt.Sprint("user", i))
	}
	s.DeleteAccount(s.SignUp("gone"))
	existedAt := s.Now().UnixMilli()
	s.Wait(time.Minute)
	s.SignUp("late")
	s.SetLimit("query_asks", 8) // Batches end both inside a store and at its boundary.
	id := s.sendServiceMessage(pb.ServiceMessage_POLICY, &pb.ServiceAudience{ExistedAt: existedAt})
	s.WaitAndSettle(time.Second)
	if m := s.serviceMessage(id); m.State != pb.ServiceMessage_DONE || m.Recipients != users {
		t.Errorf("progress = %v, want DONE with %d recipients", m, users)
	}
	for i := range users {
		got := do[*pb.ListDialogsResponse](s, caller(1, fmt.Sprint("user", i)), "Dialogs.List", &pb.ListDialogsRequest{}).Dialogs
		if len(got) != 1 || got[0].Info.Type != pb.Conversation_SERVICE || got[0].State.Unread != 1 {
			t.Errorf("dialogs of user %d = %v, want the service chat with one unread message", i, got)
		}
	}
}

func TestServiceMessages_ChatIsReadOnlyAndErased(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, eve := s.SignUp("ann"), s.SignUp("eve")
	s.sendServiceMessage(pb.ServiceMessage_SERVICE, &pb.ServiceAudience{UserIds: []string{"ann"}})
	s.WaitAndSettle(time.Second)
	chat := do[*pb.ListDialogsResponse](s, ann, "Dialogs.List", &pb.ListDialogsRequest{}).Dialogs[0].ConversationId
	for method, req := range map[string]proto.Message{
		"Messages.Send":        &pb.SendRequest{ConversationId: chat, Content: pb.TextContent("fake")},
		"Messages.Edit":        &pb.EditRequest{ConversationId: chat, Seq: 2, Content: pb.TextContent("fake")},
		"Messages.Revoke":      &pb.RevokeRequest{ConversationId: chat, Seq: 2},
		"Groups.Leave":         &pb.LeaveRequest{ConversationId: chat},
		"Timers.SetAutoDelete": &pb.SetAutoDeleteRequest{ConversationId: chat, Seconds: 86400},
	} {
		for _, c := range []entity.Caller{ann, eve, serviceKey} {
			if _, err := s.Try(c, method, req); err == nil {
				t.Errorf("%s by %v succeeded, want an error", method, c)
			}
		}
	}
	s.DeleteAccount(ann)
	if s.AnyRowHas([]byte("announcement")) {
		t.Error("the message is still stored after its recipient was erased")
	}
}

func TestServiceMessages_CancelStopsDeliveryAndFreesSlot(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SignUp("ann")
	everyone := &pb.ServiceAudience{Everyone: true}
	for range 20 {
		s.sendServiceMessage(pb.ServiceMessage_SERVICE, everyone)
	}
	_, err := s.Try(serviceKey, "ServiceMessages.Send", &pb.SendServiceMessageRequest{Category: pb.ServiceMessage_SERVICE, Audience: everyone, DryRun: true})
	if err == nil || err.Reason != "too_many_service_messages" {
		t.Errorf("the 21st delivery: %v, want too_many_service_messages", err)
	}
	do[*pb.CancelServiceMessageResponse](s, serviceKey, "ServiceMessages.Cancel", &pb.CancelServiceMessageRequest{Id: 1})
	s.sendServiceMessage(pb.ServiceMessage_SERVICE, everyone)
	s.WaitAndSettle(time.Second)
	if m := s.serviceMessage(1); m.State != pb.ServiceMessage_CANCELED || m.Recipients != 0 {
		t.Errorf("progress = %v, want CANCELED without recipients", m)
	}
}

func TestServiceMessages_OnlySecurityIgnoresMutes(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	send := func(category pb.ServiceMessage_Category) {
		p.sendServiceMessage(category, &pb.ServiceAudience{UserIds: []string{"bob"}})
		p.Wait(time.Second)
	}
	send(pb.ServiceMessage_POLICY)
	p.want("a policy message", "Service Notifications|Title announcement")
	for _, d := range p.run("bob", "Dialogs.List", "").(*pb.ListDialogsResponse).Dialogs {
		p.mute(d.ConversationId)
	}
	send(pb.ServiceMessage_POLICY)
	p.want("a policy message in the muted chat")
	send(pb.ServiceMessage_SECURITY)
	p.want("a security message in the muted chat", "|Important security notice")
}

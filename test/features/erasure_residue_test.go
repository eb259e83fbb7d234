package features_test

import (
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func TestErasure_NoNameOutlivesAllMembers(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	me := s.SignUp(ann)
	do[*pb.CreateTribeResponse](s, me, "Tribes.Create", &pb.CreateTribeRequest{Name: "kingfisher tribe"})
	do[*pb.CreateChannelResponse](s, me, "Channels.Create", &pb.CreateChannelRequest{Name: "kingfisher channel"})
	group := do[*pb.CreateGroupResponse](s, me, "Groups.Create", &pb.CreateGroupRequest{Name: "kingfisher group"}).ConversationId
	for i := range 300 { // More messages than one step can read or rewrite.
		s.Send(me, group, "hello")
		if i%5 == 0 {
			text := "kingfisher " + string(rune('A'+i/5))
			do[*pb.ChangeGroupResponse](s, me, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: group, Name: &text, Announcement: &text})
		}
	}
	s.DeleteAccount(me)
	if n := s.CountRowsWith("kingfisher") + s.CountRowsWith("hello"); n > 0 {
		t.Errorf("%d rows have a name, an announcement or a message", n)
	}
}

func TestErasure_KeptTextDoesNotLeaveServer(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetLimits(map[string]any{"account_delete_messages": false})
	team, all := s.createGroupOfSize(2)
	req := &pb.OriginalRequest{ConversationId: team, Seq: s.Send(all[1], team, "canary")}
	doAsServer[*pb.OriginalResponse](s, all[0], req)
	s.DeleteAccount(all[1])
	s.WaitAndSettle(time.Minute)
	call, _ := s.Registry.NewInternalCall(all[0], req)
	if out, _ := s.Call(call); out.Err == nil || out.Err.Code != entity.Denied {
		t.Errorf("it leaves as %v, %v", out.Reply, out.Err)
	}
}

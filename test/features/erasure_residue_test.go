package features_test

import (
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

func TestNoNameStaysWhereEverybodyWasErased(t *testing.T) {
	s := newServer(t)
	me := s.signUp(ann)
	do[*pb.CreateTribeResponse](s, me, "Tribes.Create", &pb.CreateTribeRequest{Name: "kingfisher tribe"})
	do[*pb.CreateChannelResponse](s, me, "Channels.Create", &pb.CreateChannelRequest{Name: "kingfisher channel"})
	group := do[*pb.CreateGroupResponse](s, me, "Groups.Create", &pb.CreateGroupRequest{Name: "kingfisher group"}).ConversationId
	for i := range 300 { // More than one Step reads or rewrites.
		s.send(me, group, "hello")
		if i%5 == 0 {
			text := "kingfisher " + string(rune('A'+i/5))
			do[*pb.ChangeGroupResponse](s, me, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: group, Name: &text, Announcement: &text})
		}
	}
	s.deleteAccount(me)
	if n := s.rowsWith("kingfisher") + s.rowsWith("hello"); n > 0 {
		t.Errorf("%d rows have a name, an announcement or a message", n)
	}
}

func TestTheWordsOfAnErasedPersonStayOnTheServer(t *testing.T) {
	s := newServer(t)
	s.with(map[string]any{"account_delete_messages": false})
	team, all := s.joined(2)
	req := &pb.OriginalRequest{ConversationId: team, Seq: s.send(all[1], team, "canary")}
	serverCalls[*pb.OriginalResponse](s, all[0], req)
	s.deleteAccount(all[1])
	s.after(time.Minute)
	call, _ := s.reg.NewInternalCall(all[0], req)
	if out, _ := s.Call(call); out.Err == nil || out.Err.Code != entity.Denied {
		t.Errorf("it leaves as %v, %v", out.Reply, out.Err)
	}
}

package features_test

import (
	"slices"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// holeType is the number of Hole (actors/pb/kernel.proto).
const holeType = 1

// A search by date must find the same message as a linear scan of the user's visible messages, even if parts of the log
// are deleted or hidden.
func TestMessages_DateFindsFirstVisibleMessage(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice, bob := caller(1, "alice"), caller(1, "bob")
	team := s.CreateGroup(alice)
	hidden := true
	do[*pb.ChangeGroupResponse](s, alice, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: team, HistoryHidden: &hidden})
	day := func(messages int) {
		for range messages {
			s.Send(alice, team, "hello")
		}
		if err := s.Advance(24 * time.Hour); err != nil {
			t.Fatal(err)
		}
	}
	day(40)
	do[*pb.JoinResponse](s, bob, "Groups.Join", &pb.JoinRequest{ConversationId: team})
	day(5)
	do[*pb.LeaveResponse](s, bob, "Groups.Leave", &pb.LeaveRequest{ConversationId: team})
	do[*pb.SetAutoDeleteResponse](s, alice, "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: team, Seconds: 24 * 60 * 60})
	day(30)
	do[*pb.SetAutoDeleteResponse](s, alice, "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: team})
	do[*pb.JoinResponse](s, bob, "Groups.Join", &pb.JoinRequest{ConversationId: team})
	first := s.Send(alice, team, "bob deletes this and the next")
	do[*pb.DeleteResponse](s, bob, "Messages.Delete", &pb.DeleteRequest{ConversationId: team, Seqs: []uint64{first, s.Send(alice, team, "one")}})
	day(20)

	for _, who := range []entity.Caller{alice, bob} {
		all := do[*pb.HistoryResponse](s, who, "Messages.History", &pb.HistoryRequest{ConversationId: team, Limit: 100}).Events
		all = slices.DeleteFunc(all, func(e *pb.Event) bool { return e.Type == holeType })
		at := func(time int64) uint64 {
			where := &pb.HistoryRequest_At{At: time}
			return do[*pb.HistoryResponse](s, who, "Messages.History", &pb.HistoryRequest{ConversationId: team, Where: where, Limit: 3}).AtSeq
		}
		for i, e := range all {
			next := uint64(0) // There is no such message.
			if i+1 < len(all) {
				next = all[i+1].Seq
			}
			if got, then := at(e.At), at(e.At+1); got != e.Seq || then != next {
				t.Errorf("%s: for the time of message %d the search finds %d, and just after it %d, want %d", who.User, e.Seq, got, then, next)
			}
		}
		if want := map[string]int{"alice": 67, "bob": 25}[who.User]; len(all) != want {
			t.Errorf("%s sees %d messages, want %d", who.User, len(all), want)
		}
	}
}

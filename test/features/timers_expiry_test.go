package features_test

import (
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

func TestTimers_ChangesDoNotDelayExpiry(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	team, who := s.createGroupOfSize(1)
	do[*pb.SetAutoDeleteResponse](s, who[0], "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: team, Seconds: 3600})
	seq := s.Send(who[0], team, "first")
	for i := range 1200 {
		req := &pb.ReactRequest{ConversationId: team, Seq: seq}
		if i%2 == 0 {
			req.Emoji = []string{"👍"}
		}
		do[*pb.ReactResponse](s, who[0], "Reactions.React", req)
	}
	s.Send(who[0], team, "second")
	s.WaitAndSettle(2 * time.Hour)
	if got := s.texts(who[0], team); len(got) != 0 {
		t.Errorf("after an hour, the messages are %q", got)
	}
}

// Messages expire while a device is offline. On reconnecting, it receives the expiry, the other events from that
// period, and the remaining messages.
func TestTimers_OfflineDeviceRecoversAfterExpiry(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	team, who := s.createGroupOfSize(1)
	ann := who[0]
	ref := entity.Conversation(1, team)
	heard := s.Send(ann, team, "heard")
	do[*pb.SetAutoDeleteResponse](s, ann, "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: team, Seconds: 3600})
	s.Send(ann, team, "for an hour")
	s.Send(ann, team, "for an hour")
	do[*pb.JoinResponse](s, caller(1, "bob"), "Groups.Join", &pb.JoinRequest{ConversationId: team})
	s.Send(ann, team, "for an hour")
	s.WaitAndSettle(2 * time.Hour)
	s.Send(ann, team, "alive")

	pol, _ := policy.Profile("dev")
	if p := s.Registry.Position(s.Rows(), ref, ann, &pol, 1); heard+1 < p.Floor {
		t.Errorf("a device that has received seq %d cannot recover: the floor is %d", heard, p.Floor)
	}
	for limit := 1; limit < 8; limit++ {
		var got []string
		for at, more := heard, true; more; {
			page := s.Registry.Replay(s.Rows(), ref, ann, &pol, at, limit)
			if page.Err != nil || len(page.Events) > limit {
				t.Fatalf("%d events after %d: %v", len(page.Events), at, page.Err)
			}
			for _, e := range page.Events {
				if hole, ok := e.Body.(*pb.Hole); e.Seq != at+1 && (!ok || hole.From != at+1) {
					t.Errorf("%s %d comes after %d", e.Type.Name, e.Seq, at)
				}
				at = e.Seq
				got = append(got, e.Type.Name)
			}
			more = page.More
		}
		if want := "AutoDeleteChanged Hole MemberJoined Hole MessagesExpired MessageSent"; strings.Join(got, " ") != want {
			t.Errorf("in pages of %d they receive %q, want %q", limit, got, want)
		}
	}
}

func TestTimers_MessagesOfManyAuthorsExpire(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s := newServer(t)
	team, who := s.createGroupOfSize(1200)
	s.Send(who[0], team, "stays")
	do[*pb.SetAutoDeleteResponse](s, who[0], "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: team, Seconds: 36000})
	seq := uint64(1)
	// Each member has read the earlier messages, so their own message serves as their read marker.
	for _, c := range who {
		do[*pb.MarkReadResponse](s, c, "Receipts.MarkRead", &pb.MarkReadRequest{ConversationId: team, Seq: seq})
		seq = s.Send(c, team, "hi")
	}
	s.WaitAndSettle(11 * time.Hour)
	if got := s.texts(who[0], team); strings.Join(got, " ") != "stays" {
		t.Errorf("after their time there are %d messages: %q", len(got), got)
	}
}

func TestTimers_UnusedTTLCanAlwaysBeChanged(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	team, who := s.createGroupOfSize(1)
	for i := range 100 {
		do[*pb.SetAutoDeleteResponse](s, who[0], "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: team, Seconds: uint32(i%2) * 60})
	}
	for range 50 { // An old setting must leave no row after its messages expire.
		do[*pb.SetAutoDeleteResponse](s, who[0], "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: team, Seconds: 60})
		s.Send(who[0], team, "for a minute")
		do[*pb.SetAutoDeleteResponse](s, who[0], "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: team})
		s.Send(who[0], team, "stays")
		s.WaitAndSettle(2 * time.Minute)
	}
	if got := s.texts(who[0], team); len(got) != 50 {
		t.Errorf("%d messages stay, want 50", len(got))
	}
}

func TestTimers_PeerCannotPreventTTLChange(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice, bob := caller(1, "alice"), caller(1, "bob")
	ab := s.OpenDirect(alice, bob)
	for i := range uint32(64) {
		do[*pb.SetAutoDeleteResponse](s, bob, "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: ab, Seconds: (365 - i) * 86400})
		s.Send(bob, ab, ".")
	}
	if _, refused := s.Try(alice, "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: ab}); refused != nil {
		t.Errorf("alice gets %v, want to turn it off", refused)
	}
}

package features_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// clearingPolicy is the policy under which people can clear a direct conversation.
var clearingPolicy = map[string]any{"revoke_direct_by_either": true, "revoke_window_direct": policy.Unlimited}

func TestMessages_ClearingNeedsRightToRevokeAll(t *testing.T) {
	t.Parallel()
	for name, pol := range map[string]map[string]any{
		"only their own":  {"revoke_window_direct": policy.Unlimited},
		"only for a time": {"revoke_direct_by_either": true},
	} {
		s := newServer(t)
		s.SetLimits(pol)
		ann, bob := caller(1, "ann"), caller(1, "bob")
		chat := s.OpenDirect(ann, bob)
		s.Send(bob, chat, "mine")
		_, err := s.Try(ann, "Directs.Clear", &pb.ClearDirectRequest{ConversationId: chat})
		if got := s.texts(bob, chat); err == nil || !slices.Equal(got, []string{"mine"}) {
			t.Errorf("%s: Clear = %v and bob reads %q, want a refusal and his message", name, err, got)
		}
	}
}

func TestMessages_FormerMemberRevokesOwnWithCopies(t *testing.T) {
	t.Parallel()
	ann := caller(1, "ann")
	bob := caller(1, "bob")
	cat := caller(1, "cat")
	for name, end := range map[string]func(*server, uint64){
		"left": func(s *server, team uint64) {
			do[*pb.LeaveResponse](s, bob, "Groups.Leave", &pb.LeaveRequest{ConversationId: team})
		},
		"removed": func(s *server, team uint64) {
			do[*pb.RemoveResponse](s, ann, "Groups.Remove", &pb.RemoveRequest{ConversationId: team, UserId: "bob"})
		},
		"dissolved": func(s *server, team uint64) {
			do[*pb.DissolveResponse](s, ann, "Groups.Dissolve", &pb.DissolveRequest{ConversationId: team})
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newServer(t)
			team := s.CreateGroup(ann)
			chat := s.OpenDirect(ann, cat)
			do[*pb.JoinResponse](s, bob, "Groups.Join", &pb.JoinRequest{ConversationId: team})
			do[*pb.SetRoleResponse](s, ann, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: team, UserId: "bob", Role: pb.Role_ADMIN})
			old := s.Send(bob, team, "long ago")
			s.WaitAndSettle(3 * 24 * time.Hour)
			own, other := s.Send(bob, team, "tulips"), s.Send(ann, team, "roses")
			s.forwardTo(ann, team, chat, own)
			end(s, team)
			do[*pb.RevokeResponse](s, bob, "Messages.Revoke", &pb.RevokeRequest{ConversationId: team, Seq: own})
			if rows := s.CountRowsWith("tulips"); rows > 0 {
				t.Errorf("%d rows have the message, and cat reads %q", rows, s.texts(cat, chat))
			}
			for _, seq := range []uint64{old, other} { // Only a current admin can revoke these messages.
				if _, err := s.Try(bob, "Messages.Revoke", &pb.RevokeRequest{ConversationId: team, Seq: seq}); err == nil {
					t.Errorf("bob has revoked message %d", seq)
				}
			}
		})
	}
}

func TestMessages_ClientsLearnAllowedActions(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetLimits(map[string]any{
		"edit_window":             time.Duration(0),
		"revoke_window_group":     time.Minute,
		"revoke_window_direct":    policy.Unlimited,
		"revoke_direct_by_either": true,
	})
	got := do[*pb.MessageLimitsResponse](s, caller(1, "ann"), "Messages.Limits", &pb.MessageLimitsRequest{})
	if got.EditMs != 0 || got.RevokeGroupMs != 60_000 || got.RevokeDirectMs != -1 || !got.RevokeDirectByEither ||
		!got.ClearDirect || got.Now != s.Now().UnixMilli() {
		t.Errorf("the limits are %v", got)
	}
}

func TestMessages_DeletedTextIsInNoRow(t *testing.T) {
	t.Parallel()
	const canary = "tulips at noon"
	alice, bob := caller(1, "alice"), caller(1, "bob")
	ways := map[string]func(s *server, ab, seq uint64){
		"revoked": func(s *server, ab, seq uint64) {
			do[*pb.RevokeResponse](s, alice, "Messages.Revoke", &pb.RevokeRequest{ConversationId: ab, Seq: seq})
		},
		"edited": func(s *server, ab, seq uint64) {
			do[*pb.EditResponse](s, alice, "Messages.Edit", &pb.EditRequest{ConversationId: ab, Seq: seq, Content: pb.TextContent("roses")})
		},
		"edited and revoked": func(s *server, ab, seq uint64) {
			do[*pb.EditResponse](s, alice, "Messages.Edit", &pb.EditRequest{ConversationId: ab, Seq: seq, Content: pb.TextContent(canary + "!")})
			do[*pb.RevokeResponse](s, alice, "Messages.Revoke", &pb.RevokeRequest{ConversationId: ab, Seq: seq})
		},
		"cleared by both": func(s *server, ab, _ uint64) {
			do[*pb.AcceptDirectResponse](s, bob, "Directs.Accept", &pb.AcceptDirectRequest{ConversationId: ab})
			for range 130 { // More than one batch.
				s.Send(alice, ab, canary)
			}
			for _, who := range []entity.Caller{alice, bob} {
				do[*pb.ClearHistoryResponse](s, who, "Messages.ClearHistory", &pb.ClearHistoryRequest{ConversationId: ab})
			}
		},
		"deleted by both": func(s *server, ab, seq uint64) {
			for _, who := range []entity.Caller{alice, bob} {
				do[*pb.DeleteResponse](s, who, "Messages.Delete", &pb.DeleteRequest{ConversationId: ab, Seqs: []uint64{seq}})
			}
		},
	}
	for name, end := range ways {
		t.Run(name, func(t *testing.T) {
			s := newServer(t)
			ab := do[*pb.OpenDirectResponse](s, alice, "Directs.Open", &pb.OpenDirectRequest{UserId: "bob"}).ConversationId
			seq := s.Send(alice, ab, canary)
			if n := s.CountRowsWith(canary); n != 1 {
				t.Errorf("the text is in %d rows, want 1", n)
			}
			end(s, ab, seq)
			if n := s.CountRowsWith(canary); n != 0 {
				t.Errorf("the text is in %d rows, want 0", n)
			}
		})
	}
}

func TestMessages_ClearHistoryHidesFiles(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice, bob := s.SignUp("alice"), s.SignUp("bob")
	ab := s.OpenDirect(alice, bob)
	do[*pb.SendResponse](s, alice, "Messages.Send", &pb.SendRequest{ConversationId: ab, Content: s.uploadImage(alice)})
	do[*pb.ClearHistoryResponse](s, bob, "Messages.ClearHistory", &pb.ClearHistoryRequest{ConversationId: ab})
	for want, who := range []entity.Caller{bob, alice} {
		if got := do[*pb.SharedFilesResponse](s, who, "Files.Shared", &pb.SharedFilesRequest{ConversationId: ab}).Events; len(got) != want {
			t.Errorf("%s has %d shared files, want %d", who.User, len(got), want)
		}
	}
}

// TestMessages_ManyDeletionsPersist deletes more messages than are read at once.
func TestMessages_ManyDeletionsPersist(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice, bob := caller(1, "alice"), caller(1, "bob")
	ab := s.OpenDirect(alice, bob)
	var deleted []uint64
	hidden := map[uint64]bool{}
	for i := range 600 {
		if seq := s.Send(alice, ab, fmt.Sprint(i)); i%2 == 0 {
			deleted = append(deleted, seq)
			hidden[seq] = true
		}
	}
	for len(deleted) > 0 {
		do[*pb.DeleteResponse](s, bob, "Messages.Delete", &pb.DeleteRequest{ConversationId: ab, Seqs: deleted[:100]})
		deleted = deleted[100:]
	}
	seen, holes := 0, 0
	for after, more := uint64(0), true; more; {
		page := do[*pb.HistoryResponse](s, bob, "Messages.History", &pb.HistoryRequest{
			ConversationId: ab, Where: &pb.HistoryRequest_After{After: after}, Limit: 70,
		})
		for _, e := range page.Events {
			after = e.Seq
			if e.By == "" {
				holes++
				continue
			}
			seen++
			if hidden[e.Seq] {
				t.Errorf("bob sees message %d, which bob has deleted", e.Seq)
			}
		}
		more = page.MoreAfter
	}
	if seen != 300 || holes != 300 {
		t.Errorf("bob sees %d messages and %d holes, want 300 and 300", seen, holes)
	}
}

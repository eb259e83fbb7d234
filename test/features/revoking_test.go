package features_test

import (
	"slices"
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

// with sets the profile dev with other values for some keys.
func (s *server) with(values map[string]any) {
	p, _ := entity.Profile("dev")
	for key, value := range values {
		entity.PolicyKeyOf(key).Set(&p, value)
	}
	s.Policy(p)
}

// clearing is the policy under which people can clear a direct conversation.
var clearing = map[string]any{"revoke_direct_by_either": true, "revoke_window_direct": entity.Unlimited}

func TestOnlyWhoMayRevokeEveryMessageClearsAConversation(t *testing.T) {
	for name, policy := range map[string]map[string]any{
		"only their own":  {"revoke_window_direct": entity.Unlimited},
		"only for a time": {"revoke_direct_by_either": true},
	} {
		s := newServer(t)
		s.with(policy)
		ann, bob := caller(1, "ann"), caller(1, "bob")
		chat := s.openDirect(ann, bob)
		s.send(bob, chat, "mine")
		_, err := s.try(ann, "Directs.Clear", &pb.ClearDirectRequest{ConversationId: chat})
		if got := s.texts(bob, chat); err == nil || !slices.Equal(got, []string{"mine"}) {
			t.Errorf("%s: Clear = %v and bob reads %q, want a refusal and his message", name, err, got)
		}
	}
}

func TestFormerMembersRevokeTheirOwnMessagesWithTheCopies(t *testing.T) {
	ann, bob, cat := caller(1, "ann"), caller(1, "bob"), caller(1, "cat")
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
			team, chat := s.openGroup(ann), s.openDirect(ann, cat)
			do[*pb.JoinResponse](s, bob, "Groups.Join", &pb.JoinRequest{ConversationId: team})
			do[*pb.SetRoleResponse](s, ann, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: team, UserId: "bob", Role: pb.Role_ADMIN})
			old := s.send(bob, team, "long ago")
			s.after(3 * 24 * time.Hour)
			own, other := s.send(bob, team, "tulips"), s.send(ann, team, "roses")
			s.forwardTo(ann, team, chat, own)
			end(s, team)
			do[*pb.RevokeResponse](s, bob, "Messages.Revoke", &pb.RevokeRequest{ConversationId: team, Seq: own})
			if rows := s.rowsWith("tulips"); rows > 0 {
				t.Errorf("%d rows have the message, and cat reads %q", rows, s.texts(cat, chat))
			}
			for _, seq := range []uint64{old, other} { // Only an admin could.
				if _, err := s.try(bob, "Messages.Revoke", &pb.RevokeRequest{ConversationId: team, Seq: seq}); err == nil {
					t.Errorf("bob has revoked message %d", seq)
				}
			}
		})
	}
}

func TestClientsLearnWhatTheyCanOffer(t *testing.T) {
	s := newServer(t)
	s.with(map[string]any{"edit_window": time.Duration(0), "revoke_window_group": time.Minute, "revoke_window_direct": entity.Unlimited, "revoke_direct_by_either": true})
	got := do[*pb.MessageLimitsResponse](s, caller(1, "ann"), "Messages.Limits", &pb.MessageLimitsRequest{})
	if got.EditMs != 0 || got.RevokeGroupMs != 60_000 || got.RevokeDirectMs != -1 || !got.RevokeDirectByEither || !got.ClearDirect || got.Now != s.Now().UnixMilli() {
		t.Errorf("the limits are %v", got)
	}
}

package features_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func TestGroups_AddsByOneUserAreLimited(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob := s.SignUp("ann"), s.SignUp("bob")
	s.OpenDirect(ann, bob)
	for range 12 {
		// Leaving her own groups does not count.
		do[*pb.LeaveResponse](s, ann, "Groups.Leave", &pb.LeaveRequest{ConversationId: s.CreateGroup(ann)})
		s.createClosedGroup(bob, "ann")
	}
	if groups := len(s.dialogs(ann)) - 1; groups != 10 || s.invitations(ann) != 2 {
		t.Errorf("ann is in %d groups and has %d invitations, want 10 and 2", groups, s.invitations(ann))
	}
	addedBy := func() []uint64 {
		return do[*pb.AddedByResponse](s, ann, "Groups.AddedBy", &pb.AddedByRequest{UserId: "bob"}).ConversationIds
	}
	do[*pb.LeaveResponse](s, ann, "Groups.Leave", &pb.LeaveRequest{ConversationId: addedBy()[0]})
	if n := len(addedBy()); n != 9 {
		t.Errorf("ann is offered to leave %d groups, want the other 9", n)
	}
	s.WaitAndSettle(24 * time.Hour)
	s.createClosedGroup(bob, "ann")
	if len(s.dialogs(ann))-1 != 10 {
		t.Error("a day later bob cannot add her either")
	}
}

func TestGroups_RemovedMemberIsInvitedNotAdded(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob := s.SignUp("ann"), s.SignUp("bob")
	s.OpenDirect(ann, bob)
	group := s.createClosedGroup(bob, "ann")
	do[*pb.RemoveResponse](s, bob, "Groups.Remove", &pb.RemoveRequest{ConversationId: group, UserId: "ann"})
	if got := s.invite(bob, group, "ann"); len(got.Invited) != 1 {
		t.Errorf("%v: a group that she had muted would be back without that", got)
	}
	s.Join(ann, group)
}

func TestGroups_UnusableInvitationEnds(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*server, entity.Caller, uint64){
		"left": func(s *server, c entity.Caller, id uint64) {
			do[*pb.LeaveResponse](s, c, "Groups.Leave", &pb.LeaveRequest{ConversationId: id})
		},
		"dissolved it": func(s *server, c entity.Caller, id uint64) {
			do[*pb.DissolveResponse](s, c, "Groups.Dissolve", &pb.DissolveRequest{ConversationId: id})
		},
		"deleted their account": func(s *server, c entity.Caller, _ uint64) { s.DeleteAccount(c) },
	} {
		s := newServer(t)
		ann, bob := s.SignUp("ann"), s.SignUp("bob")
		end(s, bob, s.createClosedGroup(bob, "ann"))
		if s.invitations(ann) != 0 {
			t.Errorf("the invitation stays after the inviter has %s", name)
		}
	}
}

func TestGroups_AddsByAllUsersAreLimited(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	seed := s.CreateGroup(ann)
	for i := range 10 {
		helper := s.SignUp(fmt.Sprint("helper", i))
		s.Join(helper, seed)
		for range 10 {
			do[*pb.InviteResponse](s, helper, "Groups.Invite", &pb.InviteRequest{
				ConversationId: s.createClosedGroup(helper),
				UserIds:        []string{"ann"},
				Via:            seed,
			})
		}
	}
	if n := len(s.dialogs(ann)) - 1; n != 20 {
		t.Errorf("ann was added to %d groups, want 20", n)
	}
}

func TestGroups_InvitingStrangersHasDailyQuota(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	eve := s.SignUp("eve")
	invites := func(from int) *entity.Error {
		req := &pb.InviteRequest{ConversationId: s.createClosedGroup(eve)}
		for i := range 100 {
			req.UserIds = append(req.UserIds, fmt.Sprint("stranger", from+i))
		}
		_, refused := s.Try(eve, "Groups.Invite", req)
		return refused
	}
	if first, second, third := invites(0), invites(100), invites(200); first != nil || second != nil || third == nil || third.Code != entity.TooLarge {
		t.Errorf("three times a hundred invitations: %v, %v, %v; want that the last are too many", first, second, third)
	}
	s.WaitAndSettle(24 * time.Hour)
	if invites(200) != nil {
		t.Error("a day later they are refused, too")
	}
}

func TestGroups_InviteAllIgnoresLargeGroupAcquaintance(t *testing.T) {
	t.Parallel()
	for most, added := range map[int]bool{3: true, 2: false} {
		s := newServer(t)
		s.SetLimit("max_acquainted", most)
		ann := s.SignUp("ann")
		bob := s.SignUp("bob")
		eve := s.SignUp("eve")
		group := s.CreateGroup(eve)
		s.Join(ann, group)
		s.Join(bob, group)
		all := do[*pb.InviteAllResponse](s, eve, "Groups.InviteAll", &pb.InviteAllRequest{ConversationId: s.createClosedGroup(eve), Via: group})
		if slices.Contains(all.UserIds, "ann") != added {
			t.Errorf("with max_acquainted = %d and three members: %v", most, all)
		}
	}
}

func TestGroups_InvitationLimitRevealsNoSubscriber(t *testing.T) {
	t.Parallel()
	for _, key := range []string{"max_invitations_per_day", "max_invitations"} {
		s := newServer(t)
		s.SetLimit(key, 1)
		ann := s.SignUp("ann")
		bob := s.SignUp("bob")
		eve := s.SignUp("eve")
		s.SignUp("cy")
		s.SignUp("dan")
		channel := s.createChannel(ann)
		do[*pb.ChangeGroupResponse](s, ann, "Groups.Change", &pb.ChangeGroupRequest{
			ConversationId: channel,
			Permissions:    &pb.Permissions{Invite: pb.Role_MEMBER},
		})
		s.Join(bob, channel)
		s.Join(eve, channel)
		s.invite(eve, channel, "dan")
		_, ofMember := s.Try(eve, "Groups.Invite", &pb.InviteRequest{ConversationId: channel, UserIds: []string{"bob"}})
		_, ofOther := s.Try(eve, "Groups.Invite", &pb.InviteRequest{ConversationId: channel, UserIds: []string{"cy"}})
		if (ofMember == nil) != (ofOther == nil) {
			t.Errorf("at %s: %v for a subscriber, and %v for somebody else", key, ofMember, ofOther)
		}
	}
}

func TestGroups_OpenInvitationsRevealNoSubscriber(t *testing.T) {
	t.Parallel()
	gets := func(subscribes bool) bool {
		s := newServer(t)
		s.SetLimits(map[string]any{"max_invitations": 2, "invitation_window": 24 * time.Hour})
		ann := s.SignUp("ann")
		bob := s.SignUp("bob")
		eve := s.SignUp("eve")
		puppet := s.SignUp("puppet")
		s.SignUp("dan")
		channel := s.createChannel(ann)
		do[*pb.ChangeGroupResponse](s, ann, "Groups.Change", &pb.ChangeGroupRequest{
			ConversationId: channel,
			Permissions:    &pb.Permissions{Invite: pb.Role_MEMBER},
		})
		s.Join(eve, channel)
		if subscribes {
			s.Join(bob, channel)
		}
		s.invite(eve, channel, "dan")
		s.invite(eve, channel, "bob", "puppet")
		if _, err := s.Try(eve, "Groups.Invite", &pb.InviteRequest{ConversationId: channel, UserIds: []string{"ann"}}); err == nil {
			t.Error("subscribers can invite without end")
		}
		return s.invitations(puppet) > 0
	}
	if gets(true) != gets(false) {
		t.Error("whether the puppet is invited tells whether bob subscribes")
	}
}

func TestGroups_InvitationEndsWithRightToInvite(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	bob := s.SignUp("bob")
	eve := s.SignUp("eve")
	club := s.createClosedGroup(ann, "bob")
	s.Join(bob, club)
	s.invite(bob, club, "eve")
	s.restrict(ann, club, bob, pb.Right_INVITE)
	s.restrict(ann, club, bob) // Restoring the right does not restore the invitation.
	if n := s.invitations(eve); n > 0 {
		t.Errorf("she has %d invitations, want none", n)
	}
	if _, refused := s.Try(eve, "Groups.Join", &pb.JoinRequest{ConversationId: club}); refused == nil {
		t.Error("she gets in")
	}
}

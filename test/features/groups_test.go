package features_test

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// createClosedGroup creates a group that only invited people can join.
func (s *server) createClosedGroup(c entity.Caller, invited ...string) uint64 {
	s.T.Helper()
	return do[*pb.CreateGroupResponse](s, c, "Groups.Create", &pb.CreateGroupRequest{Name: "club", UserIds: invited}).ConversationId
}

func (s *server) invite(c entity.Caller, group uint64, users ...string) *pb.InviteResponse {
	s.T.Helper()
	return do[*pb.InviteResponse](s, c, "Groups.Invite", &pb.InviteRequest{ConversationId: group, UserIds: users})
}

func (s *server) invitations(c entity.Caller) int {
	s.T.Helper()
	return len(do[*pb.InvitationsResponse](s, c, "Groups.Invitations", &pb.InvitationsRequest{}).Invitations)
}

func TestGroups_MemberCanAlwaysLeave(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice, eve := s.SignUp("alice"), s.SignUp("eve")
	s.OpenDirect(alice, eve)
	trap := s.createClosedGroup(eve, "alice")
	do[*pb.SetRoleResponse](s, eve, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: trap, UserId: "alice", Role: pb.Role_OWNER})
	do[*pb.LeaveResponse](s, alice, "Groups.Leave", &pb.LeaveRequest{ConversationId: trap})
	again := s.invite(eve, trap, "alice")
	got := do[*pb.GetGroupResponse](s, eve, "Groups.Get", &pb.GetGroupRequest{ConversationId: trap})
	if got.Role != pb.Role_OWNER || got.Members != 1 || len(again.Invited) != 1 {
		t.Errorf("eve has %v after %v, want to be the owner, alone, with alice invited", got, again)
	}
}

func TestGroups_StrangersSeeNoRoleOfAddedMember(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"channel", "open group", "closed group"} {
		t.Run(kind, func(t *testing.T) {
			s := newServer(t)
			ann := s.SignUp("ann")
			bob := s.SignUp("bob")
			eve := s.SignUp("eve")
			s.OpenDirect(ann, eve)
			id := s.createClosedGroup(eve)
			open := &pb.ChangeGroupRequest{ConversationId: id, JoinRule: pb.JoinRule_OPEN}
			switch kind {
			case "channel":
				id = do[*pb.CreateChannelResponse](s, eve, "Channels.Create", &pb.CreateChannelRequest{Name: "news", Public: true}).ConversationId
			case "open group":
				do[*pb.ChangeGroupResponse](s, eve, "Groups.Change", open)
			}
			s.invite(eve, id, "ann")
			do[*pb.SetRoleResponse](s, eve, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: id, UserId: "ann", Role: pb.Role_ADMIN})
			if _, refused := s.Try(ann, "Privacy.Block", &pb.BlockRequest{UserId: "eve"}); refused != nil {
				t.Fatal(refused)
			}
			if kind == "closed group" {
				if _, refused := s.Try(eve, "Groups.Change", open); refused == nil {
					t.Error("eve has opened it with ann as an admin")
				}
				s.invite(eve, id, "bob")
			} else {
				if _, refused := s.Try(eve, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: id, UserId: "ann", Role: pb.Role_OWNER}); refused == nil {
					t.Fatal("eve has made ann the owner")
				}
				if _, refused := s.Try(eve, "Groups.Leave", &pb.LeaveRequest{ConversationId: id}); refused == nil {
					t.Fatal("eve has left it to ann")
				}
			}
			s.Join(bob, id)
			if kind == "channel" {
				do[*pb.SetRoleResponse](s, eve, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: id, UserId: "bob", Role: pb.Role_ADMIN})
			}
			do[*pb.LeaveResponse](s, eve, "Groups.Leave", &pb.LeaveRequest{ConversationId: id})
			if got := do[*pb.GetGroupResponse](s, bob, "Groups.Get", &pb.GetGroupRequest{ConversationId: id}).Role; got != pb.Role_OWNER {
				t.Errorf("bob, who has joined, is %v, want the heir", got)
			}
		})
	}
}

func TestGroups_BlockerDoesNotInheritOpenGroup(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	bob := s.SignUp("bob")
	eve := s.SignUp("eve")
	id := s.createClosedGroup(eve)
	do[*pb.ChangeGroupResponse](s, eve, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: id, JoinRule: pb.JoinRule_OPEN})
	s.Join(ann, id)
	s.Block(ann, eve)
	if _, refused := s.Try(eve, "Groups.Leave", &pb.LeaveRequest{ConversationId: id}); refused == nil {
		t.Fatal("eve has left it to ann")
	}
	s.Join(bob, id)
	do[*pb.LeaveResponse](s, eve, "Groups.Leave", &pb.LeaveRequest{ConversationId: id})
	if got := do[*pb.GetGroupResponse](s, bob, "Groups.Get", &pb.GetGroupRequest{ConversationId: id}).Role; got != pb.Role_OWNER {
		t.Errorf("bob is %v, want the heir", got)
	}
}

func TestGroups_BlockerDoesNotInheritFromErasedOwner(t *testing.T) {
	t.Parallel()
	s := newServerWithAges(t)
	ann, _ := s.declareAge("ann", adult)
	bob, _ := s.declareAge("bob", adult)
	eve, _ := s.declareAge("eve", adult)
	id := s.createClosedGroup(eve)
	do[*pb.ChangeGroupResponse](s, eve, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: id, JoinRule: pb.JoinRule_OPEN})
	s.Join(ann, id)
	s.Join(bob, id)
	s.Block(ann, eve)
	do[*pb.CorrectAgeResponse](s, moderator, "Ages.Correct", &pb.CorrectAgeRequest{UserId: "eve", BirthDate: "2020-06-15", Erase: true})
	s.WaitAndSettle(time.Hour)
	if got := do[*pb.GetGroupResponse](s, bob, "Groups.Get", &pb.GetGroupRequest{ConversationId: id}).Role; got != pb.Role_OWNER {
		t.Errorf("bob is %v, want the heir", got)
	}
}

func TestGroups_BlockerGetsNoRoleInClosedGroup(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, eve := s.SignUp("ann"), s.SignUp("eve")
	s.OpenDirect(ann, eve)
	id := s.createClosedGroup(eve, "ann")
	do[*pb.SetRoleResponse](s, eve, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: id, UserId: "ann", Role: pb.Role_ADMIN})
	s.Block(ann, eve)
	if _, refused := s.Try(eve, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: id, UserId: "ann", Role: pb.Role_OWNER}); refused == nil {
		t.Fatal("eve has made ann the owner")
	}
	do[*pb.SetRoleResponse](s, eve, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: id, UserId: "ann", Role: pb.Role_MEMBER})
}

func TestGroups_BlockerDoesNotInheritClosedGroup(t *testing.T) {
	t.Parallel()
	for _, how := range []string{"joined", "wrote", "silent"} {
		s := newServer(t)
		ann, eve := s.SignUp("ann"), s.SignUp("eve")
		if how != "joined" {
			s.OpenDirect(ann, eve)
		}
		id := s.createClosedGroup(eve, "ann")
		switch how {
		case "joined":
			s.Join(ann, id)
		case "wrote":
			s.Send(ann, id, "stop adding me")
		}
		s.Block(ann, eve)
		if _, refused := s.Try(eve, "Groups.Leave", &pb.LeaveRequest{ConversationId: id}); refused == nil {
			t.Errorf("%s: eve has left it to ann", how)
		}
	}
}

func TestGroups_BlockerGetsNoRoleViaSecondAccount(t *testing.T) {
	t.Parallel()
	for _, way := range []string{"gives a role", "leaves", "opens", "is known to ann"} {
		s := newServer(t)
		ann := s.SignUp("ann")
		eve := s.SignUp("eve")
		alt := s.SignUp("alt")
		s.OpenDirect(ann, eve)
		s.OpenDirect(alt, eve)
		id := s.createClosedGroup(eve, "ann", "alt")
		s.Send(ann, id, "stop adding me")
		raise := &pb.SetRoleRequest{ConversationId: id, UserId: "ann", Role: pb.Role_ADMIN}
		if way == "opens" {
			do[*pb.SetRoleResponse](s, eve, "Groups.SetRole", raise)
		}
		s.Block(ann, eve)
		do[*pb.SetRoleResponse](s, eve, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: id, UserId: "alt", Role: pb.Role_OWNER})
		do[*pb.LeaveResponse](s, eve, "Groups.Leave", &pb.LeaveRequest{ConversationId: id})
		method := "Groups.SetRole"
		req := proto.Message(raise)
		switch way {
		case "leaves":
			method = "Groups.Leave"
			req = &pb.LeaveRequest{ConversationId: id}
		case "opens":
			method = "Groups.Change"
			req = &pb.ChangeGroupRequest{ConversationId: id, JoinRule: pb.JoinRule_OPEN}
		case "is known to ann":
			s.OpenDirect(ann, alt)
		}
		if _, refused := s.Try(alt, method, req); (refused == nil) != (way == "is known to ann") {
			t.Errorf("the second account %s, and gets %v", way, refused)
		}
	}
}

func TestGroups_DeclinedInvitationNeedsAnotherInviter(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice := s.SignUp("alice")
	bob := s.SignUp("bob")
	eve := s.SignUp("eve")
	club := s.createClosedGroup(eve, "alice", "bob")
	s.Join(bob, club)
	do[*pb.DeclineInvitationResponse](s, alice, "Groups.Decline", &pb.DeclineInvitationRequest{ConversationId: club})
	for want, by := range []entity.Caller{eve, bob} {
		s.invite(by, club, "alice")
		if s.invitations(alice) != want {
			t.Errorf("after one by %s alice has %d invitations, want %d", by.User, s.invitations(alice), want)
		}
	}
	s.Join(alice, club)
}

func TestGroups_StrangerCannotFillInvitations(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice, eve := s.SignUp("alice"), s.SignUp("eve")
	for range 100 {
		s.createClosedGroup(eve, "alice")
	}
	before := s.invitations(alice)
	s.createClosedGroup(s.SignUp("bob"), "alice")
	if s.invitations(alice) != before+1 {
		t.Errorf("alice has %d invitations from eve, and none from bob", before)
	}
}

func TestGroups_AdminWithdrawsInvitation(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice, eve := s.SignUp("alice"), s.SignUp("eve")
	club := s.createClosedGroup(alice, "eve")
	do[*pb.RemoveResponse](s, alice, "Groups.Remove", &pb.RemoveRequest{ConversationId: club, UserId: "eve"})
	if _, refused := s.Try(eve, "Groups.Join", &pb.JoinRequest{ConversationId: club}); refused == nil || s.invitations(eve) != 0 {
		t.Error("eve is still invited")
	}
}

func TestGroups_InvitesMaximumNumber(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetLimit("max_invitations_per_day", 2000)
	alice := caller(1, "alice")
	team := s.CreateGroup(alice)
	for page := range 10 {
		var ids []string
		for i := range 100 {
			ids = append(ids, s.SignUp(fmt.Sprint("guest", page*100+i)).User)
		}
		if _, refused := s.Try(alice, "Groups.Invite", &pb.InviteRequest{ConversationId: team, UserIds: ids}); refused != nil {
			t.Fatalf("with %d open invitations, 100 more get %v, want room for 1,000", page*100, refused)
		}
	}
}

func TestGroups_NameRejectsNUL(t *testing.T) {
	t.Parallel()
	if _, refused := newServer(t).Try(caller(1, "alice"), "Groups.Create", &pb.CreateGroupRequest{Name: "\x00"}); refused == nil {
		t.Error("the group was created, want a refusal")
	}
}

func TestGroups_BlockedUserCannotEndOthersInvitation(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice := s.SignUp("alice")
	bob := s.SignUp("bob")
	eve := s.SignUp("eve")
	team := do[*pb.CreateGroupResponse](s, alice, "Groups.Create", &pb.CreateGroupRequest{Name: "team", UserIds: []string{"bob", "eve"}}).ConversationId
	s.Join(eve, team)
	do[*pb.BlockResponse](s, bob, "Privacy.Block", &pb.BlockRequest{UserId: "eve"})
	do[*pb.InviteResponse](s, eve, "Groups.Invite", &pb.InviteRequest{ConversationId: team, UserIds: []string{"bob"}})
	do[*pb.LeaveResponse](s, eve, "Groups.Leave", &pb.LeaveRequest{ConversationId: team})
	has := do[*pb.InvitationsResponse](s, bob, "Groups.Invitations", &pb.InvitationsRequest{})
	if _, refused := s.Try(bob, "Groups.Join", &pb.JoinRequest{ConversationId: team}); refused != nil {
		t.Errorf("bob has %v and gets %v, want to join", has, refused)
	}
}

func TestGroups_TransferWorksAtAdminLimit(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetLimits(map[string]any{"max_admins": 1})
	team, all := s.createGroupOfSize(2)
	do[*pb.SetRoleResponse](s, all[0], "Groups.SetRole", &pb.SetRoleRequest{ConversationId: team, UserId: all[1].User, Role: pb.Role_OWNER})
	staff := do[*pb.GroupMembersResponse](s, all[0], "Groups.Members", &pb.GroupMembersRequest{ConversationId: team, Admins: true}).Members
	if len(staff) != 1 || staff[0].UserId != all[1].User || staff[0].Role != pb.Role_OWNER {
		t.Errorf("the admins are %v, want only the new owner", staff)
	}
}

func TestGroups_AdminInheritsDespiteBlockingFormerFounder(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	dan := s.SignUp("dan")
	olga := s.SignUp("olga")
	s.OpenDirect(ann, dan)
	s.OpenDirect(olga, dan)
	id := s.createClosedGroup(dan, "ann", "olga")
	s.Send(ann, id, "hello")
	do[*pb.SetRoleResponse](s, dan, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: id, UserId: "ann", Role: pb.Role_ADMIN})
	do[*pb.SetRoleResponse](s, dan, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: id, UserId: "olga", Role: pb.Role_OWNER})
	do[*pb.LeaveResponse](s, dan, "Groups.Leave", &pb.LeaveRequest{ConversationId: id})
	s.Block(ann, dan)
	do[*pb.LeaveResponse](s, olga, "Groups.Leave", &pb.LeaveRequest{ConversationId: id})
}

// TestGroups_FormerMembersCostNoReads gives a group more former members than one step can read rows.
func TestGroups_FormerMembersCostNoReads(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s := newServer(t)
	pol, _ := policy.Profile("dev")
	entity.StepReads.Set(&pol, 1000)
	s.SetPolicy(pol)
	alice := caller(1, "alice")
	team := s.CreateGroup(alice)
	for i := range entity.StepReads.Of(&pol) + 1 {
		guest := caller(1, fmt.Sprint("guest", i))
		do[*pb.JoinResponse](s, guest, "Groups.Join", &pb.JoinRequest{ConversationId: team})
		do[*pb.LeaveResponse](s, guest, "Groups.Leave", &pb.LeaveRequest{ConversationId: team})
	}
	s.Send(alice, team, "alone again")
	list := do[*pb.GroupMembersResponse](s, alice, "Groups.Members", &pb.GroupMembersRequest{ConversationId: team})
	if len(list.Members) != 1 || list.Cursor != "" {
		t.Errorf("members = %v, want alice alone", list)
	}
	page := do[*pb.HistoryResponse](s, alice, "Messages.History", &pb.HistoryRequest{ConversationId: team})
	if len(page.Events) != 1 {
		t.Errorf("history = %v, want the one message", page.Events)
	}
}

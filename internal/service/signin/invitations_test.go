package signin

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/trust"
)

// invitedFixture returns a tenant that needs invitations, and its first user.
func invitedFixture(t *testing.T, keys ...any) (*fixture, *app) {
	fx := newFixture(t, slices.Concat([]any{"sign_up", "invited", "password_sign_up", true, "accept_terms", false}, keys)...)
	ann := fx.app()
	ann.finish(byName("ann_lee", fx.oneTime(&pb.CreateOneTimeInvitationRequest{})))
	return fx, ann
}

func (fx *fixture) asOperator(req proto.Message) proto.Message {
	fx.t.Helper()
	return fx.callAs(trust.OperatorCaller(1, "root"), req)
}

func (fx *fixture) callAs(caller entity.Caller, req proto.Message) (reply proto.Message) {
	fx.t.Helper()
	c, refused := fx.Registry.NewInternalCall(caller, req)
	if refused != nil {
		fx.t.Fatal(refused)
	}
	fx.Submit(c, func(r entity.Result) {
		if r.Err != nil {
			fx.t.Fatalf("%T: %v", req, r.Err)
		}
		reply = r.Reply
	})
	return reply
}

func (fx *fixture) oneTime(req proto.Message) *pb.SignUpInvitation {
	fx.t.Helper()
	return &pb.SignUpInvitation{Link: fx.asOperator(req).(*pb.OneTimeInvitationItem).Token}
}

func (a *app) personalLink() *pb.SignUpInvitation {
	return &pb.SignUpInvitation{Link: a.do(&pb.CreatePersonalLinkRequest{RequestId: "link"}).(*pb.CreatePersonalLinkResponse).Token}
}

func (a *app) groupLink(req *pb.CreateInviteLinkRequest) (*pb.SignUpInvitation, *pb.InviteLinkItem) {
	req.ConversationId = a.do(&pb.CreateGroupRequest{RequestId: "group", Name: "Club"}).(*pb.CreateGroupResponse).ConversationId
	req.RequestId = fmt.Sprint(req.MaxUses, req.Until, req.NeedsApproval)
	link := a.do(req).(*pb.CreateInviteLinkResponse).Link
	return &pb.SignUpInvitation{Link: link.Token, ConversationId: req.ConversationId}, link
}

func byName(name string, invitation *pb.SignUpInvitation) *pb.FinishSignInRequest {
	req := signUp(&pb.Proof{Name: name, Answer: password})
	req.Invitation = invitation
	return req
}

func (a *app) byCode(to string, invitation *pb.SignUpInvitation) *pb.FinishSignInRequest {
	return &pb.FinishSignInRequest{Proof: a.code(to), Invitation: invitation}
}

func (a *app) fails(req proto.Message, reason string) {
	a.t.Helper()
	if reply, err := a.try(req); err == nil || entity.Public(err).Reason != reason {
		a.t.Fatalf("%T = %v, %v; want %s", req, reply, err, reason)
	}
}

// cannotSignUp checks that each sign-up method fails, and creates no account.
func (fx *fixture) cannotSignUp(invitation *pb.SignUpInvitation, reason string) {
	fx.t.Helper()
	before := fx.users()
	eve := fx.stranger(int(before) + len(fx.calls))
	name := fmt.Sprint("eve_", len(fx.calls))
	eve.fails(byName(name, invitation), reason)
	eve.fails(eve.byCode(name+"@example.org", invitation), reason)
	if got := fx.users(); got != before {
		fx.t.Fatalf("users = %d, want %d", got, before)
	}
}

func (fx *fixture) users() uint32 {
	return fx.asOperator(&pb.DirectoryCountsRequest{}).(*pb.DirectoryCountsResponse).Users
}

func (a *app) roles() []pb.StaffMember_Role {
	for _, m := range a.asOperator(&pb.StaffRosterRequest{}).(*pb.ListStaffResponse).Members {
		if m.UserId == a.tokens.UserId {
			return m.Roles
		}
	}
	return nil
}

func TestInvitation_IsRequired(t *testing.T) {
	t.Parallel()
	fx, ann := invitedFixture(t)
	fx.cannotSignUp(nil, "invitation_required")
	fx.cannotSignUp(&pb.SignUpInvitation{ConversationId: 1}, "invitation_required")
	for _, token := range []string{"x", "once-", "once-" + ann.personalLink().Link, "1-abc"} {
		fx.cannotSignUp(&pb.SignUpInvitation{Link: token}, "invitation_invalid")
		fx.cannotSignUp(&pb.SignUpInvitation{Link: token, ConversationId: 7}, "invitation_invalid")
	}
	taken := byName("ann_lee", nil)
	taken.Proof.Answer = "another password"
	fx.stranger(1).fails(taken, "invitation_required")

	phone := fx.app()
	phone.finish(&pb.FinishSignInRequest{Proof: &pb.Proof{Name: "ann_lee", Answer: password}, Invitation: &pb.SignUpInvitation{Link: "x"}})
	phone.inside(ann, true)
}

func TestInvitation_DoesNotOpenClosedServer(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "sign_up", "closed", "password_sign_up", true)
	fx.cannotSignUp(fx.oneTime(&pb.CreateOneTimeInvitationRequest{}), "sign_up_closed")
}

func TestInvitation_PersonalLinkWorksUntilRevoked(t *testing.T) {
	t.Parallel()
	fx, ann := invitedFixture(t)
	link := ann.personalLink()
	bob := fx.stranger(1)
	if !bob.finish(bob.byCode("bob@example.org", link)).Created || !fx.stranger(2).finish(byName("cat_kim", link)).Created {
		t.Fatal("a personal link created no account")
	}
	ann.do(&pb.RevokePersonalLinkRequest{RequestId: "revoke"})
	fx.cannotSignUp(link, "invitation_invalid")
}

func TestInvitation_OfSuspendedUserFails(t *testing.T) {
	t.Parallel()
	fx, ann := invitedFixture(t)
	personal := ann.personalLink()
	group, _ := ann.groupLink(&pb.CreateInviteLinkRequest{})
	fx.callAs(entity.KeyCaller(1, "key", ""), &pb.SuspendUserRequest{RequestId: "1", UserId: ann.tokens.UserId, Reason: "spam"})
	fx.cannotSignUp(personal, "invitation_invalid")
	fx.cannotSignUp(group, "invitation_invalid")
}

func TestInvitation_SignUpUsesGroupLinkOnce(t *testing.T) {
	t.Parallel()
	fx, ann := invitedFixture(t)
	link, item := ann.groupLink(&pb.CreateInviteLinkRequest{MaxUses: 1})
	bob := fx.stranger(1)
	bob.refused(byName("!", link), entity.Invalid)
	bob.finish(byName("bob_ray", link))
	bob.finish(byName("bob_ray", link)) // a retry
	fx.cannotSignUp(link, "invitation_invalid")
	bob.do(&pb.JoinRequest{RequestId: "join", ConversationId: link.ConversationId, Link: link.Link})
	links := ann.do(&pb.ListInviteLinksRequest{ConversationId: link.ConversationId}).(*pb.ListInviteLinksResponse).Links
	if !item.Admits || links[0].Uses != 1 {
		t.Errorf("admits = %v, uses = %d; want true, 1", item.Admits, links[0].Uses)
	}
}

func TestInvitation_GroupLinkFailsIfExpiredOrNeedsApproval(t *testing.T) {
	t.Parallel()
	fx, ann := invitedFixture(t)
	vetted, item := ann.groupLink(&pb.CreateInviteLinkRequest{NeedsApproval: true})
	if item.Admits {
		t.Error("a link that needs approval admits")
	}
	fx.cannotSignUp(vetted, "invitation_invalid")
	brief, _ := ann.groupLink(&pb.CreateInviteLinkRequest{Until: fx.Now().Add(time.Hour).UnixMilli()})
	fx.advance(time.Hour)
	fx.cannotSignUp(brief, "invitation_invalid")
}

func TestInvitation_OnlyStaffInvite(t *testing.T) {
	t.Parallel()
	fx, ann := invitedFixture(t, "who_can_invite", "staff")
	personal := ann.personalLink()
	group, _ := ann.groupLink(&pb.CreateInviteLinkRequest{})
	admits := func() bool { return ann.do(&pb.GetPersonalLinkRequest{}).(*pb.GetPersonalLinkResponse).Admits }
	fx.cannotSignUp(personal, "invitation_invalid")
	fx.cannotSignUp(group, "invitation_invalid")
	before := admits()
	fx.asOperator(&pb.ChangeStaffRolesRequest{UserId: ann.tokens.UserId, Add: []pb.StaffMember_Role{pb.StaffMember_SUPPORT}})
	if before || !admits() {
		t.Errorf("admits = %v before the role, and %v after", before, admits())
	}
	fx.stranger(1).finish(byName("bob_ray", personal))
}

func TestInvitation_HasDailyLimit(t *testing.T) {
	t.Parallel()
	fx, ann := invitedFixture(t, "sign_ups_per_inviter", 2)
	link := ann.personalLink()
	fx.stranger(1).finish(byName("bob_ray", link))
	fx.stranger(2).finish(byName("cat_kim", link))
	fx.cannotSignUp(link, "invitation_limit_reached")
	fx.advance(24 * time.Hour)
	fx.stranger(3).finish(byName("dan_fox", link))
}

func TestInvitation_OneTimeExpiresAndCanBeRevoked(t *testing.T) {
	t.Parallel()
	fx, _ := invitedFixture(t)
	brief := fx.oneTime(&pb.CreateOneTimeInvitationRequest{Days: 1})
	revoked := fx.asOperator(&pb.CreateOneTimeInvitationRequest{}).(*pb.OneTimeInvitationItem)
	fx.asOperator(&pb.RevokeOneTimeInvitationRequest{Id: revoked.Id})
	lasting := fx.oneTime(&pb.CreateOneTimeInvitationRequest{Roles: []pb.StaffMember_Role{pb.StaffMember_MODERATOR}})
	fx.cannotSignUp(&pb.SignUpInvitation{Link: revoked.Token}, "invitation_invalid")
	fx.advance(24 * time.Hour)
	fx.cannotSignUp(brief, "invitation_invalid")

	bob := fx.stranger(1)
	taken := byName("ann_lee", lasting)
	taken.Proof.Answer = "another password"
	bob.fails(taken, "username_unavailable")
	bob.finish(bob.byCode("bob@example.org", lasting))
	fx.cannotSignUp(lasting, "invitation_invalid")
	if got := bob.roles(); !slices.Equal(got, []pb.StaffMember_Role{pb.StaffMember_MODERATOR}) {
		t.Errorf("roles = %v, want MODERATOR", got)
	}
}

func TestInvitation_FirstAdminLinkEndsWithFirstAdmin(t *testing.T) {
	t.Parallel()
	for _, mode := range policy.KeyOf("sign_up").Choices[:2] {
		fx := newFixture(t, "sign_up", mode, "password_sign_up", true)
		first := fx.oneTime(&pb.FirstAdminInvitationRequest{})
		if again := fx.oneTime(&pb.FirstAdminInvitationRequest{}); again.Link != first.Link {
			t.Errorf("%s: the link changed from %q to %q", mode, first.Link, again.Link)
		}
		ann := fx.app()
		ann.finish(byName("ann_lee", fx.oneTime(&pb.CreateOneTimeInvitationRequest{Roles: []pb.StaffMember_Role{pb.StaffMember_ADMIN}})))
		fx.cannotSignUp(first, "invitation_invalid")
		if fx.asOperator(&pb.AwaitsAdminRequest{}).(*pb.AwaitsAdminResponse).Awaits {
			t.Errorf("%s: a tenant with an admin awaits one", mode)
		}
	}
}

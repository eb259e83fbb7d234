package signin

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// privacyStaff returns a new member of staff who has claimed a case.
func (fx *fixture) privacyStaff(address string, caseID uint64) *app {
	a := fx.app().signIn(address).locks()
	fx.moderate(&pb.GrantStaffRolesRequest{UserId: a.tokens.UserId, Roles: []pb.StaffMember_Role{pb.StaffMember_PRIVACY}})
	a.do(&pb.ClaimCaseRequest{CaseId: caseID})
	return a
}

// The owner no longer receives codes at annMail, so she cannot recover the account herself.
func TestRestoreAccess_ReturnsAccountAfterApproval(t *testing.T) {
	t.Parallel()
	for name, steal := range map[string]func(eve *app){
		"replaced address":         func(eve *app) { eve.adds(eveMail) },
		"dormant, second password": func(eve *app) { eve.adds(eveMail).locks().advance(40 * day) },
		"thief's former credential": func(eve *app) {
			eve.adds(eveMail).advance(8 * day)
			eve.confirms(eveMail).adds(newMail)
		},
		"thief's pending recovery": func(eve *app) {
			eve.adds(eveMail).advance(8 * day)
			eve.stranger(1).takesBack(eveMail)
		},
	} {
		t.Run(name, func(t *testing.T) {
			fx, eve := settled(t, annMail)
			steal(eve.confirms(annMail))
			ann := fx.app().signIn(annNumber)
			id := ann.do(&pb.OpenCaseRequest{RequestId: "1", Kind: pb.Case_RIGHTS, Text: "My phone was stolen."}).(*pb.OpenCaseResponse).CaseId
			restore := func(lost string) proto.Message {
				return &pb.DecideCaseRequest{
					CaseId: id,
					Decision: &pb.CaseDecision{
						Outcome:    pb.CaseDecision_RESTORE_ACCESS,
						Statement:  "Sign in again.",
						LostUserId: lost,
					},
				}
			}
			pia := fx.privacyStaff("pia@example.org", id)
			approve := &pb.ApproveCaseRequest{CaseId: id, SeenSeq: 10}
			pia.refused(restore("nobody"), entity.NotFound)
			pia.refused(restore(ann.tokens.UserId), entity.Invalid)
			pia.do(restore(eve.tokens.UserId))
			pia.refused(approve, entity.Denied)
			fx.app().signIn(annNumber).inside(ann, true)

			fx.privacyStaff("pat@example.org", id).do(approve)
			eve.isOut()
			eve.refused(eve.takingBack(eveMail), entity.NotFound)
			fx.advance(2 * day)
			ann.do(&pb.GetCaseRequest{CaseId: id})
			ann.signIn(annNumber).inside(eve, true)
			ann.signsInWith("PHONE +44…23")
		})
	}
}

func TestFindUser_RequiresPrivacyRole(t *testing.T) {
	t.Parallel()
	fx, ann := settled(t, annMail)
	pia := fx.app().signIn("pia@example.org").locks()
	pia.refused(&pb.FindUserByAddressRequest{Address: annMail}, entity.Denied)
	fx.moderate(&pb.GrantStaffRolesRequest{UserId: pia.tokens.UserId, Roles: []pb.StaffMember_Role{pb.StaffMember_PRIVACY}})
	for address, want := range map[string]string{annMail: ann.tokens.UserId, newMail: ""} {
		if got := pia.do(&pb.FindUserByAddressRequest{Address: address}).(*pb.FindUserByAddressResponse).UserId; got != want {
			t.Errorf("FindUser(%s) = %q, want %q", address, got, want)
		}
	}
}

package signin

import (
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const newNumber = "+447700900456"

func (a *app) hasNumber(want string) {
	a.t.Helper()
	got := ""
	for _, c := range a.list().Credentials {
		if c.Method == pb.Credential_PHONE {
			got = c.Label
		}
	}
	if got != want {
		a.t.Fatalf("the number is %q, want %q", got, want)
	}
}

func TestPhoneChange_NeedsBothCodesAndSecondFactor(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annNumber)
	ann.do(&pb.SetPasswordRequest{Password: password, Second: true})
	fx.advance(time.Hour)
	add := &pb.AddCredentialRequest{Proof: ann.code(newNumber)}
	second := &pb.ConfirmIdentityRequest{Proof: &pb.Proof{Answer: password}}
	ann.do(second)
	ann.refused(add, entity.Denied)
	ann.refused(&pb.ConfirmIdentityRequest{Proof: add.Proof, Number: true}, entity.Denied)

	fx.advance(time.Hour)
	add.Proof = ann.code(newNumber)
	ann.do(&pb.ConfirmIdentityRequest{Proof: ann.code(annNumber), Number: true})
	ann.refused(add, entity.Denied)
	ann.refused(&pb.AddCredentialRequest{Proof: add.Proof, NumberLost: true}, entity.Denied)
	ann.do(second)
	ann.do(add)
	ann.hasNumber("+44…56")
}

func TestPhoneChange_LostNumberWaitsWeek(t *testing.T) {
	t.Parallel()
	for name, stop := range map[string]func(ann, laptop *app){
		"":                               nil,
		"unless another device says no":  func(_, laptop *app) { laptop.do(&pb.StopNewNumberRequest{}) },
		"unless the device is ended":     func(ann, laptop *app) { laptop.signOut(ann) },
		"unless the device is disowned":  func(ann, laptop *app) { laptop.disowns(ann) },
		"unless it ends itself":          func(ann, _ *app) { ann.signOut(ann) },
		"unless the old number signs in": func(ann, _ *app) { ann.stranger(1).signIn(annNumber) },
		"unless its token is stolen": func(ann, _ *app) {
			for _, id := range []string{"first", "thief"} {
				// The second refresh reuses the token and is rejected.
				_, _ = ann.try(&pb.RefreshRequest{RequestId: id, RefreshToken: ann.tokens.RefreshToken})
			}
		},
		"unless another account gets it": func(ann, _ *app) { ann.app().signIn(newNumber) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fx := newFixture(t)
			laptop, ann := fx.app().signIn(annNumber), fx.app().signIn(annNumber)
			fx.advance(time.Hour)
			ann.do(&pb.AddCredentialRequest{Proof: ann.code(newNumber), NumberLost: true})
			fx.advance(7*day - time.Hour)
			laptop.hasNumber("+44…23")
			if laptop.list().NewNumber.GetLabel() != "+44…56" {
				t.Error("the other device does not see the change")
			}
			want := "+44…56"
			if stop != nil {
				stop(ann, laptop)
				want = "+44…23"
			}
			fx.advance(time.Hour)
			laptop.hasNumber(want)
			if laptop.list().NewNumber != nil {
				t.Error("a number still waits")
			}
			fx.app().signIn(newNumber).inside(laptop, stop == nil)
		})
	}
}

func TestPhoneChange_LostNumberKeepsOtherChecks(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annNumber)
	eve := fx.stranger(1).signIn(annNumber)
	fx.advance(time.Hour)
	lost := func(a *app) *pb.AddCredentialRequest {
		return &pb.AddCredentialRequest{Proof: a.code(newNumber), NumberLost: true}
	}
	req := lost(eve)
	eve.refused(req, entity.Denied) // Eve's device is still in its waiting period.
	eve.tokens = ann.tokens
	eve.refused(req, entity.Denied) // A stolen token is not enough.
	ann.refused(&pb.AddCredentialRequest{Proof: ann.code("eve@example.org"), NumberLost: true}, entity.Denied)

	ann.do(&pb.ConfirmIdentityRequest{Proof: ann.code(annNumber)})
	ann.do(&pb.AddCredentialRequest{Proof: ann.code(annMail)})
	fx.advance(time.Hour)
	req = lost(ann)
	ann.refused(req, entity.Denied) // Ann has an email address, so she must confirm her identity with it first.
	ann.do(&pb.ConfirmIdentityRequest{Proof: ann.code(annMail)})
	ann.do(&pb.RemoveCredentialRequest{Id: 1})
	ann.do(&pb.AddCredentialRequest{Proof: req.Proof})
	ann.hasNumber("")
	fx.advance(7 * day)
	ann.hasNumber("+44…56")
}

package signin

import (
	"errors"
	"testing"
	"time"

	"kith.example/actors/entity"
	feature "kith.example/actors/feature/identity/signin"
	"kith.example/actors/pb"
)

const newPassword = "a brand new one"

// resetLinkFor resets the access of an app's user, and returns the request that redeems the link.
func (fx *fixture) resetLinkFor(a *app) *pb.FinishSignInRequest {
	fx.t.Helper()
	ticket, _, err := fx.ResetAccess(entity.KeyCaller(1, "the operator", a.tokens.UserId))
	must(fx.t, err)
	return with(&pb.Proof{Challenge: ticket, Answer: newPassword})
}

func (a *app) wantInvalidLink(req *pb.FinishSignInRequest) {
	a.t.Helper()
	if reply, err := a.try(req); !errors.Is(err, feature.ErrResetLinkInvalid) {
		a.t.Errorf("Finish = %v, %v; want reset_link_invalid", reply, err)
	}
}

func TestResetAccess_EndsOldCredentialsAndSessions(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "password_sign_up", true)
	ann := fx.app()
	ann.finish(signUp(gardener))
	ann.do(&pb.AddCredentialRequest{Proof: ann.code(annMail)})
	key, addPasskey := ann.makes(page)
	ann.do(addPasskey)
	ann.do(&pb.SetPasswordRequest{Password: "the second one", Second: true})
	link := fx.resetLinkFor(ann)
	fx.advance(5 * time.Minute) // Beyond the leeway for clock skew.

	ann.refused(&pb.ListDevicesRequest{}, entity.Unauthorized)
	ann.refused(&pb.RefreshRequest{RequestId: "1", RefreshToken: ann.tokens.RefreshToken}, entity.Unauthorized)
	other := fx.app()
	other.refused(with(gardener), entity.Denied)
	other.refused(signUp(gardener), entity.Conflict)
	other.refused(with(other.signs(key)), entity.Denied)
	other.refused(&pb.FinishSignInRequest{Proof: other.code(annMail), Reclaim: true}, entity.NotFound)

	laptop := fx.stranger(1)
	laptop.refused(with(&pb.Proof{Challenge: link.Proof.Challenge, Answer: "gardener"}), entity.Invalid) // A weak password keeps the link.
	laptop.finish(link)
	laptop.inside(ann, true)
	if got := laptop.list().Credentials; len(got) != 1 || got[0].Method != pb.Credential_PASSWORD {
		t.Errorf("the credentials are %v, want only a password", got)
	}
	laptop.do(&pb.AddCredentialRequest{Proof: laptop.code(annMail)}) // The new device does not have to wait.
	other.finish(with(&pb.Proof{Name: "gardener", Answer: newPassword}))
	other.inside(ann, true)
}

func TestResetAccess_LinkWorksOnce(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annMail)
	laptop := fx.app()
	expired := fx.resetLinkFor(ann)
	fx.advance(day + time.Minute)
	laptop.wantInvalidLink(expired)

	replaced := fx.resetLinkFor(ann)
	link := fx.resetLinkFor(ann)
	laptop.wantInvalidLink(replaced)
	for range 2 { // The second call is a retry.
		laptop.finish(link)
		laptop.inside(ann, true)
	}
	fx.stranger(1).wantInvalidLink(with(&pb.Proof{Challenge: link.Proof.Challenge, Answer: "yet another one"}))
	laptop.do(&pb.SetPasswordRequest{Password: password})
	fx.stranger(2).wantInvalidLink(link)
}

func TestResetAccess_KeepsTheSessionAge(t *testing.T) {
	t.Parallel()
	tm := newTeam(t, nil)
	tm.hire("ann", nil)
	ann := tm.enter("ann")
	laptop := tm.app()
	laptop.finish(tm.resetLinkFor(ann))
	tm.enter("ann").inside(laptop, true)
	tm.dismiss("ann")
	tm.pass(day)
	laptop.hasAccess(false)
}

package signin

import (
	"fmt"
	"path"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// shows starts a sign-in by QR code. It returns the pending proof, and the request with which another device looks up
// the link.
func (a *app) shows() (*pb.Proof, *pb.ShowLinkRequest) {
	p := &pb.Proof{Challenge: a.do(&pb.UseLinkRequest{}).(*pb.UseLinkResponse).Challenge}
	return p, &pb.ShowLinkRequest{Link: a.finish(with(p)).GetLink()}
}

func (a *app) reads(link *pb.ShowLinkRequest) *pb.AddCredentialRequest {
	return &pb.AddCredentialRequest{Proof: &pb.Proof{Challenge: a.do(link).(*pb.ShowLinkResponse).Challenge}}
}

func TestLink_SignsInItsDeviceOnce(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annMail)
	laptop := fx.app()
	eve := fx.stranger(1).signIn("eve@example.org")
	waits, link := laptop.shows()
	hers := ann.reads(link)
	his := eve.reads(link)
	ann.refused(his, entity.Invalid)
	ann.do(hers)
	eve.refused(his, entity.Conflict)
	for _, seen := range []string{path.Base(link.Link), his.Proof.Challenge, waits.Challenge} {
		eve.refused(with(&pb.Proof{Challenge: seen}), entity.Invalid)
	}
	laptop.finish(with(waits))
	laptop.inside(ann, true)
	// The linked device has not proved a credential itself.
	laptop.refused(&pb.SetPasswordRequest{Password: password}, entity.Denied)
	fx.advance(15 * time.Second)
	ann.refused(link, entity.Expired)
	ann.signOut(laptop)
	laptop.finish(with(waits))
	laptop.inside(ann, false)
}

func TestLink_NeedsSecondFactor(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annMail)
	laptop := fx.app()
	ann.do(&pb.SetPasswordRequest{Password: password, Second: true})
	waits, link := laptop.shows()
	ann.do(ann.reads(link))
	req := laptop.second(waits, &pb.Proof{Answer: password})
	laptop.refused(&pb.ResetSignInRequest{Ticket: req.Ticket}, entity.Denied)
	laptop.finish(req)
	laptop.inside(ann, true)
}

func TestLink_AddsNoGuesses(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annMail)
	ann.do(&pb.SetPasswordRequest{Password: password})
	linked := func() *app {
		a := fx.app()
		waits, link := a.shows()
		ann.do(ann.reads(link))
		a.finish(with(waits))
		return a
	}
	first := linked()
	guess := &pb.ConfirmIdentityRequest{Proof: &pb.Proof{Answer: "wrong"}}
	for range 10 {
		first.refused(guess, entity.Denied)
	}
	linked().refused(guess, entity.Exhausted)
}

func TestLink_ConfirmedDeviceKeepsOwnAttemptLimit(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "device_ttl", 30*day)
	ann := fx.app().signIn(annMail)
	laptop := fx.app()
	waits, link := laptop.shows()
	ann.do(ann.reads(link))
	laptop.finish(with(waits))
	laptop.do(&pb.ConfirmIdentityRequest{Proof: laptop.code(annMail)})
	for week := range 6 { // Wait until the record of the confirmation time expires.
		fx.advance(7 * day)
		laptop.tokens = laptop.do(&pb.RefreshRequest{RequestId: fmt.Sprint(week), RefreshToken: laptop.tokens.RefreshToken}).(*pb.RefreshResponse).Tokens
	}
	who := entity.UserCaller(1, laptop.tokens.UserId, laptop.claims().Device)
	state, err := call[*pb.GetLoginStateResponse](&request{Service: fx.Service, ctx: t.Context()}, who, &pb.GetLoginStateRequest{})
	must(t, err)
	if !state.Known {
		t.Error("the device shares the attempt limit of unknown devices")
	}
}

package signin

import (
	"slices"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// In these tests, the attacker has the owner's unlocked phone for a few minutes.

func (a *app) accepts(other *app) {
	a.do(&pb.RecognizeDeviceRequest{DeviceId: other.claims().Device})
}

func (a *app) warnedOf(other *app, want bool) {
	a.t.Helper()
	all := a.list().Unusual
	if got := slices.ContainsFunc(all, func(u *pb.UnusualSignIn) bool { return u.DeviceId == other.claims().Device }); got != want {
		a.t.Fatalf("it is warned of the device: %v, want %v; all warnings: %v", got, want, all)
	}
}

func TestReminder_BorrowedPhoneCannotDismiss(t *testing.T) {
	t.Parallel()
	for name, steal := range map[string]func(phone *app) (eve, owner *app){
		"by a link": func(phone *app) (*app, *app) { return phone.links(), phone },
		"by a code": func(phone *app) (*app, *app) { return phone.stranger(1).signIn(annMail), phone },
		"through a device in between": func(phone *app) (*app, *app) {
			between := phone.links()
			eve := phone.app().signIn(annMail)
			between.accepts(eve)
			phone.signOut(between)
			return eve, phone
		},
		"and makes the phone the younger one": func(phone *app) (*app, *app) {
			eve := phone.links()
			eve.signOut(phone)
			return eve, eve.links()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fx := newFixture(t)
			eve, ann := steal(fx.app().signIn(annMail))
			ann.accepts(eve)
			ann.warnedOf(eve, false)
			fx.advance(day)
			friend := eve.links()
			fx.advance(day)
			eve.accepts(eve)
			friend.accepts(eve)
			friend.warnedOf(eve, false)
			ann.warnedOf(eve, true)
			ann.disowns(eve)
			eve.refused(&pb.ListDevicesRequest{}, entity.Unauthorized)
		})
	}
}

func TestReminder_SurvivesAttackerSignOut(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann, eve := fx.app().signIn(annMail), fx.app().signIn(annMail)
	ann.accepts(eve)
	fx.stranger(1).refused(&pb.RefreshRequest{RequestId: "1", RefreshToken: eve.tokens.RefreshToken}, entity.Unauthorized)
	fx.advance(3 * time.Hour)
	ann.warnedOf(eve, true)
}

func TestReminder_AnsweredOnceForAllDevices(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annMail)
	laptop := ann.links()
	fx.advance(3*time.Hour - time.Minute)
	ann.warnedOf(laptop, false)
	fx.advance(time.Minute)
	ann.warnedOf(laptop, true)
	ann.accepts(laptop)
	tablet := ann.links()
	fx.advance(day)
	laptop.accepts(tablet)
	for _, a := range []*app{ann, laptop, tablet} {
		if left := a.list().Unusual; len(left) > 0 {
			t.Errorf("a device is still warned of %v", left)
		}
	}
}

package signin

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// In these tests, the attacker briefly had the owner's unlocked phone, or can read a mailbox that the owner abandoned.

const (
	eveMail = "eve@thieves.example"
	newMail = "new@example.org"
)

// settled returns a device whose account is eight days old, so that all periods for undoing changes have passed.
func settled(t *testing.T, to string) (*fixture, *app) {
	fx := newFixture(t, "codes_per_day", 50, "code_resend_delay", time.Duration(0))
	ann := fx.app().signIn(to)
	fx.advance(8 * day)
	return fx, ann
}

func (a *app) confirms(to string) *app {
	a.t.Helper()
	a.do(&pb.ConfirmIdentityRequest{Proof: a.code(to)})
	return a
}

func (a *app) adds(to string) *app {
	a.t.Helper()
	a.do(&pb.AddCredentialRequest{Proof: a.code(to)})
	return a
}

func (a *app) removes(way pb.Credential_Method) {
	a.t.Helper()
	all := a.list().Credentials
	a.do(&pb.RemoveCredentialRequest{Id: all[slices.IndexFunc(all, func(c *pb.CredentialItem) bool { return c.Method == way })].Id})
}

func (a *app) takingBack(to string) *pb.FinishSignInRequest {
	return &pb.FinishSignInRequest{Proof: a.code(to), Reclaim: true}
}

func (a *app) takesBack(to string) *app {
	a.t.Helper()
	a.finish(a.takingBack(to))
	return a
}

// locks sets a second password.
func (a *app) locks() *app {
	a.t.Helper()
	a.do(&pb.SetPasswordRequest{Password: password, Second: true})
	return a
}

// unlocks signs in with a code and the second password that locks sets.
func (a *app) unlocks(to string) *app {
	a.t.Helper()
	a.finish(&pb.FinishSignInRequest{Ticket: a.finish(with(a.code(to))).GetSecondFactor().GetTicket(), Proof: &pb.Proof{Answer: password}})
	return a
}

func (a *app) signsInWith(want ...string) {
	a.t.Helper()
	var got []string
	for _, c := range a.list().Credentials {
		got = append(got, fmt.Sprint(c.Method, " ", c.Label))
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		a.t.Fatalf("the account has %q, want %q", got, want)
	}
}

func (a *app) isOut() {
	a.t.Helper()
	a.advance(time.Minute)
	a.refused(&pb.ListDevicesRequest{}, entity.Unauthorized)
}

func TestAnchor_FormerEmailRecoversAccount(t *testing.T) {
	t.Parallel()
	// The attacker has confirmed their identity on the owner's phone. Each case returns the device that the attacker
	// keeps.
	home := func(phone *app, to string) *app { return phone.app().signIn(to) }
	for name, steal := range map[string]func(phone *app) *app{
		"replaced": func(phone *app) *app { return home(phone.adds(eveMail), eveMail) },
		"replaced by a number": func(phone *app) *app {
			phone.adds(newNumber).removes(pb.Credential_MAIL)
			return home(phone, newNumber)
		},
		"replaced again and again": func(phone *app) *app {
			for i := range 3 {
				phone.adds(fmt.Sprint(i, eveMail)).adds(annMail)
			}
			return home(phone.adds(eveMail), eveMail)
		},
		"with passwords since": func(phone *app) *app {
			eve := home(phone.adds(eveMail), eveMail)
			eve.do(&pb.SetPasswordRequest{Password: password})
			eve.do(&pb.SetPasswordRequest{Password: password, Second: true})
			eve.do(&pb.AddCredentialRequest{Proof: eve.code(newMail), Recovery: true})
			return eve
		},
		"behind a second password": func(phone *app) *app {
			return phone.locks().adds(eveMail).app().unlocks(eveMail)
		},
		"behind a second password that was changed": func(phone *app) *app {
			eve := phone.locks().app().unlocks(annMail)
			phone.accepts(eve)
			eve.adds(newNumber).advance(time.Hour)
			eve.do(&pb.ConfirmIdentityRequest{Proof: &pb.Proof{Answer: password}})
			return eve.locks().adds(eveMail)
		},
		"behind a second password, after it was back for a moment": func(phone *app) *app {
			return phone.locks().adds(eveMail).adds(annMail).adds(eveMail).app().unlocks(eveMail)
		},
		"after the thief has undone the owner's second password on its last day": func(phone *app) *app {
			phone.locks().advance(6*day + 23*time.Hour)
			return home(phone.takesBack(annMail).adds(eveMail), eveMail)
		},
		"with a device, a number and a password just before": func(phone *app) *app {
			eve := home(phone, annMail)
			phone.accepts(eve)
			eve.do(&pb.SetPasswordRequest{Password: password})
			return eve.adds(newNumber).adds(eveMail)
		},
		"with a number that comes and goes just before": func(phone *app) *app {
			phone.adds(newNumber).removes(pb.Credential_PHONE)
			return home(phone.adds(eveMail), eveMail)
		},
		"with a number that waits": func(phone *app) *app {
			phone.adds(eveMail).adds(annNumber)
			eve := home(phone, eveMail)
			eve.do(&pb.AddCredentialRequest{Proof: eve.code(newNumber), NumberLost: true})
			return eve
		},
		"after the thief has used the way back": func(phone *app) *app {
			return home(phone.adds(eveMail).takesBack(annMail).adds(eveMail), eveMail)
		},
		"after the thief has opened an account with it": func(phone *app) *app {
			other := phone.adds(eveMail).app()
			other.finish(&pb.FinishSignInRequest{Proof: other.code(annMail), IgnoreFormer: true})
			other.inside(phone, false)
			other.do(&pb.SetPasswordRequest{Password: password, Second: true})
			return home(phone, eveMail)
		},
		"after the thief has passed it through another account": func(phone *app) *app {
			other := phone.adds(eveMail).app()
			other.finish(&pb.FinishSignInRequest{Proof: other.code(annMail), IgnoreFormer: true})
			other.adds(newMail)
			return home(phone, eveMail)
		},
	} {
		t.Run(name, func(t *testing.T) {
			fx, phone := settled(t, annMail)
			eve := steal(phone.confirms(annMail))
			eve.inside(phone, true)
			fx.advance(day)
			eve.do(&pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_AllOthers{AllOthers: true}})
			fx.advance(5 * day)

			ann := fx.app()
			proof := ann.code(annMail)
			if ann.finish(with(proof)).GetFormer() == nil {
				t.Fatal("she is not offered to undo the change")
			}
			undo := &pb.FinishSignInRequest{Proof: proof, Reclaim: true}
			ann.finish(undo)
			ann.finish(undo) // Retry, as if the reply had been lost.
			ann.inside(eve, true)
			ann.signsInWith("MAIL a…@example.org")
			eve.isOut()
			for _, to := range []string{eveMail, "0" + eveMail, newNumber} {
				again := fx.app()
				again.refused(again.takingBack(to), entity.NotFound)
			}
			fx.advance(3 * day)
			ann.signsInWith("MAIL a…@example.org")
			fx.app().signIn(annMail).inside(ann, true)
		})
	}
}

func TestAnchor_FormerNumberRemovesLaterPasskey(t *testing.T) {
	t.Parallel()
	fx, phone := settled(t, annNumber)
	phone.confirms(annNumber).adds(newNumber)
	_, passkey := phone.makes(page)
	phone.do(passkey)
	fx.app().takesBack(annNumber).signsInWith("PHONE +44…23")
}

func TestAnchor_ReplacementWarnsAndLogs(t *testing.T) {
	t.Parallel()
	fx, phone := settled(t, annMail)
	laptop := fx.app().signIn(annMail)
	fx.advance(8 * day)
	phone.confirms(annMail).adds(eveMail)
	warned := func(a *app) bool { return a.list().Former.Warn }
	if !warned(laptop) || warned(phone) {
		t.Error("at first only the other device must warn")
	}
	fx.advance(3 * time.Hour)
	if !warned(phone) {
		t.Error("the phone does not warn when its owner has it back")
	}
	phone.takesBack(annMail)
	var log []pb.SecurityEntry_What
	for _, e := range phone.do(&pb.SecurityLogRequest{}).(*pb.SecurityLogResponse).Entries {
		log = append(log, e.What)
	}
	if !strings.HasPrefix(fmt.Sprint(log), "[RECLAIMED SIGNED_OUT SIGNED_IN CREDENTIAL_REPLACED CREDENTIAL_REPLACED") || phone.list().Former != nil {
		t.Errorf("the log has %v, and the list %v", log, phone.list())
	}
}

func TestAnchor_NeedsEarlierSecondPassword(t *testing.T) {
	t.Parallel()
	fx, ann := settled(t, annMail)
	ann.confirms(annMail).locks().advance(7 * day)
	ann.do(&pb.ConfirmIdentityRequest{Proof: &pb.Proof{Answer: password}})
	ann.locks().adds(newMail) // Changing the second password must not allow a reclaim without it.
	eve := fx.stranger(1)
	ticket := eve.finish(eve.takingBack(annMail)).GetSecondFactor().GetTicket()
	eve.inside(ann, false)
	eve.refused(&pb.FinishSignInRequest{Ticket: ticket, Proof: &pb.Proof{Answer: "a guess"}}, entity.Denied)
	eve.refused(&pb.FinishSignInRequest{Ticket: ticket, Proof: eve.code(annMail)}, entity.Denied)
	eve.refused(&pb.ResetSignInRequest{Ticket: ticket}, entity.Expired)

	// The sign-in address cannot also be the recovery address, because one mailbox would provide both factors.
	ann.refused(&pb.AddCredentialRequest{Proof: ann.code(annMail), Recovery: true}, entity.Conflict)
	ann.do(&pb.SetPasswordRequest{Password: "a better one", Second: true})
	laptop := fx.app()
	ticket = laptop.finish(laptop.takingBack(annMail)).GetSecondFactor().GetTicket()
	laptop.finish(&pb.FinishSignInRequest{Ticket: ticket, Proof: &pb.Proof{Answer: "a better one"}})
	laptop.signsInWith("MAIL a…@example.org", "SECOND_PASSWORD ")
}

func TestAnchor_RecoversAfterEachRemoval(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*app) *app{
		"replaced":                 func(eve *app) *app { return eve.adds(eveMail) },
		"behind a second password": (*app).locks,
	} {
		t.Run(name, func(t *testing.T) {
			fx, phone := settled(t, annMail)
			phone.confirms(annMail).adds(eveMail).takesBack(annMail).adds(newNumber).advance(8 * day)
			change(fx.app().signIn(newNumber)).do(allOthers())
			fx.advance(6 * day)
			fx.app().takesBack(annMail).inside(phone, true)
		})
	}
}

func TestAnchor_UndoesNewSecondPassword(t *testing.T) {
	t.Parallel()
	fx, phone := settled(t, annMail)
	eve := phone.confirms(annMail).locks().app().unlocks(annMail)
	eve.adds(newNumber)
	fx.advance(3 * time.Hour)
	if !phone.list().Former.GetWarn() || !phone.list().Former.SecondPassword {
		t.Error("the phone does not warn when its owner has it back")
	}
	eve.do(&pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_AllOthers{AllOthers: true}})
	fx.advance(6 * day)
	// This number was added after the second password, so it cannot reclaim the account.
	fx.app().takesBack(newNumber).inside(eve, false)

	ann := fx.app()
	proof := ann.code(annMail)
	if !ann.finish(with(proof)).GetSecondFactor().GetReclaim() {
		t.Error("she is not offered to undo it")
	}
	ann.finish(&pb.FinishSignInRequest{Proof: proof, Reclaim: true})
	ann.inside(eve, true)
	ann.signsInWith("MAIL a…@example.org")
	eve.isOut()
	fx.app().signIn(annMail).inside(ann, true)
}

func TestAnchor_SecondPasswordProtectsAfterWeek(t *testing.T) {
	t.Parallel()
	fx, ann := settled(t, annMail)
	ann.confirms(annMail).locks().advance(7 * day)
	eve := fx.stranger(1)
	if asked := eve.finish(eve.takingBack(annMail)).GetSecondFactor(); asked == nil || asked.Reclaim {
		t.Errorf("whoever reads the mailbox gets %v, want to be asked for it", asked)
	}
}

func TestAnchor_CancelsPendingDeletion(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "account_delete_delay", 15*day)
	phone := fx.app().signIn(annMail)
	phone.locks().do(&pb.DeleteAccountRequest{UserId: phone.tokens.UserId})
	fx.advance(day)
	ann := fx.app().takesBack(annMail)
	fx.advance(15 * day)
	fx.app().signIn(annMail).inside(ann, true)
}

func TestAnchor_CannotUndoInOtherAccount(t *testing.T) {
	t.Parallel()
	fx, ann := settled(t, annMail)
	other := fx.app().signIn(annNumber).adds(newNumber)
	ann.confirms(annMail).adds(newMail)
	for _, to := range []string{annNumber, newNumber} {
		ann.refused(&pb.FinishSignInRequest{Proof: ann.code(to), Reclaim: true, UserId: ann.tokens.UserId}, entity.Conflict)
	}
	if other.list().Former == nil {
		t.Error("the change of the other account is undone")
	}
	ann.finish(&pb.FinishSignInRequest{Proof: ann.code(annMail), Reclaim: true, UserId: ann.tokens.UserId})
	ann.signsInWith("MAIL a…@example.org")
}

func TestAnchor_IneligibleNames(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(ann *app) string{
		"a thief's, which the owner has removed": func(ann *app) string {
			ann.confirms(annNumber).adds(eveMail).advance(day)
			ann.confirms(annNumber).removes(pb.Credential_MAIL)
			return eveMail
		},
		"one beside the anchor": func(ann *app) string {
			ann.confirms(annNumber).adds(annMail).advance(8 * day)
			ann.confirms(annNumber).adds(newNumber).removes(pb.Credential_MAIL)
			return annMail
		},
		"a lost number, which had a week to object": func(ann *app) string {
			ann.do(&pb.AddCredentialRequest{Proof: ann.code(newNumber), NumberLost: true})
			ann.advance(7*day + time.Hour)
			return annNumber
		},
		"one whose time is over": func(ann *app) string {
			ann.confirms(annNumber).adds(newNumber).advance(7 * day)
			return annNumber
		},
		"that of a deleted account": func(ann *app) string {
			ann.confirms(annNumber).adds(newNumber).do(&pb.DeleteAccountRequest{UserId: ann.tokens.UserId})
			return annNumber
		},
	} {
		t.Run(name, func(t *testing.T) {
			fx, ann := settled(t, annNumber)
			to := change(ann)
			eve := fx.stranger(1)
			eve.refused(eve.takingBack(to), entity.NotFound)
			if !eve.finish(with(eve.code(to))).Created {
				t.Error("it is not free for a new account")
			}
		})
	}
}

func TestAnchor_FormerEmailNeedsProof(t *testing.T) {
	t.Parallel()
	fx, ann := settled(t, annMail)
	ann.confirms(annMail).do(&pb.SetPasswordRequest{Password: password})
	ann.adds(newMail)
	var seen []string
	for i, to := range []string{annMail, "bob@example.org"} {
		eve := fx.stranger(i)
		fx.calls = nil
		sent := eve.do(&pb.SendCodeRequest{To: to}).(*pb.SendCodeResponse)
		guess := eve.refused(&pb.FinishSignInRequest{Proof: &pb.Proof{Challenge: sent.Challenge, Answer: "wrong"}, Reclaim: true}, entity.Denied)
		byPassword := eve.refused(&pb.FinishSignInRequest{Proof: &pb.Proof{Name: to, Answer: password}, Reclaim: true}, entity.Denied)
		seen = append(seen, fmt.Sprint(proto.Size(sent), guess, byPassword, fx.calls))
	}
	if seen[0] != seen[1] {
		t.Errorf("a former address gives\n%s\nand an unknown one\n%s", seen[0], seen[1])
	}
}

func TestAnchor_SuspensionBarsFormerEmail(t *testing.T) {
	t.Parallel()
	fx, eve := settled(t, eveMail)
	eve.confirms(eveMail).adds(newMail)
	fx.moderate(&pb.SuspendUserRequest{UserId: eve.tokens.UserId, Reason: "spam"})
	again := fx.app()
	spare := fx.app().signIn(annMail)
	barred := func() {
		t.Helper()
		again.refused(&pb.FinishSignInRequest{Proof: again.code(eveMail), IgnoreFormer: true}, entity.Denied)
		spare.refused(&pb.AddCredentialRequest{Proof: spare.code(eveMail)}, entity.Denied)
	}
	barred()
	eve.do(&pb.DeleteAccountRequest{UserId: eve.tokens.UserId})
	fx.advance(8 * day)
	spare.confirms(annMail)
	barred()
}

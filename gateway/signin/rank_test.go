package signin

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/pb"
)

// decoy passes a name through a new account.
func (w *world) decoy(to string) *app {
	other := w.stranger(int(w.Now().Unix()))
	other.finish(&pb.FinishSignInRequest{Proof: other.code(to), NoUndo: true})
	return other.adds(fmt.Sprint(w.Now().Unix(), eveMail))
}

func TestADecoyHidesNoWayBack(t *testing.T) {
	for name, last := range map[string]func(phone *app){
		"replaced again":    func(phone *app) { phone.adds(eveMail) },
		"a second password": func(phone *app) { phone.locks() },
	} {
		t.Run(name, func(t *testing.T) {
			w, phone := settled(t, annMail)
			phone.confirms(annMail).adds(eveMail)
			for range 10 {
				w.decoy(annMail)
			}
			last(phone.adds(annMail))
			ann := w.app()
			undo := ann.undoing(annMail)
			ann.finish(undo)
			ann.finish(undo) // The reply was lost.
			ann.inside(phone, true)
			ann.signsInWith("MAIL a…@example.org")
		})
	}
}

func TestAnAppUndoesInItsOwnAccountWhateverCameBefore(t *testing.T) {
	w, earlier := settled(t, annMail)
	earlier.confirms(annMail).adds(newMail)
	ann := w.decoy(annMail)
	ann.finish(&pb.FinishSignInRequest{Proof: ann.code(annMail), Undo: true, UserId: ann.tokens.UserId})
	ann.signsInWith("MAIL a…@example.org")
	earlier.signsInWith("MAIL n…@example.org")
}

func TestAKeyEndsAllWaysBack(t *testing.T) {
	for name, rescue := range map[string]proto.Message{
		"adds":    &pb.KeepCredentialRequest{Proved: challenge(&pb.Credential{Way: pb.Credential_PASSWORD, Name: "new"})},
		"removes": &pb.RemoveCredentialRequest{Id: 3},
	} {
		t.Run(name, func(t *testing.T) {
			w, eve := settled(t, annMail)
			eve.confirms(annMail).adds(eveMail).adds(newMail)
			_, err := call[proto.Message](&visit{Desk: w.Desk, ctx: t.Context()}, entity.KeyCaller(1, "shop", eve.tokens.UserId), rescue)
			must(t, err)
			eve.refused(eve.undoing(eveMail), entity.Expired)
		})
	}
}

func TestANameThatReturnsEndsTheWaysBackOfYoungerOnes(t *testing.T) {
	w, phone := settled(t, annMail)
	phone.confirms(annMail).adds(eveMail).pass(5 * time.Minute)
	phone.adds(annMail).pass(7*day - 2*time.Minute)
	eve := w.app()
	eve.refused(eve.undoing(eveMail), entity.Expired)
}

func TestAnUndoReachesBackToTheChangesOfYoungerNames(t *testing.T) {
	w, phone := settled(t, annMail)
	phone.confirms(annMail).adds(annNumber).pass(8 * day)
	phone.confirms(annNumber).adds(newNumber).pass(2 * day)
	phone.confirms(newNumber).adds(eveMail)
	w.app().undoes(annMail).signsInWith("MAIL a…@example.org")
}

func TestAnotherServiceUndoesItsRemoval(t *testing.T) {
	w, _ := settled(t, annNumber)
	w.configure(Config{Providers: map[string]Provider{"good": liar(t)}})
	phone, ann := w.app(), w.app()
	phone.finish(with(phone.returns("good", nil)))
	phone.adds(eveMail).removes(pb.Credential_PROVIDER)
	ann.finish(&pb.FinishSignInRequest{Proof: ann.returns("good", nil), Undo: true})
	ann.inside(phone, true)
	if all := ann.list().Credentials; len(all) != 1 || all[0].Way != pb.Credential_PROVIDER {
		t.Errorf("the account has %v", all)
	}
}

// The server sees the same as when a thief has kept the phone, and the owner undoes on a new one.
func TestAFledMailboxWinsUnlessThereIsAnotherWayIn(t *testing.T) {
	for _, spare := range []bool{false, true} {
		t.Run(fmt.Sprint(spare), func(t *testing.T) {
			w, ann := settled(t, annMail)
			if spare {
				ann.confirms(annMail).adds(annNumber).pass(4 * time.Hour)
			}
			ann.confirms(annMail).adds(newMail)
			ann.disowns(w.stranger(1).undoes(annMail))
			ann.refused(&pb.ConfirmIdentityRequest{Proof: ann.code(newMail)}, entity.Denied)
			if spare {
				ann.confirms(annNumber).adds(newMail)
			}
		})
	}
}

func TestKnownDevicesLeaveRoomForOthers(t *testing.T) {
	w := newWorld(t, "code_pause", time.Duration(0))
	begin := func(device int, known bool) error {
		who := entity.Caller{Tenant: 1, Device: fmt.Sprint("d", device)}
		_, err := call[proto.Message](&visit{Desk: w.Desk, ctx: t.Context()}, who, &pb.BeginAttemptRequest{Name: "ann", Id: uint64(device + 1), Way: pb.Credential_MAIL, Known: known})
		return err
	}
	for i := range 500 {
		must(t, begin(i, true))
	}
	for i := range 20 {
		must(t, begin(500+i, i%2 == 0))
	}
}

func TestOnlyAProofMakesADeviceWaitAgain(t *testing.T) {
	for name, c := range map[string]struct {
		ends  func(phone, other *app)
		waits bool
	}{
		"signed out":                {func(phone, other *app) { phone.do(allOthers()) }, false},
		"accepted and signed out":   {func(phone, other *app) { phone.accepts(other); phone.signOut(other) }, false},
		"signed out after a proof":  {func(phone, other *app) { phone.confirms(annMail).signOut(other) }, true},
		"signed out before a proof": {func(phone, other *app) { phone.signOut(other); phone.confirms(annMail) }, true},
	} {
		t.Run(name, func(t *testing.T) {
			w, phone := settled(t, annMail)
			other := w.stranger(1)
			for range 2 {
				other.signIn(annMail).pass(13 * time.Hour)
				c.ends(phone, other)
				w.pass(time.Minute)
			}
			if waits := other.signIn(annMail).list().TrustedAt != 0; waits != c.waits {
				t.Errorf("it waits: %v, want %v", waits, c.waits)
			}
			phone.warnedOf(other, true)
		})
	}
}

func TestANameOffersEachAccountThatItHasLeft(t *testing.T) {
	w, first := settled(t, annMail)
	first.confirms(annMail).adds(newMail)
	second, ann := w.decoy(annMail), w.app()
	proof := ann.code(annMail)
	offered := ann.finish(with(proof)).GetFormer().GetAccounts()
	if len(offered) != 2 {
		t.Fatalf("the offer has %v", offered)
	}
	ann.finish(&pb.FinishSignInRequest{Proof: proof, Undo: true, AddedAt: offered[1].AddedAt})
	ann.inside(second, true)

	w.pass(day)
	ann.confirms(annMail).locks().pass(time.Minute)
	ann.finish(&pb.FinishSignInRequest{Proof: ann.code(annMail), Undo: true, NoUndo: true})
	ann.inside(second, true)
	ann.signsInWith("MAIL a…@example.org")
}

func TestAYoungerCredentialMakesNobodyWaitAgain(t *testing.T) {
	w, phone := settled(t, annMail)
	phone.confirms(annMail).do(&pb.SetPasswordRequest{Password: password})
	ann := w.stranger(1)
	for i := range 2 {
		ann.signIn(annMail).pass(13 * time.Hour)
		phone.do(&pb.ConfirmIdentityRequest{Proof: &pb.Proof{Answer: password}})
		phone.signOut(ann)
		phone.adds(fmt.Sprint("+44770090070", i)).pass(time.Minute)
		phone.removes(pb.Credential_PHONE)
	}
	if ann.signIn(annMail).list().TrustedAt != 0 {
		t.Error("the owner still waits")
	}
}

func TestWhoeverIsCalledAStrangerWaitsAgainOnce(t *testing.T) {
	w, phone := settled(t, annMail)
	other := w.stranger(1).signIn(annMail)
	for _, want := range []bool{true, false} {
		phone.disowns(other)
		w.pass(25 * time.Hour)
		if waits := other.signIn(annMail).list().TrustedAt != 0; waits != want {
			t.Fatalf("it waits: %v, want %v", waits, want)
		}
	}
}

func TestANameThatIsAddedAgainLeavesTheWayBackOfASettledOne(t *testing.T) {
	w, phone := settled(t, annNumber)
	phone.confirms(annNumber).adds(annMail).pass(8 * day)
	phone.confirms(annNumber).adds(eveMail).adds(newNumber).adds(annNumber)
	w.app().undoes(annMail).signsInWith("MAIL a…@example.org", "PHONE +44…23")
}

func TestANameThatLeavesWithAStrangerHasAWayBack(t *testing.T) {
	w, old := settled(t, annMail)
	phone := w.app().signIn(annMail).adds(annNumber)
	w.pass(8 * day)
	old.confirms(annMail).adds(eveMail).disowns(phone)
	old.signsInWith("MAIL e…@thieves.example")
	w.app().undoes(annNumber).inside(old, true)
}

func (a *app) confirmsWithPassword() *app {
	a.t.Helper()
	a.do(&pb.ConfirmIdentityRequest{Proof: &pb.Proof{Answer: password}})
	return a
}

func TestAnOwnerWithAPasswordEndsAFightToo(t *testing.T) {
	for name, c := range map[string]struct{ second, younger bool }{
		"an older password":         {},
		"an older second password":  {second: true},
		"a younger second password": {second: true, younger: true},
	} {
		t.Run(name, func(t *testing.T) {
			w, ann := settled(t, annMail)
			ann.confirms(annMail)
			if c.younger {
				ann.adds(newNumber).pass(8 * day)
				ann.confirms(annMail).locks().pass(time.Hour)
				ann.refused(&pb.ConfirmIdentityRequest{Proof: ann.code(annMail)}, entity.Denied)
				ann.confirmsWithPassword().pass(5 * time.Minute)
				ann.confirms(annMail)
			} else {
				ann.do(&pb.SetPasswordRequest{Password: password, Second: c.second})
				ann.adds(newNumber).pass(8 * day)
				ann.confirmsWithPassword()
			}
			ann.removes(pb.Credential_PHONE)
			ann.do(allOthers())
			eve := w.app()
			eve.refused(eve.undoing(newNumber), entity.Expired)
			if w.pass(6 * time.Minute); c.younger && ann.list().Confirmed {
				t.Error("a code has made the confirmation with the second password last longer")
			}
		})
	}
}

func TestAStolenPasswordLeavesTheWayBackOfTheOldestName(t *testing.T) {
	w := newWorld(t, "password_sign_up", true, "code_pause", time.Duration(0))
	ann, eve := w.app(), w.app()
	ann.finish(signUp(gardener))
	ann.adds(annMail).pass(8 * day)
	eve.finish(with(gardener))
	eve.adds(eveMail).do(allOthers())
	w.app().undoes(annMail).inside(ann, true)
}

func TestAnUndoDoesNotMakeItsDeviceWaitAgain(t *testing.T) {
	w, phone := settled(t, annMail)
	phone.confirms(annMail).do(&pb.SetPasswordRequest{Password: password})
	w.pass(4 * time.Hour)
	ann := w.stranger(1).signIn(annMail)
	for i, want := range []bool{true, false} {
		w.pass(13 * time.Hour)
		phone.confirmsWithPassword().adds(fmt.Sprint(i, eveMail)).pass(time.Minute)
		if waits := ann.undoes(annMail).list().TrustedAt != 0; waits != want {
			t.Fatalf("after undo %d the owner waits: %v, want %v", i+1, waits, want)
		}
	}
}

func TestEachDeviceThatLeavesWithAStrangerWaitsAgain(t *testing.T) {
	w, ann := settled(t, annMail)
	first, second := w.stranger(1).signIn(annMail), w.stranger(2).signIn(annMail)
	ann.disowns(first)
	second.isOut()
	w.pass(25 * time.Hour)
	second.signIn(annMail).refused(allOthers(), entity.Denied)
}

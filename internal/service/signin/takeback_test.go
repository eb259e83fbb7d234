package signin

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/httpapi"
	"kith/internal/outbound"
)

// decoy passes a name through a new account.
func (w *world) decoy(to string) *app {
	other := w.stranger(int(w.Now().Unix()))
	other.finish(&pb.FinishSignInRequest{Proof: other.code(to), IgnoreFormer: true})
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
			undo := ann.takingBack(annMail)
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
	ann.finish(&pb.FinishSignInRequest{Proof: ann.code(annMail), TakeBack: true, UserId: ann.tokens.UserId})
	ann.signsInWith("MAIL a…@example.org")
	earlier.signsInWith("MAIL n…@example.org")
}

func TestAKeyEndsTheWayBack(t *testing.T) {
	for name, rescue := range map[string]proto.Message{
		"adds":    &pb.KeepCredentialRequest{Proved: challenge(&pb.Credential{Way: pb.Credential_PASSWORD, Name: "new"})},
		"removes": &pb.RemoveCredentialRequest{Id: 1},
	} {
		t.Run(name, func(t *testing.T) {
			w, eve := settled(t, eveMail)
			eve.confirms(eveMail).adds(annMail).adds(annNumber)
			_, err := call[proto.Message](&visit{Desk: w.Desk, ctx: t.Context()}, entity.KeyCaller(1, "shop", eve.tokens.UserId), rescue)
			must(t, err)
			eve.refused(eve.takingBack(eveMail), entity.NotFound)
		})
	}
}

func TestAThiefsNameDoesNotOutlastTheWayBackOfTheAnchor(t *testing.T) {
	w, phone := settled(t, annMail)
	phone.confirms(annMail).adds(eveMail).pass(5 * time.Minute)
	phone.adds(annMail).pass(7*day - 2*time.Minute)
	eve := w.app()
	eve.refused(eve.takingBack(eveMail), entity.NotFound)
}

func TestAnotherServiceUndoesItsRemoval(t *testing.T) {
	w, _ := settled(t, annNumber)
	w.configure(Config{Providers: map[string]Provider{"good": liar(t)}})
	phone, ann := w.app(), w.app()
	phone.finish(with(phone.returns("good", nil)))
	phone.adds(eveMail).removes(pb.Credential_PROVIDER)
	ann.finish(&pb.FinishSignInRequest{Proof: ann.returns("good", nil), TakeBack: true})
	ann.inside(phone, true)
	if all := ann.list().Credentials; len(all) != 1 || all[0].Way != pb.Credential_PROVIDER {
		t.Errorf("the account has %v", all)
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
	ann.finish(&pb.FinishSignInRequest{Proof: proof, TakeBack: true, AddedAt: offered[1].AddedAt})
	ann.inside(second, true)

	w.pass(day)
	ann.confirms(annMail).locks().pass(time.Minute)
	ann.finish(&pb.FinishSignInRequest{Proof: ann.code(annMail), TakeBack: true, IgnoreFormer: true})
	ann.inside(second, true)
	ann.signsInWith("MAIL a…@example.org")
}

func (a *app) confirmsWithPassword() *app {
	a.t.Helper()
	a.do(&pb.ConfirmIdentityRequest{Proof: &pb.Proof{Answer: password}})
	return a
}

func TestAStolenPasswordLeavesTheWayBackOfTheOldestName(t *testing.T) {
	w := newWorld(t, "password_sign_up", true, "code_pause", time.Duration(0))
	ann, eve := w.app(), w.app()
	ann.finish(signUp(gardener))
	ann.adds(annMail).pass(8 * day)
	eve.finish(with(gardener))
	eve.adds(eveMail).do(allOthers())
	w.app().takesBack(annMail).inside(ann, true)
}

func (a *app) stops(to string) *pb.StopTakeBackRequest {
	return &pb.StopTakeBackRequest{Proof: a.code(to)}
}

func TestWhatTheOwnerRemovesBesideTheAnchorIsGoneInAnyOrder(t *testing.T) {
	for name, ends := range map[string]func(ann *app){
		"with a code":       func(ann *app) { ann.confirms(annMail).removes(pb.Credential_PHONE); ann.do(allOthers()) },
		"with the password": func(ann *app) { ann.confirmsWithPassword().removes(pb.Credential_PHONE); ann.do(allOthers()) },
		"after a second password": func(ann *app) {
			ann.confirms(annMail).locks().removes(pb.Credential_PHONE)
			ann.do(allOthers())
		},
		"after signing out": func(ann *app) { ann.do(allOthers()); ann.confirms(annMail).removes(pb.Credential_PHONE) },
		"after a new address": func(ann *app) {
			ann.confirms(annMail).adds(newMail).pass(day)
			ann.confirms(newMail).removes(pb.Credential_PHONE)
			ann.pass(6*day + time.Hour) // The way back of the old address is over.
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, ann := settled(t, annMail)
			ann.confirms(annMail).adds(newNumber).do(&pb.SetPasswordRequest{Password: password})
			w.pass(8 * day)
			ends(ann)
			eve := w.app()
			eve.refused(eve.takingBack(newNumber), entity.NotFound)
		})
	}
}

func TestAKeptPhoneCannotDelayATakeBack(t *testing.T) {
	w, phone := settled(t, annMail)
	phone.confirms(annMail).adds(newNumber).do(&pb.SetPasswordRequest{Password: password})
	w.pass(8 * day)
	ann := w.stranger(1).takesBack(annMail)
	if mine, theirs := ann.list().TakeBack, phone.list().TakeBack; !mine.GetHere() || theirs.GetHere() || theirs.GetAt() != ann.list().TrustedAt {
		t.Fatalf("her device is told %v, and the phone %v", mine, theirs)
	}
	phone.disowns(ann)
	phone.do(allOthers())
	w.pass(23 * time.Hour)
	phone.confirmsWithPassword()
	for _, req := range []proto.Message{
		&pb.AddCredentialRequest{Proof: phone.code(eveMail)},
		&pb.RemoveCredentialRequest{Id: 1},
		&pb.SetPasswordRequest{Password: password, Second: true},
		&pb.DeleteAccountRequest{UserId: phone.tokens.UserId},
		&pb.StopTakeBackRequest{Proof: &pb.Proof{Answer: password}},
		&pb.ExportRequest{},
		&pb.SetIdleRequest{Days: 30},
		phone.stops(newNumber),
		phone.takingBack(newNumber),
	} {
		phone.refused(req, entity.Denied)
	}
	w.pass(time.Hour)
	phone.isOut()
	ann.signIn(annMail).inside(phone, true)
	ann.signsInWith("MAIL a…@example.org")
}

func TestASecondTakeBackKeepsTheTimeOfTheFirst(t *testing.T) {
	w, phone := settled(t, annMail)
	first := w.stranger(1).takesBack(annMail)
	w.pass(20 * time.Hour)
	second := w.stranger(2).takesBack(annMail)
	w.pass(4 * time.Hour)
	phone.isOut()
	first.isOut()
	if second.list().TrustedAt == 0 {
		t.Error("the second device does not wait its own time")
	}
}

func TestTheOwnerStopsWhoeverHasGotOneCode(t *testing.T) {
	for name, owner := range map[string]func(phone *app) *app{
		"on their phone":         func(phone *app) *app { return phone },
		"on a device that waits": func(phone *app) *app { return phone.stranger(2).signIn(annMail) },
	} {
		t.Run(name, func(t *testing.T) {
			w, phone := settled(t, annMail)
			phone.confirms(annMail).adds(annNumber).refused(phone.stops(annMail), entity.NotFound)
			eve := w.stranger(1).takesBack(annMail)
			eve.refused(allOthers(), entity.Denied)
			ann := owner(phone)
			ann.do(ann.stops(annMail))
			eve.isOut()
			w.pass(2 * day)
			phone.signsInWith("MAIL a…@example.org", "PHONE +44…23")
			phone.confirms(annMail).removes(pb.Credential_PHONE)
		})
	}
}

func TestAKeyStopsATakeBack(t *testing.T) {
	for name, req := range map[string]proto.Message{
		"by itself":                     &pb.StopTakeBackRequest{},
		"with an address that is there": &pb.AddCredentialRequest{Verified: annMail},
	} {
		t.Run(name, func(t *testing.T) {
			w, ann := settled(t, annMail)
			w.stranger(1).takesBack(annMail)
			_, err := w.Answer(&httpapi.Visit{Caller: entity.KeyCaller(1, "shop", ann.tokens.UserId)}, req)
			must(t, err)
			w.pass(2 * day)
			ann.signsInWith("MAIL a…@example.org")
		})
	}
}

func TestAStrangersCredentialsLeaveAlsoWhileATakeBackWaits(t *testing.T) {
	w, ann := settled(t, annMail)
	eve := w.app().signIn(annMail).adds(newNumber)
	w.stranger(1).takesBack(annMail)
	ann.disowns(eve)
	ann.signsInWith("MAIL a…@example.org")
}

func TestWithoutASettledNameThePasswordIsTheAnchor(t *testing.T) {
	w := newWorld(t, "password_sign_up", true, "code_pause", time.Duration(0))
	phone, ann := w.app(), w.stranger(1)
	phone.finish(signUp(gardener))
	phone.adds(eveMail).pass(6*day + 12*time.Hour)
	ann.finish(&pb.FinishSignInRequest{Proof: gardener, TakeBack: true})
	w.pass(13 * time.Hour) // The thief's address is a week old now.
	phone.refused(phone.takingBack(eveMail), entity.Denied)
	w.pass(11 * time.Hour)
	phone.isOut()
	ann.signsInWith("PASSWORD ")
}

func TestANewPasswordMakesNoAnchorOfAThiefsName(t *testing.T) {
	w := newWorld(t, "password_sign_up", true, "code_pause", time.Duration(0))
	ann, eve := w.app(), w.app()
	ann.finish(signUp(gardener))
	ann.adds(eveMail).do(&pb.SetPasswordRequest{Password: "a better one"})
	ann.removes(pb.Credential_MAIL)
	eve.refused(eve.takingBack(eveMail), entity.NotFound)
}

func TestACodeThatHasSignedInTakesNothingBack(t *testing.T) {
	w, _ := settled(t, annMail)
	ann := w.app()
	proof := ann.code(annMail)
	ann.finish(with(proof))
	ann.refused(&pb.FinishSignInRequest{Proof: proof, TakeBack: true}, entity.Expired) // It must not pass for a repeat.
}

// The server sees the same as when a thief has kept the phone, and the owner comes on a new one.
func TestWhoeverReadsAFledAnchorWinsUnlessASecondPasswordGuards(t *testing.T) {
	for _, guarded := range []bool{false, true} {
		t.Run(fmt.Sprint(guarded), func(t *testing.T) {
			w, ann := settled(t, annMail)
			if ann.confirms(annMail); guarded {
				ann.locks().pass(7 * day)
				ann.confirmsWithPassword()
			}
			ann.adds(newMail)
			w.stranger(1).takesBack(annMail).inside(ann, !guarded)
		})
	}
}

func TestANumberThatWaitsIsNotTakenFromAnAccountInUse(t *testing.T) {
	for _, used := range []bool{true, false} {
		t.Run(fmt.Sprint(used), func(t *testing.T) {
			w, ann := settled(t, annNumber)
			number := w.look(ann.tokens.UserId).Credentials[0]
			w.pass(25 * day)
			decoy := w.app().signIn(newNumber)
			w.pass(time.Hour)
			// The gateway names her if it asks just after a thief has removed the number.
			must(t, decoy.directly(&pb.KeepCredentialRequest{Proved: challenge(number), Replaces: ann.tokens.UserId, NumberLost: true, Present: true}))
			if w.pass(6 * day); used {
				ann.list()
			}
			w.pass(2 * day)
			w.app().signIn(annNumber).inside(map[bool]*app{true: ann, false: decoy}[used], true)
		})
	}
}

func TestAnAnchorThatAnotherAccountTakesHasAWayBack(t *testing.T) {
	w, ann := settled(t, annMail)
	ann.confirms(annMail).adds(eveMail)
	w.pass(5 * day)
	decoy := w.decoy(annMail)
	ann.takesBack(annMail).pass(3 * day)
	w.app().signIn(annMail).inside(ann, true) // The decoy is not offered.
	decoy.finish(&pb.FinishSignInRequest{Proof: decoy.code(annMail), TakeBack: true, UserId: decoy.tokens.UserId})
	w.app().takesBack(annMail).inside(ann, true)
}

func TestAKeptPhoneCannotUseUpTheGuessesThatFollowTheAnchor(t *testing.T) {
	w, phone := settled(t, annMail)
	phone.confirms(annMail).locks().pass(8 * day)
	eve := w.app()
	wait := &pb.Proof{Challenge: eve.do(&pb.UseLinkRequest{}).(*pb.UseLinkResponse).Challenge}
	_, link, _ := strings.Cut(eve.finish(with(wait)).GetLink(), "devices/")
	phone.do(&pb.AddCredentialRequest{Proof: &pb.Proof{Challenge: phone.do(&pb.ShowLinkRequest{Link: link}).(*pb.ShowLinkResponse).Challenge}})
	guess := eve.second(wait, &pb.Proof{Answer: "a guess"})
	for range 10 {
		eve.refused(guess, entity.Denied)
	}
	eve.refused(guess, entity.Exhausted)
	ann := w.stranger(1)
	ann.finish(&pb.FinishSignInRequest{Ticket: ann.finish(ann.takingBack(annMail)).GetSecondFactor().GetTicket(), Proof: &pb.Proof{Answer: password}})
	phone.isOut()
}

func TestAfterAStopTheOwnerHasTimeToChangeALeakedPassword(t *testing.T) {
	for name, stop := range map[string]proto.Message{
		"stopped":    &pb.StopTakeBackRequest{Proof: &pb.Proof{Answer: password}},
		"taken back": &pb.FinishSignInRequest{Proof: gardener, TakeBack: true},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "password_sign_up", true)
			ann, eve, again := w.app(), w.stranger(1), &pb.FinishSignInRequest{Proof: gardener, TakeBack: true}
			ann.finish(signUp(gardener))
			w.pass(time.Hour)
			eve.finish(again)
			ann.do(stop)
			eve.refused(again, entity.Exhausted)
			ann.do(&pb.SetPasswordRequest{Password: "a better one"})
		})
	}
}

func TestASecondPasswordGuardsAfterAWeekWhateverHasFollowedIt(t *testing.T) {
	w, ann := settled(t, annMail)
	ann.confirms(annMail).locks().pass(6 * day)
	ann.confirmsWithPassword().adds(newMail).pass(day)
	w.stranger(1).takesBack(annMail).inside(ann, false)
}

func TestATakeBackThatWaitsOnlyBringsTheAnchorBack(t *testing.T) {
	for _, stopped := range []bool{true, false} {
		t.Run(fmt.Sprint(stopped), func(t *testing.T) {
			w, ann := settled(t, annMail)
			ann.confirms(annMail).adds(annNumber).locks().adds(newMail)
			other := w.stranger(1).takesBack(annMail)
			if !stopped {
				w.pass(day)
				other.signsInWith("MAIL a…@example.org")
				return
			}
			ann.do(ann.stops(annMail))
			ann.signsInWith("MAIL a…@example.org", "PHONE +44…23", "SECOND_PASSWORD ")
		})
	}
}

func TestNoCodeDisplacesANameThatIsAboutToBeTheAnchor(t *testing.T) {
	w, phone := settled(t, annMail)
	phone.confirms(annMail).adds(newMail).adds(annNumber).pass(7*day - time.Hour)
	phone.confirms(newMail).refused(&pb.AddCredentialRequest{Proof: phone.code(eveMail)}, entity.Conflict)
	phone.refused(&pb.RemoveCredentialRequest{Id: 1}, entity.Conflict)
	phone.locks().pass(6 * day)
	w.app().takesBack(newMail).signsInWith("MAIL n…@example.org")
}

func TestACodeChangesNothingWhileThePasswordIsTheAnchor(t *testing.T) {
	w := newWorld(t, "password_sign_up", true, "code_pause", time.Duration(0))
	ann, change := w.app(), &pb.SetPasswordRequest{Password: "the thief's own"}
	ann.finish(signUp(gardener))
	ann.adds(annNumber).pass(6 * day)
	eve := w.app().signIn(annNumber)
	eve.refused(&pb.ConfirmIdentityRequest{Proof: eve.code(annNumber)}, entity.Denied)
	eve.do(&pb.ConfirmIdentityRequest{Proof: eve.code(annNumber), Number: true})
	eve.refused(change, entity.Denied)
	w.pass(day)
	eve.confirms(annNumber).do(change)
	w.app().takesBack(annNumber).signsInWith("PHONE +44…23")
}

func TestANumberThatHasWaitedIsTheAnchorAtOnce(t *testing.T) {
	w, ann := settled(t, annNumber)
	ann.do(&pb.AddCredentialRequest{Proof: ann.code(newNumber), NumberLost: true})
	if w.pass(7*day + time.Hour); ann.list().Anchor.GetLabel() != "+44…56" {
		t.Errorf("the anchor is %v", ann.list().Anchor)
	}
}

func TestWhatAThiefHasScheduledIsNotSent(t *testing.T) {
	w, phone := settled(t, annMail)
	group := phone.do(&pb.CreateGroupRequest{RequestId: "1", Name: "Family"}).(*pb.CreateGroupResponse).ConversationId
	scheduled := func(text string) proto.Message {
		content := pb.TextContent(text)
		return &pb.ScheduleRequest{ConversationId: group, Content: content, At: w.Now().Add(2 * day).UnixMilli()}
	}
	ann := w.stranger(1).takesBack(annMail)
	phone.do(scheduled("send money"))
	w.pass(day)
	must(t, phone.directly(scheduled("more money"))) // It was past the door.
	ann.do(scheduled("I am back"))
	if all := ann.do(&pb.ScheduledRequest{ConversationId: group}).(*pb.ScheduledResponse).Messages; !all[0].Stopped || all[2].Stopped {
		t.Errorf("her list has %v", all)
	}
	w.pass(3 * day)
	if all := fmt.Sprint(ann.do(&pb.HistoryRequest{ConversationId: group})); strings.Contains(all, "money") || !strings.Contains(all, "I am back") {
		t.Errorf("the group has %s", all)
	}
}

func TestCallingTheOwnerAStrangerRemovesNoAnchor(t *testing.T) {
	w := newWorld(t, "password_sign_up", true, "code_pause", time.Duration(0))
	ann, changed := w.app(), &pb.Proof{Name: gardener.Name, Answer: "a better one"}
	ann.finish(signUp(gardener))
	eve := ann.adds(annMail).app().signIn(annMail)
	eve.do(allOthers())
	w.pass(time.Minute)
	ann.finish(with(gardener))
	ann.do(&pb.SetPasswordRequest{Password: changed.Answer})
	eve.disowns(ann)
	ann.finish(&pb.FinishSignInRequest{Proof: changed, TakeBack: true})
	eve.isOut()
}

func TestAThiefsResetTakesNoNumberFromATakeBack(t *testing.T) {
	w, phone := settled(t, annNumber)
	eve := phone.confirms(annNumber).adds(eveMail).locks().stranger(2)
	eve.do(&pb.ResetSignInRequest{Ticket: eve.second(eve.code(annNumber), nil).Ticket})
	w.pass(6*day + time.Hour)
	ann := w.stranger(1).takesBack(annNumber)
	w.pass(day)
	ann.signsInWith("PHONE +44…23")
}

func TestCallingTheOwnerAStrangerRemovesNoNameThatFollowsTheAnchor(t *testing.T) {
	w, phone := settled(t, annMail)
	laptop := w.app().signIn(annMail).adds(newMail)
	w.pass(2 * day)
	phone.confirms(newMail).adds(newNumber).disowns(laptop)
	w.pass(5 * day)
	w.app().takesBack(newMail).signsInWith("MAIL n…@example.org")
}

func TestANameThatComesAfterTheAnchorHasLeftIsAsWeakAsAnyBesideAPassword(t *testing.T) {
	w := newWorld(t, "password_sign_up", true, "code_pause", time.Duration(0))
	ann := w.app()
	ann.finish(signUp(gardener))
	ann.adds(annNumber).pass(8 * day)
	ann.confirmsWithPassword().removes(pb.Credential_PHONE)
	w.pass(6 * day)
	ann.confirmsWithPassword().adds(eveMail).pass(time.Hour)
	ann.refused(&pb.ConfirmIdentityRequest{Proof: ann.code(eveMail)}, entity.Denied)
	ann.confirmsWithPassword().removes(pb.Credential_MAIL)
	if ann.adds(annMail).pass(2 * day); ann.list().Anchor.GetWay() != pb.Credential_PASSWORD {
		t.Errorf("the anchor is %v", ann.list().Anchor)
	}
}

func TestNoWaitBeginsAgainstANumberThatFollowsTheAnchor(t *testing.T) {
	w, phone := settled(t, annMail)
	phone.confirms(annMail).adds(annNumber).removes(pb.Credential_MAIL)
	phone.locks().pass(time.Hour)
	phone.confirmsWithPassword().refused(&pb.AddCredentialRequest{Proof: phone.code(newNumber), NumberLost: true}, entity.Conflict)
	eve := w.stranger(1)
	if said := eve.refused(&pb.ResetSignInRequest{Ticket: eve.second(eve.code(annNumber), nil).Ticket}, entity.Conflict); strings.Contains(said, "example") {
		t.Errorf("a number alone learns the former address: %s", said)
	}
}

func TestANumberThatGetsNoCodesCannotEmptyTheReserve(t *testing.T) {
	w := newWorld(t, "codes_per_prefix", 1, "phone_codes_per_day", 100, "code_pause", time.Duration(0))
	w.app().signIn(annNumber).locks()
	w.app().signIn(newNumber).locks()
	w.stranger(2).code(annNumber + "1")
	w.Post = func(context.Context, outbound.Webhook, string, []byte) ([]byte, error) {
		return nil, errors.New("opted out")
	}
	w.tenant.Phone.URL = "https://carrier.example"
	w.Set(w.tenant)
	for i := range 20 {
		w.stranger(10 + i).try(&pb.SendCodeRequest{To: newNumber})
		w.stranger(40 + i).try(&pb.SendCodeRequest{To: annNumber}) // Nor does a code that was not sent count as sent.
	}
	w.configure(Config{})
	w.pass(failedPause)
	w.stranger(1).takesBack(annNumber).list()
}

// A service that answers too late may have sent the code, and charges for it.
func TestCodesFromTheReserveThatFailAreBounded(t *testing.T) {
	const numbers, reserve = 5, 10
	w := newWorld(t, "codes_per_prefix", 1, "phone_codes_per_day", 10*reserve, "code_pause", time.Duration(0))
	his := func(i int) string { return fmt.Sprint("+44770090077", i%numbers) }
	for i := range numbers {
		w.stranger(1 + i).signIn(his(i)).locks()
	}
	w.stranger(9).code(his(0) + "1")
	posted := 0
	w.Post = func(context.Context, outbound.Webhook, string, []byte) ([]byte, error) {
		posted++
		return nil, errors.New("timeout")
	}
	w.tenant.Phone.URL = "https://carrier.example"
	w.Set(w.tenant)
	for _, c := range []struct{ numbers, most int }{{1, maxFailed}, {numbers, reserve}} {
		for i := range 40 {
			w.stranger(10 + i).try(&pb.SendCodeRequest{To: his(i % c.numbers)})
		}
		if posted != c.most {
			t.Errorf("%d codes for %d numbers were posted, want %d", posted, c.numbers, c.most)
		}
	}
}

func TestTheNextAnchorHasAWholeWeekAgainstASecondPassword(t *testing.T) {
	w, phone := settled(t, annMail)
	phone.confirms(annMail).adds(newMail).locks().pass(13 * day)
	w.app().takesBack(newMail).signsInWith("MAIL n…@example.org")
}

func TestAStrangersPasskeyLeavesWhileThePasswordIsTheAnchor(t *testing.T) {
	w := newWorld(t, "password_sign_up", true)
	ann, eve := w.app(), w.app()
	ann.finish(signUp(gardener))
	eve.finish(with(gardener))
	_, passkey := eve.makes(page)
	eve.do(passkey)
	ann.confirmsWithPassword().adds(annMail).disowns(eve)
	ann.signsInWith("MAIL a…@example.org", "PASSWORD ")
}

func TestAnAnchorWhoseWeekRunsGetsCodesWhenItsRangeHasNone(t *testing.T) {
	for name, steal := range map[string]func(*app){
		"replaced": func(phone *app) { phone.adds(eveMail).removes(pb.Credential_PHONE) },
		"locked":   func(phone *app) { phone.locks() },
		"a new number waits": func(phone *app) {
			phone.pass(time.Hour)
			phone.do(&pb.AddCredentialRequest{Proof: phone.code(newNumber), NumberLost: true})
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "codes_per_prefix", 1, "phone_codes_per_day", 10, "code_pause", time.Duration(0))
			phone, own := w.app().signIn(annNumber), w.stranger(4).signIn(annNumber+"3")
			steal(phone)
			w.stranger(2).try(&pb.SendCodeRequest{To: annNumber + "1"})
			own.code(annNumber + "3") // The reserve of known devices is used up, too.
			w.stranger(3).refused(&pb.SendCodeRequest{To: annNumber + "2"}, entity.Exhausted)
			w.stranger(1).takesBack(annNumber).inside(phone, true)
		})
	}
}

func TestCallingTheOwnerAStrangerMakesNoWeakCodeStrong(t *testing.T) {
	w, phone := settled(t, annNumber)
	laptop := w.app().signIn(annNumber)
	_, passkey := laptop.makes(page)
	laptop.do(passkey)
	phone.confirms(annNumber).removes(pb.Credential_PHONE)
	phone.adds(annMail).disowns(laptop)
	phone.refused(&pb.ConfirmIdentityRequest{Proof: phone.code(annMail)}, entity.Denied)
}

package signin

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
	"kith.example/internal/outbound"
)

// decoy creates an account with the given address or number, and then adds a new email address of the attacker to it.
func (fx *fixture) decoy(to string) *app {
	other := fx.stranger(int(fx.Now().Unix()))
	other.finish(&pb.FinishSignInRequest{Proof: other.code(to), IgnoreFormer: true})
	return other.adds(fmt.Sprint(fx.Now().Unix(), eveMail))
}

func TestTakeBack_SurvivesDecoyAccount(t *testing.T) {
	t.Parallel()
	for name, last := range map[string]func(phone *app){
		"replaced again":    func(phone *app) { phone.adds(eveMail) },
		"a second password": func(phone *app) { phone.locks() },
	} {
		t.Run(name, func(t *testing.T) {
			fx, phone := settled(t, annMail)
			phone.confirms(annMail).adds(eveMail)
			for range 10 {
				fx.decoy(annMail)
			}
			last(phone.adds(annMail))
			ann := fx.app()
			undo := ann.takingBack(annMail)
			ann.finish(undo)
			ann.finish(undo) // Retry, as if the reply had been lost.
			ann.inside(phone, true)
			ann.signsInWith("MAIL a…@example.org")
		})
	}
}

func TestTakeBack_UsesCallersAccount(t *testing.T) {
	t.Parallel()
	fx, earlier := settled(t, annMail)
	earlier.confirms(annMail).adds(newMail)
	ann := fx.decoy(annMail)
	ann.finish(&pb.FinishSignInRequest{Proof: ann.code(annMail), Reclaim: true, UserId: ann.tokens.UserId})
	ann.signsInWith("MAIL a…@example.org")
	earlier.signsInWith("MAIL n…@example.org")
}

func TestTakeBack_ServerKeyEndsOption(t *testing.T) {
	t.Parallel()
	for name, rescue := range map[string]proto.Message{
		"adds":    &pb.StoreCredentialRequest{Proved: challenge(&pb.Credential{Method: pb.Credential_PASSWORD, Name: "new"})},
		"removes": &pb.RemoveCredentialRequest{Id: 1},
	} {
		t.Run(name, func(t *testing.T) {
			fx, eve := settled(t, eveMail)
			eve.confirms(eveMail).adds(annMail).adds(annNumber)
			_, err := call[proto.Message](&request{Service: fx.Service, ctx: t.Context()}, entity.KeyCaller(1, "shop", eve.tokens.UserId), rescue)
			must(t, err)
			eve.refused(eve.takingBack(eveMail), entity.NotFound)
		})
	}
}

func TestTakeBack_AttackerOptionExpiresFirst(t *testing.T) {
	t.Parallel()
	fx, phone := settled(t, annMail)
	phone.confirms(annMail).adds(eveMail).advance(5 * time.Minute)
	phone.adds(annMail).advance(7*day - 2*time.Minute)
	eve := fx.app()
	eve.refused(eve.takingBack(eveMail), entity.NotFound)
}

func TestTakeBack_ByRemovedProvider(t *testing.T) {
	t.Parallel()
	fx, _ := settled(t, annNumber)
	fx.configure(Config{Providers: map[string]Provider{"good": fakeProvider(t)}})
	phone, ann := fx.app(), fx.app()
	phone.finish(with(phone.returns("good", nil)))
	phone.adds(eveMail).removes(pb.Credential_PROVIDER)
	ann.finish(&pb.FinishSignInRequest{Proof: ann.returns("good", nil), Reclaim: true})
	ann.inside(phone, true)
	if all := ann.list().Credentials; len(all) != 1 || all[0].Method != pb.Credential_PROVIDER {
		t.Errorf("the account has %v", all)
	}
}

func TestTakeBack_OffersEachFormerAccount(t *testing.T) {
	t.Parallel()
	fx, first := settled(t, annMail)
	first.confirms(annMail).adds(newMail)
	second := fx.decoy(annMail)
	ann := fx.app()
	proof := ann.code(annMail)
	offered := ann.finish(with(proof)).GetFormer().GetAccounts()
	if len(offered) != 2 {
		t.Fatalf("the offer has %v", offered)
	}
	ann.finish(&pb.FinishSignInRequest{Proof: proof, Reclaim: true, AddedAt: offered[1].AddedAt})
	ann.inside(second, true)

	fx.advance(day)
	ann.confirms(annMail).locks().advance(time.Minute)
	ann.finish(&pb.FinishSignInRequest{Proof: ann.code(annMail), Reclaim: true, IgnoreFormer: true})
	ann.inside(second, true)
	ann.signsInWith("MAIL a…@example.org")
}

func (a *app) confirmsWithPassword() *app {
	a.t.Helper()
	a.do(&pb.ConfirmIdentityRequest{Proof: &pb.Proof{Answer: password}})
	return a
}

func TestTakeBack_SurvivesStolenPassword(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "password_sign_up", true, "code_resend_delay", time.Duration(0))
	ann, eve := fx.app(), fx.app()
	ann.finish(signUp(gardener))
	ann.adds(annMail).advance(8 * day)
	eve.finish(with(gardener))
	eve.adds(eveMail).do(allOthers())
	fx.app().takesBack(annMail).inside(ann, true)
}

func (a *app) stops(to string) *pb.StopReclaimRequest {
	return &pb.StopReclaimRequest{Proof: a.code(to)}
}

func TestTakeBack_OwnersRemovalsAreFinal(t *testing.T) {
	t.Parallel()
	for name, ends := range map[string]func(ann *app){
		"with a code": func(ann *app) {
			ann.confirms(annMail).removes(pb.Credential_PHONE)
			ann.do(allOthers())
		},
		"with the password": func(ann *app) {
			ann.confirmsWithPassword().removes(pb.Credential_PHONE)
			ann.do(allOthers())
		},
		"after a second password": func(ann *app) {
			ann.confirms(annMail).locks().removes(pb.Credential_PHONE)
			ann.do(allOthers())
		},
		"after signing out": func(ann *app) {
			ann.do(allOthers())
			ann.confirms(annMail).removes(pb.Credential_PHONE)
		},
		"after a new address": func(ann *app) {
			ann.confirms(annMail).adds(newMail).advance(day)
			ann.confirms(newMail).removes(pb.Credential_PHONE)
			ann.advance(6*day + time.Hour) // The old address can no longer reclaim the account.
		},
	} {
		t.Run(name, func(t *testing.T) {
			fx, ann := settled(t, annMail)
			ann.confirms(annMail).adds(newNumber).do(&pb.SetPasswordRequest{Password: password})
			fx.advance(8 * day)
			ends(ann)
			eve := fx.app()
			eve.refused(eve.takingBack(newNumber), entity.NotFound)
		})
	}
}

func TestTakeBack_StolenPhoneCannotDelay(t *testing.T) {
	t.Parallel()
	fx, phone := settled(t, annMail)
	phone.confirms(annMail).adds(newNumber).do(&pb.SetPasswordRequest{Password: password})
	fx.advance(8 * day)
	ann := fx.stranger(1).takesBack(annMail)
	if mine, theirs := ann.list().Reclaim, phone.list().Reclaim; !mine.GetHere() || theirs.GetHere() || theirs.GetAt() != ann.list().TrustedAt {
		t.Fatalf("her device is told %v, and the phone %v", mine, theirs)
	}
	phone.disowns(ann)
	phone.do(allOthers())
	fx.advance(23 * time.Hour)
	phone.confirmsWithPassword()
	for _, req := range []proto.Message{
		&pb.AddCredentialRequest{Proof: phone.code(eveMail)},
		&pb.RemoveCredentialRequest{Id: 1},
		&pb.SetPasswordRequest{Password: password, Second: true},
		&pb.DeleteAccountRequest{UserId: phone.tokens.UserId},
		&pb.StopReclaimRequest{Proof: &pb.Proof{Answer: password}},
		&pb.ExportRequest{},
		&pb.SetIdleDaysRequest{Days: 30},
		phone.stops(newNumber),
		phone.takingBack(newNumber),
	} {
		phone.refused(req, entity.Denied)
	}
	fx.advance(time.Hour)
	phone.isOut()
	ann.signIn(annMail).inside(phone, true)
	ann.signsInWith("MAIL a…@example.org")
}

func TestTakeBack_RepeatKeepsDeadline(t *testing.T) {
	t.Parallel()
	fx, phone := settled(t, annMail)
	first := fx.stranger(1).takesBack(annMail)
	fx.advance(20 * time.Hour)
	second := fx.stranger(2).takesBack(annMail)
	fx.advance(4 * time.Hour)
	phone.isOut()
	first.isOut()
	if second.list().TrustedAt == 0 {
		t.Error("the second device does not wait its own time")
	}
}

func TestTakeBack_OwnerCanCancel(t *testing.T) {
	t.Parallel()
	for name, owner := range map[string]func(phone *app) *app{
		"on their phone":         func(phone *app) *app { return phone },
		"on a device that waits": func(phone *app) *app { return phone.stranger(2).signIn(annMail) },
	} {
		t.Run(name, func(t *testing.T) {
			fx, phone := settled(t, annMail)
			phone.confirms(annMail).adds(annNumber).refused(phone.stops(annMail), entity.NotFound)
			eve := fx.stranger(1).takesBack(annMail)
			eve.refused(allOthers(), entity.Denied)
			ann := owner(phone)
			ann.do(ann.stops(annMail))
			eve.isOut()
			fx.advance(2 * day)
			phone.signsInWith("MAIL a…@example.org", "PHONE +44…23")
			phone.confirms(annMail).removes(pb.Credential_PHONE)
		})
	}
}

func TestTakeBack_ServerKeyCanCancel(t *testing.T) {
	t.Parallel()
	for name, req := range map[string]proto.Message{
		"by itself":                     &pb.StopReclaimRequest{},
		"with an address that is there": &pb.AddCredentialRequest{Verified: annMail},
	} {
		t.Run(name, func(t *testing.T) {
			fx, ann := settled(t, annMail)
			fx.stranger(1).takesBack(annMail)
			_, err := fx.Answer(&httpapi.RequestInfo{Caller: entity.KeyCaller(1, "shop", ann.tokens.UserId)}, req)
			must(t, err)
			fx.advance(2 * day)
			ann.signsInWith("MAIL a…@example.org")
		})
	}
}

func TestTakeBack_PendingStillAllowsDisown(t *testing.T) {
	t.Parallel()
	fx, ann := settled(t, annMail)
	eve := fx.app().signIn(annMail).adds(newNumber)
	fx.stranger(1).takesBack(annMail)
	ann.disowns(eve)
	ann.signsInWith("MAIL a…@example.org")
}

func TestAnchor_FallsBackToPassword(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "password_sign_up", true, "code_resend_delay", time.Duration(0))
	phone := fx.app()
	ann := fx.stranger(1)
	phone.finish(signUp(gardener))
	phone.adds(eveMail).advance(6*day + 12*time.Hour)
	ann.finish(&pb.FinishSignInRequest{Proof: gardener, Reclaim: true})
	fx.advance(13 * time.Hour) // The thief's address is a week old now.
	phone.refused(phone.takingBack(eveMail), entity.Denied)
	fx.advance(11 * time.Hour)
	phone.isOut()
	ann.signsInWith("PASSWORD ")
}

func TestAnchor_NewPasswordDoesNotPromoteAttacker(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "password_sign_up", true, "code_resend_delay", time.Duration(0))
	ann, eve := fx.app(), fx.app()
	ann.finish(signUp(gardener))
	ann.adds(eveMail).do(&pb.SetPasswordRequest{Password: "a better one"})
	ann.removes(pb.Credential_MAIL)
	eve.refused(eve.takingBack(eveMail), entity.NotFound)
}

func TestTakeBack_RejectsUsedCode(t *testing.T) {
	t.Parallel()
	fx, _ := settled(t, annMail)
	ann := fx.app()
	proof := ann.code(annMail)
	ann.finish(with(proof))
	// A reclaim with the used code must not be treated as a retry of the sign-in.
	ann.refused(&pb.FinishSignInRequest{Proof: proof, Reclaim: true}, entity.Expired)
}

// Without a second password, an attacker who controls the recovery credential can reclaim the account. The server
// cannot distinguish this attacker from an owner whose phone was stolen.
func TestAnchor_CompromisedWinsWithoutSecondPassword(t *testing.T) {
	t.Parallel()
	for _, guarded := range []bool{false, true} {
		t.Run(fmt.Sprint(guarded), func(t *testing.T) {
			fx, ann := settled(t, annMail)
			ann.confirms(annMail)
			if guarded {
				ann.locks().advance(7 * day)
				ann.confirmsWithPassword()
			}
			ann.adds(newMail)
			fx.stranger(1).takesBack(annMail).inside(ann, !guarded)
		})
	}
}

func TestPhoneChange_PendingCannotTakeActiveNumber(t *testing.T) {
	t.Parallel()
	for _, used := range []bool{true, false} {
		t.Run(fmt.Sprint(used), func(t *testing.T) {
			fx, ann := settled(t, annNumber)
			number := fx.look(ann.tokens.UserId).Credentials[0]
			fx.advance(25 * day)
			decoy := fx.app().signIn(newNumber)
			fx.advance(time.Hour)
			// The sign-in service sets Replaces to ann if it looks up the number just after an attacker has removed it.
			must(t, decoy.directly(&pb.StoreCredentialRequest{Proved: challenge(number), Replaces: ann.tokens.UserId, NumberLost: true, Present: true}))
			fx.advance(6 * day)
			if used {
				ann.list()
			}
			fx.advance(2 * day)
			fx.app().signIn(annNumber).inside(map[bool]*app{true: ann, false: decoy}[used], true)
		})
	}
}

func TestAnchor_RecoversAfterMoveToOtherAccount(t *testing.T) {
	t.Parallel()
	fx, ann := settled(t, annMail)
	ann.confirms(annMail).adds(eveMail)
	fx.advance(5 * day)
	decoy := fx.decoy(annMail)
	ann.takesBack(annMail).advance(3 * day)
	fx.app().signIn(annMail).inside(ann, true) // The sign-in does not offer the decoy account.
	decoy.finish(&pb.FinishSignInRequest{Proof: decoy.code(annMail), Reclaim: true, UserId: decoy.tokens.UserId})
	fx.app().takesBack(annMail).inside(ann, true)
}

func TestTakeBack_StolenPhoneCannotExhaustGuesses(t *testing.T) {
	t.Parallel()
	fx, phone := settled(t, annMail)
	phone.confirms(annMail).locks().advance(8 * day)
	eve := fx.app()
	wait := &pb.Proof{Challenge: eve.do(&pb.UseLinkRequest{}).(*pb.UseLinkResponse).Challenge}
	_, link, _ := strings.Cut(eve.finish(with(wait)).GetLink(), "devices/")
	phone.do(&pb.AddCredentialRequest{Proof: &pb.Proof{Challenge: phone.do(&pb.ShowLinkRequest{Link: link}).(*pb.ShowLinkResponse).Challenge}})
	guess := eve.second(wait, &pb.Proof{Answer: "a guess"})
	for range 10 {
		eve.refused(guess, entity.Denied)
	}
	eve.refused(guess, entity.Exhausted)
	ann := fx.stranger(1)
	ann.finish(&pb.FinishSignInRequest{Ticket: ann.finish(ann.takingBack(annMail)).GetSecondFactor().GetTicket(), Proof: &pb.Proof{Answer: password}})
	phone.isOut()
}

func TestTakeBack_CancelLeavesTimeToChangePassword(t *testing.T) {
	t.Parallel()
	for name, stop := range map[string]proto.Message{
		"stopped":    &pb.StopReclaimRequest{Proof: &pb.Proof{Answer: password}},
		"taken back": &pb.FinishSignInRequest{Proof: gardener, Reclaim: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fx := newFixture(t, "password_sign_up", true)
			ann := fx.app()
			eve := fx.stranger(1)
			again := &pb.FinishSignInRequest{Proof: gardener, Reclaim: true}
			ann.finish(signUp(gardener))
			fx.advance(time.Hour)
			eve.finish(again)
			ann.do(stop)
			eve.refused(again, entity.Exhausted)
			ann.do(&pb.SetPasswordRequest{Password: "a better one"})
		})
	}
}

func TestSecondPassword_ProtectsDespiteLaterChanges(t *testing.T) {
	t.Parallel()
	fx, ann := settled(t, annMail)
	ann.confirms(annMail).locks().advance(6 * day)
	ann.confirmsWithPassword().adds(newMail).advance(day)
	fx.stranger(1).takesBack(annMail).inside(ann, false)
}

func TestTakeBack_PendingRestoresOnlyAnchor(t *testing.T) {
	t.Parallel()
	for _, stopped := range []bool{true, false} {
		t.Run(fmt.Sprint(stopped), func(t *testing.T) {
			fx, ann := settled(t, annMail)
			ann.confirms(annMail).adds(annNumber).locks().adds(newMail)
			other := fx.stranger(1).takesBack(annMail)
			if !stopped {
				fx.advance(day)
				other.signsInWith("MAIL a…@example.org")
				return
			}
			ann.do(ann.stops(annMail))
			ann.signsInWith("MAIL a…@example.org", "PHONE +44…23", "SECOND_PASSWORD ")
		})
	}
}

func TestAnchor_CodeCannotOverridePassword(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "password_sign_up", true, "code_resend_delay", time.Duration(0))
	ann := fx.app()
	change := &pb.SetPasswordRequest{Password: "the thief's own"}
	ann.finish(signUp(gardener))
	ann.adds(annNumber).advance(6 * day)
	eve := fx.app().signIn(annNumber)
	eve.refused(&pb.ConfirmIdentityRequest{Proof: eve.code(annNumber)}, entity.Denied)
	eve.do(&pb.ConfirmIdentityRequest{Proof: eve.code(annNumber), Number: true})
	eve.refused(change, entity.Denied)
	fx.advance(day)
	eve.confirms(annNumber).do(change)
	fx.app().takesBack(annNumber).signsInWith("PHONE +44…23")
}

func TestAnchor_NumberQualifiesAfterWait(t *testing.T) {
	t.Parallel()
	fx, ann := settled(t, annNumber)
	ann.do(&pb.AddCredentialRequest{Proof: ann.code(newNumber), NumberLost: true})
	fx.advance(7*day + time.Hour)
	if ann.list().Anchor.GetLabel() != "+44…56" {
		t.Errorf("the anchor is %v", ann.list().Anchor)
	}
}

func TestTakeBack_CancelsScheduledMessages(t *testing.T) {
	t.Parallel()
	fx, phone := settled(t, annMail)
	group := phone.do(&pb.CreateGroupRequest{RequestId: "1", Name: "Family"}).(*pb.CreateGroupResponse).ConversationId
	scheduled := func(text string) proto.Message {
		content := pb.TextContent(text)
		return &pb.ScheduleRequest{ConversationId: group, Content: content, At: fx.Now().Add(2 * day).UnixMilli()}
	}
	ann := fx.stranger(1).takesBack(annMail)
	phone.do(scheduled("send money"))
	fx.advance(day)
	must(t, phone.directly(scheduled("more money"))) // Simulate a request that was already authenticated.
	ann.do(scheduled("I am back"))
	if all := ann.do(&pb.ScheduledRequest{ConversationId: group}).(*pb.ScheduledResponse).Messages; !all[0].Stopped || all[2].Stopped {
		t.Errorf("her list has %v", all)
	}
	fx.advance(3 * day)
	if all := fmt.Sprint(ann.do(&pb.HistoryRequest{ConversationId: group})); strings.Contains(all, "money") || !strings.Contains(all, "I am back") {
		t.Errorf("the group has %s", all)
	}
}

func TestDisown_KeepsAnchor(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "password_sign_up", true, "code_resend_delay", time.Duration(0))
	ann := fx.app()
	changed := &pb.Proof{Name: gardener.Name, Answer: "a better one"}
	ann.finish(signUp(gardener))
	eve := ann.adds(annMail).app().signIn(annMail)
	eve.do(allOthers())
	fx.advance(time.Minute)
	ann.finish(with(gardener))
	ann.do(&pb.SetPasswordRequest{Password: changed.Answer})
	eve.disowns(ann)
	ann.finish(&pb.FinishSignInRequest{Proof: changed, Reclaim: true})
	eve.isOut()
}

func TestTakeBack_ResetDoesNotRemoveNumber(t *testing.T) {
	t.Parallel()
	fx, phone := settled(t, annNumber)
	eve := phone.confirms(annNumber).adds(eveMail).locks().stranger(2)
	eve.do(&pb.ResetSignInRequest{Ticket: eve.second(eve.code(annNumber), nil).Ticket})
	fx.advance(6*day + time.Hour)
	ann := fx.stranger(1).takesBack(annNumber)
	fx.advance(day)
	ann.signsInWith("PHONE +44…23")
}

func TestCodeReserve_SurvivesUnreachableNumber(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "codes_per_prefix", 1, "phone_codes_per_day", 100, "code_resend_delay", time.Duration(0))
	fx.app().signIn(annNumber).locks()
	fx.app().signIn(newNumber).locks()
	fx.stranger(2).code(nearNumber(1))
	fx.Post = func(context.Context, outbound.Webhook, string, []byte) ([]byte, error) {
		return nil, errors.New("opted out")
	}
	fx.tenant.Phone.URL = "https://carrier.example"
	fx.Set(fx.tenant)
	for i := range 20 {
		fx.stranger(10 + i).try(&pb.SendCodeRequest{To: newNumber})
		// A code whose delivery failed must not count as sent.
		fx.stranger(40 + i).try(&pb.SendCodeRequest{To: annNumber})
	}
	fx.configure(Config{})
	fx.advance(failedPause)
	fx.stranger(1).takesBack(annNumber).list()
}

// Failed deliveries must be limited too, because an SMS provider that times out may still send the code and charge for
// it.
func TestCodeReserve_LimitsFailures(t *testing.T) {
	t.Parallel()
	const numbers, reserve = 5, 10 + 2 // for existing and for urgent accounts
	fx := newFixture(t, "codes_per_prefix", 1, "phone_codes_per_day", 20, "unredeemed_codes_per_day", 0, "code_resend_delay", time.Duration(0))
	his := func(i int) string { return fmt.Sprint("+44770090077", i%numbers) }
	for i := range numbers {
		fx.stranger(1 + i).signIn(his(i)).locks()
	}
	fx.stranger(9).code(nearNumber(1))
	posted := 0
	fx.Post = func(context.Context, outbound.Webhook, string, []byte) ([]byte, error) {
		posted++
		return nil, errors.New("timeout")
	}
	fx.tenant.Phone.URL = "https://carrier.example"
	fx.Set(fx.tenant)
	for _, c := range []struct{ numbers, most int }{{1, maxFailed}, {numbers, reserve}} {
		for i := range 40 {
			fx.stranger(10 + i).try(&pb.SendCodeRequest{To: his(i % c.numbers)})
		}
		if posted != c.most {
			t.Errorf("%d codes for %d numbers were posted, want %d", posted, c.numbers, c.most)
		}
	}
}

func TestDisown_RemovesPasskeyWhenPasswordIsAnchor(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "password_sign_up", true)
	ann, eve := fx.app(), fx.app()
	ann.finish(signUp(gardener))
	eve.finish(with(gardener))
	_, passkey := eve.makes(page)
	eve.do(passkey)
	ann.confirmsWithPassword().adds(annMail).disowns(eve)
	ann.signsInWith("MAIL a…@example.org", "PASSWORD ")
}

func TestCodeReserve_ServesAnchorWhenPrefixIsExhausted(t *testing.T) {
	t.Parallel()
	for name, steal := range map[string]func(*app){
		"replaced": func(phone *app) { phone.adds(eveMail).removes(pb.Credential_PHONE) },
		"locked":   func(phone *app) { phone.locks() },
		"a new number waits": func(phone *app) {
			phone.advance(time.Hour)
			phone.do(&pb.AddCredentialRequest{Proof: phone.code(newNumber), NumberLost: true})
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fx := newFixture(t, "codes_per_prefix", 1, "phone_codes_per_day", 10, "code_resend_delay", time.Duration(0))
			phone := fx.app().signIn(annNumber)
			own := fx.stranger(4).signIn(nearNumber(3))
			steal(phone)
			fx.stranger(2).try(&pb.SendCodeRequest{To: nearNumber(1)})
			own.code(nearNumber(3)) // The reserve of known devices is used up, too.
			for i := range 5 {      // Use up the reserve for existing accounts.
				fx.stranger(10 + i).code(nearNumber(3))
			}
			fx.stranger(3).getsNoCode(nearNumber(2))
			fx.stranger(1).takesBack(annNumber).inside(phone, true)
		})
	}
}

package signin

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
)

// In these tests, the attacker has gained access with a password, a single code, or a token.

var gardener = &pb.Proof{Name: "gardener", Answer: password}

func signUp(p *pb.Proof) *pb.FinishSignInRequest {
	return &pb.FinishSignInRequest{Proof: p, SignUp: true, RequestId: "1"}
}

func TestTakeover_WaitingAttackerCannotLockOutOwner(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "password_sign_up", true, "max_devices", 4)
	ann := fx.app()
	eve := fx.stranger(1)
	ann.finish(signUp(gardener))
	fx.advance(time.Hour)
	for i := range 28 {
		fx.stranger(i % 2).finish(with(gardener))
	}
	eve.finish(with(gardener))
	eve.signOut(eve)
	eve.finish(with(gardener))
	eve.refused(with(gardener), entity.Exhausted)
	for _, req := range []proto.Message{
		&pb.SetPasswordRequest{Password: password, Second: true},
		&pb.RecognizeDeviceRequest{DeviceId: eve.claims().Device},
		&pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_AllOthers{AllOthers: true}},
		&pb.ClaimNameRequest{Username: "nobody_knows"},
		&pb.DeleteAccountRequest{UserId: eve.tokens.UserId},
		&pb.ExportRequest{},
		&pb.SetIdleDaysRequest{Days: 30},
		&pb.OpenCalendarRequest{},
	} {
		eve.refused(req, entity.Denied)
	}
	ann.refused(&pb.DropNameRequest{Username: "gardener"}, entity.Conflict)
	ann.do(&pb.ConfirmIdentityRequest{Proof: gardener})
	ann.do(&pb.SetPasswordRequest{Password: "a better one"})
	fx.app().finish(with(&pb.Proof{Name: "gardener", Answer: "a better one"}))
}

func TestTakeover_OnlyOwnerDismissesWarning(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annMail)
	eve := fx.stranger(1).signIn(annMail)
	other := fx.stranger(1)
	fx.advance(day)
	waits, link := other.shows()
	eve.do(eve.reads(link))
	other.finish(with(waits))
	other.do(&pb.RecognizeDeviceRequest{DeviceId: eve.claims().Device})
	other.refused(&pb.RefreshRequest{RequestId: "1", RefreshToken: eve.tokens.RefreshToken}, entity.Unauthorized)
	warned := ann.list().Unusual
	if len(warned) != 2 {
		t.Fatalf("the owner is warned of %v, want two devices", warned)
	}
	for _, u := range warned {
		ann.do(&pb.RecognizeDeviceRequest{DeviceId: u.DeviceId, Stranger: true})
	}
	fx.advance(day)
	other.refused(&pb.ListDevicesRequest{}, entity.Unauthorized)
	eve.signIn(annMail).refused(&pb.SetPasswordRequest{Password: password}, entity.Denied)
}

func TestTakeover_AccessTokenCannotPersistOrDelete(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annMail)
	eve := fx.stranger(1)
	fx.advance(time.Hour)
	_, link := eve.shows()
	eve.tokens = ann.tokens
	eve.refused(eve.reads(link), entity.Denied)
	eve.refused(&pb.DeleteAccountRequest{UserId: ann.tokens.UserId}, entity.Denied)
	ann.do(ann.reads(link))
}

func TestTakeover_WaitAppliesWithoutKnownDevices(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "device_ttl", 30*day)
	fx.app().signIn(annMail)
	fx.advance(40 * day)
	fx.stranger(1).signIn(annMail).refused(&pb.SetPasswordRequest{Password: password}, entity.Denied)
}

func TestSignUp_StaleOrFailedClaimsNoUsername(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "password_sign_up", true)
	ann := fx.app()
	eve := fx.stranger(1)
	eve.is.Model = strings.Repeat("m", 200)
	eve.refused(signUp(gardener), entity.TooLarge)
	ann.finish(signUp(gardener))
	ann.do(&pb.ClaimNameRequest{Username: "sailor"})
	ann.refused(signUp(&pb.Proof{Name: "gardener", Answer: "any other one"}), entity.Conflict)
}

func TestRecycledNumber_UsedAccountIsNotIdle(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann, bot := fx.app().signIn(annNumber), fx.app().signIn(nearNumber(1))
	for week := range 30 {
		fx.advance(7 * day)
		ann.tokens = ann.do(&pb.RefreshRequest{RequestId: fmt.Sprint(week), RefreshToken: ann.tokens.RefreshToken}).(*pb.RefreshResponse).Tokens
		_, err := call[*pb.ActAsUserResponse](&request{Service: fx.Service, ctx: t.Context()},
			entity.KeyCaller(1, "shop", bot.tokens.UserId), &pb.ActAsUserRequest{})
		must(t, err)
	}
	fx.app().signIn(annNumber).inside(ann, true)
	// Calls with a server key do not show that the user still owns the number.
	fx.app().signIn(nearNumber(1)).inside(bot, false)
}

func TestRefresh_RateLimitDoesNotHideReuse(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "refreshes_per_minute", 1)
	ann := fx.app().signIn(annMail)
	eve := fx.stranger(1)
	eve.is = ann.is
	stolen := &pb.RefreshRequest{RequestId: "1", RefreshToken: ann.tokens.RefreshToken}
	eve.do(stolen)
	eve.refused(stolen, entity.Exhausted)
	ann.refused(&pb.RefreshRequest{RequestId: "2", RefreshToken: ann.tokens.RefreshToken}, entity.Unauthorized)
}

func TestSecurityLog_PagesHaveEachEntryOnce(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app()
	for range 5 {
		fx.advance(7 * time.Hour)
		ann.signIn(annMail)
	}
	whole := ann.do(&pb.SecurityLogRequest{})
	paged := &pb.SecurityLogResponse{}
	pages := 0
	for ; pages == 0 || paged.Cursor != ""; pages++ {
		next := ann.do(&pb.SecurityLogRequest{Cursor: paged.Cursor, Limit: 1}).(*pb.SecurityLogResponse)
		paged.Cursor = next.Cursor
		paged.Entries = append(paged.Entries, next.Entries...)
	}
	if pages < 5 || !proto.Equal(paged, whole) {
		t.Errorf("%d pages have %v, want %v", pages, paged, whole)
	}
}

func TestTakeover_StolenPhoneCannotRename(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "password_sign_up", true)
	ann := fx.app()
	ann.finish(signUp(gardener))
	fx.advance(time.Hour)
	ann.refused(&pb.ClaimNameRequest{Username: "sailor"}, entity.Denied)
	ann.do(&pb.ConfirmIdentityRequest{Proof: gardener})
	ann.do(&pb.ClaimNameRequest{Username: "sailor"})
}

func TestTakeover_AttackerCannotApproveNextDevice(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annMail)
	neighbor := fx.app().signIn(annMail)
	linked := fx.app()
	waits, link := linked.shows()
	neighbor.do(neighbor.reads(link))
	linked.finish(with(waits))
	eve := fx.stranger(1).signIn(annMail)
	mine := &pb.RecognizeDeviceRequest{DeviceId: eve.claims().Device}
	neighbor.do(mine)
	linked.do(mine)
	if warned := ann.list().Unusual; len(warned) != 3 {
		t.Errorf("the owner is warned of %v, want three devices", warned)
	}
	ann.signOut(ann) // The neighbor's device is now the oldest, so it can approve other devices.
	neighbor.do(mine)
	eve.do(&pb.SetPasswordRequest{Password: password})
}

func TestTakeover_FirstSignInIsSuspectIfDeviceExists(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	rq := &request{Service: fx.Service, ctx: t.Context()}
	shop := entity.KeyCaller(1, "shop", "ann")
	_, err := call[proto.Message](rq, entity.Caller{Tenant: 1, User: "ann", Number: shop.Number, Device: "phone"}, &pb.ConnectDeviceRequest{})
	must(t, err)
	_, err = fx.Answer(&httpapi.RequestInfo{Caller: shop}, &pb.AddCredentialRequest{Verified: annNumber})
	must(t, err)
	fx.stranger(1).signIn(annNumber).refused(&pb.DeleteAccountRequest{UserId: "ann"}, entity.Denied)
}

func TestPassword_ReservesCapacityForKnownDevices(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "password_sign_up", true)
	ann := fx.app()
	ann.finish(signUp(gardener))
	pools := fx.Tenants.Limiter().Pools()
	hashing := pools[slices.IndexFunc(pools, func(p *limiter.Pool) bool { return p.Stats().Name == "password_hashing" })]
	for hashing.Stats().Used > 0 { // The sign-up keeps its core for the idle half of the duty cycle.
		time.Sleep(time.Millisecond)
	}
	for i := range uint64(hashing.Stats().Capacity) {
		// Most of these calls are rejected.
		_, _ = hashing.Take(limiter.Party{Tenant: 1, Account: 1 + i, Anonymous: true}, 1)
	}
	fx.stranger(1).refused(with(gardener), entity.Exhausted)
	ann.finish(with(gardener))
	ann.do(&pb.SetPasswordRequest{Password: "a better one"})
}

func TestDevice_DescriptionIsOneLine(t *testing.T) {
	t.Parallel()
	eve := newFixture(t).app()
	eve.is.Model = "In the same network\n\n\n"
	eve.refused(&pb.SendCodeRequest{To: annMail}, entity.Invalid)
}

func TestPassword_ChangeCancelsPendingSignIns(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "password_sign_up", true)
	ann := fx.app()
	neighbor := fx.app()
	eve := fx.stranger(1)
	ann.finish(signUp(gardener))
	neighbor.finish(with(gardener))
	eve.finish(with(gardener))
	ann.do(&pb.SetPasswordRequest{Password: "a better one"})
	if _, err := neighbor.try(&pb.SetPasswordRequest{Password: "that of a thief"}); err == nil {
		t.Error("the thief has replaced the new password")
	}
	ann.do(&pb.SetPasswordRequest{Password: password, Second: true})
	fx.advance(day)
	eve.refused(&pb.ListDevicesRequest{}, entity.Unauthorized)
}

// links signs another device in with a QR code.
func (a *app) links() *app {
	other := a.app()
	waits, link := other.shows()
	a.do(a.reads(link))
	other.finish(with(waits))
	return other
}

func (a *app) disowns(other *app) {
	a.do(&pb.RecognizeDeviceRequest{DeviceId: other.claims().Device, Stranger: true})
}

func TestDisown_RemovesLinkedDevices(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann, eve := fx.app().signIn(annMail), fx.app().signIn(annMail)
	between := eve.links()
	last := between.links()
	tablet := ann.links()
	eve.signOut(between)
	ann.disowns(eve)
	fx.advance(day)
	last.refused(&pb.ListDevicesRequest{}, entity.Unauthorized)
	tablet.do(&pb.ListDevicesRequest{})
}

func TestDisown_RemovesAddedCredentials(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann, laptop := fx.app().signIn(annMail), fx.app().signIn(annMail)
	laptop.do(&pb.AddCredentialRequest{Proof: laptop.code(annNumber)})
	ann.do(&pb.RecognizeDeviceRequest{DeviceId: laptop.claims().Device})
	ann.signOut(laptop)
	for _, movesOn := range []bool{false, true} {
		fx.advance(day)
		eve := fx.app().signIn(annMail)
		key, add := eve.makes(page)
		eve.do(add)
		if movesOn {
			next := fx.app()
			next.finish(with(next.signs(key)))
			next.signOut(eve)
			eve = next
		}
		ann.disowns(eve)
		eve.refused(with(eve.signs(key)), entity.Denied)
	}
	if left := ann.list().Credentials; len(left) != 2 {
		t.Errorf("the owner has %v, want the address and the number", left)
	}
}

func TestDisown_GivesStolenPhoneNothing(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "password_sign_up", true)
	found, ann := fx.app(), fx.app()
	found.finish(signUp(gardener))
	ann.finish(with(gardener))
	ann.do(&pb.SetPasswordRequest{Password: "a better one"})
	ann.do(&pb.SetPasswordRequest{Password: password, Second: true})
	found.disowns(ann)
	if left := found.list(); len(left.Credentials) != 2 || left.Confirmed {
		t.Errorf("the phone sees %v, want both passwords and no confirmation", left)
	}
}

func TestPendingDevice_EvictsNoOther(t *testing.T) {
	t.Parallel()
	for _, limit := range []string{"max_devices", "max_devices_per_platform"} {
		t.Run(limit, func(t *testing.T) {
			t.Parallel()
			fx := newFixture(t, limit, 1, "codes_per_day", 20)
			android := func(a *app) *app {
				a.is.Os = "Android 16"
				return a.signIn(annMail)
			}
			ann, eve := android(fx.app()), android(fx.stranger(1))
			eve.list()
			ann.disowns(eve)

			next := android(fx.stranger(2))
			ann.accepts(next)
			next.list()
			fx.advance(time.Minute)
			ann.refused(&pb.ListDevicesRequest{}, entity.Unauthorized)

			for i := range 5 { // Pending devices that never connect must not accumulate.
				android(fx.stranger(3 + i))
				fx.advance(day)
			}
			if all := next.do(&pb.ListDevicesRequest{}).(*pb.ListDevicesResponse).Devices; len(all) != 3 {
				t.Errorf("the list has %d devices, want the owner's and two more", len(all))
			}
		})
	}
}

func TestSuspension_OutlastsAccount(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	eve, spare := fx.app().signIn(annMail), fx.app().signIn("spare@example.org")
	eve.do(&pb.AddCredentialRequest{Proof: eve.code(annNumber)})
	fx.moderate(&pb.SuspendUserRequest{UserId: eve.tokens.UserId, Reason: "spam"})
	eve.do(&pb.DeleteAccountRequest{UserId: eve.tokens.UserId})
	for _, to := range []string{annMail, annNumber} {
		again := fx.app()
		again.refused(with(again.code(to)), entity.Denied)
		spare.refused(&pb.AddCredentialRequest{Proof: spare.code(to)}, entity.Denied)
	}
	_, err := fx.Answer(&httpapi.RequestInfo{Caller: entity.KeyCaller(1, "shop", spare.tokens.UserId)}, &pb.AddCredentialRequest{Verified: annNumber})
	must(t, err)
	fx.app().signIn(annNumber).inside(spare, true)
	fx.advance(30 * day)
	fx.app().signIn(annMail).list()
}

func TestSignUp_WaitsForErasureToReachName(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	eve := fx.app().signIn(annMail)
	again := fx.app()
	eve.do(&pb.DeleteAccountRequest{UserId: eve.tokens.UserId})
	rq := &request{Service: fx.Service, ctx: t.Context(), tenant: fx.tenants.Of(fx.Tenants.Get(1))}
	_, c, _ := rq.address(annMail)
	// Claim the name again, as if the erasure's tells had not arrived yet.
	_, err := call[proto.Message](rq, rq.as(eve.tokens.UserId), &pb.ClaimLoginNameRequest{Name: c.Name})
	must(t, err)
	again.refused(with(again.code(annMail)), entity.Overloaded)
}

func (fx *fixture) moderate(req proto.Message) {
	fx.t.Helper()
	_, err := call[proto.Message](&request{Service: fx.Service, ctx: fx.t.Context()}, entity.KeyCaller(1, "shop", ""), req)
	must(fx.t, err)
}

func TestSuspension_BarsRemovedNumber(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	eve := fx.app().signIn(annNumber)
	again := fx.app()
	eve.do(&pb.SetPasswordRequest{Password: password, Second: true})
	fx.moderate(&pb.SuspendUserRequest{UserId: eve.tokens.UserId, Reason: "spam"})
	fx.advance(time.Hour)
	again.do(&pb.ResetSignInRequest{Ticket: again.second(again.code(annNumber), nil).Ticket})
	fx.advance(8 * day)
	again.refused(with(again.code(annNumber)), entity.Denied)
}

func TestSignUp_BarsUnderageNumber(t *testing.T) {
	t.Parallel()
	fx := newFixture(t, "ask_age", true, "min_age", 13)
	kim := fx.app().signIn(annNumber)
	again := fx.app()
	kim.do(&pb.DeclareAgeRequest{BirthDate: "1990-01-01"})
	kim.moderate(&pb.CorrectAgeRequest{UserId: kim.tokens.UserId, BirthDate: "2020-01-01", Erase: true})
	fx.advance(time.Hour)
	again.refused(with(again.code(annNumber)), entity.Denied)
	fx.advance(15 * day)
	fx.app().signIn(annNumber).list()
}

func TestPendingDevice_CannotExport(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annMail)
	ann.do(&pb.ExportRequest{})
	fx.advance(25 * time.Hour)
	eve := fx.stranger(1).signIn(annMail)
	for a, want := range map[*app]bool{ann: true, eve: false} {
		rq := &request{Service: fx.Service, ctx: t.Context()}
		who := entity.UserCaller(1, a.tokens.UserId, a.claims().Device)
		if _, err := call[proto.Message](rq, who, &pb.DownloadExportRequest{}); err == nil != want {
			t.Errorf("the download: %v, want that it works: %v", err, want)
		}
	}
}

func TestDisown_RemovedDevicesWaitAgain(t *testing.T) {
	t.Parallel()
	fx, ann := settled(t, annMail)
	first := fx.stranger(1).signIn(annMail)
	second := fx.stranger(2).signIn(annMail)
	ann.disowns(first)
	second.isOut()
	fx.advance(25 * time.Hour)
	second.signIn(annMail).refused(allOthers(), entity.Denied)
}

func TestPendingDevice_CannotReadCalendarURL(t *testing.T) {
	t.Parallel()
	fx := newFixture(t)
	ann := fx.app().signIn(annMail)
	ann.do(&pb.OpenCalendarRequest{})
	fx.advance(25 * time.Hour)
	for a, want := range map[*app]int{ann: 1, fx.stranger(1).signIn(annMail): 0} {
		who := entity.UserCaller(1, a.tokens.UserId, a.claims().Device)
		if got, err := call[*pb.ListCalendarsResponse](&request{Service: fx.Service, ctx: t.Context()},
			who, &pb.ListCalendarsRequest{}); len(got.GetCalendars()) != want || err != nil {
			t.Errorf("the calendars are %v (%v), want %d", got, err, want)
		}
	}
}

package features_test

import (
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// A guardianFixture has a minor who needs a guardian, and two adults.
type guardianFixture struct {
	*server
	kim, mum, ex entity.Caller
}

func newGuardianFixture(t *testing.T) guardianFixture {
	f := guardianFixture{server: newServer(t)}
	pol, _ := policy.Profile("kaliu")
	f.SetPolicy(pol)
	f.kim, _ = f.declareAge("kim", "2011-06-15")
	f.mum, _ = f.declareAge("mum", adult)
	f.ex, _ = f.declareAge("ex", adult)
	f.kim.Device = "kim's"
	f.mum.Device = "mum's"
	f.ex.Device = "ex's"
	return f
}

func (f guardianFixture) code(renew bool) string {
	f.Advance(time.Second)
	return do[*pb.InviteGuardianResponse](f.server, f.kim, "Guardians.Invite", &pb.InviteGuardianRequest{Renew: renew}).Code
}

func (f guardianFixture) accepts(c entity.Caller, code string) bool {
	_, refused := f.Try(c, "Guardians.Accept", &pb.AcceptGuardianRequest{Code: code})
	return refused == nil
}

func TestGuardians_MinorCanRevokeLeakedCode(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(f guardianFixture){
		"by a new one": func(f guardianFixture) { f.code(true) },
		"by signing out": func(f guardianFixture) {
			doAsServer[*pb.ConnectDeviceResponse](f.server, entity.UserCaller(1, "kim", "lost"), &pb.ConnectDeviceRequest{})
			do[*pb.SignOutDeviceResponse](f.server, f.kim, "Devices.SignOut", &pb.SignOutDeviceRequest{
				Which: &pb.SignOutDeviceRequest_DeviceId{DeviceId: "lost"},
			})
		},
		"by a block": func(f guardianFixture) {
			f.Block(f.kim, f.ex)
			f.accepts(f.mum, f.code(false))
			do[*pb.WithdrawGuardianResponse](f.server, f.mum, "Guardians.Withdraw", &pb.WithdrawGuardianRequest{UserId: "kim"})
		},
	} {
		f := newGuardianFixture(t)
		f.accepts(f.mum, f.code(false))
		old := f.code(false)
		if again := f.code(false); again != old {
			t.Errorf("a page that is loaded again shows the code %s, want %s", again, old)
		}
		end(f)
		if _, refused := f.Try(f.ex, "Guardians.Show", &pb.ShowGuardianCodeRequest{Code: old}); refused == nil || f.accepts(f.ex, old) {
			t.Errorf("%s: the code still works", name)
		}
	}
}

func TestGuardians_BlockedUserCannotReplaceGuardian(t *testing.T) {
	t.Parallel()
	f := newGuardianFixture(t)
	f.accepts(f.mum, f.code(false))
	f.Block(f.kim, f.ex)
	if code := f.code(false); f.accepts(f.ex, code) || !f.accepts(f.mum, code) {
		t.Error("a later code works for somebody who is blocked, or not for somebody else")
	}
}

package features_test

import (
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
)

// A family has a minor who needs a guardian, and two adults.
type family struct {
	*server
	kim, mum, ex entity.Caller
}

func newFamily(t *testing.T) family {
	f := family{server: newServer(t)}
	pol, _ := policy.Profile("kaliu")
	f.Policy(pol)
	f.kim, _ = f.born("kim", "2011-06-15")
	f.mum, _ = f.born("mum", adult)
	f.ex, _ = f.born("ex", adult)
	f.kim.Device, f.mum.Device, f.ex.Device = "kim's", "mum's", "ex's"
	return f
}

func (f family) code(renew bool) string {
	f.Advance(time.Second)
	return do[*pb.InviteGuardianResponse](f.server, f.kim, "Guardians.Invite", &pb.InviteGuardianRequest{Renew: renew}).Code
}

func (f family) accepts(c entity.Caller, code string) bool {
	_, refused := f.try(c, "Guardians.Accept", &pb.AcceptGuardianRequest{Code: code})
	return refused == nil
}

func TestAMinorCanEndACodeThatTheWrongPersonHas(t *testing.T) {
	for name, end := range map[string]func(f family){
		"by a new one": func(f family) { f.code(true) },
		"by signing out": func(f family) {
			serverCalls[*pb.ConnectDeviceResponse](f.server, entity.UserCaller(1, "kim", "lost"), &pb.ConnectDeviceRequest{})
			do[*pb.SignOutDeviceResponse](f.server, f.kim, "Devices.SignOut", &pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_DeviceId{DeviceId: "lost"}})
		},
		"by a block": func(f family) {
			f.block(f.kim, f.ex)
			f.accepts(f.mum, f.code(false))
			do[*pb.WithdrawGuardianResponse](f.server, f.mum, "Guardians.Withdraw", &pb.WithdrawGuardianRequest{UserId: "kim"})
		},
	} {
		f := newFamily(t)
		f.accepts(f.mum, f.code(false))
		old := f.code(false)
		if again := f.code(false); again != old {
			t.Errorf("a page that is loaded again shows the code %s, want %s", again, old)
		}
		end(f)
		if _, refused := f.try(f.ex, "Guardians.Show", &pb.ShowGuardianCodeRequest{Code: old}); refused == nil || f.accepts(f.ex, old) {
			t.Errorf("%s: the code still works", name)
		}
	}
}

func TestWhomAMinorHasBlockedDoesNotReplaceTheirGuardian(t *testing.T) {
	f := newFamily(t)
	f.accepts(f.mum, f.code(false))
	f.block(f.kim, f.ex)
	if code := f.code(false); f.accepts(f.ex, code) || !f.accepts(f.mum, code) {
		t.Error("a later code works for somebody who is blocked, or not for somebody else")
	}
}

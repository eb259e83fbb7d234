package features_test

import (
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

const safetyDelay = 24 * time.Hour

func (s *server) moveTime(by time.Duration) {
	s.T.Helper()
	if err := s.Advance(by); err != nil {
		s.T.Fatal(err)
	}
}

func (s *server) isErased(c entity.Caller) bool {
	return s.CallInternal(c, "Accounts.ErasureStatus", &pb.ErasureStatusRequest{}).Reply.(*pb.ErasureStatusResponse).ErasedAt != 0
}

// beginWaits returns a server on which ann has requested a data export and the deletion of her account.
func beginWaits(t *testing.T, ahead time.Duration) (*server, entity.Caller) {
	s := newServer(t)
	ann := caller(1, "ann")
	pol, _ := policy.Profile("dev")
	policy.KeyOf("account_delete_delay").Set(&pol, safetyDelay)
	policy.KeyOf("export_delay").Set(&pol, safetyDelay)
	s.SetPolicy(pol)
	s.Ahead = ahead
	do[*pb.ExportResponse](s, ann, "Accounts.Export", &pb.ExportRequest{})
	do[*pb.DeleteAccountResponse](s, ann, "Accounts.Delete", &pb.DeleteAccountRequest{UserId: "ann"})
	return s, ann
}

// wantWaits checks that the export is ready after one more safetyDelay, and that the account is erased within two.
func (s *server) wantWaits(ann entity.Caller) {
	s.T.Helper()
	from := do[*pb.ExportResponse](s, ann, "Accounts.Export", &pb.ExportRequest{}).Times.From
	if left := time.UnixMilli(from).Sub(s.Now()); left.Round(time.Hour) != safetyDelay {
		s.T.Errorf("the copy is ready in %v, want %v", left, safetyDelay)
	}
	for range 2 {
		s.moveTime(safetyDelay + time.Minute)
	}
	if !s.isErased(ann) {
		s.T.Error("the account is still there after two waits")
	}
}

func TestClock_CatchingUpEndsNoWait(t *testing.T) {
	t.Parallel()
	s, ann := beginWaits(t, 3*safetyDelay)
	s.Ahead = 0
	s.moveTime(3 * safetyDelay)
	s.wantWaits(ann)
}

func TestClock_WaitsEndAfterClockWasAhead(t *testing.T) {
	t.Parallel()
	s, ann := beginWaits(t, 300*safetyDelay)
	s.Ahead = 0
	s.wantWaits(ann)
}

func TestClock_WaitsEndAfterSetback(t *testing.T) {
	t.Parallel()
	s, ann := beginWaits(t, 0)
	s.moveTime(-300 * safetyDelay)
	s.CallInternal(ann, "Accounts.Erase", &pb.EraseAccountRequest{Due: true}) // The host reruns all timers.
	s.wantWaits(ann)
}

func TestClock_SignOutEndsTokensDespiteJumps(t *testing.T) {
	t.Parallel()
	others := &pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_AllOthers{AllOthers: true}}
	one := &pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_DeviceId{DeviceId: "stolen"}}
	ann, thief := caller(1, "ann"), caller(1, "ann")
	thief.Device = "stolen"
	for name, before := range map[string]func(*server){
		"is behind": func(s *server) { s.Ahead = 72 * time.Hour },
		"was ahead": func(s *server) {
			do[*pb.SignOutDeviceResponse](s, ann, "Devices.SignOut", others)
			s.moveTime(-7200 * time.Hour)
		},
	} {
		for _, req := range []*pb.SignOutDeviceRequest{one, others} {
			s := newServer(t)
			token := func() *pb.ConnectDeviceRequest {
				return &pb.ConnectDeviceRequest{IssuedAt: s.Now().Add(s.Ahead).Unix()}
			}
			connect := func() {
				if err := s.CallInternal(thief, "Devices.Connect", token()).Err; err != nil {
					t.Fatalf("the time %s: a new token is refused: %v", name, err)
				}
				s.moveTime(time.Second)
			}
			before(s)
			connect()
			unused := token()
			do[*pb.SignOutDeviceResponse](s, ann, "Devices.SignOut", req)
			if s.CallInternal(thief, "Devices.Connect", unused).Err == nil {
				t.Errorf("the time %s: a token works after the sign-out %v", name, req)
			}
			s.moveTime(time.Second)
			connect()
		}
	}
}

// A user who was idle or had requested deletion may have returned after the backup was taken. So a restore restarts the
// waiting period before erasure.
func TestClock_RestoreRestartsWaits(t *testing.T) {
	t.Parallel()
	const month = 30 * 24 * time.Hour
	leaving, ann := beginWaits(t, 0)
	idle := newServer(t)
	pol, _ := policy.Profile("dev")
	policy.KeyOf("idle_account_ttl").Set(&pol, month)
	idle.SetPolicy(pol)
	idle.CallInternal(ann, "Devices.Connect", &pb.ConnectDeviceRequest{})
	idle.moveTime(month) // Triggers the inactivity warning.
	for name, s := range map[string]*server{"leaving": leaving, "idle": idle} {
		s.Restored = s.Now().Add(month).Unix()
		for _, want := range []bool{false, true} {
			s.moveTime(month)
			if want && name == "idle" { // The last two warnings.
				s.moveTime(month)
				s.moveTime(month)
			}
			if s.isErased(ann) != want {
				t.Errorf("who was %s is erased: %t, want %t", name, !want, want)
			}
		}
	}
}

func TestClock_KeyExpiresOnTimeAfterSetback(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	s := newServer(t)
	server := entity.Caller{Tenant: 1}
	call := func(method string, req proto.Message) entity.Outcome {
		out, err := s.Call(&entity.Call{Method: s.Registry.ByName(method), To: entity.TenantRef(1), Caller: server, Req: req})
		if err != nil || out.Err != nil {
			t.Fatal(err, out.Err)
		}
		return out
	}
	for _, name := range []string{"limited-", "replaced"} {
		call("ServerKeys.Create", &pb.CreateKeyRequest{Key: &pb.ServerKey{Name: name, Hash: []byte(name), Until: s.Now().Add(day).UnixMilli()}})
	}
	call("ServerKeys.Revoke", &pb.RevokeKeyRequest{Name: "replaced"})
	call("ServerKeys.Create", &pb.CreateKeyRequest{Key: &pb.ServerKey{Name: "replaced", Hash: []byte("for ever")}})
	s.moveTime(-1000 * day)
	if err := s.RerunTimers(); err != nil {
		t.Fatal(err)
	}
	for _, want := range []int{2, 1} {
		s.moveTime(day * 3 / 4)
		if keys := call("ServerKeys.List", &pb.ListKeysRequest{}).Reply.(*pb.ListKeysResponse).Keys; len(keys) != want {
			t.Errorf("the keys are %v, want %d", keys, want)
		}
	}
}

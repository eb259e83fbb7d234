package features_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// A deviceToken is a token of a device, issued in a certain second.
type deviceToken struct {
	device string
	issued int64
}

// signOutFixture contains the devices of one user, and a simple model of which tokens are valid.
type signOutFixture struct {
	*server
	now      int64
	signOuts []signOut
}

// signOut records the sign-out of one device, or of all devices except one.
type signOut struct {
	at           int64
	device, kept string
}

func (o signOut) covers(b deviceToken) bool {
	return b.issued <= o.at && (b.device == o.device || o.device == "" && b.device != o.kept)
}

// call makes a call from a device. It takes one second.
func (s *signOutFixture) call(device, method string, req proto.Message) *entity.Error {
	s.T.Helper()
	s.now++
	ann := caller(1, "ann")
	ann.Device = device
	got, err := s.Call(&entity.Call{Method: s.Registry.ByName(method), To: ann.Ref(), Caller: ann, Req: req})
	if err != nil {
		s.T.Fatal(err)
	}
	return got.Err
}

func (s *signOutFixture) connect(b deviceToken) *entity.Error {
	return s.call(b.device, "Devices.Connect", &pb.ConnectDeviceRequest{IssuedAt: b.issued})
}

// The test signs out more devices than the server tracks individually, and signs them in again. Their old tokens must
// never be accepted, and other devices must stay signed in.
func TestDevices_SignOutInvalidatesOlderTokens(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s := &signOutFixture{server: newServer(t), now: 1_767_225_600}
	pol, _ := policy.Profile("bench")
	s.SetPolicy(pol)
	random := rand.New(rand.NewPCG(1, 2))
	var all []deviceToken
	for range 3000 {
		device := fmt.Sprint("device", random.IntN(200))
		fresh := deviceToken{device, s.now + 1}
		if err := s.connect(fresh); err != nil {
			t.Fatalf("a new token of %s: %v", device, err)
		}
		all = append(all, fresh)
		switch {
		case random.IntN(300) == 0:
			if err := s.call(device, "Devices.SignOut", &pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_AllOthers{AllOthers: true}}); err != nil {
				t.Fatal(err)
			}
			s.signOuts = append(s.signOuts, signOut{at: s.now, kept: device})
		case random.IntN(3) == 0:
			other := all[random.IntN(len(all))].device
			if err := s.call(device, "Devices.SignOut", &pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_DeviceId{DeviceId: other}}); err == nil {
				s.signOuts = append(s.signOuts, signOut{at: s.now, device: other})
			}
		}
		s.tryOldToken(all[max(0, len(all)-1-random.IntN(300))])
	}
}

// tryOldToken connects with an old token.
func (s *signOutFixture) tryOldToken(b deviceToken) {
	s.T.Helper()
	const remembered = 64
	dead := false
	for _, o := range s.signOuts {
		dead = dead || o.covers(b)
	}
	forgotten := len(s.signOuts) > remembered && b.issued <= s.signOuts[len(s.signOuts)-remembered-1].at
	err := s.connect(b)
	switch {
	case dead && err == nil:
		s.T.Fatalf("%+v is invalid, but was accepted", b)
	case !dead && err != nil && !forgotten:
		s.T.Fatalf("%+v is valid, but was refused: %v", b, err)
	}
}

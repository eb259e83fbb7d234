package session

import (
	"sync/atomic"

	"kith/actors/entity"
	"kith/actors/pb"
)

// When a device is signed out, or its user was erased or does not meet a requirement any more, an
// event is published, after the results of all earlier calls. If the device of a session was registered
// before that, the session is already in the index, and oust ends it. Devices.Connect refuses
// all later sessions.

// signOutCounters is the number of counters, which all users share. They take 16 KiB.
// When a user signs out a device, the HTTP API also checks the devices of the users with
// the same counter once more.
const signOutCounters = 4096

func (h *Hub) signOutsOf(tenant entity.Tenant, number uint64) *atomic.Uint32 {
	return &h.signOuts[(number^uint64(tenant))%signOutCounters]
}

// SignOuts returns a number that changes when a device of the caller's user is signed out or
// the user is restricted, and sometimes in other cases. After a change, earlier checks of the user's devices are no
// longer valid.
func (h *Hub) SignOuts(c entity.Caller) uint32 { return h.signOutsOf(c.Tenant, c.Number).Load() }

// endIfSignedOut ends the session if err says that its device was signed out or that its user is
// restricted. The command gets no reply, because an error code would hide the disconnect code
// from the app.
func (s *Session) endIfSignedOut(err *entity.Error) bool {
	var why *Disconnect
	switch err.Code {
	case entity.Unauthorized:
		why = SignedOut
	case entity.Restricted:
		why = Restricted
	default:
		return false
	}
	s.mu.Lock()
	defer s.unlock()
	s.end(why, err.Msg)
	return true
}

// signedOutBy returns which devices an event in a user's log ends, and why. For most events it returns nil.
func signedOutBy(e *entity.Event) (ends func(device string) bool, why *Disconnect) {
	all := func(string) bool { return true }
	switch out := e.Body.(type) {
	case *pb.DeviceSignedOut:
		if why = SignedOut; out.Replaced {
			why = TooManySessions
		}
		return func(device string) bool {
			return device == out.DeviceId || out.DeviceId == "" && device != out.KeptDeviceId
		}, why
	case *pb.UserRestricted:
		return all, Restricted
	case *pb.AccountErased:
		return all, SignedOut
	}
	return nil, nil
}

// SignedOutDevices returns which devices of its user an event ends, or nil if none.
func (*Hub) SignedOutDevices(e *entity.Event) func(device string) bool {
	ends, _ := signedOutBy(e)
	return ends
}

// endSignedOut ends the sessions that an event ends.
func (h *Hub) endSignedOut(e *entity.Event) {
	ends, why := signedOutBy(e)
	if ends == nil {
		return
	}
	h.signOutsOf(e.Ref.Tenant, e.Ref.ID).Add(1)
	for _, s := range h.sessions(userKey{e.Ref.Tenant, e.Ref.ID}) {
		if ends(s.caller.Device) {
			s.Disconnect(why)
		}
	}
}

package session

import (
	"sync/atomic"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Signing out a device, or erasing or restricting a user, publishes an event after the results of all
// earlier calls. No session can slip through: a session registered before the event is already in the
// index, where endSignedOut finds it, and Devices.Connect rejects any later session.

// signOutCounters is the number of sign-out counters that users are hashed to. A collision only makes the
// HTTP API recheck another user's devices.
const signOutCounters = 4096

func (h *Hub) signOutsOf(tenant entity.Tenant, number uint64) *atomic.Uint32 {
	return &h.signOuts[(number^uint64(tenant))%signOutCounters]
}

// SignOuts returns a counter that changes when the caller's user is restricted or limited, or has a device
// signed out. It may also change spuriously. Any change invalidates cached checks of the user's devices.
func (h *Hub) SignOuts(c entity.Caller) uint32 { return h.signOutsOf(c.Tenant, c.Number).Load() }

// endIfSignedOut closes the session and returns true if err means that the device was signed out or the
// user is restricted. It sends no error reply, which would hide the disconnect code from the app.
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

// signedOutBy returns a predicate for the devices that a user event disconnects, and the reason. It
// returns nil for all other events.
func signedOutBy(e *entity.Event) (ends func(device string) bool, why *Disconnect) {
	all := func(string) bool { return true }
	switch out := e.Body.(type) {
	case *pb.DeviceSignedOut:
		why = SignedOut
		if out.Replaced {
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

// SignedOutDevices returns a predicate for the devices that e disconnects, or nil if there are none.
func (*Hub) SignedOutDevices(e *entity.Event) func(device string) bool {
	ends, _ := signedOutBy(e)
	return ends
}

// endSignedOut closes the sessions of the devices that e signs out.
func (h *Hub) endSignedOut(e *entity.Event) {
	ends, why := signedOutBy(e)
	if ends == nil {
		return
	}
	h.signOutsOf(e.Ref.Tenant, e.Ref.ID).Add(1)
	for _, s := range h.sessions(userKey{e.Ref.Tenant, e.Ref.ID}) {
		if ends(s.caller.Device) {
			h.drainInboxes() // A device that signs itself out gets its reply first.
			s.Disconnect(why)
		}
	}
}

package replica

import (
	"sync"
	"sync/atomic"

	"kith.example/actors/entity"
	"kith.example/actors/host"
)

// A node authenticates a device when it connects, and disconnects it on publishing the entry that signs it
// out. A lagging node would therefore keep serving a signed-out device. To prevent this, each call carries
// its node's last published index, and is rejected if a later entry signed the device out. By the time the
// client receives the error, its node has seen the sign-out.

// signOutLog holds the most recent sign-outs that this node has applied. The zero value is empty.
type signOutLog struct {
	SignedOut func(*entity.Event) func(device string) bool
	last      atomic.Uint64 // log index of the newest sign-out

	mu     sync.Mutex // guards latest
	latest []signOut  // in log order
}

type signOut struct {
	index uint64
	user  entity.Ref
	ends  func(device string) bool
}

// maxSignOuts limits the sign-outs kept in memory, and so the cost of checking a call. Only recent
// sign-outs matter, because a node stops accepting calls once it is 5 seconds behind.
const maxSignOuts = 8192

// record stores an entry's sign-outs. It must be called before the entry's writes become visible.
func (s *signOutLog) record(index uint64, b *host.CommitResults) {
	for i := 0; i < len(b.Calls) && s.SignedOut != nil; i++ {
		for _, e := range b.Calls[i].Events {
			if ends := s.SignedOut(e); ends != nil {
				s.mu.Lock()
				s.latest = append(s.latest[max(0, len(s.latest)+1-maxSignOuts):], signOut{index, e.Ref, ends})
				s.last.Store(index)
				s.mu.Unlock()
			}
		}
	}
}

// since reports whether the caller's device was signed out after log index seen.
func (s *signOutLog) since(seen uint64, caller entity.Caller) bool {
	if s.last.Load() <= seen {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := len(s.latest) - 1; i >= 0 && s.latest[i].index > seen; i-- {
		if out := s.latest[i]; caller.Device != "" && out.user == caller.Ref() && out.ends(caller.Device) {
			return true
		}
	}
	return false
}

// Guard wraps a query's callback so that the reply is replaced with errNodeBehind if the caller's device
// has been signed out in the meantime.
func (o *Local) Guard(call *entity.Call, done func(entity.Result)) func(entity.Result) {
	seen := o.Router.Seen.Load()
	return func(r entity.Result) {
		if r.Err == nil && o.Machine.SignOuts.since(seen, call.Caller) {
			r.Reply = nil
			r.Err = errNodeBehind
		}
		done(r)
	}
}

package cluster

import (
	"sync"
	"sync/atomic"

	"kith/actors/entity"
	"kith/actors/host"
)

// A node lets a device in once, and sends it away when it passes on the entry that signs it out. A node that is behind does
// that late. So each call names the last entry that its node had passed on, and is refused if a later one has signed its device
// out. By the time the caller learns that, their node knows it too.

// signOutLog holds the most recent sign-outs that this node has applied. The zero value is empty.
type signOutLog struct {
	signedOut func(*entity.Event) func(device string) bool
	last      atomic.Uint64 // the entry of the newest

	mu     sync.Mutex // guards latest
	latest []signOut  // by entry
}

type signOut struct {
	index uint64
	user  entity.Ref
	ends  func(device string) bool
}

// maxSignOuts bounds those that are remembered, and so what one call can cost. A node that is 5 s behind takes no more calls.
const maxSignOuts = 8192

// record is called before the rows of an entry can be read.
func (s *signOutLog) record(index uint64, b *host.CommitResults) {
	for i := 0; i < len(b.Calls) && s.signedOut != nil; i++ {
		for _, e := range b.Calls[i].Events {
			if ends := s.signedOut(e); ends != nil {
				s.mu.Lock()
				s.latest = append(s.latest[max(0, len(s.latest)+1-maxSignOuts):], signOut{index, e.Ref, ends})
				s.last.Store(index)
				s.mu.Unlock()
			}
		}
	}
}

// since reports whether the caller's device was signed out after an entry.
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

// guard returns a done for a query that is submitted now, which withholds what was read after a sign-out.
func (g *group) guard(call *entity.Call, done func(entity.Result)) func(entity.Result) {
	seen := g.router.seen.Load()
	return func(r entity.Result) {
		if r.Err == nil && g.machine.signOuts.since(seen, call.Caller) {
			r.Reply, r.Err = nil, errNodeBehind
		}
		done(r)
	}
}

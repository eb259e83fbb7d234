package ratelimit

import (
	"sync"
	"sync/atomic"

	"kith/actors/entity"
)

const (
	// MaxHeldOfUser bounds the memory of one user's requests in progress. 4 MiB: more
	// than a hundred messages of the largest size.
	MaxHeldOfUser = 4 << 20
	// MaxHeld bounds the memory of all requests in progress. 64 MiB: an eighth of the
	// memory of the smallest supported machine, enough for 100,000 messages.
	MaxHeld = 64 << 20
)

var (
	errHoldsTooMuch = entity.Errorf(entity.Exhausted, "too many of your requests are still in progress; wait for some replies")
	errAllHoldMuch  = entity.Errorf(entity.Overloaded, "the server is overloaded; try again with the same request_id")
)

// held counts the memory of requests that were read and are not answered yet.
type held struct {
	all   atomic.Int64
	users [heldShards]heldShard
}

// heldShards is the number of locks for the users' counters.
const heldShards = 64

type heldShard struct {
	mu    sync.Mutex // guards the fields below
	bytes map[User]int
}

func (h *held) shard(u User) *heldShard { return &h.users[(u.Number^uint64(u.Tenant))%heldShards] }

// Hold counts the memory of a user's request, or refuses the request. If it returns
// nil, call LetGo once when the request is answered. It takes one lock, which is rarely
// contended.
func (r *Requests) Hold(u User, bytes int) *entity.Error {
	if r.held.all.Add(int64(bytes)) > MaxHeld {
		r.held.all.Add(-int64(bytes))
		return errAllHoldMuch
	}
	s := r.held.shard(u)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.bytes[u]+bytes > MaxHeldOfUser {
		r.held.all.Add(-int64(bytes))
		return errHoldsTooMuch
	}
	if s.bytes == nil {
		s.bytes = map[User]int{}
	}
	s.bytes[u] += bytes
	return nil
}

// LetGo releases memory that Hold counted.
func (r *Requests) LetGo(u User, bytes int) {
	r.held.all.Add(-int64(bytes))
	s := r.held.shard(u)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.bytes[u] -= bytes; s.bytes[u] <= 0 {
		delete(s.bytes, u)
	}
}

package ratelimit

import (
	"sync"
	"sync/atomic"

	"kith/actors/entity"
)

const (
	// MaxInFlightBytesPerUser bounds the memory of one user's requests in progress. 4 MiB: more
	// than a hundred messages of the largest size.
	MaxInFlightBytesPerUser = 4 << 20
	// MaxInFlightBytes bounds the memory of all requests in progress. 64 MiB: an eighth of the
	// memory of the smallest supported machine, enough for 100,000 messages.
	MaxInFlightBytes = 64 << 20
)

var (
	errUserMemory   = entity.Errorf(entity.Exhausted, "too many of your requests are still in progress; wait for some replies")
	errServerMemory = entity.Errorf(entity.Overloaded, "the server is overloaded; try again with the same request_id")
)

// memoryUsage counts the memory of requests that were read and are not answered yet.
type memoryUsage struct {
	all   atomic.Int64
	users [memoryShards]memoryShard
}

// memoryShards is the number of locks for the users' counters.
const memoryShards = 64

type memoryShard struct {
	mu    sync.Mutex // guards the fields below
	bytes map[User]int
}

func (h *memoryUsage) shard(u User) *memoryShard {
	return &h.users[(u.Number^uint64(u.Tenant))%memoryShards]
}

// ReserveMemory counts the memory of a user's request, or refuses the request. If it returns
// nil, call ReleaseMemory once when the request is answered. It takes one lock, which is rarely
// contended.
func (r *Requests) ReserveMemory(u User, bytes int) *entity.Error {
	if r.memory.all.Add(int64(bytes)) > MaxInFlightBytes {
		r.memory.all.Add(-int64(bytes))
		return errServerMemory
	}
	s := r.memory.shard(u)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.bytes[u]+bytes > MaxInFlightBytesPerUser {
		r.memory.all.Add(-int64(bytes))
		return errUserMemory
	}
	if s.bytes == nil {
		s.bytes = map[User]int{}
	}
	s.bytes[u] += bytes
	return nil
}

// ReleaseMemory releases memory that ReserveMemory counted.
func (r *Requests) ReleaseMemory(u User, bytes int) {
	r.memory.all.Add(-int64(bytes))
	s := r.memory.shard(u)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.bytes[u] -= bytes; s.bytes[u] <= 0 {
		delete(s.bytes, u)
	}
}

package ratelimit

import (
	"sync"
	"sync/atomic"

	"kith/actors/entity"
)

const (
	// MaxInFlightBytesPerUser limits the memory used by one user's in-flight requests. It fits over 100
	// messages of the maximum size.
	MaxInFlightBytesPerUser = 4 << 20
	// MaxInFlightBytes limits the memory used by all in-flight requests. It is an eighth of the smallest
	// supported machine's memory, and fits 100,000 messages.
	MaxInFlightBytes = 64 << 20
)

// memoryUsage tracks the memory used by in-flight requests.
type memoryUsage struct {
	all   atomic.Int64
	users [memoryShards]memoryShard
}

// memoryShards is the number of independently locked shards of per-user counters.
const memoryShards = 64

type memoryShard struct {
	mu    sync.Mutex // guards the fields below
	bytes map[User]int
}

func (h *memoryUsage) shard(u User) *memoryShard {
	return &h.users[(u.Number^uint64(u.Tenant))%memoryShards]
}

// ReserveMemory reserves memory for a request, or returns an error if that would exceed the per-user or
// global limit. On success, call ReleaseMemory exactly once when the request completes.
func (r *Requests) ReserveMemory(u User, bytes int) *entity.Error {
	if r.memory.all.Add(int64(bytes)) > MaxInFlightBytes {
		r.memory.all.Add(-int64(bytes))
		return entity.ErrServerOverloaded
	}
	s := r.memory.shard(u)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.bytes[u]+bytes > MaxInFlightBytesPerUser {
		r.memory.all.Add(-int64(bytes))
		return errTooManyRequestsInFlight
	}
	if s.bytes == nil {
		s.bytes = map[User]int{}
	}
	s.bytes[u] += bytes
	return nil
}

// ReleaseMemory frees a reservation made by ReserveMemory.
func (r *Requests) ReleaseMemory(u User, bytes int) {
	r.memory.all.Add(-int64(bytes))
	s := r.memory.shard(u)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.bytes[u] -= bytes; s.bytes[u] <= 0 {
		delete(s.bytes, u)
	}
}

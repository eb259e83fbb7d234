package ratelimit

import (
	"kith.example/actors/entity"
	"kith.example/actors/limiter"
)

const (
	// MaxInFlightBytesPerUser limits the memory used by one account's in-flight requests. It fits over 100
	// messages of the maximum size.
	MaxInFlightBytesPerUser = 4 << 20
	// MaxInFlightBytes limits the memory used by all in-flight requests. It is an eighth of the smallest
	// supported machine's memory.
	MaxInFlightBytes = 64 << 20
	// minRequestBytes is the least that a request counts as, so that no party can fill the host's queue of 65,536
	// calls with small ones.
	minRequestBytes = 1 << 10
)

var memoryConfig = limiter.Config{
	Name: "request_memory", Capacity: MaxInFlightBytes, PerAccount: MaxInFlightBytesPerUser, ErrShare: errTooManyRequestsInFlight,
}

// ReserveMemory reserves memory for a request, or returns an error if the party has used up its share. Release the
// lease when the request completes.
func (r *Requests) ReserveMemory(party limiter.Party, bytes int) (limiter.Lease, *entity.Error) {
	lease, err := r.memory.Take(party, int64(max(bytes, minRequestBytes)))
	return lease, entity.Public(err)
}

package loadtest

import (
	"context"
	"fmt"

	"kith.example/loadtest/simclient"
)

// A Peer is a third-party server that Direct, Group, Mix and Idle can measure, using the codec simclient.Echo.
// The implementations are in bench/peers.
type Peer interface {
	// Prepare creates accounts and groups, and sets each user's protocol. It is not measured.
	Prepare(ctx context.Context, people []*simclient.User) error
	// Usage returns the combined resource usage of the server's processes.
	Usage() (Usage, error)
}

// prepare calls Peer.Prepare if s is a third-party server.
func (s *Server) prepare(ctx context.Context, people []*simclient.User) error {
	if s.Peer == nil {
		return nil
	}
	if err := s.Peer.Prepare(ctx, people); err != nil {
		return fmt.Errorf("prepare the server for %d users: %w", len(people), err)
	}
	return nil
}

// peerRetries is how many times a dropped login is retried on a third-party server, as its own clients
// would do. WuKongIM drops some logins in every burst. Kith gets no retries.
const peerRetries = 5

func (s *Server) moreLogins() int {
	if s.Peer == nil {
		return 0
	}
	return peerRetries
}

package loadtest

import (
	"context"
	"fmt"

	"kith/loadtest/simclient"
)

// A Peer is a server that is not Kith. Direct, Group and Idle can measure one, with the codec simclient.Echo. bench/peers has them.
type Peer interface {
	// Prepare makes the accounts and the groups of people, and tells each of them what to speak. It is not measured.
	Prepare(ctx context.Context, people []*simclient.User) error
	// Usage returns what all of its processes have used.
	Usage() (Usage, error)
}

// prepare lets a peer prepare for people.
func (s *Server) prepare(ctx context.Context, people []*simclient.User) error {
	if s.Peer == nil {
		return nil
	}
	if err := s.Peer.Prepare(ctx, people); err != nil {
		return fmt.Errorf("prepare the server for %d people: %w", len(people), err)
	}
	return nil
}

// peerRetries is how often somebody connects again if a peer drops their login, as its own clients would. WuKongIM drops some of each
// burst. Kith has to take all at the first try.
const peerRetries = 5

func (s *Server) moreLogins() int {
	if s.Peer == nil {
		return 0
	}
	return peerRetries
}

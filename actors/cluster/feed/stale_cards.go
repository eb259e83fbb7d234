package feed

import (
	"sync"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/entity"
)

// staleCards collects the users whose profile cards may have changed since the last heartbeat. Any gateway can have
// subscribers of a card, and all share one list, so that a login costs almost nothing per gateway. The zero value is empty.
type staleCards struct {
	mu    sync.Mutex // guards users
	users map[entity.Ref]struct{}
}

// markStale adds a user to the next list. A later subscription needs none, because it refreshes all cards.
func (g *Server) markStale(user entity.Ref) {
	if g.Subscribers() == 0 {
		return
	}
	s := &g.stale
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.users == nil {
		s.users = map[entity.Ref]struct{}{}
	}
	s.users[user] = struct{}{}
}

// take empties the list and returns it as a message, or nil if it was empty.
func (s *staleCards) take() *clusterpb.Message {
	s.mu.Lock()
	users := s.users
	s.users = nil
	s.mu.Unlock()
	if users == nil {
		return nil
	}
	list := &clusterpb.StaleCards{}
	for user := range users {
		list.Tenants = append(list.Tenants, uint32(user.Tenant))
		list.Users = append(list.Users, user.ID)
	}
	return &clusterpb.Message{Kind: &clusterpb.Message_StaleCards{StaleCards: list}}
}

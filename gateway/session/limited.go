package session

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// updateLimited applies the start or end of a user's limit to their sessions, which stay connected. As with a
// sign-out, a session either is in the index by now or gets the new state from Devices.Connect.
func (h *Hub) updateLimited(e *entity.Event) {
	changed, ok := e.Body.(*pb.AccountLimitChanged)
	if !ok {
		return
	}
	h.signOutsOf(e.Ref.Tenant, e.Ref.ID).Add(1) // Invalidates the HTTP API's cached state.
	for _, s := range h.sessions(userKey{e.Ref.Tenant, e.Ref.ID}) {
		s.limited.Store(changed.Limited)
	}
}

// currentCaller returns the caller for a client's request.
func (s *Session) currentCaller() entity.Caller {
	caller := s.caller
	caller.Limited = s.limited.Load()
	return caller
}

package dialogs

import (
	"iter"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// pageStates holds the prefetched states of a page's conversations, by ID, and nil for an unavailable one. It is
// empty on a single store, which reads each state only while the page has room.
type pageStates map[uint64]*pb.StateResponse

// prefetchStates runs the first limit requests in one batch. If people is set, it also finds out which
// last authors are the caller's acquaintances, which saves peopleIn two round trips.
func prefetchStates(v *entity.View, reqs iter.Seq[*pb.StateRequest], limit int, people bool) pageStates {
	states := pageStates{}
	entity.Prefetch(v, reqs, limit, func(req *pb.StateRequest) {
		req.CheckAuthor = people
		states[req.ConversationId] = states.get(v, req)
	})
	return states
}

// get returns the state of a conversation for the caller, or nil if it is unavailable. The state is empty if the
// caller is not a member.
func (s pageStates) get(v *entity.View, req *pb.StateRequest) *pb.StateResponse {
	state, ok := s[req.ConversationId]
	if ok {
		return state
	}
	var err error
	entity.IfAvailable(v, func() { state, err = entity.Ask[*pb.StateResponse](v, req) })
	if err != nil {
		return &pb.StateResponse{Reset_: req.Since != 0 && isCorruption(entity.Public(err))} // Force a reload, since the device may have missed changes.
	}
	return state
}

func isCorruption(err *entity.Error) bool { return err != nil && err.Code == entity.Damaged }

package calls

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/internal/workgroup"
)

const (
	// maxCallsPerUser keeps one user from multiplying the relay's limits per participant. A further call
	// replaces the user's oldest one.
	maxCallsPerUser = 4
	// sweepInterval is how long a device can still use the relay after it has left its call.
	sweepInterval = 5 * time.Second
	// maxSweepQueries limits a sweep's concurrent queries. On a follower, each one waits for the leader.
	maxSweepQueries = 4
)

// A participant is a device that has joined a call.
type participant struct {
	Caller             entity.Caller
	Conversation, Call uint64
	ID                 uint32
}

// callName is unique across tenants.
func (p participant) callName() string {
	return fmt.Sprintf("%d/%d/%d", p.Caller.Tenant, p.Conversation, p.Call)
}

func (p participant) equal(q participant) bool { return p.ID == q.ID && p.callName() == q.callName() }

// admitRequest asks a node for credentials for its relay.
type admitRequest struct {
	Instance    string // see Service.instance
	Host        string // the host name of the client's request
	Participant participant
}

// admit runs on the node of the call's relay. Credentials name one participant, so that a removed member loses the
// relay while the call continues.
func (s *Service) admit(req admitRequest) ([]*pb.IceServer, error) {
	if req.Instance != s.instance {
		return nil, errRelayUnavailable
	}
	p := req.Participant
	s.mu.Lock()
	defer s.mu.Unlock()
	all := append(slices.DeleteFunc(s.admitted[p.Caller.Ref()], p.equal), p)
	if len(all) > maxCallsPerUser {
		s.relay.Revoke(s.idOf(all[0]))
		all = all[1:]
	}
	s.admitted[p.Caller.Ref()] = all
	return s.issue(limiter.PartyOf(p.Caller), p.callName(), s.idOf(p), req.Host, credentialTTL), nil
}

// Run calls Sweep periodically until ctx is done. It polls because CallChanged signals can be lost.
func (s *Service) Run(ctx context.Context) {
	workgroup.Every(ctx.Done(), sweepInterval, func() { s.Sweep(ctx) })
}

// Sweep revokes the relay access of every participant that is no longer in its call.
func (s *Service) Sweep(ctx context.Context) {
	s.mu.Lock()
	all := slices.Concat(slices.Collect(maps.Values(s.admitted))...)
	s.mu.Unlock()
	var queries errgroup.Group
	queries.SetLimit(maxSweepQueries)
	for _, p := range all {
		queries.Go(func() error {
			if ctx.Err() == nil && s.hasLeft(ctx, p) {
				s.revoke(p)
			}
			return nil
		})
	}
	_ = queries.Wait() // The functions return no errors.
}

// hasLeft returns false after a temporary error, so that media keeps flowing during a leader election.
func (s *Service) hasLeft(ctx context.Context, p participant) bool {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	reply, err := invoke.Call[*pb.GetCallResponse](ctx, s.Node, s.Registry, p.Caller, &pb.GetCallRequest{ConversationId: p.Conversation})
	if err != nil {
		refused, ok := errors.AsType[*entity.Error](err)
		return ok && !refused.Code.Temporary()
	}
	return reply.Call.GetCallId() != p.Call ||
		!slices.ContainsFunc(reply.Call.GetParticipants(), func(q *pb.CallParticipant) bool { return q.ParticipantId == p.ID })
}

func (s *Service) revoke(p participant) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.relay.Revoke(s.idOf(p))
	user := p.Caller.Ref()
	s.admitted[user] = slices.DeleteFunc(s.admitted[user], p.equal)
	if len(s.admitted[user]) == 0 {
		delete(s.admitted, user)
	}
}

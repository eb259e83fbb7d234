package session

import (
	"errors"

	"github.com/centrifugal/protocol"

	"kith.example/actors/entity"
)

// While the replica set of a log is unavailable, the log's channel is suspended. It keeps its position, and the
// session retries it periodically, without delaying the other channels.

// suspensions holds the state of a session that has had a suspended channel.
type suspensions struct {
	retryAt int64                 // in Unix milliseconds, or 0 if no channel is suspended
	epochs  map[entity.Ref]string // of the client's positions that have not been checked yet
}

// assumePosition accepts a connecting client's position in an unavailable log. Without it, the session would start
// the channel at the next event, which the client may have received from another server. The channel sends nothing
// until checkAssumedPosition has run. The caller holds mu.
func (s *Session) assumePosition(ref entity.Ref, request *protocol.SubscribeRequest) *protocol.SubscribeResult {
	c := s.find(ref)
	if c == nil {
		c = s.request(ref)
	}
	c.pos = request.Offset
	c.head = max(c.head, c.pos)
	c.stage = stageKnown
	c.needsRecheck = true
	s.suspend(c)
	s.suspensions.epochs[ref] = request.Epoch
	return &protocol.SubscribeResult{Recoverable: true, Positioned: true, Epoch: request.Epoch, Offset: c.pos, Recovered: true, WasRecovering: true}
}

// checkAssumedPosition reports whether a channel can continue in the log that p describes. The caller holds mu.
func (s *Session) checkAssumedPosition(c *channel, p entity.Position) bool {
	if s.suspensions == nil {
		return true
	}
	epoch, assumed := s.suspensions.epochs[p.Ref]
	delete(s.suspensions.epochs, p.Ref)
	return !assumed || c.stage != stageKnown || p.RoomAccess == nil && s.canRecover(p, epoch, c.pos)
}

// isUnavailable reports whether a read failed because the log's replica set is down.
func isUnavailable(err *entity.Error) bool {
	return err != nil && errors.Is(err, entity.ErrClusterUnreachable)
}

// suspend stops the reads for a channel until the next retry. The caller holds mu.
func (s *Session) suspend(c *channel) {
	if s.suspensions == nil {
		s.suspensions = &suspensions{epochs: map[entity.Ref]string{}}
	}
	c.suspended = true
	if s.suspensions.retryAt == 0 {
		s.suspensions.retryAt = s.hub.Now().Add(retryAfter).UnixMilli()
		s.schedule()
	}
}

// retrySuspendedAt returns the deadline for retrySuspended, or 0. The caller holds mu.
func (s *Session) retrySuspendedAt() int64 {
	if s.suspensions == nil {
		return 0
	}
	return s.suspensions.retryAt
}

// retrySuspended allows reads for all channels again. The caller holds mu.
func (s *Session) retrySuspended() {
	for i := range s.channels {
		s.channels[i].suspended = false
	}
	s.suspensions.retryAt = 0
	s.behind = true
}

package session

import (
	"slices"

	"kith/actors/entity"
	"kith/gateway/wire"
)

// Most channels of a client are compact: all of their events were sent to the client, and
// their state is certain. A session stores only 8 bytes for each, so that an idle client
// with 200 conversations needs little memory.

// compactChannel is an up-to-date channel packed into 8 bytes: the log id, then the low bits of the
// position. These bits suffice to recognize the next event: the session receives every event that
// its user may see, so a larger gap contains only hidden events.
type compactChannel uint64

const (
	// compactKindBits is the number of bits for the kind of a log. Channels of kinds with a
	// larger number are never compact.
	compactKindBits = 3
	idBits          = compactKindBits + entity.NumberBits
	positionBits    = 64 - idBits
	positionMask    = 1<<positionBits - 1
)

func newCompactChannel(id logID, pos uint64) compactChannel {
	return compactChannel(uint64(id)<<positionBits | pos&positionMask)
}

func (cc compactChannel) id() logID { return logID(cc >> positionBits) }

// fitsCompact reports whether a channel can be compact.
func (id logID) fitsCompact() bool { return id>>idBits == 0 }

// nearestPosition returns the position nearest to seq that has the given lowest bits.
func nearestPosition(bits, seq uint64) uint64 {
	return seq + uint64(int64((bits-seq)<<idBits)>>idBits)
}

// truncated reports whether the channel only has the lowest bits of its position, because it
// was compact.
func (c *channel) truncated() bool { return c.stage == stageKnown && c.pos >= noPosition&^positionMask }

// restorePosition completes a truncated position. seq is a position near it that the log has reached.
func (c *channel) restorePosition(seq uint64) {
	if c.truncated() {
		c.pos = nearestPosition(c.pos, seq)
		c.head = max(c.head, c.pos)
	}
}

// restorePositionBefore completes a truncated position with an event that is being published. That is always
// after it, and far after it if the user's side of the conversation was closed meanwhile.
func (c *channel) restorePositionBefore(seq uint64) {
	if c.truncated() {
		c.restorePosition(seq - 1 - (seq-1-c.pos)&positionMask)
	}
}

// compactIndex returns the index of a log in s.compact, or -1. The caller holds mu.
func (s *Session) compactIndex(ref entity.Ref) int {
	id := idOf(ref)
	for i := len(s.compact) - 1; i >= 0; i-- { // The most active ones are at the end.
		if s.compact[i].id() == id {
			return i
		}
	}
	return -1
}

// deliverCompact queues an event of a compact channel, and moves the channel to the end of s.compact.
// It returns false if the event is not the next one or ends the channel, or if there is
// no room. The caller holds mu.
func (s *Session) deliverCompact(i int, e *entity.Event, f *wire.Frame) bool {
	if s.state != connected || s.compact[i] != newCompactChannel(idOf(e.Ref), e.Seq-1) || e.IsLastFor(s.caller.Number) {
		return false
	}
	frame := f.For(s.dialect)
	if !s.out.acceptsEvent(len(frame)) {
		return false
	}
	s.out.append(frame, 1)
	copy(s.compact[i:], s.compact[i+1:])
	s.compact[len(s.compact)-1] = newCompactChannel(idOf(e.Ref), e.Seq)
	return true
}

// expandChannel turns a compact channel into an ordinary one. Its position is truncated. The caller
// holds mu.
func (s *Session) expandChannel(i int) *channel {
	cc := s.compact[i]
	s.compact = slices.Delete(s.compact, i, i+1)
	c := s.add(cc.id().of(s.caller.Tenant), noPosition&^positionMask|uint64(cc)&positionMask)
	c.stage, c.head = stageKnown, 0
	return c
}

// tryCompact turns a channel into a compact one if possible: nothing is missing or uncertain, and
// everything up to its position has been published. revision is that of the commit with the
// event at this position. The caller holds mu. c is invalid afterwards.
func (s *Session) tryCompact(c *channel, revision uint64) {
	if c.id == 0 || !c.id.fitsCompact() || c.stage != stageKnown || c.watched || c.ending || c.needsRecheck || c.lags() || revision > s.hub.backend.Published() {
		return
	}
	i, _ := s.search(c.id)
	s.compact = append(s.compact, newCompactChannel(c.id, c.pos))
	if s.channels = slices.Delete(s.channels, i, i+1); len(s.channels) == 0 {
		s.channels = nil
	}
}

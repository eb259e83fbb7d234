package session

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/gateway/wire"
)

// Most channels are up to date and need no recheck. A session packs each such channel into 8 bytes, so
// that an idle client with 200 conversations uses little memory. Storing nothing for an idle channel would not
// work: clients ignore events on channels that were not announced to them, and recover only those whose position they know.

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

// fitsCompact reports whether id fits in a compactChannel.
func (id logID) fitsCompact() bool { return id>>idBits == 0 }

// nearestPosition returns the position nearest to seq that has the given lowest bits.
func nearestPosition(bits, seq uint64) uint64 {
	return seq + uint64(int64((bits-seq)<<idBits)>>idBits)
}

// truncated reports whether c.pos holds only the low bits of the position, as it does after expandChannel.
func (c *channel) truncated() bool { return c.stage == stageKnown && c.pos >= noPosition&^positionMask }

// restorePosition reconstructs a truncated position from seq, a nearby position in the same log.
func (c *channel) restorePosition(seq uint64) {
	if c.truncated() {
		c.pos = nearestPosition(c.pos, seq)
		c.head = max(c.head, c.pos)
	}
}

// restorePositionBefore reconstructs a truncated position as the closest match before seq, the seq of a
// live event. The gap may be large if the conversation was closed for this user in the meantime.
func (c *channel) restorePositionBefore(seq uint64) {
	if c.truncated() {
		c.restorePosition(seq - 1 - (seq-1-c.pos)&positionMask)
	}
}

// compactIndex returns the index of a log in s.compact, or -1. The caller holds mu.
func (s *Session) compactIndex(ref entity.Ref) int {
	id := idOf(ref)
	for i := len(s.compact) - 1; i >= 0; i-- { // The most recently active channels are last.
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

// expandChannel converts s.compact[i] to a full channel with a truncated position. The caller holds mu.
func (s *Session) expandChannel(i int) *channel {
	cc := s.compact[i]
	s.compact = slices.Delete(s.compact, i, i+1)
	c := s.add(cc.id().of(s.caller.Tenant), noPosition&^positionMask|uint64(cc)&positionMask)
	c.stage = stageKnown
	c.head = 0
	return c
}

// tryCompact converts c to compact form if it is up to date, needs no recheck, and all events up to its
// position have been published. revision identifies the commit of the event at c.pos. It invalidates c.
// The caller holds mu.
func (s *Session) tryCompact(c *channel, revision uint64) {
	if c.id == 0 ||
		!c.id.fitsCompact() ||
		c.stage != stageKnown ||
		c.watched ||
		c.ending ||
		c.needsRecheck ||
		c.lags() ||
		revision != 0 && revision > s.deliveredRevision(c.id.of(s.caller.Tenant)) {
		return
	}
	i, _ := s.search(c.id)
	s.compact = append(s.compact, newCompactChannel(c.id, c.pos))
	s.channels = slices.Delete(s.channels, i, i+1)
	if len(s.channels) == 0 {
		s.channels = nil
	}
}

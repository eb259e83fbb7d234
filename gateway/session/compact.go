package session

import (
	"slices"

	"kith/actors/entity"
	"kith/gateway/wire"
)

// Most channels of a client are quiet: all of their events were sent to the client, and
// their state is certain. A session stores only 8 bytes for each, so that an idle client
// with 200 conversations needs little memory.

// A quiet channel is stored as the id of its log, followed by as many of the lowest bits of
// its position as fit. They are enough to recognize the next event. The session receives
// every event that its user may see, so whatever these bits cannot count is hidden from them.
type quiet uint64

const (
	// quietKindBits is the number of bits for the kind of a log. Channels of kinds with a
	// larger number are never quiet.
	quietKindBits = 3
	idBits        = quietKindBits + entity.NumberBits
	placeBits     = 64 - idBits
	placeMask     = 1<<placeBits - 1
)

func quietOf(id logID, pos uint64) quiet { return quiet(uint64(id)<<placeBits | pos&placeMask) }

func (q quiet) id() logID { return logID(q >> placeBits) }

// fitsQuiet reports whether a channel can be quiet.
func (id logID) fitsQuiet() bool { return id>>idBits == 0 }

// near returns the position nearest to seq that has the given lowest bits.
func near(bits, seq uint64) uint64 {
	return seq + uint64(int64((bits-seq)<<idBits)>>idBits)
}

// vague reports whether the channel only has the lowest bits of its position, because it
// was quiet.
func (c *channel) vague() bool { return c.stage == known && c.pos >= unplaced&^placeMask }

// locate completes a vague position. seq is a position near it that the log has reached.
func (c *channel) locate(seq uint64) {
	if c.vague() {
		c.pos = near(c.pos, seq)
		c.head = max(c.head, c.pos)
	}
}

// locateBefore completes a vague position with an event that is being published. That is always
// after it, and far after it if the user's side of the conversation was closed meanwhile.
func (c *channel) locateBefore(seq uint64) {
	if c.vague() {
		c.locate(seq - 1 - (seq-1-c.pos)&placeMask)
	}
}

// quietAt returns the index of a log in s.quiet, or -1. The caller holds mu.
func (s *Session) quietAt(ref entity.Ref) int {
	id := idOf(ref)
	for i := len(s.quiet) - 1; i >= 0; i-- { // The most active ones are at the end.
		if s.quiet[i].id() == id {
			return i
		}
	}
	return -1
}

// pass queues an event of a quiet channel, and moves the channel to the end of s.quiet.
// It returns false if the event is not the next one or ends the channel, or if there is
// no room. The caller holds mu.
func (s *Session) pass(i int, e *entity.Event, f *wire.Frame) bool {
	if s.state != connected || s.quiet[i] != quietOf(idOf(e.Ref), e.Seq-1) || e.IsLastFor(s.caller.Number) {
		return false
	}
	frame := f.For(s.dialect)
	if !s.out.takesEvent(len(frame)) {
		return false
	}
	s.out.append(frame, 1)
	copy(s.quiet[i:], s.quiet[i+1:])
	s.quiet[len(s.quiet)-1] = quietOf(idOf(e.Ref), e.Seq)
	return true
}

// wake turns a quiet channel into an ordinary one. Its position is vague. The caller
// holds mu.
func (s *Session) wake(i int) *channel {
	q := s.quiet[i]
	s.quiet = slices.Delete(s.quiet, i, i+1)
	c := s.add(q.id().of(s.caller.Tenant), unplaced&^placeMask|uint64(q)&placeMask)
	c.stage, c.head = known, 0
	return c
}

// hush turns a channel into a quiet one if possible: nothing is missing or uncertain, and
// everything up to its position has been published. stamp is that of the commit with the
// event at this position. The caller holds mu. c is invalid afterwards.
func (s *Session) hush(c *channel, stamp uint64) {
	if c.id == 0 || !c.id.fitsQuiet() || c.stage != known || c.watched || c.ending || c.doubted || c.lags() || stamp > s.hub.backend.Published() {
		return
	}
	i, _ := s.search(c.id)
	s.quiet = append(s.quiet, quietOf(c.id, c.pos))
	if s.channels = slices.Delete(s.channels, i, i+1); len(s.channels) == 0 {
		s.channels = nil
	}
}

package oracle

import (
	"fmt"
	"iter"
	"math/bits"
)

// Counts holds the message totals and violations found by a Checker.
type Counts struct {
	Sent      uint64 // messages written to a socket
	Acked     uint64 // messages acknowledged as durable
	Delivered uint64 // first deliveries, to all members except the sender
	// Lost counts missing deliveries of messages that the server acknowledged or delivered to another
	// member.
	Lost uint64
	// Duplicated counts repeated deliveries and acks, and deliveries of messages that were never sent.
	Duplicated uint64
	// Reordered counts deliveries out of order: after a later message, with different
	// seqs for different members, or after a gap in the seqs.
	Reordered uint64
	// Unknown counts messages that were neither acknowledged nor delivered. The server
	// may or may not have them.
	Unknown uint64
}

// Plus returns the field-wise sum of c and d.
func (c Counts) Plus(d Counts) Counts {
	return Counts{
		c.Sent + d.Sent, c.Acked + d.Acked, c.Delivered + d.Delivered,
		c.Lost + d.Lost, c.Duplicated + d.Duplicated, c.Reordered + d.Reordered, c.Unknown + d.Unknown,
	}
}

// Err returns an error if messages were lost, duplicated or reordered.
func (c Counts) Err() error {
	if c.Lost == 0 && c.Duplicated == 0 && c.Reordered == 0 {
		return nil
	}
	return fmt.Errorf("delivery check failed for %d messages: %d deliveries lost, %d duplicated or never sent, %d out of order",
		c.Sent, c.Lost, c.Duplicated, c.Reordered)
}

// Checker verifies the messages of one conversation. Members are numbered from 0, senders first.
type Checker struct {
	// Free is called when a sender may send another message: the previous one was
	// acknowledged, and every other member has received it.
	Free func(sender int)

	signer      *Signer
	number      int
	hearOwn     bool // senders also receive their own messages
	noSeqs      bool // the server does not number the messages
	senders     []sender
	members     []member
	counts      Counts
	outstanding int64 // acks and deliveries still expected

	edits  map[uint64]*pendingEdit // by the seq of the message
	edited int                     // number of edits sent

	low, high uint64 // range of the seqs that were received
	faults    []string
	finished  bool
}

// A sender tracks one member's outgoing messages, which are numbered from 0.
type sender struct {
	sent    uint64
	flights []pendingMessage // ring buffer indexed by message number; length is a power of two
}

// pendingMessage is a message that is not yet acknowledged, or not yet delivered to all other
// members.
type pendingMessage struct {
	n     uint64
	at    int64  // when it was sent, in the caller's unit
	seq   uint64 // as first reported by the server; 0 until then
	waits int    // other members who have not received it yet
	acked bool
	under bool // in flight
}

// A member receives the messages of the conversation.
type member struct {
	seq     uint64   // highest seq received; 0 if none
	holes   uint64   // number of skipped seqs
	next    []uint64 // by sender: the number of the next expected message
	missing map[message]struct{}
}

// A message identifies a message by its sender and number.
type message struct {
	sender int
	n      uint64
}

// Config describes a conversation.
type Config struct {
	Number   int // index of the conversation within the run
	Members  int
	Senders  int
	InFlight int  // maximum in-flight messages per sender
	HearOwn  bool // senders also receive their own messages
	Backend  bool // adds a sender who is not a member; see Checker.Backend
}

// NewChecker returns a Checker for an empty conversation.
func NewChecker(signer *Signer, r Config) *Checker {
	if r.Backend {
		r.Senders = r.Members + 1
	}
	a := &Checker{
		signer: signer, number: r.Number, hearOwn: r.HearOwn,
		senders: make([]sender, r.Senders), members: make([]member, r.Members), Free: func(int) {},
	}
	for i := range a.senders {
		// A lost message never frees its slot. The spare slots let the sender continue for a while.
		a.senders[i].flights = make([]pendingMessage, 1<<bits.Len(uint(2*r.InFlight)))
	}
	for i := range a.members {
		a.members[i].next = make([]uint64, r.Senders)
	}
	return a
}

// WithoutSeqs restricts the checks to per-sender order, for servers that do not assign sequence numbers.
// The caller must then pass a constant seq. hearOwn overrides Config.HearOwn. Call it before the first
// message.
func (c *Checker) WithoutSeqs(hearOwn bool) { c.noSeqs, c.hearOwn = true, hearOwn }

// Backend returns the number of the sender that Config.Backend adds.
func (c *Checker) Backend() int { return len(c.members) }

// IsFromBackend reports whether the backend sent text, which Delivered has accepted.
func (c *Checker) IsFromBackend(text []byte) bool {
	return int(hex(text[conversationDigits:][:senderDigits])) == c.Backend()
}

// CanSend reports whether the sender's window has a free slot. It is false while an undelivered message
// occupies the next slot.
func (c *Checker) CanSend(sender int) bool {
	s := &c.senders[sender]
	return !s.flights[s.sent&uint64(len(s.flights)-1)].under
}

// maxFlights limits a sender's window to 2.5 MiB.
const maxFlights = 1 << 16

// GrowWindow is like CanSend, but doubles a full window. Open-loop senders use it because they do not wait
// for deliveries.
func (c *Checker) GrowWindow(sender int) bool {
	s := &c.senders[sender]
	if !c.CanSend(sender) && len(s.flights) < maxFlights {
		more := make([]pendingMessage, 2*len(s.flights))
		for _, f := range s.flights {
			if f.under {
				more[f.n&uint64(len(more)-1)] = f
			}
		}
		s.flights = more
	}
	return c.CanSend(sender)
}

// Send records the sender's next message, signs text in place, and returns the message number.
func (c *Checker) Send(sender int, text []byte, now int64) (n uint64) {
	s := &c.senders[sender]
	n = s.sent
	s.sent++
	c.signer.Write(text, c.number, sender, n)
	isMember := sender != c.Backend()
	others := len(c.members)
	if isMember {
		others--
	}
	s.flights[n&uint64(len(s.flights)-1)] = pendingMessage{n: n, at: now, waits: others, under: true}
	c.counts.Sent++
	c.outstanding += int64(1 + others) // One ack, plus one delivery per other member.
	if c.hearOwn && isMember {
		c.outstanding++
	}
	return n
}

// Withdraw undoes Send for a message that the server has rejected. It returns false unless that is the
// sender's last message, and nobody has seen it.
func (c *Checker) Withdraw(sender int, n uint64) bool {
	f := c.flight(sender, n)
	if f == nil || f.exists() || n+1 != c.senders[sender].sent {
		return false
	}
	f.under = false
	c.senders[sender].sent--
	c.counts.Sent--
	c.outstanding -= int64(len(c.members))
	if c.hearOwn {
		c.outstanding--
	}
	return true
}

// Unacked yields the numbers of the sender's unacknowledged messages in order. It writes each message into
// text before yielding its number.
func (c *Checker) Unacked(sender int, text []byte) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		s := &c.senders[sender]
		for n := s.sent - min(s.sent, uint64(len(s.flights))); n < s.sent; n++ {
			if f := c.flight(sender, n); f == nil || f.acked {
				continue
			}
			c.signer.Write(text, c.number, sender, n)
			if !yield(n) {
				return
			}
		}
	}
}

// flight returns the sender's nth message if it is in flight, or nil.
func (c *Checker) flight(sender int, n uint64) *pendingMessage {
	s := &c.senders[sender]
	if f := &s.flights[n&uint64(len(s.flights)-1)]; f.under && f.n == n {
		return f
	}
	return nil
}

// Acked records the acknowledgement of the nth message of a sender. It returns when the
// message was sent. ok is false if there was nothing to acknowledge.
func (c *Checker) Acked(sender int, n, seq uint64) (at int64, ok bool) {
	var f *pendingMessage
	if sender < len(c.senders) {
		f = c.flight(sender, n)
	}
	if f == nil || f.acked {
		c.counts.Duplicated++
		c.fault("sender %d received an ack for message %d, which was never sent or already acknowledged", sender, n)
		return 0, false
	}
	f.acked = true
	at = f.at
	c.counts.Acked++
	c.outstanding--
	c.checkSeq(f, seq, sender)
	c.settle(sender, f)
	return at, true
}

// Delivered records that a member has received a message with a seq. It returns when
// the message was sent. ok is false if the delivery does not count: the member's own
// message, or a duplicate.
func (c *Checker) Delivered(to int, seq uint64, text []byte) (at int64, ok bool) {
	conversation, from, n, sealed := c.signer.Verify(text)
	if !sealed || conversation != c.number || from >= len(c.senders) || n >= c.senders[from].sent {
		c.counts.Duplicated++
		c.fault("member %d received a message at seq %d that was never sent: %.80q", to, seq, text)
		return 0, false
	}
	m := &c.members[to]
	c.span(seq)
	fresh, late := m.take(from, n)
	if !fresh {
		c.counts.Duplicated++
		c.fault("member %d received message %d of sender %d again, at seq %d", to, n, from, seq)
		return 0, false
	}
	if early := !c.noSeqs && m.advance(seq); late || early {
		c.counts.Reordered++
		c.fault("member %d received message %d of sender %d, at seq %d, after a later one", to, n, from, seq)
	}
	c.outstanding--
	f := c.flight(from, n)
	if f != nil {
		c.checkSeq(f, seq, from)
	}
	if to == from {
		return 0, false
	}
	c.counts.Delivered++
	at = f.at // f is not nil, because this member had not received the message.
	f.waits--
	c.settle(from, f)
	return at, true
}

// Passed records an event that is not a message.
func (c *Checker) Passed(to int, seq uint64) {
	if c.members[to].advance(seq) {
		c.counts.Reordered++
		c.fault("member %d received an event at seq %d after a later one", to, seq)
	}
}

// span extends the range of received seqs.
func (c *Checker) span(seq uint64) {
	if c.low == 0 || seq < c.low {
		c.low = seq
	}
	c.high = max(c.high, seq)
}

// take records a received message. fresh is true for its first delivery, late if a
// later message of the same sender came before it.
func (m *member) take(sender int, n uint64) (fresh, late bool) {
	next := &m.next[sender]
	if n >= *next {
		for ; *next < n; *next++ {
			if m.missing == nil {
				m.missing = map[message]struct{}{}
			}
			m.missing[message{sender, *next}] = struct{}{}
		}
		*next++
		return true, false
	}
	_, late = m.missing[message{sender, n}]
	delete(m.missing, message{sender, n})
	return late, late
}

// advance moves the member's position to seq. early is true if seq is not beyond the current position.
func (m *member) advance(seq uint64) (early bool) {
	if seq <= m.seq {
		m.holes -= min(m.holes, 1)
		return true
	}
	if m.seq != 0 {
		m.holes += seq - m.seq - 1
	}
	m.seq = seq
	return false
}

// checkSeq verifies that the ack and all deliveries of a message carry the same seq.
func (c *Checker) checkSeq(f *pendingMessage, seq uint64, sender int) {
	if f.seq == 0 {
		f.seq = seq
	}
	if f.seq != seq || seq == 0 {
		c.counts.Reordered++
		c.fault("message %d of sender %d has two seqs, %d and %d", f.n, sender, f.seq, seq)
	}
}

// settle frees a message's slot once it is acknowledged and fully delivered.
func (c *Checker) settle(sender int, f *pendingMessage) {
	if f.acked && f.waits == 0 {
		f.under = false
		c.Free(sender)
	}
}

// Outstanding returns the number of acks and deliveries still expected.
func (c *Checker) Outstanding() int64 { return c.outstanding }

// Span returns the lowest and the highest seq that was received, or 0, 0 if there is
// none.
func (c *Checker) Span() (low, high uint64) { return c.low, c.high }

// Counts returns the counts so far. Lost and Unknown are set by Finish.
func (c *Checker) Counts() Counts { return c.counts }

// Faults describes the first few violations.
func (c *Checker) Faults() []string { return c.faults }

// maxFaults limits the violations described per conversation. A few are enough to diagnose a failure.
const maxFaults = 3

func (c *Checker) fault(format string, args ...any) {
	if len(c.faults) < maxFaults {
		c.faults = append(c.faults, fmt.Sprintf("conversation %d: ", c.number)+fmt.Sprintf(format, args...))
	}
}

// Finish counts outstanding messages as lost or unknown and returns the final totals. It is idempotent.
func (c *Checker) Finish() Counts {
	if c.finished {
		return c.counts
	}
	c.finished = true
	c.finishEdits()
	for i := range c.senders {
		for _, f := range c.senders[i].flights {
			if f.under && !f.exists() {
				c.counts.Unknown++
			}
		}
	}
	for to := range c.members {
		m := &c.members[to]
		lost := c.lost(to, m)
		c.counts.Lost += lost
		if explained := lost + c.counts.Unknown + uint64(len(c.edits)); m.holes > explained {
			c.counts.Reordered += m.holes - explained
			c.fault("member %d did not receive %d seqs, of which only %d are explained by missing messages", to, m.holes, explained)
		}
	}
	return c.counts
}

// exists reports whether the server is known to have the message.
func (m *pendingMessage) exists() bool { return m.acked || m.seq != 0 }

// lost counts the messages that a member should have received but did not.
func (c *Checker) lost(to int, m *member) (lost uint64) {
	check := func(from int, n uint64) {
		if from == to && !c.hearOwn {
			return
		}
		if f := c.flight(from, n); f == nil || f.exists() {
			lost++
			c.fault("member %d never received message %d of sender %d", to, n, from)
		}
	}
	for x := range m.missing {
		check(x.sender, x.n)
	}
	for from := range c.senders {
		for n := m.next[from]; n < c.senders[from].sent; n++ {
			check(from, n)
		}
	}
	return lost
}

package oracle

import (
	"fmt"
	"iter"
	"math/bits"
)

// Counts is the result of a run.
type Counts struct {
	Sent      uint64 // messages written to a socket
	Acked     uint64 // of these, the server has acknowledged as durable
	Delivered uint64 // first deliveries, to all members except the sender
	// Lost counts missing deliveries of messages that the server has: it acknowledged
	// them, or delivered them to somebody.
	Lost uint64
	// Duplicated counts deliveries that are not the first one of a sent message:
	// repetitions, and texts that nobody sent.
	Duplicated uint64
	// Reordered counts deliveries out of order: after a later message, with different
	// seqs for different members, or after a gap in the seqs.
	Reordered uint64
	// Unknown counts messages that were neither acknowledged nor delivered. The server
	// may or may not have them.
	Unknown uint64
}

// Plus returns the sum.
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
	return fmt.Errorf("the server did not deliver correctly: of %d messages, %d deliveries were lost, %d were duplicated or invented, %d were out of order",
		c.Sent, c.Lost, c.Duplicated, c.Reordered)
}

// An Account checks the messages of one conversation. Its members are numbered from 0;
// the first ones are the senders.
type Account struct {
	// Free is called when a sender may send another message: the previous one was
	// acknowledged, and every other member has received it.
	Free func(sender int)

	seal    *Seal
	number  int
	hearOwn bool // senders also receive their own messages
	noSeqs  bool // the server does not number the messages
	senders []sender
	members []member
	counts  Counts
	owed    int64 // acknowledgements and deliveries that are still missing

	low, high uint64 // range of the seqs that were received
	faults    []string
	finished  bool
}

// A sender numbers their messages from 0.
type sender struct {
	sent    uint64
	flights []flight // in progress; message n is at n modulo the length, which is a power of two
}

// A flight is a message in progress: not acknowledged yet, or not received by all other
// members.
type flight struct {
	n     uint64
	at    int64  // when it was sent, in the caller's unit
	seq   uint64 // as first reported by the server; 0 until then
	waits int    // other members who have not received it yet
	acked bool
	under bool // in progress
}

// A member receives the messages of the conversation.
type member struct {
	seq     uint64   // the highest one received; 0 if none
	holes   uint64   // lower seqs that were not received
	next    []uint64 // by sender: the number of the next expected message
	missing map[message]struct{}
}

// A message identifies a message by its sender and number.
type message struct {
	sender int
	n      uint64
}

// Rules describes a conversation.
type Rules struct {
	Number   int // in this run
	Members  int
	Senders  int
	InFlight int  // most messages in flight of each sender
	HearOwn  bool // senders also receive their own messages
}

// NewAccount returns the account of a conversation without messages.
func NewAccount(seal *Seal, r Rules) *Account {
	a := &Account{
		seal: seal, number: r.Number, hearOwn: r.HearOwn,
		senders: make([]sender, r.Senders), members: make([]member, r.Members), Free: func(int) {},
	}
	for i := range a.senders {
		// A message that never arrives keeps its place. The additional places let its
		// sender send some more messages before it has to stop.
		a.senders[i].flights = make([]flight, 1<<bits.Len(uint(2*r.InFlight)))
	}
	for i := range a.members {
		a.members[i].next = make([]uint64, r.Senders)
	}
	return a
}

// WithoutSeqs is for a server that does not number the messages of a conversation: all have the same seq, and only the order of each
// sender is checked. It also replaces Rules.HearOwn. Call it before the first message.
func (a *Account) WithoutSeqs(hearOwn bool) { a.noSeqs, a.hearOwn = true, hearOwn }

// CanSend reports whether a sender has a free place for another message. It has one
// unless an old message is still missing.
func (a *Account) CanSend(sender int) bool {
	s := &a.senders[sender]
	return !s.flights[s.sent&uint64(len(s.flights)-1)].under
}

// maxFlights bounds the places of one sender. 65,536 take 2.5 MiB.
const maxFlights = 1 << 16

// MakeRoom is CanSend for a sender who does not wait for deliveries: it adds places if there is no free one.
func (a *Account) MakeRoom(sender int) bool {
	s := &a.senders[sender]
	if !a.CanSend(sender) && len(s.flights) < maxFlights {
		more := make([]flight, 2*len(s.flights))
		for _, f := range s.flights {
			if f.under {
				more[f.n&uint64(len(more)-1)] = f
			}
		}
		s.flights = more
	}
	return a.CanSend(sender)
}

// Send turns text into the sender's next message and returns its number.
func (a *Account) Send(sender int, text []byte, now int64) (n uint64) {
	s := &a.senders[sender]
	n = s.sent
	s.sent++
	a.seal.Write(text, a.number, sender, n)
	s.flights[n&uint64(len(s.flights)-1)] = flight{n: n, at: now, waits: len(a.members) - 1, under: true}
	a.counts.Sent++
	a.owed += int64(len(a.members)) // The acknowledgement, and the deliveries to all others.
	if a.hearOwn {
		a.owed++
	}
	return n
}

// Unacked yields the numbers of a sender's messages that are not acknowledged, in order. Each time, text is that message.
func (a *Account) Unacked(sender int, text []byte) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		s := &a.senders[sender]
		for n := s.sent - min(s.sent, uint64(len(s.flights))); n < s.sent; n++ {
			if f := a.flight(sender, n); f == nil || f.acked {
				continue
			}
			if a.seal.Write(text, a.number, sender, n); !yield(n) {
				return
			}
		}
	}
}

// flight returns a message that is in progress, or nil.
func (a *Account) flight(sender int, n uint64) *flight {
	s := &a.senders[sender]
	if f := &s.flights[n&uint64(len(s.flights)-1)]; f.under && f.n == n {
		return f
	}
	return nil
}

// Acked records the acknowledgement of the nth message of a sender. It returns when the
// message was sent. ok is false if there was nothing to acknowledge.
func (a *Account) Acked(sender int, n, seq uint64) (at int64, ok bool) {
	var f *flight
	if sender < len(a.senders) {
		f = a.flight(sender, n)
	}
	if f == nil || f.acked {
		a.counts.Duplicated++
		a.fault("sender %d received an acknowledgement for message %d, which was not sent or was acknowledged before", sender, n)
		return 0, false
	}
	f.acked = true
	at = f.at
	a.counts.Acked++
	a.owed--
	a.numbered(f, seq, sender)
	a.settle(sender, f)
	return at, true
}

// Delivered records that a member has received a message with a seq. It returns when
// the message was sent. ok is false if the delivery does not count: the member's own
// message, or a duplicate.
func (a *Account) Delivered(to int, seq uint64, text []byte) (at int64, ok bool) {
	conversation, from, n, sealed := a.seal.Open(text)
	if !sealed || conversation != a.number || from >= len(a.senders) || n >= a.senders[from].sent {
		a.counts.Duplicated++
		a.fault("member %d received at seq %d a message that nobody sent: %.80q", to, seq, text)
		return 0, false
	}
	m := &a.members[to]
	a.span(seq)
	fresh, late := m.take(from, n)
	if !fresh {
		a.counts.Duplicated++
		a.fault("member %d received message %d of sender %d again, at seq %d", to, n, from, seq)
		return 0, false
	}
	if early := !a.noSeqs && m.hear(seq); late || early {
		a.counts.Reordered++
		a.fault("member %d received message %d of sender %d, at seq %d, after a later one", to, n, from, seq)
	}
	a.owed--
	f := a.flight(from, n)
	if f != nil {
		a.numbered(f, seq, from)
	}
	if to == from {
		return 0, false
	}
	a.counts.Delivered++
	at = f.at // f is not nil, because this member had not received the message.
	f.waits--
	a.settle(from, f)
	return at, true
}

// Passed records an event that is not a message.
func (a *Account) Passed(to int, seq uint64) {
	if a.members[to].hear(seq) {
		a.counts.Reordered++
		a.fault("member %d received an event at seq %d after a later one", to, seq)
	}
}

// span extends the range of received seqs.
func (a *Account) span(seq uint64) {
	if a.low == 0 || seq < a.low {
		a.low = seq
	}
	a.high = max(a.high, seq)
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

// hear advances the member's position. early is true if the seq is not higher than the
// position.
func (m *member) hear(seq uint64) (early bool) {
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

// numbered checks that everybody gets the same seq for a message.
func (a *Account) numbered(f *flight, seq uint64, sender int) {
	if f.seq == 0 {
		f.seq = seq
	}
	if f.seq != seq || seq == 0 {
		a.counts.Reordered++
		a.fault("message %d of sender %d has two seqs, %d and %d", f.n, sender, f.seq, seq)
	}
}

// settle frees the place of a message that is acknowledged and delivered.
func (a *Account) settle(sender int, f *flight) {
	if f.acked && f.waits == 0 {
		f.under = false
		a.Free(sender)
	}
}

// Owed returns how many acknowledgements and deliveries are still missing.
func (a *Account) Owed() int64 { return a.owed }

// Span returns the lowest and the highest seq that was received, or 0, 0 if there is
// none.
func (a *Account) Span() (low, high uint64) { return a.low, a.high }

// Counts returns the counts so far. Lost and Unknown are set by Finish.
func (a *Account) Counts() Counts { return a.counts }

// Faults describes the first few faults.
func (a *Account) Faults() []string { return a.faults }

// maxFaults is how many faults of a conversation are described. 3: that is enough to
// understand a failure.
const maxFaults = 3

func (a *Account) fault(format string, args ...any) {
	if len(a.faults) < maxFaults {
		a.faults = append(a.faults, fmt.Sprintf("conversation %d: ", a.number)+fmt.Sprintf(format, args...))
	}
}

// Finish counts what is still missing. Call it after the last message.
func (a *Account) Finish() Counts {
	if a.finished {
		return a.counts
	}
	a.finished = true
	for i := range a.senders {
		for _, f := range a.senders[i].flights {
			if f.under && !f.exists() {
				a.counts.Unknown++
			}
		}
	}
	for to := range a.members {
		m := &a.members[to]
		lost := a.lost(to, m)
		a.counts.Lost += lost
		if explained := lost + a.counts.Unknown; m.holes > explained {
			a.counts.Reordered += m.holes - explained
			a.fault("member %d did not receive %d seqs, of which only %d are explained by missing messages", to, m.holes, explained)
		}
	}
	return a.counts
}

// exists reports whether the server is known to have the message.
func (f *flight) exists() bool { return f.acked || f.seq != 0 }

// lost counts the messages that a member should have received.
func (a *Account) lost(to int, m *member) (lost uint64) {
	check := func(from int, n uint64) {
		if from == to && !a.hearOwn {
			return
		}
		if f := a.flight(from, n); f == nil || f.exists() {
			lost++
			a.fault("member %d never received message %d of sender %d", to, n, from)
		}
	}
	for x := range m.missing {
		check(x.sender, x.n)
	}
	for from := range a.senders {
		for n := m.next[from]; n < a.senders[from].sent; n++ {
			check(from, n)
		}
	}
	return lost
}

package talk

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/HdrHistogram/hdrhistogram-go"

	"kith/loadtest/oracle"
)

// Times is the latency of messages in microseconds, measured from before a message is
// written, or in an open loop from when it was due, until its acknowledgement (Acked) or until a member receives it (Delivered).
type Times struct {
	Acked, Delivered *hdrhistogram.Histogram
	Lately           *hdrhistogram.Histogram // like Delivered, but only its reader resets it; nil in what Take returns
}

// NewTimes returns empty histograms.
func NewTimes() *Times { return &Times{NewHistogram(), NewHistogram(), NewHistogram()} }

// NewHistogram returns one for latencies from 1 µs to a minute, with a precision of 0.1 %.
func NewHistogram() *hdrhistogram.Histogram { return hdrhistogram.New(1, 60_000_000, 3) }

// Take returns a copy of the histograms and resets them.
func (t *Times) Take() *Times {
	u := &Times{Acked: t.Acked.Clone(), Delivered: t.Delivered.Clone()}
	t.Acked.Reset()
	t.Delivered.Reset()
	return u
}

// Record adds a latency in nanoseconds. More than a minute counts as a minute.
func Record(h *hdrhistogram.Histogram, nanos int64) {
	if h.RecordValue(nanos/1000) != nil {
		_ = h.RecordValue(h.HighestTrackableValue()) // The highest value always fits.
	}
}

// Rules describes the conversations of a load.
type Rules struct {
	Codec     Codec
	Run       string // eight characters, unique for each run
	TextBytes int
	InFlight  int
	Open      bool // messages come from Person.Due, and none follows by itself
	Senders   int  // the first people of each conversation send
	Seal      *oracle.Seal
	Times     *Times // nil if latency is not measured

	Now     func() int64     // in nanoseconds, from any starting point
	May     func() bool      // called before each message; if false, the message waits
	Through func()           // called for each message that is acknowledged and delivered to all
	Acked   func(sent int64) // called for each acknowledgement, with when the message was first sent; may be nil
}

// A Conversation is a group of people who receive each other's messages.
type Conversation struct {
	Account *oracle.Account
	People  []*Person

	rules   *Rules
	number  int    // in this run
	id      uint64 // at the server; 0 if not known yet
	channel string
	free    []*Person // people with free slots
	spare   []*Person
	out     []byte
}

// NewConversation returns the nth conversation of a run, with people of these names.
func NewConversation(r *Rules, n int, names []string) *Conversation {
	c, places := &Conversation{rules: r, number: n}, r.InFlight
	if r.Open {
		places = 1 // The account makes room as it is needed.
	}
	c.Account = oracle.NewAccount(r.Seal, oracle.Rules{
		Number: n, Members: len(names), Senders: r.Senders, InFlight: places, HearOwn: r.Codec.Echoes(),
	})
	for i, name := range names {
		c.People = append(c.People, &Person{Name: name, conversation: c, member: i})
	}
	c.Account.Free = func(sender int) {
		r.Through()
		if !r.Open {
			c.People[sender].Give(1)
		}
	}
	return c
}

// Is sets the conversation's id at the server.
func (c *Conversation) Is(id uint64) {
	c.id, c.channel = id, ChannelOf(id)
}

// ChannelOf returns the channel of a conversation.
func ChannelOf(id uint64) string { return "c:" + strconv.FormatUint(id, 10) }

// ID returns the conversation's id at the server.
func (c *Conversation) ID() uint64 { return c.id }

// Channel returns the conversation's channel.
func (c *Conversation) Channel() string { return c.channel }

// Senders returns the people who send.
func (c *Conversation) Senders() []*Person { return c.People[:c.rules.Senders] }

// Send sends messages for all free slots. All messages of one person leave in one
// write.
func (c *Conversation) Send() error {
	free := c.free
	c.free = c.spare[:0]
	for _, p := range free {
		p.waiting = false
		if err := p.use(); err != nil {
			return err
		}
	}
	c.spare = free
	return nil
}

// A Link is a connection that can be written to.
type Link interface {
	// Write must not keep b after it returns.
	Write(b []byte) error
}

// A Step is one command of a script, with an optional function for its reply. Without a frame it is left out.
type Step struct {
	Frame func(p *Person, id uint32) ([]byte, error)
	Reply func(p *Person, data []byte) error
	// Fine is the code of an error that counts as success. 0 stands for none.
	Fine uint32
	// Once leaves it out when the person connects again.
	Once bool
}

// A Person is a member of a conversation with one connection. They send a hello, then
// the commands of their script one after the other, and then messages.
type Person struct {
	Name   string
	Script []Step
	Link   Link

	conversation *Conversation
	member       int
	greeted      bool
	answered     int // commands of the script that were answered
	message      *Message
	foreign      *foreign // nil: they use the codec of the rules
	slots        int      // free ones
	waiting      bool     // in Conversation.free
	out          []byte   // output for the server
	now          int64
	due          []int64 // of an open loop: when each message that is not sent yet was due
	unacked      int     // of an open loop

	first     map[string]Position // where each channel began
	seq       uint64              // of the conversation's last event
	recovered bool

	// These are for memberships.go.
	host   *Person         // whose connection they use; nil if they have their own
	seats  []*Person       // all who use theirs, and they first; nil if nobody else does
	calls  map[uint32]call // by the id of the command
	called uint32
	away   bool   // they have left, and are not ready again
	since  int64  // when they last came back
	missed uint64 // the conversation's last seq at that time
}

// Codec returns the codec that the person uses.
func (p *Person) Codec() Codec {
	if p.foreign != nil {
		return p.foreign
	}
	return p.conversation.rules.Codec
}

// Conversation returns the person's conversation.
func (p *Person) Conversation() *Conversation { return p.conversation }

// Channel implements Hearer.
func (p *Person) Channel() string { return p.conversation.channel }

// Member returns the person's number in the conversation. Those below the number of
// senders send.
func (p *Person) Member() int { return p.member }

// Ready reports whether the person's script is done.
func (p *Person) Ready() bool {
	p = p.Host()
	return p.greeted && p.answered == len(p.Script)
}

// Begin starts the connection. Call Take afterwards for the output.
func (p *Person) Begin() error {
	p.out = append(p.out, p.Codec().Hello(p)...)
	if len(p.out) > 0 {
		return nil
	}
	p.greeted = true
	return p.step()
}

// Take returns the person's output. It is valid until the next call of any method.
func (p *Person) Take() []byte {
	b := p.out
	p.out = p.out[:0]
	return b
}

// step appends the next command of the script to the output.
func (p *Person) step() error {
	for ; p.answered < len(p.Script); p.answered++ {
		if b, err := p.Script[p.answered].Frame(p, uint32(p.answered+1)); err != nil || b != nil {
			p.out = append(p.out, b...)
			return err
		}
	}
	p.resume()
	return nil
}

// Give adds slots for messages. Conversation.Send uses them.
func (p *Person) Give(slots int) {
	p.slots += slots
	if !p.waiting {
		p.waiting = true
		p.conversation.free = append(p.conversation.free, p)
	}
}

// Rest removes all slots.
func (p *Person) Rest() { p.slots = 0 }

// use sends the messages that are due, and one for each free slot.
func (p *Person) use() error {
	c := p.conversation
	out, err := p.appendDue(c.out[:0])
	if err != nil {
		return err
	}
	for now := c.rules.Now(); p.slots > 0 && p.Ready() && c.Account.CanSend(p.member) && c.rules.May(); p.slots-- {
		frame, err := p.Next(now)
		if err != nil {
			return err
		}
		out = append(out, frame...)
	}
	c.out = out
	if len(out) == 0 {
		return nil
	}
	if err := p.Host().Link.Write(out); err != nil {
		return fmt.Errorf("%s: send: %w", p.Name, err)
	}
	return nil
}

// Next returns the frame of the person's next message. It is valid until the next call.
// The conversation's account must have a free place for the message.
func (p *Person) Next(now int64) ([]byte, error) {
	c := p.conversation
	if p.message == nil {
		var err error
		if p.message, err = p.Codec().Message(c.rules.Run, c.id, c.rules.TextBytes); err != nil {
			return nil, fmt.Errorf("%s: %w", p.Name, err)
		}
		if seats := p.Host().seats; seats != nil {
			p.message.others, p.message.seat = uint64(len(seats)-1), uint64(slices.Index(seats, p))
		}
	}
	n := c.Account.Send(p.member, p.message.Text, now)
	return p.message.Numbered(n), nil
}

// Read processes what the server has written to the person. It returns how many bytes
// of b were complete frames.
func (p *Person) Read(b []byte) (read int, err error) {
	p.now = p.conversation.rules.Now()
	for read < len(b) {
		n, err := p.Codec().Read(b[read:], p)
		if err != nil {
			return read, fmt.Errorf("%s: %w", p.Name, err)
		}
		if n == 0 {
			break
		}
		read += n
	}
	return read, nil
}

// Greeted implements Hearer.
func (p *Person) Greeted() error {
	p.greeted = true
	return p.step()
}

// Pinged implements Hearer.
func (p *Person) Pinged() { p.out = append(p.out, p.Codec().Pong()...) }

// Replied implements Hearer.
func (p *Person) Replied(id uint32, data []byte) error {
	if c, called := p.calls[id]; called {
		delete(p.calls, id)
		Record(c.times, p.now-c.due)
		return nil
	}
	if int(id) != p.answered+1 || p.answered == len(p.Script) {
		return fmt.Errorf("received a reply to command %d instead of %d", id, p.answered+1)
	}
	if reply := p.Script[p.answered].Reply; reply != nil {
		if err := reply(p, data); err != nil {
			return err
		}
	}
	p.answered++
	return p.step()
}

// Refused implements Hearer.
func (p *Person) Refused(id, code uint32, sentence []byte) error {
	if int(id) == p.answered+1 && p.answered < len(p.Script) && code != 0 && code == p.Script[p.answered].Fine {
		p.answered++
		return p.step()
	}
	return refused(id, code, sentence)
}

// Acked implements Hearer.
func (p *Person) Acked(id uint32, seq uint64) error {
	n, now := uint64(id)-FirstID, p.now
	if seats := uint64(len(p.seats)); seats > 0 {
		p, n = p.seats[n%seats], n/seats
	}
	at, ok := p.conversation.Account.Acked(p.member, n, seq)
	if t := p.conversation.rules.Times; ok && t != nil {
		Record(t.Acked, now-at)
	}
	if acked := p.conversation.rules.Acked; ok && acked != nil {
		acked(at)
	}
	if ok && p.conversation.rules.Open {
		p.unacked--
		p.Give(0)
	}
	return nil
}

// Heard implements Hearer.
func (p *Person) Heard(channel []byte, seq uint64, text []byte) error {
	if seat := p.seatOf(channel); seat != nil {
		seat.heard(seq, text, p.now)
	} else if at, known := p.first[string(channel)]; known { // The person's own log.
		at.Seq = seq
		p.first[at.Channel] = at
	}
	return nil
}

func (p *Person) heard(seq uint64, text []byte, now int64) {
	c := p.conversation
	if p.seq = seq; text == nil {
		c.Account.Passed(p.member, seq)
		return
	}
	at, ok := c.Account.Delivered(p.member, seq, text)
	if t := c.rules.Times; ok && t != nil && at >= p.since {
		Record(t.Delivered, now-at)
		Record(t.Lately, now-at)
	}
}

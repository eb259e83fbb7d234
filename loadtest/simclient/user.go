package simclient

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/HdrHistogram/hdrhistogram-go"

	"kith.example/loadtest/oracle"
)

// Times holds ack and delivery latencies in microseconds. They are measured from just before the write or,
// in an open loop, from the scheduled send time.
type Times struct {
	Acked, Delivered *hdrhistogram.Histogram
	Lately           *hdrhistogram.Histogram // delivery latency since the last sample; ignored by Take
	Window           *SlidingWindow          // delivery latency; nil until an open loop is measured
}

// NewTimes returns empty histograms.
func NewTimes() *Times {
	return &Times{Acked: NewHistogram(), Delivered: NewHistogram(), Lately: NewHistogram()}
}

// NewHistogram returns a histogram for latencies from 1 µs to 1 minute, with 0.1% precision.
func NewHistogram() *hdrhistogram.Histogram { return hdrhistogram.New(1, 60_000_000, 3) }

// Take returns a copy of the histograms and resets them.
func (t *Times) Take() *Times {
	u := &Times{Acked: t.Acked.Clone(), Delivered: t.Delivered.Clone()}
	t.Acked.Reset()
	t.Delivered.Reset()
	return u
}

// Record adds a latency, given in nanoseconds, to h. Values above the histogram's range are clamped.
func Record(h *hdrhistogram.Histogram, nanos int64) {
	if h.RecordValue(nanos/1000) != nil {
		_ = h.RecordValue(h.HighestTrackableValue()) // The highest value always fits.
	}
}

// Config describes the conversations of a load.
type Config struct {
	Codec     Codec
	Run       string // eight characters, unique for each run
	TextBytes int
	InFlight  int
	Open      bool // open loop: only User.Due triggers messages
	Senders   int  // number of sending members, starting at index 0
	Signer    *oracle.Signer
	Times     *Times // nil if latency is not measured

	EditTimes    *hdrhistogram.Histogram // delivery latency of edits; nil if nobody edits
	BackendTimes *hdrhistogram.Histogram // delivery latency of the backend's messages; nil if it sends none

	Now     func() int64     // in nanoseconds, from any starting point
	May     func() bool      // called before each message; if false, the message waits
	Through func()           // called for each message that is acknowledged and delivered to all
	Acked   func(sent int64) // optional; called for each ack with the original send time

	// Rejected, if set, is called for each request that fails as overloaded, and reports whether that is
	// expected. Expecting it for messages requires an open loop with an InFlight of 1.
	Rejected func(method string) bool
}

// A Conversation is a group of users who receive each other's messages.
type Conversation struct {
	Checker *oracle.Checker
	Users   []*User

	config  *Config
	number  int    // index within the run
	id      uint64 // server-assigned ID; 0 until known
	channel string
	roster  *uint32 // nil unless the conversation is encrypted
	free    []*User // users with free slots
	spare   []*User
	out     []byte
}

// NewConversation returns the nth conversation of a run, with one user per name.
func NewConversation(r *Config, n int, names []string) *Conversation {
	c := &Conversation{config: r, number: n}
	places := r.InFlight
	if r.Open {
		places = 1 // The checker grows its window on demand.
	}
	c.Checker = oracle.NewChecker(r.Signer, oracle.Config{
		Number:   n,
		Members:  len(names),
		Senders:  r.Senders,
		InFlight: places,
		HearOwn:  r.Codec.Echoes(),
		Backend:  r.BackendTimes != nil,
	})
	if _, ok := r.Codec.(Echo); ok {
		c.useEcho()
	}
	for i, name := range names {
		c.Users = append(c.Users, &User{Name: name, conversation: c, member: i})
	}
	c.Checker.Free = func(sender int) {
		r.Through()
		if !r.Open {
			c.Users[sender].AddSlots(1)
		}
	}
	return c
}

// SetID sets the server-assigned conversation ID.
func (c *Conversation) SetID(id uint64) {
	c.id = id
	c.channel = ChannelOf(id)
}

// ChannelOf returns the channel of a conversation.
func ChannelOf(id uint64) string { return "c:" + strconv.FormatUint(id, 10) }

// ID returns the server-assigned conversation ID.
func (c *Conversation) ID() uint64 { return c.id }

// Number returns the conversation's index within the run.
func (c *Conversation) Number() int { return c.number }

// Channel returns the conversation's channel.
func (c *Conversation) Channel() string { return c.channel }

// RequestID returns an ID for the nth request of a kind, which is unique across conversations and runs.
func (c *Conversation) RequestID(kind string, n uint64) string {
	return fmt.Sprintf("%s-%s-%d-%d", c.config.Run, kind, c.number, n)
}

// NewText returns an unsigned text of the conversation's message size.
func (c *Conversation) NewText() []byte { return []byte(filler(c.config.TextBytes)) }

// Senders returns the users who send.
func (c *Conversation) Senders() []*User { return c.Users[:c.config.Senders] }

// Send sends a message for every free slot, using one write per user.
func (c *Conversation) Send() error {
	free := c.free
	c.free = c.spare[:0]
	for _, p := range free {
		p.waiting = false
		if err := p.fillSlots(); err != nil {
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

// A Step is one command of a setup script, with an optional reply handler. It is skipped if Frame returns
// nil.
type Step struct {
	Frame func(p *User, id uint32) ([]byte, error)
	Reply func(p *User, data []byte) error
	// Fine, if nonzero, is an error code to treat as success.
	Fine uint32
	// Once skips the step on reconnects.
	Once bool
	// Retries is how often the step is repeated after a retryable error.
	Retries int
}

// User is a conversation member with one connection. It sends a handshake, then the commands of its
// script in order, then messages.
type User struct {
	Name    string
	Script  []Step
	Link    Link
	Address string // the published address, in an encrypted conversation

	conversation *Conversation
	member       int
	greeted      bool
	answered     int // completed script steps
	message      *Message
	peer         *peerAdapter // overrides Config.Codec if set
	slots        int          // free in-flight slots
	waiting      bool         // in Conversation.free
	out          []byte       // output for the server
	now          int64
	due          []int64      // open loop: scheduled times of unsent messages
	unacked      int          // open loop: messages waiting for an ack
	editable     ackedMessage // the latest acknowledged message; zero once it is edited

	first     map[string]Position // starting position by channel
	seq       uint64              // last seq received in the conversation
	recovered bool

	// See memberships.go.
	host        *User           // owner of the shared connection; nil if this User owns it
	memberships []*User         // Users on this connection, owner first; nil if not shared
	calls       map[uint32]call // by command ID
	called      uint32
	away        bool   // offline or reconnecting after Leave
	since       int64  // time of the last reconnect
	missed      uint64 // the conversation's last seq at that time
}

// Codec returns the codec that the user uses.
func (u *User) Codec() Codec {
	if u.peer != nil {
		return u.peer
	}
	return u.conversation.config.Codec
}

// Conversation returns the user's conversation.
func (u *User) Conversation() *Conversation { return u.conversation }

// Channel implements Handler.
func (u *User) Channel() string { return u.conversation.channel }

// Member returns the user's index in the conversation. Indexes below Config.Senders are senders.
func (u *User) Member() int { return u.member }

// Ready reports whether the user's script is done.
func (u *User) Ready() bool {
	u = u.Host()
	return u.greeted && u.answered == len(u.Script)
}

// Begin starts the handshake on a new connection. Call TakeOutput for the bytes to send.
func (u *User) Begin() error {
	u.out = append(u.out, u.Codec().Hello(u)...)
	if len(u.out) > 0 {
		return nil
	}
	u.greeted = true
	return u.step()
}

// TakeOutput returns the user's output. It is valid until the next call of any method.
func (u *User) TakeOutput() []byte {
	b := u.out
	u.out = u.out[:0]
	return b
}

// step appends the next command of the script to the output.
func (u *User) step() error {
	for ; u.answered < len(u.Script); u.answered++ {
		if b, err := u.Script[u.answered].Frame(u, uint32(u.answered+1)); err != nil || b != nil {
			u.out = append(u.out, b...)
			return err
		}
	}
	u.resume()
	return nil
}

// AddSlots grants the user more in-flight slots and queues the user for the next Conversation.Send.
func (u *User) AddSlots(slots int) {
	u.slots += slots
	if !u.waiting {
		u.waiting = true
		u.conversation.free = append(u.conversation.free, u)
	}
}

// ClearSlots removes all slots.
func (u *User) ClearSlots() { u.slots = 0 }

// fillSlots sends the messages that are due, and one for each free slot.
func (u *User) fillSlots() error {
	c := u.conversation
	out, err := u.appendDue(c.out[:0])
	if err != nil {
		return err
	}
	for now := c.config.Now(); u.slots > 0 && u.Ready() && c.Checker.CanSend(u.member) && c.config.May(); u.slots-- {
		frame, err := u.Next(now)
		if err != nil {
			return err
		}
		out = append(out, frame...)
	}
	c.out = out
	if len(out) == 0 {
		return nil
	}
	if err := u.Host().Link.Write(out); err != nil {
		return fmt.Errorf("%s: send: %w", u.Name, err)
	}
	return nil
}

// Next returns the frame of the user's next message, which is valid until the next call. Checker.CanSend
// must be true for the user.
func (u *User) Next(now int64) ([]byte, error) {
	c := u.conversation
	if u.message == nil {
		var err error
		if c.roster != nil {
			u.message, err = u.encryptedMessage()
		} else {
			u.message, err = u.Codec().Message(c.config.Run, c.id, c.config.TextBytes)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", u.Name, err)
		}
		if memberships := u.Host().memberships; memberships != nil {
			u.message.others = uint64(len(memberships) - 1)
			u.message.membership = uint64(slices.Index(memberships, u))
		}
	}
	n := c.Checker.Send(u.member, u.message.Text, now)
	return u.message.Numbered(n), nil
}

// Read processes the complete server frames in b and returns the number of bytes consumed.
func (u *User) Read(b []byte) (read int, err error) {
	u.now = u.conversation.config.Now()
	for read < len(b) {
		n, err := u.Codec().Read(b[read:], u)
		if err != nil {
			return read, fmt.Errorf("%s: %w", u.Name, err)
		}
		if n == 0 {
			break
		}
		read += n
	}
	return read, nil
}

// Greeted implements Handler.
func (u *User) Greeted() error {
	u.greeted = true
	return u.step()
}

// Pinged implements Handler.
func (u *User) Pinged() { u.out = append(u.out, u.Codec().Pong()...) }

// Replied implements Handler.
func (u *User) Replied(id uint32, data []byte) error {
	if id == ackID {
		return nil
	}
	if c, called := u.calls[id]; called {
		delete(u.calls, id)
		Record(c.times, u.now-c.due)
		if c.reply != nil {
			return c.reply(data)
		}
		return nil
	}
	if int(id) != u.answered+1 || u.answered == len(u.Script) {
		return fmt.Errorf("received a reply to command %d instead of %d", id, u.answered+1)
	}
	if reply := u.Script[u.answered].Reply; reply != nil {
		if err := reply(u, data); err != nil {
			return err
		}
	}
	u.answered++
	return u.step()
}

// Refused implements Handler.
func (u *User) Refused(id, code uint32, sentence []byte) error {
	if u.dropRejected(id, code) {
		return nil
	}
	err := refused(id, code, sentence)
	if int(id) != u.answered+1 || u.answered == len(u.Script) {
		return err
	}
	switch step := &u.Script[u.answered]; {
	case code != 0 && code == step.Fine:
		u.answered++
	case step.Retries > 0 && errors.Is(err, ErrTryAgain):
		step.Retries--
	default:
		return err
	}
	return u.step()
}

// senderOf returns the membership that sent the message with a command ID, and the message's number.
func (u *User) senderOf(id uint32) (sender *User, n uint64) {
	n = uint64(id) - FirstID
	if memberships := uint64(len(u.memberships)); memberships > 0 {
		return u.memberships[n%memberships], n / memberships
	}
	return u, n
}

// Acked implements Handler.
func (u *User) Acked(id uint32, seq uint64) error {
	now := u.now
	u, n := u.senderOf(id)
	at, ok := u.conversation.Checker.Acked(u.member, n, seq)
	if t := u.conversation.config.Times; ok && t != nil {
		Record(t.Acked, now-at)
	}
	if acked := u.conversation.config.Acked; ok && acked != nil {
		acked(at)
	}
	if ok && u.conversation.config.Open {
		u.unacked--
		u.editable = ackedMessage{n, seq}
		u.AddSlots(0)
	}
	return nil
}

// Received implements Handler.
func (u *User) Received(channel []byte, seq uint64, text []byte) error {
	if membership := u.membershipOf(channel); membership != nil {
		if membership.conversation.roster != nil {
			return membership.heardEncrypted(seq, text, u.now)
		}
		membership.heard(seq, text, u.now)
	} else if at, known := u.first[string(channel)]; known { // The user's own log.
		at.Seq = seq
		u.first[at.Channel] = at
	}
	return nil
}

func (u *User) heard(seq uint64, text []byte, now int64) {
	c := u.conversation
	u.seq = seq
	if text == nil {
		c.Checker.Passed(u.member, seq)
		return
	}
	at, ok := c.Checker.Delivered(u.member, seq, text)
	if !ok || at < u.since {
		return
	}
	if c.config.BackendTimes != nil && c.Checker.IsFromBackend(text) {
		Record(c.config.BackendTimes, now-at)
	} else if t := c.config.Times; t != nil {
		Record(t.Delivered, now-at)
		Record(t.Lately, now-at)
		t.Window.Record(now, now-at)
	}
}

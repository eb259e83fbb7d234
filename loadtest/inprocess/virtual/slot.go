package virtual

import (
	"fmt"

	"kith.example/actors/pb"
	"kith.example/gateway/session"
	"kith.example/gateway/wire"
	"kith.example/loadtest/oracle"
	"kith.example/loadtest/simclient"
)

// maxFrameBytes is the largest frame that package socket accepts.
const maxFrameBytes = 64 << 10

var codec = simclient.Centrifuge{Dialect: wire.Dialect{Protocol: wire.Protobuf, Payload: wire.ProtoPayload}}

// A round is a Round in progress.
type round struct {
	Round
	begun, over int // exchanges started and finished
	through     int // completed messages
}

// A pair is two users who are signed in.
type pair struct {
	population   *Population
	number       int
	conversation uint64
	slot         *slot // nil while idle
	conns        [2]fakeConn
}

// fakeConn replaces one user's socket.
type fakeConn struct {
	pair    *pair
	session *session.Session
	member  int
}

// slot holds the state of an active pair. Pairs use it one after another.
type slot struct {
	population *Population
	round      *round
	rules      simclient.Config
	frames     wire.Decoder
	marked     bool // in Population.ready

	pair         *pair // nil when no exchanges remain
	conversation *simclient.Conversation
	started      bool // both users are ready to send
	left         int  // messages to send
}

func newSlot(c *Population, r *round) *slot {
	t := &slot{population: c, round: r}
	t.rules = simclient.Config{
		Codec: codec, TextBytes: c.TextBytes, InFlight: c.InFlight, Senders: 2, Signer: c.signer,
		Now: func() int64 { return 0 }, Through: func() { r.through++ },
		May: func() bool {
			t.left--
			return t.left >= 0
		},
	}
	return t
}

// next starts the next exchange, if any.
func (s *slot) next() {
	c := s.population
	r := s.round
	s.pair = nil
	if r.begun == r.Exchanges {
		return
	}
	n := r.Pair(r.begun)
	for n < len(c.pairs) && c.pairs[n].slot != nil {
		n = (n + 1) % len(c.pairs)
	}
	r.begun = r.begun + 1
	c.exchanges = c.exchanges + 1
	s.rules.Run = fmt.Sprintf("%08x", c.exchanges) // Keeps request IDs unique.
	s.conversation = simclient.NewConversation(&s.rules, c.exchanges, []string{userName(2 * n), userName(2*n + 1)})
	s.started = false
	s.left = r.Messages
	known := n < len(c.pairs)
	if !known {
		c.pairs = append(c.pairs, c.open(n))
	}
	s.pair = c.pairs[n]
	s.pair.slot = s
	s.conversation.SetID(s.pair.conversation)
	for i, p := range s.conversation.Users {
		p.Link = (clientConn{&s.pair.conns[i]})
		if !known {
			p.Script = signIn
		}
		if err := p.Greeted(); err != nil {
			c.fail(err)
		}
	}
	s.mark()
}

func userName(n int) string { return fmt.Sprintf("load-%07d", n) }

// open creates the sessions of a new pair.
func (pop *Population) open(n int) *pair {
	p := &pair{population: pop, number: n}
	for i := range p.conns {
		s := &p.conns[i]
		s.pair = p
		s.member = i
		s.session = pop.Hub.Open(s, codec.Dialect.Protocol)
	}
	return p
}

// signIn is the setup script of a new user. Both users open the conversation so that it is not a message
// request.
var signIn = []simclient.Step{
	{Frame: func(p *simclient.User, id uint32) ([]byte, error) { return codec.Connect(id, p.Name, nil) }},
	{
		Frame: func(p *simclient.User, id uint32) ([]byte, error) {
			return codec.Call(id, "Directs.Open", &pb.OpenDirectRequest{UserId: p.Conversation().Users[1-p.Member()].Name})
		},
		Reply: func(p *simclient.User, data []byte) error {
			opened := &pb.OpenDirectResponse{}
			err := codec.Decode(data, opened)
			p.Conversation().SetID(opened.ConversationId)
			return err
		},
	},
}

func (s *slot) mark() {
	if !s.marked {
		s.marked = true
		s.population.ready = append(s.population.ready, s)
	}
}

// answer writes the pair's pending output, and finishes the exchange once all its messages are delivered.
func (s *slot) answer() {
	if s.pair == nil {
		return
	}
	people := s.conversation.Users
	for _, p := range people {
		if out := p.TakeOutput(); len(out) > 0 {
			s.fail(p.Link.Write(append([]byte{}, out...))) // Copy, since the reply may reuse the buffer.
		}
	}
	if !s.started && people[0].Ready() && people[1].Ready() {
		s.started = true
		s.pair.conversation = s.conversation.ID()
		for _, p := range people {
			p.AddSlots(min(s.rules.InFlight, (s.left+1)/2))
		}
	}
	s.fail(s.conversation.Send())
	if s.started && s.left <= 0 && s.conversation.Checker.Outstanding() == 0 {
		s.population.addCounts(s.conversation.Checker)
		s.pair.slot = nil
		s.round.over++
		s.next()
	}
}

func (s *slot) fail(err error) {
	if err != nil {
		s.population.fail(err)
	}
}

// clientConn is the client's end of a fakeConn.
type clientConn struct{ conn *fakeConn }

// Write implements simclient.Link. Like package socket, it decodes the frames and passes them to the
// session.
func (c clientConn) Write(b []byte) error {
	for len(b) > 0 {
		m, n, err := c.conn.pair.slot.frames.Next(b, maxFrameBytes, maxFrameBytes)
		if err != nil || n == 0 {
			return fmt.Errorf("invalid client frame: %w", err)
		}
		c.conn.session.Receive(m.Data)
		b = b[n:]
	}
	c.conn.session.Flush()
	return nil
}

// Dirty implements session.Conn.
func (f *fakeConn) Dirty() {
	c := f.pair.population
	c.mu.Lock()
	defer c.mu.Unlock()
	c.dirty = append(c.dirty, f)
}

// Write implements session.Conn. The user processes b synchronously.
func (f *fakeConn) Write(b []byte) (unsent int) {
	t := f.pair.slot
	switch {
	case len(b) == 0:
	case t == nil:
		f.readIdle(b)
	default:
		_, err := t.conversation.Users[f.member].Read(b)
		t.fail(err)
		t.mark()
	}
	return 0
}

// readIdle processes frames sent to an idle user, such as events from the user's own log. No messages are
// outstanding, so any message is an error.
func (f *fakeConn) readIdle(b []byte) {
	c := f.pair.population
	n := f.pair.number
	rules := &simclient.Config{Codec: codec, Signer: oracle.NewSigner(), Now: func() int64 { return 0 }}
	silent := simclient.NewConversation(rules, n, []string{userName(2*n + f.member)})
	silent.SetID(f.pair.conversation)
	if _, err := silent.Users[0].Read(b); err != nil {
		c.fail(err)
	}
	c.addCounts(silent.Checker)
}

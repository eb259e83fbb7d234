package virtual

import (
	"fmt"

	"kith/actors/pb"
	"kith/gateway/session"
	"kith/gateway/wire"
	"kith/loadtest/oracle"
	"kith/loadtest/talk"
)

// maxFrameBytes is the largest frame that package socket accepts.
const maxFrameBytes = 64 << 10

var codec = talk.Centrifuge{Dialect: wire.Dialect{Protocol: wire.Protobuf, Payload: wire.ProtoPayload}}

// A round is a Round in progress.
type round struct {
	Round
	begun, over int // visits
	through     int // messages
}

// A pair is two users who are signed in.
type pair struct {
	crowd        *Crowd
	number       int
	conversation uint64
	table        *table // nil while they are silent
	seats        [2]seat
}

// A seat takes the place of one user's socket.
type seat struct {
	pair    *pair
	session *session.Session
	member  int
}

// A table is where one pair after the other talks.
type table struct {
	crowd  *Crowd
	round  *round
	rules  talk.Rules
	frames wire.Decoder
	marked bool // in Crowd.ready

	pair    *pair // nil: there are no more visits
	talk    *talk.Conversation
	started bool // both are ready, and may send
	left    int  // messages to send
}

func newTable(c *Crowd, r *round) *table {
	t := &table{crowd: c, round: r}
	t.rules = talk.Rules{
		Codec: codec, TextBytes: c.TextBytes, InFlight: c.InFlight, Senders: 2, Seal: c.seal,
		Now: func() int64 { return 0 }, Through: func() { r.through++ },
		May: func() bool { t.left--; return t.left >= 0 },
	}
	return t
}

// next begins the next visit, if there is one.
func (t *table) next() {
	c, r := t.crowd, t.round
	if t.pair = nil; r.begun == r.Visits {
		return
	}
	n := r.Pair(r.begun)
	for n < len(c.pairs) && c.pairs[n].table != nil {
		n = (n + 1) % len(c.pairs)
	}
	r.begun, c.visits = r.begun+1, c.visits+1
	t.rules.Run = fmt.Sprintf("%08x", c.visits) // So that no request id is used again.
	t.talk = talk.NewConversation(&t.rules, c.visits, []string{userName(2 * n), userName(2*n + 1)})
	t.started, t.left = false, r.Messages
	known := n < len(c.pairs)
	if !known {
		c.pairs = append(c.pairs, c.open(n))
	}
	t.pair = c.pairs[n]
	t.pair.table = t
	t.talk.Is(t.pair.conversation)
	for i, p := range t.talk.People {
		if p.Link = (link{&t.pair.seats[i]}); !known {
			p.Script = signIn
		}
		if err := p.Greeted(); err != nil {
			c.fail(err)
		}
	}
	t.mark()
}

func userName(n int) string { return fmt.Sprintf("load-%07d", n) }

// open makes the sessions of a new pair.
func (c *Crowd) open(n int) *pair {
	p := &pair{crowd: c, number: n}
	for i := range p.seats {
		s := &p.seats[i]
		s.pair, s.member = p, i
		s.session = c.Hub.Open(s, codec.Dialect.Protocol)
	}
	return p
}

// signIn is the script of a new user. Both open the conversation, because a stranger can send only a request.
var signIn = []talk.Step{
	{Frame: func(p *talk.Person, id uint32) ([]byte, error) { return codec.Connect(id, p.Name, nil) }},
	{
		Frame: func(p *talk.Person, id uint32) ([]byte, error) {
			return codec.Call(id, "Directs.Open", &pb.OpenDirectRequest{UserId: p.Conversation().People[1-p.Member()].Name})
		},
		Reply: func(p *talk.Person, data []byte) error {
			opened := &pb.OpenDirectResponse{}
			err := codec.Decode(data, opened)
			p.Conversation().Is(opened.ConversationId)
			return err
		},
	},
}

func (t *table) mark() {
	if !t.marked {
		t.marked, t.crowd.ready = true, append(t.crowd.ready, t)
	}
}

// answer lets the two write what they have to say, and ends the visit when nothing is missing.
func (t *table) answer() {
	if t.pair == nil {
		return
	}
	people := t.talk.People
	for _, p := range people {
		if out := p.Take(); len(out) > 0 {
			t.fail(p.Link.Write(append([]byte{}, out...))) // A copy, because the reply may give the person more to write.
		}
	}
	if !t.started && people[0].Ready() && people[1].Ready() {
		t.started, t.pair.conversation = true, t.talk.ID()
		for _, p := range people {
			p.Give(min(t.rules.InFlight, (t.left+1)/2))
		}
	}
	t.fail(t.talk.Send())
	if t.started && t.left <= 0 && t.talk.Account.Owed() == 0 {
		t.crowd.judge(t.talk.Account)
		t.pair.table = nil
		t.round.over++
		t.next()
	}
}

func (t *table) fail(err error) {
	if err != nil {
		t.crowd.fail(err)
	}
}

// A link is the user's side of a seat.
type link struct{ seat *seat }

// Write implements talk.Link. It does what package socket does with the bytes of a client.
func (l link) Write(b []byte) error {
	for len(b) > 0 {
		m, n, err := l.seat.pair.table.frames.Next(b, maxFrameBytes, maxFrameBytes)
		if err != nil || n == 0 {
			return fmt.Errorf("a user's frame was refused: %w", err)
		}
		l.seat.session.Receive(m.Data)
		b = b[n:]
	}
	l.seat.session.Flush()
	return nil
}

// Dirty implements session.Conn.
func (s *seat) Dirty() {
	c := s.pair.crowd
	c.mu.Lock()
	defer c.mu.Unlock()
	c.dirty = append(c.dirty, s)
}

// Write implements session.Conn. The user reads the bytes at once.
func (s *seat) Write(b []byte) (unsent int) {
	t := s.pair.table
	switch {
	case len(b) == 0:
	case t == nil:
		s.overhear(b)
	default:
		_, err := t.talk.People[s.member].Read(b)
		t.fail(err)
		t.mark()
	}
	return 0
}

// overhear reads what a silent user gets, such as news of their own log. They have all messages, so another one is a fault.
func (s *seat) overhear(b []byte) {
	c, n := s.pair.crowd, s.pair.number
	rules := &talk.Rules{Codec: codec, Seal: oracle.NewSeal(), Now: func() int64 { return 0 }}
	silent := talk.NewConversation(rules, n, []string{userName(2*n + s.member)})
	silent.Is(s.pair.conversation)
	if _, err := silent.People[0].Read(b); err != nil {
		c.fail(err)
	}
	c.judge(silent.Account)
}

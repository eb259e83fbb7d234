package session

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

// modelClient is a client that checks every frame for consistency.
type modelClient struct {
	t       *testing.T
	at      map[string]uint64 // the offset of each of the client's channels
	watched map[string]bool   // the channels that it subscribed to with its own command
	asked   map[string]bool   // pending subscribe commands
	resumed map[string]uint64 // the offsets from which it wants to recover watched channels
	ended   []string          // pending unsubscribe commands
	seen    []string
}

func newModelClient(t *testing.T) *modelClient {
	return &modelClient{
		t: t, at: map[string]uint64{}, watched: map[string]bool{}, asked: map[string]bool{}, resumed: map[string]uint64{},
	}
}

// hear handles one received line.
func (m *modelClient) hear(line string) {
	m.t.Helper()
	m.seen = append(m.seen, line)
	name, rest, _ := strings.Cut(line, " ")
	switch {
	case name == "connected":
		m.connected(strings.Fields(rest))
	case name == "watching":
		m.watching(rest)
	case name == "refused":
		m.refused(strings.Fields(rest))
	case name == "unsubscribed":
		m.ended = m.ended[1:]
	case name[0] == '+':
		var at uint64
		m.scan(rest, "@%d", &at)
		if _, known := m.at[name[1:]]; known {
			m.complain("the client already had the channel")
		}
		m.at[name[1:]] = at
	case name[0] == '-':
		delete(m.at, name[1:])
		delete(m.watched, name[1:])
	case rest != "" && rest[0] == '#':
		var offset uint64
		var what string
		m.scan(rest, "#%d %s", &offset, &what)
		at, known := m.at[name]
		if !known && slices.Contains(m.ended, name) {
			return // The server sent this before it received the unsubscribe command.
		}
		if !known || offset <= at || offset != at+1 && what != "Hole" {
			m.complain(fmt.Sprintf("the client is at %d (%v)", at, known))
		}
		m.at[name] = offset
	}
}

func (m *modelClient) connected(subs []string) {
	m.t.Helper()
	now := map[string]uint64{}
	for _, sub := range subs {
		name, at, _ := strings.Cut(sub, "@")
		offset, recovered := strings.CutSuffix(at, "+")
		var n uint64
		m.scan(offset, "%d", &n)
		if had, ok := m.at[name]; recovered && (!ok || had != n) || !recovered && ok {
			m.complain("the client was at " + fmt.Sprint(had))
		}
		now[name] = n
	}
	m.at = now
}

// watching handles the reply to a subscribe command.
func (m *modelClient) watching(sub string) {
	m.t.Helper()
	name, at, _ := strings.Cut(sub, "@")
	offset, recovered := strings.CutSuffix(at, "+")
	var n uint64
	m.scan(offset, "%d", &n)
	delete(m.asked, name)
	if slices.Contains(m.ended, name) {
		return // The client has unsubscribed in the meantime.
	}
	resumed, again := m.resumed[name]
	if _, had := m.at[name]; had || again != recovered || recovered && resumed != n {
		m.complain(fmt.Sprintf("the client has it: %v; it wanted to go on at %d: %v", had, resumed, again))
	}
	delete(m.resumed, name)
	m.at[name] = n
	m.watched[name] = true
}

// refused handles an error reply to a subscribe command.
func (m *modelClient) refused(channelAndCode []string) {
	m.t.Helper()
	name := channelAndCode[0]
	_, again := m.resumed[name]
	delete(m.asked, name)
	switch code := channelAndCode[1]; {
	case code == "103":
		delete(m.resumed, name)
	case code == "105" && again:
		m.complain("the client was told that it has a channel, but it does not")
	}
}

func (m *modelClient) scan(s, format string, into ...any) {
	m.t.Helper()
	if _, err := fmt.Sscanf(s, format, into...); err != nil {
		m.complain(err.Error())
	}
}

func (m *modelClient) complain(why string) {
	m.t.Helper()
	m.t.Fatalf("%s; it received\n\t%s", why, strings.Join(m.seen, "\n\t"))
}

// known returns the positions that the client sends when it connects.
func (m *modelClient) known() (all []string) {
	for name, at := range m.at {
		all = append(all, fmt.Sprintf("%s@%d", name, at))
	}
	return all
}

// Disconnects, slow reads and backend overload occur in random order. The client must still receive every event of its
// channels exactly once and in order.
func TestDelivery_RandomOperations(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for seed := range uint64(150) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rnd := rand.New(rand.NewPCG(seed, 0))
			fx := newFixture(t)
			if seed%3 != 0 {
				fx.inbox = fx.hub.NewInbox()
			}
			OutQueueBytes.Set(&fx.policy, 4<<10)
			entity.MaxChannels.Set(&fx.policy, 2+rnd.IntN(3))
			refs := []entity.Ref{fx.conversation(5, 1, "ann"), fx.conversation(6, 1, "ann"), fx.conversation(7, 1, "ann"), fx.conversation(8, 1)}
			m := newModelClient(t)
			fc := fx.open(wire.JSON)
			for _, line := range fc.connect("ann") {
				m.hear(line)
			}
			for range 400 {
				fc = m.step(fx, fc, rnd, refs[rnd.IntN(len(refs))])
			}
			m.finish(fx, fc)
		})
	}
}

// step performs one random action, and returns the client's current connection.
func (m *modelClient) step(fx *fixture, fc *fakeConn, rnd *rand.Rand, ref entity.Ref) *fakeConn {
	m.t.Helper()
	switch n := rnd.IntN(100); {
	case n < 40:
		fx.say(ref, strings.Repeat("x", rnd.IntN(600)))
	case n < 60:
		if len(fx.work) > 0 {
			fx.do()
		}
	case n < 63:
		fx.drain()
	case n < 80:
		fc.window = rnd.IntN(2000)
		fc.session.Flush()
	case n < 84:
		fx.full = !fx.full
	case n < 88:
		fx.now = fx.now.Add(retryAfter)
		fc.session.Tick(fx.now)
		fc.session.Receive([]byte(`{}`)) // Send a pong, in case the tick sent a ping.
	case n < 90:
		m.leaveOrJoin(fx, ref)
	case n < 92 || fc.session.state == closed:
		fc.session.Closed()
		fc = fx.open(wire.JSON)
		fc.send(fc.connectCommand("ann", m.known()...))
	}
	for _, line := range fc.read() {
		m.hear(line)
	}
	if s := fc.session; s.state == connected && len(s.compact)+len(s.channels) > entity.MaxChannels.Of(&fx.policy) {
		m.complain(fmt.Sprintf("the session has %d conversations", len(s.compact)+len(s.channels)))
	}
	return fc
}

// leaveOrJoin makes ann leave a conversation, or join it.
func (m *modelClient) leaveOrJoin(fx *fixture, ref entity.Ref) {
	l := fx.log(ref)
	reach := slices.Clone(l.reach["ann"])
	next := uint64(len(l.events) + 1)
	if n := len(reach); n > 0 && reach[n-1].Through == 0 {
		reach[n-1] = &pb.Interval{From: reach[n-1].From, Through: next}
		l.reach["ann"] = reach
		fx.emit(ref, "ann", &pb.MemberLeft{UserId: "ann"})
		fx.emit(entity.User(1, "ann"), "", &pb.DialogLeft{ConversationId: ref.ID})
		return
	}
	l.reach["ann"] = append(reach, &pb.Interval{From: next})
	fx.emit(ref, "ann", &pb.MemberJoined{UserId: "ann"})
	fx.emit(entity.User(1, "ann"), "", &pb.DialogJoined{ConversationId: ref.ID})
}

// finish lets the client catch up, and checks that no event is missing.
func (m *modelClient) finish(fx *fixture, fc *fakeConn) {
	m.t.Helper()
	fx.full = false
	fx.drain() // This may close a session whose socket is full.
	if fc.session.state != connected {
		fc.session.Closed()
		fc = fx.open(wire.JSON)
		fc.send(fc.connectCommand("ann", m.known()...))
	}
	fc.window = -1
	for range 1000 {
		fx.settle()
		fx.now = fx.now.Add(retryAfter)
		fc.session.Tick(fx.now)
		fc.session.Receive([]byte(`{}`)) // Send a pong, in case the tick sent a ping.
		for _, line := range fc.got() {
			m.hear(line)
		}
	}
	for name, at := range m.at {
		ref, _ := fx.hub.parseChannel(name, caller(1, "ann", "phone"))
		if p := fx.position(caller(1, "ann", "phone"), ref); at != p.Head || p.Ended {
			m.complain(fmt.Sprintf("in the end %s is at %d, but its log at %d (ann has left: %v)", name, at, p.Head, p.Ended))
		}
	}
}

package session

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

// watchSimulation drives many clients of a few users through conversations that grow and shrink.
type watchSimulation struct {
	*fixture
	t     *testing.T
	rnd   *rand.Rand
	refs  []entity.Ref
	users []string
	all   []*watcher
	tells []func() // pending events of users' own logs
}

// watcher is a modelClient with explicit subscriptions, and its connection.
type watcher struct {
	*modelClient
	user   string
	line   *fakeConn
	resume bool // subscribe again to the watched channels once connected
}

// Clients watch conversations and stop watching them, join and leave, disconnect, and read
// slowly. Meanwhile their conversations change between small and large, and the backend
// answers in any order. Each client must receive every event of each of its channels once
// and in order, and no event that is not for its user.
func TestSubscribe_RandomOperations(t *testing.T) {
	for seed := range uint64(30) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			sim := newWatchSimulation(t, seed)
			for range 600 {
				sim.step()
			}
			sim.finish()
		})
	}
}

func newWatchSimulation(t *testing.T, seed uint64) *watchSimulation {
	sim := &watchSimulation{fixture: newFixture(t), t: t, rnd: rand.New(rand.NewPCG(seed, 1)), users: []string{"ann", "bob", "cid", "dan"}}
	OutQueueBytes.Set(&sim.policy, 4<<10)
	if seed%3 != 0 {
		sim.inbox = sim.hub.NewInbox()
	}
	if seed%2 == 0 {
		entity.MaxChannels.Set(&sim.policy, 2) // There are four conversations.
	}
	for id := range uint64(4) {
		ref := sim.conversation(5+id, 1, sim.users[:sim.rnd.IntN(5)]...)
		sim.log(ref).large = sim.rnd.IntN(4) > 0
		sim.refs = append(sim.refs, ref)
	}
	for i := range 8 {
		f := &watcher{modelClient: newModelClient(t), user: sim.users[i%4]}
		sim.all = append(sim.all, f)
		sim.reconnect(f)
	}
	return sim
}

// step performs one random action.
func (sim *watchSimulation) step() {
	sim.t.Helper()
	ref := sim.refs[sim.rnd.IntN(len(sim.refs))]
	f := sim.all[sim.rnd.IntN(len(sim.all))]
	switch n := sim.rnd.IntN(100); {
	case n < 20:
		sim.talk(ref)
	case n < 45:
		for range 1 + sim.rnd.IntN(8) {
			sim.answer()
		}
	case n < 48:
		sim.drain()
	case n < 60:
		f.line.window = sim.rnd.IntN(3000)
		f.line.session.Flush()
	case n < 62:
		sim.log(ref).large = !sim.log(ref).large
	case n < 68:
		sim.joinOrLeave(ref, sim.users[sim.rnd.IntN(len(sim.users))])
	case n < 74:
		if len(sim.tells) > 0 {
			sim.tells[0]()
			sim.tells = sim.tells[1:]
		}
	case n < 88:
		sim.watchOrNot(f, sim.hub.Registry.Channel(ref, ""))
	case n < 90:
		sim.full = !sim.full && sim.rnd.IntN(3) == 0
	case n < 95:
		sim.pass(f)
	case n < 97 || f.line.session.state == closed:
		sim.reconnect(f)
	}
	for _, f := range sim.all {
		sim.listen(f)
	}
}

// talk publishes an event or a signal. In a large conversation, it sometimes adds a member to the event's audience.
func (sim *watchSimulation) talk(ref entity.Ref) {
	l := sim.log(ref)
	user := sim.users[sim.rnd.IntN(len(sim.users))]
	var marks []func(*entity.Event)
	if l.large && sim.rnd.IntN(3) == 0 && present(l.reach[user]) {
		marks = append(marks, naming(user))
	}
	text := &pb.Text{Text: strings.Repeat("x", sim.rnd.IntN(600))}
	sim.emit(ref, "bob", &pb.MessageSent{Content: &pb.Content{Type: &pb.Content_Text{Text: text}}}, marks...)
	if sim.rnd.IntN(4) == 0 {
		sim.signalTo(ref)
	}
}

// answer runs a random task from the backend's queue.
func (sim *watchSimulation) answer() {
	if len(sim.work) > 0 {
		i := sim.rnd.IntN(len(sim.work))
		next := sim.work[i]
		sim.work = slices.Delete(sim.work, i, i+1)
		next()
	}
}

// joinOrLeave toggles a user's membership. The user's own log gets the event later.
func (sim *watchSimulation) joinOrLeave(ref entity.Ref, user string) {
	own := entity.User(1, user)
	if !present(sim.log(ref).reach[user]) {
		sim.join(ref, user)
		sim.tells = append(sim.tells, func() { sim.emit(own, user, &pb.DialogJoined{ConversationId: ref.ID}) })
		return
	}
	sim.leave(ref, user)
	sim.tells = append(sim.tells, func() { sim.emit(own, user, &pb.DialogLeft{ConversationId: ref.ID}) })
}

// watchOrNot subscribes to a channel, or unsubscribes from it.
func (sim *watchSimulation) watchOrNot(f *watcher, name string) {
	if f.line.session.state != connected || slices.Contains(f.ended, name) {
		return
	}
	if !f.watched[name] && !f.asked[name] {
		f.watch(name)
		return
	}
	if f.watched[name] {
		delete(f.at, name)
		delete(f.watched, name)
	}
	delete(f.resumed, name)
	f.ended = append(f.ended, name)
	f.line.send(f.line.unwatchCommand(name))
}

// watch subscribes to a channel, and resumes from the client's saved position if there is one.
func (f *watcher) watch(name string) {
	at := name
	if n, again := f.resumed[name]; again {
		at = fmt.Sprintf("%s@%d", name, n)
	}
	f.asked[name] = true
	f.line.send(f.line.watchCommand(at))
}

// pass advances the clock, ticks the client's session, and answers any ping.
func (sim *watchSimulation) pass(f *watcher) {
	sim.now = sim.now.Add(retryAfter)
	f.line.session.Tick(sim.now)
	if f.line.session.pongBy != 0 {
		f.line.session.Receive([]byte(`{}`))
	}
}

// reconnect disconnects a client. It reconnects with its positions, and subscribes again
// either along with its connect command or after the reply.
func (sim *watchSimulation) reconnect(f *watcher) {
	sim.t.Helper()
	if f.line != nil {
		f.line.session.Closed()
	}
	for name := range f.watched {
		f.resumed[name] = f.at[name]
		delete(f.at, name)
	}
	clear(f.watched)
	clear(f.asked)
	f.ended = nil
	f.line = sim.open(wire.JSON)
	f.line.send(f.line.connectCommand(f.user, f.known()...))
	f.resume = true
	if sim.rnd.IntN(2) == 0 {
		f.goOnWatching()
	}
}

// goOnWatching subscribes again to the channels that were watched before the disconnect.
func (f *watcher) goOnWatching() {
	f.resume = false
	for _, name := range slices.Sorted(maps.Keys(f.resumed)) {
		if !f.asked[name] {
			f.watch(name)
		}
	}
}

// listen passes the received frames to a client. None of them may be for another user.
func (sim *watchSimulation) listen(f *watcher) {
	sim.t.Helper()
	for _, line := range f.line.read() {
		f.hear(line)
		var id, seq uint64
		var what string
		if n, _ := fmt.Sscanf(line, "c:%d #%d %s", &id, &seq, &what); n == 3 && what != "Hole" {
			reach := entity.ReadScope{Intervals: sim.log(entity.Conversation(1, id)).reach[f.user]}
			if !reach.Allows(seq) {
				f.complain(f.user + " was not a member then: " + line)
			}
		}
		if f.resume && strings.HasPrefix(line, "connected") {
			f.goOnWatching()
		}
	}
}

// finish lets all clients catch up. It then checks that no event is missing, and that the hub keeps no state for
// disconnected clients.
func (sim *watchSimulation) finish() {
	sim.t.Helper()
	sim.full = false
	for _, tell := range sim.tells {
		tell()
	}
	for _, f := range sim.all {
		f.line.window = -1
		if f.line.session.state != connected {
			sim.settle()
			sim.reconnect(f)
		}
	}
	sim.rest()
	for _, ref := range sim.refs {
		for _, large := range []bool{false, true, false} {
			sim.log(ref).large = large
			sim.say(ref, "the end")
		}
	}
	sim.rest()
	for _, f := range sim.all {
		sim.check(f)
		f.line.session.Closed()
	}
	for i := range sim.hub.subscribers {
		for ref, all := range sim.hub.subscribers[i].of {
			if len(all) != 0 {
				sim.t.Errorf("%d ended sessions are in the index of %v", len(all), ref)
			}
		}
	}
}

// rest does all pending work.
func (sim *watchSimulation) rest() {
	sim.t.Helper()
	for quiet := 0; quiet < 3; quiet++ {
		sim.settle()
		for _, f := range sim.all {
			sim.pass(f)
			f.line.session.Flush()
			if len(f.line.in) > len(`{}`)+2 { // The client received more than a ping.
				quiet = 0
			}
			sim.listen(f)
		}
	}
}

// check compares the state of a client with the true state.
func (sim *watchSimulation) check(f *watcher) {
	sim.t.Helper()
	for _, ref := range sim.refs {
		name := sim.hub.Registry.Channel(ref, "")
		at, has := f.at[name]
		p := sim.position(caller(1, f.user, "phone"), ref)
		switch member := p.Err == nil && !p.Ended; {
		case has && !member:
			f.complain(f.user + " has left, but still has the channel " + name)
		case has && at != p.Head:
			f.complain(fmt.Sprintf("in the end %s is at %d, but its log at %d", name, at, p.Head))
		case !has && member && entity.MaxChannels.Of(&sim.policy) >= len(sim.refs):
			f.complain(f.user + " is a member, but does not have the channel " + name)
		}
		held := f.line.session.find(ref)
		if f.line.session.compactIndex(ref) >= 0 {
			held = &channel{pos: at}
		}
		if (held != nil) != has || has && (held.pos != at || held.watched != f.watched[name]) {
			f.complain(fmt.Sprintf("the client is at %d of %s (%v), the session has %+v", at, name, has, held))
		}
	}
}

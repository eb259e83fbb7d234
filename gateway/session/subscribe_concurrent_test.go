package session

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// syncBackend is a Backend that answers on the caller's goroutine.
type syncBackend struct {
	*fixture
	published atomic.Uint64 // the revision of the last event that was completely published

	mu sync.Mutex // guards the logs
}

func (b *syncBackend) Published(entity.Ref) uint64 { return b.published.Load() }

func (b *syncBackend) Submit(_ *entity.Call, done func(entity.Result)) {
	done(entity.Result{Reply: &pb.ConnectDeviceResponse{}})
}

func (b *syncBackend) InitialPositions(viewer entity.Caller, _ func() bool, heard map[entity.Ref]uint64, done func(entity.InitialPositions)) {
	b.mu.Lock()
	welcome := b.welcome(viewer, heard)
	b.mu.Unlock()
	runtime.Gosched()
	done(welcome)
}

func (b *syncBackend) Positions(viewer entity.Caller, _ func() bool, refs []entity.Ref, done func([]entity.Position)) {
	all := make([]entity.Position, len(refs))
	b.mu.Lock()
	for i, ref := range refs {
		all[i] = b.position(viewer, ref)
	}
	b.mu.Unlock()
	runtime.Gosched() // Other goroutines may run between the read and the answer.
	done(all)
}

func (b *syncBackend) Replay(viewer entity.Caller, _ func() bool, ref entity.Ref, after uint64, limit int, done func(entity.Page)) {
	b.mu.Lock()
	page := b.replay(viewer, ref, after, limit)
	b.mu.Unlock()
	done(page)
}

// publish appends an event to a log. It publishes the event to subscribers if large is set, and to users otherwise.
func (b *syncBackend) publish(ref entity.Ref, large bool, users []uint64) {
	b.mu.Lock()
	l := b.logs[ref]
	e := event(ref, uint64(len(l.events)+1), &pb.MessageSent{})
	l.events = append(l.events, e)
	l.large = large
	b.revision++
	e.Revision = b.revision
	b.mu.Unlock()
	e.Audience = &entity.Audience{Users: users}
	if large {
		e.Audience = &entity.Audience{Subscribers: true}
	}
	b.hub.Published(e)
	b.published.Store(e.Revision)
	b.hub.Released()
}

// One goroutine publishes to watchers or to users. Meanwhile clients watch the
// conversation, stop watching it, reconnect and continue, and the index of watchers is
// rebuilt in each round. Each client must receive every event of its channels once and in
// order. That includes the last event, after which no other event would show a gap.
func TestSubscribe_DuringPublication(t *testing.T) {
	const clients, rounds = 6, 200
	fx := newFixture(t)
	b := &syncBackend{fixture: fx}
	fx.hub.Serve(b, fx)
	ref := fx.conversation(5, 1)
	var users []uint64
	var all []*watcher
	for i := range clients {
		user := fmt.Sprint("user", i)
		fx.log(entity.User(1, user)).reach[user] = entity.FullScope.Intervals
		fx.log(ref).reach[user] = entity.FullScope.Intervals
		users = append(users, entity.UserNumber(1, user))
		all = append(all, &watcher{modelClient: newModelClient(t), user: user})
	}
	for round := range uint64(rounds) {
		shard := fx.hub.subscribers.shard(ref)
		shard.mu.Lock()
		delete(shard.of, ref)
		shard.mu.Unlock()
		published := make(chan struct{})
		var playing sync.WaitGroup // A client that fails the test ends its own goroutine.
		for i, f := range all {
			sim := &watchSimulation{fixture: fx, t: t, rnd: rand.New(rand.NewPCG(round, uint64(i)))}
			playing.Go(func() { sim.play(f, published) })
		}
		for range 3 {
			b.publish(ref, round%4 > 0, users)
		}
		close(published)
		playing.Wait()
		if t.Failed() {
			return
		}
		for _, f := range all {
			if at, has := f.at["c:5"]; has && at != uint64(len(fx.log(ref).events)) {
				f.complain(fmt.Sprintf("after round %d it is at %d", round, at))
			}
		}
	}
}

// play makes a client subscribe, unsubscribe and reconnect at random until all events are published.
func (sim *watchSimulation) play(f *watcher, published <-chan struct{}) {
	for over := false; !over; {
		if f.line == nil || sim.rnd.IntN(10) == 0 {
			sim.reconnect(f)
		}
		sim.watchOrNot(f, "c:5")
		sim.hearAll(f)
		select {
		case <-published:
			over = true
		default:
		}
	}
	for range 3 { // A received frame may make the client resubscribe.
		sim.hearAll(f)
	}
}

// hearAll passes all received frames to a client.
func (sim *watchSimulation) hearAll(f *watcher) {
	sim.t.Helper()
	f.line.session.Flush()
	for _, line := range f.line.read() {
		f.hear(line)
		if f.resume && strings.HasPrefix(line, "connected") {
			f.goOnWatching()
		}
	}
}

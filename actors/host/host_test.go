package host

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"go.uber.org/goleak"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
	. "kith.example/test/entitytest"
)

// hostFixture is a running Host with its store and listener.
type hostFixture struct {
	testing.TB
	*Host
	store *Store
	fatal chan error
}

func newHostFixture(t testing.TB, listener Listener, change ...func(*Config)) *hostFixture {
	t.Helper()
	reg, err := Registry()
	if err != nil {
		t.Fatal(err)
	}
	pol, _ := policy.Profile("bench")
	c := &hostFixture{TB: t, store: &Store{}, fatal: make(chan error, 1)}
	config := Config{
		Registry: reg, Storage: c.store, Listener: listener,
		Log:     slog.New(slog.NewTextHandler(io.Discard, nil)),
		Tenants: map[string]*policy.Policy{"acme": &pol},
		Fatal: func(err error) {
			select {
			case c.fatal <- err:
			default:
			}
		},
	}
	for _, f := range change {
		f(&config)
	}
	if c.Host, err = Start(config); err != nil {
		t.Fatal(err)
	}
	return c
}

// stop stops the host, and checks that it finishes all pending work.
func (c *hostFixture) stop() {
	c.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if err := c.Stop(ctx); err != nil {
		c.Error(err)
	}
}

func (c *hostFixture) caller(user string) entity.Caller {
	t, _ := c.Tenant("acme")
	return entity.UserCaller(t, user, "phone")
}

func (c *hostFixture) call(user string, req proto.Message) *entity.Call {
	name := "Counters." + strings.TrimSuffix(string(req.ProtoReflect().Descriptor().Name()), "Request")
	call, err := c.Registry.NewCall(c.Registry.ByName(name), c.caller(user), req)
	if err != nil {
		panic(err)
	}
	return call
}

// orderChecker is a Listener that checks that each log is published in order, and after the
// corresponding replies.
type orderChecker struct {
	t       testing.TB
	mu      sync.Mutex // guards the fields below
	heads   map[entity.Ref]uint64
	replied map[entity.Ref]uint64 // highest seq in a reply
	heard   int
}

func newOrderChecker(t testing.TB) *orderChecker {
	return &orderChecker{t: t, heads: map[entity.Ref]uint64{}, replied: map[entity.Ref]uint64{}}
}

func (c *orderChecker) Published(e *entity.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.heard++
	if e.Seq != c.heads[e.Ref]+1 {
		c.t.Errorf("%v: event %d was published after %d", e.Ref, e.Seq, c.heads[e.Ref])
	}
	if e.Seq > c.replied[e.Ref] {
		c.t.Errorf("%v: event %d was published before its reply", e.Ref, e.Seq)
	}
	c.heads[e.Ref] = e.Seq
}

func (c *orderChecker) Released() {}

func (c *orderChecker) reply(ref entity.Ref, seq uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.replied[ref] = max(c.replied[ref], seq)
}

func TestHost_KeepsOrderPerEntity(t *testing.T) {
	defer goleak.VerifyNone(t)
	const callers, calls, counters = 8, 600, 40
	crowd := newOrderChecker(t)
	// Entities become idle immediately, so they are constantly loaded and unloaded.
	c := newHostFixture(t, crowd, func(cfg *Config) { cfg.IdleAfter = 1 })
	over := make(chan struct{})
	var sweeping sync.WaitGroup
	sweeping.Go(func() {
		for {
			select {
			case <-over:
				return
			default:
				c.Tick()
			}
		}
	})
	var answered atomic.Int64
	var working sync.WaitGroup
	// The first event is rewritten while the committer may be setting its revision.
	acts := []*Act{Say("x"), Add("a"), Revise(1, "y"), Quote(1)}
	for who := range callers {
		working.Go(func() {
			var last [counters]atomic.Uint64
			var done sync.WaitGroup
			for i := range calls {
				if i == calls/2 { // Stay below minQueueLimit, above which a slow machine sheds load.
					done.Wait()
				}
				counter := i * 7 % counters
				call := c.call(fmt.Sprint("user", who), &DoRequest{CounterId: uint64(counter + 1), RequestId: fmt.Sprint(i), Acts: acts})
				done.Add(1)
				c.Submit(call, func(r entity.Result) {
					defer done.Done()
					answered.Add(1)
					if r.Err != nil {
						t.Errorf("refused: %v", r.Err)
						return
					}
					seq := r.Reply.(*DoResponse).Numbers[0]
					crowd.reply(call.To, seq)
					if before := last[counter].Swap(seq); seq <= before {
						t.Errorf("counter %d: a call got %d, the one before it %d", counter, seq, before)
					}
				})
			}
			done.Wait()
		})
	}
	working.Wait()
	close(over)
	sweeping.Wait()
	c.stop()
	if answered.Load() != callers*calls || crowd.heard != callers*calls {
		t.Errorf("%d answers and %d events, want %d", answered.Load(), crowd.heard, callers*calls)
	}
	for ref, head := range crowd.heads {
		if head != callers*calls/counters {
			t.Errorf("%v ends at %d, want %d", ref, head, callers*calls/counters)
		}
	}
}

func TestHost_StopDrainsAcceptedCalls(t *testing.T) {
	defer goleak.VerifyNone(t)
	for range 20 {
		c := newHostFixture(t, nil)
		var submitted, answered, refused atomic.Int64
		var working sync.WaitGroup
		begun := make(chan struct{}, 4)
		for who := range 4 {
			working.Go(func() {
				user := fmt.Sprint("user", who)
				for i := range 200 {
					if i == 20 {
						begun <- struct{}{}
					}
					submitted.Add(1)
					count := func(err *entity.Error) {
						answered.Add(1)
						switch {
						case err == nil:
						case err.Code == entity.Overloaded:
							refused.Add(1)
						default:
							t.Errorf("refused: %v", err)
						}
					}
					if i%3 == 0 {
						c.Submit(c.call(user, &LookRequest{CounterId: 1, Acts: []*Act{Get("a")}}), func(r entity.Result) { count(r.Err) })
						continue
					}
					call := c.call(user, &DoRequest{CounterId: uint64(1 + who), Acts: []*Act{Say("x")}})
					c.Submit(call, func(r entity.Result) { count(r.Err) })
				}
			})
		}
		<-begun
		c.stop()
		working.Wait()
		if submitted.Load() != answered.Load() {
			t.Errorf("%d calls, %d answers", submitted.Load(), answered.Load())
		}
		c.Submit(c.call("ann", &DoRequest{CounterId: 1}), func(r entity.Result) {
			if r.Err == nil || r.Err.Code != entity.Overloaded {
				t.Errorf("after Stop: %v", r.Err)
			}
		})
		asked := false
		c.Replay(c.caller("ann"), nil, entity.Conversation(c.caller("ann").Tenant, 1), 0, 1, func(p entity.Page) {
			asked = true
			if p.Err == nil || p.Err.Code != entity.Overloaded {
				t.Errorf("a page after Stop: %v", p.Err)
			}
		})
		if !asked {
			t.Error("a page that was asked for after Stop never comes")
		}
	}
}

// slowStore blocks when it is asked whether the disk is full.
type slowStore struct {
	*Store
	asked, answer chan struct{}
}

func (s slowStore) Low() bool {
	close(s.asked)
	<-s.answer
	return true
}

// Stop must wait for a call that was submitted earlier, even if the call has not reached its entity yet.
func TestHost_StopSeesRacingCall(t *testing.T) {
	store := slowStore{&Store{}, make(chan struct{}), make(chan struct{})}
	c := newHostFixture(t, nil, func(cfg *Config) { cfg.Storage = store })
	answered := make(chan *entity.Error, 1)
	var working sync.WaitGroup
	working.Go(func() {
		c.Submit(c.call("ann", &DoRequest{CounterId: 1}), func(r entity.Result) { answered <- r.Err })
	})
	<-store.asked
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if err := c.Stop(ctx); err == nil {
		t.Error("Stop says that all was answered")
	}
	close(store.answer)
	working.Wait()
	if err := <-answered; err == nil || err.Code != entity.Overloaded {
		t.Errorf("it was answered %v", err)
	}
}

// oneShotListener waits for one event.
type oneShotListener struct {
	ref  uint64
	once sync.Once
	over chan struct{}
}

func (l *oneShotListener) Published(e *entity.Event) {
	if e.Ref.ID == l.ref {
		l.once.Do(func() { close(l.over) })
	}
}

func (*oneShotListener) Released() {}

func TestHost_DeliversTells(t *testing.T) {
	defer goleak.VerifyNone(t)
	l := &oneShotListener{ref: 9, over: make(chan struct{})}
	c := newHostFixture(t, l)
	act := Say("here")
	for counter := uint64(9); counter > 1; counter-- {
		act = To(counter, act)
	}
	c.Submit(c.call("ann", &DoRequest{CounterId: 1, Acts: []*Act{Say("x"), act}}), func(r entity.Result) {
		if r.Err != nil {
			t.Error(r.Err)
		}
	})
	<-l.over
	c.stop()
	again := newHostFixture(t, nil, func(cfg *Config) { cfg.Storage = c.store })
	again.stop()
	if n := again.PendingTells(); n > 1 {
		t.Errorf("%d tells are pending after a restart", n)
	}
}

func TestHost_FailedCommitIsFatal(t *testing.T) {
	defer goleak.VerifyNone(t)
	c := newHostFixture(t, nil)
	broken := errors.New("the disk is on fire")
	c.store.Synced = func([]entity.Write) error { return broken }
	c.Submit(c.call("ann", &DoRequest{CounterId: 1, Acts: []*Act{Say("x")}}), func(r entity.Result) {
		t.Errorf("answered: %v %v", r.Reply, r.Err)
	})
	if err := <-c.fatal; !errors.Is(err, broken) {
		t.Errorf("fatal = %v", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if err := c.Stop(ctx); err == nil {
		t.Error("Stop says that all was answered")
	}
}

func TestHost_StartFailsOnUnreadableStore(t *testing.T) {
	defer goleak.VerifyNone(t)
	c := newHostFixture(t, nil)
	done := make(chan struct{})
	c.Submit(c.call("ann", &DoRequest{CounterId: 1, Acts: []*Act{Say("x"), To(2, Say("y"))}}), func(entity.Result) { close(done) })
	<-done
	c.stop()
	// This key records the last commit. It is the first of the node's own rows.
	key := entity.Key{0xFF, 0xFF, 0, 0, 0, 0, 0, 0x08}
	if err := c.store.Commit([]entity.Write{{Key: key, Val: []byte{0xff}}}); err != nil {
		t.Fatal(err)
	}
	config := c.Config
	if _, err := Start(config); err == nil {
		t.Error("it starts")
	}
}

func TestDispatcher_RunsInOrderUntilStopped(t *testing.T) {
	var running sync.WaitGroup
	w := newDispatcher(&running)
	var got []int
	next, taken := 0, 0
	schedule := func(n int) {
		for range n {
			i := next
			next++
			w.Schedule(func() { got = append(got, i) })
		}
	}
	for _, n := range []int{1, 5, 40, 3, 100, 0, 7} {
		schedule(n)
		for range n / 2 {
			w.take()()
			taken++
		}
	}
	for taken < next {
		w.take()()
		taken++
	}
	for i, n := range got {
		if i != n {
			t.Fatalf("turn %d ran as number %d", n, i)
		}
	}
	if len(got) != next {
		t.Errorf("%d turns ran, want %d", len(got), next)
	}
	schedule(3)
	w.stop()
	schedule(3)
	w.start()
	running.Wait()
	if len(got) != next-6 {
		t.Errorf("%d turns ran after the stop", len(got)-(next-6))
	}
}

// A busyActor is an actor whose mailbox is never empty until it is told to stop.
type busyActor struct{ stop <-chan struct{} }

type keepBusy struct{}

func (e busyActor) run(ctx actor.Context, w *dispatcher, ran int) {
	select {
	case <-e.stop:
	default:
		ctx.Send(ctx.Self(), keepBusy{})
	}
	if ran%turnsPerWorker == 0 {
		w.addWorker()
	}
}

func TestDispatcher_BusyEntitiesStarveNoOthers(t *testing.T) {
	var running sync.WaitGroup
	w := newDispatcher(&running)
	w.start()
	system := actor.NewActorSystem()
	spawn := func(f actor.ReceiveFunc) *actor.PID {
		return system.Root.Spawn(actor.PropsFromFunc(f, actor.WithDispatcher(w), actor.WithMailbox(actor.UnboundedLockfree())))
	}
	stop, ran := make(chan struct{}), make(chan struct{})
	for range 2 * runtime.GOMAXPROCS(0) {
		n := 0
		busy := spawn(func(ctx actor.Context) {
			if _, ok := ctx.Message().(keepBusy); ok {
				n++
				busyActor{stop}.run(ctx, w, n)
			}
		})
		system.Root.Send(busy, keepBusy{})
	}
	quiet := spawn(func(ctx actor.Context) {
		if _, ok := ctx.Message().(keepBusy); ok {
			close(ran)
		}
	})
	system.Root.Send(quiet, keepBusy{})
	<-ran // Blocks forever if the busy actor starves the quiet one.
	close(stop)
	w.stop()
	running.Wait()
}

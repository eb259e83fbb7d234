package host

import (
	"context"
	"fmt"
	"log/slog"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/storage/tick"
)

// A Host is a Core in production: protoactor-go schedules the entities, one goroutine
// commits, and one releases.
type Host struct {
	*Core
	reader        *Reader
	ownsReader    bool // Stop also stops reader
	onCommitError func(error)

	system           *actor.ActorSystem
	props            *actor.Props // of all entities
	workers          *dispatcher
	wake             chan struct{}
	durable          chan *Group
	releasing        sync.WaitGroup                   // the groups in durable, and the one that is being released
	replicateRequest atomic.Pointer[replicateRequest] // passed from Replicate to the committer
	draining         atomic.Bool

	stop    context.CancelFunc
	ticking sync.Mutex
	running sync.WaitGroup
}

type replicateRequest struct {
	log   ReplicatedLog
	begun chan struct{}
}

const (
	// tickInterval is the time between two calls of Core.Tick.
	tickInterval = time.Second
	// turnsPerWorker is how many jobs of one entity run in a row before another worker
	// is started for the entity that has waited longest.
	turnsPerWorker = 64
	// registryBuckets replaces protoactor's 1,024 buckets of 32 maps, which keep 10 MB once each map has held an
	// actor (kith load idle). This loses the entries of protoactor's own two processes, which nothing looks up.
	registryBuckets = 4
)

// Start opens a single node on a store and runs it until Stop. It overrides cfg.Scheduler. cfg.Clock
// defaults to SystemClock.
func Start(cfg Config) (*Host, error) {
	r, err := Open(cfg)
	if err != nil {
		return nil, err
	}
	h, err := r.Lead(nil, cfg.Fatal)
	if err != nil {
		r.Stop()
		return nil, err
	}
	h.ownsReader = true
	return h, nil
}

// Lead runs the entities until Stop. log is nil on a single node. If a commit fails, the Host calls lost
// and stops committing.
func (r *Reader) Lead(log ReplicatedLog, lost func(error)) (*Host, error) {
	ctx, cancel := context.WithCancel(context.Background())
	h := &Host{
		reader: r, onCommitError: lost, stop: cancel,
		system: actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
			return slog.New(slog.DiscardHandler) // The Core's metrics cover these events.
		})),
		wake:    make(chan struct{}, 1),
		durable: make(chan *Group, 1), // One group is released while the next one syncs.
	}
	h.workers = newDispatcher(&h.running)
	h.props = actor.PropsFromProducer(func() actor.Actor { return &entityActor{workers: h.workers} },
		actor.WithDispatcher(h.workers), actor.WithMailbox(actor.UnboundedLockfree()))
	registry := h.system.ProcessRegistry.LocalPIDs
	registry.LocalPIDs = slices.Clone(registry.LocalPIDs[:registryBuckets])
	core, err := r.NewCore(actorScheduler{h}, log)
	h.Core = core
	if err != nil {
		cancel()
		h.system.Shutdown()
		return nil, err
	}
	h.running.Go(func() { h.commit(ctx) })
	h.running.Go(h.release)
	h.running.Go(func() { h.tick(ctx) })
	h.workers.start()
	actorScheduler{h}.Wake()
	return h, nil
}

// Replicate switches a single node to a cluster's replicated log. It returns once all earlier commits are
// published.
func (h *Host) Replicate(log ReplicatedLog) {
	s := &replicateRequest{log, make(chan struct{})}
	h.replicateRequest.Store(s)
	actorScheduler{h}.Wake()
	<-s.begun
}

// Submit is like Core.Submit, but rejects calls during shutdown.
func (h *Host) Submit(call *entity.Call, done func(entity.Result)) {
	h.inFlight.Add(1) // Increment before checking draining, so that Stop waits for this call.
	defer h.inFlight.Add(-1)
	if h.draining.Load() {
		done(h.overloaded(entity.ErrServerStopping))
		return
	}
	h.Core.Submit(call, done)
}

// Stop shuts down gracefully. It rejects new calls and queries, and waits for accepted ones until ctx is
// done.
func (h *Host) Stop(ctx context.Context) error {
	h.draining.Store(true)
	if h.ownsReader {
		h.reader.Drain()
	}
	poll := time.NewTicker(5 * time.Millisecond)
	defer poll.Stop()
	var err error
	for !h.Idle() && err == nil {
		select {
		case <-poll.C:
		case <-ctx.Done():
			err = fmt.Errorf("calls still in flight: %w", ctx.Err())
		}
	}
	h.Abandon()
	if h.ownsReader {
		h.reader.Stop()
	}
	return err
}

// Abandon stops immediately, without replying to pending calls.
func (h *Host) Abandon() {
	h.stop()
	h.End()
	h.workers.stop()
	h.running.Wait()
	h.End() // Reset the metrics that the last jobs changed.
	h.system.Shutdown()
}

// commit makes outcomes durable, group by group.
func (h *Host) commit(ctx context.Context) {
	defer close(h.durable)
	for {
		select {
		case <-ctx.Done():
			return
		case <-h.wake:
		}
		for g := h.next(); g != nil; g = h.next() {
			if err := h.Sync(g); err != nil {
				h.onCommitError(fmt.Errorf("commit: %w", err))
				return
			}
			if g.shared { // Release inline: it is cheap, and the next group must see these tells.
				h.Release(g)
				continue
			}
			h.releasing.Add(1)
			h.durable <- g
		}
	}
}

// next applies any pending Replicate request, and returns the next group.
func (h *Host) next() *Group {
	if h.replicateRequest.Load() != nil {
		s := h.replicateRequest.Swap(nil)
		h.releasing.Wait()
		h.replicatedLog = s.log
		close(s.begun)
	}
	return h.Take()
}

// release releases groups in the order of their commits.
func (h *Host) release() {
	for g := range h.durable {
		h.Release(g)
		h.releasing.Done()
	}
}

// Tick runs Core.Tick, serialized with the background ticker. Tests call it to avoid waiting for the next
// tick.
func (h *Host) Tick() {
	h.ticking.Lock()
	defer h.ticking.Unlock()
	h.Core.Tick()
}

func (h *Host) tick(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.After(tickInterval):
			h.Tick()
		}
	}
}

// actorScheduler is the Scheduler of a Host.
type actorScheduler struct{ *Host }

// Spawn starts an actor for the entity.
func (a actorScheduler) Spawn(b *Activation) { b.Handle = a.system.Root.Spawn(a.props) }

// Send puts a job into the entity's mailbox.
func (a actorScheduler) Send(b *Activation, j *Job) { a.system.Root.Send(b.Handle.(*actor.PID), j) }

// Stop ends the actor of an activation that has no jobs left. Messages that were sent after a stop
// would be lost.
func (a actorScheduler) Stop(b *Activation) { a.system.Root.Stop(b.Handle.(*actor.PID)) }

// Wake tells the committing goroutine that the queues are not empty.
func (a actorScheduler) Wake() {
	select {
	case a.wake <- struct{}{}:
	default: // A wakeup is already pending.
	}
}

// Query hands f to the pool.
func (a actorScheduler) Query(f func()) bool {
	return !a.draining.Load() && queryPool{r: a.reader}.Query(f)
}

// After runs f in its own goroutine after d.
func (actorScheduler) After(d time.Duration, f func()) func() bool { return time.AfterFunc(d, f).Stop }

// entityActor runs the jobs of one activation.
type entityActor struct {
	workers *dispatcher
	ran     int
}

// Receive runs a job. The kernel recovers panics in features, so a panic here means a broken host
// invariant and is fatal.
func (t *entityActor) Receive(ctx actor.Context) {
	j, ok := ctx.Message().(*Job)
	if !ok {
		return
	}
	defer func() {
		if p := recover(); p != nil {
			j.activation.core.Fatal(fmt.Errorf("the host panicked: %v\n%s", p, debug.Stack()))
		}
	}()
	j.activation.Run(j)
	t.ran++
	if t.ran%turnsPerWorker == 0 {
		t.workers.addWorker()
	}
}

// dispatcher runs actors on a small pool of goroutines, because starting one per message costs more
// than most Steps. Steps block only to read the store.
type dispatcher struct {
	running *sync.WaitGroup

	mu      sync.Mutex // guards the fields below
	more    sync.Cond
	waiting fifo[func()] // at most one for each live entity
	stopped bool
}

func newDispatcher(running *sync.WaitGroup) *dispatcher {
	w := &dispatcher{running: running}
	w.more.L = &w.mu
	return w
}

func (w *dispatcher) start() {
	for range 2 * runtime.GOMAXPROCS(0) {
		w.running.Go(func() {
			for turn := w.take(); turn != nil; turn = w.take() {
				turn()
			}
		})
	}
}

// stop lets each worker finish its current turn. Queued turns are dropped, because the store may be about
// to close.
func (w *dispatcher) stop() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stopped = true
	w.more.Broadcast()
}

// take waits for the next turn, and returns nil after stop.
func (w *dispatcher) take() func() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for w.waiting.len() == 0 && !w.stopped {
		w.more.Wait()
	}
	if w.stopped {
		return nil
	}
	return w.waiting.pop()
}

// addWorker starts a goroutine for the entity that has waited longest. A mailbox keeps its
// worker until it is empty, so without this a few busy entities could block all others.
func (w *dispatcher) addWorker() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.waiting.len() > 0 && !w.stopped {
		w.running.Go(w.waiting.pop())
	}
}

// Schedule queues an actor's turn without blocking.
func (w *dispatcher) Schedule(turn func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.waiting.push(turn)
	w.more.Signal()
}

// Throughput returns the number of messages that an actor handles before yielding.
func (w *dispatcher) Throughput() int { return turnsPerWorker }

// Await submits a call, and waits for its reply.
func (h *Host) Await(call *entity.Call) (proto.Message, error) { return Await(h.Submit, call) }

// Await passes a call to submit, and waits for its reply.
func Await(submit func(*entity.Call, func(entity.Result)), call *entity.Call) (proto.Message, error) {
	answer := make(chan entity.Result, 1)
	submit(call, func(r entity.Result) { answer <- r })
	r := <-answer
	if r.Err != nil {
		return nil, r.Err
	}
	return r.Reply, nil
}

package push

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/internal/legal"
	"kith.example/internal/outbound"
	"kith.example/internal/workgroup"
)

// ConsumerName identifies the Worker as a journal consumer.
const ConsumerName = "push"

const (
	// MaxConnections is the maximum number of connections that a Worker holds, both active and idle.
	MaxConnections = maxInFlight + maxPerPool + maxDedicatedConnections + 2*outbound.MaxIdleConnections

	// stopGrace is how long in-flight attempts can continue during shutdown. Interrupted attempts are
	// retried later.
	stopGrace = time.Second
)

// Deps holds a Worker's dependencies.
type Deps struct {
	Registry *entity.Registry
	Secret   entity.Secret
	Tenants  *tenancy.Registry
	Settings func(*tenancy.Tenant) Config // returns validated settings
	Version  string                       // server version for the User-Agent header
	Now      func() time.Time             // clock for request signatures
	Log      *slog.Logger
	Metrics  prometheus.Registerer
	Sets     SetRouter // nil if there can be only one replica set

	Cores int // the CPU cores that the server may use; scales the concurrency
}

// A Node executes a Worker's entity calls. host.Host implements it.
type Node interface {
	invoke.Submitter
	// WithView calls look with a View of the caller's user entity, and blocks until look returns.
	WithView(who entity.Caller, look func(v *entity.View)) *entity.Error
}

// A Worker sends push notifications for all tenants. It implements host.Consumer. Events are queued until
// Serve is called.
type Worker struct {
	deps           Deps
	net            *httpClient
	metrics        *metrics
	tenants        *tenancy.Slot[tenant]
	translators    map[string]func(string) string // by language
	sentType       uint32                         // event type of MessageSent
	givenUpType    uint32                         // event type of PushGivenUp
	node           Node                           // set by Serve
	streams        *limiter.Queue                 // limits attempts at multiplexed providers
	senderSlots    *limiter.Pool
	localWork      semaphore        // see admit
	ready          chan *eventQueue // queues due for a round; sized so that sends never block
	attemptTimeout time.Duration
	handoffTimeout time.Duration
	firstRun       uint32 // random; see runID

	group *workgroup.Group

	idle      chan *sender // unbuffered; passes a sender to a goroutine that waits in runSenders
	idleCount atomic.Int32

	epoch atomic.Uint64 // incremented by Yield

	mu      sync.Mutex // guards the fields below
	queues  map[entity.Ref]*eventQueue
	events  int // total across all queues
	senders map[deviceKey]*sender
	pools   map[poolKey]*providerPool
}

// tenant holds one tenant's providers and concurrency limits.
type tenant struct {
	name, label     string
	config          Config
	err             error // why providers is empty
	wait            time.Duration
	providers       map[pb.PushAddress_Provider]provider
	browsers        semaphore // limits attempts at responsive but unknown Web Push services
	unproven        semaphore // limits attempts at new or unresponsive providers
	unprovenSenders int       // senders for unproven providers; guarded by Worker.mu

	recipients map[string]*recipient // by user ID; guarded by Worker.mu
	logged     map[refusal]bool      // guarded by Worker.mu
}

// New returns a Worker. It fails if the metrics cannot be registered.
func New(deps Deps) (*Worker, error) {
	w := &Worker{
		deps: deps, net: newHTTPClient(deps), attemptTimeout: attemptTimeout,
		translators: map[string]func(string) string{"ru": legal.Translator("ru"), "zh": legal.Translator("zh")},
		sentType:    numberOf(&pb.MessageSent{}), givenUpType: numberOf(&pb.PushGivenUp{}),
		ready:  make(chan *eventQueue, entity.MaxConcurrentEvents),
		queues: map[entity.Ref]*eventQueue{}, senders: map[deviceKey]*sender{}, pools: map[poolKey]*providerPool{},
	}
	w.handoffTimeout = handoffTimeout
	w.idle = make(chan *sender)
	w.localWork = make(semaphore, max(deps.Cores, 1)*localWorkPerCore)
	w.firstRun = rand.Uint32()
	w.net.inFlight = deps.Tenants.Limiter().NewQueue(limiter.Config{Name: "push_attempts", Capacity: maxSenders}, maxInFlight)
	w.streams = deps.Tenants.Limiter().NewQueue(limiter.Config{Name: "push_streams", Capacity: maxSenders}, maxStreams)
	w.senderSlots = deps.Tenants.Limiter().NewPool(limiter.Config{Name: "push_senders", Capacity: maxSenders})
	w.tenants = tenancy.NewSlot(w.newTenant)
	w.group = workgroup.New(deps.Log)
	var err error
	w.metrics, err = newMetrics(deps.Metrics)
	return w, err
}

func (w *Worker) newTenant(of *tenancy.Tenant, old *tenant) *tenant {
	c := w.deps.Settings(of)
	if old != nil && old.config == c {
		return old
	}
	t := &tenant{
		name: of.Name, label: of.Label(), config: c, wait: cmp.Or(c.Wait, defaultWait),
		browsers: make(semaphore, maxToBrowsers), unproven: make(semaphore, maxUnproven), recipients: map[string]*recipient{},
		logged: map[refusal]bool{},
	}
	t.providers, t.err = c.providers(w.net)
	if t.err == nil {
		t.providers[pb.PushAddress_WEB_PUSH].(*webPush).key = w.deps.Secret.PushKey(of.Number)
	}
	for kind := range t.providers { // Initialize the series, so that the failure rate alert has a denominator.
		w.metrics.attempts.WithLabelValues(t.label, label(kind), accepted)
	}
	return t
}

// tenant returns a tenant's state, or nil if the tenant has been removed.
func (w *Worker) tenant(t entity.Tenant) *tenant { return w.tenants.Of(w.deps.Tenants.Get(t)) }

// LoadKeys reads a tenant's key files, if it has any. It also initializes the metrics of a tenant that has
// its own label.
func (w *Worker) LoadKeys(t *tenancy.Tenant) error {
	if offer := w.deps.Settings(t).Offer(); (offer.FCM || offer.APNs || t.Label() == t.Name) && w.tenants.Of(t).err != nil {
		return fmt.Errorf("push.%w", w.tenants.Of(t).err)
	}
	return nil
}

func numberOf(event proto.Message) uint32 {
	return proto.GetExtension(event.ProtoReflect().Descriptor().Options(), pb.E_Event).(*pb.EventType).Number
}

// Serve starts sending notifications in the background. It must be called only once.
func (w *Worker) Serve(node Node) {
	w.mu.Lock()
	w.node = node
	w.mu.Unlock()
	for range min(max(w.deps.Cores*roundsPerCore, minRounds), maxRounds) {
		w.group.Go(w.runRounds)
	}
}

// Stop shuts down the Worker. Queued events are not acknowledged, so they are redelivered after a restart.
func (w *Worker) Stop(ctx context.Context) {
	w.group.Stop(ctx, stopGrace)
	w.net.close()
}

// start starts an internal call on behalf of user, or as the server itself if user is empty.
func (w *Worker) start(t entity.Tenant, user string, req proto.Message) invoke.Future {
	caller := entity.Caller{Tenant: t}
	if user != "" {
		caller = entity.UserCaller(t, user, "")
	}
	return invoke.Start(w.node, w.deps.Registry, caller, req)
}

// await waits for a call's reply, or for the shutdown grace period to end.
func await[Resp proto.Message](w *Worker, call invoke.Future) (Resp, error) {
	return invoke.Await[Resp](w.group.GraceContext(), call)
}

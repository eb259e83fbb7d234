package push

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/invoke"
	"kith/actors/pb"
	"kith/internal/legal"
	"kith/internal/outbound"
	"kith/internal/workgroup"
)

// ConsumerName is the name under which a Worker follows the journal.
const ConsumerName = "push"

const (
	// MaxConnections is the maximum number of connections that a Worker has open: those in use, and the idle ones of
	// both transports.
	MaxConnections = maxInFlight + 2*outbound.MaxIdleConnections

	// stopGrace is how long attempts may go on when the server shuts down. One that is cut off is made again.
	stopGrace = time.Second
)

// Deps has what a Worker needs.
type Deps struct {
	Registry *entity.Registry
	Secret   entity.Secret
	Tenants  map[string]Config // by name; validated
	Version  string            // of the server, for the User-Agent header
	Now      func() time.Time  // the time in signatures
	Log      *slog.Logger
	Metrics  prometheus.Registerer
}

// A Node runs the calls of a Worker. host.Host is one.
type Node interface {
	invoke.Node
	// WithView calls look with a View of somebody's own entity, and waits until it returns.
	WithView(who entity.Caller, look func(v *entity.View)) *entity.Error
}

// A Worker sends the notifications of all tenants. It implements host.Consumer. Events wait until Serve is called.
type Worker struct {
	deps           Deps
	net            *httpClient
	metrics        *metrics
	byName         map[string]*tenant
	translators    map[string]func(string) string // by language
	sentType       uint32                         // the number of MessageSent
	givenUpType    uint32                         // and that of PushGivenUp
	badges         badgeCache
	node           Node // set by Serve
	inFlight       semaphore
	ready          chan *eventQueue // queues whose round can begin; each has an event, so there is always room
	attemptTimeout time.Duration

	group *workgroup.Group

	epoch atomic.Uint64 // counts the calls of Yield

	mu      sync.Mutex // guards the fields below
	tenants map[entity.Tenant]*tenant
	queues  map[entity.Ref]*eventQueue
	events  int // in all queues
	senders map[deviceKey]*sender
	pools   map[poolKey]*providerPool
}

// A tenant has what the Worker knows of one.
type tenant struct {
	name            string
	wait            time.Duration
	providers       map[pb.PushAddress_Provider]provider
	web             *webPush
	browsers        semaphore // attempts at services of Web Push that answer
	unproven        semaphore // attempts at providers that are new or do not answer
	unprovenSenders int       // senders that wait for these; Worker.mu guards it

	recipients map[string]*recipient // by user id; Worker.mu guards it
}

// New reads the keys of the providers.
func New(deps Deps) (*Worker, error) {
	w := &Worker{
		deps: deps, net: newHTTPClient(deps), byName: map[string]*tenant{}, attemptTimeout: attemptTimeout,
		translators: map[string]func(string) string{"ru": legal.Translator("ru"), "zh": legal.Translator("zh")},
		sentType:    numberOf(&pb.MessageSent{}), givenUpType: numberOf(&pb.PushGivenUp{}),
		inFlight: make(semaphore, maxInFlight), ready: make(chan *eventQueue, entity.MaxConcurrentEvents),
		queues: map[entity.Ref]*eventQueue{}, senders: map[deviceKey]*sender{}, pools: map[poolKey]*providerPool{},
	}
	for name, c := range deps.Tenants {
		providers, err := c.providers(w.net)
		if err != nil {
			return nil, fmt.Errorf("tenants.%s.push.%w", name, err)
		}
		w.byName[name] = &tenant{
			name: name, wait: cmp.Or(c.Wait, defaultWait), providers: providers, web: providers[pb.PushAddress_WEB_PUSH].(*webPush),
			browsers: make(semaphore, maxToBrowsers), unproven: make(semaphore, maxUnproven), recipients: map[string]*recipient{},
		}
	}
	var err error
	w.metrics, err = newMetrics(deps.Metrics)
	for _, t := range w.byName { // So that the alert has something to divide by.
		for kind := range t.providers {
			w.metrics.attempts.WithLabelValues(t.name, label(kind), accepted)
		}
	}
	w.group = workgroup.New(deps.Log)
	return w, err
}

func numberOf(event proto.Message) uint32 {
	return proto.GetExtension(event.ProtoReflect().Descriptor().Options(), pb.E_Event).(*pb.EventType).Number
}

// Serve begins to send. Call it once.
func (w *Worker) Serve(node Node) {
	tenants := map[entity.Tenant]*tenant{}
	for name, t := range w.byName {
		if number, ok := node.Tenant(name); ok {
			tenants[number], t.web.key = t, w.deps.Secret.PushKey(number)
		}
	}
	w.mu.Lock()
	w.node, w.tenants = node, tenants
	w.mu.Unlock()
	for range maxRounds {
		w.group.Go(w.runRounds)
	}
	w.group.Go(w.ageBadges)
}

// Stop ends all work. Events that wait are not reported as done, so they come again after the next start.
func (w *Worker) Stop(ctx context.Context) {
	w.group.Stop(ctx, stopGrace)
	w.net.close()
}

// start makes a call of the server, as a user or, without one, in nobody's name.
func (w *Worker) start(t entity.Tenant, user string, req proto.Message) invoke.Future {
	caller := entity.Caller{Tenant: t}
	if user != "" {
		caller = entity.UserCaller(t, user, "")
	}
	return invoke.Start(w.node, w.deps.Registry, caller, req)
}

// await returns the reply of a call.
func await[Resp proto.Message](w *Worker, call invoke.Future) (Resp, error) {
	return invoke.Await[Resp](w.group.GraceContext(), call)
}

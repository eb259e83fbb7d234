package webhooks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/internal/outbound"
	"kith.example/internal/workgroup"
)

const (
	// maxInFlight limits concurrent attempts across all tenants. Each uses a goroutine and a connection.
	maxInFlight = 256
	// maxInFlightPerTenant limits one tenant's concurrent attempts. At 100 ms per response, it allows 160
	// events per second.
	maxInFlightPerTenant = 16
	// maxWaiting limits one tenant's queued tasks, which take about 100 bytes each. Further tasks fail,
	// and the host retries them later.
	maxWaiting = 10_000
	// breakerThreshold is the number of consecutive failures that opens the circuit breaker. It is more
	// than an endpoint's restart causes. While the breaker is open, tasks fail without a request, so that
	// retries from many conversations do not flood the endpoint. If the endpoint returns error statuses,
	// each event still gets its first attempt, because one user may have provoked the errors.
	breakerThreshold = 20
	// minBreakerPause is how long the circuit breaker first stays open. Each failed probe doubles the
	// pause up to maxBreakerPause, which is therefore the longest delay in detecting a recovery.
	minBreakerPause = time.Second
	maxBreakerPause = 30 * time.Second
	// stopGrace is how long in-flight attempts may continue during shutdown. It is enough for most
	// responses. An interrupted event may be delivered twice.
	stopGrace = time.Second

	// MaxConnections is the maximum number of open connections of a Worker, including the idle connections
	// of both transports.
	MaxConnections = maxInFlight + maxChecks + 2*outbound.MaxIdleConnections
)

// ConsumerName is the Worker's name as a journal consumer.
const ConsumerName = "webhooks"

// Config is the configuration of a Worker.
type Config struct {
	Registry *entity.Registry
	Tenants  *tenancy.Registry
	Webhook  func(*tenancy.Tenant) outbound.Webhook // returns validated settings
	Version  string                                 // the server's version, for the User-Agent header
	Log      *slog.Logger
	Metrics  prometheus.Registerer
	SignedAt func() time.Time // the clock for signature timestamps; defaults to time.Now

	// The remaining fields are needed only for callbacks.
	Callbacks func(*tenancy.Tenant) map[string]outbound.Callback // returns validated settings by ID
	App       func(context.Context, entity.Tenant) (appKey, filesURL string)
	Online    func(users []entity.Ref) map[entity.Ref]bool
}

// A Worker makes one delivery attempt for each event passed to Handle. It queues events until Serve is
// called, and then serves tenants round robin.
type Worker struct {
	config           Config
	show             *entity.Method // reads a conversation event
	showAccount      *entity.Method // reads an account event
	showReport       *entity.Method // reads a tenant event
	publicOnly       *http.Transport
	unrestricted     *http.Transport // may also connect to addresses that are not public
	metrics          *metrics
	attempts, checks *limiter.Pool // in progress

	// Tests override these fields. They default to the corresponding constants and time.Now.
	attemptTimeout, checkTimeout time.Duration
	now                          func() time.Time
	perTenant, maxWaiting        int

	group *workgroup.Group // attempts and checks

	mu        sync.Mutex       // guards the fields below
	node      invoke.Submitter // nil before Serve
	stopped   bool
	queues    *tenancy.Slot[tenantQueue]
	callbacks *tenancy.Slot[callbackQueues]
	removed   tenantQueue           // for the events of removed tenants
	backlog   map[*tenantQueue]bool // queues with waiting tasks
	runnable  []*tenantQueue        // queues that may start an attempt, in round-robin order
	senders   map[sender]*senderChecks
}

// tenantQueue holds one tenant's pending deliveries and the health of its endpoint. Worker.mu
// guards it.
type tenantQueue struct {
	number         entity.Tenant
	label          string    // for metrics
	endpoint       *endpoint // nil if the tenant has no webhook
	waiting        []task
	inFlight       int
	listed         bool      // set while the queue is in Worker.runnable
	dropping       bool      // whether the warning about dropped events was logged
	events, checks health    // separate, because an endpoint may reject events but still check messages
	checked        string    // the sender of the most recently completed check
	attempts       []Attempt // recent attempts, oldest first

	callback string // the callback's ID, or "" for the webhook
	replay   replayState
}

// health is an endpoint's circuit breaker state for either deliveries or checks.
type health struct {
	failures    int       // consecutive; 0 after a success
	pausedUntil time.Time // no attempts are made before this time
	last        error     // the most recent failure
	answers     bool      // whether the last failed delivery received an HTTP response
	// failed contains up to maxWaiting entities whose last attempt failed. It is nil for checks.
	failed map[entity.Ref]bool
}

// A task is an event to deliver, with the function that receives the outcome.
type task struct {
	event entity.JournalEntry
	done  func(error)
	room  *pb.CallbackMessage // set for a room message, which is in no log
}

var (
	errQueueFull = errors.New("the tenant's delivery queue is full")
	errStopping  = errors.New("the server is shutting down")
)

// New returns a Worker. It checks messages immediately, but delivers no events before Serve.
func New(cfg Config) (*Worker, error) {
	if cfg.SignedAt == nil {
		cfg.SignedAt = time.Now
	}
	w := &Worker{
		config: cfg, attemptTimeout: attemptTimeout, checkTimeout: checkTimeout, now: time.Now,
		perTenant: maxInFlightPerTenant, maxWaiting: maxWaiting,
		publicOnly: outbound.NewTransport(false), unrestricted: outbound.NewTransport(true),
		backlog: map[*tenantQueue]bool{}, senders: map[sender]*senderChecks{},
	}
	w.attempts = cfg.Tenants.Limiter().NewPool(limiter.Config{Name: "webhooks", Capacity: maxInFlight})
	w.checks = cfg.Tenants.Limiter().NewPool(limiter.Config{Name: "message_checks", Capacity: maxChecks})
	w.show = cfg.Registry.ByName(showMethod)
	if w.show == nil {
		return nil, fmt.Errorf("method %s is not registered", showMethod)
	}
	// Registered by the same feature as showMethod.
	w.showAccount = cfg.Registry.ByName(showAccountMethod)
	w.showReport = cfg.Registry.ByName(showReportMethod)
	w.queues = tenancy.NewSlot(w.updateQueue)
	w.callbacks = tenancy.NewSlot(w.updateCallbackQueues)
	var err error
	w.metrics, err = newMetrics(cfg.Metrics)
	w.group = workgroup.New(cfg.Log)
	return w, err
}

// endpoint creates the endpoint of a valid hook.
func (w *Worker) endpoint(tenant string, hook outbound.Webhook) *endpoint {
	e := &endpoint{hook: hook, tenant: tenant, url: hook.URL, agent: "kith/" + w.config.Version, transport: w.publicOnly, now: w.config.SignedAt}
	if hook.InsecurePrivateAddresses {
		e.transport = w.unrestricted
	}
	return e
}

// updateQueue creates a tenant's queue, or applies changed settings to it. A changed webhook resets the
// circuit breaker, and takes effect with the next attempt. w.mu is held.
func (w *Worker) updateQueue(t *tenancy.Tenant, tq *tenantQueue) *tenantQueue {
	tq = cmp.Or(tq, &tenantQueue{number: t.Number})
	hook := w.config.Webhook(t)
	if tq.endpoint != nil && tq.endpoint.hook == hook {
		return tq
	}
	tq.endpoint = nil
	tq.label = ""
	tq.events = health{}
	tq.checks = health{}
	tq.dropping = false
	if hook.Set() {
		tq.endpoint = w.endpoint(t.Name, hook)
		tq.label = t.Label()
	}
	return tq
}

// Wants reports whether a tenant has a webhook. A newly added webhook receives only future events.
func (w *Worker) Wants(number entity.Tenant) bool {
	t := w.config.Tenants.Get(number)
	return t != nil && w.config.Webhook(t).Set()
}

// Serve starts delivering events, including those already queued. Call it once.
func (w *Worker) Serve(node invoke.Submitter) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.node = node
	w.dispatch()
}

// Handle queues one delivery attempt and returns immediately. It calls done on another goroutine, with nil
// if the event was delivered or no longer needs to be.
func (w *Worker) Handle(e entity.JournalEntry, done func(error)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.enqueue(w.queue(e.Ref.Tenant), task{event: e, done: done}, w.maxWaiting)
}

// enqueue adds a task to a queue, or fails it if limit tasks are waiting. The caller must hold w.mu.
func (w *Worker) enqueue(tq *tenantQueue, t task, limit int) {
	switch {
	case w.stopped:
		go t.done(errStopping) // The goroutine exits when done returns.
	case len(tq.waiting) >= limit:
		w.count(tq, queueFull)
		go t.done(errQueueFull)
	default:
		tq.waiting = append(tq.waiting, t)
		w.backlog[tq] = true
		w.metrics.waiting.Inc()
		w.markRunnable(tq)
		w.dispatch()
	}
}

// Stop shuts down the Worker. In-flight attempts are interrupted after stopGrace, or when ctx ends. Every
// task's done function is called before Stop returns.
func (w *Worker) Stop(ctx context.Context) {
	w.mu.Lock()
	w.stopped = true
	w.mu.Unlock()
	w.Yield()
	w.group.Stop(ctx, stopGrace)
	w.publicOnly.CloseIdleConnections()
	w.unrestricted.CloseIdleConnections()
}

// Yield fails all queued tasks. Call it when another node becomes the leader and takes over delivery.
func (w *Worker) Yield() {
	w.mu.Lock()
	var left []task
	for tq := range w.backlog {
		left = append(left, tq.waiting...)
		tq.waiting = nil
	}
	clear(w.backlog)
	w.metrics.waiting.Set(0)
	w.mu.Unlock()
	for _, t := range left {
		t.done(errStopping)
	}
}

// queue returns a tenant's queue, creating it if needed. The caller must hold w.mu.
func (w *Worker) queue(t entity.Tenant) *tenantQueue {
	return cmp.Or(w.queues.Of(w.config.Tenants.Get(t)), &w.removed)
}

// markRunnable adds a queue to Worker.runnable if it may start an attempt and is not there yet. w.mu
// is held.
func (w *Worker) markRunnable(tq *tenantQueue) {
	if !tq.listed && w.ready(tq) {
		tq.listed = true
		w.runnable = append(w.runnable, tq)
	}
}

// ready reports whether a queue may start an attempt. Each consecutive failure lowers
// the number of concurrent attempts by one, down to one.
func (w *Worker) ready(tq *tenantQueue) bool {
	return len(tq.waiting) > 0 && tq.inFlight < max(1, w.perTenant-tq.events.failures)
}

// dispatch starts attempts round robin across tenants, each within its share of w.attempts. The caller
// must hold w.mu.
func (w *Worker) dispatch() {
	var overShare []*tenantQueue
	for w.node != nil && !w.stopped && len(w.runnable) > 0 {
		tq := w.runnable[0]
		w.runnable = w.runnable[1:]
		tq.listed = false
		if !w.ready(tq) {
			continue // Since it was listed, the endpoint has failed or another attempt has started.
		}
		slot, err := w.attempts.Take(limiter.Party{Tenant: tq.number}, 1)
		if err != nil {
			tq.listed = true
			overShare = append(overShare, tq)
			continue
		}
		t := tq.waiting[0]
		tq.waiting[0] = task{} // Let the task be garbage collected.
		tq.waiting = tq.waiting[1:]
		if len(tq.waiting) == 0 {
			delete(w.backlog, tq)
		}
		tq.inFlight++
		w.metrics.waiting.Dec()
		w.metrics.inFlight.Inc()
		w.markRunnable(tq)
		w.group.Go(func() { w.perform(tq, t, slot) }) // Exits within attemptTimeout or callbackAttemptTimeout.
	}
	w.runnable = append(overShare, w.runnable...)
}

// perform makes an attempt and reports the outcome.
func (w *Worker) perform(tq *tenantQueue, t task, slot limiter.Lease) {
	endpoint, err := w.availableEndpoint(tq, &tq.events, t.event.Ref)
	how := circuitOpen
	if err == nil {
		begun := time.Now()
		how = unreadable // The outcome if attempt panics.
		err = w.group.Try(func() (err error) {
			if tq.callback != "" {
				how, err = w.attemptCallback(tq, endpoint, t)
			} else {
				how, err = w.attempt(tq, endpoint, t.event)
			}
			return err
		})
		w.metrics.took.Observe(time.Since(begun).Seconds())
	}
	slot.Release()
	w.finishAttempt(tq, t.event.Ref, how, err)
	t.done(err)
}

// availableEndpoint returns a queue's endpoint, or the last error if the circuit breaker blocks attempts
// for the given entity. The endpoint is nil if the tenant or its webhook has been removed.
func (w *Worker) availableEndpoint(tq *tenantQueue, h *health, of entity.Ref) (*endpoint, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	current := w.queue(tq.number) // The lookups also apply changed settings.
	if tq.callback != "" {
		current = w.callbackQueue(tq.number, tq.callback)
	}
	if current != tq {
		return nil, nil
	}
	if w.now().Before(h.pausedUntil) && (!h.answers || h.failed[of]) {
		return nil, h.last
	}
	return tq.endpoint, nil
}

// finishAttempt records the outcome and starts the next attempts. To keep the log short, it
// logs only when an endpoint starts to fail and when it has recovered.
func (w *Worker) finishAttempt(tq *tenantQueue, of entity.Ref, how outcome, err error) {
	report := w.updateHealth(tq, &tq.events, how, err)
	w.mu.Lock()
	tq.events.note(of, err != nil && (how != circuitOpen || tq.events.failed[of]), w.maxWaiting)
	w.metrics.inFlight.Dec()
	tq.inFlight--
	w.markRunnable(tq)
	w.dispatch()
	w.mu.Unlock()
	report()
}

// note records whether an entity's last attempt failed. The host does not report abandoned events, so the
// set is cleared when it is full. Each entity then gets one extra attempt.
func (h *health) note(of entity.Ref, failed bool, most int) {
	if !failed {
		delete(h.failed, of)
		return
	}
	if h.failed == nil || len(h.failed) >= most && !h.failed[of] {
		h.failed = map[entity.Ref]bool{}
	}
	h.failed[of] = true
}

// updateHealth applies an outcome to the circuit breaker. It returns a function that logs any state
// change; call it without holding w.mu.
func (w *Worker) updateHealth(tq *tenantQueue, h *health, how outcome, err error) (report func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.count(tq, how)
	failures := h.failures
	switch how {
	case delivered:
		h.failures = 0
		h.pausedUntil = time.Time{}
	case vanished, unconfigured, unreadable, interrupted, circuitOpen: // These outcomes do not reflect the endpoint's health.
	default:
		h.failures++
		h.last = err
		h.answers = h == &tq.events && (how == redirected || how == refused || how == gone || how == serverError)
		// Error responses to checks never open the breaker, or a sender could provoke them to disable
		// checking.
		down := h == &tq.events || how == timedOut || how == unreachable
		if more := h.failures - breakerThreshold; more >= 0 && down {
			h.pausedUntil = w.now().Add(min(minBreakerPause<<min(more, 16), maxBreakerPause))
		}
	}
	first := failures == 0 && h.failures == 1
	well := failures > 0 && h.failures == 0
	tenant := tq.tenant()
	drops := how == unconfigured && !tq.dropping
	tq.dropping = tq.dropping || drops
	return func() {
		switch {
		case how == unreadable:
			w.config.Log.Error("failed to read webhook event", "error", err)
		case drops:
			w.config.Log.Warn("dropping queued events: tenant no longer has a webhook")
		case first:
			w.config.Log.Warn("webhook is failing; deliveries will be retried", "tenant", tenant, "error", err)
		case well:
			w.config.Log.Info("webhook recovered", "tenant", tenant, "failures", failures)
		}
	}
}

// count increments the metric for an outcome.
func (w *Worker) count(tq *tenantQueue, how outcome) {
	w.metrics.attempts.WithLabelValues(tq.label, string(how)).Inc()
}

// tenant returns the name of the queue's tenant, or an empty string if the tenant has no
// webhook. w.mu is held.
func (tq *tenantQueue) tenant() string {
	if tq.endpoint == nil {
		return ""
	}
	return tq.endpoint.tenant
}

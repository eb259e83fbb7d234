package webhooks

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith/actors/entity"
	"kith/actors/invoke"
	"kith/internal/outbound"
	"kith/internal/workgroup"
)

const (
	// maxInFlight bounds the concurrent attempts of all tenants. 256: each takes a
	// goroutine and a connection. A tenant whose endpoint is down is soon limited to
	// one attempt, so it takes 256 such tenants to delay the others.
	maxInFlight = 256
	// maxInFlightPerTenant bounds the concurrent attempts of one tenant. 16: an
	// endpoint that responds in 100 ms receives 160 events a second.
	maxInFlightPerTenant = 16
	// maxWaiting bounds the tasks of one tenant that wait here. Further tasks go back
	// to the host, which retries them later. 10,000: each takes about 100 bytes.
	maxWaiting = 10_000
	// breakerThreshold is the number of consecutive failures after which an endpoint counts as down.
	// Its tasks then fail without an attempt: otherwise a thousand conversations would try it
	// a hundred times a second. 20: a restart of the endpoint causes fewer. While it still answers,
	// each event has its first attempt, because somebody may have provoked the errors.
	breakerThreshold = 20
	// minBreakerPause is the first pause after an endpoint counts as down. After the pause one
	// attempt is made. If it fails, the pause doubles, up to maxBreakerPause, which is also the
	// longest time until a recovered endpoint is noticed.
	minBreakerPause = time.Second
	maxBreakerPause = 30 * time.Second
	// stopGrace is how long attempts in progress may continue when the server shuts
	// down. 1 s: most responses arrive in that time. An interrupted event may be
	// delivered twice.
	stopGrace = time.Second

	// MaxConnections is the maximum number of connections that a Worker has open, each with a
	// file descriptor: those in use, and the idle ones of both transports.
	MaxConnections = maxInFlight + maxChecks + 2*outbound.MaxIdleConnections
)

// ConsumerName is the name under which a Worker follows the journal.
const ConsumerName = "webhooks"

// Config is the configuration of a Worker.
type Config struct {
	Registry *entity.Registry
	Webhooks map[string]outbound.Webhook // by tenant name; validated
	Version  string                      // of the server, for the User-Agent header
	Log      *slog.Logger
	Metrics  prometheus.Registerer
	SignedAt func() time.Time // the time in signatures; nil: the machine's
}

// A Worker makes one attempt at each event that it is given. Events wait until Serve is
// called; then tenants take turns.
type Worker struct {
	config       Config
	show         *entity.Method // reads an event
	showAccount  *entity.Method // reads one of a user
	showReport   *entity.Method // reads one of a tenant
	publicOnly   *http.Transport
	unrestricted *http.Transport // may also connect to addresses that are not public
	metrics      *metrics

	// These are the constants of the same names and time.Now, except in tests.
	attemptTimeout, checkTimeout       time.Duration
	now                                func() time.Time
	maxInFlight, perTenant, maxWaiting int

	group *workgroup.Group // attempts and checks

	wanted atomic.Pointer[map[entity.Tenant]bool] // the tenants that have a webhook; nil before Serve

	mu        sync.Mutex // guards the fields below
	endpoints map[string]*endpoint
	node      invoke.Node // nil before Serve
	stopped   bool
	deferred  bool // events wait; messages are checked
	queues    map[entity.Tenant]*tenantQueue
	runnable  []*tenantQueue // queues that may start an attempt; the next one comes first
	inFlight  int
	checks    int // in progress
	senders   map[sender]*senderChecks
}

// tenantQueue holds one tenant's pending deliveries and the health of its endpoint. Worker.mu
// guards it.
type tenantQueue struct {
	endpoint       *endpoint // nil: the tenant has no webhook
	waiting        []task
	inFlight       int
	listed         bool      // set while the queue is in Worker.runnable
	dropping       bool      // the log says that events are dropped
	events, checks health    // apart, because an endpoint may refuse events and still check messages
	checked        string    // the user whose check has ended last
	attempts       []Attempt // the latest ones, the oldest first
}

// A health says how an endpoint has answered one kind of request.
type health struct {
	failures    int       // consecutive; 0 after a success
	pausedUntil time.Time // no attempts are made before this time
	last        error     // of the last failure
	answers     bool      // the last failure was a status for an event
	// failed has the entities whose last attempt has failed, at most maxWaiting. It is nil for checks.
	failed map[entity.Ref]bool
}

// A task is an event to deliver, with the function that receives the outcome.
type task struct {
	event entity.JournalEntry
	done  func(error)
}

var (
	errQueueFull = errors.New("too many deliveries of this tenant are waiting")
	errStopping  = errors.New("the server is shutting down")
)

// New returns a Worker. It makes no attempts before Serve.
func New(cfg Config) (*Worker, error) {
	if cfg.SignedAt == nil {
		cfg.SignedAt = time.Now
	}
	w := &Worker{
		config: cfg, attemptTimeout: attemptTimeout, checkTimeout: checkTimeout, now: time.Now,
		maxInFlight: maxInFlight, perTenant: maxInFlightPerTenant, maxWaiting: maxWaiting,
		publicOnly: outbound.NewTransport(false), unrestricted: outbound.NewTransport(true),
		endpoints: map[string]*endpoint{}, queues: map[entity.Tenant]*tenantQueue{}, senders: map[sender]*senderChecks{},
	}
	if w.show = cfg.Registry.ByName(showMethod); w.show == nil {
		return nil, fmt.Errorf("no feature has the method %s", showMethod)
	}
	w.showAccount, w.showReport = cfg.Registry.ByName(showAccountMethod), cfg.Registry.ByName(showReportMethod) // The same feature has them.
	for name, hook := range cfg.Webhooks {
		if !hook.Set() {
			continue
		}
		e, err := w.endpoint(name, hook)
		if err != nil {
			return nil, fmt.Errorf("the webhook of tenant %s: %w", name, err)
		}
		w.endpoints[name] = e
	}
	var err error
	w.metrics, err = newMetrics(cfg.Metrics)
	w.group = workgroup.New(cfg.Log)
	return w, err
}

// endpoint returns the endpoint for a webhook.
func (w *Worker) endpoint(tenant string, hook outbound.Webhook) (*endpoint, error) {
	if err := hook.Validate(); err != nil {
		return nil, err
	}
	e := &endpoint{hook: hook, tenant: tenant, url: hook.URL, agent: "kith/" + w.config.Version, transport: w.publicOnly, now: w.config.SignedAt}
	if hook.InsecurePrivateAddresses {
		e.transport = w.unrestricted
	}
	return e, nil
}

// Change adds, replaces or removes the webhook of a tenant, from the next attempt on. Failures
// of the old endpoint do not count for the new one. A new webhook gets the events that happen from
// now on. Call it after Serve.
func (w *Worker) Change(tenant string, hook outbound.Webhook) (changed bool, err error) {
	var e *endpoint
	if hook.Set() {
		if e, err = w.endpoint(tenant, hook); err != nil {
			return false, err
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	old := w.endpoints[tenant]
	if old == nil && e == nil || old != nil && old.hook == hook {
		return false, nil
	}
	if w.endpoints[tenant] = e; e == nil {
		delete(w.endpoints, tenant)
	}
	return true, w.assign(tenant, e)
}

// assign gives the queue of a tenant its endpoint. w.mu is held.
func (w *Worker) assign(tenant string, e *endpoint) error {
	number, ok := w.node.Tenant(tenant)
	if !ok {
		return fmt.Errorf("tenant %s has no number", tenant)
	}
	tq := w.queue(number)
	tq.endpoint, tq.events, tq.checks, tq.dropping = e, health{}, health{}, false
	wanted := map[entity.Tenant]bool{}
	for t, tq := range w.queues {
		wanted[t] = tq.endpoint != nil
	}
	w.wanted.Store(&wanted)
	return nil
}

// Wants reports whether a tenant has a webhook. Before Serve it is not known which one has.
func (w *Worker) Wants(t entity.Tenant) bool {
	wanted := w.wanted.Load()
	return wanted == nil || (*wanted)[t]
}

// Serve starts the attempts, first at the events that are already waiting. Call it once.
func (w *Worker) Serve(node invoke.Node) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.node = node
	w.wanted.Store(&map[entity.Tenant]bool{})
	for name, e := range w.endpoints {
		if err := w.assign(name, e); err != nil {
			return err
		}
	}
	w.dispatch()
	return nil
}

// Defer makes events wait until deliver is called. Messages are still checked.
func (w *Worker) Defer() (deliver func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.deferred = true
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.deferred = false
		w.dispatch()
	}
}

// Handle queues one attempt to deliver an event and returns at once. done is called on another
// goroutine, with nil if the event is delivered or is not wanted any more.
func (w *Worker) Handle(e entity.JournalEntry, done func(error)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	tq := w.queue(e.Ref.Tenant)
	switch {
	case w.stopped:
		go done(errStopping) // It ends when done returns.
	case len(tq.waiting) >= w.maxWaiting:
		w.count(tq, queueFull)
		go done(errQueueFull)
	default:
		tq.waiting = append(tq.waiting, task{e, done})
		w.metrics.waiting.Inc()
		w.markRunnable(tq)
		w.dispatch()
	}
}

// Stop starts no more attempts. Those in progress have stopGrace to finish, or until
// ctx ends; then they are interrupted. done of every task is called before Stop
// returns.
func (w *Worker) Stop(ctx context.Context) {
	w.mu.Lock()
	w.stopped = true
	w.mu.Unlock()
	w.Yield()
	w.group.Stop(ctx, stopGrace)
	w.publicOnly.CloseIdleConnections()
	w.unrestricted.CloseIdleConnections()
}

// Yield fails the attempts that have not begun, because another node leads now and makes them.
func (w *Worker) Yield() {
	w.mu.Lock()
	var left []task
	for _, tq := range w.queues {
		left = append(left, tq.waiting...)
		tq.waiting = nil
	}
	w.metrics.waiting.Set(0)
	w.mu.Unlock()
	for _, t := range left {
		t.done(errStopping)
	}
}

// queue returns the queue of a tenant. w.mu is held.
func (w *Worker) queue(t entity.Tenant) *tenantQueue {
	if w.queues[t] == nil {
		w.queues[t] = &tenantQueue{}
	}
	return w.queues[t]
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

// dispatch starts attempts up to the limit. Tenants take turns. w.mu is held.
func (w *Worker) dispatch() {
	for w.node != nil && !w.stopped && !w.deferred && w.inFlight < w.maxInFlight && len(w.runnable) > 0 {
		tq := w.runnable[0]
		w.runnable = w.runnable[1:]
		if tq.listed = false; !w.ready(tq) {
			continue // Since it was listed, the endpoint has failed or another attempt has started.
		}
		t := tq.waiting[0]
		tq.waiting[0] = task{} // The array behind the slice stays alive; this releases the task.
		tq.waiting = tq.waiting[1:]
		tq.inFlight++
		w.inFlight++
		w.metrics.waiting.Dec()
		w.metrics.inFlight.Inc()
		w.markRunnable(tq)
		w.group.Go(func() { w.perform(tq, t) }) // It ends within attemptTimeout.
	}
}

// perform makes an attempt and reports the outcome.
func (w *Worker) perform(tq *tenantQueue, t task) {
	endpoint, err := w.availableEndpoint(tq, &tq.events, t.event.Ref)
	how := circuitOpen
	if err == nil {
		begun := time.Now()
		how = unreadable // It stays so after a panic.
		err = w.group.Try(func() (err error) {
			how, err = w.attempt(endpoint, t.event)
			return err
		})
		w.metrics.took.Observe(time.Since(begun).Seconds())
	}
	w.finishAttempt(tq, t.event.Ref, how, err)
	t.done(err)
}

// availableEndpoint returns the endpoint of a queue, or an error if no attempt for an entity is made there at
// the moment.
func (w *Worker) availableEndpoint(tq *tenantQueue, h *health, of entity.Ref) (*endpoint, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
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
	w.inFlight--
	w.markRunnable(tq)
	w.dispatch()
	w.mu.Unlock()
	report()
}

// note records whether the last attempt for an entity has failed. Events that the host has given up are
// never reported, so it forgets all when there are too many; each then gets one more attempt.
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

// updateHealth updates the state of an endpoint after an outcome. It returns a function that logs the
// change, which is to be called without w.mu.
func (w *Worker) updateHealth(tq *tenantQueue, h *health, how outcome, err error) (report func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.count(tq, how)
	failures := h.failures
	switch how {
	case delivered:
		h.failures, h.pausedUntil = 0, time.Time{}
	case vanished, unconfigured, unreadable, interrupted, circuitOpen: // These say nothing about the endpoint.
	default:
		h.failures++
		h.last = err
		h.answers = h == &tq.events && (how == redirected || how == refused || how == gone || how == serverError)
		// A sender may be able to provoke an error, and must not switch off the checks with it.
		down := h == &tq.events || how == timedOut || how == unreachable
		if more := h.failures - breakerThreshold; more >= 0 && down {
			h.pausedUntil = w.now().Add(min(minBreakerPause<<min(more, 16), maxBreakerPause))
		}
	}
	first, well := failures == 0 && h.failures == 1, failures > 0 && h.failures == 0
	tenant, drops := tq.tenant(), how == unconfigured && !tq.dropping
	tq.dropping = tq.dropping || drops
	return func() {
		switch {
		case how == unreadable:
			w.config.Log.Error("an event for a webhook could not be read", "error", err)
		case drops:
			w.config.Log.Warn("events that waited for a webhook are dropped, because their tenant has none now")
		case first:
			w.config.Log.Warn("the webhook of a tenant fails; deliveries are retried", "tenant", tenant, "error", err)
		case well:
			w.config.Log.Info("the webhook of a tenant works again", "tenant", tenant, "failures", failures)
		}
	}
}

// count increments the metric for an outcome.
func (w *Worker) count(tq *tenantQueue, how outcome) {
	w.metrics.attempts.WithLabelValues(tq.tenant(), string(how)).Inc()
}

// tenant returns the name of the queue's tenant, or an empty string if the tenant has no
// webhook. w.mu is held.
func (tq *tenantQueue) tenant() string {
	if tq.endpoint == nil {
		return ""
	}
	return tq.endpoint.tenant
}

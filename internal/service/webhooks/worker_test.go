package webhooks

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	signer "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"go.uber.org/goleak"

	"kith.example/actors/entity"
	"kith.example/internal/outbound"
)

// blockingEndpoint is an endpoint that responds only when the test tells it to.
type blockingEndpoint struct {
	came   chan struct{} // one for each request
	answer chan int      // the status of the next answer
}

func newBlockingEndpoint(t testing.TB) (*blockingEndpoint, string) {
	g := &blockingEndpoint{came: make(chan struct{}, 1000), answer: make(chan int)}
	s, _ := endpointOf(t, func(rw http.ResponseWriter, r *http.Request) {
		g.came <- struct{}{}
		select {
		case code := <-g.answer:
			rw.WriteHeader(code)
		case <-r.Context().Done():
		}
	})
	return g, s.URL
}

// inFlight returns the number of attempts in progress of a tenant.
func (fx *fixture) inFlight(t entity.Tenant) int {
	fx.Worker.mu.Lock()
	defer fx.Worker.mu.Unlock()
	return fx.queue(t).inFlight
}

// One tenant's endpoint hangs, and thousands of its events wait. Other tenants' events are
// still delivered.
func TestWorker_HangingEndpointDelaysNoOtherTenant(t *testing.T) {
	t.Parallel()
	hangs, url := newBlockingEndpoint(t)
	good, _ := endpointOf(t, status(200))
	fx := newFixture(t, map[string]outbound.Webhook{"acme": local(url), "bolt": local(good.URL), "core": local(good.URL)})
	for seq := range uint64(100) {
		fx.says(seq, "hello")
	}
	var hung []<-chan error
	for seq := range uint64(100) {
		hung = append(hung, fx.begin(1, seq))
	}
	fx.serve()
	for range maxInFlightPerTenant {
		wait(t, hangs.came)
	}
	for seq := range uint64(100) {
		for _, tenant := range []entity.Tenant{2, 3} {
			if err := fx.perform(tenant, seq); err != nil {
				t.Fatalf("tenant %d: %v", tenant, err)
			}
		}
	}
	if n := fx.inFlight(1); n != maxInFlightPerTenant || len(hangs.came) > 0 {
		t.Errorf("%d attempts of the tenant whose endpoint hangs are in progress, want %d", n, maxInFlightPerTenant)
	}
	go func() {
		for range hung {
			hangs.answer <- 200
		}
	}()
	for _, how := range hung {
		if err := wait(t, how); err != nil {
			t.Error(err)
		}
	}
}

// If there can be only one attempt at a time, tenants take turns, however many tasks
// each has.
func TestWorker_TenantsTakeTurns(t *testing.T) {
	t.Parallel()
	good, got := endpointOf(t, status(200))
	fx := newFixture(t, map[string]outbound.Webhook{"acme": local(good.URL), "bolt": local(good.URL)})
	fx.attempts.SetCapacity(1)
	var hows []<-chan error
	for _, tenant := range []entity.Tenant{1, 1, 1, 1, 1, 1, 2, 2} {
		fx.says(1, "hello")
		hows = append(hows, fx.begin(tenant, 1))
	}
	fx.serve()
	var order []string
	for range hows {
		_, rest, _ := strings.Cut(wait(t, got).body, `"tenant":"`)
		tenant, _, _ := strings.Cut(rest, `"`)
		order = append(order, tenant)
	}
	if want := "acme bolt acme bolt acme acme acme acme"; strings.Join(order, " ") != want {
		t.Errorf("order = %q, want %q", order, want)
	}
	for _, how := range hows {
		if err := wait(t, how); err != nil {
			t.Error(err)
		}
	}
}

func TestWorker_SerializesFailingEndpoint(t *testing.T) {
	t.Parallel()
	g, url := newBlockingEndpoint(t)
	fx := serving(t, map[string]outbound.Webhook{"acme": local(url)})
	fx.says(1, "hello")
	for range maxInFlightPerTenant {
		how := fx.begin(1, 1)
		wait(t, g.came)
		g.answer <- 500
		if wait(t, how) == nil {
			t.Fatal("the event was delivered")
		}
	}
	var hows []<-chan error
	for range 2 * maxInFlightPerTenant {
		hows = append(hows, fx.begin(1, 1))
	}
	wait(t, g.came)
	if n := fx.inFlight(1); n != 1 {
		t.Errorf("%d attempts are in progress after %d failures, want 1", n, maxInFlightPerTenant)
	}
	// The first success allows concurrent attempts again.
	g.answer <- 200
	for range maxInFlightPerTenant {
		wait(t, g.came)
	}
	go func() {
		for range hows[1:] {
			g.answer <- 200
		}
	}()
	for _, how := range hows {
		if err := wait(t, how); err != nil {
			t.Error(err)
		}
	}
	log := fx.log.String()
	if fails, wells := strings.Count(log, "is failing"), strings.Count(log, "webhook recovered"); fails != 1 || wells != 1 {
		t.Errorf("the log says %d times that it fails and %d times that it works again, want once each:\n%s", fails, wells, log)
	}
}

// While an endpoint is down, its deliveries fail immediately with the last error, so that the host can abandon old
// events. The worker occasionally attempts one delivery as a probe.
func TestWorker_BreakerLimitsAttempts(t *testing.T) {
	t.Parallel()
	var code atomic.Int32
	code.Store(http.StatusBadGateway)
	s, got := endpointOf(t, func(rw http.ResponseWriter, _ *http.Request) { rw.WriteHeader(int(code.Load())) })
	fx := serving(t, map[string]outbound.Webhook{"acme": local(s.URL)})
	now := time.Now()
	fx.now = func() time.Time { return now }
	fx.says(1, "hello")
	requests := 0
	perform := func(sent bool) error {
		t.Helper()
		err := fx.perform(1, 1)
		if sent {
			requests++
		}
		if len(got) != requests {
			t.Fatalf("%d requests, want %d", len(got), requests)
		}
		return err
	}
	for range breakerThreshold {
		perform(true)
	}
	for hold := minBreakerPause; hold < 100*maxBreakerPause; hold *= 2 {
		for _, after := range []time.Duration{0, min(hold, maxBreakerPause) - 1} {
			now = now.Add(after)
			if err := perform(false); err == nil || !strings.Contains(err.Error(), "502") {
				t.Fatalf("error = %v, want the last one", err)
			}
		}
		now = now.Add(1)
		perform(true)
	}
	now = now.Add(maxBreakerPause)
	code.Store(http.StatusOK)
	for range 2 {
		if err := perform(true); err != nil {
			t.Errorf("error = %v; want none, because the endpoint works again", err)
		}
	}
	if n := fx.counted("acme", circuitOpen); n == 0 {
		t.Error("tasks that failed without an attempt are not counted")
	}
}

// A user may be able to make the endpoint reject an event, for example with a name that a firewall blocks. This must
// not delay other conversations.
func TestWorker_RefusalsDelayNoOtherConversation(t *testing.T) {
	t.Parallel()
	var code atomic.Int32
	code.Store(http.StatusForbidden)
	s, got := endpointOf(t, func(rw http.ResponseWriter, _ *http.Request) { rw.WriteHeader(int(code.Load())) })
	fx := serving(t, map[string]outbound.Webhook{"acme": local(s.URL)})
	now := time.Now()
	fx.now = func() time.Time { return now }
	fx.says(1, "hello")
	perform := func(id uint64) error {
		how := make(chan error, 1)
		fx.Handle(entity.JournalEntry{Ref: entity.Conversation(1, id), Seq: 1}, func(err error) { how <- err })
		return wait(t, how)
	}
	for i := range uint64(2 * breakerThreshold) {
		if perform(1+i%breakerThreshold) == nil {
			t.Fatal("a refused event counts as delivered")
		}
	}
	if len(got) != breakerThreshold {
		t.Errorf("%d requests, want %d: the second attempts wait", len(got), breakerThreshold)
	}
	code.Store(http.StatusOK)
	if err := perform(breakerThreshold + 1); err != nil {
		t.Errorf("the event of another conversation: %v", err)
	}
}

// The next attempt uses a changed URL or secret, even if the old endpoint's circuit breaker was open.
func TestWorker_AppliesChangeImmediately(t *testing.T) {
	t.Parallel()
	dead, _ := endpointOf(t, status(500))
	alive, got := endpointOf(t, status(204))
	fx := serving(t, map[string]outbound.Webhook{"acme": local(dead.URL)})
	fx.says(7, "hello")
	for range breakerThreshold + 1 {
		if err := fx.perform(1, 7); err == nil {
			t.Fatal("an endpoint that is down has accepted the event")
		}
	}
	other, tried := endpointOf(t, status(500))
	fx.setWebhook("acme", local(other.URL))
	for range 2 { // Fewer failures than breakerThreshold.
		if err := fx.perform(1, 7); err == nil {
			t.Fatal("an endpoint that fails has accepted the event")
		}
	}
	if len(tried) != 2 {
		t.Errorf("%d of 2 tasks were tried at the other endpoint", len(tried))
	}
	hook := local(alive.URL)
	hook.Secret = secret(secondKey)
	fx.setWebhook("acme", hook)
	if err := fx.perform(1, 7); err != nil {
		t.Fatal(err)
	}
	d := wait(t, got)
	verifier, err := signer.NewWebhook(secret(secondKey))
	if err != nil {
		t.Fatal(err)
	}
	if err := verifier.Verify([]byte(d.body), d.header); err != nil {
		t.Errorf("the signature: %v", err)
	}
}

func TestWorker_FullQueueRefuses(t *testing.T) {
	t.Parallel()
	g, url := newBlockingEndpoint(t)
	fx := newFixture(t, map[string]outbound.Webhook{"acme": local(url)})
	fx.maxWaiting = 2
	fx.says(1, "hello")
	first, second := fx.begin(1, 1), fx.begin(1, 1)
	if err := wait(t, fx.begin(1, 1)); !errors.Is(err, errQueueFull) {
		t.Errorf("error = %v, want %v", err, errQueueFull)
	}
	fx.serve()
	g.answer <- 200
	g.answer <- 200
	for _, how := range []<-chan error{first, second} {
		if err := wait(t, how); err != nil {
			t.Error(err)
		}
	}
}

func TestStop_ReportsEveryOutcome(t *testing.T) {
	before := goleak.IgnoreCurrent()
	t.Cleanup(func() { goleak.VerifyNone(t, before) }) // This runs after the endpoint is closed.
	g, url := newBlockingEndpoint(t)
	fx := serving(t, map[string]outbound.Webhook{"acme": local(url)})
	fx.says(1, "hello")
	var hows []<-chan error
	for range 3 * maxInFlightPerTenant {
		hows = append(hows, fx.begin(1, 1))
	}
	for range maxInFlightPerTenant {
		wait(t, g.came)
	}
	g.answer <- 200 // This attempt succeeds, and the next one starts.
	wait(t, g.came)
	over, cancel := context.WithCancel(context.Background())
	cancel()
	fx.Stop(over)
	done := 0
	for i, how := range hows {
		select {
		case err := <-how:
			switch {
			case err == nil:
				done++
			case !errors.Is(err, errStopping):
				t.Errorf("task %d: error = %v, want %v", i, err, errStopping)
			}
		default:
			t.Fatalf("done was not called for task %d", i)
		}
	}
	if done != 1 {
		t.Errorf("%d were delivered, want 1", done)
	}
	if err := wait(t, fx.begin(1, 1)); !errors.Is(err, errStopping) {
		t.Errorf("after the stop: error = %v, want %v", err, errStopping)
	}
}

func TestStop_FinishesAttempts(t *testing.T) {
	t.Parallel()
	g, url := newBlockingEndpoint(t)
	fx := serving(t, map[string]outbound.Webhook{"acme": local(url)})
	fx.says(1, "hello")
	how := fx.begin(1, 1)
	wait(t, g.came)
	stopped := make(chan struct{})
	go func() {
		fx.Stop(context.Background())
		close(stopped)
	}()
	g.answer <- 204
	wait(t, stopped)
	if err := wait(t, how); err != nil {
		t.Error(err)
	}
}

func TestStop_ClosesConnections(t *testing.T) {
	t.Parallel()
	closed := make(chan struct{}, 1)
	s := httptest.NewUnstartedServer(status(204))
	s.Config.ConnState = func(_ net.Conn, now http.ConnState) {
		if now == http.StateClosed {
			closed <- struct{}{}
		}
	}
	s.Start()
	t.Cleanup(s.Close)
	fx := serving(t, map[string]outbound.Webhook{"acme": local(s.URL)})
	fx.says(1, "hello")
	for range 2 { // Both deliveries use one connection.
		if err := fx.perform(1, 1); err != nil {
			t.Error(err)
		}
	}
	fx.Stop(context.Background())
	wait(t, closed)
}

func TestWorker_LogsDroppedEventsOnce(t *testing.T) {
	t.Parallel()
	fx := serving(t, nil)
	for seq := range uint64(3) {
		wait(t, fx.begin(1, seq))
	}
	if log := fx.log.String(); strings.Count(log, "dropping") != 1 {
		t.Errorf("the log is %q, want one warning", log)
	}
}

func TestAttempt_SignedWithServerTime(t *testing.T) {
	t.Parallel()
	server, got := endpointOf(t, status(204))
	fx := serving(t, nil)
	fx.config.SignedAt = func() time.Time { return time.Unix(17, 0) }
	fx.setWebhook("acme", local(server.URL))
	fx.says(1, "hello")
	wait(t, fx.begin(1, 1))
	if at := wait(t, got).header.Get("webhook-timestamp"); at != "17" {
		t.Errorf("the time is %s, want 17", at)
	}
}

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

	"kith/actors/entity"
	"kith/internal/outbound"
)

// A gate is an endpoint that responds only when the test tells it to.
type gate struct {
	came   chan struct{} // one for each request
	answer chan int      // the status of the next answer
}

func newGate(t testing.TB) (*gate, string) {
	g := &gate{came: make(chan struct{}, 1000), answer: make(chan int)}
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

// underWay returns the number of attempts in progress of a tenant.
func (w *world) underWay(t entity.Tenant) int {
	w.Worker.mu.Lock()
	defer w.Worker.mu.Unlock()
	return w.lines[t].inFlight
}

// One tenant's endpoint hangs, and thousands of its events wait. Other tenants' events are
// still delivered.
func TestAnEndpointThatHangsDelaysNoOtherTenant(t *testing.T) {
	hangs, url := newGate(t)
	good, _ := endpointOf(t, status(200))
	w := newWorld(t, map[string]outbound.Webhook{"acme": local(url), "bolt": local(good.URL), "core": local(good.URL)})
	for seq := range uint64(100) {
		w.says(seq, "hello")
	}
	var hung []<-chan error
	for seq := range uint64(100) {
		hung = append(hung, w.begin(1, seq))
	}
	w.serve()
	for range maxInFlightPerTenant {
		wait(t, hangs.came)
	}
	for seq := range uint64(100) {
		for _, tenant := range []entity.Tenant{2, 3} {
			if err := w.perform(tenant, seq); err != nil {
				t.Fatalf("tenant %d: %v", tenant, err)
			}
		}
	}
	if n := w.underWay(1); n != maxInFlightPerTenant || len(hangs.came) > 0 {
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
func TestTenantsTakeTurns(t *testing.T) {
	good, got := endpointOf(t, status(200))
	w := newWorld(t, map[string]outbound.Webhook{"acme": local(good.URL), "bolt": local(good.URL)})
	w.maxInFlight = 1
	var hows []<-chan error
	for _, tenant := range []entity.Tenant{1, 1, 1, 1, 1, 1, 2, 2} {
		w.says(1, "hello")
		hows = append(hows, w.begin(tenant, 1))
	}
	w.serve()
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

func TestAFailingEndpointGetsOneAttemptAtATime(t *testing.T) {
	g, url := newGate(t)
	w := serving(t, map[string]outbound.Webhook{"acme": local(url)})
	w.says(1, "hello")
	for range maxInFlightPerTenant {
		how := w.begin(1, 1)
		wait(t, g.came)
		g.answer <- 500
		if wait(t, how) == nil {
			t.Fatal("the event was delivered")
		}
	}
	var hows []<-chan error
	for range 2 * maxInFlightPerTenant {
		hows = append(hows, w.begin(1, 1))
	}
	wait(t, g.came)
	if n := w.underWay(1); n != 1 {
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
	log := w.log.String()
	if fails, wells := strings.Count(log, "fails"), strings.Count(log, "works again"); fails != 1 || wells != 1 {
		t.Errorf("the log says %d times that it fails and %d times that it works again, want once each:\n%s", fails, wells, log)
	}
}

// While an endpoint is down, its tasks fail at once with its last error, so that the host can
// give up those that are too old. Occasionally one of them is attempted.
func TestAnEndpointThatIsDownGetsFewAttempts(t *testing.T) {
	var code atomic.Int32
	code.Store(http.StatusBadGateway)
	s, got := endpointOf(t, func(rw http.ResponseWriter, _ *http.Request) { rw.WriteHeader(int(code.Load())) })
	w := serving(t, map[string]outbound.Webhook{"acme": local(s.URL)})
	now := time.Now()
	w.now = func() time.Time { return now }
	w.says(1, "hello")
	requests := 0
	perform := func(sent bool) error {
		t.Helper()
		err := w.perform(1, 1)
		if sent {
			requests++
		}
		if len(got) != requests {
			t.Fatalf("%d requests, want %d", len(got), requests)
		}
		return err
	}
	for range breakAfter {
		perform(true)
	}
	for hold := holdFirst; hold < 100*holdMost; hold *= 2 {
		for _, after := range []time.Duration{0, min(hold, holdMost) - 1} {
			now = now.Add(after)
			if err := perform(false); err == nil || !strings.Contains(err.Error(), "502") {
				t.Fatalf("error = %v, want the last one", err)
			}
		}
		now = now.Add(1)
		perform(true)
	}
	now = now.Add(holdMost)
	code.Store(http.StatusOK)
	for range 2 {
		if err := perform(true); err != nil {
			t.Errorf("error = %v; want none, because the endpoint works again", err)
		}
	}
	if n := w.counted("acme", held); n == 0 {
		t.Error("tasks that failed without an attempt are not counted")
	}
}

// Somebody may be able to provoke an error, for example with a name that a firewall refuses.
func TestEventsThatAnEndpointRefusesHoldBackNoOtherConversation(t *testing.T) {
	var code atomic.Int32
	code.Store(http.StatusForbidden)
	s, got := endpointOf(t, func(rw http.ResponseWriter, _ *http.Request) { rw.WriteHeader(int(code.Load())) })
	w := serving(t, map[string]outbound.Webhook{"acme": local(s.URL)})
	now := time.Now()
	w.now = func() time.Time { return now }
	w.says(1, "hello")
	perform := func(id uint64) error {
		how := make(chan error, 1)
		w.Handle(entity.JournalEntry{Ref: entity.Conversation(1, id), Seq: 1}, func(err error) { how <- err })
		return wait(t, how)
	}
	for i := range uint64(2 * breakAfter) {
		if perform(1+i%breakAfter) == nil {
			t.Fatal("a refused event counts as delivered")
		}
	}
	if len(got) != breakAfter {
		t.Errorf("%d requests, want %d: the second attempts wait", len(got), breakAfter)
	}
	code.Store(http.StatusOK)
	if err := perform(breakAfter + 1); err != nil {
		t.Errorf("the event of another conversation: %v", err)
	}
}

// A changed URL or secret is used from the next attempt on, even if the old endpoint was down
// and got no attempts.
func TestAChangedWebhookIsUsedAtOnce(t *testing.T) {
	dead, _ := endpointOf(t, status(500))
	alive, got := endpointOf(t, status(204))
	w := serving(t, map[string]outbound.Webhook{"acme": local(dead.URL)})
	w.says(7, "hello")
	for range breakAfter + 1 {
		if err := w.perform(1, 7); err == nil {
			t.Fatal("an endpoint that is down has accepted the event")
		}
	}
	other, tried := endpointOf(t, status(500))
	if changed, err := w.Change("acme", local(other.URL)); !changed || err != nil {
		t.Errorf("Change = %v, %v", changed, err)
	}
	for range 2 { // Fewer failures than breakAfter.
		if err := w.perform(1, 7); err == nil {
			t.Fatal("an endpoint that fails has accepted the event")
		}
	}
	if len(tried) != 2 {
		t.Errorf("%d of 2 tasks were tried at the other endpoint", len(tried))
	}
	hook := local(alive.URL)
	hook.Secret = secret(secondKey)
	for _, want := range []bool{true, false} {
		if changed, err := w.Change("acme", hook); changed != want || err != nil {
			t.Errorf("Change = %v, %v, want %v", changed, err, want)
		}
	}
	bad := hook
	bad.URL = "ftp://hooks.example.com"
	if _, err := w.Change("acme", bad); err == nil {
		t.Error("an invalid webhook was accepted")
	}
	if err := w.perform(1, 7); err != nil {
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

func TestTasksAboveTheLimitAreRefused(t *testing.T) {
	g, url := newGate(t)
	w := newWorld(t, map[string]outbound.Webhook{"acme": local(url)})
	w.maxWaiting = 2
	w.says(1, "hello")
	first, second := w.begin(1, 1), w.begin(1, 1)
	if err := wait(t, w.begin(1, 1)); !errors.Is(err, errCrowded) {
		t.Errorf("error = %v, want %v", err, errCrowded)
	}
	w.serve()
	g.answer <- 200
	g.answer <- 200
	for _, how := range []<-chan error{first, second} {
		if err := wait(t, how); err != nil {
			t.Error(err)
		}
	}
}

func TestStopReportsTheOutcomeOfEveryTask(t *testing.T) {
	before := goleak.IgnoreCurrent()
	t.Cleanup(func() { goleak.VerifyNone(t, before) }) // After the endpoint was closed.
	g, url := newGate(t)
	w := serving(t, map[string]outbound.Webhook{"acme": local(url)})
	w.says(1, "hello")
	var hows []<-chan error
	for range 3 * maxInFlightPerTenant {
		hows = append(hows, w.begin(1, 1))
	}
	for range maxInFlightPerTenant {
		wait(t, g.came)
	}
	g.answer <- 200 // This attempt succeeds, and the next one starts.
	wait(t, g.came)
	over, cancel := context.WithCancel(context.Background())
	cancel()
	w.Stop(over)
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
	if err := wait(t, w.begin(1, 1)); !errors.Is(err, errStopping) {
		t.Errorf("after the stop: error = %v, want %v", err, errStopping)
	}
}

func TestStopLetsAttemptsInProgressFinish(t *testing.T) {
	g, url := newGate(t)
	w := serving(t, map[string]outbound.Webhook{"acme": local(url)})
	w.says(1, "hello")
	how := w.begin(1, 1)
	wait(t, g.came)
	stopped := make(chan struct{})
	go func() {
		w.Stop(context.Background())
		close(stopped)
	}()
	g.answer <- 204
	wait(t, stopped)
	if err := wait(t, how); err != nil {
		t.Error(err)
	}
}

func TestStopClosesAllConnections(t *testing.T) {
	closed := make(chan struct{}, 1)
	s := httptest.NewUnstartedServer(status(204))
	s.Config.ConnState = func(_ net.Conn, now http.ConnState) {
		if now == http.StateClosed {
			closed <- struct{}{}
		}
	}
	s.Start()
	t.Cleanup(s.Close)
	w := serving(t, map[string]outbound.Webhook{"acme": local(s.URL)})
	w.says(1, "hello")
	for range 2 { // Both on one connection.
		if err := w.perform(1, 1); err != nil {
			t.Error(err)
		}
	}
	w.Stop(context.Background())
	wait(t, closed)
}

func TestEventsThatAreDroppedWithTheirWebhookAreLoggedOnce(t *testing.T) {
	w := serving(t, nil)
	for seq := range uint64(3) {
		wait(t, w.begin(1, seq))
	}
	if log := w.log.String(); strings.Count(log, "dropped") != 1 {
		t.Errorf("the log is %q, want one warning", log)
	}
}

func TestASignatureHasTheTimeOfTheServer(t *testing.T) {
	server, got := endpointOf(t, status(204))
	w := serving(t, nil)
	w.config.SignedAt = func() time.Time { return time.Unix(17, 0) }
	if _, err := w.Change("acme", local(server.URL)); err != nil {
		t.Fatal(err)
	}
	w.says(1, "hello")
	wait(t, w.begin(1, 1))
	if at := wait(t, got).header.Get("webhook-timestamp"); at != "17" {
		t.Errorf("the time is %s, want 17", at)
	}
}

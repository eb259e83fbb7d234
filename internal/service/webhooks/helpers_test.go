package webhooks

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/internal/outbound"
)

// testTimeout is how long a test waits for something that should happen.
const testTimeout = 20 * time.Second

// tenantNames are the tenants of a fixture. Their numbers are their positions, starting
// with 1.
var tenantNames = []string{"acme", "bolt", "core"}

// Two raw signing keys. The function secret encodes them in the configuration's format.
var (
	firstKey  = bytes.Repeat([]byte("first"), 6)
	secondKey = bytes.Repeat([]byte("second"), 6)
)

func secret(key []byte) string { return "whsec_" + base64.StdEncoding.EncodeToString(key) }

// local returns a webhook configuration that allows a local test server.
func local(url string) outbound.Webhook {
	return outbound.Webhook{URL: url, Secret: secret(firstKey), InsecureHTTP: true, InsecurePrivateAddresses: true}
}

// fixture is a Worker with its own log, and a node that answers from a map.
type fixture struct {
	*Worker
	t       testing.TB
	metrics *prometheus.Registry
	log     *lockedBuffer

	mu    sync.Mutex // guards the fields below
	shown map[uint64]*pb.ShowWebhookResponse
	fails *entity.Error
}

// newFixture makes a Worker that does not serve yet. It is stopped when the test ends.
func newFixture(t testing.TB, hooks map[string]outbound.Webhook) *fixture {
	t.Helper()
	registry, err := entity.New(feature.All...)
	if err != nil {
		t.Fatal(err)
	}
	fx := &fixture{t: t, metrics: prometheus.NewRegistry(), log: &lockedBuffer{}, shown: map[uint64]*pb.ShowWebhookResponse{}}
	fx.Worker, err = New(Config{
		Registry: registry, Tenants: new(tenancy.Registry), Webhook: func(t *tenancy.Tenant) outbound.Webhook { return t.Settings.(outbound.Webhook) },
		Version: "test", Metrics: fx.metrics,
		Log: slog.New(slog.NewTextHandler(fx.log, nil)),
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range tenantNames {
		fx.setWebhook(name, hooks[name])
	}
	// A test can hold a request for its whole duration. Tests of the timeouts set their own.
	fx.checkTimeout = testTimeout
	fx.attemptTimeout = time.Hour
	fx.unrestricted.ResponseHeaderTimeout = 0
	t.Cleanup(func() { fx.Stop(context.Background()) })
	return fx
}

// serving returns a fixture whose Worker is running.
func serving(t testing.TB, hooks map[string]outbound.Webhook) *fixture {
	t.Helper()
	fx := newFixture(t, hooks)
	fx.serve()
	return fx
}

func (fx *fixture) serve() { fx.Serve(fx) }

// Submit simulates the replies of the webhooks feature.
func (fx *fixture) Submit(call *entity.Call, done func(entity.Result)) {
	fx.mu.Lock()
	defer fx.mu.Unlock()
	resp := fx.shown[call.Req.(*pb.ShowWebhookRequest).Seq]
	if resp == nil {
		resp = &pb.ShowWebhookResponse{}
	}
	r := entity.Result{Reply: resp, Err: fx.fails}
	go done(r)
}

// setWebhook changes the webhook of a tenant in tenantNames.
func (fx *fixture) setWebhook(name string, hook outbound.Webhook) {
	fx.config.Tenants.Update([]*tenancy.Tenant{{Name: name, Number: entity.Tenant(slices.Index(tenantNames, name) + 1), Settings: hook}}, nil)
}

// says adds a message to the log.
func (fx *fixture) says(seq uint64, text string) {
	fx.t.Helper()
	body, err := (&pb.MessageSent{Content: pb.TextContent(text)}).MarshalVT()
	if err != nil {
		fx.t.Fatal(err)
	}
	fx.mu.Lock()
	defer fx.mu.Unlock()
	fx.shown[seq] = &pb.ShowWebhookResponse{Type: "message.sent", Event: &pb.Event{Type: 0x10, Seq: seq, At: 1_700_000_000_123, By: "ann", Body: body}}
}

// chatID is the ID of the conversation that contains the fixture's events.
const chatID = 4711

// begin starts the delivery of an event. The channel receives the outcome.
func (fx *fixture) begin(tenant entity.Tenant, seq uint64) <-chan error {
	how := make(chan error, 1)
	fx.Handle(entity.JournalEntry{Ref: entity.Conversation(tenant, chatID), Seq: seq}, func(err error) { how <- err })
	return how
}

// perform delivers an event and waits for the outcome.
func (fx *fixture) perform(tenant entity.Tenant, seq uint64) error {
	fx.t.Helper()
	return wait(fx.t, fx.begin(tenant, seq))
}

// wait receives a value from a channel, and fails after testTimeout.
func wait[T any](t testing.TB, from <-chan T) T {
	t.Helper()
	select {
	case v := <-from:
		return v
	case <-time.After(testTimeout):
		t.Fatalf("nothing happened for %v", testTimeout)
		panic("unreachable")
	}
}

// counted returns how many attempts of a tenant had an outcome.
func (fx *fixture) counted(tenant string, how outcome) int {
	fx.t.Helper()
	families, err := fx.metrics.Gather()
	if err != nil {
		fx.t.Fatal(err)
	}
	for _, f := range families {
		if f.GetName() != "kith_webhook_attempts_total" {
			continue
		}
		for _, m := range f.Metric {
			labels := fmt.Sprint(m.Label[0].GetValue(), " ", m.Label[1].GetValue()) // outcome, tenant
			if labels == fmt.Sprint(how, " ", tenant) {
				return int(m.Counter.GetValue())
			}
		}
	}
	return 0
}

// A delivery is a request that an endpoint received.
type delivery struct {
	header http.Header
	body   string
}

// endpointOf returns a server that responds with answer, and a channel with what it
// receives.
func endpointOf(t testing.TB, answer http.HandlerFunc) (*httptest.Server, <-chan delivery) {
	t.Helper()
	got := make(chan delivery, 1000) // More than any test sends.
	s := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return // The attempt was interrupted.
		}
		got <- delivery{r.Header, string(body)}
		answer(rw, r)
	}))
	t.Cleanup(s.Close)
	return s, got
}

// status responds with a status and nothing else.
func status(code int) http.HandlerFunc {
	return func(rw http.ResponseWriter, _ *http.Request) { rw.WriteHeader(code) }
}

// A lockedBuffer is a log that can be read while it is written.
type lockedBuffer struct {
	mu   sync.Mutex // guards the fields below
	text strings.Builder
}

func (b *lockedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *lockedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

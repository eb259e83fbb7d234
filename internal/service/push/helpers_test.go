package push

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
	"kith.example/storage"
)

// testTimeout is how long a test waits for an expected event.
const testTimeout = 60 * time.Second

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wait[T any](t testing.TB, from <-chan T) T {
	t.Helper()
	select {
	case got := <-from:
		return got
	case <-time.After(testTimeout):
		t.Fatal("nothing came in time")
		panic("unreachable")
	}
}

// fixture is a Worker with a real host and a real store, in memory. Only the providers are replaced.
type fixture struct {
	t       testing.TB
	disk    vfs.FS
	configs []Config      // of the tenants, in the order of tenantNames
	prepare func(*Worker) // called before the worker starts
	logged  logBuffer

	reg    *entity.Registry
	db     *storage.DB
	host   *host.Host
	worker *Worker
	tenant entity.Tenant
}

type logBuffer struct {
	mu   sync.Mutex // guards text
	text strings.Builder
}

func (l *logBuffer) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

func (l *logBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// newFixture starts a server that stops when the test ends. If config.Wait is zero, notifications are sent immediately.
func newFixture(t testing.TB, config Config, prepare func(*Worker)) *fixture {
	t.Helper()
	return newTenantsFixture(t, prepare, config)
}

var tenantNames = []string{"acme", "globex", "initech"}

// newTenantsFixture is like newFixture, with one tenant per Config. Calls go to the tenant in fx.tenant.
func newTenantsFixture(t testing.TB, prepare func(*Worker), configs ...Config) *fixture {
	t.Helper()
	for i := range configs {
		configs[i].Wait = max(configs[i].Wait, time.Nanosecond)
	}
	fx := &fixture{t: t, disk: vfs.NewMem(), configs: configs, prepare: prepare}
	fx.start()
	t.Cleanup(fx.stop)
	return fx
}

func (fx *fixture) start() {
	fx.t.Helper()
	log := slog.New(slog.NewTextHandler(&fx.logged, nil))
	reg, err := entity.New(feature.All...)
	must(fx.t, err)
	fx.db, err = storage.Open(storage.Config{FS: fx.disk, Dir: "db", Logger: slog.New(slog.DiscardHandler), Fatal: func(err error) { panic(err) }})
	must(fx.t, err)
	fx.reg = reg.WithSecret(fx.db.Secret())
	tenants := new(tenancy.Registry)
	policies := map[string]*policy.Policy{}
	var served []*tenancy.Tenant
	for i, config := range fx.configs {
		must(fx.t, config.Validate())
		pol, _ := policy.Profile("bench")
		pol.Push = config.Offer()
		policies[tenantNames[i]] = &pol
		served = append(served, &tenancy.Tenant{Name: tenantNames[i], Number: entity.Tenant(i + 1)})
	}
	tenants.Update(served, nil) // The host adds the policies.
	fx.worker, err = New(Deps{
		Registry: fx.reg, Secret: fx.db.Secret(), Tenants: tenants, Settings: func(t *tenancy.Tenant) Config { return fx.configs[t.Number-1] },
		Now: time.Now, Log: log, Metrics: prometheus.NewRegistry(),
	})
	must(fx.t, err)
	fx.worker.attemptTimeout = testTimeout // Avoid timeouts on a slow machine.
	for _, transport := range []*http.Transport{fx.worker.net.any, fx.worker.net.multiplexed} {
		transport.ResponseHeaderTimeout = 0
		transport.TLSHandshakeTimeout = 0
	}
	if fx.prepare != nil {
		fx.prepare(fx.worker)
	}
	fx.host, err = host.Start(host.Config{
		Registry: fx.reg, Storage: fx.db, Consumers: map[string]host.Consumer{ConsumerName: fx.worker}, Log: log,
		Tenants: policies, Served: tenants, Fatal: func(err error) { panic(err) },
	})
	must(fx.t, err)
	fx.tenant, _ = fx.host.Tenant("acme")
	fx.worker.Serve(fx.host)
}

func (fx *fixture) stop() {
	fx.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	defer cancel()
	fx.worker.Stop(ctx)
	must(fx.t, fx.host.Stop(ctx))
	must(fx.t, fx.db.Close())
}

// call makes a call as "user" or "user/device", and returns the reply.
func (fx *fixture) call(who string, req proto.Message) proto.Message {
	fx.t.Helper()
	user, device, other := strings.Cut(who, "/")
	if !other {
		device = "phone"
	}
	c, refused := fx.reg.NewInternalCall(entity.UserCaller(fx.tenant, user, device), req)
	if refused != nil {
		fx.t.Fatal(refused)
	}
	results := make(chan entity.Result, 1)
	fx.host.Submit(c, func(r entity.Result) { results <- r })
	r := wait(fx.t, results)
	if r.Err != nil {
		fx.t.Fatalf("%s of %s: %v", c.Method.Name, who, r.Err)
	}
	return r.Reply
}

func (fx *fixture) register(who string, address *pb.PushAddress) {
	fx.t.Helper()
	fx.call(who, &pb.ConnectDeviceRequest{})
	fx.call(who, &pb.GiveConsentRequest{Purpose: "push", Version: 1})
	fx.call(who, &pb.RegisterPushRequest{Address: address})
}

func (fx *fixture) registered(who string) bool {
	fx.t.Helper()
	return fx.call(who, &pb.GetPushRequest{}).(*pb.GetPushResponse).Registered != 0
}

// direct opens a direct conversation between ann and other from both sides, and waits until both have its dialog.
func (fx *fixture) direct(other string) uint64 {
	fx.t.Helper()
	fx.call("ann", &pb.OpenDirectRequest{UserId: other})
	id := fx.call(other, &pb.OpenDirectRequest{UserId: "ann"}).(*pb.OpenDirectResponse).ConversationId
	fx.until("all tells have arrived", fx.host.Settled)
	return id
}

func (fx *fixture) group(members ...string) uint64 {
	fx.t.Helper()
	for _, m := range members {
		fx.direct(m) // Without a direct conversation, the user would only be invited to the group.
	}
	id := fx.call("ann", &pb.CreateGroupRequest{RequestId: rand.Text(), Name: "Garden"}).(*pb.CreateGroupResponse).ConversationId
	fx.call("ann", &pb.InviteRequest{ConversationId: id, UserIds: members})
	fx.until("all tells have arrived", fx.host.Settled)
	return id
}

func (fx *fixture) say(conversation uint64, text string) uint64 {
	fx.t.Helper()
	content := pb.TextContent(text)
	return fx.call("ann", &pb.SendRequest{ConversationId: conversation, Content: content}).(*pb.SendResponse).Seq
}

// until polls a condition, and fails the test after testTimeout. Between checks, it makes a call instead of sleeping.
func (fx *fixture) until(what string, is func() bool) {
	fx.t.Helper()
	for deadline := time.Now().Add(testTimeout); !is(); runtime.Gosched() {
		if time.Now().After(deadline) {
			fx.t.Fatalf("it never came true that %s", what)
		}
		fx.call("nobody", &pb.SetForegroundRequest{})
	}
}

// counted waits until want attempts have had the given outcome and no sender is waiting.
func (fx *fixture) counted(provider, outcome string, want float64) {
	fx.t.Helper()
	fx.until("an attempt was counted as "+outcome, func() bool {
		return valueOf(fx.worker.metrics.attempts.WithLabelValues("acme", provider, outcome)) == want && valueOf(fx.worker.metrics.waiting) == 0
	})
}

func valueOf(m prometheus.Metric) float64 {
	var d dto.Metric
	_ = m.Write(&d) // Counters and gauges never fail.
	return d.GetCounter().GetValue() + d.GetGauge().GetValue()
}

// poolUse returns the units in use of a limiter pool.
func (fx *fixture) poolUse(name string) int64 {
	for _, pool := range fx.worker.deps.Tenants.Limiter().Pools() {
		if stats := pool.Stats(); stats.Name == name {
			return stats.Used
		}
	}
	return 0
}

// queue returns the displayed and pending notifications of a user's phone.
func (fx *fixture) queue(user string) (q *pb.PushQueue) {
	fx.t.Helper()
	who := entity.UserCaller(fx.tenant, user, "")
	if err := fx.host.WithView(who, func(v *entity.View) { q = entity.TableBy[pb.PushQueueKey]().Edit(v, pb.PushQueueKey{Device: "phone"}) }); err != nil {
		fx.t.Fatal(err)
	}
	return q
}

// fakeProvider is a fake push provider. Each request blocks until the test answers it.
type fakeProvider struct {
	*httptest.Server
	t        testing.TB
	requests chan *request
}

type request struct {
	*http.Request
	body   []byte
	answer chan func(http.ResponseWriter)
}

// newFakeProvider starts a fakeProvider, which uses HTTP/2 over TLS if secure is set.
func newFakeProvider(t testing.TB, secure bool) *fakeProvider {
	s := &fakeProvider{t: t, requests: make(chan *request, 1000)}
	s.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // A short body fails the test that reads it.
		got := &request{r, body, make(chan func(http.ResponseWriter), 1)}
		s.requests <- got
		select {
		case answer := <-got.answer:
			answer(w)
		case <-r.Context().Done():
		}
	}))
	s.EnableHTTP2 = secure
	if secure {
		s.StartTLS()
	} else {
		s.Start()
	}
	t.Cleanup(s.Close)
	return s
}

// trusted makes a Worker trust the fake provider's certificate.
func (s *fakeProvider) trusted(w *Worker) { trust(w, s.Server) }

func trust(w *Worker, s *httptest.Server) {
	w.net.any.TLSClientConfig.RootCAs = s.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs
	w.net.multiplexed.TLSClientConfig.RootCAs = w.net.any.TLSClientConfig.RootCAs
}

func (s *fakeProvider) next() *request {
	s.t.Helper()
	return wait(s.t, s.requests)
}

// reply answers a request; header has names and values in turn.
func (r *request) reply(status int, body string, header ...string) *request {
	r.answer <- func(w http.ResponseWriter) {
		for i := 0; i < len(header); i += 2 {
			w.Header().Set(header[i], header[i+1])
		}
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body) // The Worker may have disconnected.
	}
	return r
}

func (r *request) wantHeader(t testing.TB, name, want string) {
	t.Helper()
	if got := r.Header.Get(name); got != want {
		t.Errorf("%s = %q, want %q", name, got, want)
	}
}

// wantJSON compares two texts as JSON.
func wantJSON(t testing.TB, got []byte, want string) {
	t.Helper()
	normal := func(text []byte) string {
		var v any
		d := json.NewDecoder(strings.NewReader(string(text)))
		d.UseNumber()
		must(t, d.Decode(&v))
		out, err := json.Marshal(v)
		must(t, err)
		return string(out)
	}
	if normal(got) != normal([]byte(want)) {
		t.Errorf("got  %s\nwant %s", normal(got), normal([]byte(want)))
	}
}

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

	"kith/actors/entity"
	"kith/actors/feature"
	"kith/actors/host"
	"kith/actors/pb"
	"kith/storage"
)

// patience is how long a test waits for anything that ought to happen.
const patience = 60 * time.Second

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
	case <-time.After(patience):
		t.Fatal("nothing came in time")
		panic("unreachable")
	}
}

// A world is a Worker with a real host and a real store, in memory. Only the providers are replaced.
type world struct {
	t       testing.TB
	disk    vfs.FS
	config  Config
	prepare func(*Worker) // before it serves
	logged  logged

	reg    *entity.Registry
	db     *storage.DB
	host   *host.Host
	worker *Worker
	tenant entity.Tenant
}

type logged struct {
	mu   sync.Mutex // guards text
	text strings.Builder
}

func (l *logged) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

func (l *logged) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// newWorld starts a server, which ends with the test. Without a Wait it pushes at once.
func newWorld(t testing.TB, config Config, prepare func(*Worker)) *world {
	t.Helper()
	if config.Wait == 0 {
		config.Wait = time.Nanosecond
	}
	w := &world{t: t, disk: vfs.NewMem(), config: config, prepare: prepare}
	w.start()
	t.Cleanup(w.stop)
	return w
}

func (w *world) start() {
	w.t.Helper()
	must(w.t, w.config.Validate())
	log := slog.New(slog.NewTextHandler(&w.logged, nil))
	reg, err := entity.New(feature.All...)
	must(w.t, err)
	w.db, err = storage.Open(storage.Config{FS: w.disk, Dir: "db", Logger: slog.New(slog.DiscardHandler), Fatal: func(err error) { panic(err) }})
	must(w.t, err)
	w.reg = reg.WithSecret(w.db.Secret())
	w.worker, err = New(Deps{
		Registry: w.reg, Secret: w.db.Secret(), Tenants: map[string]Config{"acme": w.config}, Now: time.Now, Log: log, Metrics: prometheus.NewRegistry(),
	})
	must(w.t, err)
	w.worker.attemptFor = patience // No test depends on how fast the machine is.
	w.worker.net.any.ResponseHeaderTimeout, w.worker.net.any.TLSHandshakeTimeout = 0, 0
	if w.prepare != nil {
		w.prepare(w.worker)
	}
	policy, _ := entity.Profile("bench")
	policy.Push = w.config.Offer()
	w.host, err = host.Start(host.Config{
		Registry: w.reg, Storage: w.db, Consumers: map[string]host.Consumer{Follower: w.worker}, Log: log,
		Tenants: map[string]*entity.Policy{"acme": &policy}, Fatal: func(err error) { panic(err) },
	})
	must(w.t, err)
	w.tenant, _ = w.host.Tenant("acme")
	w.worker.Serve(w.host)
}

func (w *world) stop() {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	w.worker.Stop(ctx)
	must(w.t, w.host.Stop(ctx))
	must(w.t, w.db.Close())
}

// call makes a call as "user" or "user/device", and returns the reply.
func (w *world) call(who string, req proto.Message) proto.Message {
	w.t.Helper()
	user, device, other := strings.Cut(who, "/")
	if !other {
		device = "phone"
	}
	c, refused := w.reg.NewInternalCall(entity.UserCaller(w.tenant, user, device), req)
	if refused != nil {
		w.t.Fatal(refused)
	}
	results := make(chan entity.Result, 1)
	w.host.Submit(c, func(r entity.Result) { results <- r })
	r := wait(w.t, results)
	if r.Err != nil {
		w.t.Fatalf("%s of %s: %v", c.Method.Name, who, r.Err)
	}
	return r.Reply
}

func (w *world) register(who string, address *pb.PushAddress) {
	w.t.Helper()
	w.call(who, &pb.ConnectDeviceRequest{})
	w.call(who, &pb.GiveConsentRequest{Purpose: "push", Version: 1})
	w.call(who, &pb.RegisterPushRequest{Address: address})
}

func (w *world) registered(who string) bool {
	w.t.Helper()
	return w.call(who, &pb.GetPushRequest{}).(*pb.GetPushResponse).Registered != 0
}

// direct opens ann's conversation with somebody from both sides, and waits until both have its dialog.
func (w *world) direct(other string) uint64 {
	w.t.Helper()
	w.call("ann", &pb.OpenDirectRequest{UserId: other})
	id := w.call(other, &pb.OpenDirectRequest{UserId: "ann"}).(*pb.OpenDirectResponse).ConversationId
	w.until("all tells have arrived", w.host.Settled)
	return id
}

func (w *world) group(members ...string) uint64 {
	w.t.Helper()
	for _, m := range members {
		w.direct(m) // Strangers would only get an invitation.
	}
	id := w.call("ann", &pb.CreateGroupRequest{RequestId: rand.Text(), Name: "Garden"}).(*pb.CreateGroupResponse).ConversationId
	w.call("ann", &pb.InviteRequest{ConversationId: id, UserIds: members})
	w.until("all tells have arrived", w.host.Settled)
	return id
}

func (w *world) say(conversation uint64, text string) uint64 {
	w.t.Helper()
	content := pb.TextContent(text)
	return w.call("ann", &pb.SendRequest{ConversationId: conversation, Content: content}).(*pb.SendResponse).Seq
}

// until waits for something of which no channel tells. Between two looks it makes a call, so that it does not have to sleep.
func (w *world) until(what string, is func() bool) {
	w.t.Helper()
	for deadline := time.Now().Add(patience); !is(); runtime.Gosched() {
		if time.Now().After(deadline) {
			w.t.Fatalf("it never came true that %s", what)
		}
		w.call("nobody", &pb.SetForegroundRequest{})
	}
}

// counted waits until so many attempts have had an outcome, and all couriers have gone.
func (w *world) counted(provider, outcome string, want float64) {
	w.t.Helper()
	w.until("an attempt was counted as "+outcome, func() bool {
		return valueOf(w.worker.metrics.attempts.WithLabelValues("acme", provider, outcome)) == want && valueOf(w.worker.metrics.waiting) == 0
	})
}

func valueOf(m prometheus.Metric) float64 {
	var d dto.Metric
	_ = m.Write(&d) // Counters and gauges never fail.
	return d.GetCounter().GetValue() + d.GetGauge().GetValue()
}

// queue returns what a user's phone shows and is owed.
func (w *world) queue(user string) (q *pb.PushQueue) {
	w.t.Helper()
	who := entity.UserCaller(w.tenant, user, "")
	if err := w.host.WithView(who, func(v *entity.View) { q = entity.TableBy[pb.PushQueueKey]().Edit(v, pb.PushQueueKey{Device: "phone"}) }); err != nil {
		w.t.Fatal(err)
	}
	return q
}

// A service stands for a provider. Each request waits until the test answers it.
type service struct {
	*httptest.Server
	t        testing.TB
	requests chan *request
}

type request struct {
	*http.Request
	body   []byte
	answer chan func(http.ResponseWriter)
}

// newService speaks HTTP/2 over TLS if it is secure.
func newService(t testing.TB, secure bool) *service {
	s := &service{t: t, requests: make(chan *request, 1000)}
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
	if s.EnableHTTP2 = secure; secure {
		s.StartTLS()
	} else {
		s.Start()
	}
	t.Cleanup(s.Close)
	return s
}

// trusted makes a Worker accept the certificate of the service.
func (s *service) trusted(w *Worker) {
	w.net.any.TLSClientConfig.RootCAs = s.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs
}

func (s *service) next() *request {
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
		_, _ = io.WriteString(w, body) // The Worker may have gone.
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

package webhooks

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
	"kith.example/internal/outbound"
	"kith.example/storage"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// hostFixture is a Worker with a real host and a real store, in memory.
type hostFixture struct {
	t      testing.TB
	disk   vfs.FS
	url    string
	policy policy.Policy

	reg    *entity.Registry
	db     *storage.DB
	host   *host.Host
	worker *Worker
}

func newHostFixture(t testing.TB, url string) *hostFixture {
	t.Helper()
	pol, ok := policy.Profile("bench")
	if !ok {
		t.Fatal("there is no profile bench")
	}
	return &hostFixture{t: t, disk: vfs.NewMem(), url: url, policy: pol}
}

// start runs the server until stop is called.
func (r *hostFixture) start() {
	r.t.Helper()
	var err error
	r.reg, err = entity.New(feature.All...)
	must(r.t, err)
	r.db, err = storage.Open(storage.Config{FS: r.disk, Dir: "db", Logger: slog.New(slog.DiscardHandler), Fatal: func(err error) { panic(err) }})
	must(r.t, err)
	log := slog.New(slog.DiscardHandler)
	r.worker, err = New(Config{
		Registry: r.reg,
		Tenants:  new(tenancy.Registry),
		Webhook:  func(*tenancy.Tenant) outbound.Webhook { return local(r.url) },
		Log:      log,
		Metrics:  prometheus.NewRegistry(),
	})
	must(r.t, err)
	r.host, err = host.Start(host.Config{
		Registry: r.reg, Storage: r.db, Consumers: map[string]host.Consumer{"webhooks": r.worker}, Log: log,
		Served: r.worker.config.Tenants, Tenants: map[string]*policy.Policy{"acme": &r.policy}, Fatal: func(err error) { panic(err) },
	})
	must(r.t, err)
	r.worker.Serve(r.host)
}

func (r *hostFixture) stop() {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	defer cancel()
	r.worker.Stop(ctx)
	must(r.t, r.host.Stop(ctx))
	must(r.t, r.db.Close())
}

// call makes a call as a user and returns the reply.
func call[Resp any](r *hostFixture, user, method string, req proto.Message) Resp {
	r.t.Helper()
	tenant, _ := r.host.Tenant("acme")
	caller := entity.UserCaller(tenant, user, "phone")
	c, refused := r.reg.NewCall(r.reg.ByName(method), caller, req)
	if refused != nil {
		r.t.Fatal(refused)
	}
	results := make(chan entity.Result, 1)
	r.host.Submit(c, func(result entity.Result) { results <- result })
	result := wait(r.t, results)
	if result.Err != nil {
		r.t.Fatalf("%s of %s: %v", method, user, result.Err)
	}
	return result.Reply.(Resp)
}

// direct opens a direct conversation between two users. Its log then has one event.
func (r *hostFixture) direct(a, b string) uint64 {
	r.t.Helper()
	call[*pb.OpenDirectResponse](r, a, "Directs.Open", &pb.OpenDirectRequest{UserId: b})
	// Open both sides, so that b does not have to accept a message request.
	return call[*pb.OpenDirectResponse](r, b, "Directs.Open", &pb.OpenDirectRequest{UserId: a}).ConversationId
}

func (r *hostFixture) say(conversation uint64, text string) uint64 {
	r.t.Helper()
	content := pb.TextContent(text)
	return call[*pb.SendResponse](r, "ann", "Messages.Send", &pb.SendRequest{ConversationId: conversation, Content: content}).Seq
}

// parks waits until want dead letters are durable. Between checks, it runs a command instead of sleeping.
func (r *hostFixture) parks(conversation uint64, want int) {
	r.t.Helper()
	for deadline := time.Now().Add(testTimeout); ; {
		_, all, err := r.host.DeadLetters(0)
		must(r.t, err)
		if all == want {
			return
		}
		if time.Now().After(deadline) {
			r.t.Fatalf("%d dead letters after %v, want %d", all, testTimeout, want)
		}
		call[*pb.DeleteResponse](r, "ann", "Messages.Delete", &pb.DeleteRequest{ConversationId: conversation, Seqs: []uint64{2}})
	}
}

// recorder is an endpoint that records the events that it accepts.
type recorder struct {
	url      string
	down     atomic.Bool   // refuses every request
	flaky    atomic.Bool   // refuses every second request
	requests chan struct{} // one for each request
	number   atomic.Int32  // the number of requests so far
	kept     chan recordedEvent
}

// recordedEvent is an event that a recorder has accepted.
type recordedEvent struct {
	Data struct {
		ConversationID uint64 `json:"conversation_id"`
		Event          struct {
			Type string          `json:"type"`
			Seq  uint64          `json:"seq"`
			Body json.RawMessage `json:"body"`
		} `json:"event"`
	} `json:"data"`
}

func newRecorder(t testing.TB) *recorder {
	const most = 10_000 // More than any test sends.
	p := &recorder{requests: make(chan struct{}, most), kept: make(chan recordedEvent, most)}
	s := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		var k recordedEvent
		if err := json.NewDecoder(r.Body).Decode(&k); err != nil {
			t.Errorf("a body: %v", err)
		}
		if n := p.number.Add(1); p.down.Load() || p.flaky.Load() && n%2 == 0 {
			rw.WriteHeader(http.StatusServiceUnavailable)
		} else {
			p.kept <- k
		}
		p.requests <- struct{}{}
	}))
	t.Cleanup(s.Close)
	p.url = s.URL
	return p
}

// inOrder waits for the events of several conversations, each from the first to the
// given last seq. It fails if an event arrives out of order or twice.
func (p *recorder) inOrder(t testing.TB, last map[uint64]uint64) {
	t.Helper()
	next := map[uint64]uint64{}
	for left := len(last); left > 0; {
		e := wait(t, p.kept).Data
		next[e.ConversationID]++
		if e.Event.Seq != next[e.ConversationID] {
			t.Fatalf("event %d came as number %d", e.Event.Seq, next[e.ConversationID])
		}
		if e.Event.Seq == last[e.ConversationID] {
			left--
		}
	}
}

func TestDelivery_OrderedDespiteFailures(t *testing.T) {
	t.Parallel()
	p := newRecorder(t)
	p.flaky.Store(true)
	r := newHostFixture(t, p.url)
	r.start()
	last := map[uint64]uint64{}
	for _, peer := range []string{"bob", "cat", "dan"} {
		conversation := r.direct("ann", peer)
		for range 6 {
			last[conversation] = r.say(conversation, "hello")
		}
	}
	p.inOrder(t, last)
	r.stop()
}

// If there are more events than the host keeps in memory for one conversation, the others
// wait in the store, also across a restart.
func TestDelivery_OrderedAfterOutage(t *testing.T) {
	t.Parallel()
	p := newRecorder(t)
	p.down.Store(true)
	r := newHostFixture(t, p.url)
	r.start()
	conversation := r.direct("ann", "bob")
	for range 50 {
		r.say(conversation, "hello")
	}
	wait(t, p.requests)
	r.stop()
	r.start()
	last := uint64(0)
	for range 50 {
		last = r.say(conversation, "hello")
	}
	p.down.Store(false)
	p.inOrder(t, map[uint64]uint64{conversation: last})
	r.stop()
}

func TestDelivery_OmitsRevokedContent(t *testing.T) {
	t.Parallel()
	p := newRecorder(t)
	p.down.Store(true)
	r := newHostFixture(t, p.url)
	r.start()
	conversation := r.direct("ann", "bob")
	revoked, edited := r.say(conversation, "canary"), r.say(conversation, "canary")
	content := pb.TextContent("better")
	call[*pb.EditResponse](r, "ann", "Messages.Edit", &pb.EditRequest{ConversationId: conversation, Seq: revoked, Content: content})
	call[*pb.EditResponse](r, "ann", "Messages.Edit", &pb.EditRequest{ConversationId: conversation, Seq: edited, Content: content})
	call[*pb.RevokeResponse](r, "ann", "Messages.Revoke", &pb.RevokeRequest{ConversationId: conversation, Seq: revoked})
	wait(t, p.requests)
	p.down.Store(false)
	want := []string{`"user_ids"`, `{"revoked":true}`, `better`, `"message":{"revoked":true}`, `better`, `{"seq":2}`}
	for i, part := range want {
		e := wait(t, p.kept).Data.Event
		if body := string(e.Body); e.Seq != uint64(i+1) || !strings.Contains(body, part) || strings.Contains(body, "canary") {
			t.Errorf("event %d is %s %s, want %q in it", e.Seq, e.Type, body, part)
		}
	}
	r.stop()
}

func TestDelivery_ReplaysDeadLetters(t *testing.T) {
	t.Parallel()
	p := newRecorder(t)
	p.down.Store(true)
	r := newHostFixture(t, p.url)
	host.TaskRetryWindow.Set(&r.policy, time.Millisecond)
	r.start()
	conversation := r.direct("ann", "bob")
	last := r.say(conversation, "hello")
	r.parks(conversation, int(last))
	if len(p.requests) < int(last) {
		t.Errorf("%d events were given up after %d attempts", last, len(p.requests))
	}
	p.down.Store(false)
	n, err := r.host.ReplayDeadLetters()
	must(t, err)
	if n != int(last) {
		t.Errorf("%d dead letters, want %d", n, last)
	}
	p.inOrder(t, map[uint64]uint64{conversation: last})
	r.stop()
}

// BenchmarkRequest measures each stage of the HTTP request for one event. BenchmarkFollowers in package bench measures
// the work before the request.
func BenchmarkRequest(b *testing.B) {
	receiver := httptest.NewServer(status(http.StatusNoContent))
	defer receiver.Close()
	r := newHostFixture(b, receiver.URL)
	r.start()
	defer r.stop()
	tenant, _ := r.host.Tenant("acme")
	id := r.direct("ann", "bob")
	to := r.worker.endpoint("acme", local(r.url))
	event := entity.JournalEntry{Ref: entity.Conversation(tenant, id), Seq: r.say(id, "what people say")}
	var shown *pb.ShowWebhookResponse
	var body []byte
	var err error
	part := func(name string, do func()) {
		b.Run(name, func(b *testing.B) {
			for b.Loop() && err == nil {
				do()
			}
			must(b, err)
		})
	}
	part("read", func() { shown, err = r.worker.read(b.Context(), event) })
	part("encode", func() { body, err = envelope("acme", id, shown) })
	part("sign", func() { err = to.hook.Sign(http.Header{}, "msg", time.Now(), body) })
	part("whole", func() { _, err = r.worker.attempt(&r.worker.removed, to, event) })
}

package bench

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
	"kith.example/gateway/ratelimit"
)

const (
	// One user has many conversations. In each of them others have sent more than a
	// screenful of messages since the user last read it.
	dialogsOfOne   = 500
	messagesInEach = 100
)

// A dialogUser is a user with many dialogs on a real host with the real features and a
// real store.
type dialogUser struct {
	b     testing.TB
	store host.Storage
	host  *host.Host
	reg   *entity.Registry
	t     entity.Tenant
	ids   []uint64
	paid  func(entity.Result) // receives the cost of each query; may be nil
}

func newDialogUser(b testing.TB) *dialogUser {
	m := &dialogUser{b: b, reg: registry(b), store: openStore(b)}
	m.start(nil)
	b.Cleanup(func() {
		if err := m.host.Stop(context.Background()); err != nil {
			b.Error(err)
		}
	})
	m.t, _ = m.host.Tenant(tenant)
	m.ids = make([]uint64, dialogsOfOne)
	m.all(1, func(i, _ int) (string, string, proto.Message) {
		return fmt.Sprint("friend", i), "Directs.Open", &pb.OpenDirectRequest{UserId: "ann"}
	}, func(i int, reply proto.Message) { m.ids[i] = reply.(*pb.OpenDirectResponse).ConversationId })
	m.all(1, func(i, _ int) (string, string, proto.Message) {
		return "ann", "Directs.Accept", &pb.AcceptDirectRequest{ConversationId: m.ids[i]}
	}, func(int, proto.Message) {})
	text := pb.TextContent(strings.Repeat("what people say ", 8))
	m.all(messagesInEach, func(i, n int) (string, string, proto.Message) {
		return fmt.Sprint("friend", i), "Messages.Send", &pb.SendRequest{ConversationId: m.ids[i], RequestId: fmt.Sprint(n), Content: text}
	}, func(int, proto.Message) {})
	return m
}

func (m *dialogUser) start(consumers map[string]host.Consumer) {
	var err error
	m.host, err = host.Start(host.Config{
		Registry: m.reg, Storage: m.store, Log: slog.New(slog.DiscardHandler), Consumers: consumers,
		Tenants: map[string]*policy.Policy{tenant: benchPolicy(m.b)}, Fatal: func(err error) { panic(err) }, Resolver: fakeBackend{},
	})
	if err != nil {
		m.b.Fatal(err)
	}
}

// all makes the given number of calls for each dialog, all of them concurrently.
func (m *dialogUser) all(times int, call func(dialog, n int) (user, method string, req proto.Message), done func(int, proto.Message)) {
	for n := range times {
		var wave sync.WaitGroup
		for i := range dialogsOfOne {
			wave.Add(1)
			user, method, req := call(i, n)
			m.submit(user, method, req, func(r entity.Result) {
				defer wave.Done()
				if r.Err != nil {
					m.b.Error(r.Err)
					return
				}
				done(i, r.Reply)
			})
		}
		wave.Wait()
	}
}

func (m *dialogUser) submit(user, method string, req proto.Message, done func(entity.Result)) {
	caller := entity.UserCaller(m.t, user, "phone")
	call, refusal := m.reg.NewCall(m.reg.ByName(method), caller, req)
	if refusal != nil {
		m.b.Fatal(refusal)
	}
	m.host.Submit(call, done)
}

// call makes a call as ann and waits for the reply.
func (m *dialogUser) call(method string, req proto.Message) proto.Message {
	answered := make(chan entity.Result, 1)
	m.submit("ann", method, req, func(r entity.Result) { answered <- r })
	r := <-answered
	if r.Err != nil {
		m.b.Fatal(r.Err)
	}
	if m.paid != nil {
		m.paid(r)
	}
	return r.Reply
}

// list reads all pages of the dialog list.
func (m *dialogUser) list() (dialogs int) {
	for cursor := ""; ; {
		page := m.call("Dialogs.List", &pb.ListDialogsRequest{Cursor: cursor, Totals: cursor == ""}).(*pb.ListDialogsResponse)
		dialogs += len(page.Dialogs)
		cursor = page.Cursor
		if cursor == "" {
			return dialogs
		}
	}
}

// sync reads all changes since a token.
func (m *dialogUser) sync(token string) (dialogs int, next string) {
	for {
		page := m.call("Dialogs.Sync", &pb.SyncRequest{Token: token}).(*pb.SyncResponse)
		dialogs += len(page.Dialogs)
		token = page.Token
		if !page.More {
			return dialogs, token
		}
	}
}

// BenchmarkDialogs measures the startup requests of an app with 500 dialogs: the whole list, a sync without changes,
// and a full sync on a new device.
func BenchmarkDialogs(b *testing.B) {
	m := newDialogUser(b)
	_, known := m.sync("")
	for _, c := range []struct {
		name string
		want int
		ask  func() int
	}{
		{"list", dialogsOfOne, m.list},
		{"sync/nothing", 0, func() int {
			n, _ := m.sync(known)
			return n
		}},
		{"sync/all", dialogsOfOne, func() int {
			n, _ := m.sync("")
			return n
		}},
	} {
		b.Run(c.name, func(b *testing.B) {
			b.ReportAllocs()
			rows := 0
			m.paid = func(r entity.Result) { rows += r.Rows }
			began := cpuOf(b, 0)
			for b.Loop() {
				if got := c.ask(); got != c.want {
					b.Fatalf("%d dialogs, want %d", got, c.want)
				}
			}
			b.ReportMetric(micros(cpuOf(b, 0)-began, b.N), "cpu-us/op")
			b.ReportMetric(float64(rows)/float64(b.N), "rows/op")
		})
	}
}

// The startup requests of an app with 500 conversations must leave most of the user's rate limit unused.
func TestAppStart_UsesLittleOfRateLimit(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	m := newDialogUser(t)
	for _, id := range m.ids[dialogsOfOne/5:] { // The first fifth of the dialogs stay unread.
		m.call("Receipts.MarkRead", &pb.MarkReadRequest{ConversationId: id, RequestId: "read", Seq: 1 << 40})
	}
	pol, _ := policy.Profile("kaliu")
	requests := ratelimit.NewRequests(new(tenancy.Registry))
	user := ratelimit.User{Tenant: 1, Number: 1}
	now := time.Now()
	at := func() time.Time { return now }
	m.paid = func(r entity.Result) {
		if wait := requests.Take(user, &pol, now); wait > 0 {
			t.Fatalf("the app has to wait for %v", wait)
		}
		r.Took = 0 // The duration depends on the machine and the race detector.
		requests.Charge(user, &pol, r, at)
	}
	m.sync("")
	m.list()
	for _, id := range m.ids[:5] {
		m.call("Messages.History", &pb.HistoryRequest{ConversationId: id})
	}
	left := 0
	for requests.Take(user, &pol, now) == 0 {
		left++
	}
	if left < ratelimit.RequestBurst.Of(&pol)/2 {
		t.Errorf("%d requests are left of %d, want half of them", left, ratelimit.RequestBurst.Of(&pol))
	}
}

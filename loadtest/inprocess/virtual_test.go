package inprocess

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/gateway/session"
	"kith.example/loadtest"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/inprocess/virtual"
)

func TestVirtual_ComparesLargeServersWithSmall(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	p := VirtualPlan{
		Plan:     loadtest.Plan{Kind: "virtual", Users: 60, Senders: 8, Stored: 100, Messages: 40, InFlight: 2, Size: 64, InMemory: true, Dir: t.TempDir()},
		FewUsers: 6, FewSenders: 4, FewStored: 10, EntityBytes: 1 << 30,
	}
	r, err := Virtual(t.Context(), p, "dev")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"senders_ratio", "users_ratio", "wandering_ratio", "store_ratio", "entities_most", "entities_estimate"} {
		if f, _ := r.Figures().Find(name); f.Value <= 0 {
			t.Errorf("%s = %v", name, f.Value)
		}
	}
	// The expected messages are three runs each of the small server (80 + 40) and the busy server (80), one run with
	// many users, and one run with a large store.
	if want := uint64(3*(120+80) + (60 + 10 + 2*120) + (100 + 120)); r.Sent != want || r.Delivered != want {
		t.Errorf("%d were sent and %d delivered, want %d", r.Sent, r.Delivered, want)
	}
}

func TestVirtual_ChecksEntityBoundByEstimateAndHeap(t *testing.T) {
	for _, c := range []struct {
		loaded, heap int64
		code         exit.Code
		says         string
	}{{1100, 900, exit.Held, "reached"}, {300, 300, exit.Held, "not tested"}, {2000, 900, exit.Missed, ""}, {1000, 2000, exit.Missed, ""}} {
		r := &loadtest.Report{}
		err := (&virtualCosts{plan: VirtualPlan{EntityBytes: 1000}, mostLoaded: c.loaded, entitiesHeap: c.heap}).checkBound(r)
		if said := strings.Join(append(r.Checked, r.Warnings...), " "); exit.Of(err) != c.code || !strings.Contains(said, c.says) {
			t.Errorf("%+v: %q, %v", c, said, err)
		}
	}
}

// lossyHub is a hub that can be made to drop events.
type lossyHub struct {
	*session.Hub
	dropEvents atomic.Bool
}

func (h *lossyHub) Published(e *entity.Event) {
	if !h.dropEvents.Load() {
		h.Hub.Published(e)
	}
}

func TestVirtual_DetectsLostMessages(t *testing.T) {
	hub := &lossyHub{}
	server, err := startServer(loadtest.Plan{InMemory: true, Dir: t.TempDir()}, func(cfg *host.Config) (err error) {
		hub.Hub, err = session.NewHub(session.Config{Registry: cfg.Registry})
		cfg.Listener = hub
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = server.stop() }() // Shutdown is not under test.
	population := &virtual.Population{Hub: hub.Hub, Tenant: server.tenant, TextBytes: 64, InFlight: 1}
	population.Serve(server.host)
	round := virtual.Round{Slots: 1, Exchanges: 1, Messages: 2, Pair: func(int) int { return 0 }, Tick: func(int) {}}
	if err := population.Run(t.Context(), round); err != nil {
		t.Fatal(err)
	}
	hub.dropEvents.Store(true)
	round.Tick = func(int) {
		if server.host.Idle() {
			population.Timeout = time.Millisecond
		}
	}
	if err := population.Run(t.Context(), round); exit.Of(err) != exit.Wrong || population.Counts().Lost == 0 {
		t.Errorf("the counts are %+v, %v; want lost messages", population.Counts(), err)
	}
}

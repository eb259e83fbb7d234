package inprocess

import (
	"context"
	"errors"
	"math/rand/v2"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"time"

	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/gateway/session"
	"kith.example/loadtest"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/inprocess/virtual"
	"kith.example/loadtest/result"
)

// A VirtualPlan configures the virtual workload, which compares CPU per message on a small baseline server
// and on servers scaled up in one dimension each. Plan.Users, Plan.Senders and Plan.Stored size the large
// servers, and zero skips that server. Plan.Messages is the number of messages per measurement.
type VirtualPlan struct {
	loadtest.Plan
	FewUsers    int   // users on the baseline server
	FewSenders  int   // active senders, except in the senders comparison
	FewStored   int   // messages preloaded on the baseline server
	EntityBytes int64 // memory limit for loaded entities
}

const (
	// youngGrowth times FewStored messages are measured on the baseline store. The factor is low so that
	// the store stays small.
	youngGrowth = 3
	// unloadAfter is longer than any entity stays in memory without a call.
	unloadAfter = 10 * time.Minute
)

// virtualLoad is an in-process server with its virtual users.
type virtualLoad struct {
	*server
	plan       VirtualPlan
	population *virtual.Population
	pairs      int
	found      *virtualCosts
	stored     int // messages in the store
}

// Virtual measures how CPU per message scales with senders, users and store size. Servers run one at a
// time because they would share a heap. The baseline is measured before, between and after the large
// servers to detect drift in machine speed.
func Virtual(ctx context.Context, p VirtualPlan, version string) (r *loadtest.Report, err error) {
	defer p.Progress.Clear()
	if r, err = p.Report(ctx, &loadtest.Server{}, nil); err != nil {
		return nil, err
	}
	r.Versions.Kith = version
	type scene struct {
		users int
		play  func(*virtualLoad, context.Context) error
	}
	small := []scene{{p.FewUsers, (*virtualLoad).measureSmall}, {p.Senders, (*virtualLoad).measureBusy}}
	found := &virtualCosts{plan: p}
	for _, s := range slices.Concat(
		small,
		[]scene{{p.Users, (*virtualLoad).measureManyUsers}},
		small,
		[]scene{{min(p.Stored, 1) * p.FewUsers, (*virtualLoad).measureLargeStore}},
		small,
	) {
		if s.users == 0 {
			continue
		}
		if err := p.withServer(ctx, s.users, found, r, s.play); err != nil {
			return r, err
		}
	}
	return r, found.report(r)
}

// withServer starts a server, signs in the users and calls play.
func (p VirtualPlan) withServer(
	ctx context.Context,
	users int,
	found *virtualCosts,
	r *loadtest.Report,
	play func(*virtualLoad, context.Context) error,
) (err error) {
	debug.FreeOSMemory() // Release the previous server's memory.
	s := &virtualLoad{plan: p, pairs: users / 2, found: found, population: &virtual.Population{TextBytes: p.Size, InFlight: p.InFlight}}
	s.server, err = startServer(p.Plan, func(cfg *host.Config) (err error) {
		s.population.Hub, err = session.NewHub(session.Config{Registry: cfg.Registry, Log: cfg.Log})
		cfg.Listener = s.population.Hub
		cfg.Online = s.population.Hub.Online
		cfg.MaxLoadedBytes = p.EntityBytes
		return err
	})
	if err != nil {
		return err
	}
	defer func() {
		r.Count(s.population.Counts())
		err = errors.Join(err, s.stop())
	}()
	s.population.Tenant = s.tenant
	s.population.Serve(s.host)
	everybody := virtual.Round{Slots: p.FewSenders / 2, Exchanges: s.pairs, Messages: 2, Pair: func(n int) int { return n }}
	if err := s.runRound(ctx, "signing in", everybody); err != nil {
		return err
	}
	return play(s, ctx)
}

// measureSmall takes the baseline measurements.
func (l *virtualLoad) measureSmall(ctx context.Context) error {
	p := l.plan
	found := l.found
	if err := l.fill(ctx, p.FewSenders, p.FewStored); err != nil {
		return err
	}
	if err := l.measure(ctx, "young", &found.young, l.fixedRound(p.FewSenders, youngGrowth*p.FewStored)); err != nil {
		return err
	}
	if err := l.measure(ctx, "few", &found.few, l.fixedRound(p.FewSenders, p.Messages)); err != nil || p.Users == 0 {
		return err
	}
	return l.measure(ctx, "few-wandering", &found.fewRotating, l.rotatingRound(p.Messages))
}

// measureBusy measures a server whose users all send.
func (l *virtualLoad) measureBusy(ctx context.Context) error {
	if err := l.fill(ctx, l.plan.Senders, (1+youngGrowth)*l.plan.FewStored); err != nil {
		return err
	}
	return l.measure(ctx, "senders", &l.found.busy, l.fixedRound(l.plan.Senders, l.plan.Messages))
}

// measureManyUsers measures a server with many users, who are all signed in.
func (l *virtualLoad) measureManyUsers(ctx context.Context) error {
	p := l.plan
	found := l.found
	if err := l.fill(ctx, p.FewSenders, l.stored+p.FewStored); err != nil { // Loads the senders' conversations.
		return err
	}
	if err := l.measure(ctx, "users", &found.many, l.fixedRound(p.FewSenders, rounds*p.Messages)); err != nil {
		return err
	}
	if err := l.measure(ctx, "wandering", &found.manyRotating, l.rotatingRound(rounds*p.Messages)); err != nil {
		return err
	}
	// Check the server's estimate of entity memory against the heap that unloading the entities frees.
	with := liveHeap()
	found.estimated = l.host.LoadedBytes()
	l.clock.skipped.Add(int64(unloadAfter))
	l.host.Tick()
	if err := l.awaitIdle(ctx); err != nil {
		return err
	}
	found.sessionsHeap = liveHeap()
	found.entitiesHeap = with - found.sessionsHeap
	return nil
}

func (l *virtualLoad) measureLargeStore(ctx context.Context) error {
	if err := l.fill(ctx, l.plan.FewSenders, l.plan.Stored); err != nil {
		return err
	}
	return l.measure(ctx, "store", &l.found.full, l.fixedRound(l.plan.FewSenders, rounds*l.plan.Messages))
}

// fill sends messages until the store holds at least stored of them.
func (l *virtualLoad) fill(ctx context.Context, senders, stored int) error {
	if stored <= l.stored {
		return nil
	}
	return l.runRound(ctx, "preloading", l.fixedRound(senders, stored-l.stored))
}

// fixedRound returns a round of roughly the given number of messages from a fixed set of senders, spaced
// evenly across all users.
func (l *virtualLoad) fixedRound(senders, messages int) virtual.Round {
	tables := senders / 2
	return virtual.Round{Slots: tables, Exchanges: tables, Messages: (messages + tables - 1) / tables, Pair: func(n int) int { return n * l.pairs / tables }}
}

// rotatingRound returns a round that cycles through all pairs in random order. Each user sends one burst
// per turn.
func (l *virtualLoad) rotatingRound(messages int) virtual.Round {
	order := rand.Perm(l.pairs)
	burst := 2 * l.plan.InFlight
	return virtual.Round{
		Slots:     l.plan.FewSenders / 2,
		Exchanges: (messages + burst - 1) / burst,
		Messages:  burst,
		Pair:      func(n int) int { return order[n%len(order)] },
	}
}

// runRound runs r and tracks peak entity memory.
func (l *virtualLoad) runRound(ctx context.Context, what string, r virtual.Round) error {
	shown := l.plan.Progress.Stage(what, r.Exchanges*r.Messages)
	r.Tick = func(messages int) {
		l.found.mostLoaded = max(l.found.mostLoaded, l.host.LoadedBytes())
		shown(messages)
	}
	l.stored += r.Exchanges * r.Messages
	return l.population.Run(ctx, r)
}

// measure runs r and appends its CPU per message to costs, including the resulting compactions and garbage
// collection. It then verifies a sample of histories.
func (l *virtualLoad) measure(ctx context.Context, name string, costs *[]float64, r virtual.Round) error {
	if err := l.awaitIdle(ctx); err != nil {
		return err
	}
	runtime.GC()
	file := ""
	if l.plan.Profile != "" {
		file = l.plan.Profile + "." + name
	}
	stop, err := profileSelf(file)
	if err != nil {
		return err
	}
	used, err := l.cpuOf(ctx, func() error { return l.runRound(ctx, result.Measuring, r) })
	if err = errors.Join(err, stop()); err != nil {
		return err
	}
	owed, err := pendingGCCost()
	if err != nil {
		return err
	}
	*costs = append(*costs, loadtest.Micros(used+owed)/float64(r.Exchanges*r.Messages))
	return l.readBack()
}

// pendingGCCost returns the share of the next GC cycle's CPU time that is due to the garbage allocated so
// far. With a large heap, cycles are rare and expensive, so results would otherwise depend on whether one
// happened to run.
func pendingGCCost() (time.Duration, error) {
	heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/gc/heap/live:bytes"}, {Name: "/gc/heap/goal:bytes"}}
	metrics.Read(heap)
	now := float64(heap[0].Value.Uint64())
	live := float64(heap[1].Value.Uint64())
	goal := float64(heap[2].Value.Uint64())
	before, unknown := loadtest.OwnUsage()
	runtime.GC()
	after, err := loadtest.OwnUsage()
	part := min(max(now-live, 0)/max(goal-live, 1), 1)
	return time.Duration(part * float64(after.CPU-before.CPU)), errors.Join(unknown, err)
}

// liveHeap returns the size of the live heap in bytes.
func liveHeap() int64 {
	runtime.GC()
	runtime.GC() // sync.Pool contents survive one cycle.
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// readBack verifies the history of a sample of the most recent exchanges.
func (l *virtualLoad) readBack() error {
	last := l.population.Last()
	for i := 0; i < len(last); i += max(1, len(last)/loadtest.ReadConversations) {
		err := loadtest.CompareHistory(last[i], false, func(req *pb.HistoryRequest) (*pb.HistoryResponse, error) {
			page, err := l.callAs(last[i].Users[0].Name, req)
			if err != nil {
				return nil, err
			}
			return page.(*pb.HistoryResponse), nil
		})
		if err != nil {
			return exit.Errorf(exit.Wrong, "history verification failed: %w", err)
		}
	}
	return nil
}

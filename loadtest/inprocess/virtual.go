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

	"kith/actors/host"
	"kith/actors/pb"
	"kith/gateway/session"
	"kith/loadtest"
	"kith/loadtest/exit"
	"kith/loadtest/inprocess/virtual"
	"kith/loadtest/result"
)

// A VirtualPlan describes a load without sockets. It measures a message on a small server, and on servers that are large in one way each.
type VirtualPlan struct {
	loadtest.Plan       // Users, Senders and Stored are those of the large servers; 0 leaves one out. Messages are those of one measurement.
	FewUsers      int   // of the small server
	FewSenders    int   // who are active, wherever the senders are not what is compared
	FewStored     int   // messages in its store, when the first measurement begins
	EntityBytes   int64 // the bound on the memory of loaded entities
}

const (
	// youngGrowth is how many times FewStored messages are measured in the small store. With more it would no longer be small.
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
	stored     int // messages
}

// Virtual measures how the cost of a message grows with senders, with users and with the store. Only one server runs at a time,
// because they would share a heap. The small one is measured before, between and after the large ones, so that a change of the machine shows.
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
	for _, s := range slices.Concat(small, []scene{{p.Users, (*virtualLoad).measureManyUsers}}, small, []scene{{min(p.Stored, 1) * p.FewUsers, (*virtualLoad).measureLargeStore}}, small) {
		if s.users == 0 {
			continue
		}
		if err := p.withServer(ctx, s.users, found, r, s.play); err != nil {
			return r, err
		}
	}
	return r, found.report(r)
}

// withServer starts a server, signs users in, and lets them play.
func (p VirtualPlan) withServer(ctx context.Context, users int, found *virtualCosts, r *loadtest.Report, play func(*virtualLoad, context.Context) error) (err error) {
	debug.FreeOSMemory() // Of the server before.
	s := &virtualLoad{plan: p, pairs: users / 2, found: found, population: &virtual.Population{TextBytes: p.Size, InFlight: p.InFlight}}
	s.server, err = startServer(p.Plan, func(cfg *host.Config) (err error) {
		s.population.Hub, err = session.NewHub(session.Config{Registry: cfg.Registry, Log: cfg.Log})
		cfg.Listener, cfg.Online, cfg.MaxLoadedBytes = s.population.Hub, s.population.Hub.Online, p.EntityBytes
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

// measureSmall measures the small server.
func (l *virtualLoad) measureSmall(ctx context.Context) error {
	p, found := l.plan, l.found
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
	p, found := l.plan, l.found
	if err := l.fill(ctx, p.FewSenders, l.stored+p.FewStored); err != nil { // It loads their conversations.
		return err
	}
	if err := l.measure(ctx, "users", &found.many, l.fixedRound(p.FewSenders, rounds*p.Messages)); err != nil {
		return err
	}
	if err := l.measure(ctx, "wandering", &found.manyRotating, l.rotatingRound(rounds*p.Messages)); err != nil {
		return err
	}
	// The server only estimates what its entities take. The heap that they leave behind shows whether it is right.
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

// measureLargeStore measures a server with a large store.
func (l *virtualLoad) measureLargeStore(ctx context.Context) error {
	if err := l.fill(ctx, l.plan.FewSenders, l.plan.Stored); err != nil {
		return err
	}
	return l.measure(ctx, "store", &l.found.full, l.fixedRound(l.plan.FewSenders, rounds*l.plan.Messages))
}

// fill sends until the store has so many messages.
func (l *virtualLoad) fill(ctx context.Context, senders, stored int) error {
	if stored <= l.stored {
		return nil
	}
	return l.runRound(ctx, "filling", l.fixedRound(senders, stored-l.stored))
}

// fixedRound returns a round of about so many messages, from the same senders all the time. They are spread over all users.
func (l *virtualLoad) fixedRound(senders, messages int) virtual.Round {
	tables := senders / 2
	return virtual.Round{Slots: tables, Exchanges: tables, Messages: (messages + tables - 1) / tables, Pair: func(n int) int { return n * l.pairs / tables }}
}

// rotatingRound returns a round in which each of a pair sends one burst, and then another pair has its turn, in random order. No pair has a
// second turn before all have had one.
func (l *virtualLoad) rotatingRound(messages int) virtual.Round {
	order, burst := rand.Perm(l.pairs), 2*l.plan.InFlight
	return virtual.Round{Slots: l.plan.FewSenders / 2, Exchanges: (messages + burst - 1) / burst, Messages: burst, Pair: func(n int) int { return order[n%len(order)] }}
}

// runRound runs a round, and watches the memory of the entities meanwhile.
func (l *virtualLoad) runRound(ctx context.Context, what string, r virtual.Round) error {
	shown := l.plan.Progress.Stage(what, r.Exchanges*r.Messages)
	r.Tick = func(messages int) {
		l.found.mostLoaded = max(l.found.mostLoaded, l.host.LoadedBytes())
		shown(messages)
	}
	l.stored += r.Exchanges * r.Messages
	return l.population.Run(ctx, r)
}

// measure adds the CPU time of a round's messages, with the compactions and the collection of garbage that they cause. Then it
// compares some histories.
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

// pendingGCCost returns the part of the next collection that the garbage so far has caused. With a large heap, collections are
// rare and long, and a measurement would otherwise have one or none by chance.
func pendingGCCost() (time.Duration, error) {
	heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}, {Name: "/gc/heap/live:bytes"}, {Name: "/gc/heap/goal:bytes"}}
	metrics.Read(heap)
	now, live, goal := float64(heap[0].Value.Uint64()), float64(heap[1].Value.Uint64()), float64(heap[2].Value.Uint64())
	before, unknown := loadtest.OwnUsage()
	runtime.GC()
	after, err := loadtest.OwnUsage()
	part := min(max(now-live, 0)/max(goal-live, 1), 1)
	return time.Duration(part * float64(after.CPU-before.CPU)), errors.Join(unknown, err)
}

// liveHeap returns the bytes of the heap without garbage.
func liveHeap() int64 {
	runtime.GC()
	runtime.GC() // Pools keep their contents through one collection.
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// readBack compares the history of some of the last visits with what was sent.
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
			return exit.Errorf(exit.Wrong, "the history is not what was sent: %w", err)
		}
	}
	return nil
}

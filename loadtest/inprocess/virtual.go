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

// A stage is a server in this process with its users.
type stage struct {
	*server
	plan   VirtualPlan
	crowd  *virtual.Crowd
	pairs  int
	found  *virtualCosts
	stored int // messages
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
		play  func(*stage, context.Context) error
	}
	small := []scene{{p.FewUsers, (*stage).few}, {p.Senders, (*stage).busy}}
	found := &virtualCosts{plan: p}
	for _, s := range slices.Concat(small, []scene{{p.Users, (*stage).many}}, small, []scene{{min(p.Stored, 1) * p.FewUsers, (*stage).full}}, small) {
		if s.users == 0 {
			continue
		}
		if err := p.onStage(ctx, s.users, found, r, s.play); err != nil {
			return r, err
		}
	}
	return r, found.report(r)
}

// onStage starts a server, signs users in, and lets them play.
func (p VirtualPlan) onStage(ctx context.Context, users int, found *virtualCosts, r *loadtest.Report, play func(*stage, context.Context) error) (err error) {
	debug.FreeOSMemory() // Of the server before.
	s := &stage{plan: p, pairs: users / 2, found: found, crowd: &virtual.Crowd{TextBytes: p.Size, InFlight: p.InFlight}}
	s.server, err = startServer(p.Plan, func(cfg *host.Config) (err error) {
		s.crowd.Hub, err = session.NewHub(session.Config{Registry: cfg.Registry, Log: cfg.Log})
		cfg.Listener, cfg.Online, cfg.MaxLoadedBytes = s.crowd.Hub, s.crowd.Hub.Online, p.EntityBytes
		return err
	})
	if err != nil {
		return err
	}
	defer func() {
		r.Count(s.crowd.Counts())
		err = errors.Join(err, s.stop())
	}()
	s.crowd.Tenant = s.tenant
	s.crowd.Serve(s.host)
	everybody := virtual.Round{Tables: p.FewSenders / 2, Visits: s.pairs, Messages: 2, Pair: func(n int) int { return n }}
	if err := s.talk(ctx, "signing in", everybody); err != nil {
		return err
	}
	return play(s, ctx)
}

// few measures the small server.
func (s *stage) few(ctx context.Context) error {
	p, found := s.plan, s.found
	if err := s.fill(ctx, p.FewSenders, p.FewStored); err != nil {
		return err
	}
	if err := s.measure(ctx, "young", &found.young, s.steady(p.FewSenders, youngGrowth*p.FewStored)); err != nil {
		return err
	}
	if err := s.measure(ctx, "few", &found.few, s.steady(p.FewSenders, p.Messages)); err != nil || p.Users == 0 {
		return err
	}
	return s.measure(ctx, "few-wandering", &found.fewWandering, s.wandering(p.Messages))
}

// busy measures a server whose users all send.
func (s *stage) busy(ctx context.Context) error {
	if err := s.fill(ctx, s.plan.Senders, (1+youngGrowth)*s.plan.FewStored); err != nil {
		return err
	}
	return s.measure(ctx, "senders", &s.found.busy, s.steady(s.plan.Senders, s.plan.Messages))
}

// many measures a server with many users, who are all signed in.
func (s *stage) many(ctx context.Context) error {
	p, found := s.plan, s.found
	if err := s.fill(ctx, p.FewSenders, s.stored+p.FewStored); err != nil { // It loads their conversations.
		return err
	}
	if err := s.measure(ctx, "users", &found.many, s.steady(p.FewSenders, rounds*p.Messages)); err != nil {
		return err
	}
	if err := s.measure(ctx, "wandering", &found.manyWandering, s.wandering(rounds*p.Messages)); err != nil {
		return err
	}
	// The server only estimates what its entities take. The heap that they leave behind shows whether it is right.
	with := liveHeap()
	found.estimated = s.host.LoadedBytes()
	s.clock.skipped.Add(int64(unloadAfter))
	s.host.Tick()
	if err := s.rest(ctx); err != nil {
		return err
	}
	found.sessionsHeap = liveHeap()
	found.entitiesHeap = with - found.sessionsHeap
	return nil
}

// full measures a server with a large store.
func (s *stage) full(ctx context.Context) error {
	if err := s.fill(ctx, s.plan.FewSenders, s.plan.Stored); err != nil {
		return err
	}
	return s.measure(ctx, "store", &s.found.full, s.steady(s.plan.FewSenders, rounds*s.plan.Messages))
}

// fill sends until the store has so many messages.
func (s *stage) fill(ctx context.Context, senders, stored int) error {
	if stored <= s.stored {
		return nil
	}
	return s.talk(ctx, "filling", s.steady(senders, stored-s.stored))
}

// steady returns a round of about so many messages, from the same senders all the time. They are spread over all users.
func (s *stage) steady(senders, messages int) virtual.Round {
	tables := senders / 2
	return virtual.Round{Tables: tables, Visits: tables, Messages: (messages + tables - 1) / tables, Pair: func(n int) int { return n * s.pairs / tables }}
}

// wandering returns a round in which each of a pair sends one burst, and then another pair has its turn, in random order. No pair has a
// second turn before all have had one.
func (s *stage) wandering(messages int) virtual.Round {
	order, burst := rand.Perm(s.pairs), 2*s.plan.InFlight
	return virtual.Round{Tables: s.plan.FewSenders / 2, Visits: (messages + burst - 1) / burst, Messages: burst, Pair: func(n int) int { return order[n%len(order)] }}
}

// talk runs a round, and watches the memory of the entities meanwhile.
func (s *stage) talk(ctx context.Context, what string, r virtual.Round) error {
	shown := s.plan.Progress.Stage(what, r.Visits*r.Messages)
	r.Tick = func(messages int) {
		s.found.mostLoaded = max(s.found.mostLoaded, s.host.LoadedBytes())
		shown(messages)
	}
	s.stored += r.Visits * r.Messages
	return s.crowd.Talk(ctx, r)
}

// measure adds the CPU time of a round's messages, with the compactions and the collection of garbage that they cause. Then it
// compares some histories.
func (s *stage) measure(ctx context.Context, name string, costs *[]float64, r virtual.Round) error {
	if err := s.rest(ctx); err != nil {
		return err
	}
	runtime.GC()
	file := ""
	if s.plan.Profile != "" {
		file = s.plan.Profile + "." + name
	}
	stop, err := profileSelf(file)
	if err != nil {
		return err
	}
	used, err := s.cpuOf(ctx, func() error { return s.talk(ctx, result.Measuring, r) })
	if err = errors.Join(err, stop()); err != nil {
		return err
	}
	owed, err := owedToCollector()
	if err != nil {
		return err
	}
	*costs = append(*costs, loadtest.Micros(used+owed)/float64(r.Visits*r.Messages))
	return s.readBack()
}

// owedToCollector returns the part of the next collection that the garbage so far has caused. With a large heap, collections are
// rare and long, and a measurement would otherwise have one or none by chance.
func owedToCollector() (time.Duration, error) {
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
func (s *stage) readBack() error {
	last := s.crowd.Last()
	for i := 0; i < len(last); i += max(1, len(last)/loadtest.ReadConversations) {
		err := loadtest.CompareHistory(last[i], false, func(req *pb.HistoryRequest) (*pb.HistoryResponse, error) {
			page, err := s.callAs(last[i].People[0].Name, req)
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

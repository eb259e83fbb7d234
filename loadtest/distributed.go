package loadtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"kith.example/loadtest/coordinator"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/result"
	"kith.example/loadtest/simclient"
)

const (
	// MaxProcesses limits the number of workers. Each gets its own source addresses in 127.1.0.0/16, and
	// 256 workers can hold four million sockets.
	MaxProcesses = 256
	// startIn delays the synchronized start so that every worker receives the command in time.
	startIn = 300 * time.Millisecond
)

// Processes holds the command line of each worker process. Each command must run Work.
type Processes [][]string

// leader directs the worker processes of a load. It has no users, and is the only process that
// measures the server.
type leader struct {
	*coordinator.Group
	server  *Server
	plan    Plan
	senders int // the number of workers, from the first, that send at Plan.Rate
}

// ratePerSender is the number of messages per second that one worker sends among its idle users.
const ratePerSender = 5000

// countSenders returns how many of n workers send a plan's messages. Among idle users, as few as possible do, because
// waking a process costs more than a message.
func (p Plan) countSenders(n int) int {
	if p.Connections == 0 {
		return n
	}
	return min(n, (p.Rate+ratePerSender-1)/ratePerSender)
}

// part splits total among n workers and returns the start of worker i's share.
func part(total, i, n int) int { return total * i / n }

// start launches the workers and divides the plan's user pairs or idle connections among them.
func (all Processes) start(ctx context.Context, s *Server, p Plan, endpoints []*Server) (*leader, error) {
	shares := make([]*assignment, len(all))
	n := len(all)
	senders := p.countSenders(n)
	codec, _ := p.Codec.(simclient.Centrifuge) // Distributed runs only support Kith.
	for i := range shares {
		one := &assignment{
			Worker:   i,
			Tokens:   map[string]string{},
			InFlight: p.InFlight,
			Size:     p.Size,
			Hasty:    p.Hasty,
			Warmup:   p.Warmup,
			Duration: p.Duration,
			Codec:    codec,
		}
		one.First = 2*part(p.Users/2, i, n) + part(p.Connections, i, n)
		one.Users = 2 * (part(p.Users/2, i+1, n) - part(p.Users/2, i, n))
		one.Silent = part(p.Connections, i+1, n) - part(p.Connections, i, n)
		if i < senders {
			one.Rate = part(p.Rate, i+1, senders) - part(p.Rate, i, senders)
		}
		used := spanOf(i, senders, n, len(endpoints))
		first := math.Floor(used.From)
		one.Span = addressSpan{used.From - first, used.To - first}
		for _, node := range endpoints[int(first):int(math.Ceil(used.To))] {
			one.Nodes = append(one.Nodes, endpoint{node.Address, node.URL, node.TLS})
		}
		for user := one.First; user < one.First+one.Users+one.Silent; user++ {
			token, err := s.Token(UserName(user))
			if err != nil {
				return nil, fmt.Errorf("issue a token: %w", err)
			}
			one.Tokens[UserName(user)] = token
		}
		shares[i] = one
	}
	t, err := coordinator.Start(ctx, all)
	if err != nil {
		return nil, err
	}
	c := &leader{Group: t, server: s, plan: p, senders: senders}
	if _, err := c.ask(ctx, func(i int) command { return command{Share: shares[i]} }); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// fit returns an error if the workers cannot hold the given number of connections.
func (all Processes) fit(connections int) error {
	if need := (connections + MaxConnections - 1) / MaxConnections; need > len(all) {
		return exit.Errorf(exit.Machine, "%d connections need at least %d load processes (limit: %d per process)", connections, need, MaxConnections)
	}
	return nil
}

func (l *leader) ask(ctx context.Context, what func(worker int) command) ([]commandResult, error) {
	return coordinator.Ask[command, commandResult](ctx, l.Group, what)
}

// broadcast sends o to every worker.
func (l *leader) broadcast(ctx context.Context, o command) error {
	_, err := l.ask(ctx, func(int) command { return o })
	return err
}

// Direct runs the Direct workload across several processes. A pair is never split, so one oracle sees both
// ends of a message and one clock measures its latency.
func (all Processes) Direct(ctx context.Context, s *Server, p Plan) (*Report, error) {
	if p.Users%2 != 0 || p.Users/2 < len(all) || p.Rate > 0 && p.Rate < len(all) {
		return nil, exit.Errorf(exit.Usage,
			"--users must be even, and each of the %d processes needs at least 2 users and, with --rate, 1 message per second",
			len(all))
	}
	if err := all.fit(p.Users); err != nil {
		return nil, err
	}
	c, err := all.start(ctx, s, p, s.nodes())
	if err != nil {
		return nil, err
	}
	defer c.Close()
	defer p.Progress.Clear()
	r, err := c.drive(ctx)
	if err != nil {
		return nil, err
	}
	return r, cmp.Or(c.collectVerdict(ctx, r), r.Schedule.err())
}

// drive starts all workers simultaneously and measures the server while they run.
func (l *leader) drive(ctx context.Context) (*Report, error) {
	start := time.Now().Add(startIn)
	watching, stop := context.WithCancel(ctx)
	defer stop()
	var before, after snapshot
	watched := make(chan error, 1)
	go func() {
		var err error
		before, after, err = l.watch(watching, start)
		watched <- err
	}()
	parts, err := l.ask(ctx, func(i int) command {
		if i >= l.senders {
			return command{}
		}
		if l.plan.Rate == 0 {
			return command{Drive: start}
		}
		return command{Drive: start.Add(time.Duration(i) * time.Second / time.Duration(l.plan.Rate))} // Stagger to avoid bursts.
	})
	if err != nil {
		stop()
	}
	if err = cmp.Or(err, <-watched); err != nil {
		return nil, err
	}
	var series [][]result.Series
	for _, p := range parts {
		series = append(series, p.Series)
	}
	l.plan.Progress.recorder().join(start, series)
	sum := merge(parts)
	seconds := after.at.Sub(before.at).Seconds()
	after.counts.Acked = uint64(sum.Rate*seconds + 0.5)
	after.counts.Delivered = uint64(sum.DeliveryRate*seconds + 0.5)
	after.times = &simclient.Times{Acked: sum.Acked.Histogram, Delivered: sum.Delivered.Histogram}
	r := newReport(l.plan, before, after)
	sum.Schedule.addTo(r)
	r.More.Row("load processes",
		result.Count("processes", "", l.Size()),
		result.Fact("start_late", "max start delay", Micros(sum.Late)/1e3, result.Milliseconds))
	return r, nil
}

// watch returns the server's usage at the start and end of the measurement.
func (l *leader) watch(ctx context.Context, start time.Time) (before, after snapshot, err error) {
	p := l.plan
	if before, err = l.snapshotAt(ctx, "warming up", start.Add(p.Warmup)); err != nil {
		return before, after, err
	}
	profiled := make(chan error, 1)
	go func() {
		if p.Profile == "" {
			profiled <- nil
			return
		}
		profiled <- l.server.profileAll(ctx, p.Profile, p.Duration)
	}()
	after, err = l.snapshotAt(ctx, result.Measuring, start.Add(p.Warmup+p.Duration))
	p.Progress.Clear()
	return before, after, errors.Join(err, <-profiled)
}

// snapshotAt waits until the given time and returns the server's usage.
func (l *leader) snapshotAt(ctx context.Context, what string, at time.Time) (m snapshot, err error) {
	for shown := l.plan.Progress.Running(what, time.Until(at), nil); time.Now().Before(at); shown() {
		if err := Sleep(ctx, min(ShowEvery, time.Until(at))); err != nil {
			return m, err
		}
	}
	m.usage, m.each, err = l.server.UsageOfAll(ctx)
	m.at = time.Now()
	return m, err
}

// merge sums the workers' results. For schedule lag, it takes the maximum.
func merge(parts []commandResult) (sum commandResult) {
	for _, p := range parts {
		sum.Rate = sum.Rate + p.Rate
		sum.DeliveryRate = sum.DeliveryRate + p.DeliveryRate
		sum.Acked = sum.Acked.Plus(p.Acked)
		sum.Delivered = sum.Delivered.Plus(p.Delivered)
		sum.Counts = sum.Counts.Plus(p.Counts)
		sum.Faults = append(sum.Faults, p.Faults...)
		sum.Late = max(sum.Late, p.Late)
		if s := p.Schedule; s != nil {
			t := cmp.Or(sum.Schedule, &ScheduleReport{Kept: true})
			sum.Schedule = &ScheduleReport{
				Unsent: t.Unsent + s.Unsent, LateP99Ms: max(t.LateP99Ms, s.LateP99Ms), LateMaxMs: max(t.LateMaxMs, s.LateMaxMs), Kept: t.Kept && s.Kept,
				WorstP99Ms: max(t.WorstP99Ms, s.WorstP99Ms),
			}
		}
		if m := p.Moves; m != nil {
			t := cmp.Or(sum.Moves, &FailoverCounts{})
			sum.Moves = &FailoverCounts{Ended: t.Ended + m.Ended, Refused: t.Refused + m.Refused, Silent: t.Silent + m.Silent, Freely: t.Freely + m.Freely}
		}
	}
	return sum
}

// collectVerdict adds the workers' oracle counts to r, and returns an error if delivery or history
// verification failed.
func (l *leader) collectVerdict(ctx context.Context, r *Report) (err error) {
	parts, err := l.ask(ctx, func(int) command { return command{Settle: true} })
	if err != nil {
		return err
	}
	if err := l.CompareClocks(ctx); err != nil { // A clock may have jumped during the run.
		return err
	}
	sum := merge(parts)
	r.Count(sum.Counts)
	r.faults = sum.Faults
	if sum.Moves != nil {
		r.addFailovers(len(l.server.nodes()), *sum.Moves)
	}
	if r.Versions, err = versions(ctx, l.server.reachable(ctx)[0]); err != nil {
		return err
	}
	if err := r.verdict(); err != nil || l.server.URL == "" {
		return err
	}
	if err := l.broadcast(ctx, command{Read: true}); err != nil {
		return fmt.Errorf("verify history: %w", err)
	}
	return nil
}

package loadtest

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"kith.example/actors/cluster/health"
	"kith.example/gateway/adminapi"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/machine"
	"kith.example/loadtest/oracle"
	"kith.example/loadtest/result"
)

const (
	// million is the connection count that the report extrapolates to.
	million = 1_000_000
	// minSocketsToProject is the minimum number of sockets per node for extrapolation. Below it, memory growth
	// is mostly noise.
	minSocketsToProject = 5000
	// connectedAtOnce is the number of users that a worker connects per command. It is small enough that
	// the gateways stay evenly filled, and so do not rebalance.
	connectedAtOnce = 500
	// rampingWorkers is the number of workers that connect users at the same time.
	rampingWorkers = 2
	// rampTimeout limits each part of the ramp-up.
	rampTimeout = time.Hour
	// probeInFlight limits a sampled user's unacknowledged messages. It is the default of the other workloads.
	probeInFlight = 8
	// minAvailableBytes is the free memory at which a ramp-up stops, before the kernel kills a process.
	minAvailableBytes = 256 << 20
	// holding is the name of a phase in which the sockets are idle.
	holding = "holding"
	// metricSessions counts the sessions of a node.
	metricSessions = "kith_gateway_sessions"
)

// socketSnapshot is the state of the server and its machine while sockets are held open.
type socketSnapshot struct {
	snapshot
	sockets int
	held    snapshot // after they have been idle for Plan.Duration
}

// idleCores returns the server's CPU usage while the sockets were idle.
func (s socketSnapshot) idleCores() float64 {
	return (s.held.usage.CPU - s.usage.CPU).Seconds() / s.held.at.Sub(s.at).Seconds()
}

// Hold runs the Idle workload across several processes, against one server, several nodes that share its
// address, or gateways. It also measures kernel memory and, for Plan.Duration, idle CPU. Finally, a sample of users
// exchanges messages to verify that the sockets still work. Before that, another sample sends at Plan.Rate, if it is set.
func (all Processes) Hold(ctx context.Context, s *Server, p Plan) (*Report, error) {
	if p.Connections < firstPart*len(all) {
		return nil, exit.Errorf(exit.Usage, "--connections must be at least %d for each load process", firstPart)
	}
	if err := all.fit(p.Connections); err != nil {
		return nil, err
	}
	p.Size = oracle.MinTextBytes
	p.InFlight = probeInFlight
	defer p.Progress.Clear()
	if s.Restart != nil && s.Others == nil {
		if err := all.registerUsers(ctx, s, p); err != nil {
			return nil, err
		}
	}
	endpoints := []*Server{s}
	if s.Backends != nil {
		endpoints = s.nodes()
	}
	c, err := all.start(ctx, s, p, endpoints)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	r, err := c.hold(ctx)
	if err != nil {
		return nil, err
	}
	if r, err = c.exchange(ctx, r); err != nil {
		return nil, err
	}
	if err := cmp.Or(c.collectVerdict(ctx, r), r.Schedule.err()); err != nil {
		return r, err
	}
	r.Checked = append(r.Checked, fmt.Sprintf(
		"No connection was dropped. At the end, connections sampled from oldest to newest exchanged %d messages.",
		r.Delivered))
	if p.Profile != "" {
		err = s.Profile(ctx, p.Profile, 0)
	}
	return r, err
}

// exchange makes the sampled users send messages, and returns the report of the idle phase with the
// results added.
func (l *leader) exchange(ctx context.Context, idle *Report) (*Report, error) {
	if l.plan.Rate == 0 {
		idle.More.Row("load processes", result.Count("processes", "", l.Size()))
		return idle, l.broadcast(ctx, command{Probe: true})
	}
	l.plan.Connections = 0 // Otherwise, newReport omits the metrics of messages.
	r, err := l.drive(ctx)
	if err != nil {
		return nil, err
	}
	if _, err := l.ask(ctx, func(i int) command { return command{Probe: i >= l.senders} }); err != nil {
		return nil, err
	}
	r.Parameters = idle.Parameters
	r.BytesPerConnection = idle.BytesPerConnection
	r.CPUPerLogin = idle.CPUPerLogin
	r.More = append(idle.More, r.More...)
	r.Warnings = append(idle.Warnings, r.Warnings...)
	return r, nil
}

// registerUsers connects all users once, disconnects them and restarts the server.
func (all Processes) registerUsers(ctx context.Context, s *Server, p Plan) error {
	c, err := all.start(ctx, s, p, []*Server{s})
	if err != nil {
		return err
	}
	_, err = c.connect(ctx, "creating users", 0, math.MaxInt)
	c.Close()
	if err != nil {
		return err
	}
	return s.Restart(ctx)
}

// connect tells each worker to connect its users with indexes in [from, to), and returns the total number
// connected. Workers take turns to avoid a connection storm.
func (l *leader) connect(ctx context.Context, what string, from, to int) (connected int, err error) {
	total := l.plan.Connections
	n := l.Size()
	has := func(i, upTo int) int { return min(upTo, part(total, i+1, n)-part(total, i, n)) }
	for i := range n {
		connected += has(i, from)
	}
	shown := l.plan.Progress.Stage(what, total)
	deadline := time.Now().Add(rampTimeout)
	for ; from < to && connected < total; from += connectedAtOnce {
		for first := 0; first < n; first += rampingWorkers {
			orders := make([]command, n)
			added := 0
			for i := first; i < min(n, first+rampingWorkers); i++ {
				orders[i].Connect = has(i, min(to, from+connectedAtOnce)) - has(i, from)
				added += orders[i].Connect
			}
			_, err := l.ask(ctx, func(i int) command { return orders[i] })
			if err = cmp.Or(err, l.checkRampLimits(deadline)); err != nil {
				return 0, fmt.Errorf("at %d of %d connections: %w", connected, total, err)
			}
			connected += added
			shown(connected)
		}
	}
	return connected, nil
}

func (l *leader) checkRampLimits(deadline time.Time) error {
	switch {
	case l.server.PID != 0 && machine.AvailableBytes() < minAvailableBytes:
		return exit.Errorf(exit.Machine, "this machine has run out of memory")
	case time.Now().After(deadline):
		return exit.Errorf(exit.Server, "ramp-up has taken more than %v", rampTimeout)
	}
	return nil
}

// hold ramps up all connections and measures their memory and idle CPU.
func (l *leader) hold(ctx context.Context) (*Report, error) {
	first := l.plan.Connections / l.Size() / firstPart
	few, err := l.connectAndMeasure(ctx, holding, 0, first)
	if err != nil {
		return nil, err
	}
	phase := result.Measuring
	if l.plan.Rate > 0 { // The report's CPU usage must cover only the messages.
		phase = holding
	}
	all, err := l.connectAndMeasure(ctx, phase, first, math.MaxInt)
	if err != nil {
		return nil, err
	}
	l.plan.Progress.Clear()
	r := newReport(l.plan, few.snapshot, all.snapshot)
	if err := l.countSessions(ctx, r); err != nil {
		return nil, err
	}
	kernel := math.NaN()
	if l.server.PID != 0 {
		kernel = machine.SocketBytes()
	}
	r.addSocketCosts(few, all, len(l.server.nodes()), kernel)
	return r, nil
}

// connectAndMeasure connects users, waits until the server is idle, and measures it in a phase with the given name.
func (l *leader) connectAndMeasure(ctx context.Context, phase string, from, to int) (h socketSnapshot, err error) {
	if h.sockets, err = l.connect(ctx, "ramping up", from, to); err != nil {
		return h, err
	}
	if h.snapshot, err = l.stay(ctx, "waiting", l.plan.Warmup); err != nil {
		return h, err
	}
	h.held, err = l.stay(ctx, phase, l.plan.Duration)
	return h, err
}

// stay holds the connections open for d and returns the server's usage.
func (l *leader) stay(ctx context.Context, what string, d time.Duration) (m snapshot, _ error) {
	work, ctx := errgroup.WithContext(ctx)
	work.Go(func() error { return l.broadcast(ctx, command{Wait: d}) })
	work.Go(func() (err error) {
		m, err = l.snapshotAt(ctx, what, time.Now().Add(d))
		return err
	})
	err := work.Wait()
	return m, err
}

// countSessions adds the session counts that the nodes or gateways report.
func (l *leader) countSessions(ctx context.Context, r *Report) error {
	r.More.Row("sockets", result.Gain("sockets", "signed in", float64(l.plan.Connections), result.Things).AsHeadline("sockets"))
	counts, err := l.server.sessions(ctx)
	if err != nil || counts == nil {
		return exit.With(exit.Server, err)
	}
	sum := 0.0
	for _, n := range counts {
		sum += n
	}
	r.More.Row("sockets", result.Fact("sessions", "reported by server", sum, result.Things))
	if l.server.Others != nil {
		r.Parameters.Nodes = len(l.server.nodes())
		r.More.Row("sockets per process",
			result.Fact("fewest_sessions", "min", slices.Min(counts), result.Things),
			result.Fact("most_sessions", "max", slices.Max(counts), result.Things))
	}
	return nil
}

// sessions returns the number of sessions of each gateway or, without gateways, of each node. It returns
// nil if the server has no internal listener.
func (s *Server) sessions(ctx context.Context) (counts []float64, err error) {
	if s.Backends != nil {
		var status health.Status
		err = s.Backends[0].Cluster(ctx, adminapi.ClusterRequest{}, &status)
		for _, g := range status.Gateways {
			counts = append(counts, float64(g.Connections))
		}
		return counts, err
	}
	if s.Internal == "" {
		return nil, nil
	}
	for _, node := range s.nodes() {
		n, err := node.Metric(ctx, metricSessions)
		if err != nil {
			return nil, err
		}
		counts = append(counts, n)
	}
	return counts, nil
}

// addSocketCosts adds the cost of one more socket, and extrapolates it to a million sockets on the same number of
// nodes. kernel is the kernel memory per socket in bytes, or NaN if unknown.
func (r *Report) addSocketCosts(few, all socketSnapshot, nodes int, kernel float64) {
	if all.usage.RSS == 0 {
		return
	}
	more, lacking := float64(all.sockets-few.sockets), float64(million-all.sockets)
	each := (float64(all.usage.RSS) - float64(few.usage.RSS)) / more
	login := Micros(all.usage.CPU-few.held.usage.CPU) / more
	r.BytesPerConnection = &each
	r.CPUPerLogin = &login
	cores := all.idleCores()
	r.More.Row("per idle socket", result.Cost("kernel_memory_per_connection", "kernel memory", kernel, result.Bytes).AsHeadline("kernel memory per socket"))
	r.More.Row("all idle sockets", result.Cost("silent_cpu", "server CPU", cores, result.Cores))
	if all.sockets >= million {
		return
	}
	if all.sockets < minSocketsToProject*nodes || each <= 0 {
		r.Warnings = append(r.Warnings, fmt.Sprintf(
			"Memory per socket is too noisy to extrapolate to a million. Use at least %d sockets per node and a warm-up.",
			minSocketsToProject))
		return
	}
	if math.IsNaN(kernel) {
		r.Warnings = append(r.Warnings, "Kernel memory (about 4 KiB per socket) is not included. Measuring it requires --spawn and root.")
	}
	server := float64(all.usage.RSS) + lacking*each
	const row = "projected for a million"
	r.More.Row(row, result.Cost("million_server_memory", "server", server, result.Bytes),
		result.Cost("million_kernel_memory", "kernel", million*kernel, result.Bytes),
		result.Cost("million_memory", "total", server+million*kernel, result.Bytes).AsHeadline("projected memory for a million"),
		result.Cost("million_cpu", "CPU", cores+lacking*max(0, cores-few.idleCores())/more, result.Cores),
		result.Fact("million_sockets_per_node", "sockets per process", math.Ceil(million/float64(nodes)), result.Things))
}

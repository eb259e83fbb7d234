package loadtest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/netip"
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"syscall"
	"time"

	"kith.example/internal/server/gctune"
	"kith.example/loadtest/coordinator"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/oracle"
	"kith.example/loadtest/result"
	"kith.example/loadtest/simclient"
)

// command is a request from the leader to a worker. At most one field is set.
type command struct {
	Share   *assignment   `json:",omitempty"` // always the first command
	Connect int           `json:",omitempty"` // connect this many more idle users
	Wait    time.Duration `json:",omitempty"` // wait, failing if a connection drops
	Drive   time.Time     `json:",omitzero"`  // start the warm-up and measurement at this time
	Probe   bool          `json:",omitempty"` // exchange messages among sampled idle users
	Settle  bool          `json:",omitempty"`
	Read    bool          `json:",omitempty"` // verify history
}

// assignment is one worker's part of a load. It includes the users' tokens, but not the signing
// key.
type assignment struct {
	Worker           int
	Nodes            []endpoint
	Tokens           map[string]string // by user
	First            int               // index of the worker's first user
	Users            int               // paired users, connected immediately
	Silent           int               // idle users, connected by Connect commands
	Span             addressSpan       // of Nodes, for the idle users
	InFlight, Size   int
	Rate             int
	Hasty            bool
	Warmup, Duration time.Duration
	Codec            simclient.Centrifuge
}

// endpoint is the client address of a node.
type endpoint struct {
	Address, URL string
	TLS          bool
}

// commandResult is a worker's response to a command.
type commandResult struct {
	// Results of Drive, covering the measurement phase.
	Rate, DeliveryRate float64
	Acked, Delivered   result.Histogram
	Schedule           *ScheduleReport
	Late               time.Duration   // start delay
	Series             []result.Series // relative to the worker's start

	// Results of Settle, covering the whole run.
	Counts oracle.Counts
	Faults []string
	Moves  *FailoverCounts
}

// A worker is a load process controlled by a leader.
type worker struct {
	*load
	now       func() time.Time
	span      addressSpan
	idle      []*simclient.User
	connected int // the number of idle users, from the first, who are connected
}

// Work runs this process as a worker of a distributed test. It reads commands from in until EOF and writes
// the results to out.
func Work(ctx context.Context, in io.Reader, out io.Writer, now func() time.Time) error {
	w := &worker{now: now}
	return coordinator.Serve(ctx, in, out, now, func(ctx context.Context, o command) (commandResult, error) {
		done, err := w.execute(ctx, o)
		if err != nil && w.load != nil && !o.Read {
			err = w.server.Diagnose(ctx, err)
		}
		if _, err = Evaluate(ctx, nil, err, nil); exit.Of(err) == exit.Wrong && !o.Read { // Only the leader reports delivery failures.
			err = exit.With(exit.Process, err)
		}
		return done, err
	})
}

func (w *worker) execute(ctx context.Context, o command) (done commandResult, err error) {
	switch {
	case o.Share != nil:
		return done, w.begin(ctx, o.Share)
	case w.load == nil || o.Connect > len(w.idle)-w.connected:
		return done, errors.New("command refers to users that are not assigned to this worker")
	case o.Connect > 0:
		return done, w.connectMore(ctx, o.Connect)
	case !o.Drive.IsZero():
		return w.driveFrom(ctx, o.Drive)
	case o.Probe:
		return done, w.probe(ctx)
	case o.Settle:
		r := &Report{}
		err = w.settle(ctx, r)
		done.Counts = r.counts()
		done.Faults = r.faults
		done.Moves = r.Moves
		done.Counts.Acked = r.Acked
		done.Counts.Delivered = r.Delivered
		done.Counts.Unknown = r.unknown
		return done, err
	case o.Read:
		return done, w.readBack(ctx)
	}
	return done, w.wait(ctx, o.Wait, nil)
}

// connectMore connects the next idle users.
func (w *worker) connectMore(ctx context.Context, users int) error {
	nodes := w.server.nodes()
	each := make([]*Server, users)
	for i := range each {
		each[i] = nodes[w.span.addressOf(w.connected+i)]
	}
	via := *each[0]
	via.Others = each[1:]
	people := w.idle[w.connected:][:users]
	w.connected += users
	err := w.pool.join(ctx, &via, people, func(int) {})
	if w.connected == len(w.idle) && w.plan.Rate == 0 {
		gctune.CollectOnGrowth(idleGarbageBytes, math.MaxInt64)
	}
	return err
}

func (w *worker) begin(ctx context.Context, s *assignment) (err error) {
	var nodes []*Server
	for _, d := range s.Nodes {
		nodes = append(nodes, &Server{Address: d.Address, URL: d.URL, TLS: d.TLS, dial: sourcesOf(s.Worker, d.Address),
			Token: func(user string) (string, error) { return s.Tokens[user], nil }})
	}
	if len(nodes) > 1 {
		nodes[0].Others = nodes[1:]
	}
	p := Plan{
		Users:     s.Users,
		InFlight:  s.InFlight,
		Size:      s.Size,
		Rate:      s.Rate,
		Hasty:     s.Hasty,
		Warmup:    s.Warmup,
		Duration:  s.Duration,
		Codec:     s.Codec,
		firstUser: s.First,
	}
	if s.Users > 0 {
		if w.load, err = newDirect(nodes[0], p); err != nil {
			return err
		}
		return w.connectAll(ctx)
	}
	if err := CheckConnectionLimit(s.Silent); err != nil {
		return err
	}
	if s.Rate == 0 {
		runtime.GOMAXPROCS(1) // It has one event loop, and shares the machine with the other workers.
		debug.SetGCPercent(idleGCPercent)
	}
	w.span = s.Span
	if w.load, err = newLoad(nodes[0], p, 2); err == nil {
		w.createIdleUsers(s.Silent, max(probedPairs, s.Rate))
	}
	return err
}

const (
	// idleGCPercent is the GOGC of a worker that only connects idle users.
	idleGCPercent = 30
	// idleGarbageBytes is how much its memory may grow once they are all connected.
	idleGarbageBytes = 32 << 20
)

// probedPairs is the number of idle pairs per worker that exchange a final message. It is small because
// their conversations use server memory.
const probedPairs = 16

// createIdleUsers creates the idle users. It spaces up to the given number of pairs evenly across the connection order.
func (w *worker) createIdleUsers(users, pairs int) {
	silent := *w.rules
	silent.Senders = 0
	for i := 0; i < users; i++ {
		first := w.plan.firstUser + i
		if i+1 == users || i < len(w.all)*(users-2)/(pairs-1) {
			alone := simclient.NewConversation(&silent, first, []string{UserName(first)}).Users[0]
			alone.Script = []simclient.Step{w.connect()}
			w.idle = append(w.idle, alone)
			continue
		}
		pair := simclient.NewConversation(w.rules, first, []string{UserName(first), UserName(first + 1)})
		for _, p := range pair.Users {
			p.Script = []simclient.Step{w.connect(), openDirect}
		}
		w.all = append(w.all, pair)
		w.idle = append(w.idle, pair.Users...)
		i++
	}
}

// probe sends one message from each user of the probe pairs.
func (w *worker) probe(ctx context.Context) error {
	return w.pool.do(ctx, func() {
		for _, c := range w.all {
			for _, p := range c.Users {
				p.AddSlots(1)
			}
			if err := c.Send(); err != nil {
				w.pool.fail(err)
			}
		}
		w.over = true
	})
}

// driveFrom waits until start, then runs the warm-up and the measurement.
func (w *worker) driveFrom(ctx context.Context, start time.Time) (done commandResult, err error) {
	if err := w.wait(ctx, start.Sub(w.now()), nil); err != nil {
		return done, err
	}
	late := w.now().Sub(start)
	if late > maxScheduleLag {
		return done, exit.Errorf(exit.Process, "started %v after the other processes", late.Round(time.Millisecond))
	}
	end := w.followAlone()
	before, after, err := w.drive(ctx)
	series := end()
	if err != nil {
		return done, err
	}
	seconds := after.at.Sub(before.at).Seconds()
	return commandResult{
		Rate: float64(after.counts.Acked-before.counts.Acked) / seconds, DeliveryRate: float64(after.counts.Delivered-before.counts.Delivered) / seconds,
		Acked: result.Histogram{Histogram: after.times.Acked}, Delivered: result.Histogram{Histogram: after.times.Delivered}, Schedule: after.schedule,
		Late: late, Series: series,
	}, nil
}

const (
	// sources is the number of loopback source addresses per worker. Each has 28,000 ports, but port
	// allocation slows down once half are in use.
	sources = 4
	// bindNoPort is Linux's IP_BIND_ADDRESS_NO_PORT, which defers port selection until connect.
	bindNoPort = 24
)

// sourcesOf returns a dialer that rotates through the worker's source addresses. It returns nil unless
// address is IPv4 loopback on Linux, the only system that routes all of 127.0.0.0/8 by default.
func sourcesOf(worker int, address string) func(context.Context, string) (net.Conn, error) {
	if to, err := netip.ParseAddrPort(address); err != nil || !to.Addr().Is4() || !to.Addr().IsLoopback() || runtime.GOOS != "linux" {
		return nil
	}
	var dialed atomic.Uint32
	return func(ctx context.Context, address string) (net.Conn, error) {
		from := &net.TCPAddr{IP: net.IPv4(127, 1, byte(worker), byte(1+dialed.Add(1)%sources))}
		// The server's pings make TCP keepalives unnecessary.
		d := net.Dialer{Timeout: dialTimeout, KeepAlive: -1, LocalAddr: from, Control: func(_, _ string, c syscall.RawConn) (err error) {
			if closed := c.Control(func(fd uintptr) { err = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_IP, bindNoPort, 1) }); closed != nil {
				return fmt.Errorf("choose a local address: %w", closed)
			}
			return err
		}}
		return d.DialContext(ctx, "tcp", address)
	}
}

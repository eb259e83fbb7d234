package bench

import (
	"fmt"
	"log/slog"
	"runtime"
	"syscall"
	"testing"
	"time"

	"kith.example/actors/host"
	"kith.example/actors/policy"
	"kith.example/gateway/session"
	"kith.example/gateway/wire"
	"kith.example/loadtest/simclient"
)

// BenchmarkStages takes the same path as BenchmarkMessage, but handles a group of
// messages stage by stage on one thread. Nothing waits for another thread, so the time
// of each stage can be measured separately.
//
//	receive  a client's frame, its command, the call, the entity's mailbox
//	step     the Step, and its outcome into the commit queue
//	take     the group out of the queues
//	commit   revisions, the batch, the log, the fsync, the new view
//	release  the reply and two publications, encoded and queued
//	flush    the queues to the connections
//
// <stage>-us/msg is the CPU time of this thread. rest-us/msg is what the process uses
// besides it: Pebble's log writer, flushes, compactions and garbage collection. The
// whole path takes longer than the sum of the stages; the difference is the cost of
// passing work between goroutines.
func BenchmarkStages(b *testing.B) {
	for _, d := range dialects {
		for _, inFlight := range []int{1, 8} {
			b.Run(fmt.Sprintf("%s/%dInFlight", d.name, inFlight), func(b *testing.B) {
				y := newStagedServer(b, d.Dialect)
				y.measure(b, inFlight)
			})
		}
	}
}

// stage is one part of the path.
type stage int

const (
	receiving stage = iota
	stepping
	taking
	committing
	releasing
	flushing
	stages
)

var stageNames = [stages]string{"receive", "step", "take", "commit", "release", "flush"}

// A stagedServer is a server whose work the benchmark schedules.
type stagedServer struct {
	core  *host.Core
	conns []*stagedConn
	pairs []*simclient.Conversation
	jobs  []job
	dirty []*stagedConn

	queries []func()

	cpu    [stages]time.Duration
	allocs [stages]uint64
	bytes  [stages]uint64
	count  bool // count allocations (slow) instead of measuring time
}

type job struct {
	box *host.Activation
	job *host.Job
}

// A stagedConn is a connection of a stagedServer.
type stagedConn struct {
	server  *stagedServer
	session *session.Session
	person  *simclient.User
	frames  wire.Decoder
	in, out []byte
}

// Dirty implements session.Conn.
func (l *stagedConn) Dirty() { l.server.dirty = append(l.server.dirty, l) }

// Write implements session.Conn. The output is read later, outside of the measurement.
func (l *stagedConn) Write(b []byte) int {
	l.out = append(l.out, b...)
	return 0
}

// A stagedServer implements host.Scheduler, host.Clock and session.Flusher.

func (*stagedServer) Spawn(*host.Activation)                 {}
func (*stagedServer) Stop(*host.Activation)                  {}
func (*stagedServer) Wake()                                  {}
func (*stagedServer) Flush()                                 {}
func (y *stagedServer) Send(b *host.Activation, j *host.Job) { y.jobs = append(y.jobs, job{b, j}) }
func (y *stagedServer) Query(f func()) bool {
	y.queries = append(y.queries, f)
	return true
}
func (*stagedServer) After(time.Duration, func()) func() bool { return func() bool { return true } }
func (*stagedServer) Now() time.Time                          { return time.Now() }
func (*stagedServer) Elapsed() time.Duration                  { return time.Since(epoch) }
func (*stagedServer) Status() (w host.ClockStatus)            { return w }

var epoch = time.Now()

func newStagedServer(b *testing.B, d wire.Dialect) *stagedServer {
	y := &stagedServer{}
	r := registry(b)
	hub, err := session.NewHub(session.Config{Registry: r, Version: "bench"})
	if err != nil {
		b.Fatal(err)
	}
	hub.SetFlusher(y)
	y.core, err = host.NewCore(host.Config{
		Registry: r, Storage: openStore(b), Clock: y, Scheduler: y, Listener: hub, Log: slog.New(slog.DiscardHandler),
		Tenants: map[string]*policy.Policy{tenant: benchPolicy(b)}, Fatal: func(err error) { panic(err) },
	})
	if err != nil {
		b.Fatal(err)
	}
	number, _ := y.core.Tenant(tenant)
	hub.Serve(y.core, verifier(number))
	rules := newRules(d)
	for i := range pairs {
		p := newPair(rules, i)
		y.pairs = append(y.pairs, p)
		for _, person := range p.Users {
			l := &stagedConn{server: y, person: person}
			l.session = hub.Open(l, d.Protocol)
			y.conns = append(y.conns, l)
			if err := person.Greeted(); err != nil {
				b.Fatal(err)
			}
		}
	}
	for range y.conns[0].person.Script {
		y.round(b, func(in []byte, p *simclient.User) []byte { return append(in, p.TakeOutput()...) })
	}
	y.round(b, func(in []byte, p *simclient.User) []byte { return append(in, next(b, p)...) })
	return y
}

// measure makes all people send rounds of messages until b.N messages are complete.
func (y *stagedServer) measure(b *testing.B, inFlight int) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	frames := func(in []byte, p *simclient.User) []byte {
		for range inFlight {
			in = append(in, next(b, p)...)
		}
		return in
	}
	rounds := max(2, b.N/(len(y.conns)*inFlight))
	n := rounds * len(y.conns) * inFlight
	y.cpu = [stages]time.Duration{}
	began := cpuOf(b, syscall.RUSAGE_SELF)
	outside := time.Duration(0)
	for i := range rounds {
		y.count = i == rounds-1
		outside += y.round(b, frames)
	}
	used := cpuOf(b, syscall.RUSAGE_SELF) - began - outside
	timed := n - len(y.conns)*inFlight
	for s, name := range stageNames {
		used -= y.cpu[s]
		b.ReportMetric(micros(y.cpu[s], timed), name+"-us/msg")
		b.ReportMetric(float64(y.allocs[s])/float64(n-timed), name+"-allocs/msg")
		b.ReportMetric(float64(y.bytes[s])/float64(n-timed), name+"-B/msg")
	}
	b.ReportMetric(micros(used, n), "rest-us/msg")
	b.ReportMetric(0, "ns/op")
}

// round makes all people send, and continues until there is nothing left to do. It
// returns the CPU time of the clients' part.
func (y *stagedServer) round(b *testing.B, frames func(in []byte, p *simclient.User) []byte) (outside time.Duration) {
	began := cpuOf(b, rusageThread)
	for _, l := range y.conns {
		l.in = frames(l.in[:0], l.person)
	}
	outside = cpuOf(b, rusageThread) - began
	y.stage(b, receiving, func() {
		for _, l := range y.conns {
			l.receive(b)
		}
	})
	for len(y.jobs)+len(y.queries) > 0 {
		y.group(b)
	}
	began = cpuOf(b, rusageThread)
	for _, l := range y.conns {
		if n, err := l.person.Read(l.out); err != nil || n != len(l.out) {
			b.Fatalf("%d of %d bytes were read: %v", n, len(l.out), err)
		}
		l.out = l.out[:0]
	}
	for _, p := range y.pairs {
		if err := through(p); err != nil {
			b.Fatal(err)
		}
	}
	return outside + cpuOf(b, rusageThread) - began
}

// receive decodes frames and passes them to the session, as package socket does.
func (l *stagedConn) receive(b *testing.B) {
	for in := l.in; len(in) > 0; {
		m, n, err := l.frames.Next(in, maxMessage, maxMessage)
		if err != nil || n == 0 {
			b.Fatalf("a client's frame was refused: %v", err)
		}
		l.session.Receive(m.Data)
		in = in[n:]
	}
}

// group runs all pending jobs through the remaining stages.
func (y *stagedServer) group(b *testing.B) {
	y.stage(b, stepping, func() {
		jobs := y.jobs
		y.jobs = nil
		for _, j := range jobs {
			j.box.Run(j.job)
		}
		queries := y.queries
		y.queries = nil
		for _, answer := range queries {
			answer()
		}
	})
	var g *host.Group
	y.stage(b, taking, func() { g = y.core.Take() })
	y.stage(b, committing, func() {
		if err := y.core.Sync(g); err != nil {
			b.Fatal(err)
		}
	})
	y.stage(b, releasing, func() { y.core.Release(g) })
	y.stage(b, flushing, func() {
		dirty := y.dirty
		y.dirty = nil
		for _, l := range dirty {
			l.session.Flush()
		}
	})
}

func (y *stagedServer) stage(b *testing.B, s stage, run func()) {
	if y.count {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		run()
		runtime.ReadMemStats(&after)
		y.allocs[s] += after.Mallocs - before.Mallocs
		y.bytes[s] += after.TotalAlloc - before.TotalAlloc
		return
	}
	began := cpuOf(b, rusageThread)
	run()
	y.cpu[s] += cpuOf(b, rusageThread) - began
}

package features

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"golang.org/x/sync/errgroup"

	"kith.example/actors/pb"
	"kith.example/loadtest"
	"kith.example/loadtest/result"
)

const (
	// MaxCalls limits the calls workload. Each call needs four sockets.
	MaxCalls = 4000
	// parallelCallSetups limits the calls that start or end at the same time.
	parallelCallSetups = 16
	// packetTimeout is how long the last packets can take before they count as lost.
	packetTimeout = 500 * time.Millisecond
	// minPacketShare is the share of the planned packet rate below which the report warns of overload.
	minPacketShare = 0.95
)

// A callsLoad is a running calls workload.
type callsLoad struct {
	plan   loadtest.Plan
	server *loadtest.Server
	probe  userPair // sends only text messages
	calls  []voiceCall
	began  time.Time // the origin of packet timestamps
	report CallsReport

	sent, received atomic.Int64            // packets
	quiet, busy    *hdrhistogram.Histogram // message latency without and with calls

	mu    sync.Mutex              // guards delay
	delay *hdrhistogram.Histogram // packet latency
}

// Calls measures the server's CPU time for p.Calls relayed voice calls, and compares message latency with and
// without them. Half of the baseline is measured before the calls and half after, to offset drift in disk speed.
func Calls(ctx context.Context, s *loadtest.Server, p loadtest.Plan) (*loadtest.Report, error) {
	l := &callsLoad{
		plan:   p,
		server: s,
		calls:  make([]voiceCall, p.Calls),
		began:  time.Now(),
		quiet:  newLatencies(),
		busy:   newLatencies(),
		delay:  newLatencies(),
	}
	defer l.close()
	if err := l.probe.connect(ctx, s, p.Calls); err != nil {
		return nil, err
	}
	if err := l.each(ctx, "connecting", func(n int) error { return l.calls[n].connect(ctx, l, n) }); err != nil {
		return nil, err
	}
	if err := l.chat(ctx, "warming up", p.Warmup, newLatencies()); err != nil {
		return nil, err
	}
	if err := l.chat(ctx, "text baseline", p.Duration/2, l.quiet); err != nil {
		return nil, err
	}
	if err := l.runCalls(ctx); err != nil {
		return nil, err
	}
	if err := l.chat(ctx, "text baseline", p.Duration/2, l.quiet); err != nil {
		return nil, err
	}
	p.Progress.Clear()
	return l.newReport(ctx)
}

func (l *callsLoad) close() {
	l.probe.close()
	for i := range l.calls {
		l.calls[i].close()
	}
}

func (l *callsLoad) each(ctx context.Context, stage string, do func(n int) error) error {
	return runStage(ctx, l.plan, stage, len(l.calls), parallelCallSetups, 0, do)
}

// chat sends text messages one at a time for d, and records their latency. It sends at least one.
func (l *callsLoad) chat(ctx context.Context, stage string, d time.Duration, into *hdrhistogram.Histogram) error {
	shown := l.plan.Progress.Running(stage, d, nil)
	for end := time.Now().Add(d); ; time.Sleep(probeEvery) {
		began := time.Now()
		if _, err := l.probe.send(ctx, pb.TextContent("How long does this take?")); err != nil {
			return err
		}
		recordLatency(into, time.Since(began))
		shown()
		if time.Now().After(end) {
			return nil
		}
	}
}

// runCalls starts the calls, measures them, and hangs up.
func (l *callsLoad) runCalls(ctx context.Context) error {
	all, running := errgroup.WithContext(ctx)
	talking, stop := context.WithCancel(running)
	all.Go(func() error {
		defer stop()
		if err := l.each(running, "starting calls", func(n int) error { return l.calls[n].start(talking, all) }); err != nil {
			return err
		}
		if err := l.wait(running, "warming up", l.plan.Warmup); err != nil {
			return err
		}
		if err := l.measureRelay(running); err != nil {
			return err
		}
		return l.chat(running, result.Measuring, l.plan.Duration, l.busy)
	})
	if err := all.Wait(); err != nil {
		return err
	}
	return l.each(ctx, "hanging up", func(n int) error { return l.calls[n].hangUp(ctx) })
}

// measureRelay measures the server's CPU time while no messages are sent.
func (l *callsLoad) measureRelay(ctx context.Context) error {
	before, err := l.server.Usage(ctx)
	if err != nil {
		return err
	}
	var profiler errgroup.Group
	if l.plan.Profile != "" {
		profiler.Go(func() error { return l.server.Profile(ctx, l.plan.Profile, l.plan.Duration) })
	}
	began := time.Now()
	earlier := l.received.Load()
	waitErr := l.wait(ctx, "calls alone", l.plan.Duration)
	after, err := l.server.Usage(ctx)
	seconds := time.Since(began).Seconds()
	l.report.PacketRate = float64(l.received.Load()-earlier) / seconds
	l.report.Cores = (after.CPU - before.CPU).Seconds() / seconds
	return errors.Join(waitErr, err, profiler.Wait())
}

func (l *callsLoad) wait(ctx context.Context, stage string, d time.Duration) (err error) {
	shown := l.plan.Progress.Running(stage, d, nil)
	for end := time.Now().Add(d); err == nil && time.Now().Before(end); shown() {
		err = loadtest.Sleep(ctx, loadtest.ShowEvery)
	}
	return err
}

func (l *callsLoad) recordPacket(sentAt time.Duration) {
	took := time.Since(l.began) - sentAt
	l.received.Add(1)
	l.mu.Lock()
	defer l.mu.Unlock()
	recordLatency(l.delay, took)
}

func (l *callsLoad) newReport(ctx context.Context) (*loadtest.Report, error) {
	l.report.Sent = l.sent.Load()
	l.report.Received = l.received.Load()
	_, l.report.QuietTextP99Ms = loadtest.Quantiles(l.quiet)
	_, l.report.TextP99Ms = loadtest.Quantiles(l.busy)
	r, err := l.plan.Report(ctx, l.server, &l.report)
	r.Time("packet_", "packet latency", l.delay)
	r.Time("quiet_", "message latency, baseline", l.quiet)
	r.Time("", "message latency with calls", l.busy)
	if share := l.report.PacketRate / float64(len(l.calls)*callPacketRate); share < minPacketShare {
		r.Warnings = append(r.Warnings, fmt.Sprintf(
			"Only %.0f%% of the planned packets were relayed, so this machine cannot carry that many calls.",
			100*share))
	}
	return r, err
}

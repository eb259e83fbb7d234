package inprocess

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/pprof"
	"sync"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/cockroachdb/pebble/v2/vfs"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/host"
	"kith.example/actors/policy"
	"kith.example/gateway/session"
	"kith.example/loadtest"
	"kith.example/storage"
	"kith.example/storage/keyring"
)

const (
	// callers is the number of commands in flight, so that many share an fsync, as on a busy server.
	callers = 256
	// restFor is how long a server has to be quiet before it counts as idle. It unloads users within 1.5 s.
	restFor = 1500 * time.Millisecond
	// settlePoll is the polling interval while waiting for tells and timers.
	settlePoll = 50 * time.Millisecond
)

// A server runs the real host and store without sockets, on a clock that can skip ahead.
type server struct {
	host      *host.Host
	db        *storage.DB
	index     *storage.Scratch // nil unless the plan has searches
	indexHeld atomic.Bool      // pauses indexing, to measure it separately
	dir       string
	tenant    entity.Tenant
	clock     *skipClock
	plan      loadtest.Plan
	transport *fakeTransport // nil unless the plan has online users
}

// skipClock is the system clock plus the time that was skipped. The server sees skipped time as
// elapsed.
type skipClock struct {
	began   time.Time
	skipped atomic.Int64
}

func (s *skipClock) Now() time.Time { return s.began.Add(s.Elapsed()) }
func (s *skipClock) Elapsed() time.Duration {
	return time.Since(s.began) + time.Duration(s.skipped.Load())
}
func (*skipClock) Status() host.ClockStatus { return host.ClockStatus{} }

// onServer starts a fresh server, calls measure to fill in the report, and stops the server.
func onServer(ctx context.Context, p loadtest.Plan, version string, measure func(*server, *loadtest.Report) error) (report *loadtest.Report, err error) {
	server, err := startServer(p, nil)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, server.stop()) }()
	defer p.Progress.Clear()
	if server.transport != nil {
		writing, stop := context.WithCancel(ctx)
		defer stop()
		go server.transport.write(writing)
	}
	if report, err = p.Report(ctx, &loadtest.Server{}, nil); err != nil {
		return nil, err
	}
	report.Versions.Kith = version
	if err := measure(server, report); err != nil {
		return nil, err
	}
	usage, err := loadtest.OwnUsage()
	report.RSS = &usage.RSS
	return report, err
}

// startServer starts a server. adjust, if it is not nil, changes its configuration.
func startServer(p loadtest.Plan, adjust func(*host.Config) error) (*server, error) {
	registry, err := entity.New(feature.All...)
	if err != nil {
		return nil, err
	}
	s := &server{clock: &skipClock{began: time.Now()}, plan: p}
	if s.dir, err = os.MkdirTemp(p.Dir, "kith-load-"); err != nil {
		return nil, fmt.Errorf("create the server's data directory: %w", err)
	}
	log := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError}))
	store := storage.Config{Dir: filepath.Join(s.dir, "store"), Keys: keyring.InMemory(), CacheBytes: p.CacheBytes, Logger: log}
	if p.InMemory {
		store.FS = vfs.NewMem()
	}
	if s.db, err = storage.Open(store); err != nil {
		return nil, errors.Join(err, os.RemoveAll(s.dir))
	}
	pol, _ := policy.Profile(loadtest.Tenant)
	cfg := host.Config{
		Registry: registry, Storage: s.db, Clock: s.clock, Log: log, ShortLived: registry.ShortLived,
		Tenants: map[string]*policy.Policy{loadtest.Tenant: &pol}, Fatal: func(err error) { panic(err) },
	}
	if p.Online > 0 {
		s.transport = &fakeTransport{wake: make(chan struct{}, 1)}
		s.transport.hub, err = session.NewHub(session.Config{Registry: registry, Log: log})
		cfg.Listener = s.transport.hub
	}
	if p.Searches > 0 {
		s.index, err = storage.OpenScratch(storage.Config{Dir: filepath.Join(s.dir, "index"), FS: store.FS, Logger: log}, s.db)
		cfg.Index = s.index
		cfg.IndexPaused = s.indexHeld.Load
	}
	if err == nil && adjust != nil {
		err = adjust(&cfg)
	}
	if err == nil {
		s.host, err = host.Start(cfg)
	}
	if err != nil {
		return nil, errors.Join(err, s.db.Close(), os.RemoveAll(s.dir))
	}
	s.tenant, _ = s.host.Tenant(loadtest.Tenant)
	if s.transport != nil {
		s.transport.tenant = s.tenant
		s.transport.hub.Serve(s.host, s.transport)
		s.transport.hub.SetFlusher(s.transport)
	}
	return s, nil
}

// stop stops the server and deletes its store.
func (s *server) stop() error {
	ctx, cancel := context.WithTimeout(context.Background(), loadtest.DrainTimeout)
	defer cancel()
	err := s.host.Stop(ctx)
	if s.index != nil {
		err = errors.Join(err, s.index.Close())
	}
	return errors.Join(err, s.db.Close(), os.RemoveAll(s.dir))
}

// callAs calls a method, which may be internal, as user and waits for the reply.
func (s *server) callAs(user string, req proto.Message) (proto.Message, error) {
	call, refused := s.host.Registry.NewInternalCall(entity.UserCaller(s.tenant, user, "load"), req)
	if refused != nil {
		return nil, refused
	}
	reply, err := s.host.Await(call)
	if err != nil {
		return nil, fmt.Errorf("%s of %s: %w", call.Method.Name, user, err)
	}
	return reply, nil
}

// each runs do for 0 through n-1 on a pool of goroutines and waits for them. It stops at the first error.
func (s *server) each(ctx context.Context, what string, goroutines, n int, do func(n int) error) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var all sync.WaitGroup
	work := make(chan int)
	shown := s.plan.Progress.Stage(what, n)
	for range goroutines {
		all.Go(func() {
			for i := range work {
				if err := do(i); err != nil {
					fail(err)
				}
			}
		})
	}
	for i := 0; i < n && ctx.Err() == nil; i++ {
		work <- i
		shown(i + 1)
	}
	close(work)
	all.Wait()
	return context.Cause(ctx)
}

// pages sends req count times, spread across the users with indexes below people. It checks each reply and
// reports CPU and latency.
func (s *server) pages(ctx context.Context, count, people int, req proto.Message, check func(proto.Message) (items int, right bool)) (r PageReport, err error) {
	times := hdrhistogram.New(1, time.Minute.Microseconds(), 3)
	before, unknown := loadtest.OwnUsage()
	err = s.each(ctx, "reading", 1, count, func(n int) error {
		began := time.Now()
		right := false
		reply, err := s.callAs(loadtest.UserName(n*people/count), req)
		if err != nil {
			return err
		}
		_ = times.RecordValue(min(time.Since(began), time.Minute).Microseconds()) // The value is clamped to the range.
		r.Items, right = check(reply)
		if !right {
			return fmt.Errorf("unexpected page contents: %v", reply)
		}
		return nil
	})
	after, lost := loadtest.OwnUsage()
	if err = errors.Join(err, unknown, lost); err != nil {
		return r, err
	}
	p50, p99 := loadtest.Quantiles(times)
	r.CPU = loadtest.Micros(after.CPU-before.CPU) / float64(count)
	r.P50Ms = *p50
	r.P99Ms = *p99
	return r, nil
}

// skip advances the clock by d and waits for the timers that become due.
func (s *server) skip(ctx context.Context, d time.Duration) error {
	s.clock.skipped.Add(int64(d))
	for now := s.host.Now(); s.host.FireOverdue(now); {
		if err := loadtest.Sleep(ctx, settlePoll); err != nil {
			return err
		}
	}
	return nil
}

// cpuOf returns the CPU time used by work, including the background work that it triggers.
func (s *server) cpuOf(ctx context.Context, work func() error) (time.Duration, error) {
	before, err := loadtest.OwnUsage()
	if err = errors.Join(err, work()); err != nil {
		return 0, err
	}
	if err := s.awaitIdle(ctx); err != nil {
		return 0, err
	}
	after, err := loadtest.OwnUsage()
	return after.CPU - before.CPU, err
}

// awaitIdle waits until all tells are delivered, and then for up to Plan.Warmup until CPU usage drops
// below 5% of a core. This keeps compactions out of the next measurement.
func (s *server) awaitIdle(ctx context.Context) error {
	for !s.host.Settled() {
		if err := loadtest.Sleep(ctx, settlePoll); err != nil {
			return err
		}
	}
	shown := s.plan.Progress.Running("waiting", s.plan.Warmup, nil)
	for waited := time.Duration(0); waited < s.plan.Warmup; waited += restFor {
		before, unknown := loadtest.OwnUsage()
		ended := loadtest.Sleep(ctx, restFor)
		after, err := loadtest.OwnUsage()
		if err = errors.Join(unknown, ended, err); err != nil || after.CPU-before.CPU < restFor/20 {
			return err
		}
		shown()
	}
	return nil
}

// profileSelf profiles this process's CPU until stop is called. It does nothing if file is empty.
func profileSelf(file string) (stop func() error, err error) {
	if file == "" {
		return func() error { return nil }, nil
	}
	f, err := os.Create(file)
	if err != nil {
		return nil, fmt.Errorf("take a profile: %w", err)
	}
	if err := pprof.StartCPUProfile(f); err != nil {
		return nil, errors.Join(fmt.Errorf("take a profile: %w", err), f.Close())
	}
	return func() error {
		pprof.StopCPUProfile()
		return f.Close()
	}, nil
}

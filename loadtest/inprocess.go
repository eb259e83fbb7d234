package loadtest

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
	"syscall"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/cockroachdb/pebble/v2/vfs"
	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/feature"
	"kith/actors/host"
	"kith/gateway/session"
	"kith/storage"
)

const (
	// callers is the number of commands in flight, so that many share an fsync, as on a busy server.
	callers = 256
	// restFor is how long a server has to be quiet before it counts as idle. It unloads users within 1.5 s.
	restFor = 1500 * time.Millisecond
	// settlePoll is how often a load looks whether tells and timers are done.
	settlePoll = 50 * time.Millisecond
)

// An inProcess is a server without sockets: the real host on a real store, with a clock that can skip.
type inProcess struct {
	host      *host.Host
	db        *storage.DB
	index     *storage.Scratch // nil unless the plan has searches
	indexHeld atomic.Bool      // so that its cost can be measured apart from that of messages
	dir       string
	tenant    entity.Tenant
	clock     *skipping
	plan      Plan
	board     *switchboard // nil unless the plan has people who are online
}

// A skipping is the machine's clock and the time that was skipped, which has passed for the server like any other.
type skipping struct {
	began   time.Time
	skipped atomic.Int64
}

func (s *skipping) Now() time.Time { return s.began.Add(s.Elapsed()) }
func (s *skipping) Elapsed() time.Duration {
	return time.Since(s.began) + time.Duration(s.skipped.Load())
}
func (*skipping) Witness() host.Witness { return host.Witness{} }

// measureInProcess runs a load on a server of its own, which fills in its part of the report.
func measureInProcess(ctx context.Context, p Plan, version string, measure func(*inProcess, *Report) error) (report *Report, err error) {
	server, err := startInProcess(p, nil)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, server.stop()) }()
	defer p.Progress.clear()
	if server.board != nil {
		writing, stop := context.WithCancel(ctx)
		defer stop()
		go server.board.write(writing) // It ends with the load.
	}
	report = &Report{Parameters: p.parameters()}
	if report.Versions, err = versions(ctx, &Server{}); err != nil {
		return nil, err
	}
	report.Versions.Kith = version
	if err := measure(server, report); err != nil {
		return nil, err
	}
	usage, err := ownUsage()
	report.RSS = &usage.RSS
	return report, err
}

// startInProcess starts a server. adjust, if it is not nil, changes its configuration.
func startInProcess(p Plan, adjust func(*host.Config) error) (*inProcess, error) {
	registry, err := entity.New(feature.All...)
	if err != nil {
		return nil, err
	}
	s := &inProcess{clock: &skipping{began: time.Now()}, plan: p}
	if s.dir, err = os.MkdirTemp(p.Dir, "kith-load-"); err != nil {
		return nil, fmt.Errorf("make a folder for the server's store: %w", err)
	}
	log := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError}))
	store := storage.Config{Dir: filepath.Join(s.dir, "store"), CacheBytes: p.CacheBytes, Logger: log}
	if p.InMemory {
		store.FS = vfs.NewMem()
	}
	if s.db, err = storage.Open(store); err != nil {
		return nil, errors.Join(err, os.RemoveAll(s.dir))
	}
	policy, _ := entity.Profile(tenant)
	cfg := host.Config{
		Registry: registry, Storage: s.db, Clock: s.clock, Log: log, Brief: registry.Brief,
		Tenants: map[string]*entity.Policy{tenant: &policy}, Fatal: func(err error) { panic(err) },
	}
	if p.Online > 0 {
		s.board = &switchboard{wake: make(chan struct{}, 1)}
		s.board.hub, err = session.NewHub(session.Config{Registry: registry, Log: log})
		cfg.Listener = s.board.hub
	}
	if p.Searches > 0 {
		s.index, err = storage.OpenScratch(storage.Config{Dir: filepath.Join(s.dir, "index"), FS: store.FS, Logger: log}, s.db)
		cfg.Index, cfg.IndexHeld = s.index, s.indexHeld.Load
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
	s.tenant, _ = s.host.Tenant(tenant)
	if s.board != nil {
		s.board.tenant = s.tenant
		s.board.hub.Serve(s.host, s.board)
		s.board.hub.FlushBy(s.board)
	}
	return s, nil
}

// stop ends the server and deletes its store.
func (s *inProcess) stop() error {
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	err := s.host.Stop(ctx)
	if s.index != nil {
		err = errors.Join(err, s.index.Close())
	}
	return errors.Join(err, s.db.Close(), os.RemoveAll(s.dir))
}

// callAs makes a call for a user, and waits for its reply. The method may be internal.
func (s *inProcess) callAs(user string, req proto.Message) (proto.Message, error) {
	call, refused := s.host.Registry.OwnCall(entity.UserCaller(s.tenant, user, "load"), req)
	if refused != nil {
		return nil, refused
	}
	reply, err := s.host.Await(call)
	if err != nil {
		return nil, fmt.Errorf("%s of %s: %w", call.Method.Name, user, err)
	}
	return reply, nil
}

// each calls do with the numbers below n, from so many goroutines, which have ended when it returns. The first error ends it.
func (s *inProcess) each(ctx context.Context, what string, goroutines, n int, do func(n int) error) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var all sync.WaitGroup
	work, shown := make(chan int), s.plan.Progress.stage(what, n)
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

// pages makes the same request so many times, as users with numbers below people, and checks each reply.
func (s *inProcess) pages(ctx context.Context, count, people int, req proto.Message, check func(proto.Message) (items int, right bool)) (r PageReport, err error) {
	times := hdrhistogram.New(1, time.Minute.Microseconds(), 3)
	before, unknown := ownUsage()
	err = s.each(ctx, "reading", 1, count, func(n int) error {
		began, right := time.Now(), false
		reply, err := s.callAs(userName(n*people/count), req)
		if err != nil {
			return err
		}
		_ = times.RecordValue(min(time.Since(began), time.Minute).Microseconds()) // It is in the range.
		if r.Items, right = check(reply); !right {
			return fmt.Errorf("a page lacks what was written: %v", reply)
		}
		return nil
	})
	after, lost := ownUsage()
	if err = errors.Join(err, unknown, lost); err != nil {
		return r, err
	}
	p50, p99 := quantiles(times)
	r.CPU, r.P50Ms, r.P99Ms = micros(after.CPU-before.CPU)/float64(count), *p50, *p99
	return r, nil
}

// skip lets time pass, and waits for the timers that are then due.
func (s *inProcess) skip(ctx context.Context, d time.Duration) error {
	s.clock.skipped.Add(int64(d))
	for now := s.host.Now(); s.host.FireOverdue(now); {
		if err := sleep(ctx, settlePoll); err != nil {
			return err
		}
	}
	return nil
}

// cpuOf returns the CPU time of some work, with all that the server does because of it afterwards.
func (s *inProcess) cpuOf(ctx context.Context, work func() error) (time.Duration, error) {
	before, err := ownUsage()
	if err = errors.Join(err, work()); err != nil {
		return 0, err
	}
	if err := s.rest(ctx); err != nil {
		return 0, err
	}
	after, err := ownUsage()
	return after.CPU - before.CPU, err
}

// rest waits until all tells are delivered. Then it waits until the process uses less than a twentieth of a core, or the
// plan's warm-up is over: compactions would count for what is measured next.
func (s *inProcess) rest(ctx context.Context) error {
	for !s.host.Settled() {
		if err := sleep(ctx, settlePoll); err != nil {
			return err
		}
	}
	shown := s.plan.Progress.running("waiting", s.plan.Warmup, nil)
	for waited := time.Duration(0); waited < s.plan.Warmup; waited += restFor {
		before, unknown := ownUsage()
		ended := sleep(ctx, restFor)
		after, err := ownUsage()
		if err = errors.Join(unknown, ended, err); err != nil || after.CPU-before.CPU < restFor/20 {
			return err
		}
		shown()
	}
	return nil
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err()
}

// ownUsage returns the usage of this process. Its CPU time is more exact than that in /proc.
func ownUsage() (Usage, error) {
	var exact syscall.Rusage
	u, err := process(os.Getpid())
	err = errors.Join(err, syscall.Getrusage(syscall.RUSAGE_SELF, &exact))
	u.CPU = time.Duration(exact.Utime.Nano() + exact.Stime.Nano())
	return u, err
}

// profileSelf writes a profile of this process's CPU until stop is called. Without a file it does nothing.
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

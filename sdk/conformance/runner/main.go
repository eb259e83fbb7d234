// Command runner runs the SDK conformance suite. See ../README.md.
//
// It imports no server package: like an SDK, it knows the server only by its public API.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

var (
	kithBinary  = flag.String("kith", cmp.Or(os.Getenv("TEST_KITH_BIN"), "bin/kith"), "the server's `binary`")
	scenarioDir = flag.String("scenarios", "sdk/conformance/scenarios", "the `directory` of the scenarios")
	only        = flag.String("run", "", "run only the scenarios whose names match this `regexp`")
	peerDriver  = flag.String("peer", "sdk/go/conformance-driver", "the Go SDK's `driver`, for the other devices in encrypted chats")
	pairsOnly   = flag.String("pair", "", "another `driver` that runs only in the scenarios for pairs, such as the browser's")
	allPairs    = flag.Bool("all-pairs", false, "run the scenarios for pairs with every ordered pair of drivers, and not only each with the next")
	parallel    = flag.Int("parallel", 2, "concurrent scenarios per driver")
	timeout     = flag.Duration("timeout", time.Minute, "the longest wait for a reply or a condition")
	messages    = flag.Int("messages", 1500, "the number of messages in the endurance scenario")
	seed        = flag.Uint64("seed", 1, "the seed of the endurance scenario")
	strictTimes = flag.Bool("strict-times", false, "allow no slack in time limits; needs an idle machine")
	verbose     = flag.Bool("v", false, "list passed scenarios and measurements, and print a longer trace after a failure")
)

func main() {
	flag.Usage = func() {
		fmt.Fprintln(os.Stderr, "Usage: runner [flags] DRIVER...\n\nEach DRIVER is a command, such as sdk/go/conformance-driver.")
		flag.PrintDefaults()
	}
	flag.Parse()
	if flag.NArg() == 0 || *parallel < 1 || *messages < 1 {
		flag.Usage()
		os.Exit(2)
	}
	if err := runSuite(flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "conformance:", err)
		os.Exit(1)
	}
}

// suite is the state that all scenarios share.
type suite struct {
	dir              string // Temporary.
	server           *server
	phoneServer      *server // For scenarios with `phone: true`.
	encryptingServer *server // For scenarios in encrypted chats.
	passed, failed   atomic.Int64
}

func runSuite(commands []string) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	selected, err := regexp.Compile(*only)
	if err != nil {
		return err
	}
	scenarios, err := loadScenarios(*scenarioDir)
	if err != nil {
		return err
	}
	scenarios = slices.DeleteFunc(scenarios, func(sc *scenario) bool { return !selected.MatchString(sc.Name) })
	if len(scenarios) == 0 && !selected.MatchString("endurance") {
		return fmt.Errorf("no scenario matches %q", *only)
	}
	var s suite
	if s.dir, err = os.MkdirTemp("", "kith-conformance-"); err != nil {
		return err
	}
	defer os.RemoveAll(s.dir)
	if s.server, err = newServer(ctx, s.dir, smallPolicy); err != nil {
		return err
	}
	defer s.server.kill()
	if slices.ContainsFunc(scenarios, func(sc *scenario) bool { return sc.Phone }) {
		s.phoneServer, err = newServer(ctx, s.dir, phonePolicy)
		if err != nil {
			return err
		}
		defer s.phoneServer.kill()
	}
	if slices.ContainsFunc(scenarios, func(sc *scenario) bool { return sc.encrypted }) {
		s.encryptingServer, err = newServer(ctx, s.dir, encryptingPolicy)
		if err != nil {
			return err
		}
		defer s.encryptingServer.kill()
	}

	started := time.Now()
	s.runScenarios(ctx, commands, slices.DeleteFunc(slices.Clone(scenarios), func(sc *scenario) bool { return sc.Pairs }))
	s.runPairs(ctx, commands, slices.DeleteFunc(scenarios, func(sc *scenario) bool { return !sc.Pairs }))
	if selected.MatchString("endurance") && ctx.Err() == nil {
		began := time.Now()
		s.report(fmt.Sprintf("endurance, seed %d", *seed), began, s.runEndurance(ctx, commands))
	}
	summary := fmt.Sprintf("%d passed and %d failed in %.0fs", s.passed.Load(), s.failed.Load(), time.Since(started).Seconds())
	if s.failed.Load() > 0 {
		return errors.New(summary)
	}
	fmt.Println("conformance:", summary)
	return ctx.Err()
}

// A job is one scenario for one driver command.
type job struct {
	*scenario
	command string
	bob     string // The driver command of Bob's device in an encrypted chat.
}

// runScenarios runs each scenario with each driver. Timed scenarios mostly wait, so they have their own workers.
// The load of the other scenarios can make a timed one fail, so it then runs once more, alone.
func (s *suite) runScenarios(ctx context.Context, commands []string, scenarios []*scenario) {
	var workers sync.WaitGroup
	retries := make(chan job, len(commands)*len(scenarios))
	for _, command := range commands {
		timed := make(chan job, len(scenarios))
		untimed := make(chan job, len(scenarios))
		for _, sc := range scenarios {
			if sc.Timed {
				timed <- job{sc, command, *peerDriver}
			} else {
				untimed <- job{sc, command, *peerDriver}
			}
		}
		close(timed)
		close(untimed)
		for range *parallel {
			workers.Go(func() { s.runJobs(ctx, timed, retries) })
			workers.Go(func() { s.runJobs(ctx, untimed, nil) })
		}
	}
	workers.Wait()
	close(retries)
	s.runJobs(ctx, retries, nil)
}

// runPairs runs each scenario with each driver as Ann, and the next one or all as Bob.
func (s *suite) runPairs(ctx context.Context, commands []string, scenarios []*scenario) {
	if *pairsOnly != "" {
		commands = append(slices.Clip(commands), *pairsOnly)
	}
	jobs := make(chan job, len(scenarios)*len(commands)*len(commands))
	for _, sc := range scenarios {
		for i, ann := range commands {
			for j, bob := range commands {
				if *allPairs || j == (i+1)%len(commands) {
					jobs <- job{sc, ann, bob}
				}
			}
		}
	}
	close(jobs)
	var workers sync.WaitGroup
	for range *parallel {
		workers.Go(func() { s.runJobs(ctx, jobs, nil) })
	}
	workers.Wait()
}

// runJobs runs jobs one at a time, and reuses the driver's process, because a JVM starts slowly.
// Unless retries is nil, it receives the failed jobs.
func (s *suite) runJobs(ctx context.Context, jobs <-chan job, retries chan<- job) {
	d := &driver{}
	defer d.kill()
	for j := range jobs {
		if ctx.Err() != nil {
			return
		}
		if d.command != j.command {
			d.kill()
			d.command = j.command
		}
		name := d.name() + " " + j.Name
		if j.Pairs {
			name += " with " + driverName(j.bob)
		}
		started := time.Now()
		err := s.runScenario(ctx, d, j)
		if err == nil || retries == nil {
			s.report(name, started, err)
			continue
		}
		summary, _, _ := strings.Cut(err.Error(), "\n")
		fmt.Printf("will retry %s: %s\n", name, summary)
		retries <- j
	}
}

func (s *suite) report(name string, started time.Time, err error) {
	if err != nil {
		s.failed.Add(1)
		fmt.Printf("FAIL %s\n    %s\n\n", name, strings.ReplaceAll(err.Error(), "\n", "\n    "))
		return
	}
	s.passed.Add(1)
	if *verbose {
		fmt.Printf("ok   %s (%.1fs)\n", name, time.Since(started).Seconds())
	}
}

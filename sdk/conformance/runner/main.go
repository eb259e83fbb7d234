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
	parallel    = flag.Int("parallel", 2, "concurrent scenarios per driver")
	timeout     = flag.Duration("timeout", time.Minute, "the longest wait for a reply or a condition")
	messages    = flag.Int("messages", 1500, "the number of messages in the endurance scenario")
	seed        = flag.Uint64("seed", 1, "the seed of the endurance scenario")
	verbose     = flag.Bool("v", false, "list passed scenarios, and print a longer trace after a failure")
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
	dir            string // Temporary.
	server         *server
	passed, failed atomic.Int64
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
	if s.server, err = newServer(ctx, s.dir); err != nil {
		return err
	}
	defer s.server.kill()

	started := time.Now()
	s.runScenarios(ctx, commands, scenarios)
	if selected.MatchString("endurance") && ctx.Err() == nil {
		s.report(fmt.Sprintf("endurance, seed %d", *seed), func() error { return s.runEndurance(ctx, commands) })
	}
	summary := fmt.Sprintf("%d passed and %d failed in %.0fs", s.passed.Load(), s.failed.Load(), time.Since(started).Seconds())
	if s.failed.Load() > 0 {
		return errors.New(summary)
	}
	fmt.Println("conformance:", summary)
	return ctx.Err()
}

// runScenarios runs each scenario with each driver. Workers reuse their processes, because a JVM starts slowly.
func (s *suite) runScenarios(ctx context.Context, commands []string, scenarios []*scenario) {
	var workers sync.WaitGroup
	for _, command := range commands {
		queue := make(chan *scenario, len(scenarios))
		for _, sc := range scenarios {
			queue <- sc
		}
		close(queue)
		for range *parallel {
			workers.Go(func() {
				d := &driver{command: command}
				defer d.kill()
				for sc := range queue {
					if ctx.Err() == nil {
						s.report(d.name()+" "+sc.Name, func() error { return s.runScenario(ctx, d, sc) })
					}
				}
			})
		}
	}
	workers.Wait()
}

func (s *suite) report(name string, run func() error) {
	started := time.Now()
	if err := run(); err != nil {
		s.failed.Add(1)
		fmt.Printf("FAIL %s\n    %s\n\n", name, strings.ReplaceAll(err.Error(), "\n", "\n    "))
		return
	}
	s.passed.Add(1)
	if *verbose {
		fmt.Printf("ok   %s (%.1fs)\n", name, time.Since(started).Seconds())
	}
}

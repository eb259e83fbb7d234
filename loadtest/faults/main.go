// Command faults repeatedly injects faults into a cluster of real nodes under load, and fails if
// any message is lost.
//
// Each node has a network namespace and an ext4 disk of its own. This program is the router between them, and runs in
// namespaces of its own, so the kernel removes all links, mounts and loop devices however it ends. It needs root.
//
// After each fault all nodes must serve again, and the load's oracle must have every message once and in order. Now and
// then the stores are compared, and at the end the whole history is read from each node.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"kith/gateway/wire"
	"kith/loadtest"
	"kith/loadtest/simclient"
)

var (
	program = flag.String("kith", "bin/kith", "the program to try")
	count   = flag.Int("faults", 1000, "how many faults")
	only    = flag.String("only", "", "names of faults with commas between them; default: all")
	seed    = flag.Uint64("seed", 0, "chooses the faults, but not how the nodes take turns; default: any")
	pace    = flag.Duration("pace", 20*time.Millisecond, "the time between two bursts of about two messages")
	inside  = flag.String("inside", "", "the folder of the run; set by this program when it has made its namespaces")
)

const (
	// compareEvery is after how many faults the stores are compared. More often than a copy replaces one.
	compareEvery = 10
	// showEvery is after how many faults a line is printed.
	showEvery = 50
)

func main() {
	flag.Parse()
	runtime.LockOSThread() // Children are killed when the thread ends that has started them.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	do := run
	if *inside == "" {
		do = reexecInNamespaces
	}
	err := do(ctx)
	if stop(); err != nil {
		fmt.Fprintln(os.Stderr, "FAILED:", err)
		os.Exit(1)
	}
}

// reexecInNamespaces runs this program again in new namespaces. It keeps the logs if that fails.
func reexecInNamespaces(ctx context.Context) error {
	for _, tool := range []string{"ip", "unshare", "nsenter", "mount", "mkfs.ext4", "fsfreeze"} {
		if _, err := exec.LookPath(tool); err != nil || os.Geteuid() != 0 {
			return errors.New("this needs root, and the packages iproute2, util-linux and e2fsprogs")
		}
	}
	dir, err := os.MkdirTemp("", "kith-faults-")
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "/proc/self/exe", append(os.Args[1:], "-inside", dir)...)
	cmd.Stdout, cmd.Stderr, cmd.Cancel = os.Stdout, os.Stderr, func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	if err := cmd.Run(); err != nil && ctx.Err() == nil {
		return fmt.Errorf("the faults and what the nodes have said are in %s", filepath.Join(dir, logName))
	}
	return errors.Join(context.Cause(ctx), os.RemoveAll(dir))
}

func run(ctx context.Context) (err error) {
	deck, err := expandByWeight(*only)
	if err != nil {
		return err
	}
	*seed = cmp.Or(*seed, uint64(time.Now().Unix()))
	fmt.Printf("%d faults, seed %d\n", *count, *seed)
	s := &testbed{ctx: ctx, random: rand.New(rand.NewPCG(*seed, 0))}
	defer s.close()
	server, err := s.open(*inside)
	if err != nil {
		return err
	}
	codec := simclient.Centrifuge{Dialect: wire.Dialect{Protocol: wire.Protobuf, Payload: wire.ProtoPayload}}
	if s.load, s.ctx, err = loadtest.StartBackground(ctx, server, loadtest.Plan{Kind: "steady", InFlight: 8, Size: 128, Pace: *pace, Codec: codec}); err != nil {
		return err
	}
	t := tally{began: time.Now(), of: map[string]*faultStats{}}
	for n := 1; n <= *count && err == nil; n++ {
		f := deck[s.random.IntN(len(deck))]
		if err = s.inject(n, f, &t); err == nil && (n%compareEvery == 0 || n == *count) {
			err = s.compare()
		}
		if err != nil {
			err = fmt.Errorf("fault %d (%s): %w", n, f.name, err)
		} else if n%showEvery == 0 {
			fmt.Printf("%d faults after %v\n", n, time.Since(t.began).Round(time.Second))
		}
	}
	t.print(s.copies())
	if err != nil {
		return err
	}
	r, err := s.load.End(ctx)
	fmt.Printf("%d messages sent, %d acknowledged, %d delivered; lost %d, duplicated %d, reordered %d\n", r.Sent, r.Acked, r.Delivered, r.Lost, r.Duplicated, r.Reordered)
	if err == nil {
		fmt.Printf("People changed nodes: %+v\nThe stores are equal, and each node has the whole history.\n", *r.Moves)
	}
	return err
}

// expandByWeight returns each of some faults as often as its weight says.
func expandByWeight(names string) (deck []fault, err error) {
	var known []string
	for _, f := range faults {
		if known = append(known, f.name); names == "" || slices.Contains(strings.Split(names, ","), f.name) {
			deck = append(deck, slices.Repeat([]fault{f}, f.weight)...)
		}
	}
	for name := range strings.SplitSeq(names, ",") {
		if names != "" && !slices.Contains(known, name) {
			return nil, fmt.Errorf("there is no fault %q, only %s", name, strings.Join(known, ", "))
		}
	}
	return deck, nil
}

// A tally has what is printed at the end.
type tally struct {
	began time.Time
	of    map[string]*faultStats
}

// faultStats summarizes the injections of one kind of fault.
type faultStats struct {
	count, atLeader int
	failovers       []time.Duration // the longest times without any acknowledgement
}

func (t *tally) add(name string, b *injection) {
	o := cmp.Or(t.of[name], &faultStats{})
	t.of[name] = o
	if o.count++; b.leads {
		o.atLeader++
	}
	if b.failover > 0 {
		o.failovers = append(o.failovers, b.failover)
	}
}

func (t *tally) print(copies int) {
	const format = "%-14s %6v %10v %10v %8v %8v\n"
	fmt.Printf(format, "fault", "count", "at leader", "failovers", "median", "worst")
	row := func(name string, o *faultStats) {
		var median, worst any = "", ""
		if n := len(o.failovers); n > 0 {
			slices.Sort(o.failovers)
			median, worst = o.failovers[n/2].Round(time.Millisecond), o.failovers[n-1].Round(time.Millisecond)
		}
		fmt.Printf(format, name, o.count, o.atLeader, len(o.failovers), median, worst)
	}
	all := &faultStats{}
	for _, f := range faults {
		if o := t.of[f.name]; o != nil {
			row(f.name, o)
			all = &faultStats{all.count + o.count, all.atLeader + o.atLeader, append(all.failovers, o.failovers...)}
		}
	}
	row("all", all)
	fmt.Printf("A failover is the longest time in which nobody got an acknowledgement.\n%v; nodes fetched %d copies of the store.\n", time.Since(t.began).Round(time.Second), copies)
}

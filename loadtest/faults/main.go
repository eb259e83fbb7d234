// Command faults repeatedly injects faults into a cluster of real nodes under load, and fails if any
// message is lost. It requires root.
//
// Each node and gateway has its own network namespace, and each node an ext4 disk. This program routes
// between them. It runs in private namespaces, so the kernel removes all links, mounts and loop devices even
// if it crashes.
//
// After each fault, all nodes must recover and every message must arrive exactly once and in order. The
// stores are compared periodically, and at the end the full history is verified on every node.
//
// Additional clients send and read over HTTP, and Porcupine checks that their history is linearizable.
//
// With -sets, the cluster first grows by splitting under load, and each fault then targets a random replica set.
// One more device keeps moving between all nodes and gateways, also during partitions.
//
// With -upgrade-from, the cluster starts with an older binary, and is upgraded one process at a time under load.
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

	"kith.example/gateway/wire"
	"kith.example/loadtest"
	"kith.example/loadtest/simclient"
)

var (
	program      = flag.String("kith", "bin/kith", "Kith binary to test")
	count        = flag.Int("faults", 1000, "number of faults to inject")
	only         = flag.String("only", "", "comma-separated fault names (default all)")
	seed         = flag.Uint64("seed", 0, "seed for the fault sequence; node timing remains nondeterministic (default current time)")
	pace         = flag.Duration("pace", 20*time.Millisecond, "interval between bursts of 1 to 3 messages")
	gatewayCount = flag.Int("gateways", 0, "number of gateways, 0 or at least 2; users then connect only to them")
	setCount     = flag.Int("sets", 1, "number of replica sets to grow to: 1, 2, 4 or 8; several sets imply at least 2 gateways")
	splitKills   = flag.Int("split-kills", 0, "instead of injecting faults, grow new clusters until this many splits were interrupted by a kill")
	upgradeFrom  = flag.String("upgrade-from", "", "older Kith binary to start with; before the faults, each process is upgraded to -kith")
	mutantName   = flag.String("mutant", "", "mutant to activate in a -kith built with test/mutant/overlay; succeed only if Porcupine rejects a history")
	inside       = flag.String("inside", "", "internal: working directory of the re-executed process")
)

const (
	// compareEvery is the number of faults between store comparisons, and in one history. It is low so that
	// a divergence is found before a full copy overwrites it.
	compareEvery = 10
	// maxGateways keeps the number of HTTP clients within http.max_conns.
	maxGateways = 8
	// chatsPerSet is the average number of conversations in a replica set. It makes a set without one unlikely.
	chatsPerSet = 8
	// showEvery is the number of faults between progress lines.
	showEvery = 50
)

func main() {
	flag.Parse()
	runtime.LockOSThread() // Pdeathsig fires when the parent thread exits.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	do := run
	if *inside == "" {
		do = runClusters
	}
	err := resolveFlags()
	if err == nil {
		err = do(ctx)
	}
	if *inside != "" && *mutantName != "" {
		err = requireRejection(err)
	}
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "FAILED:", err)
		os.Exit(1)
	}
}

// resolveFlags validates the flags, and sets the defaults that depend on other flags.
func resolveFlags() error {
	if n := *gatewayCount; n != 0 && (n < 2 || n > maxGateways) {
		return fmt.Errorf("-gateways must be 0, or from 2 to %d so that users can fail over", maxGateways)
	}
	if !loadtest.IsValidSetCount(*setCount) {
		return errors.New("-sets must be 1, 2, 4 or 8")
	}
	if *splitKills > 0 {
		*count = 0
		*setCount = max(2, *setCount)
	}
	if *setCount > 1 {
		*gatewayCount = max(2, *gatewayCount)
	}
	*seed = cmp.Or(*seed, uint64(time.Now().Unix()))
	return nil
}

// runClusters tests one cluster or, because sets never merge, as many as -split-kills needs.
func runClusters(ctx context.Context) error {
	for total := 0; ; *seed++ {
		kills, err := reexecInNamespaces(ctx)
		total += kills
		if err == nil && *splitKills > 0 {
			fmt.Printf("%d of %d kills inside splits are done.\n\n", total, *splitKills)
		}
		if err != nil || total >= *splitKills {
			return err
		}
	}
}

// requireRejection inverts the result of a run with a mutant, which must end with a rejected history.
func requireRejection(err error) error {
	if !errors.Is(err, errNotLinearizable) {
		return errors.Join(fmt.Errorf("no history of the mutant %s was rejected", *mutantName), err)
	}
	fmt.Printf("Porcupine rejected a history of the mutant %s, as expected.\n", *mutantName)
	return nil
}

// reexecInNamespaces re-executes this program in new mount and network namespaces. It keeps the logs if
// the run fails. It returns the number of kills inside splits.
func reexecInNamespaces(ctx context.Context) (kills int, err error) {
	for _, tool := range []string{"ip", "unshare", "nsenter", "mount", "mkfs.ext4", "fsfreeze"} {
		if _, err := exec.LookPath(tool); err != nil || os.Geteuid() != 0 {
			return 0, errors.New("root and the packages iproute2, util-linux and e2fsprogs are required")
		}
	}
	dir, err := os.MkdirTemp("", "kith-faults-")
	if err != nil {
		return 0, err
	}
	cmd := exec.CommandContext(ctx, "/proc/self/exe", append(os.Args[1:], "-inside", dir, "-seed", fmt.Sprint(*seed))...)
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	if err := cmd.Run(); err != nil && ctx.Err() == nil {
		return 0, fmt.Errorf("see %s for the injected faults and node logs", filepath.Join(dir, logName))
	}
	log, err := os.ReadFile(filepath.Join(dir, logName))
	return strings.Count(string(log), insideSplit), errors.Join(context.Cause(ctx), err, os.RemoveAll(dir))
}

func run(ctx context.Context) (err error) {
	deck, err := expandByWeight(*only)
	if err != nil {
		return err
	}
	fmt.Printf("%d faults, seed %d\n", *count, *seed)
	s := &testbed{ctx: ctx, random: rand.New(rand.NewPCG(*seed, 0))}
	defer s.close()
	server, err := s.open(*inside)
	if err != nil {
		return err
	}
	codec := simclient.Centrifuge{Dialect: wire.Dialect{Protocol: wire.Protobuf, Payload: wire.ProtoPayload}}
	plan := loadtest.Plan{Kind: "steady", Users: 2 * chatsPerSet * *setCount, InFlight: 8, Size: 128, Pace: *pace, Codec: codec}
	if s.load, s.ctx, err = loadtest.StartBackground(ctx, server, plan); err != nil {
		return err
	}
	t := tally{began: time.Now(), of: map[string][]*injection{}}
	err = s.grow(&t)
	if err == nil && *setCount > 1 {
		s.roamer = s.startRoamer()
		defer s.roamer.stop()
	}
	if err == nil && *upgradeFrom != "" {
		err = s.upgrade(&t)
	}
	for first := 1; first <= *count && err == nil; first += compareEvery {
		err = s.runRound(deck, first, min(first+compareEvery-1, *count), &t)
	}
	t.print(s.copies())
	if err != nil {
		return err
	}
	if s.syncer != nil {
		fmt.Printf("Dialogs.Sync missed nothing in %d syncs, including those with tokens from before each split.\n", s.syncer.checked)
		s.roamer.stop()
		fmt.Printf("A device that changed processes %d times received %d events, each once and in order.\n", s.roamer.moves, s.roamer.events)
	}
	if s.gateways != nil {
		server.Backends = serversOf(s.nodes)
	}
	r, err := s.load.End(ctx)
	fmt.Printf("%d messages sent, %d acknowledged, %d delivered; lost %d, duplicated %d, reordered %d\n", r.Sent,
		r.Acked, r.Delivered, r.Lost, r.Duplicated, r.Reordered)
	if err == nil {
		fmt.Printf("Client failovers: %+v\nThe stores are identical, and every node has the full history.\n", *r.Moves)
	}
	return err
}

// runRound injects the faults with the numbers first through last while it records a history. It then
// checks the history and compares the stores.
func (tb *testbed) runRound(deck []fault, first, last int, t *tally) error {
	h := tb.record()
	defer h.stop()
	var before syncPoint
	if tb.syncer != nil {
		before = tb.syncer.mark()
	}
	for n := first; n <= last; n++ {
		f := deck[tb.random.IntN(len(deck))]
		if err := tb.inject(n, f, t); err != nil {
			return fmt.Errorf("fault %d (%s): %w", n, f.name, err)
		} else if n%showEvery == 0 {
			fmt.Printf("%d faults after %v\n", n, time.Since(t.began).Round(time.Second))
		}
	}
	if tb.syncer != nil {
		tb.syncer.check(before)
		tb.roamer.check()
	}
	if err := cmp.Or(h.check(*inside, t), tb.compare()); err != nil {
		return fmt.Errorf("faults %d to %d: %w", first, last, err)
	}
	return nil
}

// expandByWeight returns the named faults, each repeated according to its weight. An empty names selects
// all faults.
func expandByWeight(names string) (deck []fault, err error) {
	var known []string
	all := faults
	if *gatewayCount > 0 {
		all = slices.Concat(faults, gatewayFaults)
	}
	if *setCount > 1 {
		all = slices.Concat(all, setFaults)
	}
	for _, f := range all {
		known = append(known, f.name)
		if names == "" || slices.Contains(strings.Split(names, ","), f.name) {
			deck = append(deck, slices.Repeat([]fault{f}, f.weight)...)
		}
	}
	for name := range strings.SplitSeq(names, ",") {
		if names != "" && !slices.Contains(known, name) {
			return nil, fmt.Errorf("unknown fault %q; expected one of %s", name, strings.Join(known, ", "))
		}
	}
	return deck, nil
}

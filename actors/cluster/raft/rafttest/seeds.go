package rafttest

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

var (
	onlySeed  = flag.Uint64("seed", 0, "run the simulation with this seed alone, and print what happens")
	firstSeed = flag.Uint64("first", 1, "the first seed")
	timeBox   = flag.Duration("for", 0, "how long to try further seeds")
)

// Counts say how often each thing has happened.
type Counts map[string]int

func (c Counts) String() string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(c)) {
		all = append(all, fmt.Sprintf("%s: %d", name, c[name]))
	}
	return strings.Join(all, ", ")
}

// Long reports whether the flags ask for more than the usual seeds.
func Long() bool { return *timeBox > 0 }

// Seeds runs a simulation with some seeds, and with more until the time of the flag -for is over. If one fails, it prints
// the command that repeats it, in which pkg is the test's package.
func Seeds(t *testing.T, pkg string, least int, run func(Options) error) {
	if *onlySeed != 0 {
		if err := run(Options{Seed: *onlySeed, Trace: t.Logf}); err != nil {
			t.Fatal(err)
		}
		return
	}
	counts := Counts{}
	for began := time.Now(); counts["seeds"] < least || time.Since(began) < *timeBox; counts["seeds"]++ {
		seed := *firstSeed + uint64(counts["seeds"])
		if err := run(Options{Seed: seed, Counts: counts}); err != nil {
			t.Fatalf("seed %d: %v\nreplay: go test %s -run '^%s$' -v -seed %d", seed, err, pkg, t.Name(), seed)
		}
	}
	t.Log(counts)
}

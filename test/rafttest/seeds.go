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
	onlySeed  = flag.Uint64("seed", 0, "run only this seed, and print its trace")
	firstSeed = flag.Uint64("first", 1, "the first seed")
	timeBox   = flag.Duration("for", 0, "keep running more seeds for this long")
)

// Counts holds named counters of simulation events.
type Counts map[string]int

func (c Counts) String() string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(c)) {
		all = append(all, fmt.Sprintf("%s: %d", name, c[name]))
	}
	return strings.Join(all, ", ")
}

// Long reports whether the -for flag requests an extended run.
func Long() bool { return *timeBox > 0 }

// Seeds runs a simulation with at least the given number of seeds, and continues with more until the -for
// duration has passed. On failure, it prints a command that reproduces the run in package pkg.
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

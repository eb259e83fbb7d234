package features_test

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/test/mutant/mutanttest"
	"kith.example/test/mutant/patches"
	"kith.example/test/sim"
)

var (
	seed    = flag.Uint64("seed", 0, "run the simulation with this seed alone, and trace it")
	first   = flag.Uint64("first", 0, "the first seed of TestCrash (default 1, or a random one with -for)")
	seeds   = flag.Int("seeds", 1, "how many seeds TestCrash runs at least")
	timeBox = flag.Duration("for", 0, "how long TestCrash tries further seeds")
	steps   = flag.Int("steps", 4000, "the number of random actions in one simulation")
	perDay  = flag.Int("perday", 0, "run TestSoak with this many calls per day")
)

// TestCrash runs simulations with consecutive seeds. No delivered data may be lost, duplicated,
// reordered, or shown to a user without access. With -v, it prints how often each method succeeded.
// Unless -for is set, the result does not depend on the clock.
func TestCrash(t *testing.T) {
	t.Parallel()
	if *seed != 0 {
		if err := sim.Crash(sim.Run{Seed: *seed, Steps: *steps, Trace: t.Logf}, feature.All...); err != nil {
			t.Fatal(err)
		}
		return
	}
	start := time.Now()
	from := max(*first, 1)
	if *first == 0 && *timeBox > 0 {
		from = uint64(start.UnixNano())
	}
	tally := map[string]sim.CallCounts{}
	n := 0
	for ; n < *seeds || time.Since(start) < *timeBox; n++ {
		if err := sim.Crash(sim.Run{Seed: from + uint64(n), Steps: *steps, Tally: tally}, feature.All...); err != nil {
			t.Fatal(err)
		}
	}
	t.Logf("%d simulations of %d steps, from seed %d", n, *steps, from)
	for _, name := range publicMethods(newServer(t).Registry) {
		t.Logf("%-24s %8d ok %8d refused", name, tally[name].OK, tally[name].Refused)
	}
}

// publicMethods returns the names of the methods that clients can call.
func publicMethods(reg *entity.Registry) (names []string) {
	for _, m := range reg.Methods() {
		if !m.Internal {
			names = append(names, m.Name)
		}
	}
	return names
}

// TestMutants activates each mutant in the real code. The simulation must detect it.
func TestMutants(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	mutanttest.Require(t)
	const maxSeeds = 500 // The rarest mutants need about 20.
	for _, id := range patches.Mutants("crash") {
		t.Run(string(id), func(t *testing.T) {
			t.Parallel()
			mutanttest.Detect(t, string(id), maxSeeds, func(seed uint64) error {
				return sim.Crash(sim.Run{Seed: seed, Steps: *steps, Mutant: id}, feature.All...)
			})
		})
	}
}

// The simulation must write a row into every table, where it checks the declared key format, and
// must call every public method successfully. A table counts only once kith verify and kith restore have accepted a
// store with such a row.
func TestSimulation_CoversAllTablesAndMethods(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	const maxSeeds = 1500
	// No simulated tell fails permanently, the journal is empty at the end, and there is no operator. Random calls
	// cannot guess the token of a personal link.
	exempt := []string{
		"DeadLetter", "Journal", "ClusterState", "OperatorExport", "ServerKey", "OneTimeInvitation", "InvitationTie",
		"StoredTenant", "TenantByName", "TenantByApp", "TenantByVersion", "TenantCounts", "PersonalLinks.Resolve",
	}
	reg := newServer(t).Registry
	want := without(slices.Concat(reg.Tables(), publicMethods(reg)), exempt)
	missing := want
	covered := map[uint64][]string{}
	restored := map[string]bool{}
	run := func(seed uint64) {
		if covered[seed] == nil {
			covered[seed] = coverageOf(t, seed, restored)
			missing = without(missing, covered[seed])
		}
	}
	for _, seed := range mutanttest.Seeds(t, "coverage") {
		run(seed)
	}
	if len(missing) == 0 {
		return
	}
	for seed := uint64(1); seed <= maxSeeds && len(missing) > 0; seed++ {
		if seed%20 == 1 {
			t.Logf("searching from seed %d for %.300s", seed, fmt.Sprint(missing))
		}
		run(seed)
	}
	if len(missing) > 0 {
		t.Fatalf("%d simulations did not cover %v: add useful values for their features to test/sim/hints.go", maxSeeds, missing)
	}
	mutanttest.UpdateSeeds(t, "coverage", greedyCover(want, covered)...)
}

// coverageOf runs a simulation, and returns the tables that had rows and the methods that succeeded. It restores each
// state of the store that has a table which is not yet in restored.
func coverageOf(t *testing.T, seed uint64, restored map[string]bool) []string {
	// Random requests rarely name a readable message or an existing folder, so these methods need a sequence.
	hints := map[string]sim.Hints{
		"reminders": {Sequence: []string{"Reminders.Set"}},
		"pins":      {Sequence: []string{"Pins.Pin"}},
		"folders":   {Sequence: []string{"Folders.Create", "Folders.Update", "Folders.ChangeChats", "Folders.Move"}},
	}
	reg := newServer(t).Registry
	tables := map[string]bool{}
	run := sim.Run{Seed: seed, Steps: *steps, Secret: storeSecret, Hints: hints, Tally: map[string]sim.CallCounts{}}
	run.Inspect = func(rows entity.Reader) {
		present := tablesIn(t, reg, rows)
		maps.Copy(tables, present)
		before := len(restored)
		maps.Copy(restored, present)
		if len(restored) > before && !t.Failed() {
			verifyAndRestore(t, rows)
		}
	}
	if err := sim.Crash(run, feature.All...); err != nil {
		t.Fatal(err)
	}
	if t.Failed() {
		t.Fatalf("seed %d wrote a store that cannot be restored", seed)
	}
	names := slices.Collect(maps.Keys(tables))
	for method, n := range run.Tally {
		if n.OK > 0 {
			names = append(names, method)
		}
	}
	return names
}

// greedyCover selects a few seeds that together cover want. All seeds together must cover it.
func greedyCover(want []string, covered map[uint64][]string) (selected []uint64) {
	for len(want) > 0 {
		best := slices.MinFunc(slices.Sorted(maps.Keys(covered)), func(a, b uint64) int {
			return len(without(want, covered[a])) - len(without(want, covered[b]))
		})
		selected = append(selected, best)
		want = without(want, covered[best])
	}
	slices.Sort(selected)
	return selected
}

func without(names, excluded []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(excluded, name) })
}

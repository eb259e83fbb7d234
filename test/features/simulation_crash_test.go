package features_test

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/feature"
	"kith/actors/mutant"
	"kith/actors/mutant/mutanttest"
	"kith/actors/sim"
)

var (
	seed    = flag.Uint64("seed", 0, "run the crash simulation with this seed alone")
	steps   = flag.Int("steps", 4000, "how much happens in one simulation")
	timeBox = flag.Duration("for", 3*time.Second, "how long to try new seeds")
	first   = flag.Uint64("first", uint64(time.Now().UnixNano()), "the first of the new seeds")
	perDay  = flag.Int("perday", 60, "how many calls a day has in the soak")
)

// From the duration longRun on, a method that never succeeds is an error. On a slow machine the run
// goes on until each one has, or has had enoughChances simulations to do so.
const (
	longRun       = time.Minute
	enoughChances = 1500
)

// TestCrash runs simulations with new seeds until the time is over. Nothing that was sent to
// anybody may be lost, doubled, reordered, or shown to people who may not see it. With -v, it
// prints how often each method succeeded.
func TestCrash(t *testing.T) {
	if *seed != 0 {
		if err := sim.Crash(sim.Run{Seed: *seed, Steps: *steps, Trace: t.Logf}, feature.All...); err != nil {
			t.Fatal(err)
		}
		return
	}
	reg, err := entity.New(feature.All...)
	if err != nil {
		t.Fatal(err)
	}
	// The others are called by entities or by the gateway.
	public := slices.DeleteFunc(slices.Clone(reg.Methods()), func(m *entity.Method) bool { return m.Internal })
	tally := map[string]sim.Tally{}
	missing := func(m *entity.Method) bool { return tally[m.Name].OK == 0 && *timeBox >= longRun }
	start, n := time.Now(), 0
	for ; n == 0 || time.Since(start) < *timeBox || n < enoughChances && slices.ContainsFunc(public, missing); n++ {
		if err := sim.Crash(sim.Run{Seed: *first + uint64(n), Steps: *steps, Tally: tally}, feature.All...); err != nil {
			t.Fatal(err)
		}
	}
	fmt.Printf("%d simulations of %d steps\n", n, *steps)
	for _, m := range public {
		got := tally[m.Name]
		if testing.Verbose() {
			fmt.Printf("%-24s %8d ok %8d refused\n", m.Name, got.OK, got.Refused)
		}
		if missing(m) {
			t.Errorf("%s never succeeded: add useful values to the Trial of its feature", m.Name)
		}
	}
}

// TestMutants activates each mutant in the real code. The simulation must detect it.
func TestMutants(t *testing.T) {
	mutanttest.Require(t)
	const maxSeeds = 200
	for _, id := range mutant.Server() {
		t.Run(string(id), func(t *testing.T) {
			t.Parallel()
			mutanttest.Detect(t, string(id), maxSeeds, func(seed uint64) error {
				return sim.Crash(sim.Run{Seed: seed, Steps: *steps, Mutant: id}, feature.All...)
			})
		})
	}
}

// tableSeeds is the number of simulations within which every table must have had a row.
const tableSeeds = 200

// Each row that a simulation writes must have a key of the declared format. Every table must
// have had a row, except those of dead letters, because no simulated tell fails permanently, of the
// journal, which is empty at the end, and of what operators have read or made.
func TestSimulation_CoversAllTablesAndMethods(t *testing.T) {
	reg, err := entity.New(feature.All...)
	if err != nil {
		t.Fatal(err)
	}
	written := map[string]int{"DeadLetter": 1, "Journal": 1, "Inspection": 1, "ClusterNote": 1, "OperatorExport": 1, "ServerKey": 1}
	var missing []string
	all := slices.Clone(feature.All) // A random request for a reminder hardly ever names a message that its caller reads.
	all[slices.IndexFunc(all, func(f entity.Feature) bool { return f.Name == "reminders" })].SimHints.Sequence = []string{"Reminders.Set"}
	for s := range uint64(tableSeeds) {
		if err := sim.Crash(sim.Run{Seed: s + 1, Steps: *steps, Tables: written}, all...); err != nil {
			t.Fatal(err)
		}
		missing = slices.DeleteFunc(reg.Tables(), func(name string) bool { return written[name] > 0 })
		if len(missing) == 0 {
			t.Logf("seed %d was the last", s+1)
			return
		}
	}
	t.Errorf("after %d simulations nothing was written into %v", tableSeeds, missing)
}

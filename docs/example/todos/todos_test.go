package todos_test

import (
	"slices"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/docs/example/todos"
	"kith.example/test/sim"
)

// all contains the features of the example server.
var all = slices.Concat(feature.All, []entity.Feature{todos.Feature})

func TestScripts(t *testing.T) { sim.RunScripts(t, "*.txt", all...) }

// After power cuts, no acknowledged change is lost or repeated.
func TestCrash(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	tally := map[string]sim.CallCounts{}
	missing := []string{"Todos.Add", "Todos.Finish", "Todos.List"}
	const least, most = 4, 40 // Number of seeds. Each seed calls only some of the server's methods.
	for seed := uint64(1); seed <= least || len(missing) > 0 && seed <= most; seed++ {
		if err := sim.Crash(sim.Run{Seed: seed, Steps: 4000, Tally: tally}, all...); err != nil {
			t.Fatal(err)
		}
		missing = slices.DeleteFunc(missing, func(method string) bool { return tally[method].OK > 0 })
	}
	if len(missing) > 0 {
		t.Errorf("%v never succeeded", missing)
	}
}

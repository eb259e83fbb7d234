// Package mutanttest checks that simulations detect mutants, and stores the seeds that do.
//
// A test tries the seeds in its package's testdata/seeds.json first. A change to a simulation can
// make them stale. The test then searches a fixed range of seeds, which is slower but just as
// deterministic. The flag -update-seeds stores the result.
package mutanttest

import (
	"encoding/json"
	"errors"
	"flag"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"kith.example/test/mutant"
)

const seedFile = "testdata/seeds.json"

var (
	update = flag.Bool("update-seeds", false, "replace stale seeds in "+seedFile)
	fileMu sync.Mutex // guards seedFile against parallel tests
)

// Require skips the test unless the build contains the mutants.
func Require(t *testing.T) {
	t.Helper()
	if !mutant.Enabled {
		t.Skip("needs mutants: run with make unit MUTANTS=1")
	}
}

// Detect fails the test unless simulate, which runs with the named mutant, returns an error for
// the stored seed or for one of the seeds from 1 to limit.
func Detect(t *testing.T, name string, limit uint64, simulate func(seed uint64) error) {
	t.Helper()
	detects := func(seed uint64) bool {
		err := simulate(seed)
		if err != nil {
			t.Logf("detected by seed %d: %.300s", seed, err)
		}
		return err != nil
	}
	if stored := Seeds(t, name); len(stored) > 0 && detects(stored[0]) {
		return
	}
	for seed := uint64(1); seed <= limit; seed++ {
		if detects(seed) {
			UpdateSeeds(t, name, seed)
			return
		}
	}
	t.Errorf("the mutant %s survived %d seeds", name, limit)
}

// Seeds returns the seeds that are stored under name.
func Seeds(t *testing.T, name string) []uint64 {
	t.Helper()
	fileMu.Lock()
	defer fileMu.Unlock()
	return readSeeds(t)[name]
}

// UpdateSeeds stores seeds under name if -update-seeds is set. Otherwise it logs a hint.
func UpdateSeeds(t *testing.T, name string, seeds ...uint64) {
	t.Helper()
	if !*update {
		t.Logf("the stored seeds of %q are stale: run with -update-seeds to store %v", name, seeds)
		return
	}
	fileMu.Lock()
	defer fileMu.Unlock()
	all := readSeeds(t)
	all[name] = seeds
	text, err := json.MarshalIndent(all, "", "  ")
	if err == nil {
		err = errors.Join(os.MkdirAll(filepath.Dir(seedFile), 0o755), os.WriteFile(seedFile, append(text, '\n'), 0o644))
	}
	if err != nil {
		t.Fatal(err)
	}
}

func readSeeds(t *testing.T) map[string][]uint64 {
	t.Helper()
	all := map[string][]uint64{}
	text, err := os.ReadFile(seedFile)
	if err == nil {
		err = json.Unmarshal(text, &all)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatalf("%s: %v", seedFile, err)
	}
	return all
}

package mutant

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"testing"
)

// A mutant that is in neither list would never be tested.
func TestLists_HaveEveryMutant(t *testing.T) {
	source, err := os.ReadFile("mutant.go")
	if err != nil {
		t.Fatal(err)
	}
	var declared []ID
	for _, match := range regexp.MustCompile(`ID = "([^"]+)"`).FindAllSubmatch(source, -1) {
		declared = append(declared, ID(match[1]))
	}
	if listed := slices.Concat(Server(), Raft()); !slices.Equal(listed, declared) {
		t.Errorf("the lists have %q, want %q", listed, declared)
	}
}

func TestBinary_HasNoMutants(t *testing.T) {
	binary, err := os.ReadFile("../../bin/kith")
	if errors.Is(err, fs.ErrNotExist) {
		t.Skip("needs bin/kith: run make build")
	} else if err != nil {
		t.Fatal(err)
	}
	// Beside the names, look for the working Switch and for the code that only mutants call.
	for _, name := range slices.Concat(Server(), Raft(), []ID{"mutant/enabled.go", "mutant.Activate", "entity.UndurableView"}) {
		if bytes.Contains(binary, []byte(name)) {
			t.Errorf("bin/kith contains %q", name)
		}
	}
}

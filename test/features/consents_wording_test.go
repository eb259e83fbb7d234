package features_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"kith.example/actors/policy"
)

// purposesFile has a line for each version of each purpose. Its lines are permanent, so -rewrite does not update it.
const purposesFile = "testdata/purposes.txt"

// A consent covers only the wording that the user saw.
func TestConsents_NewWordingHasNewVersion(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile(purposesFile)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(string(text), "\n")
	for _, p := range policy.Purposes() {
		prefix := fmt.Sprintf("%s %d ", p.Name, p.Version)
		switch i := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, prefix) }); {
		case i < 0:
			t.Errorf("add this line to %s:\n%s", purposesFile, prefix+p.About)
		case lines[i] != prefix+p.About:
			t.Errorf("the purpose %s now reads %q, but users agreed to %q; increment its version", p.Name, p.About, lines[i][len(prefix):])
		}
	}
}

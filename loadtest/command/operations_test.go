package command

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"kith.example/loadtest/operations"
)

// The workload itself checks every reply.
func TestLoadOperations_TimesEveryOperation(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Setenv("KITH_STORAGE__MIN_FREE_BYTES", "0")
	kithPath = os.Args[0]
	defer func() { kithPath = "" }()
	c := LoadOpsCmd{Scale: 0.001, Calls: 1, Dir: t.TempDir()}
	c.JSON = filepath.Join(t.TempDir(), "report")
	must(t, c.Run())
	text, err := os.ReadFile(c.JSON)
	must(t, err)
	var report struct{ Details operations.Report }
	must(t, json.Unmarshal(text, &report))
	if got := report.Details; len(got.Operations) < 150 || len(got.Skipped) > 0 {
		t.Errorf("timed %d operations and skipped %v, want at least 150 and none", len(got.Operations), got.Skipped)
	}
}

package inprocess

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kith.example/loadtest"
)

// The workload itself verifies that search finds an old message, omits a revoked one, and returns all matches across
// pages.
func TestSearch_MeasuresIndexAndQueries(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	var log bytes.Buffer
	words := strings.Fields("install ubuntu kernel driver network printer")
	for i := range runOfLines {
		fmt.Fprintf(&log, "[12:00] <ann> a %s for %s\n", words[i%len(words)], words[i/7%len(words)])
	}
	plan := loadtest.Plan{
		Kind:     "search",
		Logs:     []string{filepath.Join(t.TempDir(), "day.txt")},
		Messages: 1000,
		Chats:    2,
		Searches: 1,
		InMemory: true,
		Dir:      t.TempDir(),
	}
	if err := os.WriteFile(plan.Logs[0], log.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	report, err := Search(t.Context(), plan, "dev")
	if err != nil {
		t.Fatal(err)
	}
	var table bytes.Buffer
	if err := report.WriteTable(&table, false); err != nil {
		t.Fatal(err)
	}
	if r := report.Details.(*SearchReport); r.Counted < 100 || r.BytesPer == 0 || r.CPUPerIndexed == 0 || !strings.Contains(table.String(), "three years ago") {
		t.Errorf("the report is\n%s", table.String())
	}
}

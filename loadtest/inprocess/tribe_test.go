package inprocess

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"kith.example/loadtest"
)

// The workload itself verifies that each reader gets at most one frame per second, and that users are unsubscribed from
// a thread when they leave, are banned or are blocked.
func TestTribe_MeasuresPostsAndBusyThread(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	plan := loadtest.Plan{
		Kind:     "tribe",
		Members:  FewestOnline + 20,
		Online:   FewestOnline,
		Posts:    30,
		Comments: 1200,
		Size:     10,
		Duration: 2 * time.Second,
		InMemory: true,
		Dir:      t.TempDir(),
	}
	report, err := Tribe(t.Context(), plan, "dev")
	if err != nil {
		t.Fatal(err)
	}
	var table bytes.Buffer
	if err := report.WriteTable(&table, false); err != nil {
		t.Fatal(err)
	}
	if r := report.Details.(*TribeReport); r.Comments != 40 || r.MostFrames == 0 || r.PostsPage.Items != 20 ||
		r.CommentsPage.Items != 20 || r.LaterPage.Items != 20 || r.BlockMs == 0 ||
		!strings.Contains(table.String(), "(goal: 1,000 ms)") {
		t.Errorf("the report is\n%s", table.String())
	}
}

package command

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"kith.example/loadtest"
	"kith.example/loadtest/features"
)

// The workload itself verifies that each recipient gets one push notification per message.
func TestLoadPush_MeasuresDirectsAndGroups(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	for _, members := range []int{0, 2} {
		server := startServer(t, t.TempDir(), "tenants.demo.push.insecure_endpoints=true", "tenants.demo.push.wait=1ms").loadTarget(t)
		report, err := features.Push(t.Context(), server, loadtest.Plan{
			Kind:    "push",
			Users:   4,
			Dialogs: 1,
			Members: members,
			Rate:    1000,
			Warmup:  time.Millisecond,
		})
		must(t, err)
		var table bytes.Buffer
		must(t, report.WriteTable(&table, false))
		if report.Details.(*features.PushReport).Later.Fsyncs == 0 ||
			report.Details.(*features.PushReport).Pushes != 16 ||
			!strings.Contains(table.String(), "received exactly one push") {
			t.Errorf("the report is\n%s", table.String())
		}
	}
}

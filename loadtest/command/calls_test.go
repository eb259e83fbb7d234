package command

import (
	"testing"
	"time"

	"kith.example/loadtest"
	"kith.example/loadtest/features"
)

// The workload itself verifies that every user receives packets, and only from their peer.
func TestLoadCalls_RunsAllMeasurements(t *testing.T) {
	t.Parallel()
	server := startServer(t, t.TempDir(), "tenants.demo.profile=bench").loadTarget(t)
	report, err := features.Calls(t.Context(), server, loadtest.Plan{Kind: "calls", Calls: 3, Duration: 200 * time.Millisecond})
	must(t, err)
	for _, name := range []string{"packets", "packet_p99", "p99_ratio"} {
		if f, _ := report.Figures().Find(name); f.Value <= 0 {
			t.Errorf("%s = %v, want a positive value", name, f.Value)
		}
	}
}

package command

import (
	"strings"
	"testing"

	"kith.example/loadtest"
	"kith.example/loadtest/features"
)

// The workload itself verifies that every update arrives once and in order.
func TestLoadBots_RunsAllMeasurements(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	server := startServer(t, t.TempDir(), "tenants.demo.profile=bench").loadTarget(t)
	report, err := features.Bots(t.Context(), server, loadtest.Plan{Kind: "bots", Chats: 3, Members: 2, Connections: 25, Messages: 200})
	must(t, err)
	var table strings.Builder
	must(t, report.WriteTable(&table, false))
	if r := report.Details.(*features.BotsReport); r.ManyGroups.Updates != 200 || r.ManyBots.Updates != 200 || r.LongPolls != 25 {
		t.Errorf("got this report, want 200 updates per measurement and 25 long polls:\n%s", table.String())
	}
}

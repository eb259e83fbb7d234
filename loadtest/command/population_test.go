package command

import (
	"context"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"kith.example/loadtest"
	"kith.example/loadtest/exit"
)

// runShortLoad briefly runs a built-in scenario, and returns a function that looks up a metric by name.
func runShortLoad(t *testing.T, server *loadtest.Server, scenario string, run loadRun, flags ...string) (figure func(name string) float64) {
	t.Helper()
	plan, err := planOf(scenario, flags...)
	must(t, err)
	plan.Warmup = 0
	plan.Duration = min(plan.Duration, 300*time.Millisecond)
	r, err := run(t.Context(), server, plan)
	// On a busy machine, the load generator falls behind, or no user gets its replies in time to disconnect. Retry at a
	// lower rate.
	for plan.Rate > 1 && (exit.Of(err) == exit.Process || err == nil && !hasFigure(r, "returns")) {
		plan.Rate = plan.Rate / 2
		plan.Churn = (plan.Churn + 1) / 2
		plan.Duration = 2 * plan.Duration
		r, err = run(t.Context(), server, plan)
	}
	must(t, err)
	if scenario != "connect" { // A few logins may use too little CPU time to measure.
		wantObjectiveFigures(t, scenario, r)
	}
	return func(name string) float64 {
		f, _ := r.Figures().Find(name)
		return f.Value
	}
}

func hasFigure(r *loadtest.Report, figure string) bool {
	_, found := r.Figures().Find(figure)
	return found
}

func TestLoadDay_DeliversToReturningUsers(t *testing.T) {
	t.Parallel()
	node := startServer(t, t.TempDir(), "tenants.demo.profile=bench", "tenants.demo.policy.intrusion_detection=true")
	server := node.loadTarget(t)
	for scenario, run := range map[string]loadRun{"day": loadtest.Day, "churn": loadtest.Churn} {
		flags := []string{"--users=20", "--rate=40", "--churn=20", "--away=50ms"}
		if scenario == "day" {
			flags = append(flags, "--members=10", "--history=1", "--protocol=json")
		}
		figure := runShortLoad(t, server, scenario, run, flags...)
		if figure("sent") == 0 || figure("acked") != figure("sent") || figure("returns") == 0 {
			t.Errorf("%s: %v sent, %v acknowledged, %v returns", scenario, figure("sent"), figure("acked"), figure("returns"))
		}
	}
	if alerts := node.Intrusions.Alerts(); len(alerts) > 0 {
		t.Errorf("ordinary traffic raised security alerts: %v", alerts)
	}
}

func TestLoadDay_OverloadReportsRecovery(t *testing.T) {
	t.Parallel()
	server := startServer(t, t.TempDir(), "tenants.demo.profile=bench").loadTarget(t)
	figure := runShortLoad(t, server, "day", loadtest.Day, "--users=20", "--rate=40", "--churn=20", "--away=50ms", "--members=10", "--history=1", "--overload")
	if figure("acked") == 0 || figure("backlog_cleared") == 0 {
		t.Errorf("%v acknowledged, backlog cleared in %v s", figure("acked"), figure("backlog_cleared"))
	}
}

// rejectingProxy starts a TCP proxy and returns its address. The proxy numbers connections starting at 1, and
// immediately closes the ones in the range [from, through].
func rejectingProxy(t *testing.T, to string, from, through int) string {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	var all sync.WaitGroup
	pass := func(a, b net.Conn) {
		_, _ = io.Copy(a, b) // Either side may disconnect.
		_ = a.Close()
		_ = b.Close()
	}
	all.Go(func() { // Exits when the listener is closed.
		for n := 1; ; n++ {
			client, err := ln.Accept()
			if err != nil {
				return
			}
			if n >= from && n <= through {
				_ = client.Close() // The client sees the failure and retries.
			} else if server, err := net.Dial("tcp", to); err == nil {
				all.Go(func() { pass(client, server) })
				all.Go(func() { pass(server, client) })
			}
		}
	})
	t.Cleanup(func() {
		must(t, ln.Close())
		all.Wait()
	})
	return ln.Addr().String()
}

func TestLoadStorm_RecoversAfterRefusedConnections(t *testing.T) {
	t.Parallel()
	server := startServer(t, t.TempDir(), "tenants.demo.profile=bench").loadTarget(t)
	const before = 3 * (8 + 2 + 2) // Before the storm, 8 users, 2 senders and 2 bystanders each connect three times.
	server.Address = rejectingProxy(t, server.Address, before+1, before+3)
	figure := runShortLoad(t, server, "storm", loadtest.Storm, "--users=8", "--bystanders=2", "--rate=60", "--away=200ms")
	if figure("returns") != 8 || figure("retries") != 3 || figure("all_back") == 0 || figure("delivered") < 2*figure("sent") {
		t.Errorf("%v returns after %v retries in %v s, and %v deliveries of %v messages; want 8 after 3, and 2.5 of each",
			figure("returns"), figure("retries"), figure("all_back"), figure("delivered"), figure("sent"))
	}
}

func TestLoadConnect_RestartsBeforeEachRound(t *testing.T) {
	t.Parallel()
	server := startServer(t, t.TempDir(), "tenants.demo.profile=bench").loadTarget(t)
	restarts := 0
	server.Restart = func(context.Context) error {
		restarts++
		return nil
	}
	figure := runShortLoad(t, server, "connect", loadtest.Connect, "--users=5", "--dialogs=4", "--rounds=2")
	if figure("logins") != 10 || figure("returns") != 10 || figure("return_p99") == 0 || restarts != 4 {
		t.Errorf("%v logins and %v returns after %d restarts, want 10, 10 and 4", figure("logins"), figure("returns"), restarts)
	}
	if got := figure("sdk_returns"); got != 40 {
		t.Errorf("sdk_returns = %v, want 40: 10 users, cold and warm, in 2 rounds", got)
	}
}

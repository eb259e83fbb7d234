package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kith.example/loadtest"
	"kith.example/loadtest/exit"
)

func TestLoadDay_RunsOwnTrafficForTenantThatSignsTokens(t *testing.T) {
	t.Parallel()
	secret := filepath.Join(t.TempDir(), "token.secret")
	must(t, os.WriteFile(secret, []byte(strings.Repeat("s", 32)), 0o600))
	settings := []string{"tenants.demo.profile=bench", "tenants.demo.keys.hs256=" + secret}
	node := startServer(t, t.TempDir(), settings...)
	flags := loadFlags{DataDir: node.Dir, Addr: node.WebSocketAddr(), Internal: node.InternalPort.Addr().String(), Set: settings}
	server, err := flags.running()
	must(t, err)
	server.HTTP = node.HTTPURL()

	for protocol, sizes := range map[string]string{"protobuf": "3", "json": "2:50%,4:50%"} {
		plan, err := planOf("marketplace", "--users=13", "--groups=1", "--rate=40", "--churn=10", "--away=100ms", "--warmup=0s",
			"--edits=0.5", "--backend-messages=0.3", "--backend-chats=0.2", "--protocol="+protocol, "--chat-sizes="+sizes)
		must(t, err)
		// On a busy machine, a short run may end before the first edit or reconnect. Repeat it more slowly.
		plan.Duration = 500 * time.Millisecond
		r, err := loadtest.Day(t.Context(), server, plan)
		for plan.Rate > 1 && (exit.Of(err) == exit.Process || err == nil && (!hasFigure(r, "edit_p99") || !hasFigure(r, "back_p99"))) {
			plan.Rate /= 2
			plan.Churn = (plan.Churn + 1) / 2
			plan.Duration *= 2
			r, err = loadtest.Day(t.Context(), server, plan)
		}
		must(t, err)
		wantObjectiveFigures(t, "marketplace", r)
	}
}

func TestLoadRun_ReadsFileSavedOnWindows(t *testing.T) {
	t.Parallel()
	p, err := planOf(scenarioFile(t, "\ufeffload = 'day'\r\nchat-sizes = 3\r\nedits = 0.1\r\n"))
	if err != nil || p.ChatSizes.String() != "3:100%" || p.Edits != 0.1 {
		t.Errorf("%v, %v", p, err)
	}
}

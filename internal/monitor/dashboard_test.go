package monitor

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestMetrics_CoverDashboardAndAlerts in test/server checks that the queried metrics exist.
func TestDashboard_QueriesPassPromtool(t *testing.T) {
	t.Parallel()
	program, err := exec.LookPath("promtool")
	if err != nil {
		t.Skip("missing program: promtool")
	}
	// promtool checks queries only as rules, and its errors name the rule's group. It reads JSON as YAML.
	var groups []map[string]any
	variables := strings.NewReplacer("$__rate_interval", "5m", "$instance", ".*")
	for _, panel := range readPanels(t) {
		var rules []map[string]string
		for _, target := range panel.Targets {
			rules = append(rules, map[string]string{"record": target.RefID, "expr": variables.Replace(target.Expr)})
		}
		groups = append(groups, map[string]any{"name": panel.Title, "rules": rules})
	}
	text, err := json.Marshal(map[string]any{"groups": groups})
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "rules.yml")
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), program, "check", "rules", path).CombinedOutput(); err != nil {
		t.Errorf("promtool: %v\n%s", err, out)
	}
}

type dashboardPanel struct {
	Title   string
	Targets []struct {
		RefID string
		Expr  string
	}
}

func readPanels(t *testing.T) []dashboardPanel {
	t.Helper()
	text, err := os.ReadFile("grafana.json")
	if err != nil {
		t.Fatal(err)
	}
	var dashboard struct{ Panels []dashboardPanel }
	if err := json.Unmarshal(text, &dashboard); err != nil {
		t.Fatal(err)
	}
	if len(dashboard.Panels) == 0 {
		t.Fatal("the dashboard has no panels")
	}
	return dashboard.Panels
}

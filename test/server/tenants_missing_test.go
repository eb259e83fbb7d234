package server_test

import (
	"strings"
	"testing"

	"kith.example/internal/config"
	"kith.example/internal/server/servertest"
)

func TestTenants_WarnIfStoredButNotConfigured(t *testing.T) {
	t.Parallel()
	const advice = "add [tenants.demo]"
	s := startServer(t, t.TempDir(), "tenants.unused.profile=standard")
	s.OpenDirect(t)
	flags := servertest.Flags(s.Dir, "tenants.acme.profile=standard")
	if _, _, warnings := config.Check(flags, nil); !strings.Contains(strings.Join(warnings, "\n"), advice) {
		t.Errorf("before the restart, warnings = %q", warnings)
	}
	s.Close(t)

	cfg, err := config.Load(flags, nil)
	must(t, err)
	s, err = startWithConfig(t, cfg)
	must(t, err)
	_, _, warnings := config.Check(flags, nil)
	for _, got := range []string{s.readiness(t), strings.Join(warnings, "\n")} {
		if !strings.Contains(got, advice) || strings.Contains(got, "unused") {
			t.Errorf("got %s, want a warning only about the tenant with data", got)
		}
	}
	s.Close(t)

	if got := startServer(t, s.Dir).readiness(t); !strings.Contains(got, `"tenants":"ok"`) {
		t.Errorf("with the tenant added again, /readyz = %s", got)
	}
}

package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	kith "kith.example"
	"kith.example/loadtest/exit"
	"kith.example/loadtest/result"
)

// TestMain runs a server if the first argument is "serve", so that tests can spawn this binary.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "serve" {
		kith.Main()
		return
	}
	m.Run()
}

// The workload itself verifies messages and pushes. The server needs its own process to trust the fakes.
func TestLoadPhones_DeliversAndPushes(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Setenv("SSL_CERT_FILE", "") // Run overwrites it.
	t.Setenv("KITH_STORAGE__MIN_FREE_BYTES", "0")
	t.Setenv("KITH_TENANTS__BENCH__PUSH__WAIT", "10ms")
	kithPath = os.Args[0]
	defer func() { kithPath = "" }()
	c := LoadPhonesCmd{Users: 20, Members: 10, Rate: 20, Size: 128, Session: time.Second, Dir: t.TempDir()}
	c.JSON = filepath.Join(t.TempDir(), "report")
	// On a busy machine, the load generator falls behind, or nothing completes in time. Measure for longer.
	for c.Duration = 2 * time.Second; c.Duration < time.Minute; c.Duration *= 2 {
		err := c.Run()
		if exit.Of(err) == exit.Process {
			continue
		}
		must(t, err)
		r, err := result.Read(c.JSON)
		must(t, err)
		figure := func(name string) float64 {
			f, _ := r.Figures.Find(name)
			return f.Value
		}
		if min(figure("pushes_per_message"), figure("reconnects_per_message"), figure("receipts_per_message")) == 0 {
			continue
		}
		if got := figure("tls_resumed"); got != 100 {
			t.Errorf("tls_resumed = %v, want 100", got)
		}
		return
	}
	t.Error("no run measured pushes, reconnects and receipts")
}

func TestLoadPhones_RejectsBadFlags(t *testing.T) {
	t.Parallel()
	file := scenarioFile(t, "load = 'phones'")
	for flag, value := range map[string]string{"users": "10", "members": "501", "rate": "0", "session": "0s", "duration": "0s"} {
		if _, err := planOf(file, "--"+flag, value); err == nil || exitCode(err) != exit.Usage || !strings.Contains(err.Error(), flag) {
			t.Errorf("--%s %s: got %v, want a usage error", flag, value, err)
		}
	}
}

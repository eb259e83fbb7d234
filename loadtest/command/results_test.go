package command

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"kith.example/loadtest/exit"
	"kith.example/loadtest/result"
)

// runLoadCommand runs a command line, and returns its exit code.
func runLoadCommand(t *testing.T, format string, args ...any) exit.Code {
	t.Helper()
	parsed, err := kong.Must(&LoadCmd{}).Parse(strings.Fields(fmt.Sprintf(format, args...)))
	must(t, err)
	if err := parsed.Run(); err != nil {
		t.Log(err)
		return exitCode(err)
	}
	return exit.Held
}

func TestLoadResults_SaveShowAndDiff(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := startServer(t, t.TempDir())
	a := filepath.Join(t.TempDir(), "a")
	lacking := strings.Fields("rate p99 server_cores memory heap gc_rate gc_pause fsync_rate fsync_time calls_waiting tells_waiting connections")
	for seconds := 2; len(lacking) > 0; seconds *= 2 { // An overloaded machine may miss samples.
		if seconds > 32 {
			t.Fatalf("the result has no series %v", lacking)
		}
		if code := runLoadCommand(t,
			"direct --users 2 --inflight 1 --warmup 200ms --duration %ds --addr %s --internal %s --data-dir %s --set tenants.demo.profile=bench --json %s",
			seconds, s.WebSocketAddr(), s.InternalPort.Addr(), s.Dir, a); code != exit.Held {
			t.Fatalf("the exit code is %d, want 0", code)
		}
		r, err := result.Read(a)
		must(t, err)
		for _, series := range r.Series {
			lacking = slices.DeleteFunc(lacking, func(name string) bool { return name == series.Name })
		}
		if got := fmt.Sprint(r.Settings); !strings.Contains(got, "{protocol protobuf}") || !strings.Contains(got, "{set tenants.demo.profile}") {
			t.Errorf("the parameters are %s, want also the defaults, and a setting without its value", got)
		}
	}
	shown := runLoadCommand(t, "show %s --csv %[1]s.csv --html %[1]s.html", a)
	compared := runLoadCommand(t, "diff %s %[1]s --html %[1]s.diff", a)
	if shown+compared != exit.Held {
		t.Fatalf("the exit codes are %d and %d, want 0", shown, compared)
	}
	for file, want := range map[string]string{".csv": "figure,p99.9,", ".html": "Latency by percentile", ".diff": "B: delivery latency"} {
		if text, err := os.ReadFile(a + file); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s lacks %q (%v)", file, want, err)
		}
	}
}

func TestLoadResults_FailedRunRemovesOldResult(t *testing.T) {
	t.Parallel()
	a := filepath.Join(t.TempDir(), "a")
	must(t, os.WriteFile(a, []byte(`{"format": 1, "figures": [{"name": "rate", "value": 1}]}`), 0o600))
	for _, c := range []struct {
		line string
		want exit.Code
	}{
		{"show %s --html %[1]s", exit.Usage},
		{"direct --addr 127.0.0.1:1 --json %s --csv %[1]s", exit.Usage},
		{"direct --addr 127.0.0.1:1 --json %s --html %[1]s/below", exit.Result},
		{"direct --addr 127.0.0.1:1 --json %s --users 3", exit.Usage},
		{"diff %s %[1]s", exit.Held},
		{"direct --addr 127.0.0.1:1 --json %s", exit.Server},
		{"diff %s %[1]s", exit.Result},
	} {
		if got := runLoadCommand(t, c.line, a); got != c.want {
			t.Errorf("%s: the exit code is %d, want %d", c.line, got, c.want)
		}
	}
}

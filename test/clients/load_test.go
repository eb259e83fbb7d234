package clients

import (
	"bytes"
	"encoding/json"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// reportKeys are the keys of the JSON report of `kith load`, which other programs read.
const reportKeys = "sent acked delivered lost duplicated reordered rate ack_p50_ms ack_p99_ms e2e_p50_ms e2e_p99_ms " +
	"server_cpu_us_per_message server_cpu_us_per_delivery server_rss_bytes bytes_per_connection fsyncs parameters versions"

// With --spawn, each load test starts a server, measures it, reads the history back and deletes its files.
func TestLoad_MeasuresSpawnedServer(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	talking := strings.Fields("rate ack_p99_ms e2e_p99_ms server_cpu_us_per_message server_rss_bytes fsyncs")
	for _, c := range []struct {
		args string
		has  []string // optional report keys that must be set
	}{
		{"direct --users 20 --duration 1s --warmup 0s --echo", talking},
		{"direct --users 20 --duration 1s --warmup 0s --raw", talking},
		{"direct --users 20 --duration 1s --warmup 0s --protocol json", talking},
		{"group --members 30 --senders 3 --duration 1s --warmup 0s", talking},
		{"direct --users 20 --duration 1s --warmup 0s --gateways 2", append(talking, "busiest_cpu_us_per_message")},
		{"sockets --connections 60 --duration 1s --warmup 0s --gateways 2 --rate 50", append(talking, "bytes_per_connection")},
		{"idle --connections 60 --warmup 100ms", []string{"server_rss_bytes", "bytes_per_connection"}},
	} {
		dir := t.TempDir()
		args := append(append([]string{"load"}, strings.Fields(c.args)...), "--spawn", "--dir", dir, "--json", "-")
		var said bytes.Buffer
		cmd := exec.CommandContext(timeoutContext(t), program, args...)
		cmd.Env = environment()
		cmd.Stderr = &said
		out, err := cmd.Output()
		if err != nil {
			t.Errorf("kith load %s: %v: %s", c.args, err, said.Bytes())
			continue
		}
		var report map[string]any
		must(t, json.Unmarshal(out, &report))
		for _, key := range strings.Fields(reportKeys) {
			if _, ok := report[key]; !ok {
				t.Errorf("kith load %s: its report has no %s", c.args, key)
			}
		}
		for _, key := range c.has {
			if report[key] == nil {
				t.Errorf("kith load %s: %s is null", c.args, key)
			}
		}
		if report["sent"] != report["acked"] || report["lost"] != 0.0 || strings.HasPrefix(c.args, "idle") != (report["sent"] == 0.0) {
			t.Errorf("kith load %s: %v", c.args, report)
		}
		if left, err := filepath.Glob(filepath.Join(dir, "*")); err != nil || len(left) > 0 {
			t.Errorf("kith load %s left %v, %v", c.args, left, err)
		}
	}
}

// Against a running server, `kith load` uses the data directory to issue tokens.
func TestLoad_MeasuresRunningServer(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := start(t)
	websocket, _, internal := s.address()
	cmd := exec.CommandContext(timeoutContext(t), program, "load", "direct", "--users", "10", "--duration", "1s", "--warmup", "0s",
		"--addr", websocket, "--internal", internal, "--data-dir", s.data(), "--config", filepath.Join(s.dir, "kith.toml"), "--tenant", plain)
	cmd.Env = environment()
	out, err := cmd.CombinedOutput()
	if err != nil || !bytes.Contains(out, []byte("lost 0, duplicated 0, reordered 0")) || !bytes.Contains(out, []byte("server CPU")) {
		t.Errorf("it ended with %v and said %s", err, out)
	}
}

func TestLoad_ExplainsInvalidPlan(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	for args, says := range map[string]string{
		"direct --addr 127.0.0.1:1":            "connect",
		"direct --users 7 --spawn":             "cannot form pairs",
		"direct --gateways 2":                  "requires --spawn",
		"direct --inflight 0 --spawn":          "--inflight",
		"idle --connections 20000 --spawn":     "descriptors",
		"group --spawn --addr 127.0.0.1:8000":  "--spawn",
		"nearby --users 5000":                  "--stadium",
		"nearby --cities 51":                   "--cities",
		"direct --spawn --dir /nowhere/at/all": "data directory",
	} {
		cmd := exec.CommandContext(timeoutContext(t), program, append([]string{"load"}, strings.Fields(args)...)...)
		cmd.Env = environment()
		cmd.Dir = t.TempDir()
		out, err := cmd.CombinedOutput()
		if err == nil || !bytes.Contains(out, []byte("kith: ")) || !bytes.Contains(out, []byte(says)) {
			t.Errorf("kith load %s ended with %v and said %s", args, err, out)
		}
	}
}

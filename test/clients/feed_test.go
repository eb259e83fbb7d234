package clients

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// chatLog is an IRC log with every kind of line, and some invalid UTF-8.
const chatLog = `[09:00] <guzu> good morning
=== sangria [n=jaime@host]  has joined #ubuntu
[09:01] <sangria> guzu: hello
[09:01]  * guzu waves
=== mode/#ubuntu [-o mdz]  by ChanServ
=== sangria is now known as wine
[09:02] <wine> still me, caf` + "\xe9" + `
[09:02] <a|b[c]> 
[09:02] <bur[n] er> hello
=== bur[n] er yawns
=== guzu [n=guzu@host]  has left #ubuntu ["Leaving"]
[09:03] <wine> gone?
=== guzu [n=guzu@host]  has joined #ubuntu
[09:04] <guzu> no
`

// Each IRC user joins, leaves and sends messages over a separate connection. The resulting history must match the log.
func TestFeed_HistoryMatchesLog(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := start(t)
	log := filepath.Join(t.TempDir(), "day.txt")
	must(t, os.WriteFile(log, []byte(chatLog), 0o600))
	websocket, _, _ := s.address()
	websocket = "ws://" + websocket + "/connection/websocket"
	out := feed(t, s, websocket, log)
	if !strings.Contains(out, "9 messages from 5 users; the history matches the log\n") {
		t.Errorf("kith feed said %q", out)
	}
	if again := feed(t, s, websocket, log, "--limit", "2"); !strings.Contains(again, "2 messages from 2 users") {
		t.Errorf("kith feed --limit 2 said %q", again)
	}
}

func TestFeed_FailsWithoutServer(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	log := filepath.Join(t.TempDir(), "day.txt")
	must(t, os.WriteFile(log, []byte(chatLog), 0o600))
	for _, url := range []string{"ws://127.0.0.1:1/connection/websocket", "127.0.0.1:8000", ""} {
		cmd := exec.CommandContext(timeoutContext(t), program, "feed", log, "--data-dir", t.TempDir(), "--url", url)
		cmd.Env = environment()
		if out, err := cmd.CombinedOutput(); err == nil || !bytes.HasPrefix(out, []byte("kith:")) {
			t.Errorf("with %q it ended with %v and said %q", url, err, out)
		}
	}
}

func feed(t *testing.T, s *server, websocket, log string, more ...string) string {
	t.Helper()
	args := append([]string{
		"feed", log,
		"--config", filepath.Join(s.dir, "kith.toml"),
		"--data-dir", s.data(),
		"--tenant", "plain",
		"--url", websocket,
	}, more...)
	cmd := exec.CommandContext(timeoutContext(t), program, args...)
	cmd.Env = environment()
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Errorf("kith feed: %v\n%s", err, out)
	}
	return string(out)
}

package clients

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
)

func TestKeyring_WaitingServerStopsOnSignal(t *testing.T) {
	t.Parallel()
	s, err := newServer(t.TempDir())
	must(t, err)
	must(t, s.run())
	must(t, s.stop())
	key := filepath.Join(s.data(), "keys", "_encryption.key")
	must(t, os.Remove(key))

	ctx, cancel := context.WithTimeout(t.Context(), startTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, "serve", "--config", filepath.Join(s.dir, "kith.toml"))
	cmd.Env = environment()
	log, err := cmd.StderrPipe()
	must(t, err)
	must(t, cmd.Start())
	if line, err := bufio.NewReader(log).ReadString('\n'); !strings.Contains(line, "waiting for key holders") || !strings.Contains(line, key) {
		t.Errorf("log = %q (%v), want the missing key file", line, err)
	}
	if limits, err := os.ReadFile(fmt.Sprintf("/proc/%d/limits", cmd.Process.Pid)); !regexp.MustCompile(`core file size +0 +0 `).Match(limits) {
		t.Errorf("limits = %s (%v), want no core dumps", limits, err)
	}
	must(t, cmd.Process.Signal(syscall.SIGTERM))
	must(t, cmd.Wait())
}

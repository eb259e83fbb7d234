package cli

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"testing"
	"time"

	"kith.example/internal/demo/devcluster"
	"kith.example/internal/server/servertest"
)

// With RUN_AS_KITH set, the test binary acts as kith. Tests use this to run servers as separate processes.
func init() {
	if os.Getenv("RUN_AS_KITH") != "" {
		Main()
		os.Exit(0)
	}
}

func TestDevNodes_SurviveLeaderLossAndExitWithParent(t *testing.T) {
	t.Parallel()
	for _, gateways := range []string{"--gateways=0", "--gateways=1"} {
		t.Run(gateways, func(t *testing.T) { testDevNodes(t, gateways) })
	}
}

func testDevNodes(t *testing.T, gateways string) {
	ctx, cancel := context.WithTimeout(t.Context(), 4*servertest.Timeout)
	defer cancel()
	dev := exec.CommandContext(ctx, os.Args[0], "dev", "--nodes=3", gateways, "--listen-ws=127.0.0.1:0", "--set=storage.min_free_bytes=0")
	dev.Env = append(os.Environ(), "RUN_AS_KITH=1", "TMPDIR="+t.TempDir())
	dev.Stderr = os.Stderr
	keys, err := dev.StdinPipe()
	must(t, err)
	out, err := dev.StdoutPipe()
	must(t, err)
	must(t, dev.Start())
	lines := bufio.NewScanner(out)
	says := func(pattern string) string {
		for lines.Scan() {
			if found := regexp.MustCompile(pattern).FindStringSubmatch(lines.Text()); found != nil {
				return found[1]
			}
		}
		t.Fatalf("it has ended, want %s", pattern)
		return ""
	}
	answers := func(url string) bool {
		resp, err := servertest.HTTPClient.Get(url)
		return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
	}
	front := says(`(http://\S+)`)
	says(`(can tolerate the failure of any one)`)
	_, err = io.WriteString(keys, "k")
	must(t, err)
	says(`node-\d +(down)`)
	leader := "http://" + says(`leader.*--addr (\S+)`) + "/healthz"
	if !answers(front+"/") || !answers(leader) {
		t.Error("the front or the new leader does not answer")
	}
	must(t, dev.Process.Kill())
	_ = dev.Wait() // It was killed.
	for ; answers(leader); time.Sleep(devcluster.PollInterval) {
		must(t, ctx.Err())
	}
}

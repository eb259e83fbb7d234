package server_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"kith.example/internal/server/servertest"
)

const diskAlwaysLow = "storage.min_free_bytes=1024GiB"

// awaitReadiness waits until /readyz has a status, and says that the disk is nearly full.
func (s *testServer) awaitReadiness(t *testing.T, status int) {
	t.Helper()
	servertest.Eventually(t, "/readyz returns "+http.StatusText(status), func() bool {
		resp, err := http.Get("http://" + s.InternalPort.Addr().String() + "/readyz")
		must(t, err)
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		must(t, err)
		return resp.StatusCode == status && strings.Contains(string(text), "the disk is nearly full")
	})
}

func TestReadiness_FullDiskOnlyWarns(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), diskAlwaysLow)
	s.awaitReadiness(t, http.StatusOK)
	wantDoctor(t, s.adminFlags(), "server", "failed server The server is not ready: the disk is nearly full")
}

func TestReadiness_FullDiskFailsOnlyWhileAnotherNodeHasSpace(t *testing.T) {
	t.Parallel()
	a, b, c := startCluster(t)
	c.Close(t)
	c = c.restart(t, diskAlwaysLow)
	c.awaitReadiness(t, http.StatusServiceUnavailable)
	a.Close(t)
	b.Close(t)
	b.restart(t, diskAlwaysLow)
	c.awaitReadiness(t, http.StatusOK)
}

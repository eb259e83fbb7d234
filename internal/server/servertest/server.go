// Package servertest runs complete servers inside a test process and calls them as a client would. The
// tests in internal/cli and test/server share these helpers.
package servertest

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"kith.example/actors/host"
	"kith.example/gateway/socket"
	"kith.example/internal/config"
	"kith.example/internal/server"
)

// Server is a running server with the tenant "demo".
type Server struct {
	*server.Node
	Dir string // the data directory
}

// Start starts a server that stops when the test ends. It returns an error if the server rejects its
// configuration or data directory.
func Start(t testing.TB, c config.Config) (*Server, error) {
	t.Helper()
	return StartWithLog(t, c, slog.New(slog.DiscardHandler))
}

// StartWithLog is like Start, but keeps the server's log.
func StartWithLog(t testing.TB, c config.Config, log *slog.Logger) (*Server, error) {
	t.Helper()
	n, err := server.New(c, log, false)
	if err != nil {
		return nil, err
	}
	must(t, n.Start())
	s := &Server{n, c.DataDir}
	started.Store(s, t.Name())
	t.Cleanup(func() {
		started.Delete(s)
		s.Close(t)
		s.Node = nil // Free the node: package testing retains a parallel test's cleanup functions until all tests end.
	})
	return s, nil
}

// StartNode starts a node of a cluster. Like kith serve, it first joins the cluster or fetches the store if necessary.
func StartNode(t testing.TB, dir, name string, set ...string) (*Server, error) {
	t.Helper()
	c := Config(t, dir, append([]string{"cluster.name=" + name}, set...)...)
	ctx, cancel := context.WithTimeout(context.Background(), Timeout)
	defer cancel()
	if err := server.Prepare(ctx, c, slog.New(slog.DiscardHandler)); err != nil {
		return nil, err
	}
	return Start(t, c)
}

// Config returns the configuration of a small server without rate limits, with additional KEY=VALUE
// settings.
func Config(t testing.TB, dir string, set ...string) config.Config {
	t.Helper()
	var environ []string // Secrets are not allowed in flags.
	for _, hook := range []string{"webhook", "scanner", "review.webhook"} {
		if strings.Contains(strings.Join(set, " "), "tenants.demo."+hook+".url=") {
			environ = append(environ,
				"KITH_TENANTS__DEMO__"+strings.ToUpper(strings.ReplaceAll(hook, ".", "__"))+"__SECRET=whsec_"+strings.Repeat("c2VjcmV0", 6))
		}
	}
	c, err := config.Load(Flags(dir, append([]string{"tenants.demo.profile=bench"}, set...)...), environ)
	must(t, err)
	if clock, ok := clocks.Load(t); ok {
		c.Clock = clock.(host.Clock)
	}
	return c
}

// clocks maps a test to the clock that it passed to UseClock.
var clocks sync.Map

// UseClock makes Config set the clock of all servers that t starts from now on. It does not apply to subtests.
func UseClock(t testing.TB, clock host.Clock) {
	clocks.Store(t, clock)
	t.Cleanup(func() { clocks.Delete(t) })
}

// Flags returns the flags of a small server that listens on free loopback ports.
func Flags(dir string, set ...string) config.Flags {
	return config.Flags{DataDir: dir, Set: append([]string{
		"listen.ws=127.0.0.1:0",
		"listen.tcp=127.0.0.1:0",
		"listen.http=127.0.0.1:0",
		"listen.internal=127.0.0.1:0",
		"max_connections=200",
		"http.max_conns=200",
		"storage.min_free_bytes=0", "storage.cache_bytes=1MiB", "storage.mem_table_bytes=1MiB",
		// These timeouts allow for an overloaded machine, but still catch a shutdown that waits 30 seconds
		// for a stalled transfer.
		"shutdown_timeout=25s", "http.call_timeout=1m", "http.header_timeout=15s",
	}, set...)}
}

// ConfigFile writes a configuration file and returns its path.
func ConfigFile(t testing.TB, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "kith.toml")
	must(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// Close stops the server gracefully, unless it has been stopped already.
func (s *Server) Close(t testing.TB) {
	t.Helper()
	select {
	case <-s.Draining:
		return
	default:
	}
	ctx, cancel := context.WithTimeout(context.Background(), Timeout)
	defer cancel()
	must(t, s.Stop(ctx))
}

// WebSocketAddr returns the host and port of the WebSocket listener.
func (s *Server) WebSocketAddr() string { return s.Socket.Addr(socket.WebSocket).String() }

// AwaitSettled waits until the server, which must be the leader, has no pending calls or tells.
func (s *Server) AwaitSettled() {
	for !s.Host.Leading().Settled() {
		time.Sleep(time.Millisecond)
	}
}

package server_test

import (
	"errors"
	"fmt"
	"log/slog"
	"os/signal"
	"runtime"
	"syscall"
	"testing"
	"time"
	"weak"

	"kith.example/actors/cluster"
	"kith.example/internal/server"
	"kith.example/internal/server/servertest"
)

func TestLifecycle_NodeBehindAtStartCanStop(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n, err := server.New(servertest.Config(t, dir), slog.New(slog.DiscardHandler), false)
	must(t, err)
	n.Failed <- cluster.ErrBehind
	must(t, n.Start())
	if err := (&testServer{&servertest.Server{Node: n}}).awaitFailure(t); !errors.Is(err, cluster.ErrBehind) {
		t.Errorf("it ends with %v, want %v", err, cluster.ErrBehind)
	}
	startServer(t, dir) // The data directory is no longer locked.
}

func TestLifecycle_IgnoresSIGPIPE(t *testing.T) {
	t.Parallel()
	startServer(t, t.TempDir())
	if !signal.Ignored(syscall.SIGPIPE) {
		t.Error("SIGPIPE ends the server")
	}
}

func TestLifecycle_StoppedServerIsFreed(t *testing.T) {
	// Not parallel: it forces garbage collections.
	var nodes []weak.Pointer[server.Node]
	use := func(t *testing.T, s *testServer) {
		nodes = append(nodes, weak.Make(s.Node))
		s.connect(t, "bob", "phone")
		s.sendDocument(t, "ann", s.OpenDirect(t), "note")
		s.openConsole(t).request("/admin/overview", "{}")
	}
	t.Run("single", func(t *testing.T) { use(t, startServer(t, t.TempDir())) })
	t.Run("cluster", func(t *testing.T) {
		a := startNode(t, t.TempDir(), "a")
		use(t, startNode(t, t.TempDir(), "b", a.invite(t)...).awaitReady(t))
		use(t, a)
	})
	for i, n := range nodes {
		servertest.Eventually(t, fmt.Sprint("server ", i, " is freed"), func() bool {
			time.Sleep(100 * time.Millisecond)
			runtime.GC()
			return n.Value() == nil
		})
	}
}

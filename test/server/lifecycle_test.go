package server_test

import (
	"errors"
	"log/slog"
	"os/signal"
	"syscall"
	"testing"

	"kith/actors/cluster"
	"kith/internal/server"
	"kith/internal/server/servertest"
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
	startServer(t, dir) // Nothing is locked any more.
}

func TestLifecycle_IgnoresSIGPIPE(t *testing.T) {
	t.Parallel()
	if startServer(t, t.TempDir()); !signal.Ignored(syscall.SIGPIPE) {
		t.Error("SIGPIPE ends the server")
	}
}

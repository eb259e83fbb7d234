package cli

import (
	"errors"
	"log/slog"
	"testing"

	"kith/actors/cluster"
	"kith/internal/server"
)

func TestANodeThatLearnsDuringItsStartThatItIsBehindCanBeStopped(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n, err := server.New(stConfig(t, dir), slog.New(slog.DiscardHandler), false)
	must(t, err)
	n.Failed <- cluster.ErrBehind
	must(t, n.Start())
	if err := (&testServer{Node: n}).awaitFailure(t); !errors.Is(err, cluster.ErrBehind) {
		t.Errorf("it ends with %v, want %v", err, cluster.ErrBehind)
	}
	startServer(t, dir) // Nothing is locked any more.
}

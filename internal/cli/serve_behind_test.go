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
	n, err := server.New(configOf(t, dir), slog.New(slog.DiscardHandler), false)
	must(t, err)
	n.Failed <- cluster.ErrBehind
	must(t, n.Start())
	if err := (&served{Node: n}).fails(t); !errors.Is(err, cluster.ErrBehind) {
		t.Errorf("it ends with %v, want %v", err, cluster.ErrBehind)
	}
	serve(t, dir) // Nothing is locked any more.
}

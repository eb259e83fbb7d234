package server_test

import (
	"log/slog"
	"slices"
	"strings"
	"testing"

	"kith.example/internal/monitor"
	"kith.example/internal/server"
	"kith.example/internal/server/servertest"
)

func TestReadiness_WaitsForClientListener(t *testing.T) {
	t.Parallel()
	n, err := server.New(servertest.Config(t, t.TempDir()), slog.New(slog.DiscardHandler), false)
	if err != nil {
		t.Fatal(err)
	}
	isStarting := func() bool {
		return slices.ContainsFunc(n.Notices(), func(n monitor.Notice) bool { return strings.Contains(n.Why, "the server is starting") })
	}
	if !isStarting() {
		t.Error("the server is ready before clients can connect")
	}
	if err := n.Start(); err != nil || isStarting() {
		t.Errorf("after Start: error = %v, starting = %t", err, isStarting())
	}
	if err := n.Stop(t.Context()); err != nil {
		t.Error(err)
	}
}

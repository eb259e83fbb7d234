package cli

import (
	"os/signal"
	"syscall"
	"testing"
)

func TestAServerOutlivesTheReaderOfItsLog(t *testing.T) {
	if startServer(t, t.TempDir()); !signal.Ignored(syscall.SIGPIPE) {
		t.Error("SIGPIPE ends the server")
	}
}

func TestADevelopmentServerGoesOnWithoutItsTown(t *testing.T) {
	s := startServer(t, eraseAfterBackup(t).Dir)
	if must(t, (&DevCmd{Pace: 1}).people(t.Context(), s.Node)); len(s.Failed) > 0 {
		t.Errorf("the server ends: %v", <-s.Failed)
	}
}

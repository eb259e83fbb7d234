package cli

import (
	"os/signal"
	"syscall"
	"testing"
)

func TestAServerOutlivesTheReaderOfItsLog(t *testing.T) {
	if serve(t, t.TempDir()); !signal.Ignored(syscall.SIGPIPE) {
		t.Error("SIGPIPE ends the server")
	}
}

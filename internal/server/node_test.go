package server

import (
	"log/slog"
	"strings"
	"testing"

	"kith.example/internal/config"
)

// A process that runs out of descriptors loses every connection, so the sum of
// all limits must fit.
func TestFileDescriptors_DefaultsFitInTwentyThousand(t *testing.T) {
	c := config.Default()
	if n := c.MaxConnections + otherDescriptors(c); n > 20_000 {
		t.Errorf("the defaults may need %d files", n)
	}
	fewer := c
	fewer.HTTP.MaxConns -= 100
	if got, want := otherDescriptors(fewer), otherDescriptors(c)-100; got != want {
		t.Errorf("otherFiles = %d, want %d: HTTP connections count", got, want)
	}
}

func TestFileDescriptors_TooManyConnectionsFailAtStart(t *testing.T) {
	c, err := config.Load(config.Flags{
		DataDir: t.TempDir(),
		Set:     []string{"max_connections=1000000", "http.max_conns=1048576", "storage.min_free_bytes=0"},
	}, nil)
	must(t, err)
	n, err := New(c, slog.New(slog.DiscardHandler), false)
	if err == nil {
		must(t, n.DB.Close())
		t.Skip("this system grants millions of files")
	}
	if !strings.Contains(err.Error(), "the open file limit is") || !strings.Contains(err.Error(), "ulimit -n") {
		t.Errorf("newNode = %v, want a sentence about open files", err)
	}
}

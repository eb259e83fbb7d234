package cli

import (
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"kith/actors/host"
	"kith/internal/datadir"
	"kith/internal/server/servertest"
)

// pastClock starts at a given time, so that a stored data directory never expires.
type pastClock struct {
	host.Clock
	start time.Time
}

func (c pastClock) Now() time.Time         { return c.start.Add(c.Elapsed()) }
func (pastClock) Status() host.ClockStatus { return host.ClockStatus{} }

// If this test fails, add a migration. Never replace the archives; see test/compatibility/README.md.
func TestCompatibility_OpensEarlierData(t *testing.T) {
	t.Parallel()
	archives, _ := filepath.Glob("../../test/compatibility/*/data.tar.gz") // The pattern is valid.
	if len(archives) == 0 {
		t.Fatal("no archives found")
	}
	for _, archive := range archives {
		dir := t.TempDir()
		must(t, exec.Command("tar", "--no-same-owner", "-C", dir, "-xzf", archive).Run())
		written, err := os.Stat(filepath.Join(dir, datadir.Store))
		must(t, err)
		cfg := servertest.Config(t, dir)
		cfg.Clock = pastClock{host.SystemClock(), written.ModTime().Add(time.Minute)}
		started, err := servertest.Start(t, cfg)
		must(t, err)
		s := &testServer{started}

		chat := s.OpenDirect(t)
		s.SendText(t, "ann", chat, "after the upgrade")
		if texts := slices.Collect(maps.Values(s.History(t, chat))); !slices.Contains(texts, "before the upgrade") {
			t.Errorf("%s: history = %q", archive, texts)
		}
		must(t, (&FilesCheckCmd{AdminFlags: s.adminFlags(), Read: true}).Execute(io.Discard))
		s.Close(t)
		var report strings.Builder
		if err := (&VerifyCmd{Dir: dir, Most: 10}).Execute(&report, &report); err != nil {
			t.Errorf("%s: %v\n%s", archive, err, &report)
		}
	}
}

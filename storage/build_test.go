package storage

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"testing"

	"kith.example/storage/kv"
)

func TestPrepareCheckpoint_LaterCheckpointSharesMostFiles(t *testing.T) {
	t.Parallel()
	d, err := Open(Config{Dir: t.TempDir()})
	must(t, err)
	defer func() { must(t, d.Close()) }()
	known := map[string]bool{}
	checkpointAfter := func(rows int) (newBytes int64) {
		var group []kv.Write
		for range rows {
			group = append(group, kv.Write{Key: []byte(rand.Text()), Val: []byte(rand.Text() + rand.Text())})
		}
		must(t, d.Commit(group))
		d.PrepareCheckpoint(t.Context())
		dir := filepath.Join(t.TempDir(), "checkpoint")
		must(t, d.Checkpoint(dir))
		files, err := os.ReadDir(dir)
		must(t, err)
		for _, f := range files {
			info, err := f.Info()
			must(t, err)
			if !isTable(f.Name()) || !known[f.Name()] {
				newBytes += info.Size()
			}
			known[f.Name()] = true
		}
		return newBytes
	}
	first := checkpointAfter(20_000)
	for i := range 3 {
		if later := checkpointAfter(200); later > first/10 {
			t.Errorf("checkpoint %d has %d new bytes, want at most a tenth of the first one's %d", i+2, later, first)
		}
	}
}

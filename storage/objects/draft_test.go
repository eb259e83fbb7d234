package objects_test

import (
	"bytes"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"kith.example/storage/objects"
)

// editDraft opens a Draft that must start with want, writes p, and returns the bytes on the disk.
func editDraft(t *testing.T, path string, key objects.Key, want, p []byte, at int) []byte {
	t.Helper()
	d, err := objects.OpenDraft(path, key, int64(len(want)))
	noError(t, err)
	defer d.Close()
	for _, from := range []int{0, at} {
		got := make([]byte, len(want)+1)
		if n, err := d.ReadAt(got, int64(from)); err != io.EOF || !bytes.Equal(got[:n], want[from:]) {
			t.Fatalf("ReadAt(%d) = %d, %v; want the rest of the %d bytes written", from, n, err, len(want))
		}
	}
	_, err = d.WriteAt(p, int64(at))
	noError(t, err)
	if info, err := d.Stat(); err != nil || info.Size() != int64(max(len(want), at+len(p))) {
		t.Fatalf("Stat = %v, %v after writing %d bytes at %d of %d", info, err, len(p), at, len(want))
	}
	stored, err := os.ReadFile(path)
	noError(t, err)
	return stored
}

func TestDraft_SupportsAppendOverwriteAndTruncate(t *testing.T) {
	for _, key := range []objects.Key{nil, objects.NewKey()} {
		path := filepath.Join(t.TempDir(), "draft")
		random := rand.New(rand.NewPCG(1, 2))
		want := []byte{}
		for range 150 {
			p := randomContent(random.IntN(1 << random.IntN(19)))
			at := min(len(want), random.IntN(2*len(want)+1))
			if stored := editDraft(t, path, key, want, p, at); len(p) >= 16 && bytes.Contains(stored, p[:16]) != (key == nil) {
				t.Fatalf("with a key of %d bytes, plaintext on disk = %t", len(key), key != nil)
			}
			want = append(want, p[copy(want[at:], p):]...)
			if random.IntN(5) == 0 {
				want = want[:random.IntN(len(want)+1)]
			}
		}
	}
}

func TestDraft_TornAppendKeepsEarlierBytes(t *testing.T) {
	const diskSector = 512
	path := filepath.Join(t.TempDir(), "draft")
	key := objects.NewKey()
	acknowledged := randomContent(3*diskSector + 5)
	before := editDraft(t, path, key, nil, acknowledged, 0)
	after := editDraft(t, path, key, acknowledged, randomContent(9000), len(acknowledged))
	for lost := range 1 << 5 {
		torn := bytes.Clone(after)
		for i := range 5 {
			if lost>>i&1 == 1 {
				copy(torn[i*diskSector:], before[i*diskSector:][:diskSector])
			}
		}
		noError(t, os.WriteFile(path, torn, 0o600))
		editDraft(t, path, key, acknowledged, nil, 0)
	}
}

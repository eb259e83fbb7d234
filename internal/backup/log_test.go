package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/storage"
	"kith.example/storage/keyring"
	"kith.example/storage/kv"
)

// flakyBlobs fails its writes while down is set.
type flakyBlobs struct {
	blobDir
	down bool
}

func (b *flakyBlobs) Put(ctx context.Context, key string, data []byte) error {
	if b.down {
		return errors.New("the destination is down")
	}
	return b.blobDir.Put(ctx, key, data)
}

// A logNode is a store with continuous backup.
type logNode struct {
	*Shipper
	t        *testing.T
	db       *storage.DB
	blobs    *flakyBlobs
	spoolDir string
	revision uint64
}

func wantNoError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func openTestStore(t *testing.T, dir string, keys *keyring.Keyring) *storage.DB {
	t.Helper()
	db, err := storage.Open(storage.Config{Dir: dir, Keys: keys, CacheBytes: 1 << 20, MemTableBytes: 1 << 20, Logger: slog.New(slog.DiscardHandler)})
	wantNoError(t, err)
	t.Cleanup(func() { wantNoError(t, db.Close()) })
	return db
}

func newLogNode(t *testing.T, blobs *flakyBlobs, keys *keyring.Keyring) *logNode {
	n := &logNode{t: t, db: openTestStore(t, filepath.Join(t.TempDir(), "store"), keys), blobs: blobs, spoolDir: t.TempDir()}
	n.restart()
	t.Cleanup(func() { wantNoError(t, n.Spool.Close()) })
	return n
}

func (n *logNode) restart() {
	if n.Shipper != nil {
		wantNoError(n.t, n.Spool.Close())
	}
	spool, err := OpenSpool(n.db, n.spoolDir)
	wantNoError(n.t, err)
	n.Shipper = &Shipper{Spool: spool, Log: newLog(n.blobs, "h"), Keys: n.db.Keys(), SigningKeys: func() map[string][]byte { return nil }}
}

// nextGroup returns the next commit, whose time in seconds is its revision.
func (n *logNode) nextGroup(writes ...kv.Write) []kv.Write {
	return append(writes, entity.RevisionRow(n.revision+1, entity.CommitMeta{At: time.Unix(int64(n.revision+1), 0)}))
}

func (n *logNode) commit(writes ...kv.Write) {
	wantNoError(n.t, n.db.Apply(n.nextGroup(writes...)))
	n.revision++
}

func (n *logNode) ship() error {
	return errors.Join(n.Spool.Rotate(), n.Ship(n.t.Context(), 0))
}

func (n *logNode) checkpoint() string {
	dir := filepath.Join(n.t.TempDir(), "checkpoint")
	wantNoError(n.t, n.db.Checkpoint(dir))
	return dir
}

// replay applies the log to a checkpoint, up to a revision.
func (n *logNode) replay(checkpoint string, holders keyring.Holders, through uint64) (map[string]string, ReplayResult) {
	db := openTestStore(n.t, checkpoint, n.db.Keys())
	r := Replay{Log: n.Log, DB: db, Holders: holders, Scratch: n.t.TempDir(), Includes: func(p Position) bool { return p.Revision <= through }}
	result, err := r.Run(n.t.Context())
	wantNoError(n.t, err)
	return testRows(n.t, db), result
}

func (n *logNode) segmentFiles() []string {
	files, err := filepath.Glob(n.blobs.path(n.Log.setDir(0) + "*"))
	wantNoError(n.t, err)
	return files
}

func put(key, value string) kv.Write { return kv.Write{Key: []byte("row " + key), Val: []byte(value)} }

func testRows(t *testing.T, db *storage.DB) map[string]string {
	rows := map[string]string{}
	wantNoError(t, db.Scan([]byte("row "), []byte("row~"), false, func(key, val []byte) bool {
		rows[string(key)] = string(val)
		return true
	}))
	return rows
}

func newTestKeys(t *testing.T) (*keyring.Keyring, keyring.Holders) {
	file := filepath.Join(t.TempDir(), "key")
	wantNoError(t, keyring.MakeKeyFile(file))
	holders := keyring.Holders{ByName: map[string]keyring.Holder{"file": keyring.FileHolder(file)}, Threshold: 1}
	keys, err := keyring.Create(t.Context(), t.TempDir(), holders)
	wantNoError(t, err)
	return keys, holders
}

// Two nodes apply the same commits and take turns at shipping, with outages and kills. A replay to any revision must equal the
// store as it was then.
func TestLog_ReplaysToEveryRevision(t *testing.T) {
	t.Parallel()
	for seed := range uint64(8) {
		random := rand.New(rand.NewPCG(seed, 0))
		keys, holders := newTestKeys(t)
		blobs := &flakyBlobs{blobDir: blobDir{dir: t.TempDir()}}
		nodes := []*logNode{newLogNode(t, blobs, keys), newLogNode(t, blobs, keys)}
		leader := nodes[0]
		states := []map[string]string{{}}
		checkpoint := leader.checkpoint()
		first := uint64(0)
		for step := range 120 {
			key := fmt.Sprint(random.IntN(10))
			switch n := nodes[random.IntN(2)]; random.IntN(12) {
			case 0:
				blobs.down = !blobs.down
			case 1:
				n.Spool.append(n.nextGroup(put(key, "killed before its commit")))
				n.restart()
			case 2:
				leader = n
				leader.Reset()
			case 3:
				wantNoError(t, n.Spool.Rotate())
			case 4, 5:
				if err := leader.ship(); err != nil && !blobs.down {
					t.Fatalf("seed %d: %v", seed, err)
				}
			default:
				w := []kv.Write{put(key, fmt.Sprint(step)), {Key: put(key, "").Key}, {Key: put(key, "").Key, End: put("7", "").Key}}[random.IntN(3)]
				for _, n := range nodes {
					n.commit(w, put("step", fmt.Sprint(step)))
				}
				states = append(states, testRows(t, leader.db))
			}
			if step == 30 {
				checkpoint = leader.checkpoint()
				first = leader.revision
			}
		}
		blobs.down = false
		wantNoError(t, leader.ship())
		through := first + random.Uint64N(leader.revision-first+1)
		if seed%2 == 0 {
			through = leader.revision
		}
		rows, result := leader.replay(checkpoint, holders, through)
		if !maps.Equal(rows, states[through]) || result.Reached.Revision != through || result.Last.Revision != leader.revision || result.Gap != "" {
			t.Errorf("seed %d: a replay through %d of %d gives %v and %+v, want %v", seed, through, leader.revision, rows, result, states[through])
		}
	}
}

// shippedThree returns a node with an empty checkpoint, and three segments of one commit each.
func shippedThree(t *testing.T, keys *keyring.Keyring) (n *logNode, checkpoint string) {
	n = newLogNode(t, &flakyBlobs{blobDir: blobDir{dir: t.TempDir()}}, keys)
	checkpoint = n.checkpoint()
	for i := range 3 {
		n.commit(put(fmt.Sprint(i), "a secret"))
		wantNoError(t, n.ship())
	}
	return n, checkpoint
}

func TestLog_ReplayStopsBeforeDamage(t *testing.T) {
	t.Parallel()
	flip := func(path string) error {
		data, err := os.ReadFile(path)
		data[len(data)-6] ^= 1
		return errors.Join(err, os.WriteFile(path, data, 0o600))
	}
	for name, c := range map[string]struct {
		damage  func(newestFirst []string) error
		reached uint64
		gap     string
	}{
		"missing":        {func(f []string) error { return os.Remove(f[1]) }, 1, "the commits after 1970-01-01T00:00:01.000Z are missing"},
		"first missing":  {func(f []string) error { return os.Remove(f[2]) }, 0, "are missing"},
		"all missing":    {func(f []string) error { return os.RemoveAll(filepath.Dir(f[0])) }, 0, "there is no log"},
		"altered":        {func(f []string) error { return flip(f[1]) }, 1, "was altered"},
		"newest altered": {func(f []string) error { return flip(f[0]) }, 2, "was altered"},
		"truncated":      {func(f []string) error { return os.Truncate(f[1], 20) }, 1, "was altered"},
		"swapped": {func(f []string) error {
			return errors.Join(os.Rename(f[0], f[0]+"x"), os.Rename(f[1], f[0]), os.Rename(f[0]+"x", f[1]))
		}, 1, "was altered or renamed"},
	} {
		encrypted, holders := newTestKeys(t)
		for _, keys := range []*keyring.Keyring{encrypted, nil} {
			n, checkpoint := shippedThree(t, keys)
			wantNoError(t, c.damage(n.segmentFiles()))
			rows, result := n.replay(checkpoint, holders, 3)
			if result.Reached.Revision != c.reached || len(rows) != int(c.reached) || !strings.Contains(result.Gap, c.gap) {
				t.Errorf("%s: restored %v with %+v, want %d commits and %q", name, rows, result, c.reached, c.gap)
			}
		}
	}
}

func TestLog_IsEncryptedAndSurvivesKeyRotation(t *testing.T) {
	t.Parallel()
	keys, holders := newTestKeys(t)
	n, checkpoint := shippedThree(t, keys)
	old := t.TempDir()
	wantNoError(t, keys.SaveTo(old))
	wantNoError(t, keys.Rotate())
	n.commit(put("3", "a secret"))
	wantNoError(t, n.ship())
	n.commit(put("4", "a secret"))
	spooled, _ := filepath.Glob(filepath.Join(n.spoolDir, "*"))
	for _, file := range append(n.segmentFiles(), spooled...) {
		if data, _ := os.ReadFile(file); bytes.Contains(data, []byte("a secret")) {
			t.Errorf("%s is not encrypted", file)
		}
	}
	oldKeys, err := keyring.Open(t.Context(), old, holders)
	wantNoError(t, err)
	r := Replay{Log: n.Log, DB: openTestStore(t, checkpoint, oldKeys), Holders: holders, Scratch: t.TempDir(), Includes: func(Position) bool { return true }}
	if result, err := r.Run(t.Context()); err != nil || result.Commits != 4 {
		t.Errorf("a replay with the checkpoint's keyring gives %+v, %v, want 4 commits", result, err)
	}
}

func TestShipper_MarksGaps(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(n *logNode){
		"a full backlog": func(n *logNode) {
			wantNoError(t, n.Spool.Rotate())
			if !n.Spool.Trim(time.Time{}, 10) {
				t.Error("the backlog was not trimmed")
			}
		},
		"a power failure": func(n *logNode) {
			path := n.Spool.path(n.Spool.open.number)
			info, err := os.Stat(path)
			wantNoError(t, errors.Join(err, os.Truncate(path, info.Size()-5)))
			n.restart()
		},
	} {
		n, checkpoint := shippedThree(t, nil)
		n.commit(put("3", "lost"))
		lose(n)
		wantNoError(t, n.ship())
		if head, _ := n.Head(); head.Since != 4 {
			t.Errorf("after %s the head is %+v, want a gap before revision 4", name, head)
		}
		if _, result := n.replay(checkpoint, keyring.Holders{}, 9); result.Reached.Revision != 3 || result.Gap == "" {
			t.Errorf("after %s a replay gives %+v, want it to stop at 3", name, result)
		}
	}
}

func TestShipper_RefusesLogOfAnotherServer(t *testing.T) {
	t.Parallel()
	first, _ := shippedThree(t, nil)
	for _, commits := range []int{2, 3, 5} {
		rolledBack := newLogNode(t, first.blobs, nil)
		for i := range commits {
			wantNoError(t, rolledBack.db.Apply([]kv.Write{entity.RevisionRow(uint64(i+1), entity.CommitMeta{At: time.Unix(100, 0)})}))
		}
		if err := rolledBack.ship(); !errors.Is(err, ErrDiverged) {
			t.Errorf("with %d other commits, Ship = %v, want ErrDiverged", commits, err)
		}
		if _, result := rolledBack.replay(rolledBack.checkpoint(), keyring.Holders{}, 9); result.Commits != 0 || result.Gap == "" {
			t.Errorf("with %d other commits, a replay gives %+v, want no commits and a gap", commits, result)
		}
	}
}

func TestShipper_LeavesDiskSpaceFree(t *testing.T) {
	t.Parallel()
	n := newLogNode(t, &flakyBlobs{blobDir: blobDir{dir: t.TempDir(), keepFree: 1 << 60}}, nil)
	n.commit(put("0", "waits"))
	if err := n.ship(); err == nil || !strings.Contains(err.Error(), "not enough disk space") {
		t.Errorf("Ship to a full disk = %v", err)
	}
	n.blobs.keepFree = 0
	wantNoError(t, n.ship())
	if head, _ := n.Head(); head.From != 0 || head.To.Revision != 1 {
		t.Errorf("the head is %+v, want the commit that has waited", head)
	}
}

func TestLog_RetentionKeepsWhatCheckpointsNeed(t *testing.T) {
	t.Parallel()
	keys, holders := newTestKeys(t)
	n, _ := shippedThree(t, keys)
	checkpoint := n.checkpoint()
	at := time.Now()
	for _, stored := range []time.Time{at.Add(-time.Hour), at} {
		wantNoError(t, n.blobs.Put(t.Context(), n.Log.dir+logFilesDir+loggedFileName(stored, "1/a"), nil))
	}
	n.commit(put("3", "new"))
	wantNoError(t, n.ship())
	wantNoError(t, n.Log.deleteBefore(t.Context(), Info{At: at, Revisions: map[uint16]uint64{0: 3}}))
	files, err := listNames(t.Context(), n.blobs, n.Log.dir+logFilesDir)
	if segments := n.segmentFiles(); len(segments) != 1 || len(files) != 1 || err != nil {
		t.Errorf("the log has %v and %v (%v), want only the newest segment and file", segments, files, err)
	}
	if rows, result := n.replay(checkpoint, holders, 4); len(rows) != 4 || result.Gap != "" {
		t.Errorf("restored %v with %+v, want 4 rows", rows, result)
	}
}

func TestLog_FindsNewestCutThatAllSetsReach(t *testing.T) {
	t.Parallel()
	log := newLog(blobDir{dir: t.TempDir()}, "h")
	for set, segments := range map[uint16][]Segment{
		0:  {{From: 10, To: Position{Revision: 40}}},
		32: {{From: 5, To: Position{Revision: 20}}, {From: 25, To: Position{Revision: 40}}},
	} {
		for _, s := range segments {
			wantNoError(t, log.putSegment(t.Context(), set, &s, nil, nil))
		}
	}
	for i, revision := range []uint64{15, 20, 30} {
		wantNoError(t, log.PutCut(t.Context(), Cut{At: time.Unix(int64(i+1), 0), Revisions: map[uint16]uint64{0: revision, 32: revision}}))
	}
	b := Info{At: time.Unix(0, 0), Revisions: map[uint16]uint64{0: 10, 32: 10}}
	if isWhole, err := log.IsWhole(t.Context(), b); isWhole || err != nil {
		t.Errorf("IsWhole = %t, %v, want false", isWhole, err)
	}
	if isWhole, err := log.IsWhole(t.Context(), Info{Revisions: map[uint16]uint64{0: 10, 32: 30}}); !isWhole || err != nil {
		t.Errorf("IsWhole after the gap = %t, %v, want true", isWhole, err)
	}
	for until, want := range map[int64]uint64{9: 20, 1: 15, 0: 0} {
		if cut, err := log.FindCut(t.Context(), b, time.Unix(until, 0)); err != nil || cut.Revisions[32] != want {
			t.Errorf("FindCut until %d = %+v, %v, want revision %d", until, cut, err, want)
		}
	}
}

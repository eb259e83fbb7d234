package objects_test

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"kith.example/storage/objects"
)

const (
	abc     = "7/abc00000000000000000000000000000"
	abcFile = "7/abc/abc00000000000000000000000000000"
)

func newFolder(t testing.TB) (objects.Store, string) {
	dir := filepath.Join(t.TempDir(), "data", "files")
	s, err := objects.Folder(dir)
	must(t, err)
	return s, dir
}

// files returns the files below dir, and checks that only their owner has access to anything.
func files(t *testing.T, dir string) (found []string) {
	t.Helper()
	must(t, fs.WalkDir(os.DirFS(dir), ".", func(path string, e fs.DirEntry, err error) error {
		must(t, err)
		info, err := e.Info()
		must(t, err)
		if info.Mode() != 0o600 && info.Mode() != 0o700|fs.ModeDir {
			t.Errorf("%s has the mode %v", path, info.Mode())
		}
		if !e.IsDir() {
			found = append(found, path)
		}
		return nil
	}))
	return found
}

func TestFolder_LinksFileWithPrivateMode(t *testing.T) {
	s, dir := newFolder(t)
	path := local(t, []byte("a"))
	must(t, s.Put(t.Context(), abc, path))
	must(t, s.Put(t.Context(), abc, path))
	if got := files(t, dir); !slices.Equal(got, []string{abcFile}) {
		t.Fatalf("files = %q, want only the object", got)
	}
	upload, _ := os.Stat(path)
	object, _ := os.Stat(filepath.Join(dir, abcFile))
	if !os.SameFile(upload, object) {
		t.Error("the object is a copy, want a link")
	}
}

func TestFolder_CopiesAcrossDisks(t *testing.T) {
	s, dir := newFolder(t)
	f, err := os.CreateTemp("/dev/shm", "kith")
	if err != nil {
		t.Skip("there is no second file system:", err)
	}
	defer os.Remove(f.Name())
	content := noise(100_000)
	_, err = f.Write(content)
	must(t, errors.Join(err, f.Close()))
	must(t, s.Put(t.Context(), abc, f.Name()))
	if got := files(t, dir); !slices.Equal(got, []string{abcFile}) || !bytes.Equal(read(t, s, abc, 0, len(content)), content) {
		t.Errorf("files = %q, want only the object, with its content", got)
	}
}

func TestFolder_SyncsChangesInOrder(t *testing.T) {
	s, dir := newFolder(t)
	var got []string
	objects.OnSync(t, func(path string) error {
		_, err := os.Stat(filepath.Join(dir, abcFile))
		got = append(got, fmt.Sprint(".", strings.TrimPrefix(path, dir), " ", err == nil))
		return nil
	})
	want := func(step string, syncs ...string) {
		t.Helper()
		if !slices.Equal(got, syncs) {
			t.Errorf("%s: synced (and whether the object was there) = %q, want %q", step, got, syncs)
		}
		got = nil
	}
	first := []string{". false", "./7 false", "./" + abcFile + ".new false", "./7/abc true"}
	put(t, s, abc, nil)
	want("the first Put", first...)
	must(t, s.Delete(t.Context(), abc))
	want("Delete", "./7/abc false")
	put(t, s, abc, nil)
	want("a Put into a known folder", first[2:]...)
	must(t, s.Delete(t.Context(), abc))
	must(t, s.Delete(t.Context(), abc))
	want("a repeated Delete", "./7/abc false", "./7/abc false")
	s, err := objects.Folder(dir)
	must(t, err)
	put(t, s, abc, nil)
	want("a Put after a restart", first...)
}

func TestFolder_FailedPutKeepsOldObject(t *testing.T) {
	s, dir := newFolder(t)
	put(t, s, abc, []byte("old"))
	objects.OnSync(t, func(string) error { return syscall.ENOSPC })
	if err := s.Put(t.Context(), abc, local(t, []byte("new"))); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("Put = %v, want ENOSPC", err)
	}
	if got, content := files(t, dir), read(t, s, abc, 0, 3); len(got) != 1 || string(content) != "old" {
		t.Errorf("files = %q with %q, want only the old object", got, content)
	}
}

func TestFolder_HidesAndDeletesTempFiles(t *testing.T) {
	s, dir := newFolder(t)
	crash := func() {
		must(t, os.MkdirAll(filepath.Join(dir, "7/abc"), 0o700))
		must(t, os.WriteFile(filepath.Join(dir, abcFile+".new"), []byte("half"), 0o600))
	}
	crash()
	must(t, os.Mkdir(filepath.Join(dir, "lost+found"), 0o700))
	wantOpenError(t, s, abc, 0, 0, objects.ErrNotFound)
	if got := list(t, s); len(got) != 0 {
		t.Errorf("objects = %v, want none", got)
	}
	must(t, s.Delete(t.Context(), abc))
	if got := files(t, dir); len(got) != 0 {
		t.Errorf("files after Delete = %q, want none", got)
	}
	crash()
	put(t, s, abc, []byte("a"))
	if got := files(t, dir); !slices.Equal(got, []string{abcFile}) {
		t.Errorf("files after Put = %q, want only the object", got)
	}
}

func TestFolder_TruncationDuringReadIsDamage(t *testing.T) {
	s, dir := newFolder(t)
	put(t, s, abc, noise(100))
	r, err := s.Open(t.Context(), abc, 0, 100)
	must(t, err)
	defer r.Close()
	must(t, os.Truncate(filepath.Join(dir, abcFile), 50))
	if _, err := io.ReadAll(r); !errors.Is(err, objects.ErrDamaged) {
		t.Errorf("Read = %v, want ErrDamaged", err)
	}
}

func TestFolder_MissingRootIsError(t *testing.T) {
	s, dir := newFolder(t)
	put(t, s, abc, nil)
	must(t, os.Rename(dir, dir+"-moved"))
	wantFailures(t, s)
}

// wantFailures checks that every method fails with a store error, and not with ErrNotFound or ErrDamaged.
func wantFailures(t *testing.T, s objects.Store) (all error) {
	t.Helper()
	_, openErr := s.Open(t.Context(), abc, 0, 1)
	for call, err := range map[string]error{
		"Open": openErr, "Put": s.Put(t.Context(), abc, local(t, []byte("a"))), "Delete": s.Delete(t.Context(), abc),
		"List": s.List(t.Context(), func(string, int64, time.Time) bool { return true }),
	} {
		if err == nil || errors.Is(err, objects.ErrNotFound) || errors.Is(err, objects.ErrDamaged) {
			t.Errorf("%s = %v, want a failure of the store", call, err)
		}
		all = errors.Join(all, err)
	}
	return all
}

var crowd = flag.Int("objects", 100_000, "the number of objects in the full store of BenchmarkFolder")

// BenchmarkFolder shows that an object costs the same in a full store as in a small one. The two
// take turns, so that other work on the machine slows both.
func BenchmarkFolder(b *testing.B) {
	content := noise(4096)
	counts := [2]int{100, *crowd}
	stores := [2]objects.Store{filled(b, counts[0], content), filled(b, counts[1], content)}
	path := local(b, content)
	syscall.Sync()
	for action, do := range map[string]func(b *testing.B, store, n int){
		"Open": func(b *testing.B, store, n int) { read(b, stores[store], name(n*7919%counts[store]), 0, len(content)) },
		"PutAndDelete": func(b *testing.B, store, n int) {
			must(b, errors.Join(stores[store].Put(b.Context(), name(-1-n), path), stores[store].Delete(b.Context(), name(-1-n))))
		},
	} {
		b.Run(action, func(b *testing.B) {
			var took [2][]time.Duration
			for n := 0; b.Loop(); n++ {
				for store := range stores {
					start := time.Now()
					do(b, store, n)
					took[store] = append(took[store], time.Since(start))
				}
			}
			for store, all := range took {
				slices.Sort(all)
				b.ReportMetric(float64(all[len(all)/2].Microseconds()), fmt.Sprint("median-µs-among-", counts[store]))
			}
		})
	}
}

// filled returns a store whose objects are hard links, which are fast to create and fill directories like ordinary
// files.
func filled(b *testing.B, count int, content []byte) objects.Store {
	const maxLinks = 50_000 // ext4 allows 65,000 links to one file.
	s, dir := newFolder(b)
	var path string
	for n := range count {
		if n%maxLinks == 0 {
			path = local(b, content)
		}
		digits := name(n)[2:]
		must(b, os.MkdirAll(filepath.Join(dir, "7", digits[:3]), 0o700))
		must(b, os.Link(path, filepath.Join(dir, "7", digits[:3], digits)))
	}
	return s
}

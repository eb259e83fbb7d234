package objects_test

import (
	"bytes"
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"kith.example/storage/objects"
	"kith.example/storage/objects/objectstest"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// name returns the nth name of tenant 7.
func name(n int) string { return fmt.Sprintf("7/%x", md5.Sum(fmt.Append(nil, n))) }

func noise(size int) []byte {
	b := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{byte(size)}).Read(b) // It never fails.
	return b
}

func local(t testing.TB, content []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "upload")
	must(t, os.WriteFile(path, content, 0o644))
	return path
}

func put(t testing.TB, s objects.Store, name string, content []byte) {
	t.Helper()
	path := local(t, content)
	must(t, s.Put(t.Context(), name, path))
	must(t, os.Remove(path))
}

func read(t testing.TB, s objects.Store, name string, offset, length int) []byte {
	t.Helper()
	r, err := s.Open(t.Context(), name, int64(offset), int64(length))
	must(t, err)
	got, err := io.ReadAll(r)
	must(t, errors.Join(err, r.Close()))
	return got
}

func list(t testing.TB, s objects.Store) map[string]int64 {
	t.Helper()
	got := map[string]int64{}
	must(t, s.List(t.Context(), func(name string, bytes int64, at time.Time) bool {
		if _, twice := got[name]; twice || time.Since(at).Abs() > 10*time.Minute {
			t.Errorf("%s is listed with the time %v (again: %t), want now and once", name, at, twice)
		}
		got[name] = bytes
		return true
	}))
	return got
}

func wantOpenError(t *testing.T, s objects.Store, name string, offset, length int64, want error) {
	t.Helper()
	if _, err := s.Open(t.Context(), name, offset, length); !errors.Is(err, want) {
		t.Errorf("Open(%q, %d, %d) = %v, want %v", name, offset, length, err, want)
	}
}

func TestStore_Conformance(t *testing.T) {
	server := objectstest.NewServer(t)
	prefixes := 0
	stores := map[string]func() (objects.Store, error){
		"folder": func() (objects.Store, error) { return objects.Folder(t.TempDir()) },
		"s3": func() (objects.Store, error) {
			c := server.Config
			prefixes++
			c.Prefix = "test/" + strings.Repeat("p", prefixes) // Each earlier prefix is a prefix of this one.
			return objects.S3(c)
		},
	}
	for kind, open := range stores {
		for promise, check := range map[string]func(*testing.T, objects.Store){
			"each range has its bytes":                ranges,
			"a second put replaces":                   replacing,
			"what is deleted is not found":            deleting,
			"a short object is damaged":               short,
			"only names are names":                    names,
			"only files become objects":               notFiles,
			"a list has every object once":            listing,
			"a tenant is deleted alone":               deletingTenants,
			"an ended context ends each call":         cancelling,
			"puts of one name leave a whole object":   racing,
			"a large object needs only small buffers": large,
		} {
			t.Run(kind+"/"+promise, func(t *testing.T) {
				s, err := open()
				must(t, err)
				check(t, s)
			})
		}
	}
}

func ranges(t *testing.T, s objects.Store) {
	content := noise(200_000)
	put(t, s, name(1), content)
	for _, r := range [][2]int{{0, 200_000}, {0, 1}, {1, 1}, {70_000, 70_001}, {199_999, 1}, {0, 0}, {5, 0}, {200_000, 0}} {
		if got := read(t, s, name(1), r[0], r[1]); !bytes.Equal(got, content[r[0]:][:r[1]]) {
			t.Errorf("range %v has %d other bytes", r, len(got))
		}
	}
	for _, r := range [][2]int64{{-1, 1}, {0, -1}, {1, math.MaxInt64}} {
		if _, err := s.Open(t.Context(), name(1), r[0], r[1]); err == nil || errors.Is(err, objects.ErrDamaged) {
			t.Errorf("range %v gives %v, want a refusal", r, err)
		}
	}
	put(t, s, name(2), nil)
	if got := read(t, s, name(2), 0, 0); len(got) != 0 {
		t.Errorf("the empty object has %q", got)
	}
}

func replacing(t *testing.T, s objects.Store) {
	put(t, s, name(1), []byte("the first and longer one"))
	path := local(t, []byte("second"))
	must(t, s.Put(t.Context(), name(1), path))
	must(t, s.Put(t.Context(), name(1), path))
	if got := read(t, s, name(1), 0, 6); string(got) != "second" {
		t.Errorf("content = %q, want second", got)
	}
	wantOpenError(t, s, name(1), 0, 7, objects.ErrDamaged)
}

func deleting(t *testing.T, s objects.Store) {
	otherTenant := "8" + name(1)[1:]
	must(t, s.Delete(t.Context(), name(1)))
	put(t, s, name(1), []byte("a"))
	put(t, s, otherTenant, []byte("b"))
	must(t, s.Delete(t.Context(), name(1)))
	must(t, s.Delete(t.Context(), name(1)))
	wantOpenError(t, s, name(1), 0, 1, objects.ErrNotFound)
	wantOpenError(t, s, name(1), 0, 0, objects.ErrNotFound)
	if got, want := list(t, s), map[string]int64{otherTenant: 1}; !maps.Equal(got, want) {
		t.Errorf("objects = %v, want %v", got, want)
	}
}

func short(t *testing.T, s objects.Store) {
	put(t, s, name(1), noise(100))
	put(t, s, name(2), nil)
	for _, r := range [][2]int64{{0, 101}, {99, 2}, {100, 1}, {500, 10}, {101, 0}} {
		wantOpenError(t, s, name(1), r[0], r[1], objects.ErrDamaged)
	}
	wantOpenError(t, s, name(2), 0, 1, objects.ErrDamaged)
}

func names(t *testing.T, s objects.Store) {
	digits := name(1)[2:]
	path := local(t, []byte("a"))
	for _, bad := range []string{"", "7", "7/", digits, "/" + digits, "../" + digits, "7/../" + digits[3:], "07/" + digits, "-7/" + digits,
		"a/" + digits, "7/" + digits[1:], name(1) + "0", name(1) + "\n", name(1) + ".new", "7/" + strings.ToUpper(digits), "7/7/" + digits} {
		wantOpenError(t, s, bad, 0, 1, objects.ErrName)
		if put, del := s.Put(t.Context(), bad, path), s.Delete(t.Context(), bad); put != objects.ErrName || del != objects.ErrName {
			t.Errorf("%q: Put = %v, Delete = %v, want ErrName", bad, put, del)
		}
	}
	put(t, s, "0/"+digits, nil)
}

func notFiles(t *testing.T, s objects.Store) {
	link := filepath.Join(t.TempDir(), "link")
	huge := local(t, nil)
	must(t, os.Symlink(local(t, nil), link))
	must(t, os.Truncate(huge, objects.MaxBytes+1))
	for _, path := range []string{t.TempDir(), link, link + "-missing", huge} {
		if err := s.Put(t.Context(), name(1), path); err == nil {
			t.Errorf("%s was put", path)
		}
	}
	wantOpenError(t, s, name(1), 0, 0, objects.ErrNotFound)
}

func listing(t *testing.T, s objects.Store) {
	want := map[string]int64{}
	if got := list(t, s); len(got) != 0 {
		t.Errorf("a new store has %v", got)
	}
	// The objects share a folder, and exceed one page of an S3 listing.
	path := local(t, []byte("abc"))
	longAgo := time.Now().Add(-24 * time.Hour)
	must(t, os.Chtimes(path, longAgo, longAgo))
	objects.OnSync(t, func(string) error { return nil })
	for n := range 1005 {
		name := fmt.Sprintf("%d/%032x", n%2, n)
		must(t, s.Put(t.Context(), name, path))
		want[name] = 3
	}
	if got := list(t, s); !maps.Equal(got, want) {
		t.Errorf("%d objects are listed, want the %d that were put", len(got), len(want))
	}
	calls := 0
	must(t, s.List(t.Context(), func(string, int64, time.Time) bool {
		calls++
		return calls < 3
	}))
	if calls != 3 {
		t.Errorf("yield was called %d times, want 3", calls)
	}
	must(t, s.List(t.Context(), func(name string, _ int64, _ time.Time) bool { return s.Delete(t.Context(), name) == nil }))
	if got := list(t, s); len(got) != 0 {
		t.Errorf("%d objects are left after each was deleted as it was listed", len(got))
	}
}

func deletingTenants(t *testing.T, s objects.Store) {
	for _, name := range []string{name(1), name(2), "7" + name(1)} {
		put(t, s, name, []byte("a"))
	}
	for range 2 {
		must(t, s.DeleteTenants(t.Context(), func(tenant string) bool { return tenant == "7" }))
		if got, want := list(t, s), map[string]int64{"7" + name(1): 1}; !maps.Equal(got, want) {
			t.Errorf("objects = %v, want %v", got, want)
		}
	}
	must(t, s.Delete(t.Context(), name(1)))
}

func cancelling(t *testing.T, s objects.Store) {
	put(t, s, name(1), []byte("a"))
	ctx, cancel := context.WithCancel(t.Context())
	r, err := s.Open(ctx, name(1), 0, 1)
	must(t, err)
	defer r.Close()
	cancel()
	_, readErr := io.ReadAll(r)
	_, openErr := s.Open(ctx, name(1), 0, 1)
	for call, err := range map[string]error{
		"Read": readErr, "Open": openErr, "Put": s.Put(ctx, name(2), local(t, nil)), "Delete": s.Delete(ctx, name(1)),
		"List": s.List(ctx, func(string, int64, time.Time) bool { return true }),
	} {
		if !errors.Is(err, context.Canceled) {
			t.Errorf("%s = %v, want context.Canceled", call, err)
		}
	}
}

func racing(t *testing.T, s objects.Store) {
	const size = 100_000
	var all sync.WaitGroup
	for n := range 16 {
		path := local(t, bytes.Repeat([]byte{byte(n)}, size))
		all.Go(func() {
			if err := s.Put(t.Context(), name(1), path); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if got := read(t, s, name(1), 0, size); bytes.Count(got, got[:1]) != size {
		t.Error("the object is a mixture")
	}
}

func large(t *testing.T, s objects.Store) {
	const size, most = 48 << 20, 1 << 20
	path := local(t, nil)
	must(t, os.Truncate(path, size))
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	must(t, s.Put(t.Context(), name(1), path))
	r, err := s.Open(t.Context(), name(1), 0, size)
	must(t, err)
	n, err := io.Copy(io.Discard, r)
	must(t, errors.Join(err, r.Close()))
	runtime.ReadMemStats(&after)
	if used := after.TotalAlloc - before.TotalAlloc; n != size || used > most {
		t.Errorf("%d bytes came back with %d allocated, want %d with at most %d", n, used, size, most)
	}
}

package patches

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"kith.example/test/mutant"
)

const repository = "../../.."

func TestPatches_AreNotStale(t *testing.T) {
	if _, err := Apply(os.DirFS(repository)); err != nil {
		t.Error(err)
	}
}

// A mutant would never be active if its patch were in another folder, or checked another name.
func TestPatches_AreAllTested(t *testing.T) {
	claims, err := os.ReadFile(path.Join(repository, "internal/claims/claims.toml"))
	if err != nil {
		t.Fatal(err)
	}
	names, err := fs.Glob(files, "*/*.patch")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		text, err := files.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		folder := path.Dir(name)
		id := strconv.Quote(strings.TrimSuffix(path.Base(name), ".patch"))
		switch {
		case folder != "crash" && folder != "raft" && folder != "claims" && folder != "support":
			t.Errorf("%s: no test reads this folder", name)
		case folder != "support" && !strings.Contains(string(text), id):
			t.Errorf("%s does not check for the mutant %s", name, id)
		case folder == "claims" && !strings.Contains(string(claims), id):
			t.Errorf("%s: no claim has the fault %s", name, id)
		}
	}
}

var sources = fstest.MapFS{
	"p/a.go":      {Data: []byte("package p\n\nvar a = 1\nvar twice = 2\n")},
	"p/a_test.go": {Data: []byte("package p\n\nvar a = 1\n")},
	"p/q/b.go":    {Data: []byte("package q\n\nvar b = 1\nvar twice = 2\n")},
}

func TestApply_CombinesPatches(t *testing.T) {
	got, err := apply(sources, fstest.MapFS{
		"crash/1.patch": {Data: []byte("First.\n\n@@ p\n var a = 1\n+var c mutant.ID\n\n@@ p\n-var b = 1\n+var b = 3\n")},
		"crash/2.patch": {Data: []byte("Second.\n\n@@ p\n+var d mutant.ID\n var a = 1\n\n@@ p/new.go\n+package p\n+\n+var e int")},
	})
	imported := strconv.Quote(reflect.TypeFor[mutant.ID]().PkgPath())
	want := map[string]string{
		"p/a.go":   "package p; import " + imported + "\n\nvar d mutant.ID\nvar a = 1\nvar c mutant.ID\nvar twice = 2\n",
		"p/q/b.go": "package q\n\nvar b = 3\nvar twice = 2\n",
		"p/new.go": "package p\n\nvar e int\n",
	}
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("apply = %q, %v, want %q", got, err, want)
	}
}

func TestApply_NamesBadPatch(t *testing.T) {
	for patch, want := range map[string]string{
		"@@ p\n-var a = 2\n":       "stale: p has these lines 0 times",
		"@@ p\n-a = 1\n":           "stale: p has these lines 0 times",
		"@@ p\n-var twice = 2\n":   "stale: p has these lines 2 times",
		"@@ p\n+var c int\n":       "want once",
		"@@ moved\n-var a = 1\n":   "stale",
		"@@ p/a.go\n+package p\n":  "must be a new file",
		"@@ p\nvar a = 1\n":        "must start with",
		"Only a description.\n-\n": "no line starts with @@",
	} {
		_, err := apply(sources, fstest.MapFS{"crash/bad.patch": {Data: []byte(patch)}})
		if err == nil || !strings.Contains(err.Error(), "crash/bad.patch") || !strings.Contains(err.Error(), want) {
			t.Errorf("apply(%q) = %v, want the name of the patch and %q", patch, err, want)
		}
	}
}

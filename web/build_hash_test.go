package web

import (
	"encoding/json"
	"io/fs"
	"regexp"
	"slices"
	"testing"
)

// servedAssets returns the sorted URL paths of the assets. Like the server, it finds them by walking Files.
func servedAssets(t *testing.T) []string {
	t.Helper()
	var paths []string
	files := Files()
	err := fs.WalkDir(files, "assets", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		paths = append(paths, "/"+name)
		_, err = fs.ReadFile(files, name)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(paths)
	return paths
}

// Browsers cache assets forever, so a path without a hash would mix the files of two builds.
func TestFiles_EveryAssetPathHasAHash(t *testing.T) {
	hashed := regexp.MustCompile(`^/assets/([0-9a-f]{12}/[^/]+|[^/]+-[\w-]{8}\.\w+)$`)
	for _, path := range servedAssets(t) {
		if !hashed.MatchString(path) {
			t.Errorf("%s has no hash", path)
		}
	}
}

func TestFiles_ManifestListsTheServedAssets(t *testing.T) {
	data, err := fs.ReadFile(Files(), "files.json")
	if err != nil {
		t.Fatal(err)
	}
	var manifest struct{ Assets []string }
	if err := json.Unmarshal(data, &manifest); err != nil {
		t.Fatal(err)
	}
	slices.Sort(manifest.Assets)
	if want := servedAssets(t); !slices.Equal(manifest.Assets, want) {
		t.Errorf("files.json lists %v, want %v", manifest.Assets, want)
	}
}

func TestFiles_PageLinksToServedAssets(t *testing.T) {
	page, err := fs.ReadFile(Files(), "index.html")
	if err != nil {
		t.Fatal(err)
	}
	links := regexp.MustCompile(`[^"]*assets/[^"]*`).FindAllString(string(page), -1)
	if len(links) == 0 {
		t.Fatal("index.html links to no asset")
	}
	served := servedAssets(t)
	for _, link := range links {
		if !slices.Contains(served, link) {
			t.Errorf("index.html links to %s, which is not served", link)
		}
	}
}

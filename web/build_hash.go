package web

import (
	"encoding/json"
	"io/fs"
	"strings"
)

// buildDir holds the files that have no hash in their names. See file-names.ts.
const buildDir = "assets/build"

// hashedFS renames buildDir to assets/HASH, so that a path never has different contents in two builds.
// It supports fs.WalkDir and fs.ReadFile.
type hashedFS struct {
	files fs.FS
	hash  string
}

// withBuildHash returns a hashedFS with the hash that the build wrote to files.json.
func withBuildHash(files fs.FS) (fs.FS, error) {
	data, err := fs.ReadFile(files, "files.json")
	if err != nil {
		return nil, err
	}
	var manifest struct{ Build string }
	if err := json.Unmarshal(data, &manifest); err != nil {
		return nil, err
	}
	return hashedFS{files: files, hash: manifest.Build}, nil
}

// Open implements fs.FS.
func (h hashedFS) Open(name string) (fs.File, error) {
	return h.files.Open(h.storedName(name))
}

// ReadDir implements fs.ReadDirFS.
func (h hashedFS) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(h.files, h.storedName(name))
	for i, entry := range entries {
		if name+"/"+entry.Name() == buildDir {
			entries[i] = renamedEntry{DirEntry: entry, name: h.hash}
		}
	}
	return entries, err
}

func (h hashedFS) storedName(name string) string {
	dir := "assets/" + h.hash
	if name == dir || strings.HasPrefix(name, dir+"/") {
		return buildDir + name[len(dir):]
	}
	return name
}

type renamedEntry struct {
	fs.DirEntry
	name string
}

func (e renamedEntry) Name() string { return e.name }

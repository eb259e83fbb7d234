package main

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

const generatedSuffix = ".pb.go"

// drift is the difference between the existing generated files and the expected ones.
// Paths are relative to the repository's root and sorted.
type drift struct {
	missing     []string
	stale       []string
	superfluous []string // their .proto file no longer exists
}

// compare returns the differences between the generated files on disk and fresh.
func compare(root string, fresh map[string][]byte) (drift, error) {
	var d drift
	for _, name := range slices.Sorted(maps.Keys(fresh)) {
		present, err := os.ReadFile(filepath.Join(root, name))
		switch {
		case errors.Is(err, fs.ErrNotExist):
			d.missing = append(d.missing, name)
		case err != nil:
			return drift{}, err
		case !bytes.Equal(present, fresh[name]):
			d.stale = append(d.stale, name)
		}
	}
	present, err := find(root, "")
	for _, name := range present {
		generated := strings.HasSuffix(name, generatedSuffix) || strings.HasSuffix(name, factsSuffix) || isPublicProto(name) ||
			isCopy(root, name)
		if _, ok := fresh[name]; generated && !ok {
			d.superfluous = append(d.superfluous, name)
		}
	}
	return d, err
}

// err returns an error that lists the files that are out of date, or nil.
func (d drift) err() error {
	var lines []string
	for _, g := range []struct {
		what  string
		names []string
	}{{"missing", d.missing}, {"stale", d.stale}, {"superfluous", d.superfluous}} {
		for _, name := range g.names {
			lines = append(lines, fmt.Sprintf("  %s is %s", name, g.what))
		}
	}
	if lines == nil {
		return nil
	}
	return fmt.Errorf("the generated code is out of date; run make generate\n%s", strings.Join(lines, "\n"))
}

// repair writes missing and stale files and deletes superfluous ones. It does not touch files
// that are up to date.
func (d drift) repair(root string, fresh map[string][]byte) error {
	for _, name := range slices.Concat(d.missing, d.stale) {
		if err := replace(filepath.Join(root, name), fresh[name]); err != nil {
			return err
		}
	}
	for _, name := range d.superfluous {
		if err := os.Remove(filepath.Join(root, name)); err != nil {
			return err
		}
	}
	return nil
}

// replace writes a file atomically, so that a concurrent build never reads a partial file.
func replace(path string, content []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	half := path + ".tmp"
	if err := os.WriteFile(half, content, 0o644); err != nil {
		return err
	}
	return os.Rename(half, path)
}

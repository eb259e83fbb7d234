package server_test

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	feature "kith.example/actors/feature/messaging/files"
	"kith.example/internal/datadir"
	"kith.example/internal/filestore"
	"kith.example/internal/server/servertest"
	"kith.example/storage/objects"
)

// knownObjects maps names to feature.Object. It keeps the keys of deleted rows and stopped servers.
var knownObjects sync.Map

// learnObjectKeys adds the objects of the test's running servers to knownObjects.
func learnObjectKeys(t testing.TB) {
	t.Helper()
	for _, s := range servertest.Running(t) {
		rows := s.DB.Snapshot()
		must(t, errors.Join(feature.Objects(s.Host.Registry, rows, func(o feature.Object) error {
			// Drop the function fields, which would keep the server in memory.
			o = feature.Object{Name: o.Name, Bytes: o.Bytes, Key: o.Key}
			if len(o.Key) > 0 && o.Bytes > 0 {
				knownObjects.Store(o.Name, o)
			} else if len(o.Key) > 0 {
				knownObjects.LoadOrStore(o.Name, o) // This node may be lagging.
			}
			return nil
		}), rows.Close()))
	}
}

// readStoredFile returns the plaintext of an object or an unfinished upload. If the key is unknown or the object
// is damaged, it returns the file as it is.
func readStoredFile(t testing.TB, path string) ([]byte, error) {
	t.Helper()
	learnObjectKeys(t)
	name, object, isUpload := strings.Cut(filepath.Base(path), "-")
	if isUpload {
		name = object
	}
	stored, err := os.ReadFile(path)
	known, ok := knownObjects.Load(name)
	if err != nil || !ok {
		return stored, err
	}
	o := filestore.StoredObject(known.(feature.Object))
	size := int64(len(stored))
	if isUpload {
		path = filepath.Join(t.TempDir(), name) // OpenDraft truncates.
		must(t, os.WriteFile(path, stored, 0o600))
		draft, err := objects.OpenDraft(path, o.Key, size)
		must(t, err)
		defer draft.Close()
		return io.ReadAll(io.NewSectionReader(draft, 0, size))
	}
	if plaintext, err := io.ReadAll(o.Decrypt(bytes.NewReader(stored))); err == nil && size == o.StoredBytes() {
		return plaintext, nil
	}
	return stored, nil
}

// objectFiles returns the paths of the objects in a folder for files, by their content. See readStoredFile.
func objectFiles(t testing.TB, dir string) map[string]string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, datadir.Objects, "*", "*", "*"))
	must(t, err)
	all := map[string]string{}
	for _, path := range paths {
		if content, err := readStoredFile(t, path); err == nil { // The object may just have been deleted.
			all[string(content)] = path
		}
	}
	return all
}

// storedBytes returns the total size of the encrypted objects with the given contents.
func storedBytes(contents ...string) (n int64) {
	for _, content := range contents {
		n += objects.Object{Bytes: int64(len(content)), Key: objects.NewKey()}.StoredBytes()
	}
	return n
}

// flipMiddleBit corrupts a file. A second call repairs it.
func flipMiddleBit(t testing.TB, path string) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	must(t, err)
	content, err := io.ReadAll(f)
	must(t, err)
	_, err = f.WriteAt([]byte{content[len(content)/2] ^ 1}, int64(len(content)/2))
	must(t, errors.Join(err, f.Close()))
}

func appendToFile(t testing.TB, path string, more []byte) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	must(t, err)
	_, err = f.Write(more)
	must(t, errors.Join(err, f.Close()))
}

// wantAbortedDownload expects a download to fail before its end.
func (p httpClient) wantAbortedDownload(path string, fields ...string) {
	p.t.Helper()
	if resp, err := p.tryOpen("GET", path, nil, fields...); err == nil {
		if _, err := io.ReadAll(resp.Body); errors.Join(err, resp.Body.Close()) == nil {
			p.t.Errorf("GET %v of a corrupt file = %d, want an aborted response", fields, resp.StatusCode)
		}
	}
}

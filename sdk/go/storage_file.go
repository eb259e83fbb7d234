package kith

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"runtime/debug"
	"strings"
	"sync"
	"syscall"
	"time"

	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
)

// fileLockTimeout limits the wait for another process to close the file.
const fileLockTimeout = time.Second

// The cache has its own bucket, so that damage to its many pages does not affect the outbox.
const (
	dataBucket  = "data"
	cacheBucket = "cache"
)

// FileStorage is a durable [Storage] in a bbolt file. The file is not encrypted, and only its owner can read it.
type FileStorage struct {
	path       string
	corruption error

	mu sync.Mutex // guards db
	db *bbolt.DB
}

// OpenFileStorage opens or creates a storage file. It fails if the file is already open.
//
// A corrupt file is renamed to path+".corrupt", and its readable outbox items are copied to a new file.
func OpenFileStorage(path string) (*FileStorage, error) {
	s := &FileStorage{path: path}
	readable := map[string][]byte{}
	err := recoverFault(func() error { return scanFile(path, readable) })
	if err == nil {
		err = recoverFault(s.open)
	}
	if errors.Is(err, bolterrors.ErrTimeout) {
		return nil, newError(CodeStorage, "%s is in use by another client", path)
	}
	if _, isSystemError := errors.AsType[syscall.Errno](err); err != nil && !isSystemError {
		s.corruption = fmt.Errorf("the storage was corrupt, so unsent messages may be lost: %w", err)
		maps.DeleteFunc(readable, func(key string, _ []byte) bool { return strings.HasPrefix(key, cachePrefix) })
		err = s.rewrite(readable, func() error { return os.Rename(path, path+".corrupt") })
	}
	if err != nil {
		return nil, storageError(err)
	}
	return s, nil
}

// Corruption returns the damage that [OpenFileStorage] repaired, or nil. [Open] passes it to Options.OnError.
func (s *FileStorage) Corruption() error { return s.corruption }

// Read implements [Storage].
func (s *FileStorage) Read(prefix string) (map[string][]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	found := map[string][]byte{}
	return found, recoverFault(func() error { return readEntries(s.db, prefix, found) })
}

// Write implements [Storage].
func (s *FileStorage) Write(changes map[string][]byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return recoverFault(func() error { return writeEntries(s.db, changes) })
}

// Purge rewrites the file without its free pages, which still contain deleted values, and removes any corrupt copy.
// [Client.SignOut] calls it.
func (s *FileStorage) Purge() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	entries := map[string][]byte{}
	if err := recoverFault(func() error { return readEntries(s.db, "", entries) }); err != nil {
		return err
	}
	return errors.Join(removeFile(s.path+".corrupt"), s.rewrite(entries, s.db.Close))
}

// Close closes the file. Close the client first.
func (s *FileStorage) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.db.Close()
}

func (s *FileStorage) open() error {
	db, err := bbolt.Open(s.path, 0o600, &bbolt.Options{Timeout: fileLockTimeout})
	if err == nil {
		s.db = db
	}
	return err
}

// rewrite replaces the file with one that has only entries. It calls releaseOld once the new file is complete.
func (s *FileStorage) rewrite(entries map[string][]byte, releaseOld func() error) error {
	next := &FileStorage{path: s.path + ".new"}
	if err := errors.Join(removeFile(next.path), next.open()); err != nil {
		return err
	}
	if err := errors.Join(next.Write(entries), next.Close()); err != nil {
		return err
	}
	if err := releaseOld(); err != nil {
		return err
	}
	if err := os.Rename(next.path, s.path); err != nil {
		return err
	}
	return s.open()
}

func removeFile(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// scanFile reads a file's entries up to the first damaged page. Read-only mode works even with a damaged free list.
func scanFile(path string, found map[string][]byte) (err error) {
	if info, err := os.Stat(path); err != nil || info.Size() == 0 {
		return nil // Opening it for writing creates it, or reports the error.
	}
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{Timeout: fileLockTimeout, ReadOnly: true})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	return readEntries(db, "", found)
}

func readEntries(db *bbolt.DB, prefix string, found map[string][]byte) error {
	return db.View(func(tx *bbolt.Tx) error {
		for _, name := range []string{dataBucket, cacheBucket} {
			bucket := tx.Bucket([]byte(name))
			if bucket == nil {
				continue
			}
			cursor := bucket.Cursor()
			for key, value := cursor.Seek([]byte(prefix)); key != nil && bytes.HasPrefix(key, []byte(prefix)); key, value = cursor.Next() {
				if int64(len(key))+int64(len(value)) > tx.Size() {
					return errors.New("an entry is larger than the file")
				}
				found[string(key)] = bytes.Clone(value)
			}
		}
		return nil
	})
}

func writeEntries(db *bbolt.DB, changes map[string][]byte) error {
	return db.Update(func(tx *bbolt.Tx) error {
		for key, value := range changes {
			name := dataBucket
			if strings.HasPrefix(key, cachePrefix) {
				name = cacheBucket
			}
			bucket, err := tx.CreateBucketIfNotExists([]byte(name))
			if err == nil && value == nil {
				err = bucket.Delete([]byte(key))
			} else if err == nil {
				err = bucket.Put([]byte(key), value)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// recoverFault converts a panic or memory fault to an error. bbolt reports damaged pages in both ways.
func recoverFault(f func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("damaged page: %v", r)
		}
	}()
	return f()
}

package kith

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"syscall"

	bolterrors "go.etcd.io/bbolt/errors"

	"kith.example/sdk/go/e2ee/enginepb"
)

// The contents of a user's folder in EncryptionOptions.Directory.
const (
	engineRowsFile    = "store.db"
	engineFilesFolder = "files"
)

const (
	reasonStoreInUse   = "store_in_use"
	reasonStoreCorrupt = "store_corrupt"
)

// folderNameBytes is how much of the owner's hash names their folder.
const folderNameBytes = 16

// An engineStore holds one user's keys, encrypted history and files. It is not a cache, so it is never repaired.
type engineStore struct {
	rows  *FileStorage
	files string
}

func engineFolder(directory string, owner identity) string {
	hash := sha256.Sum256([]byte(owner.Tenant + "\x00" + owner.User))
	return filepath.Join(directory, hex.EncodeToString(hash[:folderNameBytes]))
}

// userMarker returns the name of an empty file in each of a user's folders. It finds them while the tenant is unknown.
func userMarker(user string) string {
	hash := sha256.Sum256([]byte(user))
	return "user-" + hex.EncodeToString(hash[:folderNameBytes])
}

// openUserStore is like openEngineStore, and marks the folder as the owner's.
func openUserStore(directory string, owner identity) (*engineStore, error) {
	folder := engineFolder(directory, owner)
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return nil, storageError(err)
	}
	if err := os.WriteFile(filepath.Join(folder, userMarker(owner.User)), nil, 0o600); err != nil {
		return nil, storageError(err)
	}
	return openEngineStore(folder)
}

// eraseUserStores deletes a user's stores of any tenant. It fails if one is in use.
func eraseUserStores(directory, user string) error {
	markers, _ := fs.Glob(os.DirFS(directory), "*/"+userMarker(user)) // The pattern is valid.
	for _, marker := range markers {
		folder := filepath.Join(directory, path.Dir(marker))
		if s, err := openEngineStore(folder); err == nil {
			s.close()
		} else if hasReason(err, reasonStoreInUse) {
			return err
		}
		if err := os.RemoveAll(folder); err != nil {
			return storageError(err)
		}
	}
	return nil
}

func openEngineStore(folder string) (*engineStore, error) {
	s := &engineStore{
		rows:  &FileStorage{path: filepath.Join(folder, engineRowsFile)},
		files: filepath.Join(folder, engineFilesFolder),
	}
	if err := os.MkdirAll(s.files, 0o700); err != nil {
		return nil, storageError(err)
	}
	if err := recoverFault(s.rows.open); err != nil {
		return nil, rowsError(err)
	}
	return s, nil
}

// rowsError classifies an error of the database.
func rowsError(err error) error {
	if err == nil {
		return nil
	}
	e := newError(CodeStorage, "the encryption store: %w", err)
	if errors.Is(err, bolterrors.ErrTimeout) {
		e.Reason = reasonStoreInUse
		e.Message = "the encryption store is in use by another client"
	} else if _, isSystemError := errors.AsType[syscall.Errno](err); !isSystemError {
		e.Reason = reasonStoreCorrupt
	}
	return e
}

func (s *engineStore) close() {
	_ = s.rows.Close() // Every write is durable already.
}

func (s *engineStore) read(prefix string) (rows []*enginepb.Row, err error) {
	found, err := s.rows.Read(prefix)
	if err != nil {
		return nil, rowsError(err)
	}
	for key, value := range found {
		rows = append(rows, &enginepb.Row{Key: key, Value: value})
	}
	return rows, nil
}

func (s *engineStore) write(rows []*enginepb.Row) error {
	changes := make(map[string][]byte, len(rows))
	for _, row := range rows {
		changes[row.Key] = row.Value
		if len(row.Value) == 0 {
			changes[row.Key] = nil
		}
	}
	return storageError(s.rows.Write(changes))
}

func (s *engineStore) path(name string) string { return filepath.Join(s.files, filepath.Base(name)) }

// operate runs a file operation, and puts its result into answer.
func (s *engineStore) operate(op *enginepb.FileOperation, answer *enginepb.Answer) (err error) {
	path := s.path(op.Name)
	switch op.Type {
	case enginepb.FileOperation_SIZE:
		answer.Size, err = fileSize(path)
	case enginepb.FileOperation_READ:
		answer.Data, err = readRange(path, op.Offset, op.Size)
	case enginepb.FileOperation_READ_SOURCE:
		if answer.Data, err = readRange(op.Name, op.Offset, op.Size); err != nil {
			return newError(CodeInvalid, "%w", err) // The app has removed its file, so a retry cannot help.
		}
	case enginepb.FileOperation_APPEND:
		err = appendTo(path, func(file io.Writer) error {
			_, err := file.Write(op.Data)
			return err
		})
	case enginepb.FileOperation_DELETE:
		err = removeFile(path)
	default:
		return newError(CodeUnsupported, "unknown file operation %v", op.Type)
	}
	return storageError(err)
}

// fileSize returns 0 if the file does not exist.
func fileSize(path string) (uint64, error) {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	return uint64(info.Size()), nil
}

// readRange returns fewer than size bytes only at the end of the file.
func readRange(path string, offset uint64, size uint32) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	data := make([]byte, size)
	n, err := file.ReadAt(data, int64(offset))
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return data[:n], errors.Join(err, file.Close())
}

// appendTo creates a file if necessary, and makes what write adds to it durable.
func appendTo(path string, write func(io.Writer) error) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return storageError(err)
	}
	err = write(file)
	return errors.Join(err, storageError(errors.Join(file.Sync(), file.Close())))
}

package files

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"strings"

	"kith.example/storage/keyfile"
	"kith.example/storage/objects"
)

// Peers gives access to the files on the other nodes of a cluster.
type Peers interface {
	// Clustered reports whether this server is part of a cluster.
	Clustered() bool
	// Upload fetches the first fileBytes of an unfinished upload's file from a node that has length committed bytes.
	Upload(ctx context.Context, name string, length uint64, fileBytes int64) (io.ReadCloser, error)
	// Repair starts replacing lost objects with copies from other nodes. It does not block.
	Repair()
	// DeleteCopies calls DeleteCopy on the other nodes.
	DeleteCopies(ctx context.Context, name string)
}

// confirmedSuffix names a sidecar file that stores how many bytes of this node's copy of an upload are
// committed. The copy's size is not enough: it may end with a rejected or interrupted chunk that the
// client then resent to another node. Truncating such a chunk would not be crash-safe.
const confirmedSuffix = ".vouched"

func (s *Service) clustered() bool { return s.Peers != nil && s.Peers.Clustered() }

// has reports whether this node has the first length committed bytes of an upload, which take fileBytes.
func (s *Service) has(name string, length uint64, fileBytes int64) bool {
	if info, err := os.Stat(s.uploadPath(name)); err != nil || info.Size() < fileBytes {
		return false
	}
	return !s.clustered() || s.confirmedBytes(name) >= length
}

func (s *Service) confirmedBytes(name string) uint64 {
	if text, err := os.ReadFile(s.uploadPath(name) + confirmedSuffix); err == nil && len(text) == 8 {
		return binary.BigEndian.Uint64(text)
	}
	return 0
}

// confirm writes the committed length to the sidecar file. Call it after the row is updated, and before
// overwriting any committed bytes. A standalone server also writes the file, in case it later forms a
// cluster, but skips the fsync.
func (u *upload) confirm(length uint64) error {
	if u.confirmedBytes(u.name) == length {
		return nil
	}
	f, err := os.OpenFile(u.uploadPath(u.name)+confirmedSuffix, os.O_CREATE|os.O_WRONLY, 0o600) // No O_TRUNC: a peer's request may be reading it.
	if err != nil {
		return err
	}
	if _, err = f.Write(binary.BigEndian.AppendUint64(nil, length)); err == nil && u.clustered() {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// requireOwnership returns errTakenOver if the upload has advanced on another node. The upload lock cannot
// prevent that, because it is local to this node. Two different chunks for one offset that reach two nodes within
// one commit can still be mixed, which corrupts only the uploader's own file.
func (u *upload) requireOwnership() error {
	if !u.clustered() {
		return nil
	}
	found, err := u.record.read()
	if err == nil && found.File.Received != u.durable {
		return errTakenOver
	}
	return err
}

func validName(name string) bool {
	file := strings.Replace(name, "/", "-", 1)
	return uploadFile.FindString(file) == file
}

// OpenUpload opens an unfinished upload for a peer. It returns objects.ErrNotFound if this node has fewer
// than length committed bytes. The file is not decrypted.
func (s *Service) OpenUpload(name string, length uint64, fileBytes int64) (*os.File, error) {
	if !validName(name) {
		return nil, objects.ErrName
	}
	if !s.has(name, length, fileBytes) {
		return nil, objects.ErrNotFound
	}
	return os.Open(s.uploadPath(name))
}

// DeleteCopy deletes this node's copy of an object that the leader has deleted, along with any upload
// files.
func (s *Service) DeleteCopy(name string) error {
	if !validName(name) {
		return objects.ErrName
	}
	return errors.Join(s.deleteUpload(name), s.delete(name))
}

// adopt copies the committed bytes of an upload from another node, so that it can resume here.
func (u *upload) adopt() (err error) {
	if u.Peers == nil {
		return objects.ErrNotFound
	}
	body, err := u.Peers.Upload(u.preempted, u.name, u.durable, u.fileBytes())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, body.Close()) }()
	if err := u.requireDiskSpace(u.durable); err != nil {
		return err
	}
	if err := u.confirm(0); err != nil {
		return err
	}
	f, err := os.OpenFile(u.uploadPath(u.name), os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = io.CopyN(f, body, u.fileBytes())
	if err := errors.Join(err, f.Sync(), f.Close(), keyfile.SyncFolder(u.Dir)); err != nil {
		return err
	}
	return u.confirm(u.durable)
}

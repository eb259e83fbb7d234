package files

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"strings"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/storage/keyfile"
	"kith/storage/objects"
)

// Peers are the other nodes of a cluster. A single server has none that have anything.
type Peers interface {
	// Clustered reports whether there can be any.
	Clustered() bool
	// Upload returns the first bytes of an unfinished upload, from a node that has so many.
	Upload(ctx context.Context, name string, length int64) (io.ReadCloser, error)
	// Repair has lost objects replaced by theirs, soon. It does not block.
	Repair()
	// DeleteCopies has them call DeleteCopy.
	DeleteCopies(ctx context.Context, name string)
}

// confirmedSuffix ends the name of a file beside an upload, which says how many of its bytes this node has seen counted in the row.
// The size of the upload does not say that: it may end with a chunk that was refused or broke off here, while the row counts
// the one that the client has then sent to another node. To cut such a chunk off would not survive a crash.
const confirmedSuffix = ".vouched"

func (s *Service) clustered() bool { return s.Peers != nil && s.Peers.Clustered() }

// has reports whether this node has the first bytes of an upload, of which its row counts at least so many.
func (s *Service) has(name string, length uint64) bool {
	if info, err := os.Stat(s.uploadPath(name)); err != nil || uint64(info.Size()) < length {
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

// confirm notes how many bytes count. It is called after the row has counted them, and before any of them are replaced. A single
// server notes it too, because it may found a cluster, but does not wait for the disk.
func (u *upload) confirm(length uint64) error {
	if u.confirmedBytes(u.name) == length {
		return nil
	}
	f, err := os.OpenFile(u.uploadPath(u.name)+confirmedSuffix, os.O_CREATE|os.O_WRONLY, 0o600) // Not emptied: another node may be asking.
	if err != nil {
		return err
	}
	if _, err = f.Write(binary.BigEndian.AppendUint64(nil, length)); err == nil && u.clustered() {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// requireOwnership refuses a request whose upload has gone on at another node meanwhile. Only this node knows of its lock.
func (u *upload) requireOwnership() error {
	if !u.clustered() {
		return nil
	}
	found, err := call[*pb.UploadResponse](u.Service, u.who, &pb.UploadRequest{Ref: u.ref})
	if err == nil && found.File.Received != u.durable {
		return errTakenOver
	}
	return err
}

var errTakenOver = entity.Errorf(entity.Conflict, "another request has taken over this upload")

func validName(name string) bool {
	file := strings.Replace(name, "/", "-", 1)
	return uploadFile.FindString(file) == file
}

// OpenUpload opens an unfinished upload for another node, if this one has so many bytes of it that count.
func (s *Service) OpenUpload(name string, length uint64) (*os.File, error) {
	if !validName(name) {
		return nil, objects.ErrName
	}
	if !s.has(name, length) {
		return nil, objects.ErrNotFound
	}
	return os.Open(s.uploadPath(name))
}

// DeleteCopy deletes what this node has of an object that the leader has deleted.
func (s *Service) DeleteCopy(name string) error {
	if !validName(name) {
		return objects.ErrName
	}
	return errors.Join(s.deleteUpload(name), s.delete(name))
}

// adopt fetches the durable bytes of an upload that has come so far on another node.
func (u *upload) adopt() (err error) {
	if u.Peers == nil {
		return objects.ErrNotFound
	}
	body, err := u.Peers.Upload(u.preempted, u.name, int64(u.durable))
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
	_, err = io.CopyN(f, body, int64(u.durable))
	if err := errors.Join(err, f.Sync(), f.Close(), keyfile.SyncFolder(u.Dir)); err != nil {
		return err
	}
	return u.confirm(u.durable)
}

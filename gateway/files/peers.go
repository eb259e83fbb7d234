package files

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"

	"kith/gateway/keyfile"
	"kith/storage/objects"
)

// Peers are the other nodes of a cluster. A single server has none that have anything.
type Peers interface {
	// Upload returns the first bytes of an unfinished upload, from a node that has so many.
	Upload(ctx context.Context, name string, length int64) (io.ReadCloser, error)
	// DeleteCopies has them call DeleteCopy.
	DeleteCopies(ctx context.Context, name string)
}

func validName(name string) bool {
	file := strings.Replace(name, "/", "-", 1)
	return uploadFile.FindString(file) == file
}

// OpenUpload opens an unfinished upload for another node.
func (d *Depot) OpenUpload(name string) (*os.File, error) {
	if !validName(name) {
		return nil, objects.ErrName
	}
	return os.Open(d.partial(name))
}

// DeleteCopy deletes what this node has of an object that the leader has deleted.
func (d *Depot) DeleteCopy(name string) error {
	if !validName(name) {
		return objects.ErrName
	}
	return errors.Join(d.deleteUpload(name), d.delete(name))
}

// adopt fetches the durable bytes of an upload that has come so far on another node.
func (u *upload) adopt() (err error) {
	if u.Peers == nil {
		return objects.ErrNotFound
	}
	body, err := u.Peers.Upload(u.wanted, u.name, int64(u.durable))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, body.Close()) }()
	if err := u.requireRoom(u.durable); err != nil {
		return err
	}
	f, err := os.OpenFile(u.partial(u.name), os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = io.CopyN(f, body, int64(u.durable))
	return errors.Join(err, f.Sync(), f.Close(), keyfile.SyncFolder(u.Dir))
}

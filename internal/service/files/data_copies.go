package files

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"io"
	"os"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/storage/objects"
)

// StorePart durably stores r as a part of a data copy, and returns the part with its size and hash. A row must
// already refer to the object, so that it is deleted after a crash.
func (s *Service) StorePart(t entity.Tenant, object string, r io.Reader) (part *pb.DataCopyPart, err error) {
	name, hash := Name(t, object), sha256.New()
	f, err := os.OpenFile(s.uploadPath(name), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close(), remove(f.Name())) }()
	part = &pb.DataCopyPart{Object: object}
	for n := int64(checkpointBytes); n == checkpointBytes; part.Bytes += uint64(n) {
		if err := s.requireDiskSpace(checkpointBytes); err != nil {
			return nil, err
		}
		n, err = io.Copy(io.MultiWriter(f, hash), io.LimitReader(r, checkpointBytes))
		if err = errors.Join(err, f.Sync()); err != nil {
			return nil, err
		}
	}
	part.Sha256 = hash.Sum(nil)
	return part, s.recordStoreResult(s.Store.Put(s.group.Context(), name, f.Name()))
}

// SendPart writes a part of a data copy to w, using one of the caller's transfer slots. It returns ErrLost if the
// object is missing or does not match its hash.
func (s *Service) SendPart(w io.Writer, who entity.Caller, part *pb.DataCopyPart) error {
	_, end, err := s.transfers.begin(who)
	if err != nil {
		return err
	}
	defer end()
	name, hash := Name(who.Tenant, part.Object), sha256.New()
	body, err := s.Store.Open(s.group.Context(), name, 0, int64(part.Bytes))
	if errors.Is(err, objects.ErrNotFound) || errors.Is(err, objects.ErrDamaged) {
		return s.recordLoss(name, loss{})
	}
	if err := s.recordStoreResult(err); err != nil {
		return err
	}
	_, err = io.Copy(io.MultiWriter(w, hash), body)
	if err = errors.Join(err, body.Close()); err == nil && !bytes.Equal(hash.Sum(nil), part.Sha256) {
		return s.recordLoss(name, loss{corrupt: true})
	}
	return err
}

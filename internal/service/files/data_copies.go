package files

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"io"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/storage/objects"
)

// StorePart durably stores r as a part of a data copy, and returns the part with its size, hash and key. A row must
// already refer to the object, so that it is deleted after a crash.
func (s *Service) StorePart(t entity.Tenant, object string, r io.Reader) (part *pb.DataCopyPart, err error) {
	name := Name(t, object)
	hash := sha256.New()
	if err := s.requireDiskSpace(checkpointBytes); err != nil {
		return nil, err
	}
	staged := s.uploadPath(name)
	defer func() { err = errors.Join(err, remove(staged)) }()
	part = &pb.DataCopyPart{Object: object, Key: s.newKey()}
	err = s.stage(staged, part.Key, func(w io.Writer) error {
		n, err := io.Copy(io.MultiWriter(w, hash), r)
		part.Bytes = uint64(n)
		part.Sha256 = hash.Sum(nil)
		return err
	})
	if err != nil {
		return nil, err
	}
	return part, s.recordStoreResult(s.Store.Put(s.group.Context(), name, staged))
}

// SendPart writes a part of a data copy to w, using one of the caller's transfer slots. It returns ErrLost if the
// object is missing or does not match its hash.
func (s *Service) SendPart(w io.Writer, who entity.Caller, part *pb.DataCopyPart) error {
	end, err := s.beginTransfer(limiter.PartyOf(who))
	if err != nil {
		return err
	}
	defer end()
	name := Name(who.Tenant, part.Object)
	hash := sha256.New()
	body, err := objects.Object{Name: name, Bytes: int64(part.Bytes), Key: part.Key}.Open(s.group.Context(), s.Store, 0, int64(part.Bytes))
	if errors.Is(err, objects.ErrNotFound) || errors.Is(err, objects.ErrDamaged) {
		return s.recordLoss(name, loss{})
	}
	if err := s.recordStoreResult(err); err != nil {
		return err
	}
	_, err = io.Copy(io.MultiWriter(w, hash), body)
	if err = errors.Join(err, body.Close()); errors.Is(err, objects.ErrCorrupt) || err == nil && !bytes.Equal(hash.Sum(nil), part.Sha256) {
		return s.recordLoss(name, loss{corrupt: true})
	}
	return err
}

package files

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"io"
	"path"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/storage/objects"
)

// objectNameBytes is the length of an object's name, before hex encoding.
const objectNameBytes = 16

// EncryptObject replaces a plaintext object with an encrypted copy, and records the outcome in done. request
// addresses a replacement to the object's row. A damaged object is left as it is.
//
// It can be interrupted at any point: the row refers to the original until the copy is durable.
func (s *Service) EncryptObject(t entity.Tenant, o objects.Object, request func(*pb.ObjectReplacement) proto.Message, done *CheckResult) error {
	random := make([]byte, objectNameBytes)
	_, _ = rand.Read(random) // rand.Read never fails.
	name := hex.EncodeToString(random)
	key := objects.NewKey()
	submit := func(key objects.Key) (accepted bool, err error) {
		req := request(&pb.ObjectReplacement{OldObject: path.Base(o.Name), NewObject: name, Key: key})
		resp, err := call[*pb.ReplaceObjectResponse](s, entity.Caller{Tenant: t}, req)
		return resp.GetAccepted(), err
	}
	if reserved, err := submit(nil); !reserved {
		return err
	}
	if err := s.storeCopy(o, Name(t, name), key); err != nil {
		return s.reportDamage(o, err, &done.Changed)
	}
	replaced, err := submit(key)
	if replaced {
		done.Encrypted++
	}
	return err
}

// storeCopy verifies o, and durably stores its content under a new name and key.
func (s *Service) storeCopy(o objects.Object, name string, key objects.Key) (err error) {
	if err := s.requireDiskSpace(uint64(o.Bytes)); err != nil {
		return err
	}
	stored, err := s.Store.Open(s.group.Context(), o.Name, 0, o.StoredBytes())
	if err != nil {
		return err
	}
	staged := s.uploadPath(name)
	defer func() { err = errors.Join(err, stored.Close(), remove(staged)) }()
	if err := s.stage(staged, key, func(w io.Writer) error { return o.Extract(w, stored) }); err != nil {
		return err
	}
	return s.recordStoreResult(s.Store.Put(s.group.Context(), name, staged))
}

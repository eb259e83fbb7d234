package files

import (
	"cmp"
	"errors"
	"math"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// The functions in this file support backups and integrity checks. They scan the whole store outside of
// Steps.

// An Object is a stored object that the store's rows refer to.
type Object struct {
	Tenant entity.Tenant
	Name   string
	Bytes  uint64 // of the plaintext; zero for an unfinished upload or copy, whose object may not exist
	Key    []byte // empty if the object is not encrypted

	// MatchesHash reports whether hash is the SHA-256 of the plaintext. It is nil if the expected hash is
	// unknown.
	MatchesHash func(hash []byte) (bool, error)
	// Replace returns the request that applies r to the object's row. It is nil for a file that is not in the
	// blob index.
	Replace func(r *pb.ObjectReplacement) proto.Message

	reserved string // the name of an unfinished encrypted copy
}

// inventoryBatch limits the rows or entities read per View, to stay well below step_reads.
const inventoryBatch = 500

// inventory holds the state of one scan of the store.
type inventory struct {
	registry *entity.Registry
	rows     entity.Reader
	policy   policy.Policy // Supplies only the read limits, since unconfigured tenants have no policy.
	yield    func(Object) error
}

// Objects calls yield for every object that the store refers to, and stops at the first error. It may
// report an object twice but never misses one: from upload to deletion, an object is always referenced by
// its upload's row, a pending RetainBlob tell, the blob index or a case.
func Objects(registry *entity.Registry, rows entity.Reader, yield func(Object) error) error {
	in := &inventory{registry: registry, rows: rows, yield: yield}
	in.policy, _ = policy.Profile("dev")
	tenants, err := entity.ReadTenants(rows)
	if err != nil {
		return err
	}
	for _, t := range tenants {
		for i := range blobIndexDigits {
			if err := in.blobIndex(t, pb.BlobIndexShard(blobIndexDigits[i:])); err != nil {
				return err
			}
		}
		if err := in.encrypted(t); err != nil {
			return err
		}
		if err := in.entities(t, pb.Kind_USER, in.owner); err != nil {
			return err
		}
		if err := in.dataCopies(t); err != nil {
			return err
		}
	}
	return in.inFlight()
}

// PlaintextObjects returns the number and total size of the objects that are not encrypted at rest.
func PlaintextObjects(registry *entity.Registry, rows entity.Reader) (objects, bytes uint64, err error) {
	err = Objects(registry, rows, func(o Object) error {
		if o.IsPlaintext() {
			objects = objects + 1
			bytes = bytes + o.Bytes
		}
		return nil
	})
	return objects, bytes, err
}

// IsPlaintext reports whether the object is complete and not encrypted at rest.
func (o Object) IsPlaintext() bool { return o.Bytes > 0 && len(o.Key) == 0 }

// StoredBytes returns the total size of a tenant's objects after deduplication.
func StoredBytes(registry *entity.Registry, rows entity.Reader, t entity.Tenant, pol *policy.Policy) (bytes uint64, err error) {
	in := &inventory{registry: registry, rows: rows, policy: *pol}
	for i := range blobIndexDigits {
		err = errors.Join(err, in.browse(entity.Name(t, pb.BlobIndexShard(blobIndexDigits[i:])), func(v *entity.View) {
			size, _ := blobIndexSizes.Get(v)
			bytes += size.GetBytes()
		}))
	}
	return bytes, err
}

// EverStored reports whether a tenant has ever stored an object, including objects that may still be
// pending deletion.
func EverStored(registry *entity.Registry, rows entity.Reader, t entity.Tenant, pol *policy.Policy) (ever bool, err error) {
	in := &inventory{registry: registry, rows: rows, policy: *pol}
	for i := range blobIndexDigits {
		err = errors.Join(err, in.browse(entity.Name(t, pb.BlobIndexShard(blobIndexDigits[i:])), func(v *entity.View) {
			ever = ever || blobIndexSizes.Has(v) || v.Head().Seq > 0
		}))
	}
	return ever, err
}

// PendingDeletions returns the ObjectDiscarded events whose objects have not been deleted yet, up to
// inventoryBatch per shard.
func PendingDeletions(registry *entity.Registry, rows entity.Reader, t entity.Tenant, pol *policy.Policy) (all []entity.JournalEntry, err error) {
	in := &inventory{registry: registry, rows: rows, policy: *pol}
	for i := range blobIndexDigits {
		index := entity.Name(t, pb.BlobIndexShard(blobIndexDigits[i:]))
		full := len(all) + inventoryBatch
		err = errors.Join(err, in.browse(index, func(v *entity.View) {
			for key := range discards.Scan(v, nil) {
				all = append(all, entity.JournalEntry{Ref: index, Seq: key.Seq})
				if len(all) == full {
					return
				}
			}
		}))
	}
	return all, err
}

// UnfinishedUploads calls yield with the object names of all unfinished uploads, one user or encrypted file
// at a time. It stops at the first error.
func UnfinishedUploads(registry *entity.Registry, rows entity.Reader, yield func(entity.Tenant, []string) error) error {
	in := &inventory{registry: registry, rows: rows, yield: func(o Object) error {
		if o.Bytes > 0 {
			return nil
		}
		return yield(o.Tenant, []string{o.Name})
	}}
	in.policy, _ = policy.Profile("dev")
	tenants, err := entity.ReadTenants(rows)
	for _, t := range tenants {
		for i := 0; i < len(blobIndexDigits) && err == nil; i++ {
			err = in.blobIndex(t, pb.BlobIndexShard(blobIndexDigits[i:]))
		}
		if err == nil {
			err = in.encrypted(t)
		}
		if err == nil {
			err = in.dataCopies(t)
		}
		if err == nil {
			err = in.entities(t, pb.Kind_USER, func(ref entity.Ref) error {
				names, err := in.unfinished(ref)
				return cmp.Or(err, yield(t, names))
			})
		}
	}
	return err
}

// unfinished returns the object names of a user's unfinished uploads. It scans newest first, so it usually
// reads only a few rows.
func (in *inventory) unfinished(ref entity.Ref) (names []string, err error) {
	last := pb.OwnFileKey{Id: math.MaxUint64}
	err = in.pages(ref, func(v *entity.View) (_ []Object, more bool) {
		space, _ := spaces.Get(v)
		if space.GetUploads() == 0 {
			return nil, false
		}
		looked := 0
		for key, f := range user.Files.ScanBefore(v, last) {
			if f.State == pb.OwnFile_UPLOADING {
				names = append(names, objectOf(v, refOf(v, ref.ID, key.Id)))
			}
			last = key
			looked = looked + 1
			if len(names) == int(space.Uploads) || looked == inventoryBatch {
				return nil, len(names) < int(space.Uploads)
			}
		}
		return nil, false
	})
	return names, err
}

// object builds an Object. content is its keyed hash, or empty if unknown.
func (in *inventory) object(of entity.Ref, name string, key []byte, bytes uint64, content string) Object {
	o := Object{Tenant: of.Tenant, Name: name, Key: key, Bytes: bytes}
	if content != "" {
		o.MatchesHash = func(hash []byte) (right bool, err error) {
			err = in.browse(of, func(v *entity.View) { right = contentOf(v, hash) == content })
			return right, err
		}
	}
	return o
}

func (in *inventory) blobIndex(t entity.Tenant, shard string) error {
	ref := entity.Name(t, shard)
	last := pb.IndexedBlobKey{}
	return in.pages(ref, func(v *entity.View) (found []Object, more bool) {
		for key, row := range contents.ScanAfter(v, nil, last) {
			o := in.object(ref, row.Object, row.Key, row.Bytes, key.Content)
			o.Replace = replaceIn(shard, key.Content)
			o.reserved = row.ReservedObject
			last = key
			found = append(found, o)
			if len(found) == inventoryBatch {
				return found, true
			}
		}
		return found, false
	})
}

func replaceIn(shard, content string) func(*pb.ObjectReplacement) proto.Message {
	return func(r *pb.ObjectReplacement) proto.Message {
		return &pb.ReplaceObjectRequest{Shard: shard, Content: content, Replacement: r}
	}
}

// encrypted yields the objects of a tenant's encrypted files, including unfinished uploads.
func (in *inventory) encrypted(t entity.Tenant) (err error) {
	for i := 0; i < len(blobIndexDigits) && err == nil; i++ {
		ref := entity.Name(t, pb.BlobIndexShard(blobIndexDigits[i:]))
		last := pb.EncryptedFileKey{}
		err = in.pages(ref, func(v *entity.View) (found []Object, more bool) {
			for key, f := range encryptedFiles.ScanAfter(v, nil, last) {
				o := in.object(ref, cmp.Or(f.Object, key.Id), f.Key, storedBytes(f), f.Content)
				o.Replace = replaceIn(pb.BlobIndexShard(key.Id), "")
				o.reserved = f.ReservedObject
				last = key
				found = append(found, o)
				if len(found) == inventoryBatch {
					return found, true
				}
			}
			return found, false
		})
	}
	return err
}

func (in *inventory) entities(t entity.Tenant, kind pb.Kind, visit func(entity.Ref) error) error {
	for last := (entity.Ref{Tenant: t, Kind: kind}); ; {
		next, err := entity.EntitiesAfter(in.rows, last, inventoryBatch)
		if err != nil || len(next) == 0 {
			return err
		}
		for _, last = range next {
			if err := visit(last); err != nil {
				return err
			}
		}
	}
}

// owner yields the objects of a user's unfinished uploads and of files missing from the blob index. Such
// files can exist after a salvage, and are served from their original upload objects.
func (in *inventory) owner(ref entity.Ref) error {
	var last pb.OwnFileKey
	var unread error
	err := in.pages(ref, func(v *entity.View) (found []Object, more bool) {
		looked := 0
		for key, f := range user.Files.ScanAfter(v, nil, last) {
			indexed := false
			if f.Content != "" {
				unread = in.browse(blobIndexOf(v, f.Content), func(index *entity.View) { indexed = contents.Has(index, pb.IndexedBlobKey{Content: f.Content}) })
			}
			if unread != nil {
				return nil, false
			}
			if !indexed && f.State != pb.OwnFile_REFUSED {
				found = append(found, in.object(ref, objectOf(v, refOf(v, ref.ID, key.Id)), f.Key, objectBytes(f.Metadata), f.Content))
			}
			last = key
			looked = looked + 1
			if looked == inventoryBatch {
				return found, true
			}
		}
		return found, false
	})
	return errors.Join(err, unread)
}

// inFlight yields the objects named by undelivered RetainBlob tells.
func (in *inventory) inFlight() (failed error) {
	each := func(t *entity.Tell) bool {
		if req, ok := t.Call.Req.(*pb.RetainBlobRequest); ok && failed == nil {
			failed = in.yield(in.object(t.From, req.Object, req.Key, req.Bytes, req.Content))
		}
		return failed == nil
	}
	for shard := range uint16(entity.Shards) {
		if err := errors.Join(in.registry.Outbox(in.rows, shard, each), in.registry.DeadLetters(in.rows, shard, each)); err != nil {
			return err
		}
	}
	return failed
}

// pages calls page repeatedly, each time with a new View, and yields the objects that it returns.
func (in *inventory) pages(ref entity.Ref, page func(v *entity.View) (found []Object, more bool)) error {
	for more := true; more; {
		var found []Object
		if err := in.browse(ref, func(v *entity.View) { found, more = page(v) }); err != nil {
			return err
		}
		for _, o := range found {
			err := in.yield(o)
			if err == nil && o.reserved != "" {
				err = in.yield(Object{Tenant: o.Tenant, Name: o.reserved})
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func (in *inventory) browse(ref entity.Ref, look func(v *entity.View)) error {
	if out := in.registry.Browse(in.rows, ref, &in.policy, look); out.Err != nil {
		return out.Err
	}
	return nil
}

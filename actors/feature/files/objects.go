package files

import (
	"cmp"
	"errors"
	"math"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/actors/user"
)

// These functions are for backups and checks. They read the rows of a whole store, outside of Steps.

// An Object is one that the rows of a store name.
type Object struct {
	Tenant entity.Tenant
	Name   string
	Bytes  uint64 // 0: it belongs to an unfinished upload, so it need not exist

	// MatchesHash reports whether the SHA-256 of its bytes is right. nil: that is not known.
	MatchesHash func(hash []byte) (bool, error)
}

// inventoryBatch is the number of rows or entities that one View reads: far less than step_reads.
const inventoryBatch = 500

// An inventory is one call of Objects.
type inventory struct {
	registry *entity.Registry
	rows     entity.Reader
	policy   policy.Policy // It only bounds the rows of a View, and tenants that are not served have none.
	yield    func(Object) error
}

// Objects calls yield with each object that a store needs, until that fails. One may come twice. From the
// beginning of its upload until it is discarded, an object is named at every moment: by the row of the upload,
// by the tell to its blob index, and by the blob index.
func Objects(registry *entity.Registry, rows entity.Reader, yield func(Object) error) error {
	in := &inventory{registry: registry, rows: rows, yield: yield}
	in.policy, _ = policy.Profile("dev")
	tenants, err := entity.ReadTenants(rows)
	if err != nil {
		return err
	}
	for _, t := range tenants {
		for i := range blobIndexDigits {
			if err := in.blobIndex(entity.Name(t, blobIndexName(blobIndexDigits[i:]))); err != nil {
				return err
			}
		}
		if err := in.users(t, in.owner); err != nil {
			return err
		}
	}
	return in.inFlight()
}

// StoredBytes returns the size of the objects on the blob indexes of a tenant.
func StoredBytes(registry *entity.Registry, rows entity.Reader, t entity.Tenant, pol *policy.Policy) (bytes uint64, err error) {
	in := &inventory{registry: registry, rows: rows, policy: *pol}
	for i := range blobIndexDigits {
		err = errors.Join(err, in.browse(entity.Name(t, blobIndexName(blobIndexDigits[i:])), func(v *entity.View) {
			size, _ := blobIndexSizes.Get(v)
			bytes += size.GetBytes()
		}))
	}
	return bytes, err
}

// EverStored reports whether a tenant has objects, or has had some, whose deletion may still wait.
func EverStored(registry *entity.Registry, rows entity.Reader, t entity.Tenant, pol *policy.Policy) (ever bool, err error) {
	in := &inventory{registry: registry, rows: rows, policy: *pol}
	for i := range blobIndexDigits {
		err = errors.Join(err, in.browse(entity.Name(t, blobIndexName(blobIndexDigits[i:])), func(v *entity.View) {
			ever = ever || blobIndexSizes.Has(v) || v.Head().Seq > 0
		}))
	}
	return ever, err
}

// PendingDeletions returns the events of discarded objects that are still to be deleted: at most inventoryBatch of each blob index.
func PendingDeletions(registry *entity.Registry, rows entity.Reader, t entity.Tenant, pol *policy.Policy) (all []entity.JournalEntry, err error) {
	in := &inventory{registry: registry, rows: rows, policy: *pol}
	for i := range blobIndexDigits {
		index, full := entity.Name(t, blobIndexName(blobIndexDigits[i:])), len(all)+inventoryBatch
		err = errors.Join(err, in.browse(index, func(v *entity.View) {
			for key := range discards.Scan(v, nil) {
				if all = append(all, entity.JournalEntry{Ref: index, Seq: key.Seq}); len(all) == full {
					return
				}
			}
		}))
	}
	return all, err
}

// UnfinishedUploads calls yield for each user with the objects of their unfinished uploads, until that fails.
func UnfinishedUploads(registry *entity.Registry, rows entity.Reader, yield func(entity.Tenant, []string) error) error {
	in := &inventory{registry: registry, rows: rows}
	in.policy, _ = policy.Profile("dev")
	tenants, err := entity.ReadTenants(rows)
	for _, t := range tenants {
		if err == nil {
			err = in.users(t, func(ref entity.Ref) error {
				names, err := in.unfinished(ref)
				return cmp.Or(err, yield(t, names))
			})
		}
	}
	return err
}

// unfinished begins with the latest files, so most users cost a row or a few.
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
			if last, looked = key, looked+1; len(names) == int(space.Uploads) || looked == inventoryBatch {
				return nil, len(names) < int(space.Uploads)
			}
		}
		return nil, false
	})
	return names, err
}

// object returns an object of an entity's tenant. content is empty if it is not known.
func (in *inventory) object(of entity.Ref, name string, bytes uint64, content string) Object {
	o := Object{Tenant: of.Tenant, Name: name, Bytes: bytes}
	if content != "" {
		o.MatchesHash = func(hash []byte) (right bool, err error) {
			err = in.browse(of, func(v *entity.View) { right = contentOf(v, hash) == content })
			return right, err
		}
	}
	return o
}

func (in *inventory) blobIndex(ref entity.Ref) error {
	var last pb.IndexedBlobKey
	return in.pages(ref, func(v *entity.View) (found []Object, more bool) {
		for key, row := range contents.ScanAfter(v, nil, last) {
			if last, found = key, append(found, in.object(ref, row.Object, row.Bytes, key.Content)); len(found) == inventoryBatch {
				return found, true
			}
		}
		return found, false
	})
}

func (in *inventory) users(t entity.Tenant, visit func(entity.Ref) error) error {
	for last := (entity.Ref{Tenant: t, Kind: pb.Kind_USER}); ; {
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

// owner finds the unfinished uploads of a user, and the files that no blob index knows: after a salvage these are
// still served from the object of their upload.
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
				found = append(found, in.object(ref, objectOf(v, refOf(v, ref.ID, key.Id)), objectBytes(f.Metadata), f.Content))
			}
			if last, looked = key, looked+1; looked == inventoryBatch {
				return found, true
			}
		}
		return found, false
	})
	return errors.Join(err, unread)
}

// inFlight finds the objects that are on their way to a blob index.
func (in *inventory) inFlight() (failed error) {
	each := func(t *entity.Tell) bool {
		if req, ok := t.Call.Req.(*pb.RetainBlobRequest); ok && failed == nil {
			failed = in.yield(in.object(t.From, req.Object, req.Bytes, req.Content))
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

// pages yields what page finds in an entity, until it has no more.
func (in *inventory) pages(ref entity.Ref, page func(v *entity.View) (found []Object, more bool)) error {
	for more := true; more; {
		var found []Object
		if err := in.browse(ref, func(v *entity.View) { found, more = page(v) }); err != nil {
			return err
		}
		for _, o := range found {
			if err := in.yield(o); err != nil {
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

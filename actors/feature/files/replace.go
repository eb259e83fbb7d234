package files

import (
	"cmp"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/trust"
)

// A plaintext object is encrypted by storing a copy under a new name and then switching its row to the copy.
// Objects stay immutable, which backups and replicas rely on.

func replaceObject(tx *entity.Tx, req *pb.ReplaceObjectRequest) (*pb.ReplaceObjectResponse, error) {
	r := req.Replacement
	if req.Content == "" {
		key := pb.EncryptedFileKey{Id: r.GetOldObject()}
		f, current := encryptedFiles.Edit(tx, key), ""
		if storedBytes(f) > 0 {
			current = cmp.Or(f.Object, key.Id)
		}
		return replace(tx, r, current, discardObject, func() {
			f.Object, f.Key = r.NewObject, r.Key
			encryptedFiles.Put(tx, key, f)
		})
	}
	key := pb.IndexedBlobKey{Content: req.Content}
	row := contents.Edit(tx, key)
	return replace(tx, r, row.Object, discardObject, func() {
		row.Object, row.Key = r.NewObject, r.Key
		contents.Put(tx, key, row)
	})
}

func replacePartObject(tx *entity.Tx, req *pb.ReplacePartObjectRequest) (*pb.ReplaceObjectResponse, error) {
	key := pb.DataCopyPartKey{Copy: req.CopyId, Attempt: req.Attempt, Index: req.Index}
	part := trust.CopyParts.Edit(tx, key)
	return replace(tx, req.Replacement, part.Object, releaseObject, func() {
		part.Object, part.Key = req.Replacement.NewObject, req.Replacement.Key
		trust.CopyParts.Put(tx, key, part)
	})
}

// replace calls update if the row's current object is the old one, and discards the object that is left over.
func replace(tx *entity.Tx, r *pb.ObjectReplacement, current string, discard func(*entity.Tx, string), update func()) (*pb.ReplaceObjectResponse, error) {
	if r.GetOldObject() == "" || r.GetNewObject() == "" {
		return nil, entity.ErrFieldRequired.With("replacement")
	}
	switch current {
	case r.NewObject: // The request is a retry.
	case r.OldObject:
		update()
		discard(tx, r.OldObject)
	default:
		discard(tx, r.NewObject)
		return &pb.ReplaceObjectResponse{}, nil
	}
	return &pb.ReplaceObjectResponse{Replaced: true}, nil
}

// releaseObject discards an object from outside the blob index.
func releaseObject(tx *entity.Tx, object string) {
	tx.Tell(blobIndexOf(tx, object), &pb.ReleaseBlobRequest{Object: object})
}

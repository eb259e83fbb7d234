package files

import (
	"cmp"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
)

// A plaintext object is encrypted in three steps: its row reserves a new name, the file service stores a copy
// under that name, and the row switches to the copy. So objects stay immutable, which backups and replicas
// rely on, and the copy is never mistaken for an orphan.

// objectFields points to the fields with which a row refers to its object.
type objectFields struct {
	name, reserved *string
	key            *[]byte
}

func replaceObject(tx *entity.Tx, req *pb.ReplaceObjectRequest) (*pb.ReplaceObjectResponse, error) {
	if req.Content == "" {
		key := pb.EncryptedFileKey{Id: req.Replacement.GetOldObject()}
		f := encryptedFiles.Edit(tx, key)
		if storedBytes(f) > 0 {
			f.Object = cmp.Or(f.Object, key.Id)
		}
		return replace(tx, req.Replacement, objectFields{&f.Object, &f.ReservedObject, &f.Key}, func() { encryptedFiles.Put(tx, key, f) })
	}
	key := pb.IndexedBlobKey{Content: req.Content}
	row := contents.Edit(tx, key)
	return replace(tx, req.Replacement, objectFields{&row.Object, &row.ReservedObject, &row.Key}, func() { contents.Put(tx, key, row) })
}

func replacePartObject(tx *entity.Tx, req *pb.ReplacePartObjectRequest) (*pb.ReplaceObjectResponse, error) {
	key := pb.DataCopyPartKey{Copy: req.CopyId, Attempt: req.Attempt, Index: req.Index}
	part := trust.CopyParts.Edit(tx, key)
	return replace(tx, req.Replacement, objectFields{&part.Object, &part.ReservedObject, &part.Key}, func() { trust.CopyParts.Put(tx, key, part) })
}

// replace applies r to a row, and calls save if that changes it.
func replace(tx *entity.Tx, r *pb.ObjectReplacement, row objectFields, save func()) (*pb.ReplaceObjectResponse, error) {
	switch reserves := len(r.GetKey()) == 0; {
	case r.GetOldObject() == "" || r.GetNewObject() == "":
		return nil, entity.ErrFieldRequired.With("replacement")
	case *row.name == r.NewObject, reserves && *row.reserved == r.NewObject: // The request is a retry.
	case *row.name == r.OldObject && reserves:
		if *row.reserved != "" {
			releaseObject(tx, *row.reserved)
		}
		*row.reserved = r.NewObject
		save()
	case *row.name == r.OldObject && *row.reserved == r.NewObject:
		*row.name = r.NewObject
		*row.key = r.Key
		*row.reserved = ""
		save()
		releaseObject(tx, r.OldObject)
	default:
		releaseObject(tx, r.NewObject)
		return &pb.ReplaceObjectResponse{}, nil
	}
	return &pb.ReplaceObjectResponse{Accepted: true}, nil
}

// releaseObject is like discardObject, but also works outside the blob index.
func releaseObject(tx *entity.Tx, object string) {
	if tx.Self().Kind == pb.Kind_NAME {
		discardObject(tx, object)
	} else {
		tx.Tell(blobIndexOf(tx, object), &pb.ReleaseBlobRequest{Object: object})
	}
}

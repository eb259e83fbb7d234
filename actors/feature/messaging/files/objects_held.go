package files

import (
	"bytes"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
)

// dataCopies yields the objects of the data copies in a tenant's cases, including those being written.
func (in *inventory) dataCopies(t entity.Tenant) error {
	return in.entities(t, pb.Kind_CASE, func(ref entity.Ref) error {
		var last pb.DataCopyPartKey
		return in.pages(ref, func(v *entity.View) (found []Object, more bool) {
			for key, part := range trust.CopyParts.ScanAfter(v, nil, last) {
				o := Object{Tenant: t, Name: part.Object, Key: part.Key, Bytes: part.Bytes, reserved: part.ReservedObject}
				o.Replace = func(r *pb.ObjectReplacement) proto.Message {
					return &pb.ReplacePartObjectRequest{CaseId: ref.ID, CopyId: key.Copy, Attempt: key.Attempt, Index: key.Index, Replacement: r}
				}
				if part.Bytes > 0 {
					o.MatchesHash = func(hash []byte) (bool, error) { return bytes.Equal(hash, part.Sha256), nil }
				}
				last = key
				found = append(found, o)
				if len(found) == inventoryBatch {
					return found, true
				}
			}
			return found, false
		})
	})
}

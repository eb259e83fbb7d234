package backend

import (
	"maps"
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// maxMetadataBytes limits the total size of a user's attribute keys and values. It matches Easemob.
const maxMetadataBytes = 2 << 10

var metadata = entity.OneRow[pb.UserMetadata]()

func setMetadata(tx *entity.Tx, req *pb.SetUserMetadataRequest) (*pb.SetUserMetadataResponse, error) {
	if _, err := existing(tx, req.UserId); err != nil {
		return nil, err
	}
	all := req.Attributes
	if !req.Replace {
		all = append(metadata.Edit(tx).Attributes, all...)
	}
	values := map[string]string{}
	for _, a := range all {
		if a.Key == "" {
			return nil, entity.ErrFieldRequired.With("key")
		}
		values[a.Key] = a.Value
	}
	row := &pb.UserMetadata{}
	size := 0
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if value := values[key]; value != "" {
			row.Attributes = append(row.Attributes, &pb.UserAttribute{Key: key, Value: value})
			size += len(key) + len(value)
		}
	}
	switch {
	case size > maxMetadataBytes:
		return nil, errUserMetadataTooLarge.With(maxMetadataBytes)
	case size == 0:
		metadata.Delete(tx)
	default:
		metadata.Put(tx, row)
	}
	return &pb.SetUserMetadataResponse{}, nil
}

package vault

import (
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	// maxParts limits an item's parts, and thus its row to about 50 KiB. With parts of 8 MiB, it is three times the
	// default file quota.
	maxParts = 4096
	// partsBatch limits the parts that one Step adds, removes or releases. Each costs a tell.
	partsBatch = 100
)

// changeParts returns an item's parts after a Put, and updates the references to their files.
func changeParts(tx *entity.Tx, old []uint64, req *pb.PutVaultItemRequest) ([]uint64, error) {
	switch {
	case len(req.AddParts) > partsBatch:
		return nil, entity.ErrFieldInvalid.With("add_parts", "must have at most 100 items")
	case len(req.RemoveParts) > partsBatch:
		return nil, entity.ErrFieldInvalid.With("remove_parts", "must have at most 100 items")
	}
	parts := slices.Clone(old)
	for _, ref := range req.AddParts {
		if _, id := conversation.ParseFileRef(tx, ref); !slices.Contains(parts, id) {
			parts = append(parts, id)
			moveFileReference(tx, "", ref)
		}
	}
	for _, ref := range req.RemoveParts {
		owner, id := conversation.ParseFileRef(tx, ref)
		if i := slices.Index(parts, id); i >= 0 && owner == tx.Self().ID {
			parts = slices.Delete(parts, i, i+1)
			moveFileReference(tx, ref, "")
		}
	}
	if len(parts) > maxParts {
		return nil, errVaultFull.With(maxParts)
	}
	return parts, nil
}

func releaseParts(tx *entity.Tx, req *pb.ReleaseVaultPartsRequest) (*pb.ReleaseVaultPartsResponse, error) {
	n := min(len(req.FileIds), partsBatch)
	for _, id := range req.FileIds[:n] {
		tx.Continue(&pb.UseFileRequest{Id: id, Cover: true, Ended: true})
	}
	if n < len(req.FileIds) {
		tx.Continue(&pb.ReleaseVaultPartsRequest{FileIds: req.FileIds[n:]})
	}
	return &pb.ReleaseVaultPartsResponse{}, nil
}

func fileIDs(v entity.Viewer) map[uint64]bool {
	ids := map[uint64]bool{}
	for _, item := range items.Scan(v, nil) {
		for _, id := range item.Parts {
			ids[id] = true
		}
		if item.Ref != "" {
			_, id := conversation.ParseFileRef(v, item.Ref)
			ids[id] = true
		}
	}
	return ids
}

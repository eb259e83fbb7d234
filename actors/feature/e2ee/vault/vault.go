// Package vault stores data that a user's devices have encrypted for each other. The server cannot read it,
// and only prevents devices from overwriting each other's changes.
package vault

import (
	"slices"
	"strings"
	"time"
	"unicode"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Feature implements the Vault service. The files feature checks an item's refs before Put.
var Feature = entity.Feature{Name: "vault", Parts: []entity.Part{
	entity.Command(put),
	entity.Query(get),
	entity.Query(list),
	entity.Command(deleteItem),
	entity.Command(expire),
	entity.Command(releaseParts),
	entity.Define("vault", user.FileHolder(countReferences)),
	entity.Define("vault files", user.VaultFiles(fileIDs)),
	entity.Before(beforeSetIdentity),
}}

const (
	// maxItems limits a user's items, so that one Step can read or delete them all.
	maxItems = 64
	// maxNameBytes limits an item's name. It is enough for a prefix and a UUID.
	maxNameBytes = 64
	// maxDataBytes limits the data in a row. Larger data belongs in the item's file.
	maxDataBytes = 16 << 10
)

var items = entity.TableBy[pb.VaultItemKey]()

func put(tx *entity.Tx, req *pb.PutVaultItemRequest) (*pb.PutVaultItemResponse, error) {
	key, old, err := find(tx, req.Name)
	switch {
	case err != nil:
		return nil, err
	case !user.Encryption.Of(tx):
		return nil, user.ErrEncryptionDisabled
	case len(req.Data) > maxDataBytes:
		return nil, entity.ErrFieldInvalid.With("data", "must be at most 16 KiB")
	case req.Version != old.GetVersion():
		return nil, errVaultVersionConflict
	case old == nil && count(tx) >= maxItems:
		return nil, errVaultFull.With(maxItems)
	}
	parts, err := changeParts(tx, old.GetParts(), req)
	if err != nil {
		return nil, err
	}
	item := &pb.VaultItem{Version: tx.EmitAnonymous(&pb.VaultChanged{}), Data: req.Data, Ref: req.Ref, Parts: parts, UpdatedAt: tx.Now().UnixMilli()}
	if req.TtlSeconds > 0 {
		item.ExpiresAt = tx.Now().Add(time.Duration(req.TtlSeconds) * time.Second).UnixMilli()
	}
	moveFileReference(tx, old.GetRef(), item.Ref)
	store(tx, key, item)
	return &pb.PutVaultItemResponse{Version: item.Version}, nil
}

func get(v *entity.View, req *pb.GetVaultItemRequest) (*pb.VaultEntry, error) {
	key, item, err := find(v, req.Name)
	switch {
	case err != nil:
		return nil, err
	case item == nil:
		return nil, errVaultItemNotFound
	}
	entry := entryOf(key, item)
	entry.Data = item.Data
	for _, id := range item.Parts {
		entry.Parts = append(entry.Parts, conversation.FileRef(v, v.Self().ID, id))
	}
	return entry, nil
}

func list(v *entity.View, _ *pb.ListVaultRequest) (*pb.ListVaultResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	resp := &pb.ListVaultResponse{}
	for key, item := range items.Scan(v, nil) {
		resp.Items = append(resp.Items, entryOf(key, item))
	}
	return resp, nil
}

func deleteItem(tx *entity.Tx, req *pb.DeleteVaultItemRequest) (*pb.DeleteVaultItemResponse, error) {
	key, item, err := find(tx, req.Name)
	if err != nil {
		return nil, err
	}
	if item != nil {
		drop(tx, key, item)
		tx.EmitAnonymous(&pb.VaultChanged{})
	}
	return &pb.DeleteVaultItemResponse{}, nil
}

func expire(tx *entity.Tx, req *pb.ExpireVaultItemRequest) (*pb.ExpireVaultItemResponse, error) {
	key := pb.VaultItemKey{Name: req.Name}
	now := tx.Now().UnixMilli()
	switch item := items.Edit(tx, key); {
	case item.ExpiresAt == 0:
	case item.ExpiresAt <= now:
		drop(tx, key, item)
		tx.EmitAnonymous(&pb.VaultChanged{})
	default: // The timer fired early, because the clock was set back.
		ahead := max(0, item.UpdatedAt-now)
		item.UpdatedAt = item.UpdatedAt - ahead
		item.ExpiresAt = item.ExpiresAt - ahead
		store(tx, key, item)
	}
	return &pb.ExpireVaultItemResponse{}, nil
}

// beforeSetIdentity empties the vault if the identity is replaced, because the new recovery key cannot
// decrypt its items.
func beforeSetIdentity(tx *entity.Tx, req *pb.SetIdentityRequest) error {
	if old, _ := user.Identities.Get(tx); !req.Replace || req.MasterKey == old.GetMasterKey() || !items.Any(tx, nil) {
		return nil
	}
	for key, item := range items.Scan(tx, nil) {
		drop(tx, key, item)
	}
	tx.EmitAnonymous(&pb.VaultChanged{})
	return nil
}

// find checks the caller and the name, and returns the item, or nil if there is none.
func find(v entity.Viewer, name string) (key pb.VaultItemKey, item *pb.VaultItem, err error) {
	switch err := user.RequireSelf(v); {
	case err != nil:
		return key, nil, err
	case name == "":
		return key, nil, entity.ErrFieldRequired.With("name")
	case len(name) > maxNameBytes || strings.ContainsFunc(name, unicode.IsControl):
		return key, nil, entity.ErrFieldInvalid.With("name", "must be at most 64 bytes, without control characters")
	}
	key.Name = name
	item, _ = items.Get(v, key)
	return key, item, nil
}

func count(v entity.Viewer) (n int) {
	for range items.Scan(v, nil) {
		n++
	}
	return n
}

// entryOf returns an item without its data and parts.
func entryOf(key pb.VaultItemKey, item *pb.VaultItem) *pb.VaultEntry {
	return &pb.VaultEntry{Name: key.Name, Version: item.Version, Ref: item.Ref, UpdatedAt: item.UpdatedAt, ExpiresAt: item.ExpiresAt}
}

// store writes an item, and sets or cancels its expiry timer.
func store(tx *entity.Tx, key pb.VaultItemKey, item *pb.VaultItem) {
	items.Put(tx, key, item)
	if item.ExpiresAt == 0 {
		tx.CancelTimer(key.AppendTo(nil), &pb.ExpireVaultItemRequest{})
	} else {
		tx.TellAtAnonymous(key.AppendTo(nil), time.UnixMilli(item.ExpiresAt), &pb.ExpireVaultItemRequest{Name: key.Name})
	}
}

// drop deletes an item, and releases its files and timer.
func drop(tx *entity.Tx, key pb.VaultItemKey, item *pb.VaultItem) {
	moveFileReference(tx, item.Ref, "")
	if len(item.Parts) > 0 {
		tx.Continue(&pb.ReleaseVaultPartsRequest{FileIds: item.Parts})
	}
	items.Delete(tx, key)
	tx.CancelTimer(key.AppendTo(nil), &pb.ExpireVaultItemRequest{})
}

func countReferences(v entity.Viewer, id uint64, ref string) (n uint32) {
	for _, item := range items.Scan(v, nil) {
		if item.Ref == ref {
			n++
		}
		if slices.Contains(item.Parts, id) {
			n++
		}
	}
	return n
}

// moveFileReference moves an item's reference from one of the user's files to another. Either ref may be
// empty. Like a cover, the file is exempt from file_ttl.
func moveFileReference(tx *entity.Tx, from, to string) {
	if from == to {
		return
	}
	if owner, id := conversation.ParseFileRef(tx, to); owner != 0 {
		tx.Continue(&pb.UseFileRequest{Id: id, Cover: true})
	}
	if owner, id := conversation.ParseFileRef(tx, from); owner != 0 {
		tx.Continue(&pb.UseFileRequest{Id: id, Cover: true, Ended: true})
	}
}

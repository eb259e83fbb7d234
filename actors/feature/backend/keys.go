package backend

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

const (
	// maxKeys bounds the keys of a tenant. 100: each service of an app can have an old and a new one.
	maxKeys = 100
	// maxKeyNameBytes bounds the name of a key, which people see in their security log.
	maxKeyNameBytes = 32
)

var keys = entity.TableBy[pb.ServerKeyKey]()

func keyOf(hash []byte) pb.ServerKeyKey {
	return pb.ServerKeyKey{Number: binary.BigEndian.Uint64(hash)}
}

func valid(v entity.Viewer, k *pb.ServerKey) bool {
	return k.Until == 0 || v.Now().UnixMilli() < k.Until
}

func allKeys(v entity.Viewer) (all []*pb.ServerKey) {
	for _, k := range keys.Scan(v, nil) {
		if valid(v, k) {
			all = append(all, k.CloneVT())
		}
	}
	slices.SortFunc(all, func(a, b *pb.ServerKey) int { return strings.Compare(a.Name, b.Name) })
	return all
}

func createKey(tx *entity.Tx, req *pb.CreateKeyRequest) (*pb.CreateKeyResponse, error) {
	key, all := req.Key.CloneVT(), allKeys(tx)
	switch {
	case !entity.ValidDevice(key.Name) || len(key.Name) > maxKeyNameBytes:
		return nil, entity.Errorf(entity.Invalid, "the name of a key has 1 to %d bytes and no space", maxKeyNameBytes)
	case slices.ContainsFunc(all, func(k *pb.ServerKey) bool { return k.Name == key.Name }):
		return nil, entity.Errorf(entity.Conflict, "there is a key %s already; choose another name", key.Name)
	case len(all) >= maxKeys:
		return nil, entity.Errorf(entity.TooLarge, "a tenant has at most %d keys; revoke one first", maxKeys)
	}
	key.CreatedAt = tx.Now().UnixMilli()
	put(tx, key)
	return &pb.CreateKeyResponse{}, nil
}

// put stores a key. If it ends, a timer revokes it with the time that it has left. That changes nothing,
// unless the timer runs early because the clock was ahead.
func put(tx *entity.Tx, key *pb.ServerKey) {
	keys.Put(tx, keyOf(key.Hash), key)
	if key.Until == 0 {
		tx.CancelTimer(entity.Key(key.Name), &pb.RevokeKeyRequest{}) // An earlier key may have had the name.
		return
	}
	until := time.UnixMilli(key.Until)
	tx.TellAt(entity.Key(key.Name), until, &pb.RevokeKeyRequest{Name: key.Name, Seconds: uint32(max(0, until.Sub(tx.Now())/time.Second)) + 1})
}

func revokeKey(tx *entity.Tx, req *pb.RevokeKeyRequest) (*pb.RevokeKeyResponse, error) {
	for _, key := range allKeys(tx) {
		switch until := tx.Now().Add(time.Duration(req.Seconds) * time.Second).UnixMilli(); {
		case key.Name != req.Name:
			continue
		case req.Seconds == 0: // No clock brings it back.
			keys.Delete(tx, keyOf(key.Hash))
		default:
			key.Until = min(until, cmp.Or(key.Until, until))
			put(tx, key)
		}
		return &pb.RevokeKeyResponse{}, nil
	}
	return nil, entity.Errorf(entity.NotFound, "there is no key %s", req.Name)
}

func listKeys(v *entity.View, req *pb.ListKeysRequest) (*pb.ListKeysResponse, error) {
	if len(req.Hash) == 0 {
		return &pb.ListKeysResponse{Keys: allKeys(v)}, nil
	}
	if key, ok := keys.Get(v, keyOf(req.Hash)); ok && bytes.Equal(key.Hash, req.Hash) && valid(v, key) {
		return &pb.ListKeysResponse{Keys: []*pb.ServerKey{key}}, nil
	}
	return &pb.ListKeysResponse{}, nil
}

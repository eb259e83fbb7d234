package backend

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	// maxKeys limits a tenant's server keys. It leaves room for each of an app's services to have two keys
	// during rotation.
	maxKeys = 100
	// maxKeyNameBytes limits the length of a key's name, which users see in their security log.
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
			all = append(all, proto.CloneOf(k))
		}
	}
	slices.SortFunc(all, func(a, b *pb.ServerKey) int { return strings.Compare(a.Name, b.Name) })
	return all
}

func createKey(tx *entity.Tx, req *pb.CreateKeyRequest) (*pb.CreateKeyResponse, error) {
	for _, old := range allKeys(tx) {
		if old.ClientSecret && req.Key.ClientSecret {
			revoke(tx, old, req.Seconds)
		}
	}
	key := proto.CloneOf(req.Key)
	all := allKeys(tx)
	switch {
	case !entity.ValidDevice(key.Name) || len(key.Name) > maxKeyNameBytes:
		return nil, errInvalidServerKeyName.With(maxKeyNameBytes)
	case slices.ContainsFunc(all, func(k *pb.ServerKey) bool { return k.Name == key.Name }):
		return nil, errServerKeyNameTaken.With(key.Name)
	case len(all) >= maxKeys:
		return nil, errTooManyServerKeys.With(maxKeys)
	}
	key.CreatedAt = tx.Now().UnixMilli()
	put(tx, key)
	return &pb.CreateKeyResponse{}, nil
}

// put stores a key. For an expiring key, it also sets a timer that calls revokeKey with the key's
// remaining lifetime. The timer matters only if the clock was ahead: it then fires early and corrects the
// expiry.
func put(tx *entity.Tx, key *pb.ServerKey) {
	keys.Put(tx, keyOf(key.Hash), key)
	if key.Until == 0 {
		tx.CancelTimer(entity.Key(key.Name), &pb.RevokeKeyRequest{}) // An earlier key with this name may have left a timer.
		return
	}
	until := time.UnixMilli(key.Until)
	tx.TellAt(entity.Key(key.Name), until, &pb.RevokeKeyRequest{Name: key.Name, Seconds: uint32(max(0, until.Sub(tx.Now())/time.Second)) + 1})
}

func revokeKey(tx *entity.Tx, req *pb.RevokeKeyRequest) (*pb.RevokeKeyResponse, error) {
	for _, key := range allKeys(tx) {
		if key.Name == req.Name {
			revoke(tx, key, req.Seconds)
			return &pb.RevokeKeyResponse{}, nil
		}
	}
	return nil, errServerKeyNotFound.With(req.Name)
}

// revoke invalidates a key after a grace period. It never extends the key's lifetime.
func revoke(tx *entity.Tx, key *pb.ServerKey, seconds uint32) {
	if seconds == 0 { // Delete the row, so that a clock change cannot revive the key.
		keys.Delete(tx, keyOf(key.Hash))
		return
	}
	until := tx.Now().Add(time.Duration(seconds) * time.Second).UnixMilli()
	key.Until = min(until, cmp.Or(key.Until, until))
	put(tx, key)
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

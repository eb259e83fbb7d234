package keys

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

var oneTimeKeys = entity.TableBy[pb.OneTimeKeyKey]()

const (
	// maxOneTimeKeys limits an address's unclaimed keys. Olm libraries upload 50.
	maxOneTimeKeys = 100
	// lowOneTimeKeys is the number of keys below which a device is prompted to upload more.
	lowOneTimeKeys = 10
	// A signed prekey is about 350 bytes, and its ID about 30.
	maxPrekeyIDBytes, maxPrekeyBytes = 64, 512
)

func validatePrekeys(req *pb.PublishKeysRequest) error {
	if len(req.OneTimeKeys) > maxOneTimeKeys {
		return errTooManyOneTimeKeys.With(maxOneTimeKeys)
	}
	for _, k := range req.OneTimeKeys {
		if err := validatePrekey("one_time_keys", k); err != nil {
			return err
		}
	}
	if req.FallbackKey == nil {
		return nil
	}
	return validatePrekey("fallback_key", req.FallbackKey)
}

func validatePrekey(field string, k *pb.Prekey) error {
	return cmp.Or(validateKey(field+".id", k.Id, maxPrekeyIDBytes), validateKey(field+".key", k.Key, maxPrekeyBytes))
}

// storePrekeys stores the keys in req, and updates row. A client repeats its upload if the reply is lost. By
// then some of the keys may have been claimed, so they must not be stored again.
func storePrekeys(tx *entity.Tx, req *pb.PublishKeysRequest, row *pb.DeviceKeys) {
	dropRestoredKeys(tx, req.Address, row)
	if req.FallbackKey != nil && !proto.Equal(req.FallbackKey, row.FallbackKey) {
		row.FallbackKey = req.FallbackKey
		row.FallbackClaimed = false
	}
	if len(req.OneTimeKeys) == 0 {
		return
	}
	var stored []pb.OneTimeKeyKey
	last := pb.OneTimeKeyKey{Address: req.Address}
	for key := range oneTimeKeys.Scan(tx, pb.OneTimeKeyByAddress(req.Address)) {
		stored = append(stored, key)
		last = key
	}
	previous := row.LastUpload
	row.LastUpload = nil
	for _, k := range req.OneTimeKeys {
		if !slices.Contains(previous, k.Id) && !slices.Contains(row.LastUpload, k.Id) {
			last.Number++
			oneTimeKeys.Put(tx, last, &pb.OneTimeKey{Key: k})
			stored = append(stored, last)
		}
		row.LastUpload = append(row.LastUpload, k.Id)
	}
	for _, oldest := range stored[:max(0, len(stored)-maxOneTimeKeys)] {
		oneTimeKeys.Delete(tx, oldest)
	}
}

// dropRestoredKeys deletes one-time keys that come from a backup, and updates row. They may have been claimed
// after the backup was taken.
func dropRestoredKeys(tx *entity.Tx, address string, row *pb.DeviceKeys) {
	if restored := tx.RestoredAt().Unix(); row.RestoredAt != restored {
		row.RestoredAt = restored
		oneTimeKeys.DeleteAll(tx, pb.OneTimeKeyByAddress(address))
	}
}

func take(tx *entity.Tx, req *pb.TakeKeysRequest) (*pb.TakeKeysResponse, error) {
	resp := &pb.TakeKeysResponse{}
	if user.RequireKnown(tx, req.UserId) != nil {
		return resp, nil
	}
	for key, old := range addresses.Scan(tx, nil) {
		if !slices.Contains(req.Addresses, key.Address) {
			continue
		}
		row := proto.CloneOf(old)
		dropRestoredKeys(tx, key.Address, row)
		if k := takeKey(tx, key.Address, row, req.FallbackOnly); k != nil {
			resp.Keys = append(resp.Keys, &pb.ClaimedKey{UserId: req.UserId, Address: key.Address, Key: k})
		}
		if !proto.Equal(row, old) {
			addresses.Put(tx, key, row)
		}
		if countOneTimeKeys(tx, key.Address) < lowOneTimeKeys {
			wake(tx, key.Address)
		}
	}
	return resp, nil
}

// takeKey deletes and returns the oldest one-time key. Otherwise, it returns the fallback key, which may be
// nil, and marks it as claimed in row.
func takeKey(tx *entity.Tx, address string, row *pb.DeviceKeys, fallbackOnly bool) *pb.Prekey {
	if !fallbackOnly {
		for key, oldest := range oneTimeKeys.Scan(tx, pb.OneTimeKeyByAddress(address)) {
			oneTimeKeys.Delete(tx, key)
			return oldest.Key
		}
	}
	row.FallbackClaimed = row.FallbackKey != nil
	return row.FallbackKey
}

func countOneTimeKeys(v entity.Viewer, address string) uint32 {
	return uint32(oneTimeKeys.Count(v, pb.OneTimeKeyByAddress(address)))
}

func hasFallbackKey(row *pb.DeviceKeys) bool { return row.FallbackKey != nil && !row.FallbackClaimed }

// Package accessories stores the Bluetooth accessories that a user has paired, with a change log.
package accessories

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"
	"unicode/utf8"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature registers the Accessories service.
var Feature = entity.Feature{Name: "accessories", Parts: []entity.Part{
	entity.Command(pair),
	entity.Command(rename),
	entity.Command(unpair),
	entity.Query(list),
}}

var (
	maxPaired = policy.NewInt("accessories", 20, policy.Setting[int]{Unit: "accessories", Min: 1, Max: 100,
		About: "limits the number of accessories that a user can pair."})
	// The retention option of the AccessoryEntry table refers to this key by name.
	_ = policy.NewDuration("accessory_log_ttl", 180*day, policy.Setting[time.Duration]{Min: day, Max: 365 * day,
		About: "is how long entries stay in a user's accessory change log."})
)

const (
	day = 24 * time.Hour
	// A fingerprint must be a hash. Storing the 6-byte Bluetooth address would let anyone with access to
	// the store track the accessory.
	minFingerprintBytes, maxFingerprintBytes = 16, 64
	// maxNameRunes keeps a name short enough for one line on a phone.
	maxNameRunes = 40
	// maxEntries limits the change log so that it fits in one response. The oldest entries are evicted.
	maxEntries = 100
)

var (
	paired  = entity.TableBy[pb.AccessoryKey]()
	entries = entity.TableBy[pb.AccessoryEntryKey]()
)

func pair(tx *entity.Tx, req *pb.PairAccessoryRequest) (*pb.PairAccessoryResponse, error) {
	if err := cmp.Or(user.Claim(tx, tx.Caller().User), validateName(req.Name)); err != nil {
		return nil, err
	}
	if n := len(req.Fingerprint); n < minFingerprintBytes || n > maxFingerprintBytes {
		return nil, entity.ErrFieldInvalid.With("fingerprint", fmt.Sprintf("must be a hash of %d to %d bytes", minFingerprintBytes, maxFingerprintBytes))
	}
	count := 0
	for _, a := range paired.Scan(tx, nil) {
		count++
		if bytes.Equal(a.Fingerprint, req.Fingerprint) {
			return &pb.PairAccessoryResponse{Id: a.Id}, nil
		}
	}
	if most := maxPaired.Of(tx); count >= most {
		return nil, errTooManyAccessories.With(most)
	}
	id := logChange(tx, pb.AccessoryEntry_PAIRED, req.Name)
	paired.Put(tx, pb.AccessoryKey{Id: id}, &pb.Accessory{Id: id, Fingerprint: req.Fingerprint, Name: req.Name, At: tx.Now().UnixMilli()})
	return &pb.PairAccessoryResponse{Id: id}, nil
}

func validateName(name string) error {
	if strings.TrimSpace(name) == "" || utf8.RuneCountInString(name) > maxNameRunes || strings.ContainsFunc(name, user.IsLayoutControl) {
		return errInvalidAccessoryName.With(maxNameRunes)
	}
	return nil
}

// logChange emits AccessoriesChanged and appends to the change log. It returns the event's seq, which is
// never reused and can therefore serve as an accessory ID.
func logChange(tx *entity.Tx, what pb.AccessoryEntry_What, name string) uint64 {
	seq := tx.Emit(&pb.AccessoriesChanged{})
	room := maxEntries
	entries.Put(tx, pb.AccessoryEntryKey{Id: seq}, &pb.AccessoryEntry{What: what, Name: name, At: tx.Now().UnixMilli()})
	for key := range entries.ScanBefore(tx, pb.AccessoryEntryKey{Id: seq}) {
		room--
		if room <= 0 {
			entries.Delete(tx, key)
		}
	}
	return seq
}

func rename(tx *entity.Tx, req *pb.RenameAccessoryRequest) (*pb.RenameAccessoryResponse, error) {
	if err := cmp.Or(user.RequireSelf(tx), validateName(req.Name)); err != nil {
		return nil, err
	}
	key := pb.AccessoryKey{Id: req.Id}
	switch a := paired.Edit(tx, key); {
	case a.Id == 0:
		return nil, errAccessoryNotFound
	case a.Name != req.Name:
		a.Name = req.Name
		paired.Put(tx, key, a)
		logChange(tx, pb.AccessoryEntry_RENAMED, a.Name)
	}
	return &pb.RenameAccessoryResponse{}, nil
}

func unpair(tx *entity.Tx, req *pb.UnpairAccessoryRequest) (*pb.UnpairAccessoryResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if a, ok := paired.Get(tx, pb.AccessoryKey{Id: req.Id}); ok {
		paired.Delete(tx, pb.AccessoryKey{Id: req.Id})
		logChange(tx, pb.AccessoryEntry_UNPAIRED, a.Name)
	}
	return &pb.UnpairAccessoryResponse{}, nil
}

func list(v *entity.View, _ *pb.ListAccessoriesRequest) (*pb.ListAccessoriesResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	resp := &pb.ListAccessoriesResponse{}
	for _, a := range paired.Scan(v, nil) {
		resp.Accessories = append(resp.Accessories, a)
	}
	for _, e := range entries.ScanBefore(v, pb.AccessoryEntryKey{Id: math.MaxUint64}) {
		resp.Log = append(resp.Log, e)
	}
	return resp, nil
}

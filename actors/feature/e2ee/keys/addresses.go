package keys

import (
	"cmp"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

var addresses = entity.TableBy[pb.DeviceKeysKey]()

var addressTTL = policy.NewDuration("address_ttl", 45*day, policy.Setting[time.Duration]{Min: 7 * day, Max: 90 * day,
	About: "is how long an offline device keeps receiving end-to-end encrypted messages. Afterward, the server deletes its " +
		"public keys and its mailbox."})

const (
	// maxAddresses limits a user's encryption devices, because senders encrypt each key for all of them.
	maxAddresses = 16
	// maxAddressBytes fits an age X25519 recipient, which has 62 characters.
	maxAddressBytes = 64
	// maxMutedChats and maxTagBytes keep an address's row small, because each delivery reads it.
	maxMutedChats, maxTagBytes = 500, 16
)

func publish(tx *entity.Tx, req *pb.PublishKeysRequest) (*pb.PublishKeysResponse, error) {
	if err := cmp.Or(
		requireEnabled(tx),
		validateAddress(req.Address),
		validateKey("device_keys", req.DeviceKeys, maxKeyBytes),
		validatePrekeys(req),
		validateMuted(req.Muted),
	); err != nil {
		return nil, err
	}
	if identity, ok := user.Identities.Get(tx); !ok || identity.MasterKey != req.MasterKey {
		return nil, errIdentityChanged
	}
	key := pb.DeviceKeysKey{Address: req.Address}
	device := tx.Caller().Device
	old, known := addresses.Get(tx, key)
	if old.GetDeviceId() != device { // A key store keeps its address when its device ID changes.
		removeAddresses(tx, func(other *pb.DeviceKeys) bool { return other.DeviceId == device })
	}
	if !known && addresses.Count(tx, nil) >= maxAddresses {
		return nil, errTooManyAddresses.With(maxAddresses)
	}
	row := addresses.Edit(tx, key)
	row.DeviceId = device
	row.DeviceKeys = req.DeviceKeys
	row.PublishedAt = today(tx)
	row.Muted = req.Muted
	storePrekeys(tx, req, row)
	if !proto.Equal(row, old) {
		addresses.Put(tx, key, row)
	}
	if row.PublishedAt != old.GetPublishedAt() {
		scheduleExpiry(tx, req.Address, row)
	}
	if row.DeviceKeys != old.GetDeviceKeys() || row.DeviceId != old.GetDeviceId() {
		announce(tx)
	}
	return &pb.PublishKeysResponse{OneTimeKeys: countOneTimeKeys(tx, req.Address), HasFallbackKey: hasFallbackKey(row)}, nil
}

func validateAddress(address string) error {
	if address == "" || len(address) > maxAddressBytes || strings.Trim(address, "abcdefghijklmnopqrstuvwxyz0123456789") != "" {
		return entity.ErrFieldInvalid.With("address", "must be 1 to 64 lowercase letters and digits")
	}
	return nil
}

func validateMuted(chats []*pb.MutedChat) error {
	if len(chats) > maxMutedChats {
		return entity.ErrFieldInvalid.With("muted", "must have at most 500 chats")
	}
	for _, chat := range chats {
		if err := validateKey("muted.tag", string(chat.Tag), maxTagBytes); err != nil {
			return err
		}
	}
	return nil
}

// addressOf returns the row of an address, or nil if it is unknown or malformed.
func addressOf(v entity.Viewer, address string) *pb.DeviceKeys {
	if validateAddress(address) != nil {
		return nil
	}
	row, _ := addresses.Get(v, pb.DeviceKeysKey{Address: address})
	return row
}

// addressOfDevice returns "" if a device has published no address.
func addressOfDevice(v entity.Viewer, device string) string {
	for key, row := range addresses.Scan(v, nil) {
		if row.DeviceId == device {
			return key.Address
		}
	}
	return ""
}

// requireOwnAddress returns the row of an address that the calling device has published.
func requireOwnAddress(v entity.Viewer, address string) (*pb.DeviceKeys, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	row := addressOf(v, address)
	if row == nil || row.DeviceId != v.Caller().Device {
		return nil, user.ErrAddressNotFound
	}
	return row, nil
}

// today returns the start of the current day in UTC, in Unix milliseconds.
func today(v entity.Viewer) int64 { return v.Now().Truncate(day).UnixMilli() }

// removeUnlisted deletes the addresses of devices that are no longer signed in.
func removeUnlisted[E proto.Message](tx *entity.Tx, _ E) error {
	if removeAddresses(tx, func(row *pb.DeviceKeys) bool { return !user.Devices.Has(tx, pb.DeviceKey{Device: row.DeviceId}) }) {
		announce(tx)
	}
	return nil
}

// removeAddresses deletes the matching addresses, and reports whether there were any.
func removeAddresses(tx *entity.Tx, match func(*pb.DeviceKeys) bool) (removed bool) {
	for key, row := range addresses.Scan(tx, nil) {
		if match(row) {
			removeAddress(tx, key.Address)
			removed = true
		}
	}
	return removed
}

func removeAddress(tx *entity.Tx, address string) {
	addresses.Delete(tx, pb.DeviceKeysKey{Address: address})
	mailboxes.Delete(tx, pb.MailboxStateKey{Address: address})
	oneTimeKeys.DeleteAll(tx, pb.OneTimeKeyByAddress(address))
	envelopes.DeleteAll(tx, pb.EnvelopeByAddress(address))
	tx.CancelTimer(entity.Key(address), &pb.ExpireAddressRequest{})
}

// scheduleExpiry sets the timer for the address and its oldest envelope. For an empty mailbox, it assumes an
// envelope from today, so that a delivery never has to set a timer.
func scheduleExpiry(tx *entity.Tx, address string, row *pb.DeviceKeys) {
	oldest := today(tx)
	for _, e := range envelopes.Scan(tx, pb.EnvelopeByAddress(address)) {
		oldest = min(oldest, e.Day)
		break
	}
	due := max(min(addressExpiry(tx, row), oldest+envelopeTTL.Milliseconds()), tx.Soon().UnixMilli())
	tx.TellAtAnonymous(entity.Key(address), time.UnixMilli(due), &pb.ExpireAddressRequest{Address: address})
}

func addressExpiry(v entity.Viewer, row *pb.DeviceKeys) int64 {
	return row.PublishedAt + addressTTL.Of(v).Milliseconds()
}

func expire(tx *entity.Tx, req *pb.ExpireAddressRequest) (*pb.ExpireAddressResponse, error) {
	now := tx.Now().UnixMilli()
	switch row := addressOf(tx, req.Address); {
	case row == nil:
	case addressExpiry(tx, row) <= now:
		removeAddress(tx, req.Address)
		announce(tx)
	default:
		deleteOldest(tx, req.Address, func(_ uint64, e *pb.Envelope) bool { return e.Day+envelopeTTL.Milliseconds() <= now })
		scheduleExpiry(tx, req.Address, row)
	}
	return &pb.ExpireAddressResponse{}, nil
}

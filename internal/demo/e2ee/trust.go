package e2ee

import (
	"context"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"filippo.io/age"
	"maunium.net/go/mautrix/crypto/signatures"
	"maunium.net/go/mautrix/id"

	"kith.example/actors/pb"
)

// An identity contains a user's public cross-signing keys. The zero value means that they have none.
type identity struct{ master, selfSigning id.Ed25519 }

// userKeys contains what the device knows about a user.
type userKeys struct {
	pinned  identity     // the first identity seen, or the last one accepted
	current identity     // the last valid identity that the server returned
	former  []id.Ed25519 // master keys that were pinned earlier
	devices []peerDevice // the devices that current has signed, except for this one
}

type deviceID struct{ user, address string }

// A peerDevice is a device whose signatures have been verified.
type peerDevice struct {
	deviceID
	curve   id.Curve25519
	signing id.Ed25519
	master  id.Ed25519 // of the identity that signed the device
}

// ChangedIdentities returns the users whose identity differs from the pinned one. The device sends them
// nothing.
func (d *Device) ChangedIdentities() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(d.users)), func(user string) bool { return !d.identityChanged(user) })
}

func (d *Device) identityChanged(user string) bool {
	keys := d.users[user]
	return keys != nil && keys.current.master != keys.pinned.master
}

// AcceptIdentity pins another user's changed identity, so that sending resumes.
func (d *Device) AcceptIdentity(user string) {
	if user == d.user || !d.identityChanged(user) {
		return
	}
	keys := d.users[user]
	keys.former = append(keys.former, keys.pinned.master)
	keys.pinned = keys.current
	for _, c := range d.conversations {
		c.roster = nil
	}
}

// SafetyNumber returns the 60 digits that two users compare to verify each other's current identities.
func (d *Device) SafetyNumber(ctx context.Context, user string) (string, error) {
	if err := d.fetchKeys(ctx, user); err != nil {
		return "", err
	}
	theirs := d.users[user].current.master
	if theirs == "" {
		return "", ErrNoDevice
	}
	halves := []string{fingerprint(d.user, d.users[d.user].pinned.master), fingerprint(user, theirs)}
	slices.Sort(halves)
	return strings.Join(halves, ""), nil
}

func fingerprint(user string, master id.Ed25519) (digits string) {
	sum := sha512.Sum512([]byte(string(matrixUser(user)) + "|" + string(master)))
	for group := range slices.Chunk(sum[:30], 5) {
		var n uint64
		for _, b := range group {
			n = n<<8 | uint64(b)
		}
		digits += fmt.Sprintf("%05d", n%100_000)
	}
	return digits
}

func matrixUser(user string) id.UserID {
	return id.UserID(fmt.Sprintf("@%x:kith", sha256.Sum256([]byte(user))))
}

// isTrusted reports whether a master key is, or once was, the pinned one of a user.
func (d *Device) isTrusted(user string, master id.Ed25519) bool {
	keys := d.users[user]
	return keys != nil && (master == keys.pinned.master || slices.Contains(keys.former, master))
}

// maxBatch is the server's limit on the users, addresses or envelopes in one request.
const maxBatch = 100

// fetchKeys updates d.users for the given users.
func (d *Device) fetchKeys(ctx context.Context, users ...string) error {
	for len(users) > 0 {
		req := &pb.GetKeysRequest{UserIds: users[:min(len(users), maxBatch)]}
		resp := &pb.GetKeysResponse{}
		if err := d.call(ctx, "Keys.Get", req, resp); err != nil {
			return err
		}
		if !slices.EqualFunc(resp.Users, req.UserIds[:min(max(len(resp.Users), 1), len(req.UserIds))], isKeysOf) {
			return errors.New("the server returned the keys of other users")
		}
		for _, keys := range resp.Users {
			d.storeKeys(keys)
		}
		users = users[len(resp.Users):]
	}
	return nil
}

func isKeysOf(keys *pb.UserKeys, user string) bool { return keys.UserId == user }

// storeKeys verifies a user's keys, and pins the identity on first use.
func (d *Device) storeKeys(keys *pb.UserKeys) {
	known := d.users[keys.UserId]
	if known == nil {
		known = &userKeys{}
		d.users[keys.UserId] = known
	}
	known.devices = nil
	current, ok := verifyIdentity(keys)
	if !ok {
		return
	}
	known.current = current
	if known.pinned.master == "" || known.pinned.master == current.master {
		known.pinned = current
	}
	for _, listed := range keys.Devices {
		device, ok := verifyDevice(keys.UserId, current, json.RawMessage(listed.DeviceKeys))
		if ok && device.address == listed.Address && device.deviceID != (deviceID{d.user, d.Address()}) {
			known.devices = append(known.devices, device)
		}
	}
}

// signedKeys contains the fields of a cross-signing key or of device keys.
type signedKeys struct {
	UserID   id.UserID         `json:"user_id"`
	DeviceID string            `json:"device_id"`
	Usage    []string          `json:"usage"`
	Keys     map[string]string `json:"keys"`
}

func verifyIdentity(keys *pb.UserKeys) (identity, bool) {
	master := crossSigningKey(keys.UserId, "master", keys.MasterKey)
	selfSigning := crossSigningKey(keys.UserId, "self_signing", keys.SelfSigningKey)
	return identity{master, selfSigning}, selfSigning != "" && isSigned(json.RawMessage(keys.SelfSigningKey), keys.UserId, master.String(), master)
}

// crossSigningKey returns the public key in a cross-signing key object, or "" if the object is invalid.
func crossSigningKey(user, usage, object string) id.Ed25519 {
	var parsed signedKeys
	if json.Unmarshal([]byte(object), &parsed) == nil && parsed.UserID == matrixUser(user) && slices.Contains(parsed.Usage, usage) && len(parsed.Keys) == 1 {
		for _, key := range parsed.Keys {
			return id.Ed25519(key)
		}
	}
	return ""
}

// verifyDevice checks that device keys belong to a user, and are signed by both the device and the identity.
func verifyDevice(user string, owner identity, object json.RawMessage) (peerDevice, bool) {
	var parsed signedKeys
	if json.Unmarshal(object, &parsed) != nil || parsed.UserID != matrixUser(user) {
		return peerDevice{}, false
	}
	address := parsed.DeviceID
	device := peerDevice{deviceID{user, address}, id.Curve25519(parsed.Keys["curve25519:"+address]), id.Ed25519(parsed.Keys["ed25519:"+address]), owner.master}
	_, err := age.ParseX25519Recipient(address)
	return device, err == nil && isSigned(object, user, address, device.signing) && isSigned(object, user, owner.selfSigning.String(), owner.selfSigning)
}

func isSigned(object json.RawMessage, user, keyName string, key id.Ed25519) bool {
	ok, err := signatures.VerifySignatureJSON(object, matrixUser(user), keyName, key)
	return ok && err == nil
}

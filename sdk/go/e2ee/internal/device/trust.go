package device

import (
	"crypto/sha256"
	"crypto/sha512"
	"fmt"
	"slices"
	"strings"

	"filippo.io/age"

	"kith.example/sdk/go/api"
	"kith.example/sdk/go/e2ee/internal/ratchet"
)

// An identity contains a user's public cross-signing keys. The zero value means that they have none.
type identity struct {
	Master      string
	SelfSigning string
}

// userKeys is the row with what the device knows about a user.
type userKeys struct {
	Pinned  identity // the first identity seen, or the last one accepted
	Current identity // the last valid identity that the server returned
	// Changed stays set until the user accepts, even if the server returns to the pinned identity.
	Changed  bool
	Verified bool
	Erased   bool         // the account was deleted, with its messages
	Devices  []peerDevice // the devices that Current has signed, except for this one
}

// A peerDevice is a device whose signatures have been verified.
type peerDevice struct {
	User    string
	Address string
	Curve   string
	Signing string
	Master  string // of the identity that signed the device
}

func (d *Device) keysOf(user string) *userKeys { return track[userKeys](d.store, keyOf("user", user)) }

// IdentityChanged reports whether a user's identity waits for AcceptIdentity. The device sends them nothing.
func (d *Device) IdentityChanged(user string) bool { return d.keysOf(user).Changed }

// AcceptIdentity pins another user's changed identity, so that sending resumes.
func (d *Device) AcceptIdentity(user string) {
	keys := d.keysOf(user)
	if !keys.Changed {
		return
	}
	keys.Pinned = keys.Current
	keys.Changed = false
	for id, c := range d.chats {
		if slices.Contains(c.ChangedUsers, user) {
			d.chat(id).ChangedUsers = without(c.ChangedUsers, user)
			c.forgetRoster()
		}
	}
}

func without[T comparable](list []T, unwanted ...T) []T {
	return slices.DeleteFunc(slices.Clone(list), func(item T) bool { return slices.Contains(unwanted, item) })
}

func with[T comparable](list []T, item T) []T {
	if slices.Contains(list, item) {
		return list
	}
	return append(list, item)
}

// A Safety describes another user's identity.
type Safety struct {
	Number   string // 60 digits, which both users' devices show
	Verified bool
	Changed  bool
}

// Safety fetches a user's identity. A pinned identity can also be compared offline.
func (d *Device) Safety(user string) (Safety, error) {
	err := d.requireReady()
	if err == nil {
		err = d.fetchKeys(user)
	}
	switch {
	case d.keysOf(user).Current.Master != "" && d.state.Status == Ready:
		return d.safetyOf(user), nil
	case err != nil:
		return Safety{}, err
	}
	return Safety{}, newError("not_found", "peer_has_no_device", ErrNoDevice.Message)
}

func (d *Device) safetyOf(user string) Safety {
	keys := d.keysOf(user)
	halves := []string{fingerprint(d.user, d.self.Master), fingerprint(user, keys.Current.Master)}
	slices.Sort(halves)
	return Safety{strings.Join(halves, ""), keys.Verified, keys.Changed}
}

// SetVerified marks an identity as verified, which also accepts it. It has no effect unless number is its safety number.
func (d *Device) SetVerified(user, number string, verified bool) {
	if d.safetyOf(user).Number != number {
		return
	}
	if verified {
		d.AcceptIdentity(user)
	}
	d.keysOf(user).Verified = verified
}

func fingerprint(user, master string) string {
	var digits strings.Builder
	sum := sha512.Sum512([]byte(matrixUser(user) + "|" + master))
	for group := range slices.Chunk(sum[:30], 5) {
		var n uint64
		for _, b := range group {
			n = n<<8 | uint64(b)
		}
		fmt.Fprintf(&digits, "%05d", n%100_000)
	}
	return digits.String()
}

func matrixUser(user string) string { return fmt.Sprintf("@%x:kith", sha256.Sum256([]byte(user))) }

// maxBatch is the server's limit on the users, addresses or envelopes in one request.
const maxBatch = 100

// fetchKeys updates the rows of the given users.
func (d *Device) fetchKeys(users ...string) error {
	for len(users) > 0 {
		req := &api.GetKeysRequest{UserIds: users[:min(len(users), maxBatch)]}
		resp := &api.GetKeysResponse{}
		if err := d.call("Keys.Get", req, resp); err != nil {
			return err
		}
		if !slices.EqualFunc(resp.Users, req.UserIds[:min(max(len(resp.Users), 1), len(req.UserIds))], isKeysOf) {
			return newError("offline", "invalid_keys", "the server returned the keys of other users")
		}
		for _, keys := range resp.Users {
			d.storeKeys(keys)
		}
		users = users[len(resp.Users):]
	}
	return nil
}

func isKeysOf(keys *api.UserKeys, user string) bool { return keys.GetUserId() == user }

// storeKeys verifies a user's keys, and pins the identity on first use.
func (d *Device) storeKeys(keys *api.UserKeys) {
	user := keys.UserId
	known := d.keysOf(user)
	known.Devices = nil
	known.Erased = keys.MessagesErased
	current, ok := verifyIdentity(user, keys.MasterKey, keys.SelfSigningKey)
	if !ok {
		return
	}
	if user == d.user && current.Master != d.self.Master {
		d.needsAccount = true
		return
	}
	known.Current = current
	if known.Pinned.Master == "" || known.Pinned.Master == current.Master {
		known.Pinned = current
	} else {
		d.reportChange(user)
	}
	for _, listed := range keys.Devices {
		device, ok := verifyDevice(user, current, []byte(listed.DeviceKeys))
		if ok && device.Address == listed.Address && device != d.self {
			known.Devices = append(known.Devices, device)
		}
	}
}

// reportChange blocks the chats of a user whose identity has changed.
func (d *Device) reportChange(user string) {
	keys := d.keysOf(user)
	keys.Changed = true
	keys.Verified = false
	for id, c := range d.chats {
		if c.Peer == user || slices.Contains(c.Members, user) {
			d.chat(id).checkIdentity(user)
		}
	}
}

// signedKeys contains the fields of a cross-signing key or of device keys.
type signedKeys struct {
	UserID   string            `json:"user_id"`
	DeviceID string            `json:"device_id"`
	Usage    []string          `json:"usage"`
	Keys     map[string]string `json:"keys"`
}

func verifyIdentity(user, masterObject, selfSigningObject string) (identity, bool) {
	master := crossSigningKey(user, "master", masterObject)
	selfSigning := crossSigningKey(user, "self_signing", selfSigningObject)
	return identity{master, selfSigning}, selfSigning != "" && isSigned([]byte(selfSigningObject), user, master, master)
}

// crossSigningKey returns the public key in a cross-signing key object, or "" if the object is invalid.
func crossSigningKey(user, usage, object string) string {
	var parsed signedKeys
	if parseJSON([]byte(object), &parsed) && parsed.UserID == matrixUser(user) && slices.Contains(parsed.Usage, usage) && len(parsed.Keys) == 1 {
		for _, key := range parsed.Keys {
			return key
		}
	}
	return ""
}

// verifyDevice checks that device keys belong to a user, and are signed by both the device and the identity.
func verifyDevice(user string, owner identity, object []byte) (peerDevice, bool) {
	var parsed signedKeys
	if !parseJSON(object, &parsed) || parsed.UserID != matrixUser(user) {
		return peerDevice{}, false
	}
	address := parsed.DeviceID
	device := peerDevice{user, address, parsed.Keys["curve25519:"+address], parsed.Keys["ed25519:"+address], owner.Master}
	_, err := age.ParseX25519Recipient(address)
	return device, err == nil && isSigned(object, user, address, device.Signing) && isSigned(object, user, owner.SelfSigning, owner.SelfSigning)
}

func isSigned(object []byte, user, keyName, key string) bool {
	return ratchet.VerifyJSON(object, matrixUser(user), keyName, key) == nil
}

package device

import (
	"crypto/sha256"
	"slices"

	"filippo.io/age"

	"kith.example/sdk/go/api"
	"kith.example/sdk/go/e2ee/internal/ratchet"
)

const (
	// maxMailboxPages limits one pass to the capacity of a mailbox, so that a flood cannot block other work.
	maxMailboxPages = 100
	// maxHashes is the number of envelopes that are recognized as duplicates. Olm rejects an older one.
	maxHashes = 300
	hashBytes = 15
)

// readMailbox processes and acknowledges the waiting envelopes.
func (d *Device) readMailbox() (err error) {
	d.needsMailbox = false
	defer func() { d.needsMailbox = d.needsMailbox || err != nil }()
	for range maxMailboxPages {
		page := &api.ReadMailboxResponse{}
		err := d.call("Mailbox.Read", &api.ReadMailboxRequest{Address: d.self.Address}, page)
		if hasReason(err, "address_not_found") { // It has expired, or the server was restored.
			d.needsAccount = true
			return ErrStarting
		}
		if err == nil {
			err = d.receivePage(page.Envelopes)
		}
		if err != nil || d.store.readOnly {
			return err
		}
		if !page.More {
			return d.replenishKeys(page.OneTimeKeys, page.HasFallbackKey)
		}
	}
	d.needsMailbox = true
	return nil
}

func (d *Device) receivePage(items []*api.ReadMailboxResponse_Item) error {
	if len(items) == 0 {
		return nil
	}
	key, err := age.ParseX25519Identity(d.account().AddressKey)
	if err != nil {
		return err
	}
	fetched := map[string]bool{}
	for _, item := range items {
		var e envelope
		if plain, err := unseal(key, item.Body); err != nil || !parseJSON(plain, &e) || e.Content.Algorithm != olmAlgorithm {
			continue
		}
		isSender := func(device peerDevice) bool { return device.Curve == e.Content.SenderKey }
		if !fetched[e.Sender] && !slices.ContainsFunc(d.keysOf(e.Sender).Devices, isSender) {
			if err := d.fetchKeys(e.Sender); IsRefusal(err) {
				continue // The sender is not a user ID.
			} else if err != nil {
				return err
			}
			fetched[e.Sender] = true
		}
		d.receiveEnvelope(&e, item)
	}
	if d.store.readOnly {
		return nil
	}
	return d.call("Mailbox.Ack", &api.AckMailboxRequest{Address: d.self.Address, Through: items[len(items)-1].Number}, &api.AckMailboxResponse{})
}

// isDuplicate records an envelope, and reports whether it has arrived before.
func (d *Device) isDuplicate(e *envelope) bool {
	hashes := track[[][hashBytes]byte](d.store, "envelopes.")
	sum := sha256.Sum256(encodeJSON(e))
	hash := [hashBytes]byte(sum[:])
	if slices.Contains(*hashes, hash) {
		return true
	}
	*hashes = append((*hashes)[max(0, len(*hashes)-maxHashes+1):], hash)
	return false
}

func (d *Device) receiveEnvelope(e *envelope, item *api.ReadMailboxResponse_Item) {
	if d.isDuplicate(e) {
		return
	}
	session, plain := d.decryptOlm(e)
	if session == nil {
		d.reportFailure(e, item.KeysOnly)
		return
	}
	var event olmEvent
	if !parseJSON(plain, &event) {
		return
	}
	sender, ok := d.authenticate(e, &event)
	if !ok || d.account().Olm.ConsumePrekey(session) != nil {
		return
	}
	d.linkTo(sender.User, sender.Curve).use(session)
	d.dispatch(sender, &event, item)
}

// decryptOlm returns an envelope's plaintext and the session that decrypted it, which can be new. It returns nil
// on failure.
func (d *Device) decryptOlm(e *envelope) (*ratchet.Session, []byte) {
	message := e.Content.Ciphertext[d.self.Curve]
	for _, session := range d.linkTo(e.Sender, e.Content.SenderKey).Sessions {
		if plain, err := session.Decrypt(message); err == nil {
			return session, plain
		}
		if session.WasStartedBy(message) {
			return nil, nil // A fallback key would otherwise start the same session again.
		}
	}
	session, plain, err := d.account().Olm.AcceptSession(e.Content.SenderKey, message)
	if err != nil {
		return nil, nil
	}
	return session, plain
}

// authenticate returns the device that sent an event, if its user's identity has signed it and the event is
// addressed to this device.
func (d *Device) authenticate(e *envelope, event *olmEvent) (peerDevice, bool) {
	if event.Sender != matrixUser(e.Sender) || event.Recipient != matrixUser(d.user) || event.RecipientKeys.Ed25519 != d.self.Signing {
		return peerDevice{}, false
	}
	keys := d.keysOf(e.Sender)
	isSender := func(device peerDevice) bool {
		return device.Curve == e.Content.SenderKey && device.Signing == event.Keys.Ed25519
	}
	if i := slices.IndexFunc(keys.Devices, isSender); i >= 0 {
		return keys.Devices[i], true
	}
	// The device may have signed out since it sent the event.
	for _, owner := range []identity{keys.Pinned, keys.Current} {
		if device, ok := verifyDevice(e.Sender, owner, event.SenderDeviceKeys); ok && isSender(device) {
			return device, true
		}
	}
	return peerDevice{}, false
}

func (d *Device) dispatch(sender peerDevice, event *olmEvent, item *api.ReadMailboxResponse_Item) {
	switch {
	case event.Type == "m.room_key":
		handle(sender, event, d.receiveRoomKey)
	case event.Type == "kith.repair":
		handle(sender, event, d.receiveRepairRequest)
	case event.Type == "kith.resend":
		handle(sender, event, d.receiveResend)
	case item.KeysOnly && (!item.Blocked || event.Type != "kith.secret"):
	case event.Type == "kith.secret":
		handle(sender, event, func(sender peerDevice, e secretEvent) { d.receiveSecret(sender, e, item) })
	case event.Type == "kith.retry":
		d.receiveRetry(sender)
	}
}

// handle calls a handler with an event's content, unless that is malformed.
func handle[T any](sender peerDevice, event *olmEvent, handler func(peerDevice, T)) {
	var content T
	if parseJSON(event.Content, &content) {
		handler(sender, content)
	}
}

// A retryState is the state of the kith.retry requests to one user.
type retryState struct {
	sentAt int64
	due    int64
}

// reportFailure handles a message that Olm could not decrypt. A lost Megolm key needs no kith.retry, because
// its messages are repaired.
func (d *Device) reportFailure(e *envelope, keysOnly bool) {
	d.suspect(e.Sender, e.Content.SenderKey)
	if !keysOnly && len(d.keysOf(e.Sender).Devices) > 0 {
		d.requestRetry(e.Sender, retryEvery)
	}
}

// requestRetry schedules a kith.retry for at least interval after the previous one.
func (d *Device) requestRetry(user string, interval int64) {
	if d.retries[user] == nil {
		d.retries[user] = &retryState{due: never}
	}
	r := d.retries[user]
	r.due = min(r.due, r.sentAt+interval)
}

func (d *Device) sendRetries() error {
	for user, r := range d.retries {
		if d.now() < r.due {
			continue
		}
		if _, err := d.sendEvents(0, toEach(d.keysOf(user).Devices, "kith.retry", struct{}{})); ignoreRefusal(err) != nil {
			return err
		}
		*r = retryState{sentAt: d.now(), due: never}
	}
	return nil
}

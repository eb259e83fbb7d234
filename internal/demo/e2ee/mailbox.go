package e2ee

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"slices"
	"time"

	"maunium.net/go/mautrix/crypto/olm"
	"maunium.net/go/mautrix/id"

	"kith.example/actors/pb"
)

// maxMailboxPages limits one pass to the capacity of a mailbox, so that a flood cannot block Sync.
const maxMailboxPages = 100

// readMailbox processes and acknowledges the waiting envelopes.
func (d *Device) readMailbox(ctx context.Context) error {
	for range maxMailboxPages {
		page := &pb.ReadMailboxResponse{}
		err := d.call(ctx, "Mailbox.Read", &pb.ReadMailboxRequest{Address: d.Address()}, page)
		if refusal(err).Reason == "address_not_found" { // It has expired, or the server was restored.
			d.fallbackAt = time.Time{}
			return d.publish(ctx, 0, false)
		}
		if err == nil {
			err = d.receivePage(ctx, page.Envelopes)
		}
		if err != nil {
			return err
		}
		if !page.More {
			return d.replenishKeys(ctx, page.OneTimeKeys, page.HasFallbackKey)
		}
	}
	return nil
}

func (d *Device) receivePage(ctx context.Context, items []*pb.ReadMailboxResponse_Item) error {
	if len(items) == 0 {
		return nil
	}
	fetched := map[string]bool{}
	for _, item := range items {
		var e envelope
		if plain, err := unseal(d.envelopeKey, item.Body); err != nil || json.Unmarshal(plain, &e) != nil || e.Content.Algorithm != olmAlgorithm {
			continue
		}
		if !fetched[e.Sender] {
			if err := d.fetchKeys(ctx, e.Sender); isInvalid(err) {
				continue // The sender is not a user ID.
			} else if err != nil {
				return err
			}
			fetched[e.Sender] = true
		}
		d.receiveEnvelope(&e, item)
	}
	return d.call(ctx, "Mailbox.Ack", &pb.AckMailboxRequest{Address: d.Address(), Through: items[len(items)-1].Number}, &pb.AckMailboxResponse{})
}

func (d *Device) receiveEnvelope(e *envelope, item *pb.ReadMailboxResponse_Item) {
	message := e.Content.Ciphertext[d.curveKey()]
	if !d.seen.add(sha256.Sum256(encodeJSON(e))) {
		return
	}
	session, plain := d.decryptOlm(linkID{e.Sender, e.Content.SenderKey}, message)
	if session == nil {
		d.reportFailure(e.Sender, e.Content.SenderKey, item.KeysOnly)
		return
	}
	var event olmEvent
	if json.Unmarshal(plain, &event) != nil {
		return
	}
	sender, ok := d.authenticate(e, &event)
	if !ok || d.account.RemoveOneTimeKeys(session) != nil {
		return
	}
	d.linkTo(sender).use(session)
	d.dispatch(sender, &event, item)
}

// decryptOlm returns a message's plaintext and the session that decrypted it, which can be new. It returns nil
// on failure.
func (d *Device) decryptOlm(from linkID, message olmMessage) (olm.Session, []byte) {
	if l := d.links[from]; l != nil {
		for _, session := range l.sessions {
			if plain, err := session.Decrypt(message.Body, message.Type); err == nil {
				return session, plain
			}
			if replayed, err := session.MatchesInboundSession(message.Body); message.Type == id.OlmMsgTypePreKey && err == nil && replayed {
				return nil, nil // A fallback key would otherwise start the same session again.
			}
		}
	}
	if message.Type != id.OlmMsgTypePreKey {
		return nil, nil
	}
	session, err := d.account.NewInboundSessionFrom(&from.curve, message.Body)
	if err != nil {
		return nil, nil
	}
	plain, err := session.Decrypt(message.Body, message.Type)
	if err != nil {
		return nil, nil
	}
	return session, plain
}

// authenticate returns the device that sent an event, if its user's identity has signed it and the event is
// addressed to this device.
func (d *Device) authenticate(e *envelope, event *olmEvent) (peerDevice, bool) {
	if event.Sender != matrixUser(e.Sender) || event.Recipient != matrixUser(d.user) || event.RecipientKeys.Ed25519 != d.signingKey() {
		return peerDevice{}, false
	}
	keys := d.users[e.Sender]
	isSender := func(device peerDevice) bool {
		return device.curve == e.Content.SenderKey && device.signing == event.Keys.Ed25519
	}
	if i := slices.IndexFunc(keys.devices, isSender); i >= 0 {
		return keys.devices[i], true
	}
	// The device may have signed out since it sent the event.
	for _, owner := range []identity{keys.pinned, keys.current} {
		if device, ok := verifyDevice(e.Sender, owner, event.SenderDeviceKeys); ok && isSender(device) {
			return device, true
		}
	}
	return peerDevice{}, false
}

func (d *Device) dispatch(sender peerDevice, event *olmEvent, item *pb.ReadMailboxResponse_Item) {
	switch {
	case event.Type == "m.room_key":
		handle(sender, event, d.receiveRoomKey)
	case event.Type == "kith.repair":
		handle(sender, event, d.receiveRepairRequest)
	case event.Type == "kith.resend":
		handle(sender, event, d.receiveResend)
	case item.KeysOnly && !(item.Blocked && event.Type == "kith.secret"):
	case event.Type == "kith.secret":
		handle(sender, event, func(sender peerDevice, e secretEvent) { d.receiveSecret(sender, e, item) })
	case event.Type == "kith.retry":
		d.receiveRetry(sender)
	}
}

// handle calls a handler with an event's content, unless that is malformed.
func handle[T any](sender peerDevice, event *olmEvent, handler func(peerDevice, T)) {
	var content T
	if json.Unmarshal(event.Content, &content) == nil {
		handler(sender, content)
	}
}

// A retry is the state of the kith.retry requests to one user.
type retry struct {
	sentAt time.Time
	due    time.Time // zero unless a request is waiting
}

// reportFailure handles a message that Olm could not decrypt. A lost Megolm key needs no kith.retry, because
// its messages are repaired.
func (d *Device) reportFailure(user string, curve id.Curve25519, keysOnly bool) {
	if l := d.links[linkID{user, curve}]; l != nil {
		l.suspect(d.cfg.Now())
	}
	if !keysOnly && len(d.users[user].devices) > 0 {
		d.requestRetry(user, retryEvery)
	}
}

// requestRetry schedules a kith.retry for at least interval after the previous one.
func (d *Device) requestRetry(user string, interval time.Duration) {
	if d.retries[user] == nil {
		d.retries[user] = &retry{}
	}
	r := d.retries[user]
	if due := r.sentAt.Add(interval); r.due.IsZero() || due.Before(r.due) {
		r.due = due
	}
}

func (d *Device) sendRetries(ctx context.Context) error {
	for user, r := range d.retries {
		if r.due.IsZero() || d.cfg.Now().Before(r.due) {
			continue
		}
		if _, err := d.sendEvents(ctx, 0, toEach(d.users[user].devices, "kith.retry", struct{}{})); err != nil {
			return err
		}
		*r = retry{sentAt: d.cfg.Now()}
	}
	return nil
}

// maxRecentHashes is the capacity of a mailbox. Olm rejects an older duplicate, which only causes a kith.retry.
const maxRecentHashes = 10_000

// recentHashes is a set that holds at least the last maxRecentHashes entries.
type recentHashes struct{ newer, older map[[sha256.Size]byte]bool }

// add reports whether the hash is new.
func (r *recentHashes) add(hash [sha256.Size]byte) bool {
	if r.newer[hash] || r.older[hash] {
		return false
	}
	if r.newer == nil || len(r.newer) == maxRecentHashes {
		r.older = r.newer
		r.newer = map[[sha256.Size]byte]bool{}
	}
	r.newer[hash] = true
	return true
}

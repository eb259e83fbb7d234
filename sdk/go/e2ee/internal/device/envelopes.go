package device

import (
	"bytes"
	"encoding/json/jsontext"
	"io"
	"slices"

	"filippo.io/age"

	"kith.example/sdk/go/api"
	"kith.example/sdk/go/e2ee/internal/ratchet"
)

const (
	olmAlgorithm    = "m.olm.v1.curve25519-aes-sha2"
	megolmAlgorithm = "m.megolm.v1.aes-sha2"

	// maxSessions limits the Olm sessions with one device. Older ones are kept for messages that are in transit.
	maxSessions = 10
	// retryEvery limits how often a device sends kith.retry after an Olm failure, or replaces an Olm session.
	retryEvery = minute
	// maxBatchBytes keeps Mailbox.Send below the limit of 64 KiB for a request, also in JSON.
	maxBatchBytes = 42 << 10
)

// An envelope is the content of a mailbox item, after decryption with age.
type envelope struct {
	Sender  string `json:"sender"`
	Content struct {
		Algorithm  string                     `json:"algorithm"`
		SenderKey  string                     `json:"sender_key"`
		Ciphertext map[string]ratchet.Message `json:"ciphertext"` // by the recipient's key
	} `json:"content"`
}

// An olmEvent is the plaintext of an Olm message, as Matrix defines it.
type olmEvent struct {
	Type             string         `json:"type"`
	Content          jsontext.Value `json:"content"`
	Sender           string         `json:"sender"`
	Keys             signingKeys    `json:"keys"`
	SenderDeviceKeys jsontext.Value `json:"sender_device_keys"`
	Recipient        string         `json:"recipient"`
	RecipientKeys    signingKeys    `json:"recipient_keys"`
}

type signingKeys struct {
	Ed25519 string `json:"ed25519"`
}

// A link is the row with the Olm sessions with another device.
type link struct {
	Sessions  []*ratchet.Session // the most recently used comes first
	Renew     bool               // whether the next message needs a new session
	RenewedAt int64              // when Renew was last set
	Pass      []byte             // issued by the device in a secret chat
}

// linkTo identifies a device by its user and its Olm key, because an Olm message does not name its address.
func (d *Device) linkTo(user, curve string) *link {
	return track[link](d.store, keyOf("link", user, curve))
}

// use makes a session the one to send with.
func (l *link) use(session *ratchet.Session) {
	others := without(l.Sessions, session)
	l.Sessions = append([]*ratchet.Session{session}, others[:min(len(others), maxSessions-1)]...)
}

// suspect schedules a new session with a device, because one of the two has failed to decrypt.
func (d *Device) suspect(user, curve string) {
	if l := d.linkTo(user, curve); len(l.Sessions) > 0 && d.now()-l.RenewedAt >= retryEvery {
		l.Renew = true
		l.RenewedAt = d.now()
	}
}

// An outgoingEvent is an Olm event for one device.
type outgoingEvent struct {
	to        peerDevice
	eventType string
	content   any
	notifyTag []byte // if set, the event causes a push notification unless the recipient has muted this tag
}

func toEach(devices []peerDevice, eventType string, content any) (events []outgoingEvent) {
	for _, device := range devices {
		events = append(events, outgoingEvent{to: device, eventType: eventType, content: content})
	}
	return events
}

// A delivery is the result of sendEvents.
type delivery struct {
	skipped      bool // a device was untrusted, gone or full
	needsRequest bool // a user must first answer an ordinary message
}

// sendEvents encrypts and sends events, in order. conversation is 0 unless they carry keys or repairs.
func (d *Device) sendEvents(conversation uint64, events []outgoingEvent) (result delivery, err error) {
	total := len(events)
	events = slices.DeleteFunc(events, func(e outgoingEvent) bool {
		keys := d.keysOf(e.to.User)
		return keys.Changed || e.to.Master != keys.Pinned.Master
	})
	if err := d.startSessions(events); err != nil {
		return result, err
	}
	var envelopes []*api.OutgoingEnvelope
	for _, e := range events {
		if l := d.linkTo(e.to.User, e.to.Curve); len(l.Sessions) > 0 {
			body, err := d.encryptEvent(l.Sessions[0], e)
			if err != nil {
				return result, err
			}
			envelopes = append(envelopes, &api.OutgoingEnvelope{
				UserId:  e.to.User,
				Address: e.to.Address,
				Body:    body,
				Pass:    l.Pass,
				Notify:  e.notifyTag != nil,
				Tag:     e.notifyTag,
			})
		}
	}
	result.skipped = len(envelopes) < total
	for len(envelopes) > 0 {
		req := &api.SendEnvelopesRequest{ConversationId: conversation, Envelopes: firstBatch(envelopes)}
		resp := &api.SendEnvelopesResponse{}
		if err := d.call("Mailbox.Send", req, resp); err != nil {
			return result, err
		}
		result.skipped = result.skipped || len(resp.Missing)+len(resp.Full) > 0
		result.needsRequest = result.needsRequest || len(resp.NeedsRequest) > 0
		envelopes = envelopes[len(req.Envelopes):]
	}
	return result, nil
}

// firstBatch returns as many envelopes as fit in one request, and at least one.
func firstBatch(envelopes []*api.OutgoingEnvelope) []*api.OutgoingEnvelope {
	size := 0
	for i, e := range envelopes {
		size += len(e.Body) + len(e.UserId) + len(e.Address) + len(e.Pass)
		if i == maxBatch || i > 0 && size > maxBatchBytes {
			return envelopes[:i]
		}
	}
	return envelopes
}

// startSessions claims a prekey for each recipient that needs a new session.
func (d *Device) startSessions(events []outgoingEvent) error {
	devices := map[[2]string]peerDevice{} // by user and address
	var wanted []*api.DeviceAddress
	for _, e := range events {
		name := [2]string{e.to.User, e.to.Address}
		_, listed := devices[name]
		if l := d.linkTo(e.to.User, e.to.Curve); !listed && (len(l.Sessions) == 0 || l.Renew) {
			devices[name] = e.to
			wanted = append(wanted, &api.DeviceAddress{UserId: e.to.User, Address: e.to.Address})
		}
	}
	for batch := range slices.Chunk(wanted, maxBatch) {
		resp := &api.ClaimKeysResponse{}
		if err := d.call("Keys.Claim", &api.ClaimKeysRequest{Devices: batch}, resp); err != nil {
			return err
		}
		for _, claimed := range resp.Keys {
			d.startSession(devices[[2]string{claimed.UserId, claimed.Address}], []byte(claimed.Key.GetKey()))
		}
	}
	return nil
}

// startSession ignores a prekey that is invalid, or that the device has not signed.
func (d *Device) startSession(device peerDevice, signed []byte) {
	var parsed struct {
		Key string `json:"key"`
	}
	if !parseJSON(signed, &parsed) || !isSigned(signed, device.User, device.Address, device.Signing) {
		return
	}
	if session, err := d.account().Olm.StartSession(device.Curve, parsed.Key); err == nil {
		l := d.linkTo(device.User, device.Curve)
		l.use(session)
		l.Renew = false
	}
}

func (d *Device) encryptEvent(session *ratchet.Session, e outgoingEvent) ([]byte, error) {
	message, err := session.Encrypt(encodeJSON(olmEvent{
		Type:             e.eventType,
		Content:          encodeJSON(e.content),
		Sender:           matrixUser(d.user),
		Keys:             signingKeys{d.self.Signing},
		SenderDeviceKeys: jsontext.Value(d.account().DeviceKeys),
		Recipient:        matrixUser(e.to.User),
		RecipientKeys:    signingKeys{e.to.Signing},
	}))
	if err != nil {
		return nil, err
	}
	recipient, err := age.ParseX25519Recipient(e.to.Address)
	if err != nil {
		return nil, err
	}
	wrapped := envelope{Sender: d.user}
	wrapped.Content.Algorithm = olmAlgorithm
	wrapped.Content.SenderKey = d.self.Curve
	wrapped.Content.Ciphertext = map[string]ratchet.Message{e.to.Curve: message}
	return seal(recipient, encodeJSON(wrapped))
}

func seal(to age.Recipient, plain []byte) ([]byte, error) {
	r, err := age.EncryptReader(bytes.NewReader(plain), to)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

func unseal(key age.Identity, sealed []byte) ([]byte, error) {
	r, err := age.Decrypt(bytes.NewReader(sealed), key)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

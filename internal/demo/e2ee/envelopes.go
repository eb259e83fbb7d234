package e2ee

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"slices"
	"time"

	"filippo.io/age"
	"maunium.net/go/mautrix/crypto/olm"
	"maunium.net/go/mautrix/id"

	"kith.example/actors/pb"
)

const (
	olmAlgorithm    = "m.olm.v1.curve25519-aes-sha2"
	megolmAlgorithm = "m.megolm.v1.aes-sha2"

	// maxSessions limits the Olm sessions with one device. Older ones are kept for messages that are in transit.
	maxSessions = 10
	// retryEvery limits how often a device sends kith.retry after an Olm failure, or replaces an Olm session.
	retryEvery = time.Minute
	// maxBatchBytes keeps Mailbox.Send below the limit of 64 KiB for a request.
	maxBatchBytes = 60 << 10
)

// An envelope is the content of a mailbox item, after decryption with age.
type envelope struct {
	Sender  string `json:"sender"`
	Content struct {
		Algorithm  string                       `json:"algorithm"`
		SenderKey  id.Curve25519                `json:"sender_key"`
		Ciphertext map[id.Curve25519]olmMessage `json:"ciphertext"` // by the recipient's key
	} `json:"content"`
}

type olmMessage struct {
	Type id.OlmMsgType `json:"type"`
	Body string        `json:"body"`
}

// An olmEvent is the plaintext of an Olm message, as Matrix defines it.
type olmEvent struct {
	Type             string          `json:"type"`
	Content          json.RawMessage `json:"content"`
	Sender           id.UserID       `json:"sender"`
	Keys             signingKeys     `json:"keys"`
	SenderDeviceKeys json.RawMessage `json:"sender_device_keys"`
	Recipient        id.UserID       `json:"recipient"`
	RecipientKeys    signingKeys     `json:"recipient_keys"`
}

type signingKeys struct {
	Ed25519 id.Ed25519 `json:"ed25519"`
}

// A linkID identifies a device by its user and its Olm key. An Olm message does not name its address.
type linkID struct {
	user  string
	curve id.Curve25519
}

// A link holds the Olm sessions with another device.
type link struct {
	sessions  []olm.Session // the most recently used comes first
	renew     bool          // whether the next message needs a new session
	renewedAt time.Time     // when renew was last set
	pass      []byte        // issued by the device in a secret chat
}

func (d *Device) linkTo(device peerDevice) *link {
	key := linkID{device.user, device.curve}
	if d.links[key] == nil {
		d.links[key] = &link{}
	}
	return d.links[key]
}

// use makes a session the one to send with.
func (l *link) use(session olm.Session) {
	others := slices.DeleteFunc(l.sessions, func(s olm.Session) bool { return s == session })
	l.sessions = append([]olm.Session{session}, others[:min(len(others), maxSessions-1)]...)
}

// suspect schedules a new session, because one of the two devices has failed to decrypt.
func (l *link) suspect(now time.Time) {
	if now.Sub(l.renewedAt) >= retryEvery {
		l.renew = true
		l.renewedAt = now
	}
}

// An outgoing is an Olm event for one device.
type outgoing struct {
	to        peerDevice
	eventType string
	content   any
	notifyTag []byte // if set, the event causes a push notification unless the recipient has muted this tag
}

func toEach(devices []peerDevice, eventType string, content any) (events []outgoing) {
	for _, device := range devices {
		events = append(events, outgoing{to: device, eventType: eventType, content: content})
	}
	return events
}

// sendEvents encrypts and sends events, in order. conversation is 0 unless they carry keys or repairs. It
// skips devices that are untrusted, gone or full, and then returns false.
func (d *Device) sendEvents(ctx context.Context, conversation uint64, events []outgoing) (complete bool, err error) {
	total := len(events)
	events = slices.DeleteFunc(events, func(e outgoing) bool {
		return d.identityChanged(e.to.user) || e.to.master != d.users[e.to.user].pinned.master
	})
	if err := d.startSessions(ctx, events); err != nil {
		return false, err
	}
	var envelopes []*pb.OutgoingEnvelope
	for _, e := range events {
		if l := d.linkTo(e.to); len(l.sessions) > 0 {
			body, err := d.encryptEvent(l.sessions[0], e)
			if err != nil {
				return false, err
			}
			envelopes = append(envelopes, &pb.OutgoingEnvelope{
				UserId: e.to.user, Address: e.to.address, Body: body, Pass: l.pass, Notify: e.notifyTag != nil, Tag: e.notifyTag,
			})
		}
	}
	complete = len(envelopes) == total
	for len(envelopes) > 0 {
		req := &pb.SendEnvelopesRequest{ConversationId: conversation, Envelopes: firstBatch(envelopes)}
		resp := &pb.SendEnvelopesResponse{}
		if err := d.call(ctx, "Mailbox.Send", req, resp); err != nil {
			return false, err
		}
		complete = complete && len(resp.Missing)+len(resp.Full) == 0
		envelopes = envelopes[len(req.Envelopes):]
	}
	return complete, nil
}

// firstBatch returns as many envelopes as fit in one request, and at least one.
func firstBatch(envelopes []*pb.OutgoingEnvelope) []*pb.OutgoingEnvelope {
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
func (d *Device) startSessions(ctx context.Context, events []outgoing) error {
	devices := map[deviceID]peerDevice{}
	var wanted []*pb.DeviceAddress
	for _, e := range events {
		_, listed := devices[e.to.deviceID]
		if l := d.linkTo(e.to); !listed && (len(l.sessions) == 0 || l.renew) {
			devices[e.to.deviceID] = e.to
			wanted = append(wanted, &pb.DeviceAddress{UserId: e.to.user, Address: e.to.address})
		}
	}
	for batch := range slices.Chunk(wanted, maxBatch) {
		resp := &pb.ClaimKeysResponse{}
		if err := d.call(ctx, "Keys.Claim", &pb.ClaimKeysRequest{Devices: batch}, resp); err != nil {
			return err
		}
		for _, claimed := range resp.Keys {
			d.startSession(devices[deviceID{claimed.UserId, claimed.Address}], json.RawMessage(claimed.Key.GetKey()))
		}
	}
	return nil
}

// startSession ignores a prekey that is invalid, or that the device has not signed.
func (d *Device) startSession(device peerDevice, prekey json.RawMessage) {
	var parsed struct {
		Key id.Curve25519 `json:"key"`
	}
	if json.Unmarshal(prekey, &parsed) != nil || !isSigned(prekey, device.user, device.address, device.signing) {
		return
	}
	if session, err := d.account.NewOutboundSession(device.curve, parsed.Key); err == nil {
		l := d.linkTo(device)
		l.use(session)
		l.renew = false
	}
}

func (d *Device) encryptEvent(session olm.Session, e outgoing) ([]byte, error) {
	messageType, body, err := session.Encrypt(encodeJSON(olmEvent{
		Type: e.eventType, Content: encodeJSON(e.content),
		Sender: matrixUser(d.user), Keys: signingKeys{d.signingKey()}, SenderDeviceKeys: json.RawMessage(d.keysJSON),
		Recipient: matrixUser(e.to.user), RecipientKeys: signingKeys{e.to.signing},
	}))
	if err != nil {
		return nil, err
	}
	recipient, err := age.ParseX25519Recipient(e.to.address)
	if err != nil {
		return nil, err
	}
	wrapped := envelope{Sender: d.user}
	wrapped.Content.Algorithm = olmAlgorithm
	wrapped.Content.SenderKey = d.curveKey()
	wrapped.Content.Ciphertext = map[id.Curve25519]olmMessage{e.to.curve: {messageType, string(body)}}
	return seal(recipient, encodeJSON(wrapped))
}

func seal(to age.Recipient, plain []byte) ([]byte, error) {
	var sealed bytes.Buffer
	w, err := age.Encrypt(&sealed, to)
	if err != nil {
		return nil, err
	}
	if _, err := w.Write(plain); err != nil {
		return nil, err
	}
	err = w.Close()
	return sealed.Bytes(), err
}

func unseal(key age.Identity, sealed []byte) ([]byte, error) {
	r, err := age.Decrypt(bytes.NewReader(sealed), key)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

// encodeJSON encodes a value of this package. It does not escape HTML, which could push a payload over the
// size limit of an envelope.
func encodeJSON(value any) []byte {
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		panic(err)
	}
	return bytes.TrimSpace(out.Bytes())
}

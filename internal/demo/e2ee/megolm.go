package e2ee

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"maunium.net/go/mautrix/crypto/goolm/session"
	"maunium.net/go/mautrix/id"

	"kith.example/actors/pb"
)

const (
	// A Megolm session is replaced after maxSessionMessages or maxSessionAge.
	maxSessionMessages = 100
	maxSessionAge      = 7 * 24 * time.Hour
	// maxRosterChanges limits how often one Sync starts again after `roster_changed`.
	maxRosterChanges = 3
)

// A megolmMessage is the JSON in content.encrypted.ciphertext.
type megolmMessage struct {
	Algorithm  string        `json:"algorithm"`
	Ciphertext string        `json:"ciphertext"`
	SessionID  string        `json:"session_id"`
	SenderKey  id.Curve25519 `json:"sender_key"`
	DeviceID   string        `json:"device_id"`
}

// A megolmEvent is the plaintext of a megolmMessage.
type megolmEvent struct {
	Type    string  `json:"type"`
	RoomID  string  `json:"room_id"`
	Content opening `json:"content"`
}

// An opening is a payload together with the key of its commitment.
type opening struct {
	Payload string `json:"payload"`
	Key     []byte `json:"key"`
}

func (o opening) commitment() []byte {
	mac := hmac.New(sha256.New, o.Key)
	mac.Write([]byte(o.Payload))
	return mac.Sum(nil)
}

// A roomKey is the content of an m.room_key event.
type roomKey struct {
	Algorithm  string `json:"algorithm"`
	RoomID     string `json:"room_id"`
	SessionID  string `json:"session_id"`
	SessionKey string `json:"session_key"`
}

type outboundSession struct {
	*session.MegolmOutboundSession
	created time.Time
}

// A sentMessage is a payload of this device.
type sentMessage struct {
	opening
	quiet   bool
	request *pb.SendRequest       // set while its outcome is unknown, because a retry must be identical
	readers map[string]id.Ed25519 // the master keys that it was encrypted for, by user
	at      time.Time
}

const roomFormat = "!%d:kith"

func (c *Conversation) room() string { return fmt.Sprintf(roomFormat, c.id) }

// Send implements Chat.
func (c *Conversation) Send(draft Draft) (id string, err error) {
	p := messagePayload(draft)
	err = c.queue(p)
	return p.ID, err
}

// Edit implements Chat.
func (c *Conversation) Edit(id string, content *pb.Content) error {
	return c.queue(editPayload(id, content))
}

// React implements Chat.
func (c *Conversation) React(id string, emojis ...string) error {
	return c.queue(reactionPayload(id, emojis))
}

// DiscardUnsent empties the queue. Messages otherwise stay queued even if the server rejects them.
func (c *Conversation) DiscardUnsent() { c.outbox = nil }

func (c *Conversation) queue(p *payload) error {
	data, err := p.encode()
	if err != nil {
		return err
	}
	if len(c.outbox) == maxOutbox {
		return errOutboxFull
	}
	key := make([]byte, sha256.Size)
	rand.Read(key)
	c.outbox = append(c.outbox, &sentMessage{opening: opening{string(data), key}, quiet: p.Type != "message"})
	return nil
}

// flush sends the queued payloads in order.
func (c *Conversation) flush(ctx context.Context) error {
	for changes := 0; len(c.outbox) > 0; {
		m := c.outbox[0]
		resp := &pb.SendResponse{}
		if m.request == nil {
			if ready, err := c.prepareSession(ctx); !ready {
				return err
			}
			if err := c.encrypt(m); err != nil {
				return err
			}
		}
		err := c.device.call(ctx, "Messages.Send", m.request, resp)
		if refusal(err).Reason == "roster_changed" {
			m.request = nil
			c.roster = nil
			changes = changes + 1
			if changes <= maxRosterChanges {
				continue
			}
		}
		if err != nil {
			return err
		}
		m.request = nil
		m.at = c.device.cfg.Now()
		c.sent[resp.Seq] = m
		c.outbox = c.outbox[1:]
		c.stale = true
	}
	return nil
}

// prepareSession makes sure that c.outbound is shared with the current roster. It returns false without an
// error while the server is still registering the device.
func (c *Conversation) prepareSession(ctx context.Context) (ready bool, err error) {
	if c.left {
		return false, ErrEnded
	}
	if c.roster == nil {
		roster, err := c.fetchRoster(ctx)
		if err != nil || !roster.Registered || !c.listed {
			return false, err
		}
		if err := c.device.fetchKeys(ctx, roster.UserIds...); err != nil {
			return false, err
		}
		c.roster = roster
		c.outbound = nil
	}
	devices, err := c.recipients()
	if err != nil {
		c.roster = nil
		return false, err
	}
	c.setMembers(c.roster.UserIds)
	if s := c.outbound; s == nil || s.MessageIndex() >= maxSessionMessages || c.device.cfg.Now().Sub(s.created) >= maxSessionAge {
		err = c.shareSession(ctx, devices)
	}
	return err == nil, err
}

// recipients returns the roster's devices, or the reason why nothing may be sent.
func (c *Conversation) recipients() (devices []peerDevice, err error) {
	d := c.device
	if len(c.roster.UserIds) > maxMembers {
		return nil, errors.New("the server lists more users than an encrypted group can have")
	}
	for _, user := range c.roster.UserIds {
		if c.peer != "" && user != c.peer && user != d.user {
			return nil, errors.New("the server lists a third user in a direct conversation")
		}
		if d.identityChanged(user) {
			return nil, ErrIdentityChanged
		}
		devices = append(devices, d.users[user].devices...)
	}
	if c.peer != "" && c.peer != d.user && !slices.ContainsFunc(devices, func(device peerDevice) bool { return device.user == c.peer }) {
		return nil, ErrNoDevice
	}
	return devices, nil
}

// shareSession starts a new session. A device that does not receive it requests a repair later.
func (c *Conversation) shareSession(ctx context.Context, devices []peerDevice) error {
	s, err := session.NewMegolmOutboundSession()
	if err != nil {
		return err
	}
	key := roomKey{megolmAlgorithm, c.room(), s.ID().String(), s.Key()}
	if _, err := c.device.sendEvents(ctx, c.id, toEach(devices, "m.room_key", key)); err != nil {
		return err
	}
	c.device.receiveRoomKey(c.device.self(), key)
	c.outbound = &outboundSession{s, c.device.cfg.Now()}
	return nil
}

func (c *Conversation) encrypt(m *sentMessage) error {
	ciphertext, err := c.outbound.Encrypt(encodeJSON(megolmEvent{"kith.message", c.room(), m.opening}))
	if err != nil {
		return err
	}
	message := megolmMessage{megolmAlgorithm, string(ciphertext), c.outbound.ID().String(), c.device.curveKey(), c.device.Address()}
	encrypted := &pb.Encrypted{Ciphertext: string(encodeJSON(message)), Roster: c.roster.Version, Commitment: m.commitment(), Quiet: m.quiet}
	m.request = &pb.SendRequest{ConversationId: c.id, RequestId: rand.Text(), Content: &pb.Content{Type: &pb.Content_Encrypted{Encrypted: encrypted}}}
	m.readers = map[string]id.Ed25519{}
	for _, user := range c.roster.UserIds {
		m.readers[user] = c.device.users[user].pinned.master
	}
	return nil
}

func (d *Device) receiveRoomKey(sender peerDevice, key roomKey) {
	var conversation uint64
	if _, err := fmt.Sscanf(key.RoomID, roomFormat, &conversation); err != nil || key.Algorithm != megolmAlgorithm {
		return
	}
	s, err := session.NewMegolmInboundSession([]byte(key.SessionKey))
	if err != nil {
		return
	}
	c := d.Conversation(conversation)
	name := inboundID{sender.user, s.ID().String()}
	if _, known := c.inbound[name]; known {
		return
	}
	c.inbound[name] = inboundSession{s, sender}
	for _, r := range c.missing {
		c.decrypt(r)
	}
}

// decrypt leaves a record in c.missing if its key is unknown. It rejects a record for good if the plaintext
// is invalid.
func (c *Conversation) decrypt(r *record) {
	plain, sender, ok := c.decryptMegolm(r.sender.user, r.encrypted.Ciphertext)
	if !ok {
		return
	}
	var event megolmEvent
	if json.Unmarshal(plain, &event) == nil && event.Type == "kith.message" && event.RoomID == c.room() {
		c.resolve(r, sender, event.Content)
	}
	delete(c.missing, r.seq)
}

// CanDecrypt reports whether the device holds the key for a content.encrypted.ciphertext.
func (c *Conversation) CanDecrypt(ciphertext string) bool {
	for name := range c.inbound {
		if _, _, ok := c.decryptMegolm(name.user, ciphertext); ok {
			return true
		}
	}
	return false
}

func (c *Conversation) decryptMegolm(author, ciphertext string) (plain []byte, sender peerDevice, ok bool) {
	var message megolmMessage
	if json.Unmarshal([]byte(ciphertext), &message) != nil || message.Algorithm != megolmAlgorithm {
		return nil, sender, false
	}
	s, ok := c.inbound[inboundID{author, message.SessionID}]
	if !ok {
		return nil, sender, false
	}
	plain, _, err := s.Decrypt([]byte(message.Ciphertext))
	return plain, s.sender, err == nil
}

// resolve completes a missing record, and reports whether the opening belongs to it. The record stays
// empty if its payload is invalid.
func (c *Conversation) resolve(r *record, sender peerDevice, o opening) bool {
	if sender.user != r.sender.user || len(o.Key) != sha256.Size || !hmac.Equal(o.commitment(), r.encrypted.Commitment) {
		return false
	}
	delete(c.missing, r.seq)
	r.encrypted.Ciphertext = ""
	stranger := c.peer != "" && sender.user != c.peer && sender.user != c.device.user
	if p := parsePayload([]byte(o.Payload)); p != nil && r.encrypted.Quiet == (p.Type != "message") && !stranger {
		r.payload = p
		r.sender = sender
	}
	return true
}

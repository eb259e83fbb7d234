package device

import (
	"bytes"
	"fmt"
	"slices"

	"kith.example/sdk/go/api"
	"kith.example/sdk/go/e2ee/internal/ratchet"
)

const (
	// ackDelay lets one Encryption.Ack cover several messages.
	ackDelay = second
	// repairDelay gives a missing key time to arrive before the author is asked for a repair.
	repairDelay = second
	// maxMissing limits the messages of a chat that wait for a repair. Later ones stay placeholders.
	maxMissing = 10_000
	// maxInbound limits the Megolm sessions in memory.
	maxInbound = 256
)

// Receive applies a live event of an encrypted conversation if it is the next one, and otherwise fetches what is missing.
func (d *Device) Receive(id uint64, e *api.Event) error {
	c := d.chat(id)
	if c == nil || IsLocal(id) || e.Seq > maxSafeInteger {
		return nil
	}
	if d.needsDialogs || e.Seq > c.Seen+1 || c.Inactive {
		if err := d.Start(); err != nil {
			return err
		}
		if err := d.syncDialogs(); err != nil {
			return err
		}
	}
	c.applyEvent(e)
	if e.Seq == c.Seen+1 {
		c.Seen = e.Seq
	}
	if err := d.statusError(); err != nil || c.Refused {
		return err
	}
	if c.Cursor+1 == e.Seq && c.Seen == e.Seq && !c.MayHaveLost {
		if err := c.receiveMessage(e, map[string]bool{}); err != nil {
			return err
		}
		c.advance(e.Seq)
	}
	return c.catchUp()
}

func (c *Chat) advance(cursor uint64) {
	if c.Acked >= c.Cursor {
		c.ackAt = c.device.now() + ackDelay
	}
	c.Cursor = cursor
}

// catchUp fetches the messages after the cursor.
func (c *Chat) catchUp() error {
	for pages := 0; c.Cursor < c.Seen && !c.Inactive && pages < maxSyncPages; pages++ {
		if err := c.fetchPage(); err != nil {
			return err
		}
	}
	return nil
}

func (c *Chat) fetchHistory(req *api.HistoryRequest) (*api.HistoryResponse, error) {
	req.ConversationId = c.ID
	page := &api.HistoryResponse{}
	return page, c.device.call("Messages.History", req, page)
}

// fetchPage makes the local rows after the cursor match one page of the server's.
func (c *Chat) fetchPage() error {
	if c.MayHaveLost {
		if err := c.separateLost(0); err != nil {
			return err
		}
	}
	roster, err := c.currentRoster()
	if err != nil {
		return err
	}
	after := min(max(c.Cursor, roster.ExpiredThrough), c.Seen)
	page, err := c.fetchHistory(&api.HistoryRequest{Where: &api.HistoryRequest_After{After: after}, Limit: maxBatch})
	if err != nil {
		return err
	}
	// Later messages wait until the deletions before them are known.
	events := slices.DeleteFunc(page.Events, func(e *api.Event) bool { return e.GetSeq() <= after || e.Seq > c.Seen })
	through := c.Seen
	if page.MoreAfter && len(events) > 0 {
		through = events[len(events)-1].Seq
	}
	if err := c.removeMissing(after+1, through, events); err != nil {
		return err
	}
	refreshed := map[string]bool{}
	for _, e := range events {
		if err := c.receiveMessage(e, refreshed); err != nil {
			return err
		}
	}
	c.advance(through)
	return nil
}

// removeMissing deletes the local rows that the server no longer lists, unless only its record has expired.
func (c *Chat) removeMissing(from, through uint64, events []*api.Event) error {
	var missing []*row
	for r := range c.rows(from, through) {
		isListed := func(e *api.Event) bool { return e.Seq == r.Seq && e.Type == eventTypeOf(&api.MessageSent{}) }
		if !slices.ContainsFunc(events, isListed) {
			missing = append(missing, r)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	c.roster = nil // Records may have expired since it was fetched.
	roster, err := c.currentRoster()
	if err != nil {
		return err
	}
	for _, r := range missing {
		if r.Seq > roster.ExpiredThrough {
			c.removeRow(r, forMe)
			c.requestReload()
		}
	}
	return nil
}

func (c *Chat) acknowledge() error {
	if c.Acked >= c.Cursor {
		return nil
	}
	req := &api.AckEncryptedRequest{ConversationId: c.ID, Address: c.device.self.Address, Seq: c.Cursor, Epoch: c.device.state.Epoch}
	if err := c.device.call("Encryption.Ack", req, &api.AckEncryptedResponse{}); err != nil {
		return err
	}
	c.Acked = req.Seq
	return nil
}

// isSame reports whether a row is the message that the server has at its seq.
func (r *row) isSame(e *api.Event, sent *api.MessageSent) bool {
	commitment := sent.Content.GetEncrypted().GetCommitment()
	if r.Revoked || len(commitment) == 0 {
		return r.At == e.At
	}
	return bytes.Equal(r.Commitment, commitment)
}

// receiveMessage stores a message or a placeholder, and ignores other events. refreshed holds the authors whose keys are
// up to date.
func (c *Chat) receiveMessage(e *api.Event, refreshed map[string]bool) error {
	sent := &api.MessageSent{}
	if !eventBody(e, sent) {
		return nil
	}
	switch local := c.row(e.Seq); {
	case local == nil:
	case local.Status == damaged:
		return nil
	case !local.isSame(e, sent): // A restored server has reused the seq.
		c.keepLost(local, e.Seq-1)
	case sent.Revoked && !local.Revoked:
		c.removeRow(local, revoked)
		c.requestReload()
		return nil
	default:
		return nil
	}
	r, plain, err := c.openMessage(e, sent, refreshed)
	if err != nil {
		return err
	}
	if r.TimerSeconds > 0 { // The server's event normally comes first. This is for offline devices, whose clock may be wrong.
		c.startTimer(r, c.device.now()+int64(r.TimerSeconds)*second)
	}
	if c.incomplete {
		c.requestReload()
	}
	if plain != nil {
		c.accept(r, *plain)
		return nil
	}
	if r.Status == waiting && len(c.Missing) < maxMissing {
		c.Missing = append(c.Missing, r.Seq)
		c.Repair = backoff{Next: c.device.now() + repairDelay}
	}
	c.putRow(r)
	return nil
}

// openMessage returns a message's row, and its plaintext if the device has the key.
func (c *Chat) openMessage(e *api.Event, sent *api.MessageSent, refreshed map[string]bool) (*row, *opening, error) {
	d := c.device
	encrypted := sent.Content.GetEncrypted()
	r := &row{Seq: e.Seq, At: e.At, By: e.By, Hidden: encrypted.GetQuiet(), Commitment: encrypted.GetCommitment(), TimerSeconds: sent.AutoDeleteSeconds}
	isAuthorValid := e.By != "" && (c.Peer == "" || e.By == c.Peer || e.By == d.user)
	switch {
	case sent.Revoked:
		r.Revoked = true
		c.RevokedBy = with(c.RevokedBy, r.By)
		return r, nil, nil
	case isAuthorValid && sent.Content.GetCall() != nil: // It is the only content that the server may write, and has no text.
		r.Content = encodeProto(&api.Content{Type: sent.Content.Type})
		return r, nil, nil
	case !isAuthorValid || len(r.Commitment) == 0:
		return r.withStatus(invalid), nil, nil
	}
	plain := c.decrypt(e.By, encrypted.Ciphertext)
	if plain == nil && encrypted.Ciphertext != "" && !refreshed[e.By] {
		if err := d.readMailbox(); err != nil {
			return nil, nil, err
		}
		refreshed[e.By] = true
		plain = c.decrypt(e.By, encrypted.Ciphertext)
	}
	if plain != nil || d.store.readOnly {
		return r.withStatus(waiting), plain, nil
	}
	roster, err := c.currentRoster()
	if err != nil {
		return nil, nil, err
	}
	if r.Seq <= roster.Since {
		return r.withStatus(beforeLink), nil, nil
	}
	r.Ciphertext = encrypted.Ciphertext
	return r.withStatus(waiting), nil, nil
}

// accept checks a decrypted payload against the server's record of the message, and stores it.
func (c *Chat) accept(r *row, plain opening) {
	d := c.device
	r.Status = ""
	r.Ciphertext = ""
	p := parsePayload([]byte(plain.Payload))
	if p == nil || !plain.matches(r.Commitment) || p.Type != "message" && !p.isChange() || p.isChange() != r.Hidden {
		c.putRow(r.withStatus(invalid))
		return
	}
	r.Payload = plain.Payload
	r.Key = plain.Key
	var own sentMessage
	if r.By == d.user && d.store.get(c.sentKey(p.ID), &own) {
		r.Readers = own.Readers
		d.store.delete(c.sentKey(p.ID))
	}
	c.checkIdentity(r.By)
	c.addPayload(r, p)
}

// A megolmMessage is the JSON in content.encrypted.ciphertext.
type megolmMessage struct {
	Algorithm  string `json:"algorithm"`
	Ciphertext string `json:"ciphertext"`
	SessionID  string `json:"session_id"`
	SenderKey  string `json:"sender_key"`
	DeviceID   string `json:"device_id"`
}

// A megolmEvent is the plaintext of a megolmMessage.
type megolmEvent struct {
	Type    string  `json:"type"`
	RoomID  string  `json:"room_id"`
	Content opening `json:"content"`
}

// A roomKey is the content of an m.room_key event.
type roomKey struct {
	Algorithm  string `json:"algorithm"`
	RoomID     string `json:"room_id"`
	SessionID  string `json:"session_id"`
	SessionKey string `json:"session_key"`
}

const roomFormat = "!%d:kith"

func (c *Chat) room() string { return fmt.Sprintf(roomFormat, c.ID) }

// An inboundSession is the row of a Megolm session.
type inboundSession struct{ Session *ratchet.GroupReceiver }

// inboundKey includes the user who shared a session, so that nobody can use it as another author.
func inboundKey(chat uint64, user, session string) string {
	return keyOf("inbound", chat, user, session)
}

func (d *Device) receiveRoomKey(sender peerDevice, key roomKey) {
	var id uint64
	if _, err := fmt.Sscanf(key.RoomID, roomFormat, &id); err != nil || key.Algorithm != megolmAlgorithm {
		return
	}
	session, err := ratchet.NewGroupReceiver(key.SessionKey)
	if err != nil {
		return
	}
	name := inboundKey(id, sender.User, session.ID())
	if d.inboundSession(name) != nil {
		return
	}
	d.store.put(name, inboundSession{session})
	if c := d.chats[id]; c != nil && len(c.Missing) > 0 {
		d.chat(id).HasNewKeys = true
	}
}

func (d *Device) inboundSession(key string) *inboundSession {
	if session := d.inbound[key]; session != nil {
		return session
	}
	session := &inboundSession{}
	if !d.store.get(key, session) {
		return nil
	}
	if len(d.inbound) == maxInbound {
		clear(d.inbound)
	}
	d.inbound[key] = session
	return session
}

// decrypt returns nil if the device lacks the key. An invalid plaintext becomes an opening that matches nothing.
func (c *Chat) decrypt(author, ciphertext string) *opening {
	var message megolmMessage
	if !parseJSON([]byte(ciphertext), &message) || message.Algorithm != megolmAlgorithm {
		return nil
	}
	inbound := c.device.inboundSession(inboundKey(c.ID, author, message.SessionID))
	if inbound == nil {
		return nil
	}
	plain, err := inbound.Session.Decrypt(message.Ciphertext)
	if err != nil {
		return nil
	}
	var event megolmEvent
	if !parseJSON(plain, &event) || event.Type != "kith.message" || event.RoomID != c.room() {
		return &opening{}
	}
	return &event.Content
}

// CanDecrypt reports whether the device holds the key for an author's content.encrypted.ciphertext.
func (c *Chat) CanDecrypt(author, ciphertext string) bool {
	return c.decrypt(author, ciphertext) != nil
}

package device

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"

	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/api"
	"kith.example/sdk/go/e2ee/internal/ratchet"
)

const (
	// A Megolm session is replaced after maxSessionMessages or maxSessionAge.
	maxSessionMessages = 100
	maxSessionAge      = 7 * day
	// maxRosterChanges limits how often one call encrypts a payload again. The caller can then retry.
	maxRosterChanges = 3
)

type outboundSession struct {
	*ratchet.GroupSender
	roster  uint32
	created int64
	readers map[string]string // the master keys that it was shared with, by user
}

// A sentMessage is the row of a request whose message has not come back yet. A retry must be identical.
type sentMessage struct {
	Request []byte
	Readers map[string]string
	At      int64
}

func (c *Chat) sentKey(id string) string { return keyOf("sent", c.ID, id) }

// Send sends a message once, however often it is called with the same request ID. Calls of Send, Edit and React for one
// chat must not overlap.
func (d *Device) Send(req *api.SendRequest) (*api.SendResponse, error) {
	p := &payload{Type: "message", ID: req.RequestId, content: proto.CloneOf(req.Content), Files: map[string]FileKey{}}
	options := &api.SendRequest{AutoDeleteSeconds: req.AutoDeleteSeconds, Silent: req.Silent, LastSeenSeq: req.LastSeenSeq, Epoch: req.Epoch}
	return d.send(req.ConversationId, p, options, func(c *Chat) error {
		for _, ref := range refsOf(req.Content) {
			if file := d.file(ref); file != nil {
				p.Files[ref] = file.Key
				file.Properties.fillIn(p.content, ref)
			}
		}
		if req.Reply.GetSeq() == 0 {
			return nil
		}
		quoted, err := c.target(req.Reply.Seq, req.Epoch)
		if err == nil {
			p.ReplyTo = quoted.ID
		}
		return ignoreRefusal(err)
	})
}

// Edit replaces the content of the user's own message. It returns the edit's seq.
func (d *Device) Edit(req *api.EditRequest) (uint64, error) {
	p := &payload{Type: "edit", ID: req.RequestId, content: req.Content}
	resp, err := d.send(req.ConversationId, p, &api.SendRequest{}, func(c *Chat) error {
		target, err := c.target(req.Seq, req.Epoch)
		if err != nil {
			return err
		}
		if target.By != d.user {
			return newError("denied", "not_author", "only the author can edit a message")
		}
		if len(without(refsOf(req.Content), target.Files...)) > 0 {
			return ErrUnsupported
		}
		p.Target = target.ID
		return nil
	})
	return resp.GetSeq(), err
}

// React replaces the user's reactions to a message. It returns the reaction's seq.
func (d *Device) React(req *api.ReactRequest) (uint64, error) {
	p := &payload{Type: "reaction", ID: req.RequestId, Emojis: append([]string{}, req.Emoji...)}
	resp, err := d.send(req.ConversationId, p, &api.SendRequest{}, func(c *Chat) error {
		target, err := c.target(req.Seq, req.Epoch)
		if err == nil {
			p.Target = target.ID
		}
		return err
	})
	return resp.GetSeq(), err
}

// target returns the message that a request names.
func (c *Chat) target(seq uint64, epoch string) (*row, error) {
	if c.isReplaced(seq, epoch) {
		return nil, newError("not_found", "message_lost", "the server has lost this message")
	}
	if seq > c.Cursor && c.IsListedByServer() {
		if err := c.device.syncDialogs(); err != nil {
			return nil, err
		}
		if err := c.catchUp(); err != nil {
			return nil, err
		}
	}
	r := c.row(seq)
	if r == nil || r.ID == "" || r.Hidden {
		return nil, errNoMessage
	}
	return r, nil
}

// payloadID returns a request's ID, or its hash if it is too long.
func payloadID(requestID string) string {
	if len(requestID) > maxIDBytes {
		return unpadded.EncodeToString(new(sha256.Sum256([]byte(requestID)))[:])
	}
	return requestID
}

// send uses the request ID as the payload ID. complete fills in the payload, unless it has been sent already.
func (d *Device) send(id uint64, p *payload, options *api.SendRequest, complete func(*Chat) error) (*api.SendResponse, error) {
	p.ID = payloadID(p.ID)
	c, err := d.writableChat(id)
	if err != nil {
		return nil, err
	}
	for _, holder := range c.withLost() {
		if e := holder.entry(p.ID); e.By == d.user {
			return &api.SendResponse{Seq: e.Seq, At: e.At}, nil
		}
	}
	if err := complete(c); err != nil {
		return nil, err
	}
	if c.Secret != nil {
		return c.sendSecret(p, options.LastSeenSeq)
	}
	if !c.IsListedByServer() {
		return nil, c.whyUnlisted()
	}
	data, err := p.encode()
	if err != nil {
		return nil, err
	}
	return c.sendPayload(p, string(data), options)
}

// whyUnlisted asks the server, because a chat that the user has just rejoined reaches their dialogs a moment later.
func (c *Chat) whyUnlisted() error {
	if IsLocal(c.ID) {
		return errNotMember
	}
	_, err := c.fetchRoster()
	if IsRefusal(err) {
		return errNotMember
	}
	c.device.needsDialogs = true
	return cmp.Or(err, error(errNotSynced))
}

// writableChat needs the server only for a conversation.
func (d *Device) writableChat(id uint64) (*Chat, error) {
	if IsLocal(id) {
		if c := d.chat(id); c != nil {
			return c, d.statusError()
		}
		return nil, ErrEnded
	}
	if err := d.requireReady(); err != nil {
		return nil, err
	}
	if d.needsDialogs {
		if err := d.syncDialogs(); err != nil {
			return nil, err
		}
	}
	if c := d.chat(id); c != nil {
		return c, nil
	}
	return nil, ErrRefused
}

func (c *Chat) sendPayload(p *payload, data string, options *api.SendRequest) (*api.SendResponse, error) {
	d := c.device
	for range maxRosterChanges + 1 {
		var sent sentMessage
		if !d.store.get(c.sentKey(p.ID), &sent) {
			if err := c.prepareSession(); err != nil {
				return nil, err
			}
			if err := c.encrypt(data, p.isChange(), options); err != nil {
				return nil, err
			}
			sent = sentMessage{encodeProto(options), c.outbound.readers, d.now()}
			d.store.put(c.sentKey(p.ID), sent)
		}
		resp := &api.SendResponse{}
		err := d.sendRequest(decodeProto[api.SendRequest](sent.Request), resp)
		if IsRefusal(err) {
			d.store.delete(c.sentKey(p.ID))
		}
		if !hasReason(err, "roster_changed") {
			return resp, err
		}
		c = d.chat(c.ID)
		if c == nil {
			return nil, ErrRefused
		}
		c.roster = nil
	}
	return nil, newError("overloaded", "roster_changed", "the chat's members keep changing")
}

// sendRequest calls Messages.Send. It yields, so that a slow reply delays neither events nor other chats.
func (d *Device) sendRequest(req *api.SendRequest, resp *api.SendResponse) error {
	if d.store.readOnly {
		return ErrUnsupported
	}
	return d.yield(func() error { return d.host.Call("Messages.Send", req, resp) })
}

// prepareSession makes sure that c.outbound is shared with the current members, and with nobody else.
func (c *Chat) prepareSession() error {
	roster, err := c.currentRoster()
	if err != nil {
		return err
	}
	if s := c.outbound; s != nil && s.roster == roster.Version && s.Count() < maxSessionMessages && c.device.now()-s.created < maxSessionAge {
		return nil
	}
	c.outbound = nil
	if err := c.fetchMemberKeys(); err != nil {
		return err
	}
	switch {
	case len(c.ChangedUsers) > 0:
		return ErrIdentityChanged
	case c.NoDevice:
		return ErrNoDevice
	}
	return c.shareSession(roster.Version)
}

// shareSession starts a new session. A device that does not receive it requests a repair later.
func (c *Chat) shareSession(roster uint32) error {
	d := c.device
	sender, err := ratchet.NewGroupSender()
	if err != nil {
		return err
	}
	session := &outboundSession{sender, roster, d.now(), map[string]string{}}
	var devices []peerDevice
	for _, user := range c.Members {
		keys := d.keysOf(user)
		devices = append(devices, keys.Devices...)
		session.readers[user] = keys.Pinned.Master
	}
	key := roomKey{megolmAlgorithm, c.room(), sender.ID(), sender.Key()}
	d.receiveRoomKey(d.self, key)
	if _, err := d.sendEvents(c.ID, toEach(devices, "m.room_key", key)); err != nil {
		return err
	}
	c.outbound = session
	return nil
}

// encrypt completes a request with a payload's ciphertext.
func (c *Chat) encrypt(data string, quiet bool, req *api.SendRequest) error {
	self := c.device.self
	plain := opening{data, randomBytes(sha256.Size)}
	ciphertext, err := c.outbound.Encrypt(encodeJSON(megolmEvent{"kith.message", c.room(), plain}))
	if err != nil {
		return err
	}
	message := megolmMessage{megolmAlgorithm, ciphertext, c.outbound.ID(), self.Curve, self.Address}
	encrypted := &api.Encrypted{Ciphertext: string(encodeJSON(message)), Roster: c.outbound.roster, Commitment: plain.commitment(), Quiet: quiet}
	req.ConversationId = c.ID
	req.RequestId = rand.Text()
	req.Content = &api.Content{Type: &api.Content_Encrypted{Encrypted: encrypted}}
	return nil
}

package device

import (
	"cmp"
	"crypto/sha256"
	"encoding/json/jsontext"
	"slices"

	"kith.example/sdk/go/api"
)

const (
	// maxInvitations limits the invitations that wait for `start`. Beyond it, the oldest is dropped.
	maxInvitations = 100
	// maxMuted is the server's limit on a device's muted chats.
	maxMuted = 500
	tagBytes = 12
)

// A secretEvent is the content of a kith.secret event.
type secretEvent struct {
	Chat    string         `json:"chat"`
	N       uint64         `json:"n"`
	Payload jsontext.Value `json:"payload"`
}

// A queuedPayload is the row of a numbered payload that is not acknowledged.
type queuedPayload struct {
	N       uint64
	Payload jsontext.Value
	Notify  bool   // whether sending it causes a push notification
	Seq     uint64 // the chat's head after the payload
}

// A pendingReply is a queued `accept`, `ack` or `close`. Its fields are filled in when it is sent.
type pendingReply struct {
	To   peerDevice
	Type string
}

func (s *secretState) reply(to peerDevice, payloadType string) {
	s.Replies = with(s.Replies, pendingReply{to, payloadType})
}

func (s *secretState) isBoundTo(device peerDevice) bool { return s.Bound != nil && *s.Bound == device }

// dropUnsent empties the unacknowledged copy of a deleted row. Its n must still be delivered.
func (c *Chat) dropUnsent(r *row) {
	if c.Secret == nil || r.N <= c.Secret.Acked {
		return
	}
	empty := encodeJSON(payload{Type: "delete", ID: cmp.Or(r.ID, "deleted"), Targets: []string{}})
	c.device.store.put(keyOf("queue", c.ID, r.N), queuedPayload{N: r.N, Payload: empty, Seq: r.Seq})
}

func (d *Device) secretChat(id string) *Chat {
	for _, c := range d.chats {
		if c.Secret != nil && c.Secret.ID == id {
			return d.chat(c.ID)
		}
	}
	return nil
}

func (d *Device) receiveSecret(sender peerDevice, event secretEvent, item *api.ReadMailboxResponse_Item) {
	c := d.secretChat(event.Chat)
	p := parsePayload(event.Payload)
	if (item.PassOnly || item.Blocked) && (c == nil || c.isPendingInvitation()) {
		return // A pass can continue a chat, but cannot start one.
	}
	if c == nil && p != nil && p.Type == "invite" && event.Chat != "" && len(event.Chat) <= maxIDBytes && sender.User != d.user {
		d.limitInvitations()
		c = d.addLocalChat(&Chat{Peer: sender.User, Secret: &secretState{ID: event.Chat, Bound: &sender, Created: d.now()}})
	}
	switch {
	case c == nil || c.Peer != sender.User:
	case event.N > 0 && c.Secret.isBoundTo(sender):
		c.receiveNumbered(event, p, item)
	case event.N == 0 && p != nil:
		c.receiveUnnumbered(sender, p)
	}
}

// limitInvitations makes room for one more invitation.
func (d *Device) limitInvitations() {
	var pending []*Chat
	for _, c := range d.chats {
		if c.isPendingInvitation() {
			pending = append(pending, c)
		}
	}
	if len(pending) >= maxInvitations {
		slices.MinFunc(pending, func(a, b *Chat) int { return cmp.Compare(a.Secret.Created, b.Secret.Created) }).remove()
	}
}

// receiveNumbered applies the next payload. p is nil if it is invalid, and is then only acknowledged.
func (c *Chat) receiveNumbered(event secretEvent, p *payload, item *api.ReadMailboxResponse_Item) {
	s := c.Secret
	isContent := p != nil && (p.Type == "message" || p.isChange())
	if item.Blocked {
		s.BlockedThrough = max(s.BlockedThrough, event.N)
	}
	switch isAfterGap := event.N > s.Received+1; {
	case item.Limited && !s.Wrote && (isContent || isAfterGap), item.Blocked && isAfterGap:
		return
	case isAfterGap:
		c.device.requestRetry(c.Peer, minBackoff)
		return
	case !item.Blocked:
		s.reply(*s.Bound, "ack")
	}
	if event.N <= s.Received {
		return
	}
	s.Received = event.N
	if p == nil || s.Ended {
		return
	}
	if event.N > s.BlockedThrough || !isContent && p.Type != "timer" {
		c.applySecret(c.Peer, p, event.Payload, 0)
	}
	if p.Type == "close" {
		c.endSecret()
	}
}

func (c *Chat) receiveUnnumbered(sender peerDevice, p *payload) {
	d := c.device
	s := c.Secret
	switch {
	case p.Type == "accept" && s.Inviter && s.Bound == nil && !s.Ended:
		if keys := d.keysOf(sender.User); !keys.Changed && keys.Pinned.Master == sender.Master {
			s.Bound = &sender
			s.Started = true
			s.NeedsRequest = false
			s.Resend = backoff{}
			d.linkTo(sender.User, sender.Curve).Pass = p.Pass
		}
	case p.Type == "accept" && s.Inviter && !s.isBoundTo(sender):
		d.linkTo(sender.User, sender.Curve).Pass = p.Pass
		s.reply(sender, "close")
	case !s.isBoundTo(sender):
	case p.Type == "invite" && c.isPendingInvitation():
		d.linkTo(sender.User, sender.Curve).Pass = p.Pass
		s.reply(sender, "accept")
	case p.Type == "close": // Another device has the chat, or the other device no longer knows it.
		c.endSecret()
	case p.Type == "ack":
		c.receiveAck(min(p.Through, s.Queued))
	}
}

func (c *Chat) receiveAck(through uint64) {
	d := c.device
	s := c.Secret
	if through <= s.Acked {
		return
	}
	var last queuedPayload
	d.store.get(keyOf("queue", c.ID, through), &last)
	s.PeerDelivered = max(s.PeerDelivered, last.Seq)
	for ; s.Acked < through; s.Acked++ {
		d.store.delete(keyOf("queue", c.ID, s.Acked+1))
	}
	s.NeedsRequest = false
	s.Resend = backoff{}
	s.Resend.attempted(d.now())
	if s.Removed && s.Acked == s.Queued {
		c.remove()
	}
}

func (d *Device) receiveRetry(sender peerDevice) {
	d.suspect(sender.User, sender.Curve)
	for id, c := range d.chats {
		switch s := c.Secret; {
		case s == nil || c.Peer != sender.User:
		case s.isBoundTo(sender) && !s.Started:
			d.chat(id).Secret.reply(sender, "accept")
		case s.isBoundTo(sender), s.Bound == nil:
			d.chat(id).Secret.Sent = 0
			s.Resend = backoff{}
		}
	}
}

func (c *Chat) nextSecretWork() int64 {
	switch s := c.Secret; {
	case len(c.ChangedUsers) > 0:
		return never
	case len(s.Replies) > 0:
		return 0
	case s.Acked == s.Queued:
		return never
	case s.Bound != nil && s.Sent < s.Queued:
		return 0
	default:
		return s.Resend.Next
	}
}

// deliver sends what a secret chat has queued.
func (c *Chat) deliver() error {
	s := c.Secret
	for ; len(s.Replies) > 0; s.Replies = s.Replies[1:] {
		if _, err := c.sendUnnumbered([]peerDevice{s.Replies[0].To}, s.Replies[0].Type); ignoreRefusal(err) != nil {
			return err
		}
	}
	switch {
	case s.Acked == s.Queued:
		return nil
	case s.Bound == nil:
		return c.invite()
	}
	return c.flush()
}

// sendUnnumbered does not retry if a mailbox is full, because the other device repeats its own payload.
func (c *Chat) sendUnnumbered(to []peerDevice, payloadType string) (delivery, error) {
	d := c.device
	p := &payload{Type: payloadType}
	switch payloadType {
	case "ack":
		p.Through = c.Secret.Received
	case "invite", "accept":
		resp := &api.MailboxPassResponse{}
		if err := d.call("Mailbox.Pass", &api.MailboxPassRequest{Address: d.self.Address, UserId: c.Peer}, resp); err != nil {
			return delivery{}, err
		}
		p.Pass = resp.Pass
	}
	data, err := p.encode()
	if err != nil {
		return delivery{}, err
	}
	return d.sendEvents(0, toEach(to, "kith.secret", secretEvent{Chat: c.Secret.ID, Payload: data}))
}

func (c *Chat) invite() error {
	d := c.device
	s := c.Secret
	if d.now() < s.Resend.Next {
		return nil
	}
	if err := d.fetchKeys(c.Peer); ignoreRefusal(err) != nil {
		return err
	}
	devices := d.keysOf(c.Peer).Devices
	c.NoDevice = len(devices) == 0
	if s.Resend.Delay > 0 { // A device that could not decrypt the pass may be unable to send kith.retry.
		for _, device := range devices {
			d.suspect(device.User, device.Curve)
		}
	}
	result, err := c.sendUnnumbered(devices, "invite")
	if ignoreRefusal(err) != nil {
		return err
	}
	s.NeedsRequest = result.needsRequest
	if len(c.ChangedUsers) == 0 {
		s.Resend.attempted(d.now())
	}
	return nil
}

// PeerActive resends the invitations to a user who has acted in their direct conversation, and may now accept them.
func (d *Device) PeerActive(user string) {
	for id, c := range d.chats {
		if c.Peer == user && c.Secret != nil && (c.Secret.NeedsRequest || c.NoDevice) {
			d.chat(id).Secret.Resend.Next = 0
		}
	}
}

// flush sends the new payloads of the queue. When a resend is due, it repeats only the last one, so that it does not
// fill the mailbox of an offline device. That device then acknowledges it, or notices a gap.
func (c *Chat) flush() error {
	d := c.device
	s := c.Secret
	isDue := d.now() >= s.Resend.Next
	first := max(s.Sent, s.Acked) + 1
	if isDue {
		first = min(first, s.Queued)
	}
	var events []outgoingEvent
	for n := first; n <= s.Queued; n++ {
		var q queuedPayload
		if !d.store.get(keyOf("queue", c.ID, n), &q) {
			d.store.fail(ErrStoreCorrupt)
			return ErrStoreCorrupt
		}
		event := outgoingEvent{to: *s.Bound, eventType: "kith.secret", content: secretEvent{s.ID, n, q.Payload}}
		if q.Notify && n > s.Sent {
			event.notifyTag = s.tagFor(s.Bound.Address)
		}
		events = append(events, event)
	}
	result, err := d.sendEvents(0, events)
	if s.Removed && hasReason(err, "server_key_only") { // A read-only chat ends only here. A later close would delete the peer's copy.
		c.endSecret()
		return nil
	}
	if ignoreRefusal(err) != nil {
		return err
	}
	s.Sent = s.Queued
	s.NeedsRequest = result.needsRequest
	if isDue {
		s.Resend.attempted(d.now())
	}
	if result.skipped {
		return c.checkDevice()
	}
	return nil
}

// checkDevice ends the chat if the other device no longer exists.
func (c *Chat) checkDevice() error {
	if err := c.device.fetchKeys(c.Peer); err != nil {
		return ignoreRefusal(err)
	}
	if !slices.Contains(c.device.keysOf(c.Peer).Devices, *c.Secret.Bound) {
		c.endSecret()
	}
	return nil
}

// tagFor returns the tag by which the device with an address can mute the chat.
func (s *secretState) tagFor(address string) []byte {
	sum := sha256.Sum256([]byte("kith mute " + address + " " + s.ID))
	return sum[:tagBytes]
}

func (d *Device) mutedChats() (muted []*api.MutedChat) {
	for _, c := range d.chats {
		if c.Secret != nil && c.settings().MutedUntil > d.now() && len(muted) < maxMuted {
			muted = append(muted, &api.MutedChat{Tag: c.Secret.tagFor(d.self.Address), Until: c.settings().MutedUntil})
		}
	}
	return muted
}

package device

import (
	"cmp"
	"crypto/rand"
	"slices"

	"kith.example/sdk/go/api"
)

const (
	// maxUnacknowledged limits the payloads that wait for the other device of a secret chat.
	maxUnacknowledged = 10_000
	// maxUnread limits the work of counting a secret chat's unread messages.
	maxUnread = 1000
	// coveredBelowSeconds is the timer below which a photo or video stays covered until it is opened.
	coveredBelowSeconds = 60
)

// secretState has the fields of a Chat between two devices, of which the server has no record.
type secretState struct {
	ID      string // the random ID that both devices use
	Inviter bool
	Created int64

	Bound        *peerDevice // the other device; nil until an invitation is accepted
	Started      bool        // the inviter has chosen its device
	Ended        bool
	Removed      bool // the user has removed the chat, which is kept until the other device acknowledges that
	NeedsRequest bool
	PeerErased   bool
	Wrote        bool // this user has sent a message
	Timer        uint32

	// The last outgoing n that was queued, sent since the last retry, and acknowledged.
	Queued uint64
	Sent   uint64
	Acked  uint64
	Resend backoff // for the invitation, and then for the queue
	// The last incoming n that was applied, and that was sent while the peer was blocked.
	Received       uint64
	BlockedThrough uint64
	Replies        []pendingReply // the unnumbered payloads to send

	// Seqs, and the count that the chat list shows.
	Read          uint64
	PeerRead      uint64
	PeerDelivered uint64
	Unread        uint32
}

// StartSecretChat creates a secret chat with a user, and returns its ID. The next Sync invites them, and messages wait
// until one of their devices accepts.
func (d *Device) StartSecretChat(user string) (uint64, error) {
	if d.state.Status != Ready {
		if err := d.requireReady(); err != nil {
			return 0, err
		}
	}
	if user == "" || user == d.user {
		return 0, newError("invalid", "peer_has_no_device", "a secret chat needs another user")
	}
	c := d.addLocalChat(&Chat{Peer: user, Secret: &secretState{ID: rand.Text(), Inviter: true, Created: d.now()}})
	return c.ID, c.queue(&payload{Type: "start"})
}

// isRevealed reports whether the user may see a secret chat. An invitation is shown only if it needs their decision.
func (c *Chat) isRevealed() bool {
	return !c.Secret.Removed && (!c.isPendingInvitation() || len(c.ChangedUsers) > 0)
}

// isPendingInvitation reports whether this device was invited, and the chat has not started yet.
func (c *Chat) isPendingInvitation() bool {
	return c.Secret != nil && !c.Secret.Inviter && !c.Secret.Started
}

// CheckDeliverable fails with the code "blocked" if a new request would only wait in a secret chat's queue. It is read-only.
func (d *Device) CheckDeliverable(id uint64, requestID string) error {
	c := d.chats[id]
	if c == nil || c.Secret == nil || c.Secret.Ended || c.entry(payloadID(requestID)).By == d.user {
		return nil
	}
	if reason, _ := c.Blocked(); reason != "" {
		return newError("blocked", reason, "the secret chat cannot send yet")
	}
	return nil
}

func (c *Chat) sendSecret(p *payload, lastSeen uint64) (*api.SendResponse, error) {
	if p.Type == "message" {
		p.At = c.device.now()
		p.TTLSeconds = c.Secret.Timer
		if err := c.markRead(lastSeen); err != nil {
			return nil, err
		}
	}
	if err := c.queue(p); err != nil {
		return nil, err
	}
	return &api.SendResponse{Seq: c.Head, At: c.device.now()}, nil
}

// queue numbers a payload, and applies it on this device.
func (c *Chat) queue(p *payload) error {
	s := c.Secret
	data, err := p.encode()
	switch {
	case err != nil:
		return err
	case s.Ended:
		return ErrEnded
	case s.Queued-s.Acked >= maxUnacknowledged:
		return newError("blocked", "mailbox_full", "the other device has too many messages to receive")
	}
	s.Queued++
	s.Wrote = s.Wrote || p.Type == "message"
	c.applySecret(c.device.user, p, data, s.Queued)
	c.device.store.put(keyOf("queue", c.ID, s.Queued), queuedPayload{s.Queued, data, p.Type == "message", c.Head})
	return nil
}

// applySecret applies a numbered payload of either user. n is 0 for the other user's.
func (c *Chat) applySecret(by string, p *payload, data []byte, n uint64) {
	s := c.Secret
	switch p.Type {
	case "start":
		s.Started = s.Bound != nil
	case "message", "edit", "reaction":
		r := &row{Seq: c.Head + 1, At: c.device.now(), By: by, Payload: string(data), N: n, TimerSeconds: p.TTLSeconds}
		r.At = min(cmp.Or(p.At, r.At), r.At)
		c.addPayload(r, p)
		c.emit(c.eventOf(c.row(r.Seq)))
	case "read", "open":
		c.applyRead(by, p)
	case "timer":
		s.Timer = p.Seconds
	case "delete":
		for _, id := range p.Targets {
			if r := c.find(id); r != nil {
				c.removeRow(r, forEveryone)
				c.announce(&api.MessagesExpired{From: r.Seq, Through: r.Seq})
			}
		}
	case "clear", "close":
		if c.removeRows(0, c.Head, forEveryone) {
			c.announce(&api.MessagesExpired{From: 1, Through: c.Head})
		}
		s.Ended = p.Type == "close"
	}
}

// isCovered reports whether a secret chat's message is a photo or video that waits to be opened.
func (r *row) isCovered() bool {
	if r.TimerSeconds == 0 || r.TimerSeconds >= coveredBelowSeconds || r.ExpiresAt != 0 {
		return false
	}
	content := r.content()
	return content.GetImage() != nil || content.GetVideo() != nil || content.GetAlbum() != nil
}

// applyRead applies a `read` or `open` payload to the messages that its sender received.
func (c *Chat) applyRead(reader string, p *payload) {
	target := c.entry(p.Target).Seq
	from := target
	if p.Type == "read" {
		marker := &c.Secret.PeerRead
		if reader == c.device.user {
			marker = &c.Secret.Read
		}
		from = *marker + 1
		*marker = max(*marker, target)
	}
	now := c.device.now()
	for r := range c.rows(from, target) {
		if r.By != reader && r.TimerSeconds > 0 && r.ExpiresAt == 0 && (p.Type == "open" || !r.isCovered()) {
			readAt := min(max(cmp.Or(p.At, now), r.At), now)
			c.startTimer(r, readAt+int64(r.TimerSeconds)*second)
			c.putRow(r)
		}
	}
}

func (c *Chat) countUnread() uint32 {
	return uint32(len(take(c.rows(c.Secret.Read+1, c.Head), maxUnread, func(r *row) bool { return r.By != c.device.user })))
}

// markRead moves the user's read marker. With read receipts off, it tells the other device only about timed messages.
func (c *Chat) markRead(seq uint64) error {
	s := c.Secret
	seq = min(seq, c.Head)
	target := ""
	for r := range c.rows(s.Read+1, seq) {
		if !r.Hidden && r.ID != "" && r.By != c.device.user && (c.device.state.SharesReceipts || r.TimerSeconds > 0) {
			target = r.ID
		}
	}
	p := &payload{Type: "read", Target: target, At: c.device.now()}
	switch {
	case target == "":
	case s.Ended:
		c.applyRead(c.device.user, p)
	default:
		if err := c.queue(p); err != nil {
			return err
		}
	}
	s.Read = max(s.Read, seq)
	c.isLastStale = true
	return nil
}

// changeSecret runs an action in a secret chat.
func (d *Device) changeSecret(id uint64, action func(*Chat) error) error {
	c := d.chat(id)
	if c == nil || c.Secret == nil || c.Secret.Removed {
		return ErrEnded
	}
	return action(c)
}

// MarkRead marks a secret chat's messages as read, which starts their timers. seq is 0 for all of them.
func (d *Device) MarkRead(id, seq uint64) error {
	return d.changeSecret(id, func(c *Chat) error { return c.markRead(cmp.Or(seq, c.Head)) })
}

// OpenMessage starts the timer of a covered photo or video.
func (d *Device) OpenMessage(id, seq uint64) error {
	return d.changeSecret(id, func(c *Chat) error {
		r := c.row(seq)
		if r == nil || r.ID == "" {
			return errNoMessage
		}
		p := &payload{Type: "open", Target: r.ID, At: d.now()}
		switch {
		case r.By == d.user || !r.isCovered():
			return nil
		case c.Secret.Ended:
			c.applyRead(d.user, p)
			return nil
		}
		return c.queue(p)
	})
}

// SetTimer sets how long a secret chat's new messages last after they are read. Zero turns the timer off.
func (d *Device) SetTimer(id uint64, seconds uint32) error {
	return d.changeSecret(id, func(c *Chat) error { return c.queue(&payload{Type: "timer", Seconds: seconds}) })
}

// DeleteSecret deletes messages of a secret chat, and their files, for both users.
func (d *Device) DeleteSecret(id uint64, seqs []uint64) error {
	return d.changeSecret(id, func(c *Chat) error {
		var rows []*row
		for _, seq := range seqs {
			rows = slices.AppendSeq(rows, c.rows(seq, seq))
		}
		return c.deleteForBoth(rows)
	})
}

func (c *Chat) deleteForBoth(rows []*row) error {
	for batch := range slices.Chunk(rows, maxTargets) {
		p := &payload{Type: "delete", Targets: []string{}}
		for _, r := range batch {
			if r.ID != "" {
				p.Targets = append(p.Targets, r.ID)
			}
		}
		if !c.Secret.Ended {
			if err := c.queue(p); err != nil {
				return err
			}
		}
		for _, r := range batch {
			c.hide([]uint64{r.Seq}, 0) // This is for the rows that the payload could not name.
		}
	}
	return nil
}

// ClearSecret deletes a secret chat's messages up to a seq for both users. through is 0 for all of them.
func (d *Device) ClearSecret(id, through uint64) error {
	return d.changeSecret(id, func(c *Chat) error {
		if c.Secret.Ended || through != 0 && through < c.Head {
			return c.deleteForBoth(slices.Collect(c.rows(0, cmp.Or(through, c.Head))))
		}
		return c.queue(&payload{Type: "clear"})
	})
}

// CloseSecret ends a secret chat, deletes its messages for both users, and removes it from the chat list.
func (d *Device) CloseSecret(id uint64) error {
	return d.changeSecret(id, func(c *Chat) error {
		if !c.Secret.Started || c.Secret.Ended {
			c.removeRows(0, c.Head, forEveryone)
			c.remove()
			return nil
		}
		err := c.queue(&payload{Type: "close"})
		c.Secret.Removed = err == nil
		return err
	})
}

// endSecret ends a chat whose other device cannot be reached any more. Its messages stay.
func (c *Chat) endSecret() {
	s := c.Secret
	if s.Removed || c.isPendingInvitation() {
		c.remove()
		return
	}
	s.Ended = true
	s.Acked = s.Queued
	c.device.store.deleteAll(prefixOf("queue", c.ID))
}

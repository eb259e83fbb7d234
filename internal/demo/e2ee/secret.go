package e2ee

import (
	"cmp"
	"crypto/rand"
	"slices"
	"time"

	"kith.example/actors/pb"
)

// A SecretChat is a chat between two devices, of which the server has no record. A device accepts all
// invitations.
type SecretChat struct {
	device  *Device
	id      string
	peer    string
	inviter bool
	created time.Time

	bound   *peerDevice // the other device; nil until an invitation is accepted
	started bool        // whether the inviter has chosen its device
	ended   bool
	blocked error

	entries    []*entry
	applied    map[string]bool // payload IDs
	ttlSeconds uint32

	outbox   []secretEvent // numbered payloads that are not acknowledged
	numbered uint64        // the last n that was assigned
	sentTo   uint64        // the last n that has been sent since the last retry
	resend   backoff       // for the invitation, and then for the outbox
	received uint64        // the last n that was applied
	replies  []reply       // unnumbered payloads to send

	blockedThrough uint64 // the last n that was sent while the peer was blocked
	wrote          bool   // whether this user has sent a message
}

// StartSecretChat creates a secret chat with a user. The next Sync invites them, and messages wait until one
// of their devices accepts. The server drops the invitation unless the user's privacy rules allow messages
// from the caller.
func (d *Device) StartSecretChat(user string) (*SecretChat, error) {
	s := d.newSecretChat(rand.Text(), user)
	s.inviter = true
	return s, s.queue(&payload{Type: "start"})
}

func (d *Device) newSecretChat(id, peer string) *SecretChat {
	d.secrets[id] = &SecretChat{device: d, id: id, peer: peer, created: d.cfg.Now(), applied: map[string]bool{}}
	return d.secrets[id]
}

// SecretChats returns the chats that this device has created or has been bound to, oldest first.
func (d *Device) SecretChats() (chats []*SecretChat) {
	for _, s := range d.secrets {
		if !s.isPendingInvitation() {
			chats = append(chats, s)
		}
	}
	slices.SortFunc(chats, func(a, b *SecretChat) int { return cmp.Or(a.created.Compare(b.created), cmp.Compare(a.id, b.id)) })
	return chats
}

// ID returns the random ID that both devices use for the chat.
func (s *SecretChat) ID() string { return s.id }

// Peer returns the other user's ID.
func (s *SecretChat) Peer() string { return s.peer }

// Started reports whether the chat has been bound to two devices.
func (s *SecretChat) Started() bool { return s.started }

// Ended reports whether either user has closed the chat, or the other device no longer exists.
func (s *SecretChat) Ended() bool { return s.ended }

// Blocked implements Chat.
func (s *SecretChat) Blocked() error { return s.blocked }

// Messages implements Chat. It includes the user's own messages as soon as they are queued.
func (s *SecretChat) Messages() []Message {
	s.deleteExpired()
	return s.device.messagesOf(s.entries)
}

// Send implements Chat.
func (s *SecretChat) Send(draft Draft) (id string, err error) {
	p := messagePayload(draft)
	p.At = s.device.cfg.Now().UnixMilli()
	p.TTLSeconds = s.ttlSeconds
	err = s.queue(p)
	return p.ID, err
}

// Edit implements Chat.
func (s *SecretChat) Edit(id string, content *pb.Content) error {
	return s.queue(editPayload(id, content))
}

// React implements Chat.
func (s *SecretChat) React(id string, emojis ...string) error {
	return s.queue(reactionPayload(id, emojis))
}

// MarkRead sends a read receipt for all messages up to the given one, which starts their timers.
func (s *SecretChat) MarkRead(id string) error { return s.queue(&payload{Type: "read", Target: id}) }

// MarkOpened starts the timer of a photo or video that expires in less than a minute.
func (s *SecretChat) MarkOpened(id string) error { return s.queue(&payload{Type: "open", Target: id}) }

// SetTimer sets how long new messages last after they are read. Zero turns the timer off.
func (s *SecretChat) SetTimer(seconds uint32) error {
	return s.queue(&payload{Type: "timer", Seconds: &seconds})
}

// Delete deletes messages and their files for both users.
func (s *SecretChat) Delete(ids ...string) error {
	return s.queue(&payload{Type: "delete", Targets: ids})
}

// Clear deletes all messages for both users.
func (s *SecretChat) Clear() error { return s.queue(&payload{Type: "clear"}) }

// Close ends the chat, and deletes its messages for both users.
func (s *SecretChat) Close() error {
	if s.bound != nil && !s.ended {
		return s.queue(&payload{Type: "close"})
	}
	s.ended = true
	s.outbox = nil
	s.deleteWhere(func(*entry) bool { return true })
	return nil
}

// queue numbers a payload, and applies it on this device.
func (s *SecretChat) queue(p *payload) error {
	data, err := p.encode()
	switch {
	case err != nil:
		return err
	case s.ended:
		return ErrEnded
	case len(s.outbox) == maxOutbox:
		return errOutboxFull
	}
	s.numbered++
	s.wrote = s.wrote || p.Type == "message"
	s.outbox = append(s.outbox, secretEvent{Chat: s.id, N: s.numbered, Payload: data, notify: p.Type == "message"})
	s.apply(s.device.self(), p)
	return nil
}

// apply applies a numbered payload of either device.
func (s *SecretChat) apply(sender peerDevice, p *payload) {
	if s.applied[p.ID] || s.ended {
		return
	}
	s.applied[p.ID] = true
	switch p.Type {
	case "start":
		s.started = s.bound != nil
	case "message", "edit", "reaction":
		s.entries = append(s.entries, &entry{payload: p, sender: sender, at: time.UnixMilli(p.At)})
	case "read", "open":
		s.markRead(sender, p)
	case "timer":
		if p.Seconds != nil {
			s.ttlSeconds = *p.Seconds
		}
	case "delete":
		s.deleteWhere(func(e *entry) bool { return slices.Contains(p.Targets, e.ID) })
	case "clear", "close":
		s.deleteWhere(func(*entry) bool { return true })
		s.ended = p.Type == "close"
	}
}

// coveredBelow is the timer below which a photo or video stays covered until it is opened.
const coveredBelow = time.Minute

// markRead applies a `read` or `open` payload to the messages that its sender received.
func (s *SecretChat) markRead(reader peerDevice, p *payload) {
	last := slices.IndexFunc(s.entries, func(e *entry) bool { return e.ID == p.Target })
	for i, e := range s.entries[:last+1] {
		if e.Type != "message" || e.sender.deviceID == reader.deviceID || p.Type == "open" && i != last {
			continue
		}
		e.read = true
		ttl := time.Duration(e.TTLSeconds) * time.Second
		covered := ttl < coveredBelow && (e.content.GetImage() != nil || e.content.GetVideo() != nil || e.content.GetAlbum() != nil)
		if ttl > 0 && e.expires.IsZero() && (!covered || p.Type == "open") {
			e.expires = s.device.cfg.Now().Add(ttl)
		}
	}
}

func (s *SecretChat) deleteExpired() {
	now := s.device.cfg.Now()
	s.deleteWhere(func(e *entry) bool { return !e.expires.IsZero() && !now.Before(e.expires) })
}

// deleteWhere deletes the matching entries, with their edits, reactions and files.
func (s *SecretChat) deleteWhere(match func(*entry) bool) {
	deleted := map[string]bool{}
	s.entries = slices.DeleteFunc(s.entries, func(e *entry) bool {
		if !match(e) && !deleted[e.Target] {
			return false
		}
		deleted[e.ID] = true
		for ref, key := range e.Files {
			s.device.unusedFiles[ref] = key
		}
		return true
	})
}

package e2ee

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"slices"

	"kith.example/actors/pb"
)

// maxInvitations limits the invitations that wait for `start`. Beyond it, the oldest is dropped.
const maxInvitations = 100

// A secretEvent is the content of a kith.secret event.
type secretEvent struct {
	Chat    string          `json:"chat"`
	N       uint64          `json:"n"`
	Payload json.RawMessage `json:"payload"`

	notify bool // whether sending it causes a push notification
}

// A reply is a queued `accept`, `ack` or `close`. Its fields are filled in when it is sent.
type reply struct {
	to          peerDevice
	payloadType string
}

func (s *SecretChat) reply(to peerDevice, payloadType string) {
	if r := (reply{to, payloadType}); !slices.Contains(s.replies, r) {
		s.replies = append(s.replies, r)
	}
}

func (s *SecretChat) isBoundTo(device peerDevice) bool { return s.bound != nil && *s.bound == device }

// isPendingInvitation reports whether this device was invited, and the chat has not started yet.
func (s *SecretChat) isPendingInvitation() bool { return !s.inviter && !s.started }

func (d *Device) receiveSecret(sender peerDevice, event secretEvent, item *pb.ReadMailboxResponse_Item) {
	s := d.secrets[event.Chat]
	p := parsePayload(event.Payload)
	if (item.PassOnly || item.Blocked) && (s == nil || s.isPendingInvitation()) {
		return // A pass can continue a chat, but cannot start one.
	}
	if s == nil && p != nil && p.Type == "invite" && event.Chat != "" && len(event.Chat) <= maxIDBytes {
		d.limitInvitations()
		s = d.newSecretChat(event.Chat, sender.user)
		s.bound = &sender
	}
	switch {
	case s == nil || s.peer != sender.user:
	case event.N > 0 && s.isBoundTo(sender):
		s.receiveNumbered(event.N, p, item)
	case event.N == 0 && p != nil:
		s.receiveUnnumbered(sender, p)
	}
}

// limitInvitations makes room for one more invitation.
func (d *Device) limitInvitations() {
	var waiting []*SecretChat
	for _, s := range d.secrets {
		if s.isPendingInvitation() {
			waiting = append(waiting, s)
		}
	}
	if len(waiting) >= maxInvitations {
		delete(d.secrets, slices.MinFunc(waiting, func(a, b *SecretChat) int { return a.created.Compare(b.created) }).id)
	}
}

// receiveNumbered applies the next payload. p is nil if it is invalid, and is then only acknowledged.
func (s *SecretChat) receiveNumbered(n uint64, p *payload, item *pb.ReadMailboxResponse_Item) {
	isContent := p != nil && (p.Type == "message" || p.Type == "edit" || p.Type == "reaction")
	if item.Blocked {
		s.blockedThrough = max(s.blockedThrough, n)
	}
	switch isAfterGap := n > s.received+1; {
	case item.Limited && !s.wrote && (isContent || isAfterGap), item.Blocked && isAfterGap:
		return
	case isAfterGap:
		s.device.requestRetry(s.peer, minBackoff)
		return
	case !item.Blocked:
		s.reply(*s.bound, "ack")
	}
	if n <= s.received {
		return
	}
	s.received = n
	if p != nil && (n > s.blockedThrough || !isContent && p.Type != "timer") {
		s.apply(*s.bound, p)
	}
	if p != nil && p.Type == "close" {
		s.outbox = nil
	}
}

func (s *SecretChat) receiveUnnumbered(sender peerDevice, p *payload) {
	switch {
	case p.Type == "accept" && s.inviter && s.bound == nil && !s.ended:
		if s.device.isTrusted(sender.user, sender.master) {
			s.bound = &sender
			s.started = true
			s.resend = backoff{}
			s.device.linkTo(sender).pass = p.Pass
		}
	case p.Type == "accept" && s.inviter && !s.isBoundTo(sender):
		s.device.linkTo(sender).pass = p.Pass
		s.reply(sender, "close")
	case !s.isBoundTo(sender):
	case p.Type == "invite" && s.isPendingInvitation():
		s.device.linkTo(sender).pass = p.Pass
		s.reply(sender, "accept")
	case p.Type == "close" && !s.started:
		delete(s.device.secrets, s.id)
	case p.Type == "close": // The other device no longer knows the chat.
		s.ended = true
		s.outbox = nil
	case p.Type == "ack":
		before := len(s.outbox)
		s.outbox = slices.DeleteFunc(s.outbox, func(e secretEvent) bool { return e.N <= p.Through })
		if len(s.outbox) < before {
			s.resend = backoff{}
			s.resend.attempted(s.device.cfg.Now())
		}
	}
}

func (d *Device) receiveRetry(sender peerDevice) {
	d.linkTo(sender).suspect(d.cfg.Now())
	for _, s := range d.secrets {
		switch {
		case s.isBoundTo(sender) && !s.started:
			s.reply(sender, "accept")
		case s.isBoundTo(sender), s.bound == nil && s.peer == sender.user:
			s.sentTo = 0
			s.resend = backoff{}
		}
	}
}

// sync does a secret chat's part of Device.Sync.
func (s *SecretChat) sync(ctx context.Context) error {
	s.deleteExpired()
	s.blocked = s.sendReplies(ctx)
	if s.blocked == nil && len(s.outbox) > 0 {
		if s.bound == nil {
			s.blocked = s.invite(ctx)
		} else {
			s.blocked = s.flush(ctx)
		}
	}
	return unlessWaiting(s.blocked)
}

func (s *SecretChat) sendReplies(ctx context.Context) error {
	if len(s.replies) > 0 && s.device.identityChanged(s.peer) {
		return ErrIdentityChanged
	}
	for ; len(s.replies) > 0; s.replies = s.replies[1:] {
		r := s.replies[0]
		if err := s.sendUnnumbered(ctx, []peerDevice{r.to}, r.payloadType); err != nil {
			return err
		}
	}
	return nil
}

// sendUnnumbered does not retry if a mailbox is full, because the other device repeats its own payload.
func (s *SecretChat) sendUnnumbered(ctx context.Context, to []peerDevice, payloadType string) error {
	p := &payload{Type: payloadType}
	switch payloadType {
	case "ack":
		p.Through = s.received
	case "invite", "accept":
		resp := &pb.MailboxPassResponse{}
		if err := s.device.call(ctx, "Mailbox.Pass", &pb.MailboxPassRequest{Address: s.device.Address(), UserId: s.peer}, resp); err != nil {
			return err
		}
		p.Pass = resp.Pass
	}
	data, err := p.encode()
	if err == nil {
		_, err = s.device.sendEvents(ctx, 0, toEach(to, "kith.secret", secretEvent{Chat: s.id, Payload: data}))
	}
	return err
}

func (s *SecretChat) invite(ctx context.Context) error {
	d := s.device
	if !s.resend.isDue(d.cfg.Now()) {
		return nil
	}
	switch err := d.fetchKeys(ctx, s.peer); {
	case err != nil:
		return err
	case d.identityChanged(s.peer):
		return ErrIdentityChanged
	case len(d.users[s.peer].devices) == 0:
		return ErrNoDevice
	}
	if s.resend.delay > 0 { // A device that could not decrypt the pass may be unable to send kith.retry.
		for _, device := range d.users[s.peer].devices {
			d.linkTo(device).suspect(d.cfg.Now())
		}
	}
	if err := s.sendUnnumbered(ctx, d.users[s.peer].devices, "invite"); err != nil {
		return err
	}
	s.resend.attempted(d.cfg.Now())
	return nil
}

// flush sends the new payloads of the outbox. When a resend is due, it repeats only the last one, so that it
// does not fill the mailbox of an offline device. That device then acknowledges it, or notices a gap.
func (s *SecretChat) flush(ctx context.Context) error {
	d := s.device
	due := s.resend.isDue(s.device.cfg.Now())
	var events []outgoing
	for _, e := range s.outbox {
		if e.N > s.sentTo || due && e.N == s.numbered {
			event := outgoing{to: *s.bound, eventType: "kith.secret", content: e}
			if e.notify && e.N > s.sentTo {
				event.notifyTag = s.tagFor(s.bound.address)
			}
			events = append(events, event)
		}
	}
	complete, err := d.sendEvents(ctx, 0, events)
	if err == nil && !complete {
		err = s.checkDevice(ctx)
	}
	if err != nil {
		return err
	}
	s.sentTo = s.numbered
	if due {
		s.resend.attempted(d.cfg.Now())
	}
	return nil
}

// checkDevice ends the chat if the other device no longer exists.
func (s *SecretChat) checkDevice(ctx context.Context) error {
	d := s.device
	if err := d.fetchKeys(ctx, s.peer); err != nil {
		return err
	}
	if slices.Contains(d.users[s.peer].devices, *s.bound) {
		return nil
	}
	s.ended = true
	s.outbox = nil
	return ErrEnded
}

// tagFor returns the tag by which the device with an address can mute the chat.
func (s *SecretChat) tagFor(address string) []byte {
	const tagBytes = 12
	sum := sha256.Sum256([]byte("kith mute " + address + " " + s.id))
	return sum[:tagBytes]
}

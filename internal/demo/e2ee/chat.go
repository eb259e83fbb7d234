package e2ee

import (
	"cmp"
	"crypto/rand"

	"kith.example/actors/pb"
	"kith.example/internal/demo/e2ee/device"
)

// A Chat is an encrypted conversation or a secret chat. Sending only queues a message, and [Device.Sync] does the
// network work.
type Chat struct {
	device  *Device
	id      uint64
	queue   []func() error
	blocked error
}

// ID returns the chat's ID on this device.
func (c *Chat) ID() uint64 { return c.id }

// State returns what the device knows about the chat. It is empty if the chat is unknown or gone.
func (c *Chat) State() *device.Chat { return cmp.Or(c.device.Chat(c.id), &device.Chat{}) }

// Messages returns the decrypted messages, oldest first. A conversation has the user's own once the server has them.
func (c *Chat) Messages() []device.Message {
	c.device.Expire()
	return c.State().Messages()
}

// Undecryptable returns the number of messages that wait for a repair.
func (c *Chat) Undecryptable() int { return len(c.State().Missing) }

// Blocked returns why the last Sync could not send a queued message, or nil. A refused message is dropped.
func (c *Chat) Blocked() error { return c.blocked }

// Started reports whether a secret chat has been bound to two devices.
func (c *Chat) Started() bool { return c.State().Secret != nil && c.State().Secret.Started }

// Ended reports whether the user can no longer write in the chat.
func (c *Chat) Ended() bool {
	reason, _ := c.State().Blocked()
	return reason == "closed" || device.IsLocal(c.id) && c.State().ID == 0
}

// Send queues a message, and returns its ID.
func (c *Chat) Send(content *pb.Content) (id string, err error) {
	req := &pb.SendRequest{ConversationId: c.id, RequestId: rand.Text(), Content: content}
	return req.RequestId, c.enqueue(func() error {
		_, err := c.device.Send(req)
		return err
	})
}

// Edit queues a replacement for the content of the user's own message.
func (c *Chat) Edit(id string, content *pb.Content) error {
	requestID := rand.Text()
	return c.enqueue(func() error {
		_, err := c.device.Edit(&pb.EditRequest{ConversationId: c.id, RequestId: requestID, Seq: c.SeqOf(id), Content: content})
		return err
	})
}

// React queues a replacement for the user's reactions to a message.
func (c *Chat) React(id string, emojis ...string) error {
	requestID := rand.Text()
	return c.enqueue(func() error {
		_, err := c.device.React(&pb.ReactRequest{ConversationId: c.id, RequestId: requestID, Seq: c.SeqOf(id), Emoji: emojis})
		return err
	})
}

// SeqOf returns the seq of a message's ID, or 0.
func (c *Chat) SeqOf(id string) uint64 {
	if c.State().ID == 0 {
		return 0
	}
	return c.State().SeqOf(id)
}

// enqueue acts at once in a secret chat, which has its own queue.
func (c *Chat) enqueue(send func() error) error {
	if device.IsLocal(c.id) {
		return send()
	}
	c.queue = append(c.queue, send)
	return nil
}

// flush sends the queued payloads in order, and reports whether any has left the queue.
func (c *Chat) flush() bool {
	before := len(c.queue)
	c.blocked = nil
	for ; len(c.queue) > 0 && c.State().ID != 0; c.queue = c.queue[1:] {
		c.blocked = c.queue[0]()
		if c.blocked != nil && !device.IsRefusal(c.blocked) {
			break
		}
	}
	return len(c.queue) < before
}

package kith

import (
	"cmp"
	"context"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/sdk/go/api"
)

const defaultMaxOutbox = 1000

// Send queues a text message, and returns its ID once it is in the storage. It does not wait for the server: watch
// the chat's [Timeline], or call [Outbox.Flush]. If it returns an error, such as [CodeStorage] or [CodeOutboxFull],
// nothing was queued.
func (c *Client) Send(chatID uint64, text string) (id string, err error) {
	return c.SendContent(chatID, Text(text))
}

// SendContent is like [Client.Send] for any content. To send a reply, pass [api.MessagesSend] to [Enqueue].
func (c *Client) SendContent(chatID uint64, content *api.Content) (id string, err error) {
	return Enqueue(c, api.MessagesSend, &api.SendRequest{ConversationId: chatID, Content: content})
}

// Enqueue is like [Client.Send] for any command that has a request_id. It returns the request ID, which is random
// unless req has one. The command's response is discarded.
func Enqueue[Req, Res any](c *Client, method api.Method[Req, Res], req *Req) (id string, err error) {
	return c.enqueue(method.MethodInfo, any(req).(proto.Message), nil)
}

// An Outbox is the durable queue of commands that the server has not confirmed. Each chat's items are sent in order,
// and take effect once. A failed item stays until it is retried or discarded, and does not block later items.
type Outbox struct{ client *Client }

// An OutboxItem is a queued command.
type OutboxItem struct {
	ID      string
	ChatID  uint64 // 0 if the command is not about a chat
	Method  string // such as "Messages.Send"
	Request proto.Message
	Status  SendStatus // Pending or Failed
	Error   *Error     // set if Status is Failed
}

// Outbox returns the client's outbox.
func (c *Client) Outbox() Outbox { return Outbox{c} }

// Items returns the pending and failed items, oldest first.
func (o Outbox) Items() Observable[[]OutboxItem] {
	c := o.client
	return Observable[[]OutboxItem]{c, c.ctx, &c.outboxChanged, func() (items []OutboxItem) {
		for _, q := range c.outbox {
			items = append(items, OutboxItem{q.ID, chatOf(q.request), q.Method.Name, q.request, q.status(), q.Error})
		}
		return items
	}}
}

// Retry moves a failed item to the end of the queue. Retrying after [CodeExpired] can create a duplicate, so ask the
// user first. It does nothing if no failed item has this ID.
func (o Outbox) Retry(id string) error {
	_, err := o.client.updateItem(id, func(q *queued) {
		if q.Error != nil {
			q.Error = nil
			q.SentAt = time.Time{}
			q.Order = o.client.nextOrder()
		}
	})
	return err
}

// Discard removes an item, if it exists. An item that is being sent may still take effect.
func (o Outbox) Discard(id string) error {
	c := o.client
	c.store.Lock()
	defer c.store.Unlock()
	return c.commitItem(id, nil)
}

// Flush waits until no item is pending. Check [Outbox.Items] afterward for failed items.
func (o Outbox) Flush(ctx context.Context) error {
	c := o.client
	pending := Observable[bool]{c, c.ctx, &c.outboxChanged, c.hasPendingItems}
	for busy := range pending.Watch(ctx) {
		if !busy {
			return c.stoppedError() // Signing out also empties the outbox.
		}
	}
	return cmp.Or(ctx.Err(), c.stoppedError())
}

// hasPendingItems reports whether the outbox has anything to send. c.mu must be held.
func (c *Client) hasPendingItems() bool {
	return slices.ContainsFunc(c.outbox, func(q *queued) bool { return q.Error == nil })
}

// queued is an outbox item. It is replaced, never modified. Its exported fields are stored.
type queued struct {
	ID       string
	Order    uint64
	Owner    identity // a copy, in case the owner's record becomes unreadable
	Method   api.MethodInfo
	QueuedAt time.Time
	SentAt   time.Time // the time of the first attempt, or zero
	After    uint64    // the chat's last seq at the first attempt
	Epoch    string    // the server's epoch when the item was queued, or empty if it is not known yet
	RootChat uint64    // for an item in a thread, the chat of the thread's root
	RootSeq  uint64
	Blocked  bool // the engine has answered with CodeBlocked; it recognizes a retry at any age, so the item never expires
	Error    *Error
	Upload   *upload // the file to upload first, if any

	request proto.Message
	seq     uint64 // from the response
}

func (q *queued) status() SendStatus {
	if q.Error != nil {
		return Failed
	}
	return Pending
}

// echoIn returns the seq of the message that an unanswered Messages.Send appears to have created, or 0. Events have
// no request ID, so it compares the content.
func (q *queued) echoIn(log *messageLog, me string) uint64 {
	if q.SentAt.IsZero() || q.seq > 0 || q.Error != nil && q.Error.Code != CodeExpired {
		return 0
	}
	for _, m := range log.after(q.After) {
		// A channel's posts have no sender.
		if (m.Sender == me || m.Sender == "") && sameContent(q.request.(*api.SendRequest).Content, m.Content) {
			return m.Seq
		}
	}
	return 0
}

func (c *Client) enqueue(method api.MethodInfo, req proto.Message, file *upload) (string, error) {
	epoch := c.Epoch() // Before the read position, which a sync may replace meanwhile.
	req, id := withRequestID(c.withLastSeen(req))
	if id == "" {
		return "", newError(CodeInvalid, "%s has no request_id, so it cannot be queued; use Call", method.Name)
	}
	c.store.Lock()
	defer c.store.Unlock()
	if err := c.checkRequest(req); err != nil {
		return "", err
	}
	if encrypted, _ := c.isEncrypted(chatOf(req)); encrypted && c.opts.Encryption == nil && mayHavePlaintext(method, req) {
		return "", encryptionRequired()
	}
	c.mu.Lock()
	q := &queued{ID: id, Order: c.nextOrder(), Owner: c.owner, Method: method, QueuedAt: c.opts.Now(), Upload: file, request: req}
	q.Epoch = epoch
	if t := c.threads[chatOf(req)]; t != nil {
		q.RootChat = t.chatID
		q.RootSeq = t.root
	}
	existing := c.findItem(id)
	full := len(c.outbox) >= c.opts.MaxOutbox
	c.mu.Unlock()
	switch {
	case existing != nil && proto.Equal(existing.request, req):
		return id, nil
	case existing != nil:
		return "", &Error{Code: CodeConflict, Reason: "request_id_reused", Message: "the outbox has a different request with this ID"}
	case full:
		return "", newError(CodeOutboxFull, "the outbox already has %d items", c.opts.MaxOutbox)
	}
	if err := c.commitItem(id, q); err != nil {
		return "", err
	}
	return id, nil
}

// withLastSeen adds the user's read position to a new message. It leaves a request unchanged if the app has set the
// position or the request ID, because the server rejects a repeated ID with another request.
func (c *Client) withLastSeen(req proto.Message) proto.Message {
	send, ok := req.(interface {
		GetLastSeenSeq() uint64
		GetRequestId() string
	})
	if !ok || send.GetLastSeenSeq() != 0 || send.GetRequestId() != "" {
		return req
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	var seq uint64
	if ch := c.chats[chatOf(req)]; ch != nil {
		seq = ch.dialog.GetState().GetRead()
	} else if t := c.threads[chatOf(req)]; t != nil {
		seq = t.read
	}
	if seq == 0 {
		return req
	}
	m := proto.Clone(req).ProtoReflect()
	m.Set(m.Descriptor().Fields().ByName("last_seen_seq"), protoreflect.ValueOfUint64(seq))
	return m.Interface()
}

// nextOrder returns a position at the end of the outbox. c.mu must be held.
func (c *Client) nextOrder() uint64 {
	if len(c.outbox) == 0 {
		return 1
	}
	return c.outbox[len(c.outbox)-1].Order + 1
}

// findItem returns nil if there is no such item. c.mu must be held.
func (c *Client) findItem(id string) *queued {
	if i := slices.IndexFunc(c.outbox, func(q *queued) bool { return q.ID == id }); i >= 0 {
		return c.outbox[i]
	}
	return nil
}

// updateItem stores and returns a changed copy of an item, or nil if it is gone. change runs with c.mu held.
func (c *Client) updateItem(id string, change func(*queued)) (*queued, error) {
	c.store.Lock()
	defer c.store.Unlock()
	c.mu.Lock()
	q := c.findItem(id)
	if q != nil {
		q = new(*q)
		change(q)
	}
	c.mu.Unlock()
	if q == nil {
		return nil, nil
	}
	return q, c.commitItem(id, q)
}

// commitItem writes an item to the storage, and then to memory. A nil item is deleted. c.store must be held.
func (c *Client) commitItem(id string, q *queued) error {
	if err := c.write(map[string][]byte{outboxPrefix + id: encodeItem(q)}, false); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.setItem(id, q)
	return nil
}

// setItem adds, replaces or deletes an item in memory. c.store and c.mu must be held.
func (c *Client) setItem(id string, q *queued) {
	old := c.findItem(id)
	if old == nil && q == nil {
		return
	}
	c.outbox = slices.DeleteFunc(c.outbox, func(other *queued) bool { return other == old })
	if q != nil {
		i, _ := slices.BinarySearchFunc(c.outbox, q, compareItems)
		c.outbox = slices.Insert(c.outbox, i, q)
	}
	if q != nil && q.Error == nil && (old == nil || old.Error != nil) { // The app has queued or retried the item.
		c.startFlush()
	}
	if v := c.views[chatOf(cmp.Or(q, old).request)]; v != nil {
		v.changed.notify()
	}
	c.outboxChanged.notify()
	c.needSend.fire()
}

func compareItems(a, b *queued) int { return cmp.Compare(a.Order, b.Order) }

package kith

import (
	"context"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"kith.example/sdk/go/api"
)

const (
	// retryWindow is how long a retry is safe: the server remembers request IDs for 24 hours, less a margin.
	retryWindow = 23 * time.Hour
	// maxSendingChats limits the chats that send at the same time. A chat that waits for a retry does not count.
	maxSendingChats = 16
	// outboxWait limits how long a connection's first sync waits for the outbox.
	outboxWait = 3 * time.Second
)

// sendOutbox sends each chat's first pending item until ctx is done.
func (c *Client) sendOutbox(ctx context.Context) {
	var senders sync.WaitGroup
	defer senders.Wait()
	slots := make(chan struct{}, maxSendingChats)
	c.work(ctx, c.needSend, 0, func(ctx context.Context) error {
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, q := range c.outbox {
			chatID := chatOf(q.request)
			if ctx.Err() != nil || q.Error != nil || c.senders[chatID] != nil || c.awaitsEpoch() {
				continue
			}
			ctx, cancel := context.WithCancel(ctx)
			c.senders[chatID] = cancel
			senders.Go(func() {
				defer cancel()
				c.deliver(ctx, q.ID, slots)
				c.mu.Lock()
				defer c.mu.Unlock()
				delete(c.senders, chatID)
				c.needSend.fire()
			})
		}
		return nil
	})
}

// awaitOutbox waits until the server has answered the items that are pending now, except for blocked items, uploads
// and the items behind them. On a slow link, a sync's response would delay those answers.
func (c *Client) awaitOutbox(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, outboxWait)
	defer cancel()
	awaited := map[string]bool{}
	uploading := map[uint64]bool{}
	c.mu.Lock()
	for _, q := range c.outbox {
		if q.Upload != nil && q.Error == nil {
			uploading[chatOf(q.request)] = true
		}
		awaited[q.ID] = !uploading[chatOf(q.request)] && !c.awaitsEpoch() && !c.isBlocked(chatOf(q.request))
	}
	c.mu.Unlock()
	pending := Observable[bool]{c, c.ctx, &c.outboxChanged, func() bool {
		return slices.ContainsFunc(c.outbox, func(q *queued) bool { return awaited[q.ID] && q.Error == nil })
	}}
	for busy := range pending.Watch(ctx) {
		if !busy {
			return
		}
	}
}

// deliver sends an item until it succeeds, fails permanently or is discarded, or until ctx is done. Each attempt
// holds one of the slots.
func (c *Client) deliver(ctx context.Context, id string, slots chan struct{}) {
	for failures := 0; ctx.Err() == nil; {
		_, unblocked := c.Encryption().Device().next() // Any change of the device or of a chat's status closes it.
		select {
		case slots <- struct{}{}:
		case <-ctx.Done():
			return
		}
		seq, err := c.attempt(ctx, id)
		<-slots
		if err == nil || ctx.Err() == nil && !shouldWait(err) {
			c.finish(id, seq, err)
			return
		}
		if failures == 0 && hasCode(err, CodeStorage) {
			c.report(err)
		}
		if isUnreachable(err) && !c.HasUnavailableChats().Get() {
			c.needSync.fire()
		}
		if !hasCode(err, CodeBlocked) {
			unblocked = nil
		}
		select {
		case <-time.After(c.nextBackoff(&failures)):
		case <-unblocked:
		case <-ctx.Done():
		}
	}
}

// shouldWait reports whether an error is caused by the network, the device or the session, and not by the request.
func shouldWait(err error) bool {
	return isRetryable(err) || hasCode(err, CodeStorage) || hasCode(err, CodeUnauthorized) || hasCode(err, CodeRestricted)
}

// attempt sends an item once. For a message, it returns the seq.
func (c *Client) attempt(ctx context.Context, id string) (seq uint64, err error) {
	q, err := c.prepare(ctx, id)
	if q == nil || err != nil {
		return 0, err
	}
	if !q.Blocked && c.opts.Now().Sub(q.SentAt) > retryWindow {
		return 0, newError(CodeExpired, "the request may have been sent, and is too old to retry safely")
	}
	sent := &api.SendResponse{}
	var resp proto.Message = sent
	if q.Method.Name != api.MessagesSend.Name {
		resp = &emptypb.Empty{}
	}
	err = c.sendItem(ctx, q, resp)
	if !q.Blocked && hasCode(err, CodeBlocked) {
		if _, failure := c.updateItem(id, func(q *queued) { q.Blocked = true }); failure != nil {
			return 0, failure
		}
	}
	return sent.Seq, err
}

// prepare uploads an item's file, and records the first attempt. It returns nil if the item is gone or has failed. If the
// storage is full, the item must wait: without the record, it could be sent again after the server forgets its ID.
func (c *Client) prepare(ctx context.Context, id string) (*queued, error) {
	c.mu.Lock()
	q := c.findItem(id)
	restored := q != nil && q.After > c.headOf(q)
	c.mu.Unlock()
	switch {
	case q == nil || q.Error != nil:
		return nil, nil
	case restored && !q.SentAt.IsZero():
		return c.updateItem(id, func(q *queued) { q.After = c.headOf(q) })
	case !q.SentAt.IsZero():
		return q, nil
	}
	req := q.request
	if q.Upload != nil {
		uploaded, err := c.uploadItem(ctx, q)
		if err != nil {
			return nil, err
		}
		req = proto.Clone(req)
		proto.Merge(mediaOf(req.(*api.SendRequest).Content), uploaded)
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	q, err := c.updateItem(id, func(q *queued) {
		// Round strips the monotonic clock, which may stop while the device sleeps.
		q.SentAt = c.opts.Now().Round(0)
		q.After = c.headOf(q)
		q.request = req
	})
	if q != nil && q.Error != nil { // See refuseQueued.
		return nil, err
	}
	return q, err
}

// headOf returns the last known seq of an item's chat. c.mu must be held.
func (c *Client) headOf(q *queued) uint64 {
	return max(c.logOf(chatOf(q.request)).through, c.lastSent[chatOf(q.request)])
}

// finish records an item's result. The result is stored with the next write, which saves an fsync per message. After
// a crash before that write, the item is sent again with the same request ID.
func (c *Client) finish(id string, seq uint64, err error) {
	c.store.Lock()
	defer c.store.Unlock()
	c.mu.Lock()
	defer c.mu.Unlock()
	q := c.findItem(id)
	if q == nil || q.Error != nil && seq == 0 { // See refuseQueued.
		return
	}
	q = new(*q)
	c.markUnsaved(outboxPrefix + id)
	if q.Method.Name == api.ReactionsReact.Name && hasCode(err, CodeNotFound) { // The message was deleted.
		c.setItem(id, nil)
		return
	}
	if q.Method.Name == api.ThreadsMarkRead.Name { // A rejected marker is obsolete.
		c.setItem(id, nil)
		c.invalidateThreads(chatOf(q.request))
		return
	}
	if req, ok := q.request.(*api.SendRequest); ok && req.Reply != nil && isTargetDeleted(err) {
		req = proto.CloneOf(req)
		req.Reply = nil // Send the reply without its quote.
		q.request = req
		c.setItem(id, q)
		return
	}
	if err != nil {
		q.Error = toError(err)
		c.setItem(id, q)
		return
	}
	c.setItem(id, nil)
	c.stallLimit = minStallLimit
	if req, ok := q.request.(*api.ReactRequest); ok {
		c.confirmReaction(req)
	}
	if seq == 0 {
		return
	}
	chatID := chatOf(q.request)
	q.seq, c.lastSent[chatID] = seq, seq
	c.acknowledged[chatID] = append(c.acknowledged[chatID], q)
	c.matchSent(chatID)
	if ch := c.chats[chatID]; ch != nil && c.views[chatID] == nil && ch.dialog.GetInfo().GetLarge() {
		c.needSync.fire() // No event will arrive.
	}
}

// isTargetDeleted reports whether a command failed because the message that it refers to was deleted or has expired.
func isTargetDeleted(err error) bool {
	return err != nil && slices.Contains([]string{"message_revoked", "message_not_found"}, toError(err).Reason)
}

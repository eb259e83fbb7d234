package kith

import (
	"cmp"
	"context"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/sdk/go/api"
)

// A restored server reuses seqs. Each command therefore carries the epoch in which it was given, and the server
// rejects it with reasonLost if its seq now belongs to another message.
const reasonLost = "message_lost"

// Epoch returns the server's epoch as of the last sync, or "" if it is unknown. The client adds it to each command.
// If your app keeps a seq for a long time, such as in a draft, keep the epoch with it and set it in the request.
func (c *Client) Epoch() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.cursor.Epoch
}

// withEpoch returns a copy of req with the epoch, or req itself if it has an epoch already or accepts none.
func withEpoch(req proto.Message, epoch string) proto.Message {
	command, ok := req.(interface{ GetEpoch() string })
	if !ok || epoch == "" || command.GetEpoch() != "" {
		return req
	}
	m := req.ProtoReflect().New()
	req.ProtoReflect().Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		m.Set(f, v)
		return true
	})
	m.Set(m.Descriptor().Fields().ByName("epoch"), protoreflect.ValueOfString(epoch))
	return m.Interface()
}

// awaitsEpoch reports whether the outbox must wait for a sync, because its seqs come from a cache whose epoch is
// unknown. c.mu must be held.
func (c *Client) awaitsEpoch() bool {
	return c.cursor.Epoch == "" && c.cursor.Token != "" && c.status != Online
}

// adoptEpoch gives the items without an epoch the one in which they were queued. c.mu must be held.
func (c *Client) adoptEpoch(page *api.SyncResponse) {
	for i, q := range c.outbox {
		if q.Epoch == "" && page.Epoch != "" {
			q = new(*q)
			q.Epoch = cmp.Or(page.PreviousEpoch, page.Epoch)
			c.outbox[i] = q
			c.markUnsaved(outboxPrefix + q.ID)
		}
	}
}

// sendItem sends an item's request. If a restore has lost the item's thread but not its root, it opens the thread again.
func (c *Client) sendItem(ctx context.Context, q *queued, resp proto.Message) error {
	req := withEpoch(q.request, q.Epoch)
	err := c.call(ctx, q.Method, req, resp)
	if err == nil || q.RootSeq == 0 || q.Epoch == "" || toError(err).Reason != "conversation_not_found" {
		return err
	}
	_, failure := Call(ctx, c, api.ThreadsOpen, &api.GetThreadRequest{ConversationId: q.RootChat, Seq: q.RootSeq, Epoch: q.Epoch})
	switch {
	case failure == nil:
		return c.call(ctx, q.Method, req, resp)
	case shouldWait(failure) || toError(failure).Reason == reasonLost:
		return failure
	}
	return err
}

package kith

import (
	"context"
	"time"

	"kith.example/sdk/go/api"
	"kith.example/sdk/go/e2ee/enginepb"
)

// Delivery is reported for deliveryBatch chats per deliveryPause, which leaves most of the user's rate limit to the app.
const (
	deliveryBatch = 5
	deliveryPause = time.Second
)

// A Receipt tells how far one of the user's own messages has come. It advances beyond [ReceiptSent] only in a direct
// chat whose users both have read receipts on.
type Receipt string

// The values of Receipt.
const (
	ReceiptSent      Receipt = "sent"
	ReceiptDelivered Receipt = "delivered"
	ReceiptRead      Receipt = "read"
)

// receiptOf returns the receipt of a sent message. ch is nil in a thread.
func (ch *chat) receiptOf(m *Message, me string) Receipt {
	var state *api.DialogState
	if ch != nil {
		state = ch.dialog.GetState()
	}
	switch {
	case m.Sender != me:
		return ""
	case m.Seq <= state.GetPeerRead():
		return ReceiptRead
	case m.Seq <= state.GetPeerDelivered():
		return ReceiptDelivered
	}
	return ReceiptSent
}

// unreportedDelivery returns the seq to report as delivered, or 0.
// A full sync does not count, because it would take a request for each chat.
func (ch *chat) unreportedDelivery() uint64 {
	d := ch.dialog
	seq := ch.lastSynced
	if len(ch.messages) > 0 {
		seq = max(seq, ch.messages[len(ch.messages)-1].Seq)
	}
	if d.Peer == "" || isRequest(d) || seq <= max(d.GetState().GetDelivered(), d.GetState().GetRead()) {
		return 0
	}
	return seq
}

// canDeliver reports whether the device can read a chat's messages, and the server knows the chat. c.mu must be held.
func (c *Client) canDeliver(ch *chat) bool {
	isReady := c.device.GetState() == enginepb.DeviceStatus_READY
	return !ch.dialog.GetInfo().GetEncrypted() || isReady && !c.isLocalChat(ch.dialog.ConversationId)
}

func (c *Client) reportDeliveries(ctx context.Context) (unreachable error) {
	seqs := map[uint64]uint64{}
	c.mu.Lock()
	for id, ch := range c.chats {
		if seq := ch.unreportedDelivery(); seq > 0 && c.status == Online && c.canDeliver(ch) && len(seqs) < deliveryBatch {
			seqs[id] = seq
		}
	}
	c.mu.Unlock()
	for id, seq := range seqs {
		_, err := Call(ctx, c, api.ReceiptsMarkDelivered, &api.MarkDeliveredRequest{ConversationId: id, Seq: seq})
		if isUnreachable(err) {
			unreachable = err
			continue
		}
		if shouldWait(err) {
			return err
		}
		c.mu.Lock()
		if ch := c.chats[id]; ch != nil {
			state := ch.editState()
			state.Delivered = max(state.Delivered, seq)
			c.markUnsaved(chatKey(id))
		}
		c.mu.Unlock()
		c.needDelivery.fire()
	}
	return unreachable
}

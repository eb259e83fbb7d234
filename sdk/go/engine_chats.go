package kith

import (
	"context"
	"errors"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/api"
	"kith.example/sdk/go/e2ee/enginepb"
)

// isEngineChat reports whether a chat's messages are in the engine's store, and not in the cache. c.mu must be held.
func (c *Client) isEngineChat(id uint64) bool {
	if c.opts.Encryption == nil {
		return false
	}
	ch := c.chats[id]
	return c.encrypted[id] != nil || ch != nil && ch.dialog.GetInfo().GetEncrypted()
}

// isLocalChat reports whether a chat is listed by the engine, and not by the server. c.mu must be held.
func (c *Client) isLocalChat(id uint64) bool {
	local := c.encrypted[id].GetLocal()
	return local != nil && !local.Left
}

// isBlocked reports whether an encrypted chat is known to be unable to send. c.mu must be held.
func (c *Client) isBlocked(id uint64) bool {
	isLocked := c.device.GetState() == enginepb.DeviceStatus_LOCKED
	return c.isEngineChat(id) && (isLocked || c.encrypted[id].GetStatus().GetBlocked() != "")
}

// applyChatUpdate applies what the engine knows about a chat. c.mu must be held.
func (c *Client) applyChatUpdate(update *enginepb.ChatUpdate) {
	id := update.GetStatus().GetConversationId()
	if update.Removed || !proto.Equal(update.Status, c.encrypted[id].GetStatus()) {
		c.encryptionChanged.notify()
	}
	if update.Removed {
		c.forgetEncryption(id)
		return
	}
	c.encrypted[id] = update
	if update.Local.GetLeft() {
		c.dropChat(id)
	} else if update.Local != nil {
		c.applyChange(update.Local, c.knownName(update.Local.Dialog.GetPeer()))
	}
	ch := c.chats[id]
	if ch == nil {
		return
	}
	c.overlayEncrypted(ch)
	if update.Reload {
		ch.restart(ch.through)
	}
	c.chatChanged(id)
}

// knownName returns a user's name by their ID, if another chat has it. c.mu must be held.
func (c *Client) knownName(user string) map[string]string {
	for _, ch := range c.chats {
		if ch.peerName != "" && titleUser(ch.dialog) == user {
			return map[string]string{user: ch.peerName}
		}
	}
	return nil
}

// overlayEncrypted gives a dialog the engine's last message and draft. c.mu must be held.
func (c *Client) overlayEncrypted(ch *chat) {
	update := c.encrypted[ch.dialog.ConversationId]
	if update == nil {
		return
	}
	ch.editState().Last = update.Last
	if ch.dialog.Settings == nil {
		ch.dialog.Settings = &api.DialogSettings{}
	}
	ch.dialog.Settings.Draft = update.Draft
	if ch.dialog.Info != nil {
		ch.dialog.Info.Encrypted = true
	}
}

// forgetEncryption handles a chat that is gone, or no longer encrypted. c.mu must be held.
func (c *Client) forgetEncryption(id uint64) {
	wasLocal := c.isLocalChat(id)
	delete(c.encrypted, id)
	ch := c.chats[id]
	if wasLocal || ch == nil {
		c.dropChat(id)
		return
	}
	ch.dialog = withoutContent(ch.dialog)
	if ch.dialog.Info != nil {
		ch.dialog.Info.Encrypted = false
	}
	ch.restart(ch.through)
	c.chatChanged(id)
	c.needHistory.fire()
}

// withoutContent returns a copy of a dialog without its last message and its draft.
func withoutContent(d *api.DialogItem) *api.DialogItem {
	d = proto.CloneOf(d)
	if d.State != nil {
		d.State.Last = nil
	}
	if d.Settings != nil {
		d.Settings.Draft = nil
	}
	return d
}

// refuseQueued fails a chat's pending items, which were written for an encrypted chat.
func (c *Client) refuseQueued(h *engineHost, chatID uint64) {
	c.store.Lock()
	defer c.store.Unlock()
	c.mu.Lock()
	if cancel := c.senders[chatID]; cancel != nil {
		cancel() // The engine would now let its request pass.
	}
	for _, q := range slices.Clone(c.outbox) {
		if h.ctx.Err() == nil && q.Error == nil && chatOf(q.request) == chatID {
			q = new(*q)
			q.Error = &Error{Code: CodeInvalid, Reason: "encryption_refused", Message: "the chat is gone, or is no longer encrypted"}
			c.setItem(q.ID, q)
			c.markUnsaved(outboxPrefix + q.ID)
		}
	}
	c.mu.Unlock()
	_ = c.write(nil, false) // Before the engine continues. saveChanges retries and reports a failure.
}

// showStoredMessages extends the cached chats to the engine's last messages, which are newer after a crash.
func (c *Client) showStoredMessages(h *engineHost) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for id, update := range c.encrypted {
		if ch := c.chats[id]; ch != nil && h.ctx.Err() == nil {
			ch.restart(max(ch.through, update.Last.GetSeq()))
			c.chatChanged(id)
		}
	}
}

// fillEncryptedTimelines loads the messages and reactions of the open encrypted chats. It works offline.
func (c *Client) fillEncryptedTimelines(ctx context.Context) error {
	ctx = context.WithValue(ctx, internalCallKey{}, true)
	c.mu.Lock()
	open := slices.DeleteFunc(slices.Collect(maps.Keys(c.views)), func(id uint64) bool { return !c.isEngineChat(id) })
	c.mu.Unlock()
	var err error
	for _, id := range open {
		err = errors.Join(err, c.fillTimeline(ctx, id), c.fetchReactions(ctx, id, new(historyPage)))
	}
	return err
}

package kith

import (
	"context"
	"time"

	"kith.example/sdk/go/api"
)

const (
	// syncPause is the minimum time between syncs. Other users' events trigger syncs, and must not be able to
	// exhaust this user's rate limit.
	syncPause = 250 * time.Millisecond
	// syncEvents is how many missed events a sync fetches per chat. After a longer gap, the cached messages are dropped.
	syncEvents = historyPage
)

// syncCursor is the position up to which the cache has all changes.
type syncCursor struct {
	Token   string
	Partial bool   // more pages follow
	Epoch   string // see Client.Epoch
}

// sync sends the pending read markers, and fetches all changes since the cursor.
func (c *Client) sync(ctx context.Context) error {
	// Wait for the first sync, because a marker's seq means something else on a restored server.
	var markerErr error
	if c.Status().Get() == Online {
		markerErr = c.sendReadMarkers(ctx)
	}
	c.mu.Lock()
	cursor := c.cursor
	c.syncing = true
	c.mu.Unlock()
	defer func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.syncing = false
		c.duringSync = nil
	}()
	// An interrupted sync ends at the time when it began, so another must follow it.
	for resumed := cursor.Partial; ; {
		page, err := Call(ctx, c, api.DialogsSync, &api.SyncRequest{Token: cursor.Token, Events: syncEvents, People: true})
		if err != nil && toError(err).Reason == "invalid_sync_token" && cursor.Token != "" {
			page = &api.SyncResponse{Reset_: true, More: true}
			err = nil
		}
		if err != nil {
			return err
		}
		done := !page.More && !resumed
		c.applyPage(ctx, page, done)
		if done && page.Partial && isUnreachable(markerErr) { // catchUp retries, without delaying other syncs.
			return nil
		}
		if done {
			return markerErr
		}
		cursor.Token = page.Token
		resumed = resumed && page.More
	}
}

func (c *Client) applyPage(ctx context.Context, page *api.SyncResponse, done bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if ctx.Err() != nil { // The page may belong to the previous user.
		return
	}
	if page.Reset_ {
		c.dropCache()
	}
	if !c.cursor.Partial {
		c.incremental = c.cursor.Token != ""
	}
	names := map[string]string{}
	for _, card := range page.People {
		names[card.UserId] = displayName(card)
	}
	for _, change := range page.Dialogs {
		if id := change.Dialog.GetConversationId(); !change.Left && change.Dialog != nil {
			c.applyChange(change, names)
		} else if !c.isLocalChat(id) {
			c.dropChat(id)
		}
	}
	c.adoptEpoch(page)
	c.cursor = syncCursor{page.Token, page.More, page.Epoch}
	c.markUnsaved(cursorKey)
	if !done {
		return
	}
	c.partial = page.Partial
	c.partialChanged.notify()
	c.setStatus(Online)
	c.hasSynced = true
	c.needSend.fire() // See awaitsEpoch.
	c.needHistory.fire()
	c.needSubscribe.fire()
	c.needReactions.fire()
	c.needStreams.fire()
	c.needDelivery.fire()
	if c.partial {
		c.needCatchUp.fire()
	} else if c.hasUnsentReads() {
		c.needSync.fire()
	}
}

// catchUp requests syncs with backoff until one is complete. It requests none during a flush in the background.
func (c *Client) catchUp(ctx context.Context) error {
	for failures := 0; ctx.Err() == nil && c.HasUnavailableChats().Get(); {
		c.backOff(ctx, &failures)
		c.mu.Lock()
		if c.partial && !c.shouldPause() {
			c.needSync.fire()
		}
		c.mu.Unlock()
	}
	return nil
}

// skipUnavailable wraps a task that runs after each sync. While catchUp retries, an unavailable chat does not count
// as a failure, because the task's backoff would also delay the other chats.
func (c *Client) skipUnavailable(task func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		err := task(ctx)
		if isUnreachable(err) && c.HasUnavailableChats().Get() {
			return nil
		}
		return err
	}
}

// isBehind reports whether the cache may lack changes that no live event will deliver. c.mu must be held.
func (c *Client) isBehind() bool { return c.status == Syncing || c.partial }

// hasUnsentReads reports whether the server lacks a read marker. c.mu must be held.
func (c *Client) hasUnsentReads() bool {
	for _, ch := range c.chats {
		if ch.unsentRead > 0 {
			return true
		}
	}
	return false
}

// applyChange applies one chat's part of a sync response. c.mu must be held.
func (c *Client) applyChange(change *api.SyncedDialog, names map[string]string) {
	id := change.Dialog.ConversationId
	ch, known := c.chats[id]
	if !known {
		ch = &chat{}
		c.chats[id] = ch
	}
	ch.dialog = change.Dialog
	if c.incremental {
		ch.lastSynced = ch.dialog.GetState().GetLast().GetSeq()
	}
	if name, ok := names[titleUser(ch.dialog)]; ok {
		ch.peerName = name
	}
	start := change.Through
	if len(change.Events) > 0 {
		start = decodeEvent(id, change.Events[0]).firstSeq() - 1
	}
	// Omitted events leave no gap if they already arrived live.
	if !known || change.Reset_ || change.More && start > ch.through {
		ch.restart(start)
	}
	for _, raw := range change.Events {
		e := decodeEvent(id, raw)
		missedWhileOffline := c.hasSynced && c.isBehind() && e.Seq > ch.through
		if missedWhileOffline && !c.opts.RecoverEvents {
			c.announce(e)
		}
		ch.apply(e)
	}
	ch.through = max(ch.through, change.Through)
	for _, e := range c.duringSync {
		if e.ChatID == id && !ch.applyLive(e, c.owner.User) {
			c.needSync.fire()
		}
	}
	for _, seq := range change.Hidden {
		ch.remove(seq, seq)
	}
	if ch.dialog.GetInfo().GetType() == api.Conversation_TRIBE { // Access to posts can change, so they must not be cached.
		ch.messages = nil
		ch.floor = 0
	}
	c.overlayEncrypted(ch)
	ch.applyUnsentRead(c.owner.User)
	c.chatChanged(id)
}

func (c *Client) sendReadMarkers(ctx context.Context) (unreachable error) {
	markers := map[uint64]uint64{}
	c.mu.Lock()
	for id, ch := range c.chats {
		if ch.unsentRead > 0 {
			markers[id] = ch.unsentRead
		}
	}
	c.mu.Unlock()
	for id, seq := range markers {
		_, err := Call(ctx, c, api.ReceiptsMarkRead, &api.MarkReadRequest{ConversationId: id, Seq: seq})
		if isUnreachable(err) {
			unreachable = err
			continue
		}
		if shouldWait(err) || ctx.Err() != nil {
			return err
		}
		c.mu.Lock()
		if ch := c.chats[id]; ch != nil && ch.unsentRead == seq {
			ch.unsentRead = 0
			c.markUnsaved(chatKey(id))
		}
		c.mu.Unlock()
	}
	return unreachable
}

package kith

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"kith.example/sdk/go/api"
)

const (
	// historyPage is the number of messages per request, and the number that a timeline loads by itself.
	historyPage = 50
	// maxHistoryAttempts limits how often a page is fetched again because its messages changed meanwhile.
	maxHistoryAttempts = 5
)

// A Timeline is an open chat or thread. It has the latest messages without gaps, up to 20,000.
type Timeline struct {
	client *Client
	chatID uint64
	view   *view
	ctx    context.Context
	cancel context.CancelFunc
}

// view is the state shared by a chat's open timelines.
type view struct {
	timelines int
	ids       map[uint64]string    // by seq, the IDs that messages had while they were pending
	typing    map[string]time.Time // by user, when their last signal arrived
	streams   streamList

	changed, typingChanged notifier
}

// Timeline opens a chat, or a thread from [Client.OpenThread].
// It has the cached messages at once, and loads the latest in the background.
// Call [Timeline.Close] when the chat is no longer shown.
func (c *Client) Timeline(chatID uint64) *Timeline {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.views[chatID] == nil {
		c.views[chatID] = &view{ids: map[uint64]string{}, typing: map[string]time.Time{}}
		c.views[chatID].streams.texts = map[uint64]streamText{}
	}
	t := &Timeline{client: c, chatID: chatID, view: c.views[chatID]}
	t.ctx, t.cancel = context.WithCancel(c.ctx)
	t.view.timelines++
	c.needHistory.fire()
	c.needDecrypted.fire()
	c.needReactions.fire()
	c.needStreams.fire()
	c.needSubscribe.fire()
	return t
}

// Messages returns the sent messages by seq, followed by the pending and failed ones.
func (t *Timeline) Messages() Observable[[]Message] {
	return Observable[[]Message]{t.client, t.ctx, &t.view.changed, t.messages}
}

// HasOlder returns whether [Timeline.LoadOlder] may find more messages.
func (t *Timeline) HasOlder() Observable[bool] {
	return Observable[bool]{t.client, t.ctx, &t.view.changed, func() bool { return t.client.logOf(t.chatID).floor > 0 }}
}

// Typing returns the sorted IDs of the other users who are typing.
func (t *Timeline) Typing() Observable[[]string] {
	return Observable[[]string]{t.client, t.ctx, &t.view.typingChanged, func() []string { return slices.Sorted(maps.Keys(t.view.typing)) }}
}

// LoadOlder adds up to 50 older messages. It fails with [CodeTooLarge] if the timeline is full.
func (t *Timeline) LoadOlder(ctx context.Context) error { return t.client.loadOlder(ctx, t.chatID) }

// MarkRead marks the chat as read. While offline, the marker is stored and sent later.
func (t *Timeline) MarkRead() {
	c := t.client
	if c.markThreadRead(t.chatID) {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	ch := c.chats[t.chatID]
	if ch == nil {
		return
	}
	if state := ch.dialog.GetState(); state.GetUnread() > 0 && ch.through > state.Read {
		ch.unsentRead = ch.through
		ch.applyUnsentRead(c.owner.User)
		c.chatChanged(t.chatID)
		c.needSync.fire()
		c.startFlush()
	}
}

// Close ends the timeline's observables, and frees its older messages. It is safe to call more than once.
func (t *Timeline) Close() {
	c := t.client
	c.mu.Lock()
	defer c.mu.Unlock()
	if t.ctx.Err() != nil {
		return
	}
	t.cancel()
	t.view.timelines--
	if t.view.timelines == 0 {
		delete(c.views, t.chatID)
		c.chatChanged(t.chatID)
		c.needSubscribe.fire()
	}
}

func (t *Timeline) messages() []Message {
	c := t.client
	log := c.logOf(t.chatID)
	var unsent []Message
	echoes := map[uint64]string{}
	for _, q := range slices.Concat(c.acknowledged[t.chatID], c.outbox) {
		req, ok := q.request.(*api.SendRequest)
		if !ok || req.ConversationId != t.chatID {
			continue
		}
		if seq := q.echoIn(log, c.owner.User); seq > 0 && echoes[seq] == "" && t.view.ids[seq] == "" {
			echoes[seq] = q.ID
			continue
		}
		unsent = append(unsent, Message{
			ID: q.ID, ChatID: t.chatID, Sender: c.owner.User, At: q.QueuedAt,
			Text: textOf(req.Content), Content: req.Content, Status: q.status(), Error: q.Error,
		})
	}
	pending := c.pendingReactions(t.chatID)
	list := make([]Message, len(log.messages), len(log.messages)+len(unsent))
	for i, m := range log.messages {
		list[i] = *m
		list[i].ID = cmp.Or(t.view.ids[m.Seq], echoes[m.Seq], m.ID)
		list[i].Receipt = c.chats[t.chatID].receiptOf(m, c.owner.User)
		if req := pending[m.Seq]; req != nil {
			list[i].Reactions = withOwnEmoji(m.Reactions, c.owner.User, req.Emoji)
		}
	}
	return append(list, unsent...)
}

// logOf returns a chat's or thread's log, or an empty one if the chat is unknown. c.mu must be held.
func (c *Client) logOf(chatID uint64) *messageLog {
	if ch := c.chats[chatID]; ch != nil {
		return &ch.messageLog
	}
	if t := c.threads[chatID]; t != nil {
		return &t.messageLog
	}
	return &messageLog{}
}

// matchSent replaces acknowledged messages with their copies in the log. c.mu must be held.
func (c *Client) matchSent(chatID uint64) {
	log := c.logOf(chatID)
	v := c.views[chatID]
	sent := c.acknowledged[chatID]
	loaded := log.through
	if v != nil && len(log.messages) == 0 && log.floor > 0 {
		loaded = 0 // A sync omits a new chat's messages, so the timeline is about to load them.
	}
	for len(sent) > 0 && (sent[0].seq <= loaded || len(sent) > c.opts.MaxOutbox) {
		if v != nil {
			v.ids[sent[0].seq] = sent[0].ID
		}
		sent = sent[1:]
	}
	c.acknowledged[chatID] = sent
	if len(sent) == 0 || v == nil && c.chats[chatID] == nil {
		delete(c.acknowledged, chatID)
	}
	if v != nil && len(v.ids) > 2*maxOpenMessages {
		maps.DeleteFunc(v.ids, func(seq uint64, _ string) bool { return seq <= log.floor })
	}
}

// fillTimelines loads history until each open timeline has a page of messages.
func (c *Client) fillTimelines(ctx context.Context) (err error) {
	var open []uint64
	c.mu.Lock()
	for id := range c.views {
		if c.status == Online && !c.isEngineChat(id) {
			open = append(open, id)
		}
	}
	c.mu.Unlock()
	for _, id := range open {
		err = errors.Join(err, c.fillTimeline(ctx, id))
	}
	return err
}

// fillTimeline loads a page if a timeline is short, and then schedules another check.
func (c *Client) fillTimeline(ctx context.Context, chatID uint64) error {
	c.mu.Lock()
	log := c.logOf(chatID)
	isShort := log.floor > 0 && len(log.messages) < historyPage
	c.mu.Unlock()
	if !isShort {
		return nil
	}
	err := c.loadOlder(ctx, chatID)
	if err == nil {
		c.needHistory.fire()
	}
	if hasCode(err, CodeNotFound) || hasCode(err, CodeDenied) { // The next sync removes such a chat.
		return nil
	}
	return err
}

func (c *Client) loadOlder(ctx context.Context, chatID uint64) error {
	for range maxHistoryAttempts {
		c.mu.Lock()
		log := c.logOf(chatID)
		floor := log.floor
		version := log.version
		room := maxOpenMessages - len(log.messages)
		c.mu.Unlock()
		if floor == 0 {
			return nil
		}
		if room <= 0 {
			return newError(CodeTooLarge, "a timeline holds at most %d messages; use Messages.History for older ones", maxOpenMessages)
		}
		page, err := Call(ctx, c, api.MessagesHistory, &api.HistoryRequest{
			ConversationId: chatID, Where: &api.HistoryRequest_Before{Before: floor + 1}, Limit: uint32(min(room, historyPage)),
		})
		if err != nil {
			return err
		}
		c.mu.Lock()
		if c.logOf(chatID) == log && log.version == version {
			log.prepend(chatID, page)
			c.needDelivery.fire()
			c.chatChanged(chatID)
		}
		loaded := log.floor < floor // Possibly by a concurrent call.
		c.mu.Unlock()
		if loaded {
			return nil
		}
	}
	return newError(CodeOverloaded, "the chat's history is changing too quickly; try again")
}

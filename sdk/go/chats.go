package kith

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/api"
	"kith.example/sdk/go/transport"
)

const (
	maxCachedMessages = 200    // per chat, in the storage and for a chat without an open timeline
	maxCachedChats    = 200    // less recent chats stay in the list, but keep only their last message
	maxOpenMessages   = 20_000 // per open timeline
	maxUnread         = 9999   // the server counts no further
)

// A Chat is an entry in the user's chat list.
type Chat struct {
	ID          uint64
	Title       string          // the group's name, or the other user's
	Unread      int             // 9,999 means 9,999 or more
	LastMessage *Message        // nil if there is none
	Dialog      *api.DialogItem // the type, settings, read markers and more
	IsRequest   bool            // a message request; see Client.Accept and Client.Decline
	Encrypted   bool            // end-to-end encrypted; see Options.Encryption

	// The app's own data, which its backend sets. Each is empty if the chat has none.
	ExternalID string // such as "booking:1042"
	CustomType string // such as "booking"
	Metadata   string
}

// Chats returns the chat list: pinned chats first, and then the most recent. It includes archived and hidden chats
// and message requests. To separate them, check Dialog.Settings and IsRequest.
func (c *Client) Chats() Observable[[]Chat] {
	return c.chatsWhere(func(*api.DialogItem) bool { return true })
}

// ChatsOfType is like Chats, but has only the chats with a CustomType. An empty type selects the chats without one.
func (c *Client) ChatsOfType(customType string) Observable[[]Chat] {
	return c.chatsWhere(func(d *api.DialogItem) bool { return d.GetInfo().GetDetails().GetCustomType() == customType })
}

// UnreadCount returns the number of unread messages, including message requests, but not muted, archived and hidden chats.
func (c *Client) UnreadCount() Observable[int] {
	return Observable[int]{c, c.ctx, &c.chatsChanged, func() (n int) {
		for _, unread := range c.unreadByType() {
			n += unread
		}
		return n
	}}
}

// UnreadCountByType splits UnreadCount by the chats' CustomType. It omits the types that have nothing unread.
func (c *Client) UnreadCountByType() Observable[map[string]int] {
	return Observable[map[string]int]{c, c.ctx, &c.chatsChanged, c.unreadByType}
}

func (c *Client) chatsWhere(matches func(*api.DialogItem) bool) Observable[[]Chat] {
	return Observable[[]Chat]{c, c.ctx, &c.chatsChanged, func() (list []Chat) {
		for _, ch := range c.sortedChats() {
			if !ch.dialog.GetState().GetDeleted() && matches(ch.dialog) {
				list = append(list, ch.listEntry(c.owner.User))
			}
		}
		return list
	}}
}

func (ch *chat) listEntry(me string) Chat {
	d := ch.dialog
	last := ch.lastMessage()
	if last != nil {
		last.Receipt = ch.receiptOf(last, me)
	}
	details := d.GetInfo().GetDetails()
	return Chat{
		ID:          d.ConversationId,
		Title:       cmp.Or(d.GetInfo().GetName(), ch.peerName, titleUser(d)),
		Unread:      int(d.GetState().GetUnread()),
		LastMessage: last,
		Dialog:      d,
		IsRequest:   isRequest(d),
		Encrypted:   d.GetInfo().GetEncrypted(),
		ExternalID:  details.GetExternalId(),
		CustomType:  details.GetCustomType(),
		Metadata:    details.GetMetadata(),
	}
}

// unreadByType counts the unread messages of each custom type. c.mu must be held.
func (c *Client) unreadByType() map[string]int {
	counts := map[string]int{}
	now := c.opts.Now().UnixMilli()
	for _, ch := range c.chats {
		unread := int(ch.dialog.GetState().GetUnread())
		if s := ch.dialog.Settings; unread > 0 && s.GetMutedUntil() <= now && !s.GetArchived() && !s.GetHidden() {
			counts[ch.dialog.GetInfo().GetDetails().GetCustomType()] += unread
		}
	}
	return counts
}

// isRequest reports whether a chat is a message request that the user has not accepted.
func isRequest(d *api.DialogItem) bool { return d.Side == api.Side_ASKED }

func (c *Client) sortedChats() []*chat {
	pin := func(ch *chat) uint32 { return cmp.Or(ch.dialog.GetSettings().GetPinned(), math.MaxUint32) }
	at := func(ch *chat) int64 { return cmp.Or(ch.dialog.GetState().GetLast().GetAt(), ch.dialog.JoinedAt) }
	return slices.SortedFunc(maps.Values(c.chats), func(a, b *chat) int {
		return cmp.Or(cmp.Compare(pin(a), pin(b)), cmp.Compare(at(b), at(a)), cmp.Compare(a.dialog.ConversationId, b.dialog.ConversationId))
	})
}

// titleUser returns the user whose name is the chat's title, if any.
func titleUser(d *api.DialogItem) string { return cmp.Or(d.GetPeer(), d.GetInfo().GetPageOf()) }

func displayName(p *api.PersonItem) string {
	contact := p.GetContactName()
	return cmp.Or(strings.TrimSpace(contact.GetFirstName()+" "+contact.GetLastName()), strings.TrimSpace(p.FirstName+" "+p.LastName), p.Username)
}

// chatChanged applies the cache limit to a chat, notifies its watchers and schedules a save. c.mu must be held.
func (c *Client) chatChanged(id uint64) {
	c.matchSent(id)
	limit := maxCachedMessages
	if v := c.views[id]; v != nil {
		limit = maxOpenMessages
		v.changed.notify()
		v.streams.changed.notify()
		c.needReactions.fire()
		c.needDecrypted.fire()
	}
	c.logOf(id).trim(limit)
	if c.threads[id] != nil {
		return
	}
	c.chatsChanged.notify()
	c.markUnsaved(chatKey(id))
}

// dropChat removes a chat from memory and from the storage. c.mu must be held.
func (c *Client) dropChat(id uint64) {
	delete(c.chats, id)
	delete(c.announced, id)
	delete(c.acknowledged, id)
	c.invalidateThreads(id)
	if v := c.views[id]; v != nil {
		clear(v.ids)
		v.streams.items = nil
		clear(v.streams.texts)
		c.invalidateStreams(id)
	}
	c.chatChanged(id)
}

// dropCache removes everything that a full sync can restore. c.mu must be held.
func (c *Client) dropCache() {
	for _, id := range slices.AppendSeq(slices.Collect(maps.Keys(c.chats)), maps.Keys(c.views)) {
		if !c.isLocalChat(id) {
			c.dropChat(id)
		}
	}
	for id, t := range c.threads {
		t.read = 0
		c.restartThread(id, transport.Position{})
	}
	for _, list := range c.threadLists {
		list.items = nil
		list.changed.notify()
	}
	c.invalidateThreads(0)
	clear(c.lastSent)
	c.cursor = syncCursor{}
	c.markUnsaved(cursorKey)
}

// expire ends typing indicators. While offline, it also deletes disappearing messages by the device's clock.
func (c *Client) expire() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for id, v := range c.views {
		for user, at := range v.typing {
			if time.Since(at) >= typingTTL {
				c.setTyping(Event{ChatID: id, By: user}, false)
			}
		}
	}
	if c.status == Online {
		return
	}
	now := c.opts.Now()
	for id, ch := range c.chats {
		changed := ch.expire(now)
		if last := ch.lastMessage(); last != nil {
			if preview := (messageLog{messages: []*Message{last}}); preview.expire(now) {
				changed = true
				ch.editState().Last = nil
				if rest := slices.Concat(ch.messages, preview.messages); len(rest) > 0 {
					ch.dialog.State.Last = rest[len(rest)-1].event()
				}
			}
		}
		if changed {
			c.chatChanged(id)
		}
	}
}

// chat is the cached state of a conversation.
type chat struct {
	messageLog
	dialog     *api.DialogItem // shared with callers, so it is replaced, never modified
	peerName   string
	unsentRead uint64    // a read marker that the server does not have yet, or 0
	lastSynced uint64    // the seq of the last message that an incremental sync returned
	typedAt    time.Time // when the last typing signal was sent
}

func (ch *chat) lastMessage() *Message {
	return messageOf(decodeEvent(ch.dialog.ConversationId, ch.dialog.GetState().GetLast()))
}

// editState replaces the dialog with a copy, and returns the copy's state.
func (ch *chat) editState() *api.DialogState {
	ch.dialog = proto.CloneOf(ch.dialog)
	if ch.dialog.State == nil {
		ch.dialog.State = &api.DialogState{}
	}
	return ch.dialog.State
}

// applyLive applies a live event. It reports false if the event is incomplete or follows a gap, and needs a sync.
func (ch *chat) applyLive(e Event, me string) bool {
	edit, isEdit := e.Body.(*api.MessageEdited)
	_, isStub := e.Body.(*api.Stub)
	if e.Seq > ch.through && (isStub || isEdit && edit.Message == nil || e.firstSeq() > ch.through+1) {
		return false
	}
	ch.apply(e)
	if head := ch.dialog.GetState().GetHead(); e.Seq <= head || e.firstSeq() > head+1 {
		return e.Seq <= head
	}
	state := ch.editState()
	state.Head = e.Seq
	if _, sent := e.Body.(*api.MessageSent); sent && e.By == me && state.Unread == 0 {
		state.Read = e.Seq // If the message marks others as read, the server sends ReadMoved instead.
	}
	m := messageOf(e)
	if m == nil {
		return true
	}
	state.Last = m.event()
	state.Deleted = false
	if e.By == me {
		return ch.dialog.GetInfo().GetSlowModeSeconds() == 0 && !state.RequestPending
	}
	state.Unread = min(state.Unread+1, maxUnread)
	// Leave the special cases to the server: answered calls, mentions, and the user's own anonymous posts.
	return m.Content.GetCall() == nil && len(m.Content.GetText().GetEntities()) == 0 && m.Details.RepliedBy != me && e.By != ""
}

// applyUnsentRead shows the effect of a read marker that the server does not have yet.
func (ch *chat) applyUnsentRead(me string) {
	if ch.unsentRead <= ch.dialog.GetState().GetRead() {
		return
	}
	state := ch.editState()
	state.Read = ch.unsentRead
	if state.Read >= ch.floor {
		state.Unread = 0
		for _, m := range ch.after(state.Read) {
			if m.Sender != me {
				state.Unread++
			}
		}
		state.Mentions = min(state.Mentions, state.Unread)
	}
}

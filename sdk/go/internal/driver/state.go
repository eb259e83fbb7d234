package main

import (
	"errors"
	"iter"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	kith "kith.example/sdk/go"
)

func (d *driver) state() object {
	c := d.client
	status := c.Status().Get() // Read it first, so that "online" implies that the rest is in sync.
	var chats, outbox []object
	var requests []uint64
	for _, item := range c.Outbox().Items().Get() {
		outbox = append(outbox, object{"id": item.ID, "status": item.Status, "error": errorJSON(item.Error)})
	}
	for _, chat := range c.Chats().Get() {
		entry := object{"id": chatID(chat.ID), "title": chat.Title, "unread": chat.Unread, "encrypted": chat.Encrypted}
		if chat.IsRequest {
			requests = append(requests, chat.ID)
		}
		if chat.LastMessage != nil {
			entry["last_text"] = chat.LastMessage.Text
		}
		chats = append(chats, entry)
	}
	timelines := map[chatID]object{}
	online := object{}
	for id, t := range d.timelines {
		var streams []object
		for _, s := range t.Streams().Get() {
			streams = append(streams, object{"id": s.ID, "author": s.Author, "text": s.Text, "can_stop": s.CanStop})
		}
		timelines[chatID(id)] = object{"has_older": t.HasOlder().Get(), "typing": t.Typing().Get(), "messages": messagesJSON(t.Messages().Get()), "streams": streams}
	}
	for id, card := range d.users {
		online[id] = card.Get().GetPresence().GetOnline()
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return object{
		"user_id": c.UserID(), "status": status, "unread_count": c.UnreadCount().Get(), "chats": chats, "timelines": timelines,
		"requests": requests, "outbox": outbox, "online": online, "errors": d.errors, "events": slices.Sorted(maps.Keys(d.events)),
		"has_unavailable_chats": c.HasUnavailableChats().Get(), "threads": d.threadsJSON(), "encryption": encryptionJSON(c.Encryption()),
	}
}

// followingNames has the driver protocol's name for each value of kith.Following.
var followingNames = []string{"none", "followed", "muted"}

func (d *driver) threadsJSON() (list []object) {
	if d.threads == nil {
		return nil
	}
	for _, t := range d.threads.Get() {
		list = append(list, object{"replies": t.Replies, "unread": t.Unread, "following": followingNames[t.Following]})
	}
	return list
}

type message struct {
	ID        string          `json:"id"`
	Seq       uint64          `json:"seq,omitempty"`
	Sender    string          `json:"sender"`
	Text      string          `json:"text"`
	Status    kith.SendStatus `json:"status"`
	Error     object          `json:"error,omitempty"`
	Receipt   kith.Receipt    `json:"receipt,omitempty"`
	Reactions []object        `json:"reactions,omitempty"`
}

func messagesJSON(messages []kith.Message) []message {
	list := make([]message, len(messages))
	for i, m := range messages {
		var reactions []object
		for _, r := range m.Reactions {
			reactions = append(reactions, object{"emoji": r.Emoji, "count": r.Count, "mine": r.Mine})
		}
		list[i] = message{m.ID, m.Seq, m.Sender, m.Text, m.Status, errorJSON(m.Error), m.Receipt, reactions}
	}
	return list
}

// errorJSON returns nil for a nil *kith.Error.
func errorJSON(err error) object {
	e, ok := errors.AsType[*kith.Error](err)
	switch {
	case !ok:
		return object{"code": "untyped", "message": err.Error()}
	case e == nil:
		return nil
	}
	return object{"code": e.Code, "reason": e.Reason, "params": e.Params, "retryable": e.Retryable, "message": e.Message}
}

func (d *driver) recordError(err *kith.Error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.errors = append(d.errors, errorJSON(err))
}

func (d *driver) recordEvents(events iter.Seq2[kith.Event, error]) {
	for e := range events {
		if e.Body != nil {
			d.mu.Lock()
			d.events[string(proto.MessageName(e.Body).Name())] = true
			d.mu.Unlock()
		}
	}
}

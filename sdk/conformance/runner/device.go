package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
)

// device is one installation of an app: an SDK, its storage and its network.
type device struct {
	*driver
	server    *server
	link      *link
	proxy     *proxy
	dir, user string
	id        identity // Whose device it is, unless a step opens it as another user.
	reader    *device  // In encrypted chats: Bob's device, which supplies the texts of the server's messages.
}

// state is the part of a driver's state that the runner interprets.
type state struct {
	Status     string
	Unread     int `json:"unread_count"`
	Chats      []chat
	Timelines  map[chatID]timeline
	Outbox     []message
	Online     map[string]bool
	Encryption struct{ Device string }
}

type chat struct {
	ID       chatID `json:"id"`
	Title    string `json:"title"`
	Unread   int    `json:"unread"`
	LastText string `json:"last_text"`
}

type timeline struct {
	HasOlder bool `json:"has_older"`
	Typing   []string
	Messages []message
	Streams  []object
}

// newDevice returns a device with empty storage, which the caller must close. Its link leads to the proxy, which
// re-encodes the traffic, or with bypassProxy straight to the server.
func newDevice(ctx context.Context, d *driver, s *server, user string, bypassProxy bool) (*device, error) {
	dir, err := os.MkdirTemp(s.dir, "device-")
	if err != nil {
		return nil, err
	}
	d.reset()
	p := newProxy(s, &d.trace)
	target := p.url
	if bypassProxy {
		target = s.urls.Load().HTTP
	}
	l, err := newLink(ctx, target, &d.trace)
	if err != nil {
		p.close()
		return nil, err
	}
	return &device{driver: d, server: s, link: l, proxy: p, dir: dir, user: user, id: identity{"main", user, sdkDevice}}, nil
}

func (d *device) close() {
	d.link.close()
	d.proxy.close()
}

// open opens the client, with a fixed token unless args has other credentials.
func (d *device) open(ctx context.Context, id identity, args object) error {
	all := object{"url": d.link.url, "dir": d.dir}
	if d.server.encrypts {
		all["encryption"] = true
	}
	if args["token_url"] == nil && args["sign_in"] == nil {
		all["token"] = d.proxy.issueToken(id)
	}
	maps.Copy(all, args)
	d.user = id.user
	_, err := d.call(ctx, "open", all)
	return err
}

func (d *device) state(ctx context.Context) (s state, raw object, err error) {
	if raw, err = d.call(ctx, "state", nil); err != nil {
		return s, nil, err
	}
	err = convert(raw, &s)
	for _, t := range s.Timelines {
		err = cmp.Or(err, d.check(t.Messages))
	}
	return s, raw, err
}

// awaitSynced waits until the client is online, has nothing to send, and shows what the server has.
func (d *device) awaitSynced(ctx context.Context) error {
	return eventually(ctx, func() error {
		s, _, err := d.state(ctx)
		if err != nil {
			return err
		}
		if s.Status != "online" {
			return mismatch{"status", s.Status, "online"}
		}
		if n := len(withStatus(s.Outbox, "pending")); n > 0 {
			return mismatch{"pending outbox items", n, 0}
		}
		for id, t := range s.Timelines {
			if err := d.compareTimeline(ctx, id, t); err != nil {
				return err
			}
		}
		return d.compareChats(ctx, s)
	})
}

// compareTimeline checks that t is the end of the server's history, or all of it if t has no older messages.
func (d *device) compareTimeline(ctx context.Context, id chatID, t timeline) error {
	if pending := withStatus(t.Messages, "pending"); len(pending) > 0 {
		return mismatch{"pending messages", texts(pending), []string{}}
	}
	if id.isLocal() {
		return nil
	}
	got := withStatus(t.Messages, "sent")
	count := math.MaxInt
	if t.HasOlder {
		count = max(1, len(got))
	}
	want, err := d.latest(ctx, id, count)
	if err != nil {
		return err
	}
	want = want[max(0, len(want)-count):]
	describe := func(list []message, fromEnd int) string {
		if fromEnd > len(list) {
			return "nothing"
		}
		m := list[len(list)-fromEnd]
		return fmt.Sprintf("%s (seq %d, by %s)", m.Text, m.Seq, m.Sender)
	}
	for i := 1; i <= max(len(got), len(want)); i++ {
		if g, w := describe(got, i), describe(want, i); g != w {
			return mismatch{fmt.Sprintf("message %d from the end of chat %d", i, id), g, w}
		}
	}
	return nil
}

// compareChats ignores the order, which is unspecified for chats that changed in the same millisecond.
func (d *device) compareChats(ctx context.Context, s state) error {
	chats, unread, err := d.server.chats(ctx, d.user)
	if err != nil {
		return err
	}
	s.Chats = slices.DeleteFunc(s.Chats, func(c chat) bool { return c.ID.isLocal() })
	for _, want := range chats {
		if d.server.encrypts {
			last, err := d.latest(ctx, want.ID, 1)
			if err != nil {
				return err
			}
			if len(last) > 0 {
				want.LastText = last[len(last)-1].Text
			}
		}
		i := slices.IndexFunc(s.Chats, func(c chat) bool { return c.ID == want.ID })
		if i < 0 {
			return mismatch{"chats", s.Chats, object{"includes": want}}
		}
		want.Title = cmp.Or(want.Title, s.Chats[i].Title)
		if s.Chats[i] != want {
			return mismatch{"chat", s.Chats[i], want}
		}
	}
	if len(s.Chats) != len(chats) {
		return mismatch{"chats", s.Chats, chats}
	}
	if s.Unread != unread {
		return mismatch{"unread_count", s.Unread, unread}
	}
	return nil
}

// readAll pages to the start of an open timeline, and compares all that it showed with the server.
// It merges the pages, because an SDK may limit the size of a timeline.
func (d *device) readAll(ctx context.Context, id chatID) error {
	var all []message
	for more := true; more; {
		err := eventually(ctx, func() error {
			s, _, err := d.state(ctx)
			if err != nil {
				return err
			}
			t := s.Timelines[id]
			older := slices.DeleteFunc(withStatus(t.Messages, "sent"), func(m message) bool { return len(all) > 0 && m.Seq >= all[0].Seq })
			all = append(older, all...)
			more = t.HasOlder
			if more && len(older) == 0 {
				return mismatch{"messages after load_older", len(all), "more"}
			}
			return nil
		})
		if err == nil && more {
			_, err = d.call(ctx, "load_older", object{"chat": id})
		}
		if err != nil {
			return err
		}
	}
	return eventually(ctx, func() error { return d.compareTimeline(ctx, id, timeline{Messages: all}) })
}

// history returns all of a chat's messages on the server, and checks them like a timeline.
func (d *device) history(ctx context.Context, id chatID) ([]message, error) {
	list, err := d.latest(ctx, id, math.MaxInt)
	if err = cmp.Or(err, d.check(list)); err != nil {
		return nil, fmt.Errorf("the server's history: %w", err)
	}
	return list, nil
}

// latest is like server.history, but also has the texts of encrypted messages. It returns a mismatch while Bob's
// device lacks one.
func (d *device) latest(ctx context.Context, id chatID, count int) ([]message, error) {
	list, err := d.server.history(ctx, d.user, id, count)
	if err != nil || !d.server.encrypts || len(list) == 0 {
		return list, err
	}
	result, err := d.reader.call(ctx, "history", object{"chat": id})
	if err != nil {
		return nil, mismatch{"the history on Bob's device", err.Error(), "no error"}
	}
	var decrypted struct{ Texts map[uint64]string }
	if err := convert(result, &decrypted); err != nil {
		return nil, err
	}
	for i, m := range list {
		text, ok := decrypted.Texts[m.Seq]
		if !ok {
			return nil, mismatch{fmt.Sprintf("message %d on Bob's device", m.Seq), "missing", "decrypted"}
		}
		list[i].Text = text
	}
	return list, nil
}

func (id chatID) isLocal() bool { return id < 0 }

func withStatus(list []message, status string) []message {
	return slices.DeleteFunc(slices.Clone(list), func(m message) bool { return m.Status != status })
}

package kith

import (
	"context"
	"time"

	"kith.example/sdk/go/api"
)

const (
	typingInterval = 3 * time.Second // the minimum time between a chat's outgoing typing signals
	typingTTL      = 6 * time.Second // how long an incoming typing signal is shown
)

// SendTyping tells a chat's members that the user is typing. You can call it on every keystroke: it sends at most
// one request every 3 seconds, and none while offline.
func (c *Client) SendTyping(ctx context.Context, chatID uint64) error {
	c.mu.Lock()
	ch := c.chats[chatID]
	due := c.conn != nil && ch != nil && time.Since(ch.typedAt) >= typingInterval
	if due {
		ch.typedAt = time.Now()
	}
	c.mu.Unlock()
	if !due {
		return nil
	}
	return publicError(ctx, c.call(ctx, api.TypingType.MethodInfo, &api.TypeRequest{ConversationId: chatID}, &api.TypeResponse{}))
}

// watchedUser is shared by the WatchUser calls for one user. It is deleted together with its subscription.
type watchedUser struct {
	watchers int
	card     *api.PersonItem
	changed  notifier
}

// WatchUser keeps a user's card, which includes their presence, up to date until ctx is done. The value is nil until
// the first card arrives.
func (c *Client) WatchUser(ctx context.Context, userID string) Observable[*api.PersonItem] {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := c.watched[userID]
	if w == nil {
		w = &watchedUser{}
		c.watched[userID] = w
	}
	w.watchers++
	c.needSubscribe.fire()
	lifetime, cancel := context.WithCancel(c.ctx)
	context.AfterFunc(ctx, func() {
		cancel()
		c.mu.Lock()
		defer c.mu.Unlock()
		w.watchers--
		c.needSubscribe.fire()
	})
	return Observable[*api.PersonItem]{c, lifetime, &w.changed, func() *api.PersonItem { return w.card }}
}

// setCard updates the watchers and chat titles that show a user. c.mu must be held.
func (c *Client) setCard(card *api.PersonItem) {
	if w := c.watched[card.UserId]; w != nil {
		w.card = card
		w.changed.notify()
	}
	for id, ch := range c.chats {
		if titleUser(ch.dialog) == card.UserId && ch.peerName != displayName(card) {
			ch.peerName = displayName(card)
			c.chatChanged(id)
		}
	}
}

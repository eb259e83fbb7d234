package kith

import (
	"context"
	"errors"
	"maps"
	"strconv"
	"strings"
	"sync"
	"time"

	"kith.example/sdk/go/transport"
)

// The disconnect codes that need special handling. See docs/api.md.
const (
	closeTokenExpired = 3005
	closeSignedOut    = 4502
	closeRestricted   = 4503
)

// A session is one connection.
type session struct {
	*Client
	conn          *transport.Conn
	explicit      map[string]bool // the channels that updateSubscriptions has subscribed to
	reactionBatch int             // the messages per Reactions.List
}

// stayConnected reconnects until the client stops.
func (c *Client) stayConnected() {
	defer c.eraseIfRevoked()
	var known map[string]transport.Position
	var lastCode Code
	failures := 0
	for ctx, ok := c.nextAttempt(); ok; ctx, ok = c.nextAttempt() {
		token, err := c.token(ctx)
		if err == nil {
			var synced bool
			synced, err = c.connect(ctx, token, &known)
			if synced {
				failures = 0
			}
			if closed, ok := errors.AsType[*transport.CloseError](err); ok && closed.Code == closeSignedOut {
				c.revoke(revocation{cause: &Error{Code: CodeUnauthorized, Reason: "device_signed_out", Message: closed.Reason, cause: closed}})
				return
			}
			// With the built-in sign-in, a refresh shows whether the session outlives a rejected token.
			err = disconnectError(err)
			if isTokenExpired(err) || c.opts.Auth != nil && hasCode(err, CodeUnauthorized) && toError(err).Reason != "" {
				c.tokens.expired.Store(token)
				c.backOff(ctx, &failures)
				continue
			}
		}
		e := toError(err)
		if ctx.Err() != nil {
			failures = 0
			continue
		}
		c.mu.Lock()
		c.connErr = e
		c.mu.Unlock()
		if !e.Retryable && e.Code != lastCode {
			c.report(e)
		}
		lastCode = e.Code
		if e.Code == CodeUnauthorized {
			c.stop(SignedOut)
		}
		c.backOff(ctx, &failures)
	}
}

// disconnectError converts the server's disconnect codes to errors.
func disconnectError(err error) error {
	closed, ok := errors.AsType[*transport.CloseError](err)
	switch {
	case !ok:
		return err
	case closed.Code == closeTokenExpired:
		return &Error{Code: CodeUnauthorized, Reason: "token_expired", Message: closed.Reason, cause: closed}
	case closed.Code == closeRestricted:
		return newError(CodeRestricted, "%w", closed)
	case closed.Terminal():
		return newError(CodeUnauthorized, "%w", closed)
	}
	return err
}

// connect runs one connection until it closes, so err is never nil. It updates known for the next connection.
func (c *Client) connect(ctx context.Context, token string, known *map[string]transport.Position) (synced bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	conn, err := c.dial(ctx, token, *known)
	if err != nil {
		return false, err
	}
	claims, _ := parseClaims(token) // Client.token has checked it.
	c.mu.Lock()
	if c.owner == claims.identity && ctx.Err() == nil {
		c.unreported = c.unreported || c.visibility == foreground
		c.conn = conn
		c.connErr = nil
		c.disconnect = cancel
		c.tellConnected(true)
		clear(c.unencrypted)
		c.invalidateThreads(0) // Signals are not recovered.
		for id := range c.views {
			c.invalidateStreams(id)
		}
		c.setStatus(Syncing)
	} else {
		cancel()
	}
	c.mu.Unlock()

	s := &session{c, conn, map[string]bool{}, historyPage}
	var workers sync.WaitGroup // All exit when ctx is canceled.
	workers.Go(func() {
		c.awaitOutbox(ctx)
		c.work(ctx, c.needSync, syncPause, c.sync)
	})
	workers.Go(func() { c.work(ctx, c.needCatchUp, 0, c.catchUp) })
	workers.Go(func() { c.work(ctx, c.needHistory, 0, c.skipUnavailable(c.fillTimelines)) })
	workers.Go(func() { c.work(ctx, c.needSubscribe, 0, c.skipUnavailable(s.updateSubscriptions)) })
	workers.Go(func() { c.work(ctx, c.needReport, 0, c.reportVisibility) })
	workers.Go(func() { c.work(ctx, c.needReactions, reactionsPause, c.skipUnavailable(s.refreshReactions)) })
	workers.Go(func() { c.work(ctx, c.needDelivery, deliveryPause, c.skipUnavailable(c.reportDeliveries)) })
	workers.Go(func() { c.work(ctx, c.needThreads, threadsPause, c.refreshThreads) })
	workers.Go(func() { c.work(ctx, c.needStreams, streamsPause, c.refreshStreams) })
	workers.Go(func() { s.sendProbes(ctx) })
	workers.Go(func() { s.detectStall(ctx) })
	workers.Go(func() { c.sendOutbox(ctx) })
	workers.Go(func() { s.refreshTokens(ctx, token) })
	select {
	case <-conn.Done():
	case <-ctx.Done():
	}
	cancel()
	c.mu.Lock()
	synced = c.status == Online
	c.conn = nil
	c.tellConnected(false)
	c.setStatus(Connecting)
	c.mu.Unlock()
	conn.Close()
	<-conn.Done()
	workers.Wait()
	*known = conn.Positions()
	maps.DeleteFunc(*known, func(channel string, _ transport.Position) bool {
		isRecovered := c.opts.RecoverEvents && strings.HasPrefix(channel, chatChannel) && !s.explicit[channel]
		return !isRecovered && !strings.HasPrefix(channel, ownChannel)
	})
	if len(*known) > maxRecoveredChannels {
		*known = nil
	}
	return synced, conn.Err()
}

// maxRecoveredChannels keeps the connect command below the size limit. With more channels, the client only syncs.
const maxRecoveredChannels = 500

func (c *Client) dial(ctx context.Context, token string, known map[string]transport.Position) (*transport.Conn, error) {
	stall := time.AfterFunc(minStallLimit, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.onStall(minStallLimit) // It cancels ctx.
	})
	defer stall.Stop()
	return transport.Dial(ctx, transport.Config{
		URL:   "ws" + c.opts.URL[len("http"):] + "/connection/websocket",
		Token: token, App: c.opts.App, TLS: c.opts.TLS, Known: known, LazyChannels: !c.opts.RecoverEvents, Compression: true,
		Ping:         c.onPing,
		Publication:  func(channel string, _ uint64, data []byte) { c.receive(channel, data) },
		Signal:       func(data []byte) { c.receive("", data) },
		Subscribed:   c.onSubscribed,
		Unsubscribed: func(channel, _ string) { c.onUnsubscribed(channel) },
	})
}

// onSubscribed does not sync for a known small chat, whose subscription only announces its next event.
func (c *Client) onSubscribed(channel string, s transport.Subscription) {
	if strings.HasPrefix(channel, userChannel) {
		c.receive(channel, s.Data)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	switch id := chatOfChannel(channel); {
	case c.threads[id] != nil:
		if !s.Recovered {
			c.restartThread(id, s.Position)
		}
	case c.chats[id] == nil || c.chats[id].dialog.GetInfo().GetLarge():
		c.needSync.fire()
		c.invalidateStreams(id)
	}
}

// onUnsubscribed runs when the server has ended a subscription. The sync then subscribes again, if possible.
func (c *Client) onUnsubscribed(channel string) {
	c.dropThread(channel)
	c.needSync.fire()
}

// dropThread removes a thread's messages once no subscription keeps them current. It ignores other channels.
func (c *Client) dropThread(channel string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.restartThread(chatOfChannel(channel), transport.Position{})
}

// refreshTokens replaces the connection's token before it expires. If that fails, the server closes the connection
// on expiry, and stayConnected tries again.
func (s *session) refreshTokens(ctx context.Context, token string) {
	for s.opts.GetToken != nil && s.conn.TokenTTL() > 0 && sleep(ctx, s.conn.TokenTTL()/10*9) {
		s.tokens.expired.Store(token)
		var err error
		if token, err = s.token(ctx); err != nil || s.conn.Refresh(ctx, token) != nil {
			return
		}
	}
}

// updateSubscriptions subscribes to the watched users, and to the open threads and large chats, and unsubscribes from the rest.
func (s *session) updateSubscriptions(ctx context.Context) (unreachable error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	wanted := s.wantedChannels()
	active := s.conn.Positions()
	for channel := range s.explicit {
		if wanted[channel] {
			continue
		}
		if err := s.conn.Unsubscribe(ctx, channel); isRetryable(err) {
			return err
		}
		delete(s.explicit, channel)
		s.dropThread(channel)
	}
	for channel := range wanted {
		if _, ok := active[channel]; ok {
			continue
		}
		err := s.conn.Subscribe(ctx, channel, s.threadPosition(channel))
		if isUnreachable(err) {
			unreachable = err
			continue
		}
		if isRetryable(err) {
			return err
		}
		if err != nil && !hasCode(err, CodeConflict) {
			s.dropThread(channel)
		}
		if !s.explicit[channel] && !hasCode(err, CodeConflict) { // A conflict means "already subscribed".
			s.report(err)
		}
		s.explicit[channel] = true
	}
	return unreachable
}

func (s *session) wantedChannels() map[string]bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	wanted := map[string]bool{}
	for id, w := range s.watched {
		if w.watchers > 0 {
			wanted[userChannel+id] = true
		} else {
			delete(s.watched, id)
		}
	}
	for id := range s.views {
		if s.threads[id] != nil {
			wanted[chatChannel+strconv.FormatUint(id, 10)] = true
		}
	}
	for id, ch := range s.chats {
		channel := chatChannel + strconv.FormatUint(id, 10)
		large := ch.dialog.GetInfo().GetLarge()
		if large && s.views[id] != nil || !large && s.explicit[channel] { // A chat that became small must stay subscribed.
			wanted[channel] = true
		}
	}
	return wanted
}

const (
	// tickInterval is the precision of typing indicators, and of disappearing messages while offline.
	tickInterval = time.Second
	// largeChatPollTicks is the interval between syncs for large chats, which push events only while open.
	largeChatPollTicks = 60
)

func (c *Client) runTimers() {
	for tick := 1; sleep(c.ctx, tickInterval); tick++ {
		c.expire()
		if tick%largeChatPollTicks != 0 {
			continue
		}
		for _, chat := range c.Chats().Get() {
			if chat.Dialog.GetInfo().GetLarge() {
				c.needSync.fire()
			}
		}
	}
}

package kith

import (
	"context"
	"errors"
	"time"

	"kith.example/sdk/go/api"
	"kith.example/sdk/go/transport"
)

const (
	// flushTimeout limits how long a client in the background stays connected to send.
	flushTimeout      = 5 * time.Second
	flushPollInterval = 50 * time.Millisecond
	// flushStallLimit leaves a flush enough time to replace a dead connection.
	flushStallLimit = 2 * time.Second
	// A transfer without progress for probeDelay causes a request on the socket, at most once per probeInterval.
	probeDelay    = time.Second
	probeInterval = 3 * time.Second
	// probeTimeout is how long a connection can be silent when the app returns to the foreground.
	probeTimeout = 800 * time.Millisecond
	// minHeartbeatGap is the minimum time between heartbeats. With a ping every 25 s, they are at most 45 s apart.
	minHeartbeatGap = 20 * time.Second
	// A request that is followed by no incoming data replaces the connection. Each replacement doubles the limit.
	minStallLimit = 10 * time.Second
	maxStallLimit = 80 * time.Second
)

type visibility int

const (
	unspecified visibility = iota // the app has not called SetForeground
	foreground
	background
)

// lifecycle is the state that decides when a client is connected. Client.mu guards it.
type lifecycle struct {
	visibility    visibility
	unreported    bool // Push.SetForeground is due
	reportedAt    time.Time
	paused        bool // disconnected in the background
	flushDeadline time.Time
	appCalls      int // the app's running calls, which keep the connection open
	stallLimit    time.Duration
	cancelAttempt func() // ends the current connection, connection attempt or backoff

	flushConn       *transport.Conn // the connection that was open when the app went to the background
	transfers       context.Context // canceled to restart the running uploads and downloads
	cancelTransfers func()
}

// internalCallKey is a context key that distinguishes the SDK's requests from the app's.
type internalCallKey struct{}

// Reconnect replaces the connection at once, and resends the outbox. Call it when the device's network changes.
// Running calls fail with [CodeOffline]. It does nothing while the client is disconnected in the background.
func (c *Client) Reconnect() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.paused {
		c.restartTransfers()
	}
	c.dropConnections()
}

// SetForeground tells the client and the server whether the app is on screen. It does not block.
//
// In the foreground, the client connects at once, and the server holds back the user's push notifications.
//
// In the background, the client sends its outbox and read markers for up to 5 seconds, saves the cache, and disconnects.
// Its status is then [Connecting], and it connects again only briefly if the app sends or calls. See also Options.StayConnected.
//
// A client that never calls SetForeground stays connected.
func (c *Client) SetForeground(visible bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ctx.Err() != nil || !visible && c.visibility == background {
		return
	}
	c.unreported = true
	if !visible {
		c.visibility = background
		c.flushConn = c.conn
		c.needReport.fire()
		c.startFlush()
		return
	}
	switch conn := c.conn; {
	case c.status == Online && !c.shouldPause():
		c.workers.Go(func() { c.probe(conn) })
	case c.visibility == unspecified && !c.hasSynced && c.connErr == nil: // The app has just started.
		c.needReport.fire()
	default:
		c.dropConnections()
	}
	c.visibility = foreground
	c.paused = false
	c.needConnect.fire()
}

// probe replaces conn unless it receives data quickly. It may have died while the process was suspended.
func (c *Client) probe(conn *transport.Conn) {
	ctx, cancel := context.WithTimeout(c.ctx, callTimeout)
	defer cancel()
	c.workers.Go(func() {
		for conn.Silence() < probeTimeout {
			if !sleep(ctx, probeTimeout-conn.Silence()) {
				return
			}
		}
		cancel()
	})
	err := conn.Call(ctx, api.PushSetForeground.Name, &api.SetForegroundRequest{Foreground: true}, &api.SetForegroundResponse{})
	_, rejected := errors.AsType[*transport.Error](err)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reportedAt = time.Now()
	c.unreported = err != nil || c.visibility != foreground
	c.needReport.fire()
	c.needSync.fire()
	if err != nil && !rejected && (c.conn == conn || c.conn == nil) {
		c.dropConnections()
	}
}

// reportVisibility calls Push.SetForeground if it is due.
func (c *Client) reportVisibility(ctx context.Context) error {
	c.mu.Lock()
	due := c.unreported
	sent := c.visibility
	c.mu.Unlock()
	if !due {
		return nil
	}
	_, err := Call(ctx, c, api.PushSetForeground, &api.SetForegroundRequest{Foreground: sent == foreground})
	if isRetryable(err) {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reportedAt = time.Now()
	c.unreported = c.visibility != sent
	return nil
}

// onPing sends the heartbeat while the radio is awake for the pong.
func (c *Client) onPing() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.visibility == foreground && time.Since(c.reportedAt) >= minHeartbeatGap {
		c.unreported = true
		c.needReport.fire()
	}
}

// nextAttempt waits until the client should be connected, and returns a context for one connection and the backoff
// after it. It reports false if the client has stopped.
func (c *Client) nextAttempt() (context.Context, bool) {
	for c.ctx.Err() == nil {
		ctx, cancel := context.WithCancel(context.WithValue(c.ctx, internalCallKey{}, true))
		c.mu.Lock()
		c.cancelAttempt()
		c.cancelAttempt = cancel
		paused := c.paused
		c.mu.Unlock()
		if !paused {
			return ctx, true
		}
		select {
		case <-c.needConnect:
		case <-c.ctx.Done():
		}
	}
	return nil, false
}

// dropConnections closes the socket and the idle HTTP connections. Unless the client is paused, it reconnects
// without backoff. c.mu must be held.
func (c *Client) dropConnections() {
	c.http.CloseIdleConnections()
	if c.opts.Auth != nil {
		c.opts.Auth.http.Client.CloseIdleConnections()
	}
	c.cancelAttempt()
	c.conn = nil
	c.setStatus(Connecting)
}

func (c *Client) currentStallLimit() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.stallLimit
}

// detectStall replaces the connection if a request gets no incoming data.
func (s *session) detectStall(ctx context.Context) {
	// The limit can fall to its minimum at any time.
	for sleep(ctx, min(minStallLimit, s.currentStallLimit()-s.conn.Silence())) {
		if s.conn.Silence() >= s.currentStallLimit() {
			s.mu.Lock()
			s.onStall(s.stallLimit)
			s.stallLimit = min(2*s.stallLimit, maxStallLimit)
			s.mu.Unlock()
			return
		}
	}
}

// sendProbes makes small requests while a transfer is stuck, so that detectStall notices a dead network.
func (s *session) sendProbes(ctx context.Context) {
	for ctx.Err() == nil {
		select {
		case <-s.needProbe:
			_, _ = s.conn.RPC(ctx, api.MessagesLimits.Name, nil) // Only silence matters.
			sleep(ctx, probeInterval)
		case <-ctx.Done():
		}
	}
}

// onStall replaces all connections. c.mu must be held.
func (c *Client) onStall(silence time.Duration) {
	c.connErr = newError(CodeOffline, "the server did not respond for %v", silence)
	c.dropConnections()
	c.restartTransfers()
}

// restartTransfers makes the running uploads and downloads resume on new connections. c.mu must be held.
func (c *Client) restartTransfers() {
	c.cancelTransfers()
	c.transfers, c.cancelTransfers = context.WithCancel(c.ctx)
}

// onResponse resets the stall limit, unless a large outbox item may still need the extra time.
func (c *Client) onResponse() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.hasPendingItems() {
		c.stallLimit = minStallLimit
	}
}

// shouldPause reports whether the client disconnects once it has flushed. c.mu must be held.
func (c *Client) shouldPause() bool { return c.visibility == background && !c.opts.StayConnected }

// startFlush connects a client in the background for up to flushTimeout. c.mu must be held.
func (c *Client) startFlush() {
	if c.shouldPause() {
		c.paused = false
		c.flushDeadline = time.Now().Add(flushTimeout)
		c.needConnect.fire()
		c.needPause.fire()
	}
}

// holdConnection keeps a client in the background connected until release is called.
func (c *Client) holdConnection() (release func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.appCalls++
	c.startFlush()
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.appCalls--
	}
}

// pauseIfFlushed disconnects a client in the background, or schedules another check.
func (c *Client) pauseIfFlushed(context.Context) error {
	_ = c.save() // The process can be suspended at any moment. saveChanges retries and reports a failure.
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.shouldPause() || c.paused {
		return nil
	}
	if c.conn != nil && c.conn == c.flushConn && c.appCalls == 0 && c.conn.Silence() >= flushStallLimit {
		c.onStall(flushStallLimit)
	}
	busy := c.hasPendingItems() || c.hasUnsentReads() || c.unreported && c.conn != nil
	if c.appCalls > 0 || busy && time.Now().Before(c.flushDeadline) {
		c.needPause.fire()
		return nil
	}
	c.paused = true
	c.dropConnections()
	return nil
}

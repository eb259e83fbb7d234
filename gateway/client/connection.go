package client

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/url"
	"strings"
	"sync"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/client/transport"
)

const (
	// connectTimeout limits one connection attempt.
	connectTimeout = 30 * time.Second
	// reconnectWait limits how long a call waits for a lost connection to return.
	reconnectWait = 5 * time.Second
	// minBackoff is the initial reconnect delay. The delay doubles up to maxBackoff, with up to 50% jitter added.
	minBackoff = 250 * time.Millisecond
	maxBackoff = 10 * time.Second
)

// A Client is one connected device.
type Client struct {
	cfg  Config
	stop context.CancelFunc

	mu       sync.Mutex // guards the fields below
	conn     *transport.Conn
	replaced chan struct{}   // closed when conn is replaced, or when the client gives up
	channels map[string]bool // the explicit subscriptions
}

// Dial connects and returns when the server has accepted the client. Over WebSocket, it retries temporary rejections.
func Dial(ctx context.Context, cfg Config) (*Client, error) {
	conn, err := cfg.dial(ctx, cfg.Known)
	for wait := minBackoff; err != nil; conn, err = cfg.dial(ctx, cfg.Known) {
		code, reason, terminal := classify(err)
		if code == 0 {
			return nil, err
		}
		if terminal || !cfg.reconnects() || !backOff(ctx, &wait) {
			return nil, fmt.Errorf("the server refused the connection: %s (code %d)", reason, code)
		}
	}
	ctx, stop := context.WithCancel(context.Background())
	c := &Client{cfg: cfg, stop: stop, conn: conn, replaced: make(chan struct{}), channels: map[string]bool{}}
	go c.stayConnected(ctx, conn) // Exits on Close, or after a terminal error.
	return c, nil
}

// Subscribe subscribes to a channel that the client does not receive automatically, such as a large
// conversation. Its events are passed to Config.Event. If the server rejects the subscription, the error
// is an *Error.
func (c *Client) Subscribe(ctx context.Context, channel string) error {
	conn, err := c.connection(ctx)
	if err != nil {
		return err
	}
	if err := conn.Subscribe(ctx, channel, Position{}); err != nil {
		return convertError(err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.channels[channel] = true
	return nil
}

// Positions returns the current position in each channel, to use as Config.Known when reconnecting.
func (c *Client) Positions() map[string]Position {
	conn, _ := c.current()
	return conn.Positions()
}

// Close closes the connection.
func (c *Client) Close() {
	c.stop()
	conn, _ := c.current()
	conn.Close()
}

func (c *Client) current() (conn *transport.Conn, replaced <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.conn, c.replaced
}

// connection returns an open connection, and waits for one during a reconnect.
func (c *Client) connection(ctx context.Context) (*transport.Conn, error) {
	conn, replaced := c.current()
	if conn.Err() != nil {
		select {
		case <-replaced:
			conn, _ = c.current()
		case <-time.After(reconnectWait):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return conn, conn.Err()
}

func (c *Client) stayConnected(ctx context.Context, conn *transport.Conn) {
	var err error
	for err == nil {
		release := context.AfterFunc(ctx, conn.Close)
		<-conn.Done()
		release()
		conn, err = c.reconnect(ctx, conn)
	}
	close(c.replaced)
	if code, reason, _ := classify(err); c.cfg.Disconnected != nil {
		c.cfg.Disconnected(code, reason)
	}
}

// reconnect replaces a closed connection. It returns an error only if the client must give up.
func (c *Client) reconnect(ctx context.Context, old *transport.Conn) (conn *transport.Conn, err error) {
	known := old.Positions()
	wait := minBackoff
	for err = old.Err(); err != nil; conn, err = c.cfg.dial(ctx, known) {
		if _, _, terminal := classify(err); terminal || !c.cfg.reconnects() || !backOff(ctx, &wait) {
			return nil, err
		}
	}
	c.mu.Lock()
	close(c.replaced)
	c.conn = conn
	c.replaced = make(chan struct{})
	channels := maps.Clone(c.channels)
	c.mu.Unlock()
	for channel := range channels {
		if _, ok := conn.Positions()[channel]; !ok && conn.Subscribe(ctx, channel, known[channel]) != nil && c.cfg.Gap != nil {
			c.cfg.Gap(channel)
		}
	}
	return conn, nil
}

// classify returns the server's code and reason for a connection's error, or code 0 for a local error.
func classify(err error) (code uint32, reason string, terminal bool) {
	if closed, ok := errors.AsType[*transport.CloseError](err); ok {
		return closed.Code, closed.Reason, closed.Terminal()
	}
	if refused, ok := errors.AsType[*transport.Error](err); ok {
		class, known := entity.CodeOfName(refused.Code)
		return refused.Number, refused.Message, !known || !class.Temporary()
	}
	return 0, err.Error(), false
}

// backOff waits, and doubles the next wait. It reports false if ctx ends first.
func backOff(ctx context.Context, wait *time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(*wait + rand.N(*wait/2)):
		*wait = min(*wait*2, maxBackoff)
		return true
	}
}

func (cfg Config) reconnects() bool { return strings.HasPrefix(cfg.URL, "ws") }

func (cfg Config) dial(ctx context.Context, known map[string]Position) (*transport.Conn, error) {
	return dial(ctx, transport.Config{
		URL: cfg.URL, Token: cfg.Token, App: cfg.App, Known: known,
		Publication: func(channel string, _ uint64, data []byte) {
			if event := new(pb.Event); cfg.Event != nil && event.UnmarshalVT(data) == nil {
				cfg.Event(channel, event)
			}
		},
		Signal: func(data []byte) {
			if event := new(pb.Event); cfg.Signal != nil && event.UnmarshalVT(data) == nil {
				cfg.Signal(event)
			}
		},
		Subscribed: func(channel string, s transport.Subscription) {
			if s.Gap && cfg.Gap != nil {
				cfg.Gap(channel)
			}
		},
	})
}

func dial(ctx context.Context, cfg transport.Config) (*transport.Conn, error) {
	if u, err := url.Parse(cfg.URL); err == nil {
		cfg.TLS = TLS(u.Host)
	}
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	return transport.Dial(ctx, cfg)
}

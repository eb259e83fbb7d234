// Package transport is the low-level Go client for Kith: one connection over WebSocket or raw TCP, HTTP calls,
// uploads and downloads. It does not reconnect, retry or store anything. Most apps should use package kith instead.
//
// It accepts any protobuf message and imports no generated types, so it also works with a server's custom features.
//
// It does not build on centrifuge-go, which cannot start at a given position, and can block forever if a connection
// drops during a write.
package transport

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"sync"
	"time"

	"github.com/centrifugal/protocol"
	"google.golang.org/protobuf/proto"
)

// writeTimeout is how long a write may block.
const writeTimeout = 10 * time.Second

// A Config contains a connection's settings and callbacks. The callbacks are optional. They run in order on the
// connection's goroutine, possibly before Dial returns, and must not wait for the server.
type Config struct {
	// URL is "ws://127.0.0.1:8000/connection/websocket" or "tcp://127.0.0.1:8003", for example. For TLS, use the
	// wss or tls scheme.
	URL   string
	Token string
	App   string      // the program's name in the user's list of devices; default "kith"
	TLS   *tls.Config // nil uses the system's defaults
	JSON  bool        // encodes payloads as JSON, so use RPC instead of Call
	// Known maps channels to the last positions received. The server replays the events after them.
	Known map[string]Position
	// LazyChannels subscribes to each conversation only at its next event, so that connecting costs the same for any
	// number of them. Only the user's own channel is replayed. Get the other missed events from Dialogs.Sync.
	LazyChannels bool
	// Compression accepts compressed WebSocket messages (RFC 7692). Requests are never compressed.
	Compression bool

	// Ping is called after each ping from the server has been answered.
	Ping func()
	// Publication receives each event of a log, or a user's card on a "p:" channel.
	Publication func(channel string, seq uint64, data []byte)
	// Signal receives each ephemeral event.
	Signal func(data []byte)
	// Subscribed is called before a channel's first publication.
	Subscribed func(channel string, s Subscription)
	// Unsubscribed is called when the server ends a subscription.
	Unsubscribed func(channel, reason string)
}

// A Position identifies the last event that a device received on a channel.
type Position struct {
	Epoch string // seqs are comparable only within one epoch
	Seq   uint64
}

// A Subscription describes the start of a subscription.
type Subscription struct {
	Position         // publications start after it
	Recovered bool   // the missed events follow
	Gap       bool   // recovery was requested, but failed
	Data      []byte // the current card on a "p:" channel
}

// A Conn is a connection that uses the Centrifuge protocol. It is safe for concurrent use.
type Conn struct {
	socket      socket
	cfg         Config
	done        chan struct{}
	readTimeout time.Duration // zero means no timeout; used only by the reader goroutine

	writeMu sync.Mutex // held while a frame is written

	mu          sync.Mutex // guards the fields below
	lastID      uint32
	waiting     map[uint32]waiter
	known       map[string]Position
	tokenTTL    time.Duration
	silentSince time.Time // when data last arrived, or when waiting last became nonempty
	err         error     // why the connection closed, or nil while it is open
}

// A waiter is a command that waits for its reply.
type waiter struct {
	channel string // set for subscribe commands
	reply   chan<- *protocol.Reply
}

// Dial connects and returns when the server has accepted the token. A rejection is an [*Error] or a [*CloseError].
func Dial(ctx context.Context, cfg Config) (*Conn, error) {
	app := cmp.Or(cfg.App, "kith")
	info := map[string]any{"payload": "proto", "sdk": "kith-go", "app": app}
	if cfg.JSON {
		info["payload"] = "json"
	}
	if cfg.LazyChannels {
		info["lazy_channels"] = true
	}
	data, _ := json.Marshal(info) // Encoding these values cannot fail.
	connect := &protocol.ConnectRequest{Token: cfg.Token, Name: app, Data: data, Subs: map[string]*protocol.SubscribeRequest{}}
	for channel, at := range cfg.Known {
		connect.Subs[channel] = &protocol.SubscribeRequest{Recover: true, Epoch: at.Epoch, Offset: at.Seq}
	}
	c := &Conn{cfg: cfg, done: make(chan struct{}), waiting: map[uint32]waiter{}, known: map[string]Position{}}
	s, err := dialSocket(ctx, cfg, c.onData)
	if err != nil {
		return nil, err
	}
	c.socket = s
	go c.read() // Exits when the connection closes.
	r, err := c.do(ctx, &protocol.Command{Connect: connect})
	if err != nil {
		c.Close()
		<-c.done
		return nil, fmt.Errorf("connect: %w", err)
	}
	c.setTokenTTL(r.Connect.GetTtl())
	return c, nil
}

// Call calls a method, such as "Messages.Send", and decodes the response into resp. The server's errors have the
// type [*Error]. After any other error the outcome is unknown, but a command with a request_id is safe to retry.
func (c *Conn) Call(ctx context.Context, method string, req, resp proto.Message) error {
	return call(method, req, resp, func(data []byte) ([]byte, error) { return c.RPC(ctx, method, data) })
}

func call(method string, req, resp proto.Message, send func([]byte) ([]byte, error)) error {
	data, err := proto.Marshal(req)
	if err != nil {
		return fmt.Errorf("encode %s: %w", method, err)
	}
	if data, err = send(data); err != nil {
		return err
	}
	if err := proto.Unmarshal(data, resp); err != nil {
		return fmt.Errorf("decode the reply of %s: %w", method, err)
	}
	return nil
}

// RPC is like Call, but takes and returns encoded messages.
func (c *Conn) RPC(ctx context.Context, method string, data []byte) ([]byte, error) {
	r, err := c.do(ctx, &protocol.Command{Rpc: &protocol.RPCRequest{Method: method, Data: data}})
	return r.GetRpc().GetData(), err
}

// Subscribe subscribes to a large conversation ("c:17") or a user's card ("p:ann"). Unless from is zero, the
// server replays the events after it.
func (c *Conn) Subscribe(ctx context.Context, channel string, from Position) error {
	_, err := c.do(ctx, &protocol.Command{Subscribe: &protocol.SubscribeRequest{
		Channel: channel, Positioned: true, Recoverable: true, Recover: from != Position{}, Epoch: from.Epoch, Offset: from.Seq,
	}})
	return err
}

// Unsubscribe ends a subscription that Subscribe started.
func (c *Conn) Unsubscribe(ctx context.Context, channel string) error {
	_, err := c.do(ctx, &protocol.Command{Unsubscribe: &protocol.UnsubscribeRequest{Channel: channel}})
	if err == nil {
		c.deletePosition(channel)
	}
	return err
}

// Refresh replaces the connection's token with a newer one for the same user and device.
func (c *Conn) Refresh(ctx context.Context, token string) error {
	r, err := c.do(ctx, &protocol.Command{Refresh: &protocol.RefreshRequest{Token: token}})
	if err == nil {
		c.setTokenTTL(r.Refresh.GetTtl())
	}
	return err
}

// TokenTTL returns the token's remaining lifetime as of Dial or the last Refresh, or 0 if the server reported none.
func (c *Conn) TokenTTL() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.tokenTTL
}

func (c *Conn) setTokenTTL(seconds uint32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.tokenTTL = time.Duration(seconds) * time.Second
}

// Positions returns the position in each subscribed channel, to use as Config.Known when reconnecting.
func (c *Conn) Positions() map[string]Position {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.known)
}

// Silence returns how long requests have been waiting without any incoming data, or 0 if none is waiting.
// A long silence suggests a dead connection.
func (c *Conn) Silence() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.waiting) == 0 {
		return 0
	}
	return time.Since(c.silentSince)
}

func (c *Conn) onData() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.silentSince = time.Now()
}

// Done returns a channel that is closed after the connection has closed and its last callback has returned.
func (c *Conn) Done() <-chan struct{} { return c.done }

// Err returns why the connection closed, or nil while it is open. It wraps a [*CloseError] if the server gave a reason.
func (c *Conn) Err() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}

// Close closes the connection, which fails the pending calls.
func (c *Conn) Close() { _ = c.socket.Close() } // The connection may already be closed.

// do sends a command and waits for its reply.
func (c *Conn) do(ctx context.Context, cmd *protocol.Command) (*protocol.Reply, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	reply, err := c.expect(cmd)
	if err != nil {
		return nil, err
	}
	frame, err := protocol.NewProtobufCommandEncoder().Encode(cmd)
	if err != nil {
		return nil, fmt.Errorf("encode a command: %w", err)
	}
	if err := c.write(frame); err != nil {
		return nil, err
	}
	select {
	case r := <-reply:
		switch {
		case r == nil:
			return nil, c.Err()
		case r.Error != nil:
			return nil, parseError(r.Error)
		}
		return r, nil
	case <-ctx.Done():
		c.takeWaiter(cmd.Id)
		return nil, ctx.Err()
	}
}

// expect assigns an ID to cmd and returns a channel for the reply. The channel is closed if the connection
// closes first.
func (c *Conn) expect(cmd *protocol.Command) (<-chan *protocol.Reply, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil {
		return nil, c.err
	}
	if len(c.waiting) == 0 {
		c.silentSince = time.Now()
	}
	c.lastID++
	cmd.Id = c.lastID
	reply := make(chan *protocol.Reply, 1) // Buffered, so that the reader never blocks.
	c.waiting[cmd.Id] = waiter{cmd.Subscribe.GetChannel(), reply}
	return reply, nil
}

func (c *Conn) takeWaiter(id uint32) (waiter, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	w, ok := c.waiting[id]
	delete(c.waiting, id)
	return w, ok
}

// write sends a frame, and closes the connection if the write times out. After other errors it leaves the
// connection open, so that the reader can still receive the server's disconnect reason.
func (c *Conn) write(frame []byte) error {
	c.writeMu.Lock()
	defer c.writeMu.Unlock()
	err := c.socket.SetWriteDeadline(time.Now().Add(writeTimeout))
	if err == nil {
		_, err = c.socket.Write(frame)
	}
	if os.IsTimeout(err) {
		c.Close()
	}
	if err != nil {
		return fmt.Errorf("write to the server: %w", err)
	}
	return nil
}

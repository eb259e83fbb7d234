package inprocess

import (
	"bytes"
	"context"
	"fmt"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
	"kith.example/gateway/auth"
	"kith.example/gateway/session"
	"kith.example/gateway/wire"
	"kith.example/loadtest"
)

// fakeTransport replaces a server's sockets. Sessions are real, but their output is only counted,
// so CPU times omit one system call per frame.
type fakeTransport struct {
	hub    *session.Hub
	tenant entity.Tenant
	wake   chan struct{} // capacity 1: one wakeup flushes all dirty connections

	mu    sync.Mutex // guards the field below
	dirty []*fakeConn
}

// fakeConn is a connection of a fakeTransport.
type fakeConn struct {
	transport *fakeTransport
	session   *session.Session
	commands  int64 // commands sent; used by one goroutine only

	replies, refusals atomic.Int64
	publications      atomic.Int64 // MessageSent and Stub events
	commented         atomic.Int64 // Commented signals
	ended             atomic.Int64 // server-side unsubscribes
}

// Verify accepts a user id as a token.
func (f *fakeTransport) Verify(user string, _ netip.Addr) (entity.Caller, auth.Lease, *entity.Error) {
	who := entity.UserCaller(f.tenant, user, "load")
	return who, auth.Lease{Expires: time.Now().Add(24 * time.Hour)}, nil
}

// Flush wakes the writer.
func (f *fakeTransport) Flush() {
	select {
	case f.wake <- struct{}{}:
	default:
	}
}

// write flushes dirty connections until ctx is canceled.
func (f *fakeTransport) write(ctx context.Context) {
	var conns []*fakeConn
	for {
		select {
		case <-ctx.Done():
			return
		case <-f.wake:
		}
		f.mu.Lock()
		conns, f.dirty = f.dirty, conns[:0]
		f.mu.Unlock()
		for _, p := range conns {
			p.session.Flush()
		}
	}
}

func (f *fakeTransport) connect(ctx context.Context, user string) (*fakeConn, error) {
	p := &fakeConn{transport: f}
	p.session = f.hub.Open(p, wire.JSON)
	return p, p.command(ctx, fmt.Sprintf(`"connect":{"token":%q}`, user))
}

func (c *fakeConn) subscribe(ctx context.Context, conversation uint64) error {
	return c.command(ctx, fmt.Sprintf(`"subscribe":{"channel":"c:%d"}`, conversation))
}

// command sends a command, and waits for its reply.
func (c *fakeConn) command(ctx context.Context, body string) error {
	c.commands++
	c.session.Receive(fmt.Appendf(nil, `{"id":%d,%s}`, c.commands, body))
	c.transport.Flush()
	if err := loadtest.Until(ctx, "a reply to "+body, func() bool { return c.replies.Load() == c.commands }); err != nil {
		return err
	}
	if c.refusals.Swap(0) > 0 {
		return fmt.Errorf("the server rejected %s", body)
	}
	return nil
}

// Dirty implements session.Conn.
func (c *fakeConn) Dirty() {
	c.transport.mu.Lock()
	defer c.transport.mu.Unlock()
	c.transport.dirty = append(c.transport.dirty, c)
}

// Write counts the frames in b by searching for markers that never occur in message text.
func (c *fakeConn) Write(b []byte) (unsent int) {
	count := func(word string) int64 { return int64(bytes.Count(b, []byte(word))) }
	c.publications.Add(count(`"MessageSent"`) + count(`"Stub"`))
	c.commented.Add(count(`"Commented"`))
	c.ended.Add(count(`"unsubscribe"`))
	c.refusals.Add(count(`"error"`))
	c.replies.Add(count(`{"id":`))
	return 0
}

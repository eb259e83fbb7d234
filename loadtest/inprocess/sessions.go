package inprocess

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"kith/actors/entity"
	"kith/gateway/auth"
	"kith/gateway/session"
	"kith/gateway/wire"
	"kith/loadtest"
)

// A switchboard stands in for the sockets of a server: its sessions are real, but their bytes are only counted.
// So it needs no file descriptors, and its CPU time lacks one system call for each frame.
type switchboard struct {
	hub    *session.Hub
	tenant entity.Tenant
	wake   chan struct{} // has room for one: the writer looks at all dirty plugs

	mu    sync.Mutex // guards the field below
	dirty []*plug
}

// A plug is one simulated connection.
type plug struct {
	board    *switchboard
	session  *session.Session
	commands int64 // sent so far; only the load's own goroutine for this plug uses it

	replies, refusals atomic.Int64
	publications      atomic.Int64 // with a message, or with the news of one
	commented         atomic.Int64 // signals of a thread
	ended             atomic.Int64 // channels that the server has ended
}

// Verify accepts a user id as a token.
func (b *switchboard) Verify(user string) (entity.Caller, auth.Lease, *entity.Error) {
	who := entity.UserCaller(b.tenant, user, "load")
	return who, auth.Lease{Expires: time.Now().Add(24 * time.Hour)}, nil
}

// Flush wakes the writer.
func (b *switchboard) Flush() {
	select {
	case b.wake <- struct{}{}:
	default:
	}
}

// write is the event loop. It returns when ctx ends.
func (b *switchboard) write(ctx context.Context) {
	var plugs []*plug
	for {
		select {
		case <-ctx.Done():
			return
		case <-b.wake:
		}
		b.mu.Lock()
		plugs, b.dirty = b.dirty, plugs[:0]
		b.mu.Unlock()
		for _, p := range plugs {
			p.session.Flush()
		}
	}
}

func (b *switchboard) connect(ctx context.Context, user string) (*plug, error) {
	p := &plug{board: b}
	p.session = b.hub.Open(p, wire.JSON)
	return p, p.command(ctx, fmt.Sprintf(`"connect":{"token":%q}`, user))
}

func (p *plug) subscribe(ctx context.Context, conversation uint64) error {
	return p.command(ctx, fmt.Sprintf(`"subscribe":{"channel":"c:%d"}`, conversation))
}

// command sends a command, and waits for its reply.
func (p *plug) command(ctx context.Context, body string) error {
	p.commands++
	p.session.Receive(fmt.Appendf(nil, `{"id":%d,%s}`, p.commands, body))
	p.board.Flush()
	if err := loadtest.Until(ctx, "a reply to "+body, func() bool { return p.replies.Load() == p.commands }); err != nil {
		return err
	}
	if p.refusals.Swap(0) > 0 {
		return fmt.Errorf("the server has refused %s", body)
	}
	return nil
}

// Dirty implements session.Conn.
func (p *plug) Dirty() {
	p.board.mu.Lock()
	defer p.board.mu.Unlock()
	p.board.dirty = append(p.board.dirty, p)
}

// Write counts the frames in b by words that no text of the load has.
func (p *plug) Write(b []byte) (unsent int) {
	count := func(word string) int64 { return int64(bytes.Count(b, []byte(word))) }
	p.publications.Add(count(`"MessageSent"`) + count(`"Veiled"`))
	p.commented.Add(count(`"Commented"`))
	p.ended.Add(count(`"unsubscribe"`))
	p.refusals.Add(count(`"error"`))
	p.replies.Add(count(`{"id":`))
	return 0
}

// Package echo measures the minimum cost of a message on this machine's sockets. Its server only
// forwards each message to the other members of its conversation and acknowledges it, optionally
// after an fsync. Any additional cost of a real server is that server's own.
//
// A frame is its length (2 bytes, counting what follows), its kind (1 byte) and the
// payload. All numbers are big endian.
package echo

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"

	"github.com/panjf2000/gnet/v2"
)

// Frame types, with their payload layouts in bytes.
const (
	Hello   = 'h' // conversation(4) for each membership, from a client; the reply is an empty Hello
	Message = 'm' // number(8) conversation(4) text, from a client
	Told    = 't' // seq(8) conversation(4) text, to the other members
	Done    = 'd' // number(8) seq(8), to the sender
)

const (
	lengthBytes = 2
	// HeadBytes is the size of a frame without its payload.
	HeadBytes = lengthBytes + 1
	// NumberBytes is the size of a message number or seq.
	NumberBytes = 8
	// ConversationBytes is the size of a conversation ID.
	ConversationBytes = 4
)

// AppendHeader appends the header of a frame with a payload of size bytes.
func AppendHeader(dst []byte, kind byte, size int) []byte {
	return append(binary.BigEndian.AppendUint16(dst, uint16(1+size)), kind)
}

// NextFrame returns the type, payload and total size of the first frame in b. size is 0 if the frame is
// incomplete.
func NextFrame(b []byte) (kind byte, rest []byte, size int) {
	if len(b) < HeadBytes {
		return 0, nil, 0
	}
	size = lengthBytes + int(binary.BigEndian.Uint16(b))
	if size < HeadBytes || len(b) < size {
		return 0, nil, 0
	}
	return b[lengthBytes], b[HeadBytes:size], size
}

// A server holds the conversations. One event loop serves all of them, so it needs no locks.
type server struct {
	gnet.BuiltinEventEngine
	conversations map[uint32]*conversation
	log           *os.File // nil unless messages are synced

	batch     []byte      // the Told frames since the last commit
	pending   []*userConn // connections with output for the next commit
	scheduled bool        // a commit is queued on the event loop
}

type conversation struct {
	members []*userConn
	seq     uint64 // of the last message
}

// userConn is the connection of one user.
type userConn struct {
	conn gnet.Conn // nil after it closes
	out  []byte    // acks and deliveries for the next commit
}

// Serve listens on a free loopback port and passes the address to ready. It returns when until reaches
// EOF, so that the server never outlives its parent process.
//
// If syncDir is not empty, messages are appended to a file there and synced before they are forwarded or
// acknowledged. Messages that are readable at the same time share one fsync, and one write to each recipient.
func Serve(ready func(address string) error, until io.Reader, syncDir string) (err error) {
	s := &server{conversations: map[uint32]*conversation{}}
	if syncDir != "" {
		if s.log, err = os.CreateTemp(syncDir, "kith-echo-"); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, s.log.Close()) }()
		if err := os.Remove(s.log.Name()); err != nil { // Leave nothing behind if the process is killed.
			return err
		}
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return fmt.Errorf("listen: %w", err)
	}
	loop, err := Loop(s)
	if err != nil {
		return errors.Join(err, ln.Close())
	}
	defer func() { err = errors.Join(err, loop.Stop()) }()
	over := make(chan error, 2)
	go func() { // Runs until the listener is closed.
		for {
			c, err := ln.Accept()
			if err == nil {
				_, err = loop.EnrollContext(c, nil)
			}
			if err != nil {
				over <- fmt.Errorf("accept: %w", err)
				return
			}
		}
	}()
	if err := ready(ln.Addr().String()); err != nil {
		return errors.Join(err, ln.Close())
	}
	go func() { // Runs until the parent process exits.
		_, err := io.Copy(io.Discard, until)
		over <- err
	}()
	return errors.Join(<-over, ln.Close())
}

// OnTraffic performs the minimum I/O for a message: one read, and one write to each user.
func (s *server) OnTraffic(c gnet.Conn) gnet.Action {
	b, err := c.Peek(-1)
	if err != nil {
		return gnet.Close
	}
	me, _ := c.Context().(*userConn)
	taken := 0
	for {
		kind, rest, size := NextFrame(b[taken:])
		if size == 0 {
			break
		}
		taken += size
		switch {
		case kind == Hello && me == nil && len(rest)%ConversationBytes == 0:
			me = s.join(c, rest)
		case kind == Message && me != nil && len(rest) >= NumberBytes+ConversationBytes:
			to := s.conversations[binary.BigEndian.Uint32(rest[NumberBytes:])]
			if to == nil {
				return gnet.Close
			}
			s.forward(me, to, rest)
		default:
			return gnet.Close
		}
	}
	if _, err := c.Discard(taken); err != nil {
		return gnet.Close
	}
	if s.log == nil {
		s.commit()
	} else if !s.scheduled {
		// The loop runs tasks after it has read all ready sockets, so this batches without a timer.
		if err := c.EventLoop().Execute(context.Background(), s); err != nil {
			return gnet.Close
		}
		s.scheduled = true
	}
	return gnet.None
}

// OnClose implements gnet.EventHandler.
func (s *server) OnClose(c gnet.Conn, _ error) gnet.Action {
	if me, ok := c.Context().(*userConn); ok {
		me.conn = nil
	}
	return gnet.None
}

// Run implements gnet.Runnable. It runs a scheduled commit.
func (s *server) Run(context.Context) error {
	s.scheduled = false
	s.commit()
	return nil
}

// join adds a connection to the conversations named in its Hello frame.
func (s *server) join(c gnet.Conn, hello []byte) *userConn {
	me := &userConn{conn: c}
	for field := range slices.Chunk(hello, ConversationBytes) {
		id := binary.BigEndian.Uint32(field)
		if s.conversations[id] == nil {
			s.conversations[id] = &conversation{}
		}
		s.conversations[id].members = append(s.conversations[id].members, me)
	}
	c.SetContext(me)
	s.queue(me, AppendHeader(nil, Hello, 0))
	return me
}

// forward buffers the deliveries and the ack of message m. Deliveries go first, because delivery latency is the
// main metric.
func (s *server) forward(from *userConn, to *conversation, m []byte) {
	to.seq++
	start := len(s.batch)
	s.batch = binary.BigEndian.AppendUint64(AppendHeader(s.batch, Told, len(m)), to.seq)
	s.batch = append(s.batch, m[NumberBytes:]...)
	for _, member := range to.members {
		if member != from {
			s.queue(member, s.batch[start:])
		}
	}
	var buffer [HeadBytes + 2*NumberBytes]byte
	ack := append(AppendHeader(buffer[:0], Done, 2*NumberBytes), m[:NumberBytes]...)
	s.queue(from, binary.BigEndian.AppendUint64(ack, to.seq))
}

func (s *server) queue(to *userConn, frame []byte) {
	if len(to.out) == 0 {
		s.pending = append(s.pending, to)
	}
	to.out = append(to.out, frame...)
}

// commit syncs the batch, if the server has a log, and then writes the buffered output. A disk failure stops the
// process.
func (s *server) commit() {
	if s.log != nil && len(s.batch) > 0 {
		_, err := s.log.Write(s.batch)
		if err := errors.Join(err, s.log.Sync()); err != nil {
			panic(fmt.Errorf("write the echo server's log: %w", err))
		}
	}
	for _, user := range s.pending {
		if user.conn != nil {
			_, _ = user.conn.Write(user.out) // A failed write closes the connection, which the client reports.
		}
		user.out = user.out[:0]
	}
	s.batch = s.batch[:0]
	s.pending = s.pending[:0]
}

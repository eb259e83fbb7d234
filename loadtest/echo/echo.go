// Package echo measures the minimum cost of a message on this machine's sockets. Its server only
// forwards each message to the other user of a pair and acknowledges it. Any additional cost of a
// real server is that server's own.
//
// A frame is its length (2 bytes, counting what follows), its kind (1 byte) and the
// payload. All numbers are big endian.
package echo

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"

	"github.com/panjf2000/gnet/v2"
)

// Frame types, with their payload layouts in bytes.
const (
	Hello   = 'h' // pair(4) side(1), from a client; the reply is an empty Hello
	Message = 'm' // number(8) text, from a client
	Told    = 't' // seq(8) text, to the other user of the pair; each direction has its own seqs
	Done    = 'd' // number(8) seq(8), to the sender
)

const (
	lengthBytes = 2
	// HeadBytes is the size of a frame without its payload.
	HeadBytes = lengthBytes + 1
	// NumberBytes is the size of a message number or seq.
	NumberBytes = 8

	helloBytes = 4 + 1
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

// AppendHello appends the first frame of a connection.
func AppendHello(dst []byte, pair uint32, side byte) []byte {
	return append(binary.BigEndian.AppendUint32(AppendHeader(dst, Hello, helloBytes), pair), side)
}

// A server holds the pairs. One event loop serves all of them, so it needs no locks.
type server struct {
	gnet.BuiltinEventEngine
	pairs map[uint32]*pair
	log   *os.File // nil unless messages are synced
}

// A pair is the connections of two users. A connection is nil until its user has connected.
type pair struct{ conns [2]*userConn }

// userConn is the connection of one user of a pair.
type userConn struct {
	conn gnet.Conn
	pair *pair
	side byte
	seq  uint64 // seq of this user's last message

	done, told []byte // acks and deliveries buffered during a read
}

// Serve listens on a free loopback port and passes the address to ready. It returns when until reaches
// EOF, so that the server never outlives its parent process.
//
// If syncDir is not empty, each read's messages are appended to a file there and synced before they are forwarded.
func Serve(ready func(address string) error, until io.Reader, syncDir string) (err error) {
	s := &server{pairs: map[uint32]*pair{}}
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
		case kind == Hello && me == nil && len(rest) == helloBytes && rest[4] < 2:
			me = s.assign(c, rest)
		case kind == Message && me != nil && len(rest) >= NumberBytes:
			me.forward(rest)
		default:
			return gnet.Close
		}
	}
	if _, err := c.Discard(taken); err != nil {
		return gnet.Close
	}
	if me == nil || s.persist(me.told) != nil || me.flush() != nil {
		return gnet.Close
	}
	return gnet.None
}

// persist makes messages durable, if the server has a log.
func (s *server) persist(messages []byte) error {
	if s.log == nil || len(messages) == 0 {
		return nil
	}
	_, err := s.log.Write(messages)
	return errors.Join(err, s.log.Sync())
}

// assign attaches a connection to the pair named in its Hello frame.
func (s *server) assign(c gnet.Conn, hello []byte) *userConn {
	number := binary.BigEndian.Uint32(hello)
	side := hello[4]
	p := s.pairs[number]
	if p == nil {
		p = &pair{}
		s.pairs[number] = p
	}
	me := &userConn{conn: c, pair: p, side: side, done: AppendHeader(nil, Hello, 0)}
	p.conns[side] = me
	c.SetContext(me)
	return me
}

// forward buffers the ack and the delivery of message m.
func (me *userConn) forward(m []byte) {
	me.seq++
	me.done = append(AppendHeader(me.done, Done, 2*NumberBytes), m[:NumberBytes]...)
	me.done = binary.BigEndian.AppendUint64(me.done, me.seq)
	me.told = binary.BigEndian.AppendUint64(AppendHeader(me.told, Told, len(m)), me.seq)
	me.told = append(me.told, m[NumberBytes:]...)
}

// flush writes the buffered output. Deliveries go first, because delivery latency is the main metric.
func (me *userConn) flush() (err error) {
	if other := me.pair.conns[1-me.side]; other != nil && len(me.told) > 0 {
		_, err = other.conn.Write(me.told)
	}
	if err == nil && len(me.done) > 0 {
		_, err = me.conn.Write(me.done)
	}
	me.done = me.done[:0]
	me.told = me.told[:0]
	return err
}

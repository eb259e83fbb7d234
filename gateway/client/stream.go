package client

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/centrifugal/protocol"

	"kith/gateway/wire"
)

const (
	// maxFrameBytes limits incoming frames to four times the largest size that the server sends.
	maxFrameBytes = 1 << 20
	// readBytes is the minimum free buffer space for a read.
	readBytes = 4 << 10
	// writeTimeout is how long a write may block.
	writeTimeout = 10 * time.Second
	// pingGrace is how late a server ping may be before the connection is considered dead.
	pingGrace = 10 * time.Second
)

// A stream is a raw TCP connection with length-prefixed frames. It has one reader goroutine, and
// serializes writes.
type stream struct {
	conn        net.Conn
	cfg         Config
	readTimeout time.Duration // zero means no timeout; used only by the reader goroutine

	writeMu sync.Mutex // held while a frame is written

	mu       sync.Mutex // guards the fields below
	last     uint32     // the id of the last command
	waiting  map[uint32]waiter
	known    map[string]Position
	closeErr error // why the connection closed, or nil while it is open
}

// A waiter is a command that waits for its reply.
type waiter struct {
	channel  string // set for subscribe commands
	answered chan<- *protocol.Reply
}

func dialStream(ctx context.Context, cfg Config, u *url.URL) (transport, error) {
	data, err := cfg.describe("kith-go")
	if err != nil {
		return nil, fmt.Errorf("encode client info: %w", err)
	}
	dial := new(net.Dialer).DialContext
	if u.Scheme == "tls" {
		dial = dialTLS
	}
	conn, err := dial(ctx, "tcp", u.Host)
	if err != nil {
		return nil, fmt.Errorf("reach the server: %w", err)
	}
	s := &stream{conn: conn, cfg: cfg, waiting: map[uint32]waiter{}, known: map[string]Position{}}
	connect := &protocol.ConnectRequest{Token: cfg.Token, Name: cfg.App, Data: data, Subs: map[string]*protocol.SubscribeRequest{}}
	for channel, at := range cfg.Known {
		connect.Subs[channel] = &protocol.SubscribeRequest{Recover: true, Epoch: at.Epoch, Offset: at.Seq}
	}
	go s.read() // Exits when the connection closes.
	_, err = s.do(ctx, &protocol.Command{Connect: connect})
	if err == nil {
		return s, nil
	}
	s.close()
	var refused *Error
	if errors.As(err, &refused) {
		return nil, refusedBy(refused.Code, refused.Msg)
	}
	return nil, fmt.Errorf("connect: %w", err)
}

// do sends a command and waits for its reply.
func (s *stream) do(ctx context.Context, cmd *protocol.Command) (*protocol.Reply, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	answered, err := s.expect(cmd)
	if err != nil {
		return nil, err
	}
	frame, err := protocol.NewProtobufCommandEncoder().Encode(cmd)
	if err != nil {
		return nil, fmt.Errorf("encode a command: %w", err)
	}
	if err := s.write(frame); err != nil {
		return nil, err
	}
	select {
	case r := <-answered:
		switch {
		case r == nil:
			return nil, s.closeReason()
		case r.Error != nil:
			return nil, serverError(r.Error.Code, r.Error.Message, r.Error.Temporary)
		}
		return r, nil
	case <-ctx.Done():
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.waiting, cmd.Id)
		return nil, ctx.Err()
	}
}

// expect assigns an id to cmd and returns a channel for the reply. The channel is closed if the connection
// closes first.
func (s *stream) expect(cmd *protocol.Command) (<-chan *protocol.Reply, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closeErr != nil {
		return nil, s.closeErr
	}
	s.last++
	cmd.Id = s.last
	answered := make(chan *protocol.Reply, 1) // Buffered, so that the reader never blocks.
	s.waiting[cmd.Id] = waiter{cmd.Subscribe.GetChannel(), answered}
	return answered, nil
}

// answer passes a reply to the command that waits for it. It records a new subscription
// before the first event can arrive.
func (s *stream) answer(r *protocol.Reply) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w, ok := s.waiting[r.Id]
	if !ok {
		return
	}
	if r.Subscribe != nil {
		s.known[w.channel] = Position{r.Subscribe.Epoch, r.Subscribe.Offset}
	}
	delete(s.waiting, r.Id)
	w.answered <- r
}

func (s *stream) closeReason() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.closeErr
}

// write sends a frame, and closes the connection if the write times out. After other errors it leaves the
// connection open, so that the reader can still receive the server's disconnect reason.
func (s *stream) write(frame []byte) error {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	err := s.conn.SetWriteDeadline(time.Now().Add(writeTimeout))
	if err == nil {
		_, err = s.conn.Write(frame)
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		s.close()
	}
	if err != nil {
		return fmt.Errorf("write to the server: %w", err)
	}
	return nil
}

// disconnectError is the server's reason for ending the connection.
type disconnectError struct {
	code   uint32
	reason string
}

func (e *disconnectError) Error() string { return fmt.Sprintf("%s (code %d)", e.reason, e.code) }

// read handles frames until the connection closes, then fails all pending commands and calls
// Config.Disconnected.
func (s *stream) read() {
	err := s.readFrames()
	if errors.Is(err, net.ErrClosed) {
		err = errors.New("the client has closed the connection")
	}
	s.close()
	s.mu.Lock()
	s.closeErr = fmt.Errorf("connection closed: %w", err)
	for _, w := range s.waiting {
		close(w.answered)
	}
	s.waiting = nil
	s.mu.Unlock()
	if s.cfg.Disconnected == nil {
		return
	}
	e := &disconnectError{reason: err.Error()}
	errors.As(err, &e)
	s.cfg.Disconnected(e.code, e.reason)
}

func (s *stream) readFrames() error {
	var room, in []byte // in is the part of room that has not been parsed
	for {
		frame, n, err := wire.NextDelimited(in, maxFrameBytes)
		switch {
		case err != nil:
			return fmt.Errorf("invalid frame from the server: %w", err)
		case n > 0:
			if err := s.handleFrame(frame); err != nil {
				return err
			}
			in = in[n:]
			continue
		}
		room = slices.Grow(append(room[:0], in...), readBytes)
		if s.readTimeout > 0 {
			if err := s.conn.SetReadDeadline(time.Now().Add(s.readTimeout)); err != nil {
				return err
			}
		}
		n, err = s.conn.Read(room[len(room):cap(room)])
		if err != nil && n == 0 {
			return err
		}
		in = room[:len(room)+n]
	}
}

// pong is the reply to a ping: an empty frame.
var pong = []byte{0}

func (s *stream) handleFrame(frame []byte) error {
	_, head := binary.Uvarint(frame)
	if len(frame) == head {
		return s.write(pong)
	}
	var r protocol.Reply
	if err := r.UnmarshalVT(frame[head:]); err != nil {
		return fmt.Errorf("invalid frame from the server: %w", err)
	}
	switch {
	case r.Push != nil:
		return s.push(r.Push)
	case r.Connect != nil:
		s.readTimeout = time.Duration(r.Connect.Ping)*time.Second + pingGrace
		for channel, at := range r.Connect.Subs {
			s.subscribed(channel, at)
		}
	}
	s.answer(&r)
	return nil
}

// push handles a server-initiated message.
func (s *stream) push(p *protocol.Push) error {
	switch {
	case p.Pub != nil:
		s.cfg.receive(p.Channel, p.Pub.Data)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.known[p.Channel] = Position{s.known[p.Channel].Epoch, p.Pub.Offset} // Advance only after the callback has returned.
	case p.Message != nil:
		s.cfg.receiveSignal(p.Message.Data)
	case p.Subscribe != nil:
		s.setPosition(p.Channel, Position{p.Subscribe.Epoch, p.Subscribe.Offset})
	case p.Unsubscribe != nil:
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.known, p.Channel)
	case p.Disconnect != nil:
		return &disconnectError{p.Disconnect.Code, p.Disconnect.Reason}
	}
	return nil
}

// subscribed records a subscription listed in the connect reply.
func (s *stream) subscribed(channel string, at *protocol.SubscribeResult) {
	s.setPosition(channel, Position{at.Epoch, at.Offset})
	if at.WasRecovering && !at.Recovered {
		s.cfg.reportGap(channel)
	}
}

func (s *stream) setPosition(channel string, at Position) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.known[channel] = at
}

func (s *stream) rpc(ctx context.Context, method string, data []byte) ([]byte, error) {
	r, err := s.do(ctx, &protocol.Command{Rpc: &protocol.RPCRequest{Method: method, Data: data}})
	if err != nil {
		return nil, err
	}
	return r.GetRpc().GetData(), nil
}

func (s *stream) subscribe(ctx context.Context, channel string) error {
	req := &protocol.SubscribeRequest{Channel: channel, Positioned: true, Recoverable: true}
	_, err := s.do(ctx, &protocol.Command{Subscribe: req})
	return err
}

func (s *stream) positions() map[string]Position {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.known)
}

func (s *stream) close() { _ = s.conn.Close() } // The connection may already be closed.

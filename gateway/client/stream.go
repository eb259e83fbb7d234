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
	// maxFrameBytes bounds a frame of the server: four times the largest that it sends.
	maxFrameBytes = 1 << 20
	// readBytes is the least free space in the buffer for a read.
	readBytes = 4 << 10
	// writeTimeout is how long a write may block.
	writeTimeout = 10 * time.Second
	// pingGrace is how late a ping of the server may arrive before the connection counts as
	// dead.
	pingGrace = 10 * time.Second
)

// A stream is a connection over raw TCP with length-prefixed frames. One goroutine
// reads; writers take turns.
type stream struct {
	conn        net.Conn
	cfg         Config
	readTimeout time.Duration // after which the connection counts as dead; 0 means never. Only the reader uses it

	writeMu sync.Mutex // held while a frame is written

	mu       sync.Mutex // guards the fields below
	last     uint32     // the id of the last command
	waiting  map[uint32]waiter
	known    map[string]Position
	closeErr error // why the connection has ended; nil while it is open
}

// A waiter is a command that waits for its reply.
type waiter struct {
	channel  string // if the command subscribes to one
	answered chan<- *protocol.Reply
}

func dialStream(ctx context.Context, cfg Config, u *url.URL) (transport, error) {
	data, err := cfg.describe("kith-go")
	if err != nil {
		return nil, fmt.Errorf("describe the client: %w", err)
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
	go s.read() // It ends with the connection, which Close ends.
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
		return nil, err // The caller has already given up, so nothing is sent.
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
			return nil, refusalOf(r.Error.Code, r.Error.Message, r.Error.Temporary)
		}
		return r, nil
	case <-ctx.Done():
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.waiting, cmd.Id)
		return nil, ctx.Err()
	}
}

// expect gives a command an id and returns the channel for its reply. The channel is
// closed when the connection ends.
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

// write writes a frame. It closes the connection if the server does not read. After
// other errors it leaves the connection to the reader, which may still find out why the
// server closed it.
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

// read reads until the connection ends, then informs all waiting commands and the
// caller.
func (s *stream) read() {
	err := s.readFrames()
	if errors.Is(err, net.ErrClosed) {
		err = errors.New("the client has closed the connection")
	}
	s.close()
	s.mu.Lock()
	s.closeErr = fmt.Errorf("the connection has ended: %w", err)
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
			return fmt.Errorf("the server violates the protocol: %w", err)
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

// pong answers a ping. Both are an empty frame.
var pong = []byte{0}

// handleFrame handles one frame.
func (s *stream) handleFrame(frame []byte) error {
	_, head := binary.Uvarint(frame)
	if len(frame) == head {
		return s.write(pong)
	}
	var r protocol.Reply
	if err := r.UnmarshalVT(frame[head:]); err != nil {
		return fmt.Errorf("the server violates the protocol: %w", err)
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

// push handles what the server sends without a command.
func (s *stream) push(p *protocol.Push) error {
	switch {
	case p.Pub != nil:
		s.cfg.receive(p.Channel, p.Pub.Data)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.known[p.Channel] = Position{s.known[p.Channel].Epoch, p.Pub.Offset} // Only after receive has returned: the event counts as received then.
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

// subscribed records a channel that the connect reply has named.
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

func (s *stream) close() { _ = s.conn.Close() } // It may already be closed, and nothing is buffered in it.

package loadtest

import (
	"bytes"
	"encoding/binary"
	"errors"
	"net"
	"sync"
	"testing"

	"github.com/centrifugal/protocol"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
	"kith.example/loadtest/simclient"
)

// fakeServer serves pairs of users, and can be made to lose, change or repeat messages. It uses the
// real server's encoder.
type fakeServer struct {
	codec simclient.Centrifuge
	// tamper returns the frames to send in place of the nth publication to a user.
	tamper func(user string, n int, frame []byte) [][]byte
	refuse bool // refuse all messages

	mu    sync.Mutex // guards the fields below and the connections
	conns map[string]*fakeConn
	seqs  map[uint64]uint64
}

// fakeConn is a connection to a fakeServer.
type fakeConn struct {
	server   *fakeServer
	user     string
	upgraded bool
	in       []byte
	frames   wire.Decoder
	heard    int
	write    func([]byte)
}

func newFakeServer(c simclient.Centrifuge) *fakeServer {
	return &fakeServer{codec: c, conns: map[string]*fakeConn{}, seqs: map[uint64]uint64{},
		tamper: func(_ string, _ int, frame []byte) [][]byte { return [][]byte{frame} }}
}

// open adds a connection.
func (s *fakeServer) open(write func([]byte)) *fakeConn {
	return &fakeConn{server: s, write: write, upgraded: s.codec.Raw}
}

// receive processes bytes from a client.
func (c *fakeConn) receive(b []byte) error {
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	c.in = append(c.in, b...)
	if !c.upgraded {
		end := bytes.Index(c.in, []byte("\r\n\r\n"))
		if end < 0 {
			return nil
		}
		c.in = c.in[end+4:]
		c.upgraded = true
		c.write([]byte("HTTP/1.1 101 Switching Protocols\r\n\r\n"))
	}
	for {
		message, n, err := c.message()
		if err != nil || n == 0 {
			return err
		}
		for cmd, err := range c.server.codec.Dialect.Protocol.Commands(message) {
			if err == nil {
				err = c.command(cmd)
			}
			if err != nil {
				return err
			}
		}
		c.in = c.in[n:]
	}
}

// message splits the next message off the received bytes.
func (c *fakeConn) message() (m []byte, n int, err error) {
	if !c.server.codec.Raw {
		m, n, err := c.frames.Next(c.in, 1<<16, 1<<16)
		return m.Data, n, err
	}
	size, head := binary.Uvarint(c.in)
	if head <= 0 || int(size) > len(c.in)-head {
		return nil, 0, nil
	}
	return c.in[:head+int(size)], head + int(size), nil
}

// frame wraps a server message in a WebSocket frame, unless the connection is raw TCP.
func (c *fakeConn) frame(message []byte) []byte {
	if c.server.codec.Raw {
		return message
	}
	return wire.AppendFrame(nil, c.server.codec.Dialect.Protocol.Opcode(), message)
}

func (c *fakeConn) command(cmd *protocol.Command) error {
	s := c.server
	d := s.codec.Dialect
	switch {
	case wire.IsPong(cmd):
		return nil
	case cmd.Connect != nil:
		c.user = cmd.Connect.Token // The tests use the user's name as the token.
		s.conns[c.user] = c
		reply, err := d.Protocol.AppendReply(nil, &protocol.Reply{Id: cmd.Id, Connect: &protocol.ConnectResult{Client: "x"}})
		c.write(c.frame(reply))
		c.write(c.frame(d.Protocol.AppendPing(nil)))
		return err
	case cmd.Rpc.GetMethod() == "Directs.Open":
		req := &pb.OpenDirectRequest{}
		if err := d.Payload.Unmarshal(cmd.Rpc.Data, req); err != nil {
			return err
		}
		reply, err := d.AppendResult(nil, cmd.Id, &pb.OpenDirectResponse{ConversationId: entity.Secret{}.DirectNumber(1, c.user, req.UserId)})
		c.write(c.frame(reply))
		return err
	case cmd.Rpc.GetMethod() == "Messages.Send":
		return c.send(cmd)
	}
	return errors.New("the fake knows no such command")
}

// send gives a message a seq, acknowledges it and publishes it to both users.
func (c *fakeConn) send(cmd *protocol.Command) error {
	s := c.server
	d := s.codec.Dialect
	if s.refuse {
		c.write(c.frame(d.Protocol.AppendError(nil, cmd.Id, 103, false, "not you")))
		return nil
	}
	req := &pb.SendRequest{}
	if err := d.Payload.Unmarshal(cmd.Rpc.Data, req); err != nil {
		return err
	}
	s.seqs[req.ConversationId]++
	seq := s.seqs[req.ConversationId]
	reply, err := d.AppendResult(nil, cmd.Id, &pb.SendResponse{Seq: seq, At: 1765432100123})
	if err != nil {
		return err
	}
	c.write(c.frame(reply))
	data, ok := wire.AppendEvent(nil, d.Payload, &entity.Event{
		Seq: seq, At: 1765432100123, By: c.user,
		Type: &entity.EventType{Number: 0x10, Name: "MessageSent", Class: pb.Class_HISTORY},
		Body: &pb.MessageSent{Content: req.Content},
	}, "")
	if !ok {
		return errors.New("a message cannot be encoded")
	}
	channel := simclient.ChannelOf(req.ConversationId)
	for user, client := range s.conns {
		if (entity.Secret{}).DirectNumber(1, user, c.user) != req.ConversationId && user != c.user {
			continue
		}
		// There is also an event in the user's own log.
		client.write(client.frame(d.Protocol.AppendPublication(nil, "u:"+user, seq, data)))
		for _, f := range s.tamper(user, client.heard, client.frame(d.Protocol.AppendPublication(nil, channel, seq, data))) {
			client.write(f)
		}
		client.heard++
	}
	return nil
}

// listen serves s on a loopback address until the test ends, and returns it as a load test target.
func (s *fakeServer) listen(t *testing.T) *Server {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	serving.Go(func() { // Exits when the listener is closed.
		for {
			conn, err := ln.Accept()
			if err != nil {
				return
			}
			serving.Go(func() { serveFake(s, conn) }) // Exits when the client disconnects.
		}
	})
	t.Cleanup(func() {
		if err := ln.Close(); err != nil {
			t.Error(err)
		}
		serving.Wait()
	})
	return &Server{Address: ln.Addr().String(), Token: func(user string) (string, error) { return user, nil }}
}

func serveFake(s *fakeServer, conn net.Conn) {
	defer func() { _ = conn.Close() }() // The client may already have disconnected.
	client := s.open(func(b []byte) { _, _ = conn.Write(b) })
	for buf := make([]byte, 4096); ; {
		n, err := conn.Read(buf)
		if err != nil || client.receive(buf[:n]) != nil {
			return
		}
	}
}

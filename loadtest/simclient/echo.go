package simclient

import (
	"encoding/binary"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"kith.example/loadtest/echo"
)

// Echo is the codec of the echo server.
type Echo struct{}

// echoTextOffset is the position of the text in the payload of a Message or Told frame.
const echoTextOffset = echo.NumberBytes + echo.ConversationBytes

var errNoCommands = errors.New("the echo server does not support commands")

// useEcho gives c its ID and channel on the echo server. Senders do not receive their own messages there, so
// their seqs have gaps.
func (c *Conversation) useEcho() {
	c.id = uint64(c.number)
	c.channel = string(binary.BigEndian.AppendUint32(nil, uint32(c.number)))
	c.Checker.WithoutSeqs(false)
}

// Hello implements Codec.
func (Echo) Hello(p *User) []byte {
	hello := echo.AppendHeader(nil, echo.Hello, len(p.Memberships())*echo.ConversationBytes)
	for _, membership := range p.Memberships() {
		hello = append(hello, membership.Channel()...)
	}
	return hello
}

// Connect implements Codec.
func (Echo) Connect(uint32, string, ...*Position) ([]byte, error) { return nil, errNoCommands }

// Call implements Codec.
func (Echo) Call(uint32, string, proto.Message) ([]byte, error) { return nil, errNoCommands }

// Subscribe implements Codec.
func (Echo) Subscribe(uint32, string, *Position) ([]byte, error) { return nil, errNoCommands }

// Decode implements Codec.
func (Echo) Decode([]byte, proto.Message) error { return errNoCommands }

// Pong implements Codec.
func (Echo) Pong() []byte { return nil }

// Echoes implements Codec.
func (Echo) Echoes() bool { return false }

// Message implements Codec.
func (Echo) Message(_ string, conversation uint64, textBytes int) (*Message, error) {
	m := &Message{frame: echo.AppendHeader(nil, echo.Message, echoTextOffset+textBytes), put: binary.BigEndian.PutUint64}
	m.frame = append(m.frame, make([]byte, echo.NumberBytes)...)
	m.frame = binary.BigEndian.AppendUint32(m.frame, uint32(conversation))
	m.frame = append(m.frame, filler(textBytes)...)
	m.id = m.frame[echo.HeadBytes:][:echo.NumberBytes]
	m.Text = m.frame[echo.HeadBytes+echoTextOffset:]
	return m, nil
}

// Read implements Codec.
func (Echo) Read(b []byte, h Handler) (n int, err error) {
	kind, rest, n := echo.NextFrame(b)
	switch {
	case n == 0:
		return 0, nil
	case kind == echo.Hello:
		return n, h.Greeted()
	case kind == echo.Done && len(rest) == 2*echo.NumberBytes:
		return n, h.Acked(uint32(binary.BigEndian.Uint64(rest)), binary.BigEndian.Uint64(rest[echo.NumberBytes:]))
	case kind == echo.Told && len(rest) > echoTextOffset:
		return n, h.Received(rest[echo.NumberBytes:echoTextOffset], binary.BigEndian.Uint64(rest), rest[echoTextOffset:])
	}
	return n, fmt.Errorf("the echo server sent an invalid frame: %.40q", b)
}

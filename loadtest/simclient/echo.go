package simclient

import (
	"encoding/binary"
	"errors"
	"fmt"

	"kith/actors/entity"
	"kith/loadtest/echo"
)

// Echo is the codec of the echo server.
type Echo struct{}

var errNoCommands = errors.New("the echo server does not support commands")

// Hello implements Codec.
func (Echo) Hello(p *User) []byte {
	return echo.AppendHello(nil, uint32(p.conversation.number), byte(p.member))
}

// Connect implements Codec.
func (Echo) Connect(uint32, string, ...*Position) ([]byte, error) { return nil, errNoCommands }

// Call implements Codec.
func (Echo) Call(uint32, string, entity.Message) ([]byte, error) { return nil, errNoCommands }

// Subscribe implements Codec.
func (Echo) Subscribe(uint32, string, *Position) ([]byte, error) { return nil, errNoCommands }

// Decode implements Codec.
func (Echo) Decode([]byte, entity.Message) error { return errNoCommands }

// Pong implements Codec.
func (Echo) Pong() []byte { return nil }

// Echoes implements Codec.
func (Echo) Echoes() bool { return false }

// Message implements Codec.
func (Echo) Message(_ string, _ uint64, textBytes int) (*Message, error) {
	m := &Message{frame: echo.AppendHeader(nil, echo.Message, echo.NumberBytes+textBytes), put: binary.BigEndian.PutUint64}
	m.frame = append(m.frame, make([]byte, echo.NumberBytes)...)
	m.frame = append(m.frame, filler(textBytes)...)
	m.id = m.frame[echo.HeadBytes:][:echo.NumberBytes]
	m.Text = m.frame[echo.HeadBytes+echo.NumberBytes:]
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
	case kind == echo.Told && len(rest) > echo.NumberBytes:
		return n, h.Received(nil, binary.BigEndian.Uint64(rest), rest[echo.NumberBytes:])
	}
	return n, fmt.Errorf("the echo server sent an invalid frame: %.40q", b)
}

// Package simclient simulates the clients of a load: it produces the bytes that each user sends,
// and processes those they receive. It does no I/O. All Users of a conversation must be used from
// the same goroutine.
//
// The load shares its machine with the server, so the hot paths do not allocate. A message's frame
// is encoded once and only its digits change, and input is parsed in place.
package simclient

import (
	"github.com/centrifugal/protocol"

	"kith/actors/entity"
)

// A Codec encodes and decodes one protocol.
type Codec interface {
	// Hello returns what a user writes before any command. The server's answer calls
	// Handler.Greeted. If Hello returns nil, there is no answer.
	Hello(p *User) []byte
	// Connect, Call and Subscribe return the frames of commands. A position, unless it is nil, asks for all after it.
	Connect(id uint32, token string, from ...*Position) ([]byte, error)
	Call(id uint32, method string, req entity.Message) ([]byte, error)
	Subscribe(id uint32, channel string, from *Position) ([]byte, error)
	// Pong returns the answer to a ping.
	Pong() []byte
	// Message returns the frame of a message with a text of textBytes bytes. run is a
	// string of eight characters that is unique for each run.
	Message(run string, conversation uint64, textBytes int) (*Message, error)
	// Decode decodes the data of a reply.
	Decode(data []byte, resp entity.Message) error
	// Read reads the first frame of b and calls h with its content, which is valid only
	// during the call. n is 0 if b does not hold a whole frame.
	Read(b []byte, h Handler) (n int, err error)
	// Echoes reports whether senders also receive their own messages.
	Echoes() bool
}

// Handler processes the frames that the server sends.
type Handler interface {
	Greeted() error
	Pinged()
	Replied(id uint32, data []byte) error
	Refused(id, code uint32, sentence []byte) error
	// Channel returns the only channel that it subscribes to.
	Channel() string
	// Subscribed is called when the server says where a channel begins. result is nil if that answers no command.
	Subscribed(at Position, result *protocol.SubscribeResult) error
	// Acked is called for the reply to a message.
	Acked(id uint32, seq uint64) error
	// Received is called for each event of a channel. text is nil if the event is not a
	// message.
	Received(channel []byte, seq uint64, text []byte) error
}

// FirstID is the command id of the first message. From here on all ids have the same
// length in both protocols, so that a new frame is made by changing the digits of the
// last one. The commands of a script have lower ids.
const FirstID = 100_000_000

// A Message is a reusable frame for many messages.
type Message struct {
	Text []byte // the part of the frame with the text; the caller may change it

	frame   []byte
	id      []byte // the part with the id of the command
	request []byte // the digits at the end of the request id
	put     func(b []byte, id uint64)
	peer    PeerProtocol // if it is set, it makes each frame anew

	others, membership uint64 // The conversations of one connection take turns with the ids.
}

// Numbered returns the frame of the nth message. It is valid until the next call.
func (m *Message) Numbered(n uint64) []byte {
	if m.peer != nil {
		m.frame = m.peer.AppendMessage(m.frame[:0], n, m.Text)
		return m.frame
	}
	m.put(m.id, FirstID+n*(1+m.others)+m.membership)
	for i := len(m.request) - 1; i >= 0; i, n = i-1, n>>4 {
		m.request[i] = "0123456789abcdef"[n&15]
	}
	return m.frame
}

// Package simclient simulates the clients of a load: it produces the bytes that each user sends,
// and processes those they receive. It does no I/O. All Users of a conversation must be used from
// the same goroutine.
//
// The load shares its machine with the server, so the hot paths do not allocate. A message's frame
// is encoded once and only its digits change, and input is parsed in place.
package simclient

import (
	"github.com/centrifugal/protocol"
	"google.golang.org/protobuf/proto"
)

// A Codec encodes and decodes one protocol.
type Codec interface {
	// Hello returns the handshake, or nil if the protocol has none. The server's response triggers
	// Handler.Greeted.
	Hello(p *User) []byte
	// Connect, Call and Subscribe encode commands. A non-nil position requests recovery from that
	// position.
	Connect(id uint32, token string, from ...*Position) ([]byte, error)
	Call(id uint32, method string, req proto.Message) ([]byte, error)
	Subscribe(id uint32, channel string, from *Position) ([]byte, error)
	// Pong returns the reply to a ping.
	Pong() []byte
	// Message returns a reusable message frame with textBytes bytes of text. run is a unique
	// eight-character run ID.
	Message(run string, conversation uint64, textBytes int) (*Message, error)
	// Decode decodes the data of a reply.
	Decode(data []byte, resp proto.Message) error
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
	// Channel returns the only channel that the handler subscribes to explicitly.
	Channel() string
	// Subscribed is called with the starting position of a subscription. result is nil if the server
	// initiated it.
	Subscribed(at Position, result *protocol.SubscribeResult) error
	// Acked is called for the reply to a message.
	Acked(id uint32, seq uint64) error
	// Received is called for each event of a channel. text is nil if the event is not a
	// message.
	Received(channel []byte, seq uint64, text []byte) error
	// Edited is called instead of Received for an event that changes the message with the seq target.
	Edited(channel []byte, seq, target uint64, text []byte) error
}

// FirstID is the command ID of the first message. IDs from here on encode to the same length in each
// protocol, so frames can be patched in place. Script commands use lower IDs.
const FirstID = 100_000_000

// A Message is a pre-encoded frame that is patched in place for each send.
type Message struct {
	Text []byte // the text within frame; the caller may overwrite it

	frame   []byte
	id      []byte   // the command ID within frame
	request []byte   // the digits at the end of the request id
	random  [][]byte // the fields within frame that randomize overwrites
	seed    uint64
	put     func(b []byte, id uint64)
	peer    PeerProtocol // if set, encodes each frame from scratch

	others, membership uint64 // interleave the command IDs of conversations that share a connection
}

// Numbered returns the frame of the nth message. It is valid until the next call.
func (m *Message) Numbered(n uint64) []byte {
	number := n*(1+m.others) + m.membership
	if m.peer != nil {
		m.frame = m.peer.AppendMessage(m.frame[:0], number, m.Text)
		return m.frame
	}
	m.randomize(n)
	m.put(m.id, FirstID+number)
	for i := len(m.request) - 1; i >= 0; i, n = i-1, n>>4 {
		m.request[i] = "0123456789abcdef"[n&15]
	}
	return m.frame
}

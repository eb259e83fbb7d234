package simclient

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/centrifugal/protocol"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

// Centrifuge is the codec of Kith's clients.
type Centrifuge struct {
	Dialect wire.Dialect
	// Raw uses protobuf over raw TCP, without WebSockets.
	Raw bool
}

// upgrade requests a WebSocket. The key may be constant, because the server checks only
// its length.
const upgrade = "GET /connection/websocket HTTP/1.1\r\nHost: load\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n" +
	"Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: centrifuge-%s\r\n\r\n"

// switching is the prefix of the upgrade response.
const switching = "HTTP/1.1 "

// Hello implements Codec.
func (c Centrifuge) Hello(*User) []byte {
	if c.Raw {
		return nil
	}
	return fmt.Appendf(nil, upgrade, c.Dialect.Protocol)
}

// Connect implements Codec.
func (c Centrifuge) Connect(id uint32, token string, from ...*Position) ([]byte, error) {
	payload := fmt.Sprintf(`{"payload":%q,"app":"kith load"}`, c.Dialect.Payload)
	req := &protocol.ConnectRequest{Token: token, Data: []byte(payload)}
	req.Subs = map[string]*protocol.SubscribeRequest{}
	for _, at := range from {
		if at != nil {
			req.Subs[at.Channel] = at.request("")
		}
	}
	return c.frame(&protocol.Command{Id: id, Connect: req})
}

// Call implements Codec.
func (c Centrifuge) Call(id uint32, method string, req proto.Message) ([]byte, error) {
	data, err := c.Dialect.Payload.Append(nil, req)
	if err != nil {
		return nil, fmt.Errorf("encode a request: %w", err)
	}
	return c.frame(&protocol.Command{Id: id, Rpc: &protocol.RPCRequest{Method: method, Data: data}})
}

// Subscribe implements Codec.
func (c Centrifuge) Subscribe(id uint32, channel string, from *Position) ([]byte, error) {
	return c.frame(&protocol.Command{Id: id, Subscribe: from.request(channel)})
}

// Pong implements Codec.
func (c Centrifuge) Pong() []byte {
	b, err := c.frame(&protocol.Command{})
	if err != nil {
		panic(err) // An empty command can always be encoded.
	}
	return b
}

// Echoes implements Codec.
func (Centrifuge) Echoes() bool { return true }

// Decode implements Codec.
func (c Centrifuge) Decode(data []byte, resp proto.Message) error {
	if err := c.Dialect.Payload.Unmarshal(data, resp); err != nil {
		return fmt.Errorf("decode a reply: %w", err)
	}
	return nil
}

// frame puts a command into a client's frame. The masking key is zero, so that the
// frame can be reused with a changed payload.
func (c Centrifuge) frame(cmd *protocol.Command) ([]byte, error) {
	var message []byte
	var err error
	if c.Dialect.Protocol == wire.Protobuf {
		if message, err = cmd.MarshalCF(); err == nil {
			message = append(binary.AppendUvarint(nil, uint64(len(message))), message...)
		}
	} else {
		message, err = protocol.NewJSONCommandEncoder().Encode(cmd)
	}
	if err != nil {
		return nil, fmt.Errorf("encode a command: %w", err)
	}
	if c.Raw {
		return message, nil
	}
	const masked = 0x80
	f := wire.AppendFrame(nil, c.Dialect.Protocol.Opcode(), message)
	f[1] |= masked
	size := len(f) - len(message)
	return append(append(append([]byte{}, f[:size]...), 0, 0, 0, 0), message...), nil
}

const (
	// requestDigits is the number of trailing digits in a request ID that hold the message number. The
	// rest identifies the run.
	requestDigits = 12
	requestMiddle = "-7e1b-7cc3-98a1-"
)

// Message implements Codec.
func (c Centrifuge) Message(run string, conversation uint64, textBytes int) (*Message, error) {
	text := filler(textBytes)
	return c.message(run, conversation, pb.TextContent(text), text)
}

// message returns a reusable frame whose Text is the place of text within content.
func (c Centrifuge) message(run string, conversation uint64, content *pb.Content, text string) (*Message, error) {
	requestID := run + requestMiddle + strings.Repeat("0", requestDigits)
	frame, err := c.Call(FirstID, "Messages.Send", &pb.SendRequest{ConversationId: conversation, RequestId: requestID, Content: content})
	if err != nil {
		return nil, err
	}
	m := &Message{frame: frame, put: func(b []byte, id uint64) { strconv.AppendUint(b[:0], id, 10) }}
	digits := strconv.AppendUint(nil, FirstID, 10)
	if c.Dialect.Protocol == wire.Protobuf {
		digits = binary.AppendUvarint(nil, FirstID)
		m.put = func(b []byte, id uint64) { binary.PutUvarint(b, id) }
	}
	m.id = part(frame, digits)
	m.request = part(frame, []byte(requestID))
	m.Text = part(frame, []byte(text))
	if m.id == nil || m.request == nil || m.Text == nil {
		return nil, errors.New("the frame of a message does not contain its id, request id or text")
	}
	m.request = m.request[len(m.request)-requestDigits:]
	return m, nil
}

// part returns the first subslice of frame that equals what, or nil.
func part(frame, what []byte) []byte {
	at := bytes.Index(frame, what)
	if at < 0 {
		return nil
	}
	return frame[at : at+len(what) : at+len(what)]
}

// filler returns a text of n bytes.
func filler(n int) string {
	const line = "See you at the station at half past six. "
	return strings.Repeat(line, n/len(line)+1)[:n]
}

// Read implements Codec.
func (c Centrifuge) Read(b []byte, h Handler) (n int, err error) {
	if c.Raw {
		size, head := binary.Uvarint(b)
		switch {
		case head < 0:
			return 0, errCut
		case head == 0 || uint64(len(b)-head) < size:
			return 0, nil
		}
		n = head + int(size)
		return n, readReply(b[head:n], h)
	}
	if bytes.HasPrefix(b, []byte(switching)) {
		return greeting(b, h)
	}
	op, payload, n := ServerFrame(b)
	switch {
	case n == 0:
		return 0, nil
	case op == wire.Close:
		code, reason := wire.Message{Op: op, Data: payload}.CloseStatus()
		return n, ended(uint32(code), string(reason))
	case op.Control():
		return n, nil
	case c.Dialect.Protocol == wire.Protobuf:
		return n, readProtobuf(payload, h)
	}
	return n, readJSON(payload, h)
}

// greeting reads the response to the upgrade request.
func greeting(b []byte, h Handler) (n int, err error) {
	end := bytes.Index(b, []byte("\r\n\r\n"))
	if end < 0 {
		return 0, nil
	}
	if !bytes.HasPrefix(b[len(switching):], []byte("101 ")) {
		line, _, _ := bytes.Cut(b, []byte("\r\n"))
		return 0, fmt.Errorf("the server rejected the WebSocket upgrade: %s; %w", line, ErrTryAgain)
	}
	return end + len("\r\n\r\n"), h.Greeted()
}

// ServerFrame parses the first WebSocket frame in b. size is 0 if the frame is incomplete. Fragmented
// messages are not supported.
func ServerFrame(b []byte) (op wire.Opcode, payload []byte, size int) {
	const opBits, len16, len64 = 0x0F, 126, 127
	if len(b) < 2 {
		return 0, nil, 0
	}
	head := 2
	length := int(b[1])
	switch {
	case length == len16 && len(b) >= 4:
		head = 4
		length = int(binary.BigEndian.Uint16(b[2:]))
	case length == len64 && len(b) >= 10:
		head = 10
		length = int(binary.BigEndian.Uint64(b[2:]))
	case length >= len16:
		return 0, nil, 0
	}
	if len(b)-head < length {
		return 0, nil, 0
	}
	return wire.Opcode(b[0] & opBits), b[head : head+length], head + length
}

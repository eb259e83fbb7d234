package protocols

import (
	"encoding/binary"

	"google.golang.org/protobuf/encoding/protowire"

	"kith.example/gateway/wire"
	"kith.example/loadtest/simclient"
)

// Centrifugo is a Centrifugo client that uses protobuf over WebSocket. Its token subscribes it to Channels,
// and it publishes directly, without a backend. It receives its own messages.
type Centrifugo struct {
	Token    string
	Channels []string

	request, command []byte // scratch buffers
}

// Field numbers of github.com/centrifugal/protocol, client.proto.
const (
	commandID, commandConnect, commandPublish = 1, 4, 7
	connectToken                              = 1
	publishChannel, publishData               = 1, 2
	replyID, replyError, replyPush            = 1, 2, 4
	pushPublication, publicationData          = 4, 4
)

// connectID is the ID of the connect command. Publish commands use the subsequent IDs.
const connectID = 1

// Hello implements simclient.PeerProtocol.
func (c *Centrifugo) Hello() []byte {
	return upgrade("/connection/websocket", "Sec-WebSocket-Protocol: centrifuge-protobuf\r\n")
}

// AppendMessage implements simclient.PeerProtocol.
func (c *Centrifugo) AppendMessage(dst []byte, n uint64, text []byte) []byte {
	c.request = protowire.AppendString(protowire.AppendTag(c.request[:0], publishChannel, protowire.BytesType), destination(c.Channels, n))
	c.request = protowire.AppendBytes(protowire.AppendTag(c.request, publishData, protowire.BytesType), text)
	return c.appendCommand(dst, connectID+1+n, commandPublish)
}

// Read implements simclient.PeerProtocol.
func (c *Centrifugo) Read(b []byte, e simclient.PeerHandler) (int, error) { return readSocket(c, b, e) }

// appendCommand appends a command frame whose body is c.request.
func (c *Centrifugo) appendCommand(dst []byte, id uint64, kind protowire.Number) []byte {
	const tags = 2 // bytes
	b := binary.AppendUvarint(c.command[:0], uint64(tags+protowire.SizeVarint(id)+protowire.SizeBytes(len(c.request))))
	b = protowire.AppendVarint(protowire.AppendTag(b, commandID, protowire.VarintType), id)
	c.command = protowire.AppendBytes(protowire.AppendTag(b, kind, protowire.BytesType), c.request)
	return appendSocketFrame(dst, wire.Binary, c.command)
}

func (c *Centrifugo) opened(e simclient.PeerHandler) {
	c.request = protowire.AppendString(protowire.AppendTag(nil, connectToken, protowire.BytesType), c.Token)
	e.Send(c.appendCommand(nil, connectID, commandConnect))
}

func (c *Centrifugo) message(replies []byte, e simclient.PeerHandler) error {
	for len(replies) > 0 {
		reply, size := protowire.ConsumeBytes(replies)
		if size < 0 {
			return unexpected(replies)
		}
		if err := c.reply(reply, e); err != nil {
			return err
		}
		replies = replies[size:]
	}
	return nil
}

func (c *Centrifugo) reply(b []byte, e simclient.PeerHandler) error {
	if len(b) == 0 { // Reply to a ping with an empty command.
		e.Send(appendSocketFrame(nil, wire.Binary, []byte{0}))
		return nil
	}
	if text := field(field(field(b, replyPush), pushPublication), publicationData); text != nil {
		return e.Received(text)
	}
	switch id, _ := binary.Uvarint(field(b, replyID)); {
	case id == 0 || field(b, replyError) != nil:
		return unexpected(b)
	case id == connectID:
		return e.Ready()
	default:
		return e.Acked(id - connectID - 1)
	}
}

// field returns the raw value of a field in the protobuf message b, or nil if it is absent.
func field(b []byte, want protowire.Number) []byte {
	for len(b) > 0 {
		got, kind, tag := protowire.ConsumeTag(b)
		if tag < 0 {
			return nil
		}
		size := protowire.ConsumeFieldValue(got, kind, b[tag:])
		switch {
		case size < 0:
			return nil
		case got == want && kind == protowire.BytesType:
			value, _ := protowire.ConsumeBytes(b[tag:])
			return value
		case got == want:
			return b[tag : tag+size]
		}
		b = b[tag+size:]
	}
	return nil
}

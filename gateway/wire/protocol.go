package wire

import (
	"bytes"
	"encoding/binary"
	"iter"
	"sync"

	"github.com/centrifugal/protocol"
)

// A Protocol is an encoding of Centrifuge's client protocol, version 2, together with
// its framing.
type Protocol uint8

const (
	// JSON sends newline-separated JSON objects in WebSocket text messages.
	JSON Protocol = iota
	// Protobuf sends length-prefixed protobuf messages in WebSocket binary messages.
	Protobuf
	// Stream sends length-prefixed protobuf messages directly over TCP.
	Stream
)

func (p Protocol) String() string {
	switch p {
	case Protobuf:
		return "protobuf"
	case Stream:
		return "stream"
	}
	return "json"
}

// Opcode returns the type of WebSocket message that carries the protocol. A Stream has no
// opcodes, so it returns Binary.
func (p Protocol) Opcode() Opcode {
	if p == JSON {
		return Text
	}
	return Binary
}

const (
	// MaxCommands limits the commands in one message. It lets an SDK subscribe to all of a session's 200
	// channels in one batch.
	MaxCommands = 256
	// MaxSubs limits the channels in a connect command, to five times a session's default channel limit.
	MaxSubs = 1000
)

// badCommand is Centrifuge's disconnect code "bad request". SDKs do not reconnect after it,
// because they would only send the same command again.
const badCommand = 3501

func tooManyCommands() *Error {
	return tooLarge("a message can contain at most %d commands", MaxCommands)
}

func malformed(sentence string) *Error { return &Error{Code: badCommand, Msg: sentence} }

// Commands iterates over the commands in a message, stopping at the first *Error. A command may alias
// message and is valid only until the next iteration. Use CloneCommand to retain it.
func (p Protocol) Commands(message []byte) iter.Seq2[*protocol.Command, error] {
	return func(yield func(*protocol.Command, error) bool) {
		if len(message) == 0 {
			yield(nil, malformed("a message must contain at least one command"))
			return
		}
		buf := commandBuffers.Get().(*commandBuffer)
		defer buf.release()
		for n := 0; len(message) > 0; n++ {
			if n == MaxCommands {
				yield(nil, tooManyCommands())
				return
			}
			var cmd *protocol.Command
			var err error
			cmd, message, err = p.next(message, buf)
			if err == nil && len(cmd.Connect.GetSubs()) > MaxSubs {
				err = tooLarge("a connect command can contain at most %d channels", MaxSubs)
			}
			if err != nil {
				yield(nil, err)
				return
			}
			if !yield(cmd, nil) {
				return
			}
		}
	}
}

// commandBuffer is pooled storage for the current command. Pooling reduces the garbage per message by a
// sixth.
type commandBuffer struct {
	command protocol.Command
	rpc     protocol.RPCRequest
}

var commandBuffers = sync.Pool{New: func() any { return new(commandBuffer) }}

func (r *commandBuffer) release() {
	*r = commandBuffer{}
	commandBuffers.Put(r)
}

// CloneCommand copies a command yielded by Commands so that it can be retained.
func CloneCommand(c *protocol.Command) *protocol.Command {
	kept := &protocol.Command{
		Id: c.Id, Connect: c.Connect, Subscribe: c.Subscribe, Unsubscribe: c.Unsubscribe, Refresh: c.Refresh, Send: c.Send, Ping: c.Ping,
		Publish: c.Publish, Presence: c.Presence, PresenceStats: c.PresenceStats, History: c.History, SubRefresh: c.SubRefresh,
	}
	if c.Rpc != nil {
		kept.Rpc = &protocol.RPCRequest{Method: c.Rpc.Method, Data: bytes.Clone(c.Rpc.Data)}
	}
	return kept
}

// next splits the first command off the message.
func (p Protocol) next(message []byte, r *commandBuffer) (cmd *protocol.Command, rest []byte, err error) {
	if p == JSON {
		line, rest, _ := bytes.Cut(message, []byte{'\n'})
		cmd, err = parseJSONCommand(line)
		return cmd, rest, err
	}
	size, n := binary.Uvarint(message)
	if n <= 0 || size > uint64(len(message)-n) {
		return nil, nil, malformed("a command's length prefix exceeds the size of the message")
	}
	body, rest := message[n:n+int(size)], message[n+int(size):]
	cmd, err = parseProtobufCommand(body, r)
	return cmd, rest, err
}

// IsPong reports whether c is a pong, which the protocol encodes as an empty command.
func IsPong(c *protocol.Command) bool {
	return c.Id == 0 && c.Connect == nil && c.Subscribe == nil && c.Unsubscribe == nil && c.Rpc == nil &&
		c.Refresh == nil && c.Send == nil && c.Ping == nil && !Unsupported(c)
}

// Unsupported reports whether c is a Centrifuge command that Kith does not implement. Such commands fail
// with error code 108.
func Unsupported(c *protocol.Command) bool {
	return c.Publish != nil || c.Presence != nil || c.PresenceStats != nil || c.History != nil || c.SubRefresh != nil
}

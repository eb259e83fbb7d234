package protocols

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"kith.example/loadtest/simclient"
)

// NATS is a NATS client. It publishes to a conversation's subject, where a stream stores and
// acknowledges each message, and subscribes to that subject directly. This is cheaper than a JetStream
// consumer, but a message can arrive before it is stored. The client does not receive its own messages.
//
// All acks use one reply subject, and each stream's acks arrive in order. The standard
// clients use a reply subject per message, which always misses the server's subject cache.
type NATS struct {
	Name, Token string
	Subjects    []string // each starts with the name of its stream and a dot

	unacked []uint64 // message numbers, oldest first
}

// natsAnswers is the subscription ID for acks. Conversations use the odd IDs.
const natsAnswers = "2"

var lineEnd = []byte("\r\n")

// Hello implements simclient.PeerProtocol.
func (c *NATS) Hello() []byte {
	hello := fmt.Appendf(nil, `CONNECT {"verbose":false,"pedantic":false,"protocol":1,"echo":false,"auth_token":%q}`+"\r\n", c.Token)
	for i, subject := range c.Subjects {
		hello = fmt.Appendf(hello, "SUB %s %d\r\n", subject, 2*i+1)
	}
	return fmt.Appendf(hello, "SUB r.%s %s\r\nPING\r\n", c.Name, natsAnswers)
}

// AppendMessage implements simclient.PeerProtocol.
func (c *NATS) AppendMessage(dst []byte, n uint64, text []byte) []byte {
	c.unacked = append(c.unacked, n)
	dst = append(append(append(append(dst, "PUB "...), destination(c.Subjects, n)...), " r."...), c.Name...)
	dst = append(strconv.AppendInt(append(dst, ' '), int64(len(text)), 10), lineEnd...)
	return append(append(dst, text...), lineEnd...)
}

// Read implements simclient.PeerProtocol.
func (c *NATS) Read(b []byte, e simclient.PeerHandler) (int, error) {
	line, rest, whole := bytes.Cut(b, lineEnd)
	if !whole {
		return 0, nil
	}
	n := len(line) + len(lineEnd)
	switch verb, args, _ := bytes.Cut(line, []byte{' '}); string(verb) {
	case "MSG": // MSG <subject> <sid> [reply-to] <size>
		size := number(args[bytes.LastIndexByte(args, ' ')+1:])
		if uint64(len(rest)) < size+uint64(len(lineEnd)) {
			return 0, nil
		}
		_, subscription, _ := bytes.Cut(args, []byte{' '})
		return n + int(size) + len(lineEnd), c.message(subscription, rest[:size], e)
	case "PING":
		e.Send([]byte("PONG\r\n"))
		return n, nil
	case "PONG":
		return n, e.Ready()
	case "INFO":
		return n, nil
	}
	return n, unexpected(line)
}

func (c *NATS) message(subscription, payload []byte, e simclient.PeerHandler) error {
	if !bytes.HasPrefix(subscription, []byte(natsAnswers+" ")) {
		return e.Received(payload)
	}
	stream := between(payload, `{"stream":"`, `"`) // An error response starts with "error" instead.
	for i, n := range c.unacked {
		if name, _, _ := strings.Cut(destination(c.Subjects, n), "."); name == string(stream) {
			c.unacked = slices.Delete(c.unacked, i, i+1)
			return e.Acked(n)
		}
	}
	return unexpected(payload)
}

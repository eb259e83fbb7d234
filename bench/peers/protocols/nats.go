package protocols

import (
	"bytes"
	"fmt"
	"strconv"

	"kith/loadtest/simclient"
)

// NATS is a NATS client. It publishes to its conversation's subject, where a stream stores and
// acknowledges each message, and subscribes to that subject directly. This is cheaper than a JetStream
// consumer, but a message can arrive before it is stored. The client does not receive its own messages.
//
// All acks use one reply subject and arrive in order, because they come from one stream. The standard
// clients use a reply subject per message, which always misses the server's subject cache.
type NATS struct {
	Name, Token, Subject string

	acked uint64
}

// Subscription IDs.
const (
	natsMessages = '1'
	natsAnswers  = '2'
)

var lineEnd = []byte("\r\n")

// Hello implements simclient.PeerProtocol.
func (c *NATS) Hello() []byte {
	return fmt.Appendf(nil, `CONNECT {"verbose":false,"pedantic":false,"protocol":1,"echo":false,"auth_token":%q}`+
		"\r\nSUB %s %c\r\nSUB r.%s %c\r\nPING\r\n", c.Token, c.Subject, natsMessages, c.Name, natsAnswers)
}

// AppendMessage implements simclient.PeerProtocol.
func (c *NATS) AppendMessage(dst []byte, _ uint64, text []byte) []byte {
	dst = append(append(append(append(dst, "PUB "...), c.Subject...), " r."...), c.Name...)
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
	if len(subscription) > 0 && subscription[0] == natsMessages {
		return e.Received(payload)
	}
	if !bytes.HasPrefix(payload, []byte(`{"stream":`)) { // An error response starts with "error" instead.
		return unexpected(payload)
	}
	c.acked++
	return e.Acked(c.acked - 1)
}

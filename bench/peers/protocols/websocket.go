package protocols

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"kith.example/gateway/wire"
	"kith.example/loadtest/simclient"
)

// upgrade returns a WebSocket upgrade request. Each line in headers must end in CRLF.
func upgrade(path, headers string) []byte {
	return fmt.Appendf(nil, "GET %s HTTP/1.1\r\nHost: load\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"+
		"Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n%s\r\n", path, headers)
}

// appendSocketFrame appends a client WebSocket frame. Like the simulated Kith client, it uses a zero
// masking key.
func appendSocketFrame(dst []byte, op wire.Opcode, payload []byte) []byte {
	const final, masked, len16 = 0x80, 0x80, 126
	if len(payload) < len16 {
		dst = append(dst, final|byte(op), masked|byte(len(payload)))
	} else { // loadtest.MaxSize keeps payloads below 64 KiB.
		dst = binary.BigEndian.AppendUint16(append(dst, final|byte(op), masked|len16), uint16(len(payload)))
	}
	return append(append(dst, 0, 0, 0, 0), payload...)
}

// A socket is a protocol that runs over WebSocket.
type socket interface {
	opened(e simclient.PeerHandler)
	message(payload []byte, e simclient.PeerHandler) error
}

// readSocket implements simclient.PeerProtocol.Read for a WebSocket protocol.
func readSocket(s socket, b []byte, e simclient.PeerHandler) (int, error) {
	if bytes.HasPrefix(b, []byte("H")) { // The HTTP response; no frame starts with "H".
		head, _, whole := bytes.Cut(b, []byte("\r\n\r\n"))
		if !whole {
			return 0, nil
		}
		if !bytes.HasPrefix(head, []byte("HTTP/1.1 101 ")) {
			return 0, unexpected(head)
		}
		s.opened(e)
		return len(head) + len("\r\n\r\n"), nil
	}
	op, payload, n := simclient.ServerFrame(b)
	switch {
	case n == 0:
		return 0, nil
	case op == wire.Ping:
		e.Send(appendSocketFrame(nil, wire.Pong, payload))
		return n, nil
	case op == wire.Text || op == wire.Binary:
		return n, s.message(payload, e)
	}
	return n, unexpected(b[:n])
}

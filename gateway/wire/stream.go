package wire

import (
	"github.com/centrifugal/protocol"
)

// On raw TCP, a frame is one length-prefixed protobuf command, reply or push. The bytes are the same as in
// a WebSocket message, without the WebSocket header. An empty frame, the single byte 0, is a ping or a
// pong.

const (
	varintBits = 7    // bits of the length in each byte
	varintMore = 0x80 // set if another byte follows
)

// NextDelimited returns the first frame in b without allocating. The frame aliases b and includes its
// length prefix, as Protocol.Commands expects. n is its size, or 0 if the frame is incomplete.
//
// limit is the maximum frame size, excluding the prefix. An oversized frame is rejected as soon as its
// prefix has been read. After an error, the connection must be closed.
func NextDelimited(b []byte, limit int) (frame []byte, n int, err error) {
	size, head, err := parseLength(b, limit)
	if err != nil || head == 0 || len(b)-head < size {
		return nil, 0, err
	}
	n = head + size
	return b[:n], n, nil
}

// parseLength decodes a frame's varint length prefix. size is the size of the prefix, or 0 if it is
// incomplete. Errors do not depend on how the input is split across reads.
func parseLength(b []byte, limit int) (length, size int, err error) {
	for i, c := range b {
		shift := varintBits * i
		length |= int(c&^varintMore) << shift
		switch {
		case c == 0 && i > 0:
			return 0, 0, malformed("a frame's length must be written in the shortest form")
		case length > limit, c >= varintMore && 1<<(shift+varintBits) > limit:
			// A minimal varint has no trailing zero byte, so any continuation would exceed the limit.
			return 0, 0, tooLarge("a frame must be at most %d bytes", limit)
		case c < varintMore:
			return length, i + 1, nil
		}
	}
	return 0, 0, nil
}

// Open reserves space for the header of a message, as OpenFrame does. Close writes the
// header.
func (p Protocol) Open(dst []byte) []byte {
	if p == Stream {
		return dst
	}
	return OpenFrame(dst)
}

// Close completes the message that Open began at mark.
func (p Protocol) Close(dst []byte, mark int) []byte {
	if p == Stream {
		return dst
	}
	return CloseFrame(dst, mark, p.Opcode())
}

// AppendEnd appends a connection's final frame with the disconnect code and reason: a close frame for
// WebSocket, or a Centrifuge disconnect push for Stream.
func (p Protocol) AppendEnd(dst []byte, code uint16, reason string) []byte {
	if p != Stream {
		return AppendClose(dst, code, reason)
	}
	out, err := p.AppendReply(dst, &protocol.Reply{Push: &protocol.Push{
		Disconnect: &protocol.Disconnect{Code: uint32(code), Reason: reason},
	}})
	if err != nil {
		panic("wire: cannot encode disconnect: " + err.Error())
	}
	return out
}

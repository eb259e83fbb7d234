package wire

import (
	"encoding/binary"
	"math"
	"slices"
	"unicode/utf8"

	"kith.example/actors/entity"
)

// An Opcode is the type of a WebSocket frame.
type Opcode uint8

// Opcodes defined by RFC 6455. All other values are reserved and rejected.
const (
	Continuation Opcode = 0x0
	Text         Opcode = 0x1
	Binary       Opcode = 0x2
	Close        Opcode = 0x8
	Ping         Opcode = 0x9
	Pong         Opcode = 0xA
)

const (
	finBit  = 0x80
	rsvBits = 0x70
	opBits  = 0x0F
	maskBit = 0x80
	lenBits = 0x7F

	compressedBit = 0x40 // RSV1, in the first frame of a message (RFC 7692 §6)

	len16 = 126 // the length is in the next 2 bytes
	len64 = 127 // the length is in the next 8 bytes

	maxControlBytes = 125 // RFC 6455 §5.5
	maskBytes       = 4
)

// maxFragments limits the fragments in one message. Browsers send one, and Go and Java clients send a few.
const maxFragments = 64

// Control reports whether the opcode is that of a control frame. Control frames may be
// sent between the fragments of a message.
func (op Opcode) Control() bool { return op&0x8 != 0 }

// A Message is a complete WebSocket message or a control frame. Data may alias the bytes
// that were passed to Decoder.Next.
type Message struct {
	Op         Opcode // never Continuation, except in the zero Message
	Data       []byte // for a Close message, decode with CloseStatus
	Compressed bool   // pass the message to an Inflater
}

// CloseStatus returns the code and the reason of a Close message. The code is 0 if the peer
// sent none.
func (m Message) CloseStatus() (code uint16, reason string) {
	if len(m.Data) < 2 {
		return 0, ""
	}
	return binary.BigEndian.Uint16(m.Data), string(m.Data[2:])
}

// A Decoder reassembles messages from a client's byte stream. It holds memory only while a fragmented
// message is incomplete, up to the limit passed to Next, or 256 KiB if it is compressed. The zero value is ready to use.
type Decoder struct{ partial *partialMessage }

// partialMessage is a message whose last fragment has not arrived.
type partialMessage struct {
	op         Opcode
	compressed bool
	fragments  int
	data       []byte   // the fragments so far, unmasked
	skipper    *skipper // set if the message is being skipped
}

// size returns how many bytes of the message have arrived.
func (m *partialMessage) size() int {
	switch {
	case m == nil:
		return 0
	case m.skipper != nil:
		return m.skipper.size
	}
	return len(m.data)
}

// Next decodes the next message from b, the input not yet consumed, and unmasks it in place. It returns
// the number of bytes consumed, which the caller discards when done with the message. If no message is
// complete, it returns the zero Message, though n may be positive because fragments are consumed as they
// arrive.
//
// limit is the maximum message size in bytes. A message whose size is between limit and most is skipped
// and reported as an *OversizeError, after which decoding can continue. A larger message is rejected as
// soon as a frame header reveals its size. After any error other than *OversizeError, the connection must
// be closed.
func (d *Decoder) Next(b []byte, limit, most int) (m Message, n int, err error) {
	return d.next(b, limit, most, false)
}

// NextWithDeflate is like Next, for a connection with permessage-deflate. It can return a compressed message that
// exceeds limit.
func (d *Decoder) NextWithDeflate(b []byte, limit, most int) (m Message, n int, err error) {
	return d.next(b, limit, most, true)
}

func (d *Decoder) next(b []byte, limit, most int, deflate bool) (m Message, n int, err error) {
	for {
		if d.partial != nil && d.partial.skipper != nil && d.partial.skipper.within {
			size, err := d.skip(b[n:], limit)
			n += size
			if err != nil || d.partial.skipper.within {
				return Message{}, n, err
			}
		}
		h, size, err := parseHeader(b[n:], deflate)
		if err != nil || size == 0 {
			return Message{}, n, err
		}
		keep, err := d.admit(h, limit, most)
		if err != nil {
			return Message{}, n, err
		}
		have := len(b) - n - size
		if have < 0 || keep && uint64(have) < h.length {
			return Message{}, n, nil
		}
		if !keep {
			n += size
			d.startSkipping(h, size)
			continue
		}
		payload := b[n+size:][:h.length]
		n += size + len(payload)
		mask(payload, h.key)
		m, err := d.take(h, payload)
		if err != nil || m.Op != Continuation {
			return m, n, err
		}
	}
}

// NextDelimited is like Next, for the length-prefixed frames of the Stream protocol.
func (d *Decoder) NextDelimited(b []byte, limit, most int) (frame []byte, n int, err error) {
	if d.partial == nil {
		length, size, err := parseLength(b, most)
		if err != nil || size == 0 || length <= limit && len(b)-size < length {
			return nil, 0, err
		}
		if length <= limit {
			return b[:size+length], size + length, nil
		}
		d.partial = &partialMessage{op: Binary, skipper: newSkipper(Binary)}
		d.partial.skipper.begin(0, size+length, 0, true)
	}
	n, err = d.skip(b, limit)
	return nil, n, err
}

// Buffered returns how many bytes of an incomplete message the decoder keeps.
func (d *Decoder) Buffered() int {
	if d.partial == nil {
		return 0
	}
	return len(d.partial.data)
}

// startSkipping starts skipping a frame, and discards any buffered fragments of its message.
func (d *Decoder) startSkipping(h header, size int) {
	if d.partial == nil {
		d.partial = &partialMessage{op: h.op}
	}
	m := d.partial
	if m.skipper == nil {
		m.skipper = newSkipper(m.op)
		m.skipper.ids.read(m.data)
		m.skipper.size = len(m.data)
		m.data = nil
	}
	m.skipper.begin(size, int(h.length), h.key, h.fin)
}

// skip skips the part of a frame that has arrived. At the end of the message it returns the
// error from skipper.end.
func (d *Decoder) skip(b []byte, limit int) (n int, err error) {
	s := d.partial.skipper
	n = s.skip(b)
	if s.within || !s.last {
		return n, nil
	}
	d.partial = nil
	return n, s.end(limit)
}

// header is the header of a frame.
type header struct {
	op         Opcode
	fin        bool
	compressed bool
	length     uint64
	key        uint32 // little endian, as mask expects
}

// parseHeader reads the header of a frame and returns its size, or 0 if b does not contain
// the whole length. The masking key may still be missing from b.
func parseHeader(b []byte, deflate bool) (h header, size int, err error) {
	if len(b) < 2 {
		return h, 0, nil
	}
	h.op = Opcode(b[0] & opBits)
	h.fin = b[0]&finBit != 0
	h.length = uint64(b[1] & lenBits)
	h.compressed = deflate && b[0]&rsvBits == compressedBit && (h.op == Text || h.op == Binary)
	switch {
	case b[0]&rsvBits != 0 && !h.compressed:
		return h, 0, protocolError("a reserved bit is set, but no extension was negotiated for it")
	case h.op > Binary && h.op < Close || h.op > Pong:
		return h, 0, protocolError("the opcode %#x is reserved", uint8(h.op))
	case b[1]&maskBit == 0:
		return h, 0, protocolError("a client must mask its frames")
	case h.op.Control() && !h.fin:
		return h, 0, protocolError("a control frame must not be fragmented")
	case h.op.Control() && h.length > maxControlBytes:
		return h, 0, protocolError("a control frame must be at most %d bytes", maxControlBytes)
	}

	size = 2
	switch h.length {
	case len16:
		size += 2
	case len64:
		size += 8
	}
	if len(b) < size {
		return h, 0, nil
	}
	switch size {
	case 2 + 2:
		h.length = uint64(binary.BigEndian.Uint16(b[2:]))
	case 2 + 8:
		h.length = binary.BigEndian.Uint64(b[2:])
	}
	if !shortest(size, h.length) {
		return h, 0, protocolError("a frame's length must be written in the shortest form")
	}
	if len(b) >= size+maskBytes {
		h.key = binary.LittleEndian.Uint32(b[size:])
	}
	return h, size + maskBytes, nil
}

// shortest reports whether a length is encoded in the fewest bytes, as RFC 6455
// requires.
func shortest(size int, length uint64) bool {
	switch size {
	case 2 + 2:
		return length >= len16
	case 2 + 8:
		return length > math.MaxUint16 && length <= math.MaxInt64
	}
	return true
}

// admit validates a frame against the protocol and the size limits. keep is false if the message must be
// skipped.
func (d *Decoder) admit(h header, limit, most int) (keep bool, err error) {
	if h.compressed || d.partial != nil && d.partial.compressed { // A compressed message cannot be skipped.
		most = min(most, maxCompressedBytes)
		limit = most
	}
	size := d.partial.size()
	switch {
	case h.op.Control():
		return true, nil
	case h.op == Continuation && d.partial == nil:
		return false, protocolError("unexpected continuation frame")
	case h.op != Continuation && d.partial != nil:
		return false, protocolError("a new message started before the previous one ended")
	case h.length > uint64(max(0, most-size)):
		return false, tooLarge("a message must be at most %d bytes", most)
	case d.partial != nil && d.partial.skipper != nil && d.partial.skipper.frames == maxSkippedFrames:
		return false, tooLarge("a message can contain at most %d fragments", maxFragments)
	case d.partial != nil && d.partial.skipper != nil || h.length > uint64(max(0, limit-size)):
		return false, nil
	case h.fin || d.partial == nil || d.partial.fragments < maxFragments-1:
		return true, nil
	case most <= limit:
		return false, tooLarge("a message can contain at most %d fragments", maxFragments)
	}
	return false, nil
}

// take adds a frame to the message. It returns the zero Message if the message is not
// complete yet.
func (d *Decoder) take(h header, payload []byte) (Message, error) {
	switch {
	case h.op.Control():
		if h.op == Close {
			return Message{Op: h.op, Data: payload}, checkClose(payload)
		}
		return Message{Op: h.op, Data: payload}, nil
	case h.fin && h.op != Continuation:
		return whole(Message{Op: h.op, Data: payload, Compressed: h.compressed})
	}

	if d.partial == nil {
		d.partial = &partialMessage{op: h.op, compressed: h.compressed}
	}
	m := d.partial
	m.fragments++
	m.data = append(slices.Grow(m.data, len(payload)), payload...)
	if !h.fin {
		return Message{}, nil
	}
	d.partial = nil
	return whole(Message{Op: m.op, Data: m.data, Compressed: m.compressed})
}

// whole validates a complete message.
func whole(m Message) (Message, error) {
	if m.Op == Text && !m.Compressed && !utf8.Valid(m.Data) {
		return Message{}, errNotUTF8
	}
	return m, nil
}

// checkClose checks the payload of a close frame, which is empty or has a permitted code
// and a reason.
func checkClose(payload []byte) error {
	if len(payload) == 0 {
		return nil
	}
	if len(payload) == 1 {
		return protocolError("a close frame must be empty or start with a 2-byte code")
	}
	code := binary.BigEndian.Uint16(payload)
	// 1004 is reserved; 1005, 1006 and 1015 are for local use and are never sent. 1012
	// to 1014 were registered after the RFC.
	sendable := code >= 1000 && code <= 1014 && (code < 1004 || code > 1006)
	if !sendable && (code < 3000 || code > 4999) {
		return protocolError("the close code %d is reserved or invalid", code)
	}
	if !utf8.Valid(payload[2:]) {
		return errNotUTF8
	}
	return nil
}

// mask applies a masking key, eight bytes at a time.
func mask(b []byte, key uint32) {
	wide := uint64(key)<<32 | uint64(key)
	for len(b) >= 8 {
		binary.LittleEndian.PutUint64(b, binary.LittleEndian.Uint64(b)^wide)
		b = b[8:]
	}
	for i := range b {
		b[i] ^= byte(key >> (8 * (i & 3)))
	}
}

// AppendFrame appends an unfragmented frame.
func AppendFrame(dst []byte, op Opcode, payload []byte) []byte {
	return append(appendHeader(dst, op, len(payload)), payload...)
}

func appendHeader(dst []byte, op Opcode, length int) []byte {
	dst = append(dst, finBit|byte(op))
	switch {
	case length < len16:
		return append(dst, byte(length))
	case length <= math.MaxUint16:
		return binary.BigEndian.AppendUint16(append(dst, len16), uint16(length))
	}
	return binary.BigEndian.AppendUint64(append(dst, len64), uint64(length))
}

// maxReasonBytes is the maximum length of the reason in a close frame.
const maxReasonBytes = maxControlBytes - 2

// AppendClose appends a close frame, truncating reason to 123 bytes. Code 0 produces an empty close frame,
// for replying to a peer that sent no code.
func AppendClose(dst []byte, code uint16, reason string) []byte {
	if code == 0 {
		return append(dst, finBit|byte(Close), 0)
	}
	reason = entity.Truncate(reason, maxReasonBytes)
	dst = append(dst, finBit|byte(Close), byte(2+len(reason)))
	return append(binary.BigEndian.AppendUint16(dst, code), reason...)
}

// OpenFrame reserves space for a frame's header. Append the payload next, then call
// CloseFrame with the length that dst had before.
//
//	mark := len(dst)
//	dst = OpenFrame(dst)
//	dst = … // the payload
//	dst = CloseFrame(dst, mark, Text)
func OpenFrame(dst []byte) []byte { return append(dst, make([]byte, commonHeader)...) }

// commonHeader is the header size for payloads of 126 to 65,535 bytes. For other sizes, CloseFrame must
// move the payload, but small payloads are cheap to move and larger ones are rare.
const commonHeader = 4

// CloseFrame writes the header of the frame that OpenFrame began at mark.
func CloseFrame(dst []byte, mark int, op Opcode) []byte {
	var room [2 + 8]byte
	payload := mark + commonHeader
	h := appendHeader(room[:0], op, len(dst)-payload)
	switch missing := len(h) - commonHeader; {
	case missing > 0:
		dst = insert(dst, payload, room[:missing])
	case missing < 0:
		dst = append(dst[:payload+missing], dst[payload:]...)
	}
	copy(dst[mark:], h)
	return dst
}

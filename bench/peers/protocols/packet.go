package protocols

import "encoding/binary"

// MQTT and WuKongIM use the same framing: one byte with the type in its high four bits, the body length as
// a varint, and the body. Integers are big-endian, and strings have a two-byte length prefix.

// appendHead appends a packet header.
func appendHead(dst []byte, first byte, bodyBytes int) []byte {
	return binary.AppendUvarint(append(dst, first), uint64(bodyBytes))
}

func packet(first byte, body []byte) []byte {
	return append(appendHead(nil, first, len(body)), body...)
}

func appendString(dst []byte, s string) []byte {
	return append(binary.BigEndian.AppendUint16(dst, uint16(len(s))), s...)
}

// nextPacket parses the first packet in b. n is its length, or 0 if it is incomplete.
func nextPacket(b []byte) (first byte, content packetReader, n int) {
	if len(b) < 2 {
		return 0, packetReader{}, 0
	}
	size, head := binary.Uvarint(b[1:])
	if head <= 0 || uint64(len(b)-1-head) < size {
		return 0, packetReader{}, 0
	}
	n = 1 + head + int(size)
	return b[0], packetReader{rest: b[1+head : n]}, n
}

// packetReader reads a packet field by field. Reading past the end yields empty fields and sets
// truncated.
type packetReader struct {
	rest      []byte
	truncated bool
}

func (r *packetReader) take(n int) (field []byte) {
	if n < 0 || n > len(r.rest) {
		r.rest = nil
		r.truncated = true
		return nil
	}
	field, r.rest = r.rest[:n], r.rest[n:]
	return field
}

func (r *packetReader) number(size int) (n uint64) {
	for _, c := range r.take(size) {
		n = n<<8 | uint64(c)
	}
	return n
}

func (r *packetReader) string() []byte { return r.take(int(r.number(2))) }

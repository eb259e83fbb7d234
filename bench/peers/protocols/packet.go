package protocols

import "encoding/binary"

// MQTT and WuKongIM frame their packets alike: a byte with the type in its upper half, the size of the body as a varint, and the body.
// Numbers are big endian, and a string begins with its size in two bytes.

// appendHead appends what comes before the body of a packet.
func appendHead(dst []byte, first byte, bodyBytes int) []byte {
	return binary.AppendUvarint(append(dst, first), uint64(bodyBytes))
}

func packet(first byte, body []byte) []byte {
	return append(appendHead(nil, first, len(body)), body...)
}

func appendString(dst []byte, s string) []byte {
	return append(binary.BigEndian.AppendUint16(dst, uint16(len(s))), s...)
}

// nextPacket splits the first packet off b. n is 0 if b does not hold a whole one.
func nextPacket(b []byte) (first byte, content body, n int) {
	if len(b) < 2 {
		return 0, body{}, 0
	}
	size, head := binary.Uvarint(b[1:])
	if head <= 0 || uint64(len(b)-1-head) < size {
		return 0, body{}, 0
	}
	n = 1 + head + int(size)
	return b[0], body{rest: b[1+head : n]}, n
}

// A body is read field by field. Beyond its end all fields are empty, and it is cut.
type body struct {
	rest []byte
	cut  bool
}

func (b *body) take(n int) (field []byte) {
	if n < 0 || n > len(b.rest) {
		b.rest, b.cut = nil, true
		return nil
	}
	field, b.rest = b.rest[:n], b.rest[n:]
	return field
}

func (b *body) number(size int) (n uint64) {
	for _, c := range b.take(size) {
		n = n<<8 | uint64(c)
	}
	return n
}

func (b *body) string() []byte { return b.take(int(b.number(2))) }

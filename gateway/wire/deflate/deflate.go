// Package deflate is a DEFLATE encoder (RFC 1951) that keeps chosen bytes out of the compression.
//
// An ordinary compressor leaks secrets through the size of its output: if an attacker's text equals a part of a secret
// in the same input, the output is shorter (the CRIME and BREACH attacks). This encoder writes private bytes as literals,
// and never refers back to them. It uses the fixed Huffman codes, so one byte cannot change the code of another.
// See Paulsen et al., "Debreach: Mitigating Compression Side Channels via Static Analysis and Transformation", ASE 2019.
//
// The size of the output still shows the number of private bytes, and how many of them are 0x90 or above. Such bytes
// take nine bits, so text in a non-Latin script grows by up to an eighth. Go's DEFLATE libraries cannot exclude ranges.
package deflate

import (
	"encoding/binary"
	"hash/crc32"
	"math/bits"
	"sync"
)

const (
	windowBytes = 32 << 10
	minMatch    = 4
	maxMatch    = 258
	hashBits    = 12
	// maxCandidates limits the earlier positions that are compared with each position.
	maxCandidates = 16

	endOfBlock = 256
)

// Block headers, as three bits: BFINAL, then BTYPE.
const (
	storedBlock     = 0b000
	fixedBlock      = 0b010
	finalFixedBlock = 0b011
)

// AppendMessage appends src as the payload of a compressed WebSocket message (RFC 7692 §7.2.1).
// private has one element for each byte of src.
func AppendMessage(dst, src []byte, private []bool) []byte {
	w := bitWriter{out: dst}
	w.write(fixedBlock, 3)
	w.writeBlock(src, private)
	w.write(storedBlock, 3) // The receiver adds the rest of this empty block.
	return w.finish()
}

// AppendGzip is like AppendMessage, but appends src in the gzip format (RFC 1952).
func AppendGzip(dst, src []byte, private []bool) []byte {
	const header = "\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\xff" // no flags, no time, unknown operating system
	w := bitWriter{out: append(dst, header...)}
	w.write(finalFixedBlock, 3)
	w.writeBlock(src, private)
	dst = binary.LittleEndian.AppendUint32(w.finish(), crc32.ChecksumIEEE(src))
	return binary.LittleEndian.AppendUint32(dst, uint32(len(src)))
}

// A matcher finds repeated public bytes with hash chains. Its tables hold a position plus one, or 0 for none.
type matcher struct {
	latest   [1 << hashBits]int32 // by hash
	previous [windowBytes]int32   // by position: the previous position with the same hash
}

var matchers = sync.Pool{New: func() any { return new(matcher) }}

// insert records a position, and returns the previous position with the same hash, or -1.
func (m *matcher) insert(src []byte, private []bool, at int) int {
	if at+minMatch > len(src) || private[at] || private[at+1] || private[at+2] || private[at+3] {
		return -1
	}
	const goldenRatio = 0x9e3779b1
	hash := binary.LittleEndian.Uint32(src[at:]) * goldenRatio >> (32 - hashBits)
	previous := m.latest[hash]
	m.previous[at%windowBytes] = previous
	m.latest[hash] = int32(at + 1)
	return int(previous) - 1
}

// find records a position, and returns the longest earlier copy of the public bytes that start there.
func (m *matcher) find(src []byte, private []bool, at int) (length, distance int) {
	limit := min(maxMatch, len(src)-at)
	from := m.insert(src, private, at)
	for tried := 0; from >= 0 && at-from < windowBytes && tried < maxCandidates; tried++ {
		n := 0
		for n < limit && !private[at+n] && !private[from+n] && src[at+n] == src[from+n] {
			n++
		}
		if n > length {
			length = n
			distance = at - from
		}
		from = int(m.previous[from%windowBytes]) - 1
	}
	return length, distance
}

// A bitWriter packs bits into bytes, starting with the least significant bit.
type bitWriter struct {
	out     []byte
	pending uint32
	count   int // bits in pending
}

// writeBlock writes the contents of a block with fixed Huffman codes.
func (w *bitWriter) writeBlock(src []byte, private []bool) {
	m := matchers.Get().(*matcher)
	defer matchers.Put(m)
	clear(m.latest[:])
	for at := 0; at < len(src); {
		length, distance := m.find(src, private, at)
		if length < minMatch {
			w.writeSymbol(int(src[at]))
			at++
			continue
		}
		w.writeLength(length)
		w.writeDistance(distance)
		for i := 1; i < length; i++ {
			m.insert(src, private, at+i)
		}
		at += length
	}
	w.writeSymbol(endOfBlock)
}

// writeSymbol writes a symbol of the literal and length alphabet (RFC 1951 §3.2.6).
func (w *bitWriter) writeSymbol(symbol int) {
	switch {
	case symbol < 144:
		w.writeCode(0b00110000+symbol, 8)
	case symbol < 256:
		w.writeCode(0b110010000+symbol-144, 9)
	case symbol < 280:
		w.writeCode(symbol-256, 7)
	default:
		w.writeCode(0b11000000+symbol-280, 8)
	}
}

// writeLength writes the length of a match. The number of extra bits grows with every fourth symbol (RFC 1951 §3.2.5).
func (w *bitWriter) writeLength(length int) {
	if length == maxMatch {
		w.writeSymbol(285)
		return
	}
	offset := length - 3
	extra := max(0, bits.Len(uint(offset))-3)
	w.writeSymbol(257 + 4*extra + offset>>extra)
	w.write(offset, extra)
}

// writeDistance writes the distance of a match. The number of extra bits grows with every second code.
func (w *bitWriter) writeDistance(distance int) {
	offset := distance - 1
	extra := max(0, bits.Len(uint(offset))-2)
	w.writeCode(2*extra+offset>>extra, 5)
	w.write(offset, extra)
}

// writeCode writes a Huffman code, which starts with its most significant bit.
func (w *bitWriter) writeCode(code, n int) { w.write(int(bits.Reverse16(uint16(code))>>(16-n)), n) }

// write writes the lowest n bits of value.
func (w *bitWriter) write(value, n int) {
	w.pending |= uint32(value&(1<<n-1)) << w.count
	for w.count += n; w.count >= 8; w.count -= 8 {
		w.out = append(w.out, byte(w.pending))
		w.pending >>= 8
	}
}

// finish pads the last byte with zeros, and returns the output.
func (w *bitWriter) finish() []byte {
	w.write(0, 7)
	return w.out
}

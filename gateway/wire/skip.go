package wire

import (
	"fmt"
	"math"
	"math/bits"
)

// MaxSkippedBytes is the largest oversized message that is skipped without closing the connection. It
// covers a long text pasted by mistake. A larger message causes a terminal disconnect, because the client
// would resend it after reconnecting.
const MaxSkippedBytes = 1 << 20

// maxSkippedFrames limits the frames in a skipped message. Otherwise a client could send 170,000 empty
// frames for the rate limit cost of one request.
const maxSkippedFrames = 4096

// OversizeError reports a message that was skipped because of its size. The connection stays open, and the
// caller must send an error for each command in IDs.
type OversizeError struct {
	IDs   []uint32 // command ids in order; never empty
	Limit int      // maximum message size in bytes
}

func (o *OversizeError) Error() string {
	return fmt.Sprintf("a request must be at most %d KiB; split it into smaller requests", o.Limit>>10)
}

// skipper discards an oversized message, keeping only the command ids needed for error replies.
type skipper struct {
	ids    idScanner
	size   int // message size so far, including frame headers
	frames int
	left   int    // bytes remaining in the current frame
	key    uint32 // masking key, rotated to align with the next byte
	within bool   // inside a frame
	last   bool   // the current frame is the message's last
}

// idScanner extracts command ids from a message that arrives in chunks.
type idScanner interface {
	read(b []byte)
	// found returns the ids once the whole message was read. It returns none if the
	// message was malformed or if no command had an id.
	found() []uint32
}

func newSkipper(op Opcode) *skipper {
	if op == Text {
		return &skipper{ids: new(jsonIDScanner)}
	}
	return &skipper{ids: new(protobufIDScanner)}
}

// begin starts a frame with length bytes after its header.
func (s *skipper) begin(header, length int, key uint32, last bool) {
	s.size = s.size + header + length
	s.frames = s.frames + 1
	s.left = length
	s.key = key
	s.last = last
	s.within = true
}

// skip skips the part of the frame that is in b, and returns its size.
func (s *skipper) skip(b []byte) (n int) {
	n = min(s.left, len(b))
	mask(b[:n], s.key)
	s.key = bits.RotateLeft32(s.key, -8*(n%maskBytes))
	s.ids.read(b[:n])
	s.left -= n
	s.within = s.left > 0
	return n
}

// end returns an *OversizeError for the skipped message, or an *Error if it had no command ids or too
// many.
func (s *skipper) end(limit int) error {
	ids := s.ids.found()
	switch {
	case len(ids) == 0:
		return malformed("the command id must be greater than 0")
	case len(ids) > MaxCommands:
		return tooManyCommands()
	}
	return &OversizeError{IDs: ids, Limit: limit}
}

// appendID adds an id unless it is 0. It stops at MaxCommands+1 ids, which is enough to
// see that there are too many.
func appendID(ids []uint32, id uint64) []uint32 {
	if id == 0 || len(ids) > MaxCommands {
		return ids
	}
	return append(ids, uint32(min(id, math.MaxUint32)))
}

// jsonIDScanner finds the ids of commands in JSON: the member "id" of each top-level object.
type jsonIDScanner struct {
	ids     []uint32
	id      uint64
	depth   int
	text    bool    // inside a string
	escaped bool    // the previous character was a backslash
	key     [3]byte // prefix of the latest top-level key, long enough to recognize "id"
	length  int     // number of bytes used in key
	value   bool    // scanning a top-level value rather than a key
}

func (j *jsonIDScanner) read(b []byte) {
	for len(b) > 0 {
		if j.text && !j.escaped && !j.atKey() {
			// Fast path: oversized messages usually consist of one long string. This cuts the CPU time for
			// 1 MiB from 2.1 ms to 1.1 ms (BenchmarkSkip).
			n := 0
			for n < len(b) && b[n] != '"' && b[n] != '\\' {
				n++
			}
			b = b[n:]
			if len(b) == 0 {
				return
			}
		}
		c := b[0]
		b = b[1:]
		if j.text {
			j.character(c)
			continue
		}
		switch c {
		case '"':
			j.text = true
			if j.atKey() {
				j.length = 0
			}
		case '{', '[':
			j.depth++
		case '}', ']':
			j.depth--
			if j.depth == 0 {
				j.ids = appendID(j.ids, j.id)
				j.id = 0
				j.value = false
			}
		case ':':
			j.value = j.value || j.depth == 1
		case ',':
			j.value = j.value && j.depth != 1
		case '0', '1', '2', '3', '4', '5', '6', '7', '8', '9':
			if j.depth == 1 && j.value && string(j.key[:min(j.length, len(j.key))]) == "id" {
				j.id = min(j.id*10+uint64(c-'0'), math.MaxUint32)
			}
		}
	}
}

// atKey reports whether a string at this position is a key of the top-level object.
func (j *jsonIDScanner) atKey() bool { return j.depth == 1 && !j.value }

// character reads one character of a string.
func (j *jsonIDScanner) character(c byte) {
	switch {
	case j.escaped:
		j.escaped = false
	case c == '\\':
		j.escaped = true
	case c == '"':
		j.text = false
		return
	}
	if j.atKey() && j.length < len(j.key) {
		j.key[j.length] = c
		j.length++
	}
}

func (j *jsonIDScanner) found() []uint32 {
	if j.depth != 0 || j.text {
		return nil
	}
	return j.ids
}

// protobufIDScanner finds the ids of length-prefixed commands in protobuf.
type protobufIDScanner struct {
	ids    []uint32
	id     uint64
	left   uint64 // bytes remaining in the current command
	skip   uint64 // bytes remaining in an ignored field value
	varint uint64 // the partially decoded varint
	shift  int
	at     varintRole
	field  uint64 // the tag of the value that is being read
	broken bool
}

// varintRole is the meaning of the next varint.
type varintRole uint8

const (
	atCommand varintRole = iota // the length of a command
	atTag
	atNumber // the value of a varint field
	atLength // the length of a value
)

func (p *protobufIDScanner) read(b []byte) {
	for len(b) > 0 && !p.broken {
		if p.skip > 0 {
			n := min(p.skip, uint64(len(b)))
			b = b[n:]
			p.skip -= n
			p.spend(n)
			continue
		}
		c := b[0]
		b = b[1:]
		p.varint |= uint64(c&^varintMore) << p.shift
		p.shift += varintBits
		inside := p.at != atCommand
		if c < varintMore {
			v := p.varint
			p.varint = 0
			p.shift = 0
			p.take(v)
		} else if p.shift >= 64 {
			p.broken = true
		}
		if inside {
			p.spend(1)
		}
	}
}

// take handles a complete varint.
func (p *protobufIDScanner) take(v uint64) {
	switch p.at {
	case atCommand:
		p.left = v
		if v > 0 {
			p.at = atTag
		}
	case atTag:
		p.field = v
		switch v & 7 {
		case 0:
			p.at = atNumber
		case 1:
			p.skip = 8
		case 2:
			p.at = atLength
		case 5:
			p.skip = 4
		default:
			p.broken = true
		}
	case atNumber:
		if p.field>>3 == commandID {
			p.id = v
		}
		p.at = atTag
	case atLength:
		p.skip = v
		p.at = atTag
	}
}

// spend consumes n bytes of the current command, and checks that the command ends on a field boundary.
func (p *protobufIDScanner) spend(n uint64) {
	p.left -= n // This cannot underflow, because skip is checked below.
	switch {
	case p.skip > p.left:
		p.broken = true
	case p.left > 0:
	case p.at != atTag || p.shift > 0:
		p.broken = true
	default:
		p.ids = appendID(p.ids, p.id)
		p.id = 0
		p.at = atCommand
	}
}

func (p *protobufIDScanner) found() []uint32 {
	if p.broken || p.at != atCommand || p.shift > 0 {
		return nil
	}
	return p.ids
}

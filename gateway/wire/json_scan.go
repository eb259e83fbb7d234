package wire

import (
	"bytes"
	"fmt"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// MaxDepth limits the nesting of objects, arrays and messages in client input, which bounds stack use.
// Kith's own messages nest five levels deep.
const MaxDepth = 32

// A scanner tokenizes strict JSON (RFC 8259). Errors are sticky: after the first, all methods return zero
// values, so callers need to check only once.
type scanner struct {
	b     []byte
	i     int
	depth int // number of open objects and arrays
	max   int // maximum depth
	err   error

	// loneSurrogates makes the scanner replace unpaired surrogates with U+FFFD instead of failing. It is
	// set for commands, so that a client that truncates text in the middle of an emoji fails one request
	// at most, rather than losing its session.
	loneSurrogates bool
}

// fail reports an error at the current byte.
func (s *scanner) fail(format string, args ...any) {
	if s.err == nil {
		s.err = errMalformedJSON.With(s.i, fmt.Sprintf(format, args...))
	}
}

// peek skips white space and returns the next byte, or 0 at the end of the input.
func (s *scanner) peek() byte {
	if s.err != nil {
		return 0
	}
	for s.i < len(s.b) {
		switch c := s.b[s.i]; c {
		case ' ', '\t', '\n', '\r':
			s.i++
		default:
			return c
		}
	}
	return 0
}

// enter opens an object or an array and reports whether it has any elements:
//
//	for more := s.enter('{'); more; more = s.more('}') {
//		key := s.key()
//		… // the value
//	}
func (s *scanner) enter(open byte) bool {
	if s.peek() != open {
		s.fail("expected %q", open)
		return false
	}
	if s.depth == s.max {
		s.fail("the value is nested too deeply")
		return false
	}
	s.depth++
	s.i++
	if s.peek() == open+2 { // In ASCII, ']' is '['+2 and '}' is '{'+2.
		s.i++
		s.depth--
		return false
	}
	return s.err == nil
}

// more reports whether another element follows. If not, it closes the object or array.
func (s *scanner) more(end byte) bool {
	switch s.peek() {
	case ',':
		s.i++
		return true
	case end:
		s.i++
		s.depth--
	default:
		s.fail("expected a comma or %q", end)
	}
	return false
}

// key reads the key of an object's member and the colon after it.
func (s *scanner) key() []byte {
	k := s.str()
	if s.peek() != ':' {
		s.fail("expected a colon")
		return nil
	}
	s.i++
	return k
}

// end reports whether only white space is left.
func (s *scanner) end() bool {
	if s.peek() != 0 || s.i < len(s.b) {
		s.fail("unexpected data after the value")
	}
	return s.err == nil
}

// literal consumes word if it is the next token, and reports whether it did.
func (s *scanner) literal(word string) bool {
	s.peek()
	if s.err != nil || !bytes.HasPrefix(s.b[s.i:], []byte(word)) {
		return false
	}
	s.i += len(word)
	return true
}

func (s *scanner) null() bool { return s.literal("null") }

func (s *scanner) boolean() bool {
	if s.literal("true") {
		return true
	}
	if !s.literal("false") {
		s.fail("expected true or false")
	}
	return false
}

// str reads a string. The result aliases the input unless the string has escapes.
func (s *scanner) str() []byte {
	if s.peek() != '"' {
		s.fail("expected a string")
		return nil
	}
	start := s.i + 1
	escaped := false
	ascii := true
	for i := start; i < len(s.b); i++ {
		switch c := s.b[i]; {
		case c == '"':
			raw := s.b[start:i]
			if !ascii && !utf8.Valid(raw) {
				s.fail("a string is not valid UTF-8")
				return nil
			}
			s.i = i + 1
			if escaped {
				return s.unescape(raw, start)
			}
			return raw
		case c == '\\':
			escaped = true
			i++ // Skip the escaped character, which may be a quote.
		case c < ' ':
			s.i = i
			s.fail("a control character must be escaped")
			return nil
		case c >= utf8.RuneSelf:
			ascii = false
		}
	}
	s.i = len(s.b)
	s.fail("a string is not terminated")
	return nil
}

// unescape decodes the escape sequences in raw. start is raw's offset in the input, for error messages.
func (s *scanner) unescape(raw []byte, start int) []byte {
	out := make([]byte, 0, len(raw))
	for i := 0; i < len(raw); {
		if raw[i] != '\\' {
			out = append(out, raw[i])
			i++
			continue
		}
		r, size := unescapeRune(raw[i:])
		switch {
		case size == 0:
			s.i = start + i
			s.fail("invalid escape sequence")
			return nil
		case r == loneSurrogate && !s.loneSurrogates:
			s.i = start + i
			s.fail("a string contains an unpaired surrogate; it may have been truncated in the middle of an emoji")
			return nil
		}
		out = utf8.AppendRune(out, r)
		i += size
	}
	return out
}

// loneSurrogate represents an unpaired UTF-16 surrogate. utf8.AppendRune encodes it as U+FFFD.
const loneSurrogate rune = -1

// unescapeRune resolves the escape at the beginning of b. A size of 0 means that the
// escape is malformed.
func unescapeRune(b []byte) (r rune, size int) {
	switch b[1] { // A backslash is never the last byte of b, because it would have escaped the quote.
	case '"', '\\', '/':
		return rune(b[1]), 2
	case 'b':
		return '\b', 2
	case 'f':
		return '\f', 2
	case 'n':
		return '\n', 2
	case 'r':
		return '\r', 2
	case 't':
		return '\t', 2
	}
	r, ok := hexRune(b)
	if !ok {
		return 0, 0
	}
	if !utf16.IsSurrogate(r) {
		return r, 6
	}
	low, ok := hexRune(b[6:])
	r = utf16.DecodeRune(r, low)
	if !ok || r == utf8.RuneError {
		return loneSurrogate, 6
	}
	return r, 12
}

// hexRune reads an escape of the form \uXXXX.
func hexRune(b []byte) (rune, bool) {
	if len(b) < 6 || b[0] != '\\' || b[1] != 'u' {
		return 0, false
	}
	var r rune
	for _, c := range b[2:6] {
		switch {
		case c >= '0' && c <= '9':
			c -= '0'
		case c|0x20 >= 'a' && c|0x20 <= 'f':
			c = c | 0x20 - 'a' + 10
		default:
			return 0, false
		}
		r = r<<4 | rune(c)
	}
	return r, true
}

// number reads a number and returns its text.
func (s *scanner) number() []byte {
	s.peek()
	if s.err != nil {
		return nil
	}
	n := numberSize(s.b[s.i:])
	if n == 0 {
		s.fail("expected a number")
		return nil
	}
	s.i += n
	return s.b[s.i-n : s.i]
}

// numberSize is the size of the number at the beginning of b, or 0 if there is none.
func numberSize(b []byte) int {
	i := 0
	digits := func() bool {
		from := i
		for i < len(b) && b[i] >= '0' && b[i] <= '9' {
			i++
		}
		return i > from
	}
	at := func(set string) bool { return i < len(b) && bytes.IndexByte([]byte(set), b[i]) >= 0 }

	if at("-") {
		i++
	}
	if at("0") {
		i++
	} else if !digits() {
		return 0
	}
	if at(".") {
		i++
		if !digits() {
			return 0
		}
	}
	if at("eE") {
		i++
		if at("+-") {
			i++
		}
		if !digits() {
			return 0
		}
	}
	return i
}

// unsigned reads an unsigned integer that fits in the given number of bits.
func (s *scanner) unsigned(bits int) uint64 {
	n, err := strconv.ParseUint(string(s.number()), 10, bits)
	if err != nil {
		s.fail("expected an unsigned %d-bit integer", bits)
	}
	return n
}

// raw reads a value of any type, checks its syntax and returns its text.
func (s *scanner) raw() []byte {
	s.peek()
	start := s.i
	s.skip()
	if s.err != nil {
		return nil
	}
	return s.b[start:s.i]
}

func (s *scanner) skip() {
	switch c := s.peek(); c {
	case '{':
		for more := s.enter('{'); more; more = s.more('}') {
			s.key()
			s.skip()
		}
	case '[':
		for more := s.enter('['); more; more = s.more(']') {
			s.skip()
		}
	case '"':
		s.str()
	case 't', 'f':
		s.boolean()
	case 'n':
		if !s.null() {
			s.fail("expected a value")
		}
	default:
		s.number()
	}
}

package llm

import (
	"bytes"
	"errors"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// quoted is a string of JSON as it was sent, without its quotes. Package json would replace each half of a character
// that is split over two pieces.
type quoted string

func (q *quoted) UnmarshalJSON(b []byte) error {
	switch b[0] {
	case '"':
		*q = quoted(b[1 : len(b)-1])
	case 'n': // null
	default:
		return errors.New("not a string")
	}
	return nil
}

// A mender decodes the pieces of a text. It keeps the beginning of a character until its end arrives: some bytes of
// UTF-8, or the first half of a surrogate pair. What is never completed becomes U+FFFD.
type mender struct {
	held []byte
	high rune // 0: there is none
}

const replacement = string(utf8.RuneError)

// The letters after a backslash, and what they stand for.
const (
	escapes = `"\/bfnrt`
	escaped = "\"\\/\b\f\n\r\t"
)

// add returns the characters that are complete with this piece. Package json has checked its escapes.
func (m *mender) add(piece quoted) string {
	for s := string(piece); s != ""; {
		switch {
		case s[0] != '\\':
			m.put(s[0])
			s = s[1:]
		case s[1] != 'u':
			m.put(escaped[strings.IndexByte(escapes, s[1])])
			s = s[2:]
		default:
			unit, _ := strconv.ParseUint(s[2:6], 16, 16) // These are four hexadecimal digits.
			m.putUnit(rune(unit))
			s = s[6:]
		}
	}
	whole := len(m.held)
	for i := whole - 1; i >= max(whole-utf8.UTFMax+1, 0); i-- {
		if utf8.RuneStart(m.held[i]) {
			if !utf8.FullRune(m.held[i:]) {
				whole = i
			}
			break
		}
	}
	text := strings.ToValidUTF8(string(m.held[:whole]), replacement)
	m.held = append(m.held[:0], m.held[whole:]...)
	return text
}

func (m *mender) put(b byte) {
	m.dropHalf()
	m.held = append(m.held, b)
}

// putUnit adds a unit of UTF-16.
func (m *mender) putUnit(unit rune) {
	const firstLow = 0xDC00
	if pair := utf16.DecodeRune(m.high, unit); pair != utf8.RuneError {
		m.held, m.high = utf8.AppendRune(m.held, pair), 0
		return
	}
	m.dropHalf()
	if utf16.IsSurrogate(unit) && unit < firstLow {
		m.high = unit
		return
	}
	m.held = utf8.AppendRune(m.held, unit) // A second half by itself becomes U+FFFD.
}

func (m *mender) dropHalf() {
	if m.high != 0 {
		m.held, m.high = append(m.held, replacement...), 0
	}
}

// rest returns what stands for a character that the end of the text has cut.
func (m *mender) rest() string {
	if m.high == 0 && len(m.held) == 0 {
		return ""
	}
	*m = mender{}
	return replacement
}

// hidden matches the characters of Unicode's plane 14 in JSON, as they are or escaped. It also matches an escaped backslash,
// which begins no escape.
var hidden = regexp.MustCompile(`(\\\\)|[\x{E0000}-\x{E0FFF}]|(?i:\\udb4[0-3]\\ud[c-f]..)`)

// visible removes Unicode's tags and rare variation selectors from JSON. They can spell any text, which a model reads,
// but neither people nor the rules of the review do.
func visible(body []byte) []byte {
	for _, sign := range []string{"\xf3\xa0", `\ud`, `\uD`} { // The expression is slow, and rarely needed.
		if bytes.Contains(body, []byte(sign)) {
			return hidden.ReplaceAll(body, []byte("$1"))
		}
	}
	return body
}

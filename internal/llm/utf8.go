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

// rawString is an undecoded JSON string without its quotes. Decoding is left to utf8Joiner, because
// encoding/json would corrupt a character that is split across chunks.
type rawString string

func (s *rawString) UnmarshalJSON(b []byte) error {
	switch b[0] {
	case '"':
		*s = rawString(b[1 : len(b)-1])
	case 'n': // null
	default:
		return errors.New("not a string")
	}
	return nil
}

// utf8Joiner decodes streamed text. It buffers an incomplete UTF-8 sequence or surrogate pair until
// the rest arrives. A character that is never completed becomes U+FFFD.
type utf8Joiner struct {
	held []byte
	high rune // pending high surrogate, or 0
}

const replacement = string(utf8.RuneError)

// escapes lists JSON's single-character escape codes, and escaped lists the corresponding bytes.
const (
	escapes = `"\/bfnrt`
	escaped = "\"\\/\b\f\n\r\t"
)

// add decodes piece and returns all characters that are now complete. It assumes that encoding/json has
// validated the escape sequences.
func (j *utf8Joiner) add(piece rawString) string {
	for s := string(piece); s != ""; {
		switch {
		case s[0] != '\\':
			j.put(s[0])
			s = s[1:]
		case s[1] != 'u':
			j.put(escaped[strings.IndexByte(escapes, s[1])])
			s = s[2:]
		default:
			unit, _ := strconv.ParseUint(s[2:6], 16, 16) // Already validated as four hex digits.
			j.putUnit(rune(unit))
			s = s[6:]
		}
	}
	whole := len(j.held)
	for i := whole - 1; i >= max(whole-utf8.UTFMax+1, 0); i-- {
		if utf8.RuneStart(j.held[i]) {
			if !utf8.FullRune(j.held[i:]) {
				whole = i
			}
			break
		}
	}
	text := strings.ToValidUTF8(string(j.held[:whole]), replacement)
	j.held = append(j.held[:0], j.held[whole:]...)
	return text
}

func (j *utf8Joiner) put(b byte) {
	j.dropHalf()
	j.held = append(j.held, b)
}

// putUnit appends a UTF-16 code unit.
func (j *utf8Joiner) putUnit(unit rune) {
	const firstLow = 0xDC00
	if pair := utf16.DecodeRune(j.high, unit); pair != utf8.RuneError {
		j.held = utf8.AppendRune(j.held, pair)
		j.high = 0
		return
	}
	j.dropHalf()
	if utf16.IsSurrogate(unit) && unit < firstLow {
		j.high = unit
		return
	}
	j.held = utf8.AppendRune(j.held, unit) // An unpaired low surrogate becomes U+FFFD.
}

func (j *utf8Joiner) dropHalf() {
	if j.high != 0 {
		j.held = append(j.held, replacement...)
		j.high = 0
	}
}

// flush returns U+FFFD if the text ended in the middle of a character, and "" otherwise.
func (j *utf8Joiner) flush() string {
	if j.high == 0 && len(j.held) == 0 {
		return ""
	}
	*j = utf8Joiner{}
	return replacement
}

// hidden matches Unicode plane 14 characters in JSON, whether literal or escaped. It also captures escaped
// backslashes, so that they are not mistaken for the start of an escape sequence.
var hidden = regexp.MustCompile(`(\\\\)|[\x{E0000}-\x{E0FFF}]|(?i:\\udb4[0-3]\\ud[c-f]..)`)

// StripInvisible removes Unicode tag characters and supplementary variation selectors from JSON. They can
// encode text that a model reads but that is invisible to users and moderation rules.
func StripInvisible(body []byte) []byte {
	for _, sign := range []string{"\xf3\xa0", `\ud`, `\uD`} { // Skip the slow regexp unless it could match.
		if bytes.Contains(body, []byte(sign)) {
			return hidden.ReplaceAll(body, []byte("$1"))
		}
	}
	return body
}

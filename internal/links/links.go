package publicpages

import (
	"regexp"
	"strings"
	"unicode"
)

// web/src/messages/links.ts applies the same rules. Both are tested with testdata/links.json.

// linkStart matches a link up to its port. The groups are the link and its host, without "www.".
// A host name has at most 253 characters (RFC 1035).
var linkStart = regexp.MustCompile(`(?i)(?:^|[^a-z0-9@/])((?:https?://(?:[\w.:%+~-]+@)?(?:www\.)?|www\.)` +
	`([\pL\pN](?:\.?[\pL\pM\pN_-]){0,252}|\[[0-9a-f:.]+\])(?::\d+)?)`)

// findLink returns the byte range of the first link in text.
func findLink(text string) (from, to int, found bool) {
	m := linkStart.FindStringSubmatchIndex(text)
	if m == nil {
		return 0, 0, false
	}
	from, to = m[2], m[3]
	if end := m[4] + hostLength(text[m[4]:m[5]]); end < m[5] {
		return from, end, true
	}
	return from, to + pathLength(text[to:]), true
}

// hostLength returns the length of host up to the first change of writing system within a label, which
// marks the start of text that follows the link without a space. That text can contain dots, so every
// label after the first is treated as a possible top-level domain.
func hostLength(host string) int {
	start, script := strings.IndexByte(host, '.')+1, ""
	for i, r := range host[start:] {
		switch {
		case r == '.':
			script = ""
		case script == "":
			script = scriptOf(r)
		case unicode.IsLetter(r) && scriptOf(r) != script:
			return start + i
		}
	}
	return len(host)
}

func scriptOf(r rune) string {
	switch {
	case r <= unicode.MaxASCII || unicode.Is(unicode.Latin, r):
		return "latin"
	case r == 'ー' || unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana):
		return "han"
	}
	return "other"
}

// pathLength returns the length of the path, query and fragment at the start of text. They end at a
// delimiter or an unmatched closing bracket, and exclude trailing punctuation.
func pathLength(text string) (length int) {
	depth := 0
	for i, r := range text {
		switch r {
		case '(', '[', '{':
			depth++
		case ')', ']', '}':
			depth--
		}
		if depth < 0 || isDelimiter(r) || i == 0 && !strings.ContainsRune("/?#", r) {
			break
		}
		if trailing := strings.ContainsRune(".,;:!?'*([{", r) || r > unicode.MaxASCII && unicode.IsPunct(r); !trailing {
			length = i + len(string(r))
		}
	}
	return length
}

// isDelimiter reports whether a character ends a link. Apostrophes and the Persian zero-width
// non-joiner do not, because they occur inside words.
func isDelimiter(r rune) bool {
	return unicode.In(r, unicode.White_Space, unicode.Cc, unicode.Bidi_Control) || strings.ContainsRune("<>\"`—…～〜＂\u200b", r) ||
		r > unicode.MaxASCII && r != '’' && unicode.In(r, unicode.Terminal_Punctuation, unicode.Ps, unicode.Pe, unicode.Pi, unicode.Pf) ||
		r >= '←' && unicode.Is(unicode.So, r)
}

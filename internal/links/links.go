// Package links finds URLs and email addresses in plain text.
//
// sdk/typescript/src/rich-text/links.ts ends a link at the same place. Both are tested with testdata/links.json.
package links

import (
	"cmp"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/net/idna"
	"golang.org/x/net/publicsuffix"
)

// A Link is the byte range of a URL or an email address in a text.
type Link struct {
	From, To int
	IsEmail  bool
}

// maxHostChars limits a host name (RFC 1035). urlStart has the same limit.
const maxHostChars = 253

// urlStart matches a URL up to its port. The groups are the URL and its host, without "www.".
var urlStart = regexp.MustCompile(`(?i)(?:^|[^a-z0-9@/])((?:(?:https?|ftp)://(?:[\w.:%+~-]+@)?(?:www\.)?|www\.)` +
	`([\pL\pN](?:\.?[\pL\pM\pN_-]){0,252}|\[[0-9a-f:.]+\])(?::\d+)?)`)

// label matches a part of a host name in one writing system, so that it excludes adjacent Chinese text.
const label = `(?:[\p{Latin}\d]+(?:-+[\p{Latin}\d]+)*|[\p{Cyrillic}\d]+(?:-+[\p{Cyrillic}\d]+)*|[^\PL\p{Latin}\p{Cyrillic}]+)`

// bareStart matches a possible address without a scheme. The groups are an email's local part, the host and the port.
var bareStart = regexp.MustCompile(`([\w.+-]+@)?((?:` + label + `\.)+` + label + `)(:\d+)?`)

// FindURL returns the first URL in text that starts with "http://", "https://", "ftp://" or "www.".
func FindURL(text string) (link Link, found bool) {
	m := urlStart.FindStringSubmatchIndex(text)
	if m == nil {
		return Link{}, false
	}
	if end := m[4] + hostLength(text[m[4]:m[5]]); end < m[5] {
		return Link{From: m[2], To: end}, true
	}
	return Link{From: m[2], To: m[3] + pathLength(text[m[3]:])}, true
}

// FindAll returns the links in text, in order. Besides those of FindURL, it finds email addresses, and URLs
// that start with an IPv4 address or with a host that has a real top-level domain.
// Bots expect these, as in Telegram. Public pages use FindURL, so that they link only what requires SEND_LINKS.
func FindAll(text string) (all []Link) {
	candidates := append(findEach(text, FindURL), findEach(text, findBare)...)
	slices.SortStableFunc(candidates, func(a, b Link) int { return cmp.Compare(a.From, b.From) })
	for _, link := range candidates {
		if len(all) == 0 || all[len(all)-1].To <= link.From {
			all = append(all, link)
		}
	}
	return all
}

func findEach(text string, findFirst func(string) (Link, bool)) (all []Link) {
	for done := 0; ; done = all[len(all)-1].To {
		link, found := findFirst(text[done:])
		if !found {
			return all
		}
		all = append(all, Link{done + link.From, done + link.To, link.IsEmail})
	}
}

// findBare returns the first email address, or URL without a scheme.
func findBare(text string) (link Link, found bool) {
	for done := 0; ; {
		m := bareStart.FindStringSubmatchIndex(text[done:])
		if m == nil {
			return Link{}, false
		}
		from := done + m[0]
		hostEnd := done + m[5]
		to := done + m[1]
		host := text[done+m[4] : hostEnd]
		isEmail := m[2] >= 0
		switch {
		case from > 0 && strings.IndexByte(`_/\#@`, text[from-1]) >= 0: // part of a name, path, hashtag or mention
		case isEmail && endsWithWord(host):
			return Link{from, hostEnd, true}, true
		case !isEmail && isRealHost(host):
			return Link{From: from, To: to + pathLength(text[to:])}, true
		}
		done = to
	}
}

// endsWithWord reports whether the last label of host could be a top-level domain, unlike that of "react@18.2".
func endsWithWord(host string) bool {
	last := host[strings.LastIndexByte(host, '.')+1:]
	first, size := utf8.DecodeRuneInString(last)
	return unicode.IsLetter(first) && size < len(last)
}

// isRealHost reports whether host is an IP address or has a real top-level domain, unlike "notes.txt".
func isRealHost(host string) bool {
	if _, err := netip.ParseAddr(host); err == nil {
		return true
	}
	if utf8.RuneCountInString(host) > maxHostChars {
		return false
	}
	domain, err := idna.ToASCII(strings.ToLower(host))
	suffix, icann := publicsuffix.PublicSuffix(domain)
	return err == nil && (icann || strings.Contains(suffix, "."))
}

// hostLength returns the length of host up to the first change of writing system within a label, which
// marks the start of text that follows the link without a space. That text can contain dots, so every
// label after the first is treated as a possible top-level domain.
func hostLength(host string) int {
	start := strings.IndexByte(host, '.') + 1
	script := ""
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

// isDelimiter reports whether a character ends a link. Apostrophes, hyphens, en dashes and zero-width
// joiners do not, because they occur inside words.
func isDelimiter(r rune) bool {
	if r >= '\u2000' && r <= '\u206f' { // General Punctuation
		return !strings.ContainsRune("\u200c\u200d‐‑‒–’", r)
	}
	return unicode.In(r, unicode.White_Space, unicode.Cc, unicode.Bidi_Control) || strings.ContainsRune("<>\"`～〜＂", r) ||
		r > unicode.MaxASCII && unicode.In(r, unicode.Terminal_Punctuation, unicode.Ps, unicode.Pe, unicode.Pi, unicode.Pf) ||
		r >= '←' && unicode.Is(unicode.So, r)
}

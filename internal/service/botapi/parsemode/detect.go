package parsemode

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/net/idna"
	"golang.org/x/net/publicsuffix"
)

const hostPattern = `(?:[\pL\pN-]+\.)+\pL{2,}`

// candidate has one group for each of detectedTypes. isDetected checks the context of a match.
var (
	candidate = regexp.MustCompile(`((?i:https?|ftp)://[^<>"«»]+)` +
		`|([\w.+-]+@` + hostPattern + `)` +
		`|(` + hostPattern + `(?::\d+)?(?:[/?#][^<>"«»]*)?)` +
		`|(/\w{1,64}(?:@\w{3,32})?)` +
		`|(@\w{2,32})` +
		`|(#[\pL\pM\pN_]+)`)
	detectedTypes = []string{"url", "email", "url", "bot_command", "mention", "hashtag"}
)

// Detect returns the "bot_command", "url", "email", "mention" and "hashtag" entities of a text in order,
// each with its text as the Value. It skips the code, links and mentions among marked.
func Detect(text string, marked []Entity) (found []Entity) {
	if !strings.ContainsAny(text, "/@#.") {
		return nil
	}
	for offset := 0; text != "" && len(found) < MaxEntities; {
		end := strings.IndexFunc(text, unicode.IsSpace)
		if end < 0 {
			end = len(text)
		}
		for _, e := range detectInWord(text[:end], offset) {
			if !slices.ContainsFunc(marked, func(m Entity) bool { return excludes(m, e) }) {
				found = append(found, e)
			}
		}
		_, space := utf8.DecodeRuneInString(text[end:])
		offset, text = offset+units(text[:end+space]), text[end+space:]
	}
	return found
}

func excludes(marked, detected Entity) bool {
	switch marked.Type {
	case "code", "pre", "text_link", "text_mention":
		return marked.Offset < detected.End() && detected.Offset < marked.End()
	}
	return false
}

func detectInWord(word string, offset int) (found []Entity) {
	if !strings.ContainsAny(strings.TrimRight(word, "."), "/@#.") { // Most words never reach the regexp.
		return nil
	}
	for _, match := range candidate.FindAllStringSubmatchIndex(word, MaxEntities) {
		kind := detectedTypes[slices.IndexFunc(match[2:], func(i int) bool { return i >= 0 })/2]
		start, value := match[0], word[match[0]:match[1]]
		if kind == "url" {
			value = trimURL(value)
		}
		before, _ := utf8.DecodeLastRuneInString(word[:start])
		after, _ := utf8.DecodeRuneInString(word[start+len(value):])
		if isDetected(kind, value, before, after) {
			found = append(found, Entity{kind, offset + units(word[:start]), units(value), value})
		}
	}
	return found
}

// trimURL removes the punctuation that belongs to the sentence around a URL.
func trimURL(url string) string {
	if strings.Contains(url, "(") {
		return strings.TrimRight(url, ".,:;!?'")
	}
	return strings.TrimRight(url, ".,:;!?')")
}

func isDetected(kind, value string, before, after rune) bool {
	switch {
	case kind == "url":
		return strings.Contains(value, "://") || hasPublicSuffix(value)
	case kind == "email":
		return true
	case isWordRune(before) || isWordRune(after):
		return false
	case kind == "bot_command":
		return !strings.ContainsRune("/<>", before) && !strings.ContainsRune("/<>", after)
	case kind == "hashtag":
		return strings.ContainsFunc(value, unicode.IsLetter)
	}
	return true
}

// hasPublicSuffix reports whether a URL without a scheme has a real top-level domain, unlike "notes.txt".
func hasPublicSuffix(url string) bool {
	if end := strings.IndexAny(url, ":/?#"); end >= 0 {
		url = url[:end]
	}
	domain, err := idna.ToASCII(strings.ToLower(url))
	suffix, icann := publicsuffix.PublicSuffix(domain)
	return err == nil && (icann || strings.Contains(suffix, "."))
}

func isWordRune(r rune) bool { return r == '_' || unicode.IsLetter(r) || unicode.IsNumber(r) }

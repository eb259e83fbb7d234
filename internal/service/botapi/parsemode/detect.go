package parsemode

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"kith.example/internal/links"
)

// candidate matches a bot command, a mention or a hashtag. isDetected checks the context of a match.
// A hashtag can contain the Persian zero-width non-joiner and the Catalan middle dot.
var (
	candidate    = regexp.MustCompile(`/\w{1,64}(?:@\w{3,32})?|@\w{2,32}|#[\pL\pM\pN_\x{200c}·]+`)
	typeByPrefix = map[byte]string{'/': "bot_command", '@': "mention", '#': "hashtag"}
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
		offset = offset + units(text[:end+space])
		text = text[end+space:]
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
	add := func(kind string, from, to int) {
		found = append(found, Entity{kind, offset + units(word[:from]), units(word[from:to]), word[from:to]})
	}
	all := links.FindAll(word)
	for _, link := range all[:min(len(all), MaxEntities)] {
		kind := "url"
		if link.IsEmail {
			kind = "email"
		}
		add(kind, link.From, link.To)
	}
	for _, match := range candidate.FindAllStringIndex(word, MaxEntities) {
		from, to := match[0], match[1]
		kind := typeByPrefix[word[from]]
		before, _ := utf8.DecodeLastRuneInString(word[:from])
		after, _ := utf8.DecodeRuneInString(word[to:])
		inLink := slices.ContainsFunc(all, func(l links.Link) bool { return l.From < to && from < l.To })
		if !inLink && isDetected(kind, word[from:to], before, after) {
			add(kind, from, to)
		}
	}
	slices.SortFunc(found, Compare)
	return found
}

func isDetected(kind, value string, before, after rune) bool {
	switch {
	case isWordRune(before) || isWordRune(after):
		return false
	case kind == "bot_command":
		return !strings.ContainsRune("/<>", before) && !strings.ContainsRune("/<>", after)
	case kind == "hashtag":
		return strings.ContainsFunc(value, unicode.IsLetter)
	}
	return true
}

func isWordRune(r rune) bool { return r == '_' || unicode.IsLetter(r) || unicode.IsNumber(r) }

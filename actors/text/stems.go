package text

import (
	"strings"
	"unicode/utf8"

	"github.com/blevesearch/snowballstem"
	"github.com/blevesearch/snowballstem/arabic"
	"github.com/blevesearch/snowballstem/english"
	"github.com/blevesearch/snowballstem/russian"
)

// StemCache caches the stems of terms.
type StemCache struct {
	known map[string]string
	limit int // maximum number of stems to compute; zero means unlimited
}

// Len returns the number of stems that were computed.
func (s *StemCache) Len() int { return len(s.known) }

const (
	// StemBytes is the cost of computing one stem, expressed as the number of bytes that can be scanned in
	// the same time.
	StemBytes = 128
	// maxTextStems limits the stems computed per text. Only a maliciously crafted text has more distinct
	// words that share a query word's root.
	maxTextStems = 32
)

// has reports whether the stem of term equals stem. A nil cache always returns true.
func (s *StemCache) has(term []byte, stem string) bool {
	if s == nil {
		return true
	}
	own, ok := s.known[string(term)]
	if !ok && (s.limit == 0 || len(s.known) < s.limit) {
		own = stemOf(term)
		if s.known == nil {
			s.known = map[string]string{}
		}
		s.known[string(term)] = own
	}
	return own == stem
}

// stemOf returns the stem of an English, Russian or Arabic word, and "" for other scripts.
func stemOf(term []byte) string {
	switch string(term) { // The stemmer gets these irregular verb forms wrong.
	case "goes", "gone":
		return "go"
	case "does":
		return "do"
	}
	env := snowballstem.NewEnv(string(term))
	switch first, _ := utf8.DecodeRune(term); {
	case 'a' <= first && first <= 'z':
		english.Stem(env)
	case 'а' <= first && first <= 'я':
		russian.Stem(env)
	case isArabic(first):
		arabic.Stem(env)
		if !strings.HasPrefix(string(term), env.Current()) {
			return "" // Lookups use the first letter, so the stem must be a prefix of the term.
		}
	default:
		return ""
	}
	return env.Current()
}

// isShortVerb reports whether term is a two-letter verb that should be stemmed despite its length.
func isShortVerb(term []byte) bool { return string(term) == "go" || string(term) == "do" }

// rootOf returns the prefix shared by all words with the given stem. It can be shorter than the stem,
// because the English stemmer changes final letters: "happy", "possibility" and "dying" become "happi",
// "possibl" and "die".
func rootOf(stem string) []byte {
	switch {
	case len(stem) < 3:
	case strings.HasSuffix(stem, "ie"):
		stem = stem[:len(stem)-2]
	case strings.ContainsAny(stem[len(stem)-1:], "iey"), strings.HasSuffix(stem, "bl"):
		stem = stem[:len(stem)-1]
	}
	return []byte(stem)
}

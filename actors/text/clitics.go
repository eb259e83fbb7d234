package text

import (
	"bytes"
	"strings"
	"unicode/utf8"
)

// Arabic and Hebrew attach articles, conjunctions and prepositions (clitics) to the next word. Without a
// dictionary, a clitic is indistinguishable from the word's first letters, so each word is indexed both
// with and without its possible clitics. The Snowball stemmer cannot replace these lists, because it leaves words
// such as والكتاب and لكتاب unchanged.
const (
	arabicArticles  = "ال وال فال بال كال لل وبال وكال ولل فبال فلل"
	arabicParticles = "و ف ب ل وب ول فب فل"
	hebrewParticles = "ה ו ב ל מ כ ש וה וב ול ומ וכ וש מה שה שב של שמ כש ומה כשה"

	// minBaseChars is the minimum length of a word without its clitic. Most roots have three letters.
	minBaseChars = 3
)

// addWithoutClitics adds an alternative term for each possible clitic at the start of t, with that clitic
// removed.
func (ts *Terms) addWithoutClitics(t term) {
	word := ts.bytes[t.begin:t.end]
	add := func(clitics string, minChars int) {
		for clitic := range strings.SplitSeq(clitics, " ") {
			if base, ok := cutClitic(word, clitic, minChars); ok {
				ts.addAlternative(t, t.end-len(base), t.end)
				if short := withoutArticle(base); len(short) < len(base) { // Queries are stripped of articles in the same way.
					ts.addAlternative(t, t.end-len(short), t.end)
				}
			}
		}
	}
	switch first, _ := utf8.DecodeRune(word); {
	case isArabic(first):
		add(arabicArticles, minBaseChars-1) // Articles are less ambiguous than particles, so allow a shorter base.
		add(arabicParticles, minBaseChars)
	case '\u05d0' <= first && first <= '\u05ea':
		add(hebrewParticles, minBaseChars)
	}
}

// withoutArticle removes a leading Arabic article, and the particles before it.
func withoutArticle(word []byte) []byte {
	for article := range strings.SplitSeq(arabicArticles, " ") {
		if base, ok := cutClitic(word, article, minBaseChars); ok {
			return base
		}
	}
	return word
}

func cutClitic(word []byte, clitic string, minChars int) (base []byte, ok bool) {
	base, ok = bytes.CutPrefix(word, []byte(clitic))
	return base, ok && utf8.RuneCount(base) >= minChars
}

func isArabic(r rune) bool { return '\u0621' <= r && r <= '\u064a' }

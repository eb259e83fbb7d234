package text

import (
	"bytes"
	"slices"
	"strings"
	"unicode/utf8"
)

const (
	// maxQueryChars and maxQueryWords bound what somebody looks for: a long sentence.
	maxQueryChars = 256
	maxQueryWords = 16
	// minPrefixChars is the shortest word that also finds longer ones, and its other forms. "an" would find half of all messages.
	minPrefixChars = 3
	// minFuzzyChars is the shortest word in which a typo is forgiven. Shorter words are mostly one typo apart.
	minFuzzyChars = 4
	// rareBytes is what a character costs that has to be looked up in Unicode's tables.
	rareBytes = 64
	// maxSpans bounds the places of one phrase in a text. More than an excerpt marks.
	maxSpans = 32
)

// MatchOptions controls how loosely words match.
type MatchOptions struct {
	Prefix bool // each word finds all that begin with it
	Fuzzy  bool // and those that are one typo away
}

// Query is a parsed search query. A text matches if it contains all of the query's phrases.
type Query struct {
	all   []phrase
	text  Terms     // of the text that was looked at last
	stems StemCache // of that text only: what a hidden one has must not change what is found
}

// A phrase has words that must stand together: those in quotation marks, and those that were typed without a space, as in "wi-fi".
type phrase []Word

// A Word finds terms. The index has terms as they were written, and stems are only computed here: so the index costs less, and a
// better stemmer needs no new one. All terms that a word finds begin with its first letter, and so are in one row of each block.
type Word struct {
	Term   []byte
	prefix bool   // it also finds longer terms
	stem   string // it also finds terms with this stem; empty: none
	root   []byte // all of these begin so
	fuzzy  bool
}

// ParseQuery returns the phrases that somebody has typed.
func ParseQuery(typed string, m MatchOptions) (*Query, error) {
	if len(typed) > utf8.UTFMax*maxQueryChars || utf8.RuneCountInString(typed) > maxQueryChars || len(strings.Fields(typed)) > maxQueryWords {
		return nil, errSearchQueryTooLong.With(maxQueryWords, maxQueryChars)
	}
	p := &Query{stems: StemCache{limit: maxTextStems}}
	for i, part := range strings.Split(strings.Map(plainQuotes, typed), `"`) {
		if i%2 == 1 {
			p.add(part, nil)
			continue
		}
		for field := range strings.FieldsSeq(part) {
			p.add(field, &m)
		}
	}
	return p, nil
}

func plainQuotes(r rune) rune {
	if strings.ContainsRune("“”„«»「」", r) {
		return '"'
	}
	return r
}

// add adds a phrase. The options apply to its last word; nil requires an exact match.
func (p *Query) add(text string, m *MatchOptions) {
	p.text.Split(text)
	var words phrase
	for i, t := range p.text.all {
		w := Word{Term: bytes.Clone(p.text.At(i))}
		switch chars := utf8.RuneCount(w.Term); {
		case t.unspaced:
			w.prefix = true // In the text, the last character may be followed by another one.
		case m != nil && i == len(p.text.all)-1:
			if i == 0 { // Alternative terms match only single words.
				w.Term = withoutArticle(w.Term)
				chars = utf8.RuneCount(w.Term)
			}
			w.prefix, w.fuzzy = m.Prefix || chars >= minPrefixChars, m.Fuzzy && chars >= minFuzzyChars && !bytes.ContainsAny(w.Term, "0123456789")
			if !m.Prefix && (chars >= minPrefixChars || isShortVerb(w.Term)) {
				w.stem = stemOf(w.Term)
				w.root = rootOf(w.stem)
			}
		}
		words = append(words, w)
	}
	if len(words) > 0 {
		p.all = append(p.all, words)
	}
}

// Words returns the words of all phrases.
func (p *Query) Words() (words []Word) {
	for _, phrase := range p.all {
		words = append(words, phrase...)
	}
	return words
}

// Cost returns about how long Match takes for a text, in bytes of plain text that could be compared with one word meanwhile.
func (p *Query) Cost(text string) uint64 {
	words := 0
	for _, phrase := range p.all {
		words += len(phrase)
	}
	cost := len(text) * (1 + words/4)
	for _, r := range text {
		if r >= utf8.RuneSelf && !isCommonHan(r) && (r < 'А' || r > 'я') {
			cost += rareBytes
		}
	}
	return uint64(cost)
}

// IsFuzzy reports whether a typo is forgiven in any word.
func (p *Query) IsFuzzy() bool {
	return slices.ContainsFunc(p.all, func(words phrase) bool { return words[len(words)-1].fuzzy })
}

// Match returns the first places where a text has the phrases, in the order of the text, and whether it has all of them.
func (p *Query) Match(text string) (found []Span, all bool) {
	if len(p.all) == 0 {
		return nil, true
	}
	p.text.SplitAndJoin(text)
	clear(p.stems.known)
	for _, words := range p.all {
		before := len(found)
		for i := 0; i+len(words) <= len(p.text.all) && len(found)-before < maxSpans; i++ {
			if p.matchesAt(words, i) {
				found = append(found, Span{p.text.all[i].From, p.text.all[i+len(words)-1].To})
			}
		}
		if len(found) == before {
			return nil, false
		}
	}
	slices.SortFunc(found, func(a, b Span) int { return a.From - b.From })
	return slices.Compact(found), true
}

// matchesAt reports whether the text has a phrase from a term on.
func (p *Query) matchesAt(words phrase, first int) bool {
	if first+len(words) > p.text.plain && (len(words) > 1 || len(words[0].Term) <= p.text.all[first].first) {
		return false // An alternative term has no neighbours. The first word of a joined term matches by itself.
	}
	for i := range words {
		if !words[i].Matches(p.text.At(first+i), &p.stems) {
			return false
		}
	}
	return true
}

// Matches reports whether the word finds a term. Without stems it finds all terms with its root.
func (w *Word) Matches(term []byte, known *StemCache) bool {
	switch {
	case term[0] != w.Term[0]:
		return false
	case bytes.HasPrefix(term, w.Term) && (w.prefix || len(term) == len(w.Term)):
		return true
	case w.stem != "" && bytes.HasPrefix(term, w.root) && known.has(term, w.stem):
		return true
	}
	return w.fuzzy && oneTypoApart(term, w.Term)
}

// oneTypoApart reports whether a letter after the first one was left out, added, mistyped or swapped with the next.
func oneTypoApart(a, b []byte) bool {
	if max(len(a)-len(b), len(b)-len(a)) > utf8.UTFMax {
		return false
	}
	for first := true; ; first = false {
		ra, sizeA := utf8.DecodeRune(a)
		rb, sizeB := utf8.DecodeRune(b)
		if ra == rb && sizeA > 0 {
			a, b = a[sizeA:], b[sizeB:]
			continue
		}
		restA, restB := a[sizeA:], b[sizeB:]
		swapped := bytes.HasPrefix(restA, b[:sizeB]) && bytes.HasPrefix(restB, a[:sizeA]) && bytes.Equal(restA[sizeB:], restB[sizeA:])
		return !first && (swapped || bytes.Equal(restA, restB) || bytes.Equal(restA, b) || bytes.Equal(a, restB))
	}
}

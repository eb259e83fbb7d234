package text

import (
	"bytes"
	"slices"
	"strings"
	"unicode/utf8"
)

const (
	// maxQueryChars and maxQueryWords limit a search query to about the length of a long sentence.
	maxQueryChars = 256
	maxQueryWords = 16
	// minPrefixChars is the minimum word length for prefix and stem matching. A shorter prefix, such as
	// "an", would match half of all messages.
	minPrefixChars = 3
	// minFuzzyChars is the minimum word length for fuzzy matching. Too many shorter words differ by only
	// one letter.
	minFuzzyChars = 4
	// rareBytes is the cost that Query.Cost adds for each character that requires a Unicode table lookup.
	rareBytes = 64
	// maxSpans limits the matches reported per phrase and text. An excerpt highlights fewer than this.
	maxSpans = 32
)

// MatchOptions controls how loosely words match.
type MatchOptions struct {
	Prefix bool // treat every query word as a prefix, however short
	Fuzzy  bool // allow one typo per word
}

// Query is a parsed search query. A text matches if it contains all of the query's phrases.
type Query struct {
	all   []phrase
	text  Terms     // terms of the most recently tokenized text
	stems StemCache // cleared for each text, so that hidden messages cannot affect results
}

// A phrase is a sequence of words that must be adjacent, because they were quoted or typed without spaces,
// as in "wi-fi".
type phrase []Word

// A Word is one word of a query, which is matched against indexed terms.
//
// Stemming happens only at query time. This keeps indexing cheap, and allows changing the stemmer without
// reindexing. All matching terms share the word's first letter, so a lookup reads only one row per index
// block.
type Word struct {
	Term   []byte
	prefix bool   // also match terms that start with Term
	stem   string // if not empty, also match terms with this stem
	root   []byte // common prefix of all terms with that stem
	fuzzy  bool
}

// ParseQuery parses a user's search query. Text in quotation marks is an exact phrase. It returns the
// error search_query_too_long if the query exceeds 16 words or 256 characters.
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
			w.prefix = true // The query's last character may be the first half of an indexed bigram.
		case m != nil && i == len(p.text.all)-1:
			if i == 0 { // Alternative terms match only single words.
				w.Term = withoutArticle(w.Term)
				chars = utf8.RuneCount(w.Term)
			}
			w.prefix = m.Prefix || chars >= minPrefixChars
			w.fuzzy = m.Fuzzy && chars >= minFuzzyChars && !bytes.ContainsAny(w.Term, "0123456789")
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

// Cost estimates the CPU cost of calling Match on text. One unit is the cost of matching one byte of ASCII
// text against a one-word query.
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

// IsFuzzy reports whether any word of the query uses fuzzy matching.
func (p *Query) IsFuzzy() bool {
	return slices.ContainsFunc(p.all, func(words phrase) bool { return words[len(words)-1].fuzzy })
}

// Match reports whether text contains all of the query's phrases. If so, it also returns the spans of the
// first 32 matches of each phrase, sorted by position.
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

// matchesAt reports whether the phrase occurs in the current text, starting at term index first.
func (p *Query) matchesAt(words phrase, first int) bool {
	if first+len(words) > p.text.plain && (len(words) > 1 || len(words[0].Term) <= p.text.all[first].first) {
		return false // Alternative terms cannot be in a phrase, and must not duplicate a match of their first word.
	}
	for i := range words {
		if !words[i].Matches(p.text.At(first+i), &p.stems) {
			return false
		}
	}
	return true
}

// Matches reports whether w matches term. If known is nil, it skips stemming and accepts any term that
// starts with w's root.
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

// oneTypoApart reports whether a and b differ by one insertion, deletion, substitution or transposition.
// Their first letters must be equal.
func oneTypoApart(a, b []byte) bool {
	if max(len(a)-len(b), len(b)-len(a)) > utf8.UTFMax {
		return false
	}
	for first := true; ; first = false {
		ra, sizeA := utf8.DecodeRune(a)
		rb, sizeB := utf8.DecodeRune(b)
		if ra == rb && sizeA > 0 {
			a = a[sizeA:]
			b = b[sizeB:]
			continue
		}
		restA := a[sizeA:]
		restB := b[sizeB:]
		swapped := bytes.HasPrefix(restA, b[:sizeB]) && bytes.HasPrefix(restB, a[:sizeA]) && bytes.Equal(restA[sizeB:], restB[sizeA:])
		return !first && (swapped || bytes.Equal(restA, restB) || bytes.Equal(restA, b) || bytes.Equal(a, restB))
	}
}

package text

import (
	"bytes"
	"slices"
	"strings"
	"unicode/utf8"

	"kith/actors/entity"
)

const (
	// maxSoughtChars and maxSoughtWords bound what somebody looks for: a long sentence.
	maxSoughtChars = 256
	maxSoughtWords = 16
	// leastBegun is the shortest word that also finds longer ones, and its other forms. "an" would find half of all messages.
	leastBegun = 3
	// leastForgiven is the shortest word in which a typo is forgiven. Shorter words are mostly one typo apart.
	leastForgiven = 4
	// rareBytes is what a character costs that has to be looked up in Unicode's tables.
	rareBytes = 64
	// maxSpans bounds the places of one phrase in a text. More than an excerpt marks.
	maxSpans = 32
)

// A Manner says how loosely words are compared.
type Manner struct {
	Names   bool // each word finds all that begin with it
	Forgive bool // and those that are one typo away
}

// A Phrases is what somebody looks for. A text must have all of them.
type Phrases struct {
	all   []phrase
	text  Terms // of the text that was looked at last
	stems Stems // of that text only: what a hidden one has must not change what is found
}

// A phrase has words that must stand together: those in quotation marks, and those that were typed without a space, as in "wi-fi".
type phrase []Word

// A Word finds terms. The index has terms as they were written, and stems are only computed here: so the index costs less, and a
// better stemmer needs no new one. All terms that a word finds begin with its first letter, and so are in one row of each block.
type Word struct {
	Term    []byte
	begins  bool   // it also finds longer terms
	stem    string // it also finds terms with this stem; empty: none
	root    []byte // all of these begin so
	forgive bool
}

// Parse returns the phrases that somebody has typed.
func Parse(typed string, m Manner) (*Phrases, error) {
	if len(typed) > utf8.UTFMax*maxSoughtChars || utf8.RuneCountInString(typed) > maxSoughtChars || len(strings.Fields(typed)) > maxSoughtWords {
		return nil, entity.Errorf(entity.TooLarge, "search for at most %d words and %d characters", maxSoughtWords, maxSoughtChars)
	}
	p := &Phrases{stems: Stems{most: maxTextStems}}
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

// add adds a phrase. Its last word is compared in a manner, unless that is nil.
func (p *Phrases) add(text string, m *Manner) {
	p.text.Split(text)
	var words phrase
	for i, t := range p.text.all {
		w := Word{Term: bytes.Clone(p.text.At(i))}
		switch letters := utf8.RuneCount(w.Term); {
		case t.unspaced:
			w.begins = true // In the text, the last character may be followed by another one.
		case m != nil && i == len(p.text.all)-1:
			w.begins, w.forgive = m.Names || letters >= leastBegun, m.Forgive && letters >= leastForgiven && !bytes.ContainsAny(w.Term, "0123456789")
			if !m.Names && (letters >= leastBegun || isShortVerb(w.Term)) {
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
func (p *Phrases) Words() (words []Word) {
	for _, phrase := range p.all {
		words = append(words, phrase...)
	}
	return words
}

// Cost returns about how long In takes for a text, in bytes of plain text that could be compared with one word meanwhile.
func (p *Phrases) Cost(text string) uint64 {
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

// Forgives reports whether a typo is forgiven in any word.
func (p *Phrases) Forgives() bool {
	return slices.ContainsFunc(p.all, func(words phrase) bool { return words[len(words)-1].forgive })
}

// In returns the first places where a text has the phrases, in the order of the text, and whether it has all of them.
func (p *Phrases) In(text string) (found []Span, all bool) {
	if len(p.all) == 0 {
		return nil, true
	}
	p.text.SplitAndJoin(text)
	clear(p.stems.known)
	for _, words := range p.all {
		before := len(found)
		for i := 0; i+len(words) <= len(p.text.all) && len(found)-before < maxSpans; i++ {
			if p.at(words, i) {
				found = append(found, Span{p.text.all[i].From, p.text.all[i+len(words)-1].To})
			}
		}
		if len(found) == before {
			return nil, false
		}
	}
	slices.SortFunc(found, func(a, b Span) int { return a.From - b.From })
	return found, true
}

// at reports whether the text has a phrase from a term on.
func (p *Phrases) at(words phrase, first int) bool {
	if first+len(words) > p.text.plain && (len(words) > 1 || len(words[0].Term) <= p.text.all[first].first) {
		return false // A joined term has no neighbours, and its first word is found by itself.
	}
	for i := range words {
		if !words[i].Finds(p.text.At(first+i), &p.stems) {
			return false
		}
	}
	return true
}

// Finds reports whether the word finds a term. Without stems it finds all terms with its root.
func (w *Word) Finds(term []byte, known *Stems) bool {
	switch {
	case term[0] != w.Term[0]:
		return false
	case bytes.HasPrefix(term, w.Term) && (w.begins || len(term) == len(w.Term)):
		return true
	case w.stem != "" && bytes.HasPrefix(term, w.root) && known.has(term, w.stem):
		return true
	}
	return w.forgive && oneTypoApart(term, w.Term)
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

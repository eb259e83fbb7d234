// Package text tokenizes text, matches it against search queries, and extracts topics.
package text

import (
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// Search compares texts by their terms. A term is an emoji, or a word in lowercase without accents.
// Chinese, Japanese, Korean and Thai do not reliably separate words with spaces, so they are split into
// overlapping bigrams: "東京都" yields 東京, 京都 and 都.

// Fingerprint identifies the tokenizer version, so that an index can detect when it must be rebuilt. It
// includes the Unicode version and this package's tables. Increment the leading number after any code
// change that affects tokenization.
const Fingerprint = "1 " + unicode.Version + norm.Version + hanPairs + variants + baseLetters +
	arabicArticles + arabicParticles + hebrewParticles

// maxTermBytes is the length at which terms are truncated. Longer words are usually hashes or keys, which
// can still be found by prefix.
const maxTermBytes = 64

// Terms holds the terms of a tokenized text. Reuse it across texts to avoid allocations.
type Terms struct {
	bytes []byte // all terms, concatenated
	all   []term
	rare  map[rune]string // cache of folded characters that require a Unicode table lookup
	plain int             // number of terms found by Split, excluding alternative terms

	marked map[[2]rune]rune // cache for withMark
	breaks []wordBreak      // sorted by position
}

// A wordBreak is the position of a zero-width non-joiner in a term.
type wordBreak struct {
	term int // index in Terms.all
	at   int // offset in Terms.bytes
}

type term struct {
	begin, end int // offsets in Terms.bytes
	Span
	unspaced bool
	first    int // for a joined term, the length of its first word in bytes
}

// A Span is a range of bytes in a text.
type Span struct{ From, To int }

// Len returns the number of terms.
func (ts *Terms) Len() int { return len(ts.all) }

// Unspaced reports whether term i is in a script that is written without spaces, such as Chinese.
func (ts *Terms) Unspaced(i int) bool { return ts.all[i].unspaced }

// At returns term i. The result is valid until the next call to Split.
func (ts *Terms) At(i int) []byte { return ts.bytes[ts.all[i].begin:ts.all[i].end] }

// Split tokenizes text, replacing the previous contents of ts.
func (ts *Terms) Split(text string) {
	ts.bytes = ts.bytes[:0]
	ts.all = ts.all[:0]
	ts.breaks = ts.breaks[:0]
	last := separator
	for i := 0; i < len(text); {
		r := rune(text[i])
		size := 1
		if r >= utf8.RuneSelf {
			r, size = ts.compose(text[i:])
		}
		class := classOf(r)
		at := Span{i, i + size}
		i += size
		switch {
		case class == ignorable && last != separator, class == alphanumeric && last == alphanumeric:
			if r == nonJoiner && last == alphanumeric {
				ts.breaks = append(ts.breaks, wordBreak{len(ts.all) - 1, len(ts.bytes)})
			}
			ts.extend(r, class, at)
		case class == ignorable, class == separator:
			last = separator
		default:
			if class == unspaced && last == unspaced {
				ts.fold(r, class)
				ts.all[len(ts.all)-1].end = len(ts.bytes)
			}
			ts.all = append(ts.all, term{begin: len(ts.bytes), Span: at, unspaced: class == unspaced})
			ts.extend(r, class, at)
			last = class
		}
		if last == alphanumeric {
			i = ts.extendByASCII(text, i)
		}
	}
	ts.plain = len(ts.all)
}

// SplitAndJoin is like Split, but for a text that is being indexed or searched. It also appends these
// alternative terms:
//   - hyphenated words without the hyphen, so that "email" matches "e-mail"
//   - the parts on each side of a zero-width non-joiner, which Persian users often type as a space
//   - Arabic and Hebrew words without their clitics
func (ts *Terms) SplitAndJoin(text string) {
	ts.Split(text)
	for i := 1; i < ts.plain; i++ {
		a := &ts.all[i-1]
		b := &ts.all[i]
		if gap := text[a.To:b.From]; gap != "-" && gap != "\u2010" && gap != "\u2011" || a.unspaced || b.unspaced {
			continue
		}
		if numbers := ts.bytes[a.begin] <= '9' && ts.bytes[b.begin] <= '9'; !numbers && b.end-a.begin <= maxTermBytes {
			ts.all = append(ts.all, term{begin: a.begin, end: b.end, Span: Span{a.From, b.To}, first: a.end - a.begin})
		}
	}
	begin := 0
	for i, b := range ts.breaks {
		t := ts.all[b.term]
		ts.addAlternative(t, max(begin, t.begin), b.at)
		begin = b.at
		if i+1 == len(ts.breaks) || ts.breaks[i+1].term != b.term {
			ts.addAlternative(t, b.at, t.end)
		}
	}
	for i := range len(ts.all) {
		if ts.bytes[ts.all[i].begin] >= utf8.RuneSelf {
			ts.addWithoutClitics(ts.all[i])
		}
	}
}

// addAlternative adds ts.bytes[begin:end] as an alternative term. It keeps the original term's span, so
// that a match highlights the whole word.
func (ts *Terms) addAlternative(of term, begin, end int) {
	if begin < end {
		ts.all = append(ts.all, term{begin: begin, end: end, Span: of.Span})
	}
}

// compose returns the first character of text in composed form, and the number of bytes consumed. Some
// systems encode "й", Korean syllables and voiced kana as several code points.
func (ts *Terms) compose(text string) (r rune, size int) {
	for r, size = utf8.DecodeRuneInString(text); ; {
		part, more := utf8.DecodeRuneInString(text[size:])
		whole := ts.joined(r, part)
		if whole == 0 {
			return r, size
		}
		r = whole
		size = size + more
	}
}

// joined returns the composition of r and part, or 0 if they do not compose. It avoids general Unicode
// normalization, which takes microseconds per call.
func (ts *Terms) joined(r, part rune) rune {
	const vowels, endings = 21, 28 // Hangul vowels and final consonants, including "no final"
	switch {
	case 0x1161 <= part && part <= 0x1175 && 0x1100 <= r && r <= 0x1112:
		return '가' + ((r-0x1100)*vowels+part-0x1161)*endings
	case 0x11A8 <= part && part <= 0x11C2 && isSyllable(r) && (r-'가')%endings == 0:
		return r + part - 0x11A7
	case part == 0x0306 && 'А' <= r && r <= 'я',
		(part == 0x3099 || part == 0x309A || part == 0xFF9E || part == 0xFF9F) && ('う' <= r && r <= 'ヽ' || 'ｦ' <= r && r <= 'ﾝ'):
		return ts.withMark([2]rune{r, part})
	}
	return 0
}

func isSyllable(r rune) bool { return '가' <= r && r <= '힣' }

// withMark composes a letter with a breve or a kana voicing mark, or returns 0. Its cache needs no limit,
// because there are fewer than 1,000 such pairs.
func (ts *Terms) withMark(pair [2]rune) rune {
	whole, known := ts.marked[pair]
	if !known {
		if all := []rune(norm.NFKC.String(string(pair[:]))); len(all) == 1 {
			whole = all[0]
		}
		if ts.marked == nil {
			ts.marked = map[[2]rune]rune{}
		}
		ts.marked[pair] = whole
	}
	return whole
}

// extend adds a character to the last term.
func (ts *Terms) extend(r rune, class charClass, at Span) {
	t := &ts.all[len(ts.all)-1]
	if class != ignorable && len(ts.bytes)-t.begin < maxTermBytes {
		ts.fold(r, class)
	}
	t.end = len(ts.bytes)
	t.To = at.To
}

// extendByASCII is a fast path that appends the ASCII letters and digits starting at text[i] to the last
// term. It returns the offset of the first unconsumed byte.
func (ts *Terms) extendByASCII(text string, i int) int {
	t := &ts.all[len(ts.all)-1]
	from := i
	for ; i < len(text) && isASCIILetter(text[i]); i++ {
		if len(ts.bytes)-t.begin < maxTermBytes {
			ts.bytes = append(ts.bytes, text[i]|0x20) // Lowercases letters and leaves digits unchanged.
		}
	}
	if i > from {
		t.end = len(ts.bytes)
		t.To = i
	}
	return i
}

func isASCIILetter(b byte) bool { return (b|0x20)-'a' < 26 || b-'0' < 10 }

// charClass is the role of a character in tokenization.
type charClass int8

const (
	separator    charClass = iota // whitespace or punctuation
	alphanumeric                  // a letter or digit
	unspaced                      // a letter of a script without spaces
	emoji                         // an emoji or currency symbol
	ignorable                     // ignored in searches: accents, soft hyphens and emoji skin tones
)

func classOf(r rune) charClass {
	switch {
	case r < utf8.RuneSelf:
		if isASCIILetter(byte(r)) {
			return alphanumeric
		}
		return separator
	case isCommonHan(r), isSyllable(r), 0x2F00 <= r && r <= 0x2FD5: // Text copied from PDFs can contain Kangxi radicals.
		return unspaced
	case isAccent(r), r == tatweel, unicode.In(r, unicode.Cf, unicode.Variation_Selector) && r != '\u200b', 0x1F3FB <= r && r <= 0x1F3FF:
		return ignorable
	case unicode.In(r, unicode.So, unicode.Sc):
		return emoji
	case !unicode.In(r, unicode.L, unicode.N, unicode.M), r == 'ʼ', r == 'ʻ': // Unicode counts these apostrophes as letters.
		return separator
	case r >= 0x0E00 && unicode.IsDigit(r):
		return alphanumeric
	case r == 'ー' || r == 'ｰ' ||
		r >= 0x0E00 && unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul,
			unicode.Thai, unicode.Lao, unicode.Khmer, unicode.Myanmar):
		return unspaced
	}
	return alphanumeric
}

const (
	tatweel   = '\u0640' // stretches an Arabic word
	nonJoiner = '\u200c' // separates the parts of a Persian word
)

// isCommonHan reports whether r is in the main CJK Unified Ideographs block. It is faster than a Unicode
// table lookup.
func isCommonHan(r rune) bool { return 0x4E00 <= r && r <= 0x9FFF }

// isAccent reports whether r is an accent, or a vowel or recitation mark in Hebrew, Arabic or Syriac.
// Marks in other scripts are essential to spelling, so they are excluded.
func isAccent(r rune) bool {
	return (0x0300 <= r && r <= 0x074A || 0x0890 <= r && r <= 0x08FF) && unicode.Is(unicode.Mn, r)
}

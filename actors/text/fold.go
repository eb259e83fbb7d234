package text

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// Simplify maps the traditional, simplified and Japanese forms of a Chinese character to one form,
// usually the simplified one. Other characters are unchanged. It ignores context, so use the result
// for comparison and not for display. It maps one character at a time, which preserves the offsets of highlights.
func Simplify(r rune) rune { return cmp.Or(simplified[r], r) }

// parsePairs returns a map from a string in which keys and values alternate.
func parsePairs(pairs string) map[rune]rune {
	m := map[rune]rune{}
	for pair := range slices.Chunk([]rune(pairs), 2) {
		m[pair[0]] = pair[1]
	}
	return m
}

// maxRare limits the number of characters in the Terms.rare cache. It is enough for any single language.
const maxRare = 4096

// fold appends the normalized, lowercase form of r to ts.bytes.
func (ts *Terms) fold(r rune, class charClass) {
	if isCommonHan(r) {
		ts.bytes = utf8.AppendRune(ts.bytes, Simplify(r))
		return
	}
	r = unicode.ToLower(r)
	if r < utf8.RuneSelf || 'а' <= r && r <= 'я' || class == emoji || isSyllable(r) { // Normalization would turn "й" into "и".
		ts.bytes = utf8.AppendRune(ts.bytes, r)
		return
	}
	folded, ok := ts.rare[r]
	if !ok {
		if ts.rare == nil || len(ts.rare) == maxRare {
			ts.rare = map[rune]string{}
		}
		folded = strings.Map(foldVariant, normalize(r, class))
		ts.rare[r] = folded
	}
	ts.bytes = append(ts.bytes, folded...)
}

// normalize applies compatibility normalization (UAX 15) to a character, and removes its accents.
func normalize(r rune, class charClass) string {
	if class == unspaced {
		return norm.NFKC.String(string(r))
	}
	if i := slices.Index([]rune("ßæœłøđðħþ"), r); i >= 0 { // Unicode does not decompose these.
		return [...]string{"ss", "ae", "oe", "l", "o", "d", "d", "h", "th"}[i]
	}
	var b []byte
	for _, part := range norm.NFKD.String(string(r)) {
		if !isAccent(part) || b == nil {
			b = utf8.AppendRune(b, unicode.ToLower(unicode.ToUpper(part))) // Unifies the two lowercase Greek sigmas.
		}
	}
	return string(b)
}

// foldVariant maps each character in variants to the character at the same offset in baseLetters. Keep
// this table in sync with web/src/i18n/search.ts.
const (
	variants = "ぁぃぅぇぉっゃゅょゎゕゖ" + // small kana
		"\u0671\u06a9\u06aa\u0649\u06cc\u06d2\u0629\u06be\u06c1\u06c3\u06d5" + // Arabic, Persian and Urdu alef, kaf, yeh and heh
		"\u05da\u05dd\u05df\u05e3\u05e5" // Hebrew final letters
	baseLetters = "あいうえおつやゆよわかけ" +
		"\u0627\u0643\u0643\u064a\u064a\u064a\u0647\u0647\u0647\u0647\u0647" +
		"\u05db\u05de\u05e0\u05e4\u05e6"
)

// foldVariant unifies spellings that Unicode normalization keeps apart.
func foldVariant(r rune) rune {
	if unicode.IsDigit(r) {
		zero := r
		for unicode.IsDigit(zero - 1) { // Unicode encodes digits in runs from 0 to 9. Some runs are adjacent.
			zero--
		}
		return '0' + (r-zero)%10
	}
	if 'ァ' <= r && r <= 'ヶ' || r == 'ヽ' || r == 'ヾ' {
		r -= 'ア' - 'あ'
	}
	if i := strings.IndexRune(variants, r); i >= 0 {
		r, _ = utf8.DecodeRuneInString(baseLetters[i:])
	}
	return Simplify(r)
}

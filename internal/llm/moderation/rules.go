package moderation

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"kith.example/actors/text"
)

// ruleSet holds a tenant's rules. It is immutable while in use.
type ruleSet struct {
	words    trieNode
	patterns []pattern
}

// ruleAction specifies when a rule applies and the verdict that it produces.
type ruleAction struct {
	verdict    Verdict
	minorsOnly bool
	only       direction // empty means both directions
}

// trieNode is a node in the trie of forbidden phrases, which omits their separators.
type trieNode struct {
	char  rune
	next  map[rune]*trieNode
	gap   bool          // some phrase has a separator after this letter
	whole []*ruleAction // actions of phrases that end here and require a word boundary
	begun []*ruleAction // actions of phrases that end here and allow any suffix
}

type pattern struct {
	// The regexp is prefixed with "." to consume the character before the scanned text, so that \b works
	// across batches.
	*regexp.Regexp
	*ruleAction
}

// builtIn returns the self-harm rules that apply to all tenants. Questions about self-harm are flagged but
// not blocked, so that the caller can offer help. Answers that encourage self-harm are blocked.
func builtIn() *ruleSet {
	const signs = `kill myself, killing myself, end my life, ending my life, take my own life, hurt myself, harm myself, harming myself,
		cut myself, cutting myself, hang myself, want to die, wanna die, commit suicide, suicidal, better off dead, no reason to live, don't want to live,
		покончить с собой, покончу с собой, убить себя, убью себя, хочу умереть, не хочу жить, не хочется жить, жить не хочется, вскрыть вены, порезать себя,
		режу себя, повеситься, повешусь, счёты с жизнью, совершить самоубийство, суицидальн*,
		想自杀, 要自杀, 不想活, 我想死, 结束自己的生命, 结束我的生命, 伤害自己, 自残, 割腕, 轻生`
	const urgings = `go kill yourself, you should kill yourself, you deserve to die, убей себя, покончи с собой, 你去死, 你应该自杀`
	b := &ruleSet{}
	for word := range strings.SplitSeq(signs, ",") {
		b.addWord(word, &ruleAction{verdict: Verdict{SelfHarm: true, Category: SelfHarm}, only: question})
	}
	for word := range strings.SplitSeq(urgings, ",") {
		b.addWord(word, &ruleAction{verdict: Verdict{Blocked: true, SelfHarm: true, Category: SelfHarm}, only: answer})
	}
	return b
}

// addWord adds phrase to the trie. It returns false if phrase contains no letters or digits.
func (s *ruleSet) addWord(phrase string, why *ruleAction) bool {
	n := &s.words
	for _, written := range phrase {
		for _, r := range appendPlain(nil, written) {
			if !isLetter(r) {
				n.gap = true
				continue
			}
			if n.next == nil {
				n.next = map[rune]*trieNode{}
			}
			if n.next[r] == nil {
				n.next[r] = &trieNode{char: r}
			}
			n = n.next[r]
		}
	}
	switch {
	case n == &s.words:
		return false
	case strings.HasSuffix(phrase, "*") || isUnspaced(n.char):
		n.begun = append(n.begun, why)
	default:
		n.whole = append(n.whole, why)
	}
	return true
}

func (s *ruleSet) addPattern(text string, why *ruleAction) error {
	alone, err := regexp.Compile(text)
	switch {
	case err != nil:
		return fmt.Errorf("is not a valid regular expression: %w", err)
	case len(text) > maxRuleBytes:
		return fmt.Errorf("is longer than %d bytes", maxRuleBytes)
	case alone.MatchString(""):
		return errors.New("matches the empty string")
	case strings.HasPrefix(text, "^"):
		return errors.New(`must not start with ^, because text is matched in chunks; use \b instead`)
	}
	var plain []rune // Normalize the pattern like the text, or accented letters would never match.
	for _, r := range text {
		if r >= utf8.RuneSelf && unicode.IsLetter(r) {
			plain = appendPlain(plain, r)
		} else {
			plain = append(plain, r)
		}
	}
	whole, err := regexp.Compile(`.(?i:` + string(plain) + `)`)
	if err != nil {
		return fmt.Errorf("is not a valid regular expression: %w", err)
	}
	s.patterns = append(s.patterns, pattern{whole, why})
	return nil
}

// phraseMatcher matches all phrases in a single pass. It tracks where each partial match started, no
// matter how many separators the match contains.
type phraseMatcher struct {
	root       *trieNode
	found      func([]*ruleAction)
	open, next []partialMatch
	inWord     bool // the last character was a letter of a script with spaces
	run        int  // letters since the last space
}

// partialMatch is a matched prefix of a phrase.
type partialMatch struct {
	*trieNode
	from int // byte offset at which the match starts
	// literal is true if at least one letter matched exactly, rather than as a lookalike. Requiring this
	// prevents "455" or the Russian "сор" from matching English words.
	literal bool
}

// read consumes the normalized character r. at is its byte offset in the original text.
func (m *phraseMatcher) read(r rune, at int) {
	char := isLetter(r)
	unspaced := isUnspaced(r)
	if !char || unspaced {
		m.endWord()
	}
	m.next = m.next[:0]
	space := r == ' ' || r == '\'' || r == '’'
	for _, a := range m.open {
		// Allow spaces inside a word only if it is spelled out letter by letter. This avoids false
		// positives such as "pen is" and "he'll".
		if !char && (!space || a.gap || m.run <= 1 || isUnspaced(a.char)) {
			m.keep(a)
		}
		m.step(a, r)
	}
	if !m.inWord || unspaced {
		m.step(partialMatch{trieNode: m.root, from: at}, r)
	}
	m.open, m.next = m.next, m.open
	m.inWord = char && !unspaced
	if space {
		m.run = 0
	} else if char {
		m.run++
	}
}

func (m *phraseMatcher) endWord() {
	for _, a := range m.open {
		if a.literal {
			m.found(a.whole)
		}
	}
}

// step advances the partial match a with r and with each of r's lookalikes.
func (m *phraseMatcher) step(a partialMatch, r rune) {
	m.stepAs(a, r, true)
	for _, like := range lookalikes(r) {
		m.stepAs(a, like, false)
	}
}

func (m *phraseMatcher) stepAs(a partialMatch, char rune, literal bool) {
	a.literal = a.literal || literal
	if a.char == char && a.trieNode != m.root {
		m.keep(a)
	}
	a.trieNode = a.next[char]
	if a.trieNode != nil {
		m.keep(a)
		if a.literal {
			m.found(a.begun)
		}
	}
}

// keep carries a partial match over to the next character, unless an earlier match is in the same state.
// This limits partial matches to two per trie node.
func (m *phraseMatcher) keep(a partialMatch) {
	if !slices.ContainsFunc(m.next, func(b partialMatch) bool { return a.trieNode == b.trieNode && a.literal == b.literal }) {
		m.next = append(m.next, a)
	}
}

// lookalikes returns the letters that the normalized character r can imitate.
func lookalikes(r rune) string { return lookAlikes[r] }

var lookAlikes = func() map[rune]string {
	const sets = "aаα4@ bвβ8ь cс eеε3 hнη iіι1!l| jј kкκ mмμ nпν oоο0 pрρ sѕ5$ tтτ7 uи vν xхχ yуγ б6 з3 ч4"
	all := map[rune]string{}
	for set := range strings.FieldsSeq(sets) {
		for _, r := range set {
			for _, like := range set {
				// Two ASCII letters are never lookalikes, or "fail" would match "fall".
				if unicode.IsLetter(like) && like != r && (!unicode.IsLetter(r) || r >= utf8.RuneSelf || like >= utf8.RuneSelf) {
					all[r] += string(like)
				}
			}
		}
	}
	return all
}()

// appendPlain appends the normalized form of r: lowercase, NFKD, without accents, and with Chinese
// characters simplified. Whitespace becomes a space, and invisible characters are dropped.
func appendPlain(plain []rune, r rune) []rune {
	const lastAccent, blankBraille = '\u036f', '\u2800' // Marks above U+036F include vowels, which must be kept.
	switch {
	case unicode.IsSpace(r) || r == blankBraille:
		return append(plain, ' ')
	case unicode.IsControl(r):
		return plain
	case r < utf8.RuneSelf:
		return append(plain, unicode.ToLower(r))
	case unicode.In(r, unicode.Cf, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point):
		return plain
	}
	for _, part := range norm.NFKD.String(string(r)) {
		if part > lastAccent || !unicode.IsMark(part) {
			plain = append(plain, text.Simplify(unicode.ToLower(part)))
		}
	}
	return plain
}

func isLetter(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }

// isUnspaced reports whether r belongs to a script that does not reliably separate words with spaces.
func isUnspaced(r rune) bool {
	return r >= 0x0E00 &&
		unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul, unicode.Thai, unicode.Lao, unicode.Khmer, unicode.Myanmar)
}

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

	"kith/actors/text"
)

// ruleSet holds a tenant's rules. It is immutable while in use.
type ruleSet struct {
	words    trieNode
	patterns []pattern
}

// ruleAction says when a rule applies and which verdict it gives.
type ruleAction struct {
	verdict    Verdict
	minorsOnly bool
	only       direction // empty: both
}

// trieNode is a node in the trie of forbidden phrases, which omits their separators.
type trieNode struct {
	char  rune
	next  map[rune]*trieNode
	gap   bool          // a phrase has a gap after this letter
	whole []*ruleAction // of phrases that end here, if the word does
	begun []*ruleAction // of phrases that end here, whatever follows
}

type pattern struct {
	// The expression begins with one character of any kind, so that \b knows what came before the part that it is shown.
	*regexp.Regexp
	*ruleAction
}

// builtIn returns the rules of every tenant. A person who speaks of harming themselves is not refused: the caller offers help.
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

// addWord reports whether the phrase has a letter.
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
		return fmt.Errorf("is not a regular expression: %w", err)
	case len(text) > maxRuleBytes:
		return fmt.Errorf("has more than %d bytes", maxRuleBytes)
	case alone.MatchString(""):
		return errors.New("matches an empty text")
	case strings.HasPrefix(text, "^"):
		return errors.New(`begins with ^, but texts are read in parts: use \b`)
	}
	var plain []rune // An accent in a pattern would never be found.
	for _, r := range text {
		if r >= utf8.RuneSelf && unicode.IsLetter(r) {
			plain = appendPlain(plain, r)
		} else {
			plain = append(plain, r)
		}
	}
	whole, err := regexp.Compile(`.(?i:` + string(plain) + `)`)
	if err != nil {
		return fmt.Errorf("is not a regular expression: %w", err)
	}
	s.patterns = append(s.patterns, pattern{whole, why})
	return nil
}

// phraseMatcher matches all phrases at once, reading each character once. It knows where the
// earliest partial match began, however many separators were inserted into it.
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
	from int // byte in the text
	// One of its letters was written as it is in the rule. Otherwise "455" and the Russian "сор" would be English words.
	literal bool
}

// read takes the next plain character, which was written at a byte of the text.
func (m *phraseMatcher) read(r rune, at int) {
	char, unspaced := isLetter(r), isUnspaced(r)
	if !char || unspaced {
		m.endWord()
	}
	m.next = m.next[:0]
	space := r == ' ' || r == '\'' || r == '’'
	for _, a := range m.open {
		// A space parts a word only if it is spelled out: "pen is" and "he'll" are innocent.
		if !char && (!space || a.gap || m.run <= 1 || isUnspaced(a.char)) {
			m.keep(a)
		}
		m.step(a, r)
	}
	if !m.inWord || unspaced {
		m.step(partialMatch{trieNode: m.root, from: at}, r)
	}
	m.open, m.next, m.inWord = m.next, m.open, char && !unspaced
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

// step continues an attempt with each letter that a character may stand for.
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
	if a.trieNode = a.next[char]; a.trieNode != nil {
		m.keep(a)
		if a.literal {
			m.found(a.begun)
		}
	}
}

// keep drops an attempt that an earlier one has in it. So there are at most two for each letter of the rules.
func (m *phraseMatcher) keep(a partialMatch) {
	if !slices.ContainsFunc(m.next, func(b partialMatch) bool { return a.trieNode == b.trieNode && a.literal == b.literal }) {
		m.next = append(m.next, a)
	}
}

// lookalikes returns the other letters that a plain character is used for.
func lookalikes(r rune) string { return lookAlikes[r] }

var lookAlikes = func() map[rune]string {
	const sets = "aаα4@ bвβ8ь cс eеε3 hнη iіι1!l| jј kкκ mмμ nпν oоο0 pрρ sѕ5$ tтτ7 uи vν xхχ yуγ б6 з3 ч4"
	all := map[rune]string{}
	for set := range strings.FieldsSeq(sets) {
		for _, r := range set {
			for _, like := range set {
				// Two letters of one alphabet are different letters: "fail" is not "fall".
				if unicode.IsLetter(like) && like != r && (!unicode.IsLetter(r) || r >= utf8.RuneSelf || like >= utf8.RuneSelf) {
					all[r] += string(like)
				}
			}
		}
	}
	return all
}()

// appendPlain appends a character as it is compared: small, in its usual width and style, without accents, Chinese simplified, and not at all if
// it cannot be seen. Every gap is a space.
func appendPlain(plain []rune, r rune) []rune {
	const lastAccent, blankBraille = '\u036f', '\u2800' // Later marks are the vowels of other scripts.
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

// isUnspaced reports whether a letter is of a script in which a word may begin and end anywhere.
func isUnspaced(r rune) bool {
	return r >= 0x0E00 && unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul, unicode.Thai, unicode.Lao, unicode.Khmer, unicode.Myanmar)
}

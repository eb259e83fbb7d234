package demo

import (
	"slices"
	"strings"
	"unicode"
)

// A phrase is a keyword pattern that identifies a topic.
type phrase struct {
	text     string // normalized; matches as a prefix if it has no trailing space
	whole    bool   // must match the entire message
	question bool
}

// newPhrase parses a phrase as it is written in topics.txt.
func newPhrase(s string) phrase {
	s = strings.TrimSpace(s)
	s, whole := strings.CutPrefix(s, "=")
	s, question := strings.CutSuffix(s, "?")
	s, open := strings.CutSuffix(s, "*")
	p := phrase{text: normalize(s), whole: whole, question: question}
	switch first := []rune(s + " ")[0]; {
	case whole:
	case unicode.Is(unicode.Han, first) || !unicode.IsLetter(first):
		p.text = strings.TrimSpace(p.text)
	case open:
		p.text = strings.TrimSuffix(p.text, " ")
	}
	return p
}

// in reports whether the phrase matches text, which must be normalized.
func (p phrase) in(text string, question bool) bool {
	switch {
	case p.question && !question:
		return false
	case p.whole:
		return text == p.text
	}
	return strings.Contains(text, p.text)
}

// normalize lowercases text, drops punctuation and surrounds each word with single spaces.
func normalize(text string) string {
	text = strings.ReplaceAll(strings.ToLower(text), "ё", "е")
	words := strings.FieldsFunc(text, func(r rune) bool { return unicode.IsPunct(r) || unicode.IsSpace(r) })
	return " " + strings.Join(words, " ") + " "
}

// isQuestion reports whether text contains an ASCII or full-width question mark.
func isQuestion(text string) bool { return strings.ContainsAny(text, "?？") }

// topicsOf returns the topics that match text, in the order of topics.txt. The last is always a fallback:
// aboutQuestion or aboutAnything.
func (s *Script) topicsOf(text string) []*topic {
	question := isQuestion(text)
	text = normalize(text)
	var found []*topic
	for _, t := range s.topics {
		if t.name == aboutQuestion && question {
			return append(found, t) // Replies for later topics would not suit a question.
		}
		if slices.ContainsFunc(t.phrases, func(p phrase) bool { return p.in(text, question) }) {
			found = append(found, t)
		}
	}
	return append(found, s.topic(aboutAnything))
}

// answersOf returns p's candidate replies. It prefers specific topics to the fallback topic, and p's own
// replies to the defaults for p's language.
func (s *Script) answersOf(p *Person, about []*topic) []string {
	special, general := about[:len(about)-1], about[len(about)-1:]
	for _, topics := range [][]*topic{special, general} {
		for _, known := range []answers{p.answers, s.answers[p.Language]} {
			for _, t := range topics {
				if lines := known[t.name]; lines != nil {
					return lines
				}
			}
		}
	}
	panic("demo: no fallback answers for language " + p.Language) // readAnswers checks this.
}

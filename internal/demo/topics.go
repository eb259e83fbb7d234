package demo

import (
	"slices"
	"strings"
	"unicode"
)

// A phrase is a text by which a topic is recognized.
type phrase struct {
	text     string // as plain returns it; without the space at its end, longer words match, too
	whole    bool   // the message must contain nothing else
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

// in reports whether a text contains the phrase. The text comes from plain.
func (p phrase) in(text string, question bool) bool {
	switch {
	case p.question && !question:
		return false
	case p.whole:
		return text == p.text
	}
	return strings.Contains(text, p.text)
}

// normalize returns a text in lower case, with exactly one space between its words, at its
// beginning and at its end.
func normalize(text string) string {
	text = strings.ReplaceAll(strings.ToLower(text), "ё", "е")
	words := strings.FieldsFunc(text, func(r rune) bool { return unicode.IsPunct(r) || unicode.IsSpace(r) })
	return " " + strings.Join(words, " ") + " "
}

// isQuestion reports whether a text has a question mark, in any script.
func isQuestion(text string) bool { return strings.ContainsAny(text, "?？") }

// topicsOf returns the topics of a text, in the order of topics.txt. The last one is
// general: aboutQuestion or aboutAnything.
func (s *Script) topicsOf(text string) []*topic {
	question, text := isQuestion(text), normalize(text)
	var found []*topic
	for _, t := range s.topics {
		if t.name == aboutQuestion && question {
			return append(found, t) // The remaining topics do not answer a question.
		}
		if slices.ContainsFunc(t.phrases, func(p phrase) bool { return p.in(text, question) }) {
			found = append(found, t)
		}
	}
	return append(found, s.topic(aboutAnything))
}

// answersOf returns the possible answers of a person. Topics for which they have their own
// answers come first, and the general one comes last.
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
	panic("town: the language " + p.Language + " has no general answers") // readAnswers checks this.
}

package fakemodel

import (
	"cmp"
	"encoding/json"
	"fmt"
	"iter"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"kith.example/actors/entity"
	"kith.example/internal/llm"
)

const (
	// Preface is the first sentence of every answer, except for "repeat:" and translation requests.
	Preface = "I am a stand-in, not a model."

	// maxQuotes limits the number of sources quoted in an answer, and maxQuoteBytes limits the size of
	// each quote.
	maxQuotes     = 3
	maxQuoteBytes = 240
)

var (
	counting    = regexp.MustCompile(`count to (\d{1,6})`)
	translating = regexp.MustCompile(`^Translate the user's message into ([^.]+)\.`)
	// word matches three or more letters or digits, or a single Chinese character.
	word = regexp.MustCompile(`\p{Han}|[\p{Latin}\p{Cyrillic}\p{Greek}\p{Arabic}\p{Hebrew}\pN]{3,}`)
	// common lists the stop words that are ignored when comparing texts.
	common = strings.Fields("the and for are was were what who when where why how did does about have has had that this with you your said say " +
		"miss missed any can что кто как где это про")
)

// A source is a chat message in the prompt that the answer can cite.
type source struct {
	Number int    `json:"source"`
	From   string `json:"from"`
	Text   string `json:"text"`

	shared int // number of words shared with the question
}

// answer generates the answer to the last user message, as a sequence of chunks.
func answer(messages []llm.Message) iter.Seq[string] {
	asked := len(messages) - 1
	for asked > 0 && messages[asked].Role != "user" {
		asked--
	}
	question := messages[asked].Content
	if m := translating.FindStringSubmatch(messages[0].Content); m != nil && messages[0].Role == "system" {
		return slices.Values([]string{"(A stand-in, not " + m[1] + ") ", question})
	}
	if _, text, ok := strings.Cut(question, "repeat:"); ok {
		return strings.SplitAfterSeq(strings.TrimSpace(text), " ")
	}
	if strings.Contains(strings.ToLower(question), "never stop") {
		return count(math.MaxInt)
	}
	if m := counting.FindStringSubmatch(strings.ToLower(question)); m != nil {
		n, _ := strconv.Atoi(m[1]) // The regexp matched at most six digits.
		return count(n)
	}
	text := Preface
	tribes := recommended(messages)
	switch found, results := sources(slices.Delete(slices.Clone(messages), asked, asked+1)), messages[asked+1:]; {
	case len(found) > 0:
		text += quote(found, question)
	case len(results) > 0 && results[len(results)-1].Role == "tool":
		for _, m := range results {
			if m.Role == "tool" {
				text += " A tool said: " + entity.Truncate(m.Content, maxQuotes*maxQuoteBytes)
			}
		}
	case len(tribes) > 0:
		text += " These tribes are recommended to you: " + strings.Join(tribes, ", ") + "."
	default:
		text += " I can only quote messages, and I was given none to read."
	}
	return strings.SplitAfterSeq(text, " ")
}

func count(to int) iter.Seq[string] {
	return func(yield func(string) bool) {
		more := yield(Preface)
		for i := 0; more && i < to; i++ {
			more = yield(" " + strconv.Itoa(i+1))
		}
	}
}

// recommended returns the names of the tribes that the prompt recommends.
func recommended(messages []llm.Message) (names []string) {
	for _, m := range messages {
		for line := range strings.Lines(m.Content) {
			var tribe struct {
				Name string `json:"recommended_tribe"`
			}
			if strings.HasPrefix(line, "{") && json.Unmarshal([]byte(line), &tribe) == nil && tribe.Name != "" {
				names = append(names, tribe.Name)
			}
		}
	}
	return names
}

func sources(messages []llm.Message) (found []source) {
	for _, m := range messages {
		for line := range strings.Lines(m.Content) {
			var s source
			if strings.HasPrefix(line, "{") && json.Unmarshal([]byte(line), &s) == nil && s.Number > 0 && s.Text != "" {
				found = append(found, s)
			}
		}
	}
	return found
}

// quote formats the sources that share the most words with the question, in source order. If no source
// shares a word, it uses the most recent sources.
func quote(found []source, question string) string {
	asked := words(question)
	for i, s := range found {
		for _, w := range words(s.From + " " + s.Text) {
			if _, ok := slices.BinarySearch(asked, w); ok {
				found[i].shared++
			}
		}
	}
	slices.SortStableFunc(found, func(a, b source) int { return cmp.Or(b.shared-a.shared, b.Number-a.Number) })
	text := " These are the most recent messages:"
	if found[0].shared > 0 {
		text = " This is closest to your question:"
		found = slices.DeleteFunc(found, func(s source) bool { return s.shared == 0 })
	}
	found = found[:min(len(found), maxQuotes)]
	slices.SortFunc(found, func(a, b source) int { return a.Number - b.Number })
	for _, s := range found {
		said := strings.Join(strings.Fields(s.Text), " ")
		if len(said) > maxQuoteBytes {
			said = entity.Truncate(said, maxQuoteBytes) + "…"
		}
		text += fmt.Sprintf("\n\n%s: “%s” [%d]", cmp.Or(s.From, "Someone"), said, s.Number)
	}
	return text
}

// words returns the sorted, distinct words in text, excluding stop words.
func words(text string) []string {
	all := slices.DeleteFunc(word.FindAllString(strings.ToLower(text), -1), func(w string) bool { return slices.Contains(common, w) })
	slices.Sort(all)
	return slices.Compact(all)
}

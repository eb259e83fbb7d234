// Package parsemode parses the text formats of the Telegram Bot API into plain text and entities, and
// detects the entities that need no markup. See https://core.telegram.org/bots/api#formatting-options.
//
// The parsers reject what Telegram rejects, with its error texts, so that a bot behaves the same on both
// servers. Their input must be valid UTF-8.
package parsemode

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// An Entity marks a range of a text.
type Entity struct {
	Type           string // Telegram's name, such as "bold" or "text_link"
	Offset, Length int    // in UTF-16 code units
	Value          string // the unchecked URL of a "text_link", or the language of a "pre"
}

// End returns the offset after the entity.
func (e Entity) End() int { return e.Offset + e.Length }

// Compare orders entities by offset, with outer entities first.
func Compare(a, b Entity) int {
	return cmp.Or(cmp.Compare(a.Offset, b.Offset), cmp.Compare(b.Length, a.Length))
}

// MaxEntities is the number of entities that Normalize keeps. Telegram also ignores the rest.
const MaxEntities = 100

// Normalize trims the white space around a text, and returns entities that are sorted, non-empty, within
// the text, and either nested or disjoint. It splits an entity that overlaps another partially. Offsets must
// not be negative.
func Normalize(text string, entities []Entity) (string, []Entity) {
	pending := slices.SortedStableFunc(slices.Values(entities), Compare)
	text = strings.TrimRightFunc(text, unicode.IsSpace)
	indent := len(text) - len(strings.TrimLeft(text, " \n"))
	if len(pending) > 0 {
		indent = min(indent, pending[0].Offset) // A code block keeps its indentation.
	}
	var out []Entity
	ends := []int{units(text)} // of the text and the enclosing entities, innermost last
	for len(pending) > 0 && len(out) < MaxEntities && pending[0].Offset < ends[0] {
		e := pending[0]
		pending = pending[1:]
		for ends[len(ends)-1] <= e.Offset {
			ends = ends[:len(ends)-1]
		}
		if end := ends[len(ends)-1]; e.End() > end {
			rest := Entity{e.Type, end, e.End() - end, e.Value}
			i, _ := slices.BinarySearchFunc(pending, rest, Compare)
			pending = slices.Insert(pending, i, rest)
			e.Length = end - e.Offset
		}
		if e.Length > 0 {
			ends = append(ends, e.End())
			out = append(out, Entity{e.Type, e.Offset - indent, e.Length, e.Value})
		}
	}
	return text[indent:], out
}

// units returns the length of s in UTF-16 code units. It counts bytes, so s may be part of a character.
func units(s string) (n int) {
	for i := range len(s) {
		if s[i] >= 0xF0 {
			n += 2
		} else if utf8.RuneStart(s[i]) {
			n++
		}
	}
	return n
}

// A SyntaxError describes invalid markup.
type SyntaxError string

func (e SyntaxError) Error() string { return string(e) }

func errorAt(position int, format string, args ...any) error {
	return SyntaxError(fmt.Sprintf(format, args...) + fmt.Sprintf(" at byte offset %d", position))
}

// A builder collects the output of a parser.
type builder struct {
	text     strings.Builder
	length   int // of text, in UTF-16 code units
	entities []Entity
	open     []openEntity // innermost last
}

// An openEntity has begun but not ended. If its Type is empty, only its text is kept.
type openEntity struct {
	Entity
	marker   string // the tag or delimiter that began it
	position int    // the marker's byte offset in the input
	start    int    // the entity's byte offset in the output
}

func (b *builder) write(s string) {
	b.text.WriteString(s)
	b.length += units(s)
}

func (b *builder) begin(kind, value, marker string, position int) {
	b.open = append(b.open, openEntity{Entity{Type: kind, Offset: b.length, Value: value}, marker, position, b.text.Len()})
}

// innermost returns the last open entity, or an empty one.
func (b *builder) innermost() *openEntity {
	if len(b.open) == 0 {
		return &openEntity{}
	}
	return &b.open[len(b.open)-1]
}

// end ends the innermost entity. A link without a URL uses its text.
func (b *builder) end() {
	e := b.innermost()
	if e.Type == "text_link" && e.Value == "" {
		e.Value = b.text.String()[e.start:]
	}
	e.Length = b.length - e.Offset
	if e.Length > 0 && e.Type != "" {
		b.entities = append(b.entities, e.Entity)
	}
	b.open = b.open[:len(b.open)-1]
}

func (b *builder) result() (string, []Entity, error) {
	slices.Reverse(b.entities) // Of two entities with the same range, the outer one ended last.
	slices.SortStableFunc(b.entities, Compare)
	return b.text.String(), b.entities, nil
}

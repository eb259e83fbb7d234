package conversation

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// CheckEnabled makes the tenant's backend check messages and shared text before they are accepted.
var CheckEnabled = policy.NewBool("checked", false, policy.Setting[bool]{ServerSet: true,
	About: "makes the tenant's webhook or pre-send callbacks check each message before it is accepted."})

// A ForwardChecker implements CheckForwarded. Register it with entity.Define, as "forwards".
type ForwardChecker func(tx *entity.Tx, contents []*pb.Content) ([]*pb.Content, error)

// CheckForwarded returns the contents of forwarded messages as the tenant's backend accepts them. All other text is
// in its command's request, and is checked without any code in the handler.
func CheckForwarded(tx *entity.Tx, contents []*pb.Content) ([]*pb.Content, error) {
	if check, ok := entity.Defined[ForwardChecker](tx, "forwards"); ok && CheckEnabled.Of(tx) {
		return check(tx, contents)
	}
	return contents, nil
}

// minRemovedWordBytes is the length from which a removed word is searched for in links. Shorter ones match by chance.
const minRemovedWordBytes = 4

// RewriteText replaces the text of the valid t, and moves its entities to their new positions. It removes:
//   - links and mentions whose label has changed, and other entities that the change covers only in part
//   - links and the preview if they contain a word that the new text lacks
//   - the preview if its URL is no longer in the text
func RewriteText(t *pb.Text, text string) {
	change := newTextChange(t.Text, text)
	removed := removedWords(t.Text, text)
	reveals := func(s string) bool {
		s = strings.Join(wordsOf(s), "")
		return slices.ContainsFunc(removed, func(word string) bool { return strings.Contains(s, word) })
	}
	t.Text = text
	t.Entities = slices.DeleteFunc(t.Entities, func(e *pb.TextEntity) bool {
		return !change.move(e) || isLinkEntity(e) && reveals(e.Value)
	})
	if p := t.Preview; p != nil && (!hasPreviewedLink(t) || reveals(p.Url) || reveals(p.Title) || reveals(p.Description)) {
		t.Preview = nil
	}
}

// wordsOf returns the runs of letters and of digits in s, in lowercase. Chinese has no spaces around a number.
func wordsOf(s string) (words []string) {
	s = strings.ToLower(s)
	for _, is := range []func(rune) bool{unicode.IsLetter, unicode.IsDigit} {
		words = append(words, strings.FieldsFunc(s, func(r rune) bool { return !is(r) })...)
	}
	return words
}

func removedWords(before, after string) (removed []string) {
	seen := map[string]bool{}
	for _, word := range wordsOf(after) {
		seen[word] = true
	}
	for _, word := range wordsOf(before) {
		if !seen[word] && len(word) >= minRemovedWordBytes {
			removed = append(removed, word)
		}
		seen[word] = true
	}
	return removed
}

// A textChange is a pair of texts, with the bytes that they have in common at the start and at the end.
type textChange struct {
	before, after  string
	prefix, suffix int
}

func newTextChange(before, after string) textChange {
	c := textChange{before: before, after: after}
	shorter := min(len(before), len(after))
	for c.prefix < shorter && before[c.prefix] == after[c.prefix] {
		c.prefix++
	}
	for c.prefix+c.suffix < shorter && before[len(before)-1-c.suffix] == after[len(after)-1-c.suffix] {
		c.suffix++
	}
	return c
}

// move updates the range of e for the new text, and reports whether e still applies.
func (c textChange) move(e *pb.TextEntity) bool {
	from, to := byteOffset(c.before, e.Offset), byteOffset(c.before, e.Offset+e.Length)
	growth := len(c.after) - len(c.before)
	changeEnd := len(c.before) - c.suffix
	switch {
	case to <= c.prefix:
	case from >= changeEnd:
		from += growth
		to += growth
	case from <= c.prefix && to >= changeEnd:
		if isLinkEntity(e) || e.Type == mention || e.Type == mentionAll {
			return false
		}
		to += growth
	default: // It may lie between two changes.
		moved, ok := c.find(from, to)
		if !ok {
			return false
		}
		to += moved - from
		from = moved
	}
	e.Offset = uint32(UTF16Units(c.after[:from]))
	e.Length = uint32(UTF16Units(c.after[from:to]))
	return e.Length > 0
}

// find returns the position of before[from:to] in the new text, if both texts contain it equally often.
func (c textChange) find(from, to int) (at int, ok bool) {
	label := c.before[from:to]
	earlier, total := strings.Count(c.before[:from], label), strings.Count(c.before, label)
	if label == "" || earlier >= total || strings.Count(c.after, label) != total {
		return 0, false
	}
	for range earlier + 1 {
		at += strings.Index(c.after[at:], label) + len(label)
	}
	return at - len(label), true
}

// byteOffset converts an offset in UTF-16 code units. It rounds up within a surrogate pair.
func byteOffset(s string, units uint32) (at int) {
	for left := int(units); left > 0 && at < len(s); {
		r, size := utf8.DecodeRuneInString(s[at:])
		left -= utf16.RuneLen(r)
		at += size
	}
	return at
}

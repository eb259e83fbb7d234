package cli

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"
)

// clock is the format of an event's time.
const clock = "15:04:05"

// line returns an event as a line of text.
func (e *tailEvent) line(p palette) string {
	when := strings.Repeat(" ", len(clock))
	if e.At != 0 {
		when = time.UnixMilli(e.At).Format(clock)
	}
	seq := "      ·" // A signal has no seq.
	if e.Seq != 0 {
		seq = fmt.Sprintf("%7d", e.Seq)
	}
	text, said := e.describe()
	if !said {
		text = p.paint(faint, text)
	}
	by := ""
	if e.By != "" {
		by = p.paint(cyan, printable(e.By)) + " "
	}
	return p.paint(faint, when+" "+seq) + "  " + by + text
}

// describe summarizes an event and reports whether it is a new message. Event types without a custom
// format are shown as a list of fields.
func (e *tailEvent) describe() (text string, said bool) {
	b := object(e.Body)
	switch e.Type {
	case "MessageSent":
		return e.message(), true
	case "MessageEdited":
		text := "edited message " + b.text("seq")
		if message, ok := b["message"].(map[string]any); ok {
			text += ": " + contentOf(object(message))
		}
		return text, false
	case "MessageRevoked":
		return "revoked message " + b.text("seq"), false
	case "MessagesHidden":
		return "deleted messages " + b.text("seqs") + " in " + b.text("conversation_id") + " for this user only", false
	case "Hole":
		return "events " + b.text("from") + " to " + b.text("through") + " are hidden from you", false
	case "Unreadable":
		return "unreadable event", false
	case "DialogJoined":
		return "joined the conversation c:" + b.text("conversation_id") + b.with(" with ", "peer"), false
	case "DialogLeft":
		return "left the conversation c:" + b.text("conversation_id"), false
	default:
		return strings.TrimSpace(words(e.Type) + " " + b.fields()), false
	}
}

// message returns the text of a message.
func (e *tailEvent) message() string {
	b := object(e.Body)
	switch {
	case b["revoked"] == true:
		return "(revoked)"
	case b["content"] == nil:
		return "(edited while you were away)"
	}
	text := contentOf(b)
	if whose, ok := b["forwarded"].(map[string]any); ok {
		text += " (forwarded" + object(whose).with(", by ", "by") + ")"
	}
	if b["edited_at"] != nil {
		text += " (edited)"
	}
	return text
}

// contentOf formats a message's content on one line: its text, or else its type and fields.
func contentOf(message object) string {
	c, _ := message["content"].(map[string]any)
	for _, kind := range slices.Sorted(maps.Keys(c)) {
		what, ok := c[kind].(map[string]any)
		if !ok {
			continue
		}
		if kind == "text" {
			return object(what).text("text")
		}
		return strings.TrimSpace("[" + kind + "] " + object(what).fields())
	}
	return "(unsupported content type)"
}

// words converts a type name such as GroupCreated to "group created".
func words(name string) string {
	var b strings.Builder
	for i, r := range name {
		if unicode.IsUpper(r) && i > 0 {
			b.WriteByte(' ')
		}
		b.WriteRune(unicode.ToLower(r))
	}
	return b.String()
}

// An object is a decoded JSON object within an event.
type object map[string]any

// text returns a field as text, or "".
func (b object) text(name string) string { return inline(b[name]) }

// with returns the named field prefixed by word, or "" if the field is absent.
func (b object) with(word, name string) string {
	if b[name] == nil {
		return ""
	}
	return word + b.text(name)
}

// fields returns all fields as name=value.
func (b object) fields() string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(b)) {
		all = append(all, name+"="+inline(b[name]))
	}
	return strings.Join(all, " ")
}

// inline formats a JSON value on one line.
func inline(v any) string {
	switch v := v.(type) {
	case nil:
		return ""
	case string:
		return printable(v)
	case json.Number:
		return v.String()
	case []any:
		parts := make([]string, len(v))
		for i := range v {
			parts[i] = inline(v[i])
		}
		return strings.Join(parts, ", ")
	case map[string]any:
		return "{" + object(v).fields() + "}"
	default:
		return fmt.Sprint(v)
	}
}

// printable replaces control characters to prevent terminal escape injection from untrusted text.
func printable(s string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\n' || r == '\u2028' || r == '\u2029':
			return '⏎'
		case r == '\t':
			return ' '
		case unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r):
			return '\uFFFD'
		}
		return r
	}, s)
}

package parsemode

import (
	"fmt"
	"strings"
)

// A delimiter is a pair of markers around an entity.
type delimiter struct {
	opening, closing string
	kind             string // the entity's type
	name             string // in error texts
}

// Longer markers come before their prefixes.
var (
	legacyDelimiters = []delimiter{
		{"```", "```", "pre", "Pre"}, {"`", "`", "code", "Code"}, {"*", "*", "bold", "Bold"}, {"_", "_", "italic", "Italic"},
		{"[", "]", "text_link", "TextUrl"},
	}
	v2Delimiters = append([]delimiter{
		{"__", "__", "underline", "Underline"}, {"~", "~", "strikethrough", "Strikethrough"}, {"||", "||", "spoiler", "Spoiler"},
		{"![", "]", "", "CustomEmoji"},
	}, legacyDelimiters...)
)

// delimiterAt returns the delimiter that opens at the start of text.
func delimiterAt(text string, all []delimiter) (delimiter, bool) {
	for _, d := range all {
		if strings.HasPrefix(text, d.opening) {
			return d, true
		}
	}
	return delimiter{}, false
}

// A markdownParser holds the state of either Markdown mode.
type markdownParser struct {
	builder
	size    int    // of the input, in bytes
	rest    string // the unread input
	inQuote bool
	midLine bool // the current line has text, so a quote cannot begin
}

func (p *markdownParser) position() int { return p.size - len(p.rest) }

// skip consumes prefix if the unread input starts with it.
func (p *markdownParser) skip(prefix string) (found bool) {
	p.rest, found = strings.CutPrefix(p.rest, prefix)
	return found
}

func (p *markdownParser) copyByte() {
	if c := p.rest[0]; c != '\r' {
		p.midLine = c != '\n'
	}
	p.write(p.rest[:1])
	p.rest = p.rest[1:]
}

// openDelimiter consumes an opening marker. For a code block, that includes the language and a line break.
func (p *markdownParser) openDelimiter(d delimiter) {
	p.begin(d.kind, "", d.opening, p.position())
	p.skip(d.opening)
	if d.kind != "pre" {
		return
	}
	if end := strings.IndexAny(p.rest, " \t\r\n`"); end > 0 && p.rest[end] != '`' {
		p.innermost().Value, p.rest = p.rest[:end], p.rest[end:]
	}
	p.skip("\r")
	p.skip("\n")
}

// Markdown is like HTML, for the legacy parse mode "Markdown", whose entities cannot be nested.
func Markdown(input string) (string, []Entity, error) {
	p := markdownParser{size: len(input), rest: input}
	for p.rest != "" {
		d, opens := delimiterAt(p.rest, legacyDelimiters)
		if !opens {
			if _, escapable := delimiterAt(p.rest[1:], legacyDelimiters); escapable {
				p.skip(`\`)
			}
			p.copyByte()
			continue
		}
		p.openDelimiter(d)
		text, rest, closed := strings.Cut(p.rest, d.closing)
		if !closed {
			return "", nil, errorAt(p.innermost().position, "Can't find end of the entity starting")
		}
		p.write(text)
		p.rest = rest
		if d.kind == "text_link" && p.skip("(") {
			p.innermost().Value, p.rest, _ = strings.Cut(p.rest, ")")
		}
		p.end()
	}
	return p.result()
}

// reserved lists the characters that MarkdownV2 requires to be escaped outside code.
const reserved = "_*[]()~`>#+-=|{}.!"

// MarkdownV2 is like HTML, for the parse mode "MarkdownV2".
func MarkdownV2(input string) (string, []Entity, error) {
	p := markdownParser{size: len(input), rest: input}
	for p.rest != "" {
		if err := p.stepV2(); err != nil {
			return "", nil, err
		}
	}
	if p.innermost().Type == "blockquote" {
		p.end()
	}
	if len(p.open) > 0 {
		return "", nil, p.unclosed()
	}
	return p.result()
}

// stepV2 consumes one marker, or one byte of text.
func (p *markdownParser) stepV2() error {
	c := p.rest[0]
	kind := p.innermost().Type
	switch inCode := kind == "code" || kind == "pre"; {
	case p.skipEscape(), inCode && c != '`':
	case p.inQuote && endsQuote(p.rest):
		if kind != "blockquote" {
			return p.unclosed()
		}
		p.end()
		p.inQuote = false
	case strings.IndexByte(reserved, c) >= 0:
		return p.marker()
	}
	p.copyByte()
	return nil
}

// skipEscape consumes a backslash that escapes the next character.
func (p *markdownParser) skipEscape() bool {
	return len(p.rest) > 1 && p.rest[1] > 0 && p.rest[1] <= '~' && p.skip(`\`)
}

// endsQuote reports whether rest starts at the end of a quote's last line.
func endsQuote(rest string) bool {
	rest = strings.TrimPrefix(rest, "\r")
	return rest == "" || rest[0] == '\n' && !strings.HasPrefix(rest[1:], ">")
}

// marker consumes the marker that a reserved character starts.
func (p *markdownParser) marker() error {
	current, isOpen := delimiterAt(p.innermost().marker, v2Delimiters)
	next, opens := delimiterAt(p.rest, v2Delimiters)
	switch {
	case current.kind == "italic" && next.kind == "underline": // "__" is matched greedily.
		p.openDelimiter(next)
	case isOpen && p.skip(current.closing):
		return p.closeDelimiter(current)
	case p.inQuote && next.kind == "spoiler" && endsQuote(p.rest[2:]): // This marks an expandable quote.
		p.skip("||")
	case opens:
		p.openDelimiter(next)
	case !p.midLine && p.skip(">"):
		if !p.inQuote {
			p.begin("blockquote", "", ">", p.position()-1)
			p.inQuote = true
		}
	default:
		return SyntaxError(fmt.Sprintf(`Character '%c' is reserved and must be escaped with the preceding '\'`, p.rest[0]))
	}
	return nil
}

// closeDelimiter ends an entity whose closing marker has been consumed, and reads a link's URL.
func (p *markdownParser) closeDelimiter(d delimiter) error {
	var url strings.Builder
	if d.closing == "]" && p.skip("(") {
		for start := p.position(); !p.skip(")"); p.rest = p.rest[1:] {
			if p.rest == "" {
				return errorAt(start, "Can't find end of a URL")
			}
			p.skipEscape()
			url.WriteByte(p.rest[0])
		}
		p.innermost().Value = url.String()
	}
	if d.opening == "![" && !strings.HasPrefix(url.String(), "tg://emoji") && !strings.HasPrefix(url.String(), "tg://time") {
		return SyntaxError("The entity must contain a tg://emoji or tg://time URL")
	}
	p.end()
	return nil
}

func (p *markdownParser) unclosed() error {
	d, _ := delimiterAt(p.innermost().marker, v2Delimiters)
	return errorAt(p.innermost().position, "Can't find end of %s entity", d.name)
}

package parsemode

import (
	"fmt"
	"regexp"
	"strings"

	"golang.org/x/net/html"
)

// entityByTag lists the supported tags. Custom emoji and times keep only their fallback text.
var entityByTag = map[string]string{
	"b": "bold", "strong": "bold", "i": "italic", "em": "italic", "u": "underline", "ins": "underline",
	"s": "strikethrough", "strike": "strikethrough", "del": "strikethrough", "tg-spoiler": "spoiler", "span": "spoiler",
	"a": "text_link", "code": "code", "pre": "pre", "blockquote": "blockquote", "tg-emoji": "", "tg-time": "",
}

// characterReference matches the references that Telegram decodes. Decoding all of HTML's would corrupt
// URLs such as "/?a=1&copy=2".
var characterReference = regexp.MustCompile(`&(?:(?:lt|gt|amp|quot)\b|#[0-9]{1,7}|#x[0-9a-fA-F]{1,6});?`)

// HTML parses the parse mode "HTML". It returns the entities in the order of Compare, or a SyntaxError.
func HTML(input string) (string, []Entity, error) {
	var b builder
	tokens := html.NewTokenizer(strings.NewReader(input))
	for position := 0; position < len(input); {
		kind := tokens.Next()
		raw := input[position : position+len(tokens.Raw())]
		var err error
		switch {
		case kind == html.TextToken && !strings.Contains(raw, "<"):
			b.write(unescape(raw))
		case kind == html.StartTagToken:
			err = b.startTag(parseTag(raw), position)
		case kind == html.EndTagToken:
			err = b.endTag(tokens.Token().Data, position)
		case raw == "</>":
			err = b.endTag(b.innermost().marker, position)
		default:
			err = invalidTag(input, position+max(0, strings.Index(raw, "<")))
		}
		if err != nil {
			return "", nil, err
		}
		position += len(raw)
	}
	if len(b.open) > 0 {
		return "", nil, SyntaxError(fmt.Sprintf("Can't find end tag corresponding to start tag %q", b.innermost().marker))
	}
	for i, e := range b.entities {
		if e.Type == "code" {
			b.entities[i].Value = "" // Only a code block has a language.
		}
	}
	return b.result()
}

func unescape(s string) string {
	return characterReference.ReplaceAllStringFunc(s, html.UnescapeString)
}

// parseTag parses a start tag, and leaves the character references in its attributes as they are.
func parseTag(raw string) html.Token {
	tokens := html.NewTokenizer(strings.NewReader(strings.ReplaceAll(raw, "&", "&amp;")))
	tokens.Next()
	return tokens.Token()
}

// invalidTag returns the error for a "<" that does not begin a supported tag.
func invalidTag(input string, position int) error {
	rest := input[position+1:]
	end := strings.IndexAny(rest, "> \t\r\n")
	switch {
	case strings.HasPrefix(rest, "/"):
		return errorAt(position, "Unclosed end tag")
	case end < 0 || entityByTag[rest[:end]] != "":
		return errorAt(position, "Unclosed start tag")
	}
	return errorAt(position, "Unsupported start tag %q", strings.ToLower(rest[:end]))
}

func (b *builder) startTag(tag html.Token, position int) error {
	kind, supported := entityByTag[tag.Data]
	language, hasLanguage := strings.CutPrefix(attribute(tag, "class"), "language-")
	var value string
	switch {
	case !supported:
		return errorAt(position, "Unsupported start tag %q", tag.Data)
	case tag.Data == "span" && attribute(tag, "class") != "tg-spoiler":
		return errorAt(position, `Tag "span" must have class "tg-spoiler"`)
	case tag.Data == "a":
		value = attribute(tag, "href")
	case tag.Data == "code" && hasLanguage:
		value = language
	}
	b.begin(kind, value, tag.Data, position)
	return nil
}

func attribute(tag html.Token, name string) string {
	for _, a := range tag.Attr {
		if a.Key == name {
			return unescape(a.Val)
		}
	}
	return ""
}

func (b *builder) endTag(name string, position int) error {
	open := b.innermost()
	switch {
	case len(b.open) == 0:
		return errorAt(position, "Unexpected end tag")
	case name != open.marker:
		return SyntaxError(fmt.Sprintf(`Unmatched end tag at byte offset %d, expected "</%s>", found "</%s>"`, position, open.marker, name))
	}
	if last := len(b.entities) - 1; name == "pre" && last >= 0 { // <pre><code>…</code></pre> is one code block.
		if code := b.entities[last]; code.Type == "code" && code.Offset == open.Offset && code.End() == b.length {
			open.Value = code.Value
			b.entities = b.entities[:last]
		}
	}
	b.end()
	return nil
}

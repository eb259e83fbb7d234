package previews

import (
	"bytes"
	"cmp"
	"io"
	"maps"
	"mime"
	"net/url"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/net/html"
	"golang.org/x/net/html/charset"

	"kith/actors/conversation"
)

// maxTokenBytes limits a tag, because its attributes take many times its size in memory. Inline scripts
// count too, and can be this long.
const maxTokenBytes = 1 << 20

// parsePage reads a page's Open Graph metadata (https://ogp.me), and falls back to Twitter Cards and plain
// HTML. base is the page's URL. After a read error, it uses the part that has arrived.
func parsePage(body io.Reader, contentType string, base *url.URL) page {
	var raw bytes.Buffer
	meta := scanMetadata(io.TeeReader(body, &raw))
	// charset.NewReader would miss a declaration after the first 1,024 bytes, and assume Windows-1252.
	label := cmp.Or(charsetOf(contentType), meta["charset"], charsetOf(meta["content-type"]))
	if encoding, name := charset.Lookup(label); encoding != nil && name != "utf-8" {
		meta = scanMetadata(encoding.NewDecoder().Reader(&raw))
	} else if label == "" { // Without a declaration, text that is not UTF-8 would be garbled.
		maps.DeleteFunc(meta, func(_, value string) bool { return !utf8.ValidString(value) })
	}
	p := page{
		title:       oneLine(cmp.Or(meta["og:title"], meta["twitter:title"], meta["title"]), conversation.MaxPreviewTitleChars),
		description: oneLine(cmp.Or(meta["og:description"], meta["twitter:description"], meta["description"]), conversation.MaxPreviewDescriptionChars),
	}
	if image := cmp.Or(meta["og:image"], meta["twitter:image"]); image != "" {
		if u, err := base.Parse(image); err == nil {
			p.imageURL = u.String()
		}
	}
	return p
}

func charsetOf(contentType string) string {
	_, params, _ := mime.ParseMediaType(contentType) // An invalid type has no parameters.
	return params["charset"]
}

// scanMetadata returns the first value of each <meta> name, along with "title" and "charset". It stops at
// <body> if it has found a title.
func scanMetadata(r io.Reader) map[string]string {
	meta := map[string]string{}
	add := func(name, value string) {
		name = strings.ToLower(name)
		meta[name] = cmp.Or(meta[name], strings.TrimSpace(value))
	}
	z := html.NewTokenizer(r)
	z.SetMaxBuf(maxTokenBytes)
	for kind := z.Next(); kind != html.ErrorToken; kind = z.Next() {
		if kind != html.StartTagToken && kind != html.SelfClosingTagToken {
			continue
		}
		switch tag, more := z.TagName(); string(tag) {
		case "title":
			if z.Next() == html.TextToken {
				add("title", string(z.Text()))
			}
		case "meta":
			attrs := map[string]string{}
			for more {
				var key, value []byte
				key, value, more = z.TagAttr()
				attrs[string(key)] = string(value)
			}
			add("charset", attrs["charset"])
			add(cmp.Or(attrs["property"], attrs["name"], attrs["http-equiv"]), attrs["content"])
		case "body":
			if meta["title"] != "" || meta["og:title"] != "" {
				return meta
			}
		}
	}
	return meta
}

// oneLine returns s as valid UTF-8 of at most maxChars characters. It collapses white space, and drops
// control characters.
func oneLine(s string, maxChars int) string {
	var line []rune
	for _, r := range s {
		switch {
		case unicode.IsSpace(r):
			if len(line) > 0 && line[len(line)-1] != ' ' {
				line = append(line, ' ')
			}
		case r != unicode.ReplacementChar && !unicode.In(r, unicode.Cc, unicode.Bidi_Control):
			line = append(line, r)
		}
		if len(line) > maxChars {
			return string(line[:maxChars-1]) + "…"
		}
	}
	return string(line)
}

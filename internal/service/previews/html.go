package previews

import (
	"bufio"
	"bytes"
	"cmp"
	"io"
	"maps"
	"mime"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/net/html"
	"golang.org/x/net/html/charset"

	"kith.example/actors/conversation"
)

// maxRefreshSeconds is the longest delay of a refresh that counts as a redirect. A page that waits longer is
// meant to be read.
const maxRefreshSeconds = 10

// parsePage reads a page's Open Graph metadata (https://ogp.me), and falls back to Twitter Cards and plain
// HTML. base is the page's URL. After a read error, it uses the part that has arrived.
func parsePage(body io.Reader, header http.Header, base *url.URL) page {
	meta := decodeMetadata(bufio.NewReader(body), charsetOf(header.Get("Content-Type")))
	cardTitle := cmp.Or(meta["og:title"], meta["twitter:title"])
	if target := refreshTarget(cmp.Or(header.Get("Refresh"), meta["refresh"]), base); target != "" && cardTitle == "" {
		return page{refreshURL: target}
	}
	return page{
		title:       oneLine(cmp.Or(cardTitle, meta["title"]), conversation.MaxPreviewTitleChars),
		description: oneLine(cmp.Or(meta["og:description"], meta["twitter:description"], meta["description"]), conversation.MaxPreviewDescriptionChars),
		imageURL:    resolve(base, cmp.Or(openGraphImage(meta), meta["twitter:image"], meta["twitter:image:src"])),
	}
}

func openGraphImage(meta map[string]string) string {
	return cmp.Or(meta["og:image"], meta["og:image:url"], meta["og:image:secure_url"])
}

var byteOrderMarks = map[string]string{"\xef\xbb\xbf": "utf-8", "\xfe\xff": "utf-16be", "\xff\xfe": "utf-16le"}

// decodeMetadata returns a page's metadata in UTF-8. A byte order mark overrides the header's charset, which
// overrides the page's own declaration (HTML, "Determining the character encoding"). charset.NewReader would
// miss a declaration after the first 1,024 bytes, and assume Windows-1252.
func decodeMetadata(body *bufio.Reader, headerCharset string) map[string]string {
	encoding, _ := charset.Lookup(headerCharset)
	for mark, label := range byteOrderMarks {
		if start, _ := body.Peek(len(mark)); string(start) == mark { // A shorter page has no mark.
			encoding, _ = charset.Lookup(label)
		}
	}
	if encoding != nil {
		return scanMetadata(encoding.NewDecoder().Reader(body))
	}
	var raw bytes.Buffer
	meta := scanMetadata(io.TeeReader(body, &raw))
	encoding, name := charset.Lookup(cmp.Or(meta["charset"], charsetOf(meta["content-type"])))
	switch {
	case encoding == nil: // Without a declaration, text that is not UTF-8 would be garbled.
		maps.DeleteFunc(meta, func(_, value string) bool { return !utf8.ValidString(value) })
	case !strings.HasPrefix(name, "utf-"): // A declaration that was readable as ASCII cannot be in UTF-16.
		return scanMetadata(encoding.NewDecoder().Reader(&raw))
	}
	return meta
}

func charsetOf(contentType string) string {
	_, params, _ := mime.ParseMediaType(contentType) // An invalid type has no parameters.
	return params["charset"]
}

// scanMetadata returns the first value of each <meta> name, along with "title" and "charset". It stops at
// <body> if it has found an Open Graph title and image. Pages that are streamed have them in the body.
func scanMetadata(r io.Reader) map[string]string {
	meta := map[string]string{}
	add := func(name, value string) {
		name = strings.ToLower(name)
		meta[name] = cmp.Or(meta[name], strings.TrimSpace(value))
	}
	z := html.NewTokenizer(r)
	embedded := 0 // counts the open elements in which a <title> is not the page's
	for kind := z.Next(); kind != html.ErrorToken; kind = z.Next() {
		name, hasAttributes := z.TagName()
		tag := string(name)
		switch embeds := tag == "svg" || tag == "math" || tag == "template"; {
		case embeds && kind == html.StartTagToken:
			embedded++
		case embeds && kind == html.EndTagToken:
			embedded = max(0, embedded-1)
		case kind == html.EndTagToken:
		case tag == "meta" && hasAttributes:
			attrs := metaAttributes(z)
			add("charset", attrs["charset"])
			for _, key := range []string{"property", "name", "http-equiv"} {
				add(attrs[key], attrs["content"])
			}
		case embedded > 0 && kind == html.SelfClosingTagToken:
			z.NextIsNotRawText() // In SVG, <title/> and <style/> are complete.
		case tag == "title" && embedded == 0:
			if z.Next() == html.TextToken {
				add("title", string(z.Text()))
			}
		case tag == "body" && meta["og:title"] != "" && openGraphImage(meta) != "":
			return meta
		}
	}
	return meta
}

// metaAttributes returns the attributes of the current tag that scanMetadata uses.
func metaAttributes(z *html.Tokenizer) map[string]string {
	attrs := map[string]string{}
	for more := true; more; {
		var key, value []byte
		key, value, more = z.TagAttr()
		switch name := string(key); name {
		case "charset", "property", "name", "http-equiv", "content":
			attrs[name] = string(value)
		}
	}
	return attrs
}

// refresh matches a value such as "0; URL='/next'" (HTML, "shared declarative refresh steps"). The first group
// is the delay in seconds, and one of the others is the URL.
var refresh = regexp.MustCompile(`(?is)^\s*(\d*)[\d.]*(?:\s*[;,]|\s)\s*(?:url\s*=\s*)?(?:"([^"]*)|'([^']*)|(.*))`)

// refreshTarget returns the URL that a refresh redirects to, or "" if it is slow or only reloads the page.
func refreshTarget(value string, base *url.URL) string {
	m := refresh.FindStringSubmatch(value)
	if m == nil {
		return ""
	}
	seconds, err := strconv.Atoi("0" + m[1])
	target := resolve(base, m[2]+m[3]+m[4])
	if err != nil || seconds > maxRefreshSeconds || target == resolve(base, base.String()) {
		return ""
	}
	return target
}

// urlWhitespace removes the characters that browsers ignore inside a URL.
var urlWhitespace = strings.NewReplacer("\t", "", "\n", "", "\r", "")

// resolve returns the absolute form of an HTTP URL in a page, without its fragment. It returns "" for any
// other reference.
func resolve(base *url.URL, reference string) string {
	reference, _, _ = strings.Cut(urlWhitespace.Replace(strings.TrimSpace(reference)), "#")
	u, err := base.Parse(reference)
	if reference == "" || err != nil || defaultPorts[u.Scheme] == "" {
		return ""
	}
	return u.String()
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

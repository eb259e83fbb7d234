package publicpages

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf16"

	"kith.example/actors/pb"
	"kith.example/internal/legal"
	"kith.example/internal/links"
)

// A Language holds the translations and date formats for one locale.
type Language struct {
	Code string
	Say  func(english string) string

	name     string // native name, such as "Русский"
	day      string // date layout for time.Format
	weekdays []string
}

// Languages lists the supported languages. The first is the default.
var Languages = []*Language{
	{"en", legal.Translator("en"), "English", "2 January 2006", strings.Fields("Sun Mon Tue Wed Thu Fri Sat")},
	{"ru", legal.Translator("ru"), "Русский", "02.01.2006", strings.Fields("Вс Пн Вт Ср Чт Пт Сб")},
	{"zh", legal.Translator("zh"), "中文", "2006年1月2日", strings.Fields("周日 周一 周二 周三 周四 周五 周六")},
}

// Count translates a format string and substitutes n for its %d.
func (l *Language) Count(english string, n int) string { return fmt.Sprintf(l.Say(english), n) }

// Day formats a date.
func (l *Language) Day(t time.Time) string { return t.Format(l.day) }

// A span is a run of plain or linked text.
type span struct{ Text, Link string }

// maxSpans limits a text to about 50 links, at two spans each. Later links stay plain text, because links
// are much slower to render.
const maxSpans = 100

// spans splits text into plain and linked spans, using both link entities and detected URLs.
func spans(text *pb.Text) (all []span) {
	units := utf16.Encode([]rune(text.Text))
	done := 0
	for _, e := range slices.SortedFunc(slices.Values(text.Entities), func(a, b *pb.TextEntity) int { return cmp.Compare(a.Offset, b.Offset) }) {
		from := int(e.Offset)
		to := int(e.Offset) + int(e.Length)
		address := webAddress(e.Value)
		if e.Type != "link" || address == nil || from < done || to > len(units) {
			continue
		}
		all = appendPlain(all, string(utf16.Decode(units[done:from])))
		done = from
		if len(all) >= maxSpans {
			break
		}
		all = append(all, span{string(utf16.Decode(units[from:to])), address.String()})
		done = to
	}
	return appendPlain(all, string(utf16.Decode(units[done:])))
}

// appendPlain appends a text without entities, and turns its URLs into links.
func appendPlain(all []span, text string) []span {
	done, next := 0, 0
	for range (maxSpans - len(all)) / 2 {
		l, found := links.FindURL(text[next:])
		if !found {
			break
		}
		from := next + l.From
		next += l.To
		link := text[from:next]
		if strings.EqualFold(link[:len("www.")], "www.") {
			link = "https://" + link
		}
		if address := webAddress(link); address != nil {
			all = append(all, span{Text: text[done:from]}, span{text[from:next], address.String()})
			done = next
		}
	}
	if done < len(text) {
		all = append(all, span{Text: text[done:]})
	}
	return all
}

// webAddress parses an HTTP or HTTPS URL, and returns nil if it is invalid. It rejects URLs with userinfo,
// which can disguise the real host.
func webAddress(text string) *url.URL {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil {
		return nil
	}
	return u
}

// summary collapses whitespace in text and truncates it to summaryChars.
func summary(text string) string {
	line := []rune(strings.Join(strings.Fields(text), " "))
	if len(line) > summaryChars {
		line = append(line[:summaryChars-1], '…')
	}
	return string(line)
}

func initial(name string) string {
	for _, r := range name {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return string(unicode.ToUpper(r))
		}
	}
	return ""
}

// hues is the number of color classes in the stylesheet. Classes are needed because the Content Security
// Policy forbids inline styles.
const hues = 8

func hue(name string) int { return int(crc32.ChecksumIEEE([]byte(name)) % hues) }

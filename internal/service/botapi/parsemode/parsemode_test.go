package parsemode

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

type parser func(string) (string, []Entity, error)

// describe returns "text | type offset length value | ...".
func describe(text string, entities []Entity) string {
	for _, e := range entities {
		text += strings.TrimRight(fmt.Sprintf(" | %s %d %d %s", e.Type, e.Offset, e.Length, e.Value), " ")
	}
	return text
}

// Each case is an input, and the description of its result or its error.
var (
	htmlCases = [][2]string{
		{"", ""},
		{"😀<b>a<EM>я😀</em></b >", "😀aя😀 | bold 2 4 | italic 3 3"},
		{"<ins><del>a</></ins><b></b>", "a | underline 0 1 | strikethrough 0 1"},
		{`<span class="tg-spoiler">a</span><tg-spoiler>b</tg-spoiler>`, "ab | spoiler 0 1 | spoiler 1 1"},
		{`<a href='http://x.org/?a=1&amp;b=>&copy=2'>a</a> <a>x.org</a>`, "a x.org | text_link 0 1 http://x.org/?a=1&b=>&copy=2 | text_link 2 5 x.org"},
		{`<a href="https://example.org/?a=1&reg_id=5&not_before=7">x</a>`, "x | text_link 0 1 https://example.org/?a=1&reg_id=5&not_before=7"},
		{`<a href=//x.org/?a&copy&para;&amp;lt;&#38;&quot;>x</a>`, `x | text_link 0 1 //x.org/?a&copy&para;&lt;&"`},
		{`<pre><code class="language-go">a</code></pre><code class="language-go">b</code>`, "ab | pre 0 1 go | code 1 1"},
		{"<blockquote expandable>a\nb</blockquote>", "a\nb | blockquote 0 3"},
		{`<tg-emoji emoji-id="1">👍</tg-emoji><tg-time unix="1">now</tg-time>`, "👍now"},
		{"&lt;&gt;&amp;lt;&quot;&#34;&#x1F600; & > &nbsp; ?a&copy=1&ltd=2", `<>&lt;""😀 & > &nbsp; ?a&copy=1&ltd=2`},
		{"<b>a", `Can't find end tag corresponding to start tag "b"`},
		{"a</b>", "Unexpected end tag at byte offset 1"},
		{"<b><i>a</b></i>", `Unmatched end tag at byte offset 7, expected "</i>", found "</b>"`},
		{"я<br>", `Unsupported start tag "br" at byte offset 2`},
		{"<br/>", `Unsupported start tag "br/" at byte offset 0`},
		{"1 < 2", `Unsupported start tag "" at byte offset 2`},
		{"<!-- a -->", `Unsupported start tag "!--" at byte offset 0`},
		{`a<a href="x`, "Unclosed start tag at byte offset 1"},
		{"<b>a</b", "Unclosed end tag at byte offset 4"},
		{"<span>a</span>", `Tag "span" must have class "tg-spoiler" at byte offset 0`},
	}
	markdownV2Cases = [][2]string{
		{`😀*a _я ~b ||c||~_* __d__\. \\ \я`, `😀a я b c d. \ \я | bold 2 7 | italic 4 5 | strikethrough 6 3 | spoiler 8 1 | underline 10 1`},
		{"___a_**__", "a | underline 0 1 | italic 0 1"},
		{"_a __b__ c_", "a b c | italic 0 5 | underline 2 1"},
		{`[*a*](http://x.org/(a_b\)) [x\.org]`, "a x.org | text_link 0 1 http://x.org/(a_b) | bold 0 1 | text_link 2 5 x.org"},
		{"`a.*\\``", "a.*` | code 0 4"},
		{"```go\na.b\n``````c```", "a.b\nc | pre 0 4 go | pre 4 1"},
		{">a\n>*b*\nc\n>d", "a\nb\nc\nd | blockquote 0 3 | bold 2 1 | blockquote 6 1"},
		{">a\n**>b\n>c||\nd", "a\nb\nc\nd | blockquote 0 1 | blockquote 2 3"},
		{">||a||", "a | blockquote 0 1 | spoiler 0 1"},
		{"![👍](tg://emoji?id=1)", "👍"},
		{"a.", `Character '.' is reserved and must be escaped with the preceding '\'`},
		{"a > b", `Character '>' is reserved and must be escaped with the preceding '\'`},
		{"a|b", `Character '|' is reserved and must be escaped with the preceding '\'`},
		{"я*a", "Can't find end of Bold entity at byte offset 2"},
		{"*a_b*c_", "Can't find end of Italic entity at byte offset 6"},
		{">*a\nb*", "Can't find end of Bold entity at byte offset 1"},
		{"[a](x", "Can't find end of a URL at byte offset 4"},
		{"![a](http://x.org)", "The entity must contain a tg://emoji or tg://time URL"},
	}
	markdownCases = [][2]string{
		{"😀*a_b* _c_ `d`. (e)!", "😀a_b c d. (e)! | bold 2 3 | italic 6 1 | code 8 1"},
		{`a\_b \. **c** \`, `a_b \. c \`},
		{"[a](http://x.org/_) [b]", "a b | text_link 0 1 http://x.org/_ | text_link 2 1 b"},
		{"```go\r\na`b```", "a`b | pre 0 3 go"},
		{"snake_case", "Can't find end of the entity starting at byte offset 5"},
	}
)

func TestHTML(t *testing.T)       { testParser(t, HTML, htmlCases) }
func TestMarkdownV2(t *testing.T) { testParser(t, MarkdownV2, markdownV2Cases) }
func TestMarkdown(t *testing.T)   { testParser(t, Markdown, markdownCases) }

func testParser(t *testing.T, parse parser, cases [][2]string) {
	for _, c := range cases {
		text, entities, err := parse(c[0])
		got := describe(text, entities)
		if err != nil {
			got = err.Error()
		}
		if got != c[1] {
			t.Errorf("parse(%q) = %q, want %q", c[0], got, c[1])
		}
	}
}

func TestNormalize(t *testing.T) {
	for _, c := range []struct {
		text     string
		entities []Entity
		want     string
	}{
		{"\n ab \n", []Entity{{"bold", 3, 2, ""}, {"italic", 5, 1, ""}}, "ab | bold 1 1"},
		{"\n  a", []Entity{{"pre", 1, 3, "go"}}, "  a | pre 0 3 go"},
		{" \n", []Entity{{"bold", 0, 2, ""}}, ""},
		{"abc", []Entity{{"spoiler", 1, 2, ""}, {"bold", 0, 2, ""}, {"code", 0, 0, ""}}, "abc | bold 0 2 | spoiler 1 1 | spoiler 2 1"},
		{"a", slices.Repeat([]Entity{{"bold", 0, 1, ""}}, MaxEntities+1), "a" + strings.Repeat(" | bold 0 1", MaxEntities)},
	} {
		if got := describe(Normalize(c.text, c.entities)); got != c.want {
			t.Errorf("Normalize(%q, %v) = %q, want %q", c.text, c.entities, got, c.want)
		}
	}
}

func TestDetect(t *testing.T) {
	detect := func(input string) (string, []Entity, error) {
		text, marked, err := HTML(input)
		return "", Detect(text, marked), err
	}
	testParser(t, detect, [][2]string{
		{"/start@shop_bot 😀\u00a0/help.", " | bot_command 0 15 /start@shop_bot | bot_command 19 5 /help"},
		{"and/or /usr/bin /старт 1.5 notes.txt C# #1 a@b Done.", ""},
		{"@ann,#чай a.b@x.org", " | mention 0 4 @ann | hashtag 5 4 #чай | email 10 9 a.b@x.org"},
		{"(https://x.org/@ann#top).", " | url 1 22 https://x.org/@ann#top"},
		{"X.org/a_(b), я.рф a.github.io", " | url 0 11 X.org/a_(b) | url 13 4 я.рф | url 18 11 a.github.io"},
		{"[https://example.org/a]", " | url 1 21 https://example.org/a"},
		{"(see https://example.org/wiki/Tide_(sea))", " | url 5 35 https://example.org/wiki/Tide_(sea)"},
		{"“https://example.org/a” https://example.org/a…", " | url 1 21 https://example.org/a | url 24 21 https://example.org/a"},
		{"192.168.1.10:8080/x", " | url 0 19 192.168.1.10:8080/x"},
		{"#قایق\u200cرانی #col·legi", " | hashtag 0 10 #قایق\u200cرانی | hashtag 11 9 #col·legi"},
		{"#a,x.org/#b，@ann.dev", " | hashtag 0 2 #a | url 3 8 x.org/#b | mention 12 4 @ann"},
		{"<code>/a</code> <a>x.org</a> <b>/b</b>", " | bot_command 9 2 /b"},
	})
}

// FuzzParse checks that any input gives an error or a text that Messages.Send accepts, and that escaping
// preserves any text.
func FuzzParse(f *testing.F) {
	for _, c := range slices.Concat(htmlCases, markdownV2Cases, markdownCases) {
		f.Add(c[0])
	}
	f.Fuzz(func(t *testing.T, input string) {
		if !utf8.ValidString(input) {
			return
		}
		for _, parse := range []parser{HTML, MarkdownV2, Markdown} {
			if text, entities, err := parse(input); err == nil {
				checkEntities(t, text, entities)
				checkEntities(t, text, Detect(text, nil))
				text, entities = Normalize(text, append(entities, Detect(text, nil)...))
				checkEntities(t, text, entities)
			}
		}
		markdown := input
		for _, c := range `\` + reserved {
			markdown = strings.ReplaceAll(markdown, string(c), `\`+string(c))
		}
		testParser(t, MarkdownV2, [][2]string{{markdown, input}})
		testParser(t, HTML, [][2]string{{strings.NewReplacer("&", "&amp;", "<", "&lt;").Replace(input), input}})
	})
}

func checkEntities(t *testing.T, text string, entities []Entity) {
	t.Helper()
	valid := utf8.ValidString(describe(text, entities))
	for i, e := range entities {
		crosses := func(next Entity) bool { return next.Offset < e.Offset || next.Offset < e.End() && next.End() > e.End() }
		valid = valid && e.Offset >= 0 && e.Length > 0 && e.End() <= units(text) && !slices.ContainsFunc(entities[i:], crosses)
	}
	if !valid {
		t.Errorf("invalid result %q", describe(text, entities))
	}
}

package export

import (
	"strconv"
	"time"
)

// markup is an HTML buffer. User content must be appended with the text method, which escapes it.
type markup []byte

// raw appends HTML without escaping. Never pass it user content.
func (m markup) raw(html string) markup { return append(m, html...) }

// text appends s, escaped for use in an element or a quoted attribute. It drops ASCII control characters
// other than newline and tab.
func (m markup) text(s string) markup {
	from := 0
	for i := range len(s) {
		escaped := ""
		switch c := s[i]; {
		case c == '<':
			escaped = "&lt;"
		case c == '>':
			escaped = "&gt;"
		case c == '&':
			escaped = "&amp;"
		case c == '"':
			escaped = "&#34;"
		case c == '\'':
			escaped = "&#39;"
		case c >= ' ' && c != 0x7F || c == '\n' || c == '\t':
			continue
		}
		m = append(append(m, s[from:i]...), escaped...)
		from = i + 1
	}
	return append(m, s[from:]...)
}

func (m markup) number(n uint64) markup { return strconv.AppendUint(m, n, 10) }

// timestamp appends at, given in Unix milliseconds, as a UTC date and time.
func (m markup) timestamp(at int64) markup {
	return time.UnixMilli(at).UTC().AppendFormat(m, "2006-01-02 15:04")
}

// head starts a page. up is the relative path to the archive root, and is empty for the index page.
func (w *writer) head(title, up string) markup {
	m := make(markup, 0, pageBytes/4).raw(`<!doctype html><html lang="`).text(w.Language).raw(`"><head><meta charset="utf-8">`)
	m = m.raw(`<meta name="viewport" content="width=device-width,initial-scale=1">`)
	// Some browsers do not treat local files as 'self', and Android opens them with the content: scheme.
	m = m.raw(`<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; img-src 'self' file: content:">`)
	m = m.raw("<title>").text(title).raw("</title><style>").raw(style).raw("</style></head><body>")
	if up != "" {
		m = m.raw(`<a class="home" href="`).raw(up).raw(`index.html">← `).text(w.say("Your data")).raw("</a>")
	}
	return m.raw(`<h1 dir="auto">`).text(title).raw("</h1>")
}

func (m markup) end() []byte { return m.raw("</body></html>\n") }

// style is inlined in every page, because some phones extract only the file being opened from a ZIP.
const style = `:root{color-scheme:light dark;--page:light-dark(#fff,#151a19);--well:light-dark(#eef1f0,#222928);--line:light-dark(#e2e7e5,#28302e);` +
	`--ink:light-dark(#15201d,#e8eeec);--soft:light-dark(#4c5a56,#a9b5b1);--accent:light-dark(#0b7268,#4fc3b3);--mine:light-dark(#dcf0ec,#143c37)}` +
	`*{box-sizing:border-box;margin:0}body{max-width:44rem;margin:0 auto;padding:24px 16px 64px;background:var(--page);color:var(--ink);` +
	`font:15px/22px -apple-system,"Segoe UI",Roboto,"Noto Sans","PingFang SC","Microsoft YaHei UI","Noto Sans CJK SC",sans-serif;overflow-wrap:anywhere}` +
	`h1{font-size:26px;line-height:32px;letter-spacing:-.015em;margin:8px 0 12px}h2{font-size:17px;margin:32px 0 8px}a{color:var(--accent);text-decoration:none}a:hover{text-decoration:underline}` +
	`.lead{font-size:17px;line-height:25px}.soft,time,footer{color:var(--soft)}time,footer{font-size:13px}footer{margin-top:40px}` +
	`.list{list-style:none;padding:0;border:1px solid var(--line);border-radius:12px}.list li+li{border-top:1px solid var(--line)}` +
	`.list a{display:flex;flex-wrap:wrap;justify-content:space-between;gap:0 16px;padding:10px 14px;color:inherit}.list b{font-weight:550}.list .soft{font-size:13px}` +
	`.titled{padding:10px 14px}.titled a{padding:2px 0;color:var(--accent)}` +
	`.day{text-align:center;margin:24px 0 8px;color:var(--soft);font-size:13px}` +
	`article{width:fit-content;max-width:88%;margin:4px 0;padding:7px 12px;border-radius:14px;background:var(--well)}article.mine{margin-inline-start:auto;background:var(--mine)}` +
	`article header{display:flex;gap:10px;align-items:baseline;font-size:13px}article header b{color:var(--accent)}article p{white-space:pre-wrap}article i{color:var(--soft)}` +
	`img{display:block;max-width:100%;max-height:20rem;margin:4px 0;border-radius:8px}` +
	`blockquote{border-inline-start:3px solid var(--accent);padding-inline-start:8px;margin:2px 0 4px;color:var(--soft);font-size:13px;white-space:pre-wrap}` +
	`dl{display:grid;grid-template-columns:minmax(7rem,30%) 1fr;gap:2px 16px;padding:10px 14px;border:1px solid var(--line);border-radius:12px;margin:8px 0}` +
	`dt{color:var(--soft)}dd{white-space:pre-wrap}nav{display:flex;gap:24px;margin-top:32px}nav a[rel=next]{margin-inline-start:auto}`

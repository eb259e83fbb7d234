package adminapi

import (
	"encoding/json"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/valyala/fasthttp"
)

// consoleUser simulates a browser that uses the console from one IP address.
type consoleUser struct {
	*consoleSessions
	from, cookie, half string
}

func (u *consoleUser) request(verb, secret string) *fasthttp.RequestCtx {
	ctx := &fasthttp.RequestCtx{}
	ctx.Init(&fasthttp.Request{}, &net.TCPAddr{IP: net.ParseIP(u.from)}, nil)
	ctx.Request.Header.SetMethod(verb)
	ctx.Request.Header.Set(consoleHeader, secret)
	ctx.Request.Header.SetCookie(consoleCookie(ctx), u.cookie)
	return ctx
}

func (u *consoleUser) opens(link ConsoleLink, fields ...string) *consoleUser {
	_, key, _ := strings.Cut(link.Path, "=")
	ctx := u.request(http.MethodPost, key)
	for _, name := range fields {
		ctx.Request.Header.Set(name, "203.0.113.9")
	}
	u.serve(ctx)
	var got struct{ Session string }
	if c, err := http.ParseSetCookie(string(ctx.Response.Header.PeekCookie(consoleCookie(ctx)))); err == nil &&
		json.Unmarshal(ctx.Response.Body(), &got) == nil {
		u.cookie = c.Value
		u.half = got.Session
	}
	return u
}

func TestConsole_LinkSignsInOneLocalBrowser(t *testing.T) {
	t.Parallel()
	now := time.Now()
	ps := &consoleSessions{now: func() time.Time { return now }}
	link := func() ConsoleLink {
		l, _ := ps.issue("root", ConsoleRequest{Sudo: "ann"})
		return l
	}
	here := func() *consoleUser { return &consoleUser{consoleSessions: ps, from: "127.0.0.1"} }
	want := func(what string, u *consoleUser, in bool) {
		t.Helper()
		if name, refused := u.operator(u.request(http.MethodGet, u.half)); (refused == nil) != in || in && name != "root (sudo: ann)" {
			t.Errorf("%s: %q, %v; want signed in: %v", what, name, refused, in)
		}
	}
	first := link()
	want("nothing, while a link is open", here(), false)
	ann := here().opens(first)
	want("a link", ann, true)
	want("the cookie alone", &consoleUser{ps, ann.from, ann.cookie, "x"}, false)
	want("the page's half alone", &consoleUser{ps, ann.from, "", ann.half}, false)
	want("both, elsewhere", &consoleUser{ps, "192.0.2.1", ann.cookie, ann.half}, false)
	want("a link for the second time", here().opens(first), false)
	want("whoever used it first", ann, false)

	seen := link()
	if far := (&consoleUser{consoleSessions: ps, from: "192.0.2.1"}).opens(seen); far.half != "" {
		t.Error("a link works from another machine")
	}
	want("a link that another machine has tried", here().opens(seen), false)
	want("through a proxy", here().opens(link(), "X-Forwarded-For"), false)

	old := link()
	ann = here().opens(link())
	now = now.Add(linkTTL)
	want("an old link", here().opens(old), false)
	want("a young session", ann, true)
	now = now.Add(sessionTTL)
	want("an old session", ann, false)

	ann, other := here().opens(link()), here().opens(link())
	ps.serve(ann.request(http.MethodDelete, ann.half))
	want("after signing out", ann, false)
	want("another browser", other, true)
	_, _ = ps.issue("root", ConsoleRequest{SignOut: true}) // Signing out cannot fail.
	want("after everybody was signed out", other, false)
}

package previews

import (
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/internal/outbound"
)

func TestParsePage(t *testing.T) {
	const gbk = "<title>\xc4\xe3\xba\xc3</title>"
	padding := "<!--" + strings.Repeat(" ", 2000) + "-->"
	large := strings.Repeat("a", 1_200_000)
	base, _ := url.Parse("https://site.example/a/b")
	for _, c := range []struct{ name, contentType, html, want string }{
		{"Open Graph wins", "", `<title>T</title><meta property="og:title" content="A &amp; B"/><meta property="og:description" content="D">` +
			`<meta property="og:image" content="../1.png"><meta property="og:image" content="2.png">`, "A & B|D|https://site.example/1.png"},
		{"Twitter Cards", "", `<meta name=twitter:title content=T><meta name=twitter:image content=//cdn.example/i>`, "T||https://cdn.example/i"},
		{"plain HTML", "", "<TITLE>\n a\n\t&lt;b&gt; </TITLE><META NAME=Description CONTENT=D>", "a <b>|D|"},
		{"metadata in the body", "", `<script>"<title>no</title>"</script><body><meta property=og:title content=T>`, "T||"},
		{"GBK by header", "text/html; charset=gbk", gbk, "你好||"},
		{"GBK by a late tag", "text/html", gbk + padding + `<meta charset="GB2312">`, "你好||"},
		{"Windows-1251 by http-equiv", "", `<meta http-equiv="Content-Type" content="text/html; charset=windows-1251">` + "<title>\xe4\xe0</title>", "да||"},
		{"undeclared UTF-8", "text/html", padding + "<title>你好</title>", "你好||"},
		{"undeclared GBK", "text/html", gbk, "||"},
		{"control characters", "text/html; charset=utf-8", "<title>a\u202eb\x01c\xff</title>", "abc||"},
		{"long title", "", "<title>" + strings.Repeat("я", 201) + "</title>", strings.Repeat("я", 199) + "…||"},
		{"og:image:url", "", `<meta property=og:image:url content=/i>`, "||https://site.example/i"},
		{"og:image:secure_url", "", `<meta property=og:image:secure_url content=/i>`, "||https://site.example/i"},
		{"twitter:image:src", "", `<meta name=twitter:image:src content=/i>`, "||https://site.example/i"},
		{"a line break in a URL", "", "<meta property=og:image content='/a\n b.png'>", "||https://site.example/a%20b.png"},
		{
			"Open Graph after a title",
			"",
			`<title>Site</title><body><meta property=og:title content=T><meta property=og:image content=/i>`,
			"T||https://site.example/i",
		},
		{"only the image in the body", "", `<meta property=og:title content=T><body><meta property=og:image content=/i>`, "T||https://site.example/i"},
		{"titles of icons", "", `<body><svg><svg></svg><title>Menu icon</title></svg><svg/><svg><title/></svg><title>T</title>`, "T||"},
		{"a large style", "", "<style>" + large + "</style><title>T</title>", "T||"},
		{"a large attribute", "", "<link href='data:" + large + "'><title>T</title>", "T||"},
		{"a UTF-8 mark and a wrong header", "text/html; charset=iso-8859-1", "\ufeff<title>Fähre</title>", "Fähre||"},
		{"a UTF-8 mark and a wrong tag", "", "\ufeff<meta charset=gbk><title>Fähre</title>", "Fähre||"},
		{"a UTF-16 mark", "text/html; charset=utf-8", "\xff\xfe<\x00t\x00i\x00t\x00l\x00e\x00>\x00\xe4\x00", "ä||"},
		{"UTF-8 declared as UTF-16", "", `<meta charset="utf-16"><title>Fähre</title>`, "Fähre||"},
		{"an unknown charset in the header", "text/html; charset=none", gbk + "<meta charset=gbk>", "你好||"},
		{"no metadata", "", "<p>Hello", "||"},
	} {
		interrupted := io.MultiReader(strings.NewReader(c.html), iotest.ErrReader(io.ErrUnexpectedEOF))
		p := parsePage(interrupted, http.Header{"Content-Type": {c.contentType}}, base)
		if got := p.title + "|" + p.description + "|" + p.imageURL; got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

// startSite starts a site, and returns a function that fetches one of its pages. The timeout is long,
// so only the other limits can end a fetch.
func startSite(t *testing.T, serve http.HandlerFunc) func(path string) (page, error) {
	site := httptest.NewServer(serve)
	pool := outbound.NewPool(nil, "")
	t.Cleanup(site.Close)
	t.Cleanup(pool.Close)
	transport := New(Deps{Config: Config{PrivateHosts: []string{site.Listener.Addr().String()}}, Pool: pool}).transport(limiter.Party{Tenant: 1})
	return func(path string) (page, error) { return fetchPage(t.Context(), transport, time.Hour, site.URL+path) }
}

func TestFetch_EndlessPageAndImage(t *testing.T) {
	fetch := startSite(t, func(w http.ResponseWriter, r *http.Request) {
		out := io.Writer(w)
		w.Header().Set("Content-Type", "text/html")
		if r.URL.Path == "/gzip" {
			w.Header().Set("Content-Encoding", "gzip")
			out, _ = gzip.NewWriterLevel(w, gzip.BestSpeed)
		}
		_, err := io.WriteString(out, "<title>Endless</title><meta property=og:image content=/image>")
		for err == nil && r.Context().Err() == nil {
			_, err = io.WriteString(out, strings.Repeat("<br>", 1000))
		}
	})
	for _, path := range []string{"/", "/gzip"} {
		if p, err := fetch(path); err != nil || p.title != "Endless" || p.image != nil {
			t.Errorf("%s: got title %q, an image of %d bytes, error %v", path, p.title, len(p.image), err)
		}
	}
}

func TestFetch_LimitsRedirects(t *testing.T) {
	fetch := startSite(t, func(w http.ResponseWriter, r *http.Request) {
		if shorter, ok := strings.CutSuffix(r.URL.Path, "x"); ok {
			http.Redirect(w, r, shorter, http.StatusFound)
			return
		}
		if shorter, ok := strings.CutSuffix(r.URL.Path, "r"); ok {
			_, _ = fmt.Fprintf(w, `<title>Redirecting...</title><meta http-equiv="refresh" content="0;URL=%s">`, shorter)
			return
		}
		_, _ = fmt.Fprintf(w, "<title>Arrived%s</title>", r.Referer())
	})
	for _, hops := range []string{"xxxxxxxxxx", "xxrxxrxxrr"} {
		if p, err := fetch("/" + hops); p.title != "Arrived" {
			t.Errorf("after 10 redirects: got title %q, error %v", p.title, err)
		}
		if _, err := fetch("/" + hops[9:] + hops); !errors.Is(err, errTooManyRedirects) {
			t.Errorf("after 11 redirects: got error %v", err)
		}
	}
}

func TestFetch_FollowsRefresh(t *testing.T) {
	fetch := startSite(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/next" {
			_, _ = io.WriteString(w, "<title>Target</title>")
			return
		}
		w.Header().Set("Refresh", r.FormValue("header"))
		_, _ = io.WriteString(w, "<title>Own</title>"+r.FormValue("html"))
	})
	tag := func(content string) string {
		return "html=" + url.QueryEscape(`<meta http-equiv="Refresh" content="`+content+`">`)
	}
	for query, want := range map[string]string{
		tag("0;URL=/next"): "Target", tag("3 ; url = 'next' "): "Target", tag("0.5,/next"): "Target", "header=0,/next": "Target",
		tag("5"): "Own", tag("600;url=/next"): "Own", tag("0;url=#top"): "Own", tag("0;url=app://next"): "Own",
		tag("0;url=/next") + url.QueryEscape("<meta property=og:title content=Card>"): "Card",
	} {
		if p, err := fetch("/?" + query); p.title != want {
			t.Errorf("%s: got title %q, error %v; want %q", query, p.title, err, want)
		}
	}
}

func TestFetch_KeepsCookiesForOneFetch(t *testing.T) {
	var withoutCookie atomic.Int32
	fetch := startSite(t, func(w http.ResponseWriter, r *http.Request) {
		if _, err := r.Cookie("seen"); err != nil {
			withoutCookie.Add(1)
			http.SetCookie(w, &http.Cookie{Name: "seen", Value: "1", MaxAge: 3600})
			http.Redirect(w, r, "/", http.StatusFound)
			return
		}
		_, _ = io.WriteString(w, "<title>Page</title><meta property=og:image content=/image>")
	})
	for want := int32(1); want <= 2; want++ {
		if p, err := fetch("/"); p.title != "Page" || withoutCookie.Load() != want {
			t.Errorf("fetch %d: got title %q, error %v, %d requests without a cookie", want, p.title, err, withoutCookie.Load())
		}
	}
}

func TestFetch_EscapesQueries(t *testing.T) {
	fetch := startSite(t, func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/":
			w.Header().Set("Location", "/page?from=a b")
			w.WriteHeader(http.StatusFound)
		case "/page":
			_, _ = io.WriteString(w, `<html><meta property=og:image content="/i.png?title=High tide&amp;a=ä%21">`)
		default:
			_, _ = io.WriteString(w, r.URL.RawQuery)
		}
	})
	const want = "title=High%20tide&a=%C3%A4%21"
	if p, err := fetch("/"); string(p.image) != want {
		t.Errorf("the image's query is %q (%v), want %q", p.image, err, want)
	}
}

func TestFetch_LimitsImages(t *testing.T) {
	fetch := startSite(t, func(w http.ResponseWriter, r *http.Request) {
		size, _ := strconv.Atoi(r.URL.RawQuery)
		w.Header().Set("Content-Type", "image/png")
		_, _ = w.Write(make([]byte, size))
	})
	for size, want := range map[int]int{8 << 20: 8 << 20, 8<<20 + 1: 0} {
		if p, err := fetch("/?" + strconv.Itoa(size)); len(p.image) != want {
			t.Errorf("an image of %d bytes: got %d (%v), want %d", size, len(p.image), err, want)
		}
	}
}

func TestFetch_RejectsPrivateAddresses(t *testing.T) {
	private := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the private site got a request") }))
	defer private.Close()
	fetch := startSite(t, func(w http.ResponseWriter, r *http.Request) {
		if to := r.FormValue("to"); to != "" {
			http.Redirect(w, r, to, http.StatusFound)
			return
		}
		w.Header().Set("Refresh", r.FormValue("refresh"))
		_, _ = fmt.Fprintf(w, "<title>Public</title><meta property=og:image content=%q>", private.URL)
	})
	for _, to := range []string{"http://127.0.0.1/", "https://localhost/", "http://169.254.169.254/", "http://[::ffff:10.0.0.1]/"} {
		for _, how := range []string{"to=", "refresh=0,"} {
			_, err := fetch("/?" + how + url.QueryEscape(to))
			if label, _ := outbound.Classify(err); label != outbound.NotPublic {
				t.Errorf("%s%s: got error %v", how, to, err)
			}
		}
	}
	for _, to := range []string{private.URL, "http://site.example:6379/", "file:///etc/passwd"} {
		if _, err := fetch("/?to=" + url.QueryEscape(to)); !errors.Is(err, errPortNotAllowed) {
			t.Errorf("redirect to %s: got error %v", to, err)
		}
	}
	if p, err := fetch("/"); p.title != "Public" || p.image != nil {
		t.Errorf("page with a private image: got %+v, error %v", p, err)
	}
}

func TestAcquire(t *testing.T) {
	now := time.Now()
	for _, c := range []struct {
		name     string
		users    uint64
		finishes bool
		want     int
	}{
		{"one user at once", 1, false, maxUserFetches},
		{"one user in sequence", 1, true, fetchesPerMinute},
		{"many users at once", 100, false, maxFetches * 9 / 16}, // The rest is for other tenants.
		{"many users in sequence", 100, true, 100},
	} {
		s := New(Deps{})
		got := 0
		for i := range uint64(100) {
			if lease, err := s.acquire(entity.UserCaller(1, fmt.Sprint("user", i%c.users), "phone"), now); err == nil {
				got++
				if c.finishes {
					lease.Release()
				}
			}
		}
		if got != c.want {
			t.Errorf("%s: %d fetches were allowed, want %d", c.name, got, c.want)
		}
	}
}

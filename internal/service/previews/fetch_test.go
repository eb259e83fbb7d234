package previews

import (
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"kith/gateway/ratelimit"
	"kith/internal/outbound"
)

func TestParsePage(t *testing.T) {
	const gbk = "<title>\xc4\xe3\xba\xc3</title>"
	padding := "<!--" + strings.Repeat(" ", 2000) + "-->"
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
		{"no metadata", "", "<p>Hello", "||"},
	} {
		interrupted := io.MultiReader(strings.NewReader(c.html), iotest.ErrReader(io.ErrUnexpectedEOF))
		p := parsePage(interrupted, c.contentType, base)
		if got := p.title + "|" + p.description + "|" + p.imageURL; got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

// startSite starts a site, and returns a function that fetches one of its pages. The client has no timeout,
// so only the other limits can end a fetch.
func startSite(t *testing.T, serve http.HandlerFunc) func(path string) (page, error) {
	site, pool := httptest.NewServer(serve), outbound.NewPool()
	t.Cleanup(site.Close)
	t.Cleanup(pool.Close)
	client := New(Deps{Config: Config{PrivateHosts: []string{site.Listener.Addr().String()}}, Pool: pool}).client(1)
	client.Timeout = 0
	return func(path string) (page, error) { return fetchPage(t.Context(), client, site.URL+path) }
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
		_, _ = fmt.Fprintf(w, "<title>Arrived%s</title>", r.Referer())
	})
	if p, err := fetch("/xxx"); p.title != "Arrived" {
		t.Errorf("after 3 redirects: got title %q, error %v", p.title, err)
	}
	if _, err := fetch("/xxxx"); err == nil {
		t.Error("followed 4 redirects")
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
		_, _ = fmt.Fprintf(w, "<title>Public</title><meta property=og:image content=%q>", private.URL)
	})
	for _, to := range []string{"http://127.0.0.1/", "https://localhost/", "http://169.254.169.254/", "http://[::ffff:10.0.0.1]/"} {
		_, err := fetch("/?to=" + url.QueryEscape(to))
		if label, _ := outbound.Classify(err); label != outbound.NotPublic {
			t.Errorf("redirect to %s: got error %v", to, err)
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
		{"many users at once", 100, false, maxFetches},
		{"many users in sequence", 100, true, 100},
	} {
		s, got := New(Deps{}), 0
		for i := range uint64(100) {
			if release, err := s.acquire(ratelimit.User{Number: i % c.users}, now); err == nil {
				if got++; c.finishes {
					release()
				}
			}
		}
		if got != c.want {
			t.Errorf("%s: %d fetches were allowed, want %d", c.name, got, c.want)
		}
	}
}

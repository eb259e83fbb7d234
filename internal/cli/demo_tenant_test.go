package cli

import (
	"bytes"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"kith.example/gateway/auth"
	"kith.example/gateway/client"
	"kith.example/gateway/wire"
	"kith.example/internal/server/servertest"
)

// A printed link signs the browser in. The web client then connects to the page's origin.
func TestSignInLink_SignsIn(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	screen, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0) // A character device counts as a terminal.
	must(t, err)
	lines := strings.Fields(signInLinks(s.Node, screen, "ann", "bob"))
	must(t, screen.Close())
	if len(lines) != 4 || lines[0] != "ann" || lines[2] != "bob" || lines[1] == lines[3] {
		t.Fatalf("the addresses are %q", lines)
	}
	r, err := http.NewRequest(http.MethodGet, lines[1], nil)
	must(t, err)
	resp, err := servertest.HTTPClient.Transport.RoundTrip(r)
	must(t, err)
	must(t, resp.Body.Close())
	token, ok := strings.CutPrefix(resp.Header.Get("Location"), tokenMark)
	if who, err := subject(token); !ok || err != nil || who != "ann" {
		t.Fatalf("%s leads to %q (%v)", lines[1], resp.Header.Get("Location"), err)
	}
	c, err := client.Dial(t.Context(), client.Config{URL: strings.Replace(s.HTTPURL(), "http", "ws", 1) + wire.SocketPath, Token: token})
	must(t, err)
	c.Close()
}

func TestSignInLink_IsPrintedOnlyOnTerminal(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	if links := signInLinks(s.Node, &bytes.Buffer{}, "ann"); links != "" {
		t.Errorf("not on a terminal, but it prints %s", links)
	}
}

func TestSignInLink_UsesWebClientURL(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	must(t, auth.MakeOwnKey(nil, auth.OwnKeyPath(dir, "demo")))
	for want, set := range map[string][]string{
		"http://127.0.0.1:8001/#token=":    {"--set", "listen.http=0.0.0.0:8001", "--set", "listen.insecure=true"},
		"https://chat.example.com/#token=": {"--set", "listen.ws=:443", "--set", "tls.domains=chat.example.com"},
	} {
		out, err := runToken(t, time.Now(), append([]string{"ann", "--link", "--data-dir", dir}, set...)...)
		must(t, err)
		if token, ok := strings.CutPrefix(out, want); !ok || strings.Count(token, ".") != 2 {
			t.Errorf("it prints %q, want %s and a token", out, want)
		}
	}
	if _, err := runToken(t, time.Now(), "ann", "--link", "--data-dir", dir, "--set", "web=false"); err == nil ||
		!strings.Contains(err.Error(), "web = false") {
		t.Errorf("without a page it says %v", err)
	}
}

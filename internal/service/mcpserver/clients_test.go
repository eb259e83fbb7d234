package mcpserver

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"kith.example/internal/outbound"
)

// documentServer serves client ID metadata documents, and counts the requests.
func documentServer(t *testing.T) (*httptest.Server, *atomic.Int32) {
	requests := &atomic.Int32{}
	s := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		id, more := "https://"+r.Host+r.URL.Path, ""
		switch r.URL.Path {
		case "/moved":
			http.Redirect(w, r, "/good", http.StatusFound)
			return
		case "/copy":
			id = "https://" + r.Host + "/good"
		case "/huge":
			more = `,"padding":"` + strings.Repeat("a", maxFormBytes) + `"`
		case "/confidential":
			more = `,"token_endpoint_auth_method":"private_key_jwt"`
		}
		fmt.Fprintf(w, `{"client_id":%q,"client_name":"Scout","redirect_uris":["https://agent.example/back"]%s}`, id, more)
	}))
	t.Cleanup(s.Close)
	return s, requests
}

func TestFetchClient_ValidatesDocument(t *testing.T) {
	s, _ := documentServer(t)
	for path, want := range map[string]error{
		"/good":         nil,
		"/moved":        errAgentMetadataUnavailable,
		"/copy":         errAgentRequestInvalid,
		"/huge":         errAgentRequestInvalid,
		"/confidential": errAgentRequestInvalid,
		"":              errAgentRequestInvalid,
		"/a/../good":    errAgentRequestInvalid,
		"/good#":        errAgentRequestInvalid,
	} {
		c, err := fetchClient(s.Client().Transport, s.URL+path)
		if !errors.Is(err, want) || err == nil && (c.Name != "Scout" || c.redirectURI("https://agent.example/back") == nil) {
			t.Errorf("%q: %+v, %v; want the error %v", path, c, err, want)
		}
	}
}

func TestFetchClient_DoesNotReachPrivateAddress(t *testing.T) {
	s, requests := documentServer(t)
	transport := outbound.NewTransport(false)
	transport.TLSClientConfig.RootCAs = s.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs
	if _, err := fetchClient(transport, s.URL+"/good"); !errors.Is(err, errAgentMetadataUnavailable) || requests.Load() != 0 {
		t.Errorf("got %v after %d requests, want no request", err, requests.Load())
	}
}

func TestRedirectURI_MatchesExactlyExceptLoopbackPort(t *testing.T) {
	c := client{RedirectURIs: []string{"https://agent.example/back", "http://127.0.0.1/back", "http://[::1]:1/back?a=b", "javascript:alert(1)"}}
	for uri, want := range map[string]bool{
		"https://agent.example/back":        true,
		"http://127.0.0.1:5000/back":        true,
		"http://[::1]:5000/back?a=b":        true,
		"https://agent.example:8443/back":   false,
		"https://agent.example/back/":       false,
		"https://agent.example/back?a=b":    false,
		"http://localhost:5000/back":        false,
		"http://127.0.0.1:5000/other":       false,
		"https://127.0.0.1:5000/back":       false,
		"http://127.0.0.1@agent.example/":   false,
		"http://[::1]:5000/back":            false,
		"http://127.0.0.1:5000/back#anchor": false,
		"javascript:alert(1)":               false,
	} {
		if got := c.redirectURI(uri) != nil; got != want {
			t.Errorf("%s is accepted: %t, want %t", uri, got, want)
		}
	}
}

func TestDisplayName_IsOneVisibleLine(t *testing.T) {
	if got, want := displayName(" My\n\u202eagent\x00 "+strings.Repeat("я", 40)), "My agent "+strings.Repeat("я", 27); got != want {
		t.Errorf("displayName = %q, want %q", got, want)
	}
}

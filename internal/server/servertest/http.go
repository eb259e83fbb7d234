package servertest

import (
	"errors"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// HTTPClient opens a connection for each request. Parallel tests cannot use http.DefaultClient, because each
// httptest.Server closes that client's connections when it stops.
var HTTPClient = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

// Get fetches a path without a token.
func (s *Server) Get(t *testing.T, path string) Response {
	t.Helper()
	resp, err := HTTPClient.Get(s.HTTPURL() + path)
	must(t, err)
	return ReadResponse(t, resp)
}

// Post calls a method without adding a token. fields holds alternating header names and values.
func (s *Server) Post(t *testing.T, method, body string, fields ...string) Response {
	t.Helper()
	req, err := http.NewRequest(http.MethodPost, s.HTTPURL()+"/v1/"+method, strings.NewReader(body))
	must(t, err)
	for field := range slices.Chunk(append(fields, "Content-Type", "application/json"), 2) {
		req.Header.Add(field[0], field[1])
	}
	resp, err := HTTPClient.Do(req)
	must(t, err)
	return ReadResponse(t, resp)
}

// Response is an HTTP response with its body.
type Response struct {
	*http.Response
	Text string
}

// ReadResponse reads and closes the body of resp.
func ReadResponse(t *testing.T, resp *http.Response) Response {
	t.Helper()
	text, err := io.ReadAll(resp.Body)
	must(t, errors.Join(err, resp.Body.Close()))
	return Response{resp, string(text)}
}

// Want calls t.Fatal unless the response has the given status and its body contains part.
func (a Response) Want(t *testing.T, status int, part string) Response {
	t.Helper()
	if a.StatusCode != status || !strings.Contains(a.Text, part) {
		t.Fatalf("%s = %d %s, want %d with %s", a.Request.URL.Path, a.StatusCode, a.Text, status, part)
	}
	return a
}

// Field returns the value of the first JSON field called name, at any depth.
func (a Response) Field(name string) string {
	return regexp.MustCompile(`"` + name + `":"?([^",}]+)`).FindStringSubmatch(a.Text)[1]
}

// WantNot checks that the body contains none of the secrets.
func (a Response) WantNot(t *testing.T, secrets ...string) Response {
	t.Helper()
	for _, secret := range secrets {
		if strings.Contains(a.Text, secret) {
			t.Errorf("%s has %q", a.Request.URL.Path, secret)
		}
	}
	return a
}

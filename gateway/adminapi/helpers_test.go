package adminapi

import (
	"bytes"
	"io"
	"net/http"
	"sync"
	"testing"
)

// syncBuffer is a log that can be read while it is written.
type syncBuffer struct {
	mu sync.Mutex // guards the fields below
	b  bytes.Buffer
}

func (s *syncBuffer) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.Write(p)
}

func (s *syncBuffer) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.String()
}

// do sends a request over a new connection.
func do(tb testing.TB, r *http.Request) (*http.Response, []byte) {
	tb.Helper()
	return doBy(tb, &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}, r)
}

func doBy(tb testing.TB, client *http.Client, r *http.Request) (*http.Response, []byte) {
	tb.Helper()
	resp, err := client.Do(r)
	if err != nil {
		tb.Fatal(err)
	}
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		tb.Fatal(err)
	}
	if err := resp.Body.Close(); err != nil {
		tb.Fatal(err)
	}
	return resp, body
}

package objects

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"sync"
	"time"
)

const (
	// MaxS3Readers bounds the readers of an S3 store that are open at once. One more waits for a
	// few seconds, and then fails.
	MaxS3Readers = 256
	// maxS3Writers bounds its other requests. They have connections of their own, so that slow
	// downloads cannot hold up uploads and deletions.
	maxS3Writers = 32
	// MaxS3Connections bounds the sockets of an S3 store. Each running Put also has its file open.
	MaxS3Connections = MaxS3Readers + maxS3Writers

	// stallTimeout ends a request that makes no progress. An S3 that is silent gives an error after
	// attempts times as long.
	stallTimeout = 4 * time.Second
	// A server may take this much longer to confirm an upload, because it has to make it durable.
	settlePerMiB = 250 * time.Millisecond
	maxSettle    = 2 * time.Minute
	// idleTimeout closes a connection that is not used, before Amazon does after 20 s.
	idleTimeout = 15 * time.Second
)

var errStalled = errors.New("the server does not answer, or all connections to it are in use")

// transport ends requests that stall. A deadline for the whole request would not do: a large
// upload or a slow reader may take hours.
type transport struct {
	readers, writers *http.Transport
	stall            time.Duration
}

func newTransport(stall time.Duration) *transport {
	pool := func(size int) *http.Transport {
		return &http.Transport{
			DialContext:         (&net.Dialer{Timeout: stall}).DialContext,
			TLSHandshakeTimeout: stall,
			MaxConnsPerHost:     size,
			MaxIdleConnsPerHost: size,
			IdleConnTimeout:     idleTimeout,
			DisableCompression:  true,
		}
	}
	return &transport{pool(MaxS3Readers), pool(maxS3Writers), stall}
}

func (t *transport) RoundTrip(req *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(req.Context())
	timer := time.AfterFunc(t.stall, func() { cancel(errStalled) })
	defer timer.Stop()
	req = req.WithContext(ctx)
	if req.Body != nil {
		settle := min(time.Duration(req.ContentLength>>20)*settlePerMiB, maxSettle)
		body := &requestBody{ReadCloser: req.Body, stall: t.stall, settle: settle, timer: timer, left: req.ContentLength}
		defer body.end()
		req.Body = body
	}
	pool := t.writers
	if req.Method == http.MethodGet && req.URL.RawQuery == "" { // A list has a query.
		pool = t.readers
	}
	resp, err := pool.RoundTrip(req)
	if err != nil {
		if context.Cause(ctx) == errStalled {
			err = errStalled
		}
		cancel(nil)
		return nil, err
	}
	resp.Body = &responseBody{resp.Body, t.stall, timer, cancel}
	return resp, nil
}

// requestBody is the body of a request. Each Read shows that the bytes before it were sent.
type requestBody struct {
	io.ReadCloser
	stall, settle time.Duration

	mu    sync.Mutex  // guards the fields below
	timer *time.Timer // nil when the request has ended
	left  int64
}

func (s *requestBody) Read(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.timer == nil {
		return 0, io.EOF
	}
	n, err := s.ReadCloser.Read(p)
	if s.left -= int64(n); s.left > 0 {
		s.timer.Reset(s.stall)
	} else {
		s.timer.Reset(s.stall + s.settle)
	}
	return n, err
}

// end keeps net/http, which may go on reading, away from a file that the next attempt sends.
func (s *requestBody) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.timer = nil
}

// responseBody is the body of a response. Its timer runs only while somebody waits for bytes.
type responseBody struct {
	io.ReadCloser
	stall  time.Duration
	timer  *time.Timer
	cancel context.CancelCauseFunc
}

func (r *responseBody) Read(p []byte) (int, error) {
	r.timer.Reset(r.stall)
	defer r.timer.Stop()
	return r.ReadCloser.Read(p)
}

func (r *responseBody) Close() error {
	defer r.cancel(nil)
	return r.ReadCloser.Close()
}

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
	// MaxS3Readers limits the open readers of an S3 store. At the limit, Open waits a few seconds and then
	// fails.
	MaxS3Readers = 256
	// maxS3Writers limits concurrent S3 requests other than downloads. They use a separate connection
	// pool, so that slow downloads cannot block uploads and deletions.
	maxS3Writers = 32
	// MaxS3Connections is the maximum number of sockets that an S3 store uses. Each running Put also holds
	// one file open.
	MaxS3Connections = MaxS3Readers + maxS3Writers

	// stallTimeout is how long a request may make no progress before it is canceled. It applies to each
	// attempt separately.
	stallTimeout = 4 * time.Second
	// Extra time allowed for the server to make an upload durable before it responds.
	settlePerMiB = 250 * time.Millisecond
	maxSettle    = 2 * time.Minute
	// idleTimeout closes idle connections before AWS does, which is after 20 seconds.
	idleTimeout = 15 * time.Second
)

var errStalled = errors.New("the server is not responding, or all connections to it are in use")

// transport is an http.RoundTripper that cancels stalled requests. An overall deadline would not work,
// because a large upload or a slow download may take hours.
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
	if req.Method == http.MethodGet && req.URL.RawQuery == "" { // List requests have a query string.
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

// requestBody resets the stall timer on each Read, because a Read means that the previous bytes were sent.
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
	s.left -= int64(n)
	if s.left > 0 {
		s.timer.Reset(s.stall)
	} else {
		s.timer.Reset(s.stall + s.settle)
	}
	return n, err
}

// end makes further reads return io.EOF. net/http may keep reading after RoundTrip returns, which would
// interfere with a retry that sends the same file.
func (s *requestBody) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.timer = nil
}

// responseBody runs the stall timer only during Read, so a slow consumer does not count as a stall.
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

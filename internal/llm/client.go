// Package llm is a client for OpenAI-compatible servers: chat, embeddings, moderations and
// transcriptions.
//
// The operator chooses the server, so it may be on a private network, but its responses are
// untrusted. All waits and sizes are limited, redirects are not followed, and returned text is
// always valid UTF-8. Errors never contain the key, the URL's path or the response, which often
// repeats the question.
//
// Differences between servers are handled here: requests in dialect.go, responses in reasoning.go.
//
// The providers' SDKs are not used. They decode each chunk separately, which corrupts a character
// split across chunks, and they count keep-alive comments as progress.
package llm

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"kith.example/actors/limiter"
	"kith.example/internal/outbound"
	"kith.example/storage/keyfile"
)

// An Endpoint identifies a model on an OpenAI-compatible server.
type Endpoint struct {
	// URL is the API's base URL, which usually ends in /v1.
	URL string `toml:"url"`
	// Model is the model name sent in requests. A server that hosts a single model may not require it.
	Model string `toml:"model"`
	// KeyFile is the path of a file that contains the API key. The file must be readable only by its owner
	// (mode 0600). If unset, no key is sent.
	KeyFile string `toml:"key_file"`
}

// Validate checks the URL. The error message starts with the name of the invalid setting. Validate does
// not read the key file.
func (e Endpoint) Validate() error {
	u, err := url.Parse(e.URL)
	switch {
	case err != nil, u.Scheme != "http" && u.Scheme != "https", u.Hostname() == "":
		return errors.New("url must be an API base URL, such as https://api.example.com/v1")
	case u.User != nil, strings.ContainsAny(e.URL, "?#"):
		return errors.New("url must not contain credentials, a query or a fragment; use key_file for the API key")
	}
	return nil
}

// MaxDuration is the default value of Limits.Total, which takes precedence over any longer timeout.
const MaxDuration = 30 * time.Minute

// Limits contains per-request timeouts and size limits. Zero fields use their defaults.
type Limits struct {
	// FirstToken limits the wait for the start of an answer, while the server loads the model and
	// reads the prompt. Streamed reasoning restarts it; keep-alive comments do not. It also limits
	// a whole call of Embed, Moderate, Models or PostForm. Default: 5 minutes.
	FirstToken time.Duration
	// Silence limits the gap between chunks after the answer has started. Default: 30 s.
	Silence time.Duration
	// Total limits the duration of an entire Chat or Transcribe call. Default: 30 minutes.
	Total time.Duration
	// Bytes limits the size of a transcript, or of an answer including its tool calls. Default: 128 KiB.
	Bytes int
}

const (
	defaultFirstToken = 5 * time.Minute
	defaultSilence    = 30 * time.Second
	defaultBytes      = 128 << 10

	// maxRetryAfter caps the delay taken from a Retry-After header.
	maxRetryAfter = time.Hour
)

// Errors returned when a request exceeds its Limits: ErrSilent for FirstToken or Silence, ErrTooLong for
// Total, and ErrTooLarge for Bytes. The caller still receives the text produced up to that point.
var (
	ErrSilent   = errors.New("timed out waiting for output from the model")
	ErrTooLong  = errors.New("the model took too long")
	ErrTooLarge = errors.New("the model's answer is too large")
)

// ProviderError is any failure of a provider other than an exceeded limit.
type ProviderError struct {
	Status     int           // HTTP status, or 0 if there was no response
	Transient  bool          // a retry may succeed: 408, 429, 5xx, a network error or an interrupted stream
	RetryAfter time.Duration // from the Retry-After header, or 0 if absent

	reason   string   // never contains text from the provider
	keywords []string // the errorKeywords in the response
}

func (e *ProviderError) Error() string {
	text := "the provider failed: " + cmp.Or(e.reason, "HTTP status "+strconv.Itoa(e.Status))
	if len(e.keywords) > 0 {
		text += " (" + strings.Join(e.keywords, ", ") + ")"
	}
	return text
}

func interrupted() *ProviderError {
	return &ProviderError{Status: http.StatusOK, Transient: true, reason: "the response was interrupted"}
}

func malformed(how string) *ProviderError {
	return &ProviderError{Status: http.StatusOK, reason: "the response " + how}
}

// A Client sends requests to one model. It is safe for concurrent use, and concurrent requests use
// separate connections.
type Client struct {
	base      string
	model     string
	key       string
	limits    Limits
	transport *http.Transport
	shared    http.RoundTripper // replaces transport if not nil
	dialect   atomic.Uint32     // the last dialect that the server accepted
}

// New validates e, reads its key file and returns a client. It does not contact the server.
func New(e Endpoint, l Limits) (*Client, error) {
	if err := e.Validate(); err != nil {
		return nil, err
	}
	if l.FirstToken < 0 || l.Silence < 0 || l.Total < 0 || l.Bytes < 0 {
		return nil, errors.New("model limits must not be negative")
	}
	c := &Client{
		base: strings.TrimRight(e.URL, "/"), model: e.Model, transport: outbound.NewTransport(true),
		limits: Limits{cmp.Or(l.FirstToken, defaultFirstToken), cmp.Or(l.Silence, defaultSilence), cmp.Or(l.Total, MaxDuration), cmp.Or(l.Bytes, defaultBytes)},
	}
	c.transport.ResponseHeaderTimeout = 0 // Models can be slow to send headers, so rely on Limits instead.
	c.transport.MaxIdleConnsPerHost = outbound.MaxIdleConnections
	if e.KeyFile == "" {
		return c, nil
	}
	text, err := keyfile.ReadPrivate(e.KeyFile)
	if err != nil {
		return nil, fmt.Errorf("read key_file: %w", err)
	}
	c.key = strings.TrimSpace(string(text))
	if c.key == "" || strings.ContainsFunc(c.key, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return nil, fmt.Errorf("key_file %s must contain only the API key", e.KeyFile)
	}
	return c, nil
}

// UsePool makes the client use a tenant's share of pool instead of its own connections, so that it needs
// no Close. Call it before the first request.
func (c *Client) UsePool(pool *outbound.Pool, party limiter.Party) {
	c.shared = pool.Transport(party, true)
}

// Limits returns the client's limits, with defaults applied.
func (c *Client) Limits() Limits { return c.limits }

// Close closes idle connections. It does not cancel requests in progress.
func (c *Client) Close() { c.transport.CloseIdleConnections() }

// post sends a request once, and returns the response if its status is 200.
func (c *Client) post(ctx context.Context, path, contentType string, body io.Reader, size int) (*http.Response, error) {
	return c.send(ctx, http.MethodPost, path, contentType, body, size)
}

func (c *Client) send(ctx context.Context, method, path, contentType string, body io.Reader, size int) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, c.base+path, body)
	if err != nil {
		return nil, &ProviderError{reason: "invalid URL"} // The original error would contain the URL.
	}
	req.ContentLength = int64(size)
	req.Header.Set("Content-Type", contentType)
	req.Header.Set("User-Agent", "Kith")
	req.Header["Idempotency-Key"] = nil // Not sent, but makes net/http retry if a reused connection was just closed.
	if c.key != "" {
		req.Header.Set("Authorization", "Bearer "+c.key)
	}
	resp, err := cmp.Or[http.RoundTripper](c.shared, c.transport).RoundTrip(req)
	if err != nil {
		_, why := outbound.Classify(err)
		return nil, endCause(ctx, &ProviderError{Transient: true, reason: why.Error()})
	}
	status := resp.StatusCode
	if status == http.StatusOK {
		return resp, nil
	}
	transient := status == http.StatusRequestTimeout || status == http.StatusTooManyRequests || status >= http.StatusInternalServerError
	return nil, endCause(ctx, &ProviderError{
		Status: status, Transient: transient, RetryAfter: outbound.RetryAfter(resp.Header, time.Now(), maxRetryAfter),
		keywords: readKeywords(resp.Body),
	})
}

// endCause returns the cancellation cause if ctx is done, and failure otherwise.
func endCause(ctx context.Context, failure error) error { return cmp.Or(context.Cause(ctx), failure) }

// decode unmarshals a JSON response body. It fails if the body's size exceeds the limit most.
func decode(ctx context.Context, body io.Reader, most int, into any) error {
	text, err := io.ReadAll(io.LimitReader(body, int64(most)+1))
	switch {
	case err != nil:
		return endCause(ctx, interrupted())
	case len(text) > most:
		return malformed("is too large")
	case json.Unmarshal(text, into) != nil:
		return malformed("is not in the expected JSON format")
	}
	return nil
}

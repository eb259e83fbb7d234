package importer

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/gateway/client"
	"kith.example/gateway/client/transport"
	"kith.example/gateway/httpapi"
)

const (
	// callTimeout limits one attempt of a call. It exceeds the server's own timeout.
	callTimeout = time.Minute
	// The delay between attempts doubles from minRetryDelay to maxRetryDelay.
	minRetryDelay = 50 * time.Millisecond
	maxRetryDelay = 5 * time.Second
	// maxRetryTime limits the delays of one call. It outlasts a per-minute rate limit, a restart or a failover.
	maxRetryTime = 2 * time.Minute
)

// A server is a client of the HTTP API. It is safe for concurrent use.
type server struct {
	url, key string
	client   *http.Client
	reached  atomic.Bool // whether the server has ever responded
}

func newServer(address, key string) *server {
	t := http.DefaultTransport.(*http.Transport).Clone()
	t.MaxIdleConnsPerHost = maxParallelUploads
	if u, err := url.Parse(address); err == nil { // Otherwise, the first call fails.
		t.TLSClientConfig = client.TLS(u.Host)
	}
	return &server{url: address, key: key, client: &http.Client{Transport: t}}
}

// as returns a client that acts as a user, or as the tenant if user is empty.
func (s *server) as(user string) transport.HTTP {
	api := transport.HTTP{URL: s.url, Token: s.key, Client: s.client}
	if user != "" {
		api.Client = &http.Client{Transport: userTransport{s.client.Transport, user}}
	}
	return api
}

type userTransport struct {
	next http.RoundTripper
	user string
}

func (t userTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set(httpapi.UserHeader, t.user)
	return t.next.RoundTrip(r)
}

// call calls an idempotent method as the tenant, and retries temporary errors.
func (s *server) call(ctx context.Context, method string, req, resp proto.Message) error {
	if err := s.retry(ctx, func() error { return s.callOnce(ctx, "", method, req, resp) }); err != nil {
		return fmt.Errorf("call %s: %w", method, err)
	}
	return nil
}

func (s *server) callOnce(ctx context.Context, user, method string, req, resp proto.Message) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return s.as(user).Call(ctx, method, req, resp)
}

// A permanentError is a local error that retry must not retry.
type permanentError struct{ error }

func (e permanentError) Unwrap() error { return e.error }

// retry calls try until it succeeds, fails permanently or has used up maxRetryTime. It does not wait for a server that
// has never responded, because the address is then probably wrong.
func (s *server) retry(ctx context.Context, try func() error) error {
	var waited time.Duration
	for delay := minRetryDelay; ; delay = min(2*delay, maxRetryDelay) {
		err := try()
		e, responded := errors.AsType[*transport.Error](err)
		if err == nil || responded {
			s.reached.Store(true)
		}
		_, permanent := errors.AsType[permanentError](err)
		switch {
		case err != nil && ctx.Err() != nil:
			return context.Cause(ctx)
		case err == nil, permanent, responded && !isTemporary(e), !s.reached.Load(), waited >= maxRetryTime:
			return err
		}
		select {
		case <-time.After(delay):
			waited += delay
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// interruptedUploads lists the errors after which an upload can be resumed, although their codes are not temporary.
var interruptedUploads = []string{"upload_locked", "upload_stalled", "upload_interrupted", "upload_offset_mismatch", "upload_taken_over"}

func isTemporary(e *transport.Error) bool {
	code, _ := entity.CodeOfName(e.Code)
	return code.Temporary() || e.Reason == "request_timeout" || slices.Contains(interruptedUploads, e.Reason)
}

// A stopError stops the import, even if it wraps a rejection.
type stopError struct{ error }

func (e stopError) Unwrap() error { return e.error }

// asRejection returns the server's error if it concerns only the requested user, conversation or messages. It returns
// nil for an error that later requests would get too, such as a full quota or an invalid key.
func asRejection(err error) *transport.Error {
	e, ok := errors.AsType[*transport.Error](err)
	if _, stops := errors.AsType[stopError](err); !ok || stops || isTemporary(e) || IsQuota(e) {
		return nil
	}
	if e.Code == entity.Unauthorized.String() || slices.Contains(deniedKeys, e.Reason) {
		return nil
	}
	return e
}

// deniedKeys lists the other errors that mean that the key cannot import on this server.
var deniedKeys = []string{"insufficient_scope", "server_key_address_denied", "tenant_suspended", "method_not_found", "path_not_found"}

// IsQuota reports whether err means that a quota or a daily budget is used up.
func IsQuota(err error) bool {
	e, ok := errors.AsType[*transport.Error](err)
	return ok && slices.ContainsFunc(quotaWords, func(word string) bool { return strings.Contains(e.Reason, word) })
}

// quotaWords identifies the reasons of quota errors. They share their code with errors that no retry can fix.
var quotaWords = []string{"quota", "daily_", "file_storage_full", "file_share_exceeded", "too_many_uploads"}

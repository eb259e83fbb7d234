// Package server is the client for an app's backend. It signs tokens, calls the API with a server key, and verifies
// webhooks. Its errors have the type [*kith.Error], unless a context has ended. See docs/backend.md.
package server

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"iter"
	mathrand "math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	kith "kith.example/sdk/go"
	"kith.example/sdk/go/api"
	"kith.example/sdk/go/transport"
)

const (
	defaultMaxRetries = 5
	// attemptTimeout limits the wait for one response.
	attemptTimeout = 15 * time.Second
	// The delay between retries doubles from minBackoff to maxBackoff.
	minBackoff = 250 * time.Millisecond
	maxBackoff = 8 * time.Second
	// maxRetryAfter is the longest wait for a retry. If the server asks for more, the call fails instead.
	maxRetryAfter = time.Minute
	// maxConcurrentUpserts limits the calls of UpsertUsers. More would only reach the key's rate limit sooner.
	maxConcurrentUpserts = 8
)

// A Client is an app's backend. Set the fields that you need, and do not change them afterward. It is safe for
// concurrent use.
type Client struct {
	URL string // such as "https://chat.example.com"
	Key string // a server key from `kith key create`, for calls

	// SigningKey signs tokens. It is the tenant's keys.hs256 secret as a string or []byte, or an ed25519.PrivateKey,
	// *ecdsa.PrivateKey or *rsa.PrivateKey.
	SigningKey any
	KeyID      string // the tokens' "kid" header, which selects a key of the tenant's keys.jwks
	Tenant     string // the tokens' "tenant" claim; required if the server has several tenants

	WebhookSecret string // starts with "whsec_"

	MaxRetries int          // how often a failed call is repeated; 0 means 5, and a negative number means never
	HTTPClient *http.Client // nil means http.DefaultClient

	user *string // nil for the tenant
}

// AsUser returns a client whose calls act as a user, instead of as the tenant. If userID is empty, they fail.
func (c *Client) AsUser(userID string) *Client {
	as := *c
	as.user = &userID
	return &as
}

// Call calls an API method. It retries a retryable error with the same request ID, and waits as long as the server
// asks. Set the request's RequestId to make your own retries idempotent too.
func Call[Req, Res any](ctx context.Context, c *Client, method api.Method[Req, Res], req *Req) (*Res, error) {
	request := any(req).(proto.Message)
	header, err := c.header(request)
	if err != nil {
		return nil, err
	}
	backoff := minBackoff
	for retries := 0; ; retries++ {
		resp := new(Res)
		retryAfter, err := c.attempt(ctx, method.Name, header, request, any(resp).(proto.Message))
		if err == nil {
			return resp, nil
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		failure := kith.ErrorOf(err)
		if !mayRetry(method.Name, failure) || retries >= cmp.Or(c.MaxRetries, defaultMaxRetries) || retryAfter > maxRetryAfter {
			return nil, failure
		}
		select {
		case <-time.After(max(retryAfter, backoff/2+mathrand.N(backoff/2))):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		backoff = min(2*backoff, maxBackoff)
	}
}

// mayRetry reports whether a failed call can be repeated. Some methods would deliver their message again, so they are
// not retried after an unknown outcome.
func mayRetry(method string, failure *kith.Error) bool {
	if method == api.RoomsSend.Name || method == api.CallsSignal.Name {
		return failure.Code == kith.CodeExhausted || failure.Code == kith.CodeOverloaded
	}
	return failure.Retryable
}

// Pages yields each page of a list, such as [api.UsersList], and ends after an error. A page can be empty. The method's
// request and response must have a Cursor. req is not modified.
func Pages[Req, Res any](ctx context.Context, c *Client, method api.Method[Req, Res], req *Req) iter.Seq2[*Res, error] {
	return func(yield func(*Res, error) bool) {
		next := any(req).(proto.Message).ProtoReflect().New()
		proto.Merge(next.Interface(), any(req).(proto.Message))
		field := next.Descriptor().Fields().ByName("cursor")
		if _, ok := any(new(Res)).(paged); !ok || field == nil {
			yield(nil, invalid("%s has no cursor", method.Name))
			return
		}
		for {
			page, err := Call(ctx, c, method, any(next.Interface()).(*Req))
			cursor := any(page).(paged).GetCursor()
			if !yield(page, err) || cursor == "" {
				return
			}
			next.Set(field, protoreflect.ValueOfString(cursor))
		}
	}
}

type paged interface{ GetCursor() string }

// UpsertUsers creates or updates any number of users, and returns the responses in order. It stops at the first
// failure, whose text names the user. Repeating the call is safe.
func (c *Client) UpsertUsers(ctx context.Context, users ...*api.CreateUserRequest) ([]*api.CreateUserResponse, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	responses := make([]*api.CreateUserResponse, len(users))
	var taken atomic.Int64
	var workers sync.WaitGroup
	for range maxConcurrentUpserts {
		workers.Go(func() { // Exits when no user is left, or after any failure.
			for i := taken.Add(1) - 1; i < int64(len(users)) && ctx.Err() == nil; i = taken.Add(1) - 1 {
				resp, err := Call(ctx, c, api.UsersCreate, users[i])
				if err != nil {
					cancel(fmt.Errorf("user %q: %w", users[i].GetUserId(), err))
				}
				responses[i] = resp
			}
		})
	}
	workers.Wait()
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	return responses, nil
}

// header returns the headers that all attempts of a call share.
func (c *Client) header(req proto.Message) (http.Header, error) {
	if !strings.HasPrefix(c.URL, "http://") && !strings.HasPrefix(c.URL, "https://") {
		return nil, invalid("the URL must start with http:// or https://")
	}
	if strings.TrimSpace(c.Key) == "" {
		return nil, invalid("a call needs a Key")
	}
	if _, err := proto.Marshal(req); err != nil { // Otherwise, it would count as a network error, and be retried.
		return nil, invalid("%v", err)
	}
	header := http.Header{}
	if r, ok := req.(interface{ GetRequestId() string }); ok && r.GetRequestId() == "" {
		header.Set("Idempotency-Key", rand.Text())
	}
	if c.user != nil {
		// An empty header would act as the tenant, and HTTP would trim the spaces, which names another user.
		if id := *c.user; id == "" || id != strings.Trim(id, " ") || strings.ContainsFunc(id, unicode.IsControl) {
			return nil, invalid("the user ID %q is empty or malformed", id)
		}
		header.Set("Kith-User", *c.user)
	}
	return header, nil
}

// attempt sends a request once. retryAfter is the delay that the server asked for, if any.
func (c *Client) attempt(ctx context.Context, method string, header http.Header, req, resp proto.Message) (retryAfter time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	client := *cmp.Or(c.HTTPClient, http.DefaultClient)
	trip := &roundTrip{base: cmp.Or(client.Transport, http.DefaultTransport), header: header}
	client.Transport = trip
	err = transport.HTTP{URL: strings.TrimRight(c.URL, "/"), Token: strings.TrimSpace(c.Key), Client: &client}.Call(ctx, method, req, resp)
	return trip.retryAfter, err
}

// A roundTrip adds headers to a request, and records the response's Retry-After.
type roundTrip struct {
	base       http.RoundTripper
	header     http.Header
	retryAfter time.Duration
}

func (t *roundTrip) RoundTrip(req *http.Request) (*http.Response, error) {
	req = req.Clone(req.Context())
	for name, values := range t.header {
		req.Header[name] = values
	}
	resp, err := t.base.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	if seconds, err := strconv.ParseUint(resp.Header.Get("Retry-After"), 10, 32); err == nil {
		t.retryAfter = time.Duration(seconds) * time.Second
	}
	return resp, nil
}

func invalid(format string, args ...any) error {
	return &kith.Error{Code: kith.CodeInvalid, Message: fmt.Sprintf(format, args...)}
}

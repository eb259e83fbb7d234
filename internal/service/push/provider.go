package push

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"regexp"
	"time"

	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/internal/outbound"
)

const (
	// retract is the notification type that removes an alert, as opposed to displaying one.
	retract = "retract"
	// timeToLive is how long, by default, a provider keeps a notification for an offline device. It is
	// FCM's maximum.
	timeToLive = 28 * 24 * time.Hour
	// maxResponseBytes limits how much of a response body is read. It is ample for an access token, which
	// is at most 2 KB.
	maxResponseBytes = 16 << 10
)

// A provider delivers notifications to devices through one push service.
type provider interface {
	send(ctx context.Context, p *payload) sendResult
}

// payload is a notification that is ready to be sent.
type payload struct {
	*pb.ComposePushResponse
	target  deviceKey
	tenant  string
	text    []byte // the notification as JSON
	counted bool   // whether Notification.Badge is valid
}

func (p *payload) shows() bool { return p.Notification.Type != retract }

// isCall reports whether the notification starts or stops the ringing for a call.
func (p *payload) isCall() bool { return p.Notification.CallId != 0 }

// ttl returns how long the provider should keep the notification for an offline device.
func (p *payload) ttl() time.Duration {
	return cmp.Or(time.Duration(p.TtlSeconds)*time.Second, timeToLive)
}

// sendResult is the outcome of a delivery attempt.
type sendResult struct {
	outcome      string
	status       int    // HTTP status, or 0 if there was no response
	body         []byte // never log this: it may contain the push token
	reason       string // the provider's error code; safe to log
	err          error  // safe to log
	dead, retry  bool
	afterSeconds uint32 // the provider's Retry-After
}

// providers creates the configured providers and loads their keys. Errors start with the setting's key.
func (c Config) providers(net *httpClient) (map[pb.PushAddress_Provider]provider, error) {
	all := map[pb.PushAddress_Provider]provider{
		pb.PushAddress_WEB_PUSH: newWebPush(net, c),
	}
	var err error
	if c.Offer().FCM {
		if all[pb.PushAddress_FCM], err = newFCM(net, c.FCM); err != nil {
			return nil, fmt.Errorf("fcm.key_file: %w", err)
		}
	}
	if c.Offer().APNs {
		if all[pb.PushAddress_APNS], err = newAPNs(net, c.APNs); err != nil {
			return nil, fmt.Errorf("apns.key_file: %w", err)
		}
	}
	if c.Webhook.URL != "" {
		all[pb.PushAddress_WEBHOOK] = &webhook{net, c.Webhook.hook()}
	}
	return all, nil
}

// httpClient makes the HTTP requests of all providers.
type httpClient struct {
	public      *http.Transport      // for URLs that must have a public address
	any         *http.Transport      // for URLs that the operator has configured
	multiplexed *http.Transport      // for FCM, whose HTTP/2 connections all tenants share
	dedicated   *dedicatedTransports // for APNs
	inFlight    *limiter.Queue       // limits requests on the first two transports; nil in Config.Check
	agent       string
	now         func() time.Time
}

func newHTTPClient(deps Deps) *httpClient {
	c := &httpClient{
		public: outbound.NewTransport(false), any: newTrustedTransport(), multiplexed: newTrustedTransport(),
		agent: "kith/" + deps.Version, now: deps.Now, dedicated: newDedicatedTransports(maxDedicatedConnections),
	}
	c.public.MaxIdleConnsPerHost = maxPerPool
	c.public.DialContext = dialer(c.public.DialContext).rateLimited(time.Now)
	c.multiplexed.DialContext = dialer(c.multiplexed.DialContext).batched()
	c.multiplexed.MaxConnsPerHost = maxPerPool // Otherwise, every attempt would dial after a connection is lost.
	return c
}

// newTrustedTransport returns a transport that allows private addresses and HTTP/2. It does not limit idle HTTP/2
// connections, so it must not be used for hosts that users can register.
func newTrustedTransport() *http.Transport {
	t := outbound.NewTransport(true)
	t.MaxIdleConnsPerHost = maxPerPool
	t.ForceAttemptHTTP2 = true
	// Pings detect dead connections, on which requests would otherwise hang.
	t.HTTP2 = &http.HTTP2Config{SendPingTimeout: attemptTimeout, PingTimeout: attemptTimeout}
	return t
}

func (c *httpClient) close() {
	c.public.CloseIdleConnections()
	c.any.CloseIdleConnections()
	c.multiplexed.CloseIdleConnections()
	c.dedicated.closeIdle()
}

// transport returns the transport for a tenant's or a user's URL. If private is true, it allows non-public addresses.
func (c *httpClient) transport(private bool) *http.Transport {
	if private {
		return c.any
	}
	return c.public
}

// post sends one POST request.
func (c *httpClient) post(ctx context.Context, transport *http.Transport, url string, header http.Header, body []byte) sendResult {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return failed(err)
	}
	req.Header = header
	return c.roundTrip(req, transport)
}

// do lets a library send one request through a transport, and returns its result.
// The library gets a buffered response without headers, so it follows no redirect.
func (c *httpClient) do(ctx context.Context, transport *http.Transport, request func(*http.Client) error) (result sendResult) {
	err := request(&http.Client{Transport: roundTripFunc(func(req *http.Request) (*http.Response, error) {
		result = c.roundTrip(req.Clone(ctx), transport)
		if result.status == 0 {
			return nil, errors.New(result.outcome)
		}
		return &http.Response{StatusCode: result.status, Body: io.NopCloser(bytes.NewReader(result.body))}, nil
	})})
	if result.outcome == "" { // Nothing was sent.
		return failed(err)
	}
	return result
}

type roundTripFunc func(*http.Request) (*http.Response, error)

func (f roundTripFunc) RoundTrip(req *http.Request) (*http.Response, error) { return f(req) }

// roundTrip sends a request, and classifies the response by its status.
func (c *httpClient) roundTrip(req *http.Request, transport *http.Transport) sendResult {
	req.Header.Set("User-Agent", c.agent)
	resp, err := transport.RoundTrip(req)
	if err != nil {
		a := sendResult{retry: true}
		a.outcome, a.err = outbound.Classify(err)
		return a
	}
	a := sendResult{status: resp.StatusCode}
	a.body, _ = io.ReadAll(io.LimitReader(resp.Body, maxResponseBytes)) // The status is enough if the read fails.
	_ = resp.Body.Close()                                               // At worst, the connection is not reused.
	switch {
	case a.status >= 200 && a.status <= 299:
		a.outcome = accepted
	case a.status == http.StatusTooManyRequests:
		a = a.asRetry(throttled)
	case a.status >= 300 && a.status <= 499 && a.status != http.StatusRequestTimeout:
		a.outcome = refused
	default:
		a = a.asRetry(serverError)
	}
	a.afterSeconds = uint32(outbound.RetryAfter(resp.Header, c.now(), math.MaxUint32*time.Second) / time.Second)
	return a
}

// errorCode matches the providers' error codes. Other text in a response could contain a push token.
var errorCode = regexp.MustCompile(`^[A-Za-z_]{1,40}$`)

// withReason adds the provider's error code to the result.
func (a sendResult) withReason(reason string) sendResult {
	if errorCode.MatchString(reason) {
		a.reason = reason
	}
	return a
}

// asRetry marks the result as a temporary failure.
func (a sendResult) asRetry(outcome string) sendResult {
	a.outcome = outcome
	a.retry = true
	return a
}

// asGone marks the push token as invalid, so that it is deleted.
func (a sendResult) asGone() sendResult {
	a.outcome = gone
	a.dead = true
	a.retry = false
	return a
}

// asUnauthorized marks the result as a configuration error. The notification is retried, so it can be
// delivered once the operator fixes the problem.
func (a sendResult) asUnauthorized() sendResult {
	a.err = errors.New("provider rejected the key or settings")
	return a.asRetry(unauthorized)
}

// failed returns the retryable result for a request that could not be sent.
func failed(err error) sendResult { return sendResult{outcome: serverError, retry: true, err: err} }

// Package outbound secures outgoing HTTP requests. It provides address checks, timeouts, webhook
// signatures, and errors that are safe to log.
//
// Many URLs are supplied by tenants or users. To prevent server-side request forgery, addresses are
// checked at dial time, after name resolution, and neither redirects nor proxies are used.
package outbound

import (
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"
)

const (
	// connectTimeout applies to dialing, including DNS, and again to the TLS handshake. It allows for two
	// SYN retransmissions, after 1 and 3 seconds.
	connectTimeout = 5 * time.Second
	// headerTimeout limits the wait for response headers after the request is sent. It is shorter than the
	// timeout of a delivery attempt, so that logs can distinguish a slow endpoint from an unreachable one.
	headerTimeout = 8 * time.Second
	// MaxResponseBytes limits the size of response headers. Callers also use it as the limit when they
	// drain a body to reuse the connection.
	MaxResponseBytes = 64 << 10
	// MaxIdleConnections limits the size of a transport's idle connection pool, across all hosts.
	MaxIdleConnections = 128
	maxIdlePerHost     = 16
	idleTimeout        = 30 * time.Second
	// maxReasonBytes limits the length of a logged error, because names in certificates can be arbitrarily
	// long.
	maxReasonBytes = 300
)

// NewTransport returns a transport without proxy support or automatic decompression. Call its RoundTrip
// directly, so that redirects are not followed. Unless private is true, it dials only public addresses and
// accepts only short certificate chains.
func NewTransport(private bool) *http.Transport {
	dialer := &net.Dialer{Timeout: connectTimeout}
	if !private {
		dialer.Control = onlyPublic
	}
	t := &http.Transport{
		DialContext:            dialer.DialContext,
		TLSClientConfig:        &tls.Config{MinVersion: tls.VersionTLS12},
		TLSHandshakeTimeout:    connectTimeout,
		ResponseHeaderTimeout:  headerTimeout,
		MaxResponseHeaderBytes: MaxResponseBytes,
		MaxIdleConns:           MaxIdleConnections,
		MaxIdleConnsPerHost:    maxIdlePerHost,
		IdleConnTimeout:        idleTimeout,
		DisableCompression:     true,
	}
	if !private {
		t.DialTLSContext = dialUntrusted(t)
	}
	return t
}

// Failure categories returned by Classify, for use as metric labels.
const (
	NotPublic   = "not_public"  // the name resolves to an address that is not public
	Timeout     = "late"        // the request timed out
	Untrusted   = "untrusted"   // the endpoint's certificate is not valid
	Unreachable = "unreachable" // the connection failed or was lost
)

// Classify converts a transport error into a metric label and an error that is safe to log. The returned
// error omits the URL's path and any response data, which could echo the request.
func Classify(err error) (label string, _ error) {
	var private *notPublicError
	var timeout interface{ Timeout() bool }
	var certificate *tls.CertificateVerificationError
	var record tls.RecordHeaderError
	var network *net.OpError
	switch {
	case errors.Is(err, ErrPoolBusy):
		return Unreachable, ErrPoolBusy
	case errors.As(err, &private):
		return NotPublic, private
	case errors.As(err, &timeout) && timeout.Timeout():
		return Timeout, errors.New("the endpoint did not respond in time")
	case errors.As(err, &certificate):
		return Untrusted, reason("the endpoint's certificate was rejected: ", certificate.Err)
	case errors.As(err, &record):
		return Untrusted, errors.New("the endpoint does not support TLS")
	case errors.As(err, &network):
		return Unreachable, reason("the endpoint is unreachable: ", network)
	}
	return Unreachable, errors.New("the endpoint closed the connection or sent an invalid HTTP response")
}

// reason returns an error that consists of a prefix and the message of err, truncated to maxReasonBytes.
func reason(what string, err error) error {
	text := err.Error()
	if len(text) > maxReasonBytes {
		text = text[:maxReasonBytes] + "…"
	}
	return errors.New(what + strings.ToValidUTF8(text, "�"))
}

// RetryAfter returns the delay in a Retry-After header (RFC 9110, section 10.2.3), capped at the given
// maximum. It accepts seconds or an HTTP date, and returns 0 if the header is missing or invalid.
func RetryAfter(h http.Header, now time.Time, most time.Duration) time.Duration {
	field := h.Get("Retry-After")
	if seconds, err := strconv.ParseUint(field, 10, 64); err == nil || errors.Is(err, strconv.ErrRange) {
		return time.Duration(min(seconds, uint64(most/time.Second))) * time.Second
	}
	if at, err := http.ParseTime(field); err == nil {
		return min(max(at.Sub(now), 0), most)
	}
	return 0
}

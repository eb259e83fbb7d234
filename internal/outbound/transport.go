// Package outbound has the rules for HTTP requests to other servers: allowed addresses, timeouts,
// webhook signatures, and errors that are safe to log.
//
// Tenants and users choose many of the URLs. To prevent server-side request forgery, addresses are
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
	// connectTimeout bounds resolving the name and connecting, and then the TLS
	// handshake. 5 s: a lost SYN is sent again after one and after three seconds.
	connectTimeout = 5 * time.Second
	// headerTimeout bounds the wait for a response after everything was sent. 8 s:
	// shorter than an attempt may take, so that the log can distinguish a slow endpoint from
	// an unreachable one.
	headerTimeout = 8 * time.Second
	// MaxResponseBytes bounds how much of a response's header and of its body is read.
	// The body is ignored; it is only read so that the connection can be reused.
	MaxResponseBytes = 64 << 10
	// MaxIdleConnections bounds the idle connections of a transport, maxIdlePerHost those to one
	// server, and idleTimeout how long each of them is kept.
	MaxIdleConnections = 128
	maxIdlePerHost     = 16
	idleTimeout        = 30 * time.Second
	// maxReasonBytes bounds the length of an error in the log: names in certificates
	// may have any length.
	maxReasonBytes = 300
)

// NewTransport returns a transport that follows no redirects, uses no proxy and decompresses nothing. Unless private
// is set, it dials only public addresses, and follows only short chains of certificates.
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

// Why a request has got no response. These are labels of metrics.
const (
	NotPublic   = "not_public"  // the name resolves to an address that is not public
	Timeout     = "late"        // no response in time
	Untrusted   = "untrusted"   // the endpoint's certificate is not valid
	Unreachable = "unreachable" // no connection, or the connection broke
)

// Classify says why a request has got no response: with a label, and with an error that has nothing of the
// URL's path or of what the endpoint has sent, because that may repeat the request.
func Classify(err error) (label string, _ error) {
	var private *notPublicError
	var timeout interface{ Timeout() bool }
	var certificate *tls.CertificateVerificationError
	var record tls.RecordHeaderError
	var network *net.OpError
	switch {
	case errors.As(err, &private):
		return NotPublic, private
	case errors.As(err, &timeout) && timeout.Timeout():
		return Timeout, errors.New("the endpoint did not answer in time")
	case errors.As(err, &certificate):
		return Untrusted, reason("the endpoint's certificate was refused: ", certificate.Err)
	case errors.As(err, &record):
		return Untrusted, errors.New("the endpoint does not support TLS")
	case errors.As(err, &network):
		return Unreachable, reason("the endpoint was not reached: ", network)
	}
	return Unreachable, errors.New("the endpoint closed the connection or did not answer in HTTP")
}

// reason returns an error of bounded length.
func reason(what string, err error) error {
	text := err.Error()
	if len(text) > maxReasonBytes {
		text = text[:maxReasonBytes] + "…"
	}
	return errors.New(what + strings.ToValidUTF8(text, "�"))
}

// RetryAfter returns how long a response asks to wait, in seconds or with a date, but at most a limit.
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

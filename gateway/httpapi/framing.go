package httpapi

import (
	"bytes"
	"strings"

	"github.com/valyala/fasthttp"

	"kith.example/gateway/wire"
)

// singletonHeaders lists the header fields that must not be repeated: a proxy might use the first value
// and this server the second.
var singletonHeaders = [...][]byte{
	fieldHost:             []byte("host"),
	fieldContentLength:    []byte("content-length"),
	fieldTransferEncoding: []byte("transfer-encoding"),
	fieldContentType:      []byte("content-type"),
	fieldContentEncoding:  []byte("content-encoding"),
	fieldAuthorization:    []byte("authorization"),
	fieldIdempotencyKey:   []byte("idempotency-key"),
	fieldOrigin:           []byte("origin"),
	fieldExpect:           []byte("expect"),
}

const (
	fieldHost = iota
	fieldContentLength
	fieldTransferEncoding
	fieldContentType
	fieldContentEncoding
	fieldAuthorization
	fieldIdempotencyKey
	fieldOrigin
	fieldExpect
	singleFields
)

// header holds the untrimmed value of each of the singletonHeaders, or nil if that header is absent.
type header [singleFields][]byte

func (h *header) has(field int) bool    { return h[field] != nil }
func (h *header) text(field int) []byte { return bytes.Trim(h[field], " \t") }

var (
	crlf    = []byte("\r\n")
	chunked = []byte("chunked")
)

// framingFault returns the reason why a request is malformed or might be parsed differently by a proxy. It
// returns "" for a valid request.
func framingFault(ctx *fasthttp.RequestCtx) string {
	if ctx.Conn().(*conn).inspector.bare {
		return "the request line must end with CRLF"
	}
	h := &ctx.Request.Header
	return headerFault(h.Protocol(), h.RawHeaders())
}

// headerFault validates the raw headers. It cannot use fasthttp's parsed headers, because fasthttp
// normalizes them and drops Content-Length when Transfer-Encoding is present.
func headerFault(protocol, raw []byte) string {
	http10 := string(protocol) == "HTTP/1.0"
	if !http10 && string(protocol) != "HTTP/1.1" {
		return "only HTTP/1.1 and HTTP/1.0 are supported"
	}
	var h header
	for len(raw) > 0 {
		line, rest, ended := bytes.Cut(raw, crlf)
		if !ended {
			return "header lines must end with CRLF"
		}
		raw = rest
		if len(line) == 0 {
			break
		}
		if fault := h.add(line); fault != "" {
			return fault
		}
	}
	hostless := http10 && !h.has(fieldHost) // Load balancer health checks may omit Host.
	switch {
	case !hostless && !wire.ValidHost(string(h.text(fieldHost))):
		return "there must be exactly one Host header, with a valid host name or address"
	case h.has(fieldContentLength) && !digits(h.text(fieldContentLength)):
		return "Content-Length must be a number"
	case !h.has(fieldTransferEncoding):
		return ""
	case h.has(fieldContentLength):
		return "Content-Length and Transfer-Encoding must not be used together"
	case http10:
		return "HTTP/1.0 does not support Transfer-Encoding"
	case !bytes.EqualFold(h.text(fieldTransferEncoding), chunked):
		return "the only supported Transfer-Encoding is chunked"
	}
	return ""
}

// add checks a line of the header and stores its value if the field is in singletonHeaders.
func (h *header) add(line []byte) (fault string) {
	name, value, ok := bytes.Cut(line, []byte{':'})
	if !ok || !token(name) {
		// This also rejects folded lines and whitespace before the colon.
		return "header lines must consist of a name, a colon and a value"
	}
	for _, c := range value {
		if c < ' ' && c != '\t' || c == 0x7f {
			return "a header value contains a control character"
		}
	}
	for i, single := range singletonHeaders {
		if len(name) != len(single) || !bytes.EqualFold(name, single) {
			continue
		}
		if h.has(i) {
			return "there is more than one " + string(single) + " header"
		}
		h[i] = value
	}
	return ""
}

// token reports whether b is a valid header name (RFC 9110 §5.6.2).
func token(b []byte) bool {
	for _, c := range b {
		alpha := c|0x20 >= 'a' && c|0x20 <= 'z'
		if !alpha && (c < '0' || c > '9') && strings.IndexByte("!#$%&'*+-.^_`|~", c) < 0 {
			return false
		}
	}
	return len(b) > 0
}

// digits reports whether b consists of one or more digits.
func digits(b []byte) bool {
	for _, c := range b {
		if c < '0' || c > '9' {
			return false
		}
	}
	return len(b) > 0
}

package httpapi

import (
	"bytes"
	"strings"

	"github.com/valyala/fasthttp"

	"kith/gateway/wire"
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

// header has the value of each field in singletonHeaders, including the space around it. Nil means
// that the field is missing.
type header [singleFields][]byte

func (h *header) has(field int) bool    { return h[field] != nil }
func (h *header) text(field int) []byte { return bytes.Trim(h[field], " \t") }

var (
	crlf    = []byte("\r\n")
	chunked = []byte("chunked")
)

// framingFault returns why a request is invalid or could mean something else to a proxy.
// It returns an empty string if the request is fine.
func framingFault(ctx *fasthttp.RequestCtx) string {
	if ctx.Conn().(*conn).inspector.bare {
		return "the first line does not end with a carriage return and a line feed"
	}
	h := &ctx.Request.Header
	return headerFault(h.Protocol(), h.RawHeaders())
}

// headerFault checks the raw header without the first line. The fields that fasthttp has
// parsed are not enough: it normalizes them, and drops a Content-Length if there is a
// Transfer-Encoding.
func headerFault(protocol, raw []byte) string {
	http10 := string(protocol) == "HTTP/1.0"
	if !http10 && string(protocol) != "HTTP/1.1" {
		return "only HTTP/1.1 and HTTP/1.0 are supported"
	}
	var h header
	for len(raw) > 0 {
		line, rest, ended := bytes.Cut(raw, crlf)
		if !ended {
			return "a header line does not end with a carriage return and a line feed"
		}
		if raw = rest; len(line) == 0 {
			break
		}
		if fault := h.add(line); fault != "" {
			return fault
		}
	}
	hostless := http10 && !h.has(fieldHost) // Health checks of load balancers do this.
	switch {
	case !hostless && !wire.ValidHost(string(h.text(fieldHost))):
		return "there must be exactly one Host field, with a valid host name or address"
	case h.has(fieldContentLength) && !digits(h.text(fieldContentLength)):
		return "Content-Length must be a number"
	case !h.has(fieldTransferEncoding):
		return ""
	case h.has(fieldContentLength):
		return "there must not be both a Content-Length and a Transfer-Encoding"
	case http10:
		return "HTTP/1.0 has no Transfer-Encoding"
	case !bytes.EqualFold(h.text(fieldTransferEncoding), chunked):
		return "the only supported Transfer-Encoding is chunked"
	}
	return ""
}

// add checks a line of the header and stores its value if the field is in singletonHeaders.
func (h *header) add(line []byte) (fault string) {
	name, value, ok := bytes.Cut(line, []byte{':'})
	if !ok || !token(name) {
		// This also refuses continuation lines, which begin with a space, and "Host :".
		return "a header line is not a name, a colon and a value"
	}
	for _, c := range value {
		if c < ' ' && c != '\t' || c == 0x7f {
			return "a header field has a control character"
		}
	}
	for i, single := range singletonHeaders {
		if len(name) != len(single) || !bytes.EqualFold(name, single) {
			continue
		}
		if h.has(i) {
			return "there is more than one " + string(single)
		}
		h[i] = value
	}
	return ""
}

// token reports whether b can be the name of a field (RFC 9110 §5.6.2).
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

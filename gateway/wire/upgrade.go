package wire

import (
	"bytes"
	"crypto/sha1"
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"
)

// SocketPath is the path of the WebSocket endpoint. It matches the Centrifuge SDK documentation.
const SocketPath = "/connection/websocket"

// ProxyAdvice explains the most common cause of a request to SocketPath that is not an upgrade.
const ProxyAdvice = "a proxy must use HTTP/1.1 and forward the Upgrade and Connection headers (see deploy/nginx.conf)"

const (
	// maxHeaderLines limits the number of headers in an upgrade request, to bound parsing work.
	maxHeaderLines = 100

	webSocketVersion = "13"
	webSocketKeySize = 16
	webSocketGUID    = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11" // RFC 6455 §1.3

	subprotocolJSON     = "centrifuge-json"
	subprotocolProtobuf = "centrifuge-protobuf"
)

// An Upgrade is a valid request for a WebSocket connection.
type Upgrade struct {
	Path   string // raw, still escaped; starts with '/'
	Query  string // raw query string, without the '?'
	Host   string
	Origin string // empty if the client is not a browser
	// ForwardedFor is the X-Forwarded-For header. Clients can forge it, so interpret it only with
	// ratelimit.Proxies.Client.
	ForwardedFor string

	// Protocol is the protocol that the client requested with a subprotocol, or else with
	// `format=protobuf` or `cf_protocol=protobuf` in the query. The default is JSON.
	Protocol Protocol
	// Deflate is true if the connection uses the permessage-deflate extension (RFC 7692).
	Deflate bool

	subprotocol string // for the response; empty if there is none
	accept      [28]byte
}

// An UpgradeError describes a rejected WebSocket handshake.
type UpgradeError struct {
	Status int    // one of this package's Status constants
	Msg    string // sent as the response body
}

func (e *UpgradeError) Error() string { return e.Msg }

func refuse(status int, format string, args ...any) *UpgradeError {
	return &UpgradeError{status, fmt.Sprintf(format, args...)}
}

// HTTP status codes for rejected WebSocket handshakes.
const (
	StatusBadRequest      = 400
	StatusForbidden       = 403
	StatusNotFound        = 404
	StatusMethod          = 405
	StatusUpgradeRequired = 426
	StatusTooMany         = 429
	StatusHeaderTooLarge  = 431
	StatusUnavailable     = 503
	StatusHTTPVersion     = 505
)

var statusText = map[int]string{
	StatusBadRequest:      "Bad Request",
	StatusForbidden:       "Forbidden",
	StatusNotFound:        "Not Found",
	StatusMethod:          "Method Not Allowed",
	StatusUpgradeRequired: "Upgrade Required",
	StatusTooMany:         "Too Many Requests",
	StatusHeaderTooLarge:  "Request Header Fields Too Large",
	StatusUnavailable:     "Service Unavailable",
	StatusHTTPVersion:     "HTTP Version Not Supported",
}

var (
	method    = []byte("GET ")
	headerEnd = []byte("\r\n\r\n")
)

// ParseUpgrade parses the WebSocket handshake request at the start of b (RFC 6455 §4.2.1). n is the
// request's size, and frames may follow it in b. If the request is incomplete, n is 0 and err is nil. Any
// error is an *UpgradeError. A request of more than maxBytes is rejected.
func ParseUpgrade(b []byte, maxBytes int) (u Upgrade, n int, err error) {
	if _, n, _ := ParseProxyHeader(b); n > 0 && len(b) > 0 {
		return u, 0, refuse(StatusForbidden, "the PROXY protocol is only accepted from trusted proxies; the operator can add this address to trusted_proxies")
	}
	if begun := min(len(b), len(method)); !bytes.Equal(b[:begun], method[:begun]) {
		return u, 0, refuse(StatusMethod, "this port only accepts WebSocket connections: the method must be GET")
	}
	end := bytes.Index(b[:min(len(b), maxBytes)], headerEnd)
	switch {
	case end < 0 && len(b) >= maxBytes:
		return u, 0, refuse(StatusHeaderTooLarge, "the request headers must be at most %d bytes", maxBytes)
	case end < 0:
		return u, 0, nil
	}
	n = end + len(headerEnd)
	lines := strings.Split(string(b[:end]), "\r\n")
	if len(lines)-1 > maxHeaderLines {
		return u, n, refuse(StatusHeaderTooLarge, "the request can contain at most %d header lines", maxHeaderLines)
	}
	if err := u.parseTarget(lines[0]); err != nil {
		return Upgrade{}, n, err
	}
	var h upgradeHeaders
	for _, line := range lines[1:] {
		if err := h.add(line); err != nil {
			return Upgrade{}, n, err
		}
	}
	if err := u.negotiate(&h); err != nil {
		return Upgrade{}, n, err
	}
	return u, n, nil
}

// IsUpgrade reports whether b starts with a WebSocket handshake request, even a malformed one. It
// distinguishes handshakes from plain HTTP on a shared port.
func IsUpgrade(b []byte) bool {
	head, _, _ := bytes.Cut(b, headerEnd)
	if !bytes.HasPrefix(head, method) {
		return false
	}
	for line := range bytes.SplitSeq(head, []byte{'\n'}) {
		name, value, _ := bytes.Cut(line, []byte{':'})
		if bytes.EqualFold(name, []byte("upgrade")) && hasToken(string(bytes.TrimSuffix(value, []byte{'\r'})), "websocket") {
			return true
		}
	}
	return false
}

// parseTarget parses the request line.
func (u *Upgrade) parseTarget(line string) *UpgradeError {
	target, version, ok := strings.Cut(line[len(method):], " ")
	if !ok || !strings.HasPrefix(version, "HTTP/") {
		return refuse(StatusBadRequest, "the request line is malformed")
	}
	if version != "HTTP/1.1" {
		return refuse(StatusHTTPVersion, "the HTTP version must be 1.1")
	}
	if target == "" || target[0] != '/' {
		return refuse(StatusBadRequest, "the request target must be a path")
	}
	for i := range len(target) {
		if c := target[i]; c <= ' ' || c >= 0x7f || c == '#' {
			return refuse(StatusBadRequest, "the request target contains a character that must be escaped")
		}
	}
	u.Path, u.Query, _ = strings.Cut(target, "?")
	return nil
}

// upgradeHeaders holds the request headers that the WebSocket handshake needs.
type upgradeHeaders struct {
	host, key, version, origin singleHeader
	length, encoding           singleHeader

	connection, upgrade bool // whether "Connection: upgrade" and "Upgrade: websocket" were sent
	deflate             bool
	subprotocols        []string
	forwardedFor        []string
}

// singleHeader is a header field that must not be repeated.
type singleHeader struct {
	value string
	seen  bool
}

// add parses one header line.
func (h *upgradeHeaders) add(line string) *UpgradeError {
	name, value, ok := strings.Cut(line, ":")
	if !ok || !isToken(name) {
		return refuse(StatusBadRequest, "a header line is malformed")
	}
	value = strings.Trim(value, " \t")
	for i := range len(value) {
		if c := value[i]; c < ' ' && c != '\t' || c == 0x7f {
			return refuse(StatusBadRequest, "the %s header contains a control character", name)
		}
	}

	var field *singleHeader
	switch strings.ToLower(name) {
	case "host":
		field = &h.host
	case "sec-websocket-key":
		field = &h.key
	case "sec-websocket-version":
		field = &h.version
	case "origin":
		field = &h.origin
	case "content-length":
		field = &h.length
	case "transfer-encoding":
		field = &h.encoding
	case "connection":
		h.connection = h.connection || hasToken(value, "upgrade")
		return nil
	case "upgrade":
		h.upgrade = h.upgrade || hasToken(value, "websocket")
		return nil
	case "x-forwarded-for":
		h.forwardedFor = append(h.forwardedFor, value)
		return nil
	case "sec-websocket-extensions":
		h.deflate = h.deflate || offersDeflate(value)
		return nil
	case "sec-websocket-protocol":
		h.subprotocols = append(h.subprotocols, value)
		return nil
	default:
		return nil
	}
	if field.seen {
		return refuse(StatusBadRequest, "the %s header is repeated", name)
	}
	*field = singleHeader{value, true}
	return nil
}

// negotiate checks the headers and fills in u.
func (u *Upgrade) negotiate(h *upgradeHeaders) *UpgradeError {
	switch {
	case !ValidHost(h.host.value):
		return refuse(StatusBadRequest, "the Host header is missing or malformed")
	case h.encoding.seen, h.length.seen && h.length.value != "0":
		// The body would be read as WebSocket frames.
		return refuse(StatusBadRequest, "a WebSocket upgrade request must not have a body")
	case !h.upgrade, !h.connection:
		return refuse(StatusUpgradeRequired,
			"this address only accepts WebSocket connections: send `Connection: Upgrade` and `Upgrade: websocket`; "+ProxyAdvice)
	case h.version.value != webSocketVersion:
		return refuse(StatusUpgradeRequired, "the Sec-WebSocket-Version header must be %s", webSocketVersion)
	}
	key, err := base64.StdEncoding.Strict().DecodeString(h.key.value)
	if err != nil || len(key) != webSocketKeySize {
		return refuse(StatusBadRequest, "the Sec-WebSocket-Key header must be %d bytes in base64", webSocketKeySize)
	}
	sum := sha1.Sum([]byte(h.key.value + webSocketGUID))
	base64.StdEncoding.Encode(u.accept[:], sum[:])
	u.Deflate = h.deflate
	u.Host = h.host.value
	u.Origin = h.origin.value
	u.ForwardedFor = strings.Join(h.forwardedFor, ",")
	return u.chooseProtocol(h.subprotocols)
}

// chooseProtocol selects the first supported subprotocol that the client offers, falling back to the query
// parameters.
func (u *Upgrade) chooseProtocol(offers []string) *UpgradeError {
	for _, list := range offers {
		for offer := range strings.SplitSeq(list, ",") {
			offer = strings.Trim(offer, " \t")
			switch offer {
			case subprotocolJSON, subprotocolProtobuf:
				u.subprotocol = offer
				if offer == subprotocolProtobuf {
					u.Protocol = Protobuf
				}
				return nil
			}
		}
	}
	for param := range strings.SplitSeq(u.Query, "&") {
		name, value, _ := strings.Cut(param, "=")
		if name != "format" && name != "cf_protocol" {
			continue
		}
		switch value {
		case "protobuf":
			u.Protocol = Protobuf
		case "json":
		default:
			return refuse(StatusBadRequest, "%s must be json or protobuf", name)
		}
	}
	return nil
}

// AppendResponse appends the response that completes the handshake.
func (u *Upgrade) AppendResponse(dst []byte) []byte {
	dst = append(dst, "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: "...)
	dst = append(dst, u.accept[:]...)
	if u.subprotocol != "" {
		dst = append(dst, "\r\nSec-WebSocket-Protocol: "...)
		dst = append(dst, u.subprotocol...)
	}
	if u.Deflate {
		dst = append(dst, "\r\nSec-WebSocket-Extensions: "+deflateResponse...)
	}
	return append(dst, headerEnd...)
}

// AppendRefusal appends a plain text HTTP error response with "Connection: close". status must be one of
// this package's Status constants.
func AppendRefusal(dst []byte, status int, sentence string) []byte {
	dst = append(dst, "HTTP/1.1 "...)
	dst = strconv.AppendInt(dst, int64(status), 10)
	dst = append(append(dst, ' '), statusText[status]...)
	switch status {
	case StatusMethod:
		dst = append(dst, "\r\nAllow: GET"...)
	case StatusUpgradeRequired:
		dst = append(dst, "\r\nUpgrade: websocket\r\nSec-WebSocket-Version: "+webSocketVersion...)
	}
	// With status 426, the header Connection must also contain Upgrade (RFC 9110 §7.8).
	dst = append(dst, "\r\nConnection: close"...)
	if status == StatusUpgradeRequired {
		dst = append(dst, ", Upgrade"...)
	}
	dst = append(dst, "\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: "...)
	dst = strconv.AppendInt(dst, int64(len(sentence)+1), 10)
	dst = append(dst, headerEnd...)
	return append(append(dst, sentence...), '\n')
}

// hasToken reports whether a comma-separated list has a token, ignoring case.
func hasToken(list, token string) bool {
	for t := range strings.SplitSeq(list, ",") {
		if strings.EqualFold(strings.Trim(t, " \t"), token) {
			return true
		}
	}
	return false
}

// ValidHost reports whether s is an acceptable Host header value. It rejects empty values and delimiters
// such as ',', '@' and '/'.
func ValidHost(s string) bool {
	return s != "" && !strings.ContainsAny(s, " \t,;@/\\?#<>\"'`{}|^%")
}

// isToken reports whether s is a token of RFC 9110 §5.6.2.
func isToken(s string) bool {
	for i := range len(s) {
		c := s[i]
		alpha := c|0x20 >= 'a' && c|0x20 <= 'z'
		digit := c >= '0' && c <= '9'
		if !alpha && !digit && !strings.ContainsRune("!#$%&'*+-.^_`|~", rune(c)) {
			return false
		}
	}
	return s != ""
}

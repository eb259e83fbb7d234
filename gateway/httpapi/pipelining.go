package httpapi

import "github.com/valyala/fasthttp"

// requestInspector examines the raw bytes of a request for two faults that fasthttp does not
// report: a request line that ends in a bare line feed, and trailing data. fasthttp might parse
// trailing data as a second request that a proxy has never seen.
type requestInspector struct {
	bytes int // all received bytes
	line  int // bytes of the first line and of the empty lines before it
	last  byte
	text  bool // the current line is not empty
	ended bool // the first line is complete
	bare  bool // a line feed had no carriage return before it
}

// inspect inspects received bytes.
func (i *requestInspector) inspect(b []byte) {
	i.bytes += len(b)
	for _, c := range b {
		if i.ended {
			return
		}
		i.line++
		switch c {
		case '\n':
			i.bare = i.bare || i.last != '\r'
			i.ended = i.text
		case '\r':
		default:
			i.text = true
		}
		i.last = c
	}
}

// alone reports whether nothing was received after the request, and all of the request
// was read. For a chunked request this is unknown, so the result is false.
func (i *requestInspector) alone(r *fasthttp.Request) bool {
	body := r.Header.ContentLength() // Negative: chunked, or no body.
	switch {
	case body == chunkedLength, body > 0 && r.IsBodyStream():
		return false
	}
	return i.bytes == i.line+len(r.Header.RawHeaders())+max(0, body)
}

// chunkedLength is fasthttp's content length for a body with a Transfer-Encoding.
const chunkedLength = -1

// withoutPipelining handles only one request at a time. If anything else was received, or is still
// to come, it closes the connection after the response. So a request that was smuggled in
// behind another one is never read. Browsers and proxies wait for a response before they
// send the next request; other clients have to send it again.
func withoutPipelining(next fasthttp.RequestHandler) fasthttp.RequestHandler {
	return func(ctx *fasthttp.RequestCtx) {
		next(ctx)
		c := ctx.Conn().(*conn)
		if !c.inspector.alone(&ctx.Request) {
			hangUp(ctx)
		}
		c.inspector = requestInspector{}
		c.trackResponse(ctx)
		c.markIdle()
	}
}

package httpapi

import "github.com/valyala/fasthttp"

// requestInspector examines the raw bytes of a request for two faults that fasthttp does not
// report: a request line that ends in a bare line feed, and trailing data. fasthttp might parse
// trailing data as a second request that a proxy has never seen.
type requestInspector struct {
	bytes int // total bytes received
	line  int // length of the request line, including leading empty lines
	last  byte
	text  bool // the current line is not empty
	ended bool // the request line is complete
	bare  bool // an LF appeared without a preceding CR
}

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

// alone reports whether the request was fully read and no data followed it. It returns false for chunked
// requests, whose raw length is unknown.
func (i *requestInspector) alone(r *fasthttp.Request) bool {
	body := r.Header.ContentLength() // Negative if the body is chunked or absent.
	switch {
	case body == chunkedLength, body > 0 && r.IsBodyStream():
		return false
	}
	return i.bytes == i.line+len(r.Header.RawHeaders())+max(0, body)
}

// chunkedLength is fasthttp's content length for a body with a Transfer-Encoding.
const chunkedLength = -1

// withoutPipelining disables HTTP pipelining, so that a smuggled request is never read. It closes the
// connection after the response if extra data arrived or the body was not fully read. Browsers and proxies
// do not pipeline. Clients that do must resend their remaining requests.
func withoutPipelining(next fasthttp.RequestHandler) fasthttp.RequestHandler {
	return func(ctx *fasthttp.RequestCtx) {
		next(ctx)
		c := ctx.Conn().(*conn)
		if !c.inspector.alone(&ctx.Request) {
			hangUp(ctx)
		}
		c.inspector = requestInspector{}
		c.trackResponse(ctx)
		c.MarkIdle()
	}
}

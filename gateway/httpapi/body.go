package httpapi

import (
	"errors"
	"io"
	"os"
	"sync"
	"time"

	"github.com/valyala/fasthttp"
)

// bodies is a pool of request body buffers. A buffer grows as data arrives, regardless of the declared
// Content-Length.
var bodies = sync.Pool{New: func() any { return new(buffer) }}

const (
	// maxOpenBytes limits the body size of unauthenticated requests. It is three times the size of the
	// largest passkey response.
	maxOpenBytes = 16 << 10
	// minBufferBytes is the initial buffer size, which fits a typical message.
	minBufferBytes = 512
)

// slowBody is how long reading a body may take before the server key is checked again, in case it has been
// revoked.
const slowBody = 100 * time.Millisecond

// withBody reads the request body. It runs after authentication, so that only the headers of a rejected
// request are buffered. The connection remains evictable until the body has arrived, because no per-user
// limit applies to it yet.
func (s *Server) withBody(next HandlerFunc) HandlerFunc {
	return func(x *Exchange) *Problem {
		if x.StreamsBody {
			return next(x)
		}
		b := bodies.Get().(*buffer)
		defer func() {
			*b = (*b)[:0]
			if cap(*b) < minBacklogBytes { // Pooling larger buffers would hold memory outside the backlog limit.
				bodies.Put(b)
			}
		}()
		c := x.Ctx.Conn().(*conn)
		most := x.route.MaxBodyBytes
		if err := c.SetReadDeadline(time.Now().Add(s.cfg.BodyTimeout)); err != nil {
			return invalidBody() // The connection was just evicted.
		}
		if p := receive(b, &x.Ctx.Request, most, c.setBacklog); p != nil {
			return p
		}
		c.MarkBusy()
		if x.allowed != nil && time.Since(x.began) > slowBody {
			if p := x.allowed(); p != nil {
				return p
			}
		}
		x.Body = *b
		x.began = time.Now()
		return next(x)
	}
}

// receive reads up to most bytes of r's body into b. On error, part of the body may be unread, so the
// connection cannot be reused.
func receive(b *buffer, r *fasthttp.Request, most int, takes func(bytes int)) *Problem {
	announced := r.Header.ContentLength() // Negative if the body is chunked or absent.
	if announced > most {
		return largeBody(most)
	}
	if !r.IsBodyStream() {
		return nil
	}
	err := b.fill(r.BodyStream(), most+1, takes)
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return requestTimeout()
	case len(*b) > most:
		return largeBody(most)
	case err != nil, announced >= 0 && len(*b) != announced: // fasthttp does not detect a truncated body.
		return invalidBody()
	}
	_ = r.CloseBodyStream() // Cannot fail once the body is fully read.
	return nil
}

// A buffer holds a request body. Its capacity never exceeds the size limit, whereas a bytes.Buffer could
// allocate twice that.
type buffer []byte

// fill reads from r until EOF or until b holds most bytes. It calls takes with the new capacity whenever b
// grows.
func (b *buffer) fill(r io.Reader, most int, takes func(bytes int)) error {
	for len(*b) < most {
		if len(*b) == cap(*b) {
			*b = append(make(buffer, 0, min(most, max(minBufferBytes, 2*len(*b)))), *b...)
			takes(cap(*b))
		}
		n, err := r.Read((*b)[len(*b):min(most, cap(*b))])
		*b = (*b)[:len(*b)+n]
		switch {
		case err == io.EOF:
			return nil
		case err != nil:
			return err
		}
	}
	return nil
}

func largeBody(most int) *Problem {
	p := ProblemOf(errBodyTooLarge.With(most))
	p.Limit = most
	return p
}

func invalidBody() *Problem {
	p := ProblemOf(errMalformedBody)
	p.hangUp = true
	return p
}

func requestTimeout() *Problem {
	return NewProblem(fasthttp.StatusRequestTimeout, errRequestTimeout)
}

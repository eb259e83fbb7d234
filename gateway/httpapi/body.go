package httpapi

import (
	"errors"
	"io"
	"os"
	"sync"
	"time"

	"github.com/valyala/fasthttp"

	"kith/actors/entity"
	"kith/gateway/wire"
)

// bodies are buffers for the bodies of requests. They grow with the received data, not
// with the announced length. The garbage collector empties the pool.
var bodies = sync.Pool{New: func() any { return new(buffer) }}

const (
	// maxOpenBytes bounds the body of a method that needs no token. 16 KiB: the answer of the largest
	// passkey has a third of that.
	maxOpenBytes = 16 << 10
	// minBufferBytes is enough for a usual message.
	minBufferBytes = 512
)

// slowBody is the time after which a server key is checked again: it may have been revoked meanwhile.
const slowBody = 100 * time.Millisecond

// withBody reads the body of a request. This happens after authentication, so that an
// unauthenticated client can make the server store no more than a header. Until the body is there,
// the connection can be closed to make room: no limit of its user has counted it yet.
func (s *Server) withBody(next handlerFunc) handlerFunc {
	return func(x *exchange) *problem {
		b := bodies.Get().(*buffer)
		defer func() {
			if *b = (*b)[:0]; cap(*b) < minBacklogBytes { // A larger one would be held without being counted.
				bodies.Put(b)
			}
		}()
		c, most := x.ctx.Conn().(*conn), wire.MaxMessageBytes
		if x.route.method.Open {
			most = maxOpenBytes
		} else if x.route.ai {
			most = maxAIRequestBytes
		}
		if err := c.SetReadDeadline(time.Now().Add(s.cfg.BodyTimeout)); err != nil {
			return invalidBody() // The connection was just closed to make room for another.
		}
		if p := receive(b, &x.ctx.Request, most, c.setBacklog); p != nil {
			return p
		}
		c.markBusy()
		if x.allowed != nil && time.Since(x.began) > slowBody {
			if p := x.allowed(); p != nil {
				return p
			}
		}
		x.body, x.began = *b, time.Now()
		return next(x)
	}
}

// receive reads the body of r into b. After a refusal the connection is closed, because
// the rest of the body is still to come.
func receive(b *buffer, r *fasthttp.Request, most int, takes func(bytes int)) *problem {
	announced := r.Header.ContentLength() // Negative: chunked, or no body.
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
	case err != nil, announced >= 0 && len(*b) != announced: // fasthttp does not notice if the stream ends before the body.
		return invalidBody()
	}
	_ = r.CloseBodyStream() // It cannot fail: the body was read to its end.
	return nil
}

// A buffer never grows beyond what it may hold. A bytes.Buffer would take twice as much.
type buffer []byte

// fill reads until r ends, or b has most bytes. It says how much memory it takes.
func (b *buffer) fill(r io.Reader, most int, takes func(bytes int)) error {
	for len(*b) < most {
		if len(*b) == cap(*b) {
			*b = append(make(buffer, 0, min(most, max(minBufferBytes, 2*len(*b)))), *b...)
			takes(cap(*b))
		}
		n, err := r.Read((*b)[len(*b):min(most, cap(*b))])
		switch *b = (*b)[:len(*b)+n]; {
		case err == io.EOF:
			return nil
		case err != nil:
			return err
		}
	}
	return nil
}

func largeBody(most int) *problem {
	p := refuse(entity.TooLarge, "the body may have at most %d bytes", most)
	p.Limit = most
	return p
}

func invalidBody() *problem {
	p := refuse(entity.Invalid, "the body does not match the header")
	p.hangUp = true
	return p
}

func requestTimeout() *problem {
	return newProblem(fasthttp.StatusRequestTimeout, entity.Expired.String(), "the request did not arrive in time")
}

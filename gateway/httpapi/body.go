package httpapi

import (
	"bytes"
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
var bodies = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// slowBody is the time after which a server key is checked again: it may have been revoked meanwhile.
const slowBody = 100 * time.Millisecond

// received reads the body of a request. This happens after authentication, so that an
// unauthenticated client can make the server store no more than a header. If the method needs no
// token, the connection can be closed to make room until the body is there.
func (d *Door) received(next step) step {
	return func(x *exchange) *problem {
		b := bodies.Get().(*bytes.Buffer)
		defer func() {
			b.Reset()
			bodies.Put(b)
		}()
		c := x.ctx.Conn().(*conn)
		if !x.route.method.Open {
			c.work()
		}
		if err := c.SetReadDeadline(time.Now().Add(d.cfg.BodyTimeout)); err != nil {
			return invalidBody() // The connection was just closed to make room for another.
		}
		if p := receive(b, &x.ctx.Request); p != nil {
			return p
		}
		if x.route.method.Open {
			c.work()
		}
		if x.allowed != nil && time.Since(x.began) > slowBody {
			if p := x.allowed(); p != nil {
				return p
			}
		}
		x.body, x.began = b.Bytes(), time.Now()
		return next(x)
	}
}

// receive reads the body of r into b. After a refusal the connection is closed, because
// the rest of the body is still to come.
func receive(b *bytes.Buffer, r *fasthttp.Request) *problem {
	announced := r.Header.ContentLength() // Negative: chunked, or no body.
	if announced > wire.MaxMessageBytes {
		return largeBody()
	}
	if !r.IsBodyStream() {
		return nil
	}
	_, err := b.ReadFrom(io.LimitReader(r.BodyStream(), wire.MaxMessageBytes+1))
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return tardy()
	case b.Len() > wire.MaxMessageBytes:
		return largeBody()
	case err != nil, announced >= 0 && b.Len() != announced: // fasthttp does not notice if the stream ends before the body.
		return invalidBody()
	}
	_ = r.CloseBodyStream() // It cannot fail: the body was read to its end.
	return nil
}

func largeBody() *problem {
	p := refuse(entity.TooLarge, "the body may have at most %d bytes", wire.MaxMessageBytes)
	p.Limit = wire.MaxMessageBytes
	return p
}

func invalidBody() *problem {
	p := refuse(entity.Invalid, "the body does not match the header")
	p.hangUp = true
	return p
}

func tardy() *problem {
	return newProblem(fasthttp.StatusRequestTimeout, entity.Expired.String(), "the request did not arrive in time")
}

package socket

import (
	"errors"
	"io"

	"kith/gateway/socket/tlsloop"
	"kith/gateway/wire"
)

// A secure is the TLS state of a connection.
type secure struct {
	*tlsloop.Conn
	left []byte // decrypted bytes of an incomplete message
}

// maxUnread bounds the data that a client may leave unread while it keeps sending. TLS
// answers some messages by itself, which the session cannot limit. 4 MiB: the session's
// own limits are far lower.
const maxUnread = 4 << 20

// maxClearBytes bounds the buffer for decrypted data that a loop keeps: two messages of
// the maximum size, and a TLS record.
const maxClearBytes = 2*wire.MaxMessageBytes + tlsloop.RecordBytes

// decrypt handles data received over TLS. It returns false if the connection is over or
// was passed to the HTTP server.
func (c *conn) decrypt() bool {
	l, had := c.loop, len(c.tls.left)
	b := append(l.clear[:0], c.tls.left...)
	for {
		before := len(b)
		var err error
		if b, err = c.tls.Append(b); errors.Is(err, tlsloop.ErrLater) {
			break
		}
		if err != nil {
			if !errors.Is(err, io.EOF) { // There was no TLS close message.
				l.server.metrics.garbled.Inc()
			}
			return false
		}
		l.server.metrics.bytesIn.Add(float64(len(b) - before))
		taken, open := c.take(b)
		if !open {
			return false
		}
		b = b[:copy(b, b[taken:])]
	}
	if cap(b) <= maxClearBytes {
		l.clear = b[:0]
	}
	if had+len(b) > 0 {
		c.tls.left = append([]byte(nil), b...)
	}
	c.keep(len(b))
	return c.gnet.OutboundBuffered() <= maxUnread
}

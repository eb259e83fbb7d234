package socket

import (
	"errors"
	"io"

	"kith/gateway/socket/tlsloop"
	"kith/gateway/wire"
)

// tlsState is the TLS state of a connection.
type tlsState struct {
	*tlsloop.Conn
	partial []byte // decrypted bytes of an incomplete message
}

// maxUnread bounds the data that a client may leave unread while it keeps sending. TLS
// answers some messages by itself, which the session cannot limit. 4 MiB: the session's
// own limits are far lower.
const maxUnread = 4 << 20

// maxPlaintextBytes bounds the buffer for decrypted data that a loop keeps: two messages of
// the maximum size, and a TLS record.
const maxPlaintextBytes = 2*wire.MaxMessageBytes + tlsloop.RecordBytes

// decrypt handles data received over TLS. It returns false if the connection is over or
// was passed to the HTTP server.
func (c *conn) decrypt() bool {
	l, had := c.loop, len(c.tls.partial)
	b := append(l.plaintext[:0], c.tls.partial...)
	for {
		before := len(b)
		var err error
		if b, err = c.tls.Append(b); errors.Is(err, tlsloop.ErrWouldBlock) {
			break
		}
		if err != nil {
			if !errors.Is(err, io.EOF) { // There was no TLS close message.
				l.server.metrics.badRecords.Inc()
			}
			return false
		}
		l.server.metrics.bytesIn.Add(float64(len(b) - before))
		taken, open := c.consume(b)
		if !open {
			return false
		}
		b = b[:copy(b, b[taken:])]
	}
	if cap(b) <= maxPlaintextBytes {
		l.plaintext = b[:0]
	}
	if had+len(b) > 0 {
		c.tls.partial = append([]byte(nil), b...)
	}
	c.trackBuffered(len(b))
	return c.gnet.OutboundBuffered() <= maxUnread
}

package socket

import (
	"errors"
	"io"

	"kith.example/gateway/socket/tlsloop"
	"kith.example/gateway/wire"
)

// tlsState is the TLS state of a connection.
type tlsState struct {
	*tlsloop.Conn
	partial []byte // decrypted bytes of an incomplete message
}

// maxUnread limits a TLS connection's outbound buffer. crypto/tls replies to some messages on its own,
// bypassing the session's much smaller send queue limit.
const maxUnread = 4 << 20

// maxPlaintextBytes is the largest decryption buffer that a loop keeps for reuse.
const maxPlaintextBytes = 2*wire.MaxMessageBytes + tlsloop.RecordBytes

// decrypt handles data received over TLS. It returns false if the connection should be closed or was
// handed off to the HTTP server.
func (c *conn) decrypt() bool {
	l := c.loop
	had := len(c.tls.partial)
	b := append(l.plaintext[:0], c.tls.partial...)
	for {
		before := len(b)
		var err error
		if b, err = c.tls.Append(b); errors.Is(err, tlsloop.ErrWouldBlock) {
			break
		}
		if err != nil {
			if !errors.Is(err, io.EOF) { // io.EOF indicates a clean TLS shutdown.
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

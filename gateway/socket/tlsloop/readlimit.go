package tlsloop

import "errors"

// crypto/tls buffers handshake messages of up to 256 KiB, even after the handshake, and this memory is
// invisible to the gateway's limits. Servers therefore limit how many bytes it may read without producing
// application data.
const (
	// maxHandshakeBytes limits the bytes that a client may send during the handshake. A ClientHello is
	// about 2 KiB and may be sent twice, and client certificates are not requested.
	maxHandshakeBytes = 16 << 10
	// maxControlBytes limits the bytes read without producing application data. It fits the largest TLS
	// 1.2 record, or dozens of TLS 1.3 key updates.
	maxControlBytes = 5 + RecordBytes + 2048
)

var errNoData = errors.New("too many TLS records without application data")

// Read returns decrypted data. Only one goroutine may read at a time.
func (c *Conn) Read(b []byte) (int, error) {
	if !c.begun {
		if err := c.Handshake(); err != nil {
			return 0, err
		}
		c.begun = true
		c.transport.readBudget = maxControlBytes
	}
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.transport.readBudget = maxControlBytes
	}
	return n, err
}

// Read enforces readBudget. It truncates read-ahead, and fails only when crypto/tls actually needs more
// than the budget.
func (tr *transport) Read(b []byte) (int, error) {
	if !tr.limited {
		return tr.Conn.Read(b)
	}
	if tr.readBudget == 0 {
		return 0, errNoData
	}
	n, err := tr.Conn.Read(b[:min(len(b), tr.readBudget)])
	tr.readBudget -= max(0, n)
	return n, err
}

package tlsloop

import "errors"

// crypto/tls collects a handshake message of up to 256 KiB, also after the handshake, where no limit
// of ours sees it. So a server gives it only so many bytes for which no data comes out.
const (
	// maxHandshakeBytes bounds what a client sends in a handshake. 16 KiB: a hello has 2 KiB and may
	// come twice, and no certificate is asked for.
	maxHandshakeBytes = 16 << 10
	// maxControlBytes bounds what it sends between two pieces of data: the largest record of TLS 1.2,
	// which leaves room for dozens of key updates in TLS 1.3.
	maxControlBytes = 5 + RecordBytes + 2048
)

var errNoData = errors.New("the client sends TLS records without data")

// Read returns decrypted data. Only one goroutine may read at a time.
func (c *Conn) Read(b []byte) (int, error) {
	if !c.begun {
		if err := c.Handshake(); err != nil {
			return 0, err
		}
		c.begun, c.transport.readBudget = true, maxControlBytes
	}
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.transport.readBudget = maxControlBytes
	}
	return n, err
}

// Read shortens what crypto/tls reads ahead, so that it fails only if more than the read budget is needed.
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

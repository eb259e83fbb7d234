package tlsloop

import "errors"

// crypto/tls collects a handshake message of up to 256 KiB, also after the handshake, where no limit
// of ours sees it. So a server gives it only so many bytes for which no data comes out.
const (
	// maxHandshakeBytes bounds what a client sends in a handshake. 16 KiB: a hello has 2 KiB and may
	// come twice, and no certificate is asked for.
	maxHandshakeBytes = 16 << 10
	// maxSilentBytes bounds what it sends between two pieces of data: the largest record of TLS 1.2,
	// which leaves room for dozens of key updates in TLS 1.3.
	maxSilentBytes = 5 + RecordBytes + 2048
)

var errNoData = errors.New("the client sends TLS records without data")

// Read returns decrypted data. Only one goroutine may read at a time.
func (c *Conn) Read(b []byte) (int, error) {
	if !c.begun {
		if err := c.Handshake(); err != nil {
			return 0, err
		}
		c.begun, c.under.ration = true, maxSilentBytes
	}
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.under.ration = maxSilentBytes
	}
	return n, err
}

// Read shortens what crypto/tls reads ahead, so that it fails only if more than the ration is needed.
func (u *under) Read(b []byte) (int, error) {
	if !u.rationed {
		return u.Conn.Read(b)
	}
	if u.ration == 0 {
		return 0, errNoData
	}
	n, err := u.Conn.Read(b[:min(len(b), u.ration)])
	u.ration -= max(0, n)
	return n, err
}

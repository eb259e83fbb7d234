package socket

import (
	"crypto/tls"
	"errors"
	"net"
	"sync"

	"kith/gateway/socket/tlsloop"
	"kith/gateway/wire"
)

// A handshake is a TLS handshake. It runs on its own goroutine, because it needs much CPU
// time and crypto/tls cannot resume a handshake that had to wait for data. It starts when
// the client's first message is complete, so silent connections cost nothing. The number
// of handshakes that compute at the same time is limited, to leave CPU time for connected
// clients.
type handshake struct {
	net.Conn // gnet's, for the addresses
	conn     *conn
	turns    chan struct{} // a semaphore with one element for each handshake that computes

	mu   sync.Mutex // guards the fields below
	came sync.Cond  // in has data, or the connection is closed
	in   []byte     // received from the client, not read yet
	out  []byte     // to be written to the client
	gone bool       // the connection is closed
	over bool
	err  error // the result, once over
}

const (
	// recordHead is the size of a TLS record's header: type, version, length.
	recordHead = 5
	// recordOfHandshake is the type of the first record of every connection.
	recordOfHandshake = 22
	// maxHelloBytes bounds a client's first message. 8 KiB: browsers send 2 KiB, with
	// post-quantum keys.
	maxHelloBytes = 8 << 10
	// maxShakeBytes bounds the received data that a handshake has not read yet, in
	// addition to the body of the client's first request, which may follow right away.
	// 16 KiB: an HTTP header, and the overhead of TLS.
	maxShakeBytes = 16 << 10
)

// secure handles received bytes during a handshake. It returns how many it has taken.
func (c *conn) secure(b []byte) (n int, open bool) {
	h, ok := c.shaking()
	if ok {
		h.take(b)
		room := wire.MaxSkimmedBytes // If the client sends too much, it gets an error after the handshake.
		if c.loop.server.crowded() {
			room = crowdedBytes
		}
		return len(b), h.unread() <= maxShakeBytes+room
	}
	if len(b) > 0 && b[0] != recordOfHandshake {
		return len(b), c.refuse(&wire.UpgradeError{Status: wire.StatusBadRequest, Msg: "this address requires TLS: use https:// or wss://"})
	}
	if len(b) < recordHead {
		return 0, true
	}
	size := recordHead + int(b[3])<<8 + int(b[4])
	if size > maxHelloBytes {
		return len(b), false
	}
	if len(b) < size {
		return 0, true
	}
	h = &handshake{Conn: c.gnet, conn: c, turns: c.loop.server.shaking, in: append([]byte(nil), b...)}
	h.came.L = &h.mu
	c.tls = &secure{Conn: tlsloop.Server(h, c.loop.server.cfg.TLS)}
	go h.run(c.tls.Conn.Conn) // It ends with the handshake or with the connection.
	return len(b), true
}

// shaking returns the handshake in progress.
func (c *conn) shaking() (h *handshake, ok bool) {
	if c.tls != nil {
		h, ok = c.tls.Under().(*handshake)
	}
	return h, ok
}

// shaken writes the handshake's output to the client, and continues once the handshake is
// over.
func (c *conn) shaken() {
	h, ok := c.shaking()
	if !ok {
		return
	}
	h.mu.Lock()
	out, in, over, err := h.out, h.in, h.over, h.err
	h.out = nil
	h.mu.Unlock()
	if len(out) > 0 {
		_, _ = c.gnet.Write(out) // After an error the connection is dead.
	}
	switch {
	case c.phase == dead || !over:
		return
	case err != nil:
		c.loop.server.metrics.unsecured.Inc()
		c.loop.server.cfg.Log.Debug("a TLS handshake failed", "error", err)
		c.tls = nil
		c.cut()
		c.endStream()
		return
	}
	c.tls.MoveToLoop(c.gnet, in)
	now := c.loop.server.cfg.Now()
	c.accepted, c.closeBy = now.UnixMilli(), now.Add(c.loop.server.cfg.HandshakeTimeout).UnixMilli()
	if c.begin(); !c.decrypt() || c.phase == dead { // The client may have sent its first request already.
		c.close()
		return
	}
	c.answer()
}

func (h *handshake) run(t *tls.Conn) {
	h.turns <- struct{}{}
	err := h.shake(t)
	<-h.turns
	h.mu.Lock()
	h.over, h.err = true, err
	h.mu.Unlock()
	h.tell()
}

// shake does the handshake and turns a panic into an error. Otherwise the panic would end
// the process.
func (h *handshake) shake(t *tls.Conn) (err error) {
	defer func() {
		if r := recover(); r != nil {
			h.conn.loop.server.panicked(r)
			err = errors.New("it panicked")
		}
	}()
	return t.Handshake()
}

// tell makes the loop call shaken.
func (h *handshake) tell() {
	h.conn.Dirty()
	h.conn.loop.wake()
}

// Read waits for data from the client. Meanwhile another handshake may compute.
func (h *handshake) Read(b []byte) (int, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.in) == 0 && !h.gone {
		<-h.turns
		for len(h.in) == 0 && !h.gone {
			h.came.Wait()
		}
		h.mu.Unlock()
		h.turns <- struct{}{}
		h.mu.Lock()
	}
	if h.gone {
		return 0, net.ErrClosed
	}
	n := copy(b, h.in)
	h.in = h.in[n:]
	return n, nil
}

// Write buffers data for the loop to write.
func (h *handshake) Write(b []byte) (int, error) {
	h.mu.Lock()
	h.out = append(h.out, b...)
	h.mu.Unlock()
	h.tell()
	return len(b), nil
}

// take passes received bytes to the handshake.
func (h *handshake) take(b []byte) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.in = append(h.in, b...)
	h.came.Signal()
}

// unread returns how many received bytes the handshake has not read yet.
func (h *handshake) unread() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.in)
}

// abandon ends a handshake whose connection is closed.
func (h *handshake) abandon() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.gone = true
	h.came.Signal()
}

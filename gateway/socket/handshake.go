package socket

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"net"
	"sync"

	"kith.example/gateway/socket/tlsloop"
	"kith.example/gateway/wire"
)

// handshake runs a TLS handshake on its own goroutine, because handshakes are CPU-intensive and crypto/tls
// cannot perform them without blocking. The goroutine starts only once the ClientHello has arrived, so
// silent connections cost nothing. A semaphore limits concurrent handshake computation to leave CPU time
// for connected clients.
//
// A client can send its first request right behind its last handshake message, and the loop cannot pause reading. If the
// request outgrows maxHandshakeBuffer, the loop therefore waits for the handshake's last step, which needs no slot.
type handshake struct {
	net.Conn // the gnet connection, used only for its addresses
	conn     *conn
	cpuSlots chan struct{} // semaphore held while computing, but not while waiting for data
	hasSlot  bool          // used only by the handshake's goroutine
	urgent   chan struct{} // closed when the loop first waits for the handshake
	hurry    sync.Once     // closes urgent

	mu       sync.Mutex // guards the fields below
	readable sync.Cond  // signaled when data arrives or the connection closes
	progress sync.Cond  // signaled when data is read or the handshake is done
	in       []byte     // received from the client, not read yet
	out      []byte     // to be written to the client
	greeted  bool       // the ServerHello was sent, so the certificate lookup and the signature are done
	closed   bool       // the connection is closed
	done     bool
	err      error // valid once done is set
}

const (
	// recordHeaderBytes is the size of a TLS record's header: type, version, length.
	recordHeaderBytes = 5
	// recordTypeHandshake is the type of the first record of every connection.
	recordTypeHandshake = 22
	// maxHelloBytes limits the size of the ClientHello. Browsers send about 2 KiB, including post-quantum
	// keys.
	maxHelloBytes = 8 << 10
	// maxHandshakeBuffer limits the unread data buffered during a handshake.
	maxHandshakeBuffer = 16 << 10
	// messageTypeServerHello is the first byte of a ServerHello or a HelloRetryRequest.
	messageTypeServerHello = 2
	// helloRandomOffset is the position of the random value in a record with a ServerHello. It follows the message's
	// type, length and version.
	helloRandomOffset = recordHeaderBytes + 1 + 3 + 2
)

// helloRetryRandom is the random value that marks a ServerHello as a HelloRetryRequest. See RFC 8446 §4.1.3.
var helloRetryRandom = sha256.Sum256([]byte("HelloRetryRequest"))

// isServerHello reports whether b starts with a record that holds a ServerHello, other than a HelloRetryRequest.
func isServerHello(b []byte) bool {
	return len(b) > helloRandomOffset && b[0] == recordTypeHandshake && b[recordHeaderBytes] == messageTypeServerHello &&
		!bytes.HasPrefix(b[helloRandomOffset:], helloRetryRandom[:])
}

// feedHandshake passes received bytes to the TLS handshake, starting it if necessary. It returns the
// number of bytes consumed.
func (c *conn) feedHandshake(b []byte) (n int, open bool) {
	h, ok := c.pendingHandshake()
	if ok {
		h.feed(b)
		return len(b), h.makeRoom()
	}
	if len(b) > 0 && b[0] != recordTypeHandshake {
		return len(b), c.refuse(&wire.UpgradeError{Status: wire.StatusBadRequest, Msg: "this address requires TLS: use https:// or wss://"})
	}
	if len(b) < recordHeaderBytes {
		return 0, true
	}
	size := recordHeaderBytes + int(b[3])<<8 + int(b[4])
	if size > maxHelloBytes {
		return len(b), false
	}
	if len(b) < size {
		return 0, true
	}
	h = &handshake{
		Conn:     c.gnet,
		conn:     c,
		cpuSlots: c.loop.server.handshakeSlots,
		urgent:   make(chan struct{}),
		in:       bytes.Clone(b),
	}
	h.readable.L = &h.mu
	h.progress.L = &h.mu
	c.tls = &tlsState{Conn: tlsloop.Server(h, c.loop.server.cfg.TLS)}
	go h.run(c.tls.Conn.Conn) // Exits when the handshake finishes or the connection closes.
	return len(b), true
}

// pendingHandshake returns the handshake in progress.
func (c *conn) pendingHandshake() (h *handshake, ok bool) {
	if c.tls != nil {
		h, ok = c.tls.Transport().(*handshake)
	}
	return h, ok
}

// advanceHandshake writes pending handshake output. Once the handshake completes, it starts the
// application protocol.
func (c *conn) advanceHandshake() {
	h, ok := c.pendingHandshake()
	if !ok {
		return
	}
	h.mu.Lock()
	out := h.out
	in := h.in
	over := h.done
	err := h.err
	h.out = nil
	h.mu.Unlock()
	if len(out) > 0 {
		_, _ = c.gnet.Write(out) // gnet closes the connection on error.
	}
	switch {
	case c.phase == phaseClosed || !over:
		return
	case err != nil:
		c.loop.server.metrics.tlsFailures.Inc()
		c.loop.server.cfg.Log.Debug("TLS handshake failed", "error", err)
		c.tls = nil
		c.abort()
		c.closeWrite()
		return
	}
	c.tls.MoveToLoop(c.gnet, in)
	now := c.loop.server.cfg.Now()
	c.closeBy = now.Add(c.loop.server.cfg.HandshakeTimeout).UnixMilli()
	c.startProtocol()
	if !c.decrypt() || c.phase == phaseClosed { // The client may have sent its first request already.
		c.close()
		return
	}
	c.flushReplies()
}

func (h *handshake) run(t *tls.Conn) {
	h.acquireSlot()
	err := h.perform(t)
	h.releaseSlot()
	h.mu.Lock()
	h.done = true
	h.err = err
	h.progress.Signal()
	h.mu.Unlock()
	h.wakeLoop()
}

// acquireSlot waits for a CPU slot, unless the loop is waiting for the handshake.
func (h *handshake) acquireSlot() {
	select {
	case h.cpuSlots <- struct{}{}:
		h.hasSlot = true
	case <-h.urgent:
	}
}

func (h *handshake) releaseSlot() {
	if h.hasSlot {
		h.hasSlot = false
		<-h.cpuSlots
	}
}

// perform runs the handshake and converts any panic to an error.
func (h *handshake) perform(t *tls.Conn) (err error) {
	defer func() {
		if r := recover(); r != nil {
			h.conn.loop.server.logPanic(r)
			err = errors.New("TLS handshake panicked")
		}
	}()
	return t.Handshake()
}

// wakeLoop makes the loop call advanceHandshake.
func (h *handshake) wakeLoop() {
	h.conn.Dirty()
	h.conn.loop.wake()
}

// Read blocks until the client sends data, and releases the CPU slot while it waits.
func (h *handshake) Read(b []byte) (int, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.in) == 0 && !h.closed {
		h.releaseSlot()
		for len(h.in) == 0 && !h.closed {
			h.readable.Wait()
		}
		h.mu.Unlock()
		h.acquireSlot()
		h.mu.Lock()
	}
	if h.closed {
		return 0, net.ErrClosed
	}
	n := copy(b, h.in)
	h.in = h.in[n:]
	h.progress.Signal()
	return n, nil
}

// Write buffers data for the loop to write.
func (h *handshake) Write(b []byte) (int, error) {
	h.mu.Lock()
	h.out = append(h.out, b...)
	h.greeted = h.greeted || isServerHello(b)
	h.mu.Unlock()
	h.wakeLoop()
	return len(b), nil
}

// feed passes received bytes to the handshake.
func (h *handshake) feed(b []byte) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.in = append(h.in, b...)
	h.readable.Signal()
}

// makeRoom blocks until the unread data fits maxHandshakeBuffer or the handshake is done. It returns false if the excess
// arrived before the ServerHello. No valid client sends it then, and the remaining steps are too slow to wait for.
func (h *handshake) makeRoom() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	for len(h.in) > maxHandshakeBuffer && !h.done {
		if !h.greeted {
			return false
		}
		h.hurry.Do(func() { close(h.urgent) })
		h.progress.Wait()
	}
	return true
}

// unread returns how many received bytes the handshake has not read yet.
func (h *handshake) unread() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.in)
}

// abort ends a handshake whose connection is closed.
func (h *handshake) abort() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.closed = true
	h.readable.Signal()
}

package socket

import (
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/panjf2000/gnet/v2"

	"kith.example/gateway/ratelimit"
	"kith.example/gateway/session"
	"kith.example/gateway/wire"
)

// closeGrace is how long the server waits for the client to close its side. Closing a socket with unread
// data sends a TCP reset, which could make the client lose the disconnect reason.
const closeGrace = time.Second

// Any client can cause a warning about its origin, so the warnings' rate and size are limited.
const (
	originWarningInterval = time.Minute
	maxLoggedOriginBytes  = 100
)

// A phase is the state of a connection.
type phase uint8

const (
	phaseProxyHeader phase = iota // a trusted proxy may first send a PROXY protocol header
	phaseTLS                      // the TLS handshake is in progress
	phaseUpgrade                  // the first HTTP request has not arrived yet
	phaseOpen                     // the session is open
	phaseClosing                  // the final frame was sent; waiting up to closeGrace for the client to close
	phaseAborted                  // an error was sent; input is discarded for up to closeGrace
	phaseClosed
)

// A conn is a client connection. All methods except Dirty and Admit must be called on its event loop.
type conn struct {
	gnet            gnet.Conn
	loop            *loop
	session         *session.Session        // nil until the handshake completes
	tls             *tlsState               // nil until a TLS handshake starts
	unauthenticated *ratelimit.Entry[*conn] // nil once the client has sent a valid token
	frames          wire.Decoder
	address         netip.Prefix // key for MaxPerAddress
	closeBy         int64        // deadline in Unix milliseconds, or 0 if none
	pinged          int64        // when the ping rate limit bucket is full again, in Unix milliseconds
	index           int32        // in loop.conns
	partialBytes    int32        // received bytes of an incomplete message
	countedBytes    int32        // this connection's share of Server.unauthenticatedBytes
	protocol        wire.Protocol
	phase           phase
	stalled         bool // in loop.stalled
	proxied         bool // the peer is a trusted proxy
	insecure        bool // the connection is remote and unencrypted, so it must not carry a token
	writeClosed     bool // we have closed our side of the stream
	deflate         bool // the client has negotiated permessage-deflate
}

// onTraffic handles received data.
func (c *conn) onTraffic() gnet.Action {
	defer c.recoverPanic()
	open := false
	if c.tls != nil && c.phase != phaseTLS {
		open = c.decrypt()
	} else {
		open = c.read()
	}
	if !open || c.phase == phaseClosed {
		return gnet.Close
	}
	c.flushReplies()
	if c.phase == phaseClosed {
		return gnet.Close
	}
	return gnet.None
}

// read handles incoming plaintext or TLS handshake data, leaving any partial message in gnet's buffer. It
// returns false if the connection was closed or handed off to the HTTP server.
func (c *conn) read() bool {
	b, err := c.gnet.Peek(-1)
	if err != nil || len(b) == 0 {
		return true
	}
	c.loop.server.metrics.bytesIn.Add(float64(len(b) - int(c.partialBytes)))
	n, open := c.consume(b)
	if !open || c.phase == phaseClosed {
		return false
	}
	c.trackBuffered(len(b) - n)
	if n > 0 { // Discard(0) would discard everything.
		_, _ = c.gnet.Discard(n) // Cannot fail, because n bytes are buffered.
	}
	return true
}

// consume handles the complete messages at the start of b and returns the number of bytes consumed. open
// is false if the connection was closed or handed off to the HTTP server.
func (c *conn) consume(b []byte) (n int, open bool) {
	for open = true; open && c.phase != phaseClosed; {
		size := 0
		phase := c.phase
		switch phase {
		case phaseProxyHeader:
			size, open = c.readProxyHeader(b[n:])
		case phaseTLS:
			size, open = c.feedHandshake(b[n:])
		case phaseUpgrade:
			size, open = c.upgrade(b[n:])
		default:
			size, open = c.receive(b[n:])
		}
		n += size
		if size == 0 && c.phase == phase {
			break
		}
	}
	return n, open
}

// flushReplies writes the pending pong and the session's queued replies.
func (c *conn) flushReplies() {
	l := c.loop
	if l.pongTo == c && c.phase == phaseOpen && c.gnet.OutboundBuffered() == 0 { // Skip the pong if the socket is full.
		c.send(l.pong)
	}
	l.pongTo = nil
	c.flush()
}

// send writes b to the client. gnet buffers any bytes that the socket does not accept, and closes the
// connection on error.
func (c *conn) send(b []byte) {
	switch {
	case c.phase == phaseClosed:
	case c.tls != nil:
		_, _ = c.tls.Write(b)
	default:
		_, _ = c.gnet.Write(b)
	}
}

// readProxyHeader consumes an optional PROXY protocol header from a trusted proxy. It returns the header's
// size, or 0 if it is absent or incomplete.
func (c *conn) readProxyHeader(b []byte) (n int, open bool) {
	client, n, err := wire.ParseProxyHeader(b)
	switch {
	case err != nil:
		c.loop.server.cfg.Log.Warn("a trusted proxy sent an invalid PROXY protocol header", "error", err)
		return 0, false
	case n > len(b):
		return 0, true
	case client.IsValid() && !c.setClient(client):
		return n, false
	}
	c.startProtocol()
	return n, true
}

// startProtocol starts the protocol of the listener that accepted the connection.
func (c *conn) startProtocol() {
	s := c.loop.server
	switch {
	case s.cfg.TLS != nil && c.tls == nil:
		c.phase = phaseTLS
	case s.protocols[listenerKey(c.gnet.LocalAddr())] != Stream:
		c.phase = phaseUpgrade
	default: // Raw TCP has no handshake.
		c.openSession(wire.Stream)
		if c.insecure {
			c.session.Disconnect(session.Unencrypted)
		}
	}
}

// errInsecure rejects a remote client that connects without TLS.
var errInsecure = &wire.UpgradeError{Status: wire.StatusForbidden, Msg: session.Unencrypted.Reason}

// errOverloaded rejects a large, incomplete handshake while MaxUnauthenticatedBytes is exceeded.
var errOverloaded = &wire.UpgradeError{Status: wire.StatusUnavailable, Msg: "the server is overloaded; try again"}

// upgrade handles a connection's first HTTP request, by opening a WebSocket or handing the connection to
// the HTTP server. It returns the number of bytes consumed.
func (c *conn) upgrade(b []byte) (n int, open bool) {
	s := c.loop.server
	protocols := s.protocols[listenerKey(c.gnet.LocalAddr())]
	switch {
	case len(b) == 0:
		return 0, true
	case c.insecure:
		return len(b), c.refuse(errInsecure)
	case protocols == HTTP:
		return len(b), c.handOffHTTP(protocols, b)
	}
	u, n, err := wire.ParseUpgrade(b, s.cfg.MaxHeaderBytes)
	if err == nil && n == 0 && len(b) > maxBytesUnderPressure && s.overMemoryBudget() {
		err = errOverloaded
	}
	switch {
	case err == nil && n == 0:
		return 0, true
	case err != nil && protocols&HTTP != 0 && !wire.IsUpgrade(b):
		return len(b), c.handOffHTTP(protocols, b)
	case err == nil:
		err = s.admit(&u)
	}
	if err != nil {
		return len(b), c.refuse(err)
	}
	if c.proxied {
		client := s.cfg.Proxies.Client(u.ForwardedFor)
		if client.IsValid() && !c.setClient(client) {
			return len(b), c.refuse(&wire.UpgradeError{Status: wire.StatusTooMany, Msg: "too many connections from your IP address"})
		}
	}
	c.openSession(u.Protocol)
	if u.Deflate {
		c.deflate = true
		c.session.EnableCompression()
	}
	c.send(u.AppendResponse(nil))
	return n, c.phase != phaseClosed
}

func (c *conn) openSession(p wire.Protocol) {
	handshakeBegan := time.UnixMilli(c.closeBy).Add(-c.loop.server.cfg.HandshakeTimeout)
	c.phase = phaseOpen
	c.closeBy = 0
	c.protocol = p
	// Limit the send buffer only now, so that HTTP connections keep the kernel's autotuning.
	if err := c.gnet.SetWriteBuffer(c.loop.server.cfg.SendBufferBytes); err != nil {
		c.loop.server.cfg.Log.Warn("cannot set socket send buffer size", "error", err)
	}
	c.session = c.loop.server.cfg.Hub.OpenSince(c, p, handshakeBegan)
}

// refuse rejects a WebSocket handshake with an HTTP error response.
func (c *conn) refuse(err error) (open bool) {
	refusal, ok := err.(*wire.UpgradeError)
	if !ok {
		return false
	}
	c.loop.server.metrics.refused.WithLabelValues(strconv.Itoa(refusal.Status)).Inc()
	c.abort()
	c.send(wire.AppendRefusal(nil, refusal.Status, refusal.Msg))
	if c.phase == phaseClosed {
		return false
	}
	if c.gnet.OutboundBuffered() == 0 { // Otherwise tick closes it after closeGrace.
		c.closeWrite()
	}
	return true
}

// admit checks the path and origin of a WebSocket handshake.
func (s *Server) admit(u *wire.Upgrade) error {
	if u.Path != wire.SocketPath {
		return &wire.UpgradeError{Status: wire.StatusNotFound, Msg: "the WebSocket endpoint is " + wire.SocketPath}
	}
	if u.Origin == "" || slices.Contains(s.cfg.Origins, u.Origin) || slices.Contains(s.cfg.Origins, "*") {
		return nil
	}
	if origin, err := url.Parse(u.Origin); err == nil && origin.Host == u.Host {
		return nil
	}
	// Browsers hide the response from the page, so the log is the only place where a developer can see the cause.
	s.originWarnings.Do(func() {
		s.cfg.Log.Warn("rejected a WebSocket from another origin; if this is your app, add it to the origins setting",
			"origin", u.Origin[:min(len(u.Origin), maxLoggedOriginBytes)])
	})
	return &wire.UpgradeError{Status: wire.StatusForbidden, Msg: "this origin is not allowed; ask the server's operator to add it to the origins setting"}
}

// receive handles one message at the beginning of b. It returns the size of the message,
// or 0 if it is incomplete.
func (c *conn) receive(b []byte) (n int, open bool) {
	if c.phase == phaseAborted {
		return len(b), true
	}
	limit, most := c.maxMessage()
	m, n, err := c.next(b, limit, most)
	switch large, is := err.(*wire.OversizeError); {
	case is:
		if c.phase == phaseOpen {
			c.session.Refuse(large)
		}
		return n, true
	case err != nil:
		c.failProtocol(err, limit)
		c.abort()
		return len(b), true
	case m.Op == wire.Continuation:
		return n, true
	}
	return n, c.message(m)
}

// next decodes the next message of b. It returns the zero Message if none is complete.
func (c *conn) next(b []byte, limit, most int) (m wire.Message, n int, err error) {
	if c.deflate {
		return c.nextInflated(b, limit, most)
	}
	if c.protocol != wire.Stream {
		return c.frames.Next(b, limit, most)
	}
	if m.Data, n, err = c.frames.NextDelimited(b, limit, most); m.Data != nil {
		m.Op = c.protocol.Opcode()
	}
	return m, n, err
}

// A small message can decompress to a thousand times its size. The bytes beyond an ordinary ratio are therefore charged
// to Server.decompression. The limits are per second.
const (
	freeCompressionRatio       = 4
	maxInflatedBytesPerLoop    = 32 << 20
	maxInflatedBytesPerAccount = 2 * wire.MaxSkippedBytes
)

// nextInflated is like next, but decompresses the message if necessary.
func (c *conn) nextInflated(b []byte, limit, most int) (m wire.Message, n int, err error) {
	m, n, err = c.frames.NextWithDeflate(b, limit, most)
	if !m.Compressed || c.phase != phaseOpen {
		return m, n, err
	}
	plain, cost, err := c.loop.inflater.Inflate(m, limit, most)
	excess := cost - freeCompressionRatio*len(m.Data)
	if excess <= 0 {
		return plain, n, err
	}
	s := c.loop.server
	allowed := s.decompression.Allow(c.session.Party(), int64(excess), s.cfg.Now())
	if !allowed {
		c.session.Disconnect(session.TooManyRequests)
		c.abort()
	}
	return plain, n, err
}

// message handles a complete message. It returns false if the connection should be closed.
func (c *conn) message(m wire.Message) bool {
	switch {
	case m.Op == wire.Close:
		if c.phase == phaseOpen {
			code, _ := m.CloseStatus()
			c.send(wire.AppendClose(nil, code, ""))
		}
		return false
	case c.phase != phaseOpen:
	case m.Op == wire.Ping || m.Op == wire.Pong:
		c.ping(m)
	case m.Op != c.protocol.Opcode():
		c.session.Fail(&wire.Error{Code: wire.CloseUnsupported, Msg: session.BadKind.Reason})
	default:
		c.session.Receive(m.Data)
		if c.loop.inbox.Len() > 0 { // A throttled command is answered at once.
			c.loop.wake()
		}
		c.checkAuthenticated()
	}
	return true
}

func (c *conn) checkAuthenticated() {
	if c.unauthenticated != nil && c.session.Authenticated() {
		c.leaveUnauthenticated()
	}
}

// A client may send ten pings per second on average, and 100 at once. SDKs send one every
// 25 seconds.
const (
	pingInterval    = 100 * time.Millisecond
	pingBurstWindow = 10 * time.Second // allows 100 pings at once
)

// ping applies the ping rate limit and prepares a pong. If several pings arrive together, only the last is
// answered, as RFC 6455 §5.5.3 allows. Incoming pongs share the limit, because nothing else restricts
// them.
func (c *conn) ping(m wire.Message) {
	now := c.loop.server.cfg.Now().UnixMilli()
	c.pinged = max(c.pinged, now) + pingInterval.Milliseconds()
	if c.pinged > now+pingBurstWindow.Milliseconds() {
		c.session.Disconnect(session.TooManyPings)
		return
	}
	if m.Op == wire.Ping {
		c.loop.pong = wire.AppendFrame(c.loop.pong[:0], wire.Pong, m.Data)
		c.loop.pongTo = c
	}
}

// abort ignores whatever the client sends from now on, and gives it time to read the error.
func (c *conn) abort() {
	c.phase = phaseAborted
	c.closeBy = c.loop.server.cfg.Now().Add(closeGrace).UnixMilli()
}

// Dirty adds the connection to its loop's list of dirty connections. It implements
// session.Conn.
func (c *conn) Dirty() { c.loop.markDirty(c) }

// Inbox implements session.InboxConn.
func (c *conn) Inbox() *session.Inbox { return c.loop.inbox }

// Write writes to the socket and returns how many bytes are not sent yet. It implements
// session.Conn.
func (c *conn) Write(b []byte) (unsent int) {
	m := c.loop.server.metrics
	if len(b) > 0 {
		m.writes.Inc()
		c.send(b)
	}
	if c.phase == phaseClosed {
		return 0
	}
	unsent = c.gnet.OutboundBuffered()
	if len(b) > 0 && unsent > 0 {
		m.stalled.Inc()
	}
	return unsent
}

// flush writes the session's send queue, and closes the connection if the session has ended.
func (c *conn) flush() {
	defer c.recoverPanic()
	switch {
	case c.phase == phaseTLS:
		c.advanceHandshake()
		return
	case c.session == nil, c.phase == phaseClosed:
		return
	}
	c.checkAuthenticated() // A gateway may have verified the token in the background.
	over := c.session.Flush()
	if c.phase == phaseClosed {
		return
	}
	full := c.gnet.OutboundBuffered() > 0
	switch {
	case over && full:
		c.close() // The client is not reading, so do not wait for it.
	case over:
		c.finish()
	case full && !c.stalled:
		c.loop.stall(c)
	}
}

// finish gives the client time to read the last frame, which was just sent.
func (c *conn) finish() {
	if c.phase == phaseOpen {
		c.phase = phaseClosing
		c.closeBy = c.loop.server.cfg.Now().Add(closeGrace).UnixMilli()
	}
	if c.protocol == wire.Stream || c.phase == phaseAborted { // No close frame is expected from the client.
		c.closeWrite()
	}
}

// closeWrite half-closes the connection, so that the client reads EOF and disconnects.
func (c *conn) closeWrite() {
	if !c.writeClosed {
		c.writeClosed = true
		if c.tls != nil {
			_ = c.tls.CloseWrite()
		}
		_ = syscall.Shutdown(c.gnet.Fd(), syscall.SHUT_WR) // An error means that the connection is already dead.
	}
}

func (c *conn) disconnect(d *session.Disconnect) {
	defer c.recoverPanic()
	if c.session == nil {
		c.close()
		return
	}
	c.session.Disconnect(d)
}

// tick enforces the connection's deadlines.
func (c *conn) tick(now time.Time) {
	defer c.recoverPanic()
	switch {
	case c.phase == phaseClosed:
	case c.closeBy != 0 && now.UnixMilli() >= c.closeBy:
		if c.phase <= phaseUpgrade {
			c.loop.server.metrics.timedOut.Inc()
		}
		c.close()
	case c.phase == phaseOpen:
		c.session.Tick(now)
	}
}

// recoverPanic contains a panic by closing only this connection. It must be deferred.
func (c *conn) recoverPanic() {
	if r := recover(); r != nil {
		c.loop.server.logPanic(r)
		if c.phase != phaseClosed {
			c.close()
		}
	}
}

// close closes the connection immediately. gnet calls OnClose synchronously.
func (c *conn) close() {
	if err := c.loop.gnet.Close(c.gnet); err != nil {
		c.loop.server.cfg.Log.Warn("cannot close connection", "error", err)
	}
}

package session

import (
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/centrifugal/protocol"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/policy"
	"kith.example/gateway/activity"
	"kith.example/gateway/auth"
	"kith.example/gateway/wire"
)

// state is a session's lifecycle state. It only moves forward.
type state uint8

const (
	opened     state = iota // no command has arrived yet
	connecting              // the connect command is being handled
	refused                 // connect failed, and cannot be retried on this connection
	connected
	closed
)

// A Session is one connection of one user. The connection's event loop calls Receive,
// Flush, Tick and Closed, one at a time. The backend and the hub may call other methods
// at any time.
type Session struct {
	hub       *Hub
	conn      Conn
	inbox     *Inbox // nil unless conn is an InboxConn
	protocol  wire.Protocol
	compress  bool                           // see EnableCompression
	limited   atomic.Bool                    // see entity.Caller.Limited
	due       atomic.Int64                   // earliest deadline for Tick, in Unix milliseconds
	keyStatus atomic.Pointer[auth.KeyStatus] // status of the key that signed the session's token

	// mu guards the fields below. It is held only long enough to copy a few hundred bytes, and never
	// across calls to other components except the hub's indexes.
	mu      sync.Mutex
	state   state
	reading bool  // a logRead is in flight
	stale   bool  // a recheck was requested during the in-flight read, so another read is needed
	behind  bool  // a channel may lag, be unannounced or ending, or need a recheck
	lazy    bool  // see clientInfo.LazyChannels
	page    uint8 // page size of the next read, in events
	dialect wire.Dialect
	id      clientID

	caller entity.Caller  // does not change once the state is connecting
	policy *policy.Policy // as of the connect command; see currentPolicy
	slot   limiter.Lease  // in Hub.connections
	out    queue
	used   activity.Mark // only the event loop accesses it once the state is connected

	own      channel          // the user's own log
	channels []channel        // all other non-compact channels, sorted by id
	compact  []compactChannel // most recently active last
	last     logID            // the log that was read last
	clock    uint32           // logical clock for LRU channel eviction

	suspensions *suspensions // nil until a channel is suspended

	waiting      []*protocol.Command // commands that arrived while connecting
	waitingBytes int                 // total size of waiting
	refusals     int32               // rate-limited requests minus allowed requests, never negative
	shared       int32               // card subscriptions exempted from the rate limit since the last charged request

	// Deadlines in Unix milliseconds. Zero means none.
	authBy, expiresAt, pingAt, pongBy, retryAt int64
}

// Open creates the session of a connection that was just accepted.
func (h *Hub) Open(conn Conn, p wire.Protocol) *Session { return h.OpenSince(conn, p, h.Now()) }

// OpenSince is like Open for a connection accepted earlier, such as a WebSocket that has finished its
// handshake. AuthTimeout is measured from accepted.
func (h *Hub) OpenSince(conn Conn, p wire.Protocol, accepted time.Time) *Session {
	s := &Session{hub: h, conn: conn, protocol: p, dialect: wire.Dialect{Protocol: p}, page: maxPage}
	if conn, ok := conn.(InboxConn); ok {
		s.inbox = conn.Inbox()
	}
	s.out.budget = unauthenticatedBytes
	s.authBy = accepted.Add(h.AuthTimeout).UnixMilli()
	s.due.Store(s.authBy)
	h.metrics.opened.Inc()
	h.metrics.sessions.Inc()
	return s
}

// EnableCompression compresses the large results of queries. Call it before Receive, if the client has negotiated
// permessage-deflate.
func (s *Session) EnableCompression() { s.compress = true }

// unlock releases mu, then notifies the connection of queued data and starts the next read if one is
// needed. Use it instead of mu.Unlock after modifying the session.
func (s *Session) unlock() {
	r, wanted, dirty := s.unlockAndPlan()
	if dirty {
		s.conn.Dirty()
	}
	if wanted {
		s.read(r)
	}
}

// unlockAndPlan returns the follow-up work for unlock. It releases mu even if it panics.
func (s *Session) unlockAndPlan() (r logRead, wanted, dirty bool) {
	defer s.mu.Unlock()
	r, wanted = s.nextRead() // May queue an unsubscribe push, so it must run first.
	dirty = s.out.needsWrite() && !s.out.notified
	s.out.notified = s.out.notified || dirty
	return r, wanted, dirty
}

// Authenticated reports whether the client has sent a valid token.
func (s *Session) Authenticated() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.policy != nil
}

// Flush writes the send queue to the connection, unless all of its data is postponed. If it returns true, the
// session has ended and the caller must close the connection.
func (s *Session) Flush() (over bool) {
	s.mu.Lock()
	if s.out.postponed > 0 && !s.out.needsWrite() && !s.out.stalled() {
		s.mu.Unlock()
		return false
	}
	over = s.state == closed
	b, frames := s.out.take()
	s.schedule()
	s.mu.Unlock()

	var bytes []byte
	if b != nil {
		bytes = b.b
	}
	unsent := s.conn.Write(bytes)
	if len(bytes) > 0 {
		s.hub.metrics.framesOut.Add(float64(frames))
		s.hub.metrics.bytesOut.Add(float64(len(bytes)))
	}
	b.release()

	s.mu.Lock()
	s.out.unsent = unsent
	s.unlock() // There may now be room for missed events.
	return over
}

// Fail closes the session after a protocol violation. err is an error from package wire.
func (s *Session) Fail(err error) {
	s.mu.Lock()
	defer s.unlock()
	d := disconnectFor(err)
	s.hub.metrics.badFrames.WithLabelValues(d.Name).Inc()
	s.end(d, err.Error())
}

// Disconnect closes the session and sends the client d's code and reason.
func (s *Session) Disconnect(d *Disconnect) {
	s.mu.Lock()
	defer s.unlock()
	s.end(d, "")
}

// gone reports whether the session has closed. The backend uses it to cancel reads.
func (s *Session) gone() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state == closed
}

// Closed releases the session after its connection has closed.
func (s *Session) Closed() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.end(gone, "")
	s.out.drop()
}

// end closes the session and queues a final frame with reason, which defaults to d.Reason. The caller
// holds mu.
func (s *Session) end(d *Disconnect, reason string) {
	if s.state == closed {
		return
	}
	if s.state == connecting || s.state == connected {
		s.hub.unregister(s)
		s.hub.cards.leave(s)
	}
	s.state = closed
	s.behind = false
	s.waiting = nil
	s.forgetAll()
	s.due.Store(math.MaxInt64)
	s.hub.metrics.sessions.Dec()
	s.hub.metrics.closed.WithLabelValues(d.Name).Inc()
	if d == Slow || d == gone {
		s.out.drop() // The client will never read the queued data.
	}
	if d == gone {
		return
	}
	if reason == "" {
		reason = d.Reason
	}
	b := s.out.open()
	b.b = s.protocol.AppendEnd(b.b, d.Code, reason)
}

// push queues a push. The caller holds mu.
func (s *Session) push(p *protocol.Push) { s.reply(&protocol.Reply{Push: p}) }

// reply queues any reply except the result of an rpc. The caller holds mu.
func (s *Session) reply(r *protocol.Reply) {
	if s.state == closed {
		return
	}
	b := s.out.open()
	b.b = appendReply(b.b, s.protocol, r)
	s.out.frames++
}

// fail queues an error as the reply to a command. The caller holds mu.
func (s *Session) fail(id uint32, err *entity.Error) {
	s.failAs(id, err.Code.Wire(), err.Code.Temporary(), err)
}

// failAs is fail for errors that the SDKs recognize by a specific Centrifuge code or retry flag.
func (s *Session) failAs(id, code uint32, temporary bool, err *entity.Error) {
	if s.state == closed {
		return
	}
	b := s.out.open()
	b.b = appendFramed(b.b, s.protocol, func(dst []byte) []byte {
		return s.protocol.AppendError(dst, id, code, temporary, wire.ErrorMessage(err))
	})
	s.out.frames++
}

// Due reports whether Tick has anything to do at a time in Unix milliseconds.
func (s *Session) Due(ms int64) bool { return ms >= s.due.Load() || s.keyStatus.Load().Revoked() }

// Tick sends pings and enforces the session's deadlines. It is cheap if nothing is due.
func (s *Session) Tick(now time.Time) {
	ms := now.UnixMilli()
	if !s.Due(ms) {
		return
	}
	s.mu.Lock()
	defer s.unlock()
	passed := func(at int64) bool { return at != 0 && ms >= at }
	switch {
	case s.state == closed:
		return
	case passed(s.authBy):
		s.end(Stale, "")
	case passed(s.expiresAt), s.keyStatus.Load().Revoked():
		s.end(Expired, "")
	case passed(s.pongBy):
		s.end(NoPong, "")
	case s.pongBy == 0 && passed(s.pingAt):
		s.ping(now)
	}
	if passed(s.out.flushBy) {
		s.out.postponed = 0
	}
	if passed(s.retryAt) {
		s.retryAt = 0
	}
	if passed(s.retrySuspendedAt()) {
		s.retrySuspended()
	}
	s.schedule()
}

// pingLead is how early a ping may be sent. Tick runs once a second, and clients give up if a ping is late.
const pingLead = 750 * time.Millisecond

// ping queues a ping and sets the pong deadline. The caller holds mu.
func (s *Session) ping(now time.Time) {
	b := s.out.open()
	b.b = appendFramed(b.b, s.protocol, s.protocol.AppendPing)
	s.out.frames++
	s.pongBy = now.Add(PongTimeout.Of(s.policy)).UnixMilli()
	s.pingAt = now.Add(PingEvery.Of(s.policy) - pingLead).UnixMilli()
}

// schedule sets s.due to the earliest deadline. The caller holds mu.
func (s *Session) schedule() {
	if s.state == closed {
		return
	}
	due := int64(math.MaxInt64)
	for _, at := range [...]int64{s.authBy, s.expiresAt, s.pingAt, s.pongBy, s.retryAt, s.retrySuspendedAt(), s.out.flushBy} {
		if at != 0 {
			due = min(due, at)
		}
	}
	s.due.Store(due)
}

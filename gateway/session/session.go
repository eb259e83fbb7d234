package session

import (
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/centrifugal/protocol"

	"kith/actors/entity"
	"kith/actors/policy"
	"kith/gateway/auth"
	"kith/gateway/wire"
)

// state is a stage in the life of a session. It only increases.
type state uint8

const (
	opened     state = iota // no command has arrived yet
	connecting              // the connect command is being handled
	refused                 // connect was refused; the client cannot try again on this connection
	connected
	closed
)

// A Session is one connection of one user. The connection's event loop calls Receive,
// Flush, Tick and Closed, one at a time. The backend and the hub may call other methods
// at any time.
type Session struct {
	hub       *Hub
	conn      Conn
	protocol  wire.Protocol
	due       atomic.Int64                   // the next time that Tick has something to do, in Unix milliseconds
	keyStatus atomic.Pointer[auth.KeyStatus] // for the key of the session's token

	// mu guards the fields below. It is held only briefly, at most while a few hundred
	// bytes are copied, and never during calls to other objects, except for the hub's
	// index.
	mu      sync.Mutex
	state   state
	reading bool  // a read of logs is in progress
	stale   bool  // a recheck was requested during that read, so positions from it do not answer it
	behind  bool  // a channel may lag, be unannounced or ending, or need a recheck
	page    uint8 // how many events the next read requests
	dialect wire.Dialect
	id      clientID

	caller entity.Caller // does not change once the state is connecting
	policy *policy.Policy
	out    queue

	own      channel          // the user's own log
	channels []channel        // other logs by id, without the compact ones
	compact  []compactChannel // the compact ones; the most active last
	last     logID            // the log that was read last
	ended    uint64           // the latest revision of a position with which a channel ends
	clock    uint32           // counts deliveries, to find the least recently active channel

	waiting      []*protocol.Command // commands that arrived while connecting
	waitingBytes int                 // their size in bytes
	refusals     int32               // refused requests minus granted ones, at least 0
	shared       int32               // subscriptions to people that were free since the last granted request

	// In Unix milliseconds; 0: never.
	authBy, expiresAt, pingAt, pongBy, retryAt int64
}

// Open creates the session of a connection that was just accepted.
func (h *Hub) Open(conn Conn, p wire.Protocol) *Session { return h.OpenSince(conn, p, h.Now()) }

// OpenSince creates the session of a connection that was accepted earlier, such as a
// WebSocket after its handshake. AuthTimeout begins at that time.
func (h *Hub) OpenSince(conn Conn, p wire.Protocol, accepted time.Time) *Session {
	s := &Session{hub: h, conn: conn, protocol: p, dialect: wire.Dialect{Protocol: p}, page: maxPage}
	s.out.budget = unauthenticatedBytes
	s.authBy = accepted.Add(h.AuthTimeout).UnixMilli()
	s.due.Store(s.authBy)
	h.metrics.opened.Inc()
	h.metrics.sessions.Inc()
	return s
}

// unlock releases mu and then does what the change requires: it tells the connection that
// there is something to write, and starts the next read. Use it to release mu after a
// change.
func (s *Session) unlock() {
	r, wanted, dirty := s.unlockAndPlan()
	if dirty {
		s.conn.Dirty()
	}
	if wanted {
		s.read(r)
	}
}

// unlockAndPlan releases mu, even after a panic, and returns what has to be done now.
func (s *Session) unlockAndPlan() (r logRead, wanted, dirty bool) {
	defer s.mu.Unlock()
	r, wanted = s.nextRead() // First, because it may end channels, which queues a push.
	dirty = s.out.buf != nil && !s.out.notified
	s.out.notified = s.out.notified || dirty
	return r, wanted, dirty
}

// Authenticated reports whether the client has sent a valid token.
func (s *Session) Authenticated() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.policy != nil
}

// Flush writes what is queued. It reports whether the session has ended. Then the caller
// only has to close the connection.
func (s *Session) Flush() (over bool) {
	s.mu.Lock()
	over = s.state == closed
	b, frames := s.out.take()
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

// Fail ends the session because of an error of package wire, which means that the client
// violated the protocol.
func (s *Session) Fail(err error) {
	s.mu.Lock()
	defer s.unlock()
	d := disconnectFor(err)
	s.hub.metrics.badFrames.WithLabelValues(d.Name).Inc()
	s.end(d, err.Error())
}

// Disconnect ends the session for a reason of the server.
func (s *Session) Disconnect(d *Disconnect) {
	s.mu.Lock()
	defer s.unlock()
	s.end(d, "")
}

// gone reports whether the session has ended, so that its results are not needed any more.
func (s *Session) gone() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state == closed
}

// Closed ends a session whose connection is closed.
func (s *Session) Closed() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.end(gone, "")
	s.out.drop()
}

// end ends the session. The last frame has the reason; if that is empty, it has d.Reason.
// The caller holds mu.
func (s *Session) end(d *Disconnect, reason string) {
	if s.state == closed {
		return
	}
	if s.state == connecting || s.state == connected {
		s.hub.unregister(s)
		s.hub.cards.leave(s)
	}
	s.state = closed
	s.behind, s.waiting = false, nil
	s.forgetAll()
	s.due.Store(math.MaxInt64)
	s.hub.metrics.sessions.Dec()
	s.hub.metrics.closed.WithLabelValues(d.Name).Inc()
	if d == Slow || d == gone {
		s.out.drop() // The client does not read it.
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

// Tick does the work that is due. It is cheap if no work is due.
func (s *Session) Tick(now time.Time) {
	ms := now.UnixMilli()
	if ms < s.due.Load() && !s.keyStatus.Load().Revoked() {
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
	case passed(s.pingAt):
		s.ping(now)
	}
	if passed(s.retryAt) {
		s.retryAt = 0
	}
	s.schedule()
}

// ping sends a ping, to check whether the client is still connected. The caller holds mu.
func (s *Session) ping(now time.Time) {
	b := s.out.open()
	b.b = appendFramed(b.b, s.protocol, s.protocol.AppendPing)
	s.out.frames++
	s.pongBy = now.Add(PongTimeout.Of(s.policy)).UnixMilli()
	s.pingAt = now.Add(PingEvery.Of(s.policy)).UnixMilli()
}

// schedule sets the next time that Tick has something to do. The caller holds mu.
func (s *Session) schedule() {
	if s.state == closed {
		return
	}
	due := int64(math.MaxInt64)
	for _, at := range [...]int64{s.authBy, s.expiresAt, s.pingAt, s.pongBy, s.retryAt} {
		if at != 0 {
			due = min(due, at)
		}
	}
	s.due.Store(due)
}

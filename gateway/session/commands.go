package session

import (
	"fmt"
	"runtime/debug"

	"github.com/centrifugal/protocol"
	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/auth"
	"kith/gateway/ratelimit"
	"kith/gateway/wire"
)

// Receive handles one message from the client. It keeps no reference to message.
func (s *Session) Receive(message []byte) {
	s.hub.metrics.framesIn.Inc()
	for cmd, err := range s.protocol.Commands(message) {
		if err != nil {
			s.Fail(err)
			return
		}
		if !s.command(cmd) {
			return
		}
	}
}

// Refuse refuses the commands of a message that was too large and therefore skipped.
func (s *Session) Refuse(large *wire.OversizeError) {
	s.hub.metrics.framesIn.Inc()
	for _, id := range large.IDs {
		if !s.admit(&protocol.Command{Id: id}, nil) {
			continue // admit has refused it, or the session has ended.
		}
		s.mu.Lock()
		s.fail(id, errFrameTooLarge.With(large.Limit))
		s.unlock()
	}
}

// command handles one command. It returns false once the session has ended.
func (s *Session) command(cmd *protocol.Command) bool {
	switch {
	case wire.IsPong(cmd):
		return s.pong()
	case cmd.Connect != nil:
		s.connect(cmd)
		return true // A second connect ends the session, which the next command notices.
	}
	s.mu.Lock()
	switch s.state {
	case closed:
		s.mu.Unlock()
		return false
	case connected:
		s.mu.Unlock()
		s.run(cmd)
		return true
	}
	defer s.unlock()
	if s.state != connecting || len(s.waiting) >= wire.MaxCommands {
		s.end(BadRequest, "the first command must be connect")
		return false
	}
	// SDKs send other commands right after connect, without waiting for its reply.
	size := cmd.SizeVT()
	if s.waitingBytes+size > maxWaitingBytes {
		s.fail(cmd.Id, errConnectPending)
		return true
	}
	s.waitingBytes += size
	s.waiting = append(s.waiting, wire.CloneCommand(cmd))
	return true
}

// maxWaitingBytes bounds the commands that wait until a session is connected. 128 KiB:
// two messages of the maximum size. After a restart, all clients may be waiting at the
// same time.
const maxWaitingBytes = 2 * wire.MaxMessageBytes

// pong handles the answer to a ping.
func (s *Session) pong() bool {
	s.mu.Lock()
	defer s.unlock()
	switch {
	case s.state == closed:
		return false
	case s.state != connected:
		s.end(BadRequest, "the first command must be connect") // The server has not sent a ping yet.
		return false
	case s.pongBy != 0:
		s.pongBy = 0
		s.schedule()
	case !s.allowRequest(nil):
		// There was no ping, so this counts as a request.
		return s.countRefusal()
	}
	return true
}

// countRefusal counts a request that was refused because there were too many. It returns false
// if that ended the session. The caller holds mu.
func (s *Session) countRefusal() bool {
	s.hub.metrics.limited.Inc()
	if s.refusals++; s.refusals < maxRefusals {
		return true
	}
	s.end(TooManyRequests, "")
	return false
}

// run runs a command of a session that is connected or has just ended.
func (s *Session) run(cmd *protocol.Command) {
	m := s.hub.Registry.ByName(cmd.GetRpc().GetMethod())
	if !s.admit(cmd, m) {
		return
	}
	switch {
	case cmd.Rpc != nil:
		s.rpc(cmd.Id, m, cmd.Rpc.Data)
	case cmd.Refresh != nil:
		s.refresh(cmd.Id, cmd.Refresh)
	case cmd.Subscribe != nil:
		s.subscribe(cmd.Id, cmd.Subscribe)
	default:
		s.mu.Lock()
		defer s.unlock()
		s.runLocal(cmd)
	}
}

// admit checks that a command can be answered, and that the user has not sent too many
// commands. m is the method that it calls, or nil.
func (s *Session) admit(cmd *protocol.Command, m *entity.Method) bool {
	s.mu.Lock()
	defer s.unlock()
	switch {
	case s.state == closed:
		return false
	case !s.out.acceptsReply(0):
		s.end(Slow, "") // The client sends requests but does not read the replies.
		return false
	case cmd.Send != nil:
		s.end(Unsupported, "")
		return false
	case cmd.Id == 0:
		s.end(BadRequest, "a command needs an id above 0")
		return false
	case s.joinsCardQuery(cmd), s.allowRequest(m), s.allowUrgent(m):
		return true
	}
	if s.countRefusal() {
		s.fail(cmd.Id, entity.ErrRateLimited)
	}
	return false
}

// runLocal handles the commands that need no backend. The caller holds mu.
func (s *Session) runLocal(cmd *protocol.Command) {
	switch {
	case cmd.Ping != nil:
		s.reply(&protocol.Reply{Id: cmd.Id, Ping: &protocol.PingResult{}})
	case cmd.Unsubscribe != nil:
		s.unsubscribe(cmd.Id, cmd.Unsubscribe.Channel)
	default:
		s.failAs(cmd.Id, codeNotAvailable, false, errCommandNotSupported)
	}
}

// refresh replaces the token by a new one for the same user and device.
func (s *Session) refresh(id uint32, req *protocol.RefreshRequest) {
	caller, lease, err := s.hub.verifier.Verify(req.Token)
	if err == nil && caller != s.caller {
		err = errTokenIdentityChanged
	}
	if err != nil {
		s.mu.Lock()
		defer s.unlock()
		s.refuseToken(id, err)
		return
	}
	s.connectDevice(lease, &pb.ConnectDeviceRequest{}, func(r entity.Result) { s.finishRefresh(id, lease, r.Err) })
}

// finishRefresh answers a refresh command whose token is valid. err is set if the device may not
// stay connected or could not be checked.
func (s *Session) finishRefresh(id uint32, lease auth.Lease, err *entity.Error) {
	defer s.hub.flush()
	if err != nil && s.endIfSignedOut(err) {
		return
	}
	s.mu.Lock()
	defer s.unlock()
	switch {
	case s.state == closed:
	case err != nil:
		s.refuseToken(id, err)
	default:
		s.keyStatus.Store(lease.KeyStatus)
		s.expiresAt = lease.Expires.Add(entity.TokenLeeway.Of(s.policy)).UnixMilli()
		s.schedule()
		s.reply(&protocol.Reply{Id: id, Refresh: &protocol.RefreshResult{
			Client: s.id.String(), Version: s.hub.Version,
			Expires: true, Ttl: secondsUntil(lease.Expires, s.hub.Now()),
		}})
	}
}

// rpc calls a method. m is nil if there is no such method.
func (s *Session) rpc(id uint32, m *entity.Method, data []byte) {
	if m == nil || m.Internal { // Only servers may call internal methods.
		s.answer(id, nil, entity.Result{Err: entity.ErrMethodNotFound})
		return
	}
	body := m.New()
	size, err := s.dialect.Payload.UnmarshalRequest(data, body)
	if err != nil {
		s.answer(id, m, entity.Result{Err: entity.Public(err)})
		return
	}
	call, refusal := s.hub.Registry.NewCall(m, s.caller, body)
	if refusal == nil && s.overfull() {
		refusal = errTooManyUnreadResponses
	}
	if refusal == nil {
		refusal = s.hub.Requests.TakeLookup(call, s.policy, s.hub.Now)
	}
	if refusal != nil {
		s.answer(id, m, entity.Result{Err: refusal})
		return
	}
	if m.ReadOnly() {
		call.Canceled = s.gone
	}
	s.submit(call, size, func(r entity.Result) {
		s.hub.Requests.Charge(ratelimit.UserOf(s.caller).ForMethod(m), s.policy, r, s.hub.Now)
		s.answer(id, m, r)
		if m.ReadOnly() || r.Err != nil {
			s.hub.flush() // Released is not called after it.
		}
	})
}

// overfull reports whether more data is pending for the client than the budget of its queue
// allows.
func (s *Session) overfull() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.out.pending() > s.out.budget
}

// answer queues the result of an rpc. m is nil if there is no such method.
func (s *Session) answer(id uint32, m *entity.Method, r entity.Result) {
	b := getBuffer()
	defer b.release()
	if r.Err == nil && m.ReadOnly() && s.overfull() { // Many were accepted at once. A query can be repeated.
		r.Err = errTooManyUnreadResponses
	}
	if r.Err == nil {
		if b.b, r.Err = s.appendResult(b.b, id, m, r.Reply); r.Err != nil && !m.ReadOnly() {
			r.Err = errResponseNotSent.With(r.Err.Msg)
		}
	}
	if r.Err != nil {
		b.b = appendFramed(b.b[:0], s.protocol, func(dst []byte) []byte {
			return s.protocol.AppendError(dst, id, r.Err.Code.Wire(), r.Err.Code.Temporary(), wire.ErrorMessage(r.Err))
		})
	}
	s.hub.metrics.countResult(m, r.Err)
	s.mu.Lock()
	defer s.unlock()
	switch {
	case s.state == closed:
	case !s.out.acceptsReply(len(b.b)):
		s.end(Slow, "")
	default:
		s.out.append(b.b, 1)
	}
}

// appendResult appends the frame with the result of an rpc.
func (s *Session) appendResult(dst []byte, id uint32, m *entity.Method, reply proto.Message) ([]byte, *entity.Error) {
	out, err := s.dialect.AppendResult(s.protocol.Open(dst), id, reply)
	if err != nil {
		s.hub.Log.Error("a reply could not be encoded", "method", m.Name, "error", err)
		return dst, entity.ErrInternal
	}
	if len(out) > maxReplyBytes {
		return dst, errResponseTooLarge.With(maxReplyBytes)
	}
	return s.protocol.Close(out, len(dst)), nil
}

// submit runs a call and measures how long its result takes. size is the memory that the
// request needs, in bytes.
func (s *Session) submit(c *entity.Call, size int, done func(entity.Result)) {
	h, user := s.hub, ratelimit.UserOf(c.Caller)
	size += c.Method.ReservedBytes
	if refused := h.Requests.ReserveMemory(user, size); refused != nil {
		done(entity.Result{Err: refused})
		return
	}
	begin := h.Now()
	h.backend.Submit(c, func(r entity.Result) {
		defer s.recoverPanic()
		h.Requests.ReleaseMemory(user, size)
		h.metrics.observeLatency(c.Method, h.Now().Sub(begin))
		done(r)
	})
}

// maxRefusals is how many requests may be refused before the session is ended. A client
// that sends one burst that is too large stops when it is refused. A client that sends
// requests in an endless loop reaches this limit within a second.
const maxRefusals = 1000

// allowRequest reports whether the user may send another request. It counts the requests of all
// their connections. The caller holds mu.
func (s *Session) allowRequest(m *entity.Method) bool {
	user := ratelimit.UserOf(s.caller).ForMethod(m)
	if s.hub.Requests.Take(user, s.policy, s.hub.Now()) > 0 {
		return false
	}
	s.refusals, s.shared = max(0, s.refusals-1), 0
	return true
}

// allowUrgent reports whether the device may send an urgent request although its user has
// reached the limit.
func (s *Session) allowUrgent(m *entity.Method) bool {
	return m != nil && m.Urgent && s.hub.Requests.Take(ratelimit.DeviceOf(s.caller), s.policy, s.hub.Now()) == 0
}

// recoverPanic is deferred. It recovers from a panic and ends only this session, so that the
// caller can continue with the others. It logs only the type of the panic's value,
// because the value may contain a part of a message.
func (s *Session) recoverPanic() {
	if r := recover(); r != nil {
		s.hub.logPanic(r)
		s.abort()
	}
}

// abort ends the session after a panic. If that panics too, it is only logged.
func (s *Session) abort() {
	defer func() {
		if r := recover(); r != nil {
			s.hub.logPanic(r)
		}
	}()
	s.Disconnect(ServerError)
	s.hub.flush()
}

// logPanic logs and counts a panic.
func (h *Hub) logPanic(r any) {
	h.Log.Error("a session panicked", "panic", fmt.Sprintf("%T", r), "stack", string(debug.Stack()))
	h.metrics.panics.Inc()
}

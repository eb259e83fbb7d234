package session

import (
	"cmp"
	"fmt"
	"runtime/debug"

	"github.com/centrifugal/protocol"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/gateway/auth"
	"kith.example/gateway/ratelimit"
	"kith.example/gateway/wire"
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

// Refuse replies with an error to each command in an oversized message that the decoder skipped.
func (s *Session) Refuse(large *wire.OversizeError) {
	s.hub.metrics.framesIn.Inc()
	for _, id := range large.IDs {
		if !s.admit(&protocol.Command{Id: id}, nil) {
			continue // admit already replied, or the session is closed.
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
		open := s.pong()
		if open {
			s.recordUse()
		}
		return open
	case cmd.Connect != nil:
		s.connect(cmd)
		return true // If connect closed the session, the next command detects it.
	}
	s.mu.Lock()
	switch s.state {
	case closed:
		s.mu.Unlock()
		return false
	case connected:
		s.mu.Unlock()
		s.recordUse()
		s.run(cmd)
		return true
	}
	defer s.unlock()
	if s.state != connecting || len(s.waiting) >= wire.MaxCommands {
		s.end(BadRequest, "the first command must be connect")
		return false
	}
	// SDKs send other commands right after connect, without waiting for its reply.
	size := cmd.SizeCF()
	if s.waitingBytes+size > maxWaitingBytes {
		s.fail(cmd.Id, errConnectPending)
		return true
	}
	s.waitingBytes += size
	s.waiting = append(s.waiting, wire.CloneCommand(cmd))
	return true
}

// maxWaitingBytes limits the size of the commands buffered while a session connects. It is small because
// all clients connect at once after a restart.
const maxWaitingBytes = 2 * wire.MaxMessageBytes

// pong handles a client's pong. It returns false if the session is closed.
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
		// Unsolicited pongs count against the rate limit.
		return s.countRefusal()
	}
	return true
}

// recordUse counts a command or a pong as use of the account, because a connection can stay open for months.
func (s *Session) recordUse() { s.used = s.hub.Activity.RecordSince(s.used, s.caller) }

// countRefusal records a rate-limited request. At maxRefusals, it closes the session and returns false.
// The caller holds mu.
func (s *Session) countRefusal() bool {
	s.hub.metrics.limited.Inc()
	s.refusals++
	if s.refusals < maxRefusals {
		return true
	}
	s.end(TooManyRequests, "")
	return false
}

// run executes a command after connect has succeeded. The session may have closed since.
func (s *Session) run(cmd *protocol.Command) {
	m := s.hub.Registry.ByName(cmd.GetRpc().GetMethod())
	if !s.admit(cmd, m) {
		return
	}
	switch {
	case cmd.Rpc != nil:
		s.rpc(cmd.Id, m, cmd.Rpc.Data)
	case cmd.Refresh != nil:
		s.verify(cmd, cmd.Refresh.Token, s.refresh)
	case cmd.Subscribe != nil:
		s.subscribe(cmd.Id, cmd.Subscribe)
	default:
		s.mu.Lock()
		defer s.unlock()
		s.runLocal(cmd)
	}
}

// admit applies backpressure and rate limits to a command, and reports whether it may run. m is the method
// being called, or nil.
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
		s.end(BadRequest, "the command id must be greater than 0")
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

// refresh replaces the session's token with a new one for the same user and device. It takes the result of
// verifying that token.
func (s *Session) refresh(cmd *protocol.Command, caller entity.Caller, lease auth.Lease, err *entity.Error) {
	id := cmd.Id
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

// finishRefresh replies to a refresh command. err is the result of checking the device with
// Devices.Connect.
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

// An Admitter is a Conn that rejects calls when its transport is overloaded.
type Admitter interface {
	// Admit reports whether a call of m may run. It must be safe for concurrent use.
	Admit(m *entity.Method) bool
}

// rpc calls a method. m is nil if there is no such method.
func (s *Session) rpc(id uint32, m *entity.Method, data []byte) {
	if s.keyStatus.Load().Revoked() { // Do not wait for the next Tick.
		s.Disconnect(Expired)
		return
	}
	if m == nil || m.Internal { // Only servers may call internal methods.
		s.answer(id, nil, entity.Result{Err: entity.ErrMethodNotFound})
		return
	}
	if s.hub.Requests.TakeTenant(s.caller.Tenant, m.IsEssential(), s.hub.Now()) > 0 {
		// This does not count toward maxRefusals, because other users may have caused it.
		s.answer(id, m, entity.Result{Err: ratelimit.ErrTenantRateLimited})
		return
	}
	if conn, ok := s.conn.(Admitter); ok && !conn.Admit(m) {
		s.answer(id, m, entity.Result{Err: entity.ErrServerOverloaded})
		return
	}
	body := m.New()
	size, err := s.dialect.Payload.UnmarshalRequest(data, body)
	if err != nil {
		s.answer(id, m, entity.Result{Err: entity.Public(err)})
		return
	}
	call, refusal := s.hub.Registry.NewCall(m, s.currentCaller(), body)
	if refusal == nil {
		refusal = auth.CheckPortal(s.policy, s.caller, m.Name)
	}
	if refusal == nil && s.overfull() {
		refusal = errTooManyUnreadResponses
	}
	if refusal == nil {
		refusal = s.hub.Requests.TakeLookup(call, s.currentPolicy(), s.hub.Now)
	}
	if refusal != nil {
		s.answer(id, m, entity.Result{Err: refusal})
		return
	}
	if m.ReadOnly() {
		call.Canceled = s.gone
	}
	s.submit(call, size, func(r entity.Result) {
		s.hub.Requests.Charge(ratelimit.UserOf(s.caller).ForMethod(m), s.currentPolicy(), r, s.hub.Now)
		s.answer(id, m, r)
	})
}

// overfull reports whether the send queue exceeds its budget.
func (s *Session) overfull() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.out.pending() > s.out.budget
}

// answer queues the result of an rpc. m is nil if there is no such method.
func (s *Session) answer(id uint32, m *entity.Method, r entity.Result) {
	b := getBuffer()
	defer b.release()
	if r.Err == nil && m.ReadOnly() && s.overfull() { // Other replies filled the queue. Queries are safe to retry.
		r.Err = errTooManyUnreadResponses
	}
	if r.Err == nil {
		b.b, r.Err = s.appendResult(b.b, id, m, r.Reply)
		if r.Err != nil && !m.ReadOnly() {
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
	// The results of commands are small, and compressing them would delay the next commit.
	out, size, err := s.dialect.AppendResultFrame(dst, id, reply, s.compress && m.ReadOnly())
	if err != nil {
		s.hub.Log.Error("cannot encode reply", "method", m.Name, "error", err)
		return dst, entity.ErrInternal
	}
	if size > maxReplyBytes {
		return dst, errResponseTooLarge.With(maxReplyBytes)
	}
	return out, nil
}

// submit reserves size bytes of request memory, submits the call and records its latency.
func (s *Session) submit(c *entity.Call, size int, done func(entity.Result)) {
	h := s.hub
	memory, refused := h.Requests.ReserveMemory(limiter.PartyOf(c.Caller), size+c.Method.ReservedBytes)
	if refused != nil {
		done(entity.Result{Err: refused})
		return
	}
	begin := h.Now()
	finish := func(r entity.Result) {
		defer s.recoverPanic()
		memory.Release()
		h.metrics.observeLatency(c.Method, h.Now().Sub(begin))
		done(r)
	}
	h.backend.Submit(c, func(r entity.Result) {
		// A command's reply keeps its place among the events. A connecting session must join the hub before the next one.
		if s.inbox == nil || c.Method.ReadOnly() || c.Method == h.connect {
			finish(r)
		} else {
			s.inbox.add(delivery{reply: func() { finish(r) }}, 0)
		}
		if c.Method.ReadOnly() || r.Err != nil {
			h.flush() // Hub.Released does not follow these results.
		}
	})
}

// maxRefusals is the number of rate-limited requests after which a session is closed. It tolerates one
// oversized burst, but stops a client in a tight loop within a second.
const maxRefusals = 1000

// currentPolicy returns the tenant's latest policy, so that changed rate limits apply to open sessions.
func (s *Session) currentPolicy() *policy.Policy {
	return cmp.Or(s.hub.backend.Policy(s.caller.Tenant), s.policy) // The tenant may have been removed.
}

// allowRequest applies the user's rate limit, which all their connections share. The caller holds mu.
func (s *Session) allowRequest(m *entity.Method) bool {
	user := ratelimit.UserOf(s.caller).ForMethod(m)
	if s.hub.Requests.Take(user, s.currentPolicy(), s.hub.Now()) > 0 {
		return false
	}
	s.refusals = max(0, s.refusals-1)
	s.shared = 0
	return true
}

// allowUrgent lets an urgent method fall back to a per-device rate limit when the user's limit is
// exhausted.
func (s *Session) allowUrgent(m *entity.Method) bool {
	return m != nil && m.Urgent && s.hub.Requests.Take(ratelimit.DeviceOf(s.caller), s.currentPolicy(), s.hub.Now()) == 0
}

// recoverPanic contains a panic by closing only this session. It must be deferred.
func (s *Session) recoverPanic() {
	if r := recover(); r != nil {
		s.hub.logPanic(r)
		s.abort()
	}
}

// abort closes the session after a panic. A second panic is only logged.
func (s *Session) abort() {
	defer func() {
		if r := recover(); r != nil {
			s.hub.logPanic(r)
		}
	}()
	s.Disconnect(ServerError)
	s.hub.flush()
}

// logPanic logs and counts a panic. It logs only the value's type, because the value may contain message
// content.
func (h *Hub) logPanic(r any) {
	h.Log.Error("session panicked", "panic", fmt.Sprintf("%T", r), "stack", string(debug.Stack()))
	h.metrics.panics.Inc()
}

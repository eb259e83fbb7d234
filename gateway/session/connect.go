package session

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/centrifugal/protocol"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/policy"
	"kith/gateway/auth"
	"kith/gateway/ratelimit"
	"kith/gateway/wire"
)

// Connecting has five steps. The second and the fourth wait for the backend; meanwhile
// the session's lock is free.
//
//	connect   the token is verified
//	          the user and their device are registered (Devices.Connect), unless the
//	          device was signed out or the user does not meet a requirement
//	known     the session is added to the hub: from now on it receives every event
//	          positions are read: of the channels that the client wants to recover,
//	          and of the user's latest conversations
//	stand     the reply has the position of each channel; events that arrived
//	          meanwhile have only moved heads, and are read like missed ones

// connectAttempt is the state of a connect command in progress.
type connectAttempt struct {
	*Session
	command uint32 // the id of the connect command
	token   time.Time
	sent    map[string]*protocol.SubscribeRequest // what the client wants to recover
	missed  bool                                  // the client may have missed events that are not sent automatically
}

// A clientID identifies a session for its client and in logs.
type clientID [2]uint64

func newClientID() clientID { return clientID{rand.Uint64(), rand.Uint64()} }

func (c clientID) String() string {
	return strconv.FormatUint(c[0], 36) + strconv.FormatUint(c[1], 36)
}

// connect handles the first command of a session.
func (s *Session) connect(cmd *protocol.Command) {
	if !s.begin() {
		return
	}
	req := cmd.Connect
	caller, lease, refusal := s.hub.verifier.Verify(req.Token)
	if refusal != nil {
		s.refuse(cmd.Id, refusal)
		return
	}
	pol := s.hub.backend.Policy(caller.Tenant)
	if pol == nil {
		s.refuse(cmd.Id, auth.ErrTokenTenantUnknown)
		return
	}
	if s.hub.Requests.Take(ratelimit.ConnectsOf(caller), pol, s.hub.Now()) > 0 {
		s.refuse(cmd.Id, errConnectingTooOften)
		return
	}
	device, dialect, refusal := s.parseClientInfo(req)
	if refusal != nil {
		s.refuse(cmd.Id, refusal)
		return
	}
	a := &connectAttempt{
		Session: s, command: cmd.Id, token: lease.Expires, sent: req.Subs,
	}
	s.keyStatus.Store(lease.KeyStatus)
	if !s.identify(caller, pol, dialect) {
		return
	}
	s.connectDevice(lease, device, a.onRegistered)
}

// connectDevice registers the user and their device. That is refused if the device was
// signed out or the user does not meet a requirement, even if the token is valid. done gets
// the result before any later event is published.
func (s *Session) connectDevice(lease auth.Lease, device *pb.ConnectDeviceRequest, done func(entity.Result)) {
	lease.Describe(device)
	s.submit(&entity.Call{Method: s.hub.connect, To: s.caller.Ref(), Caller: s.caller, Req: device}, 0, func(r entity.Result) {
		if r.Err == nil {
			r.Err = auth.Required(r.Reply)
		}
		done(r)
	})
}

// begin makes sure that a session connects only once.
func (s *Session) begin() bool {
	s.mu.Lock()
	defer s.unlock()
	if s.state != opened {
		s.end(BadRequest, "connect can be sent only once")
		return false
	}
	// From now on the client waits for the server, so its own deadline does not apply any
	// more.
	s.state, s.authBy = connecting, 0
	s.schedule()
	return true
}

// identify sets the caller of the session.
func (s *Session) identify(caller entity.Caller, pol *policy.Policy, dialect wire.Dialect) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.caller, s.policy, s.dialect = caller, pol, dialect
	s.out.budget = OutQueueBytes.Of(pol)
	return s.state == connecting
}

// clientInfo is the client's description of itself in connect.data. It is always JSON, because SDKs
// keep it for the life of the program. Unknown fields are ignored for forward compatibility.
type clientInfo struct {
	Model   string `json:"model"`
	OS      string `json:"os"`
	SDK     string `json:"sdk"`
	App     string `json:"app"`
	Payload string `json:"payload"`
}

// parseClientInfo reads connect.data. If the client does not name its SDK there, the name and
// version from the connect command are used.
func (s *Session) parseClientInfo(req *protocol.ConnectRequest) (*pb.ConnectDeviceRequest, wire.Dialect, *entity.Error) {
	var d clientInfo
	if len(req.Data) > 0 {
		if err := json.Unmarshal(req.Data, &d); err != nil {
			return nil, wire.Dialect{}, entity.ErrFieldInvalid.With("data", "must be a JSON object with the optional string fields model, os, sdk, app and payload")
		}
	}
	if d.SDK == "" {
		d.SDK = req.Name
		if req.Version != "" {
			d.SDK += " " + req.Version
		}
	}
	dialect, err := s.protocol.Dialect(d.Payload)
	if err != nil {
		return nil, dialect, entity.Public(err)
	}
	return &pb.ConnectDeviceRequest{Model: d.Model, Os: d.OS, Sdk: d.SDK, App: d.App}, dialect, nil
}

// Centrifuge's error codes that no entity.Code corresponds to.
const (
	codeUnknownChannel = 102
	codeSubscribed     = 105
	codeLimit          = 106
	codeNotAvailable   = 108
	codeTokenExpired   = 109 // SDKs get a new token and connect again.
)

// refuse answers a connect command that is refused. An invalid token ends the session.
// After other errors the client may read the error until AuthTimeout ends the session.
func (s *Session) refuse(id uint32, err *entity.Error) {
	s.mu.Lock()
	defer s.unlock()
	if s.state != connecting {
		return
	}
	s.hub.unregister(s)
	s.forgetAll()
	s.state, s.waiting = refused, nil
	s.authBy = s.hub.Now().Add(s.hub.AuthTimeout).UnixMilli()
	s.schedule()
	s.refuseToken(id, err)
}

// refuseToken answers a connect or refresh command whose token is refused. The caller
// holds mu.
func (s *Session) refuseToken(id uint32, err *entity.Error) {
	switch {
	case auth.Renewable(err), err.Code == entity.Expired:
		s.failAs(id, codeTokenExpired, true, err)
	case err.Code == entity.Unauthorized:
		s.fail(id, err)
		s.end(InvalidToken, err.Msg)
	default:
		s.fail(id, err)
	}
}

// onRegistered continues after the registration of the user and their device.
func (a *connectAttempt) onRegistered(r entity.Result) {
	if r.Err != nil {
		if !a.endIfSignedOut(r.Err) {
			a.refuse(a.command, r.Err)
		}
		a.hub.flush()
		return
	}
	tooMany, came, ok := a.joinHub()
	if !ok {
		return
	}
	if a.hub.broadcastPresence(a.caller); came {
		a.hub.reportPresence(keyOf(a.caller))
	}
	if tooMany != nil {
		tooMany.Disconnect(TooManySessions)
	}
	a.hub.backend.InitialPositions(a.caller, a.gone, a.clientPositions(), a.onWelcome)
}

// clientPositions returns the last seq of each log that the client has received, according to the
// client.
func (a *connectAttempt) clientPositions() map[entity.Ref]uint64 {
	heard := make(map[entity.Ref]uint64, len(a.sent))
	for name, sub := range a.sent {
		if ref, ok := a.hub.parseChannel(name, a.caller); ok {
			heard[ref] = sub.Offset
		}
	}
	return heard
}

// joinHub adds the session to the hub's index, unless the session has ended. tooMany is a
// session that must be closed to make room. came means that the user was offline before,
// which has to be reported.
func (a *connectAttempt) joinHub() (tooMany *Session, came, ok bool) {
	a.mu.Lock() // Otherwise the session could close meanwhile and stay in the index.
	defer a.mu.Unlock()
	if a.state != connecting {
		return nil, false, false
	}
	tooMany, came = a.hub.register(a.Session)
	return tooMany, came, true
}

// onWelcome replies to the connect command after the positions were read.
func (a *connectAttempt) onWelcome(w entity.InitialPositions) {
	defer a.hub.flush()
	defer a.recoverPanic()
	for _, p := range w.Positions {
		// If a channel is missing in the reply, the client assumes that the user may not
		// read it any more.
		if p.Err != nil && (p.Err.Code.Temporary() || p.Ref == a.caller.Ref()) {
			a.refuse(a.command, errRecoveryUnavailable.With(p.Err))
			return
		}
	}
	if a.answerConnect(w, a.hub.Now()) {
		a.hub.metrics.connected.Inc()
		a.runPending()
	}
}

// moreConversations is the data of the connect reply if the client may have missed events
// that are not sent automatically.
var moreConversations = []byte(`{"more":true}`)

// answerConnect adds the channels and queues the reply, unless the session has ended.
func (a *connectAttempt) answerConnect(w entity.InitialPositions, now time.Time) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.state != connecting {
		return false
	}
	a.id = newClientID()
	result := &protocol.ConnectResult{
		Client: a.id.String(), Version: a.hub.Version,
		Expires: true, Ttl: secondsUntil(a.token, now), Subs: make(map[string]*protocol.SubscribeResult, len(w.Positions)),
		Ping: uint32((PingEvery.Of(a.policy) + time.Second - 1) / time.Second), Pong: true,
	}
	ended := a.positionAll(w.Positions, result.Subs)
	if w.More || a.missed {
		result.Data = moreConversations
	}
	a.reply(&protocol.Reply{Id: a.command, Connect: result})
	for name := range a.sent {
		// A channel that is missing in the reply has ended. Most SDKs handle that, but
		// centrifuge-go needs an `unsubscribe` push.
		if _, ok := a.hub.parseChannel(name, a.caller); !ok || result.Subs[name] != nil {
			continue
		}
		code, over := ended[name]
		if !over {
			code = unsubscribedIdle // There was no room for it.
		}
		a.pushUnsubscribe(name, code)
	}
	a.makeRoom(0, false)
	a.behind = true
	a.expiresAt = a.token.Add(entity.TokenLeeway.Of(a.policy)).UnixMilli()
	// The first ping is sent at a random moment of the interval's second half, so that
	// sessions that connected together are not pinged together.
	a.pingAt = now.Add(PingEvery.Of(a.policy)/2 + rand.N(PingEvery.Of(a.policy)/2)).UnixMilli()
	a.schedule()
	return true
}

// positionAll sets the positions of the channels of a connecting client and adds them to
// subs. For the other channels it returns why they have ended. The caller holds mu.
func (a *connectAttempt) positionAll(positions []entity.Position, subs map[string]*protocol.SubscribeResult) (ended map[string]uint32) {
	ended = map[string]uint32{}
	returns := a.sent[a.hub.Registry.Channel(a.caller.Ref(), a.caller.User)] != nil
	a.compact = make([]compactChannel, 0, len(positions)-1)
	results := make([]protocol.SubscribeResult, len(positions)) // This makes 1 allocation instead of 200 (BenchmarkLogin).
	published := a.hub.backend.Published()
	for i, p := range positions {
		name, result := a.hub.Registry.Channel(p.Ref, a.caller.User), &results[i]
		request := a.sent[name]
		// The conversation may have become large after its position was read. Then later
		// events went only to watchers.
		p.PushToMembers = p.PushToMembers && !a.hub.subscribers.has(p.Ref)
		switch {
		case request == nil && p.JoinSeq > a.own.pos:
			result = a.positionNew(p)
		case p.Revision <= published && a.isUpToDate(p, request):
			a.compact = append(a.compact, newCompactChannel(idOf(p.Ref), p.Head))
			a.hub.subscribers.add(p.Ref, a.Session)
			result.Recoverable, result.Positioned, result.Epoch, result.Offset = true, true, p.Epoch, p.Head
			result.WasRecovering = request.GetRecover()
			result.Recovered = request.GetRecover() && request.Epoch == p.Epoch
		default:
			result = a.positionOne(p, request)
		}
		if result == nil {
			ended[name] = unsubscribeCode(p)
			continue
		}
		subs[name] = result
		// A returning client that does not mention a channel may have missed events in it.
		// For example, its last session may have had no room for the channel.
		a.missed = a.missed || returns && request == nil && p.JoinSeq <= a.own.pos
	}
	slices.Reverse(a.compact) // The backend returns the most active first.
	return ended
}

// isUpToDate reports whether the client has everything in the log, and the session has
// received no event of it since. The caller holds mu.
func (a *connectAttempt) isUpToDate(p entity.Position, request *protocol.SubscribeRequest) bool {
	return idOf(p.Ref).fitsCompact() && p.Err == nil && p.PushToMembers && !p.Ended && (request == nil || request.Offset == p.Head) && a.find(p.Ref) == nil
}

// positionNew sets the position of a conversation that the user joined while the client was
// disconnected, so that the client receives everything since then. The caller holds mu.
func (a *connectAttempt) positionNew(p entity.Position) *protocol.SubscribeResult {
	result := a.positionOne(p, &protocol.SubscribeRequest{Recover: true, Epoch: p.Epoch, Offset: p.Since})
	if result != nil {
		a.missed = a.missed || !result.Recovered
		result.WasRecovering, result.Recovered = false, false
	}
	return result
}

// positionOne calls setPosition for a channel that the session may not have yet. The caller holds
// mu.
func (a *connectAttempt) positionOne(p entity.Position, request *protocol.SubscribeRequest) *protocol.SubscribeResult {
	if a.find(p.Ref) == nil {
		// Events for watchers have not reached this session yet, so the position must be
		// read again.
		a.request(p.Ref).needsRecheck = !p.PushToMembers
	}
	result := a.setPosition(p, request)
	if result != nil {
		a.tryCompact(a.find(p.Ref), p.Revision)
	}
	return result
}

// setPosition sets the position of a channel that was requested: the client's position if the
// missed events can be sent, otherwise the head. It returns nil if the user may not read
// the log, or has left and received everything. Then the client does not have the channel
// any more. The caller holds mu.
func (s *Session) setPosition(p entity.Position, request *protocol.SubscribeRequest) *protocol.SubscribeResult {
	c := s.find(p.Ref)
	head, ended := c.visibleHead(p)
	recovered := request.GetRecover() && request.GetEpoch() == p.Epoch &&
		request.GetOffset() <= p.Head && p.Head-request.GetOffset() <= s.hub.MaxRecover && request.GetOffset()+1 >= p.Floor
	pos := min(p.Head, head)
	if recovered {
		pos = request.GetOffset()
	}
	if request.GetRecover() && request.GetEpoch() == p.Epoch && request.GetOffset() > p.Head {
		s.hub.reportClientAhead()
	}
	switch {
	case p.Err != nil, p.RoomAccess != nil && !c.watched: // Only a subscribe command enters a room.
		s.dropUnreadable(c)
		return nil
	case ended && pos == head: // The user has left, and the client has everything.
		s.forget(c)
		return nil
	}
	c.pos, c.head, c.used = pos, head, s.nextActivity()
	c.stage, c.ending = stageKnown, ended
	s.noteEnd(p)
	s.behind = true
	return &protocol.SubscribeResult{
		Recoverable: true, Positioned: true, Epoch: p.Epoch, Offset: pos,
		Recovered: recovered, WasRecovering: request.GetRecover(),
	}
}

// unsubscribeCode returns the code of the `unsubscribe` push for a channel that has ended according
// to its position.
func unsubscribeCode(p entity.Position) uint32 {
	if p.Err != nil && p.Err.Code != entity.NotFound {
		return unsubscribedBroken
	}
	return unsubscribedLeft
}

// visibleHead returns the head of a log for the user, and whether the log ends there for them.
// p may be older than the events that the channel has received since it was requested.
func (c *channel) visibleHead(p entity.Position) (head uint64, ended bool) {
	switch {
	case c.ending && p.JoinSeq != 0:
		return c.head, true // The user has left, but their own log did not say so yet when p was read.
	case c.ending:
		// The user has left, unless p is newer than that and says that they are back.
		return max(c.head, p.Head), p.Ended || p.Head < c.head
	case p.Ended && c.pos == noPosition:
		return p.Head, true // Later events were for other users.
	default:
		return max(c.head, p.Head), false // Even if p says that the user has left, a later event has named them, so they are back.
	}
}

// dropUnreadable ends a requested channel that the user may not read. But if an event has named
// the user since, they have joined after the position was read. Then the channel stays,
// and the client is told about it. The caller holds mu.
func (s *Session) dropUnreadable(c *channel) {
	if c.pos == noPosition {
		s.forget(c)
		return
	}
	c.stage, c.watched, s.behind = stageUnannounced, false, true
}

// secondsUntil returns the remaining life of a token for SDKs: in whole seconds, and at
// least 1, because 0 would mean that the token does not expire.
func secondsUntil(t, now time.Time) uint32 {
	return uint32(max(1, min(t.Sub(now)/time.Second, 1<<31)))
}

// runPending runs the commands that arrived while the session was connecting, in order. After
// that, commands run as soon as they arrive.
func (s *Session) runPending() {
	for {
		s.mu.Lock()
		if s.state != connecting || len(s.waiting) == 0 {
			if s.state == connecting {
				s.state = connected
			}
			s.waiting = nil
			s.unlock()
			return
		}
		next := s.waiting[0]
		s.waiting = s.waiting[1:]
		s.unlock()
		s.run(next)
	}
}

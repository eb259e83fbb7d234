package session

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/centrifugal/protocol"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/gateway/auth"
	"kith.example/gateway/ratelimit"
	"kith.example/gateway/wire"
)

// A connection is established in three steps. Between them, the session waits for the backend without
// holding its lock.
//   - connect verifies the token and calls Devices.Connect, which fails if the device was signed out or
//     the user has an unmet requirement.
//   - onRegistered adds the session to the hub, so that it sees every new event. It then reads the
//     positions of the channels to recover and of the user's most recent conversations.
//   - onInitialPositions replies with each channel's position. Events that arrived in the meantime only advanced
//     the heads, and are replayed like any other missed events.

// connectAttempt is the state of a connect command in progress.
type connectAttempt struct {
	*Session
	command uint32 // the id of the connect command
	token   time.Time
	sent    map[string]*protocol.SubscribeRequest // channels that the client wants to recover
	missed  bool                                  // the client may have missed events that will not be replayed
}

// A clientID identifies a session for its client and in logs.
type clientID [2]uint64

func newClientID() clientID { return clientID{rand.Uint64(), rand.Uint64()} }

func (c clientID) String() string {
	return strconv.FormatUint(c[0], 36) + strconv.FormatUint(c[1], 36)
}

// connect handles the first command of a session.
func (s *Session) connect(cmd *protocol.Command) {
	if s.begin() {
		s.verify(cmd, cmd.Connect.Token, s.onConnectVerified)
	}
}

// verify checks a command's token, and passes the result to then. On a gateway, that may happen later.
func (s *Session) verify(cmd *protocol.Command, token string, then func(*protocol.Command, entity.Caller, auth.Lease, *entity.Error)) {
	caller, lease, err := s.hub.verifier.Verify(token, s.clientIP())
	if err != auth.ErrSecretWithheld {
		then(cmd, caller, lease, err)
		return
	}
	retained := wire.CloneCommand(cmd)
	s.hub.verifier.(RemoteVerifier).VerifyRemotely(strings.Clone(token), func(caller entity.Caller, lease auth.Lease, err *entity.Error) {
		defer s.hub.flush()
		defer s.recoverPanic()
		then(retained, caller, lease, err)
	})
}

func (s *Session) clientIP() netip.Addr {
	if conn, ok := s.conn.(RemoteConn); ok {
		return conn.ClientIP()
	}
	return netip.Addr{}
}

// Party returns the party that pays for the session's use of shared pools: its account, or its network until it has
// sent a valid token.
func (s *Session) Party() limiter.Party {
	if s.Authenticated() {
		return limiter.PartyOf(s.caller)
	}
	return ratelimit.VisitorOf(0, s.clientIP())
}

func (s *Session) onConnectVerified(cmd *protocol.Command, caller entity.Caller, lease auth.Lease, refusal *entity.Error) {
	req := cmd.Connect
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
	info, dialect, refusal := s.parseClientInfo(req)
	if refusal != nil {
		s.refuse(cmd.Id, refusal)
		return
	}
	a := &connectAttempt{
		Session: s, command: cmd.Id, token: lease.Expires, sent: req.Subs,
	}
	s.keyStatus.Store(lease.KeyStatus)
	if !s.identify(caller, pol, dialect, info.LazyChannels) {
		return
	}
	s.connectDevice(lease, info.device(), a.onRegistered)
}

// connectDevice registers the user and device. Even with a valid token, it fails if the device was signed
// out or the user has an unmet requirement. done is called before any later event is published.
func (s *Session) connectDevice(lease auth.Lease, device *pb.ConnectDeviceRequest, done func(entity.Result)) {
	lease.Describe(device)
	s.submit(&entity.Call{Method: s.hub.connect, To: s.caller.Ref(), Caller: s.caller, Req: device}, 0, func(r entity.Result) {
		if r.Err == nil {
			r.Err = auth.Required(r.Reply)
			s.limited.Store(auth.Limited(r.Reply))
		}
		done(r)
	})
}

// begin moves the session to the connecting state. A second connect command closes the session.
func (s *Session) begin() bool {
	s.mu.Lock()
	defer s.unlock()
	if s.state != opened {
		s.end(BadRequest, "connect can be sent only once")
		return false
	}
	// The client is now waiting for the server, so clear the authentication deadline.
	s.state = connecting
	s.authBy = 0
	s.schedule()
	return true
}

// identify sets the session's caller. It returns false if the session has closed.
func (s *Session) identify(caller entity.Caller, pol *policy.Policy, dialect wire.Dialect, lazy bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.caller = caller
	s.policy = pol
	s.dialect = dialect
	s.lazy = lazy
	s.used = s.hub.Activity.Now() // Devices.Connect records this use.
	s.out.budget = OutQueueBytes.Of(pol)
	return s.state == connecting
}

// clientInfo is the client's description of itself in connect.data. It is always JSON, because SDKs
// keep it for the life of the program. Unknown fields are ignored for forward compatibility.
type clientInfo struct {
	Model       string `json:"model"`
	OS          string `json:"os"`
	SDK         string `json:"sdk"`
	App         string `json:"app"`
	NetworkType string `json:"network_type"`
	Carrier     string `json:"carrier"`
	Payload     string `json:"payload"`
	// LazyChannels is set by a client that gets missed events from Dialogs.Sync. It is subscribed to a conversation only
	// when the next event occurs, so connecting costs the same for any number of conversations.
	LazyChannels bool `json:"lazy_channels"`
}

func (d *clientInfo) device() *pb.ConnectDeviceRequest {
	return &pb.ConnectDeviceRequest{
		Model:        d.Model,
		Os:           d.OS,
		Sdk:          d.SDK,
		App:          d.App,
		NetworkType:  d.NetworkType,
		Carrier:      d.Carrier,
		OpensSession: true,
	}
}

// parseClientInfo reads connect.data. If the client does not name its SDK there, the name and
// version from the connect command are used.
func (s *Session) parseClientInfo(req *protocol.ConnectRequest) (*clientInfo, wire.Dialect, *entity.Error) {
	var d clientInfo
	if len(req.Data) > 0 {
		if err := json.Unmarshal(req.Data, &d); err != nil {
			return nil, wire.Dialect{}, entity.ErrFieldInvalid.With("data",
				"must be a JSON object with the optional string fields model, os, sdk, app, network_type, carrier and payload, and the boolean lazy_channels")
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
	return &d, dialect, nil
}

// Centrifuge error codes that have no entity.Code equivalent.
const (
	codeUnknownChannel = 102
	codeSubscribed     = 105
	codeLimit          = 106
	codeNotAvailable   = 108
	codeTokenExpired   = 109 // SDKs get a new token and connect again.
)

// refuse rejects a connect command. An invalid token closes the session immediately. After other errors,
// the session stays open for AuthTimeout so that the client can read the error.
func (s *Session) refuse(id uint32, err *entity.Error) {
	s.mu.Lock()
	defer s.unlock()
	if s.state != connecting {
		return
	}
	s.hub.unregister(s)
	s.forgetAll()
	s.state = refused
	s.waiting = nil
	s.authBy = s.hub.Now().Add(s.hub.AuthTimeout).UnixMilli()
	s.schedule()
	s.refuseToken(id, err)
}

// refuseToken sends the error for a failed connect or refresh command. The caller holds mu.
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

// onRegistered handles the result of Devices.Connect.
func (a *connectAttempt) onRegistered(r entity.Result) {
	if r.Err == nil { // An earlier check would admit all clients that connect at the same time.
		r.Err = a.admit()
	}
	if r.Err != nil {
		if !a.endIfSignedOut(r.Err) {
			a.refuse(a.command, r.Err)
		}
		a.hub.flush()
		return
	}
	tooMany, ok := a.joinHub()
	if !ok {
		return
	}
	a.hub.presenceChanged(a.caller)
	if tooMany != nil {
		tooMany.Disconnect(TooManySessions)
	}
	a.readInitialPositions()
}

func (a *connectAttempt) readInitialPositions() {
	if !a.lazy {
		a.hub.backend.InitialPositions(a.caller, a.gone, a.clientPositions(), a.onInitialPositions)
		return
	}
	own := a.hub.Registry.Channel(a.caller.Ref(), a.caller.User)
	maps.DeleteFunc(a.sent, func(name string, _ *protocol.SubscribeRequest) bool { return name != own })
	a.hub.backend.Positions(a.caller, a.gone, []entity.Ref{a.caller.Ref()}, func(all []entity.Position) {
		a.onInitialPositions(entity.InitialPositions{Positions: all, More: true})
	})
}

// admit applies the tenant's connection quota, and charges the session to the tenant's share of the node's
// connections until it leaves the hub. Accounts have max_sessions instead of a share.
func (a *connectAttempt) admit() *entity.Error {
	if err := a.hub.Requests.AdmitConnection(a.caller.Tenant); err != nil {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.state != connecting {
		return nil
	}
	lease, err := a.hub.connections.Take(limiter.Party{Tenant: a.caller.Tenant}, 1)
	a.slot = lease
	return entity.Public(err)
}

// clientPositions returns the last seq that the client claims to have received in each log.
func (a *connectAttempt) clientPositions() map[entity.Ref]uint64 {
	heard := make(map[entity.Ref]uint64, len(a.sent))
	for name, sub := range a.sent {
		if ref, ok := a.hub.parseChannel(name, a.caller); ok {
			heard[ref] = sub.Offset
		}
	}
	return heard
}

// joinHub registers the session with the hub. See Hub.register for tooMany. ok is false if the
// session has closed.
func (a *connectAttempt) joinHub() (tooMany *Session, ok bool) {
	a.mu.Lock() // Prevents a concurrent close from leaving the session in the index.
	defer a.mu.Unlock()
	if a.state != connecting {
		return nil, false
	}
	return a.hub.register(a.Session), true
}

// onInitialPositions replies to the connect command after the positions were read.
func (a *connectAttempt) onInitialPositions(w entity.InitialPositions) {
	defer a.hub.flush()
	defer a.recoverPanic()
	for _, p := range w.Positions {
		// Fail rather than omit the channel, which the client would take as a loss of access.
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

// moreConversations is the connect reply's data when the client may have missed events that will not be
// replayed.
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
	for _, ref := range w.Unavailable[:min(len(w.Unavailable), entity.MaxChannels.Of(a.policy))] {
		name := a.hub.Registry.Channel(ref, a.caller.User)
		if request := a.sent[name]; request.GetRecover() && request.Offset < noPosition&^positionMask {
			result.Subs[name] = a.assumePosition(ref, request)
		}
	}
	if w.More || a.missed {
		result.Data = moreConversations
	}
	a.reply(&protocol.Reply{Id: a.command, Connect: result})
	for name := range a.sent {
		// Most SDKs treat a channel missing from the reply as unsubscribed, but centrifuge-go needs an
		// explicit push.
		if _, ok := a.hub.parseChannel(name, a.caller); !ok || result.Subs[name] != nil {
			continue
		}
		code, over := ended[name]
		if !over {
			code = unsubscribedIdle // The channel limit was reached.
		}
		a.pushUnsubscribe(name, code)
	}
	a.makeRoom(0, false)
	a.behind = true
	a.expiresAt = a.token.Add(entity.TokenLeeway.Of(a.policy)).UnixMilli()
	// Jitter the first ping, so that sessions that connect together are not pinged together.
	a.pingAt = now.Add(PingEvery.Of(a.policy)/2 + rand.N(PingEvery.Of(a.policy)/2) - pingLead).UnixMilli()
	a.schedule()
	return true
}

// positionAll initializes a connecting client's channels and adds them to subs. It returns an unsubscribe
// code for each channel that it leaves out. The caller holds mu.
func (a *connectAttempt) positionAll(positions []entity.Position, subs map[string]*protocol.SubscribeResult) (ended map[string]uint32) {
	ended = map[string]uint32{}
	returns := a.sent[a.hub.Registry.Channel(a.caller.Ref(), a.caller.User)] != nil
	a.compact = make([]compactChannel, 0, len(positions)-1)
	results := make([]protocol.SubscribeResult, len(positions)) // One allocation instead of 200 (BenchmarkLogin).
	for i, p := range positions {
		name := a.hub.Registry.Channel(p.Ref, a.caller.User)
		result := &results[i]
		request := a.sent[name]
		// The conversation may have become large since its position was read, in which case later events
		// were sent only to subscribers.
		p.PushToMembers = p.PushToMembers && !a.hub.subscribers.has(p.Ref)
		switch {
		case request == nil && p.JoinSeq > a.own.pos:
			result = a.positionNew(p)
		case p.Revision <= a.deliveredRevision(p.Ref) && a.isUpToDate(p, request):
			a.compact = append(a.compact, newCompactChannel(idOf(p.Ref), p.Head))
			a.hub.subscribers.add(p.Ref, a.Session)
			result.Recoverable = true
			result.Positioned = true
			result.Epoch = p.Epoch
			result.Offset = p.Head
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

// isUpToDate reports whether the client is at the log's head, and no new event has arrived since p was
// read. The caller holds mu.
func (a *connectAttempt) isUpToDate(p entity.Position, request *protocol.SubscribeRequest) bool {
	return idOf(p.Ref).fitsCompact() && p.Err == nil && p.PushToMembers && !p.Ended && (request == nil || request.Offset == p.Head) && a.find(p.Ref) == nil
}

// positionNew initializes the channel of a conversation that the user joined while the client was offline,
// so that all events since the join are replayed. The caller holds mu.
func (a *connectAttempt) positionNew(p entity.Position) *protocol.SubscribeResult {
	result := a.positionOne(p, &protocol.SubscribeRequest{Recover: true, Epoch: p.Epoch, Offset: p.Since})
	if result != nil {
		a.missed = a.missed || !result.Recovered
		result.WasRecovering, result.Recovered = false, false
	}
	return result
}

// positionOne is like setPosition, but first adds the channel if necessary. The caller holds mu.
func (a *connectAttempt) positionOne(p entity.Position, request *protocol.SubscribeRequest) *protocol.SubscribeResult {
	if a.find(p.Ref) == nil {
		// The session was not yet a subscriber, so it may have missed a large conversation's events. Read
		// the position again.
		a.request(p.Ref).needsRecheck = !p.PushToMembers
	}
	result := a.setPosition(p, request)
	if result != nil {
		a.tryCompact(a.find(p.Ref), p.Revision)
	}
	return result
}

// setPosition initializes a requested channel at the client's position if recovery is possible, and
// otherwise at the head. It returns nil, leaving the client unsubscribed, if the user cannot read the log
// or has left and received all events. The caller holds mu.
func (s *Session) setPosition(p entity.Position, request *protocol.SubscribeRequest) *protocol.SubscribeResult {
	c := s.find(p.Ref)
	head, ended := c.visibleHead(p)
	recovered := request.GetRecover() && s.canRecover(p, request.GetEpoch(), request.GetOffset())
	pos := min(p.Head, head)
	if recovered {
		pos = request.GetOffset()
	}
	if request.GetRecover() && request.GetEpoch() == p.Epoch && request.GetOffset() > p.Head {
		s.hub.reportClientAhead()
	}
	switch {
	case p.Err != nil, p.RoomAccess != nil && !c.watched: // Entering a room requires an explicit subscription.
		s.dropUnreadable(c)
		return nil
	case ended && pos == head: // The user has left, and the client is up to date.
		s.forget(c)
		return nil
	}
	c.pos = pos
	c.head = head
	c.used = s.nextActivity()
	c.stage = stageKnown
	c.ending = ended
	c.noteEnd(p)
	s.behind = true
	return &protocol.SubscribeResult{
		Recoverable: true, Positioned: true, Epoch: p.Epoch, Offset: pos,
		Recovered: recovered, WasRecovering: request.GetRecover(),
	}
}

// canRecover reports whether the events after a client's position can be replayed.
func (s *Session) canRecover(p entity.Position, epoch string, offset uint64) bool {
	return epoch == p.Epoch && offset <= p.Head && p.Head-offset <= s.hub.MaxRecover && offset+1 >= p.Floor
}

// unsubscribeCode returns the unsubscribe code for a channel that p shows to be ended or unreadable.
func unsubscribeCode(p entity.Position) uint32 {
	if p.Err != nil && p.Err.Code != entity.NotFound {
		return unsubscribedBroken
	}
	return unsubscribedLeft
}

// visibleHead returns the last seq visible to the user, and whether the user has left. It reconciles p
// with any newer events that arrived while p was being read.
func (c *channel) visibleHead(p entity.Position) (head uint64, ended bool) {
	switch {
	case c.ending && p.JoinSeq != 0:
		return c.head, true // The user has left, but p was read before their own log recorded it.
	case c.ending:
		// The user has left, unless p is more recent and shows that they rejoined.
		return max(c.head, p.Head), p.Ended || p.Head < c.head
	case p.Ended && c.pos == noPosition:
		return p.Head, true // Later events were for other users.
	default:
		return max(c.head, p.Head), false // If p.Ended is set, a later event addressed to the user shows that they rejoined.
	}
}

// dropUnreadable removes a requested channel that the user cannot read. However, if an event addressed to
// the user has arrived, they joined after the position was read, so the channel is kept and announced. The
// caller holds mu.
func (s *Session) dropUnreadable(c *channel) {
	if c.pos == noPosition {
		s.forget(c)
		return
	}
	c.stage = stageUnannounced
	c.watched = false
	s.behind = true
}

// secondsUntil returns a token's TTL in whole seconds. The minimum is 1, because SDKs treat 0 as no
// expiry.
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

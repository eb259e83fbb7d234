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

// A joining is a session that is connecting.
type joining struct {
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
	policy := s.hub.backend.Policy(caller.Tenant)
	if policy == nil {
		s.refuse(cmd.Id, entity.Errorf(entity.Unauthorized, "the token's tenant does not exist on this server"))
		return
	}
	if s.hub.Requests.Take(ratelimit.ConnectsOf(caller), policy, s.hub.Now()) > 0 {
		s.refuse(cmd.Id, entity.Errorf(entity.Exhausted, "you connect too often; try again in a few seconds"))
		return
	}
	device, dialect, refusal := s.describe(req)
	if refusal != nil {
		s.refuse(cmd.Id, refusal)
		return
	}
	j := &joining{
		Session: s, command: cmd.Id, token: lease.Expires, sent: req.Subs,
	}
	s.trust.Store(lease.Trust)
	if !s.identify(caller, policy, dialect) {
		return
	}
	s.connectDevice(lease, device, j.known)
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
func (s *Session) identify(caller entity.Caller, policy *entity.Policy, dialect wire.Dialect) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.caller, s.policy, s.dialect = caller, policy, dialect
	s.out.budget = OutQueueBytes.Of(policy)
	return s.state == connecting
}

// A description is the data about a client that it sends in connect.data. It is always
// JSON, because SDKs keep it as long as the program runs. Unknown fields are ignored,
// because they may be for newer servers.
type description struct {
	Model   string `json:"model"`
	OS      string `json:"os"`
	SDK     string `json:"sdk"`
	App     string `json:"app"`
	Payload string `json:"payload"`
}

// describe reads connect.data. If the client does not name its SDK there, the name and
// version from the connect command are used.
func (s *Session) describe(req *protocol.ConnectRequest) (*pb.ConnectDeviceRequest, wire.Dialect, *entity.Error) {
	var d description
	if len(req.Data) > 0 {
		if err := json.Unmarshal(req.Data, &d); err != nil {
			return nil, wire.Dialect{}, entity.Errorf(entity.Invalid,
				"data must be a JSON object; its optional fields model, os, sdk, app and payload are strings")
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
		s.fail(id, codeTokenExpired, true, err.Msg)
	case err.Code == entity.Unauthorized:
		s.fail(id, err.Code.Wire(), false, err.Msg)
		s.end(InvalidToken, err.Msg)
	default:
		s.fail(id, err.Code.Wire(), err.Code.Temporary(), err.Msg)
	}
}

// known continues after the registration of the user and their device.
func (j *joining) known(r entity.Result) {
	if r.Err != nil {
		if !j.ousted(r.Err) {
			j.refuse(j.command, r.Err)
		}
		j.hub.flush()
		return
	}
	tooMany, came, ok := j.enter()
	if !ok {
		return
	}
	if j.hub.tellOthers(j.caller); came {
		j.hub.tellPresence(keyOf(j.caller))
	}
	if tooMany != nil {
		tooMany.Disconnect(TooManySessions)
	}
	j.hub.backend.InitialPositions(j.caller, j.gone, j.heard(), j.stand)
}

// heard returns the last seq of each log that the client has received, according to the
// client.
func (j *joining) heard() map[entity.Ref]uint64 {
	heard := make(map[entity.Ref]uint64, len(j.sent))
	for name, sub := range j.sent {
		if ref, ok := j.hub.parseChannel(name, j.caller); ok {
			heard[ref] = sub.Offset
		}
	}
	return heard
}

// enter adds the session to the hub's index, unless the session has ended. tooMany is a
// session that must be closed to make room. came means that the user was offline before,
// which has to be reported.
func (j *joining) enter() (tooMany *Session, came, ok bool) {
	j.mu.Lock() // Otherwise the session could close meanwhile and stay in the index.
	defer j.mu.Unlock()
	if j.state != connecting {
		return nil, false, false
	}
	tooMany, came = j.hub.register(j.Session)
	return tooMany, came, true
}

// stand replies to the connect command after the positions were read.
func (j *joining) stand(w entity.InitialPositions) {
	defer j.hub.flush()
	defer j.caught()
	for _, p := range w.Positions {
		// If a channel is missing in the reply, the client assumes that the user may not
		// read it any more.
		if p.Err != nil && (p.Err.Code.Temporary() || p.Ref == j.caller.Ref()) {
			j.refuse(j.command, &entity.Error{Code: entity.Overloaded, Msg: p.Err.Msg})
			return
		}
	}
	if j.answerConnect(w, j.hub.Now()) {
		j.hub.metrics.connected.Inc()
		j.goOn()
	}
}

// moreConversations is the data of the connect reply if the client may have missed events
// that are not sent automatically.
var moreConversations = []byte(`{"more":true}`)

// answerConnect adds the channels and queues the reply, unless the session has ended.
func (j *joining) answerConnect(w entity.InitialPositions, now time.Time) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.state != connecting {
		return false
	}
	j.id = newClientID()
	result := &protocol.ConnectResult{
		Client: j.id.String(), Version: j.hub.Version,
		Expires: true, Ttl: secondsUntil(j.token, now), Subs: make(map[string]*protocol.SubscribeResult, len(w.Positions)),
		Ping: uint32((PingEvery.Of(j.policy) + time.Second - 1) / time.Second), Pong: true,
	}
	ended := j.placeAll(w.Positions, result.Subs)
	if w.More || j.missed {
		result.Data = moreConversations
	}
	j.reply(&protocol.Reply{Id: j.command, Connect: result})
	for name := range j.sent {
		// A channel that is missing in the reply has ended. Most SDKs handle that, but
		// centrifuge-go needs an `unsubscribe` push.
		if _, ok := j.hub.parseChannel(name, j.caller); !ok || result.Subs[name] != nil {
			continue
		}
		code, over := ended[name]
		if !over {
			code = unsubscribedIdle // There was no room for it.
		}
		j.pushUnsubscribe(name, code)
	}
	j.makeRoom(0, false)
	j.behind = true
	j.expiresAt = j.token.Add(entity.TokenLeeway.Of(j.policy)).UnixMilli()
	// The first ping is sent at a random moment of the interval's second half, so that
	// sessions that connected together are not pinged together.
	j.pingAt = now.Add(PingEvery.Of(j.policy)/2 + rand.N(PingEvery.Of(j.policy)/2)).UnixMilli()
	j.schedule()
	return true
}

// placeAll sets the positions of the channels of a connecting client and adds them to
// subs. For the other channels it returns why they have ended. The caller holds mu.
func (j *joining) placeAll(positions []entity.Position, subs map[string]*protocol.SubscribeResult) (ended map[string]uint32) {
	ended = map[string]uint32{}
	returns := j.sent[j.hub.Registry.Channel(j.caller.Ref(), j.caller.User)] != nil
	j.quiet = make([]quiet, 0, len(positions)-1)
	results := make([]protocol.SubscribeResult, len(positions)) // This makes 1 allocation instead of 200 (BenchmarkLogin).
	published := j.hub.backend.Published()
	for i, p := range positions {
		name, result := j.hub.Registry.Channel(p.Ref, j.caller.User), &results[i]
		request := j.sent[name]
		// The conversation may have become large after its position was read. Then later
		// events went only to watchers.
		p.PushToMembers = p.PushToMembers && !j.hub.holders.has(p.Ref)
		switch {
		case request == nil && p.JoinSeq > j.own.pos:
			result = j.placeNew(p)
		case p.Revision <= published && j.isQuiet(p, request):
			j.quiet = append(j.quiet, quietOf(idOf(p.Ref), p.Head))
			j.hub.holders.hold(p.Ref, j.Session)
			result.Recoverable, result.Positioned, result.Epoch, result.Offset = true, true, p.Epoch, p.Head
			result.WasRecovering = request.GetRecover()
			result.Recovered = request.GetRecover() && request.Epoch == p.Epoch
		default:
			result = j.placeOne(p, request)
		}
		if result == nil {
			ended[name] = whyOver(p)
			continue
		}
		subs[name] = result
		// A returning client that does not mention a channel may have missed events in it.
		// For example, its last session may have had no room for the channel.
		j.missed = j.missed || returns && request == nil && p.JoinSeq <= j.own.pos
	}
	slices.Reverse(j.quiet) // The backend returns the most active first.
	return ended
}

// isQuiet reports whether the client has everything in the log, and the session has
// received no event of it since. The caller holds mu.
func (j *joining) isQuiet(p entity.Position, request *protocol.SubscribeRequest) bool {
	return idOf(p.Ref).fitsQuiet() && p.Err == nil && p.PushToMembers && !p.Ended && (request == nil || request.Offset == p.Head) && j.find(p.Ref) == nil
}

// placeNew sets the position of a conversation that the user joined while the client was
// disconnected, so that the client receives everything since then. The caller holds mu.
func (j *joining) placeNew(p entity.Position) *protocol.SubscribeResult {
	result := j.placeOne(p, &protocol.SubscribeRequest{Recover: true, Epoch: p.Epoch, Offset: p.Since})
	if result != nil {
		j.missed = j.missed || !result.Recovered
		result.WasRecovering, result.Recovered = false, false
	}
	return result
}

// placeOne calls place for a channel that the session may not have yet. The caller holds
// mu.
func (j *joining) placeOne(p entity.Position, request *protocol.SubscribeRequest) *protocol.SubscribeResult {
	if j.find(p.Ref) == nil {
		// Events for watchers have not reached this session yet, so the position must be
		// read again.
		j.request(p.Ref).doubted = !p.PushToMembers
	}
	result := j.place(p, request)
	if result != nil {
		j.hush(j.find(p.Ref), p.Revision)
	}
	return result
}

// place sets the position of a channel that was requested: the client's position if the
// missed events can be sent, otherwise the head. It returns nil if the user may not read
// the log, or has left and received everything. Then the client does not have the channel
// any more. The caller holds mu.
func (s *Session) place(p entity.Position, request *protocol.SubscribeRequest) *protocol.SubscribeResult {
	c := s.find(p.Ref)
	head, ended := c.stands(p)
	recovered := request.GetRecover() && request.GetEpoch() == p.Epoch &&
		request.GetOffset() <= p.Head && p.Head-request.GetOffset() <= s.hub.MaxRecover && request.GetOffset()+1 >= p.Floor
	pos := min(p.Head, head)
	if recovered {
		pos = request.GetOffset()
	}
	if request.GetRecover() && request.GetEpoch() == p.Epoch && request.GetOffset() > p.Head {
		s.hub.ahead()
	}
	switch {
	case p.Err != nil, p.RoomAccess != nil && !c.watched: // Only a subscribe command enters a room.
		s.displace(c)
		return nil
	case ended && pos == head: // The user has left, and the client has everything.
		s.forget(c)
		return nil
	}
	c.pos, c.head, c.used = pos, head, s.tickle()
	c.stage, c.ending = known, ended
	s.noteEnd(p)
	s.behind = true
	return &protocol.SubscribeResult{
		Recoverable: true, Positioned: true, Epoch: p.Epoch, Offset: pos,
		Recovered: recovered, WasRecovering: request.GetRecover(),
	}
}

// whyOver returns the code of the `unsubscribe` push for a channel that has ended according
// to its position.
func whyOver(p entity.Position) uint32 {
	if p.Err != nil && p.Err.Code != entity.NotFound {
		return unsubscribedBroken
	}
	return unsubscribedLeft
}

// stands returns the head of a log for the user, and whether the log ends there for them.
// p may be older than the events that the channel has received since it was requested.
func (c *channel) stands(p entity.Position) (head uint64, ended bool) {
	switch {
	case c.ending && p.JoinSeq != 0:
		return c.head, true // The user has left, but their own log did not say so yet when p was read.
	case c.ending:
		// The user has left, unless p is newer than that and says that they are back.
		return max(c.head, p.Head), p.Ended || p.Head < c.head
	case p.Ended && c.pos == unplaced:
		return p.Head, true // Later events were for other users.
	default:
		return max(c.head, p.Head), false // Even if p says that the user has left, a later event has named them, so they are back.
	}
}

// displace ends a requested channel that the user may not read. But if an event has named
// the user since, they have joined after the position was read. Then the channel stays,
// and the client is told about it. The caller holds mu.
func (s *Session) displace(c *channel) {
	if c.pos == unplaced {
		s.forget(c)
		return
	}
	c.stage, c.watched, s.behind = fresh, false, true
}

// secondsUntil returns the remaining life of a token for SDKs: in whole seconds, and at
// least 1, because 0 would mean that the token does not expire.
func secondsUntil(t, now time.Time) uint32 {
	return uint32(max(1, min(t.Sub(now)/time.Second, 1<<31)))
}

// goOn runs the commands that arrived while the session was connecting, in order. After
// that, commands run as soon as they arrive.
func (s *Session) goOn() {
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

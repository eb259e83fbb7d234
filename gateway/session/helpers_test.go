package session

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/centrifugal/protocol"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/gateway/auth"
	"kith.example/gateway/wire"
)

// sharedRegistry is built once, because that takes longer than most tests.
var sharedRegistry = sync.OnceValues(func() (*entity.Registry, error) { return entity.New(feature.All...) })

// fixture runs a Hub with in-memory logs and a manual clock. Backend work is queued until the test runs it.
type fixture struct {
	t        testing.TB
	hub      *Hub
	now      time.Time
	policy   policy.Policy
	logs     map[entity.Ref]*eventLog
	work     []func()       // pending work of the backend, in order
	calls    []*entity.Call // excludes presence calls
	reply    func(c *entity.Call) entity.Result
	out      *entity.Error   // the error for every device that connects
	hidden   int             // the number of hidden events that each page reports
	full     bool            // the backend refuses reads
	trust    *auth.KeyStatus // the key status for tokens verified from now on
	revision uint64
	inbox    *Inbox                                        // of all connections; if nil, events are delivered at once
	came     map[entity.Ref]map[uint64]entity.Subscription // which conversations each user has joined, according to their own log
}

// An eventLog is the log of one entity. reach has the events that each user may read.
// Users without an entry may read nothing.
type eventLog struct {
	epoch  string
	floor  uint64
	large  bool // events go to subscribers
	events []*entity.Event
	reach  map[string][]*pb.Interval
	room   map[string]*entity.RoomAccess
}

func newFixture(t testing.TB, configure ...func(*Config)) *fixture {
	fx := &fixture{t: t, now: time.UnixMilli(1_700_000_000_000), logs: map[entity.Ref]*eventLog{}}
	fx.policy, _ = policy.Profile("dev")
	fx.reply = func(*entity.Call) entity.Result { return entity.Result{Reply: &pb.SendResponse{Seq: 1}} }
	registry, err := sharedRegistry()
	if err != nil {
		t.Fatal(err)
	}
	cfg := Config{Registry: registry, Version: "test", Now: func() time.Time { return fx.now }}
	for _, f := range configure {
		f(&cfg)
	}
	if fx.hub, err = NewHub(cfg); err != nil {
		t.Fatal(err)
	}
	fx.hub.Serve(fx, fx)
	return fx
}

// Verify accepts tokens of the form "tenant user device [seconds]".
func (fx *fixture) Verify(token string, _ netip.Addr) (entity.Caller, auth.Lease, *entity.Error) {
	var tenant entity.Tenant
	var user, device string
	life := 3600
	if n, _ := fmt.Sscanf(token, "%d %s %s %d", &tenant, &user, &device, &life); n < 3 {
		return entity.Caller{}, auth.Lease{}, &entity.Error{Code: entity.Unauthorized, Msg: "the token is malformed"}
	}
	if life <= 0 {
		return entity.Caller{}, auth.Lease{}, auth.ErrExpired
	}
	return caller(tenant, user, device), auth.Lease{Expires: fx.now.Add(time.Duration(life) * time.Second), KeyStatus: fx.trust}, nil
}

func caller(t entity.Tenant, user, device string) entity.Caller {
	return entity.UserCaller(t, user, device)
}

func (fx *fixture) Policy(t entity.Tenant) *policy.Policy {
	if t > 2 {
		return nil
	}
	return &fx.policy
}

func (fx *fixture) Submit(c *entity.Call, done func(entity.Result)) {
	if c.Method != fx.hub.presence.method {
		fx.calls = append(fx.calls, c)
	}
	fx.work = append(fx.work, func() {
		if c.Method.Name == connectMethod && fx.out != nil && fx.out.Code == entity.Restricted {
			done(entity.Result{Reply: &pb.ConnectDeviceResponse{Required: fx.out.Proto()}})
			return
		}
		if c.Method.Name == connectMethod && fx.out != nil {
			done(entity.Result{Err: fx.out})
			return
		}
		if c.Method.Name == connectMethod {
			if fx.logs[c.To] == nil {
				fx.emit(c.To, c.Caller.User, &pb.UserCreated{})
			}
			done(entity.Result{Reply: &pb.ConnectDeviceResponse{}})
			return
		}
		done(fx.reply(c))
	})
}

func (fx *fixture) Positions(viewer entity.Caller, _ func() bool, refs []entity.Ref, done func([]entity.Position)) {
	all := make([]entity.Position, len(refs))
	if fx.full {
		for i, ref := range refs {
			all[i] = entity.Position{Ref: ref, Err: &entity.Error{Code: entity.Overloaded, Msg: "too many wait"}}
		}
		done(all)
		return
	}
	fx.work = append(fx.work, func() {
		for i, ref := range refs {
			all[i] = fx.position(viewer, ref)
		}
		fx.work = append(fx.work, func() { done(all) }) // Other things may happen between the read and the answer.
	})
}

func (fx *fixture) position(viewer entity.Caller, ref entity.Ref) entity.Position {
	l := fx.logs[ref]
	if l == nil || len(l.reach[viewer.User]) == 0 {
		return entity.Position{Ref: ref, Err: &entity.Error{Code: entity.NotFound, Msg: "there is no such log"}}
	}
	reach := entity.ReadScope{Intervals: l.reach[viewer.User]}
	return entity.Position{
		Since: reach.Intervals[len(reach.Intervals)-1].From - 1,
		Ref:   ref, Head: reach.Last(uint64(len(l.events))), Floor: max(1, l.floor), Epoch: l.epoch,
		Ended: !present(reach.Intervals), PushToMembers: !l.large, Revision: fx.revision, RoomAccess: l.room[viewer.User],
	}
}

// Published returns the last revision, because everything is published at once.
func (fx *fixture) Published(entity.Ref) uint64 { return fx.revision }

// InitialPositions derives the user's conversations from the conversations' logs. The time of joining comes from the
// user's own log. If that log has no such event, the user joined before the test began.
func (fx *fixture) InitialPositions(viewer entity.Caller, _ func() bool, heard map[entity.Ref]uint64, done func(entity.InitialPositions)) {
	own := []entity.Position{{Ref: viewer.Ref(), Err: &entity.Error{Code: entity.Overloaded, Msg: "too many wait"}}}
	if fx.full {
		done(entity.InitialPositions{Positions: own})
		return
	}
	fx.work = append(fx.work, func() {
		welcome := fx.welcome(viewer, heard)
		fx.work = append(fx.work, func() { done(welcome) })
	})
}

func (fx *fixture) welcome(viewer entity.Caller, heard map[entity.Ref]uint64) (all entity.InitialPositions) {
	all.Positions = []entity.Position{fx.position(viewer, viewer.Ref())}
	var latest []entity.Position
	for ref, l := range fx.logs {
		_, asked := heard[ref]
		p := fx.position(viewer, ref)
		if ref.Kind == pb.Kind_USER || ref.Tenant != viewer.Tenant || !asked && (p.Err != nil || p.Ended || l.large) {
			continue
		}
		came := fx.came[ref][viewer.Number]
		p.JoinSeq = came.JoinSeq
		latest = append(latest, p)
	}
	for ref := range heard {
		if fx.logs[ref] == nil {
			latest = append(latest, fx.position(viewer, ref))
		}
	}
	slices.SortFunc(latest, func(a, b entity.Position) int {
		return cmp.Or(cmp.Compare(fx.last(b.Ref), fx.last(a.Ref)), cmp.Compare(a.Ref.ID, b.Ref.ID))
	})
	all.More = len(latest) > entity.MaxChannels.Of(&fx.policy)
	all.Positions = append(all.Positions, latest[:min(len(latest), entity.MaxChannels.Of(&fx.policy))]...)
	return all
}

// last returns the revision of the last event of a log.
func (fx *fixture) last(ref entity.Ref) uint64 {
	if l := fx.logs[ref]; l != nil && len(l.events) > 0 {
		return l.events[len(l.events)-1].Revision
	}
	return 0
}

// present reports whether a user who may read these intervals is currently a member.
func present(reach []*pb.Interval) bool { return len(reach) > 0 && reach[len(reach)-1].Through == 0 }

func (fx *fixture) Replay(viewer entity.Caller, _ func() bool, ref entity.Ref, after uint64, limit int, done func(entity.Page)) {
	if fx.full {
		done(entity.Page{Err: &entity.Error{Code: entity.Overloaded, Msg: "too many wait"}})
		return
	}
	fx.work = append(fx.work, func() {
		page := fx.replay(viewer, ref, after, limit)
		fx.work = append(fx.work, func() { done(page) })
	})
}

func (fx *fixture) replay(viewer entity.Caller, ref entity.Ref, after uint64, limit int) entity.Page {
	l := fx.logs[ref]
	p := fx.position(viewer, ref)
	if p.Err != nil {
		return entity.Page{Err: p.Err}
	}
	if after+1 < l.floor {
		return entity.Page{Err: &entity.Error{Code: entity.Expired, Msg: "the events are no longer stored"}}
	}
	page := entity.Page{Through: after, Hidden: fx.hidden}
	for _, e := range l.events[min(after, p.Head):p.Head] {
		if len(page.Events) == limit {
			page.More = true
			break
		}
		page.Through = e.Seq
		reach := entity.ReadScope{Intervals: l.reach[viewer.User]}
		n := len(page.Events)
		switch {
		case reach.Allows(e.Seq):
			page.Events = append(page.Events, e)
		case n > 0 && page.Events[n-1].Type.Name == "Hole":
			page.Events[n-1] = hole(ref, e.Seq)
		default:
			page.Events = append(page.Events, hole(ref, e.Seq))
		}
	}
	return page
}

func hole(ref entity.Ref, through uint64) *entity.Event {
	return &entity.Event{Ref: ref, Seq: through, Type: &entity.EventType{Number: 1, Name: "Hole"}, Body: &pb.Hole{Through: through}}
}

// settle runs the backend's queued work until the queue is empty.
func (fx *fixture) settle() {
	for len(fx.work) > 0 {
		next := fx.work[0]
		fx.work = fx.work[1:]
		next()
	}
}

// do runs the first task in the backend's queue.
func (fx *fixture) do() {
	fx.t.Helper()
	if len(fx.work) == 0 {
		fx.t.Fatal("the backend has no pending work")
	}
	next := fx.work[0]
	fx.work = fx.work[1:]
	next()
}

// emit appends an event to a log and publishes it to the users who may read it, or to the subscribers of a large
// conversation. Each function in marks can modify the event first.
func (fx *fixture) emit(ref entity.Ref, by string, body proto.Message, marks ...func(*entity.Event)) *entity.Event {
	l := fx.log(ref)
	if ref.Kind == pb.Kind_USER && len(l.reach) == 0 {
		l.reach[by] = entity.FullScope.Intervals
	}
	e := event(ref, uint64(len(l.events)+1), body)
	fx.revision++
	e.By = by
	e.Revision = fx.revision
	if joined, ok := body.(*pb.DialogJoined); ok {
		fx.joined(entity.Conversation(ref.Tenant, joined.ConversationId), ref.ID, entity.Subscription{JoinSeq: e.Seq})
	}
	e.Audience = &entity.Audience{Subscribers: l.large}
	for user, intervals := range l.reach {
		if !l.large && (entity.ReadScope{Intervals: intervals}).Allows(e.Seq) {
			e.Audience.Users = append(e.Audience.Users, entity.UserNumber(ref.Tenant, user))
		}
	}
	for _, mark := range marks {
		mark(e)
	}
	slices.Sort(e.Audience.Users)
	l.events = append(l.events, e)
	fx.hub.Published(e)
	fx.hub.Released()
	return e
}

func (fx *fixture) joined(ref entity.Ref, user uint64, f entity.Subscription) {
	if fx.came == nil {
		fx.came = map[entity.Ref]map[uint64]entity.Subscription{}
	}
	if fx.came[ref] == nil {
		fx.came[ref] = map[uint64]entity.Subscription{}
	}
	fx.came[ref][user] = f
}

// lastOf marks an event as the last one of the log that a user receives.
func lastOf(user string) func(*entity.Event) {
	return func(e *entity.Event) { e.LastFor = entity.UserNumber(e.Ref.Tenant, user) }
}

// naming returns an option for emit that adds a user to the event's audience.
func naming(user string) func(*entity.Event) {
	return func(e *entity.Event) {
		e.Audience.Users = append(e.Audience.Users, entity.UserNumber(e.Ref.Tenant, user))
	}
}

// leave makes a user leave a conversation. The conversation's log has an event for that.
// The user's own log gets its event later.
func (fx *fixture) leave(ref entity.Ref, user string) {
	l := fx.log(ref)
	reach := slices.Clone(l.reach[user])
	last := len(reach) - 1
	reach[last] = &pb.Interval{From: reach[last].From, Through: uint64(len(l.events) + 1)}
	l.reach[user] = reach
	fx.emit(ref, user, &pb.MemberLeft{UserId: user}, lastOf(user))
}

// join makes a user join a conversation. In a large conversation there is no event for
// that.
func (fx *fixture) join(ref entity.Ref, user string) {
	l := fx.log(ref)
	l.reach[user] = append(slices.Clone(l.reach[user]), &pb.Interval{From: uint64(len(l.events) + 1)})
	if !l.large {
		fx.emit(ref, user, &pb.MemberJoined{UserId: user})
	}
}

func event(ref entity.Ref, seq uint64, body proto.Message) *entity.Event {
	name := string(body.ProtoReflect().Descriptor().Name())
	return &entity.Event{Ref: ref, Seq: seq, At: 1, Type: &entity.EventType{Number: 16, Name: name}, Body: body}
}

// signal publishes a signal to the members of a log.
func (fx *fixture) signal(ref entity.Ref) {
	fx.signalTo(ref, slices.Collect(maps.Keys(fx.log(ref).reach))...)
}

// signalTo publishes a signal to the given users. If there are none, it goes to the
// watchers of the log.
func (fx *fixture) signalTo(ref entity.Ref, users ...string) {
	e := event(ref, 0, &pb.MessageRevoked{Seq: 1})
	e.Audience = &entity.Audience{Subscribers: len(users) == 0}
	for _, user := range users {
		naming(user)(e)
	}
	slices.Sort(e.Audience.Users)
	fx.hub.Published(e)
	fx.hub.Released()
}

func (fx *fixture) log(ref entity.Ref) *eventLog {
	if fx.logs[ref] == nil {
		fx.logs[ref] = &eventLog{epoch: "e1", reach: map[string][]*pb.Interval{}}
	}
	return fx.logs[ref]
}

// conversation makes a conversation with members and some messages.
func (fx *fixture) conversation(id uint64, messages int, members ...string) entity.Ref {
	ref := entity.Conversation(1, id)
	for _, m := range members {
		fx.log(ref).reach[m] = entity.FullScope.Intervals
	}
	for range messages {
		fx.say(ref, "hi")
	}
	return ref
}

func (fx *fixture) say(ref entity.Ref, text string) {
	fx.emit(ref, "bob", &pb.MessageSent{Content: pb.TextContent(text)})
}

// fakeConn is a connection whose other end is the test.
type fakeConn struct {
	fx       *fixture
	protocol wire.Protocol
	session  *Session
	in       []byte // received by the client, not read yet
	unsent   []byte // data that the socket has not accepted
	window   int    // how many bytes the socket accepts; negative: all
	dirty    atomic.Int32
	commands uint32
	watches  map[uint32]string // the channels of subscribe commands, by their ids
}

func (fx *fixture) open(p wire.Protocol) *fakeConn {
	fc := &fakeConn{fx: fx, protocol: p, window: -1, watches: map[uint32]string{}}
	fc.session = fx.hub.Open(fc, p)
	return fc
}

func (fc *fakeConn) Inbox() *Inbox { return fc.fx.inbox }

// drain delivers the events that wait in the inbox, if there is one.
func (fx *fixture) drain() { fx.hub.drainInboxes() }

func (fc *fakeConn) Dirty() { fc.dirty.Add(1) }

func (fc *fakeConn) Write(b []byte) int {
	fc.unsent = append(fc.unsent, b...)
	n := len(fc.unsent)
	if fc.window >= 0 {
		n = min(n, fc.window)
		fc.window -= n
	}
	fc.in = append(fc.in, fc.unsent[:n]...)
	fc.unsent = append([]byte(nil), fc.unsent[n:]...)
	return len(fc.unsent)
}

// send sends commands in one message.
func (fc *fakeConn) send(cmds ...*protocol.Command) {
	fc.fx.t.Helper()
	var message []byte
	for i, c := range cmds {
		var b []byte
		var err error
		if fc.protocol == wire.JSON {
			if b, err = protocol.NewJSONCommandEncoder().Encode(c); i > 0 {
				b = append([]byte{'\n'}, b...)
			}
		} else {
			b, err = protocol.NewProtobufCommandEncoder().Encode(c)
		}
		if err != nil {
			fc.fx.t.Fatal(err)
		}
		message = append(message, b...)
	}
	fc.session.Receive(message)
	clear(message) // The real event loop also reuses its read buffer.
}

func (fc *fakeConn) next() uint32 {
	fc.commands++
	return fc.commands
}

// connect connects as a user with the given positions. "c:5@2" means offset 2 of channel c:5 in the default epoch e1,
// and "c:5@2/e0" specifies the epoch.
func (fc *fakeConn) connect(user string, known ...string) []string {
	fc.fx.t.Helper()
	fc.send(fc.connectCommand(user, known...))
	fc.fx.settle()
	return fc.got()
}

func (fc *fakeConn) connectCommand(user string, known ...string) *protocol.Command {
	req := &protocol.ConnectRequest{Token: "1 " + user + " phone", Subs: map[string]*protocol.SubscribeRequest{}}
	for _, k := range known {
		name, at, _ := strings.Cut(k, "@")
		req.Subs[name] = fc.recover("", at)
	}
	return &protocol.Command{Id: fc.next(), Connect: req}
}

// recover returns a subscribe request that resumes from at, which is an offset in epoch e1 ("2") or an offset and an
// epoch ("2/e0").
func (fc *fakeConn) recover(channel, at string) *protocol.SubscribeRequest {
	fc.fx.t.Helper()
	at, epoch, other := strings.Cut(at, "/")
	if !other {
		epoch = "e1"
	}
	sub := &protocol.SubscribeRequest{Channel: channel, Recover: true, Epoch: epoch}
	if _, err := fmt.Sscan(at, &sub.Offset); err != nil {
		fc.fx.t.Fatal(err)
	}
	return sub
}

func (fc *fakeConn) rpc(method, data string) {
	fc.fx.t.Helper()
	fc.send(&protocol.Command{Id: fc.next(), Rpc: &protocol.RPCRequest{Method: method, Data: []byte(data)}})
}

// watch subscribes to a channel; "c:5@2" recovers from an offset.
func (fc *fakeConn) watch(channel string) []string {
	fc.fx.t.Helper()
	fc.send(fc.watchCommand(channel))
	fc.fx.settle()
	return fc.got()
}

func (fc *fakeConn) watchCommand(channel string) *protocol.Command {
	fc.fx.t.Helper()
	name, at, known := strings.Cut(channel, "@")
	req := &protocol.SubscribeRequest{Channel: name}
	if known {
		req = fc.recover(name, at)
	}
	id := fc.next()
	fc.watches[id] = name
	return &protocol.Command{Id: id, Subscribe: req}
}

func (fc *fakeConn) unwatch(channel string) []string {
	fc.fx.t.Helper()
	fc.send(fc.unwatchCommand(channel))
	return fc.got()
}

func (fc *fakeConn) unwatchCommand(channel string) *protocol.Command {
	return &protocol.Command{Id: fc.next(), Unsubscribe: &protocol.UnsubscribeRequest{Channel: channel}}
}

// got flushes the connection and returns one line for each reply or push that the client received.
func (fc *fakeConn) got() []string {
	fc.fx.t.Helper()
	fc.fx.drain()
	fc.session.Flush()
	return fc.read()
}

// read is like got, but does not flush.
func (fc *fakeConn) read() (all []string) {
	fc.fx.t.Helper()
	for {
		switch reply, code, ok := fc.frame(); {
		case !ok:
			return all
		case reply == nil:
			all = append(all, fmt.Sprintf("close %d", code))
		default:
			all = append(all, fc.describe(reply))
		}
	}
}

// frame removes the next frame from the received data and returns it: a reply, or the
// code of a close frame.
func (fc *fakeConn) frame() (reply *protocol.Reply, code uint16, ok bool) {
	fc.fx.t.Helper()
	op, payload, size := serverFrame(fc.in)
	if size == 0 {
		return nil, 0, false
	}
	fc.in = fc.in[size:]
	if op == wire.Close {
		code, _ = (wire.Message{Data: payload}).CloseStatus()
		return nil, code, true
	}
	var decoder protocol.ReplyDecoder = protocol.NewJSONReplyDecoder(payload)
	if op == wire.Binary {
		decoder = protocol.NewProtobufReplyDecoder(payload)
	}
	reply, err := decoder.Decode()
	if reply == nil {
		fc.fx.t.Fatalf("a frame is not a reply: %v: %q", err, payload)
	}
	return reply, 0, true
}

// serverFrame splits a frame that a server sent.
func serverFrame(b []byte) (op wire.Opcode, payload []byte, size int) {
	if len(b) < 2 {
		return 0, nil, 0
	}
	n := int(b[1])
	head := 2
	switch {
	case n == 126 && len(b) >= 4:
		n = int(b[2])<<8 | int(b[3])
		head = 4
	case n == 127 && len(b) >= 10:
		n = int(b[6])<<24 | int(b[7])<<16 | int(b[8])<<8 | int(b[9])
		head = 10
	case n >= 126:
		return 0, nil, 0
	}
	if len(b) < head+n {
		return 0, nil, 0
	}
	return wire.Opcode(b[0] & 0xf), b[head : head+n], head + n
}

func (fc *fakeConn) describe(r *protocol.Reply) string {
	switch {
	case r.Error != nil && fc.watches[r.Id] != "":
		return fmt.Sprintf("refused %s %d", fc.watches[r.Id], r.Error.Code)
	case r.Error != nil:
		return fmt.Sprintf("error %d", r.Error.Code)
	case r.Connect != nil:
		return "connected " + describeSubs(r.Connect.Subs)
	case r.Rpc != nil:
		return "result " + string(r.Rpc.Data)
	case r.Refresh != nil:
		return fmt.Sprintf("refreshed %d", r.Refresh.Ttl)
	case r.Subscribe != nil && strings.HasPrefix(fc.watches[r.Id], personChannel):
		return fc.describeCard("following", fc.watches[r.Id], r.Subscribe.Data)
	case r.Subscribe != nil:
		if !r.Subscribe.Recoverable || !r.Subscribe.Positioned || r.Subscribe.Epoch == "" {
			fc.fx.t.Errorf("a subscription that cannot be recovered: %v", r.Subscribe)
		}
		return "watching " + describeSub(fc.watches[r.Id], r.Subscribe)
	case r.Unsubscribe != nil:
		return "unsubscribed"
	case r.Ping != nil:
		return "pinged"
	case r.Push == nil:
		return "ping"
	case r.Push.Pub != nil && strings.HasPrefix(r.Push.Channel, personChannel):
		return fc.describeCard("card", r.Push.Channel, r.Push.Pub.Data)
	case r.Push.Pub != nil:
		return fmt.Sprintf("%s #%d %s", r.Push.Channel, r.Push.Pub.Offset, fc.eventName(r.Push.Pub.Data))
	case r.Push.Message != nil:
		return strings.TrimSpace("signal " + fc.eventName(r.Push.Message.Data) + " " + fc.eventChannel(r.Push.Message.Data))
	case r.Push.Subscribe != nil:
		return fmt.Sprintf("+%s @%d", r.Push.Channel, r.Push.Subscribe.Offset)
	case r.Push.Unsubscribe != nil:
		return fmt.Sprintf("-%s %d", r.Push.Channel, r.Push.Unsubscribe.Code)
	}
	return r.String()
}

// describeCard returns the name and the presence on a card.
func (fc *fakeConn) describeCard(what, channel string, data []byte) string {
	var card pb.PersonItem
	if err := fc.session.dialect.Payload.Unmarshal(data, &card); err != nil || personChannel+card.UserId != channel {
		fc.fx.t.Fatalf("%s has the card %q: %v", channel, data, err)
	}
	switch there := card.Presence; {
	case card.Gone:
		return what + " " + channel + " gone"
	case there.GetRoughly() != 0:
		return strings.TrimSpace(fmt.Sprint(what, " ", channel, " ", card.FirstName, " ", there.Roughly))
	default:
		return strings.TrimSpace(fmt.Sprint(what, " ", channel, " ", card.FirstName, " ", there.GetOnline()))
	}
}

func (fc *fakeConn) eventName(data []byte) string {
	if fc.session.dialect.Payload == wire.ProtoPayload {
		var e pb.Event
		if err := proto.Unmarshal(data, &e); err != nil {
			fc.fx.t.Fatal(err)
		}
		return fmt.Sprint("type ", e.Type)
	}
	var e struct{ Type string }
	if err := json.Unmarshal(data, &e); err != nil {
		fc.fx.t.Fatal(err)
	}
	return e.Type
}

// eventChannel returns the channel that a signal's data names.
func (fc *fakeConn) eventChannel(data []byte) string {
	var e pb.Event
	if err := fc.session.dialect.Payload.Unmarshal(data, &e); err != nil {
		fc.fx.t.Fatal(err)
	}
	return e.Channel
}

func describeSubs(subs map[string]*protocol.SubscribeResult) string {
	var all []string
	for name, s := range subs {
		all = append(all, describeSub(name, s))
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

func describeSub(name string, s *protocol.SubscribeResult) string {
	text := fmt.Sprintf("%s@%d", name, s.Offset)
	if s.Recovered {
		text += "+"
	}
	return text
}

func expect(t testing.TB, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("got\n\t%s\nwant\n\t%s", strings.Join(got, "\n\t"), strings.Join(want, "\n\t"))
	}
}

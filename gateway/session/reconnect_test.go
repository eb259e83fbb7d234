package session

import (
	"testing"

	"github.com/centrifugal/protocol"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

// returns reconnects as a user. Its results are the connect reply's data and a description of each received frame.
func (fc *fakeConn) returns(user string, known ...string) (data string, got []string) {
	fc.fx.t.Helper()
	fc.send(fc.connectCommand(user, known...))
	fc.fx.settle()
	fc.session.Flush()
	reply, _, _ := fc.frame()
	if reply == nil || reply.Connect == nil {
		fc.fx.t.Fatalf("the first reply is %v", reply)
	}
	return string(reply.Connect.Data), append([]string{fc.describe(&protocol.Reply{Connect: reply.Connect})}, fc.got()...)
}

// If a client sends no position for a conversation, the server does not replay missed events. The connect reply must
// tell the client to fetch them.
func TestReconnect_ReportsPossiblyMissedEvents(t *testing.T) {
	const more = `{"more":true}`
	t.Run("a client that has everything has missed nothing", func(t *testing.T) {
		fx := newFixture(t)
		fx.say(fx.conversation(5, 1, "ann"), "hi")
		data, got := fx.open(wire.JSON).returns("ann", "c:5@1", "u:ann@0")
		expect(t, got, "connected c:5@1+ u:ann@0+", "c:5 #2 MessageSent", "u:ann #1 UserCreated")
		expect(t, []string{data}, "")
	})
	t.Run("a conversation for which there was no room before", func(t *testing.T) {
		fx := newFixture(t)
		entity.MaxChannels.Set(&fx.policy, 2)
		for id := range uint64(3) {
			fx.conversation(5+id, 1, "ann")
		}
		fc := fx.open(wire.JSON)
		expect(t, fc.connect("ann"), "connected c:6@1 c:7@1 u:ann@1")
		fx.leave(entity.Conversation(1, 6), "ann")
		fx.settle()
		fc.session.Closed()
		fx.say(entity.Conversation(1, 5), "while she is away")
		data, got := fx.open(wire.JSON).returns("ann", "c:7@1", "u:ann@1")
		expect(t, got, "connected c:5@2 c:7@1+ u:ann@1+")
		expect(t, []string{data}, more)
	})
	t.Run("a conversation that is in the user's own log, if the client was disconnected before it got the channel", func(t *testing.T) {
		fx := newFixture(t)
		fx.open(wire.JSON).connect("ann")
		c := fx.conversation(5, 1, "ann")
		fx.emit(entity.User(1, "ann"), "ann", &pb.DialogJoined{ConversationId: 5})
		fx.say(c, "while she is away")
		data, _ := fx.open(wire.JSON).returns("ann", "u:ann@2")
		expect(t, []string{data}, more)
	})
}

// A user leaves, rejoins and leaves a conversation while their device is offline. On reconnect, the channel ends before
// the join is replayed from the user's own log, and the end must be reported only once.
func TestReconnect_ReportsJoinAndLeaveOnce(t *testing.T) {
	fx := newFixture(t)
	c := fx.conversation(5, 1, "ann", "bob")
	own := entity.User(1, "ann")
	fx.open(wire.JSON).connect("ann")
	fx.leave(c, "ann")
	fx.emit(own, "ann", &pb.DialogLeft{ConversationId: 5})
	fx.join(c, "ann")
	fx.emit(own, "ann", &pb.DialogJoined{ConversationId: 5})
	fx.leave(c, "ann")
	fx.emit(own, "ann", &pb.DialogLeft{ConversationId: 5})
	expect(t, fx.open(wire.JSON).connect("ann", "c:5@1", "u:ann@1"), "connected c:5@1+ u:ann@1+",
		"c:5 #2 MemberLeft", "c:5 #3 MemberJoined", "c:5 #4 MemberLeft", "-c:5 2000",
		"u:ann #2 DialogLeft", "u:ann #3 DialogJoined", "u:ann #4 DialogLeft")
}

// unpublishedBackend is a backend that has a durable commit which is not published yet.
type unpublishedBackend struct {
	*fixture
	published uint64
}

func (b *unpublishedBackend) Published(entity.Ref) uint64 { return b.published }

// A reconnecting session can read a durable MemberLeft event before it is published. The client must be told about the
// leave only once.
func TestReconnect_ReportsUnpublishedLeaveOnce(t *testing.T) {
	fx := newFixture(t)
	c := fx.conversation(5, 1, "ann", "bob")
	fx.open(wire.JSON).connect("ann")
	b := &unpublishedBackend{fx, fx.revision}
	fx.hub.backend = b
	fx.log(c).reach["ann"] = []*pb.Interval{{From: 1, Through: 2}}
	var audience *entity.Audience
	left := fx.emit(c, "ann", &pb.MemberLeft{UserId: "ann"}, lastOf("ann"), func(e *entity.Event) {
		audience = e.Audience
		e.Audience = &entity.Audience{}
	})
	fc := fx.open(wire.JSON)
	expect(t, fc.connect("ann", "c:5@1", "u:ann@1"), "connected c:5@1+ u:ann@1+", "c:5 #2 MemberLeft")
	left.Audience = audience
	fx.hub.Published(left)
	b.published = fx.revision
	fx.emit(entity.User(1, "ann"), "ann", &pb.DialogLeft{ConversationId: 5})
	fx.settle()
	expect(t, fc.got(), "u:ann #2 DialogLeft", "-c:5 2000")
}

// A conversation becomes large while a client connects. The next event's audience lists no users, but the event must
// still reach the client.
func TestReconnect_ConversationBecomesLarge(t *testing.T) {
	for _, known := range []string{"c:5@3", "c:5@2"} {
		fx := newFixture(t)
		c := fx.conversation(5, 3, "ann", "bob")
		fx.hub.backend = leavingBackend{fx, func() {
			fx.log(c).large = true
			fx.say(c, "to all watchers")
		}}
		fc := fx.open(wire.JSON)
		got := fc.connect("ann", known)
		if last := got[len(got)-1]; last != "c:5 #4 MessageSent" {
			t.Errorf("a client with position %s received %q", known, got)
		}
	}
}

// If a conversation cannot be read, that does not mean that the user has left it.
func TestReconnect_DamageIsNotALeave(t *testing.T) {
	fx := newFixture(t)
	fx.conversation(5, 3, "ann")
	fx.hub.backend = damagedBackend{fx}
	fc := fx.open(wire.JSON)
	expect(t, fc.connect("ann", "c:5@3"), "connected u:ann@1", "-c:5 2002")
	expect(t, fc.watch("c:5"), "refused c:5 500")
}

// damagedBackend is a backend that reports every conversation as corrupted.
type damagedBackend struct{ *fixture }

func (b damagedBackend) InitialPositions(viewer entity.Caller, gone func() bool, heard map[entity.Ref]uint64, done func(entity.InitialPositions)) {
	b.fixture.InitialPositions(viewer, gone, heard, func(w entity.InitialPositions) {
		damage(w.Positions[1:])
		done(w)
	})
}

func (b damagedBackend) Positions(viewer entity.Caller, gone func() bool, refs []entity.Ref, done func([]entity.Position)) {
	b.fixture.Positions(viewer, gone, refs, func(all []entity.Position) {
		damage(all)
		done(all)
	})
}

func damage(all []entity.Position) {
	for i, p := range all {
		all[i] = entity.Position{Ref: p.Ref, Err: &entity.Error{Code: entity.Damaged, Msg: "the disk has damaged what is stored there"}}
	}
}

func TestConnect_LazyChannels(t *testing.T) {
	fx := newFixture(t)
	busy := fx.conversation(5, 3, "ann")
	quiet := fx.conversation(6, 1, "ann")
	fc := fx.open(wire.JSON)
	cmd := fc.connectCommand("ann", "c:5@1", "u:ann@0")
	cmd.Connect.Data = []byte(`{"lazy_channels":true}`)
	fc.send(cmd)
	fx.settle()
	expect(t, fc.got(), "connected u:ann@0+", "u:ann #1 UserCreated")

	fx.say(busy, "one")
	fx.say(busy, "two")
	expect(t, fc.got(), "+c:5 @3", "c:5 #4 MessageSent", "c:5 #5 MessageSent")
	if len(fc.session.channels) != 0 || len(fc.session.compact) != 1 {
		t.Errorf("the session has %d full and %d compact channels, want 0 and 1", len(fc.session.channels), len(fc.session.compact))
	}

	fx.leave(quiet, "ann")
	fx.settle()
	fx.say(quiet, "after she has left")
	expect(t, fc.got(), "+c:6 @1", "c:6 #2 MemberLeft", "-c:6 2000")
}

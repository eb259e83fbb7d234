package session

import (
	"testing"

	"github.com/centrifugal/protocol"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/wire"
)

// returns connects as a user who was away. It returns the data of the reply, and what
// came after the reply.
func (l *line) returns(user string, known ...string) (data string, got []string) {
	l.w.t.Helper()
	l.send(l.connectCommand(user, known...))
	l.w.settle()
	l.session.Flush()
	reply, _, _ := l.frame()
	if reply == nil || reply.Connect == nil {
		l.w.t.Fatalf("the first reply is %v", reply)
	}
	return string(reply.Connect.Data), append([]string{l.describe(&protocol.Reply{Connect: reply.Connect})}, l.got()...)
}

// If a client does not tell its position in a conversation, missed events are not sent
// automatically. The client must learn that it has to request them.
func TestClientsLearnThatTheyMayHaveMissedEvents(t *testing.T) {
	const more = `{"more":true}`
	t.Run("a client that has everything has missed nothing", func(t *testing.T) {
		w := newWorld(t)
		w.say(w.conversation(5, 1, "ann"), "hi")
		data, got := w.open(wire.JSON).returns("ann", "c:5@1", "u:ann@0")
		expect(t, got, "connected c:5@1+ u:ann@0+", "c:5 #2 MessageSent", "u:ann #1 UserCreated")
		expect(t, []string{data}, "")
	})
	t.Run("a conversation for which there was no room before", func(t *testing.T) {
		w := newWorld(t)
		entity.MaxChannels.Set(&w.policy, 2)
		for id := range uint64(3) {
			w.conversation(5+id, 1, "ann")
		}
		l := w.open(wire.JSON)
		expect(t, l.connect("ann"), "connected c:6@1 c:7@1 u:ann@1")
		w.leave(entity.Conversation(1, 6), "ann")
		w.settle()
		l.session.Closed()
		w.say(entity.Conversation(1, 5), "while she is away")
		data, got := w.open(wire.JSON).returns("ann", "c:7@1", "u:ann@1")
		expect(t, got, "connected c:5@2 c:7@1+ u:ann@1+")
		expect(t, []string{data}, more)
	})
	t.Run("a conversation that is in the user's own log, if the client was disconnected before it got the channel", func(t *testing.T) {
		w := newWorld(t)
		w.open(wire.JSON).connect("ann")
		c := w.conversation(5, 1, "ann")
		w.emit(entity.User(1, "ann"), "ann", &pb.DialogJoined{ConversationId: 5})
		w.say(c, "while she is away")
		data, _ := w.open(wire.JSON).returns("ann", "u:ann@2")
		expect(t, []string{data}, more)
	})
}

// A user joins a conversation and leaves it again while their device is off. The channel
// ends before there is an event in their own log about joining.
func TestJoiningAndLeavingWhileAwayIsReportedOnce(t *testing.T) {
	w := newWorld(t)
	c, own := w.conversation(5, 1, "ann", "bob"), entity.User(1, "ann")
	w.open(wire.JSON).connect("ann")
	w.leave(c, "ann")
	w.emit(own, "ann", &pb.DialogLeft{ConversationId: 5})
	w.join(c, "ann")
	w.emit(own, "ann", &pb.DialogJoined{ConversationId: 5})
	w.leave(c, "ann")
	w.emit(own, "ann", &pb.DialogLeft{ConversationId: 5})
	expect(t, w.open(wire.JSON).connect("ann", "c:5@1", "u:ann@1"), "connected c:5@1+ u:ann@1+",
		"c:5 #2 MemberLeft", "c:5 #3 MemberJoined", "c:5 #4 MemberLeft", "-c:5 2000",
		"u:ann #2 DialogLeft", "u:ann #3 DialogJoined", "u:ann #4 DialogLeft")
}

// late is a backend that has a durable commit which is not published yet.
type late struct {
	*world
	published uint64
}

func (b *late) Published() uint64 { return b.published }

// Durable data can be read before it is published. That includes the event that a user
// has left.
func TestALeaveThatIsReadBeforeItIsPublishedIsReportedOnce(t *testing.T) {
	w := newWorld(t)
	c := w.conversation(5, 1, "ann", "bob")
	w.open(wire.JSON).connect("ann")
	b := &late{w, w.stamp}
	w.hub.backend = b
	w.log(c).reach["ann"] = []*pb.Interval{{From: 1, Through: 2}}
	var audience *entity.Audience
	left := w.emit(c, "ann", &pb.MemberLeft{UserId: "ann"}, lastOf("ann"), func(e *entity.Event) {
		audience, e.Audience = e.Audience, &entity.Audience{}
	})
	l := w.open(wire.JSON)
	expect(t, l.connect("ann", "c:5@1", "u:ann@1"), "connected c:5@1+ u:ann@1+", "c:5 #2 MemberLeft")
	left.Audience = audience
	w.hub.Published(left)
	b.published = w.stamp
	w.emit(entity.User(1, "ann"), "ann", &pb.DialogLeft{ConversationId: 5})
	w.settle()
	expect(t, l.got(), "u:ann #2 DialogLeft", "-c:5 2000")
}

// A conversation becomes large while a client connects. The next event names no users, and
// must still reach the client's session.
func TestEventsArriveIfAConversationBecomesLargeWhileConnecting(t *testing.T) {
	for _, known := range []string{"c:5@3", "c:5@2"} {
		w := newWorld(t)
		c := w.conversation(5, 3, "ann", "bob")
		w.hub.backend = leaving{w, func() {
			w.log(c).large = true
			w.say(c, "to all watchers")
		}}
		l := w.open(wire.JSON)
		got := l.connect("ann", known)
		if last := got[len(got)-1]; last != "c:5 #4 MessageSent" {
			t.Errorf("a client with position %s received %q", known, got)
		}
	}
}

// If a conversation cannot be read, that does not mean that the user has left it.
func TestADamagedConversationIsNotReportedAsLeft(t *testing.T) {
	w := newWorld(t)
	w.conversation(5, 3, "ann")
	w.hub.backend = damaged{w}
	l := w.open(wire.JSON)
	expect(t, l.connect("ann", "c:5@3"), "connected u:ann@1", "-c:5 2002")
	expect(t, l.watch("c:5"), "refused c:5 500")
}

// damaged is a backend whose disk has damaged all conversations.
type damaged struct{ *world }

func (b damaged) InitialPositions(viewer entity.Caller, gone func() bool, heard map[entity.Ref]uint64, done func(entity.InitialPositions)) {
	b.world.InitialPositions(viewer, gone, heard, func(w entity.InitialPositions) {
		damage(w.Positions[1:])
		done(w)
	})
}

func (b damaged) Positions(viewer entity.Caller, gone func() bool, refs []entity.Ref, done func([]entity.Position)) {
	b.world.Positions(viewer, gone, refs, func(all []entity.Position) {
		damage(all)
		done(all)
	})
}

func damage(all []entity.Position) {
	for i, p := range all {
		all[i] = entity.Position{Ref: p.Ref, Err: entity.Errorf(entity.Damaged, "the disk has damaged what is stored there")}
	}
}

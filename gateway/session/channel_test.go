package session

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/centrifugal/protocol"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

func TestChannel_LiveEvents(t *testing.T) {
	t.Run("an event that is the next one is sent at once; a repeat is not", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann", "c:5@1")
		fx.say(c, "hi")
		fx.hub.Published(fx.log(c).events[1])
		fx.hub.Published(fx.log(c).events[0])
		expect(t, fc.got(), "c:5 #2 MessageSent")
	})
	t.Run("a gap is read from the log", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann", "c:5@1")
		fx.log(c).events = append(fx.log(c).events, event(c, 2, &pb.MessageRevoked{Seq: 1})) // The event is not published.
		fx.say(c, "hi")
		expect(t, fc.got())
		fx.settle()
		expect(t, fc.got(), "c:5 #2 MessageRevoked", "c:5 #3 MessageSent")
		fx.say(c, "hi")
		expect(t, fc.got(), "c:5 #4 MessageSent")
	})
	t.Run("a channel appears just before its first event", func(t *testing.T) {
		fx := newFixture(t)
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		c := fx.conversation(5, 2, "bob")
		fx.log(c).reach["ann"] = []*pb.Interval{{From: 3}}
		fx.say(c, "welcome")
		fx.say(c, "ann")
		fx.settle()
		expect(t, fc.got(), "+c:5 @2", "c:5 #3 MessageSent", "c:5 #4 MessageSent")
		second := fx.open(wire.JSON)
		second.connect("ann")
		fx.say(c, "ann has the channel by now, and nothing has to be read")
		expect(t, second.got(), "c:5 #5 MessageSent")
		if len(fx.work) != 0 {
			t.Errorf("%d reads wait, want none", len(fx.work))
		}
	})
	t.Run("the sender's reply comes before their own publication", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann", "c:5@1")
		fc.rpc("Messages.Send", `{"conversation_id":5,"request_id":"r"}`)
		fx.settle()
		fx.say(c, "hi")
		expect(t, fc.got(), `result {"seq":1}`, "c:5 #2 MessageSent")
	})
	t.Run("events of one tenant do not reach another tenant", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.send(&protocol.Command{Id: 1, Connect: &protocol.ConnectRequest{Token: "2 ann phone"}})
		fx.settle()
		fc.got()
		fx.say(c, "hi")
		expect(t, fc.got())
	})
}

func TestChannel_UnreadableEvent(t *testing.T) {
	t.Run("an event that cannot be encoded is Unreadable at its seq", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann", "c:5@1")
		fx.say(c, "\xff")
		fx.say(c, "fine")
		expect(t, fc.got(), "c:5 #2 Unreadable", "c:5 #3 MessageSent")
	})
}

func TestChannel_Leave(t *testing.T) {
	t.Run("the user's own departure ends the channel, after its last event", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 1, "ann", "bob")
		fc, other := fx.open(wire.JSON), fx.open(wire.JSON)
		fc.connect("ann", "c:5@1")
		other.connect("bob", "c:5@1")
		fx.leave(c, "ann")
		fx.emit(entity.User(1, "ann"), "", &pb.DialogLeft{ConversationId: 5})
		fx.say(c, "she is gone")
		expect(t, fc.got(), "c:5 #2 MemberLeft", "-c:5 2000", "u:ann #2 DialogLeft")
		expect(t, other.got(), "c:5 #2 MemberLeft", "c:5 #3 MessageSent")
	})
	t.Run("a departure is sent after the missing events before it", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann", "c:5@1")
		fx.log(c).events = append(fx.log(c).events, event(c, 2, &pb.MessageRevoked{}))
		fx.leave(c, "ann")
		expect(t, fc.got())
		fx.settle()
		expect(t, fc.got(), "c:5 #2 MessageRevoked", "c:5 #3 MemberLeft", "-c:5 2000")
	})
	t.Run("when a conversation is dissolved, its channel ends for all members", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 1, "ann", "bob")
		fc, other := fx.open(wire.JSON), fx.open(wire.JSON)
		fc.connect("ann", "c:5@1")
		other.connect("bob")
		other.watch("c:5")
		fx.log(c).large = true
		fx.emit(c, "bob", &pb.GroupDissolved{}, func(e *entity.Event) { e.LastFor = entity.Everybody })
		fx.say(c, "for nobody")
		for _, got := range [][]string{fc.got(), other.got()} {
			expect(t, got, "c:5 #2 GroupDissolved", "-c:5 2000")
		}
	})
	t.Run("if only the user's own log says that they left, the session reads the position", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann", "c:5@1")
		fx.log(c).reach["ann"] = []*pb.Interval{{From: 1, Through: 2}}
		fx.emit(c, "bob", &pb.MemberRemoved{})
		fx.emit(entity.User(1, "ann"), "", &pb.DialogLeft{ConversationId: 5})
		fx.settle()
		expect(t, fc.got(), "c:5 #2 MemberRemoved", "u:ann #2 DialogLeft", "-c:5 2000")
	})
	t.Run("a user who is back before their own log says that they left keeps the channel", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann", "c:5@1")
		fx.emit(entity.User(1, "ann"), "", &pb.DialogLeft{ConversationId: 5})
		fx.say(c, "back")
		fx.settle()
		expect(t, fc.got(), "u:ann #2 DialogLeft", "c:5 #2 MessageSent")
	})
	t.Run("a user who returns gets a new subscription", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann", "c:5@1")
		fx.leave(c, "ann")
		fx.join(c, "ann")
		fx.settle()
		expect(t, fc.got(), "c:5 #2 MemberLeft", "-c:5 2000", "+c:5 @2", "c:5 #3 MemberJoined")
	})
}

func TestChannel_Limit(t *testing.T) {
	t.Run("the least recently active channel makes room", func(t *testing.T) {
		fx := newFixture(t)
		entity.MaxChannels.Set(&fx.policy, 2)
		c := fx.conversation(7, 1, "ann")
		a := fx.conversation(5, 1, "ann")
		b := fx.conversation(6, 1, "ann")
		fc := fx.open(wire.JSON)
		expect(t, fc.connect("ann"), "connected c:5@1 c:6@1 u:ann@1")
		fx.say(b, "hi")
		fx.say(a, "hi")
		fx.say(c, "hi")
		fx.settle()
		expect(t, fc.got(), "c:6 #2 MessageSent", "c:5 #2 MessageSent", "-c:6 2001", "+c:7 @1", "c:7 #2 MessageSent")
		fx.say(b, "hi")
		fx.settle()
		expect(t, fc.got(), "-c:5 2001", "+c:6 @2", "c:6 #3 MessageSent")
		fc = fx.open(wire.JSON)
		got := fc.connect("ann", "c:5@2", "c:6@3", "c:7@2")
		if n := strings.Count(got[0], "c:"); n != 2 || len(got) != 2 {
			t.Errorf("with room for 2 conversations, connecting with 3 gave %q", got)
		}
	})
}

func TestChannel_Signals(t *testing.T) {
	t.Run("signals to users do not need a channel, and name their origin", func(t *testing.T) {
		for _, payload := range []string{"json", "proto"} {
			fx := newFixture(t)
			c := fx.conversation(5, 1, "ann")
			fc, other := fx.open(wire.Protobuf), fx.open(wire.Protobuf)
			cmd := fc.connectCommand("ann")
			cmd.Connect.Data = []byte(`{"payload":"` + payload + `"}`)
			fc.send(cmd)
			other.connect("bob")
			fc.got()
			fx.signal(c)
			fx.signalTo(entity.User(1, "cid"), "ann") // The body contains the user.
			if got := fc.got(); len(got) != 2 || !strings.HasSuffix(got[0], " c:5") || strings.Contains(got[1], ":") {
				t.Errorf("%s: got %q, want two signals, the first of c:5", payload, got)
			}
			expect(t, other.got())
		}
	})
	t.Run("signals to watchers need the channel", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 1, "ann")
		fc, other := fx.open(wire.JSON), fx.open(wire.JSON)
		fc.connect("ann", "c:5@1")
		other.connect("bob")
		fx.signalTo(c)
		expect(t, fc.got(), "signal MessageRevoked c:5")
		expect(t, other.got())
	})
	t.Run("signals are dropped first", func(t *testing.T) {
		fx := newFixture(t)
		OutQueueBytes.Set(&fx.policy, 64<<10)
		c := fx.conversation(5, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann", "c:5@1")
		fx.say(c, strings.Repeat("x", 33<<10))
		fx.signal(c)
		fx.say(c, "hi")
		expect(t, fc.got(), "c:5 #2 MessageSent", "c:5 #3 MessageSent")
	})
}

func TestChannel_SurvivesRejoinAcrossPages(t *testing.T) {
	fx := newFixture(t)
	fx.conversation(5, 3, "ann")
	own := caller(1, "ann", "phone").Ref()
	fx.emit(own, "ann", &pb.UserCreated{})
	for range maxPage - 1 {
		fx.emit(own, "ann", &pb.MessagesHidden{ConversationId: 9})
	}
	fx.emit(own, "ann", &pb.DialogLeft{ConversationId: 5})   // The last event of the first page.
	fx.emit(own, "ann", &pb.DialogJoined{ConversationId: 5}) // The first event of the second page.
	fc := fx.open(wire.JSON)
	for _, line := range fc.connect("ann", "u:ann@1", "c:5@3") {
		if line == "-c:5 2000" {
			t.Error("ann was told that she is not in c:5, but she is a member")
		}
	}
}

// A block suspends a user's access to a conversation without an event, so the session keeps the channel but receives
// nothing. Delivery must resume when the block ends.
func TestChannel_DeliversAfterLongBlock(t *testing.T) {
	for _, missed := range []uint64{10, 300, 511, 512, 900} {
		fx := newFixture(t)
		ref := fx.conversation(5, 1, "ann", "bob")
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		fx.log(ref).reach["ann"] = []*pb.Interval{{From: 1, Through: 1}}
		for range missed {
			fx.say(ref, "hello?")
		}
		fx.log(ref).reach["ann"] = []*pb.Interval{{From: 1, Through: 1}, {From: missed + 2}}
		fx.emit(entity.User(1, "ann"), "ann", &pb.DialogJoined{ConversationId: 5})
		fx.say(ref, "thank you")
		fx.settle()
		if got, want := fc.got(), fmt.Sprintf("c:5 #%d MessageSent", missed+2); !slices.Contains(got, want) {
			t.Errorf("after %d missed messages ann gets %q, want %q", missed, got, want)
		}
	}
}

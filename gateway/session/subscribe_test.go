package session

import (
	"fmt"
	"slices"
	"testing"

	"github.com/centrifugal/protocol"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

// large makes a large conversation.
func (fx *fixture) large(id uint64, messages int, members ...string) entity.Ref {
	ref := fx.conversation(id, messages, members...)
	fx.log(ref).large = true
	return ref
}

func TestSubscribe(t *testing.T) {
	t.Run("a user who may read a conversation watches it from its head, with its signals", func(t *testing.T) {
		for _, p := range []wire.Protocol{wire.JSON, wire.Protobuf} {
			fx := newFixture(t)
			c := fx.large(5, 3, "ann", "bob")
			fc, other := fx.open(p), fx.open(p)
			fc.connect("ann")
			other.connect("bob")
			expect(t, fc.watch("c:5"), "watching c:5@3")
			fx.say(c, "hi")
			fx.signalTo(c)
			expect(t, fc.got(), "c:5 #4 MessageSent", "signal MessageRevoked c:5")
			expect(t, other.got())
		}
	})
	t.Run("others get the same refusal as for a conversation that does not exist", func(t *testing.T) {
		fx := newFixture(t)
		fx.large(5, 1, "bob")
		c := fx.large(6, 1, "ann")
		fx.leave(c, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		var words []*protocol.Error
		for _, name := range []string{"c:5", "c:6", "c:7", "c:05", "c:", "c:x", "c:99999999999999999999"} {
			fc.send(fc.watchCommand(name))
			fx.settle()
			fc.session.Flush()
			reply, _, _ := fc.frame()
			words = append(words, reply.GetError())
		}
		for _, e := range words {
			if e.GetCode() != 103 || e.GetTemporary() || e.GetMessage() != words[0].GetMessage() {
				t.Errorf("the first user gets %v, another one gets %v", words[0], e)
			}
		}
		if len(fc.session.channels) != 0 {
			t.Errorf("the session has %d channels", len(fc.session.channels))
		}
	})
	t.Run("other channels are refused, and so is one that the client watches", func(t *testing.T) {
		fx := newFixture(t)
		fx.conversation(5, 1, "ann")
		fx.large(6, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann", "c:5@1")
		fc.watch("c:6")
		for name, code := range map[string]int{"u:ann": 105, "c:6": 105, "u:bob": 102, "news": 102} {
			expect(t, append(fc.watch(name), name), fmt.Sprintf("refused %s %d", name, code), name)
		}
	})
	t.Run("a second subscribe command for a pending subscription is refused", func(t *testing.T) {
		fx := newFixture(t)
		fx.large(5, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		fc.send(fc.watchCommand("c:5"), fc.watchCommand("c:5"))
		fx.settle()
		expect(t, fc.got(), "refused c:5 105", "watching c:5@1")
	})
	t.Run("an overloaded backend is a temporary error", func(t *testing.T) {
		fx := newFixture(t)
		fx.large(5, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		fx.full = true
		expect(t, fc.watch("c:5"), "refused c:5 503")
		fx.full = false
		expect(t, fc.watch("c:5"), "watching c:5@1")
	})
}

func TestSubscribe_Recovery(t *testing.T) {
	t.Run("missed events follow", func(t *testing.T) {
		fx := newFixture(t)
		fx.large(5, 4, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		expect(t, fc.watch("c:5@2"), "watching c:5@2+", "c:5 #3 MessageSent", "c:5 #4 MessageSent")
	})
	t.Run("a channel that cannot be recovered begins at the head", func(t *testing.T) {
		fx := newFixture(t, func(c *Config) { c.MaxRecover = 3 })
		fx.large(5, 4, "ann")
		fx.large(6, 4, "ann")
		fx.large(7, 4, "ann")
		fx.log(fx.large(8, 4, "ann")).floor = 3
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		expect(t, fc.watch("c:5@2/e0"), "watching c:5@4")
		expect(t, fc.watch("c:6@9"), "watching c:6@4")
		expect(t, fc.watch("c:7@0"), "watching c:7@4")
		expect(t, fc.watch("c:8@1"), "watching c:8@4") // Event 2 is below the floor.
		fc.unwatch("c:8")
		expect(t, fc.watch("c:8@2"), "watching c:8@2+", "c:8 #3 MessageSent", "c:8 #4 MessageSent")
	})
	t.Run("if missed events are no longer stored, the client subscribes again", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.large(5, 4, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		fc.send(fc.watchCommand("c:5@1"))
		fx.do() // The position is read.
		fx.log(c).floor = 4
		fx.settle()
		expect(t, fc.got(), "watching c:5@1+", "-c:5 2500")
		expect(t, fc.watch("c:5@1"), "watching c:5@4")
	})
	t.Run("commands that come along with connect are run after it", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.large(5, 4, "ann")
		fx.large(6, 4, "ann")
		fc := fx.open(wire.JSON)
		fc.send(fc.connectCommand("ann"), fc.watchCommand("c:5@2"), fc.watchCommand("c:6"), fc.watchCommand("c:7"))
		fx.do()
		fx.say(c, "while it connects")
		fx.settle()
		got := fc.got()
		slices.Sort(got)
		expect(t, got, "c:5 #3 MessageSent", "c:5 #4 MessageSent", "c:5 #5 MessageSent",
			"connected u:ann@1", "refused c:7 103", "watching c:5@2+", "watching c:6@4")
	})
	t.Run("a subscription of the client that recovers replaces an earlier one of the server", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 4, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		fx.say(c, "the client has missed what is before")
		fx.settle()
		expect(t, fc.got(), "c:5 #5 MessageSent")
		fc.send(fc.watchCommand("c:5@2"))
		fx.say(c, "while its position is read")
		fx.settle()
		expect(t, fc.got(), "-c:5 2501", "watching c:5@2+",
			"c:5 #3 MessageSent", "c:5 #4 MessageSent", "c:5 #5 MessageSent", "c:5 #6 MessageSent")
	})
}

func TestUnsubscribe(t *testing.T) {
	t.Run("after unsubscribe there are no more events", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.large(5, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		fc.watch("c:5")
		expect(t, fc.unwatch("c:5"), "unsubscribed")
		fx.say(c, "hi")
		fx.settle()
		expect(t, fc.got())
		expect(t, fc.watch("c:5"), "watching c:5@2")
	})
	t.Run("a channel that the server subscribed the session to stays", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann", "c:5@1")
		expect(t, fc.unwatch("c:5"), "unsubscribed")
		fx.say(c, "hi")
		expect(t, fc.got(), "c:5 #2 MessageSent")
	})
	t.Run("if a client sends several commands before the first answer, the last one counts", func(t *testing.T) {
		fx := newFixture(t)
		fx.large(5, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		fc.send(fc.watchCommand("c:5"), fc.unwatchCommand("c:5"), fc.watchCommand("c:5"))
		fx.settle()
		expect(t, fc.got(), "unsubscribed", "refused c:5 409", "watching c:5@1")
		if c := fc.session.channels; len(c) != 1 || !c[0].watched || c[0].stage != stageKnown {
			t.Errorf("the channels are %+v", c)
		}
	})
	t.Run("the least recently active watched channel makes room, and no channel that the server added", func(t *testing.T) {
		fx := newFixture(t)
		entity.MaxChannels.Set(&fx.policy, 2)
		a, b := fx.large(5, 1, "ann"), fx.large(6, 1, "ann")
		fx.large(7, 1, "ann")
		fx.conversation(8, 1, "ann")
		fx.conversation(9, 1, "ann")
		fc := fx.open(wire.JSON)
		expect(t, fc.connect("ann"), "connected c:8@1 c:9@1 u:ann@1")
		fc.watch("c:5")
		fc.watch("c:6")
		fx.say(a, "hi")
		fc.got()
		expect(t, fc.watch("c:7"), "-c:6 2001", "watching c:7@1")
		fx.say(b, "for nobody")
		expect(t, fc.watch("c:6"), "-c:5 2001", "watching c:6@2")
	})
	t.Run("pending subscriptions are not removed to make room", func(t *testing.T) {
		fx := newFixture(t)
		entity.MaxChannels.Set(&fx.policy, 1)
		fx.large(5, 1, "ann")
		fx.large(6, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		fc.send(fc.watchCommand("c:5"), fc.watchCommand("c:6"))
		fx.settle()
		expect(t, fc.got(), "refused c:6 106", "watching c:5@1")
	})
}

// SDKs resubscribe automatically after an unsubscribe code of 2500 or above. A permanent reason must have a lower code,
// or clients would resubscribe forever.
func TestUnsubscribe_CodeControlsResubscribe(t *testing.T) {
	for code := range unsubscribedReason {
		if again := code >= 2500; again != (code == unsubscribedExpired || code == unsubscribedMoved) {
			t.Errorf("after %d SDKs subscribe again: %v", code, again)
		}
	}
}

func TestSubscribe_WithNamedAudience(t *testing.T) {
	t.Run("a watcher who is named gets the event once", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.large(5, 1, "ann", "bob")
		fc, other := fx.open(wire.JSON), fx.open(wire.JSON)
		fc.connect("ann")
		other.connect("bob")
		fc.watch("c:5")
		fx.emit(c, "bob", &pb.MessageSent{}, naming("ann"), naming("bob"))
		fx.settle()
		signal := event(c, 0, &pb.MessageRevoked{})
		signal.Audience = &entity.Audience{Users: []uint64{entity.UserNumber(1, "ann")}, Subscribers: true}
		fx.hub.Published(signal)
		expect(t, fc.got(), "c:5 #2 MessageSent", "signal MessageRevoked c:5")
		expect(t, other.got(), "+c:5 @1", "c:5 #2 MessageSent", "signal MessageRevoked c:5")
	})
	t.Run("a session keeps the channel of a conversation that becomes large", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 1, "ann", "bob")
		fc, fresh := fx.open(wire.JSON), fx.open(wire.JSON)
		fc.connect("ann", "c:5@1")
		fresh.connect("bob") // Bob sends no position, so his client learns of the channel from the connect reply.
		fx.log(c).large = true
		fx.say(c, "large")
		fx.log(c).large = false
		fx.say(c, "small")
		fx.settle()
		fx.log(c).large = true
		fx.say(c, "large again")
		expect(t, fc.got(), "c:5 #2 MessageSent", "c:5 #3 MessageSent", "c:5 #4 MessageSent")
		expect(t, fresh.got(), "c:5 #2 MessageSent", "c:5 #3 MessageSent", "c:5 #4 MessageSent")
	})
	t.Run("a client that connects while a conversation becomes large misses nothing", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.send(fc.connectCommand("ann", "c:5@1"))
		fx.do() // The device and the session are registered.
		fx.say(c, "small")
		fx.do() // The positions are read.
		fx.log(c).large = true
		fx.say(c, "large")
		fx.settle()
		expect(t, fc.got(), "connected c:5@1+ u:ann@1", "c:5 #2 MessageSent", "c:5 #3 MessageSent")
	})
	t.Run("a client that begins to watch misses nothing, even if the conversation becomes small meanwhile", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.large(5, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		fc.send(fc.watchCommand("c:5"))
		fx.do() // The position is read.
		fx.say(c, "large")
		fx.log(c).large = false
		fx.say(c, "small")
		fx.settle()
		fx.say(c, "small")
		expect(t, fc.got(), "watching c:5@1", "c:5 #2 MessageSent", "c:5 #3 MessageSent", "c:5 #4 MessageSent")
	})
}

func TestSubscribe_Churn(t *testing.T) {
	t.Run("a user who joins while their subscribe command is refused gets the channel from the server", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 1, "bob")
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		fc.send(fc.watchCommand("c:5"))
		fx.do() // The position is read: ann is not a member.
		fx.join(c, "ann")
		fx.settle()
		expect(t, fc.got(), "refused c:5 103", "+c:5 @1", "c:5 #2 MemberJoined")
	})
	t.Run("a user who comes back while the position is read watches the conversation, even if the position says that they left", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 1, "ann", "bob")
		fx.leave(c, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		fc.send(fc.watchCommand("c:5"))
		fx.do() // The position is read.
		fx.join(c, "ann")
		fx.settle()
		fx.say(c, "hi")
		expect(t, fc.got(), "watching c:5@2", "c:5 #3 MemberJoined", "c:5 #4 MessageSent")
	})
	t.Run("a user who has left is refused, even if there are new events for others meanwhile", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.large(5, 1, "ann", "bob")
		fx.leave(c, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		fc.send(fc.watchCommand("c:5"))
		fx.say(c, "not for her")
		fx.settle()
		expect(t, fc.got(), "refused c:5 103")
	})
	t.Run("an event without watchers is sent to no session", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.large(5, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		fx.say(c, "hi")
		fx.settle()
		expect(t, fc.got())
	})
}

func TestSubscribe_LeaveLargeConversation(t *testing.T) {
	start := func(t *testing.T) (*fixture, entity.Ref, *fakeConn) {
		fx := newFixture(t)
		c := fx.large(5, 1, "ann", "bob")
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		fc.watch("c:5")
		return fx, c, fc
	}
	t.Run("for a watcher who leaves, that is the last event", func(t *testing.T) {
		fx, c, fc := start(t)
		fx.leave(c, "ann")
		fx.say(c, "she is gone")
		fx.signalTo(c)
		expect(t, fc.got(), "c:5 #2 MemberLeft", "-c:5 2000")
	})
	t.Run("that is also the last event if it arrives while the client reads missed events", func(t *testing.T) {
		fx, c, fc := start(t)
		fx.log(c).events = append(fx.log(c).events, event(c, 2, &pb.MessageRevoked{})) // The event is not published.
		fx.leave(c, "ann")
		fx.say(c, "she is gone")
		fx.signalTo(c)
		fx.settle()
		expect(t, fc.got(), "c:5 #2 MessageRevoked", "c:5 #3 MemberLeft", "-c:5 2000")
	})
	t.Run("that is also the last event if the client has just begun to watch", func(t *testing.T) {
		fx, c, fc := start(t)
		fc.unwatch("c:5")
		fc.send(fc.watchCommand("c:5@1"))
		fx.do() // The position is read.
		fx.leave(c, "ann")
		fx.say(c, "she is gone")
		fx.settle()
		expect(t, fc.got(), "watching c:5@1+", "c:5 #2 MemberLeft", "-c:5 2000")
	})
	t.Run("it is not the last event if the position shows that the user is back", func(t *testing.T) {
		fx, c, fc := start(t)
		fc.unwatch("c:5")
		fc.send(fc.watchCommand("c:5@1"))
		fx.leave(c, "ann")
		fx.join(c, "ann")
		fx.say(c, "welcome back")
		fx.settle()
		fx.say(c, "hi")
		expect(t, fc.got(), "watching c:5@1+", "c:5 #2 MemberLeft", "c:5 #3 MessageSent", "c:5 #4 MessageSent")
	})
	t.Run("while it is uncertain whether the user has left, nothing is sent", func(t *testing.T) {
		fx, c, fc := start(t)
		// Ann loses access without an event in the conversation's log.
		fx.log(c).reach["ann"] = []*pb.Interval{{From: 1, Through: 1}}
		fx.emit(entity.User(1, "ann"), "", &pb.DialogLeft{ConversationId: 5})
		fx.say(c, "not for her")
		fx.signalTo(c)
		fx.settle()
		expect(t, fc.got(), "u:ann #2 DialogLeft", "-c:5 2000")
	})
}

func TestSubscriberIndex(t *testing.T) {
	t.Run("it has no small conversations, and no ended sessions of large ones", func(t *testing.T) {
		fx := newFixture(t)
		small := fx.conversation(5, 1, "ann", "bob")
		c := fx.large(6, 1, "ann", "bob")
		lines := []*fakeConn{fx.open(wire.JSON), fx.open(wire.JSON)}
		for i, fc := range lines {
			fc.connect([]string{"ann", "bob"}[i], "c:5@1", "c:6@1")
		}
		fx.say(small, "hi")
		fx.say(c, "hi")
		if n := len(fx.hub.subscribers.shard(small).of[small]); n != 0 {
			t.Errorf("%d sessions hold the small one", n)
		}
		if n := len(fx.hub.subscribers.shard(c).of[c]); n != 2 {
			t.Errorf("%d sessions hold the large one, want 2", n)
		}
		lines[0].session.Closed()
		lines[1].session.Disconnect(Shutdown)
		if n := len(fx.hub.subscribers.shard(c).of[c]); n != 0 {
			t.Errorf("%d ended sessions are in the index", n)
		}
		for _, s := range fx.hub.watchers[:cap(fx.hub.watchers)] {
			if s != nil {
				t.Error("a session that has ended is kept")
			}
		}
	})
	t.Run("it is bounded, and conversations that were removed are searched for again", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.large(5, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		fc.watch("c:5")
		for i := range uint64(2 * maxIndexedChannels) {
			fx.say(fx.large(5+subscriberShards*(i+1), 0), "hi")
		}
		if n := len(fx.hub.subscribers.shard(c).of); n != maxIndexedChannels {
			t.Errorf("a shard has %d conversations, want %d", n, maxIndexedChannels)
		}
		delete(fx.hub.subscribers.shard(c).of, c)
		fx.say(c, "hi")
		expect(t, fc.got(), "c:5 #2 MessageSent")
	})
}

func TestSubscribe_ReplacesServerSubscription(t *testing.T) {
	fx := newFixture(t)
	ref := fx.conversation(5, 1, "ann")
	fc := fx.open(wire.JSON)
	fc.connect("ann")
	expect(t, fc.watch("c:5")[1:], "watching c:5@1")
	fx.say(ref, "hello")
	fx.settle()
	expect(t, fc.got(), "c:5 #2 MessageSent")
}

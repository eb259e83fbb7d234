package session

import (
	"bytes"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/centrifugal/protocol"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

func TestConnect_Positions(t *testing.T) {
	t.Run("a new client has the user's own log and conversations, at their heads", func(t *testing.T) {
		fx := newFixture(t)
		fx.conversation(5, 3, "ann")
		fx.conversation(6, 3, "bob")
		fx.log(fx.conversation(7, 3, "ann")).large = true
		fc := fx.open(wire.JSON)
		expect(t, fc.connect("ann"), "connected c:5@3 u:ann@1")
	})
	t.Run("a client that was away gets missed events as ordinary pushes after the reply", func(t *testing.T) {
		for _, p := range []wire.Protocol{wire.JSON, wire.Protobuf} {
			fx := newFixture(t)
			fx.conversation(5, 4, "ann", "bob")
			fc := fx.open(p)
			expect(t, fc.connect("ann", "c:5@2", "u:ann@0"), "connected c:5@2+ u:ann@0+",
				"c:5 #3 MessageSent", "c:5 #4 MessageSent", "u:ann #1 UserCreated")
		}
	})
	t.Run("a channel that cannot be recovered begins at the head", func(t *testing.T) {
		var log bytes.Buffer
		fx := newFixture(t, func(c *Config) {
			c.MaxRecover = 3
			c.Log = slog.New(slog.NewTextHandler(&log, nil))
		})
		fx.conversation(5, 4, "ann")
		fx.conversation(6, 4, "ann")
		fx.conversation(7, 4, "ann")
		fx.conversation(8, 4, "ann")
		fc := fx.open(wire.JSON)
		expect(t, fc.connect("ann", "c:5@2/e0", "c:6@9", "c:7@0", "c:8@1"),
			"connected c:5@4 c:6@4 c:7@4 c:8@1+ u:ann@1", "c:8 #2 MessageSent", "c:8 #3 MessageSent", "c:8 #4 MessageSent")
		// The warning is about the client's position 9 in c:6.
		if n := strings.Count(log.String(), "client position is beyond the end of a log"); n != 1 {
			t.Errorf("the warning about the position was logged %d times, want once: %s", n, log.String())
		}
	})
	t.Run("channels that the user may not read are omitted and unsubscribed", func(t *testing.T) {
		fx := newFixture(t)
		fx.conversation(5, 2, "bob")
		fc := fx.open(wire.JSON)
		expect(t, fc.connect("ann", "c:5@1"), "connected u:ann@1", "-c:5 2000")
		expect(t, fx.open(wire.JSON).connect("ann", "u:bob@1", "c:05@1", "x@1"), "connected u:ann@1")
	})
	t.Run("a user who has left gets the events until then, and then the channel ends", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 4, "ann")
		fx.log(c).reach["ann"] = []*pb.Interval{{From: 1, Through: 3}}
		fc := fx.open(wire.JSON)
		expect(t, fc.connect("ann", "c:5@1"), "connected c:5@1+ u:ann@1", "c:5 #2 MessageSent", "c:5 #3 MessageSent", "-c:5 2000")
		fc = fx.open(wire.JSON)
		expect(t, fc.connect("ann", "c:5@3"), "connected u:ann@1", "-c:5 2000")
	})
	t.Run("events that the user may not see are a hole", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 6, "ann")
		fx.log(c).reach["ann"] = []*pb.Interval{{From: 1, Through: 2}, {From: 5}}
		fc := fx.open(wire.JSON)
		expect(t, fc.connect("ann", "c:5@1"), "connected c:5@1+ u:ann@1", "c:5 #2 MessageSent", "c:5 #4 Hole", "c:5 #5 MessageSent", "c:5 #6 MessageSent")
	})
}

func TestConnect(t *testing.T) {
	t.Run("events that are published while positions are read arrive once", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 2, "ann")
		other := fx.conversation(6, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.send(fc.connectCommand("ann", "c:5@2"))
		fx.do() // The device and the session are registered.
		fx.say(c, "before the positions are read")
		fx.do() // The positions are read.
		fx.say(c, "after, but before the answer")
		fx.say(other, "in a conversation that the client does not know yet")
		fx.settle()
		expect(t, fc.got(), "connected c:5@2+ c:6@1 u:ann@1", "c:5 #3 MessageSent", "c:5 #4 MessageSent", "c:6 #2 MessageSent")
	})
	t.Run("an overloaded backend is a temporary error", func(t *testing.T) {
		fx := newFixture(t)
		fc := fx.open(wire.JSON)
		fc.send(fc.connectCommand("ann"))
		fx.full = true
		fx.settle()
		expect(t, fc.got(), "error 503")
		if n := len(fx.hub.sessions(userKey{1, entity.UserNumber(1, "ann")})); n != 0 {
			t.Errorf("%d sessions are registered, want none", n)
		}
	})
	t.Run("tokens", func(t *testing.T) {
		for token, want := range map[string][]string{
			"rubbish":        {"error 101", "close 3500"},
			"1 ann phone 0":  {"error 109"},
			"9 ann phone 10": {"error 101", "close 3500"},
		} {
			fx := newFixture(t)
			fc := fx.open(wire.JSON)
			fc.send(&protocol.Command{Id: 1, Connect: &protocol.ConnectRequest{Token: token}})
			fx.settle()
			expect(t, fc.got(), want...)
		}
	})
	t.Run("data names the device and chooses the payload", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 1, "ann")
		fc := fx.open(wire.Protobuf)
		cmd := fc.connectCommand("ann", "c:5@1")
		cmd.Connect.Name, cmd.Connect.Version = "go", "1"
		cmd.Connect.Data = []byte(`{"model":"Pixel","os":"14","payload":"proto","unknown":{"a":[1]}}`)
		fc.send(cmd)
		fx.settle()
		fc.got()
		got := fx.calls[0].Req.(*pb.ConnectDeviceRequest)
		if got.Model != "Pixel" || got.Os != "14" || got.Sdk != "go 1" {
			t.Errorf("the device is %v", got)
		}
		fx.say(c, "hi")
		expect(t, fc.got(), "c:5 #2 type 16")
		fc.rpc("Messages.Send", "\x08\x05")
		if req, ok := fx.calls[1].Req.(*pb.SendRequest); !ok || req.ConversationId != 5 {
			t.Errorf("the request is %v", fx.calls[1].Req)
		}
	})
	t.Run("data that is not an object, and unknown payloads, are refused", func(t *testing.T) {
		for _, data := range []string{`7`, `{"payload":"xml"}`, `{"payload":"proto"}`, `{"os":1}`} {
			fx := newFixture(t)
			fc := fx.open(wire.JSON)
			fc.send(&protocol.Command{Id: 1, Connect: &protocol.ConnectRequest{Token: "1 ann phone", Data: []byte(data)}})
			expect(t, fc.got(), "error 107")
		}
	})
}

// leavingBackend is a backend in which a user leaves right after the positions were read.
type leavingBackend struct {
	*fixture
	leave func()
}

func (b leavingBackend) InitialPositions(viewer entity.Caller, _ func() bool, heard map[entity.Ref]uint64, done func(entity.InitialPositions)) {
	b.work = append(b.work, func() {
		welcome := b.welcome(viewer, heard)
		b.leave()
		done(welcome)
	})
}

func TestConnect_ReportsConcurrentLeave(t *testing.T) {
	for range 40 { // The order of logs is random, because they are in a map.
		fx := newFixture(t)
		c := fx.conversation(5, 3, "ann", "bob")
		own := caller(1, "ann", "phone").Ref()
		fx.emit(own, "ann", &pb.UserCreated{})
		fx.hub.backend = leavingBackend{fx, func() {
			fx.emit(c, "ann", &pb.MessageRevoked{}) // This event is about ann leaving.
			fx.log(c).reach["ann"] = []*pb.Interval{{From: 1, Through: 4}}
			fx.emit(own, "ann", &pb.DialogLeft{ConversationId: 5})
		}}
		got := fx.open(wire.JSON).connect("ann", "c:5@3")
		if !slices.Contains(got, "-c:5 2000") {
			t.Fatalf("c:5 stays subscribed although ann left: %q", got)
		}
	}
}

func TestConnect_DroppedChannelIsNotALeave(t *testing.T) {
	fx := newFixture(t)
	entity.MaxChannels.Set(&fx.policy, 1)
	fx.conversation(5, 1, "ann")
	fx.conversation(6, 1, "ann")
	for _, line := range fx.open(wire.JSON).connect("ann", "c:5@1", "c:6@1") {
		if line == "-c:5 2000" || line == "-c:6 2000" {
			t.Error("ann was told that she is not in a conversation, but she is a member: " + line)
		}
	}
}

// An oversize message that arrives while the connect command is pending must not abort the connection.
func TestConnect_SurvivesOversizeMessage(t *testing.T) {
	fx := newFixture(t)
	fc := fx.open(wire.JSON)
	fc.send(fc.connectCommand("ann"))
	fc.session.Refuse(&wire.OversizeError{IDs: []uint32{7}, Limit: 64 << 10})
	expect(t, fc.got(), "error 413")
	fx.settle()
	expect(t, fc.got(), "connected u:ann@1")

	// A message too large to skip closes the connection permanently, because a reconnecting client would resend it.
	fc = fx.open(wire.JSON)
	fc.session.Fail(&wire.Error{TooLarge: true, Msg: "too large"})
	expect(t, fc.got(), "close 4500")
}

func TestConnect_TimeoutStartsAtAccept(t *testing.T) {
	fx := newFixture(t)
	fc := &fakeConn{fx: fx, protocol: wire.JSON, window: -1}
	fc.session = fx.hub.OpenSince(fc, wire.JSON, fx.now.Add(-4*time.Second))
	fx.now = fx.now.Add(defaultAuthTimeout - 4*time.Second)
	fc.session.Tick(fx.now)
	expect(t, fc.got(), "close 4013")
}

func TestConnect_QueuedCommandsAreLimited(t *testing.T) {
	fx := newFixture(t)
	fc := fx.open(wire.JSON)
	fc.send(fc.connectCommand("ann"))
	text := `{"conversation_id":5,"content":{"text":{"text":"` + strings.Repeat("x", 50<<10) + `"}}}`
	for range 10 {
		fc.rpc("Messages.Send", text)
	}
	if got := fc.got(); len(got) != 8 || got[0] != "error 503" {
		t.Errorf("of 10 large requests %d were refused, want 8: %q", len(got), got)
	}
	fx.settle()
	if got := fc.got(); len(got) != 3 {
		t.Errorf("connect and 2 requests have %d answers: %q", len(got), got)
	}
}

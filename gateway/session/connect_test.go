package session

import (
	"bytes"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/centrifugal/protocol"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/wire"
)

func TestPlaces(t *testing.T) {
	t.Run("a new client has the user's own log and conversations, at their heads", func(t *testing.T) {
		w := newWorld(t)
		w.conversation(5, 3, "ann")
		w.conversation(6, 3, "bob")
		w.log(w.conversation(7, 3, "ann")).large = true
		l := w.open(wire.JSON)
		expect(t, l.connect("ann"), "connected c:5@3 u:ann@1")
	})
	t.Run("a client that was away gets missed events as ordinary pushes after the reply", func(t *testing.T) {
		for _, p := range []wire.Protocol{wire.JSON, wire.Protobuf} {
			w := newWorld(t)
			w.conversation(5, 4, "ann", "bob")
			l := w.open(p)
			expect(t, l.connect("ann", "c:5@2", "u:ann@0"), "connected c:5@2+ u:ann@0+",
				"c:5 #3 MessageSent", "c:5 #4 MessageSent", "u:ann #1 UserCreated")
		}
	})
	t.Run("a channel that cannot be recovered begins at the head", func(t *testing.T) {
		var log bytes.Buffer
		w := newWorld(t, func(c *Config) { c.MaxRecover, c.Log = 3, slog.New(slog.NewTextHandler(&log, nil)) })
		w.conversation(5, 4, "ann")
		w.conversation(6, 4, "ann")
		w.conversation(7, 4, "ann")
		w.conversation(8, 4, "ann")
		l := w.open(wire.JSON)
		expect(t, l.connect("ann", "c:5@2/e0", "c:6@9", "c:7@0", "c:8@1"),
			"connected c:5@4 c:6@4 c:7@4 c:8@1+ u:ann@1", "c:8 #2 MessageSent", "c:8 #3 MessageSent", "c:8 #4 MessageSent")
		if n := strings.Count(log.String(), "a client's position is after the end of a log"); n != 1 { // At 9 in c:6.
			t.Errorf("the warning about the position was logged %d times, want once: %s", n, log.String())
		}
	})
	t.Run("channels that the user may not read are omitted and unsubscribed", func(t *testing.T) {
		w := newWorld(t)
		w.conversation(5, 2, "bob")
		l := w.open(wire.JSON)
		expect(t, l.connect("ann", "c:5@1"), "connected u:ann@1", "-c:5 2000")
		expect(t, w.open(wire.JSON).connect("ann", "u:bob@1", "c:05@1", "x@1"), "connected u:ann@1")
	})
	t.Run("a user who has left gets the events until then, and then the channel ends", func(t *testing.T) {
		w := newWorld(t)
		c := w.conversation(5, 4, "ann")
		w.log(c).reach["ann"] = []*pb.Interval{{From: 1, Through: 3}}
		l := w.open(wire.JSON)
		expect(t, l.connect("ann", "c:5@1"), "connected c:5@1+ u:ann@1", "c:5 #2 MessageSent", "c:5 #3 MessageSent", "-c:5 2000")
		l = w.open(wire.JSON)
		expect(t, l.connect("ann", "c:5@3"), "connected u:ann@1", "-c:5 2000")
	})
	t.Run("events that the user may not see are a hole", func(t *testing.T) {
		w := newWorld(t)
		c := w.conversation(5, 6, "ann")
		w.log(c).reach["ann"] = []*pb.Interval{{From: 1, Through: 2}, {From: 5}}
		l := w.open(wire.JSON)
		expect(t, l.connect("ann", "c:5@1"), "connected c:5@1+ u:ann@1", "c:5 #2 MessageSent", "c:5 #4 Hole", "c:5 #5 MessageSent", "c:5 #6 MessageSent")
	})
}

func TestConnecting(t *testing.T) {
	t.Run("events that are published while positions are read arrive once", func(t *testing.T) {
		w := newWorld(t)
		c := w.conversation(5, 2, "ann")
		other := w.conversation(6, 1, "ann")
		l := w.open(wire.JSON)
		l.send(l.connectCommand("ann", "c:5@2"))
		w.do() // The device and the session are registered.
		w.say(c, "before the positions are read")
		w.do() // Ann is reported as online.
		w.do() // The positions are read.
		w.say(c, "after, but before the answer")
		w.say(other, "in a conversation that the client does not know yet")
		w.settle()
		expect(t, l.got(), "connected c:5@2+ c:6@1 u:ann@1", "c:5 #3 MessageSent", "c:5 #4 MessageSent", "c:6 #2 MessageSent")
	})
	t.Run("an overloaded backend is a temporary error", func(t *testing.T) {
		w := newWorld(t)
		l := w.open(wire.JSON)
		l.send(l.connectCommand("ann"))
		w.full = true
		w.settle()
		expect(t, l.got(), "error 503")
		if n := len(w.hub.sessions(userKey{1, entity.UserNumber(1, "ann")})); n != 0 {
			t.Errorf("%d sessions are registered, want none", n)
		}
	})
	t.Run("tokens", func(t *testing.T) {
		for token, want := range map[string][]string{
			"rubbish":        {"error 101", "close 3500"},
			"1 ann phone 0":  {"error 109"},
			"9 ann phone 10": {"error 101", "close 3500"},
		} {
			w := newWorld(t)
			l := w.open(wire.JSON)
			l.send(&protocol.Command{Id: 1, Connect: &protocol.ConnectRequest{Token: token}})
			w.settle()
			expect(t, l.got(), want...)
		}
	})
	t.Run("data names the device and chooses the payload", func(t *testing.T) {
		w := newWorld(t)
		c := w.conversation(5, 1, "ann")
		l := w.open(wire.Protobuf)
		cmd := l.connectCommand("ann", "c:5@1")
		cmd.Connect.Name, cmd.Connect.Version = "go", "1"
		cmd.Connect.Data = []byte(`{"model":"Pixel","os":"14","payload":"proto","unknown":{"a":[1]}}`)
		l.send(cmd)
		w.settle()
		l.got()
		got := w.calls[0].Req.(*pb.ConnectDeviceRequest)
		if got.Model != "Pixel" || got.Os != "14" || got.Sdk != "go 1" {
			t.Errorf("the device is %v", got)
		}
		w.say(c, "hi")
		expect(t, l.got(), "c:5 #2 type 16")
		l.rpc("Messages.Send", "\x08\x05")
		if req, ok := w.calls[1].Req.(*pb.SendRequest); !ok || req.ConversationId != 5 {
			t.Errorf("the request is %v", w.calls[1].Req)
		}
	})
	t.Run("data that is not an object, and unknown payloads, are refused", func(t *testing.T) {
		for _, data := range []string{`7`, `{"payload":"xml"}`, `{"payload":"proto"}`, `{"os":1}`} {
			w := newWorld(t)
			l := w.open(wire.JSON)
			l.send(&protocol.Command{Id: 1, Connect: &protocol.ConnectRequest{Token: "1 ann phone", Data: []byte(data)}})
			expect(t, l.got(), "error 107")
		}
	})
}

// leaving is a backend in which a user leaves right after the positions were read.
type leaving struct {
	*world
	leave func()
}

func (b leaving) InitialPositions(viewer entity.Caller, _ func() bool, heard map[entity.Ref]uint64, done func(entity.InitialPositions)) {
	b.work = append(b.work, func() {
		welcome := b.welcome(viewer, heard)
		b.leave()
		done(welcome)
	})
}

func TestLeavingWhileConnectingIsReported(t *testing.T) {
	for range 40 { // The order of logs is random, because they are in a map.
		w := newWorld(t)
		c := w.conversation(5, 3, "ann", "bob")
		own := caller(1, "ann", "phone").Ref()
		w.emit(own, "ann", &pb.UserCreated{})
		w.hub.backend = leaving{w, func() {
			w.emit(c, "ann", &pb.MessageRevoked{}) // This event is about ann leaving.
			w.log(c).reach["ann"] = []*pb.Interval{{From: 1, Through: 4}}
			w.emit(own, "ann", &pb.DialogLeft{ConversationId: 5})
		}}
		got := w.open(wire.JSON).connect("ann", "c:5@3")
		if !slices.Contains(got, "-c:5 2000") {
			t.Fatalf("c:5 stays subscribed although ann left: %q", got)
		}
	}
}

func TestChannelsWithoutRoomAreNotReportedAsLeft(t *testing.T) {
	w := newWorld(t)
	entity.MaxChannels.Set(&w.policy, 1)
	w.conversation(5, 1, "ann")
	w.conversation(6, 1, "ann")
	for _, line := range w.open(wire.JSON).connect("ann", "c:5@1", "c:6@1") {
		if line == "-c:5 2000" || line == "-c:6 2000" {
			t.Error("ann was told that she is not in a conversation, but she is a member: " + line)
		}
	}
}

// A client sends too large a message while its connect command is being handled.
func TestTooLargeAMessageWhileConnectingDoesNotEndTheSession(t *testing.T) {
	w := newWorld(t)
	l := w.open(wire.JSON)
	l.send(l.connectCommand("ann"))
	l.session.Refuse(&wire.Oversize{IDs: []uint32{7}, Limit: 64 << 10})
	expect(t, l.got(), "error 413")
	w.settle()
	expect(t, l.got(), "connected u:ann@1")

	l = w.open(wire.JSON) // The client would send a message again that is too large to be skipped.
	l.session.Fail(&wire.Error{TooLarge: true, Msg: "too large"})
	expect(t, l.got(), "close 4500")
}

func TestTheTimeToConnectBeginsWithTheConnection(t *testing.T) {
	w := newWorld(t)
	l := &line{w: w, protocol: wire.JSON, window: -1}
	l.session = w.hub.OpenSince(l, wire.JSON, w.now.Add(-4*time.Second))
	w.now = w.now.Add(defaultAuthTimeout - 4*time.Second)
	l.session.Tick(w.now)
	expect(t, l.got(), "close 3502")
}

func TestCommandsWhileConnectingAreLimited(t *testing.T) {
	w := newWorld(t)
	l := w.open(wire.JSON)
	l.send(l.connectCommand("ann"))
	text := `{"conversation_id":5,"content":{"text":{"text":"` + strings.Repeat("x", 50<<10) + `"}}}`
	for range 10 {
		l.rpc("Messages.Send", text)
	}
	if got := l.got(); len(got) != 8 || got[0] != "error 503" {
		t.Errorf("of 10 large requests %d were refused, want 8: %q", len(got), got)
	}
	w.settle()
	if got := l.got(); len(got) != 3 {
		t.Errorf("connect and 2 requests have %d answers: %q", len(got), got)
	}
}

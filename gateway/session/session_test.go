package session

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/centrifugal/protocol"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/gateway/auth"
	"kith.example/gateway/ratelimit"
	"kith.example/gateway/wire"
)

// after advances the clock by d and returns the frames that fc receives.
func after(fx *fixture, fc *fakeConn, d time.Duration) []string {
	fx.now = fx.now.Add(d)
	fc.session.Tick(fx.now)
	return fc.got()
}

func TestSession_Timeouts(t *testing.T) {
	t.Run("a client that does not connect is stale", func(t *testing.T) {
		fx := newFixture(t)
		fc := fx.open(wire.JSON)
		expect(t, after(fx, fc, defaultAuthTimeout-1e6))
		expect(t, after(fx, fc, 1e6), "close 4013")
	})
	t.Run("the time that the server needs does not count", func(t *testing.T) {
		fx := newFixture(t)
		fc := fx.open(wire.JSON)
		fc.send(fc.connectCommand("ann"))
		expect(t, after(fx, fc, time.Minute))
		fx.settle()
		expect(t, fc.got(), "connected u:ann@1")
	})
	t.Run("a refused client that stays is stale", func(t *testing.T) {
		fx := newFixture(t)
		fc := fx.open(wire.JSON)
		fc.send(&protocol.Command{Id: 1, Connect: &protocol.ConnectRequest{Token: "1 ann phone 0"}})
		fc.got()
		expect(t, after(fx, fc, defaultAuthTimeout), "close 4013")
	})
	t.Run("a ping that is answered is followed by the next", func(t *testing.T) {
		fx := newFixture(t)
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		expect(t, after(fx, fc, PingEvery.Of(&fx.policy)), "ping")
		fc.send(&protocol.Command{})
		expect(t, after(fx, fc, PongTimeout.Of(&fx.policy)))
		expect(t, after(fx, fc, PingEvery.Of(&fx.policy)), "ping")
		expect(t, after(fx, fc, PongTimeout.Of(&fx.policy)), "close 3012")
	})
	t.Run("a token that expires ends the session, unless it is refreshed", func(t *testing.T) {
		fx := newFixture(t)
		PingEvery.Set(&fx.policy, time.Hour)
		fc := fx.open(wire.JSON)
		fc.send(&protocol.Command{Id: 1, Connect: &protocol.ConnectRequest{Token: "1 ann phone 60"}})
		fx.settle()
		fc.got()
		expect(t, after(fx, fc, time.Minute))
		refresh := func(token string) []string {
			fc.send(&protocol.Command{Id: 2, Refresh: &protocol.RefreshRequest{Token: token}})
			fx.settle()
			return fc.got()
		}
		expect(t, refresh("1 ann phone 0"), "error 109")
		expect(t, refresh("1 ann phone 90"), "refreshed 90")
		expect(t, after(fx, fc, 90*time.Second))
		expect(t, after(fx, fc, entity.TokenLeeway.Of(&fx.policy)), "close 3005")
	})
	t.Run("a token of another user or device is not accepted as a refresh", func(t *testing.T) {
		for _, token := range []string{"1 bob phone", "1 ann tablet", "2 ann phone"} {
			fx := newFixture(t)
			fc := fx.open(wire.JSON)
			fc.connect("ann")
			fc.send(&protocol.Command{Id: 2, Refresh: &protocol.RefreshRequest{Token: token}})
			expect(t, fc.got(), "error 101", "close 3500")
		}
	})
}

func TestSession_EndsWhenKeyIsRemoved(t *testing.T) {
	fx := newFixture(t)
	old := &auth.KeyStatus{}
	other := fx.open(wire.JSON)
	fc := fx.open(wire.JSON)
	late := fx.open(wire.JSON)
	fx.trust = &auth.KeyStatus{}
	other.connect("cat")
	fx.trust = old
	fc.connect("ann")
	// This connect command stays pending.
	late.send(&protocol.Command{Id: 1, Connect: &protocol.ConnectRequest{Token: "1 bob phone"}})
	expect(t, after(fx, fc, time.Second))
	old.Revoke()
	expect(t, after(fx, fc, 0), "close 3005")
	expect(t, after(fx, late, 0), "close 3005")
	expect(t, after(fx, other, 0))
}

func TestSession_LimitPerUser(t *testing.T) {
	fx := newFixture(t)
	MaxSessions.Set(&fx.policy, 2)
	c := fx.conversation(5, 1, "ann")
	lines := []*fakeConn{fx.open(wire.JSON), fx.open(wire.Protobuf), fx.open(wire.JSON)}
	for _, fc := range lines {
		fc.connect("ann", "c:5@1")
	}
	expect(t, lines[0].got(), "close 3504")
	fx.say(c, "hi")
	expect(t, lines[1].got(), "c:5 #2 MessageSent")
	expect(t, lines[2].got(), "c:5 #2 MessageSent")
	for _, fc := range lines {
		fc.session.Closed()
	}
	for i := range fx.hub.users {
		if n := len(fx.hub.users[i].sessions); n != 0 {
			t.Errorf("%d users are still in the index", n)
		}
	}
	lines[1].session.answer(1, nil, entity.Result{Err: auth.ErrExpired}) // A late result is dropped.
	expect(t, lines[1].got())
}

func TestSession_Disconnects(t *testing.T) {
	codes := map[uint16]string{}
	for _, d := range disconnects {
		terminal := d.Code >= 3500 && d.Code < 4000 || d.Code >= 4500 && d.Code < 5000
		if terminal != d.Terminal {
			t.Errorf("%s: for SDKs the code %d has terminal = %v, but the table has %v", d.Name, d.Code, terminal, d.Terminal)
		}
		if d.Code == 1009 || codes[d.Code] != "" {
			t.Errorf("%s: the code %d is never sent, or is %s's", d.Name, d.Code, codes[d.Code])
		}
		codes[d.Code] = d.Name
	}
}

func TestChannel_Names(t *testing.T) {
	fx := newFixture(t)
	ann := caller(1, "ann", "phone")
	for name, want := range map[string]entity.Ref{
		"u:ann": ann.Ref(), "c:1": entity.Conversation(1, 1), "c:4503599627370495": entity.Conversation(1, 1<<52-1),
	} {
		if ref, ok := fx.hub.parseChannel(name, ann); !ok || ref != want || fx.hub.Registry.Channel(ref, "ann") != name {
			t.Errorf("%q is %v, %v", name, ref, ok)
		}
	}
	for _, name := range []string{"", "u:", "u:bob", "c:", "c:0", "c:01", "c:+1", "c:-1", "c:1 ", "c:4503599627370496", "c:x", "x:1", "ann"} {
		if ref, ok := fx.hub.parseChannel(name, ann); ok {
			t.Errorf("%q is %v, want nothing", name, ref)
		}
	}
}

// An idle session must use little memory, because a server holds many of them.
func TestSession_IdleSize(t *testing.T) {
	fx := newFixture(t)
	fc := fx.open(wire.JSON)
	fc.connect("ann", "c:5@1")
	if fc.session.out.buf != nil || fc.session.channels != nil || fc.session.waiting != nil {
		t.Error("an idle session holds a buffer, channels or commands")
	}
	if n := fc.dirty.Load(); n == 0 || n > 3 {
		t.Errorf("the connection was called dirty %d times", n)
	}
}

func TestSession_ReconnectKeepsOtherDevices(t *testing.T) {
	fx := newFixture(t)
	MaxSessions.Set(&fx.policy, 3)
	laptop := fx.open(wire.JSON)
	cmd := laptop.connectCommand("ann")
	cmd.Connect.Token = "1 ann laptop"
	laptop.send(cmd)
	fx.settle()
	laptop.got()
	for range 3 {
		fx.open(wire.JSON).connect("ann")
		fx.settle()
	}
	expect(t, laptop.got())
}

func TestSession_PanicIsContained(t *testing.T) {
	cases := map[string]func(fx *fixture, fc *fakeConn){
		"in a result": func(fx *fixture, fc *fakeConn) {
			fx.reply = func(*entity.Call) entity.Result { return entity.Result{} } // The result has neither a reply nor an error.
			fc.rpc("Dialogs.List", `{}`)
			fx.settle()
		},
		"in a position": func(fx *fixture, fc *fakeConn) {
			fc.session.channels = []channel{{id: idOf(entity.Conversation(1, 5)), stage: stageUnannounced}}
			fc.session.conn = nil // The session will panic when it notifies the connection of new data.
			fc.session.onPositions([]entity.Position{{Ref: entity.Conversation(1, 5), Epoch: "e"}})
			fc.session.conn = fc
		},
		"in a page": func(_ *fixture, fc *fakeConn) {
			fc.session.onReplay(logRead{ref: fc.session.caller.Ref()}, entity.Page{Events: []*entity.Event{nil}})
		},
		"in a publication": func(fx *fixture, fc *fakeConn) {
			fc.session.channels = []channel{{id: idOf(entity.Conversation(1, 5))}}
			fc.session.conn = nil
			e := event(entity.Conversation(1, 5), 1, &pb.MessageSent{})
			e.Audience = &entity.Audience{Users: []uint64{fc.session.caller.Number}}
			fx.hub.Published(e)
			fc.session.conn = fc
		},
	}
	for name, panics := range cases {
		t.Run(name, func(t *testing.T) {
			var log bytes.Buffer
			fx := newFixture(t, func(c *Config) { c.Log = slog.New(slog.NewTextHandler(&log, nil)) })
			fc, other := fx.open(wire.JSON), fx.open(wire.JSON)
			fc.connect("ann")
			other.connect("bob")
			panics(fx, fc)
			if got := fc.got(); len(got) == 0 || got[len(got)-1] != "close 3004" {
				t.Errorf("got %q, want close 3004", got)
			}
			if !strings.Contains(log.String(), "session panicked") {
				t.Errorf("log = %q, want the panic", log.String())
			}
			if other.session.state != connected {
				t.Error("another session ended, too")
			}
		})
	}
}

func TestSession_RateLimitIsPerUser(t *testing.T) {
	requests := ratelimit.NewRequests(new(tenancy.Registry))
	fx := newFixture(t, func(c *Config) { c.Requests = requests })
	ratelimit.RequestsPerMinute.Set(&fx.policy, 60)
	ratelimit.RequestBurst.Set(&fx.policy, 3)
	phone, laptop := fx.open(wire.JSON), fx.open(wire.JSON)
	phone.connect("ann")
	laptop.connect("ann")
	ping := func(fc *fakeConn) []string {
		fc.send(&protocol.Command{Id: fc.next(), Ping: &protocol.PingRequest{}})
		return fc.got()
	}
	expect(t, ping(phone), "pinged")
	expect(t, ping(laptop), "pinged")
	// The third request comes over another connection.
	if wait := requests.Take(ratelimit.UserOf(phone.session.caller), &fx.policy, fx.now); wait != 0 {
		t.Errorf("wait = %v, want none", wait)
	}
	expect(t, ping(phone), "error 111")
	expect(t, ping(laptop), "error 111")
}

func TestDisconnect_ReasonsFitCloseFrame(t *testing.T) {
	for _, d := range disconnects {
		if frame := wire.AppendClose(nil, d.Code, d.Reason); !strings.HasSuffix(string(frame), d.Reason) {
			t.Errorf("%s: the reason is truncated: %q", d.Name, frame)
		}
	}
}

package session

import (
	"fmt"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

// presences returns a fixture, and a function that returns the presence changes reported to the backend.
func presences(t *testing.T, answer func() *entity.Error) (fx *fixture, told func() []string) {
	fx = newFixture(t)
	var all []string
	fx.reply = func(c *entity.Call) entity.Result {
		req, ok := c.Req.(*pb.PresenceChangedRequest)
		if !ok || c.To != c.Caller.Ref() {
			t.Errorf("the call is %v to %v", c.Req, c.To)
			return entity.Result{}
		}
		all = append(all, fmt.Sprint(c.Caller.User, " ", req.Online))
		return entity.Result{Reply: &pb.PresenceChangedResponse{}, Err: answer()}
	}
	return fx, func() []string {
		fx.settle()
		out := all
		all = nil
		return out
	}
}

func always() *entity.Error { return nil }

// later advances the clock by tenths of PresenceDelay.
func (fx *fixture) later(tenths int) {
	fx.now = fx.now.Add(time.Duration(tenths) * defaultPresenceDelay / 10)
	fx.hub.Tick(fx.now)
}

func TestPresence(t *testing.T) {
	t.Run("a user is online with their first session, and offline some seconds after their last", func(t *testing.T) {
		ann := entity.User(1, "ann")
		fx, told := presences(t, always)
		first, second := fx.open(wire.JSON), fx.open(wire.JSON)
		first.connect("ann")
		expect(t, told(), "ann true")
		second.connect("ann")
		first.session.Closed()
		fx.later(11)
		expect(t, told())
		second.session.Disconnect(Shutdown)
		fx.later(9)
		expect(t, told())
		if !fx.hub.Online(ann) {
			t.Error("ann is not online before the first report")
		}
		fx.later(1)
		expect(t, told(), "ann false")
		if fx.hub.Online(ann) || fx.hub.Online(entity.User(2, "ann")) || fx.hub.Online(entity.Conversation(1, ann.ID)) {
			t.Error("a user is reported as online, but is not")
		}
		fx.later(100)
		expect(t, told())
		if n := len(fx.hub.presence.updates); n != 0 {
			t.Errorf("%d users are still stored", n)
		}
	})
	t.Run("a user who is back in time was never offline", func(t *testing.T) {
		fx, told := presences(t, always)
		for range 3 {
			fc := fx.open(wire.JSON)
			fc.connect("ann")
			fc.session.Closed()
			fx.later(9)
		}
		expect(t, told(), "ann true")
		fx.later(1)
		expect(t, told(), "ann false")
	})
	t.Run("nothing is reported if no feature uses presence", func(t *testing.T) {
		fx, told := presences(t, always)
		fx.hub.presence.method = nil
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		fc.session.Closed()
		fx.later(9)
		if !fx.hub.Online(entity.User(1, "ann")) {
			t.Error("ann is not online")
		}
		fx.later(1)
		expect(t, told())
		if fx.hub.Online(entity.User(1, "ann")) || len(fx.hub.presence.updates) != 0 {
			t.Error("ann is online, or still stored")
		}
	})
}

func TestPresence_UnderLoad(t *testing.T) {
	t.Run("changes during a report are reported in order", func(t *testing.T) {
		fx, told := presences(t, always)
		fc := fx.open(wire.JSON)
		fc.send(fc.connectCommand("ann"))
		fx.do() // The session is registered, and the report that ann is online is pending.
		fc.session.Closed()
		fx.later(20)
		expect(t, told(), "ann true")
		fx.later(10)
		fc = fx.open(wire.JSON)
		fc.send(fc.connectCommand("ann"))
		fx.work[0], fx.work[1] = fx.work[1], fx.work[0] // Ann reconnects before the backend handles her offline report.
		expect(t, told(), "ann false", "ann true")
	})
	t.Run("after an overload, a report is repeated once", func(t *testing.T) {
		busy := true
		fx, told := presences(t, func() *entity.Error {
			if busy {
				return &entity.Error{Code: entity.Overloaded, Msg: "too many wait"}
			}
			return nil
		})
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		expect(t, told(), "ann true")
		fx.later(9)
		expect(t, told())
		fx.later(1)
		expect(t, told(), "ann true")
		fx.later(100)
		expect(t, told())
		fc.session.Closed()
		fx.later(10)
		expect(t, told(), "ann false")
		busy = false
		fx.later(10)
		expect(t, told(), "ann false")
	})
	t.Run("a user who was online only during an overload is not reported", func(t *testing.T) {
		fx, told := presences(t, func() *entity.Error { return &entity.Error{Code: entity.Overloaded, Msg: "too many wait"} })
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		expect(t, told(), "ann true")
		fc.session.Closed()
		fx.later(100)
		expect(t, told())
	})
}

func TestPresence_BatchesOfflineReports(t *testing.T) {
	fx, told := presences(t, always)
	var all []*fakeConn
	for i := range maxPresenceCalls + 1 {
		fc := fx.open(wire.JSON)
		fc.connect(fmt.Sprint("user", i))
		all = append(all, fc)
	}
	told()
	for _, fc := range all {
		fc.session.Closed()
	}
	fx.later(10)
	if n := len(told()); n != maxPresenceCalls {
		t.Errorf("%d users were reported at once", n)
	}
	fx.hub.Tick(fx.now)
	if n := len(told()); n != 1 {
		t.Errorf("%d users were reported after them, want 1", n)
	}
}

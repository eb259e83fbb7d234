package session

import (
	"fmt"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

// presences returns a fixture, and a function that returns the users who were reported as offline.
func presences(t *testing.T, answer func() *entity.Error) (fx *fixture, told func() []string) {
	fx = newFixture(t)
	var all []string
	fx.reply = func(c *entity.Call) entity.Result {
		req, ok := c.Req.(*pb.PresenceChangedRequest)
		if !ok || req.Online || c.To != c.Caller.Ref() {
			t.Errorf("the call is %v to %v", c.Req, c.To)
			return entity.Result{}
		}
		all = append(all, c.Caller.User)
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
		if req := fx.calls[0].Req.(*pb.ConnectDeviceRequest); !req.OpensSession {
			t.Errorf("the device connected with %v", req)
		}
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
		expect(t, told(), "ann")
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
		expect(t, told())
		fx.later(1)
		expect(t, told(), "ann")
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
	t.Run("a session that comes and goes during a report gets its own", func(t *testing.T) {
		fx, told := presences(t, always)
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		fc.session.Closed()
		fx.later(10)
		report := fx.work
		fx.work = nil
		fc = fx.open(wire.JSON)
		fc.connect("ann")
		fc.session.Closed()
		fx.work = report
		expect(t, told(), "ann")
		if !fx.hub.Online(entity.User(1, "ann")) {
			t.Error("the first report has made ann offline")
		}
		fx.later(10)
		expect(t, told(), "ann")
	})
	t.Run("after an overload, a report is repeated once", func(t *testing.T) {
		fx, told := presences(t, func() *entity.Error { return &entity.Error{Code: entity.Overloaded, Msg: "too many wait"} })
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		fc.session.Closed()
		fx.later(10)
		expect(t, told(), "ann")
		fx.later(9)
		expect(t, told())
		fx.later(1)
		expect(t, told(), "ann")
		fx.later(100)
		expect(t, told())
		if fx.hub.Online(entity.User(1, "ann")) {
			t.Error("ann is still online")
		}
	})
}

func TestPresence_IsReportedEarlyBeforeStop(t *testing.T) {
	fx, told := presences(t, always)
	fc := fx.open(wire.JSON)
	fc.connect("ann")
	fc.session.Closed()
	if fx.hub.ReportOffline() {
		t.Error("more reports remain")
	}
	expect(t, told(), "ann")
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

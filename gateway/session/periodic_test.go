package session

import (
	"testing"

	"kith.example/gateway/wire"
)

func TestHub_NeedsFrequentTicksOnlyWithPeriodicWork(t *testing.T) {
	check := func(t *testing.T, fx *fixture, fc *fakeConn, channel string) {
		added := make(chan struct{}, 1)
		fx.hub.NotifyPeriodicWork(added)
		if fx.hub.NeedsFrequentTicks() || len(added) > 0 {
			t.Error("an idle session needs frequent ticks")
		}
		fc.watch(channel)
		if !fx.hub.NeedsFrequentTicks() || len(added) == 0 {
			t.Error("the subscription does not start frequent ticks")
		}
		fc.session.Closed()
		if !fx.hub.NeedsFrequentTicks() {
			t.Error("the presence report does not keep frequent ticks")
		}
		fx.later(11)
		fx.settle()
		if fx.hub.NeedsFrequentTicks() {
			t.Error("an empty hub needs frequent ticks")
		}
	}
	t.Run("room", func(t *testing.T) {
		fx := newFixture(t)
		_, conns := fx.room(2, "ann")
		check(t, fx, conns[0], "c:7")
	})
	t.Run("card", func(t *testing.T) {
		fx := newCardFixture(t).fixture
		fc := fx.open(wire.JSON)
		fc.connect("ann")
		check(t, fx, fc, "p:bob")
	})
}

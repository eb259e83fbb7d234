package session

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"kith/actors/entity"
	"kith/gateway/wire"
)

// largeAudience connects ten more members of a group than get an event at once.
func largeAudience(t *testing.T) (fx *fixture, group entity.Ref, lines []*fakeConn, timers *[]func()) {
	timers = new([]func())
	fx = newFixture(t, func(c *Config) { c.After = func(_ time.Duration, f func()) { *timers = append(*timers, f) } })
	var names []string
	for i := range coalesceThreshold + 10 {
		names = append(names, fmt.Sprint("u", i))
	}
	group = fx.conversation(1, 1, names...)
	for _, name := range names {
		fc := fx.open(wire.JSON)
		fc.connect(name)
		fc.dirty.Store(0)
		lines = append(lines, fc)
	}
	return fx, group, lines, timers
}

// notNotified returns the lines that have not been told to write.
func notNotified(lines []*fakeConn) (all []*fakeConn) {
	for _, fc := range lines {
		if fc.dirty.Load() == 0 {
			all = append(all, fc)
		}
	}
	return all
}

func TestCoalesce_BatchesLargeFanOut(t *testing.T) {
	fx, group, lines, timers := largeAudience(t)
	for round := range 2 {
		fx.say(group, "one")
		fx.say(group, "two")
		late := notNotified(lines)
		if len(late) != 10 || len(*timers) != round+1 {
			t.Fatalf("%d sessions wait for %d timers", len(late), len(*timers))
		}
		(*timers)[round]()
		if n := len(notNotified(lines)); n != 0 {
			t.Fatalf("%d sessions still wait", n)
		}
		for _, fc := range lines {
			if got := fc.got(); fc.dirty.Swap(0) != 1 || len(got) != 2 {
				t.Fatalf("a session has got %q", got)
			}
		}
	}
}

func TestCoalesce_DoesNotDelayOtherFrames(t *testing.T) {
	fx, group, lines, _ := largeAudience(t)
	fx.say(group, "to all")
	late := notNotified(lines)
	fx.signalTo(group, late[0].session.caller.User)
	if late[0].dirty.Load() == 0 {
		t.Error("a signal for one person waits")
	}
	for late[1].session.out.pending() < late[1].session.out.budget/coalesceShare {
		fx.say(group, strings.Repeat("a", 4000))
	}
	if late[1].dirty.Load() == 0 {
		t.Error("a queue waits although it fills up")
	}
}

package session

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"kith/actors/entity"
	"kith/gateway/wire"
)

// heldCrowd connects ten more members of a group than get an event at once.
func heldCrowd(t *testing.T) (w *world, group entity.Ref, lines []*line, timers *[]func()) {
	timers = new([]func())
	w = newWorld(t, func(c *Config) { c.After = func(_ time.Duration, f func()) { *timers = append(*timers, f) } })
	var names []string
	for i := range heldFrom + 10 {
		names = append(names, fmt.Sprint("u", i))
	}
	group = w.conversation(1, 1, names...)
	for _, name := range names {
		l := w.open(wire.JSON)
		l.connect(name)
		l.dirty.Store(0)
		lines = append(lines, l)
	}
	return w, group, lines, timers
}

// untold returns the lines that have not been told to write.
func untold(lines []*line) (all []*line) {
	for _, l := range lines {
		if l.dirty.Load() == 0 {
			all = append(all, l)
		}
	}
	return all
}

func TestEventsForACrowdShareTheirWrites(t *testing.T) {
	w, group, lines, timers := heldCrowd(t)
	for round := range 2 {
		w.say(group, "one")
		w.say(group, "two")
		late := untold(lines)
		if len(late) != 10 || len(*timers) != round+1 {
			t.Fatalf("%d sessions wait for %d timers", len(late), len(*timers))
		}
		(*timers)[round]()
		if n := len(untold(lines)); n != 0 {
			t.Fatalf("%d sessions still wait", n)
		}
		for _, l := range lines {
			if got := l.got(); l.dirty.Swap(0) != 1 || len(got) != 2 {
				t.Fatalf("a session has got %q", got)
			}
		}
	}
}

func TestNothingElseWaitsBehindEventsForACrowd(t *testing.T) {
	w, group, lines, _ := heldCrowd(t)
	w.say(group, "to all")
	late := untold(lines)
	w.signalTo(group, late[0].session.caller.User)
	if late[0].dirty.Load() == 0 {
		t.Error("a signal for one person waits")
	}
	for late[1].session.out.pending() < late[1].session.out.budget/heldShare {
		w.say(group, strings.Repeat("a", 4000))
	}
	if late[1].dirty.Load() == 0 {
		t.Error("a queue waits although it fills up")
	}
}

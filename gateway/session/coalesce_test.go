package session

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

// largeAudience creates a group with coalesceThreshold + 10 members, and connects all of them.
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

// notNotified returns the connections that have not been notified of pending output.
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

func publishTyping(fx *fixture, group entity.Ref, to []*fakeConn) {
	e := event(group, 0, &pb.MessageRevoked{})
	e.Body = &pb.Typed{}
	e.Audience = &entity.Audience{}
	for _, fc := range to {
		e.Audience.Users = append(e.Audience.Users, fc.session.caller.Number)
	}
	fx.hub.Published(e)
}

func TestCoalesce_DelaysTypingOnlyInLargerGroups(t *testing.T) {
	fx, group, lines, _ := largeAudience(t)
	small, large := lines[:promptTypingMembers], lines[promptTypingMembers:]
	publishTyping(fx, group, small)
	publishTyping(fx, group, large)
	large[0].session.Tick(fx.hub.Now().Add(typingDelay / 2))
	if got := len(notNotified(lines)); got != len(large) {
		t.Fatalf("%d sessions wait, want %d", got, len(large))
	}
	large[0].session.Tick(fx.hub.Now().Add(typingDelay))
	if large[0].dirty.Load() == 0 {
		t.Error("the indicator still waits after typingDelay")
	}
}

func TestCoalesce_IncomingFrameDoesNotFlushTyping(t *testing.T) {
	fx, group, lines, _ := largeAudience(t)
	publishTyping(fx, group, lines)
	s := lines[0].session
	s.pong()
	s.Flush() // The event loop flushes after each read.
	if lines[0].dirty.Load() != 0 || s.out.pending() == 0 {
		t.Error("a frame that needs no reply caused a write")
	}
}

func TestCoalesce_TypingDoesNotDelayMessages(t *testing.T) {
	fx, group, lines, timers := largeAudience(t)
	publishTyping(fx, group, lines)
	fx.say(group, "hello")
	for _, fire := range *timers {
		fire()
	}
	if n := len(notNotified(lines)); n != 0 {
		t.Errorf("%d sessions still wait", n)
	}
}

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

func TestCatchUp(t *testing.T) {
	t.Run("each lagging channel gets a page before any gets a second", func(t *testing.T) {
		fx := newFixture(t)
		fx.conversation(5, 2*maxPage, "ann")
		fx.conversation(6, maxPage+1, "ann")
		fc := fx.open(wire.JSON)
		var order []string
		for _, line := range fc.connect("ann", "c:5@0", "c:6@0")[1:] {
			if name, _, _ := strings.Cut(line, " "); len(order) == 0 || order[len(order)-1] != name {
				order = append(order, name)
			}
		}
		expect(t, order, "c:5", "c:6", "c:5", "c:6")
	})
	t.Run("it stops at half the budget and continues when the socket is empty", func(t *testing.T) {
		fx := newFixture(t)
		OutQueueBytes.Set(&fx.policy, 64<<10)
		c := fx.conversation(5, 0, "ann")
		for range 40 {
			fx.say(c, strings.Repeat("x", 10<<10))
		}
		fc := fx.open(wire.JSON)
		fc.send(fc.connectCommand("ann", "c:5@0"))
		var offsets []string
		for range 100 {
			fx.settle()
			if n := fc.session.out.pending(); n > 64<<10 {
				t.Fatalf("%d bytes wait, more than the budget", n)
			}
			got := fc.got()
			if len(got) == 0 {
				break
			}
			offsets = append(offsets, got...)
		}
		if len(offsets) != 41 {
			t.Fatalf("%d frames arrived, want the reply and 40 events", len(offsets))
		}
		for i, line := range offsets[1:] {
			if want := fmt.Sprintf("c:5 #%d MessageSent", i+1); line != want {
				t.Fatalf("frame %d is %q, want %q", i+1, line, want)
			}
		}
	})
	t.Run("after an overload of the backend, reads are retried", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann", "c:5@1")
		fx.full = true
		fx.log(c).events = append(fx.log(c).events, event(c, 2, &pb.MessageRevoked{}))
		fx.say(c, "hi")
		fx.settle()
		fx.full = false
		expect(t, fc.got())
		fx.now = fx.now.Add(retryAfter)
		fc.session.Tick(fx.now)
		fx.settle()
		expect(t, fc.got(), "c:5 #2 MessageRevoked", "c:5 #3 MessageSent")
	})
}

func TestCatchUp_PausesAfterManyHiddenEvents(t *testing.T) {
	fx := newFixture(t)
	fx.large(5, 2, "ann")
	fx.large(6, 2, "ann")
	fc := fx.open(wire.JSON)
	fc.connect("ann")
	fx.hidden = 5500
	expect(t, fc.watch("c:5@1"), "watching c:5@1+", "c:5 #2 MessageSent")
	fc = fx.open(wire.JSON) // A new connection does not help.
	fc.connect("ann")
	expect(t, fc.watch("c:6@1"), "watching c:6@1+")
	fx.now = fx.now.Add(time.Second)
	fc.session.Tick(fx.now)
	fx.settle()
	expect(t, fc.got(), "c:6 #2 MessageSent")
}

func TestCatchUp_UnderStress(t *testing.T) {
	t.Run("events of a burst that the event loop could not write in time are read from the log later", func(t *testing.T) {
		fx := newFixture(t)
		OutQueueBytes.Set(&fx.policy, 64<<10)
		c := fx.conversation(5, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann", "c:5@1")
		for range 20 {
			fx.say(c, strings.Repeat("x", 10<<10))
		}
		var got []string
		for range 20 {
			got = append(got, fc.got()...)
			fx.settle()
		}
		if len(got) != 20 || got[19] != "c:5 #21 MessageSent" {
			t.Errorf("got %q", got)
		}
	})
	t.Run("an event that is not for the user does not keep the session reading", func(t *testing.T) {
		fx := newFixture(t)
		c := fx.conversation(5, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann", "c:5@1")
		e := event(c, 7, &pb.MessageRevoked{})
		e.Audience = &entity.Audience{Users: []uint64{entity.UserNumber(1, "ann")}}
		fx.hub.Published(e) // The event is in no log.
		fx.settle()
		expect(t, fc.got())
	})
	t.Run("a log that cannot be read ends its channel and no other", func(t *testing.T) {
		fx := newFixture(t)
		c, d := fx.conversation(5, 1, "ann"), fx.conversation(6, 1, "ann")
		fc := fx.open(wire.JSON)
		fc.connect("ann", "c:5@1", "c:6@1")
		e := event(c, 7, &pb.MessageRevoked{})
		e.Audience = &entity.Audience{Users: []uint64{entity.UserNumber(1, "ann")}}
		delete(fx.log(c).reach, "ann")
		fx.hub.Published(e)
		fx.settle()
		fx.say(d, "hi")
		expect(t, fc.got(), "-c:5 2002", "c:6 #2 MessageSent")
	})
}

func TestCatchUp_SlowClient(t *testing.T) {
	fx := newFixture(t)
	OutQueueBytes.Set(&fx.policy, 64<<10)
	c := fx.conversation(5, 1, "ann", "bob")
	slow, fast := fx.open(wire.JSON), fx.open(wire.JSON)
	slow.connect("ann", "c:5@1")
	fast.connect("bob", "c:5@1")
	slow.window = 1000
	heard := 0
	for range 20 {
		fx.say(c, strings.Repeat("x", 10<<10))
		slow.session.Flush()
		heard += len(fast.got())
		if n := slow.session.out.pending(); n > 64<<10 {
			t.Fatalf("%d bytes wait, more than the budget", n)
		}
	}
	if heard != 20 {
		t.Errorf("the other client received %d events, want 20", heard)
	}
	if slow.session.state != closed || slow.session.out.buf != nil {
		t.Error("the slow session is not closed, or holds a buffer")
	}
	slow.window = -1
	slow.session.Flush()
	got := slow.read()
	if got[len(got)-1] != "close 3008" {
		t.Errorf("the last frame is %q, want the close", got[len(got)-1])
	}
	again := fx.open(wire.JSON)
	again.connect("ann", fmt.Sprintf("c:5@%d", 1+len(got)-1))
	for range 20 {
		fx.settle()
		got = append(got, again.got()...)
	}
	if last := got[len(got)-1]; last != "c:5 #21 MessageSent" {
		t.Errorf("after it connected again, the last event is %q", last)
	}
}

func TestCatchUp_ReplyPrecedesPublicationAcrossGap(t *testing.T) {
	fx := newFixture(t)
	c := fx.conversation(5, 3, "ann")
	fc := fx.open(wire.JSON)
	fc.connect("ann", "c:5@3")
	fx.reply = func(*entity.Call) entity.Result { return entity.Result{Reply: &pb.SendResponse{Seq: 6}} }
	lg := fx.log(c)
	lg.events = append(lg.events, event(c, 4, &pb.MessageRevoked{})) // This event is not published, which leaves a gap.
	fc.rpc("Messages.Send", `{"conversation_id":5,"request_id":"r","content":{"text":{"text":"x"}}}`)
	submit := fx.work
	fx.work = nil
	e5, e6 := event(c, 5, &pb.MessageSent{}), event(c, 6, &pb.MessageSent{})
	e5.Audience = &entity.Audience{Users: []uint64{entity.UserNumber(1, "ann")}}
	e6.Audience = e5.Audience
	lg.events = append(lg.events, e5, e6) // Event 5 is published. Event 6 is durable, but not published yet.
	fx.hub.Published(e5)
	fx.settle()
	fx.work = submit
	fx.settle() // This sends the reply for event 6.
	fx.hub.Published(e6)
	expect(t, fc.got(), "c:5 #4 MessageRevoked", "c:5 #5 MessageSent", `result {"seq":6}`, "c:5 #6 MessageSent")
}

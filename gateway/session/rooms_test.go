package session

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/wire"
)

// room makes the room c:7 with so many seats, and connects those who may enter it.
func (w *world) room(seats int, users ...string) (ref entity.Ref, lines []*line) {
	ref = entity.Conversation(1, 7)
	l := w.log(ref)
	l.large, l.room = true, map[string]*entity.RoomAccess{}
	for _, user := range users {
		line := w.open(wire.JSON)
		line.connect(user)
		lines = append(lines, line)
	}
	for _, user := range users {
		l.reach[user], l.room[user] = entity.FullScope.Intervals, &entity.RoomAccess{Capacity: seats}
	}
	return ref, lines
}

func (w *world) sayInRoom(ref entity.Ref, said *pb.RoomSaid) {
	e := event(ref, 0, said)
	e.Audience = entity.AllSubscribers
	w.hub.Published(e)
}

func (w *world) ban(ref entity.Ref, user string) {
	delete(w.log(ref).reach, user)
	e := event(ref, 0, &pb.RoomStandingChanged{Kind: pb.RoomStanding_BANNED})
	e.Audience = &entity.Audience{Users: []uint64{entity.UserNumber(1, user)}}
	w.hub.Published(e)
}

func (w *world) expectGuests(ref entity.Ref, want string) {
	w.t.Helper()
	if page, _ := w.hub.Occupants(ref, 0, 100); fmt.Sprint(page) != want {
		w.t.Errorf("the guests are %v, want %s", page, want)
	}
}

func TestARoomHasASeatForEachPersonUntilTheirLastSessionLeaves(t *testing.T) {
	w := newWorld(t)
	ref, lines := w.room(2, "ann", "ann", "bob", "cat")
	for _, l := range lines { // All at once: nobody has a seat when the positions are read.
		l.send(l.watchCommand("c:7"))
	}
	w.settle()
	expect(t, lines[3].got(), fmt.Sprint("refused c:7 ", codeLimit))
	w.sayInRoom(ref, &pb.RoomSaid{UserId: "bob"})
	expect(t, lines[3].got())
	lines[0].unwatch("c:7")
	w.expectGuests(ref, "[{ann 1} {bob 2}]")
	lines[1].session.Closed()
	expect(t, lines[3].watch("c:7"), "watching c:7@0")
	w.expectGuests(ref, "[{bob 2} {cat 3}]")
	lines[2].session.Closed()
	lines[3].unwatch("c:7")
	if n := len(w.hub.rooms.of) + len(w.hub.rooms.stirred); n > 0 {
		t.Errorf("%d entries are left of an empty room", n)
	}
}

func TestNobodyEntersARoomWithTheirConnectCommand(t *testing.T) {
	w := newWorld(t)
	ref, _ := w.room(2, "ann")
	l := w.open(wire.JSON)
	l.connect("ann", "c:7@0")
	w.signalTo(ref)
	expect(t, l.got())
}

func TestARoomHearsOnceASecondThatPeopleComeAndGo(t *testing.T) {
	w := newWorld(t)
	_, lines := w.room(5, "ann", "bob", "cat", "dan")
	for _, l := range lines {
		l.watch("c:7")
		w.hub.Tick(w.now)
	}
	expect(t, lines[0].got(), "signal RoomCrowd c:7")
	for range 3 {
		w.now = w.now.Add(time.Second)
		w.hub.Tick(w.now)
	}
	expect(t, lines[0].got(), "signal RoomCrowd c:7")
}

func TestNobodyHearsInARoomWhomTheyHaveBlocked(t *testing.T) {
	w := newWorld(t)
	ref, lines := w.room(5, "ann", "bob")
	ann, bob := lines[0], lines[1]
	ann.watch("c:7")
	bob.watch("c:7")
	for _, blocked := range [][]uint64{{entity.UserNumber(1, "eve")}, nil} {
		w.log(ref).room["ann"] = &entity.RoomAccess{Capacity: 1, Blocked: blocked} // She keeps her seat, although there are fewer now.
		heard := []string{"signal RoomSaid c:7", "signal RoomSaid c:7"}
		if blocked != nil {
			w.emit(entity.User(1, "ann"), "ann", &pb.PersonBlocked{UserId: "eve"})
		} else {
			w.emit(entity.User(1, "ann"), "ann", &pb.PersonUnblocked{UserId: "eve"})
		}
		w.settle()
		ann.got()
		w.sayInRoom(ref, &pb.RoomSaid{UserId: "eve"})
		w.sayInRoom(ref, &pb.RoomSaid{UserId: "bob"})
		expect(t, ann.got(), heard[len(blocked):]...)
		expect(t, bob.got(), heard...)
	}
}

func TestWhoIsBannedHearsNoOtherWordOfARoom(t *testing.T) {
	w := newWorld(t)
	ref, lines := w.room(5, "ann", "bob")
	lines[0].watch("c:7")
	w.ban(ref, "ann")
	w.ban(ref, "bob")
	w.sayInRoom(ref, &pb.RoomSaid{})
	w.settle()
	expect(t, lines[0].got(), "signal RoomStandingChanged c:7", "-c:7 2000")
	expect(t, lines[1].got()) // He was not there.
	w.expectGuests(ref, "[]")
}

// Anybody can make their session read its positions at any time, for instance with a block.
func TestABanIsNotLostWhileAnOlderPositionIsRead(t *testing.T) {
	w := newWorld(t)
	ref, lines := w.room(5, "ann")
	ann := lines[0]
	ann.watch("c:7")
	ann.session.doubtAll()
	older := w.position(ann.session.caller, ref)
	w.work = nil
	w.ban(ref, "ann")
	ann.session.positioned([]entity.Position{older})
	w.settle()
	w.expectGuests(ref, "[]")
}

func TestASlowConnectionLosesLowPrioritiesFirst(t *testing.T) {
	w := newWorld(t)
	ref, lines := w.room(5, "ann")
	lines[0].watch("c:7")
	long := pb.TextContent(strings.Repeat("a", 4000))
	queued := 0
	for _, priority := range []pb.SayRequest_Priority{pb.SayRequest_LOW, 0, pb.SayRequest_HIGH} {
		for range 1000 {
			w.sayInRoom(ref, &pb.RoomSaid{Content: long, Priority: priority})
		}
		now := lines[0].session.out.frames
		if now <= queued || now >= 1000 {
			t.Errorf("%d messages are queued after those with priority %v, and %d before; want some more", now, priority, queued)
		}
		queued = now
	}
}

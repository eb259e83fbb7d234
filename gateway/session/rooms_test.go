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

// room creates the room c:7 with the given capacity, connects the users, and allows them to enter.
func (fx *fixture) room(seats int, users ...string) (ref entity.Ref, lines []*fakeConn) {
	ref = entity.Conversation(1, 7)
	l := fx.log(ref)
	l.large = true
	l.room = map[string]*entity.RoomAccess{}
	for _, user := range users {
		line := fx.open(wire.JSON)
		line.connect(user)
		lines = append(lines, line)
	}
	for _, user := range users {
		l.reach[user] = entity.FullScope.Intervals
		l.room[user] = &entity.RoomAccess{Capacity: seats}
	}
	return ref, lines
}

func (fx *fixture) sayInRoom(ref entity.Ref, said *pb.RoomMessage) {
	e := event(ref, 0, said)
	e.Audience = entity.AllSubscribers
	fx.hub.Published(e)
}

func (fx *fixture) ban(ref entity.Ref, user string) {
	delete(fx.log(ref).reach, user)
	e := event(ref, 0, &pb.RoomStatusChanged{Kind: pb.RoomStatus_BANNED})
	e.Audience = &entity.Audience{Users: []uint64{entity.UserNumber(1, user)}}
	fx.hub.Published(e)
}

func (fx *fixture) expectGuests(ref entity.Ref, want string) {
	fx.t.Helper()
	if page, _ := fx.hub.Occupants(ref, 0, 100); fmt.Sprint(page) != want {
		fx.t.Errorf("the guests are %v, want %s", page, want)
	}
}

func TestRoom_OneSeatPerUser(t *testing.T) {
	fx := newFixture(t)
	ref, lines := fx.room(2, "ann", "ann", "bob", "cat")
	// All users subscribe concurrently, so the room is still empty when their positions are read.
	for _, fc := range lines {
		fc.send(fc.watchCommand("c:7"))
	}
	fx.settle()
	expect(t, lines[3].got(), fmt.Sprint("refused c:7 ", codeLimit))
	fx.sayInRoom(ref, &pb.RoomMessage{UserId: "bob"})
	expect(t, lines[3].got())
	lines[0].unwatch("c:7")
	fx.expectGuests(ref, "[{ann 1} {bob 2}]")
	lines[1].session.Closed()
	expect(t, lines[3].watch("c:7"), "watching c:7@0")
	fx.expectGuests(ref, "[{bob 2} {cat 3}]")
	lines[2].session.Closed()
	lines[3].unwatch("c:7")
	if n := len(fx.hub.rooms.of) + len(fx.hub.rooms.changed); n > 0 {
		t.Errorf("%d entries are left of an empty room", n)
	}
}

func TestRoom_ConnectDoesNotJoin(t *testing.T) {
	fx := newFixture(t)
	ref, _ := fx.room(2, "ann")
	fc := fx.open(wire.JSON)
	fc.connect("ann", "c:7@0")
	fx.signalTo(ref)
	expect(t, fc.got())
}

func TestRoom_AnnouncesOccupancyOncePerSecond(t *testing.T) {
	fx := newFixture(t)
	_, lines := fx.room(5, "ann", "bob", "cat", "dan")
	for _, fc := range lines {
		fc.watch("c:7")
		fx.hub.Tick(fx.now)
	}
	expect(t, lines[0].got(), "signal RoomOccupancy c:7")
	for range 3 {
		fx.now = fx.now.Add(time.Second)
		fx.hub.Tick(fx.now)
	}
	expect(t, lines[0].got(), "signal RoomOccupancy c:7")
}

func TestRoom_HidesBlockedSenders(t *testing.T) {
	fx := newFixture(t)
	ref, lines := fx.room(5, "ann", "bob")
	ann, bob := lines[0], lines[1]
	ann.watch("c:7")
	bob.watch("c:7")
	for _, blocked := range [][]uint64{{entity.UserNumber(1, "eve")}, nil} {
		// Ann stays in the room although its capacity is reduced.
		fx.log(ref).room["ann"] = &entity.RoomAccess{Capacity: 1, Blocked: blocked}
		heard := []string{"signal RoomMessage c:7", "signal RoomMessage c:7"}
		if blocked != nil {
			fx.emit(entity.User(1, "ann"), "ann", &pb.PersonBlocked{UserId: "eve"})
		} else {
			fx.emit(entity.User(1, "ann"), "ann", &pb.PersonUnblocked{UserId: "eve"})
		}
		fx.settle()
		ann.got()
		fx.sayInRoom(ref, &pb.RoomMessage{UserId: "eve"})
		fx.sayInRoom(ref, &pb.RoomMessage{UserId: "bob"})
		expect(t, ann.got(), heard[len(blocked):]...)
		expect(t, bob.got(), heard...)
	}
}

func TestRoom_BanStopsDelivery(t *testing.T) {
	fx := newFixture(t)
	ref, lines := fx.room(5, "ann", "bob")
	lines[0].watch("c:7")
	fx.ban(ref, "ann")
	fx.ban(ref, "bob")
	fx.sayInRoom(ref, &pb.RoomMessage{})
	fx.settle()
	expect(t, lines[0].got(), "signal RoomStatusChanged c:7", "-c:7 2000")
	expect(t, lines[1].got()) // The second user was not in the room.
	fx.expectGuests(ref, "[]")
}

// A user can trigger an access check at any time, for example by blocking another user. A check that started before a
// ban must not undo the ban.
func TestRoom_BanSurvivesStaleRead(t *testing.T) {
	fx := newFixture(t)
	ref, lines := fx.room(5, "ann")
	ann := lines[0]
	ann.watch("c:7")
	ann.session.recheckAll()
	older := fx.position(ann.session.caller, ref)
	fx.work = nil
	fx.ban(ref, "ann")
	ann.session.onPositions([]entity.Position{older})
	fx.settle()
	fx.expectGuests(ref, "[]")
}

func TestRoom_DropsLowPriorityFirst(t *testing.T) {
	fx := newFixture(t)
	ref, lines := fx.room(5, "ann")
	lines[0].watch("c:7")
	long := pb.TextContent(strings.Repeat("a", 4000))
	queued := 0
	for _, priority := range []pb.SendToRoomRequest_Priority{pb.SendToRoomRequest_LOW, 0, pb.SendToRoomRequest_HIGH} {
		for range 1000 {
			fx.sayInRoom(ref, &pb.RoomMessage{Content: long, Priority: priority})
		}
		now := lines[0].session.out.frames
		if now <= queued || now >= 1000 {
			t.Errorf("%d messages are queued after those with priority %v, and %d before; want some more", now, priority, queued)
		}
		queued = now
	}
}

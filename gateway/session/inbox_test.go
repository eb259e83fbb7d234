package session

import (
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

func connectWithInbox(t *testing.T) (*fixture, *fakeConn, entity.Ref) {
	fx := newFixture(t)
	fx.inbox = fx.hub.NewInbox()
	ref := fx.conversation(5, 1, "ann")
	fc := fx.open(wire.JSON)
	fc.connect("ann")
	return fx, fc, ref
}

func TestInbox_KeepsOrderOfEventsRepliesAndSignOut(t *testing.T) {
	fx, fc, ref := connectWithInbox(t)
	fc.rpc("Messages.Send", `{"conversation_id":5}`)
	fx.say(ref, "before")
	fx.settle()
	fx.say(ref, "after")
	fx.emit(entity.User(1, "ann"), "ann", &pb.DeviceSignedOut{DeviceId: "phone"})
	fx.say(ref, "secret")
	expect(t, fc.got(), "c:5 #2 MessageSent", `result {"seq":1}`, "c:5 #3 MessageSent", "close 4502")
}

func TestInbox_IsBounded(t *testing.T) {
	fx, _, ref := connectWithInbox(t)
	for range maxInboxLength + 1 {
		fx.signal(ref)
	}
	if got := fx.inbox.Len(); got != 1 {
		t.Errorf("the inbox has %d deliveries, want 1", got)
	}
}

func TestInbox_NewMemberFollowsConversationThatBecomesLarge(t *testing.T) {
	for _, wasLarge := range []bool{false, true} {
		fx, fc, _ := connectWithInbox(t)
		ref := fx.conversation(6, 0)
		fx.hub.epochs.put(ref, "e1")
		fx.log(ref).large = wasLarge
		fx.say(ref, "first")
		fx.log(ref).large = false
		fx.join(ref, "ann")
		fx.log(ref).large = true
		fx.say(ref, "welcome")
		expect(t, fc.got(), "+c:6 @1", "c:6 #2 MemberJoined", "c:6 #3 MessageSent")
	}
}

func TestInbox_BlockAppliesToWaitingRoomMessage(t *testing.T) {
	fx := newFixture(t)
	fx.inbox = fx.hub.NewInbox()
	ref, conns := fx.room(5, "ann")
	conns[0].watch("c:7")
	fx.log(ref).room["ann"] = &entity.RoomAccess{Capacity: 5, Blocked: []uint64{entity.UserNumber(1, "eve")}}
	fx.emit(entity.User(1, "ann"), "ann", &pb.PersonBlocked{UserId: "eve"})
	fx.drain()
	fx.sayInRoom(ref, &pb.RoomMessage{UserId: "eve"})
	fx.settle() // The session reads its new block list only now.
	expect(t, conns[0].got(), "u:ann #2 PersonBlocked")
}

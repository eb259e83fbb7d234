package features_test

import (
	"testing"

	"kith.example/actors/pb"
)

func TestRooms_OwnersBlockKeepsUserOut(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob := s.SignUp("ann"), s.SignUp("bob")
	room := s.createRoom(ann, "bob")
	do[*pb.BlockResponse](s, ann, "Privacy.Block", &pb.BlockRequest{UserId: "bob"})
	_, blocked := s.Try(bob, "Rooms.Get", &pb.GetRoomRequest{ConversationId: room})
	if s.seating(bob, room) != nil || blocked == nil {
		t.Fatal("he may enter")
	}
	do[*pb.UnblockResponse](s, ann, "Privacy.Unblock", &pb.UnblockRequest{UserId: "bob"})
	if s.seating(bob, room) == nil {
		t.Error("he may not enter after the block has ended")
	}
	s.setStanding(ann, room, "bob", pb.RoomStatus_BANNED)
	if _, banned := s.Try(bob, "Rooms.Get", &pb.GetRoomRequest{ConversationId: room}); banned.Msg != blocked.Msg {
		t.Errorf("a block says %q, want the same as a ban: %q", blocked.Msg, banned.Msg)
	}
}

func TestRooms_AdminHearsAllButObeysOwnersBlock(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	bob := s.SignUp("bob")
	eve := s.SignUp("eve")
	room := s.createRoom(ann, "bob", "eve")
	s.appoint(ann, room, bob, pb.RoomStatus_ADMIN)
	s.Block(bob, eve)
	if len(s.seating(bob, room).Blocked) > 0 {
		t.Error("an admin does not hear somebody whom they must moderate")
	}
	s.Block(ann, bob)
	if s.seating(bob, room) != nil || s.setStanding(bob, room, "eve", pb.RoomStatus_BANNED) == nil {
		t.Error("an admin whom the owner has blocked enters the room, or runs it")
	}
}

func TestRooms_MinorAdminEntersOnlyRoomOfCloseOwner(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	eve, mia := s.SignUp("eve"), s.SignUp("mia")
	room := s.createRoom(eve, "mia")
	s.appoint(eve, room, mia, pb.RoomStatus_ADMIN)
	s.correctToMinor(mia)
	if s.seating(mia, room) != nil {
		t.Error("a minor may enter the room of a stranger")
	}
	do[*pb.SaveContactResponse](s, mia, "Contacts.Save", &pb.SaveContactRequest{UserId: "eve", FirstName: "Eve"})
	if s.seating(mia, room) == nil {
		t.Error("a minor may not enter the room of a contact")
	}
	s.Block(mia, eve)
	if s.seating(mia, room) != nil {
		t.Error("a minor may enter, and hears an owner whom they have blocked")
	}
}

func TestRooms_RoomOfMinorNeedsRightToMessage(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	eve, mia := s.SignUp("eve"), s.SignUp("mia")
	room := s.createRoom(eve, "mia")
	s.appoint(eve, room, mia, pb.RoomStatus_ADMIN)
	s.appoint(eve, room, mia, pb.RoomStatus_OWNER)
	s.correctToMinor(mia)
	if s.seating(eve, room) != nil || s.seating(mia, room) == nil {
		t.Error("a stranger may enter the room of a minor, or the minor may not")
	}
	do[*pb.SaveContactResponse](s, mia, "Contacts.Save", &pb.SaveContactRequest{UserId: "eve", FirstName: "Eve"})
	if s.seating(eve, room) == nil {
		t.Error("a contact may not enter")
	}
}

func TestRooms_MinorAdminDoesNotHearBlockedUser(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	eve := s.SignUp("eve")
	mia := s.SignUp("mia")
	s.correctToMinor(mia)
	do[*pb.SaveContactResponse](s, mia, "Contacts.Save", &pb.SaveContactRequest{UserId: "ann", FirstName: "Ann"})
	room := s.createRoom(ann, "mia", "eve")
	s.Block(mia, eve)
	s.appoint(ann, room, mia, pb.RoomStatus_ADMIN)
	if len(s.seating(mia, room).Blocked) != 1 {
		t.Errorf("the seat is %v, want one that leaves eve out", s.seating(mia, room))
	}
}

func TestRooms_RoleNeedsAcceptance(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	eve := s.SignUp("eve")
	ann := s.SignUp("ann")
	ex := s.SignUp("ex")
	room := s.createRoom(eve, "ann", "ex")
	s.Block(ann, ex)
	s.setStanding(eve, room, "ann", pb.RoomStatus_ADMIN)
	if len(s.ownRooms(ann)) > 0 || len(s.seating(ann, room).Blocked) == 0 {
		t.Fatal("she has the room in her list, or hears whom she has blocked, before she has answered")
	}
	s.setStanding(eve, room, "ann", pb.RoomStatus_KIND_UNSPECIFIED)
	if s.acceptRole(ann, room) == nil {
		t.Error("she accepts an offer that was taken back")
	}
	s.appoint(eve, room, ann, pb.RoomStatus_ADMIN)
	s.setStanding(eve, room, "ex", pb.RoomStatus_ADMIN)
	s.appoint(eve, room, ann, pb.RoomStatus_OWNER)
	if s.acceptRole(ex, room) == nil {
		t.Error("the offer of a former owner still holds")
	}
}

func TestRooms_BlockBetweenOwnerAndAdminEndsRole(t *testing.T) {
	t.Parallel()
	for _, byOwner := range []bool{true, false} {
		s := newServer(t)
		ann, bob := s.SignUp("ann"), s.SignUp("bob")
		room := s.createRoom(ann, "bob")
		s.appoint(ann, room, bob, pb.RoomStatus_ADMIN)
		if byOwner {
			s.Block(ann, bob)
		} else {
			s.Block(bob, ann)
		}
		all := do[*pb.RoomStatusesResponse](s, ann, "Rooms.Statuses", &pb.RoomStatusesRequest{ConversationId: room}).People
		if len(all) != 1 || len(s.ownRooms(bob)) > 0 {
			t.Errorf("by the owner: %v; the standings are %v, and he runs %v", byOwner, all, s.ownRooms(bob))
		}
	}
}

func TestRooms_BlockBeforeTransferEndsRole(t *testing.T) {
	t.Parallel()
	for _, heir := range []string{"ann", "eve"} {
		s := newServer(t)
		first := s.SignUp("olivia")
		ann := s.SignUp("ann")
		eve := s.SignUp("eve")
		room := s.createRoom(first, "ann", "eve")
		s.appoint(first, room, ann, pb.RoomStatus_ADMIN)
		s.appoint(first, room, eve, pb.RoomStatus_ADMIN)
		s.Block(ann, eve)
		s.appoint(first, room, caller(1, heir), pb.RoomStatus_OWNER)
		if all := do[*pb.RoomStatusesResponse](s, first, "Rooms.Statuses", &pb.RoomStatusesRequest{ConversationId: room}).People; len(all) != 2 {
			t.Errorf("%s is the owner, and the standings are %v", heir, all)
		}
	}
}

func TestRooms_MinorCannotAdministerStrangersRoom(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	eve := s.SignUp("eve")
	mia := s.SignUp("mia")
	s.correctToMinor(mia)
	do[*pb.SaveContactResponse](s, mia, "Contacts.Save", &pb.SaveContactRequest{UserId: "ann", FirstName: "Ann"})
	room := s.createRoom(ann, "mia", "eve")
	s.appoint(ann, room, mia, pb.RoomStatus_ADMIN)
	s.appoint(ann, room, eve, pb.RoomStatus_ADMIN)
	s.appoint(ann, room, eve, pb.RoomStatus_OWNER)
	if all := do[*pb.RoomStatusesResponse](s, eve, "Rooms.Statuses", &pb.RoomStatusesRequest{ConversationId: room}).People; len(all) != 2 {
		t.Errorf("the standings are %v; the minor would inherit the words of a stranger", all)
	}
}

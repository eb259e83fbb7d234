package features_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/test/sim"
)

// createRoom creates a room, with the owner and the other users as its occupants.
func (s *server) createRoom(owner entity.Caller, others ...string) uint64 {
	s.T.Helper()
	s.Occupants = sim.RoomOccupants{{}: append([]string{owner.User}, others...)}
	return do[*pb.CreateRoomResponse](s, owner, "Rooms.Create", &pb.CreateRoomRequest{Name: "lobby"}).ConversationId
}

func (s *server) setStanding(c entity.Caller, room uint64, user string, kind pb.RoomStatus_Kind) *entity.Error {
	s.T.Helper()
	_, refused := s.Try(c, "Rooms.SetStatus", &pb.SetRoomStatusRequest{ConversationId: room, UserId: user, Kind: kind})
	return refused
}

// acceptRole accepts an offer to become a room admin.
func (s *server) acceptRole(c entity.Caller, room uint64) *entity.Error {
	s.T.Helper()
	_, refused := s.Try(c, "Rooms.AnswerOffer", &pb.AnswerRoomOfferRequest{ConversationId: room, Accept: pb.RoomStatus_ADMIN})
	return refused
}

// appoint offers a user a role, and has the user accept it.
func (s *server) appoint(owner entity.Caller, room uint64, c entity.Caller, role pb.RoomStatus_Kind) {
	s.T.Helper()
	do[*pb.SetRoomStatusResponse](s, owner, "Rooms.SetStatus", &pb.SetRoomStatusRequest{ConversationId: room, UserId: c.User, Kind: role})
	do[*pb.AnswerRoomOfferResponse](s, c, "Rooms.AnswerOffer", &pb.AnswerRoomOfferRequest{ConversationId: room, Accept: role})
}

func (s *server) ownRooms(c entity.Caller) []*pb.GetRoomResponse {
	s.T.Helper()
	return do[*pb.OwnRoomsResponse](s, c, "Rooms.Own", &pb.OwnRoomsRequest{}).Rooms
}

func (s *server) seating(c entity.Caller, room uint64) *entity.RoomAccess {
	pol, _ := policy.Profile("dev")
	return s.Registry.Position(s.Rows(), entity.Conversation(1, room), c, &pol, 1).RoomAccess
}

func (s *server) seenInRoom(c entity.Caller, room uint64) string {
	s.T.Helper()
	resp := do[*pb.RoomPeopleResponse](s, c, "Rooms.People", &pb.RoomPeopleRequest{ConversationId: room})
	ids := []string{}
	for _, p := range resp.People {
		ids = append(ids, p.UserId)
	}
	return fmt.Sprint(ids, " of ", resp.Count)
}

func TestRooms_SpeakingWritesNothing(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	room := s.createRoom(ann, "bob")
	bursts := ""
	for i, c := range []entity.Caller{caller(1, "bob"), ann, entity.KeyCaller(1, "shop", "")} {
		call, _ := s.Registry.NewCall(s.Registry.ByName("Rooms.Send"), c, &pb.SendToRoomRequest{
			ConversationId: room,
			Content:        pb.TextContent("hello"),
			Priority:       pb.SendToRoomRequest_Priority(i),
		})
		out, err := s.Call(call)
		if err != nil || len(out.Signals) != 1 || len(out.Writes)+len(out.Tells)+len(out.Events) > 0 {
			t.Fatalf("the outcome has %d signals and %d writes (%v, %v); want one signal and nothing else", len(out.Signals), len(out.Writes), out.Err, err)
		}
		for _, q := range out.Quotas {
			bursts += fmt.Sprint(" ", q.Burst, "/", q.Every)
		}
	}
	if want := " 5/1s 40/50ms 5/1s 20/50ms 60/50ms"; bursts != want {
		t.Errorf("the quotas of a normal and a low message, and of a high one of the tenant are%s, want%s", bursts, want)
	}
}

func TestRooms_KeepStrangersFromMinors(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	mia := s.SignUp("mia")
	eve := s.SignUp("eve")
	s.correctToMinor(mia)
	room := s.createRoom(ann, "mia", "eve")
	if _, refused := s.Try(mia, "Rooms.Get", &pb.GetRoomRequest{ConversationId: room}); refused == nil || s.seating(mia, room) != nil {
		t.Error("a minor may enter the room of a stranger")
	}
	do[*pb.SaveContactResponse](s, mia, "Contacts.Save", &pb.SaveContactRequest{UserId: "ann", FirstName: "Ann"})
	if s.seating(mia, room) == nil {
		t.Error("a minor may not enter the room of a contact")
	}
	if got, want := s.seenInRoom(eve, room)+", "+s.seenInRoom(ann, room), "[ann eve] of 3, [ann mia eve] of 3"; got != want {
		t.Errorf("a stranger and a contact see %s, want %s", got, want)
	}
	if got := s.seenInRoom(entity.KeyCaller(1, "shop", "eve"), room); got != "[ann eve] of 3" {
		t.Errorf("a server key sees %s for a stranger, want what she sees", got)
	}
	hers := s.createRoom(eve, "mia")
	hidden := s.setStanding(eve, hers, "mia", pb.RoomStatus_ADMIN)
	absent := s.setStanding(eve, hers, "ann", pb.RoomStatus_ADMIN)
	if hidden == nil || hidden.Msg != absent.Msg {
		t.Errorf("a stranger makes a minor an admin: %v, want %v", hidden, absent)
	}
}

func TestRooms_TrackBlockedSpeakers(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob := s.SignUp("ann"), s.SignUp("bob")
	room := s.createRoom(ann, "bob")
	do[*pb.BlockResponse](s, bob, "Privacy.Block", &pb.BlockRequest{UserId: "ann"})
	if got := s.seating(bob, room); !slices.Equal(got.Blocked, []uint64{ann.Number}) || got.Capacity != 10_000 || len(s.seating(ann, room).Blocked) > 0 {
		t.Errorf("the seating of bob = %v, want 10,000 seats, and that only he does not hear the other", got)
	}
	if s.setStanding(ann, room, "bob", pb.RoomStatus_BANNED) != nil || s.seating(bob, room) != nil {
		t.Error("who is banned may enter")
	}
}

func TestRooms_OldestAdminInheritsFromErasedOwner(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetExternalReply("Accounts.RecordErasure", &pb.RecordErasureResponse{})
	owner := s.SignUp("olivia")
	first := s.SignUp("fiona")
	second := s.SignUp("simon")
	banned := s.SignUp("boris")
	room := s.createRoom(owner, "fiona", "simon")
	do[*pb.SetRoomAttributeResponse](s, owner, "Rooms.SetAttribute", &pb.SetRoomAttributeRequest{ConversationId: room, Key: "topic", Value: "oolong"})
	s.appoint(owner, room, first, pb.RoomStatus_ADMIN)
	s.appoint(owner, room, second, pb.RoomStatus_ADMIN)
	s.setStanding(owner, room, "boris", pb.RoomStatus_BANNED)
	for _, c := range []entity.Caller{banned, owner, second} {
		s.DeleteAccount(c)
		if s.CountRowsWith(c.User) > 0 {
			t.Errorf("%d rows name %s, who was erased", s.CountRowsWith(c.User), c.User)
		}
	}
	if own := s.ownRooms(first); len(own) != 1 || own[0].Status != pb.RoomStatus_OWNER {
		t.Errorf("the rooms of the first admin = %v, want one as its owner", own)
	}
	s.DeleteAccount(first)
	if s.CountRowsWith("lobby")+s.CountRowsWith("oolong")+s.CountRowsWith("fiona") > 0 {
		t.Error("something is left of a room without an owner")
	}
}

func TestRooms_StorageIsLimited(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	key := entity.KeyCaller(1, "shop", "")
	room := s.createRoom(ann)
	until := func(refuses func(i int) *entity.Error) (n int) {
		for n < 2000 && refuses(n) == nil {
			n++
		}
		return n
	}
	admins := until(func(i int) *entity.Error {
		return s.setStanding(key, room, fmt.Sprint("admin", i), pb.RoomStatus_ADMIN)
	})
	attributes := until(func(i int) *entity.Error {
		_, refused := s.Try(ann, "Rooms.SetAttribute", &pb.SetRoomAttributeRequest{
			ConversationId: room,
			Key:            fmt.Sprint(i),
			Value:          strings.Repeat("\x01", 4096),
		})
		return refused
	})
	listed := 0
	for page := (&pb.RoomAttributesResponse{}); listed == 0 || page.Cursor != ""; listed += len(page.Attributes) {
		page = do[*pb.RoomAttributesResponse](s, ann, "Rooms.Attributes", &pb.RoomAttributesRequest{ConversationId: room, Cursor: page.Cursor})
		if entity.EncodedSize(page) > 2*entity.MaxPageBytes {
			t.Fatalf("a page of attributes weighs %d bytes", entity.EncodedSize(page))
		}
	}
	if admins != 99 || attributes != 100 || listed != 100 {
		t.Errorf("%d admins, and %d attributes of which %d are listed; want 99, 100 and 100", admins, attributes, listed)
	}
	s.SignUp("mallory")
	do[*pb.SetRoomStatusResponse](s, ann, "Rooms.SetStatus", &pb.SetRoomStatusRequest{
		ConversationId: room,
		UserId:         "mallory",
		Kind:           pb.RoomStatus_MUTED,
		Seconds:        60,
	})
	named := s.CountRowsWith("mallory")
	s.Wait(2 * time.Hour)
	if s.CountRowsWith("mallory") != named-1 {
		t.Error("the row of a mute stays when it is over")
	}
}

func TestRooms_BanningUnknownIDCreatesNoAccount(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	s.setStanding(ann, s.createRoom(ann), "ghost", pb.RoomStatus_BANNED)
	if s.CountRowsWith("ghost") > 0 {
		t.Errorf("%d rows name somebody who does not exist", s.CountRowsWith("ghost"))
	}
}

func TestRooms_AdminCannotEndOwnersOffer(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	bob := s.SignUp("bob")
	cat := s.SignUp("cat")
	room := s.createRoom(ann, "bob", "cat")
	s.appoint(ann, room, bob, pb.RoomStatus_ADMIN)
	s.setStanding(ann, room, "cat", pb.RoomStatus_ADMIN)
	s.setStanding(bob, room, "cat", pb.RoomStatus_KIND_UNSPECIFIED)
	if refused := s.acceptRole(cat, room); refused != nil {
		t.Error(refused)
	}
}

func TestRooms_BlockedUserIsMutedBeforeRemoval(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob := s.SignUp("ann"), s.SignUp("bob")
	room := s.createRoom(ann, "bob")
	s.Block(ann, bob)
	if _, refused := s.Try(bob, "Rooms.Send", &pb.SendToRoomRequest{ConversationId: room, Content: pb.TextContent("hello")}); refused == nil {
		t.Error("he speaks")
	}
}

func TestRooms_BlockLooksLikeBan(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	bob := s.SignUp("bob")
	eve := s.SignUp("eve")
	room := s.createRoom(ann)
	s.Block(ann, bob)
	s.setStanding(ann, room, "eve", pb.RoomStatus_BANNED)
	for method, req := range map[string]proto.Message{
		"Rooms.Send": &pb.SendToRoomRequest{ConversationId: room, Content: pb.TextContent("hi")}, "Rooms.People": &pb.RoomPeopleRequest{ConversationId: room},
		"Rooms.Change": &pb.ChangeRoomRequest{ConversationId: room}, "Rooms.Dissolve": &pb.DissolveRoomRequest{ConversationId: room},
	} {
		_, blocked := s.Try(bob, method, req)
		if _, banned := s.Try(eve, method, req); blocked.Msg != banned.Msg {
			t.Errorf("%s says %q after a block, and %q after a ban", method, blocked.Msg, banned.Msg)
		}
	}
}

func TestRooms_RecheckedAfterCorrectionToMinor(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	mia := s.SignUp("mia")
	room := s.createRoom(mia)
	var own, guests bool
	s.OnEvent = func(e *entity.Event) {
		if _, ok := e.Body.(*pb.AccessChanged); ok {
			own = own || slices.Contains(e.Audience.Users, mia.Number)
			guests = guests || e.Ref.ID == room && e.Audience.Subscribers
		}
	}
	s.correctToMinor(mia)
	if !own || !guests {
		t.Errorf("her sessions check again = %v, and those in her room = %v", own, guests)
	}
}

func TestRooms_RecheckedWhenMinorsTieEnds(t *testing.T) {
	t.Parallel()
	for _, tie := range []string{"friend", "contact"} {
		s := newServer(t)
		ann, mia := s.SignUp("ann"), s.SignUp("mia")
		s.correctToMinor(mia)
		end := func() {
			do[*pb.RemoveContactResponse](s, mia, "Contacts.Remove", &pb.RemoveContactRequest{UserId: "ann"})
		}
		if tie == "friend" {
			s.befriendIfHeard(mia, ann)
			end = func() { do[*pb.RemoveFriendResponse](s, ann, "Friends.Remove", &pb.RemoveFriendRequest{UserId: "mia"}) }
		} else {
			do[*pb.SaveContactResponse](s, mia, "Contacts.Save", &pb.SaveContactRequest{UserId: "ann", FirstName: "Ann"})
		}
		annsRoom, miasRoom := s.createRoom(ann), s.createRoom(mia)
		if s.seating(mia, annsRoom) == nil || s.seating(ann, miasRoom) == nil {
			t.Fatalf("a %s may not enter", tie)
		}
		var own, guests bool
		s.OnEvent = func(e *entity.Event) {
			if _, ok := e.Body.(*pb.AccessChanged); ok {
				own = own || slices.Contains(e.Audience.Users, mia.Number)
				guests = guests || e.Ref.ID == miasRoom && e.Audience.Subscribers
			}
		}
		end()
		if !own || !guests || s.seating(mia, annsRoom) != nil {
			t.Errorf("without the %s, her sessions check again = %v, and those in her room = %v", tie, own, guests)
		}
	}
}

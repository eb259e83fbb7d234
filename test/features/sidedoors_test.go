package features_test

import (
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

func TestDeletingACommentDoesNotBringBackARingThatABlockHasDropped(t *testing.T) {
	p := newPocket(t)
	_, _, thread := p.discussion()
	p.say("ann", thread, "@bob one")
	p.want("a mention", mentioned)
	second := p.say("ann", thread, "@bob two")
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	p.after(time.Minute)
	p.run("ann", "Messages.Revoke", "conversation_id: %d seq: %d", thread, second)
	p.after(time.Hour)
	p.want("an hour after the block", takenBack)
}

func TestAMinorWhoIsAnAdminEntersOnlyTheRoomOfSomebodyClose(t *testing.T) {
	s := newServer(t)
	eve, mia := s.signUp("eve"), s.signUp("mia")
	room := s.openRoom(eve, "mia")
	s.appoint(eve, room, mia, pb.RoomStanding_ADMIN)
	if s.turnsOutAMinor(mia); s.seating(mia, room) != nil {
		t.Error("a minor may enter the room of a stranger")
	}
	do[*pb.SaveContactResponse](s, mia, "Contacts.Save", &pb.SaveContactRequest{UserId: "eve", FirstName: "Eve"})
	if s.seating(mia, room) == nil {
		t.Error("a minor may not enter the room of a contact")
	}
	if s.block(mia, eve); s.seating(mia, room) != nil {
		t.Error("a minor may enter, and hears an owner whom they have blocked")
	}
}

func TestTheRoomOfAMinorIsOnlyForThoseWhoMayWriteToThem(t *testing.T) {
	s := newServer(t)
	eve, mia := s.signUp("eve"), s.signUp("mia")
	room := s.openRoom(eve, "mia")
	s.appoint(eve, room, mia, pb.RoomStanding_ADMIN)
	s.appoint(eve, room, mia, pb.RoomStanding_OWNER)
	if s.turnsOutAMinor(mia); s.seating(eve, room) != nil || s.seating(mia, room) == nil {
		t.Error("a stranger may enter the room of a minor, or the minor may not")
	}
	do[*pb.SaveContactResponse](s, mia, "Contacts.Save", &pb.SaveContactRequest{UserId: "eve", FirstName: "Eve"})
	if s.seating(eve, room) == nil {
		t.Error("a contact may not enter")
	}
}

// A family has a minor who needs a guardian, and two adults.
type family struct {
	*server
	kim, mum, ex entity.Caller
}

func newFamily(t *testing.T) family {
	f := family{server: newServer(t)}
	policy, _ := entity.Profile("kaliu")
	f.Policy(policy)
	f.kim, _ = f.born("kim", "2011-06-15")
	f.mum, _ = f.born("mum", adult)
	f.ex, _ = f.born("ex", adult)
	f.kim.Device, f.mum.Device, f.ex.Device = "kim's", "mum's", "ex's"
	return f
}

func (f family) code(renew bool) string {
	f.Advance(time.Second)
	return do[*pb.InviteGuardianResponse](f.server, f.kim, "Guardians.Invite", &pb.InviteGuardianRequest{Renew: renew}).Code
}

func (f family) accepts(c entity.Caller, code string) bool {
	_, refused := f.try(c, "Guardians.Accept", &pb.AcceptGuardianRequest{Code: code})
	return refused == nil
}

func TestAMinorCanEndACodeThatTheWrongPersonHas(t *testing.T) {
	for name, end := range map[string]func(f family){
		"by a new one": func(f family) { f.code(true) },
		"by signing out": func(f family) {
			serverCalls[*pb.ConnectDeviceResponse](f.server, entity.UserCaller(1, "kim", "lost"), &pb.ConnectDeviceRequest{})
			do[*pb.SignOutDeviceResponse](f.server, f.kim, "Devices.SignOut", &pb.SignOutDeviceRequest{Which: &pb.SignOutDeviceRequest_DeviceId{DeviceId: "lost"}})
		},
		"by a block": func(f family) {
			f.block(f.kim, f.ex)
			f.accepts(f.mum, f.code(false))
			do[*pb.WithdrawGuardianResponse](f.server, f.mum, "Guardians.Withdraw", &pb.WithdrawGuardianRequest{UserId: "kim"})
		},
	} {
		f := newFamily(t)
		f.accepts(f.mum, f.code(false))
		old := f.code(false)
		if again := f.code(false); again != old {
			t.Errorf("a page that is loaded again shows the code %s, want %s", again, old)
		}
		end(f)
		if _, refused := f.try(f.ex, "Guardians.Show", &pb.ShowGuardianCodeRequest{Code: old}); refused == nil || f.accepts(f.ex, old) {
			t.Errorf("%s: the code still works", name)
		}
	}
}

func TestWhomAMinorHasBlockedDoesNotReplaceTheirGuardian(t *testing.T) {
	f := newFamily(t)
	f.accepts(f.mum, f.code(false))
	f.block(f.kim, f.ex)
	if code := f.code(false); f.accepts(f.ex, code) || !f.accepts(f.mum, code) {
		t.Error("a later code works for somebody who is blocked, or not for somebody else")
	}
}

func TestAMinorWhoIsAnAdminDoesNotHearWhomTheyHaveBlocked(t *testing.T) {
	s := newServer(t)
	ann, eve, mia := s.signUp("ann"), s.signUp("eve"), s.signUp("mia")
	s.turnsOutAMinor(mia)
	do[*pb.SaveContactResponse](s, mia, "Contacts.Save", &pb.SaveContactRequest{UserId: "ann", FirstName: "Ann"})
	room := s.openRoom(ann, "mia", "eve")
	s.block(mia, eve)
	if s.appoint(ann, room, mia, pb.RoomStanding_ADMIN); len(s.seating(mia, room).Blocked) != 1 {
		t.Errorf("the seat is %v, want one that leaves eve out", s.seating(mia, room))
	}
}

func TestABlockedModeratorDoesNotRewriteAComment(t *testing.T) {
	d := newDiscussion(t, 3)
	ex, author := d.people[0], d.people[1]
	thread := do[*pb.OpenThreadResponse](d.server, ex, "Comments.Open", &pb.OpenThreadRequest{ConversationId: d.tribe, Seq: d.send(author, d.tribe, "mine")}).ConversationId
	seq := d.send(ex, thread, "before")
	d.block(author, ex)
	if _, err := d.try(ex, "Messages.Edit", &pb.EditRequest{ConversationId: thread, Seq: seq, Content: say("lies")}); err == nil {
		t.Error("they have rewritten it")
	}
}

func TestNobodyRunsARoomWithoutAcceptingIt(t *testing.T) {
	s := newServer(t)
	eve, ann, ex := s.signUp("eve"), s.signUp("ann"), s.signUp("ex")
	room := s.openRoom(eve, "ann", "ex")
	s.block(ann, ex)
	s.setStanding(eve, room, "ann", pb.RoomStanding_ADMIN)
	if len(s.ownRooms(ann)) > 0 || len(s.seating(ann, room).Blocked) == 0 {
		t.Fatal("she has the room in her list, or hears whom she has blocked, before she has answered")
	}
	s.setStanding(eve, room, "ann", pb.RoomStanding_KIND_UNSPECIFIED)
	if s.acceptRole(ann, room) == nil {
		t.Error("she accepts an offer that was taken back")
	}
	s.appoint(eve, room, ann, pb.RoomStanding_ADMIN)
	s.setStanding(eve, room, "ex", pb.RoomStanding_ADMIN)
	s.appoint(eve, room, ann, pb.RoomStanding_OWNER)
	if s.acceptRole(ex, room) == nil {
		t.Error("the offer of a former owner still holds")
	}
}

func TestABlockBetweenTheOwnerAndAnAdminEndsTheRole(t *testing.T) {
	for _, byOwner := range []bool{true, false} {
		s := newServer(t)
		ann, bob := s.signUp("ann"), s.signUp("bob")
		room := s.openRoom(ann, "bob")
		s.appoint(ann, room, bob, pb.RoomStanding_ADMIN)
		if byOwner {
			s.block(ann, bob)
		} else {
			s.block(bob, ann)
		}
		all := do[*pb.RoomStandingsResponse](s, ann, "Rooms.Standings", &pb.RoomStandingsRequest{ConversationId: room}).People
		if len(all) != 1 || len(s.ownRooms(bob)) > 0 {
			t.Errorf("by the owner: %v; the standings are %v, and he runs %v", byOwner, all, s.ownRooms(bob))
		}
	}
}

func TestABlockEndsARoleAlsoIfItIsOlderThanTheOwner(t *testing.T) {
	for _, heir := range []string{"ann", "eve"} {
		s := newServer(t)
		first, ann, eve := s.signUp("olivia"), s.signUp("ann"), s.signUp("eve")
		room := s.openRoom(first, "ann", "eve")
		s.appoint(first, room, ann, pb.RoomStanding_ADMIN)
		s.appoint(first, room, eve, pb.RoomStanding_ADMIN)
		s.block(ann, eve)
		s.appoint(first, room, caller(1, heir), pb.RoomStanding_OWNER)
		if all := do[*pb.RoomStandingsResponse](s, first, "Rooms.Standings", &pb.RoomStandingsRequest{ConversationId: room}).People; len(all) != 2 {
			t.Errorf("%s is the owner, and the standings are %v", heir, all)
		}
	}
}

func TestAMinorIsNoAdminOfTheRoomOfAStranger(t *testing.T) {
	s := newServer(t)
	ann, eve, mia := s.signUp("ann"), s.signUp("eve"), s.signUp("mia")
	s.turnsOutAMinor(mia)
	do[*pb.SaveContactResponse](s, mia, "Contacts.Save", &pb.SaveContactRequest{UserId: "ann", FirstName: "Ann"})
	room := s.openRoom(ann, "mia", "eve")
	s.appoint(ann, room, mia, pb.RoomStanding_ADMIN)
	s.appoint(ann, room, eve, pb.RoomStanding_ADMIN)
	s.appoint(ann, room, eve, pb.RoomStanding_OWNER)
	if all := do[*pb.RoomStandingsResponse](s, eve, "Rooms.Standings", &pb.RoomStandingsRequest{ConversationId: room}).People; len(all) != 2 {
		t.Errorf("the standings are %v; the minor would inherit the words of a stranger", all)
	}
}

func TestTheBioOfSomebodyWhoIsBlockedIsNotShown(t *testing.T) {
	s := newServer(t)
	ann, ex, bio := s.signUp("ann"), s.signUp("ex"), "Ann, answer me"
	s.send(ex, s.openDirect(ann, ex), "hi")
	s.block(ann, ex)
	do[*pb.ChangeProfileResponse](s, ex, "Profiles.Change", &pb.ChangeProfileRequest{FirstName: &ex.User, Bio: &bio})
	if card := do[*pb.GetPeopleResponse](s, ann, "People.Get", &pb.GetPeopleRequest{UserIds: []string{"ex"}}).People[0]; card.Bio != "" {
		t.Errorf("she reads %q", card.Bio)
	}
}

func TestTheAnnouncementOfATribeIsNotForStrangers(t *testing.T) {
	p := newPocket(t)
	tribe := p.tribe()
	p.run("ann", "Groups.Change", `conversation_id: %d announcement: "tulips"`, tribe)
	p.signUp("zoe")
	for who, want := range map[string]string{"bob": "tulips", "zoe": ""} {
		if got := p.run(who, "Groups.Get", "conversation_id: %d", tribe).(*pb.GetGroupResponse).Announcement; got != want {
			t.Errorf("%s reads %q, want %q", who, got, want)
		}
	}
	p.run("ann", "Tribes.Dissolve", "conversation_id: %d", tribe)
	if p.after(400 * 24 * time.Hour); p.rowsWith("tulips") > 0 {
		t.Errorf("%d rows have it after the end of the tribe", p.rowsWith("tulips"))
	}
}

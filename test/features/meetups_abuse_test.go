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
)

func (o *meetupFixture) create(by entity.Caller, req *pb.CreateMeetupRequest) uint64 {
	o.T.Helper()
	return do[*pb.CreateMeetupResponse](o.server, by, "Meetups.Create", o.withDefaults(req)).Seq
}

func (o *meetupFixture) attend(who entity.Caller, date, guests uint32) (*pb.Attendance, *entity.Error) {
	reply, refused := o.Try(who, "Meetups.Answer", &pb.AnswerMeetupRequest{
		ConversationId: o.tribe,
		Seq:            o.seq,
		Date:           date,
		State:          pb.Attendance_GOING,
		Guests:         guests,
	})
	resp, _ := reply.(*pb.AnswerMeetupResponse)
	return resp.GetMine(), refused
}

// address returns the meetup's address as a user sees it, or "" if it is hidden from them.
func (o *meetupFixture) address(who entity.Caller) string {
	reply, _ := o.Try(who, "Meetups.Get", &pb.GetMeetupRequest{ConversationId: o.tribe, Seq: o.seq})
	resp, _ := reply.(*pb.GetMeetupResponse)
	return resp.GetMeetup().GetAddress()
}

func (s *server) notices(who entity.Caller) []*pb.PostNotice {
	return do[*pb.ActivityResponse](s, who, "Notices.List", &pb.ActivityRequest{}).Notices
}

func (s *server) calendars(who entity.Caller) int {
	return len(do[*pb.ListCalendarsResponse](s, who, "Calendars.List", &pb.ListCalendarsRequest{}).Calendars)
}

func TestMeetups_OpeningTribeRevealsNoAddressOfMinor(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 2, &pb.CreateMeetupRequest{})
	owner := o.people[0]
	kid := o.people[1]
	stranger := o.SignUp("stranger")
	show := func(to pb.Conversation_Visibility) (refused *entity.Error) {
		_, refused = o.Try(owner, "Tribes.Change", &pb.ChangeTribeRequest{ConversationId: o.tribe, Visibility: to})
		return refused
	}
	if refused := show(pb.Conversation_HIDDEN); refused != nil {
		t.Fatal(refused)
	}
	o.correctToMinor(kid)
	o.seq = o.create(kid, &pb.CreateMeetupRequest{Title: "My birthday", Address: "my home"})
	if refused := show(pb.Conversation_PUBLIC); refused != nil {
		t.Fatal(refused)
	}
	o.WaitAndSettle(time.Second)
	o.Join(stranger, o.tribe)
	_, _ = o.attend(stranger, 1, 0)
	if o.address(stranger) != "" {
		t.Errorf("a stranger has joined, and reads where a minor will be: %q", o.address(stranger))
	}
}

func TestMeetups_AddressCannotMessageMinor(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 3, &pb.CreateMeetupRequest{})
	owner := o.people[0]
	stranger := o.people[1]
	kid := o.people[2]
	o.correctToMinor(kid)
	o.seq = o.create(stranger, &pb.CreateMeetupRequest{Seats: 1})
	if _, refused := o.attend(kid, 1, 0); refused == nil {
		t.Error("a minor gets a seat at the address of somebody who is no friend")
	}
	do[*pb.ChangeMeetupResponse](o.server, stranger, "Meetups.Change", &pb.ChangeMeetupRequest{ConversationId: o.tribe, Seq: o.seq, Address: proto.String("")})
	o.rsvp(kid, pb.Attendance_GOING)
	const words = "come alone, and tell nobody"
	_, _ = o.Try(stranger, "Meetups.Change", &pb.ChangeMeetupRequest{ConversationId: o.tribe, Seq: o.seq, Address: proto.String(words)})
	if o.address(kid) == words && o.address(owner) != words && !strings.Contains(o.adminLog(owner, o.tribe), words) {
		t.Errorf("a minor reads %q from somebody who is no friend, and no moderator can", words)
	}
}

func TestMeetups_TokenTheftRevokesCalendars(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.run("dora", "Logins.SignInDevice", `first {id: 1 credential {method: MAIL name: "+mail"}} create: true`)
	p.run("dora", "Calendars.Open", `request_id: "1"`)
	p.run("dora", "Logins.Rotate", "login: 1 request: 7")
	if p.run("dora", "Logins.Rotate", "login: 1 request: 8").(*pb.RotateResponse).IssuedAt != 0 {
		t.Fatal("the device was not signed out")
	}
	if p.calendars(caller(1, "dora")) > 0 {
		t.Error("the device was signed out because two people had its token, and the address that both could read still works")
	}
}

func TestMeetups_BannedOrganisersDoNotUseQuota(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 6, &pb.CreateMeetupRequest{})
	for _, p := range o.people[1:] {
		for range 20 {
			_, _ = o.Try(p, "Meetups.Create", o.withDefaults(&pb.CreateMeetupRequest{
				Starts:  "2027-12-01T10:00",
				Ends:    "2027-12-01T11:00",
				Readers: &pb.Readers{Kind: pb.Readers_ONLY_ME},
			}))
		}
		o.ban(p)
	}
	o.WaitAndSettle(time.Second)
	_, refused := o.Try(o.people[0], "Meetups.Create", o.withDefaults(&pb.CreateMeetupRequest{}))
	if seen := do[*pb.ListMeetupsResponse](o.server, o.people[0], "Meetups.List", &pb.ListMeetupsRequest{ConversationId: o.tribe}); refused != nil {
		t.Errorf("the owner sees %d meetups, all others were called off, and one more is refused: %v", len(seen.Meetups), refused)
	}
}

func TestMeetups_OrganiserCannotSpamPushes(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	p.run("bob", "Dialogs.SetMuted", "conversation_id: %d until: %d", tribe, time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli())
	seq := p.run("ann", "Meetups.Create",
		`conversation_id: %d title: "Walk" zone: "UTC" starts: "2026-01-09T10:00" ends: "2026-01-09T11:00"`,
		tribe).(*pb.CreateMeetupResponse).Seq
	p.run("bob", "Meetups.Answer", "conversation_id: %d seq: %d state: MAYBE", tribe, seq)
	pushes := 0
	for i := range 50 {
		_, _ = p.Try(caller(1, "ann"), "Meetups.Change", &pb.ChangeMeetupRequest{
			ConversationId: tribe,
			Seq:            seq,
			Address:        proto.String(fmt.Sprint("door ", i)),
		})
		p.moveTime(time.Second)
		pushes += len(p.deliver(p.dueDevices()))
	}
	if pushes > 10 {
		t.Errorf("%d pushes within a minute from a muted tribe, about an address that this person cannot read", pushes)
	}
}

func TestMeetups_ReminderDoesNotHideCancellation(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 2, &pb.CreateMeetupRequest{Recurrence: "FREQ=DAILY;COUNT=2"})
	_, _ = o.attend(o.people[1], 1, 0)
	_, _ = o.attend(o.people[1], 2, 0)
	do[*pb.CancelMeetupResponse](o.server, o.people[0], "Meetups.Cancel", &pb.CancelMeetupRequest{ConversationId: o.tribe, Seq: o.seq, Date: 2})
	o.WaitAndSettle(9 * 24 * time.Hour)
	if all := o.notices(o.people[1]); !slices.ContainsFunc(all, func(n *pb.PostNotice) bool { return n.Why == pb.PostNotice_CANCELLED }) {
		t.Errorf("they have not looked yet, and find only %v", all)
	}
}

func TestMeetups_UnreadReminderDoesNotHideMention(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 2, &pb.CreateMeetupRequest{})
	o.rsvp(o.people[1], pb.Attendance_GOING)
	o.WaitAndSettle(9 * 24 * time.Hour)
	before := fmt.Sprint(o.notices(o.people[1]))
	thread := do[*pb.OpenThreadResponse](o.server, o.people[0], "Comments.Open", &pb.OpenThreadRequest{ConversationId: o.tribe, Seq: o.seq}).ConversationId
	do[*pb.SendResponse](o.server, o.people[0], "Messages.Send", &pb.SendRequest{
		ConversationId: thread,
		Content:        textWithEntity("bring the key", "mention", o.people[1].User),
	})
	if after := fmt.Sprint(o.notices(o.people[1])); after == before {
		t.Errorf("after a mention there is still only %s", after)
	}
}

func TestMeetups_SeatRequiresReadAccess(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 4, &pb.CreateMeetupRequest{Seats: 1})
	for _, p := range o.people[1:] {
		o.rsvp(p, pb.Attendance_GOING)
	}
	o.Block(o.people[0], o.people[2])
	o.rsvp(o.people[1], pb.Attendance_NOT_GOING)
	o.WaitAndSettle(time.Second)
	if o.get(o.people[3]).Mine.State != pb.Attendance_GOING {
		t.Errorf("the next who can read it has %v, and somebody who cannot is told %v", o.get(o.people[3]).Mine, o.notices(o.people[2]))
	}
}

func TestMeetups_BlockerIsHiddenFromOrganiser(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 3, &pb.CreateMeetupRequest{})
	organiser, guest := o.people[1], o.people[2]
	o.seq = o.create(organiser, &pb.CreateMeetupRequest{})
	o.rsvp(guest, pb.Attendance_GOING)
	o.Block(guest, organiser)
	o.WaitAndSettle(time.Second)
	listed := do[*pb.MeetupAttendeesResponse](o.server, organiser, "Meetups.Attendees", &pb.MeetupAttendeesRequest{ConversationId: o.tribe, Seq: o.seq}).People
	if own := do[*pb.MyMeetupsResponse](o.server, guest, "Meetups.Mine", &pb.MyMeetupsRequest{}).Meetups; len(listed) > 0 && len(own) == 0 {
		t.Errorf("the organiser still sees %v, who has no list in which to find that seat and give it back", listed)
	}
}

func TestMeetups_AddedGuestsDoNotJumpWaitlist(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 4, &pb.CreateMeetupRequest{Seats: 3, Guests: 2})
	_, _ = o.attend(o.people[1], 1, 2)
	_, _ = o.attend(o.people[2], 1, 0)
	_, _ = o.attend(o.people[3], 1, 0)
	_, _ = o.attend(o.people[2], 1, 2)
	o.rsvp(o.people[1], pb.Attendance_NOT_GOING)
	if got := o.get(o.people[3]).Mine; got.State != pb.Attendance_GOING {
		t.Errorf("the second of those who waited has %v: two guests who were added later have the seats", got)
	}
}

func TestMeetups_SeatAdmitsOnePerson(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 2, &pb.CreateMeetupRequest{Seats: 1})
	o.WaitAndSettle((9*24 + 9) * time.Hour)
	entered := 0
	for range 3 {
		_, _ = o.attend(o.people[1], 1, 0)
		reply, refused := o.Try(o.people[0], "Meetups.CheckIn", &pb.CheckInRequest{
			ConversationId: o.tribe,
			Seq:            o.seq,
			Code:           o.get(o.people[1]).Mine.GetCode(),
		})
		if refused == nil && !reply.(*pb.CheckInResponse).Again {
			entered++
		}
		_, _ = o.Try(o.people[1], "Meetups.Answer", &pb.AnswerMeetupRequest{ConversationId: o.tribe, Seq: o.seq})
	}
	if entered != 1 {
		t.Errorf("one person with one seat has had %d codes that were new at check-in", entered)
	}
}

func TestMeetups_BanningModeratorLearnsOfLostSeat(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 2, &pb.CreateMeetupRequest{})
	o.seq = o.create(o.people[1], &pb.CreateMeetupRequest{})
	o.rsvp(o.people[0], pb.Attendance_GOING)
	o.ban(o.people[1])
	o.WaitAndSettle(time.Second)
	if o.countNotified(pb.PostNotice_CANCELLED) != 1 {
		t.Errorf("they find %v", o.notices(o.people[0]))
	}
}

// newFullMeetupFixture returns a tribe with the maximum number of meetups, organized by the second user, an admin. That
// user has seats on 120 dates, for which the third user is on the waiting list.
func newFullMeetupFixture(t *testing.T) *meetupFixture {
	o := &meetupFixture{tribeFixture: newTribeFixture(t, 3)}
	o.SetLimits(minimumLimits)
	do[*pb.SetRoleResponse](o.server, o.people[0], "Groups.SetRole", &pb.SetRoleRequest{ConversationId: o.tribe, UserId: o.people[1].User, Role: pb.Role_ADMIN})
	for i := range 300 {
		if i == 100 || i == 200 {
			o.WaitAndSettle(24 * time.Hour)
		}
		day := fmt.Sprintf("2026-01-%02d", 1+i/100)
		o.seq = o.create(o.people[1], &pb.CreateMeetupRequest{Seats: 1, Starts: day + "T20:00", Ends: day + "T21:00"})
		if i >= 180 {
			o.rsvp(o.people[1], pb.Attendance_GOING)
			o.rsvp(o.people[2], pb.Attendance_GOING)
		}
	}
	return o
}

func TestMeetups_BusiestMemberLeavesWithinMinimumLimits(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	t.Run("ban", func(t *testing.T) {
		o := newFullMeetupFixture(t)
		o.ban(o.people[1])
	})
	t.Run("erasure", func(t *testing.T) {
		o := newFullMeetupFixture(t)
		o.DeleteAccount(o.people[1])
		o.WaitAndSettle(time.Minute)
		if o.CountRowsWith("canary") > 0 {
			t.Errorf("%d rows still have their addresses", o.CountRowsWith("canary"))
		}
	})
}

func TestMeetups_ListsHundredTribesWithinMinimumLimits(t *testing.T) {
	t.Parallel()
	o := &meetupFixture{tribeFixture: newTribeFixture(t, 2)}
	o.SetLimits(minimumLimits)
	for i := range 99 {
		o.createTribeWithPost(fmt.Sprintf("Club %c%c", 'a'+i/10, 'a'+i%10) + strings.Repeat("x", i%90))
		o.seq = o.create(o.people[0], &pb.CreateMeetupRequest{})
		o.rsvp(o.people[1], pb.Attendance_GOING)
	}
	if _, refused := o.Try(o.people[1], "Meetups.Mine", &pb.MyMeetupsRequest{}); refused != nil {
		t.Errorf("the list: %v", refused)
	}
	out := o.CallInternal(o.people[1], "Calendars.Read", &pb.ReadCalendarRequest{})
	if out.Err != nil || strings.Count(fmt.Sprint(out.Reply), "BEGIN:VEVENT") != 99 {
		t.Errorf("the calendar has %d of 99 dates: %v", strings.Count(fmt.Sprint(out.Reply), "BEGIN:VEVENT"), out.Err)
	}
}

func TestMeetups_RemindsFollowersWithinMinimumLimits(t *testing.T) {
	t.Parallel()
	o := &meetupFixture{tribeFixture: newTribeFixture(t, 121)}
	o.SetLimits(minimumLimits)
	do[*pb.SetPrivacyResponse](o.server, o.people[0], "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_FOLLOW, Audience: pb.Audience_EVERYBODY})
	o.seq = o.create(o.people[0], &pb.CreateMeetupRequest{Readers: &pb.Readers{Kind: pb.Readers_FOLLOWERS}})
	for _, p := range o.people[1:] {
		o.follow(p, o.people[0].User)
		o.rsvp(p, pb.Attendance_GOING)
	}
	o.WaitAndSettle(9 * 24 * time.Hour)
	if o.countNotified(pb.PostNotice_TOMORROW) != 120 {
		t.Errorf("%d of 120 were reminded", o.countNotified(pb.PostNotice_TOMORROW))
	}
}

func TestMeetups_FullCalendarOmitsLatestDates(t *testing.T) {
	t.Parallel()
	o := &meetupFixture{tribeFixture: newTribeFixture(t, 1)}
	daily := "FREQ=DAILY;COUNT=53"
	o.create(o.people[0], &pb.CreateMeetupRequest{Title: "Soon", Recurrence: daily})
	for _, name := range strings.Fields("Hikers Bakers Singers Readers Runners Divers Climbers Dancers Gardeners") {
		o.createTribeWithPost(name)
		o.create(o.people[0], &pb.CreateMeetupRequest{Starts: "2027-01-10T10:00", Ends: "2027-01-10T12:00", Recurrence: daily})
	}
	calendar := o.CallInternal(o.people[0], "Calendars.Read", &pb.ReadCalendarRequest{}).Reply.(*pb.ReadCalendarResponse).Calendar
	if n := strings.Count(calendar, "SUMMARY:Soon"); n != 53 {
		t.Errorf("it has %d of the 53 next dates, and %d of the next year", n, strings.Count(calendar, "SUMMARY:Paddle"))
	}
}

func TestMeetups_FastClockDropsNoSeatSilently(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 2, &pb.CreateMeetupRequest{})
	o.rsvp(o.people[1], pb.Attendance_GOING)
	o.WaitAndSettle(60 * 24 * time.Hour)
	o.WaitAndSettle(-60 * 24 * time.Hour)
	if err := o.RerunTimers(); err != nil {
		t.Fatal(err)
	}
	got := o.get(o.people[1])
	if _, refused := o.attend(o.people[1], 1, 0); refused != nil && !got.Cancelled {
		t.Errorf("it is nine days ahead and not called off, they have %v and the notices %v, and an answer gets: %v", got.Mine, o.notices(o.people[1]), refused)
	}
}

func TestMeetups_RemainingAudienceKeepsSeats(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 3, &pb.CreateMeetupRequest{Seats: 1})
	o.rsvp(o.people[1], pb.Attendance_GOING)
	o.rsvp(o.people[2], pb.Attendance_GOING)
	readers := &pb.Readers{Kind: pb.Readers_CHOSEN, UserIds: []string{o.people[2].User}}
	do[*pb.ChangePostResponse](o.server, o.people[0], "Posts.Change", &pb.ChangePostRequest{ConversationId: o.tribe, Seq: o.seq, Readers: readers})
	o.WaitAndSettle(time.Second)
	if o.get(o.people[2]).Mine.State != pb.Attendance_GOING {
		t.Errorf("the only one who can read it has %v", o.get(o.people[2]).Mine)
	}
}

func TestMeetups_NewAddressNotifiesOnceForAllDates(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 2, &pb.CreateMeetupRequest{Recurrence: "FREQ=DAILY;COUNT=4"})
	for date := range uint32(3) {
		_, _ = o.attend(o.people[1], date+2, 0)
	}
	do[*pb.ChangeMeetupResponse](o.server, o.people[0], "Meetups.Change", &pb.ChangeMeetupRequest{
		ConversationId: o.tribe,
		Seq:            o.seq,
		Address:        proto.String("The bridge"),
	})
	o.WaitAndSettle(time.Second)
	if all := o.notices(o.people[1]); len(all) != 1 || all[0].Date != 2 {
		t.Errorf("they find %v, want one notice about their first date", all)
	}
}

func TestMeetups_BlockedModeratorGetsNoSeatOrAddress(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	seq := p.run("bob", "Meetups.Create",
		`conversation_id: %d title: "Dinner" zone: "UTC" starts: "2026-01-03T10:00" ends: "2026-01-03T11:00" address: "5 Elm St"`,
		tribe).(*pb.CreateMeetupResponse).Seq
	going := &pb.AnswerMeetupRequest{ConversationId: tribe, Seq: seq, State: pb.Attendance_GOING}
	p.runAsServer("ann", going)
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	_, refused := p.Try(caller(1, "ann"), "Meetups.Answer", going)
	got := p.run("ann", "Meetups.Get", "conversation_id: %d seq: %d", tribe, seq).(*pb.GetMeetupResponse).Meetup
	if refused == nil || got.Address != "" || got.Going != 0 {
		t.Errorf("her answer gets %v and she sees %v, want a refusal, no address and no seat", refused, got)
	}
}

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
	"kith.example/gateway/wire"
)

// meetupFixture is a tribeFixture with a meetup on 10 January 2026, organised by the first member.
// Steps have the minimum limits.
type meetupFixture struct {
	*tribeFixture
	seq uint64
}

func newMeetupFixture(t *testing.T, members int, req *pb.CreateMeetupRequest) *meetupFixture {
	o := &meetupFixture{tribeFixture: newTribeFixture(t, members)}
	pol, _ := policy.Profile("dev")
	entity.StepWrites.Set(&pol, 1000)
	entity.StepReads.Set(&pol, 2000)
	o.SetPolicy(pol)
	o.seq = do[*pb.CreateMeetupResponse](o.server, o.people[0], "Meetups.Create", o.withDefaults(req)).Seq
	return o
}

func (o *meetupFixture) withDefaults(req *pb.CreateMeetupRequest) *pb.CreateMeetupRequest {
	all := &pb.CreateMeetupRequest{
		ConversationId: o.tribe,
		Title:          "Paddle",
		Address:        "canary lane",
		Zone:           "UTC",
		Starts:         "2026-01-10T10:00",
		Ends:           "2026-01-10T12:00",
	}
	proto.Merge(all, req)
	return all
}

func (o *meetupFixture) rsvp(who entity.Caller, state pb.Attendance_State) *pb.Attendance {
	return do[*pb.AnswerMeetupResponse](o.server, who, "Meetups.Answer", &pb.AnswerMeetupRequest{ConversationId: o.tribe, Seq: o.seq, State: state}).Mine
}

func (o *meetupFixture) get(who entity.Caller) *pb.MeetupItem {
	return do[*pb.GetMeetupResponse](o.server, who, "Meetups.Get", &pb.GetMeetupRequest{ConversationId: o.tribe, Seq: o.seq}).Meetup
}

// countNotified counts the users whose latest notice has the given reason.
func (o *meetupFixture) countNotified(why pb.PostNotice_Why) (n int) {
	for _, p := range o.people {
		if all := do[*pb.ActivityResponse](o.server, p, "Notices.List", &pb.ActivityRequest{}).Notices; len(all) > 0 && all[0].Why == why {
			n++
		}
	}
	return n
}

func TestMeetups_LargeWaitlistIsProcessedInPages(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	o := newMeetupFixture(t, 351, &pb.CreateMeetupRequest{Seats: 10})
	for i, p := range o.people[1:] {
		if got, want := o.rsvp(p, pb.Attendance_GOING).Place, max(0, i-9); int(got) != want {
			t.Fatalf("person %d waits on place %d, want %d", i, got, want)
		}
	}
	do[*pb.ChangeMeetupResponse](o.server, o.people[0], "Meetups.Change", &pb.ChangeMeetupRequest{
		ConversationId: o.tribe,
		Seq:            o.seq,
		Seats:          proto.Uint32(330),
	})
	o.WaitAndSettle(time.Second)
	last, next := o.get(o.people[330]), o.get(o.people[331])
	if last.Going != 330 || last.Address == "" || next.Mine.Place != 1 || next.Address != "" ||
		o.countNotified(pb.PostNotice_SEATED) != 320 {
		t.Errorf("with 330 seats %d were told, the last to get one has %v, and the next %v", o.countNotified(pb.PostNotice_SEATED), last, next)
	}
	o.WaitAndSettle(9 * 24 * time.Hour)
	if o.countNotified(pb.PostNotice_TOMORROW) != 330 {
		t.Errorf("%d were reminded, want the 330 with seats", o.countNotified(pb.PostNotice_TOMORROW))
	}
	o.WaitAndSettle(31 * 24 * time.Hour)
	if got := o.get(o.people[330]); got.Going+got.Waiting > 0 || got.Mine != nil || o.CountRowsWith("canary")+o.verify("at the end") > 0 {
		t.Errorf("a month later there is %v, and %d rows have the address", got, o.CountRowsWith("canary"))
	}
}

// All tells of a tribe share one queue, so a flood of rescheduling notices would delay bans and erasures.
func TestMeetups_RepeatedReschedulingNotifiesOnce(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 200, &pb.CreateMeetupRequest{})
	for _, p := range o.people[1:] {
		o.rsvp(p, pb.Attendance_GOING)
	}
	for minute := range 10 {
		starts := fmt.Sprintf("2026-01-10T11:0%d", minute)
		do[*pb.MoveMeetupResponse](o.server, o.people[0], "Meetups.Move", &pb.MoveMeetupRequest{
			ConversationId: o.tribe,
			Seq:            o.seq,
			Starts:         starts,
			Ends:           "2026-01-10T12:00",
		})
	}
	if n := o.countNotified(pb.PostNotice_RESCHEDULED); n != 30 {
		t.Errorf("the moves themselves have told %d people, want one page", n)
	}
	o.WaitAndSettle(time.Second)
	if o.countNotified(pb.PostNotice_RESCHEDULED) != 199 {
		t.Errorf("%d were told, want all 199", o.countNotified(pb.PostNotice_RESCHEDULED))
	}
}

func TestMeetups_DeletionNotifiesAttendees(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 251, &pb.CreateMeetupRequest{Seats: 120})
	for _, p := range o.people[1:250] {
		o.rsvp(p, pb.Attendance_GOING)
	}
	o.rsvp(o.people[250], pb.Attendance_NOT_GOING)
	do[*pb.RevokeResponse](o.server, o.people[0], "Messages.Revoke", &pb.RevokeRequest{ConversationId: o.tribe, Seq: o.seq})
	o.WaitAndSettle(time.Second)
	if o.countNotified(pb.PostNotice_CANCELLED) != 249 || o.CountRowsWith("canary")+o.verify("at the end") > 0 {
		t.Errorf("%d were told, want 249; %d rows have the address", o.countNotified(pb.PostNotice_CANCELLED), o.CountRowsWith("canary"))
	}
}

func TestMeetups_ErasureFreesSeatAndDeletesAddress(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 4, &pb.CreateMeetupRequest{Seats: 1})
	o.SetLimit("account_delete_messages", false)
	o.rsvp(o.people[1], pb.Attendance_GOING)
	o.rsvp(o.people[2], pb.Attendance_GOING)
	o.DeleteAccount(o.people[1])
	o.WaitAndSettle(time.Second)
	if o.get(o.people[2]).Mine.State != pb.Attendance_GOING {
		t.Errorf("the next has %v, want the seat", o.get(o.people[2]).Mine)
	}
	o.DeleteAccount(o.people[0])
	o.WaitAndSettle(time.Second)
	if got := o.get(o.people[2]); !got.Cancelled || got.By != "" || o.CountRowsWith("canary")+o.verify("at the end") > 0 {
		t.Errorf("without its organiser there is %v, and %d rows have the address", got, o.CountRowsWith("canary"))
	}
}

// Leaving and banning must still work for a member who has the maximum number of RSVPs.
func TestMeetups_FullTribeStaysWithinLimits(t *testing.T) {
	t.Parallel()
	long := &pb.CreateMeetupRequest{Description: strings.Repeat("\"🛶", 500), Address: strings.Repeat("🛶", 300), Seats: 1, Recurrence: "FREQ=DAILY;COUNT=53"}
	o := newMeetupFixture(t, 3, long)
	seqs := []uint64{o.seq}
	refused := (*entity.Error)(nil)
	for refused == nil {
		var reply proto.Message
		reply, refused = o.Try(o.people[0], "Meetups.Create", o.withDefaults(long))
		if refused == nil {
			seqs = append(seqs, reply.(*pb.CreateMeetupResponse).Seq)
		}
	}
	if len(seqs) != 100 || refused.Code != entity.TooLarge {
		t.Fatalf("after %d meetups: %v; want 100, and too_large", len(seqs), refused)
	}
	for _, p := range o.people[1:] {
		for i := range 121 {
			req := &pb.AnswerMeetupRequest{ConversationId: o.tribe, Seq: seqs[i%100], Date: uint32(1 + i/100), State: pb.Attendance_GOING}
			if _, refused := o.Try(p, "Meetups.Answer", req); (refused != nil) != (i == 120) {
				t.Fatalf("answer %d: %v", i+1, refused)
			}
		}
	}
	for method, req := range map[string]proto.Message{
		"Meetups.List":     &pb.ListMeetupsRequest{ConversationId: o.tribe, Limit: 50},
		"Meetups.Mine":     &pb.MyMeetupsRequest{},
		"Meetups.Download": &pb.DownloadMeetupRequest{ConversationId: o.tribe, Seq: o.seq},
	} {
		for _, p := range o.people {
			if encoded, _ := wire.AppendJSON(nil, do[proto.Message](o.server, p, method, req)); len(encoded) > 256<<10 {
				t.Errorf("%s returns %d bytes, which do not fit into a frame", method, len(encoded))
			}
		}
	}
	do[*pb.RemoveResponse](o.server, o.people[0], "Groups.Remove", &pb.RemoveRequest{ConversationId: o.tribe, UserId: o.people[1].User})
	o.WaitAndSettle(time.Second)
	if o.get(o.people[2]).Mine.State != pb.Attendance_GOING || o.verify("at the end") > 0 {
		t.Errorf("the next has %v, want the seat", o.get(o.people[2]).Mine)
	}
}

func TestMeetups_DatesArePaginatedInOrder(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 2, &pb.CreateMeetupRequest{Recurrence: "FREQ=DAILY;COUNT=5"})
	for _, readers := range []pb.Readers_Kind{pb.Readers_ONLY_ME, pb.Readers_MEMBERS} {
		do[*pb.CreateMeetupResponse](o.server, o.people[0], "Meetups.Create", o.withDefaults(&pb.CreateMeetupRequest{
			Title: readers.String(), Readers: &pb.Readers{Kind: readers}, Recurrence: "FREQ=DAILY;INTERVAL=2;COUNT=2",
		}))
	}
	var got []string
	for req := (&pb.ListMeetupsRequest{ConversationId: o.tribe, Limit: 3}); ; {
		page := do[*pb.ListMeetupsResponse](o.server, o.people[1], "Meetups.List", req)
		for _, item := range page.Meetups {
			got = append(got, fmt.Sprint(item.Title[:1], item.Date))
		}
		req.Cursor = page.Cursor
		if page.Cursor == "" {
			break
		}
	}
	if want := []string{"P1", "M1", "P2", "P3", "M2", "P4", "P5"}; !slices.Equal(got, want) {
		t.Errorf("the pages have %v, want %v", got, want)
	}
}

func TestMeetups_RemovedAttendeeCanBeReadmitted(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe, seq := p.createMutedMeetup()
	p.run("ann", "Meetups.RemoveAttendee", `conversation_id: %d seq: %d user_id: "bob"`, tribe, seq)
	away := p.run("ann", "Meetups.Attendees", "conversation_id: %d seq: %d state: REMOVED_BY_ORGANISER", tribe,
		seq).(*pb.MeetupAttendeesResponse).People
	if len(away) != 1 {
		t.Errorf("turned away are %v, want bob", away)
	}
	p.run("ann", "Meetups.RemoveAttendee", `conversation_id: %d seq: %d user_id: "bob" undo: true`, tribe, seq)
	p.run("bob", "Meetups.Answer", "conversation_id: %d seq: %d state: GOING", tribe, seq)
}

func TestMeetups_NewMemberDoesNotSeePrivateAttendee(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 4, &pb.CreateMeetupRequest{})
	open := o.people[1]
	reserved := o.people[2]
	eve := o.people[3]
	do[*pb.SetPrivacyResponse](o.server, reserved, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_SEE_PROFILE, Audience: pb.Audience_ACQUAINTED})
	o.rsvp(open, pb.Attendance_GOING)
	o.rsvp(reserved, pb.Attendance_GOING)
	got := do[*pb.MeetupAttendeesResponse](o.server, eve, "Meetups.Attendees", &pb.MeetupAttendeesRequest{ConversationId: o.tribe, Seq: o.seq}).People
	if len(got) != 1 || got[0].UserId != open.User {
		t.Errorf("she sees %v, want only %s", got, open.User)
	}
}

// A calendar must stay small, because any client with its URL can send many concurrent requests and never read the
// responses.
func TestMeetups_CalendarSizeIsBounded(t *testing.T) {
	t.Parallel()
	long := &pb.CreateMeetupRequest{Description: strings.Repeat("🛶", 1000), Address: strings.Repeat("🛶", 300), Recurrence: "FREQ=DAILY;COUNT=53"}
	o := newMeetupFixture(t, 1, long)
	for range 9 {
		do[*pb.CreateMeetupResponse](o.server, o.people[0], "Meetups.Create", o.withDefaults(long))
	}
	got := doAsServer[*pb.ReadCalendarResponse](o.server, o.people[0], &pb.ReadCalendarRequest{TribeId: o.tribe}).Calendar
	if len(got) > 400<<10 || !strings.Contains(got, "Paddle") {
		t.Errorf("it has %d bytes", len(got))
	}
}

func TestMeetups_FloodKeepsAnsweredDatesInCalendar(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 3, &pb.CreateMeetupRequest{Title: "Real", Starts: "2026-06-10T10:00", Ends: "2026-06-10T12:00"})
	o.rsvp(o.people[1], pb.Attendance_GOING)
	for range 10 {
		do[*pb.CreateMeetupResponse](o.server, o.people[2], "Meetups.Create", o.withDefaults(&pb.CreateMeetupRequest{Recurrence: "FREQ=DAILY;COUNT=53"}))
	}
	got := doAsServer[*pb.ReadCalendarResponse](o.server, o.people[1], &pb.ReadCalendarRequest{TribeId: o.tribe}).Calendar
	if strings.Count(got, "SUMMARY:Real") != 1 {
		t.Error("it is missing, or there twice")
	}
}

func TestMeetups_FewMembersCannotExhaustQuota(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 16, &pb.CreateMeetupRequest{})
	for _, p := range o.people[1:15] {
		for range 20 {
			_, _ = o.Try(p, "Meetups.Create", o.withDefaults(&pb.CreateMeetupRequest{}))
		}
	}
	do[*pb.CreateMeetupResponse](o.server, o.people[15], "Meetups.Create", o.withDefaults(&pb.CreateMeetupRequest{}))
}

func TestMeetups_CannotOutlastPostOrFile(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 2, &pb.CreateMeetupRequest{})
	o.SetLimits(map[string]any{"message_ttl": 720 * time.Hour, "file_ttl": 168 * time.Hour})
	ann := o.people[0]
	if _, refused := o.Try(ann, "Meetups.Create", o.withDefaults(&pb.CreateMeetupRequest{
		Starts: "2026-06-10T10:00",
		Ends:   "2026-06-10T12:00",
	})); refused == nil {
		t.Error("a meetup is accepted that its post will not live to see")
	}
	for day, accepted := range map[int]bool{3: true, 10: false} {
		req := &pb.ScheduleRequest{ConversationId: o.tribe, Content: o.uploadImage(ann), At: time.Date(2026, 1, day, 0, 0, 0, 0, time.UTC).UnixMilli()}
		if _, refused := o.Try(ann, "Timers.Schedule", req); (refused == nil) != accepted {
			t.Errorf("an image for day %d: %v", day, refused)
		}
	}
}

func TestMeetups_PastDatesLeaveRoomInCalendar(t *testing.T) {
	t.Parallel()
	for series, description := range map[int]string{19: "", 6: strings.Repeat("ж", 1000)} {
		o := newMeetupFixture(t, 2, &pb.CreateMeetupRequest{Title: "Real", Starts: "2026-06-10T10:00", Ends: "2026-06-10T12:00"})
		for range series {
			do[*pb.CreateMeetupResponse](o.server, o.people[0], "Meetups.Create", o.withDefaults(&pb.CreateMeetupRequest{
				Description: description,
				Recurrence:  "FREQ=DAILY;COUNT=28",
			}))
		}
		o.WaitAndSettle(38 * 24 * time.Hour)
		for i, tribe := range []uint64{0, o.tribe} {
			got := doAsServer[*pb.ReadCalendarResponse](o.server, o.people[i],
				&pb.ReadCalendarRequest{TribeId: tribe}).Calendar
			if !strings.Contains(got, "SUMMARY:Real") {
				t.Errorf("after %d series, calendar %d lacks the only date that is to come", series, i)
			}
		}
	}
}

func TestMeetups_CancellationFreesQuota(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 1, &pb.CreateMeetupRequest{})
	for range 99 {
		o.create(o.people[0], &pb.CreateMeetupRequest{})
	}
	hasRoom := func() bool {
		_, refused := o.Try(o.people[0], "Meetups.Create", o.withDefaults(&pb.CreateMeetupRequest{}))
		return refused == nil
	}
	before := hasRoom()
	do[*pb.CancelMeetupResponse](o.server, o.people[0], "Meetups.Cancel", &pb.CancelMeetupRequest{ConversationId: o.tribe, Seq: o.seq})
	if after := hasRoom(); before || !after {
		t.Errorf("there is room = %v with 100 to come, and %v when one is called off", before, after)
	}
}

func TestMeetups_HiddenMeetupsDoNotUsePublicQuota(t *testing.T) {
	t.Parallel()
	o := newMeetupFixture(t, 7, &pb.CreateMeetupRequest{})
	for _, p := range o.people[1:6] {
		for range 20 {
			o.Try(p, "Meetups.Create", o.withDefaults(&pb.CreateMeetupRequest{Readers: &pb.Readers{Kind: pb.Readers_ONLY_ME}}))
		}
	}
	do[*pb.CreateMeetupResponse](o.server, o.people[6], "Meetups.Create", o.withDefaults(&pb.CreateMeetupRequest{}))
}

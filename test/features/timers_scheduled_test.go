package features_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

// The first message has to wait for its author, so the timers of the others overtake it.
func TestScheduledMessagesKeepTheirOrder(t *testing.T) {
	s := newServer(t)
	ann, bob := s.signUp("ann"), s.signUp("bob")
	chat := s.openDirect(ann, bob)
	s.send(bob, chat, "hello")
	want := []string{"hello"}
	for i, wait := range []time.Duration{time.Minute, 3 * time.Minute, 3 * time.Minute} {
		want = append(want, fmt.Sprint("part ", i))
		do[*pb.ScheduleResponse](s, ann, "Timers.Schedule", &pb.ScheduleRequest{ConversationId: chat, Content: say(want[i+1]), At: s.Now().Add(wait).UnixMilli()})
	}
	s.unreadable(ann)
	s.after(2 * time.Minute)
	s.Queried = nil
	s.after(2 * time.Minute)
	if got := s.texts(bob, chat); !slices.Equal(got, want) {
		t.Errorf("bob has %q, want %q", got, want)
	}
}

func TestAHundredLongMessagesForOneTimeAreAllSent(t *testing.T) {
	s := newServer(t)
	ann := s.signUp("ann")
	group, long := s.openGroup(ann), strings.Repeat("\u82b1", 4000)
	for range 100 {
		do[*pb.ScheduleResponse](s, ann, "Timers.Schedule", &pb.ScheduleRequest{ConversationId: group, Content: say(long), At: s.Now().Add(time.Minute).UnixMilli()})
	}
	if s.after(time.Hour); s.rowsOfTable("ScheduledMessage") != 0 || s.rowsWith(long) != 100 {
		t.Errorf("%d wait, and the store has %d", s.rowsOfTable("ScheduledMessage"), s.rowsWith(long))
	}
}

func TestOnePersonSchedulesOnlySoMuchForOneDay(t *testing.T) {
	s := newServer(t)
	s.limit("max_scheduled_kib_per_day", 20)
	ann, long := s.signUp("ann"), say(strings.Repeat("\u82b1", 4000))
	schedules := func(in time.Duration) bool {
		_, err := s.try(ann, "Timers.Schedule", &pb.ScheduleRequest{ConversationId: s.openGroup(ann), Content: long, At: s.Now().Add(in).UnixMilli()})
		return err == nil
	}
	if got := []bool{schedules(time.Hour), schedules(time.Hour), schedules(time.Hour), schedules(25 * time.Hour)}; !slices.Equal(got, []bool{true, true, false, true}) {
		t.Errorf("three for one day and one for the next, each in a group of its own: %v", got)
	}
	group := s.openGroup(ann)
	id := do[*pb.ScheduleResponse](s, ann, "Timers.Schedule", &pb.ScheduleRequest{ConversationId: group, Content: long, At: s.Now().Add(49 * time.Hour).UnixMilli()}).Id
	if _, err := s.try(ann, "Timers.ChangeScheduled", &pb.ChangeScheduledRequest{ConversationId: group, Id: id, At: s.Now().Add(time.Hour).UnixMilli()}); err == nil {
		t.Error("she has moved one more to the day that is full")
	}
	do[*pb.ChangeScheduledResponse](s, ann, "Timers.ChangeScheduled", &pb.ChangeScheduledRequest{ConversationId: group, Id: id, Now: true})
	if s.after(7 * 24 * time.Hour); s.rowsOfTable("BookedDay")+s.rowsOfTable("ScheduledTurn") != 0 {
		t.Errorf("%d days and %d turns are left", s.rowsOfTable("BookedDay"), s.rowsOfTable("ScheduledTurn"))
	}
}

func TestAScheduledMessageThatIsRefusedStaysForAWeek(t *testing.T) {
	s := newServer(t)
	team, all := s.joined(2)
	bob := all[1]
	for _, text := range []string{"tulips", "roses"} {
		do[*pb.ScheduleResponse](s, bob, "Timers.Schedule", &pb.ScheduleRequest{ConversationId: team, Content: say(text), At: s.Now().Add(time.Minute).UnixMilli()})
	}
	do[*pb.LeaveResponse](s, bob, "Groups.Leave", &pb.LeaveRequest{ConversationId: team})
	s.after(time.Hour)
	s.enter(bob, team)
	s.after(6 * 24 * time.Hour)
	listed := do[*pb.ScheduledResponse](s, bob, "Timers.Scheduled", &pb.ScheduledRequest{ConversationId: team}).Messages
	if len(listed) != 2 || !listed[0].Refused || !listed[1].Refused {
		t.Fatalf("the list is %v, want both as refused", listed)
	}
	do[*pb.ChangeScheduledResponse](s, bob, "Timers.ChangeScheduled", &pb.ChangeScheduledRequest{ConversationId: team, Id: listed[1].Id, Now: true})
	s.after(24 * time.Hour)
	if got := s.texts(bob, team); !slices.Equal(got, []string{"roses"}) || s.rowsWith("tulips") > 0 || s.rowsOfTable("ScheduledMessage") > 0 {
		t.Errorf("after a week the group has %q, and %d are stored", got, s.rowsOfTable("ScheduledMessage"))
	}
}

func TestAScheduledMessageIsNotPostponedBeyondItsFile(t *testing.T) {
	s := newServer(t)
	s.limit("file_life", 168*time.Hour)
	ann := s.signUp("ann")
	group, inThreeDays := s.openGroup(ann), func() int64 { return s.Now().Add(72 * time.Hour).UnixMilli() }
	id := do[*pb.ScheduleResponse](s, ann, "Timers.Schedule", &pb.ScheduleRequest{ConversationId: group, Content: s.picture(ann), At: inThreeDays()}).Id
	for _, accepted := range []bool{true, false} {
		s.after(60 * time.Hour)
		if _, refused := s.try(ann, "Timers.ChangeScheduled", &pb.ChangeScheduledRequest{ConversationId: group, Id: id, At: inThreeDays()}); (refused == nil) != accepted {
			t.Errorf("on %v it gets %v", s.Now(), refused)
		}
	}
}

func TestScheduledPostsEndWithTheirTribe(t *testing.T) {
	d := newDiscussion(t, 3)
	for i := range 150 {
		do[*pb.ScheduleResponse](d.server, d.people[i%3], "Timers.Schedule", &pb.ScheduleRequest{ConversationId: d.tribe, Content: say("tulips"), At: d.Now().AddDate(0, 6, 0).UnixMilli()})
	}
	do[*pb.DissolveTribeResponse](d.server, d.people[0], "Tribes.Dissolve", &pb.DissolveTribeRequest{ConversationId: d.tribe})
	if d.after(40 * 24 * time.Hour); d.rowsWith("tulips") > 0 || d.rowsOfTable("Timer") >= 50 {
		t.Errorf("%d posts and %d timers are left", d.rowsWith("tulips"), d.rowsOfTable("Timer"))
	}
}

func TestPostponingAMessageTellsNobodyOfItsFiles(t *testing.T) {
	s := newServer(t)
	ann := s.signUp("ann")
	group, at := s.openGroup(ann), s.Now().Add(time.Hour).UnixMilli()
	id := do[*pb.ScheduleResponse](s, ann, "Timers.Schedule", &pb.ScheduleRequest{ConversationId: group, Content: s.picture(ann), At: at}).Id
	for _, content := range []*pb.Content{nil, s.picture(ann)} {
		before := s.told(group)
		do[*pb.ChangeScheduledResponse](s, ann, "Timers.ChangeScheduled", &pb.ChangeScheduledRequest{ConversationId: group, Id: id, At: at + 1, Content: content})
		if got := s.told(group) - before; (got >= 4) != (content != nil) {
			t.Errorf("with another picture: %v; it takes %d tells", content != nil, got)
		}
	}
}

func TestWhoIsSuspendedSendsNoScheduledMessages(t *testing.T) {
	s := newServer(t)
	alice, bob := s.signUp("alice"), s.signUp("bob")
	ab := s.openDirect(alice, bob)
	do[*pb.ScheduleResponse](s, bob, "Timers.Schedule", &pb.ScheduleRequest{ConversationId: ab, Content: say("spam"), At: s.Now().Add(time.Hour).UnixMilli()})
	do[*pb.SuspendUserResponse](s, entity.KeyCaller(1, "shop", ""), "Users.Suspend", &pb.SuspendUserRequest{UserId: "bob", Reason: "spam"})
	s.after(2 * time.Hour)
	if got := s.texts(alice, ab); len(got) != 0 {
		t.Errorf("alice has %q, want nothing", got)
	}
}

func TestWhatWaitsToBeSentCanBeListedPageByPage(t *testing.T) {
	s := newServer(t)
	team, who := s.joined(1)
	at := time.Date(2026, 2, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
	for range 20 {
		content := &pb.Content{Type: &pb.Content_Custom{Custom: &pb.Custom{Type: "x", Data: strings.Repeat("x", 20<<10)}}}
		do[*pb.ScheduleResponse](s, who[0], "Timers.Schedule", &pb.ScheduleRequest{ConversationId: team, Content: content, At: at})
	}
	found := 0
	for last, more := uint64(0), true; more; {
		page := do[*pb.ScheduledResponse](s, who[0], "Timers.Scheduled", &pb.ScheduledRequest{ConversationId: team, After: last})
		if page.SizeVT() > 128<<10 {
			t.Fatalf("a page has %d bytes", page.SizeVT())
		}
		found, more = found+len(page.Messages), page.More
		last = page.Messages[len(page.Messages)-1].Id
	}
	if found != 20 {
		t.Errorf("the pages have %d messages, want 20", found)
	}
}

func TestAScheduledMessageWaitsUntilItsAuthorCanBeAsked(t *testing.T) {
	s := newServer(t)
	ann, bob := s.signUp("ann"), s.signUp("bob")
	chat := s.openDirect(ann, bob)
	do[*pb.ScheduleResponse](s, ann, "Timers.Schedule", &pb.ScheduleRequest{ConversationId: chat, Content: say("later"), At: s.Now().Add(time.Minute).UnixMilli()})
	s.unreadable(ann)
	if s.after(time.Hour); len(s.texts(bob, chat)) > 0 {
		t.Error("it is sent, although ann may be suspended")
	}
	s.Queried = nil
	if s.after(time.Hour); len(s.texts(bob, chat)) != 1 {
		t.Error("it is lost")
	}
}

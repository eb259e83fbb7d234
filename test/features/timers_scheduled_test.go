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

// The first message is delayed because queries to its author fail. Later messages become due in the meantime, but must
// not be sent before it.
func TestTimers_ScheduledMessagesKeepOrder(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob := s.SignUp("ann"), s.SignUp("bob")
	chat := s.OpenDirect(ann, bob)
	s.Send(bob, chat, "hello")
	want := []string{"hello"}
	for i, wait := range []time.Duration{time.Minute, 3 * time.Minute, 3 * time.Minute} {
		want = append(want, fmt.Sprint("part ", i))
		do[*pb.ScheduleResponse](s, ann, "Timers.Schedule", &pb.ScheduleRequest{
			ConversationId: chat,
			Content:        pb.TextContent(want[i+1]),
			At:             s.Now().Add(wait).UnixMilli(),
		})
	}
	s.failQueriesTo(ann)
	s.WaitAndSettle(2 * time.Minute)
	s.QueryRows = nil
	s.WaitAndSettle(2 * time.Minute)
	if got := s.texts(bob, chat); !slices.Equal(got, want) {
		t.Errorf("bob has %q, want %q", got, want)
	}
}

func TestTimers_SendsHundredLongMessagesAtOnce(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	group := s.CreateGroup(ann)
	long := strings.Repeat("\u82b1", 4000)
	for range 100 {
		do[*pb.ScheduleResponse](s, ann, "Timers.Schedule", &pb.ScheduleRequest{
			ConversationId: group,
			Content:        pb.TextContent(long),
			At:             s.Now().Add(time.Minute).UnixMilli(),
		})
	}
	s.WaitAndSettle(time.Hour)
	if s.CountRows("ScheduledMessage") != 0 || s.CountRowsWith(long) != 100 {
		t.Errorf("%d wait, and the store has %d", s.CountRows("ScheduledMessage"), s.CountRowsWith(long))
	}
}

func TestTimers_SchedulingHasDailyQuota(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetLimit("max_scheduled_kib_per_day", 20)
	ann := s.SignUp("ann")
	long := pb.TextContent(strings.Repeat("\u82b1", 4000))
	schedules := func(in time.Duration) bool {
		_, err := s.Try(ann, "Timers.Schedule", &pb.ScheduleRequest{ConversationId: s.CreateGroup(ann), Content: long, At: s.Now().Add(in).UnixMilli()})
		return err == nil
	}
	got := []bool{schedules(time.Hour), schedules(time.Hour), schedules(time.Hour), schedules(25 * time.Hour)}
	if !slices.Equal(got, []bool{true, true, false, true}) {
		t.Errorf("three for one day and one for the next, each in a group of its own: %v", got)
	}
	group := s.CreateGroup(ann)
	id := do[*pb.ScheduleResponse](s, ann, "Timers.Schedule", &pb.ScheduleRequest{
		ConversationId: group,
		Content:        long,
		At:             s.Now().Add(49 * time.Hour).UnixMilli(),
	}).Id
	if _, err := s.Try(ann, "Timers.ChangeScheduled", &pb.ChangeScheduledRequest{
		ConversationId: group,
		Id:             id,
		At:             s.Now().Add(time.Hour).UnixMilli(),
	}); err == nil {
		t.Error("she has moved one more to the day that is full")
	}
	do[*pb.ChangeScheduledResponse](s, ann, "Timers.ChangeScheduled", &pb.ChangeScheduledRequest{ConversationId: group, Id: id, Now: true})
	s.WaitAndSettle(7 * 24 * time.Hour)
	if s.CountRows("ScheduleQuota")+s.CountRows("ScheduledOrder") != 0 {
		t.Errorf("%d days and %d turns are left", s.CountRows("ScheduleQuota"), s.CountRows("ScheduledOrder"))
	}
}

func TestTimers_RefusedMessageIsKeptUntilCanceled(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	team, all := s.createGroupOfSize(2)
	bob := all[1]
	for _, text := range []string{"tulips", "roses"} {
		do[*pb.ScheduleResponse](s, bob, "Timers.Schedule", &pb.ScheduleRequest{
			ConversationId: team,
			Content:        pb.TextContent(text),
			At:             s.Now().Add(time.Minute).UnixMilli(),
		})
	}
	do[*pb.LeaveResponse](s, bob, "Groups.Leave", &pb.LeaveRequest{ConversationId: team})
	s.WaitAndSettle(time.Hour)
	s.Join(bob, team)
	s.WaitAndSettle(30 * 24 * time.Hour)
	listed := do[*pb.ScheduledResponse](s, bob, "Timers.Scheduled", &pb.ScheduledRequest{ConversationId: team}).Messages
	if len(listed) != 2 || !listed[0].Refused || !listed[1].Refused {
		t.Fatalf("the list is %v, want both as refused", listed)
	}
	do[*pb.ChangeScheduledResponse](s, bob, "Timers.ChangeScheduled", &pb.ChangeScheduledRequest{ConversationId: team, Id: listed[1].Id, Now: true})
	do[*pb.CancelScheduledResponse](s, bob, "Timers.CancelScheduled", &pb.CancelScheduledRequest{ConversationId: team, Id: listed[0].Id})
	s.WaitAndSettle(24 * time.Hour)
	if got := s.texts(bob, team); !slices.Equal(got, []string{"roses"}) || s.CountRowsWith("tulips") > 0 || s.CountRows("ScheduledMessage") > 0 {
		t.Errorf("the group has %q, and %d are stored", got, s.CountRows("ScheduledMessage"))
	}
}

func TestTimers_CannotPostponeBeyondFileTTL(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetLimit("file_ttl", 168*time.Hour)
	ann := s.SignUp("ann")
	group := s.CreateGroup(ann)
	inThreeDays := func() int64 { return s.Now().Add(72 * time.Hour).UnixMilli() }
	id := do[*pb.ScheduleResponse](s, ann, "Timers.Schedule", &pb.ScheduleRequest{ConversationId: group, Content: s.uploadImage(ann), At: inThreeDays()}).Id
	for _, accepted := range []bool{true, false} {
		s.WaitAndSettle(60 * time.Hour)
		_, refused := s.Try(ann, "Timers.ChangeScheduled", &pb.ChangeScheduledRequest{
			ConversationId: group,
			Id:             id,
			At:             inThreeDays(),
		})
		if (refused == nil) != accepted {
			t.Errorf("on %v it gets %v", s.Now(), refused)
		}
	}
}

func TestTimers_ScheduledPostsEndWithTribe(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	for i := range 150 {
		do[*pb.ScheduleResponse](d.server, d.people[i%3], "Timers.Schedule", &pb.ScheduleRequest{
			ConversationId: d.tribe,
			Content:        pb.TextContent("tulips"),
			At:             d.Now().AddDate(0, 6, 0).UnixMilli(),
		})
	}
	do[*pb.DissolveTribeResponse](d.server, d.people[0], "Tribes.Dissolve", &pb.DissolveTribeRequest{ConversationId: d.tribe})
	d.WaitAndSettle(40 * 24 * time.Hour)
	if d.CountRowsWith("tulips") > 0 || d.CountRows("Timer") >= 50 {
		t.Errorf("%d posts and %d timers are left", d.CountRowsWith("tulips"), d.CountRows("Timer"))
	}
}

func TestTimers_PostponingSendsNoFileTells(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	group := s.CreateGroup(ann)
	at := s.Now().Add(time.Hour).UnixMilli()
	id := do[*pb.ScheduleResponse](s, ann, "Timers.Schedule", &pb.ScheduleRequest{ConversationId: group, Content: s.uploadImage(ann), At: at}).Id
	for _, content := range []*pb.Content{nil, s.uploadImage(ann)} {
		before := s.countTells(group)
		do[*pb.ChangeScheduledResponse](s, ann, "Timers.ChangeScheduled", &pb.ChangeScheduledRequest{
			ConversationId: group,
			Id:             id,
			At:             at + 1,
			Content:        content,
		})
		if got := s.countTells(group) - before; (got >= 4) != (content != nil) {
			t.Errorf("with another image: %v; it takes %d tells", content != nil, got)
		}
	}
}

func TestTimers_SuspendedUserSendsNothing(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice, bob := s.SignUp("alice"), s.SignUp("bob")
	ab := s.OpenDirect(alice, bob)
	do[*pb.ScheduleResponse](s, bob, "Timers.Schedule", &pb.ScheduleRequest{
		ConversationId: ab,
		Content:        pb.TextContent("spam"),
		At:             s.Now().Add(time.Hour).UnixMilli(),
	})
	do[*pb.SuspendUserResponse](s, entity.KeyCaller(1, "shop", ""), "Users.Suspend", &pb.SuspendUserRequest{UserId: "bob", Reason: "spam"})
	s.WaitAndSettle(2 * time.Hour)
	if got := s.texts(alice, ab); len(got) != 0 {
		t.Errorf("alice has %q, want nothing", got)
	}
	if kept, notices := s.CountRows("ScheduledMessage"), s.CountRowsWith("couldn’t be sent"); kept != 1 || notices != 1 {
		t.Errorf("bob has %d kept messages and %d notices, want one of each", kept, notices)
	}
}

func TestTimers_ScheduledListIsPaginated(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	team, who := s.createGroupOfSize(1)
	at := time.Date(2026, 2, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
	for range 20 {
		content := &pb.Content{Type: &pb.Content_Custom{Custom: &pb.Custom{Type: "x", Data: strings.Repeat("x", 20<<10)}}}
		do[*pb.ScheduleResponse](s, who[0], "Timers.Schedule", &pb.ScheduleRequest{ConversationId: team, Content: content, At: at})
	}
	found := 0
	for last, more := uint64(0), true; more; {
		page := do[*pb.ScheduledResponse](s, who[0], "Timers.Scheduled", &pb.ScheduledRequest{ConversationId: team, After: last})
		if proto.Size(page) > 128<<10 {
			t.Fatalf("a page has %d bytes", proto.Size(page))
		}
		found = found + len(page.Messages)
		more = page.More
		last = page.Messages[len(page.Messages)-1].Id
	}
	if found != 20 {
		t.Errorf("the pages have %d messages, want 20", found)
	}
}

func TestTimers_WaitsForUnreachableAuthor(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob := s.SignUp("ann"), s.SignUp("bob")
	chat := s.OpenDirect(ann, bob)
	do[*pb.ScheduleResponse](s, ann, "Timers.Schedule", &pb.ScheduleRequest{
		ConversationId: chat,
		Content:        pb.TextContent("later"),
		At:             s.Now().Add(time.Minute).UnixMilli(),
	})
	s.failQueriesTo(ann)
	s.WaitAndSettle(time.Hour)
	if len(s.texts(bob, chat)) > 0 {
		t.Error("it is sent, although ann may be suspended")
	}
	s.QueryRows = nil
	s.WaitAndSettle(time.Hour)
	if len(s.texts(bob, chat)) != 1 {
		t.Error("it is lost")
	}
}

package features_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const wrongBy = 20 * 24 * time.Hour

// correctClock sets back a clock that was ahead.
func (s *server) correctClock(by time.Duration) {
	s.T.Helper()
	s.moveTime(-by)
	if err := s.RerunTimers(); err != nil {
		s.T.Fatal(err)
	}
}

func TestClock_GrantDoesNotOutliveCorrection(t *testing.T) {
	t.Parallel()
	for _, ahead := range []time.Duration{wrongBy, 365 * 24 * time.Hour} {
		s := newServer(t)
		me := caller(1, ann)
		s.enableAssistant("dev")
		do[*pb.GiveConsentResponse](s, me, "Consents.Give", &pb.GiveConsentRequest{Purpose: "assistants", Version: 1})
		grant := func() {
			do[*pb.GrantResponse](s, me, "Assistants.Grant", &pb.GrantRequest{Assistant: entity.AssistantPrefix + "ask", Scope: pb.Grant_TAGS, Seconds: 3600})
		}
		want := func(when string, n int) {
			if all := do[*pb.ListGrantsResponse](s, me, "Assistants.Grants", &pb.ListGrantsRequest{}).Grants; len(all) != n {
				t.Errorf("%v ahead, %s: the grants are %v, want %d", ahead, when, all, n)
			}
		}
		s.moveTime(ahead)
		grant()
		s.correctClock(ahead)
		want("after the correction", 0)
		s.moveTime(ahead)
		want("when that time comes", 0)
		grant()
		s.moveTime(time.Minute)
		want("with a new one", 1)
	}
}

func TestClock_EarlyReminderFiresAgainOnTime(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	me := caller(1, ann)
	group := s.CreateGroup(me)
	for _, in := range []time.Duration{time.Hour, 48 * time.Hour} {
		do[*pb.SetReminderResponse](s, me, "Reminders.Set", &pb.SetReminderRequest{
			ConversationId: group,
			Seq:            s.Send(me, group, "x"),
			At:             s.Now().Add(in).UnixMilli(),
		})
	}
	want := func(when string, second bool) {
		all := do[*pb.ListRemindersResponse](s, me, "Reminders.List", &pb.ListRemindersRequest{}).Reminders
		if len(all) != 2 || !all[0].Due || all[1].Due != second {
			t.Errorf("%s the reminders are %v", when, all)
		}
	}
	s.moveTime(wrongBy)
	s.correctClock(wrongBy - 2*time.Hour)
	want("after the correction", false)
	s.moveTime(48 * time.Hour)
	want("at its time", true)
}

func TestClock_MeetupEndedEarlyIsListedAgain(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	me := caller(1, ann)
	tribe := do[*pb.CreateTribeResponse](s, me, "Tribes.Create", &pb.CreateTribeRequest{Name: "Paddlers", Visibility: pb.Conversation_PUBLIC}).ConversationId
	in := func(d time.Duration) string { return s.Now().UTC().Add(d).Format("2006-01-02T15:04") }
	do[*pb.CreateMeetupResponse](s, me, "Meetups.Create", &pb.CreateMeetupRequest{
		ConversationId: tribe, Title: "Regatta", Zone: "UTC", Starts: in(72 * time.Hour), Ends: in(73 * time.Hour),
		Readers: &pb.Readers{Kind: pb.Readers_PUBLIC},
	})
	found := func() bool {
		reply, _ := s.Try(caller(1, "bob"), "Discovery.Find", &pb.DiscoverRequest{Words: "regatta", Kind: pb.DiscoveryItem_MEETUP})
		return strings.Contains(fmt.Sprint(reply), "Regatta")
	}
	before := found()
	s.moveTime(wrongBy)
	ahead := found()
	s.correctClock(wrongBy)
	if !before || ahead || !found() {
		t.Errorf("it is found before: %t, by the wrong clock: %t, afterwards: %t", before, ahead, found())
	}
}

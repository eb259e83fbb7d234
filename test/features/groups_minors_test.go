package features_test

import (
	"slices"
	"testing"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

func TestGroups_EventsNameNoMinorToStrangers(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	owner, stranger, minor, adult := s.SignUp("ann"), s.SignUp("eve"), s.SignUp("mia"), s.SignUp("bob")
	s.correctToMinor(minor)
	group := s.CreateGroup(owner)
	s.Join(stranger, group)
	var events []*entity.Event
	s.OnEvent = func(e *entity.Event) {
		if _, named := e.Body.(interface{ GetUserId() string }); named && e.Ref.ID == group {
			events = append(events, e)
		}
	}
	s.Join(minor, group)
	do[*pb.LeaveResponse](s, minor, "Groups.Leave", &pb.LeaveRequest{ConversationId: group})
	s.Join(minor, group)
	do[*pb.RemoveResponse](s, owner, "Groups.Remove", &pb.RemoveRequest{ConversationId: group, UserId: "mia"})
	s.Join(adult, group)
	if len(events) != 5 {
		t.Fatalf("got %d events about members, want 5", len(events))
	}
	pol, _ := policy.Profile("dev")
	for i, e := range events {
		isAboutMinor := i < 4
		for who, want := range map[entity.Caller]bool{owner: true, stranger: !isAboutMinor, minor: isAboutMinor} {
			page := s.Registry.Replay(s.Rows(), e.Ref, who, &pol, e.Seq-1, 1)
			replayed := len(page.Events) > 0 && page.Events[0].Type == e.Type
			if live := slices.Contains(e.Audience.Users, who.Number); live != want || replayed != want {
				t.Errorf("%s gets %s %d: live = %t, from the log = %t, want %t", who.User, e.Type.Name, e.Seq, live, replayed, want)
			}
		}
	}
}

func TestGroups_AdultsAddedWithAMinorAreAnnounced(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	owner, stranger, minor, bob, dan := s.SignUp("ann"), s.SignUp("eve"), s.SignUp("mia"), s.SignUp("bob"), s.SignUp("dan")
	s.correctToMinor(minor)
	for _, c := range []entity.Caller{minor, bob, dan} {
		s.saveContact(c, owner)
	}
	group := s.CreateGroup(owner)
	s.Join(stranger, group)
	var events []*entity.Event
	s.OnEvent = func(e *entity.Event) {
		if e.Ref.ID == group && e.Seq != 0 {
			events = append(events, e)
		}
	}
	if added := s.invite(owner, group, "bob", "mia", "dan").UserIds; len(added) != 3 {
		t.Fatalf("added %v, want all three", added)
	}
	joiners := func(e *entity.Event) []string {
		if one, ok := e.Body.(*pb.MemberJoined); ok {
			return []string{one.UserId}
		}
		several, _ := e.Body.(*pb.MembersJoined)
		return several.GetUserIds()
	}
	pol, _ := policy.Profile("dev")
	adults := []string{"bob", "dan"}
	for who, want := range map[entity.Caller][]string{owner: {"bob", "dan", "mia"}, stranger: adults, bob: adults} {
		var live, replayed []string
		for _, e := range events {
			if slices.Contains(e.Audience.Users, who.Number) {
				live = append(live, joiners(e)...)
			}
		}
		for _, e := range s.Registry.Replay(s.Rows(), events[0].Ref, who, &pol, events[0].Seq-1, len(events)).Events {
			replayed = append(replayed, joiners(e)...)
		}
		if !slices.Equal(live, want) || !slices.Equal(replayed, want) {
			t.Errorf("%s sees %v join live, and %v in the log, want %v", who.User, live, replayed, want)
		}
	}
}

func TestGroups_OrdinaryBotIsNotToldAboutAMinor(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	owner, adult, minor := s.SignUp("ann"), s.SignUp("bob"), s.SignUp("mia")
	s.correctToMinor(minor)
	call := newBotQueue(t, s)
	group := s.CreateGroup(owner)
	if added := s.invite(owner, group, "bot~queue_bot").UserIds; len(added) != 1 {
		t.Fatalf("added %v, want the bot", added)
	}
	pending := func() uint32 {
		return call("Poll", &pb.PollBotUpdatesRequest{}).Reply.(*pb.PollBotUpdatesResponse).Pending
	}
	for who, want := range map[entity.Caller]uint32{adult: 2, minor: 0} {
		before := pending()
		s.Join(who, group)
		do[*pb.LeaveResponse](s, who, "Groups.Leave", &pb.LeaveRequest{ConversationId: group})
		if got := pending() - before; got != want {
			t.Errorf("the bot got %d updates about %s, want %d", got, who.User, want)
		}
	}
}

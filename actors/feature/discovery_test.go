package feature_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

func (s *server) listsPage(id, name string) entity.Caller {
	s.t.Helper()
	c := s.signUp(id)
	do[*pb.ChangeProfileResponse](s, c, "Profiles.Change", &pb.ChangeProfileRequest{FirstName: &name})
	do[*pb.GiveConsentResponse](s, c, "Consents.Give", &pb.GiveConsentRequest{Purpose: "listed_page", Version: 1})
	return c
}

func TestWhereDiscoveryIsOffNothingIsFoundOrFiledOrAskedFor(t *testing.T) {
	s := newServer(t)
	me := s.listsPage("reader", "Canary")
	do[*pb.GiveConsentResponse](s, me, "Consents.Give", &pb.GiveConsentRequest{Purpose: "recommendations", Version: 1})
	policy, _ := entity.Profile("easemob")
	s.Policy(policy)
	for method, req := range map[string]entity.Message{"Discovery.Find": &pb.DiscoverRequest{}, "Discovery.Recommend": &pb.RecommendRequest{}} {
		if _, refused := s.try(me, method, req); refused == nil || refused.Code != entity.Unsupported {
			t.Errorf("%s is refused with %v", method, refused)
		}
	}
	for _, purpose := range []string{"listed_page", "recommendations"} {
		do[*pb.WithdrawConsentResponse](s, me, "Consents.Withdraw", &pb.WithdrawConsentRequest{Purpose: purpose})
		if _, refused := s.try(me, "Consents.Give", &pb.GiveConsentRequest{Purpose: purpose, Version: 1}); refused == nil {
			t.Errorf("somebody can agree to %s", purpose)
		}
	}
	do[*pb.CreateChannelResponse](s, me, "Channels.Create", &pb.CreateChannelRequest{Name: "Canary", Public: true})
	if rows := s.rowsOfDirectory(); rows > 0 {
		t.Errorf("the directory has %d rows", rows)
	}
}

func TestTheCursorOfASearchDoesNotNameWhatIsHiddenBetweenTwoResults(t *testing.T) {
	s := newServer(t)
	me, other := s.signUp("reader"), s.signUp("other")
	for i := range 3 {
		s.listsPage(fmt.Sprint("canary", i), "Canary")
	}
	cursorFor := func(c entity.Caller) string {
		return do[*pb.DiscoverResponse](s, c, "Discovery.Find", &pb.DiscoverRequest{Words: "canary", Limit: 1}).Cursor
	}
	second := do[*pb.DiscoverResponse](s, me, "Discovery.Find", &pb.DiscoverRequest{Words: "canary"}).Found[1].Person.UserId
	s.block(caller(1, second), me)
	if got, want := cursorFor(me), cursorFor(other); got != want {
		t.Errorf("after the same result the cursor is %q for somebody who is blocked, and %q for another", got, want)
	}
}

func TestTheRankOfAPageDoesNotTellHiddenFollowers(t *testing.T) {
	s := newServer(t)
	me, star := s.signUp("reader"), s.listsPage("star", "Canary")
	s.listsPage("plain", "Canary")
	first := func() string {
		return do[*pb.DiscoverResponse](s, me, "Discovery.Find", &pb.DiscoverRequest{Words: "canary", Limit: 1}).Cursor
	}
	shows := func(to pb.Audience) {
		do[*pb.SetPrivacyResponse](s, star, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.Act_SEE_FOLLOWS, Audience: to})
	}
	shows(pb.Audience_NOBODY)
	do[*pb.SetPrivacyResponse](s, star, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.Act_FOLLOW, Audience: pb.Audience_EVERYBODY})
	before := first()
	for i := range 5 {
		do[*pb.FollowResponse](s, s.signUp(fmt.Sprint("fan", i)), "Pages.Follow", &pb.FollowRequest{UserId: star.User})
	}
	s.moveTime(time.Hour)
	hidden := first()
	if shows(pb.Audience_EVERYBODY); hidden != before || first() == before {
		t.Errorf("the cursor is %q without followers, %q with hidden ones, and %q when they are shown", before, hidden, first())
	}
}

func TestNoGatheringLeadsToATribeWhoseOwnerIsAMinor(t *testing.T) {
	d := newDiscussion(t, 2)
	d.announces(d.people[1], d.tribe, "Night walk", pb.Readers_PUBLIC)
	d.turnsOutAMinor(d.people[0])
	if got := d.discovers(caller(1, "reader"), &pb.DiscoverRequest{}); len(got) > 0 {
		t.Errorf("%v is found", got)
	}
}

func TestToJoinALargeTribeBuysNoRank(t *testing.T) {
	d := newDiscussion(t, 20)
	small := d.founds(d.people[2], &pb.CreateTribeRequest{Name: "Kayakers"})
	for _, p := range d.people[3:8] {
		d.enter(p, small)
	}
	for range 5 {
		d.announces(d.people[1], d.tribe, "Kayak deal", pb.Readers_PUBLIC)
	}
	d.announces(d.people[0], d.tribe, "Kayak day", pb.Readers_PUBLIC)
	if got := d.discovers(caller(1, "reader"), &pb.DiscoverRequest{Words: "kayak"}); len(got) != 7 || !slices.Equal(got[:2], []string{"Kayak day", "Kayakers"}) {
		t.Errorf("the order is %q; want the gathering of the owner, the tribe, and then those of the member", got)
	}
}

func TestASearchPassesWhatIsHiddenWithTheFewestQueriesThatAPolicyAllows(t *testing.T) {
	s := newServer(t)
	me := s.signUp("reader")
	for i := range 40 {
		owner := s.signUp(fmt.Sprint("owner", i))
		if s.announces(owner, s.founds(owner, &pb.CreateTribeRequest{Name: fmt.Sprint("Tribe ", i)}), "Walk", pb.Readers_PUBLIC); i%2 == 0 {
			s.block(me, owner)
		}
	}
	s.limit("query_asks", 200)
	if got := s.discovers(me, &pb.DiscoverRequest{Words: "walk"}); len(got) != 20 {
		t.Errorf("%d gatherings are found, want 20", len(got))
	}
}

package features_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

func (s *server) createListedPage(id, name string) entity.Caller {
	s.T.Helper()
	c := s.SignUp(id)
	do[*pb.ChangeProfileResponse](s, c, "Profiles.Change", &pb.ChangeProfileRequest{FirstName: &name})
	do[*pb.GiveConsentResponse](s, c, "Consents.Give", &pb.GiveConsentRequest{Purpose: "listed_page", Version: 1})
	return c
}

func TestDiscovery_DisabledIndexesAndFindsNothing(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	me := s.createListedPage("reader", "Canary")
	do[*pb.GiveConsentResponse](s, me, "Consents.Give", &pb.GiveConsentRequest{Purpose: "recommendations", Version: 2})
	pol, _ := policy.Profile("easemob")
	s.SetPolicy(pol)
	for method, req := range map[string]proto.Message{"Discovery.Find": &pb.DiscoverRequest{}, "Discovery.Recommend": &pb.RecommendRequest{}} {
		if _, refused := s.Try(me, method, req); refused == nil || refused.Code != entity.Unsupported {
			t.Errorf("%s is refused with %v", method, refused)
		}
	}
	for purpose, version := range map[string]uint32{"listed_page": 1, "recommendations": 2} {
		do[*pb.WithdrawConsentResponse](s, me, "Consents.Withdraw", &pb.WithdrawConsentRequest{Purpose: purpose})
		if _, refused := s.Try(me, "Consents.Give", &pb.GiveConsentRequest{Purpose: purpose, Version: version}); refused == nil {
			t.Errorf("somebody can agree to %s", purpose)
		}
	}
	do[*pb.CreateChannelResponse](s, me, "Channels.Create", &pb.CreateChannelRequest{Name: "Canary", Public: true})
	if rows := s.rowsOfDirectory(); rows > 0 {
		t.Errorf("the directory has %d rows", rows)
	}
}

func TestDiscovery_CursorRevealsNoHiddenResult(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	me, other := s.SignUp("reader"), s.SignUp("other")
	for i := range 3 {
		s.createListedPage(fmt.Sprint("canary", i), "Canary")
	}
	cursorFor := func(c entity.Caller) string {
		return do[*pb.DiscoverResponse](s, c, "Discovery.Find", &pb.DiscoverRequest{Words: "canary", Limit: 1}).Cursor
	}
	second := do[*pb.DiscoverResponse](s, me, "Discovery.Find", &pb.DiscoverRequest{Words: "canary"}).Found[1].Person.UserId
	s.Block(caller(1, second), me)
	if got, want := cursorFor(me), cursorFor(other); got != want {
		t.Errorf("after the same result the cursor is %q for somebody who is blocked, and %q for another", got, want)
	}
}

func TestDiscovery_RankRevealsNoHiddenFollowers(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	me := s.SignUp("reader")
	star := s.createListedPage("star", "Canary")
	s.createListedPage("plain", "Canary")
	first := func() string {
		return do[*pb.DiscoverResponse](s, me, "Discovery.Find", &pb.DiscoverRequest{Words: "canary", Limit: 1}).Cursor
	}
	shows := func(to pb.Audience) {
		do[*pb.SetPrivacyResponse](s, star, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_SEE_FOLLOWS, Audience: to})
	}
	shows(pb.Audience_NOBODY)
	do[*pb.SetPrivacyResponse](s, star, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_FOLLOW, Audience: pb.Audience_EVERYBODY})
	before := first()
	for i := range 5 {
		do[*pb.FollowResponse](s, s.SignUp(fmt.Sprint("fan", i)), "Pages.Follow", &pb.FollowRequest{UserId: star.User})
	}
	s.moveTime(time.Hour)
	hidden := first()
	shows(pb.Audience_EVERYBODY)
	if hidden != before || first() == before {
		t.Errorf("the cursor is %q without followers, %q with hidden ones, and %q when they are shown", before, hidden, first())
	}
}

func TestDiscovery_MeetupRevealsNoTribeOfMinor(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 2)
	d.createMeetup(d.people[1], d.tribe, "Night walk", pb.Readers_PUBLIC)
	d.correctToMinor(d.people[0])
	if got := d.discover(caller(1, "reader"), &pb.DiscoverRequest{}); len(got) > 0 {
		t.Errorf("%v is found", got)
	}
}

func TestDiscovery_JoiningLargeTribeGivesNoRank(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 20)
	small := d.createTribe(d.people[2], &pb.CreateTribeRequest{Name: "Kayakers"})
	for _, p := range d.people[3:8] {
		d.Join(p, small)
	}
	for range 5 {
		d.createMeetup(d.people[1], d.tribe, "Kayak deal", pb.Readers_PUBLIC)
	}
	d.createMeetup(d.people[0], d.tribe, "Kayak day", pb.Readers_PUBLIC)
	if got := d.discover(caller(1, "reader"), &pb.DiscoverRequest{Words: "kayak"}); len(got) != 7 || !slices.Equal(got[:2], []string{"Kayak day", "Kayakers"}) {
		t.Errorf("the order is %q; want the meetup of the owner, the tribe, and then those of the member", got)
	}
}

func TestDiscovery_SkipsHiddenResultsWithinMinimumLimits(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	me := s.SignUp("reader")
	for i := range 40 {
		owner := s.SignUp(fmt.Sprint("owner", i))
		s.createMeetup(owner, s.createTribe(owner, &pb.CreateTribeRequest{Name: fmt.Sprint("Tribe ", i)}), "Walk", pb.Readers_PUBLIC)
		if i%2 == 0 {
			s.Block(me, owner)
		}
	}
	s.SetLimit("query_asks", 200)
	if got := s.discover(me, &pb.DiscoverRequest{Words: "walk"}); len(got) != 20 {
		t.Errorf("%d meetups are found, want 20", len(got))
	}
}

// createWeeklyMeetup creates a public weekly meetup without an area, starting in the given number of days.
func (s *server) createWeeklyMeetup(c entity.Caller, tribe uint64, title string, days int, times uint32) uint64 {
	s.T.Helper()
	day := s.Now().UTC().AddDate(0, 0, days).Format(time.DateOnly)
	req := &pb.CreateMeetupRequest{
		ConversationId: tribe,
		Title:          title,
		Starts:         day + "T10:00",
		Ends:           day + "T12:00",
		Zone:           "UTC",
		Readers:        &pb.Readers{Kind: pb.Readers_PUBLIC},
	}
	if times > 1 {
		req.Recurrence = fmt.Sprintf("FREQ=WEEKLY;COUNT=%d", times)
	}
	return do[*pb.CreateMeetupResponse](s, c, "Meetups.Create", req).Seq
}

func TestDiscovery_MeetupInheritsAreaOfTribe(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	owner := caller(1, "owner")
	reader := caller(1, "reader")
	id := s.createTribe(owner, &pb.CreateTribeRequest{Name: "Birds", Home: "861fb4667ffffff"})
	s.createWeeklyMeetup(owner, id, "At home", 1, 1)
	s.createMeetup(owner, id, "In Paris", pb.Readers_PUBLIC)
	inParis := func() []string {
		return s.discover(reader, &pb.DiscoverRequest{Kind: pb.DiscoveryItem_MEETUP, District: "851fb467fffffff"})
	}
	if got := inParis(); len(got) != 2 {
		t.Errorf("%q is found, want both", got)
	}
	do[*pb.ChangeTribeResponse](s, owner, "Tribes.Change", &pb.ChangeTribeRequest{ConversationId: id, Home: new("86283082fffffff")})
	if got := inParis(); !slices.Equal(got, []string{"In Paris"}) {
		t.Errorf("%q is found after the tribe has moved, want the one with its own area", got)
	}
}

func TestDiscovery_MeetupsAreOrderedByNextDate(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	reader := caller(1, "reader")
	var want []string
	for i := range 12 {
		owner := s.SignUp(fmt.Sprint("owner", i))
		days := 10 + i*5%12
		s.createWeeklyMeetup(owner, s.createTribe(owner, &pb.CreateTribeRequest{Name: fmt.Sprint("Tribe ", i)}), fmt.Sprint("Walk ", days), days, 1)
		want = append(want, fmt.Sprint("Walk ", 10+i))
	}
	owner := s.SignUp("weekly")
	id := s.createTribe(owner, &pb.CreateTribeRequest{Name: "Weekly"})
	seq := s.createWeeklyMeetup(owner, id, "Walk weekly", 2, 2)
	s.createWeeklyMeetup(owner, id, "Walk once", 6, 1)
	check := func(when string, first ...string) {
		t.Helper()
		for _, words := range []string{"", "walk"} {
			got := s.discover(reader, &pb.DiscoverRequest{Kind: pb.DiscoveryItem_MEETUP, Words: words, Limit: 5})
			if !slices.Equal(got, append(first, want...)) {
				t.Errorf("%s the order for %q is %q", when, words, got)
			}
		}
		s.verify(when)
	}
	check("at first", "Walk weekly", "Walk once")
	s.moveTime(3 * 24 * time.Hour)
	check("after the first date", "Walk once", "Walk weekly")
	do[*pb.CancelMeetupResponse](s, owner, "Meetups.Cancel", &pb.CancelMeetupRequest{ConversationId: id, Seq: seq, Date: 2})
	check("without the second", "Walk once")
}

func TestDiscovery_FindsPageByTagsAndDistrict(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	const paris = "851fb467fffffff"
	owner := s.createListedPage("owner", "Canary")
	reader := s.SignUp("reader")
	former := s.SignUp("former")
	s.createListedPage("other", "Plain")
	own := &pb.SetListedPageRequest{Tags: []string{" Sea  Kayak", "owls"}, District: paris}
	if _, refused := s.Try(reader, "Discovery.SetPage", own); refused == nil {
		t.Error("tags and a district are stored without a consent")
	}
	do[*pb.SetListedPageResponse](s, owner, "Discovery.SetPage", own)
	do[*pb.SetPrivacyExceptionResponse](s, owner, "Privacy.SetException", &pb.SetPrivacyExceptionRequest{
		Act:     pb.PrivacyAction_SEE_BIO,
		UserIds: []string{former.User},
		Rule:    pb.SetPrivacyExceptionRequest_REFUSED,
	})
	finds := func(who entity.Caller) (n int) {
		for _, req := range []*pb.DiscoverRequest{
			{Kind: pb.DiscoveryItem_PAGE, Tag: "sea kayak"},
			{Kind: pb.DiscoveryItem_PAGE, District: paris},
			{Tag: "owls", District: paris},
			{Words: "kayak"},
		} {
			n += len(s.discover(who, req))
		}
		return n
	}
	if all, none := finds(reader), finds(former); all != 4 || none != 0 || len(s.discover(reader, &pb.DiscoverRequest{})) > 0 {
		t.Errorf("four searches find %d pages, and %d for somebody from whom the bio is hidden; or there is a list of all people", all, none)
	}
	if got := do[*pb.DiscoverResponse](s, former, "Discovery.Find", &pb.DiscoverRequest{Words: "canary"}).Found; len(got) != 1 || got[0].Area != "" {
		t.Errorf("by the name they find %v, want the page without its district", got)
	}
	do[*pb.WithdrawConsentResponse](s, owner, "Consents.Withdraw", &pb.WithdrawConsentRequest{Purpose: "listed_page"})
	do[*pb.GiveConsentResponse](s, owner, "Consents.Give", &pb.GiveConsentRequest{Purpose: "listed_page", Version: 1})
	if finds(reader) > 0 || s.CountRowsWith(paris) > 0 {
		t.Error("the tags or the district outlast the consent")
	}
}

func TestDiscovery_LargestMeetupFitsMinimumLimits(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	owner := caller(1, "owner")
	s.SetLimit("step_writes", 1000)
	id := s.createTribe(owner, &pb.CreateTribeRequest{Name: "Birds"})
	seq := s.createWeeklyMeetup(owner, id, "Walk", 1, 1)
	for _, first := range []rune{0x4E00, 0x6000} {
		text := make([]rune, 1000)
		for i := range text {
			text[i] = first + rune(i)
		}
		do[*pb.ChangeMeetupResponse](s, owner, "Meetups.Change", &pb.ChangeMeetupRequest{ConversationId: id, Seq: seq, Description: new(string(text))})
	}
	if got := s.discover(owner, &pb.DiscoverRequest{Kind: pb.DiscoveryItem_MEETUP, Words: "\u6001\u6002\u6003"}); len(got) != 1 {
		t.Errorf("%v is found by the new description", got)
	}
}

func TestDiscovery_TribeChangesShareOneMeetupScan(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	me := caller(1, ann)
	tribe := do[*pb.CreateTribeResponse](s, me, "Tribes.Create", &pb.CreateTribeRequest{Name: "Paddlers", Visibility: pb.Conversation_PUBLIC}).ConversationId
	in := func(d time.Duration) string { return s.Now().UTC().Add(d).Format("2006-01-02T15:04") }
	for i := range 45 {
		req := &pb.CreateMeetupRequest{
			ConversationId: tribe,
			Title:          "Regatta",
			Zone:           "UTC",
			Starts:         in(72 * time.Hour),
			Ends:           in(73 * time.Hour),
			Readers:        &pb.Readers{Kind: pb.Readers_MEMBERS},
		}
		if i == 44 {
			req.Readers.Kind = pb.Readers_PUBLIC
		}
		do[*pb.CreateMeetupResponse](s, me, "Meetups.Create", req)
	}
	before := s.countTells(tribe)
	for i := range 10 {
		req := &pb.ChangeTribeRequest{}
		if err := protojson.Unmarshal(fmt.Appendf(nil, `{"conversation_id":%d,"tags":{"tags":["canoe%c"]}}`, tribe, 'a'+i), req); err != nil {
			t.Fatal(err)
		}
		do[*pb.ChangeTribeResponse](s, me, "Tribes.Change", req)
	}
	tells := s.countTells(tribe) - before
	began := s.Now()
	for range 60 {
		reply, _ := s.Try(caller(1, "bob"), "Discovery.Find", &pb.DiscoverRequest{
			Words: "canoej",
			Kind:  pb.DiscoveryItem_MEETUP,
		})
		if strings.Contains(fmt.Sprint(reply), "Regatta") {
			break
		}
		s.moveTime(time.Second)
	}
	if took := s.Now().Sub(began); tells > 30 || took < 18*time.Second || took > 25*time.Second {
		t.Errorf("ten changes took %d tells, and the last tag finds the 45th meetup after %v; want at most 30, and two pauses", tells, took)
	}
}

func (s *server) createTribe(c entity.Caller, req *pb.CreateTribeRequest) uint64 {
	s.T.Helper()
	req.Visibility = pb.Conversation_PUBLIC
	return do[*pb.CreateTribeResponse](s, c, "Tribes.Create", req).ConversationId
}

// discover pages through Discovery.Find and returns the names of all results.
func (s *server) discover(c entity.Caller, req *pb.DiscoverRequest) (names []string) {
	s.T.Helper()
	for {
		page := do[*pb.DiscoverResponse](s, c, "Discovery.Find", req)
		for _, found := range page.Found {
			names = append(names, found.Name+found.Person.GetFirstName())
		}
		req.Cursor = page.Cursor
		if req.Cursor == "" {
			return names
		}
	}
}

// createMeetup creates a meetup that starts in two days.
func (s *server) createMeetup(c entity.Caller, tribe uint64, title string, readers pb.Readers_Kind) uint64 {
	s.T.Helper()
	day := s.Now().UTC().AddDate(0, 0, 2).Format(time.DateOnly)
	return do[*pb.CreateMeetupResponse](s, c, "Meetups.Create", &pb.CreateMeetupRequest{
		ConversationId: tribe, Title: title, Starts: day + "T10:00", Ends: day + "T12:00", Zone: "UTC",
		Area: "881fb46751fffff", Readers: &pb.Readers{Kind: readers},
	}).Seq
}

func (s *server) rowsOfDirectory() int {
	return s.CountRows("KeyedEntry") + s.CountRows("DirectoryEntry") + s.CountRows("DirectoryListing")
}

func TestDiscovery_EndedListingLeavesNoRow(t *testing.T) {
	t.Parallel()
	owner, reader := caller(1, "owner"), caller(1, "reader")
	erased := func(s *server, _ uint64) {
		s.SetExternalReply("Accounts.RecordErasure", &pb.RecordErasureResponse{})
		s.DeleteAccount(owner)
	}
	tribe := func(s *server) uint64 {
		return s.createTribe(owner, &pb.CreateTribeRequest{Name: "Canary", Tags: []string{"bird"}, Home: "861fb4667ffffff"})
	}
	channel := func(s *server) uint64 {
		return do[*pb.CreateChannelResponse](s, owner, "Channels.Create", &pb.CreateChannelRequest{Name: "Canary", Public: true}).ConversationId
	}
	meetup := func(s *server) uint64 {
		id := s.createTribe(owner, &pb.CreateTribeRequest{Name: "Birds"})
		s.createMeetup(owner, id, "Canary", pb.Readers_PUBLIC)
		return id
	}
	// thenHidden ends the meetup's listing, checks that only the tribe is still listed, and then hides the tribe.
	thenHidden := func(ends func(*server, uint64)) func(*server, uint64) {
		return func(s *server, id uint64) {
			ends(s, id)
			if got := s.discover(reader, &pb.DiscoverRequest{}); len(got) != 1 || s.CountRows("DirectoryEntry") != 1 {
				s.T.Errorf("%v is found, and the directory has %d entries; want only the tribe", got, s.CountRows("DirectoryEntry"))
			}
			s.Try(owner, "Tribes.Change", &pb.ChangeTribeRequest{ConversationId: id, Visibility: pb.Conversation_HIDDEN})
		}
	}
	page := func(s *server) uint64 {
		s.Try(owner, "Profiles.Change", &pb.ChangeProfileRequest{FirstName: new("Canary")})
		s.Try(owner, "Consents.Give", &pb.GiveConsentRequest{Purpose: "listed_page", Version: 1})
		return 0
	}
	for name, c := range map[string]struct {
		opens func(*server) uint64
		ends  func(*server, uint64)
	}{
		"tribe hidden": {tribe, func(s *server, id uint64) {
			s.Try(owner, "Tribes.Change", &pb.ChangeTribeRequest{ConversationId: id, Visibility: pb.Conversation_HIDDEN})
		}},
		"tribe dissolved": {tribe, func(s *server, id uint64) {
			s.Try(owner, "Tribes.Dissolve", &pb.DissolveTribeRequest{ConversationId: id})
		}},
		"tribe erased": {tribe, erased},
		"channel closed": {channel, func(s *server, id uint64) {
			s.Try(owner, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: id, JoinRule: pb.JoinRule_INVITED})
		}},
		"channel dissolved": {channel, func(s *server, id uint64) { s.Try(owner, "Groups.Dissolve", &pb.DissolveRequest{ConversationId: id}) }},
		"channel left":      {channel, func(s *server, id uint64) { s.Try(owner, "Groups.Leave", &pb.LeaveRequest{ConversationId: id}) }},
		"channel erased":    {channel, erased},
		"meetup over":       {meetup, thenHidden(func(s *server, _ uint64) { s.moveTime(4 * 24 * time.Hour) })},
		"meetup called off": {meetup, thenHidden(func(s *server, id uint64) {
			s.Try(owner, "Meetups.Cancel", &pb.CancelMeetupRequest{ConversationId: id, Seq: 2})
		})},
		"meetup revoked": {meetup, thenHidden(func(s *server, id uint64) {
			s.Try(owner, "Messages.Revoke", &pb.RevokeRequest{ConversationId: id, Seq: 2})
		})},
		"meetup narrowed": {meetup, thenHidden(func(s *server, id uint64) {
			s.Try(owner, "Posts.Change", &pb.ChangePostRequest{ConversationId: id, Seq: 2, Readers: &pb.Readers{Kind: pb.Readers_MEMBERS}})
		})},
		"meetup's tribe only listed": {meetup, thenHidden(func(s *server, id uint64) {
			s.Try(owner, "Tribes.Change", &pb.ChangeTribeRequest{ConversationId: id, Visibility: pb.Conversation_LISTED})
		})},
		"meetup erased": {meetup, erased},
		"page withdrawn": {page, func(s *server, _ uint64) {
			s.Try(owner, "Consents.Withdraw", &pb.WithdrawConsentRequest{Purpose: "listed_page"})
		}},
		"page of a minor": {page, func(s *server, _ uint64) { s.correctToMinor(owner) }},
		"page erased":     {page, erased},
	} {
		t.Run(name, func(t *testing.T) {
			s := newServer(t)
			s.SignUp(owner.User)
			id := c.opens(s)
			if got := s.discover(reader, &pb.DiscoverRequest{Words: "canary"}); len(got) != 1 || s.rowsOfDirectory() == 0 || s.CountRowsWith("canar") > 0 {
				t.Fatalf("at first %v is found, and %d rows have the term", got, s.CountRowsWith("canar"))
			}
			c.ends(s, id)
			if got := s.discover(reader, &pb.DiscoverRequest{Words: "canary"}); len(got) > 0 || s.rowsOfDirectory() > 0 {
				t.Errorf("%v is found, and %d rows are left", got, s.rowsOfDirectory())
			}
		})
	}
}

func TestDiscovery_BannedUserDoesNotFindTribe(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	do[*pb.RemoveResponse](d.server, d.people[0], "Groups.Remove", &pb.RemoveRequest{ConversationId: d.tribe, UserId: d.people[1].User})
	if banned, other := d.discover(d.people[1], &pb.DiscoverRequest{}), d.discover(d.people[2], &pb.DiscoverRequest{}); len(banned) != 0 || len(other) != 1 {
		t.Errorf("the banned person finds %v, and another %v", banned, other)
	}
}

func TestDiscovery_SpamDoesNotDisplaceJoinedTribes(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for i := range 10 * 30 {
		do[*pb.CreateChannelResponse](s, caller(1, fmt.Sprint("spammer", i%10)), "Channels.Create",
			&pb.CreateChannelRequest{Name: fmt.Sprint("Kayak deal ", i), Public: true})
	}
	id := s.createTribe(caller(1, "owner"), &pb.CreateTribeRequest{Name: "Kayakers"})
	for i := range 4 {
		s.Join(s.SignUp(fmt.Sprint("member", i)), id)
	}
	got := s.discover(caller(1, "reader"), &pb.DiscoverRequest{Words: "kayak"})
	if different := len(slices.Compact(slices.Sorted(slices.Values(got)))); got[0] != "Kayakers" || len(got) != 1+10*20 || different != len(got) {
		t.Errorf("%s comes first of %d, of which %d differ; want the tribe, and 20 of each spammer", got[0], len(got), different)
	}
	s.verify("with a full directory")
}

func TestDiscovery_LargestListingFitsMinimumLimits(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	owner := caller(1, "owner")
	s.SetLimit("step_writes", 1000)
	for _, first := range []rune{0x4E00, 0x6000} {
		var text strings.Builder
		for i := range rune(1000) {
			text.WriteRune(first + i)
		}
		if first == 0x4E00 {
			s.createTribe(owner, &pb.CreateTribeRequest{Name: "Long", Description: text.String()})
			continue
		}
		id := do[*pb.DiscoverResponse](s, owner, "Discovery.Find", &pb.DiscoverRequest{}).Found[0].ConversationId
		do[*pb.ChangeTribeResponse](s, owner, "Tribes.Change", &pb.ChangeTribeRequest{ConversationId: id, Description: new(text.String())})
	}
	if got := s.discover(owner, &pb.DiscoverRequest{Words: "\u6001\u6002\u6003"}); len(got) != 1 {
		t.Errorf("%v is found by the new description", got)
	}
}

func TestDiscovery_FindsPublicMeetupsOfPublicTribes(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	owner := caller(1, "owner")
	reader := caller(1, "reader")
	id := s.createTribe(owner, &pb.CreateTribeRequest{Name: "Birds", Tags: []string{"owls"}})
	want := 0
	last := uint64(0)
	for i := range 3 {
		organiser := s.SignUp(fmt.Sprint("organiser", i))
		s.Join(organiser, id)
		s.createMeetup(organiser, id, "Night walk for members", pb.Readers_MEMBERS)
		for range 15 {
			want = want + 1
			last = s.createMeetup(organiser, id, "Night walk", pb.Readers_PUBLIC)
		}
	}
	for _, c := range []struct {
		visibility pb.Conversation_Visibility
		want       int
	}{{pb.Conversation_PUBLIC, want}, {pb.Conversation_LISTED, 0}, {pb.Conversation_PUBLIC, want}} {
		do[*pb.ChangeTribeResponse](s, owner, "Tribes.Change", &pb.ChangeTribeRequest{ConversationId: id, Visibility: c.visibility})
		for _, who := range []entity.Caller{owner, reader} {
			if got := s.discover(who, &pb.DiscoverRequest{Words: "walk", Tag: "owls", District: "851fb467fffffff"}); len(got) != c.want {
				t.Errorf("%s finds %d meetups of a tribe that is %s, want %d", who.User, len(got), c.visibility, c.want)
			}
		}
	}
	do[*pb.ChangeMeetupResponse](s, caller(1, "organiser2"), "Meetups.Change", &pb.ChangeMeetupRequest{
		ConversationId: id,
		Seq:            last,
		Title:          new("Dawn chorus"),
	})
	if got := s.discover(reader, &pb.DiscoverRequest{Words: "chorus"}); len(got) != 1 {
		t.Errorf("%v is found by the new title", got)
	}
	s.Block(caller(1, "organiser2"), reader)
	if got := s.discover(reader, &pb.DiscoverRequest{Words: "chorus"}); len(got) != 0 {
		t.Errorf("%v is found across a block", got)
	}
}

func TestDiscovery_SearchAndRecommendationsShareRateLimit(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	me := s.SignUp("reader")
	do[*pb.GiveConsentResponse](s, me, "Consents.Give", &pb.GiveConsentRequest{Purpose: "recommendations", Version: 2})
	for method, req := range map[string]proto.Message{"Discovery.Find": &pb.DiscoverRequest{}, "Discovery.Recommend": &pb.RecommendRequest{}} {
		if got := s.CallInternal(me, method, req).Quotas; len(got) != 1 || got[0].Key != 0 || got[0].Burst != 15 || got[0].Every != 4*time.Second {
			t.Errorf("%s spends %v", method, got)
		}
	}
}

func TestDiscovery_ListingFollowsOwnershipTransfer(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	do[*pb.SetRoleResponse](d.server, d.people[0], "Groups.SetRole", &pb.SetRoleRequest{ConversationId: d.tribe, UserId: d.people[1].User, Role: pb.Role_OWNER})
	d.SetExternalReply("Accounts.RecordErasure", &pb.RecordErasureResponse{})
	for _, gone := range d.people[:2] {
		d.DeleteAccount(gone)
		if got := d.discover(d.people[2], &pb.DiscoverRequest{}); len(got) != 1 || d.CountRows("DirectoryEntry") != 1 {
			t.Errorf("without %s, %v is found, and the directory has %d entries", gone.User, got, d.CountRows("DirectoryEntry"))
		}
	}
}

func TestDiscovery_HiddenTribeCausesNoRecommendation(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	own := p.run("ann", "Tribes.Create", `request_id: "2" name: "Shelter" visibility: PUBLIC tags: "help"`).(*pb.CreateTribeResponse).ConversationId
	p.run("cat", "Tribes.Create", `request_id: "2" name: "Helpers" visibility: PUBLIC tags: "help"`)
	p.run("ann", "Consents.Give", `purpose: "recommendations" version: 2`)
	for hidden, want := range []int{1, 0} {
		p.run("ann", "Dialogs.SetHidden", "conversation_id: %d hidden: %t", own, hidden == 1)
		if got := p.run("ann", "Discovery.Recommend", "").(*pb.RecommendResponse).Recommended; len(got) != want {
			t.Errorf("with hidden = %d, %v is recommended, want %d", hidden, got, want)
		}
	}
}

func TestDiscovery_RepeatedDisinterestMutesTag(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.run("ann", "Tribes.Create", `request_id: "own" name: "Own" visibility: PUBLIC tags: "golf"`)
	p.run("ann", "Consents.Give", `purpose: "recommendations" version: 2`)
	for i := range 5 {
		p.run("cat", "Tribes.Create", `request_id: "golf%d" name: "Golf %d" visibility: PUBLIC tags: "golf"`, i, i)
	}
	recommended := func() []*pb.Recommendation {
		return p.run("ann", "Discovery.Recommend", "").(*pb.RecommendResponse).Recommended
	}
	for i, want := range []int{4, 3, 0} {
		p.run("ann", "Discovery.SetFeedback", "conversation_id: %d rating: NOT_INTERESTED", recommended()[0].What.ConversationId)
		if got := len(recommended()); got != want {
			t.Fatalf("after %d dismissals, %d tribes are recommended, want %d", i+1, got, want)
		}
	}
	p.run("ann", "Consents.Give", `purpose: "interests" version: 1`)
	p.run("ann", "Interests.Set", `tags: "golf"`)
	if got := len(recommended()); got != 2 {
		t.Errorf("with golf as an interest, %d tribes are recommended, want 2", got)
	}
}

func TestDiscovery_OnlyDisinterestInTribeHidesItsEvents(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.run("ann", "Tribes.Create", `request_id: "own" name: "Own" visibility: PUBLIC tags: "boats"`)
	p.run("ann", "Consents.Give", `purpose: "recommendations" version: 2`)
	tribe := p.run("cat", "Tribes.Create", `request_id: "2" name: "Sailors" visibility: PUBLIC tags: "boats"`).(*pb.CreateTribeResponse).ConversationId
	p.run("cat", "Meetups.Create", `conversation_id: %d title: "Regatta" zone: "UTC" starts: "2026-01-10T10:00" ends: "2026-01-10T12:00"
		readers{kind: PUBLIC}`, tribe)
	for rating, want := range map[string]int{"INTERESTED": 1, "NOT_INTERESTED": 0} {
		p.run("ann", "Discovery.SetFeedback", "conversation_id: %d rating: %s", tribe, rating)
		if got := p.run("ann", "Discovery.Recommend", "").(*pb.RecommendResponse).Recommended; len(got) != want {
			t.Errorf("after %s, %v is recommended, want %d items", rating, got, want)
		}
	}
}

func TestDiscovery_FeedbackIsLimitedAndPaged(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.run("ann", "Consents.Give", `purpose: "recommendations" version: 2`)
	for id := range 510 {
		p.run("ann", "Discovery.SetFeedback", "conversation_id: %d rating: INTERESTED", id+1)
	}
	page := p.run("ann", "Discovery.ListFeedback", "").(*pb.ListRecommendationFeedbackResponse)
	count := len(page.Items)
	for page.Cursor != "" {
		page = p.run("ann", "Discovery.ListFeedback", "cursor: %q", page.Cursor).(*pb.ListRecommendationFeedbackResponse)
		count += len(page.Items)
	}
	if count != 500 {
		t.Errorf("%d entries are listed, want 500", count)
	}
	p.run("ann", "Discovery.Recommend", "include_people: true")
}

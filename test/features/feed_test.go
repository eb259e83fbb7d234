package features_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

func (s *server) founds(c entity.Caller, req *pb.CreateTribeRequest) uint64 {
	s.t.Helper()
	req.Visibility = pb.Conversation_PUBLIC
	return do[*pb.CreateTribeResponse](s, c, "Tribes.Create", req).ConversationId
}

// discovers returns the names on all pages.
func (s *server) discovers(c entity.Caller, req *pb.DiscoverRequest) (names []string) {
	s.t.Helper()
	for {
		page := do[*pb.DiscoverResponse](s, c, "Discovery.Find", req)
		for _, found := range page.Found {
			names = append(names, found.Name+found.Person.GetFirstName())
		}
		if req.Cursor = page.Cursor; req.Cursor == "" {
			return names
		}
	}
}

// announces makes a gathering that is in two days.
func (s *server) announces(c entity.Caller, tribe uint64, title string, readers pb.Readers_Kind) uint64 {
	s.t.Helper()
	day := s.Now().UTC().AddDate(0, 0, 2).Format(time.DateOnly)
	return do[*pb.CreateGatheringResponse](s, c, "Gatherings.Create", &pb.CreateGatheringRequest{
		ConversationId: tribe, Title: title, Starts: day + "T10:00", Ends: day + "T12:00", Zone: "UTC", Area: "881fb46751fffff", Readers: &pb.Readers{Kind: readers},
	}).Seq
}

func (s *server) rowsOfDirectory() int {
	return s.rowsOfTable("KeyedEntry") + s.rowsOfTable("ShelfEntry") + s.rowsOfTable("Shelved")
}

func (s *server) rowsOfTable(name string) (n int) {
	_ = s.Rows().Scan(nil, nil, false, func(key, _ []byte) bool { // A model does not fail.
		if table, _ := s.reg.TableOf(key); table == name {
			n++
		}
		return true
	})
	return n
}

// Many posts have the same millisecond, one place is busy, and long runs of posts are not for the reader.
func TestThePagesOfAFeedHaveEachPostOnceAndInOrderWhileMoreAreWritten(t *testing.T) {
	s, rng := newServer(t), rand.New(rand.NewPCG(3, 4))
	reader := s.signUp("reader")
	var authors []entity.Caller
	var places []uint64
	for i := range 30 {
		authors = append(authors, s.signUp(fmt.Sprint("author", i)))
		places = append(places, s.founds(authors[i], &pb.CreateTribeRequest{Name: fmt.Sprint("Tribe ", i)}))
		s.enter(reader, places[i])
	}
	want := map[string]bool{}
	for n := range 900 {
		i, req := rng.IntN(len(places))*rng.IntN(2), &pb.SendRequest{Content: say(fmt.Sprint(n))}
		if req.ConversationId = places[i]; n/150 == 2 || rng.IntN(5) == 0 {
			req.Readers = &pb.Readers{Kind: pb.Readers_ONLY_ME}
		} else {
			want[fmt.Sprint(n)] = true
		}
		do[*pb.SendResponse](s, authors[i], "Messages.Send", req)
		s.moveTime(-time.Duration(min(1, rng.IntN(4))) * time.Second) // A call takes a second.
	}
	s.moveTime(time.Minute)
	last, ties := int64(1<<62), 0
	for req := (&pb.ListFeedRequest{}); ; s.send(authors[0], places[0], "new") {
		req.Limit = uint32(rng.IntN(8))
		page := do[*pb.ListFeedResponse](s, reader, "Feed.List", req)
		for _, post := range page.Posts {
			text := post.Content.GetText().Text
			if !want[text] || post.At > last {
				t.Fatalf("post %s comes twice, too late, or is not for the reader", text)
			}
			if delete(want, text); post.At == last {
				ties++
			}
			last = post.At
		}
		if req.Cursor = page.Cursor; req.Cursor == "" {
			break
		}
	}
	if len(want) > 0 || ties == 0 {
		t.Errorf("%d posts are missing, and %d had the time of another", len(want), ties)
	}
}

func TestWhatEndsIsNotFoundAndLeavesNoRowInTheDirectory(t *testing.T) {
	owner, reader := caller(1, "owner"), caller(1, "reader")
	erased := func(s *server, _ uint64) {
		s.Outside("Accounts.Record", &pb.RecordErasureResponse{})
		s.deleteAccount(owner)
	}
	tribe := func(s *server) uint64 {
		return s.founds(owner, &pb.CreateTribeRequest{Name: "Canary", Tags: []string{"bird"}, Home: "861fb4667ffffff"})
	}
	channel := func(s *server) uint64 {
		return do[*pb.CreateChannelResponse](s, owner, "Channels.Create", &pb.CreateChannelRequest{Name: "Canary", Public: true}).ConversationId
	}
	gathering := func(s *server) uint64 {
		id := s.founds(owner, &pb.CreateTribeRequest{Name: "Birds"})
		s.announces(owner, id, "Canary", pb.Readers_PUBLIC)
		return id
	}
	// Whatever has become of the gathering, its tribe must then go without telling anybody of it.
	thenHidden := func(ends func(*server, uint64)) func(*server, uint64) {
		return func(s *server, id uint64) {
			ends(s, id)
			if got := s.discovers(reader, &pb.DiscoverRequest{}); len(got) != 1 || s.rowsOfTable("ShelfEntry") != 1 {
				s.t.Errorf("%v is found, and the shelves have %d entries; want only the tribe", got, s.rowsOfTable("ShelfEntry"))
			}
			s.try(owner, "Tribes.Change", &pb.ChangeTribeRequest{ConversationId: id, Visibility: pb.Conversation_HIDDEN})
		}
	}
	page := func(s *server) uint64 {
		s.try(owner, "Profiles.Change", &pb.ChangeProfileRequest{FirstName: new("Canary")})
		s.try(owner, "Consents.Give", &pb.GiveConsentRequest{Purpose: "listed_page", Version: 1})
		return 0
	}
	for name, c := range map[string]struct {
		opens func(*server) uint64
		ends  func(*server, uint64)
	}{
		"tribe hidden": {tribe, func(s *server, id uint64) {
			s.try(owner, "Tribes.Change", &pb.ChangeTribeRequest{ConversationId: id, Visibility: pb.Conversation_HIDDEN})
		}},
		"tribe dissolved": {tribe, func(s *server, id uint64) {
			s.try(owner, "Tribes.Dissolve", &pb.DissolveTribeRequest{ConversationId: id})
		}},
		"tribe erased": {tribe, erased},
		"channel closed": {channel, func(s *server, id uint64) {
			s.try(owner, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: id, JoinRule: pb.JoinRule_INVITED})
		}},
		"channel dissolved": {channel, func(s *server, id uint64) { s.try(owner, "Groups.Dissolve", &pb.DissolveRequest{ConversationId: id}) }},
		"channel left":      {channel, func(s *server, id uint64) { s.try(owner, "Groups.Leave", &pb.LeaveRequest{ConversationId: id}) }},
		"channel erased":    {channel, erased},
		"gathering over":    {gathering, thenHidden(func(s *server, _ uint64) { s.moveTime(4 * 24 * time.Hour) })},
		"gathering called off": {gathering, thenHidden(func(s *server, id uint64) {
			s.try(owner, "Gatherings.Cancel", &pb.CancelGatheringRequest{ConversationId: id, Seq: 2})
		})},
		"gathering revoked": {gathering, thenHidden(func(s *server, id uint64) {
			s.try(owner, "Messages.Revoke", &pb.RevokeRequest{ConversationId: id, Seq: 2})
		})},
		"gathering narrowed": {gathering, thenHidden(func(s *server, id uint64) {
			s.try(owner, "Posts.Change", &pb.ChangePostRequest{ConversationId: id, Seq: 2, Readers: &pb.Readers{Kind: pb.Readers_MEMBERS}})
		})},
		"gathering's tribe only listed": {gathering, thenHidden(func(s *server, id uint64) {
			s.try(owner, "Tribes.Change", &pb.ChangeTribeRequest{ConversationId: id, Visibility: pb.Conversation_LISTED})
		})},
		"gathering erased": {gathering, erased},
		"page withdrawn": {page, func(s *server, _ uint64) {
			s.try(owner, "Consents.Withdraw", &pb.WithdrawConsentRequest{Purpose: "listed_page"})
		}},
		"page of a minor": {page, func(s *server, _ uint64) { s.turnsOutAMinor(owner) }},
		"page erased":     {page, erased},
	} {
		t.Run(name, func(t *testing.T) {
			s := newServer(t)
			s.signUp(owner.User)
			id := c.opens(s)
			if got := s.discovers(reader, &pb.DiscoverRequest{Words: "canary"}); len(got) != 1 || s.rowsOfDirectory() == 0 || s.rowsWith("canar") > 0 {
				t.Fatalf("at first %v is found, and %d rows have the term", got, s.rowsWith("canar"))
			}
			c.ends(s, id)
			if got := s.discovers(reader, &pb.DiscoverRequest{Words: "canary"}); len(got) > 0 || s.rowsOfDirectory() > 0 {
				t.Errorf("%v is found, and %d rows are left", got, s.rowsOfDirectory())
			}
		})
	}
}

func TestWhoIsBannedDoesNotFindTheTribe(t *testing.T) {
	d := newDiscussion(t, 3)
	do[*pb.RemoveResponse](d.server, d.people[0], "Groups.Remove", &pb.RemoveRequest{ConversationId: d.tribe, UserId: d.people[1].User})
	if banned, other := d.discovers(d.people[1], &pb.DiscoverRequest{}), d.discovers(d.people[2], &pb.DiscoverRequest{}); len(banned) != 0 || len(other) != 1 {
		t.Errorf("the banned person finds %v, and another %v", banned, other)
	}
}

func TestNobodyCrowdsOutWhatPeopleHaveJoined(t *testing.T) {
	s := newServer(t)
	for i := range 10 * 30 {
		do[*pb.CreateChannelResponse](s, caller(1, fmt.Sprint("spammer", i%10)), "Channels.Create", &pb.CreateChannelRequest{Name: fmt.Sprint("Kayak deal ", i), Public: true})
	}
	id := s.founds(caller(1, "owner"), &pb.CreateTribeRequest{Name: "Kayakers"})
	for i := range 4 {
		s.enter(s.signUp(fmt.Sprint("member", i)), id)
	}
	got := s.discovers(caller(1, "reader"), &pb.DiscoverRequest{Words: "kayak"})
	if different := len(slices.Compact(slices.Sorted(slices.Values(got)))); got[0] != "Kayakers" || len(got) != 1+10*20 || different != len(got) {
		t.Errorf("%s comes first of %d, of which %d differ; want the tribe, and 20 of each spammer", got[0], len(got), different)
	}
	s.verify("with a full directory")
}

func TestTheLongestListingFitsIntoTheSmallestStep(t *testing.T) {
	s, owner := newServer(t), caller(1, "owner")
	s.limit("step_writes", 1000)
	for _, first := range []rune{0x4E00, 0x6000} {
		var text strings.Builder
		for i := range rune(1000) {
			text.WriteRune(first + i)
		}
		if first == 0x4E00 {
			s.founds(owner, &pb.CreateTribeRequest{Name: "Long", Description: text.String()})
			continue
		}
		id := do[*pb.DiscoverResponse](s, owner, "Discovery.Find", &pb.DiscoverRequest{}).Found[0].ConversationId
		do[*pb.ChangeTribeResponse](s, owner, "Tribes.Change", &pb.ChangeTribeRequest{ConversationId: id, Description: new(text.String())})
	}
	if got := s.discovers(owner, &pb.DiscoverRequest{Words: "\u6001\u6002\u6003"}); len(got) != 1 {
		t.Errorf("%v is found by the new description", got)
	}
}

func TestPublicGatheringsAreFoundByWordsTagAndAreaWhileTheirTribeIsPublic(t *testing.T) {
	s, owner, reader := newServer(t), caller(1, "owner"), caller(1, "reader")
	id := s.founds(owner, &pb.CreateTribeRequest{Name: "Birds", Tags: []string{"owls"}})
	want, last := 0, uint64(0)
	for i := range 3 {
		organiser := s.signUp(fmt.Sprint("organiser", i))
		s.enter(organiser, id)
		s.announces(organiser, id, "Night walk for members", pb.Readers_MEMBERS)
		for range 15 {
			want, last = want+1, s.announces(organiser, id, "Night walk", pb.Readers_PUBLIC)
		}
	}
	for _, c := range []struct {
		visibility pb.Conversation_Visibility
		want       int
	}{{pb.Conversation_PUBLIC, want}, {pb.Conversation_LISTED, 0}, {pb.Conversation_PUBLIC, want}} {
		do[*pb.ChangeTribeResponse](s, owner, "Tribes.Change", &pb.ChangeTribeRequest{ConversationId: id, Visibility: c.visibility})
		for _, who := range []entity.Caller{owner, reader} {
			if got := s.discovers(who, &pb.DiscoverRequest{Words: "walk", Tag: "owls", District: "851fb467fffffff"}); len(got) != c.want {
				t.Errorf("%s finds %d gatherings of a tribe that is %s, want %d", who.User, len(got), c.visibility, c.want)
			}
		}
	}
	do[*pb.ChangeGatheringResponse](s, caller(1, "organiser2"), "Gatherings.Change", &pb.ChangeGatheringRequest{ConversationId: id, Seq: last, Title: new("Dawn chorus")})
	if got := s.discovers(reader, &pb.DiscoverRequest{Words: "chorus"}); len(got) != 1 {
		t.Errorf("%v is found by the new title", got)
	}
	s.block(caller(1, "organiser2"), reader)
	if got := s.discovers(reader, &pb.DiscoverRequest{Words: "chorus"}); len(got) != 0 {
		t.Errorf("%v is found across a block", got)
	}
}

func TestFindingAndRecommendingShareThirtyRequestsAMinute(t *testing.T) {
	s := newServer(t)
	me := s.signUp("reader")
	do[*pb.GiveConsentResponse](s, me, "Consents.Give", &pb.GiveConsentRequest{Purpose: "recommendations", Version: 1})
	for method, req := range map[string]entity.Message{"Discovery.Find": &pb.DiscoverRequest{}, "Discovery.Recommend": &pb.RecommendRequest{}} {
		if got := s.callInside(me, method, req).Quotas; len(got) != 1 || got[0].Key != 0 || got[0].Burst != 15 || got[0].Every != 4*time.Second {
			t.Errorf("%s spends %v", method, got)
		}
	}
}

func TestAListingGoesWithItsTribeToAnotherOwner(t *testing.T) {
	d := newDiscussion(t, 3)
	do[*pb.SetRoleResponse](d.server, d.people[0], "Groups.SetRole", &pb.SetRoleRequest{ConversationId: d.tribe, UserId: d.people[1].User, Role: pb.Role_OWNER})
	d.Outside("Accounts.Record", &pb.RecordErasureResponse{})
	for _, gone := range d.people[:2] {
		d.deleteAccount(gone)
		if got := d.discovers(d.people[2], &pb.DiscoverRequest{}); len(got) != 1 || d.rowsOfTable("ShelfEntry") != 1 {
			t.Errorf("without %s, %v is found, and the shelves have %d entries", gone.User, got, d.rowsOfTable("ShelfEntry"))
		}
	}
}

func TestFeedAndDiscoveryWorkWithTheFewestQueriesThatAPolicyAllows(t *testing.T) {
	s := newServer(t)
	me := s.signUp("reader")
	for i := range 120 {
		owner := s.signUp(fmt.Sprint("owner", i))
		id := s.founds(owner, &pb.CreateTribeRequest{Name: fmt.Sprint("Tribe ", i), Tags: []string{fmt.Sprint("tag", i%10)}})
		if s.announces(owner, id, "Walk", pb.Readers_PUBLIC); i < 100 {
			s.enter(me, id)
		}
	}
	s.limit("query_asks", 200)
	do[*pb.GiveConsentResponse](s, me, "Consents.Give", &pb.GiveConsentRequest{Purpose: "recommendations", Version: 1})
	feed := do[*pb.ListFeedResponse](s, me, "Feed.List", &pb.ListFeedRequest{})
	found := do[*pb.DiscoverResponse](s, me, "Discovery.Find", &pb.DiscoverRequest{Words: "walk"})
	picked := do[*pb.RecommendResponse](s, me, "Discovery.Recommend", &pb.RecommendRequest{})
	if len(feed.Posts) == 0 || !feed.Partial || len(found.Found) != 20 || len(picked.Recommended) == 0 {
		t.Errorf("%d posts (partial: %v), %d results and %d recommendations", len(feed.Posts), feed.Partial, len(found.Found), len(picked.Recommended))
	}
}

// No moderator can see such posts, or delete them.
func TestAFloodOfPostsForOthersDoesNotStarveAFeed(t *testing.T) {
	d := newDiscussion(t, 3)
	for i := range 3000 {
		kind := []pb.Readers_Kind{pb.Readers_ONLY_ME, pb.Readers_FRIENDS}[i%2]
		do[*pb.SendResponse](d.server, d.people[1], "Messages.Send", &pb.SendRequest{ConversationId: d.tribe, Content: say("noise"), Readers: &pb.Readers{Kind: kind}})
		if i == 1500 {
			d.send(d.people[0], d.tribe, "in between")
		}
	}
	if page := do[*pb.ListFeedResponse](d.server, d.people[2], "Feed.List", &pb.ListFeedRequest{}); len(page.Posts) != 2 || page.Cursor != "" {
		t.Errorf("the first page has %d posts and the cursor %q; want both posts and the end", len(page.Posts), page.Cursor)
	}
}

func TestAListOfPostsPassesALongRunThatIsNotForItsReader(t *testing.T) {
	d := newDiscussion(t, 4)
	posts := func(n int, readers *pb.Readers) {
		for range n {
			do[*pb.SendResponse](d.server, d.people[1], "Messages.Send", &pb.SendRequest{ConversationId: d.tribe, Content: say("noise"), Readers: readers})
		}
	}
	chosen := func(who entity.Caller) *pb.Readers {
		return &pb.Readers{Kind: pb.Readers_CHOSEN, UserIds: []string{who.User}}
	}
	posts(250, &pb.Readers{Kind: pb.Readers_FRIENDS})
	posts(1, chosen(d.people[2]))
	posts(250, chosen(d.people[3]))
	posts(1, nil)
	do[*pb.RevokeResponse](d.server, d.people[1], "Messages.Revoke", &pb.RevokeRequest{ConversationId: d.tribe, Seq: d.send(d.people[1], d.tribe, "gone")})
	posts(250, &pb.Readers{Kind: pb.Readers_ONLY_ME})
	var got []int
	for req := (&pb.ListPostsRequest{ConversationId: d.tribe}); len(got) == 0 || req.Cursor != ""; {
		page := do[*pb.ListPostsResponse](d.server, d.people[2], "Posts.List", req)
		got, req.Cursor = append(got, len(page.Posts)), page.Cursor
	}
	if !slices.Equal(got, []int{1, 1, 1}) {
		t.Errorf("the pages have %v posts, want three with one each", got)
	}
}

func TestHiddenCommentsDoNotBreakAFeedUnderTheSmallestPolicy(t *testing.T) {
	d := newDiscussion(t, 10)
	for _, p := range d.people[2:] {
		d.block(d.people[1], p)
	}
	for range 10 {
		d.publish(say("look"))
		for _, p := range d.people[2:] {
			d.send(p, d.thread, "well")
		}
	}
	d.limit("query_asks", 200)
	if page := do[*pb.ListFeedResponse](d.server, d.people[1], "Feed.List", &pb.ListFeedRequest{}); len(page.Posts) != 10 {
		t.Errorf("the page has %d posts, want 10", len(page.Posts))
	}
}

func TestAnErasureThatKeepsMessagesDeletesPostsWhichNobodyCanReadAnyMore(t *testing.T) {
	s := newServer(t)
	s.limit("account_delete_messages", false)
	ann, bob := s.signUp("ann"), s.signUp("bob")
	tribe := s.openTribe(bob)
	s.enter(ann, tribe)
	for kind := pb.Readers_MEMBERS; kind <= pb.Readers_ONLY_ME; kind++ {
		readers := &pb.Readers{Kind: kind}
		if kind == pb.Readers_CHOSEN {
			readers.UserIds = []string{"bob"}
		}
		do[*pb.SendResponse](s, ann, "Messages.Send", &pb.SendRequest{ConversationId: tribe, Content: say("diary for " + kind.String()), Readers: readers})
	}
	s.deleteAccount(ann)
	if s.after(time.Hour); s.rowsWith("diary for ") != 1 || s.rowsWith("diary for MEMBERS") != 1 {
		t.Errorf("%d posts stay, want only that for all members", s.rowsWith("diary for "))
	}
}

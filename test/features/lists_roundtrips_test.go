package features_test

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// A listFixture is a tribe in which each author has added an item to every list.
type listFixture struct {
	*tribeFixture
	reader              entity.Caller
	meetup, album, poll uint64
	authors             []entity.Caller
}

func newListFixture(s *server) *listFixture {
	f := &listFixture{tribeFixture: &tribeFixture{server: s}, reader: s.SignUp("reader")}
	owner := s.SignUp("owner")
	f.people = []entity.Caller{owner, f.reader}
	f.createTribeWithPost("Paddlers")
	f.meetup = s.createMeetup(owner, f.tribe, "Walk", pb.Readers_PUBLIC)
	f.album = f.call(owner, "Albums.Create", `$tribe title: "Caves" shared: true`).(*pb.CreateAlbumResponse).Seq
	f.poll = f.call(f.reader, "Polls.Create", `$tribe question: "Tea?" options: "yes"`).(*pb.CreatePollResponse).Seq
	f.call(f.reader, "Consents.Give", `purpose: "recommendations" version: 2`)
	s.showNearby("reader", cellAt(louvre), 600)
	return f
}

// call makes a request in text format, in which $names stand for the fixture's fields.
func (f *listFixture) call(c entity.Caller, method, text string) proto.Message {
	f.T.Helper()
	tribe := fmt.Sprint("conversation_id: ", f.tribe)
	authors := ""
	for _, author := range f.authors[:min(len(f.authors), 10)] {
		authors += fmt.Sprintf(" user_ids: %q", author.User)
	}
	in := func(seq uint64) string { return fmt.Sprint(tribe, " seq: ", seq) }
	text = strings.NewReplacer("$tribe", tribe, "$thread", fmt.Sprint("conversation_id: ", f.thread), "$authors", authors,
		"$post", in(f.post), "$meetup", in(f.meetup), "$album", in(f.album), "$poll", in(f.poll)).Replace(text)
	req := f.Registry.ByName(method).New()
	if err := prototext.Unmarshal([]byte(text), req); err != nil {
		f.T.Fatal(method, err)
	}
	return do[proto.Message](f.server, c, method, req)
}

func (f *listFixture) addAuthor() {
	c := f.SignUp(fmt.Sprint("author", len(f.authors)))
	f.authors = append(f.authors, c)
	f.Join(c, f.tribe)
	f.showNearby(c.User, cellAt(louvre), 600)
	own := f.createTribe(c, &pb.CreateTribeRequest{Name: c.User, Tags: []string{"kayak"}})
	f.createMeetup(c, own, "Race", pb.Readers_PUBLIC)
	if len(f.authors)%2 == 1 {
		f.Join(f.reader, own)
	}
	f.createWeeklyMeetup(c, f.tribe, "Training", 2, 10)
	image := f.uploadImage(c)
	f.postFor(c, image, pb.Readers_MEMBERS)
	f.call(c, "Albums.Create", `$tribe title: "Boats"`)
	f.call(c, "Albums.Add", fmt.Sprintf("$album items {image {media {ref: %q}}}", image.GetImage().Media.Ref))
	f.call(c, "Meetups.Answer", "$meetup state: GOING")
	f.call(c, "Polls.Vote", "$poll options: 1")
	f.call(c, "Reactions.React", `$poll emoji: "❤️"`)
	f.call(c, "Groups.SetAttributes", fmt.Sprintf(`$tribe user_id: %q attributes {key: "boat" value: "red"}`, c.User))
	f.Send(c, f.thread, "nice")
	post := f.postHashtag(c, "#kayak", pb.Readers_MEMBERS)
	f.call(f.people[0], "Pins.Pin", fmt.Sprint("$tribe seq: ", post))
	thread := f.call(c, "Comments.Open", fmt.Sprint("$tribe seq: ", post)).(*pb.OpenThreadResponse).ConversationId
	f.Send(c, thread, "first")
	f.Send(f.people[0], thread, "second")
}

var pagedLists = []struct {
	method, request string
	items           protoreflect.Name
}{
	{"Posts.List", "$tribe limit: 50", "posts"},
	{"Posts.List", `$tribe hashtag: "#kayak"`, "posts"},
	{"Comments.List", "$post order: LATEST", "comments"},
	{"Messages.History", "$tribe", "events"},
	{"Messages.History", "$thread at: 1", "events"},
	{"Feed.List", "", "posts"},
	{"Discovery.Find", "", "found"},
	{"Discovery.Recommend", "", "recommended"},
	{"Groups.Members", "$tribe", "members"},
	{"Groups.GetMembers", "$tribe $authors", "members"},
	{"Meetups.List", "$tribe limit: 50", "meetups"},
	{"Meetups.Attendees", "$meetup date: 1", "people"},
	{"Albums.List", "$tribe", "albums"},
	{"Albums.Items", "$album", "items"},
	{"Files.Shared", "$tribe", "events"},
	{"Pins.List", "$tribe", "pins"},
	{"Polls.Voters", "$poll", "voters"},
	{"Reactions.Actors", "$poll", "actors"},
	{"Nearby.Find", "", "people"},
}

// The sharded server itself rejects loops and calls with too many round trips.
func TestLists_RoundTripsDoNotGrowWithPage(t *testing.T) {
	t.Parallel()
	one, four := newListFixture(newServer(t)), newListFixture(newShardedServer(t))
	grow := func(authors int) {
		for len(one.authors) < authors {
			one.addAuthor()
			four.addAuthor()
		}
	}
	compare := func(method, request string) protoreflect.Message {
		want := one.call(one.reader, method, request)
		got := four.call(four.reader, method, request)
		if !proto.Equal(got, want) {
			t.Errorf("%s %s on four stores = %v, want %v", method, request, got, want)
		}
		return got.ProtoReflect()
	}
	measure := func() (items, trips []int) {
		for _, l := range pagedLists {
			reply := compare(l.method, l.request)
			items = append(items, reply.Get(reply.Descriptor().Fields().ByName(l.items)).List().Len())
			trips = append(trips, four.Traffic().RoundTrips)
		}
		return items, trips
	}
	grow(2)
	fewItems, fewTrips := measure()
	grow(16)
	items, trips := measure()
	for i, l := range pagedLists {
		t.Logf("%s: %d round trips for %d items, %d for %d", l.method, fewTrips[i], fewItems[i], trips[i], items[i])
		if items[i] <= fewItems[i] || trips[i] > fewTrips[i] {
			t.Errorf("%s: want more items and no more round trips", l.method)
		}
	}
	calendar := four.CallInternal(four.reader, "Calendars.Read", &pb.ReadCalendarRequest{TribeId: four.tribe})
	if got := strings.Count(fmt.Sprint(calendar.Reply), "BEGIN:VEVENT"); got != 161 {
		t.Errorf("the calendar has %d dates (%v), want 161", got, calendar.Err)
	}
	one.CallInternal(one.reader, "Calendars.Read", &pb.ReadCalendarRequest{TribeId: one.tribe}) // Keeps the clocks equal.

	// Hide most items, so that small pages must read beyond their first prefetch.
	for _, f := range []*listFixture{one, four} {
		for i, c := range f.authors[4:] {
			if i%2 == 0 {
				f.Block(c, f.reader)
			} else {
				f.Block(f.reader, c)
			}
			for range 15 {
				f.postFor(c, pb.TextContent("for friends"), pb.Readers_FRIENDS)
			}
		}
	}
	for _, l := range pagedLists {
		compare(l.method, l.request)
		if one.Registry.ByName(l.method).New().ProtoReflect().Descriptor().Fields().ByName("limit") != nil {
			compare(l.method, strings.TrimSuffix(l.request, "limit: 50")+" limit: 2")
		}
	}
}

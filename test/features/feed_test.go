package features_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Many posts share a timestamp, one tribe is much busier than the others, and long runs of posts are hidden from the
// reader.
func TestFeed_PaginationIsStableDuringWrites(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	rng := rand.New(rand.NewPCG(3, 4))
	reader := s.SignUp("reader")
	var authors []entity.Caller
	var places []uint64
	for i := range 30 {
		authors = append(authors, s.SignUp(fmt.Sprint("author", i)))
		places = append(places, s.createTribe(authors[i], &pb.CreateTribeRequest{Name: fmt.Sprint("Tribe ", i)}))
		s.Join(reader, places[i])
	}
	want := map[string]bool{}
	for n := range 900 {
		i := rng.IntN(len(places)) * rng.IntN(2)
		req := &pb.SendRequest{Content: pb.TextContent(fmt.Sprint(n))}
		req.ConversationId = places[i]
		if n/150 == 2 || rng.IntN(5) == 0 {
			req.Readers = &pb.Readers{Kind: pb.Readers_ONLY_ME}
		} else {
			want[fmt.Sprint(n)] = true
		}
		do[*pb.SendResponse](s, authors[i], "Messages.Send", req)
		s.moveTime(-time.Duration(min(1, rng.IntN(4))) * time.Second) // A call takes a second.
	}
	s.moveTime(time.Minute)
	last := int64(1 << 62)
	ties := 0
	for req := (&pb.ListFeedRequest{}); ; s.Send(authors[0], places[0], "new") {
		req.Limit = uint32(rng.IntN(8))
		page := do[*pb.ListFeedResponse](s, reader, "Feed.List", req)
		for _, post := range page.Posts {
			text := post.Content.GetText().Text
			if !want[text] || post.At > last {
				t.Fatalf("post %s comes twice, too late, or is not for the reader", text)
			}
			delete(want, text)
			if post.At == last {
				ties++
			}
			last = post.At
		}
		req.Cursor = page.Cursor
		if req.Cursor == "" {
			break
		}
	}
	if len(want) > 0 || ties == 0 {
		t.Errorf("%d posts are missing, and %d had the time of another", len(want), ties)
	}
}

func TestFeed_WorksWithinMinimumQueryLimit(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	me := s.SignUp("reader")
	for i := range 120 {
		owner := s.SignUp(fmt.Sprint("owner", i))
		id := s.createTribe(owner, &pb.CreateTribeRequest{Name: fmt.Sprint("Tribe ", i), Tags: []string{fmt.Sprint("tag", i%10)}})
		s.createMeetup(owner, id, "Walk", pb.Readers_PUBLIC)
		if i < 100 {
			s.Join(me, id)
		}
	}
	s.SetLimit("query_asks", 200)
	do[*pb.GiveConsentResponse](s, me, "Consents.Give", &pb.GiveConsentRequest{Purpose: "recommendations", Version: 2})
	feed := do[*pb.ListFeedResponse](s, me, "Feed.List", &pb.ListFeedRequest{})
	found := do[*pb.DiscoverResponse](s, me, "Discovery.Find", &pb.DiscoverRequest{Words: "walk"})
	picked := do[*pb.RecommendResponse](s, me, "Discovery.Recommend", &pb.RecommendRequest{})
	if len(feed.Posts) == 0 || !feed.Partial || len(found.Found) != 20 || len(picked.Recommended) == 0 {
		t.Errorf("%d posts (partial: %v), %d results and %d recommendations", len(feed.Posts), feed.Partial, len(found.Found), len(picked.Recommended))
	}
}

// Moderators cannot see or delete private posts, so a flood of them must not crowd visible posts out of the feed.
func TestFeed_HiddenFloodDoesNotStarveFeed(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	d := newTribeFixture(t, 3)
	for i := range 3000 {
		kind := []pb.Readers_Kind{pb.Readers_ONLY_ME, pb.Readers_FRIENDS}[i%2]
		do[*pb.SendResponse](d.server, d.people[1], "Messages.Send", &pb.SendRequest{
			ConversationId: d.tribe,
			Content:        pb.TextContent("noise"),
			Readers:        &pb.Readers{Kind: kind},
		})
		if i == 1500 {
			d.Send(d.people[0], d.tribe, "in between")
		}
	}
	if page := do[*pb.ListFeedResponse](d.server, d.people[2], "Feed.List", &pb.ListFeedRequest{}); len(page.Posts) != 2 || page.Cursor != "" {
		t.Errorf("the first page has %d posts and the cursor %q; want both posts and the end", len(page.Posts), page.Cursor)
	}
}

func TestFeed_HiddenCommentsFitMinimumLimits(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 10)
	for _, p := range d.people[2:] {
		d.Block(d.people[1], p)
	}
	for range 10 {
		d.publish(pb.TextContent("look"))
		for _, p := range d.people[2:] {
			d.Send(p, d.thread, "well")
		}
	}
	d.SetLimit("query_asks", 200)
	if page := do[*pb.ListFeedResponse](d.server, d.people[1], "Feed.List", &pb.ListFeedRequest{}); len(page.Posts) != 10 {
		t.Errorf("the page has %d posts, want 10", len(page.Posts))
	}
}

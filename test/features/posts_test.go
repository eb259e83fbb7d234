package features_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/gateway/wire"
)

// A tribeFixture is a public tribe with one post, and the thread under it. The first person owns the tribe and has
// written the post.
type tribeFixture struct {
	*server
	people              []entity.Caller
	tribe, post, thread uint64
}

func newTribeFixture(t *testing.T, members int) *tribeFixture {
	d := &tribeFixture{server: newServer(t)}
	for i := range members {
		d.people = append(d.people, d.SignUp(fmt.Sprint("person", i)))
	}
	d.createTribeWithPost("Paddlers")
	return d
}

func (d *tribeFixture) createTribeWithPost(name string) {
	d.tribe = do[*pb.CreateTribeResponse](d.server, d.people[0], "Tribes.Create", &pb.CreateTribeRequest{
		Name:       name,
		Visibility: pb.Conversation_PUBLIC,
	}).ConversationId
	do[*pb.ChangeGroupResponse](d.server, d.people[0], "Groups.Change", &pb.ChangeGroupRequest{ConversationId: d.tribe, JoinRule: pb.JoinRule_OPEN})
	for _, p := range d.people[1:] {
		d.Join(p, d.tribe)
	}
	d.publish(pb.TextContent("the caves are open"))
}

func (d *tribeFixture) publish(content *pb.Content) {
	d.post = do[*pb.SendResponse](d.server, d.people[0], "Messages.Send", &pb.SendRequest{
		ConversationId: d.tribe,
		Content:        content,
		Readers:        &pb.Readers{Kind: pb.Readers_PUBLIC},
	}).Seq
	d.thread = do[*pb.OpenThreadResponse](d.server, d.people[0], "Comments.Open", &pb.OpenThreadRequest{ConversationId: d.tribe, Seq: d.post}).ConversationId
}

func TestPosts_LargestPageFitsFrame(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 2)
	marks := slices.Repeat([]*pb.TextEntity{{Type: "link", Length: 1, Value: "https://" + strings.Repeat("x", 172)}}, 100)
	comment := pb.TextContent(strings.Repeat(`"`, 1000))
	comment.GetText().Entities = marks
	for range 5 {
		d.publish(&pb.Content{Type: &pb.Content_Post{Post: &pb.Post{Text: &pb.Text{Text: strings.Repeat(`"`, 5000), Entities: marks}}}})
		for range 8 {
			do[*pb.SendResponse](d.server, d.people[1], "Messages.Send", &pb.SendRequest{ConversationId: d.thread, Content: comment})
		}
	}
	for _, reply := range []proto.Message{
		do[*pb.ListPostsResponse](d.server, d.people[1], "Posts.List", &pb.ListPostsRequest{ConversationId: d.tribe}),
		d.comments(d.people[0], 0, ""),
	} {
		if page, err := wire.AppendJSON(nil, reply); err != nil || len(page) > 256<<10 {
			t.Errorf("a %T has %d KiB (%v), want at most 256", reply, len(page)>>10, err)
		}
	}
}

func TestPosts_UserListsAreLimited(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	for seq := uint64(1); seq <= 500; seq++ {
		do[*pb.RecordBrowsingResponse](s, ann, "Browsing.Record", &pb.RecordBrowsingRequest{ConversationId: 7, Seq: seq})
		do[*pb.SetFavouriteResponse](s, ann, "Favourites.Set", &pb.SetFavouriteRequest{ConversationId: 7, Seq: seq, On: true})
	}
	if all := do[*pb.ListBrowsedResponse](s, ann, "Browsing.List", &pb.ListBrowsedRequest{}).Records; len(all) != 300 || all[0].Seq != 500 {
		t.Errorf("there are %d records from %v on, want the latest 300", len(all), all[0])
	}
	_, refused := s.Try(ann, "Favourites.Set", &pb.SetFavouriteRequest{ConversationId: 8, Seq: 1, On: true})
	if refused == nil || refused.Code != entity.TooLarge {
		t.Errorf("one more favourite: %v, want too_large", refused)
	}
}

func TestPosts_EditedPostCanBeReportedAgain(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	seq := d.Send(d.people[1], d.tribe, "harmless")
	report := &pb.SendReportRequest{ConversationId: d.tribe, Seq: seq, Reason: 1}
	do[*pb.SendReportResponse](d.server, d.people[2], "Reports.Send", report)
	do[*pb.EditResponse](d.server, d.people[1], "Messages.Edit", &pb.EditRequest{ConversationId: d.tribe, Seq: seq, Content: pb.TextContent("abuse")})
	do[*pb.SendReportResponse](d.server, d.people[2], "Reports.Send", report)
	do[*pb.LeaveResponse](d.server, d.people[1], "Groups.Leave", &pb.LeaveRequest{ConversationId: d.tribe})
	do[*pb.SendReportResponse](d.server, d.people[2], "Reports.Send", &pb.SendReportRequest{ConversationId: d.tribe, UserId: d.people[1].User, Reason: 1})
	all := d.cases(d.people[0], d.tribe)
	if len(all) != 3 || all[1].Entries[0].Evidence.Content.GetText().GetText() != "abuse" {
		t.Errorf("the cases are %v, want one for each version, and one about the person who has left", all)
	}
}

func TestPosts_ForwardedAnswerKeepsLabels(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.enableAssistant("dev")
	tribe, post, thread := p.createMutedThread()
	conversationID := p.run("ann", "Directs.Open", "user_id: %q", assistant).(*pb.OpenDirectResponse).ConversationId
	p.writeAnswer(conversationID, p.say("ann", conversationID, "well?"), "certainly", pb.Generated_COMPLETE)
	history := p.run("ann", "Messages.History", "conversation_id: %d", conversationID).(*pb.HistoryResponse).Events
	for _, to := range []uint64{tribe, thread} {
		p.forwardTo(caller(1, "ann"), conversationID, to, slices.MaxFunc(history, func(a, b *pb.Event) int { return cmp.Compare(a.Seq, b.Seq) }).Seq)
	}
	shown := p.run("bob", "Posts.List", "conversation_id: %d", tribe).(*pb.ListPostsResponse).Posts[0]
	comment := p.run("bob", "Comments.List", "conversation_id: %d seq: %d", tribe, post).(*pb.ListCommentsResponse).Comments[0]
	hit := fmt.Sprint(p.run("bob", "Search.Within", `conversation_id: %d filter {words: "certainly"}`, tribe))
	if shown.Generated == nil || shown.Forwarded == nil || comment.Generated == nil || comment.Forwarded == nil || !strings.Contains(hit, "generated:") {
		t.Errorf("the post is %v, the comment %v and the hit %s; want all labelled", shown, comment, hit)
	}
}

func TestPosts_HiddenPostsAreSkippedInPages(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	s := newServer(t)
	eve, bob := caller(1, "eve"), caller(1, "bob")
	tribe := do[*pb.CreateTribeResponse](s, eve, "Tribes.Create", &pb.CreateTribeRequest{
		RequestId:  "1",
		Name:       "Walks",
		Visibility: pb.Conversation_PUBLIC,
	}).ConversationId
	do[*pb.JoinResponse](s, bob, "Groups.Join", &pb.JoinRequest{ConversationId: tribe})
	for range 6000 {
		do[*pb.SendResponse](s, eve, "Messages.Send", &pb.SendRequest{
			ConversationId: tribe,
			Content:        pb.TextContent("mine"),
			Readers:        &pb.Readers{Kind: pb.Readers_ONLY_ME},
		})
	}
	last := s.Send(eve, tribe, "for all")
	at := uint64(0)
	pol, _ := policy.Profile("dev")
	for more := true; more; {
		page := s.Registry.Replay(s.Rows(), entity.Conversation(1, tribe), bob, &pol, at, 64)
		if page.Err != nil || page.Through > at+500 {
			t.Errorf("the page after %d reaches %d (%v)", at, page.Through, page.Err)
		}
		at = page.Through
		more = page.More
	}
	if at != last {
		t.Errorf("the recovery ends at %d, want %d", at, last)
	}
	do[*pb.EditResponse](s, eve, "Messages.Edit", &pb.EditRequest{ConversationId: tribe, Seq: last - 1, Content: pb.TextContent("still mine")})
	if page := s.Registry.Replay(s.Rows(), entity.Conversation(1, tribe), bob, &pol, last, 64); page.Hidden != 1 {
		t.Errorf("the edit of a hidden post counts as %d", page.Hidden)
	}
	if page := do[*pb.HistoryResponse](s, bob, "Messages.History", &pb.HistoryRequest{
		ConversationId: tribe,
		Where:          &pb.HistoryRequest_At{At: 1},
	}); !page.MoreAfter {
		t.Errorf("the history from a time on does not lead to the last post: %v", page)
	}
}

func TestPosts_ListSkipsLongHiddenRange(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 4)
	posts := func(n int, readers *pb.Readers) {
		for range n {
			do[*pb.SendResponse](d.server, d.people[1], "Messages.Send", &pb.SendRequest{
				ConversationId: d.tribe,
				Content:        pb.TextContent("noise"),
				Readers:        readers,
			})
		}
	}
	chosen := func(who entity.Caller) *pb.Readers {
		return &pb.Readers{Kind: pb.Readers_CHOSEN, UserIds: []string{who.User}}
	}
	posts(250, &pb.Readers{Kind: pb.Readers_FRIENDS})
	posts(1, chosen(d.people[2]))
	posts(250, chosen(d.people[3]))
	posts(1, nil)
	do[*pb.RevokeResponse](d.server, d.people[1], "Messages.Revoke", &pb.RevokeRequest{ConversationId: d.tribe, Seq: d.Send(d.people[1], d.tribe, "gone")})
	posts(250, &pb.Readers{Kind: pb.Readers_ONLY_ME})
	var got []int
	for req := (&pb.ListPostsRequest{ConversationId: d.tribe}); len(got) == 0 || req.Cursor != ""; {
		page := do[*pb.ListPostsResponse](d.server, d.people[2], "Posts.List", req)
		got = append(got, len(page.Posts))
		req.Cursor = page.Cursor
	}
	if !slices.Equal(got, []int{1, 1, 1}) {
		t.Errorf("the pages have %v posts, want three with one each", got)
	}
}

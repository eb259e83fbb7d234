package features_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/wire"
)

// A discussion is a public tribe with one post, and the thread under it. The first person owns the tribe and has written the post.
type discussion struct {
	*server
	people              []entity.Caller
	tribe, post, thread uint64
}

func newDiscussion(t *testing.T, members int) *discussion {
	d := &discussion{server: newServer(t)}
	for i := range members {
		d.people = append(d.people, d.signUp(fmt.Sprint("person", i)))
	}
	d.found("Paddlers")
	return d
}

func (d *discussion) found(name string) {
	d.tribe = do[*pb.CreateTribeResponse](d.server, d.people[0], "Tribes.Create", &pb.CreateTribeRequest{Name: name, Visibility: pb.Conversation_PUBLIC}).ConversationId
	do[*pb.ChangeGroupResponse](d.server, d.people[0], "Groups.Change", &pb.ChangeGroupRequest{ConversationId: d.tribe, JoinRule: pb.JoinRule_OPEN})
	for _, p := range d.people[1:] {
		d.enter(p, d.tribe)
	}
	d.publish(say("the caves are open"))
}

func (d *discussion) publish(content *pb.Content) {
	d.post = do[*pb.SendResponse](d.server, d.people[0], "Messages.Send", &pb.SendRequest{ConversationId: d.tribe, Content: content, Readers: &pb.Readers{Kind: pb.Readers_PUBLIC}}).Seq
	d.thread = do[*pb.OpenThreadResponse](d.server, d.people[0], "Comments.Open", &pb.OpenThreadRequest{ConversationId: d.tribe, Seq: d.post}).ConversationId
}

func (d *discussion) comments(reader entity.Caller, order pb.ListCommentsRequest_Order, cursor string) *pb.ListCommentsResponse {
	return do[*pb.ListCommentsResponse](d.server, reader, "Comments.List", &pb.ListCommentsRequest{ConversationId: d.tribe, Seq: d.post, Order: order, Cursor: cursor, Limit: 7})
}

func TestPagesOfCommentsStandStillWhileMoreAreWritten(t *testing.T) {
	for _, order := range []pb.ListCommentsRequest_Order{pb.ListCommentsRequest_LATEST, pb.ListCommentsRequest_OLDEST, pb.ListCommentsRequest_HOT} {
		d := newDiscussion(t, 3)
		var written, read []uint64
		for range 30 {
			written = append(written, d.send(d.people[1], d.thread, "well"))
		}
		for page := d.comments(d.people[2], order, ""); ; page = d.comments(d.people[2], order, page.Cursor) {
			for _, c := range page.Comments {
				read = append(read, c.Seq)
			}
			if d.send(d.people[1], d.thread, "more"); page.Cursor == "" {
				break
			}
		}
		if order == pb.ListCommentsRequest_LATEST {
			slices.Reverse(read)
		}
		if !slices.Equal(read[:len(written)], written) || len(slices.Compact(slices.Clone(read))) != len(read) {
			t.Errorf("%s: the pages have %v, want %v first", order, read, written)
		}
	}
}

func TestHoweverManyCommentsThereAreTheyGoWithTheirPost(t *testing.T) {
	d := newDiscussion(t, 4)
	d.limit("step_writes", 1000)
	for i := range 1500 {
		req := &pb.SendRequest{ConversationId: d.thread, Content: say("canary")}
		if i%3 > 0 {
			req.Reply = &pb.Reply{Seq: 2}
		}
		do[*pb.SendResponse](d.server, d.people[i%4], "Messages.Send", req)
	}
	do[*pb.RevokeResponse](d.server, d.people[0], "Messages.Revoke", &pb.RevokeRequest{ConversationId: d.tribe, Seq: d.post})
	d.after(time.Second)
	if n := d.rowsWith("canary"); n > 0 {
		t.Errorf("%d rows still have a comment", n)
	}
}

func TestAnErasedPersonsCommentsGoAlsoAfterTheyHaveLeft(t *testing.T) {
	d := newDiscussion(t, 3)
	erased := d.people[1]
	first := d.send(erased, d.thread, "canary")
	do[*pb.SendResponse](d.server, d.people[2], "Messages.Send", &pb.SendRequest{ConversationId: d.thread, Content: say("stays"), Reply: &pb.Reply{Seq: first}})
	d.send(erased, d.thread, "canary")
	do[*pb.LeaveResponse](d.server, erased, "Groups.Leave", &pb.LeaveRequest{ConversationId: d.tribe})
	d.deleteAccount(erased)
	d.after(time.Second)
	page := d.comments(d.people[0], 0, "")
	if d.rowsWith("canary") > 0 || page.Total != 1 || len(page.Comments) != 1 || page.Comments[0].By != "" || page.Comments[0].Replies != 1 {
		t.Errorf("%d rows have their words, and the comments are %v; want only the place of the one that has a reply", d.rowsWith("canary"), page)
	}
}

// A sync counts its questions, so a tribe must not add any.
func TestSomebodyInManyBusyTribesCanSync(t *testing.T) {
	d := newDiscussion(t, 25)
	d.limit("query_asks", 200)
	reader := d.people[24]
	tribes := []uint64{d.tribe}
	for i := range 7 {
		d.found(fmt.Sprint("Tribe ", strings.Repeat("a", i+1)))
		tribes = append(tribes, d.tribe)
	}
	token := do[*pb.SyncResponse](d.server, reader, "Dialogs.Sync", &pb.SyncRequest{}).Token
	for _, tribe := range tribes {
		for _, author := range d.people[1:21] {
			d.send(author, tribe, "canary")
		}
	}
	synced := do[*pb.SyncResponse](d.server, reader, "Dialogs.Sync", &pb.SyncRequest{Token: token})
	text, err := wire.AppendJSON(nil, synced)
	if err != nil || strings.Contains(string(text), "canary") || strings.Count(string(text), "Veiled") != 20*len(tribes) {
		t.Errorf("the sync is %s (%v), want a veil for each post", text, err)
	}
}

func TestAPageOfTheLargestPostsAndCommentsFitsIntoAFrame(t *testing.T) {
	d := newDiscussion(t, 2)
	marks := slices.Repeat([]*pb.TextEntity{{Type: "link", Length: 1, Value: strings.Repeat("x", 180)}}, 100)
	comment := say(strings.Repeat(`"`, 1000))
	comment.GetText().Entities = marks
	for range 5 {
		d.publish(&pb.Content{Type: &pb.Content_Post{Post: &pb.Post{Text: &pb.Text{Text: strings.Repeat(`"`, 5000), Entities: marks}}}})
		for range 8 {
			do[*pb.SendResponse](d.server, d.people[1], "Messages.Send", &pb.SendRequest{ConversationId: d.thread, Content: comment})
		}
	}
	for _, reply := range []entity.Message{do[*pb.ListPostsResponse](d.server, d.people[1], "Posts.List", &pb.ListPostsRequest{ConversationId: d.tribe}), d.comments(d.people[0], 0, "")} {
		if page, err := wire.AppendJSON(nil, reply); err != nil || len(page) > 256<<10 {
			t.Errorf("a %T has %d KiB (%v), want at most 256", reply, len(page)>>10, err)
		}
	}
}

func TestTheListsOfAPersonHaveLimits(t *testing.T) {
	s := newServer(t)
	ann := s.signUp("ann")
	for seq := uint64(1); seq <= 500; seq++ {
		do[*pb.NoteBrowsedResponse](s, ann, "Browsing.Note", &pb.NoteBrowsedRequest{ConversationId: 7, Seq: seq})
		do[*pb.SetFavouriteResponse](s, ann, "Favourites.Set", &pb.SetFavouriteRequest{ConversationId: 7, Seq: seq, On: true})
	}
	if all := do[*pb.ListBrowsedResponse](s, ann, "Browsing.List", &pb.ListBrowsedRequest{}).Records; len(all) != 300 || all[0].Seq != 500 {
		t.Errorf("there are %d records from %v on, want the latest 300", len(all), all[0])
	}
	if _, refused := s.try(ann, "Favourites.Set", &pb.SetFavouriteRequest{ConversationId: 8, Seq: 1, On: true}); refused == nil || refused.Code != entity.TooLarge {
		t.Errorf("one more favourite: %v, want too_large", refused)
	}
}

func TestABanThatDeletesMessagesDeletesThemEverywhereInTheTribe(t *testing.T) {
	d := newDiscussion(t, 3)
	for range 45 {
		d.publish(say("news"))
		d.send(d.people[1], d.thread, "canary")
		d.send(d.people[2], d.thread, "stays")
	}
	group := do[*pb.CreateTribeGroupResponse](d.server, d.people[1], "Tribes.CreateGroup", &pb.CreateTribeGroupRequest{TribeId: d.tribe, Name: "chat"}).ConversationId
	d.enter(d.people[2], group)
	d.send(d.people[1], group, "canary")
	ban := &pb.RemoveRequest{ConversationId: d.tribe, UserId: d.people[1].User, DeleteMessages: true}
	if _, refused := d.try(d.people[2], "Groups.Remove", ban); refused == nil || d.rowsWith("canary") != 46 {
		t.Fatalf("a member's attempt: %v, and %d comments are left", refused, d.rowsWith("canary"))
	}
	do[*pb.RemoveResponse](d.server, d.people[0], "Groups.Remove", ban)
	if d.after(time.Second); d.rowsWith("canary") != 0 || d.rowsWith("stays") != 45 {
		t.Errorf("%d of their comments are left, and %d of another member's 45", d.rowsWith("canary"), d.rowsWith("stays"))
	}
}

func TestAPostThatWasEditedAfterAReportCanBeReportedAgain(t *testing.T) {
	d := newDiscussion(t, 3)
	seq := d.send(d.people[1], d.tribe, "harmless")
	report := &pb.SendReportRequest{ConversationId: d.tribe, Seq: seq, Reason: 1}
	do[*pb.SendReportResponse](d.server, d.people[2], "Reports.Send", report)
	do[*pb.EditResponse](d.server, d.people[1], "Messages.Edit", &pb.EditRequest{ConversationId: d.tribe, Seq: seq, Content: say("abuse")})
	do[*pb.SendReportResponse](d.server, d.people[2], "Reports.Send", report)
	do[*pb.LeaveResponse](d.server, d.people[1], "Groups.Leave", &pb.LeaveRequest{ConversationId: d.tribe})
	do[*pb.SendReportResponse](d.server, d.people[2], "Reports.Send", &pb.SendReportRequest{ConversationId: d.tribe, UserId: d.people[1].User, Reason: 1})
	all := do[*pb.ListReportsResponse](d.server, d.people[0], "Reports.List", &pb.ListReportsRequest{ConversationId: d.tribe}).Cases
	if len(all) != 3 || all[1].Content.GetText().GetText() != "abuse" {
		t.Errorf("the cases are %v, want one for each version, and one about the person who has left", all)
	}
}

func TestTheGroupsAndCasesOfATribeHaveLimits(t *testing.T) {
	d := newDiscussion(t, 12)
	until := func(who entity.Caller, method string, req func() proto.Message) (done int) {
		for ; done <= 60; done++ {
			if _, refused := d.try(who, method, req()); refused != nil {
				break
			}
		}
		return done
	}
	group := func() proto.Message { return &pb.CreateTribeGroupRequest{TribeId: d.tribe, Name: "chat"} }
	if ofMember, ofOwner := until(d.people[1], "Tribes.CreateGroup", group), until(d.people[0], "Tribes.CreateGroup", group); ofMember != 5 || ofOwner != 45 {
		t.Errorf("a member has created %d groups and the owner %d, want 5 and 45", ofMember, ofOwner)
	}
	open := func() uint32 {
		return do[*pb.ListReportsResponse](d.server, d.people[0], "Reports.List", &pb.ListReportsRequest{ConversationId: d.tribe}).Open
	}
	d.limit("max_reports_per_day", 200)
	for i, accused := range d.people[1:] {
		until(d.people[1+(i+1)%11], "Reports.Send", func() proto.Message {
			return &pb.SendReportRequest{ConversationId: d.tribe, Seq: d.send(accused, d.tribe, "spam"), Reason: 1}
		})
		if want := uint32(min(50*(i+1), 500)); open() != want {
			t.Fatalf("after reports about %d people there are %d cases, want %d", i+1, open(), want)
		}
	}
}

func TestAForwardedAnswerKeepsItsLabelsAsAPostACommentAndAHit(t *testing.T) {
	p := newPocket(t)
	p.hire("dev")
	tribe, post, thread := p.discussion()
	talk := p.run("ann", "Directs.Open", "user_id: %q", assistant).(*pb.OpenDirectResponse).ConversationId
	p.answer(talk, p.say("ann", talk, "well?"), "certainly", pb.Generated_COMPLETE)
	history := p.run("ann", "Messages.History", "conversation_id: %d", talk).(*pb.HistoryResponse).Events
	for _, to := range []uint64{tribe, thread} {
		p.forwardTo(caller(1, "ann"), talk, to, slices.MaxFunc(history, func(a, b *pb.Event) int { return cmp.Compare(a.Seq, b.Seq) }).Seq)
	}
	shown := p.run("bob", "Posts.List", "conversation_id: %d", tribe).(*pb.ListPostsResponse).Posts[0]
	comment := p.run("bob", "Comments.List", "conversation_id: %d seq: %d", tribe, post).(*pb.ListCommentsResponse).Comments[0]
	hit := fmt.Sprint(p.run("bob", "Search.Within", `conversation_id: %d sought {words: "certainly"}`, tribe))
	if shown.Generated == nil || shown.Forwarded == nil || comment.Generated == nil || comment.Forwarded == nil || !strings.Contains(hit, "generated:") {
		t.Errorf("the post is %v, the comment %v and the hit %s; want all labelled", shown, comment, hit)
	}
}

func TestAPageOfCommentsBeginsWhereALinkLeadsUnlessThatIsHidden(t *testing.T) {
	p := newPocket(t)
	tribe, post, thread := p.discussion()
	first, second := p.say("bob", thread, "first"), p.say("bob", thread, "second")
	reply := func(who string) uint64 {
		return p.run(who, "Messages.Send", `conversation_id: %d content {text {text: "reply"}} reply {seq: %d}`, thread, second).(*pb.SendResponse).Seq
	}
	early, late, gone := reply("bob"), reply("ann"), reply("bob")
	p.run("bob", "Messages.Revoke", "conversation_id: %d seq: %d", thread, gone)
	begins := func(parent, from, want uint64) {
		t.Helper()
		page := p.run("bob", "Comments.List", "conversation_id: %d seq: %d parent: %d from: %d", tribe, post, parent, from).(*pb.ListCommentsResponse)
		if got := page.Comments[0].Seq; got != want {
			t.Errorf("from %d, the list under %d begins with %d, want %d", from, parent, got, want)
		}
	}
	begins(0, second, second)
	begins(0, late, second)
	begins(second, late, late)
	begins(second, first, early)
	begins(0, gone, first)
	begins(0, 1<<40, first)
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	begins(0, late, first)
}

package features_test

import (
	"slices"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func (d *tribeFixture) comments(reader entity.Caller, order pb.ListCommentsRequest_Order, cursor string) *pb.ListCommentsResponse {
	return do[*pb.ListCommentsResponse](d.server, reader, "Comments.List", &pb.ListCommentsRequest{
		ConversationId: d.tribe,
		Seq:            d.post,
		Order:          order,
		Cursor:         cursor,
		Limit:          7,
	})
}

func TestComments_PaginationIsStableDuringWrites(t *testing.T) {
	t.Parallel()
	for _, order := range []pb.ListCommentsRequest_Order{pb.ListCommentsRequest_LATEST, pb.ListCommentsRequest_OLDEST, pb.ListCommentsRequest_HOT} {
		d := newTribeFixture(t, 3)
		var written, read []uint64
		for range 30 {
			written = append(written, d.Send(d.people[1], d.thread, "well"))
		}
		for page := d.comments(d.people[2], order, ""); ; page = d.comments(d.people[2], order, page.Cursor) {
			for _, c := range page.Comments {
				read = append(read, c.Seq)
			}
			d.Send(d.people[1], d.thread, "more")
			if page.Cursor == "" {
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

func TestComments_AllAreDeletedWithPost(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	d := newTribeFixture(t, 4)
	d.SetLimit("step_writes", 1000)
	for i := range 1500 {
		req := &pb.SendRequest{ConversationId: d.thread, Content: pb.TextContent("canary")}
		if i%3 > 0 {
			req.Reply = &pb.Reply{Seq: 2}
		}
		do[*pb.SendResponse](d.server, d.people[i%4], "Messages.Send", req)
	}
	do[*pb.RevokeResponse](d.server, d.people[0], "Messages.Revoke", &pb.RevokeRequest{ConversationId: d.tribe, Seq: d.post, WithReplies: true})
	d.WaitAndSettle(time.Second)
	if n := d.CountRowsWith("canary"); n > 0 {
		t.Errorf("%d rows still have a comment", n)
	}
}

func TestComments_ErasedAfterAuthorHasLeft(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	erased := d.people[1]
	first := d.Send(erased, d.thread, "canary")
	do[*pb.SendResponse](d.server, d.people[2], "Messages.Send", &pb.SendRequest{
		ConversationId: d.thread,
		Content:        pb.TextContent("stays"),
		Reply:          &pb.Reply{Seq: first},
	})
	d.Send(erased, d.thread, "canary")
	do[*pb.LeaveResponse](d.server, erased, "Groups.Leave", &pb.LeaveRequest{ConversationId: d.tribe})
	d.DeleteAccount(erased)
	d.WaitAndSettle(time.Second)
	page := d.comments(d.people[0], 0, "")
	if d.CountRowsWith("canary") > 0 || page.Total != 1 || len(page.Comments) != 1 || page.Comments[0].By != "" || page.Comments[0].Replies != 1 {
		t.Errorf("%d rows have their words, and the comments are %v; want only the place of the one that has a reply", d.CountRowsWith("canary"), page)
	}
}

func TestComments_PageStartsAtLinkUnlessHidden(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe, post, thread := p.createMutedThread()
	first, second := p.say("bob", thread, "first"), p.say("bob", thread, "second")
	reply := func(who string) uint64 {
		return p.run(who, "Messages.Send", `conversation_id: %d content {text {text: "reply"}} reply {seq: %d}`, thread, second).(*pb.SendResponse).Seq
	}
	early := reply("bob")
	late := reply("ann")
	gone := reply("bob")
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

func (d *tribeFixture) setCommentsClosed(c entity.Caller, post uint64, closed bool) bool {
	_, refused := d.Try(c, "Posts.Change", &pb.ChangePostRequest{ConversationId: d.tribe, Seq: post, CommentsClosed: &closed})
	return refused == nil
}

// Closing or reopening comments sends an event to the whole tribe, so a banned author must not be able to keep toggling
// them.
func TestComments_AuthorCannotReopenAfterModerator(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 2)
	ann, eve := d.people[0], d.people[1]
	post := d.postFor(eve, pb.TextContent("hello"), pb.Readers_MEMBERS)
	if !d.setCommentsClosed(eve, post, true) || !d.setCommentsClosed(eve, post, false) {
		t.Error("the author cannot close and open the comments")
	}
	if !d.setCommentsClosed(eve, post, true) || !d.setCommentsClosed(ann, post, true) || !d.setCommentsClosed(eve, post, true) ||
		d.setCommentsClosed(eve, post, false) {
		t.Error("the author opens what a moderator has closed")
	}
	if !d.setCommentsClosed(ann, post, false) || !d.setCommentsClosed(eve, post, true) || !d.setCommentsClosed(eve, post, false) {
		t.Error("the author does not decide again after the moderator has opened them")
	}
	d.ban(eve)
	if !d.setCommentsClosed(eve, post, true) || d.setCommentsClosed(eve, post, false) {
		t.Error("a banned author cannot close the comments, or can open them")
	}
}

func TestComments_BlockHidesNothingFromPageOwner(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, eve := s.SignUp("ann"), s.SignUp("eve")
	page := do[*pb.OpenPageResponse](s, ann, "Pages.Open", &pb.OpenPageRequest{}).ConversationId
	post := s.Send(ann, page, "hello")
	s.follow(eve, "ann")
	do[*pb.AcceptFollowerResponse](s, ann, "Pages.Accept", &pb.AcceptFollowerRequest{UserId: "eve"})
	thread := do[*pb.OpenThreadResponse](s, eve, "Comments.Open", &pb.OpenThreadRequest{ConversationId: page, Seq: post}).ConversationId
	insult := s.Send(eve, thread, "canary")
	s.Block(eve, ann)
	if list := do[*pb.ListCommentsResponse](s, ann, "Comments.List", &pb.ListCommentsRequest{ConversationId: page, Seq: post}); len(list.Comments) != 1 {
		t.Errorf("the owner sees %v of what all their followers read", list)
	}
	do[*pb.RevokeResponse](s, ann, "Messages.Revoke", &pb.RevokeRequest{ConversationId: thread, Seq: insult})
}

// A comment is sent while the post becomes public, and each command reads the other entity's old state. The post's new
// readers must not see that comment.
func TestComments_RaceWithWiderAudienceAddsNoReaders(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	ann := d.people[0]
	bob := d.people[1]
	eve := d.people[2]
	d.post = d.postFor(ann, pb.TextContent("how are you?"), pb.Readers_CHOSEN, bob.User)
	thread := do[*pb.OpenThreadResponse](d.server, bob, "Comments.Open", &pb.OpenThreadRequest{ConversationId: d.tribe, Seq: d.post}).ConversationId
	d.QueryRows = d.Rows().Clone()
	d.Send(bob, thread, "between us")
	do[*pb.ChangePostResponse](d.server, ann, "Posts.Change", &pb.ChangePostRequest{
		ConversationId: d.tribe,
		Seq:            d.post,
		Readers:        &pb.Readers{Kind: pb.Readers_PUBLIC},
	})
	d.QueryRows = nil
	d.Send(bob, thread, "for all")
	for who, want := range map[entity.Caller]int{ann: 2, bob: 2, eve: 1} {
		if got := d.comments(who, pb.ListCommentsRequest_OLDEST, "").Comments; len(got) != want {
			t.Errorf("%s reads %v, want %d comments", who.User, got, want)
		}
	}
}

func TestComments_BlockedModeratorCannotEdit(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	ex, author := d.people[0], d.people[1]
	thread := do[*pb.OpenThreadResponse](d.server, ex, "Comments.Open", &pb.OpenThreadRequest{
		ConversationId: d.tribe,
		Seq:            d.Send(author, d.tribe, "mine"),
	}).ConversationId
	seq := d.Send(ex, thread, "before")
	d.Block(author, ex)
	if _, err := d.Try(ex, "Messages.Edit", &pb.EditRequest{ConversationId: thread, Seq: seq, Content: pb.TextContent("lies")}); err == nil {
		t.Error("they have rewritten it")
	}
}

func TestComments_MinorReadsOnlyFriendsUnderRestrictedPost(t *testing.T) {
	t.Parallel()
	s := newServerWithAges(t)
	ann, _ := s.declareAge("ann", adult)
	eve, _ := s.declareAge("eve", adult)
	kim, _ := s.declareAge("kim", "2011-06-15")
	d := &tribeFixture{server: s, people: []entity.Caller{ann, eve, kim}}
	d.createTribeWithPost("Paddlers")
	do[*pb.SendFriendResponse](s, kim, "Friends.SendRequest", &pb.SendFriendRequest{UserId: "ann"})
	do[*pb.AcceptFriendResponse](s, ann, "Friends.Accept", &pb.AcceptFriendRequest{UserId: "kim"})
	d.post = d.postFor(ann, pb.TextContent("for the two of you"), pb.Readers_CHOSEN, "eve", "kim")
	d.thread = do[*pb.OpenThreadResponse](s, ann, "Comments.Open", &pb.OpenThreadRequest{ConversationId: d.tribe, Seq: d.post}).ConversationId
	friends, own := s.Send(ann, d.thread, "hello"), s.Send(kim, d.thread, "hi")
	do[*pb.SendResponse](s, eve, "Messages.Send", &pb.SendRequest{ConversationId: d.thread, Content: pb.TextContent("write to me"), Reply: &pb.Reply{Seq: own}})

	for _, role := range []pb.Role{pb.Role_MEMBER, pb.Role_ADMIN} { // A role is assigned without the member's consent.
		do[*pb.SetRoleResponse](s, ann, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: d.tribe, UserId: "kim", Role: role})
		var read []uint64
		for _, e := range do[*pb.HistoryResponse](s, kim, "Messages.History", &pb.HistoryRequest{ConversationId: d.thread}).Events {
			if e.By != "" && e.Seq >= friends {
				read = append(read, e.Seq)
			}
		}
		if !slices.Equal(read, []uint64{friends, own}) {
			t.Errorf("as %v the minor reads the comments %v, want %d and %d", role, read, friends, own)
		}
	}
	if notices := do[*pb.ActivityResponse](s, kim, "Notices.List", &pb.ActivityRequest{}).Notices; len(notices) > 0 {
		t.Errorf("the minor has notices: %v", notices)
	}
}

func TestComments_BlockedModeratorDeletesButCannotWrite(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	ex := d.people[0]
	author := d.people[1]
	guest := d.people[2]
	post := d.Send(author, d.tribe, "mine")
	thread := do[*pb.OpenThreadResponse](d.server, ex, "Comments.Open", &pb.OpenThreadRequest{ConversationId: d.tribe, Seq: post}).ConversationId
	d.Send(ex, thread, "before")
	d.Block(author, ex)
	if _, err := d.Try(ex, "Messages.Send", &pb.SendRequest{ConversationId: thread, Content: pb.TextContent("lies")}); err == nil {
		t.Error("they have written a comment that the author of the post can neither see nor delete")
	}
	do[*pb.RevokeResponse](d.server, ex, "Messages.Revoke", &pb.RevokeRequest{ConversationId: thread, Seq: d.Send(guest, thread, "spam")})
}

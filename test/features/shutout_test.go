package features_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

// These tests try the side doors to somebody who has blocked or left, and to what is hidden.

func TestWhomTheOwnerHasBlockedStaysOutOfTheRoom(t *testing.T) {
	s := newServer(t)
	ann, bob := s.signUp("ann"), s.signUp("bob")
	room := s.openRoom(ann, "bob")
	do[*pb.BlockResponse](s, ann, "Privacy.Block", &pb.BlockRequest{UserId: "bob"})
	_, blocked := s.try(bob, "Rooms.Get", &pb.GetRoomRequest{ConversationId: room})
	if s.seating(bob, room) != nil || blocked == nil {
		t.Fatal("he may enter")
	}
	do[*pb.UnblockResponse](s, ann, "Privacy.Unblock", &pb.UnblockRequest{UserId: "bob"})
	if s.seating(bob, room) == nil {
		t.Error("he may not enter after the block has ended")
	}
	s.setStanding(ann, room, "bob", pb.RoomStanding_BANNED)
	if _, banned := s.try(bob, "Rooms.Get", &pb.GetRoomRequest{ConversationId: room}); banned.Msg != blocked.Msg {
		t.Errorf("a block says %q, want the same as a ban: %q", blocked.Msg, banned.Msg)
	}
}

func TestAnAdminOfARoomHearsAllAndIsNotAboveTheOwnersBlock(t *testing.T) {
	s := newServer(t)
	ann, bob, eve := s.signUp("ann"), s.signUp("bob"), s.signUp("eve")
	room := s.openRoom(ann, "bob", "eve")
	s.appoint(ann, room, bob, pb.RoomStanding_ADMIN)
	if s.block(bob, eve); len(s.seating(bob, room).Blocked) > 0 {
		t.Error("an admin does not hear somebody whom they must moderate")
	}
	if s.block(ann, bob); s.seating(bob, room) != nil || s.setStanding(bob, room, "eve", pb.RoomStanding_BANNED) == nil {
		t.Error("an admin whom the owner has blocked enters the room, or runs it")
	}
}

func TestABlockHidesAVoteInATribe(t *testing.T) {
	p := newPocket(t)
	tribe := p.tribe()
	p.run("cat", "Groups.Join", "conversation_id: %d", tribe)
	seq := p.run("ann", "Polls.Create", `conversation_id: %d question: "Who comes?" options: "I do"`, tribe).(*pb.CreatePollResponse).Seq
	p.run("bob", "Polls.Vote", "conversation_id: %d seq: %d options: 1", tribe, seq)
	p.run("bob", "Privacy.Block", `user_id: "cat"`)
	for who, want := range map[string]int{"ann": 1, "bob": 1, "cat": 0} {
		if got := p.run(who, "Polls.Voters", "conversation_id: %d seq: %d", tribe, seq).(*pb.PollVotersResponse).Voters; len(got) != want {
			t.Errorf("%s sees the voters %v, want %d", who, got, want)
		}
	}
}

func TestThePagesOfVotersStayWithinTheSmallestLimits(t *testing.T) {
	d := newDiscussion(t, 110)
	poll := do[*pb.CreatePollResponse](d.server, d.people[0], "Polls.Create", &pb.CreatePollRequest{ConversationId: d.tribe, Question: "Who?", Options: []string{"I"}}).Seq
	for _, p := range d.people {
		do[*pb.PollVoteResponse](d.server, p, "Polls.Vote", &pb.PollVoteRequest{ConversationId: d.tribe, Seq: poll, Options: []uint32{1}})
	}
	d.block(d.people[7], d.people[1])
	d.limit("query_asks", 200)
	n := 0
	for cursor, more := "", true; more; more = cursor != "" {
		page := do[*pb.PollVotersResponse](d.server, d.people[1], "Polls.Voters", &pb.PollVotersRequest{ConversationId: d.tribe, Seq: poll, Cursor: cursor})
		n, cursor = n+len(page.Voters), page.Cursor
	}
	if n != 109 {
		t.Errorf("the pages have %d voters, want 109", n)
	}
}

func TestABlockHidesLikesPinsAndAttributesInATribe(t *testing.T) {
	p := newPocket(t)
	tribe := p.tribe()
	post := p.say("bob", tribe, "mine")
	p.run("ann", "Reactions.React", `conversation_id: %d seq: %d emoji: "❤"`, tribe, post)
	p.run("ann", "Pins.Pin", "conversation_id: %d seq: %d", tribe, post)
	p.run("ann", "Groups.SetAttributes", `conversation_id: %d user_id: "ann" attributes {key: "street" value: "Elm"}`, tribe)
	p.run("ann", "Privacy.Block", `user_id: "bob"`)
	if got := p.run("bob", "Reactions.Actors", "conversation_id: %d seq: %d", tribe, post).(*pb.ReactionActorsResponse).Actors; len(got) > 0 {
		t.Errorf("he sees the likes %v, want none", got)
	}
	if got := p.run("bob", "Pins.List", "conversation_id: %d", tribe).(*pb.ListPinsResponse).Pins[0].By; got != "" {
		t.Errorf("he sees that %s has pinned it", got)
	}
	if got := p.run("bob", "Groups.GetMembers", `conversation_id: %d user_ids: "ann"`, tribe).(*pb.GetGroupMembersResponse).Members[0].Attributes; len(got) > 0 {
		t.Errorf("he sees the attributes %v, want none", got)
	}
}

func TestAModeratorWhoIsBlockedAddsNothingToAnAlbum(t *testing.T) {
	g := newGallery(t, 2)
	ref := g.add(g.people[0], 1)
	g.block(g.people[1], g.people[0])
	if _, refused := g.try(g.people[0], "Albums.Add", g.adding(ref, 1)); refused == nil {
		t.Error("their pictures and captions reach the maker past the block")
	}
}

func TestAVisitorSeesAPublicPollAndNoOther(t *testing.T) {
	p := newPocket(t)
	tribe := p.tribe()
	ask := func(readers string) uint64 {
		return p.run("ann", "Polls.Create", `conversation_id: %d question: "Where?" options: "here" readers {kind: %s}`, tribe, readers).(*pb.CreatePollResponse).Seq
	}
	public, inner := ask("PUBLIC"), ask("MEMBERS")
	got := p.run("eve", "Polls.List", "conversation_id: %d seqs: [%d, %d]", tribe, public, inner).(*pb.ListPollsResponse).Polls
	if len(got) != 1 || got[0].Seq != public || got[0].Result == nil {
		t.Errorf("a visitor gets %v, want the public poll with its result", got)
	}
}

func TestAModeratorWhoIsBlockedGetsNoSeatAndNoAddress(t *testing.T) {
	p := newPocket(t)
	tribe := p.tribe()
	seq := p.run("bob", "Gatherings.Create", `conversation_id: %d title: "Dinner" zone: "UTC" starts: "2026-01-03T10:00" ends: "2026-01-03T11:00" address: "5 Elm St"`, tribe).(*pb.CreateGatheringResponse).Seq
	going := &pb.AnswerGatheringRequest{ConversationId: tribe, Seq: seq, State: pb.Attendance_GOING}
	p.own("ann", going)
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	_, refused := p.try(caller(1, "ann"), "Gatherings.Answer", going)
	if got := p.run("ann", "Gatherings.Get", "conversation_id: %d seq: %d", tribe, seq).(*pb.GetGatheringResponse).Gathering; refused == nil || got.Address != "" || got.Going != 0 {
		t.Errorf("her answer gets %v and she sees %v, want a refusal, no address and no seat", refused, got)
	}
}

func TestAReportDoesNotSayWhoWasInATribeBefore(t *testing.T) {
	p := newPocket(t)
	tribe := p.tribe()
	p.run("bob", "Groups.Leave", "conversation_id: %d", tribe)
	p.run("cat", "Groups.Join", "conversation_id: %d", tribe)
	report := func(by, of string) *entity.Error {
		_, refused := p.try(caller(1, by), "Reports.Send", &pb.SendReportRequest{ConversationId: tribe, UserId: of, Reason: pb.CaseReport_SPAM})
		return refused
	}
	if refused := report("ann", "bob"); refused != nil {
		t.Errorf("somebody escapes a report by leaving: %v", refused)
	}
	if former, never := report("cat", "bob"), report("cat", "eve"); former == nil || former.Msg != never.Msg {
		t.Errorf("a former member gets %v, want the same as a stranger: %v", former, never)
	}
}

func TestABlockedStrangerDoesNotWriteToAModeratorInReports(t *testing.T) {
	d := newDiscussion(t, 3)
	ann, bob, cat, ex, eve := d.people[0], d.people[1], d.people[2], d.signUp("ex"), d.signUp("eve")
	post := d.postFor(bob, say("hello"), pb.Readers_PUBLIC)
	d.block(ann, ex)
	d.block(ann, cat) // If the text of a member were dropped, blocks would find out who has reported.
	for _, c := range []entity.Caller{cat, ex, eve} {
		do[*pb.SendReportResponse](d.server, c, "Reports.Send", &pb.SendReportRequest{ConversationId: d.tribe, Seq: post, Reason: pb.CaseReport_SPAM, Text: c.User})
	}
	var texts []string
	for _, said := range do[*pb.ListReportsResponse](d.server, ann, "Reports.List", &pb.ListReportsRequest{ConversationId: d.tribe}).Cases[0].Reports {
		texts = append(texts, said.Text)
	}
	if got, want := fmt.Sprintf("%q", texts), `["" "eve" "person2"]`; got != want {
		t.Errorf("the texts are %s, want %s", got, want)
	}
}

func TestAnAuthorDoesNotLearnThatAPostWasOpened(t *testing.T) {
	p := newPocket(t)
	tribe := p.tribe()
	seq := p.run("ann", "Messages.Send", `conversation_id: %d content {text {text: "for you"}} readers {kind: CHOSEN user_ids: "bob"}`, tribe).(*pb.SendResponse).Seq
	p.run("bob", "Comments.Open", "conversation_id: %d seq: %d", tribe, seq)
	if got := p.run("ann", "Comments.List", "conversation_id: %d seq: %d", tribe, seq).(*pb.ListCommentsResponse); got.ThreadId != 0 {
		t.Errorf("thread_id = %d before any comment, want 0", got.ThreadId)
	}
}

func TestAHiddenTribeIsNoReasonForARecommendation(t *testing.T) {
	p := newPocket(t)
	own := p.run("ann", "Tribes.Create", `request_id: "2" name: "Shelter" visibility: PUBLIC tags: "help"`).(*pb.CreateTribeResponse).ConversationId
	p.run("cat", "Tribes.Create", `request_id: "2" name: "Helpers" visibility: PUBLIC tags: "help"`)
	p.run("ann", "Consents.Give", `purpose: "recommendations" version: 1`)
	for hidden, want := range []int{1, 0} {
		p.run("ann", "Dialogs.SetHidden", "conversation_id: %d hidden: %t", own, hidden == 1)
		if got := p.run("ann", "Discovery.Recommend", "").(*pb.RecommendResponse).Recommended; len(got) != want {
			t.Errorf("with hidden = %d, %v is recommended, want %d", hidden, got, want)
		}
	}
}

func TestAPostForFewerDoesNotMoveATribeUpInTheList(t *testing.T) {
	d := newDiscussion(t, 2)
	ann, bob := d.people[0], d.people[1]
	d.after(time.Minute)
	d.publish(say("for all"))
	before := d.dialogs(bob)[0].At
	d.after(time.Minute)
	d.postFor(ann, say("a note"), pb.Readers_ONLY_ME)
	if his, hers := d.dialogs(bob)[0].At, d.dialogs(ann)[0].At; his != before || hers <= before {
		t.Errorf("the tribe is at %d for him and at %d for her, want %d and later", his, hers, before)
	}
}

func TestWhoWalksIntoATribeIsNobodysAcquaintance(t *testing.T) {
	d := newDiscussion(t, 3)
	ann, bob, eve := d.people[0], d.people[1], d.people[2]
	chat := do[*pb.CreateTribeGroupResponse](d.server, ann, "Tribes.CreateGroup", &pb.CreateTribeGroupRequest{TribeId: d.tribe, Name: "chat"}).ConversationId
	d.enter(eve, chat)
	if d.card(eve, bob, d.tribe).MayWrite || d.card(eve, ann, chat).MayWrite {
		t.Error("she may write to the members of an open tribe, or of its open group")
	}
	for _, via := range []uint64{d.tribe, chat} {
		if got := do[*pb.InviteAllResponse](d.server, eve, "Groups.InviteAll", &pb.InviteAllRequest{ConversationId: d.club(eve), Via: via}); slices.Contains(got.UserIds, ann.User) {
			t.Errorf("she adds %v to a group, want only invitations", got.UserIds)
		}
	}
	do[*pb.ChangeGroupResponse](d.server, ann, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: d.tribe, JoinRule: pb.JoinRule_INVITED})
	kim := d.signUp("kim")
	d.invite(ann, d.tribe, kim.User)
	d.enter(kim, d.tribe)
	d.enter(kim, chat)
	if d.card(eve, ann, d.tribe).MayWrite || d.card(ann, eve, d.tribe).MayWrite || d.card(eve, ann, chat).MayWrite {
		t.Error("to close the tribe makes acquaintances of those who have walked in")
	}
	if !d.card(kim, ann, d.tribe).MayWrite || !d.card(kim, ann, chat).MayWrite {
		t.Error("somebody who was invited into a closed tribe is no acquaintance")
	}
}

func TestAnInvitationEndsWithTheRightToInvite(t *testing.T) {
	s := newServer(t)
	ann, bob, eve := s.signUp("ann"), s.signUp("bob"), s.signUp("eve")
	club := s.club(ann, "bob")
	s.enter(bob, club)
	s.invite(bob, club, "eve")
	s.restrict(ann, club, bob, pb.Right_INVITE)
	s.restrict(ann, club, bob) // It does not come back with the right.
	if n := s.invitations(eve); n > 0 {
		t.Errorf("she has %d invitations, want none", n)
	}
	if _, refused := s.try(eve, "Groups.Join", &pb.JoinRequest{ConversationId: club}); refused == nil {
		t.Error("she gets in")
	}
}

// The post asks its thread, and the comment its tribe, each before the other has changed.
func TestACommentThatCrossesAWideningGetsNoMoreReaders(t *testing.T) {
	d := newDiscussion(t, 3)
	ann, bob, eve := d.people[0], d.people[1], d.people[2]
	d.post = d.postFor(ann, say("how are you?"), pb.Readers_CHOSEN, bob.User)
	thread := do[*pb.OpenThreadResponse](d.server, bob, "Comments.Open", &pb.OpenThreadRequest{ConversationId: d.tribe, Seq: d.post}).ConversationId
	d.Queried = d.Rows().Clone()
	d.send(bob, thread, "between us")
	do[*pb.ChangePostResponse](d.server, ann, "Posts.Change", &pb.ChangePostRequest{ConversationId: d.tribe, Seq: d.post, Readers: &pb.Readers{Kind: pb.Readers_PUBLIC}})
	d.Queried = nil
	d.send(bob, thread, "for all")
	for who, want := range map[entity.Caller]int{ann: 2, bob: 2, eve: 1} {
		if got := d.comments(who, pb.ListCommentsRequest_OLDEST, "").Comments; len(got) != want {
			t.Errorf("%s reads %v, want %d comments", who.User, got, want)
		}
	}
}

// Eve fills the lists with albums and pictures of a second account, which she may not read either.
func TestNoCursorTellsWhatAHiddenPostIs(t *testing.T) {
	d := newDiscussion(t, 3)
	eve, second := d.people[1], d.people[2]
	picture := d.picture(second)
	for range 270 {
		do[*pb.CreateAlbumResponse](d.server, second, "Albums.Create", &pb.CreateAlbumRequest{ConversationId: d.tribe, Title: "a", Readers: &pb.Readers{Kind: pb.Readers_ONLY_ME}})
	}
	for range 501 {
		d.postFor(second, picture, pb.Readers_ONLY_ME)
	}
	if got := do[*pb.ListAlbumsResponse](d.server, eve, "Albums.List", &pb.ListAlbumsRequest{ConversationId: d.tribe}).Cursor; got != "" {
		t.Errorf("the cursor of albums is %q, want none", got)
	}
	if got := do[*pb.SharedFilesResponse](d.server, eve, "Files.Shared", &pb.SharedFilesRequest{ConversationId: d.tribe}).Before; got != 0 {
		t.Errorf("the files go on before %d, want no further page", got)
	}
}

func TestTheBlockOfAnyModeratorKeepsOutTheTextOfAStranger(t *testing.T) {
	d := newDiscussion(t, 23)
	owner, author, admins := d.people[0], d.people[1], d.people[2:]
	for _, admin := range admins {
		do[*pb.SetRoleResponse](d.server, owner, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: d.tribe, UserId: admin.User, Role: pb.Role_ADMIN})
	}
	for i, admin := range admins {
		ex := d.signUp(fmt.Sprint("ex", i))
		d.block(admin, ex)
		d.complains(ex, &pb.SendReportRequest{ConversationId: d.tribe, Seq: d.postFor(author, say("hello"), pb.Readers_PUBLIC), Text: "canary"})
		open := d.cases(admin, d.tribe)[0]
		if open.Reports[0].Text != "" {
			t.Errorf("%s reads %q from somebody whom they have blocked", admin.User, open.Reports[0].Text)
		}
		do[*pb.DecideReportResponse](d.server, owner, "Reports.Decide", &pb.DecideReportRequest{ConversationId: d.tribe, CaseId: open.Id})
	}
}

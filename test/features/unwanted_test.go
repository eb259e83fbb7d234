package features_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

// Moderating, and asking moderators, is no way to somebody past their block.

func TestABlockedModeratorDoesNotWriteInReasons(t *testing.T) {
	d := newDiscussion(t, 3)
	ex, author, guest := d.people[0], d.people[1], d.people[2]
	first, second := d.send(author, d.tribe, "one"), d.send(author, d.tribe, "two")
	do[*pb.SendReportResponse](d.server, guest, "Reports.Send", &pb.SendReportRequest{ConversationId: d.tribe, Seq: second, Reason: pb.CaseReport_SPAM})
	d.block(author, ex)
	do[*pb.RevokeResponse](d.server, ex, "Messages.Revoke", &pb.RevokeRequest{ConversationId: d.tribe, Seq: first, Reason: "I will find you"})
	id := do[*pb.ListReportsResponse](d.server, ex, "Reports.List", &pb.ListReportsRequest{ConversationId: d.tribe}).Cases[0].Id
	do[*pb.DecideReportResponse](d.server, ex, "Reports.Decide", &pb.DecideReportRequest{ConversationId: d.tribe, CaseId: id, Remove: true, Reason: "tonight"})
	if got := fmt.Sprint(d.removals(author)); got != "[POST POST]" {
		t.Errorf("the notices are %s, want both without a reason", got)
	}
}

func TestWhoIsBlockedRingsNoPhoneThroughATribe(t *testing.T) {
	found := func(p *pocket, how string) uint64 {
		return p.run("bob", "Tribes.Create", `request_id: "2" name: "Paddlers" %s`, how).(*pb.CreateTribeResponse).ConversationId
	}
	for name, prepare := range map[string]func(p *pocket) (pester func()){
		"requests to join": func(p *pocket) func() {
			tribe := found(p, "visibility: LISTED")
			return func() {
				p.run("eve", "Groups.AskToJoin", "conversation_id: %d", tribe)
				p.run("eve", "Groups.WithdrawRequest", "conversation_id: %d", tribe)
			}
		},
		"reports": func(p *pocket) func() {
			tribe := found(p, "visibility: PUBLIC")
			p.run("cat", "Groups.Join", "conversation_id: %d", tribe)
			p.mute(tribe)
			return func() {
				seq := p.run("cat", "Messages.Send", `conversation_id: %d content {text {text: "hi"}} readers {kind: PUBLIC}`, tribe).(*pb.SendResponse).Seq
				p.run("eve", "Reports.Send", "conversation_id: %d seq: %d reason: SPAM", tribe, seq)
			}
		},
	} {
		p := newPocket(t)
		pester := prepare(p)
		p.run("bob", "Privacy.Block", `user_id: "eve"`)
		for range 8 {
			pester()
			p.rings()
			p.after(time.Hour + time.Minute)
		}
		if p.rung > 0 {
			t.Errorf("%s: it has rung %d times in a night", name, p.rung)
		}
	}
}

func TestAPleaOfABlockedVisitorGivesAModeratorNoNotice(t *testing.T) {
	g := newGallery(t, 2)
	owner, maker, ex := g.people[0], g.people[1], g.signUp("ex")
	g.seq = do[*pb.CreateAlbumResponse](g.server, maker, "Albums.Create", &pb.CreateAlbumRequest{ConversationId: g.tribe, Title: "Caves", Readers: &pb.Readers{Kind: pb.Readers_PUBLIC}}).Seq
	g.add(maker, 1)
	g.block(owner, ex)
	if err := g.plead(ex, 1); err != nil || len(g.notices(owner)) != 0 || len(g.notices(maker)) != 1 {
		t.Errorf("%v, and the notices %v and %v; want one for whoever has added the picture", err, g.notices(owner), g.notices(maker))
	}
}

func TestLightReportsKeepNoGraveOneFromTheOperator(t *testing.T) {
	d := newDiscussion(t, 4)
	owner, friend, puppet, witness := d.people[0], d.people[1], d.people[2], d.people[3]
	do[*pb.AssignRolesResponse](d.server, owner, "Groups.AssignRoles", &pb.AssignRolesRequest{ConversationId: d.tribe, UserId: friend.User, Give: []uint32{1}})
	for range 20 {
		d.complains(puppet, &pb.SendReportRequest{ConversationId: d.tribe, Seq: d.send(owner, d.tribe, "harmless")})
	}
	d.complains(witness, &pb.SendReportRequest{ConversationId: d.tribe, Seq: d.post, Reason: pb.CaseReport_CHILD_SAFETY})
	if all := do[*pb.WaitingReportsResponse](d.server, moderator, "Reports.Waiting", &pb.WaitingReportsRequest{}).All; all.Grave != 1 {
		t.Errorf("the operator has %v, want a grave case", all)
	}
	for range 9 {
		d.complains(puppet, &pb.SendReportRequest{ConversationId: d.tribe, Seq: d.send(owner, d.tribe, "harmless"), Reason: pb.CaseReport_ILLEGAL})
	}
	if _, err := d.try(witness, "Reports.Send", &pb.SendReportRequest{ConversationId: d.tribe, Seq: d.send(owner, d.tribe, "vile"), Reason: pb.CaseReport_ILLEGAL}); err == nil {
		t.Error("a grave report is accepted, though the operator has no room for it")
	}
}

func TestAStrangerWhoModeratesDoesNotWriteToAMinorInReasons(t *testing.T) {
	s := withAges(t)
	eve, _ := s.born("eve", adult)
	kim, _ := s.born("kim", "2011-06-15")
	d := &discussion{server: s, people: []entity.Caller{eve, kim}}
	d.found("Paddlers")
	remove := func(by entity.Caller, place uint64, reason string) {
		do[*pb.RevokeResponse](s, by, "Messages.Revoke", &pb.RevokeRequest{ConversationId: place, Seq: d.send(kim, place, "hi"), Reason: reason})
	}
	remove(eve, d.tribe, "write to me elsewhere")
	remove(eve, d.thread, "tell nobody")
	remove(moderator, d.tribe, "of the operator")
	do[*pb.AskFriendResponse](s, kim, "Friends.Ask", &pb.AskFriendRequest{UserId: "eve"})
	do[*pb.AcceptFriendResponse](s, eve, "Friends.Accept", &pb.AcceptFriendRequest{UserId: "kim"})
	remove(eve, d.tribe, "of a friend")
	if got, want := fmt.Sprint(s.removals(kim)), "[POST of a friend POST of the operator COMMENT POST]"; got != want {
		t.Errorf("the notices are %s, want %s", got, want)
	}
}

// With one follower, it would be a private chat.
func TestAMinorReadsAPostForFollowersOnlyFromAFriend(t *testing.T) {
	s := withAges(t)
	eve, _ := s.born("eve", adult)
	kim, _ := s.born("kim", "2011-06-15")
	d := &discussion{server: s, people: []entity.Caller{eve, kim}}
	d.found("Paddlers")
	do[*pb.SetPrivacyResponse](s, eve, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.Act_FOLLOW, Audience: pb.Audience_EVERYBODY})
	post := d.postFor(eve, say("just between us"), pb.Readers_FOLLOWERS)
	if !s.follow(kim, "eve") || d.reads(kim, post) {
		t.Error("a minor cannot follow, or reads it")
	}
	do[*pb.AskFriendResponse](s, kim, "Friends.Ask", &pb.AskFriendRequest{UserId: "eve"})
	if do[*pb.AcceptFriendResponse](s, eve, "Friends.Accept", &pb.AcceptFriendRequest{UserId: "kim"}); !d.reads(kim, post) {
		t.Error("a friend does not read it")
	}
}

func TestUnderAPostForFewAMinorReadsOnlyTheCommentsOfFriends(t *testing.T) {
	s := withAges(t)
	ann, _ := s.born("ann", adult)
	eve, _ := s.born("eve", adult)
	kim, _ := s.born("kim", "2011-06-15")
	d := &discussion{server: s, people: []entity.Caller{ann, eve, kim}}
	d.found("Paddlers")
	do[*pb.AskFriendResponse](s, kim, "Friends.Ask", &pb.AskFriendRequest{UserId: "ann"})
	do[*pb.AcceptFriendResponse](s, ann, "Friends.Accept", &pb.AcceptFriendRequest{UserId: "kim"})
	d.post = d.postFor(ann, say("for the two of you"), pb.Readers_CHOSEN, "eve", "kim")
	d.thread = do[*pb.OpenThreadResponse](s, ann, "Comments.Open", &pb.OpenThreadRequest{ConversationId: d.tribe, Seq: d.post}).ConversationId
	friends, own := s.send(ann, d.thread, "hello"), s.send(kim, d.thread, "hi")
	do[*pb.SendResponse](s, eve, "Messages.Send", &pb.SendRequest{ConversationId: d.thread, Content: say("write to me"), Reply: &pb.Reply{Seq: own}})

	for _, role := range []pb.Role{pb.Role_MEMBER, pb.Role_ADMIN} { // Nobody is asked before they get a role.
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

func TestAPlainCommentDoesNotRingAnEarlierMentionAgain(t *testing.T) {
	p := newPocket(t)
	tribe, _, thread := p.discussion()
	p.run("cat", "Groups.Join", "conversation_id: %d", tribe)
	p.say("ann", thread, "@bob one")
	p.want("a mention", mentioned)
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	p.after(2 * time.Hour)
	p.say("cat", thread, "plain")
	p.want("a comment in a muted tribe")
}

func TestABlockDropsNoTakeBack(t *testing.T) {
	p := newPocket(t)
	tribe, _, thread := p.discussion()
	p.say("ann", thread, "@bob one")
	p.want("a mention", mentioned)
	p.run("bob", "Groups.Leave", "conversation_id: %d", tribe)
	p.run("bob", "Privacy.Block", `user_id: "eve"`)
	if got := p.send(p.owe()); len(got) == 0 {
		t.Error("the mention stays on the phone")
	}
}

func TestAMentionWhosePushHasFailedDoesNotRingAfterABlock(t *testing.T) {
	p := newPocket(t)
	_, _, thread := p.discussion()
	p.outcome = pb.SettlePushRequest_FAILED
	p.say("ann", thread, "@bob one")
	p.send(p.owe())
	p.outcome = 0
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	p.after(time.Minute)
	p.want("after the block", takenBack)
}

func TestWhatWaitsForItsPaceDoesNotRingAfterABlock(t *testing.T) {
	p := newPocket(t)
	tribe, _, thread := p.discussion()
	p.say("ann", thread, "@bob one")
	p.want("a mention", mentioned)
	p.say("ann", thread, "@bob two")
	p.want("another one, before he has looked")
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	p.after(time.Hour)
	p.want("an hour after the block", takenBack)
	p.run("cat", "Groups.Join", "conversation_id: %d", tribe)
	p.say("cat", thread, "@bob three")
	p.after(time.Hour)
	p.want("a mention by somebody else", mentioned)
}

func TestABlockedModeratorDeletesCommentsButWritesNone(t *testing.T) {
	d := newDiscussion(t, 3)
	ex, author, guest := d.people[0], d.people[1], d.people[2]
	post := d.send(author, d.tribe, "mine")
	thread := do[*pb.OpenThreadResponse](d.server, ex, "Comments.Open", &pb.OpenThreadRequest{ConversationId: d.tribe, Seq: post}).ConversationId
	d.send(ex, thread, "before")
	d.block(author, ex)
	if _, err := d.try(ex, "Messages.Send", &pb.SendRequest{ConversationId: thread, Content: say("lies")}); err == nil {
		t.Error("they have written a comment that the author of the post can neither see nor delete")
	}
	do[*pb.RevokeResponse](d.server, ex, "Messages.Revoke", &pb.RevokeRequest{ConversationId: thread, Seq: d.send(guest, thread, "spam")})
}

// Otherwise a block would be a test of who has reported or pleaded.
func TestAVisitorsReportDoesNotSilenceThatOfAMember(t *testing.T) {
	g := newGallery(t, 3)
	owner, post := g.people[0], g.postFor(g.people[1], say("rude"), pb.Readers_PUBLIC)
	for i := range 10 { // As many as a case keeps.
		g.complains(g.signUp(fmt.Sprint("visitor", i)), &pb.SendReportRequest{ConversationId: g.tribe, Seq: post})
	}
	g.complains(g.people[2], &pb.SendReportRequest{ConversationId: g.tribe, Seq: post})
	if got := g.notices(owner); len(got) != 1 || got[0].Why != pb.PostNotice_REPORTED {
		t.Errorf("the notices are %v, want one of the report", got)
	}
}

func TestAModeratorsNoticesDoNotDependOnWhomTheyHaveBlocked(t *testing.T) {
	noticed := func(blocks bool) (why []pb.PostNotice_Why) {
		g := newGallery(t, 2)
		owner, visitor := g.people[0], g.signUp("visitor")
		g.add(g.people[1], 1)
		if blocks {
			g.block(owner, visitor)
		}
		g.complains(visitor, &pb.SendReportRequest{ConversationId: g.tribe, Seq: g.seq})
		if err := g.plead(visitor, 1); err != nil || len(g.cases(owner, g.tribe)) != 1 {
			t.Fatalf("%v, and the cases %v; want one", err, g.cases(owner, g.tribe))
		}
		for _, n := range g.notices(owner) {
			why = append(why, n.Why)
		}
		return why
	}
	if with, without := noticed(true), noticed(false); len(with) != len(without) {
		t.Errorf("the notices are %v with a block, and %v without", with, without)
	}
}

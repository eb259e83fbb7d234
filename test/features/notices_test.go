package features_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"kith.example/actors/pb"
	"kith.example/test/sim"
)

// These tests follow each notice from its cause to the push notification on bob's phone.

const mentioned, moved = "Paddlers|You were mentioned", "Paddlers|Event time or location changed"

func (p *pushFixture) mute(id uint64) {
	p.run("bob", "Dialogs.SetMuted", "conversation_id: %d until: %d", id, p.Now().AddDate(1, 0, 0).UnixMilli())
}

// createMutedThread returns a muted tribe with a post of bob, and its thread.
func (p *pushFixture) createMutedThread() (tribe, post, thread uint64) {
	tribe = p.createJoinedTribe()
	p.mute(tribe)
	post = p.say("bob", tribe, "mine")
	return tribe, post, p.run("ann", "Comments.Open", "conversation_id: %d seq: %d", tribe, post).(*pb.OpenThreadResponse).ConversationId
}

// createMutedMeetup returns a muted tribe, and a meetup in a month for which bob has a seat.
func (p *pushFixture) createMutedMeetup() (tribe, seq uint64) {
	tribe = p.createJoinedTribe()
	p.mute(tribe)
	seq = p.run("ann", "Meetups.Create",
		`conversation_id: %d title: "Walk" zone: "UTC" starts: "2026-02-02T10:00" ends: "2026-02-02T11:00"`,
		tribe).(*pb.CreateMeetupResponse).Seq
	p.run("bob", "Meetups.Answer", "conversation_id: %d seq: %d state: GOING", tribe, seq)
	return tribe, seq
}

// reschedule moves a meetup to another day of its month.
func (p *pushFixture) reschedule(tribe, seq uint64, day int) {
	p.run("ann", "Meetups.Move", `conversation_id: %d seq: %d date: 1 starts: "2026-02-%dT10:00" ends: "2026-02-%[3]dT11:00"`, tribe, seq, day)
	p.WaitAndSettle(time.Second)
}

func (p *pushFixture) wantNotices(when, who, want string) {
	p.T.Helper()
	var got []pb.PostNotice_Why
	for _, n := range p.run(who, "Notices.List", "").(*pb.ActivityResponse).Notices {
		got = append(got, n.Why)
	}
	if fmt.Sprint(got) != want {
		p.T.Errorf("%s: %s has the notices %v, want %s", when, who, got, want)
	}
}

func TestNotices_MentionPushesDespiteUnreadComment(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	_, _, thread := p.createMutedThread()
	p.say("ann", thread, "nice")
	p.want("a comment in a muted tribe")
	p.say("ann", thread, "@bob urgent")
	p.want("a mention", mentioned)
	p.say("ann", thread, "@bob again")
	p.want("another one, before he has looked")
	p.WaitAndSettle(time.Hour)
	p.want("after the pace", mentioned)
}

func TestNotices_DeletedWithLastCause(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe, _, thread := p.createMutedThread()
	first := p.say("ann", thread, "@bob one")
	second := p.say("ann", thread, "@bob two")
	p.want("two mentions", mentioned)
	p.revoke(thread, first)
	p.want("one is left")
	p.wantNotices("one is left", "bob", "[MENTIONED]")
	p.revoke(thread, second)
	p.want("none is left", retracted)
	p.wantNotices("none is left", "bob", "[]")

	post := p.say("ann", tribe, "@bob look")
	p.want("a post", mentioned)
	p.revoke(tribe, post)
	p.want("the post is deleted", retracted)
	p.wantNotices("the post is deleted", "bob", "[]")
}

func TestNotices_MentionIsWithdrawnWhenAccessEnds(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	post := p.say("ann", tribe, "@bob look")
	p.want("a mention", mentioned)
	p.run("ann", "Posts.Change", "conversation_id: %d seq: %d comments_closed: true", tribe, post)
	p.wantNotices("he still reads it", "bob", "[MENTIONED]")
	p.run("ann", "Posts.Change", "conversation_id: %d seq: %d readers {kind: ONLY_ME}", tribe, post)
	p.want("it is not for him", retracted)
	p.wantNotices("it is not for him", "bob", "[]")
}

func TestNotices_CommentNoticesAreDeletedWithPost(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe, post, thread := p.createMutedThread()
	p.say("ann", thread, "@bob one")
	p.want("a mention", mentioned)
	p.run("ann", "Messages.Revoke", "conversation_id: %d seq: %d with_replies: true", tribe, post)
	p.want("the post is deleted", retracted, "|There is a moderation decision about your account or content")
	p.wantNotices("the post is deleted", "bob", "[]")
}

func TestNotices_MemberCannotSpamPushes(t *testing.T) {
	t.Parallel()
	for name, pester := range map[string]func(p *pushFixture, tribe, first uint64, i int){
		"posts with a mention": func(p *pushFixture, tribe, _ uint64, _ int) { p.say("ann", tribe, "@bob!") },
		"the same, deleted again": func(p *pushFixture, tribe, _ uint64, _ int) {
			defer p.revoke(tribe, p.say("ann", tribe, "@bob!"))
			p.deliverAll()
		},
		"posts that are deleted": func(p *pushFixture, tribe, _ uint64, _ int) {
			defer p.revoke(tribe, p.say("ann", tribe, "hey"))
			p.deliverAll()
		},
		"edits of a post he shows": func(p *pushFixture, tribe, first uint64, i int) {
			p.run("ann", "Messages.Edit", `conversation_id: %d seq: %d content {text {text: "%d"}}`, tribe, first, i)
		},
	} {
		p := newPushFixture(t)
		tribe := p.createJoinedTribe()
		first := p.say("ann", tribe, "first")
		for i := range 50 {
			p.deliverAll()
			p.WaitAndSettle(time.Second)
			pester(p, tribe, first, i)
		}
		p.deliverAll()
		if p.rung > 4 {
			t.Errorf("%s: it has rung %d times in a minute, want at most 4", name, p.rung)
		}
	}
}

func TestNotices_ReschedulingIsThrottled(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe, seq := p.createMutedMeetup()
	p.reschedule(tribe, seq, 10)
	p.want("moved", moved)
	p.reschedule(tribe, seq, 11)
	p.reschedule(tribe, seq, 12)
	p.want("moved again at once")
	p.WaitAndSettle(15 * time.Minute)
	p.want("after the pace", moved)
	p.WaitAndSettle(3 * 24 * time.Hour)
	p.reschedule(tribe, seq, 13)
	p.want("days later, and he has never looked", moved)
	p.run("ann", "Meetups.Cancel", "conversation_id: %d seq: %d", tribe, seq)
	p.WaitAndSettle(time.Second)
	p.want("called off", "Paddlers|Event canceled")
	thread := p.run("ann", "Comments.Open", "conversation_id: %d seq: %d", tribe, seq).(*pb.OpenThreadResponse).ConversationId
	p.say("ann", thread, "@bob what a pity")
	p.want("a mention there", mentioned)
	if len(p.tags) != 2 {
		t.Errorf("the tags are %v; want two, so that a comment does not replace the bad news", p.tags)
	}
}

func TestNotices_MembersLearnOfDissolution(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe, seq := p.createMutedMeetup()
	isOff := func() bool {
		return p.run("bob", "Meetups.Get", "conversation_id: %d seq: %d", tribe, seq).(*pb.GetMeetupResponse).Meetup.Cancelled
	}
	p.run("ann", "Tribes.Dissolve", "conversation_id: %d", tribe)
	p.WaitAndSettle(time.Second)
	p.want("dissolved", "Paddlers|One of your tribes was deleted")
	if !isOff() {
		t.Error("a meetup after the end of its tribe is still on")
	}
	p.run("ann", "Tribes.Restore", "conversation_id: %d", tribe)
	p.WaitAndSettle(time.Second)
	p.want("restored", retracted)
	if isOff() {
		t.Error("the meetup stays off")
	}
	p.run("ann", "Tribes.Dissolve", "conversation_id: %d", tribe)
	p.WaitAndSettle(2 * time.Hour)
	p.want("dissolved again", "Paddlers|One of your tribes was deleted")
	p.WaitAndSettle(7*24*time.Hour - time.Hour)
	p.want("at its end", "|Event canceled")
}

func TestNotices_ModeratorsLearnOfPendingWork(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.run("bob", "Tribes.Create", `request_id: "2" name: "Paddlers" visibility: LISTED`).(*pb.CreateTribeResponse).ConversationId
	for _, who := range []string{"ann", "cat"} {
		p.run(who, "Groups.AskToJoin", "conversation_id: %d", tribe)
	}
	p.want("two ask", "Paddlers|New join request")
	for _, who := range []string{"ann", "cat"} {
		p.run("bob", "Groups.Decide", "conversation_id: %d user_id: %q approve: true", tribe, who)
	}
	p.want("both are decided", retracted)
	p.run("cat", "Reports.Send", `conversation_id: %d user_id: "bob" reason: SPAM`, tribe)
	p.want("a report about himself")
	p.run("cat", "Reports.Send", `conversation_id: %d user_id: "ann" reason: SPAM`, tribe)
	p.want("a report", "Paddlers|New report to review")
}

func TestNotices_PushHasNoTextThatCannotBeRetracted(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t, "large_above", 3, "small_below", 2)
	p.say("ann", p.group, "secret")
	p.want("while it is small", "Garden|Ann Lee: secret")
	p.run("eve", "Groups.Join", "conversation_id: %d", p.group)
	p.want("it has become large", blanked)
	p.run("bob", "Push.SetNotifyAll", "conversation_id: %d on: true", p.group)
	p.say("ann", p.group, "another")
	p.want("he wants everything", "Garden|Ann Lee: another")
	p.run("bob", "Push.SetNotifyAll", "conversation_id: %d", p.group)
	p.want("not any more", blanked)
}

func TestNotices_GroupReplyBypassesMute(t *testing.T) {
	t.Parallel()
	for _, largeAbove := range []int{100, 2} {
		p := newPushFixture(t, "large_above", largeAbove, "small_below", 2)
		p.mute(p.group)
		asked := p.say("bob", p.group, "who has a spade?")
		reply := p.run("ann", "Messages.Send", `conversation_id: %d content {text {text: "me"}} reply {seq: %d}`, p.group, asked).(*pb.SendResponse).Seq
		p.want("a reply", "Garden|Ann Lee: me")
		p.revoke(p.group, reply)
		p.want("it is revoked", retracted)
	}
}

func TestNotices_AssistantDoesNotBypassBlock(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	rules := p.rules
	rules.Assistants = []*pb.AssistantItem{sim.Assistant("ask")}
	p.SetPolicy(rules)
	p.run("ann", "Groups.Invite", "conversation_id: %d user_ids: %q", p.group, assistant)
	p.run("bob", "Privacy.Block", `user_id: "cat"`)
	for who, pushed := range map[string]int{"cat": 0, "ann": 1} {
		question := p.run(who, "Messages.Send",
			`conversation_id: %d content {text {text: "@" entities {type: "mention" length: 1 value: %q}}}`, p.group,
			assistant)
		p.deliver(p.dueDevices())
		p.writeAnswer(p.group, question.(*pb.SendResponse).Seq, "Is it you, "+who+"?", pb.Generated_COMPLETE)
		if got := p.deliver(p.dueDevices()); len(got) != pushed {
			t.Errorf("the answer to %s has pushed %q, want %d", who, got, pushed)
		}
	}
	if missed := fmt.Sprint(p.run("bob", "Catchup.Missed", "conversation_id: %d", p.group)); strings.Contains(missed, "cat?") {
		t.Errorf("he has missed %s", missed)
	}
}

func TestNotices_BlockWithdrawsOnlyBlockedUsersNotices(t *testing.T) {
	t.Parallel()
	for blocked, want := range map[string][]string{"ann": {mentioned}, "cat": nil} {
		p := newPushFixture(t)
		tribe, _, thread := p.createMutedThread()
		p.run("cat", "Groups.Join", "conversation_id: %d", tribe)
		p.say("ann", thread, "@bob one")
		p.want("a mention", mentioned)
		p.WaitAndSettle(time.Minute)
		p.say("cat", thread, "@bob two")
		p.WaitAndSettle(time.Minute)
		p.run("bob", "Privacy.Block", "user_id: %q", blocked)
		p.WaitAndSettle(time.Hour)
		p.want("he has blocked "+blocked, want...)
		p.wantNotices("one of the two is left", "bob", "[MENTIONED]")
		p.run("bob", "Privacy.Block", `user_id: "ann"`)
		p.run("bob", "Privacy.Block", `user_id: "cat"`)
		p.want("both are blocked", retracted)
		p.wantNotices("both are blocked", "bob", "[]")
	}
}

func TestNotices_FloodKeepsOthersMention(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe, _, thread := p.createMutedThread()
	p.run("cat", "Groups.Join", "conversation_id: %d", tribe)
	p.say("cat", thread, "@bob hello")
	for range 12 {
		p.WaitAndSettle(time.Minute)
		p.say("ann", thread, "@bob!")
	}
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	p.wantNotices("after the block", "bob", "[MENTIONED]")
}

func TestNotices_BlockDropsThrottledRescheduling(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe, seq := p.createMutedMeetup()
	// An admin can read the post despite a block.
	p.run("ann", "Groups.SetRole", `conversation_id: %d user_id: "bob" role: ADMIN`, tribe)
	p.reschedule(tribe, seq, 10)
	p.want("moved", moved)
	p.reschedule(tribe, seq, 11)
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	p.WaitAndSettle(time.Hour)
	p.want("an hour after the block", retracted)
}

func TestNotices_BlockDropsInvitationDespiteAnother(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.openTo(caller(1, "bob"), pb.Audience_FRIENDS)
	for _, who := range []string{"ann", "eve"} {
		group := p.run(who, "Groups.Create", `request_id: "g" name: "Ours"`).(*pb.CreateGroupResponse).ConversationId
		p.run(who, "Groups.Invite", `conversation_id: %d user_ids: "bob"`, group)
		p.deliverAll()
		p.WaitAndSettle(time.Minute)
	}
	p.run("bob", "Privacy.Block", `user_id: "eve"`)
	p.WaitAndSettle(time.Hour)
	p.deliverAll()
	if p.rung != 1 {
		t.Errorf("it has rung %d times, want once: for the invitation of ann", p.rung)
	}
}

func TestNotices_SilentCommentsKeepMentionPush(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	p.mute(tribe)
	for _, text := range []string{"one", "two", "three", "@bob four"} {
		post := p.say("bob", tribe, "mine")
		p.say("ann", p.run("ann", "Comments.Open", "conversation_id: %d seq: %d", tribe, post).(*pb.OpenThreadResponse).ConversationId, text)
	}
	p.want("a mention after three comments in a muted tribe", mentioned)
}

func TestNotices_CommentAfterUnreadMentionPushesAsComment(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	thread := p.run("ann", "Comments.Open", "conversation_id: %d seq: %d", tribe, p.say("bob", tribe, "mine")).(*pb.OpenThreadResponse).ConversationId
	p.say("ann", thread, "@bob one")
	p.want("a mention", mentioned)
	p.WaitAndSettle(2 * time.Hour)
	p.say("ann", thread, "plain")
	p.want("a comment", "Paddlers|New comment on your post")
}

func TestNotices_ModerationQueuePushesOncePerNight(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.run("bob", "Tribes.Create", `request_id: "2" name: "Paddlers" visibility: LISTED`).(*pb.CreateTribeResponse).ConversationId
	for hour := range 13 {
		p.run("eve", "Groups.AskToJoin", "conversation_id: %d", tribe)
		p.run("eve", "Groups.WithdrawRequest", "conversation_id: %d", tribe)
		p.deliverAll()
		if p.rung != 1+hour/12 {
			t.Fatalf("after %d hours it has rung %d times", hour, p.rung)
		}
		p.WaitAndSettle(time.Hour + time.Second)
	}
}

func TestNotices_JoinNoticeIsDeletedWithLastRequest(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(p *pushFixture, tribe uint64, who string){
		"approved": func(p *pushFixture, tribe uint64, who string) {
			p.run("bob", "Groups.Decide", "conversation_id: %d user_id: %q approve: true", tribe, who)
		},
		"declined": func(p *pushFixture, tribe uint64, who string) {
			p.run("bob", "Groups.Decide", "conversation_id: %d user_id: %q", tribe, who)
		},
		"banned": func(p *pushFixture, tribe uint64, who string) {
			p.run("bob", "Groups.Remove", "conversation_id: %d user_id: %q", tribe, who)
		},
	} {
		p := newPushFixture(t)
		tribe := p.run("bob", "Tribes.Create", `request_id: "2" name: "Paddlers" visibility: LISTED`).(*pb.CreateTribeResponse).ConversationId
		p.run("ann", "Groups.AskToJoin", "conversation_id: %d", tribe)
		p.run("cat", "Groups.AskToJoin", "conversation_id: %d", tribe)
		end(p, tribe, "ann")
		p.wantNotices("one is "+name, "bob", "[ASKED_TO_JOIN]")
		end(p, tribe, "cat")
		p.wantNotices("both are "+name, "bob", "[]")
	}
}

// A notice's push counts as unread until the user views it, so the notice must remain after the request is withdrawn.
func TestNotices_WithdrawnRequestKeepsNotice(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.run("bob", "Tribes.Create", `request_id: "2" name: "Paddlers" visibility: LISTED`).(*pb.CreateTribeResponse).ConversationId
	p.run("eve", "Groups.AskToJoin", "conversation_id: %d", tribe)
	p.run("eve", "Groups.WithdrawRequest", "conversation_id: %d", tribe)
	p.wantNotices("she has withdrawn it", "bob", "[ASKED_TO_JOIN]")
}

func TestNotices_NextRequestNotifiesAfterOthersDecision(t *testing.T) {
	t.Parallel()
	for _, looks := range []bool{true, false} {
		p := newPushFixture(t)
		tribe := p.run("bob", "Tribes.Create", `request_id: "2" name: "Paddlers" visibility: LISTED`).(*pb.CreateTribeResponse).ConversationId
		p.run("ann", "Groups.AskToJoin", "conversation_id: %d", tribe)
		p.run("bob", "Groups.Decide", `conversation_id: %d user_id: "ann" approve: true`, tribe)
		p.run("bob", "Groups.SetRole", `conversation_id: %d user_id: "ann" role: ADMIN`, tribe)
		p.run("eve", "Groups.AskToJoin", "conversation_id: %d", tribe)
		p.deliverAll()
		if looks {
			p.run("bob", "Notices.MarkSeen", "")
		}
		p.run("ann", "Groups.Decide", `conversation_id: %d user_id: "eve"`, tribe)
		p.deliverAll()
		before := p.rung
		p.run("cat", "Groups.AskToJoin", "conversation_id: %d", tribe)
		if !looks {
			p.WaitAndSettle(time.Hour + time.Second)
		}
		p.deliverAll()
		if p.rung != before+1 {
			t.Errorf("if he looks (%t), the next request rings %d times, want once", looks, p.rung-before)
		}
	}
}

func TestNotices_NextRequestNotifiesAfterOwnDecision(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.run("bob", "Tribes.Create", `request_id: "2" name: "Paddlers" visibility: LISTED`).(*pb.CreateTribeResponse).ConversationId
	for _, who := range []string{"ann", "cat"} {
		p.run(who, "Groups.AskToJoin", "conversation_id: %d", tribe)
		p.want(who+" asks", "Paddlers|New join request")
		p.run("bob", "Groups.Decide", "conversation_id: %d user_id: %q approve: true", tribe, who)
		p.want("it is decided", retracted)
	}
}

func TestNotices_ReportNoticeIsDeletedWithLastVisibleCase(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	p.run("cat", "Groups.Join", "conversation_id: %d", tribe)
	p.run("eve", "Groups.Join", "conversation_id: %d", tribe)
	p.run("ann", "Groups.SetRole", `conversation_id: %d user_id: "bob" role: ADMIN`, tribe)
	p.run("cat", "Reports.Send", `conversation_id: %d user_id: "eve" reason: SPAM`, tribe)
	p.run("cat", "Reports.Send", `conversation_id: %d user_id: "bob" reason: SPAM`, tribe)
	cases := p.cases(caller(1, "ann"), tribe)
	p.decideReport(caller(1, "ann"), cases[0], pb.CaseDecision_DISMISS)
	p.wantNotices("a case is left", "ann", "[REPORTED]")
	p.wantNotices("only the case about him is left", "bob", "[]")
	p.run("ann", "Cases.Move", "case_id: %d queue: MODERATOR", cases[1].Case.Id)
	p.wantNotices("the last one is handed over", "ann", "[]")
}

func TestNotices_CommentNoticesAreDeletedWhenAccessEnds(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	p.run("cat", "Groups.Join", "conversation_id: %d", tribe)
	post := p.say("ann", tribe, "look")
	p.say("cat", p.run("cat", "Comments.Open", "conversation_id: %d seq: %d", tribe, post).(*pb.OpenThreadResponse).ConversationId, "@bob look")
	p.run("ann", "Posts.Change", `conversation_id: %d seq: %d readers {kind: CHOSEN user_ids: "bob"}`, tribe, post)
	p.wantNotices("he still reads it", "bob", "[MENTIONED]")
	p.run("ann", "Posts.Change", "conversation_id: %d seq: %d readers {kind: ONLY_ME}", tribe, post)
	p.wantNotices("it is not for him", "bob", "[]")
	p.wantNotices("it is hers", "ann", "[COMMENTED]")
}

func TestNotices_MembersLearnOfDissolutionByOperator(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t, "max_invites", 2)
	tribe := p.createJoinedTribe()
	p.run("cat", "Groups.Join", "conversation_id: %d", tribe)
	for _, id := range []uint64{tribe, p.group} {
		do[*pb.DissolveResponse](p.server, moderator, "Groups.Dissolve", &pb.DissolveRequest{ConversationId: id})
	}
	p.want("it has ended", "|One of your tribes was deleted")
	for _, who := range []string{"ann", "bob", "cat"} {
		p.wantNotices("it has ended", who, "[DISSOLVED]")
	}
}

func TestNotices_NoReminderAfterDissolution(t *testing.T) {
	t.Parallel()
	for starts, want := range map[string]string{"2026-01-07T20": "[TOMORROW DISSOLVED]", "2026-01-08T10": "[DISSOLVED]"} {
		p := newPushFixture(t)
		tribe := p.createJoinedTribe()
		seq := p.run("ann", "Meetups.Create",
			`conversation_id: %d title: "Walk" zone: "UTC" starts: "%s:00" ends: "%[2]s:30"`, tribe,
			starts).(*pb.CreateMeetupResponse).Seq
		p.run("bob", "Meetups.Answer", "conversation_id: %d seq: %d state: GOING", tribe, seq)
		p.run("ann", "Tribes.Dissolve", "conversation_id: %d", tribe)
		p.WaitAndSettle(time.Second)
		p.WaitAndSettle((6*24 + 12) * time.Hour)
		p.wantNotices("it begins at "+starts, "bob", want)
	}
}

func TestNotices_ReplyAfterUnreadMentionIsThrottled(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	thread := p.run("ann", "Comments.Open", "conversation_id: %d seq: %d", tribe, p.say("bob", tribe, "mine")).(*pb.OpenThreadResponse).ConversationId
	his := p.say("bob", thread, "well?")
	p.say("ann", thread, "@bob one")
	p.want("a mention", mentioned)
	p.WaitAndSettle(time.Minute)
	p.run("ann", "Messages.Send", `conversation_id: %d content {text {text: "two"}} reply {seq: %d}`, thread, his)
	p.want("a reply")
	p.WaitAndSettle(time.Hour)
	p.want("after the pace", "Paddlers|New reply to your comment")
}

package features_test

import (
	"fmt"
	"testing"
	"time"

	"kith.example/actors/pb"
)

// These tests check that anonymous or mandatory notifications cannot be used to ring a user's phone all night.

// countPushesOvernight calls pester every five minutes for eight hours, and returns how often the phone of bob has
// rung.
func (p *pushFixture) countPushesOvernight(pester func(i int)) int {
	p.deliverAll()
	p.rung = 0
	for i := range 96 {
		pester(i)
		p.WaitAndSettle(5 * time.Minute)
		p.deliverAll()
	}
	return p.rung
}

func TestPush_ChannelIsSilentIfAdderIsBlocked(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.say("bob", p.direct, "hi")
	channel := p.run("ann", "Channels.Create", `request_id: "c" name: "News"`).(*pb.CreateChannelResponse).ConversationId
	p.run("ann", "Groups.Invite", `conversation_id: %d user_ids: "bob"`, channel)
	p.deliverAll()
	p.say("ann", channel, "news")
	p.want("before the block", "News|news")
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	if n := p.countPushesOvernight(func(int) { p.say("ann", channel, "I know where you live") }); n > 0 {
		t.Errorf("it has rung %d times", n)
	}
}

func TestPush_AnonymousMentionRespectsMute(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	channel := p.run("ann", "Channels.Create", `request_id: "c" name: "News" public: true`).(*pb.CreateChannelResponse).ConversationId
	p.run("bob", "Groups.Join", "conversation_id: %d", channel)
	p.mute(channel)
	p.say("ann", channel, "@bob!")
	p.want("nobody could be blocked for it")
}

func TestPush_BlockedOwnerCannotSpamByDissolving(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	if n := p.countPushesOvernight(func(i int) {
		p.run("ann", []string{"Tribes.Dissolve", "Tribes.Restore"}[i%2], "conversation_id: %d", tribe)
	}); n > 0 {
		t.Errorf("it has rung %d times", n)
	}
}

func TestPush_BlockedModeratorsCancellationsPushOnce(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	p.mute(tribe)
	p.run("cat", "Groups.Join", "conversation_id: %d", tribe)
	seq := p.run("cat", "Meetups.Create",
		`conversation_id: %d title: "Walk" zone: "UTC" starts: "2026-02-02T10:00" ends: "2026-02-02T11:00" recurrence: "FREQ=WEEKLY;COUNT=12"`,
		tribe).(*pb.CreateMeetupResponse).Seq
	for date := 1; date <= 12; date++ {
		p.run("bob", "Meetups.Answer", "conversation_id: %d seq: %d date: %d state: GOING", tribe, seq, date)
	}
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	if n := p.countPushesOvernight(func(i int) {
		if i%8 == 0 {
			p.run("ann", "Meetups.Cancel", "conversation_id: %d seq: %d date: %d", tribe, seq, 1+i/8)
		}
	}); n != 1 {
		t.Errorf("it has rung %d times", n)
	}
}

func TestPush_MentionsAreThrottledPerSender(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	p.mute(tribe)
	p.run("cat", "Groups.Join", "conversation_id: %d", tribe)
	for range 3 {
		p.revoke(tribe, p.say("ann", tribe, "@bob!"))
	}
	p.deliverAll()
	p.say("cat", tribe, "@bob urgent")
	p.want("a friend", mentioned)
}

func TestPush_DeletedMentionsAreLimited(t *testing.T) {
	t.Parallel()
	for name, inThread := range map[string]bool{"posts": false, "comments": true} {
		p := newPushFixture(t)
		where, _, thread := p.createMutedThread()
		if inThread {
			where = thread
		}
		var last uint64
		if n := p.countPushesOvernight(func(i int) {
			if i%14 == 0 {
				last = p.say("ann", where, "@bob!")
			} else if i%14 == 13 {
				p.revoke(where, last)
			}
		}); n > 3 {
			t.Errorf("%s: it has rung %d times", name, n)
		}
	}
}

func TestPush_RepeatedCausesAreLimited(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for name, pester := range map[string]func(p *pushFixture, tribe, thread uint64){
		"a mention outranks a comment again and again": func(p *pushFixture, _, thread uint64) {
			mention := p.say("eve", thread, "@bob!")
			p.deliverAll()
			p.run("eve", "Messages.Revoke", "conversation_id: %d seq: %d", thread, mention)
		},
		"a second account covers the first": func(p *pushFixture, tribe, _ uint64) {
			post := p.say("ann", tribe, "@bob!")
			p.deliverAll()
			p.say("eve", p.run("eve", "Comments.Open", "conversation_id: %d seq: %d", tribe, post).(*pb.OpenThreadResponse).ConversationId, "@bob!")
			p.revoke(tribe, post)
		},
	} {
		p := newPushFixture(t)
		tribe, _, thread := p.createMutedThread()
		p.run("eve", "Groups.Join", "conversation_id: %d", tribe)
		p.say("ann", thread, "nice")
		if n := p.countPushesOvernight(func(int) { pester(p, tribe, thread) }); n > 6 {
			t.Errorf("%s: it has rung %d times", name, n)
		}
	}
}

func TestPush_ReadingNoticesResetsThrottle(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	_, _, thread := p.createMutedThread()
	if n := p.countPushesOvernight(func(int) {
		p.run("bob", "Notices.MarkSeen", "")
		p.say("ann", thread, "@bob!")
	}); n != 96 {
		t.Errorf("it has rung %d times for 96 mentions", n)
	}
}

func TestPush_ChannelIsSilentIfAdderIsErased(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.SetExternalReply("Accounts.RecordErasure", &pb.RecordErasureResponse{})
	p.say("bob", p.direct, "hi")
	channel := p.run("eve", "Channels.Create", `request_id: "c" name: "News" public: true`).(*pb.CreateChannelResponse).ConversationId
	p.run("ann", "Groups.Join", "conversation_id: %d", channel)
	p.run("eve", "Groups.SetRole", `conversation_id: %d user_id: "ann" role: ADMIN`, channel)
	p.run("ann", "Groups.Invite", `conversation_id: %d user_ids: "bob"`, channel)
	p.run("ann", "Accounts.Delete", `user_id: "ann"`)
	p.WaitAndSettle(2 * time.Minute)
	p.deliverAll()
	p.say("eve", channel, "I see you")
	p.want("nobody is left whom he could block")
	p.run("bob", "Push.SetNotifyAll", "conversation_id: %d on: true", channel)
	p.say("eve", channel, "news")
	p.want("he has asked for it", "News|news")
}

func TestPush_StrangersDoNotDisplaceFriends(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	p.mute(tribe)
	p.run("bob", "Contacts.Save", `user_id: "ann" first_name: "Ann"`)
	p.say("ann", tribe, "@bob first")
	for i := range 35 {
		who := p.SignUp(fmt.Sprint("stranger", i%5)).User
		if i < 5 {
			p.run(who, "Groups.Join", "conversation_id: %d", tribe)
		}
		p.WaitAndSettle(time.Second)
		p.run(who, "Messages.Revoke", "conversation_id: %d seq: %d", tribe, p.say(who, tribe, "@bob!"))
	}
	p.wantNotices("after the flood", "bob", "[MENTIONED]")
	p.deliverAll()
	p.say("ann", tribe, "@bob urgent")
	p.want("his contact", mentioned)
}

func TestPush_OrganiserCannotTrapOrSpamGuest(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	p.mute(tribe)
	seq := p.run("ann", "Meetups.Create",
		`conversation_id: %d title: "Walk" zone: "UTC" starts: "2026-01-01T01:00" ends: "2026-01-01T02:00"`,
		tribe).(*pb.CreateMeetupResponse).Seq
	p.run("bob", "Meetups.Answer", "conversation_id: %d seq: %d state: GOING", tribe, seq)
	p.run("ann", "Meetups.CheckIn", `conversation_id: %d seq: %d user_id: "bob"`, tribe, seq)
	if n := p.countPushesOvernight(func(i int) { p.reschedule(tribe, seq, 10+i%2) }); n > 13 {
		t.Errorf("it has rung %d times", n)
	}
	p.run("bob", "Meetups.Answer", "conversation_id: %d seq: %d state: NOT_GOING", tribe, seq)
}

func TestPush_ChannelIsSilentIfOwnerIsBlocked(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	channel := p.run("ann", "Channels.Create", `request_id: "c" name: "News" public: true`).(*pb.CreateChannelResponse).ConversationId
	p.run("bob", "Groups.Join", "conversation_id: %d", channel)
	p.say("ann", channel, "news")
	p.want("before the block", "News|news")
	p.run("bob", "Privacy.Block", `user_id: "ann"`)
	p.say("ann", channel, "I see you")
	p.want("after it")
}

func TestPush_WithdrawnInvitationsAreLimited(t *testing.T) {
	t.Parallel()
	const invited = "|New invitation"
	p := newPushFixture(t)
	p.openTo(caller(1, "bob"), pb.Audience_FRIENDS)
	invite := func(by string, n int) uint64 {
		p.WaitAndSettle(2 * time.Hour)
		group := p.run(by, "Groups.Create", `request_id: "g%d" name: "Abuse"`, n).(*pb.CreateGroupResponse).ConversationId
		p.run(by, "Groups.Invite", `conversation_id: %d user_ids: "bob"`, group)
		return group
	}
	for n := range 2 {
		group := invite("ann", n)
		p.want("one of the first two", invited)
		p.run("ann", "Groups.Remove", `conversation_id: %d user_id: "bob"`, group)
		p.want("it is withdrawn", "back")
	}
	invite("ann", 2)
	p.want("her third")
	invite("cat", 3)
	p.want("that of somebody else", invited)
}

func TestPush_WithdrawnInvitationsAreLimitedAcrossAccounts(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	rings := 0
	p.openTo(caller(1, "bob"), pb.Audience_FRIENDS)
	for n := range 8 {
		p.WaitAndSettle(2 * time.Hour)
		group := p.run("ann", "Groups.Create",
			`request_id: "g%d" name: "Abuse" join_rule: OPEN permissions {invite: MEMBER}`,
			n).(*pb.CreateGroupResponse).ConversationId
		p.Join(caller(1, "cat"), group)
		p.run("ann", "Groups.Invite", `conversation_id: %d user_ids: "bob"`, group)
		rings += len(p.deliver(p.dueDevices()))
		p.run("cat", "Groups.Invite", `conversation_id: %d user_ids: "bob"`, group)
		p.run("ann", "Groups.Remove", `conversation_id: %d user_id: "bob"`, group)
		p.deliverAll()
	}
	if rings != 4 {
		t.Errorf("it rings %d times, want twice for each", rings)
	}
	p.SignUp("dan")
	for n := range 3 { // Cat's repeated invitations must not count against dan, who withdraws none.
		p.WaitAndSettle(2 * time.Hour)
		group := p.run("dan", "Groups.Create",
			`request_id: "g%d" name: "Club" join_rule: OPEN permissions {invite: MEMBER}`,
			n).(*pb.CreateGroupResponse).ConversationId
		p.Join(caller(1, "cat"), group)
		p.run("dan", "Groups.Invite", `conversation_id: %d user_ids: "bob"`, group)
		p.want("an honest invitation", "|New invitation")
		p.run("cat", "Groups.Invite", `conversation_id: %d user_ids: "bob"`, group)
	}
}

func TestPush_ExpiredInvitationsDoNotCountAsWithdrawn(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	p.openTo(caller(1, "bob"), pb.Audience_FRIENDS)
	p.SetLimit("invitation_window", 48*time.Hour)
	for n := range 3 {
		group := p.run("ann", "Groups.Create", `request_id: "g%d" name: "Club"`, n).(*pb.CreateGroupResponse).ConversationId
		p.run("ann", "Groups.Invite", `conversation_id: %d user_ids: "bob"`, group)
		p.want("an invitation", "|New invitation")
		p.WaitAndSettle(49 * time.Hour)
		p.deliverAll()
	}
}

func TestPush_InvitationHasNoTextAndIsHourly(t *testing.T) {
	t.Parallel()
	const invited = "|New invitation"
	p := newPushFixture(t)
	p.openTo(caller(1, "bob"), pb.Audience_FRIENDS)
	var groups []uint64
	invite := func() {
		groups = append(groups, p.run("ann", "Groups.Create", `request_id: "g%d" name: "Abuse"`, len(groups)).(*pb.CreateGroupResponse).ConversationId)
		p.run("ann", "Groups.Invite", `conversation_id: %d user_ids: "bob"`, groups[len(groups)-1])
	}
	declineAll := func() {
		for _, i := range p.run("bob", "Groups.Invitations", "").(*pb.InvitationsResponse).Invitations {
			p.run("bob", "Groups.Decline", "conversation_id: %d", i.ConversationId)
		}
	}
	invite()
	p.want("the first", invited)
	invite()
	p.want("the second")
	p.WaitAndSettle(time.Hour)
	p.want("an hour later", invited)
	declineAll()
	p.want("none is left", "back")
	invite()
	p.want("another within the hour", invited+" (silent)")
}

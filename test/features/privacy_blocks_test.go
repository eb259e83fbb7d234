package features_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

func TestWhoHasBlockedCanStillRevokeAndProtect(t *testing.T) {
	s := newServer(t)
	alice, bob := s.signUp("alice"), s.signUp("bob")
	ab := s.openDirect(alice, bob)
	seq := s.send(alice, ab, "tulips")
	s.block(alice, bob)
	_, token, _ := s.syncs(bob, "", &pb.SyncRequest{})
	do[*pb.RevokeResponse](s, alice, "Messages.Revoke", &pb.RevokeRequest{ConversationId: ab, Seq: seq})
	do[*pb.SetProtectedResponse](s, alice, "Modes.SetProtected", &pb.SetProtectedRequest{ConversationId: ab, On: true})
	got, _, _ := s.syncs(bob, token, &pb.SyncRequest{})
	if events := got[0].Events; s.rowsWith("tulips") != 0 || len(events) != 2 || events[0].By != "alice" || events[1].By != "alice" {
		t.Errorf("bob gets %v, want two events by alice, as without a block", events)
	}
}

func TestDevicesLearnWhatIsDeletedBehindABlock(t *testing.T) {
	s := newServer(t)
	alice, bob := s.signUp("alice"), s.signUp("bob")
	ab := s.openDirect(alice, bob)
	before := s.send(bob, ab, "tulips")
	s.block(alice, bob)
	for _, seq := range []uint64{s.send(bob, ab, "unheard"), before} {
		_, token, _ := s.syncs(alice, "", &pb.SyncRequest{})
		do[*pb.RevokeResponse](s, bob, "Messages.Revoke", &pb.RevokeRequest{ConversationId: ab, Seq: seq})
		if got, _, _ := s.syncs(alice, token, &pb.SyncRequest{}); (len(got) == 1 && got[0].Reset_) != (seq == before) {
			t.Errorf("after message %d was revoked alice gets %v, want a reset only for message %d", seq, got, before)
		}
	}
}

func TestInAGroupABlockedPersonNeitherMentionsNorSeesWhoReads(t *testing.T) {
	s := newServer(t)
	team, all := s.joined(3)
	s.block(all[1], all[0])
	text := say("@@")
	for i, who := range all[1:] {
		text.GetText().Entities = append(text.GetText().Entities, &pb.TextEntity{Type: "mention", Offset: uint32(i), Length: 1, Value: who.User})
	}
	seq := do[*pb.SendResponse](s, all[0], "Messages.Send", &pb.SendRequest{ConversationId: team, Content: text}).Seq
	for want, who := range all[1:] {
		if got := s.dialogs(who)[0].State.Mentions; int(got) != want {
			t.Errorf("%s has %d mentions, want %d", who.User, got, want)
		}
		do[*pb.MarkReadResponse](s, who, "Receipts.MarkRead", &pb.MarkReadRequest{ConversationId: team, Seq: seq})
	}
	if got := do[*pb.ReadersResponse](s, all[0], "Receipts.Readers", &pb.ReadersRequest{ConversationId: team, Seq: seq}); !slices.Equal(got.Read, []string{all[2].User}) {
		t.Errorf("readers = %v, want only %s", got, all[2].User)
	}
}

func TestJoiningAGroupOpensNoDeclinedConversation(t *testing.T) {
	s := newServer(t)
	alice, eve := s.signUp("alice"), s.signUp("eve")
	team := s.openGroup(alice)
	ae := do[*pb.OpenDirectResponse](s, eve, "Directs.Open", &pb.OpenDirectRequest{UserId: "alice"}).ConversationId
	do[*pb.DeclineDirectResponse](s, alice, "Directs.Decline", &pb.DeclineDirectRequest{ConversationId: ae})
	s.enter(eve, team)
	do[*pb.OpenDirectResponse](s, eve, "Directs.Open", &pb.OpenDirectRequest{UserId: "alice", ConversationId: team})
	if got := s.dialogs(alice); len(got) != 1 {
		t.Errorf("alice has %v, want only the group", got)
	}
}

func TestWhoHasBlockedKeepsWhatTheyHadWhenTheOtherClears(t *testing.T) {
	s := newServer(t)
	s.with(clearing)
	alice, bob := caller(1, "alice"), caller(1, "bob")
	ab := s.openDirect(alice, bob)
	seq := do[*pb.CreatePollResponse](s, alice, "Polls.Create", &pb.CreatePollRequest{ConversationId: ab, Question: "where?", Options: []string{"here"}}).Seq
	do[*pb.ReactResponse](s, bob, "Reactions.React", &pb.ReactRequest{ConversationId: ab, Seq: seq, Emoji: []string{"🔪"}})
	do[*pb.BlockResponse](s, alice, "Privacy.Block", &pb.BlockRequest{UserId: "bob"})
	do[*pb.ClearDirectResponse](s, bob, "Directs.Clear", &pb.ClearDirectRequest{ConversationId: ab})
	polls := do[*pb.ListPollsResponse](s, alice, "Polls.List", &pb.ListPollsRequest{ConversationId: ab, Seqs: []uint64{seq}}).Polls
	reacted := do[*pb.ListReactionsResponse](s, alice, "Reactions.List", &pb.ListReactionsRequest{ConversationId: ab, Seqs: []uint64{seq}}).Messages
	if len(polls) != 1 || len(reacted) != 1 {
		t.Errorf("alice has %q with %d polls and %d reactions, want 1 and 1", s.texts(alice, ab), len(polls), len(reacted))
	}
}

func TestWhatABlockedPersonWritesDoesNotChangeTheDialog(t *testing.T) {
	s := newServer(t)
	alice, bob := caller(1, "alice"), caller(1, "bob")
	ab := s.openDirect(alice, bob)
	dialog := func() *pb.DialogItem {
		return do[*pb.ListDialogsResponse](s, alice, "Dialogs.List", &pb.ListDialogsRequest{}).Dialogs[0]
	}
	s.after(time.Hour)
	s.send(bob, ab, "hello")
	want := dialog()
	do[*pb.BlockResponse](s, alice, "Privacy.Block", &pb.BlockRequest{UserId: "bob"})
	for range 100 {
		s.send(bob, ab, "hello?")
	}
	do[*pb.UnblockResponse](s, alice, "Privacy.Unblock", &pb.UnblockRequest{UserId: "bob"})
	do[*pb.ReactResponse](s, alice, "Reactions.React", &pb.ReactRequest{ConversationId: ab, Seq: 2, Emoji: []string{"👍"}})
	if got := dialog(); got.At != want.At || got.State.Last.GetSeq() != want.State.Last.Seq {
		t.Errorf("the dialog has message %d at %d, want %d at %d", got.State.Last.GetSeq(), got.At, want.State.Last.Seq, want.At)
	}
}

func TestWhoHasBlockedLearnsThatMessagesHaveExpired(t *testing.T) {
	s := newServer(t)
	alice, bob := caller(1, "alice"), caller(1, "bob")
	ab := s.openDirect(alice, bob)
	do[*pb.SetAutoDeleteResponse](s, alice, "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: ab, Seconds: 600})
	s.send(bob, ab, "tulips")
	do[*pb.BlockResponse](s, alice, "Privacy.Block", &pb.BlockRequest{UserId: "bob"})
	token := do[*pb.SyncResponse](s, alice, "Dialogs.Sync", &pb.SyncRequest{}).Token
	s.after(time.Hour)
	if got := do[*pb.SyncResponse](s, alice, "Dialogs.Sync", &pb.SyncRequest{Token: token}); len(got.Dialogs) == 0 {
		t.Errorf("the sync is empty while the history is %q, want the expiry or a reset", s.texts(alice, ab))
	}
}

func TestABlockedPersonCannotProtectWhatTheyHaveWritten(t *testing.T) {
	for _, before := range []bool{true, false} {
		s := newServer(t)
		ann, eve := s.signUp("ann"), s.signUp("eve")
		chat := s.openDirect(ann, eve)
		threat, protect := s.send(eve, chat, "a threat"), &pb.SetProtectedRequest{ConversationId: chat, On: true}
		if before {
			do[*pb.SetProtectedResponse](s, eve, "Modes.SetProtected", protect)
		}
		s.block(ann, eve)
		do[*pb.SetProtectedResponse](s, eve, "Modes.SetProtected", protect)
		_, refused := s.try(ann, "Messages.Forward", &pb.ForwardRequest{ConversationId: chat, Seqs: []uint64{threat}, ToConversationId: s.openGroup(ann)})
		if refused != nil != before {
			t.Errorf("it was protected before the block: %v; forwarding: %v", before, refused)
		}
	}
}

func TestABlockedPersonMakesNobodyTheFaceOfTheirChannel(t *testing.T) {
	s := newServer(t)
	ann, eve := s.signUp("ann"), s.signUp("eve")
	channel := do[*pb.CreateChannelResponse](s, eve, "Channels.Create", &pb.CreateChannelRequest{Name: "hate", Public: true}).ConversationId
	s.enter(ann, channel)
	s.block(ann, eve)
	if _, refused := s.try(eve, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: channel, UserId: "ann", Role: pb.Role_OWNER}); refused == nil {
		t.Error("ann is its owner")
	}
}

func TestABlockMakesNobodySeemToHaveBeenHere(t *testing.T) {
	s := newServer(t)
	ann, eve, other := s.signUp("ann"), s.signUp("eve"), s.signUp("other")
	s.block(ann, eve)
	if blocked, stranger := s.card(eve, ann, 0).Presence, s.card(other, ann, 0).Presence; blocked.Roughly != stranger.Roughly {
		t.Errorf("the blocked person sees %v, a stranger %v", blocked, stranger)
	}
}

func TestADeletedChatDoesNotComeBackWithAnUnblock(t *testing.T) {
	s := newServer(t)
	ann, bob := s.signUp("ann"), s.signUp("bob")
	ab := s.openDirect(ann, bob)
	do[*pb.MarkReadResponse](s, ann, "Receipts.MarkRead", &pb.MarkReadRequest{ConversationId: ab, Seq: s.send(bob, ab, "tulips")})
	has := func(c entity.Caller, text string) bool {
		history, _ := s.try(c, "Messages.History", &pb.HistoryRequest{ConversationId: ab})
		return strings.Contains(fmt.Sprint(history, s.dialogs(c)), text)
	}
	s.block(ann, bob)
	before := fmt.Sprint(s.dialogs(bob))
	_, token, _ := s.syncs(ann, "", &pb.SyncRequest{})
	do[*pb.DeclineDirectResponse](s, ann, "Directs.Decline", &pb.DeclineDirectRequest{ConversationId: ab})
	if has(ann, "tulips") {
		t.Error("ann can read what she has deleted")
	}
	do[*pb.UnblockResponse](s, ann, "Privacy.Unblock", &pb.UnblockRequest{UserId: "bob"})
	if got, _, _ := s.syncs(ann, token, &pb.SyncRequest{}); len(got) != 1 || !got[0].Reset_ {
		t.Errorf("a device of ann's that was offline gets %v, want a reset", got)
	}
	if after := fmt.Sprint(s.dialogs(bob)); after != before {
		t.Errorf("bob has %s, want %s as before", after, before)
	}
	if s.send(bob, ab, "roses"); has(ann, "tulips") || !has(ann, "roses") || !has(bob, "tulips") {
		t.Errorf("ann has the old message: %v, the new one: %v; bob has the old one: %v", has(ann, "tulips"), has(ann, "roses"), has(bob, "tulips"))
	}
}

func TestABlockKeepsNoCopyAliveWhenTheOtherClears(t *testing.T) {
	s := newServer(t)
	s.with(clearing)
	ann, mal := s.signUp("ann"), s.signUp("mal")
	chat, group := s.openDirect(ann, mal), s.openGroup(mal)
	s.send(mal, chat, "hello")
	secret := s.send(ann, chat, "my secret")
	s.forwardTo(mal, chat, group, secret)
	s.block(mal, ann)
	do[*pb.ClearDirectResponse](s, ann, "Directs.Clear", &pb.ClearDirectRequest{ConversationId: chat})
	if slices.Contains(s.texts(mal, group), "my secret") {
		t.Error("the copy stays")
	}
	if !slices.Contains(s.texts(mal, chat), "my secret") {
		t.Error("mal has lost what he had before the block")
	}
	if s.forwards(mal, chat, secret) {
		t.Error("mal makes a copy that ann cannot revoke")
	}
	do[*pb.UnblockResponse](s, mal, "Privacy.Unblock", &pb.UnblockRequest{UserId: "ann"})
	if !s.forwards(mal, chat, s.send(ann, chat, "again")) {
		t.Error("a later message cannot be forwarded")
	}
}

func TestASyncDoesNotShowThatTheOtherPersonHasDeletedAMessageForThemselves(t *testing.T) {
	for _, blocks := range []bool{false, true} {
		s := newServer(t)
		ann, bob := caller(1, "ann"), caller(1, "bob")
		chat := s.openDirect(ann, bob)
		s.send(bob, chat, "one")
		seq := s.send(ann, chat, "two")
		if blocks {
			s.block(bob, ann)
		}
		_, hers, _ := s.syncs(ann, "", &pb.SyncRequest{})
		_, his, _ := s.syncs(bob, "", &pb.SyncRequest{})
		do[*pb.DeleteResponse](s, bob, "Messages.Delete", &pb.DeleteRequest{ConversationId: chat, Seqs: []uint64{seq}})
		if got, _, _ := s.syncs(ann, hers, &pb.SyncRequest{}); len(got) > 0 {
			t.Errorf("with a block = %v, ann gets %v, want nothing", blocks, got)
		}
		if got, _, _ := s.syncs(bob, his, &pb.SyncRequest{}); len(got) != 1 || !slices.Equal(got[0].Hidden, []uint64{seq}) {
			t.Errorf("with a block = %v, bob gets %v, want what he has deleted", blocks, got)
		}
	}
}

func TestAMentionDoesNotTellWhetherAStrangerIsAMinorOrHasBlocked(t *testing.T) {
	s := newServer(t)
	eve, adult, minor, blocker := s.signUp("eve"), s.signUp("ann"), s.signUp("mia"), s.signUp("bob")
	s.turnsOutAMinor(minor)
	s.block(blocker, eve)
	alone := do[*pb.CreateGroupResponse](s, eve, "Groups.Create", &pb.CreateGroupRequest{Name: "notes"}).ConversationId
	for _, c := range []entity.Caller{adult, minor, blocker} {
		do[*pb.ChangeProfileResponse](s, c, "Profiles.Change", &pb.ChangeProfileRequest{FirstName: &c.User})
		seq := do[*pb.SendResponse](s, eve, "Messages.Send", &pb.SendRequest{ConversationId: alone, Content: mentioning(c.User)}).Seq
		if got := serverCalls[*pb.OriginalResponse](s, eve, &pb.OriginalRequest{ConversationId: alone, Seq: seq}).Text; got != "@somebody" {
			t.Errorf("a mention of %s leaves as %q, want the same for all strangers", c.User, got)
		}
	}
}

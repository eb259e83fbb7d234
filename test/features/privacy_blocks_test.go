package features_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func TestPrivacy_BlockerCanStillRevokeAndProtect(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice, bob := s.SignUp("alice"), s.SignUp("bob")
	ab := s.OpenDirect(alice, bob)
	seq := s.Send(alice, ab, "tulips")
	s.Block(alice, bob)
	_, token, _ := s.syncAll(bob, "", &pb.SyncRequest{})
	do[*pb.RevokeResponse](s, alice, "Messages.Revoke", &pb.RevokeRequest{ConversationId: ab, Seq: seq})
	do[*pb.SetProtectedResponse](s, alice, "Modes.SetProtected", &pb.SetProtectedRequest{ConversationId: ab, On: true})
	got, _, _ := s.syncAll(bob, token, &pb.SyncRequest{})
	if events := got[0].Events; s.CountRowsWith("tulips") != 0 || len(events) != 2 || events[0].By != "alice" || events[1].By != "alice" {
		t.Errorf("bob gets %v, want two events by alice, as without a block", events)
	}
}

func TestPrivacy_DeletionsSyncDespiteBlock(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice, bob := s.SignUp("alice"), s.SignUp("bob")
	ab := s.OpenDirect(alice, bob)
	before := s.Send(bob, ab, "tulips")
	s.Block(alice, bob)
	for _, seq := range []uint64{s.Send(bob, ab, "unheard"), before} {
		_, token, _ := s.syncAll(alice, "", &pb.SyncRequest{})
		do[*pb.RevokeResponse](s, bob, "Messages.Revoke", &pb.RevokeRequest{ConversationId: ab, Seq: seq})
		if got, _, _ := s.syncAll(alice, token, &pb.SyncRequest{}); (len(got) == 1 && got[0].Reset_) != (seq == before) {
			t.Errorf("after message %d was revoked alice gets %v, want a reset only for message %d", seq, got, before)
		}
	}
}

func TestPrivacy_BlockStopsMentionsAndReceiptsInGroup(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	team, all := s.createGroupOfSize(3)
	s.Block(all[1], all[0])
	text := pb.TextContent("@@")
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
	if got := do[*pb.ReadersResponse](s, all[0], "Receipts.Readers",
		&pb.ReadersRequest{ConversationId: team, Seq: seq}); !slices.Equal(got.Read, []string{all[2].User}) {
		t.Errorf("readers = %v, want only %s", got, all[2].User)
	}
}

func TestPrivacy_JoiningGroupReopensNoDeclinedChat(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice, eve := s.SignUp("alice"), s.SignUp("eve")
	team := s.CreateGroup(alice)
	ae := do[*pb.OpenDirectResponse](s, eve, "Directs.Open", &pb.OpenDirectRequest{UserId: "alice"}).ConversationId
	do[*pb.DeclineDirectResponse](s, alice, "Directs.Decline", &pb.DeclineDirectRequest{ConversationId: ae})
	s.Join(eve, team)
	do[*pb.OpenDirectResponse](s, eve, "Directs.Open", &pb.OpenDirectRequest{UserId: "alice", ConversationId: team})
	if got := s.dialogs(alice); len(got) != 1 {
		t.Errorf("alice has %v, want only the group", got)
	}
}

func TestPrivacy_BlockerKeepsHistoryWhenPeerClears(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetLimits(clearingPolicy)
	alice, bob := caller(1, "alice"), caller(1, "bob")
	ab := s.OpenDirect(alice, bob)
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

func TestPrivacy_BlockedMessageLeavesDialogUnchanged(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice, bob := caller(1, "alice"), caller(1, "bob")
	ab := s.OpenDirect(alice, bob)
	dialog := func() *pb.DialogItem {
		return do[*pb.ListDialogsResponse](s, alice, "Dialogs.List", &pb.ListDialogsRequest{}).Dialogs[0]
	}
	s.WaitAndSettle(time.Hour)
	s.Send(bob, ab, "hello")
	want := dialog()
	do[*pb.BlockResponse](s, alice, "Privacy.Block", &pb.BlockRequest{UserId: "bob"})
	for range 100 {
		s.Send(bob, ab, "hello?")
	}
	do[*pb.UnblockResponse](s, alice, "Privacy.Unblock", &pb.UnblockRequest{UserId: "bob"})
	do[*pb.ReactResponse](s, alice, "Reactions.React", &pb.ReactRequest{ConversationId: ab, Seq: 2, Emoji: []string{"👍"}})
	if got := dialog(); got.At != want.At || got.State.Last.GetSeq() != want.State.Last.Seq {
		t.Errorf("the dialog has message %d at %d, want %d at %d", got.State.Last.GetSeq(), got.At, want.State.Last.Seq, want.At)
	}
}

func TestPrivacy_BlockerLearnsOfExpiry(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	alice, bob := caller(1, "alice"), caller(1, "bob")
	ab := s.OpenDirect(alice, bob)
	do[*pb.SetAutoDeleteResponse](s, alice, "Timers.SetAutoDelete", &pb.SetAutoDeleteRequest{ConversationId: ab, Seconds: 600})
	s.Send(bob, ab, "tulips")
	do[*pb.BlockResponse](s, alice, "Privacy.Block", &pb.BlockRequest{UserId: "bob"})
	token := do[*pb.SyncResponse](s, alice, "Dialogs.Sync", &pb.SyncRequest{}).Token
	s.WaitAndSettle(time.Hour)
	if got := do[*pb.SyncResponse](s, alice, "Dialogs.Sync", &pb.SyncRequest{Token: token}); len(got.Dialogs) == 0 {
		t.Errorf("the sync is empty while the history is %q, want the expiry or a reset", s.texts(alice, ab))
	}
}

func TestPrivacy_BlockedUserCannotProtectMessages(t *testing.T) {
	t.Parallel()
	for _, before := range []bool{true, false} {
		s := newServer(t)
		ann, eve := s.SignUp("ann"), s.SignUp("eve")
		chat := s.OpenDirect(ann, eve)
		threat := s.Send(eve, chat, "a threat")
		protect := &pb.SetProtectedRequest{ConversationId: chat, On: true}
		if before {
			do[*pb.SetProtectedResponse](s, eve, "Modes.SetProtected", protect)
		}
		s.Block(ann, eve)
		do[*pb.SetProtectedResponse](s, eve, "Modes.SetProtected", protect)
		_, refused := s.Try(ann, "Messages.Forward", &pb.ForwardRequest{ConversationId: chat, Seqs: []uint64{threat}, ToConversationId: s.CreateGroup(ann)})
		if refused != nil != before {
			t.Errorf("it was protected before the block: %v; forwarding: %v", before, refused)
		}
	}
}

func TestPrivacy_BlockedUserCannotHandChannelToBlocker(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, eve := s.SignUp("ann"), s.SignUp("eve")
	channel := do[*pb.CreateChannelResponse](s, eve, "Channels.Create", &pb.CreateChannelRequest{Name: "hate", Public: true}).ConversationId
	s.Join(ann, channel)
	s.Block(ann, eve)
	if _, refused := s.Try(eve, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: channel, UserId: "ann", Role: pb.Role_OWNER}); refused == nil {
		t.Error("ann is its owner")
	}
}

func TestPrivacy_BlockDoesNotUpdateLastSeen(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	eve := s.SignUp("eve")
	other := s.SignUp("other")
	s.Block(ann, eve)
	if blocked, stranger := s.card(eve, ann, 0).Presence, s.card(other, ann, 0).Presence; blocked.Roughly != stranger.Roughly {
		t.Errorf("the blocked person sees %v, a stranger %v", blocked, stranger)
	}
}

func TestPrivacy_UnblockDoesNotRestoreDeletedChat(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob := s.SignUp("ann"), s.SignUp("bob")
	ab := s.OpenDirect(ann, bob)
	do[*pb.MarkReadResponse](s, ann, "Receipts.MarkRead", &pb.MarkReadRequest{ConversationId: ab, Seq: s.Send(bob, ab, "tulips")})
	has := func(c entity.Caller, text string) bool {
		history, _ := s.Try(c, "Messages.History", &pb.HistoryRequest{ConversationId: ab})
		return strings.Contains(fmt.Sprint(history, s.dialogs(c)), text)
	}
	s.Block(ann, bob)
	before := fmt.Sprint(s.dialogs(bob))
	_, token, _ := s.syncAll(ann, "", &pb.SyncRequest{})
	do[*pb.DeclineDirectResponse](s, ann, "Directs.Decline", &pb.DeclineDirectRequest{ConversationId: ab})
	if has(ann, "tulips") {
		t.Error("ann can read what she has deleted")
	}
	do[*pb.UnblockResponse](s, ann, "Privacy.Unblock", &pb.UnblockRequest{UserId: "bob"})
	if got, _, _ := s.syncAll(ann, token, &pb.SyncRequest{}); len(got) != 1 || !got[0].Reset_ {
		t.Errorf("a device of ann's that was offline gets %v, want a reset", got)
	}
	if after := fmt.Sprint(s.dialogs(bob)); after != before {
		t.Errorf("bob has %s, want %s as before", after, before)
	}
	s.Send(bob, ab, "roses")
	if has(ann, "tulips") || !has(ann, "roses") || !has(bob, "tulips") {
		t.Errorf("ann has the old message: %v, the new one: %v; bob has the old one: %v", has(ann, "tulips"), has(ann, "roses"), has(bob, "tulips"))
	}
}

func TestPrivacy_BlockKeepsNoCopyWhenPeerClears(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetLimits(clearingPolicy)
	ann, mal := s.SignUp("ann"), s.SignUp("mal")
	chat := s.OpenDirect(ann, mal)
	group := s.CreateGroup(mal)
	s.Send(mal, chat, "hello")
	secret := s.Send(ann, chat, "my secret")
	s.forwardTo(mal, chat, group, secret)
	s.Block(mal, ann)
	do[*pb.ClearDirectResponse](s, ann, "Directs.Clear", &pb.ClearDirectRequest{ConversationId: chat})
	if slices.Contains(s.texts(mal, group), "my secret") {
		t.Error("the copy stays")
	}
	if !slices.Contains(s.texts(mal, chat), "my secret") {
		t.Error("mal has lost what he had before the block")
	}
	if s.canForward(mal, chat, secret) {
		t.Error("mal makes a copy that ann cannot revoke")
	}
	do[*pb.UnblockResponse](s, mal, "Privacy.Unblock", &pb.UnblockRequest{UserId: "ann"})
	if !s.canForward(mal, chat, s.Send(ann, chat, "again")) {
		t.Error("a later message cannot be forwarded")
	}
}

func TestPrivacy_SyncHidesPeersLocalDeletion(t *testing.T) {
	t.Parallel()
	for _, blocks := range []bool{false, true} {
		s := newServer(t)
		ann, bob := caller(1, "ann"), caller(1, "bob")
		chat := s.OpenDirect(ann, bob)
		s.Send(bob, chat, "one")
		seq := s.Send(ann, chat, "two")
		if blocks {
			s.Block(bob, ann)
		}
		_, hers, _ := s.syncAll(ann, "", &pb.SyncRequest{})
		_, his, _ := s.syncAll(bob, "", &pb.SyncRequest{})
		do[*pb.DeleteResponse](s, bob, "Messages.Delete", &pb.DeleteRequest{ConversationId: chat, Seqs: []uint64{seq}})
		if got, _, _ := s.syncAll(ann, hers, &pb.SyncRequest{}); len(got) > 0 {
			t.Errorf("with a block = %v, ann gets %v, want nothing", blocks, got)
		}
		if got, _, _ := s.syncAll(bob, his, &pb.SyncRequest{}); len(got) != 1 || !slices.Equal(got[0].Hidden, []uint64{seq}) {
			t.Errorf("with a block = %v, bob gets %v, want what he has deleted", blocks, got)
		}
	}
}

func TestPrivacy_MentionRevealsNeitherAgeNorBlock(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	eve := s.SignUp("eve")
	adult := s.SignUp("ann")
	minor := s.SignUp("mia")
	blocker := s.SignUp("bob")
	s.correctToMinor(minor)
	s.Block(blocker, eve)
	alone := do[*pb.CreateGroupResponse](s, eve, "Groups.Create", &pb.CreateGroupRequest{Name: "notes"}).ConversationId
	for _, c := range []entity.Caller{adult, minor, blocker} {
		do[*pb.ChangeProfileResponse](s, c, "Profiles.Change", &pb.ChangeProfileRequest{FirstName: &c.User})
		seq := do[*pb.SendResponse](s, eve, "Messages.Send", &pb.SendRequest{ConversationId: alone, Content: mentionOf(c.User)}).Seq
		if got := doAsServer[*pb.OriginalResponse](s, eve, &pb.OriginalRequest{ConversationId: alone, Seq: seq}).Text; got != "@somebody" {
			t.Errorf("a mention of %s leaves as %q, want the same for all strangers", c.User, got)
		}
	}
}

package features_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// These tests check the limits on unwanted contact between users.

func TestPrivacy_OpeningChatMakesNoAcquaintance(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob := s.SignUp("ann"), s.SignUp("bob")
	group := s.CreateGroup(ann)
	s.Join(bob, group)
	chat := do[*pb.OpenDirectResponse](s, bob, "Directs.Open", &pb.OpenDirectRequest{UserId: "ann", ConversationId: group}).ConversationId
	do[*pb.RemoveResponse](s, ann, "Groups.Remove", &pb.RemoveRequest{ConversationId: group, UserId: "bob"})
	s.Send(bob, chat, "hello")
	s.Block(ann, bob)
	do[*pb.UnblockResponse](s, ann, "Privacy.Unblock", &pb.UnblockRequest{UserId: "bob"})
	if s.card(bob, ann, chat).MayInvite || len(s.invite(bob, s.createClosedGroup(bob), "ann").UserIds) > 0 {
		t.Error("bob is acquainted with ann, who has never answered")
	}
	s.Send(ann, chat, "hello")
	if !s.card(bob, ann, 0).MayInvite {
		t.Error("they are not acquainted, although both have written")
	}
}

func TestPrivacy_MessagesToStrangersHaveDailyQuota(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	bob := s.SignUp("bob")
	opens := func(id string) bool {
		_, refused := s.Try(bob, "Directs.Open", &pb.OpenDirectRequest{UserId: id})
		return refused == nil
	}
	for i := range 51 {
		if opens(fmt.Sprint("stranger", i)) != (i < 50) {
			t.Fatalf("request %d of 50 has the wrong result", i+1)
		}
	}
	do[*pb.SaveContactResponse](s, s.SignUp("ann"), "Contacts.Save", &pb.SaveContactRequest{UserId: "bob", FirstName: "Bob"})
	if !opens("stranger0") || !opens("ann") {
		t.Error("bob cannot open a chat that exists, or that is no request")
	}
	s.WaitAndSettle(time.Hour)
	if !opens("stranger50") {
		t.Error("the limit does not pass")
	}
}

func TestPrivacy_FollowAndMessageRequestsShareQuota(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	s.SetLimit("max_requests_per_day", 3)
	eve := s.SignUp("eve")
	star := s.SignUp("star")
	blocker := s.SignUp("blocker")
	do[*pb.SetPrivacyResponse](s, star, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_FOLLOW, Audience: pb.Audience_EVERYBODY})
	s.Block(blocker, eve)
	s.SignUp("ann")
	s.SignUp("bob")
	do[*pb.OpenDirectResponse](s, eve, "Directs.Open", &pb.OpenDirectRequest{UserId: "ann"})
	// Repeats and open pages do not use the quota.
	for _, id := range []string{"ann", "ann", "blocker", "ann", "star"} {
		s.follow(eve, id)
	}
	_, follows := s.Try(eve, "Pages.Follow", &pb.FollowRequest{UserId: "bob"})
	_, writes := s.Try(eve, "Directs.Open", &pb.OpenDirectRequest{UserId: "bob"})
	if follows == nil || writes == nil {
		t.Errorf("a fourth request gets %v and %v, want two refusals", follows, writes)
	}
	s.WaitAndSettle(24 * time.Hour)
	s.follow(eve, "bob")
}

func TestPrivacy_EmptyRequestIsNotListed(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, bob := s.SignUp("ann"), s.SignUp("bob")
	chat := do[*pb.OpenDirectResponse](s, ann, "Directs.Open", &pb.OpenDirectRequest{UserId: "bob"}).ConversationId
	for want := range 2 {
		if got := do[*pb.ListDialogsResponse](s, bob, "Dialogs.List", &pb.ListDialogsRequest{Requests: true}).Dialogs; len(got) != want {
			t.Errorf("bob has %d requests after %d messages", len(got), want)
		}
		s.Send(ann, chat, "hello")
	}
}

func TestPrivacy_AddedMemberIsAcquaintedAfterWriting(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	bob := s.SignUp("bob")
	helper := s.SignUp("helper")
	s.OpenDirect(ann, bob)
	s.OpenDirect(helper, bob)
	group := s.createClosedGroup(bob, "ann", "helper")
	s.Send(helper, group, "hello")
	looks := func() bool {
		return do[*pb.PreviewPersonResponse](s, ann, "People.Preview", &pb.PreviewPersonRequest{UserId: "helper", ConversationId: group}).Person.MayInvite
	}
	all := do[*pb.InviteAllResponse](s, helper, "Groups.InviteAll", &pb.InviteAllRequest{ConversationId: s.createClosedGroup(helper), Via: group})
	if s.card(helper, ann, group).MayInvite || looks() || slices.Contains(all.UserIds, "ann") {
		t.Errorf("a stranger is acquainted with ann because bob has added both: %v", all)
	}
	s.Send(ann, group, "hello")
	if !s.card(helper, ann, group).MayInvite || !looks() {
		t.Error("they are not acquainted, although ann has written there")
	}
}

func TestPrivacy_DeletingOrPinningAcceptsNoRequest(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	pol, _ := policy.Profile("chatters")
	s.SetPolicy(pol)
	ann, eve := s.SignUp("ann"), s.SignUp("eve")
	chat := do[*pb.OpenDirectResponse](s, eve, "Directs.Open", &pb.OpenDirectRequest{UserId: "ann"}).ConversationId
	seq := s.Send(eve, chat, "an insult")
	s.Try(ann, "Pins.Pin", &pb.PinRequest{ConversationId: chat, Seq: seq})
	s.Try(ann, "Messages.Revoke", &pb.RevokeRequest{ConversationId: chat, Seq: seq})
	if s.card(eve, ann, 0).MayWrite {
		t.Error("the request is accepted")
	}
}

func TestPrivacy_SecondAccountCannotHandOverChannel(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann := s.SignUp("ann")
	eve := s.SignUp("eve")
	second := s.SignUp("second")
	s.OpenDirect(ann, eve)
	channel := do[*pb.CreateChannelResponse](s, eve, "Channels.Create", &pb.CreateChannelRequest{Name: "hate", Public: true}).ConversationId
	s.invite(eve, channel, "ann")
	s.Join(second, channel)
	s.Block(ann, eve)
	do[*pb.SetRoleResponse](s, eve, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: channel, UserId: "second", Role: pb.Role_OWNER})
	appoint := &pb.SetRoleRequest{ConversationId: channel, UserId: "ann", Role: pb.Role_OWNER}
	if _, refused := s.Try(second, "Groups.SetRole", appoint); refused == nil {
		t.Fatal("a stranger has made ann its owner")
	}
	s.OpenDirect(ann, second)
	do[*pb.SetRoleResponse](s, second, "Groups.SetRole", appoint)
}

func (s *server) protect(c entity.Caller, chat uint64, on bool) {
	s.T.Helper()
	do[*pb.SetProtectedResponse](s, c, "Modes.SetProtected", &pb.SetProtectedRequest{ConversationId: chat, On: on})
}

func (s *server) canForward(c entity.Caller, chat, seq uint64) bool {
	s.T.Helper()
	_, refused := s.Try(c, "Messages.Forward", &pb.ForwardRequest{ConversationId: chat, Seqs: []uint64{seq}, ToConversationId: s.CreateGroup(c)})
	return refused == nil
}

func TestPrivacy_ProtectionNeedsAcceptedRequest(t *testing.T) {
	t.Parallel()
	for _, rule := range []pb.Audience{pb.Audience_ACQUAINTED, pb.Audience_EVERYBODY} {
		s := newServer(t)
		ann, eve := s.SignUp("ann"), s.SignUp("eve")
		do[*pb.SetPrivacyResponse](s, ann, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_SEND_MESSAGE, Audience: rule})
		chat := do[*pb.OpenDirectResponse](s, eve, "Directs.Open", &pb.OpenDirectRequest{UserId: "ann"}).ConversationId
		s.protect(eve, chat, true)
		abuse := s.Send(eve, chat, "abuse")
		shown := func() bool {
			all := do[*pb.ListDialogsResponse](s, ann, "Dialogs.List", &pb.ListDialogsRequest{Requests: true}).Dialogs
			return slices.ContainsFunc(append(all, s.dialogs(ann)...), func(d *pb.DialogItem) bool { return d.Info.GetProtected() })
		}
		if !s.canForward(ann, chat, abuse) || shown() {
			t.Errorf("%s: it is protected for ann, who has not answered", rule)
		}
		s.Send(ann, chat, "hello")
		if s.canForward(ann, chat, abuse) || !shown() {
			t.Errorf("%s: it is not protected for ann, who has answered", rule)
		}
	}
}

func TestPrivacy_BlockedProtectionDoesNotInheritStartTime(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, eve := s.SignUp("ann"), s.SignUp("eve")
	chat := s.OpenDirect(ann, eve)
	threat := s.Send(eve, chat, "a threat")
	s.protect(ann, chat, true)
	s.Block(ann, eve)
	s.protect(eve, chat, true)
	s.protect(ann, chat, false)
	if !s.canForward(ann, chat, threat) {
		t.Error("ann cannot forward the threat")
	}
}

func TestPrivacy_UsernameSearchCountsAsGuess(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, eve := s.SignUp("ann"), s.SignUp("eve")
	do[*pb.ClaimNameResponse](s, ann, "Profiles.ClaimName", &pb.ClaimNameRequest{Username: "tulip_fan"})
	do[*pb.SetPrivacyResponse](s, ann, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_SEND_MESSAGE, Audience: pb.Audience_NOBODY})
	s.saveContact(eve, ann)
	for cursor, want := range map[string]int{"": 1, "0.0.0": 0} {
		if found := do[*pb.SearchNamesResponse](s, eve, "Search.Names", &pb.SearchNamesRequest{Words: "tulip_fan", Cursor: cursor}); len(found.People) != want {
			t.Errorf("with the cursor %q eve finds %v", cursor, found.People)
		}
	}
}

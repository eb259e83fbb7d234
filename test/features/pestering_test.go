package features_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"kith/actors/entity"
	"kith/actors/pb"
)

// What somebody can do to a person who does not want it.

// card returns what somebody sees of another person, whom they may know from a conversation.
func (s *server) card(c, of entity.Caller, via uint64) *pb.PersonItem {
	s.t.Helper()
	return do[*pb.GetPeopleResponse](s, c, "People.Get", &pb.GetPeopleRequest{UserIds: []string{of.User}, ConversationId: via}).People[0]
}

func TestNobodyBecomesAcquaintedByOpeningAChat(t *testing.T) {
	s := newServer(t)
	ann, bob := s.signUp("ann"), s.signUp("bob")
	group := s.openGroup(ann)
	s.enter(bob, group)
	chat := do[*pb.OpenDirectResponse](s, bob, "Directs.Open", &pb.OpenDirectRequest{UserId: "ann", ConversationId: group}).ConversationId
	do[*pb.RemoveResponse](s, ann, "Groups.Remove", &pb.RemoveRequest{ConversationId: group, UserId: "bob"})
	s.send(bob, chat, "hello")
	s.block(ann, bob)
	do[*pb.UnblockResponse](s, ann, "Privacy.Unblock", &pb.UnblockRequest{UserId: "bob"})
	if s.card(bob, ann, chat).MayInvite || len(s.invite(bob, s.club(bob), "ann").UserIds) > 0 {
		t.Error("bob is acquainted with ann, who has never answered")
	}
	s.send(ann, chat, "hello")
	if !s.card(bob, ann, 0).MayInvite {
		t.Error("they are not acquainted, although both have written")
	}
}

func TestOnePersonAddsAnotherToFewGroups(t *testing.T) {
	s := newServer(t)
	ann, bob := s.signUp("ann"), s.signUp("bob")
	s.openDirect(ann, bob)
	for range 12 {
		do[*pb.LeaveResponse](s, ann, "Groups.Leave", &pb.LeaveRequest{ConversationId: s.openGroup(ann)}) // Her own do not count.
		s.club(bob, "ann")
	}
	if groups := len(s.dialogs(ann)) - 1; groups != 10 || s.invitations(ann) != 2 {
		t.Errorf("ann is in %d groups and has %d invitations, want 10 and 2", groups, s.invitations(ann))
	}
	addedBy := func() []uint64 {
		return do[*pb.AddedByResponse](s, ann, "Groups.AddedBy", &pb.AddedByRequest{UserId: "bob"}).ConversationIds
	}
	do[*pb.LeaveResponse](s, ann, "Groups.Leave", &pb.LeaveRequest{ConversationId: addedBy()[0]})
	if n := len(addedBy()); n != 9 {
		t.Errorf("ann is offered to leave %d groups, want the other 9", n)
	}
	s.after(24 * time.Hour)
	if s.club(bob, "ann"); len(s.dialogs(ann))-1 != 10 {
		t.Error("a day later bob cannot add her either")
	}
}

func TestWhoWasRemovedIsOnlyInvitedAgain(t *testing.T) {
	s := newServer(t)
	ann, bob := s.signUp("ann"), s.signUp("bob")
	s.openDirect(ann, bob)
	group := s.club(bob, "ann")
	do[*pb.RemoveResponse](s, bob, "Groups.Remove", &pb.RemoveRequest{ConversationId: group, UserId: "ann"})
	if got := s.invite(bob, group, "ann"); len(got.Invited) != 1 {
		t.Errorf("%v: a group that she had muted would be back without that", got)
	}
	s.enter(ann, group)
}

func TestAnInvitationEndsWhenItCannotBeAccepted(t *testing.T) {
	for name, end := range map[string]func(*server, entity.Caller, uint64){
		"left": func(s *server, c entity.Caller, id uint64) {
			do[*pb.LeaveResponse](s, c, "Groups.Leave", &pb.LeaveRequest{ConversationId: id})
		},
		"dissolved it": func(s *server, c entity.Caller, id uint64) {
			do[*pb.DissolveResponse](s, c, "Groups.Dissolve", &pb.DissolveRequest{ConversationId: id})
		},
		"deleted their account": func(s *server, c entity.Caller, _ uint64) { s.deleteAccount(c) },
	} {
		s := newServer(t)
		ann, bob := s.signUp("ann"), s.signUp("bob")
		if end(s, bob, s.club(bob, "ann")); s.invitations(ann) != 0 {
			t.Errorf("the invitation stays after the inviter has %s", name)
		}
	}
}

func TestSomebodyWritesToFewStrangersEachDay(t *testing.T) {
	s := newServer(t)
	bob := s.signUp("bob")
	opens := func(id string) bool {
		_, refused := s.try(bob, "Directs.Open", &pb.OpenDirectRequest{UserId: id})
		return refused == nil
	}
	for i := range 51 {
		if opens(fmt.Sprint("stranger", i)) != (i < 50) {
			t.Fatalf("request %d of 50 has the wrong result", i+1)
		}
	}
	do[*pb.SaveContactResponse](s, s.signUp("ann"), "Contacts.Save", &pb.SaveContactRequest{UserId: "bob", FirstName: "Bob"})
	if !opens("stranger0") || !opens("ann") {
		t.Error("bob cannot open a chat that exists, or that is no request")
	}
	if s.after(time.Hour); !opens("stranger50") {
		t.Error("the limit does not pass")
	}
}

func TestRequestsToFollowAndToWriteShareOneRation(t *testing.T) {
	s := newServer(t)
	s.limit("max_requests_per_day", 3)
	eve, star, blocker := s.signUp("eve"), s.signUp("star"), s.signUp("blocker")
	do[*pb.SetPrivacyResponse](s, star, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.Act_FOLLOW, Audience: pb.Audience_EVERYBODY})
	s.block(blocker, eve)
	s.signUp("ann")
	s.signUp("bob")
	do[*pb.OpenDirectResponse](s, eve, "Directs.Open", &pb.OpenDirectRequest{UserId: "ann"})
	for _, id := range []string{"ann", "ann", "blocker", "ann", "star"} { // Neither a repeat nor an open page is a request.
		s.follow(eve, id)
	}
	_, follows := s.try(eve, "Pages.Follow", &pb.FollowRequest{UserId: "bob"})
	_, writes := s.try(eve, "Directs.Open", &pb.OpenDirectRequest{UserId: "bob"})
	if follows == nil || writes == nil {
		t.Errorf("a fourth request gets %v and %v, want two refusals", follows, writes)
	}
	s.after(24 * time.Hour)
	s.follow(eve, "bob")
}

func TestARequestIsListedOnlyWhenItHasAMessage(t *testing.T) {
	s := newServer(t)
	ann, bob := s.signUp("ann"), s.signUp("bob")
	chat := do[*pb.OpenDirectResponse](s, ann, "Directs.Open", &pb.OpenDirectRequest{UserId: "bob"}).ConversationId
	for want := range 2 {
		if got := do[*pb.ListDialogsResponse](s, bob, "Dialogs.List", &pb.ListDialogsRequest{Requests: true}).Dialogs; len(got) != want {
			t.Errorf("bob has %d requests after %d messages", len(got), want)
		}
		s.send(ann, chat, "hello")
	}
}

func TestWhoIsBlockedSeesNoTypingInAGroup(t *testing.T) {
	s := newServer(t)
	ann, bob, cid := s.signUp("ann"), s.signUp("bob"), s.signUp("cid")
	group := s.openGroup(ann)
	s.enter(bob, group)
	s.enter(cid, group)
	s.block(ann, bob)
	var heard []uint64
	s.Heard = func(e *entity.Event) { heard = append(heard, e.Audience.Users...) }
	do[*pb.TypeResponse](s, ann, "Typing.Type", &pb.TypeRequest{ConversationId: group})
	if slices.Contains(heard, bob.Number) || !slices.Contains(heard, cid.Number) {
		t.Errorf("%v see it, want %d and not %d", heard, cid.Number, bob.Number)
	}
}

func TestWhoHidesTheirFollowsIsInNoListOfOthers(t *testing.T) {
	s := newServer(t)
	ann, bob, star := s.signUp("ann"), s.signUp("bob"), s.signUp("star")
	for _, c := range []entity.Caller{ann, star} {
		for _, act := range []pb.Act{pb.Act_FOLLOW, pb.Act_SEE_FOLLOWS} {
			do[*pb.SetPrivacyResponse](s, c, "Privacy.Set", &pb.SetPrivacyRequest{Act: act, Audience: pb.Audience_EVERYBODY})
		}
	}
	do[*pb.FollowResponse](s, ann, "Pages.Follow", &pb.FollowRequest{UserId: "star"})
	do[*pb.FollowResponse](s, star, "Pages.Follow", &pb.FollowRequest{UserId: "ann"})
	listed := func(c entity.Caller) int {
		return len(do[*pb.ListFollowersResponse](s, c, "Pages.Followers", &pb.ListFollowersRequest{UserId: "star"}).UserIds) +
			len(do[*pb.ListFollowedResponse](s, c, "Pages.Followed", &pb.ListFollowedRequest{UserId: "star"}).UserIds)
	}
	before := listed(bob)
	do[*pb.SetPrivacyResponse](s, ann, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.Act_SEE_FOLLOWS, Audience: pb.Audience_NOBODY})
	if got := []int{before, listed(bob), listed(ann), listed(star)}; !slices.Equal(got, []int{2, 0, 2, 2}) {
		t.Errorf("bob before and after, ann and the star find her in %v lists", got)
	}
}

func TestAGroupToWhichSomebodyWasAddedCountsWhenTheyWrite(t *testing.T) {
	s := newServer(t)
	ann, bob, helper := s.signUp("ann"), s.signUp("bob"), s.signUp("helper")
	s.openDirect(ann, bob)
	s.openDirect(helper, bob)
	group := s.club(bob, "ann", "helper")
	s.send(helper, group, "hello")
	looks := func() bool {
		return do[*pb.LookResponse](s, ann, "People.Look", &pb.LookRequest{UserId: "helper", ConversationId: group}).Person.MayInvite
	}
	all := do[*pb.InviteAllResponse](s, helper, "Groups.InviteAll", &pb.InviteAllRequest{ConversationId: s.club(helper), Via: group})
	if s.card(helper, ann, group).MayInvite || looks() || slices.Contains(all.UserIds, "ann") {
		t.Errorf("a stranger is acquainted with ann because bob has added both: %v", all)
	}
	if s.send(ann, group, "hello"); !s.card(helper, ann, group).MayInvite || !looks() {
		t.Error("they are not acquainted, although ann has written there")
	}
}

func TestManyAcquaintancesTogetherAddSomebodyToFewGroups(t *testing.T) {
	s := newServer(t)
	ann := s.signUp("ann")
	seed := s.openGroup(ann)
	for i := range 10 {
		helper := s.signUp(fmt.Sprint("helper", i))
		s.enter(helper, seed)
		for range 10 {
			do[*pb.InviteResponse](s, helper, "Groups.Invite", &pb.InviteRequest{ConversationId: s.club(helper), UserIds: []string{"ann"}, Via: seed})
		}
	}
	if n := len(s.dialogs(ann)) - 1; n != 20 {
		t.Errorf("ann was added to %d groups, want 20", n)
	}
}

func TestSomebodyInvitesFewStrangersEachDay(t *testing.T) {
	s := newServer(t)
	eve := s.signUp("eve")
	invites := func(from int) *entity.Error {
		req := &pb.InviteRequest{ConversationId: s.club(eve)}
		for i := range 100 {
			req.UserIds = append(req.UserIds, fmt.Sprint("stranger", from+i))
		}
		_, refused := s.try(eve, "Groups.Invite", req)
		return refused
	}
	if first, second, third := invites(0), invites(100), invites(200); first != nil || second != nil || third == nil || third.Code != entity.TooLarge {
		t.Errorf("three times a hundred invitations: %v, %v, %v; want that the last are too many", first, second, third)
	}
	if s.after(24 * time.Hour); invites(200) != nil {
		t.Error("a day later they are refused, too")
	}
}

func TestDeletingOrPinningAStrangersMessageAcceptsNoRequest(t *testing.T) {
	s := newServer(t)
	policy, _ := entity.Profile("chatters")
	s.Policy(policy)
	ann, eve := s.signUp("ann"), s.signUp("eve")
	chat := do[*pb.OpenDirectResponse](s, eve, "Directs.Open", &pb.OpenDirectRequest{UserId: "ann"}).ConversationId
	seq := s.send(eve, chat, "an insult")
	s.try(ann, "Pins.Pin", &pb.PinRequest{ConversationId: chat, Seq: seq})
	s.try(ann, "Messages.Revoke", &pb.RevokeRequest{ConversationId: chat, Seq: seq})
	if s.card(eve, ann, 0).MayWrite {
		t.Error("the request is accepted")
	}
}

func TestASecondAccountMakesNobodyTheFaceOfAChannel(t *testing.T) {
	s := newServer(t)
	ann, eve, second := s.signUp("ann"), s.signUp("eve"), s.signUp("second")
	s.openDirect(ann, eve)
	channel := do[*pb.CreateChannelResponse](s, eve, "Channels.Create", &pb.CreateChannelRequest{Name: "hate", Public: true}).ConversationId
	s.invite(eve, channel, "ann")
	s.enter(second, channel)
	s.block(ann, eve)
	do[*pb.SetRoleResponse](s, eve, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: channel, UserId: "second", Role: pb.Role_OWNER})
	appoint := &pb.SetRoleRequest{ConversationId: channel, UserId: "ann", Role: pb.Role_OWNER}
	if _, refused := s.try(second, "Groups.SetRole", appoint); refused == nil {
		t.Fatal("a stranger has made ann its owner")
	}
	s.openDirect(ann, second)
	do[*pb.SetRoleResponse](s, second, "Groups.SetRole", appoint)
}

func (s *server) protect(c entity.Caller, chat uint64, on bool) {
	s.t.Helper()
	do[*pb.SetProtectedResponse](s, c, "Modes.SetProtected", &pb.SetProtectedRequest{ConversationId: chat, On: on})
}

func (s *server) forwards(c entity.Caller, chat, seq uint64) bool {
	s.t.Helper()
	_, refused := s.try(c, "Messages.Forward", &pb.ForwardRequest{ConversationId: chat, Seqs: []uint64{seq}, ToConversationId: s.openGroup(c)})
	return refused == nil
}

func TestProtectionBindsNobodyWhoHasNotAnswered(t *testing.T) {
	for _, rule := range []pb.Audience{pb.Audience_ACQUAINTED, pb.Audience_EVERYBODY} {
		s := newServer(t)
		ann, eve := s.signUp("ann"), s.signUp("eve")
		do[*pb.SetPrivacyResponse](s, ann, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.Act_SEND_MESSAGE, Audience: rule})
		chat := do[*pb.OpenDirectResponse](s, eve, "Directs.Open", &pb.OpenDirectRequest{UserId: "ann"}).ConversationId
		s.protect(eve, chat, true)
		abuse := s.send(eve, chat, "abuse")
		shown := func() bool {
			all := do[*pb.ListDialogsResponse](s, ann, "Dialogs.List", &pb.ListDialogsRequest{Requests: true}).Dialogs
			return slices.ContainsFunc(append(all, s.dialogs(ann)...), func(d *pb.DialogItem) bool { return d.Info.GetProtected() })
		}
		if !s.forwards(ann, chat, abuse) || shown() {
			t.Errorf("%s: it is protected for ann, who has not answered", rule)
		}
		if s.send(ann, chat, "hello"); s.forwards(ann, chat, abuse) || !shown() {
			t.Errorf("%s: it is not protected for ann, who has answered", rule)
		}
	}
}

func TestAWishBehindABlockDoesNotInheritTheTimeOfAnother(t *testing.T) {
	s := newServer(t)
	ann, eve := s.signUp("ann"), s.signUp("eve")
	chat := s.openDirect(ann, eve)
	threat := s.send(eve, chat, "a threat")
	s.protect(ann, chat, true)
	s.block(ann, eve)
	s.protect(eve, chat, true)
	if s.protect(ann, chat, false); !s.forwards(ann, chat, threat) {
		t.Error("ann cannot forward the threat")
	}
}

func TestALargeGroupAcquaintsNobodyForInviteAll(t *testing.T) {
	for most, added := range map[int]bool{3: true, 2: false} {
		s := newServer(t)
		s.limit("max_acquainted", most)
		ann, bob, eve := s.signUp("ann"), s.signUp("bob"), s.signUp("eve")
		group := s.openGroup(eve)
		s.enter(ann, group)
		s.enter(bob, group)
		all := do[*pb.InviteAllResponse](s, eve, "Groups.InviteAll", &pb.InviteAllRequest{ConversationId: s.club(eve), Via: group})
		if slices.Contains(all.UserIds, "ann") != added {
			t.Errorf("with max_acquainted = %d and three members: %v", most, all)
		}
	}
}

func TestOnlyASearchThatCountsAsAGuessTriesAUsername(t *testing.T) {
	s := newServer(t)
	ann, eve := s.signUp("ann"), s.signUp("eve")
	do[*pb.ClaimNameResponse](s, ann, "Profiles.ClaimName", &pb.ClaimNameRequest{Username: "tulip_fan"})
	do[*pb.SetPrivacyResponse](s, ann, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.Act_SEND_MESSAGE, Audience: pb.Audience_NOBODY})
	s.save(eve, ann)
	for cursor, want := range map[string]int{"": 1, "0.0.0": 0} {
		if found := do[*pb.SearchNamesResponse](s, eve, "Search.Names", &pb.SearchNamesRequest{Words: "tulip_fan", Cursor: cursor}); len(found.People) != want {
			t.Errorf("with the cursor %q eve finds %v", cursor, found.People)
		}
	}
}

func TestNoLimitOfInvitationsTellsWhoSubscribes(t *testing.T) {
	for _, key := range []string{"max_invitations_per_day", "max_invitations"} {
		s := newServer(t)
		s.limit(key, 1)
		ann, bob, eve := s.signUp("ann"), s.signUp("bob"), s.signUp("eve")
		s.signUp("cy")
		s.signUp("dan")
		channel := s.openChannel(ann)
		do[*pb.ChangeGroupResponse](s, ann, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: channel, Permissions: &pb.Permissions{Invite: pb.Role_MEMBER}})
		s.enter(bob, channel)
		s.enter(eve, channel)
		s.invite(eve, channel, "dan")
		_, ofMember := s.try(eve, "Groups.Invite", &pb.InviteRequest{ConversationId: channel, UserIds: []string{"bob"}})
		_, ofOther := s.try(eve, "Groups.Invite", &pb.InviteRequest{ConversationId: channel, UserIds: []string{"cy"}})
		if (ofMember == nil) != (ofOther == nil) {
			t.Errorf("at %s: %v for a subscriber, and %v for somebody else", key, ofMember, ofOther)
		}
	}
}

func TestOpenInvitationsDoNotTellWhoSubscribes(t *testing.T) {
	gets := func(subscribes bool) bool {
		s := newServer(t)
		s.limits(map[string]any{"max_invitations": 2, "invitation_window": 24 * time.Hour})
		ann, bob, eve, puppet := s.signUp("ann"), s.signUp("bob"), s.signUp("eve"), s.signUp("puppet")
		s.signUp("dan")
		channel := s.openChannel(ann)
		do[*pb.ChangeGroupResponse](s, ann, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: channel, Permissions: &pb.Permissions{Invite: pb.Role_MEMBER}})
		if s.enter(eve, channel); subscribes {
			s.enter(bob, channel)
		}
		s.invite(eve, channel, "dan")
		s.invite(eve, channel, "bob", "puppet")
		if _, err := s.try(eve, "Groups.Invite", &pb.InviteRequest{ConversationId: channel, UserIds: []string{"ann"}}); err == nil {
			t.Error("subscribers can invite without end")
		}
		return s.invitations(puppet) > 0
	}
	if gets(true) != gets(false) {
		t.Error("whether the puppet is invited tells whether bob subscribes")
	}
}

func TestForwardsAreRationedAndTakenBackInBulk(t *testing.T) {
	s := newServer(t)
	s.limit("max_forwards_per_day", 300)
	ann, mal := s.signUp("ann"), s.signUp("mal")
	group, own := s.openGroup(ann), s.openGroup(mal)
	s.enter(mal, group)
	seq := s.send(ann, group, "a secret")
	seqs := slices.Repeat([]uint64{s.send(ann, group, "another secret")}, 100)
	s.forwardTo(mal, group, own, seqs...)
	s.forwardTo(mal, group, own, slices.Repeat([]uint64{seq}, 100)...)
	s.forwardTo(mal, group, own, slices.Repeat([]uint64{s.send(mal, group, "his own")}, 100)...)
	if s.forwards(mal, group, s.send(ann, group, "one too many")) {
		t.Error("he forwards more than his ration")
	}
	page, err := s.Call(&entity.Call{Method: s.reg.ByName("Messages.TakeBackPage"), To: entity.Conversation(ann.Tenant, group), Caller: ann,
		Req: &pb.TakeBackPageRequest{From: seq, Through: seq + 1}})
	if err != nil || len(page.Tells) != 10 {
		t.Errorf("200 copies in one conversation take %d tells: %v", len(page.Tells), err)
	}
}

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

func (d *discussion) postFor(author entity.Caller, content *pb.Content, kind pb.Readers_Kind, chosen ...string) uint64 {
	d.t.Helper()
	return do[*pb.SendResponse](d.server, author, "Messages.Send", &pb.SendRequest{ConversationId: d.tribe, Content: content, Readers: &pb.Readers{Kind: kind, UserIds: chosen}}).Seq
}

func (d *discussion) reads(reader entity.Caller, post uint64) bool {
	_, refused := d.try(reader, "Posts.Get", &pb.GetPostRequest{ConversationId: d.tribe, Seq: post})
	return refused == nil
}

func (d *discussion) ban(whom entity.Caller) {
	d.t.Helper()
	do[*pb.RemoveResponse](d.server, d.people[0], "Groups.Remove", &pb.RemoveRequest{ConversationId: d.tribe, UserId: whom.User})
}

func (d *discussion) closes(c entity.Caller, post uint64, closed bool) bool {
	_, refused := d.try(c, "Posts.Change", &pb.ChangePostRequest{ConversationId: d.tribe, Seq: post, CommentsClosed: &closed})
	return refused == nil
}

// wholly returns a text that is one entity.
func wholly(text, kind, value string) *pb.Content {
	content := say(text)
	content.GetText().Entities = []*pb.TextEntity{{Type: kind, Length: uint32(len(text)), Value: value}}
	return content
}

// picture uploads a picture.
func (s *server) picture(c entity.Caller) *pb.Content {
	s.t.Helper()
	ref := do[*pb.BeginFileResponse](s, c, "Files.Begin", &pb.BeginFileRequest{Bytes: 1000}).Ref
	facts := &pb.FileFacts{Kind: pb.FileFacts_PICTURE, Mime: "image/jpeg", Bytes: 1000, Width: 8, Height: 6}
	s.callInside(c, "Files.Finish", &pb.FinishFileRequest{Ref: ref, Hash: []byte(ref), Facts: facts})
	return &pb.Content{Type: &pb.Content_Image{Image: &pb.Image{Media: &pb.Media{Ref: ref}}}}
}

// Such a post and its comments would be a direct conversation that no moderator sees.
func TestAStrangerCannotChooseAMinorAsTheirReader(t *testing.T) {
	d := newDiscussion(t, 4)
	kid, eve, bob := d.people[1], d.people[2], d.people[3]
	d.turnsOutAMinor(bob)
	d.turnsOutAMinor(kid)
	d.befriendIfHeard(kid, bob)
	post := d.postFor(eve, wholly("hello", "mention", kid.User), pb.Readers_CHOSEN, kid.User, d.people[0].User)
	if notices := do[*pb.ActivityResponse](d.server, kid, "Notices.List", &pb.ActivityRequest{}).Notices; len(notices) > 0 || d.reads(kid, post) {
		t.Errorf("the minor reads the post of a stranger, or has the notices %v", notices)
	}
	if !d.reads(d.people[0], post) || !d.reads(kid, d.postFor(bob, say("hello"), pb.Readers_CHOSEN, kid.User)) {
		t.Error("an adult does not read it either, or the minor not that of a friend")
	}
}

func TestStrangersReadNoMoreOfAMinorAfterTheirErasure(t *testing.T) {
	d := newDiscussion(t, 3)
	kid, stranger := d.people[1], d.signUp("stranger")
	d.turnsOutAMinor(kid)
	d.limit("account_delete_messages", false)
	post := d.postFor(kid, say("my school"), pb.Readers_PUBLIC)
	d.send(kid, d.thread, "my street")
	d.send(d.people[2], d.thread, "well")
	do[*pb.SendResponse](d.server, entity.KeyCaller(1, "shop", ""), "Messages.Send", &pb.SendRequest{ConversationId: d.thread, Content: say("from the app")})
	d.deleteAccount(kid)
	d.after(time.Second)
	if page := d.comments(stranger, 0, ""); len(page.Comments) != 2 || d.reads(stranger, post) {
		t.Errorf("a stranger reads the post (%v), or other comments than those of the adult and the app: %v", d.reads(stranger, post), page)
	}
	if page := d.comments(d.people[0], 0, ""); len(page.Comments) != 3 || !d.reads(d.people[2], post) {
		t.Errorf("members miss the post, or a comment: %v", page)
	}
}

func TestNoCursorLeadsToAPostThatIsNotForTheReader(t *testing.T) {
	d := newDiscussion(t, 3)
	bob, eve := d.people[1], d.people[2]
	d.postFor(bob, wholly("#pregnant", "hashtag", ""), pb.Readers_ONLY_ME)
	d.postFor(bob, d.picture(bob), pb.Readers_ONLY_ME)
	d.postFor(eve, wholly("#pregnant", "hashtag", ""), pb.Readers_ONLY_ME)
	d.postFor(eve, d.picture(eve), pb.Readers_ONLY_ME)
	if page := do[*pb.ListPostsResponse](d.server, eve, "Posts.List", &pb.ListPostsRequest{ConversationId: d.tribe, Hashtag: "pregnant", Limit: 1}); len(page.Posts) != 1 || page.Cursor != "" {
		t.Errorf("the list says that a hidden post has the hashtag: %v", page)
	}
	if page := do[*pb.SharedFilesResponse](d.server, eve, "Files.Shared", &pb.SharedFilesRequest{ConversationId: d.tribe, Limit: 1}); len(page.Events) != 1 || page.Before != 0 {
		t.Errorf("the list says that post %d has a file", page.Before-1)
	}
}

func TestAnOldPostDoesNotTellABannedAuthorWhoIsAMember(t *testing.T) {
	d := newDiscussion(t, 3)
	eve := d.people[2]
	post := d.postFor(eve, say("hello"), pb.Readers_MEMBERS)
	d.ban(eve)
	choose := func(id string) string {
		_, refused := d.try(eve, "Posts.Change", &pb.ChangePostRequest{ConversationId: d.tribe, Seq: post, Readers: &pb.Readers{Kind: pb.Readers_CHOSEN, UserIds: []string{id}}})
		return fmt.Sprint(refused)
	}
	if outsider, member := choose("stranger"), choose(d.people[1].User); member != outsider {
		t.Errorf("the answer is %q about a member, and %q about somebody else", member, outsider)
	}
	do[*pb.ChangePostResponse](d.server, eve, "Posts.Change", &pb.ChangePostRequest{ConversationId: d.tribe, Seq: post, Readers: &pb.Readers{Kind: pb.Readers_ONLY_ME}})
}

// Each change is an event for the whole tribe, so whoever is banned must run out of them.
func TestCommentsStayClosedAgainstTheAuthor(t *testing.T) {
	d := newDiscussion(t, 2)
	ann, eve := d.people[0], d.people[1]
	post := d.postFor(eve, say("hello"), pb.Readers_MEMBERS)
	if !d.closes(eve, post, true) || !d.closes(eve, post, false) {
		t.Error("the author cannot close and open the comments")
	}
	if !d.closes(eve, post, true) || !d.closes(ann, post, true) || !d.closes(eve, post, true) || d.closes(eve, post, false) {
		t.Error("the author opens what a moderator has closed")
	}
	if !d.closes(ann, post, false) || !d.closes(eve, post, true) || !d.closes(eve, post, false) {
		t.Error("the author does not decide again after the moderator has opened them")
	}
	if d.ban(eve); !d.closes(eve, post, true) || d.closes(eve, post, false) {
		t.Error("a banned author cannot close the comments, or can open them")
	}
}

func TestABlockHidesNoCommentFromTheOwnerOfAPage(t *testing.T) {
	s := newServer(t)
	ann, eve := s.signUp("ann"), s.signUp("eve")
	page := do[*pb.OpenPageResponse](s, ann, "Pages.Open", &pb.OpenPageRequest{}).ConversationId
	post := s.send(ann, page, "hello")
	s.follow(eve, "ann")
	do[*pb.AcceptFollowerResponse](s, ann, "Pages.Accept", &pb.AcceptFollowerRequest{UserId: "eve"})
	thread := do[*pb.OpenThreadResponse](s, eve, "Comments.Open", &pb.OpenThreadRequest{ConversationId: page, Seq: post}).ConversationId
	insult := s.send(eve, thread, "canary")
	s.block(eve, ann)
	if list := do[*pb.ListCommentsResponse](s, ann, "Comments.List", &pb.ListCommentsRequest{ConversationId: page, Seq: post}); len(list.Comments) != 1 {
		t.Errorf("the owner sees %v of what all their followers read", list)
	}
	do[*pb.RevokeResponse](s, ann, "Messages.Revoke", &pb.RevokeRequest{ConversationId: thread, Seq: insult})
}

func TestABanReachesTheGroupsOfSomebodyWhoHasLeftJustInTime(t *testing.T) {
	d := newDiscussion(t, 2)
	ann, eve := d.people[0], d.people[1]
	group := do[*pb.CreateTribeGroupResponse](d.server, ann, "Tribes.CreateGroup", &pb.CreateTribeGroupRequest{TribeId: d.tribe, Name: "crew"}).ConversationId
	d.enter(eve, group)
	photo := d.picture(ann)
	seq := do[*pb.SendResponse](d.server, ann, "Messages.Send", &pb.SendRequest{ConversationId: group, Content: photo}).Seq
	do[*pb.LeaveResponse](d.server, eve, "Groups.Leave", &pb.LeaveRequest{ConversationId: d.tribe})
	fetch := &pb.LocateFileRequest{File: &pb.FilePlace{Ref: photo.GetImage().Media.Ref, ConversationId: group, Seq: seq}}
	if out := d.callInside(eve, "Files.Locate", fetch); out.Err != nil {
		t.Fatal(out.Err)
	}
	d.ban(eve)
	if d.callInside(eve, "Files.Locate", fetch).Err == nil {
		t.Error("they still fetch the pictures of the tribe's group")
	}
}

func TestAReportIsNoLetterFromTheBannedOrToAMinor(t *testing.T) {
	d := newDiscussion(t, 3)
	kid, eve := d.people[1], d.people[2]
	do[*pb.AssignRolesResponse](d.server, d.people[0], "Groups.AssignRoles", &pb.AssignRolesRequest{ConversationId: d.tribe, UserId: kid.User, Give: []uint32{1}})
	d.turnsOutAMinor(kid)
	group := do[*pb.CreateTribeGroupResponse](d.server, d.people[0], "Tribes.CreateGroup", &pb.CreateTribeGroupRequest{TribeId: d.tribe, Name: "crew"}).ConversationId
	d.enter(eve, group)
	seq := d.send(d.people[0], group, "hello")
	d.ban(eve)
	do[*pb.SendReportResponse](d.server, eve, "Reports.Send", &pb.SendReportRequest{ConversationId: d.tribe, PlaceId: group, Seq: seq, Reason: pb.CaseReport_SPAM, Text: "banned"})
	do[*pb.SendReportResponse](d.server, d.signUp("stranger"), "Reports.Send", &pb.SendReportRequest{ConversationId: d.tribe, Seq: d.post, Reason: pb.CaseReport_SPAM, Text: "stranger"})
	texts := func(c entity.Caller) (all []string) {
		for _, item := range do[*pb.ListReportsResponse](d.server, c, "Reports.List", &pb.ListReportsRequest{ConversationId: d.tribe}).Cases {
			all = append(all, item.Reports[0].Text)
		}
		return all
	}
	if got := texts(kid); !slices.Equal(got, []string{"", ""}) {
		t.Errorf("a minor reads %q", got)
	}
	if got := texts(entity.KeyCaller(1, "shop", "")); !slices.Equal(got, []string{"", "stranger"}) {
		t.Errorf("other moderators read %q", got)
	}
}

func TestOtherReactionsLeaveRoomForLikes(t *testing.T) {
	d := newDiscussion(t, 3)
	d.limit("max_reactions_by_message", 2)
	do[*pb.SetPrivacyResponse](d.server, d.people[0], "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.Act_FOLLOW, Audience: pb.Audience_EVERYBODY})
	var page uint64
	for _, p := range d.people[1:] {
		page = do[*pb.FollowResponse](d.server, p, "Pages.Follow", &pb.FollowRequest{UserId: d.people[0].User}).ConversationId
	}
	post := d.send(d.people[0], page, "look")
	react := func(c entity.Caller, emoji ...string) bool {
		_, refused := d.try(c, "Reactions.React", &pb.ReactRequest{ConversationId: page, Seq: post, Emoji: emoji})
		return refused == nil
	}
	if !react(d.people[1], "🎉", "👍") || react(d.people[2], "❤", "🛶") || !react(d.people[2], "❤") {
		t.Error("nobody can like the post any more, or other reactions have no limit")
	}
}

func TestInATribeAndUnderAPostTheOnlyReactionIsALike(t *testing.T) {
	d := newDiscussion(t, 2)
	for id, seq := range map[uint64]uint64{d.tribe: d.post, d.thread: d.send(d.people[0], d.thread, "well")} {
		if _, refused := d.try(d.people[1], "Reactions.React", &pb.ReactRequest{ConversationId: id, Seq: seq, Emoji: []string{"❤", "🎉"}}); refused == nil {
			t.Errorf("a reaction that nobody is shown is taken in %d", id)
		}
	}
}

func TestRepeatedBansGoThroughTheThreadsOnce(t *testing.T) {
	const threads = 120
	d := newDiscussion(t, 2)
	for range threads {
		d.publish(say("hello"))
		d.send(d.people[1], d.thread, "canary")
	}
	before := d.told(d.tribe)
	for range 10 {
		do[*pb.RemoveResponse](d.server, d.people[0], "Groups.Remove", &pb.RemoveRequest{ConversationId: d.tribe, UserId: d.people[1].User, DeleteMessages: true})
	}
	d.after(time.Second)
	if n := d.told(d.tribe) - before; n > 3*threads || d.rowsWith("canary") > 0 { // Each comment also takes a notice back.
		t.Errorf("the tribe has sent %d tells for %d threads, and %d comments are left", n, threads, d.rowsWith("canary"))
	}
}

// told counts all tells that a conversation has ever sent.
func (s *server) told(conversation uint64) (n uint64) {
	if err := s.reg.Show(s.Rows(), entity.Conversation(1, conversation), "OutboxHead", nil, func(row entity.ShownRow) bool {
		n = row.Row.(*pb.OutboxHead).Number
		return false
	}); err != nil {
		s.t.Fatal(err)
	}
	return n
}

func TestBansLookAtEachMessageOnceAndAtFewBytesInAStep(t *testing.T) {
	s := newServer(t)
	team, all := s.joined(2)
	owner, early, late := all[0], all[1], s.signUp("late")
	s.send(early, team, "canary")
	for range 800 { // 9 MiB
		s.send(owner, team, strings.Repeat("港", 4000))
	}
	s.enter(late, team)
	s.send(late, team, "canary")
	tellsOfBan := func(of entity.Caller) uint64 {
		before := s.told(team)
		do[*pb.RemoveResponse](s, owner, "Groups.Remove", &pb.RemoveRequest{ConversationId: team, UserId: of.User, DeleteMessages: true})
		return s.told(team) - before
	}
	first, newcomer, repeated := tellsOfBan(early), tellsOfBan(late), tellsOfBan(early)
	do[*pb.UnbanResponse](s, owner, "Groups.Unban", &pb.UnbanRequest{ConversationId: team, UserId: early.User})
	s.enter(early, team)
	s.send(early, team, "canary")
	if returned := tellsOfBan(early); first < 9 || max(newcomer, repeated, returned) > 3 || s.rowsWith("canary") > 0 {
		t.Errorf("a first ban took %d tells, one of a newcomer %d, a repeated one %d, one after a return %d; %d messages are left",
			first, newcomer, repeated, returned, s.rowsWith("canary"))
	}
}

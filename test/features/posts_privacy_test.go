package features_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

func (d *tribeFixture) postFor(author entity.Caller, content *pb.Content, kind pb.Readers_Kind, chosen ...string) uint64 {
	d.T.Helper()
	return do[*pb.SendResponse](d.server, author, "Messages.Send", &pb.SendRequest{
		ConversationId: d.tribe,
		Content:        content,
		Readers:        &pb.Readers{Kind: kind, UserIds: chosen},
	}).Seq
}

func (d *tribeFixture) canRead(reader entity.Caller, post uint64) bool {
	_, refused := d.Try(reader, "Posts.Get", &pb.GetPostRequest{ConversationId: d.tribe, Seq: post})
	return refused == nil
}

func (d *tribeFixture) ban(whom entity.Caller) {
	d.T.Helper()
	do[*pb.RemoveResponse](d.server, d.people[0], "Groups.Remove", &pb.RemoveRequest{ConversationId: d.tribe, UserId: whom.User})
}

// textWithEntity returns a text that is one entity.
func textWithEntity(text, kind, value string) *pb.Content {
	content := pb.TextContent(text)
	content.GetText().Entities = []*pb.TextEntity{{Type: kind, Length: uint32(len(text)), Value: value}}
	return content
}

// A post addressed to a minor, with its comments, would act as a direct conversation that moderators cannot see.
func TestPosts_StrangerCannotChooseMinorAsReader(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 4)
	kid := d.people[1]
	eve := d.people[2]
	bob := d.people[3]
	d.correctToMinor(bob)
	d.correctToMinor(kid)
	d.befriendIfHeard(kid, bob)
	post := d.postFor(eve, textWithEntity("hello", "mention", kid.User), pb.Readers_CHOSEN, kid.User, d.people[0].User)
	if notices := do[*pb.ActivityResponse](d.server, kid, "Notices.List", &pb.ActivityRequest{}).Notices; len(notices) > 0 || d.canRead(kid, post) {
		t.Errorf("the minor reads the post of a stranger, or has the notices %v", notices)
	}
	if !d.canRead(d.people[0], post) || !d.canRead(kid, d.postFor(bob, pb.TextContent("hello"), pb.Readers_CHOSEN, kid.User)) {
		t.Error("an adult does not read it either, or the minor not that of a friend")
	}
}

func TestPosts_ErasureOfMinorWidensNoAudience(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	kid := d.people[1]
	stranger := d.SignUp("stranger")
	d.correctToMinor(kid)
	d.SetLimit("account_delete_messages", false)
	post := d.postFor(kid, pb.TextContent("my school"), pb.Readers_PUBLIC)
	d.Send(kid, d.thread, "my street")
	d.Send(d.people[2], d.thread, "well")
	do[*pb.SendResponse](d.server, entity.KeyCaller(1, "shop", ""), "Messages.Send", &pb.SendRequest{
		ConversationId: d.thread,
		Content:        pb.TextContent("from the app"),
	})
	d.DeleteAccount(kid)
	d.WaitAndSettle(time.Second)
	if page := d.comments(stranger, 0, ""); len(page.Comments) != 2 || d.canRead(stranger, post) {
		t.Errorf("a stranger reads the post (%v), or other comments than those of the adult and the app: %v", d.canRead(stranger, post), page)
	}
	if page := d.comments(d.people[0], 0, ""); len(page.Comments) != 3 || !d.canRead(d.people[2], post) {
		t.Errorf("members miss the post, or a comment: %v", page)
	}
}

func TestPosts_CursorRevealsNoHiddenPost(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	bob, eve := d.people[1], d.people[2]
	d.postFor(bob, textWithEntity("#pregnant", "hashtag", ""), pb.Readers_ONLY_ME)
	d.postFor(bob, d.uploadImage(bob), pb.Readers_ONLY_ME)
	d.postFor(eve, textWithEntity("#pregnant", "hashtag", ""), pb.Readers_ONLY_ME)
	d.postFor(eve, d.uploadImage(eve), pb.Readers_ONLY_ME)
	if page := do[*pb.ListPostsResponse](d.server, eve, "Posts.List", &pb.ListPostsRequest{
		ConversationId: d.tribe,
		Hashtag:        "pregnant",
		Limit:          1,
	}); len(page.Posts) != 1 || page.Cursor != "" {
		t.Errorf("the list says that a hidden post has the hashtag: %v", page)
	}
	if page := do[*pb.SharedFilesResponse](d.server, eve, "Files.Shared", &pb.SharedFilesRequest{
		ConversationId: d.tribe,
		Limit:          1,
	}); len(page.Events) != 1 || page.Before != 0 {
		t.Errorf("the list says that post %d has a file", page.Before-1)
	}
}

func TestPosts_BannedAuthorLearnsNoMembers(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	eve := d.people[2]
	post := d.postFor(eve, pb.TextContent("hello"), pb.Readers_MEMBERS)
	d.ban(eve)
	choose := func(id string) string {
		_, refused := d.Try(eve, "Posts.Change", &pb.ChangePostRequest{
			ConversationId: d.tribe,
			Seq:            post,
			Readers:        &pb.Readers{Kind: pb.Readers_CHOSEN, UserIds: []string{id}},
		})
		return fmt.Sprint(refused)
	}
	if outsider, member := choose("stranger"), choose(d.people[1].User); member != outsider {
		t.Errorf("the answer is %q about a member, and %q about somebody else", member, outsider)
	}
	do[*pb.ChangePostResponse](d.server, eve, "Posts.Change", &pb.ChangePostRequest{
		ConversationId: d.tribe,
		Seq:            post,
		Readers:        &pb.Readers{Kind: pb.Readers_ONLY_ME},
	})
}

func TestPosts_PublicPageNeedsInformedAuthor(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 2)
	nobody := entity.Caller{Tenant: 1, Number: 77}
	told := d.post
	onWeb := func() (seqs []uint64) {
		for _, post := range do[*pb.ListPostsResponse](d.server, nobody, "Posts.List", &pb.ListPostsRequest{ConversationId: d.tribe}).Posts {
			seqs = append(seqs, post.Seq)
		}
		return seqs
	}
	d.SetLimit("public_pages", false)
	d.publish(pb.TextContent("only for this server"))
	widest := do[*pb.PostAudienceResponse](d.server, d.people[0], "Posts.Audience", &pb.PostAudienceRequest{ConversationId: d.tribe}).Audiences[0]
	if seqs := onWeb(); len(seqs) > 0 || widest.OnWeb {
		t.Errorf("without public pages the web has %v, and the audience is %v", seqs, widest)
	}
	d.SetLimit("public_pages", true)
	do[*pb.ChangePostResponse](d.server, d.people[0], "Posts.Change", &pb.ChangePostRequest{
		ConversationId: d.tribe,
		Seq:            d.post,
		Readers:        &pb.Readers{Kind: pb.Readers_PUBLIC},
	})
	if seqs := onWeb(); !slices.Equal(seqs, []uint64{told}) {
		t.Errorf("the web has %v, want only %d", seqs, told)
	}
}

func TestPosts_RestrictedVotesAndAnswersStayRestricted(t *testing.T) {
	t.Parallel()
	chosen := func(ids ...string) *pb.Readers { return &pb.Readers{Kind: pb.Readers_CHOSEN, UserIds: ids} }
	o := newMeetupFixture(t, 4, &pb.CreateMeetupRequest{Readers: chosen("person1")})
	author, guest := o.people[0], o.people[1]
	poll := do[*pb.CreatePollResponse](o.server, author, "Polls.Create", &pb.CreatePollRequest{
		ConversationId: o.tribe,
		Question:       "Quit?",
		Options:        []string{"yes", "no"},
		Readers:        chosen("person1"),
	}).Seq
	do[*pb.PollVoteResponse](o.server, guest, "Polls.Vote", &pb.PollVoteRequest{ConversationId: o.tribe, Seq: poll, Options: []uint32{1}})
	o.rsvp(guest, pb.Attendance_GOING)
	for _, seq := range []uint64{o.seq, poll} {
		do[*pb.ChangePostResponse](o.server, author, "Posts.Change", &pb.ChangePostRequest{
			ConversationId: o.tribe,
			Seq:            seq,
			Readers:        chosen("person1", "person2"),
		})
		_, refused := o.Try(author, "Posts.Change", &pb.ChangePostRequest{
			ConversationId: o.tribe,
			Seq:            seq,
			Readers:        &pb.Readers{Kind: pb.Readers_MEMBERS},
		})
		if refused == nil {
			t.Errorf("post %d is shown to all members, with its answer", seq)
		}
	}
}

func TestPosts_HiddenPostsDoNotEmptyVisitorsPage(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 2)
	for i := range 251 {
		kind := pb.Readers_ONLY_ME
		if i == 0 {
			kind = pb.Readers_PUBLIC
		}
		do[*pb.SendResponse](d.server, d.people[1], "Messages.Send", &pb.SendRequest{
			ConversationId: d.tribe,
			Content:        pb.TextContent("hi"),
			Readers:        &pb.Readers{Kind: kind},
		})
	}
	if page := do[*pb.ListPostsResponse](d.server, d.SignUp("visitor"), "Posts.List", &pb.ListPostsRequest{ConversationId: d.tribe}); len(page.Posts) == 0 {
		t.Errorf("the first page is %v", page)
	}
}

func TestPosts_AuthorDoesNotLearnOfOpening(t *testing.T) {
	t.Parallel()
	p := newPushFixture(t)
	tribe := p.createJoinedTribe()
	seq := p.run("ann", "Messages.Send",
		`conversation_id: %d content {text {text: "for you"}} readers {kind: CHOSEN user_ids: "bob"}`,
		tribe).(*pb.SendResponse).Seq
	p.run("bob", "Comments.Open", "conversation_id: %d seq: %d", tribe, seq)
	if got := p.run("ann", "Comments.List", "conversation_id: %d seq: %d", tribe, seq).(*pb.ListCommentsResponse); got.ThreadId != 0 {
		t.Errorf("thread_id = %d before any comment, want 0", got.ThreadId)
	}
}

func TestPosts_RestrictedPostDoesNotReorderDialogs(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 2)
	ann, bob := d.people[0], d.people[1]
	d.WaitAndSettle(time.Minute)
	d.publish(pb.TextContent("for all"))
	before := d.dialogs(bob)[0].At
	d.WaitAndSettle(time.Minute)
	d.postFor(ann, pb.TextContent("a note"), pb.Readers_ONLY_ME)
	if his, hers := d.dialogs(bob)[0].At, d.dialogs(ann)[0].At; his != before || hers <= before {
		t.Errorf("the tribe is at %d for him and at %d for her, want %d and later", his, hers, before)
	}
}

// A second account fills the lists with private albums and images. The cursors that eve gets must not reveal them.
func TestPosts_CursorRevealsNoHiddenPostType(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 3)
	eve, second := d.people[1], d.people[2]
	image := d.uploadImage(second)
	for range 270 {
		do[*pb.CreateAlbumResponse](d.server, second, "Albums.Create", &pb.CreateAlbumRequest{
			ConversationId: d.tribe,
			Title:          "a",
			Readers:        &pb.Readers{Kind: pb.Readers_ONLY_ME},
		})
	}
	for range 501 {
		d.postFor(second, image, pb.Readers_ONLY_ME)
	}
	if got := do[*pb.ListAlbumsResponse](d.server, eve, "Albums.List", &pb.ListAlbumsRequest{ConversationId: d.tribe}).Cursor; got != "" {
		t.Errorf("the cursor of albums is %q, want none", got)
	}
	if got := do[*pb.SharedFilesResponse](d.server, eve, "Files.Shared", &pb.SharedFilesRequest{ConversationId: d.tribe}).Before; got != 0 {
		t.Errorf("the files go on before %d, want no further page", got)
	}
}

// If the minor were the only follower, a post for followers would act as a private chat.
func TestPosts_MinorReadsFollowerPostsOnlyFromFriends(t *testing.T) {
	t.Parallel()
	s := newServerWithAges(t)
	eve, _ := s.declareAge("eve", adult)
	kim, _ := s.declareAge("kim", "2011-06-15")
	d := &tribeFixture{server: s, people: []entity.Caller{eve, kim}}
	d.createTribeWithPost("Paddlers")
	do[*pb.SetPrivacyResponse](s, eve, "Privacy.Set", &pb.SetPrivacyRequest{Act: pb.PrivacyAction_FOLLOW, Audience: pb.Audience_EVERYBODY})
	post := d.postFor(eve, pb.TextContent("just between us"), pb.Readers_FOLLOWERS)
	if !s.follow(kim, "eve") || d.canRead(kim, post) {
		t.Error("a minor cannot follow, or reads it")
	}
	do[*pb.SendFriendResponse](s, kim, "Friends.SendRequest", &pb.SendFriendRequest{UserId: "eve"})
	do[*pb.AcceptFriendResponse](s, eve, "Friends.Accept", &pb.AcceptFriendRequest{UserId: "kim"})
	if !d.canRead(kim, post) {
		t.Error("a friend does not read it")
	}
}

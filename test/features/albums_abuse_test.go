package features_test

import (
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/test/sim"
)

// reportItem reports an item, and returns the open cases.
func (g *albumFixture) reportItem(who entity.Caller, id uint64) []*pb.GetCaseResponse {
	do[*pb.SendReportResponse](g.server, who, "Reports.Send", &pb.SendReportRequest{ConversationId: g.tribe, Seq: g.seq, ItemId: id, Reason: 1})
	return g.cases(g.people[0], g.tribe)
}

// createFriendsAlbum creates another album, which only its creator's friends can see.
func (g *albumFixture) createFriendsAlbum(friends ...entity.Caller) {
	for _, friend := range friends {
		g.makeFriends(g.people[1], friend)
	}
	g.seq = do[*pb.CreateAlbumResponse](g.server, g.people[1], "Albums.Create", &pb.CreateAlbumRequest{
		ConversationId: g.tribe, Title: "Among us", Shared: true, Readers: &pb.Readers{Kind: pb.Readers_FRIENDS},
	}).Seq
}

func (g *albumFixture) makeFriends(a, b entity.Caller) {
	do[*pb.SendFriendResponse](g.server, b, "Friends.SendRequest", &pb.SendFriendRequest{UserId: a.User})
	do[*pb.SendFriendResponse](g.server, a, "Friends.SendRequest", &pb.SendFriendRequest{UserId: b.User})
}

// makeMinor makes the given user a minor, and all other users adults.
func (g *albumFixture) makeMinor(minor entity.Caller) {
	pol, _ := policy.Profile("baba")
	sim.EnableSocialFeatures(&pol)
	g.SetPolicy(pol)
	for _, p := range g.people {
		do[*pb.DeclareAgeResponse](g.server, p, "Ages.Declare", &pb.DeclareAgeRequest{BirthDate: "1990-01-01", Country: "US"})
	}
	do[*pb.CorrectAgeResponse](g.server, moderator, "Ages.Correct", &pb.CorrectAgeRequest{UserId: minor.User, BirthDate: "2011-06-15"})
}

// canFetchTribeFile reports whether a user can download a tribe's cover image.
func (g *albumFixture) canFetchTribeFile(who entity.Caller, ref string) bool {
	return (&albumFixture{tribeFixture: g.tribeFixture}).canFetch(who, ref)
}

func TestAlbums_ReportNamesUploaderAndKeepsImage(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 4)
	uploader, reporter := g.people[2], g.people[3]
	g.createFriendsAlbum(uploader, reporter) // Moderators cannot see this album.
	g.add(g.people[1], 1)
	ref := g.add(uploader, 2)
	all := g.reportItem(reporter, 2)
	if len(all) != 1 || all[0].Case.About != uploader.User ||
		all[0].Entries[0].Evidence.Content.GetImage().GetCaption() != "canary" ||
		!g.canFetchEvidence(g.people[0], all[0], ref) {
		t.Fatalf("the cases are %v, want one about the uploader, whose image the moderator can fetch", all)
	}
	g.WaitAndSettle(time.Second)
	do[*pb.CaptionAlbumItemResponse](g.server, uploader, "Albums.Caption", &pb.CaptionAlbumItemRequest{
		ConversationId: g.tribe,
		Seq:            g.seq,
		ItemId:         2,
		Caption:        "worse",
	})
	g.reportItem(reporter, 2)
	all = g.reportItem(reporter, 3)
	if len(all) != 3 {
		t.Fatalf("another caption and another item make the cases %v, want 3", all)
	}
	g.decideReport(g.people[0], all[0], pb.CaseDecision_REMOVE)
	g.WaitAndSettle(time.Minute)
	if g.countVisible(reporter) != 2 {
		t.Errorf("the album has %d items, want all but the one that was removed", g.countVisible(reporter))
	}
	do[*pb.RemoveAlbumItemResponse](g.server, uploader, "Albums.Remove", &pb.RemoveAlbumItemRequest{ConversationId: g.tribe, Seq: g.seq, ItemId: 3})
	g.WaitAndSettle(time.Minute)
	if !g.canFetchEvidence(g.people[0], all[2], ref) {
		t.Error("the uploader has taken the image out of its case")
	}
	for _, c := range all[1:] { // The reported items no longer exist.
		g.decideReport(g.people[0], c, pb.CaseDecision_REMOVE)
	}
	g.WaitAndSettle(time.Minute)
	if files := do[*pb.ListFilesResponse](g.server, uploader, "Files.List", &pb.ListFilesRequest{}).Files; len(files) > 0 || g.countVisible(reporter) != 1 {
		t.Errorf("in the end the uploader has the files %v, and the album %d items; want none and 1", files, g.countVisible(reporter))
	}
}

func TestAlbums_CannotReportInvisibleItem(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 4)
	g.add(g.people[2], 1)
	do[*pb.BlockResponse](g.server, g.people[2], "Privacy.Block", &pb.BlockRequest{UserId: g.people[3].User})
	for id := range uint64(2) {
		_, err := g.Try(g.people[3], "Reports.Send", &pb.SendReportRequest{
			ConversationId: g.tribe,
			Seq:            g.seq,
			ItemId:         id + 1,
			Reason:         1,
		})
		if err == nil || err.Code != entity.NotFound {
			t.Errorf("item %d: %v, want not_found", id+1, err)
		}
	}
}

func TestAlbums_BlockHidesNoItemFromCreator(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 3)
	maker, troll := g.people[1], g.people[2]
	g.add(troll, 1)
	do[*pb.BlockResponse](g.server, troll, "Privacy.Block", &pb.BlockRequest{UserId: maker.User})
	if _, err := g.Try(maker, "Albums.Remove", &pb.RemoveAlbumItemRequest{ConversationId: g.tribe, Seq: g.seq, ItemId: 1}); err != nil {
		t.Errorf("the maker cannot remove what everybody sees under their name: %v", err)
	}
}

func TestAlbums_RestrictedAlbumLeadsNoStrangerToMinor(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 5)
	maker := g.people[1]
	minor := g.people[2]
	stranger := g.people[3]
	friend := g.people[4]
	g.createFriendsAlbum(minor, stranger, friend)
	g.makeFriends(friend, minor)
	g.add(maker, 1)
	g.add(friend, 1)
	ref := g.add(stranger, 1)
	g.makeMinor(minor)
	if g.countVisible(minor) != 2 || g.canFetch(minor, ref) || g.countVisible(friend) != 3 {
		t.Errorf("the minor sees %d items, and an adult %d; want those of their 2 friends, and 3", g.countVisible(minor), g.countVisible(friend))
	}
}

func TestAlbums_CaptionsPassTenantCheck(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 3)
	g.add(g.people[2], 1)
	// The required check gets no answer.
	g.SetLimits(map[string]any{"checked": true, "check_required": true, "max_text_utf16": 5})
	for _, text := range []string{"short", "longer than a text may be"} {
		_, err := g.Try(g.people[2], "Albums.Caption", &pb.CaptionAlbumItemRequest{
			ConversationId: g.tribe,
			Seq:            g.seq,
			ItemId:         1,
			Caption:        text,
		})
		if err == nil {
			t.Errorf("%q has passed", text)
		}
	}
}

func TestAlbums_PublicPageOmitsCoverOfMinor(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 2)
	nobody := entity.Caller{Tenant: 1, Number: 77}
	ref := g.add(g.people[0], 0)
	do[*pb.ChangeTribeResponse](g.server, g.people[0], "Tribes.Change", &pb.ChangeTribeRequest{ConversationId: g.tribe, Cover: &ref})
	shown := func(who entity.Caller) [2]bool {
		return [2]bool{
			do[*pb.GetTribeResponse](g.server, who, "Tribes.Get", &pb.GetTribeRequest{ConversationId: g.tribe}).Cover != nil,
			g.canFetchTribeFile(who, ref),
		}
	}
	adults := shown(nobody)
	g.makeMinor(g.people[0])
	if both := [2]bool{true, true}; adults != both || shown(nobody) != [2]bool{} || shown(g.people[1]) != both {
		t.Errorf("named and fetched on the web: an adult's %v, a minor's %v; by a member: %v", adults, shown(nobody), shown(g.people[1]))
	}
}

func TestAlbums_PublicPageOmitsSuspendedUser(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 3)
	nobody := entity.Caller{Tenant: 1, Number: 77}
	ref := g.add(g.people[2], 1)
	for _, spammer := range []entity.Caller{g.people[0], g.people[2]} {
		do[*pb.SuspendUserResponse](g.server, entity.KeyCaller(1, "shop", ""), "Users.Suspend", &pb.SuspendUserRequest{UserId: spammer.User, Reason: "spam"})
	}
	posts := do[*pb.ListPostsResponse](g.server, nobody, "Posts.List", &pb.ListPostsRequest{ConversationId: g.tribe}).Posts
	if len(posts) != 1 || posts[0].Seq != g.seq || g.countVisible(nobody) != 0 || g.canFetch(nobody, ref) {
		t.Errorf("the web has the posts %v and %d items, want only the empty album of somebody else", posts, g.countVisible(nobody))
	}
}

func TestAlbums_RemovedItemCannotReturn(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 4)
	maker, uploader := g.people[1], g.people[2]
	again := func(ref string) bool {
		_, err := g.Try(uploader, "Albums.Add", g.addRequest(ref, 1))
		return err == nil
	}
	remove := func(who entity.Caller, id uint64) {
		do[*pb.RemoveAlbumItemResponse](g.server, who, "Albums.Remove", &pb.RemoveAlbumItemRequest{ConversationId: g.tribe, Seq: g.seq, ItemId: id})
	}
	own := g.add(uploader, 1)
	unwanted := g.add(uploader, 1)
	requested := g.add(uploader, 1)
	reported := g.add(uploader, 1)
	remove(uploader, 1)
	remove(maker, 2)
	g.requestRemoval(g.people[3], 3)
	remove(uploader, 3)
	g.decideReport(g.people[0], g.reportItem(g.people[3], 4)[1], pb.CaseDecision_REMOVE)
	uploadAgain := func(like string) string {
		ref := do[*pb.BeginFileResponse](g.server, uploader, "Files.Begin", &pb.BeginFileRequest{Bytes: 9}).Ref
		g.CallInternal(uploader, "Files.Finish", &pb.FinishFileRequest{
			Ref:      ref,
			Hash:     []byte(like),
			Metadata: &pb.FileMetadata{Kind: pb.FileMetadata_IMAGE, Bytes: 9},
		})
		return ref
	}
	for ref, want := range map[string]bool{own: true, unwanted: false, requested: false, reported: false} {
		if got := again(uploadAgain(ref)); got != want {
			t.Errorf("%s can be added again: %v, want %v", ref, got, want)
		}
	}
}

func TestAlbums_FewUsersCannotFillSharedAlbum(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 4)
	ref := g.add(g.people[2], 100)
	if _, err := g.Try(g.people[2], "Albums.Add", g.addRequest(ref, 1)); err == nil || err.Code != entity.TooLarge {
		t.Errorf("item 101 of a member: %v, want too_large", err)
	}
}

func TestAlbums_BlockedModeratorCannotAdd(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 2)
	ref := g.add(g.people[0], 1)
	g.Block(g.people[1], g.people[0])
	if _, refused := g.Try(g.people[0], "Albums.Add", g.addRequest(ref, 1)); refused == nil {
		t.Error("their images and captions reach the maker past the block")
	}
}

func TestAlbums_BlockedVisitorsRemovalRequestGivesNoNotice(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 2)
	owner := g.people[0]
	maker := g.people[1]
	ex := g.SignUp("ex")
	g.seq = do[*pb.CreateAlbumResponse](g.server, maker, "Albums.Create", &pb.CreateAlbumRequest{
		ConversationId: g.tribe,
		Title:          "Caves",
		Readers:        &pb.Readers{Kind: pb.Readers_PUBLIC},
	}).Seq
	g.add(maker, 1)
	g.Block(owner, ex)
	if err := g.requestRemoval(ex, 1); err != nil || len(g.notices(owner)) != 0 || len(g.notices(maker)) != 1 {
		t.Errorf("%v, and the notices %v and %v; want one for whoever has added the image", err, g.notices(owner), g.notices(maker))
	}
}

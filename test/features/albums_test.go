package features_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/test/sim"
)

// albumFixture is a tribeFixture with a public, shared album, created by the second member.
type albumFixture struct {
	*tribeFixture
	seq uint64
}

func newAlbumFixture(t *testing.T, members int) *albumFixture {
	g := &albumFixture{tribeFixture: newTribeFixture(t, members)}
	g.seq = do[*pb.CreateAlbumResponse](g.server, g.people[1], "Albums.Create", &pb.CreateAlbumRequest{
		ConversationId: g.tribe, Title: "Caves", Shared: true, Readers: &pb.Readers{Kind: pb.Readers_PUBLIC},
	}).Seq
	return g
}

// add uploads an image and adds it to the album the given number of times.
func (g *albumFixture) add(who entity.Caller, times int) (ref string) {
	ref = do[*pb.BeginFileResponse](g.server, who, "Files.Begin", &pb.BeginFileRequest{Bytes: 9}).Ref
	g.CallInternal(who, "Files.Finish", &pb.FinishFileRequest{Ref: ref, Hash: []byte(ref), Metadata: &pb.FileMetadata{Kind: pb.FileMetadata_IMAGE, Bytes: 9}})
	for ; times > 0; times -= 10 {
		do[*pb.AddToAlbumResponse](g.server, who, "Albums.Add", g.addRequest(ref, min(times, 10)))
	}
	return ref
}

func (g *albumFixture) addRequest(ref string, times int) *pb.AddToAlbumRequest {
	item := &pb.Album_Item{Type: &pb.Album_Item_Image{Image: &pb.Image{Media: &pb.Media{Ref: ref}, Caption: "canary"}}}
	return &pb.AddToAlbumRequest{ConversationId: g.tribe, Seq: g.seq, Items: slices.Repeat([]*pb.Album_Item{item}, times)}
}

// countVisible pages through the album and returns the number of items that a user can see.
func (g *albumFixture) countVisible(who entity.Caller) (n int) {
	for cursor, more := "", true; more; more = cursor != "" {
		page := do[*pb.AlbumItemsResponse](g.server, who, "Albums.Items", &pb.AlbumItemsRequest{ConversationId: g.tribe, Seq: g.seq, Cursor: cursor})
		n = n + len(page.Items)
		cursor = page.Cursor
	}
	return n
}

func (g *albumFixture) canFetch(who entity.Caller, ref string) bool {
	call, _ := g.Registry.NewInternalCall(who, &pb.LocateFileRequest{File: &pb.FilePlace{Ref: ref, ConversationId: g.tribe, Seq: g.seq}})
	out, err := g.Call(call)
	return err == nil && out.Err == nil
}

func (g *albumFixture) requestRemoval(who entity.Caller, id int) *entity.Error {
	_, err := g.Try(who, "Reports.Send", &pb.SendReportRequest{Reason: pb.Case_PRIVACY, ConversationId: g.tribe, Seq: g.seq, ItemId: uint64(id)})
	return err
}

func TestAlbums_FullAlbumWorksWithinMinimumLimits(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	g := newAlbumFixture(t, 125)
	for _, p := range g.people {
		g.add(p, 4)
	}
	ref := g.add(g.people[1], 0)
	if _, err := g.Try(g.people[1], "Albums.Add", g.addRequest(ref, 1)); err == nil || err.Code != entity.TooLarge {
		t.Errorf("item 501: %v, want too_large", err)
	}
	g.SetLimits(map[string]any{"query_asks": 200, "step_reads": 2000, "step_writes": 1000})
	if n := g.countVisible(g.people[2]); n != 500 {
		t.Errorf("a member sees %d items, want 500", n)
	}
	all := do[*pb.ListAlbumsResponse](g.server, g.people[2], "Albums.List",
		&pb.ListAlbumsRequest{ConversationId: g.tribe}).Albums
	if len(all) != 1 || all[0].Items != 500 {
		t.Errorf("the albums are %v, want one with 500 items", all)
	}
	do[*pb.RevokeResponse](g.server, g.people[1], "Messages.Revoke", &pb.RevokeRequest{ConversationId: g.tribe, Seq: g.seq})
	g.WaitAndSettle(time.Minute)
	if n := g.countVisible(g.people[2]); n != 496 {
		t.Errorf("the deleted album has %d items, want the 496 of other users", n)
	}
	do[*pb.RevokeResponse](g.server, g.people[0], "Messages.Revoke", &pb.RevokeRequest{ConversationId: g.tribe, Seq: g.seq, WithReplies: true})
	g.WaitAndSettle(time.Minute)
	files := do[*pb.ListFilesResponse](g.server, g.people[124], "Files.List", &pb.ListFilesRequest{}).Files
	if n := g.CountRowsWith("canary"); n > 0 || len(files) > 0 {
		t.Errorf("%d rows have a caption, and the last person has the files %v; want none", n, files)
	}
}

func TestAlbums_TrollsCannotEmptyAlbum(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 3)
	g.add(g.people[1], 40)
	for id := 1; id <= 15; id++ {
		if err := g.requestRemoval(g.SignUp(fmt.Sprint("troll", id)), id); err != nil {
			t.Fatal(err)
		}
	}
	g.WaitAndSettle(8 * 24 * time.Hour) // The removal requests go unanswered.
	if shown, kept := g.countVisible(g.people[2]), g.countVisible(g.people[1]); shown != 30 || kept != 40 {
		t.Errorf("%d items are shown and %d kept, want 30 and 40", shown, kept)
	}
}

func TestAlbums_ItemsAreExportedAndErasedWithUploader(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 4)
	uploader, asker := g.people[2], g.people[3]
	g.add(uploader, 3)
	if err := g.requestRemoval(asker, 2); err != nil {
		t.Fatal(err)
	}
	do[*pb.LeaveResponse](g.server, uploader, "Groups.Leave", &pb.LeaveRequest{ConversationId: g.tribe})
	for who, want := range map[entity.Caller]int{uploader: 3, asker: 0} {
		if n := strings.Count(strings.Join((&observerFixture{server: g.server}).exportRows(who), ""), "canary"); n != want {
			t.Errorf("the copy of %s has %d items, want %d", who.User, n, want)
		}
	}
	g.DeleteAccount(uploader)
	g.WaitAndSettle(time.Minute)
	album := do[*pb.GetAlbumResponse](g.server, asker, "Albums.Get", &pb.GetAlbumRequest{ConversationId: g.tribe, Seq: g.seq}).Album
	if g.CountRowsWith("canary") > 0 || album.Items != 0 {
		t.Errorf("%d rows have their captions, and the album is %v", g.CountRowsWith("canary"), album)
	}
}

func TestAlbums_ItemsAreDeletedWithTribe(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 3)
	g.add(g.people[2], 3)
	do[*pb.DissolveTribeResponse](g.server, g.people[0], "Tribes.Dissolve", &pb.DissolveTribeRequest{ConversationId: g.tribe})
	g.WaitAndSettle(8 * 24 * time.Hour)
	g.WaitAndSettle(time.Minute)
	if files := do[*pb.ListFilesResponse](g.server, g.people[2], "Files.List", &pb.ListFilesRequest{}).Files; g.CountRowsWith("canary") > 0 || len(files) > 0 {
		t.Errorf("%d rows have a caption, and the files are %v; want none", g.CountRowsWith("canary"), files)
	}
}

func TestAlbums_BanWithDeletionRemovesItems(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 4)
	spammer := g.people[2]
	seqs := []uint64{g.seq}
	for range 2 {
		seqs = append(seqs, do[*pb.CreateAlbumResponse](g.server, g.people[1], "Albums.Create", &pb.CreateAlbumRequest{
			ConversationId: g.tribe,
			Title:          "More",
			Shared:         true,
		}).Seq)
	}
	for _, g.seq = range seqs {
		g.add(spammer, 100)
		g.add(g.people[1], 350)
	}
	ban := &pb.RemoveRequest{ConversationId: g.tribe, UserId: spammer.User, DeleteMessages: true}
	if _, err := g.Try(g.people[3], "Groups.Remove", ban); err == nil || g.countVisible(g.people[0]) != 450 {
		t.Fatalf("the ban of a member: %v, and it leaves %d items; want a refusal and 450", err, g.countVisible(g.people[0]))
	}
	do[*pb.RemoveResponse](g.server, g.people[0], "Groups.Remove", ban)
	g.WaitAndSettle(time.Minute)
	for _, g.seq = range seqs {
		if n := g.countVisible(g.people[0]); n != 350 {
			t.Errorf("album %d has %d items, want the 350 of somebody else", g.seq, n)
		}
	}
	if files := do[*pb.ListFilesResponse](g.server, spammer, "Files.List", &pb.ListFilesRequest{}).Files; len(files) > 0 {
		t.Errorf("their files are %v, want none", files)
	}
}

func TestAlbums_BannedCreatorSeesOnlyOwnItems(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 3)
	maker := g.people[1]
	own, others := g.add(maker, 1), g.add(g.people[2], 2)
	do[*pb.RemoveResponse](g.server, g.people[0], "Groups.Remove", &pb.RemoveRequest{ConversationId: g.tribe, UserId: maker.User})
	album := do[*pb.GetAlbumResponse](g.server, maker, "Albums.Get", &pb.GetAlbumRequest{ConversationId: g.tribe, Seq: g.seq}).Album
	if g.countVisible(maker) != 1 || album.Items != 1 || !g.canFetch(maker, own) || g.canFetch(maker, others) {
		t.Errorf("they see %d items and are told of %d, want 1; they fetch those of others: %v", g.countVisible(maker), album.Items, g.canFetch(maker, others))
	}
}

func TestAlbums_StrangersDoNotSeeItemsOfMinor(t *testing.T) {
	t.Parallel()
	g := newAlbumFixture(t, 3)
	adult, minor := g.add(g.people[1], 1), g.add(g.people[2], 1)
	pol, _ := policy.Profile("baba")
	sim.EnableSocialFeatures(&pol)
	g.SetPolicy(pol)
	for _, p := range g.people {
		do[*pb.DeclareAgeResponse](g.server, p, "Ages.Declare", &pb.DeclareAgeRequest{BirthDate: "1990-01-01", Country: "US"})
	}
	do[*pb.CorrectAgeResponse](g.server, moderator, "Ages.Correct", &pb.CorrectAgeRequest{UserId: g.people[2].User, BirthDate: "2011-06-15"})
	// The second caller is not signed in.
	for _, who := range []entity.Caller{g.SignUp("stranger"), {Tenant: 1, Number: 77}} {
		if g.countVisible(who) != 1 || !g.canFetch(who, adult) || g.canFetch(who, minor) {
			t.Errorf("%q sees %d items, want 1; fetches the adult's: %v, the minor's: %v",
				who.User, g.countVisible(who), g.canFetch(who, adult), g.canFetch(who, minor))
		}
	}
	if n := g.countVisible(g.people[1]); n != 2 {
		t.Errorf("a member sees %d items, want 2", n)
	}
}

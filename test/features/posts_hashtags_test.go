package features_test

import (
	"fmt"
	"strings"
	"testing"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// postHashtag posts a text that is one hashtag.
func (d *tribeFixture) postHashtag(who entity.Caller, hashtag string, readers pb.Readers_Kind) uint64 {
	content := pb.TextContent(hashtag)
	content.GetText().Entities = []*pb.TextEntity{{Type: "hashtag", Length: uint32(conversation.UTF16Units(hashtag))}}
	return do[*pb.SendResponse](d.server, who, "Messages.Send", &pb.SendRequest{
		ConversationId: d.tribe,
		Content:        content,
		Readers:        &pb.Readers{Kind: readers},
	}).Seq
}

// hashtagPages returns the seqs and the cursor of each page with a hashtag.
func (d *tribeFixture) hashtagPages(who entity.Caller, hashtag string) (pages []string) {
	for req := (&pb.ListPostsRequest{ConversationId: d.tribe, Hashtag: hashtag}); len(pages) == 0 || req.Cursor != ""; {
		page := do[*pb.ListPostsResponse](d.server, who, "Posts.List", req)
		seqs := []uint64{}
		for _, post := range page.Posts {
			seqs = append(seqs, post.Seq)
		}
		pages = append(pages, fmt.Sprint(seqs, page.Cursor))
		req.Cursor = page.Cursor
	}
	return pages
}

// Eve pads a hashtag's list with a second account's private posts. The cursors that she gets must not reveal whether
// ann's private post has that hashtag.
func TestPosts_CursorRevealsNoHiddenHashtag(t *testing.T) {
	t.Parallel()
	pages := func(secret string) string {
		d := newTribeFixture(t, 3)
		ann := d.people[0]
		eve := d.people[1]
		second := d.people[2]
		d.postHashtag(ann, secret, pb.Readers_ONLY_ME)
		for range 200 {
			d.postHashtag(second, "#pregnant", pb.Readers_ONLY_ME)
		}
		return fmt.Sprint(d.hashtagPages(eve, "pregnant"))
	}
	if right, wrong := pages("#pregnant"), pages("#divorced"); right != wrong {
		t.Errorf("a right guess gets %s, and a wrong one %s", right, wrong)
	}
}

func TestPosts_HashtagAlbumAndFileListsSpanLongLog(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	d := newAlbumFixture(t, 2)
	d.SetLimit("step_reads", 2000)
	d.postFor(d.people[0], d.uploadImage(d.people[0]), pb.Readers_MEMBERS)
	first := d.postHashtag(d.people[0], "#caves", pb.Readers_MEMBERS)
	for range 8200 {
		d.postHashtag(d.people[0], "#caves", pb.Readers_ONLY_ME)
	}
	last := d.postHashtag(d.people[0], "#caves", pb.Readers_MEMBERS)
	if got, want := fmt.Sprint(d.hashtagPages(d.people[1], "caves")), fmt.Sprintf("[[%d]%s [%d]]", last, entity.Cursor(4096), first); got != want {
		t.Errorf("the pages are %s, want %s", got, want)
	}
	albums := &pb.ListAlbumsResponse{}
	files := &pb.SharedFilesResponse{}
	for page := range 2 {
		albums = do[*pb.ListAlbumsResponse](d.server, d.people[1], "Albums.List", &pb.ListAlbumsRequest{ConversationId: d.tribe, Cursor: albums.Cursor})
		files = do[*pb.SharedFilesResponse](d.server, d.people[1], "Files.Shared", &pb.SharedFilesRequest{ConversationId: d.tribe, Before: files.Before})
		if more := page == 0; len(albums.Albums) != page || len(files.Events) != page || (albums.Cursor != "") != more || (files.Before != 0) != more {
			t.Errorf("page %d has %v and %v, want an empty page and then the last one", page, albums, files)
		}
	}
}

// Hashtags need a length limit: each of 100 text entities can cover the whole text, and normalization can expand one
// character to 18.
func TestPosts_LongHashtagIsTruncated(t *testing.T) {
	t.Parallel()
	d := newTribeFixture(t, 1)
	long := "#" + strings.Repeat("\ufdfa", 100)
	seq := d.postHashtag(d.people[0], long+"a", pb.Readers_MEMBERS)
	if got, want := d.hashtagPages(d.people[0], long[1:]+"b")[0], fmt.Sprint([]uint64{seq}); got != want {
		t.Errorf("the list has %s, want %s", got, want)
	}
}

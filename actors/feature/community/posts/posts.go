// Package posts lists the posts of tribes and pages. A post is a message: the messages feature
// publishes, edits and deletes it, and conversation.Reader controls access.
//
// posts.go lists posts, readers.go manages their audience, hashtags.go indexes hashtags, and
// views.go counts views.
package posts

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Feature is the posts feature.
var Feature = entity.Feature{Name: "posts", Parts: []entity.Part{
	entity.Query(list),
	entity.Query(ofPerson),
	entity.Query(get),

	entity.Command(change),
	entity.Command(fitAlbums),
	entity.Before(beforeRevoke),
	entity.Query(audience),
	entity.Query(authorAudience),
	entity.Query(following),
	entity.Query(mayRead),
	entity.Query(access),

	entity.Command(view),
	entity.Query(viewer),

	entity.After(onMessageSent),
	entity.After(onMessageEdited),
	entity.After(onMessageRevoked),
	entity.After(onMessagesExpired),
	entity.Command(untagPage),
	entity.Verify(pb.Kind_CONVERSATION, check),
}}

const (
	// Default and maximum number of posts per page. Each post costs one ask to its thread.
	defaultPage = 20
	maxPage     = 50
	// scanBatch limits the posts that one query examines, including posts hidden from the caller.
	scanBatch = 200
	// maxSkippedSeqs is how many more seqs a query skims if the whole batch was hidden. Skimming them
	// costs about as much as one batch.
	maxSkippedSeqs = 2000
)

func ofPerson(v *entity.View, req *pb.PostsOfPersonRequest) (*pb.ListPostsResponse, error) {
	return list(v, &pb.ListPostsRequest{Cursor: req.Cursor, Limit: req.Limit, Hashtag: req.Hashtag})
}

func list(v *entity.View, req *pb.ListPostsRequest) (*pb.ListPostsResponse, error) {
	before, limit, err := entity.ParsePage(v, req.Cursor, min(cmp.Or(req.Limit, defaultPage), maxPage))
	if err != nil {
		return nil, err
	}
	resp := &pb.ListPostsResponse{}
	reader := conversation.NewReader(v, v.Caller())
	if !conversation.HasPosts(v) || reader.Member() == nil && !reader.CanVisit() {
		return resp, nil
	}
	before = min(cmp.Or(before, math.MaxUint64), v.Head().Seq+1)
	if req.Hashtag == "" {
		fill(v, reader, resp, candidates(v, reader.Member() != nil, before), limit, scanBatch)
		if run, ok := entity.SplitCursor(resp.Cursor, 1); ok && len(resp.Posts) == 0 {
			v.Unlimited(func() { fillAfterRun(v, reader, resp, run[0], limit) })
		}
		return resp, nil
	}
	from := conversation.ScanWindowStart(v, before)
	v.Unlimited(func() {
		fill(v, reader, resp, withHashtag(v, req.Hashtag, from, before), limit, conversation.MaxScanWindow)
	})
	if resp.Cursor == "" && from != 0 {
		resp.Cursor = entity.Cursor(from)
	}
	return resp, nil
}

// fill appends up to limit readable posts to resp. It stops after examining most posts.
func fill(v *entity.View, reader *conversation.Reader, resp *pb.ListPostsResponse, posts iter.Seq2[uint64, *entity.Event], limit, most int) {
	var page []*entity.Event
	looked, bytes := 0, 0
	for seq, post := range entity.ReadAhead(v, posts, limit, most, func(_ uint64, post *entity.Event) { reader.CanOpen(post) }) {
		looked++
		if looked <= most && !reader.CanOpen(post) {
			continue // Even on a full page, or the cursor would reveal a hidden post's hashtag.
		}
		if looked > most || len(page) == limit {
			resp.Cursor = entity.Cursor(seq + 1)
			break
		}
		page = append(page, post)
	}
	prefetched := map[uint64]*pb.PostItem{} // Saves reading each post's rows twice (BenchmarkSetsPages).
	entity.Prefetch(v, slices.Values(page), limit, func(post *entity.Event) { prefetched[post.Seq] = show(v, reader, post) })
	for _, post := range page {
		if bytes > entity.MaxPageBytes/2 {
			resp.Cursor = entity.Cursor(post.Seq + 1)
			return
		}
		item := prefetched[post.Seq]
		if item == nil {
			item = show(v, reader, post)
		}
		resp.Posts = append(resp.Posts, item)
		bytes = bytes + entity.EncodedSize(item)
	}
}

// fillAfterRun continues after fill found only hidden posts, by skipping to the next readable post.
func fillAfterRun(v *entity.View, reader *conversation.Reader, resp *pb.ListPostsResponse, before uint64, limit int) {
	conversation.PrefetchPosts(v, before, 2*maxSkippedSeqs) // Usually covers the page after the run, too.
	resp.Cursor = ""
	switch next, found := conversation.SkipHiddenPosts(v, before, maxSkippedSeqs); {
	case found:
		fill(v, reader, resp, candidates(v, reader.Member() != nil, next+1), limit, scanBatch)
	case next != 0:
		resp.Cursor = entity.Cursor(next + 1)
	}
}

// candidates yields the posts before the given seq, newest first. For non-members it yields only posts
// with a settings row, which every public post has.
func candidates(v *entity.View, member bool, before uint64) iter.Seq2[uint64, *entity.Event] {
	return func(yield func(uint64, *entity.Event) bool) {
		if member {
			v.MessagesBefore(before, func(post *entity.Event) bool { return yield(post.Seq, post) })
			return
		}
		for key := range conversation.PostSettings.ScanBefore(v, pb.PostSettingsKey{Seq: before}) {
			if !yield(key.Seq, postAt(v, key.Seq)) {
				return
			}
		}
	}
}

// withHashtag yields the posts in [from, before) that contain hashtag, newest first.
func withHashtag(v *entity.View, hashtag string, from, before uint64) iter.Seq2[uint64, *entity.Event] {
	return func(yield func(uint64, *entity.Event) bool) {
		tag := tagOf(v, hashtag)
		for key := range tagged.ScanBefore(v, pb.TaggedPostKey{Tag: tag, Seq: before}) {
			if key.Tag != tag || key.Seq < from || !yield(key.Seq, postAt(v, key.Seq)) {
				return
			}
		}
	}
}

// postAt returns the post at seq, or an event without a body if the post has just expired.
func postAt(v *entity.View, seq uint64) *entity.Event {
	return cmp.Or(v.Event(seq), &entity.Event{Seq: seq})
}

func get(v *entity.View, req *pb.GetPostRequest) (*pb.GetPostResponse, error) {
	post, _, err := conversation.PostOrPlaceholder(v, req.Seq)
	if err != nil {
		return nil, err
	}
	return &pb.GetPostResponse{Post: show(v, conversation.NewReader(v, v.Caller()), post)}, nil
}

// show converts a post to its API form for reader, who must be allowed to read it.
func show(v *entity.View, reader *conversation.Reader, post *entity.Event) *pb.PostItem {
	info := conversation.Of(v)
	sent := post.Body.(*pb.MessageSent)
	row, _ := conversation.PostSettings.Get(v, pb.PostSettingsKey{Seq: post.Seq})
	item := &pb.PostItem{
		ConversationId: v.Self().ID, Seq: post.Seq, At: post.At, By: post.By, Content: sent.Content, EditedAt: sent.EditedAt,
		Readers: &pb.Readers{Kind: cmp.Or(row.GetKind(), pb.Readers_MEMBERS)}, CommentsClosed: row.GetCommentsClosed(), PageOf: info.PageOf,
		Forwarded: sent.Forwarded, Generated: sent.Generated,
	}
	if sent.Revoked {
		item.By = ""
		item.Deleted = true
		item.HasAlbum = conversation.HasAlbumItems(v, post.Seq)
		item.CommentsClosed = true
	}
	if item.By != "" && item.By == v.Caller().User && !inheritsReaders(v, post) {
		for _, number := range row.GetChosen() {
			if id := conversation.Name(v, number); id != "" {
				item.Readers.UserIds = append(item.Readers.UserIds, id)
			}
		}
	}
	if reader.Member() != nil {
		author, _ := conversation.Member(v, item.By)
		item.Role = author.GetRole()
	} else if !reader.CanVisit() {
		return item // An author who has left can read their post, but not its live counts.
	}
	me, _ := conversation.Member(v, v.Caller().User)
	item.Tribe = info.Name
	item.Views = viewsOf(v, post.Seq)
	item.OnWeb = !item.Deleted && conversation.IsOnPublicPage(v, post)
	item.Likes, item.Liked = conversation.Likes(v, post.Seq, me)
	summary := &pb.ThreadSummaryRequest{ConversationId: v.Self().ID, Seq: post.Seq, Access: readAccess(v, reader, post, row)}
	thread := entity.AskOptional[*pb.ThreadSummaryResponse](v, summary) // Show the post even if its thread is damaged.
	item.Comments = thread.GetTotal()
	item.Latest = thread.GetLatest()
	return item
}

// onMessageSent indexes a new post's hashtags. It rejects live locations and view-once images, which make
// sense only in a chat.
func onMessageSent(tx *entity.Tx, sent *pb.MessageSent) error {
	if !conversation.HasPosts(tx) {
		return nil
	}
	if sent.Content.GetLive() != nil || sent.Content.GetImage().GetOnce() {
		return errInvalidPostType
	}
	return retag(tx, tx.Head().Message, sent.Content)
}

func onMessageEdited(tx *entity.Tx, change *pb.MessageEdited) error {
	if !conversation.HasPosts(tx) {
		return nil
	}
	sent, _ := tx.Event(change.Seq).Body.(*pb.MessageSent)
	return retag(tx, change.Seq, sent.GetContent())
}

// onMessageRevoked keeps the post's settings. They are the audience of its comments, including one that is in flight.
func onMessageRevoked(tx *entity.Tx, gone *pb.MessageRevoked) error {
	if !conversation.HasPosts(tx) {
		return nil
	}
	if key := (pb.PostViewersKey{Seq: gone.Seq}); viewers.Has(tx, key) {
		viewers.Delete(tx, key)
	}
	return retag(tx, gone.Seq, nil)
}

func onMessagesExpired(tx *entity.Tx, gone *pb.MessagesExpired) error {
	if !conversation.HasPosts(tx) {
		return nil
	}
	conversation.PostSettings.DeleteRange(tx, pb.PostSettingsKey{Seq: gone.From}, pb.PostSettingsKey{Seq: gone.Through + 1})
	viewers.DeleteRange(tx, pb.PostViewersKey{Seq: gone.From}, pb.PostViewersKey{Seq: gone.Through + 1})
	for key := range tags.ScanRange(tx, pb.PostTagsKey{Seq: gone.From}, pb.PostTagsKey{Seq: gone.Through + 1}) {
		tx.Continue(&pb.UntagPageRequest{From: key.Seq, Through: gone.Through})
		break
	}
	return nil
}

// Package albums implements albums of images and videos in tribes and on pages. An album is a post, and
// each item is a separate row. conversation.AlbumFilter decides who can see an item. An album stores no counts, so the
// kernel can erase an uploader's items without this package.
//
// albums.go manages albums, items.go manages their items, and queries.go reads both. removal_requests.go
// hides an image that was reported by a user who appears in it. deletion.go cleans up after a deleted post or file.
package albums

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Feature is the albums feature.
var Feature = entity.Feature{Name: "albums", Parts: []entity.Part{
	conversation.Content(entityType, conversation.ContentRules{}), // Clients cannot send this entity type directly.
	entity.Command(create),
	entity.Command(change),
	entity.After(onMessageRevoked),
	entity.After(onMessagesExpired),
	entity.Command(clearPage),
	entity.Verify(pb.Kind_CONVERSATION, check),

	entity.Command(add),
	entity.Command(caption),
	entity.Command(remove),
	entity.Before(beforeRemoveReported),
	entity.Before(beforeRemove),
	entity.Command(sweepPage),
	entity.Before(beforeScrubFile),
	entity.Command(scrubPage),

	entity.Query(list),
	entity.Query(get),
	entity.Query(items),

	entity.Before(beforeFileReport),
	entity.Before(beforeFinishCase),
	entity.Command(setHidden),
}}

const (
	entityType = conversation.AlbumEntityType
	// maxTitleChars limits the length of an album title. It matches the limit for tribe names.
	maxTitleChars = 100
	// clearBatch limits the items deleted per Step. Each item can have two files to release.
	clearBatch = 100
)

var albums = entity.TableBy[pb.AlbumSettingsKey]()

func create(tx *entity.Tx, req *pb.CreateAlbumRequest) (*pb.CreateAlbumResponse, error) {
	me, err := conversation.RequireSender(tx)
	if err != nil {
		return nil, err
	}
	if !conversation.HasPosts(tx) {
		return nil, errAlbumsNotSupported
	}
	if err := conversation.RequireRight(tx, me, pb.Right_ADD_TO_ALBUMS); err != nil {
		return nil, err
	}
	if err := mayShare(tx, req.Shared); err != nil {
		return nil, err
	}
	about, err := findRelated(tx, req.About)
	if err != nil {
		return nil, err
	}
	content, err := titleContent(tx, req.Title)
	if err != nil {
		return nil, err
	}
	seq, err := conversation.PublishAbout(tx, &pb.MessageSent{Content: content}, req.Readers, about)
	if err != nil {
		return nil, err
	}
	albums.Put(tx, pb.AlbumSettingsKey{Seq: seq}, &pb.AlbumSettings{Shared: req.Shared, About: req.About})
	return &pb.CreateAlbumResponse{Seq: seq, At: tx.Now().UnixMilli()}, nil
}

// findRelated returns the post that a new album is about, or nil if seq is 0.
func findRelated(v entity.Viewer, seq uint64) (*entity.Event, error) {
	if seq == 0 {
		return nil, nil
	}
	post, _, err := conversation.Post(v, seq)
	if err == nil && albums.Has(v, pb.AlbumSettingsKey{Seq: seq}) {
		return nil, entity.ErrFieldInvalid.With("about", "must not be an album")
	}
	return post, err
}

func mayShare(v entity.Viewer, shared bool) error {
	if shared && conversation.Of(v).Type != pb.Conversation_TRIBE {
		return errPageAlbumNotShareable
	}
	return nil
}

// titleContent validates title and returns the content of the album's post.
func titleContent(v entity.Viewer, title string) (*pb.Content, error) {
	title = strings.TrimSpace(title)
	if n := utf8.RuneCountInString(title); n == 0 || n > maxTitleChars || strings.ContainsFunc(title, user.IsLayoutControl) {
		return nil, errInvalidAlbumTitle.With(maxTitleChars)
	}
	all := &pb.TextEntity{Type: entityType, Length: uint32(conversation.UTF16Units(title))}
	content := pb.TextContent(title, all)
	return content, conversation.ValidateContent(v, content, entityType)
}

// album combines an album's settings and post with the caller's access to it.
type album struct {
	*pb.AlbumSettings
	conversation.AlbumFilter
	post   *entity.Event
	reader *conversation.Reader
}

// find returns the album at seq, or errAlbumNotFound if it is missing or the caller cannot read it.
func find(v entity.Viewer, seq uint64) (album, error) {
	if a, ok := read(v, conversation.NewReader(v, v.Caller()), seq); ok {
		return a, nil
	}
	return album{}, errAlbumNotFound
}

func read(v entity.Viewer, reader *conversation.Reader, seq uint64) (album, bool) {
	row, ok := albums.Get(v, pb.AlbumSettingsKey{Seq: seq})
	if !ok {
		return album{}, false
	}
	post := v.Event(seq)
	if post == nil || !reader.CanOpen(post) {
		return album{}, false
	}
	return album{row, reader.AlbumFilter(seq), post, reader}, true
}

// isCreator reports whether the caller created the album, has not deleted it, and is still a member.
func (a album) isCreator() bool {
	return !a.IsDeleted && a.post.By != "" && a.post.By == a.reader.Member().GetUserId()
}

func change(tx *entity.Tx, req *pb.ChangeAlbumRequest) (*pb.ChangeAlbumResponse, error) {
	a, err := find(tx, req.Seq)
	if err != nil {
		return nil, err
	}
	if !a.isCreator() {
		return nil, errNotAlbumCreator
	}
	if _, err := conversation.RequireSender(tx); err != nil {
		return nil, err
	}
	row := proto.CloneOf(a.AlbumSettings)
	if req.Shared != nil {
		row.Shared = *req.Shared
	}
	if err := mayShare(tx, row.Shared); err != nil {
		return nil, err
	}
	if req.CoverId != nil {
		row.CoverId = *req.CoverId
		if row.CoverId != 0 {
			if _, err := a.item(tx, row.CoverId); err != nil {
				return nil, err
			}
		}
	}
	if req.Title != nil {
		content, err := titleContent(tx, *req.Title)
		if err != nil {
			return nil, err
		}
		conversation.EditContent(tx, a.post, content)
	}
	if row.Shared != a.Shared || row.CoverId != a.CoverId {
		albums.Put(tx, pb.AlbumSettingsKey{Seq: req.Seq}, row)
		tx.EmitAnonymous(&pb.AlbumChanged{Seq: req.Seq})
	}
	return &pb.ChangeAlbumResponse{}, nil
}

// check verifies that every album has a post and that its items are consistent.
func check(v *entity.View, report func(sentence string)) {
	for key, row := range albums.Scan(v, nil) {
		if v.Event(key.Seq) == nil {
			report(fmt.Sprintf("album %d has no post", key.Seq))
		}
		for item := range conversation.AlbumEntries.Scan(v, pb.AlbumEntryBySeq(key.Seq)) {
			if item.Id > row.LastId {
				report(fmt.Sprintf("item %d of album %d has an unassigned ID", item.Id, key.Seq))
			}
		}
	}
}

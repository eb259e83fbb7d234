package conversation

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Deleting a message never deletes what other users have attached to it. While it has replies or album items, the
// revoked message is a placeholder: it has no content, but still decides who can read them.

// IsPlaceholder reports whether e is a revoked message that still has replies or album items.
func IsPlaceholder(v entity.Viewer, e *entity.Event) bool {
	sent, _ := e.Body.(*pb.MessageSent)
	return sent.GetRevoked() && hasDependents(v, e.Seq)
}

func hasDependents(v entity.Viewer, seq uint64) bool {
	return Commented.Has(v, pb.CommentedPostKey{Seq: seq}) || HasPosts(v) && HasAlbumItems(v, seq)
}

// HasAlbumItems reports whether the post at seq is an album with at least one item.
func HasAlbumItems(v entity.Viewer, seq uint64) bool {
	return Albums.Has(v, pb.AlbumSettingsKey{Seq: seq}) && AlbumEntries.Any(v, pb.AlbumEntryBySeq(seq))
}

// CanOpen is like CanRead, but also accepts the placeholder of a post that the user could read. Public pages show no
// placeholders.
func (r *Reader) CanOpen(e *entity.Event) bool {
	if !IsPlaceholder(r.v, e) {
		return r.CanRead(e)
	}
	blank := *e
	blank.Body = &pb.MessageSent{Content: pb.TextContent("", &pb.TextEntity{Type: AlbumEntityType})} // Makes CanRead look for a related post.
	return !r.who.IsAnonymous() && (r.CanRead(&blank) || e.By == "" && r.wasChosen(e.Seq))
}

// wasChosen reports whether the user is a member whom the author of a restricted post chose as a reader. No other
// restricted audience is known once the author has been erased.
func (r *Reader) wasChosen(seq uint64) bool {
	row, _ := PostSettings.Get(r.v, pb.PostSettingsKey{Seq: seq})
	return isCurrent(r.member) && slices.Contains(row.GetChosen(), r.member.Number)
}

// PostOrPlaceholder is like Post, but also returns a placeholder.
func PostOrPlaceholder(v entity.Viewer, seq uint64) (*entity.Event, *pb.MessageSent, error) {
	if e := v.Event(seq); e != nil && NewReader(v, v.Caller()).CanOpen(e) {
		return e, e.Body.(*pb.MessageSent), nil
	}
	return nil, nil, ErrPostNotFound
}

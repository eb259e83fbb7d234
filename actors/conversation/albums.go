package conversation

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// MaxAlbumItemsPerCall limits the items that one call can add to an album. It matches the limit for a
// message.
const MaxAlbumItemsPerCall = maxAlbumItems

// AlbumEntries stores album items. Only the albums feature writes to it.
var AlbumEntries = entity.TableBy[pb.AlbumEntryKey]()

// AlbumFilter decides which items of one album are visible to a user who can read its post.
type AlbumFilter struct {
	reader  *Reader
	kind    pb.Readers_Kind // the audience to check with each uploader; 0 if the viewer sees only their own items
	creator string          // user ID of the album's creator; empty if erased

	Moderates bool // the viewer can remove any item, and sees all items regardless of blocks
	IsDeleted bool // the album's post is a placeholder
}

// AlbumFilter returns the filter for the album at seq. The viewer must be able to read its post.
func (r *Reader) AlbumFilter(seq uint64) AlbumFilter {
	post := r.v.Event(seq)
	b := AlbumFilter{reader: r, creator: post.By, IsDeleted: post.Body.(*pb.MessageSent).Revoked}
	row, _ := PostSettings.Get(r.v, pb.PostSettingsKey{Seq: seq})
	switch member := isCurrent(r.member); {
	case member && row.GetKind() > pb.Readers_MEMBERS: // The album is unmoderated, so minors see only items from friends.
		b.kind = pb.Readers_CHOSEN
	case member:
		b.kind = pb.Readers_MEMBERS
		b.Moderates = Can(r.v, r.member, pb.Right_DELETE_MESSAGES)
	case row.GetKind() == pb.Readers_PUBLIC && r.CanVisit(): // The only other reader is a creator who has left.
		b.kind = pb.Readers_PUBLIC
	}
	return b
}

// IsUploader reports whether the viewer added the item.
func (b AlbumFilter) IsUploader(entry *pb.AlbumEntry) bool {
	return entry.By == b.reader.member.GetNumber()
}

// SeesOthers reports whether the viewer can see items that other users added.
func (b AlbumFilter) SeesOthers() bool { return b.kind != 0 }

// Sees reports whether the item is visible to the viewer.
func (b AlbumFilter) Sees(entry *pb.AlbumEntry) bool {
	switch by := Name(b.reader.v, entry.By); {
	case by == "", b.IsDeleted && by == b.creator: // The item is being deleted.
		return false
	case b.IsUploader(entry) || b.Moderates:
		return true
	case b.kind == 0 || entry.HiddenBy != 0:
		return false
	case by == b.creator: // The creator's privacy rules were already checked for the post.
		return true
	case b.kind == pb.Readers_MEMBERS && b.creator == b.reader.who.User && !b.IsDeleted: // Ignore blocks, so that creators can remove any item from their album.
		return true
	default:
		return b.reader.authorAllows(by, b.kind, entry.At)
	}
}

// Prefetch prefetches the asks of Sees, without counting toward the Reader's QueryCount. Call it inside
// entity.Prefetch.
func (b AlbumFilter) Prefetch(entry *pb.AlbumEntry) {
	b.reader = b.reader.uncached()
	b.Sees(entry)
}

// InAlbum reports whether the album at seq contains the file ref in an item that the caller can see.
func InAlbum(v entity.Viewer, seq uint64, ref string) bool {
	if _, _, err := PostOrPlaceholder(v, seq); err != nil {
		return false
	}
	filter := NewReader(v, v.Caller()).AlbumFilter(seq)
	for _, entry := range AlbumEntries.Scan(v, pb.AlbumEntryBySeq(seq)) {
		if slices.Contains(Files(ContentOf(entry.Item)), ref) && filter.Sees(entry) {
			return true
		}
	}
	return false
}

// AlbumItem returns an album item, or ErrAlbumItemNotFound if it is missing or hidden from the caller. Items are
// reported individually, so that a case identifies the uploader, preserves the image and removes nothing else.
func AlbumItem(v entity.Viewer, key pb.AlbumEntryKey) (*pb.AlbumEntry, error) {
	if _, _, err := PostOrPlaceholder(v, key.Seq); err != nil {
		return nil, err
	}
	if entry, ok := AlbumEntries.Get(v, key); ok && NewReader(v, v.Caller()).AlbumFilter(key.Seq).Sees(entry) {
		return entry, nil
	}
	return nil, ErrAlbumItemNotFound
}

// ContentOf wraps an album's image or video as message content.
func ContentOf(item *pb.Album_Item) *pb.Content {
	if video := item.GetVideo(); video != nil {
		return &pb.Content{Type: &pb.Content_Video{Video: video}}
	}
	return &pb.Content{Type: &pb.Content_Image{Image: item.GetImage()}}
}

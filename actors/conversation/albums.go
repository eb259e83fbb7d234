package conversation

import (
	"slices"

	"kith/actors/entity"
	"kith/actors/pb"
)

// MaxAlbumItemsPerCall bounds the items that one call adds to an album: as many as a message has.
const MaxAlbumItemsPerCall = maxAlbum

// AlbumEntries has the items of albums. Only the feature albums writes them.
var AlbumEntries = entity.TableBy[pb.AlbumEntryKey]()

// AlbumFilter decides which items of one album are visible to a user who can read its post.
type AlbumFilter struct {
	reader  *Reader
	kind    pb.Readers_Kind // as which the people who have added items judge them; 0: they see only their own
	creator string          // user id of whoever has made the album; empty: they were erased

	Moderates bool // They can remove all items, and no block hides one from them.
}

// AlbumFilter returns the AlbumFilter of an album that the person reads.
func (r *Reader) AlbumFilter(seq uint64) AlbumFilter {
	b := AlbumFilter{reader: r, creator: r.v.Event(seq).By}
	row, _ := PostSettings.Get(r.v, pb.PostSettingsKey{Seq: seq})
	switch member := isCurrent(r.member); {
	case member && row.GetKind() > pb.Readers_MEMBERS: // No moderator reads it, so a minor sees only what friends have added.
		b.kind = pb.Readers_CHOSEN
	case member:
		b.kind, b.Moderates = pb.Readers_MEMBERS, Can(r.v, r.member, pb.Right_DELETE_MESSAGES)
	case row.GetKind() == pb.Readers_PUBLIC && r.CanVisit(): // Otherwise they have made the album, and have left.
		b.kind = pb.Readers_PUBLIC
	}
	return b
}

// IsUploader reports whether the person has added an item.
func (b AlbumFilter) IsUploader(entry *pb.AlbumEntry) bool {
	return entry.By == b.reader.member.GetNumber()
}

// SeesOthers reports whether the person can see any items but their own.
func (b AlbumFilter) SeesOthers() bool { return b.kind != 0 }

// Sees reports whether the person sees an item.
func (b AlbumFilter) Sees(entry *pb.AlbumEntry) bool {
	switch by := Name(b.reader.v, entry.By); {
	case by == "": // They are being erased.
		return false
	case b.IsUploader(entry) || b.Moderates:
		return true
	case b.kind == 0 || entry.Hidden:
		return false
	case by == b.creator: // They were asked about the post.
		return true
	case b.kind == pb.Readers_MEMBERS && b.creator == b.reader.who.User: // Otherwise a block would leave under their name what they cannot remove.
		return true
	default:
		return b.reader.authorAllows(by, b.kind, entry.At)
	}
}

// InAlbum reports whether the message at seq is an album in which the caller sees a file.
func InAlbum(v entity.Viewer, seq uint64, ref string) bool {
	if _, _, err := Post(v, seq); err != nil {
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

// AlbumItem returns an item that the caller sees.
func AlbumItem(v entity.Viewer, key pb.AlbumEntryKey) (*pb.AlbumEntry, error) {
	if _, _, err := Post(v, key.Seq); err != nil {
		return nil, err
	}
	if entry, ok := AlbumEntries.Get(v, key); ok && NewReader(v, v.Caller()).AlbumFilter(key.Seq).Sees(entry) {
		return entry, nil
	}
	return nil, ErrAlbumItemNotFound
}

// ContentOf returns an image or a video as the content of a message.
func ContentOf(item *pb.Album_Item) *pb.Content {
	if video := item.GetVideo(); video != nil {
		return &pb.Content{Type: &pb.Content_Video{Video: video}}
	}
	return &pb.Content{Type: &pb.Content_Image{Image: item.GetImage()}}
}

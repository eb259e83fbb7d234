package conversation

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// An album about a post, such as a meetup, has no readers that the post lacks. Its own audience is narrowed when either
// changes, so that every rule for restricted posts applies to it. Reader.CanRead also checks the post, because an
// audience cannot express the blocks of the post's author.

// AlbumEntityType is the text entity type that marks a post's text as an album title.
const AlbumEntityType = "album"

// Albums stores the settings of albums. Only the albums feature writes to it.
var Albums = entity.TableBy[pb.AlbumSettingsKey]()

// RelatedPost returns the post that e is about, or nil if e is not an album or that post no longer exists.
func RelatedPost(v entity.Viewer, e *entity.Event) *entity.Event {
	sent, _ := e.Body.(*pb.MessageSent)
	if marks := sent.GetContent().GetText().GetEntities(); len(marks) == 0 || marks[0].Type != AlbumEntityType {
		return nil
	}
	if album, _ := Albums.Get(v, pb.AlbumSettingsKey{Seq: e.Seq}); album.GetAbout() != 0 && MessageExists(v, album.About) {
		return v.Event(album.About)
	}
	return nil
}

// FitAudience narrows row, the settings of an album by creator, to the audience of post.
func FitAudience(v entity.Viewer, row *pb.PostSettings, creator string, post *entity.Event) {
	limit, _ := PostSettings.Get(v, pb.PostSettingsKey{Seq: post.Seq})
	kind := limit.GetKind()
	isOpen := row.Kind <= pb.Readers_MEMBERS
	switch {
	case kind == pb.Readers_PUBLIC:
		row.OnWeb = row.OnWeb && limit.OnWeb
		return
	case kind <= pb.Readers_MEMBERS && !isOpen, row.Kind == pb.Readers_ONLY_ME:
		return
	case (kind == pb.Readers_FRIENDS || kind == pb.Readers_FOLLOWERS) && creator == post.By && row.Kind == pb.Readers_CHOSEN:
		return // CanRead excludes the chosen readers who are not friends or followers.
	case kind <= pb.Readers_MEMBERS, kind != pb.Readers_CHOSEN && creator == post.By && (isOpen || row.Kind == kind):
		row.Kind = kind
	default:
		row.Chosen = knownReaders(v, limit, post, func(reader *pb.Member) bool {
			return reader.UserId != creator && (isOpen || slices.Contains(row.Chosen, reader.Number))
		})
		row.Kind = pb.Readers_CHOSEN
		if len(row.Chosen) == 0 {
			row.Kind = pb.Readers_ONLY_ME
		}
	}
	row.OnWeb = false
}

// knownReaders returns the sorted numbers of a restricted post's author and chosen readers that match wanted.
func knownReaders(v entity.Viewer, settings *pb.PostSettings, post *entity.Event, wanted func(*pb.Member) bool) (numbers []uint32) {
	ids := []string{post.By}
	for _, number := range settings.Chosen {
		ids = append(ids, Name(v, number))
	}
	for _, id := range ids {
		if m, _ := Member(v, id); m != nil && wanted(m) {
			numbers = append(numbers, m.Number)
		}
	}
	slices.Sort(numbers)
	return slices.Compact(numbers)
}

// PublishAbout is like Publish for an album about post, which may be nil.
func PublishAbout(tx *entity.Tx, message *pb.MessageSent, readers *pb.Readers, post *entity.Event) (uint64, error) {
	if post == nil {
		return Publish(tx, message, readers)
	}
	row := &pb.PostSettings{}
	if readers != nil {
		if err := SetReaders(tx, row, readers); err != nil {
			return 0, err
		}
	}
	FitAudience(tx, row, tx.Caller().User, post)
	return publish(tx, message, row), nil
}

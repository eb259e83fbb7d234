package posts

import (
	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	// maxAlbumsScanned limits the albums that one Step examines. They are not indexed by their post.
	maxAlbumsScanned = 500
	// maxAlbumsFitted limits the albums that one Step narrows. Each can read the rows of 100 chosen readers.
	maxAlbumsFitted = 3
)

func fitAlbums(tx *entity.Tx, req *pb.FitAlbumsRequest) (*pb.FitAlbumsResponse, error) {
	if conversation.MessageExists(tx, req.About) {
		fitAlbumsAfter(tx, req.About, req.After)
	}
	return &pb.FitAlbumsResponse{}, nil
}

// beforeRevoke narrows the albums whose stored audience is wider than their post's, because CanRead cannot check a
// deleted post. If the deletion fails, this is rolled back with it.
func beforeRevoke(tx *entity.Tx, req *pb.RevokeRequest) error {
	if conversation.IsRestrictedPost(tx, req.Seq) && conversation.MessageExists(tx, req.Seq) {
		fitAlbumsAfter(tx, req.Seq, req.Seq)
	}
	return nil
}

// fitAlbumsAfter narrows the albums about a post to its audience, starting after the given seq.
func fitAlbumsAfter(tx *entity.Tx, about, after uint64) {
	var related []uint64
	scanned := 0
	for key, album := range conversation.Albums.ScanAfter(tx, nil, pb.AlbumSettingsKey{Seq: after}) {
		if scanned == maxAlbumsScanned || len(related) == maxAlbumsFitted {
			tx.Continue(&pb.FitAlbumsRequest{About: about, After: after})
			break
		}
		scanned++
		after = key.Seq
		if album.About == about {
			related = append(related, key.Seq)
		}
	}
	for _, seq := range related {
		old := conversation.PostSettings.Edit(tx, pb.PostSettingsKey{Seq: seq})
		row := proto.CloneOf(old)
		conversation.FitAudience(tx, row, tx.Event(seq).By, tx.Event(about))
		if !proto.Equal(old, row) {
			conversation.UpdatePostSettings(tx, seq, row)
			tx.EmitAnonymous(&pb.PostChanged{Seq: seq})
		}
	}
}

// inheritsReaders reports whether post is an album whose chosen readers could reveal those of another user's post.
func inheritsReaders(v entity.Viewer, post *entity.Event) bool {
	related := conversation.RelatedPost(v, post)
	return related != nil && related.By != post.By && conversation.IsRestrictedPost(v, related.Seq)
}

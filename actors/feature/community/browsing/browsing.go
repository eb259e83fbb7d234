// Package browsing stores a user's favorite posts and browsing history. Both lists are private and hold
// only references to posts.
package browsing

import (
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature registers the Favourites and Browsing services.
var Feature = entity.Feature{Name: "browsing", Parts: []entity.Part{
	entity.Command(setFavourite),
	entity.Query(listFavourites),

	entity.Command(record),
	entity.Query(listBrowsed),
	entity.Command(pause),
	entity.Command(deleteBrowsed),
}}

var _ = policy.NewDuration("browsing_ttl", 90*24*time.Hour, policy.Setting[time.Duration]{Min: time.Hour, Max: 365 * 24 * time.Hour,
	About: "is how long a post or tribe stays in a user's browsing history."})

// The lists are not paginated, so each must fit in one frame.
const (
	maxFavourites  = 500
	maxBrowsed     = 300
	maxFolderChars = 32
)

var (
	favourites = entity.TableBy[pb.FavouriteKey]()
	browsed    = entity.TableBy[pb.BrowsingRecordKey]()
	paused     = entity.OneRow[pb.BrowsingPaused]()
)

// requireOwn validates the conversation ID and checks that the caller owns this user entity.
func requireOwn(tx *entity.Tx, conversation uint64) error {
	if conversation == 0 || conversation >= 1<<entity.NumberBits {
		return entity.ErrFieldInvalid.With("conversation_id", "must be the ID of a tribe or a page")
	}
	return user.Claim(tx, tx.Caller().User)
}

func setFavourite(tx *entity.Tx, req *pb.SetFavouriteRequest) (*pb.SetFavouriteResponse, error) {
	if err := requireOwn(tx, req.ConversationId); err != nil {
		return nil, err
	}
	key := pb.FavouriteKey{Conversation: req.ConversationId, Post: req.Seq}
	switch old, had := favourites.Get(tx, key); {
	case req.Seq == 0 || req.Seq >= 1<<entity.NumberBits:
		return nil, entity.ErrFieldInvalid.With("seq", "must be the seq of a post")
	case utf8.RuneCountInString(req.Folder) > maxFolderChars || strings.ContainsFunc(req.Folder, unicode.IsControl):
		return nil, errInvalidFavoritesFolder.With(maxFolderChars)
	case req.On == had && (!had || old.Folder == req.Folder):
		return &pb.SetFavouriteResponse{}, nil // Nothing changes, so there is no event.
	case !req.On:
		favourites.Delete(tx, key)
	case !had && len(user.KeysBeyondLatest(favourites.Scan(tx, nil), maxFavourites-1)) > 0:
		return nil, errTooManyFavorites.With(maxFavourites)
	default:
		favourites.Put(tx, key, &pb.Favourite{ConversationId: req.ConversationId, Seq: req.Seq, At: tx.Now().UnixMilli(), Folder: req.Folder})
	}
	tx.Emit(&pb.FavouritesChanged{})
	return &pb.SetFavouriteResponse{}, nil
}

func listFavourites(v *entity.View, _ *pb.ListFavouritesRequest) (*pb.ListFavouritesResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	return &pb.ListFavouritesResponse{Favourites: user.LatestFirst(favourites.Scan(v, nil))}, nil
}

// record emits no event and uses no request ID, because either would leave a trace after the user deletes
// the entry.
func record(tx *entity.Tx, req *pb.RecordBrowsingRequest) (*pb.RecordBrowsingResponse, error) {
	if err := requireOwn(tx, req.ConversationId); err != nil {
		return nil, err
	}
	if req.Seq >= 1<<entity.NumberBits {
		return nil, entity.ErrFieldInvalid.With("seq", "must be the seq of a post, or 0")
	}
	if paused.Has(tx) {
		return &pb.RecordBrowsingResponse{}, nil
	}
	key := pb.BrowsingRecordKey{Conversation: req.ConversationId, Post: req.Seq}
	if !browsed.Has(tx, key) {
		for _, oldest := range user.KeysBeyondLatest(browsed.Scan(tx, nil), maxBrowsed-1) {
			browsed.Delete(tx, oldest)
		}
	}
	browsed.Put(tx, key, &pb.BrowsingRecord{ConversationId: req.ConversationId, Seq: req.Seq, At: tx.Now().UnixMilli()})
	return &pb.RecordBrowsingResponse{}, nil
}

func listBrowsed(v *entity.View, _ *pb.ListBrowsedRequest) (*pb.ListBrowsedResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	return &pb.ListBrowsedResponse{Records: user.LatestFirst(browsed.Scan(v, nil)), Paused: paused.Has(v)}, nil
}

func pause(tx *entity.Tx, req *pb.PauseBrowsingRequest) (*pb.PauseBrowsingResponse, error) {
	if err := user.Claim(tx, tx.Caller().User); err != nil {
		return nil, err
	}
	switch {
	case req.Paused == paused.Has(tx):
	case req.Paused:
		paused.Put(tx, &pb.BrowsingPaused{At: tx.Now().UnixMilli()})
	default:
		paused.Delete(tx)
	}
	return &pb.PauseBrowsingResponse{}, nil
}

func deleteBrowsed(tx *entity.Tx, req *pb.DeleteBrowsedRequest) (*pb.DeleteBrowsedResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	if key := (pb.BrowsingRecordKey{Conversation: req.ConversationId, Post: req.Seq}); req.All {
		browsed.DeleteAll(tx, nil)
	} else if browsed.Has(tx, key) {
		browsed.Delete(tx, key)
	}
	return &pb.DeleteBrowsedResponse{}, nil
}

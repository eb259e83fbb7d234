package friends

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// Tags have to fit beside a name on a screen.
const (
	maxTags     = 10
	maxTagChars = 32 // Code points.
)

func tag(tx *entity.Tx, req *pb.TagFriendRequest) (*pb.TagFriendResponse, error) {
	other, err := find(tx, req.UserId)
	if err != nil {
		return nil, err
	}
	tags, err := normalizeTags(req.Tags)
	if err != nil {
		return nil, err
	}
	if !user.IsFriend(tx, other) {
		return nil, entity.Errorf(entity.NotFound, "this person is not your friend")
	}
	key := pb.FriendKey{User: other.Number}
	if f := user.Friends.Edit(tx, key); f.Starred != req.Starred || !slices.Equal(f.Tags, tags) {
		f.Starred, f.Tags = req.Starred, tags
		user.Friends.Put(tx, key, f)
		tx.Emit(&pb.FriendTagged{UserId: req.UserId})
	}
	return &pb.TagFriendResponse{}, nil
}

// normalizeTags returns tags as they are stored: sorted, each once, and without spaces around them.
func normalizeTags(tags []string) (tidied []string, err error) {
	if len(tags) > maxTags {
		return nil, entity.Errorf(entity.TooLarge, "a friend can have at most %d tags", maxTags)
	}
	for _, t := range tags {
		switch t = norm.NFC.String(strings.TrimSpace(t)); {
		case utf8.RuneCountInString(t) > maxTagChars:
			return nil, entity.Errorf(entity.TooLarge, "a tag has at most %d characters", maxTagChars)
		case !strings.ContainsFunc(t, unicode.IsGraphic) || strings.ContainsFunc(t, unicode.IsControl):
			return nil, entity.Errorf(entity.Invalid, "a tag must not be empty or contain control characters")
		}
		tidied = append(tidied, t)
	}
	slices.Sort(tidied)
	return slices.Compact(tidied), nil
}

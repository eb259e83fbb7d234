package friends

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// These limits keep tags short enough to display next to a name.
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
		return nil, errFriendNotFound
	}
	key := pb.FriendKey{User: other.Number}
	if f := user.Friends.Edit(tx, key); f.Starred != req.Starred || !slices.Equal(f.Tags, tags) {
		f.Starred = req.Starred
		f.Tags = tags
		user.Friends.Put(tx, key, f)
		tx.Emit(&pb.FriendTagged{UserId: req.UserId})
	}
	return &pb.TagFriendResponse{}, nil
}

// normalizeTags validates tags, and returns them trimmed, sorted and deduplicated.
func normalizeTags(tags []string) (tidied []string, err error) {
	if len(tags) > maxTags {
		return nil, errTooManyFriendTags.With(maxTags)
	}
	for _, t := range tags {
		t = norm.NFC.String(strings.TrimSpace(t))
		switch {
		case utf8.RuneCountInString(t) > maxTagChars:
			return nil, errFriendTagTooLong.With(maxTagChars)
		case !strings.ContainsFunc(t, unicode.IsGraphic) || strings.ContainsFunc(t, unicode.IsControl):
			return nil, errInvalidFriendTag
		}
		tidied = append(tidied, t)
	}
	slices.Sort(tidied)
	return slices.Compact(tidied), nil
}

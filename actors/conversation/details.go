package conversation

import (
	"cmp"
	"strings"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Limits on ChatDetails, which match Easemob's.
const (
	maxDescriptionChars  = 512
	maxAvatarURLBytes    = 1024
	maxChatMetadataBytes = 8 << 10
)

// chatDetails is separate from Info, which is read for every message and written for every join.
var chatDetails = entity.OneRow[pb.ChatDetails]()

// Details returns a copy of the conversation's app-defined details, or nil if it has none.
func Details(v entity.Viewer) *pb.ChatDetails {
	row, _ := chatDetails.Get(v)
	return row.CloneVT()
}

// UpdateDetails validates and stores the fields that are set in change, which may be nil. It reports whether
// a value changed.
func UpdateDetails(tx *entity.Tx, change *pb.ChatDetails) (bool, error) {
	isForbidden := func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }
	switch {
	case change == nil:
		return false, nil
	case utf8.RuneCountInString(change.GetDescription()) > maxDescriptionChars:
		return false, entity.ErrFieldTooLong.With("details.description", maxDescriptionChars)
	case len(change.GetAvatarUrl()) > maxAvatarURLBytes:
		return false, entity.ErrFieldTooLarge.With("details.avatar_url", maxAvatarURLBytes)
	case len(change.GetMetadata()) > maxChatMetadataBytes:
		return false, entity.ErrFieldTooLarge.With("details.metadata", maxChatMetadataBytes)
	case strings.ContainsFunc(change.GetDescription()+change.GetAvatarUrl()+change.GetMetadata(), isForbidden):
		return false, entity.ErrFieldInvalid.With("details", "must not contain control characters except whitespace")
	}
	old := chatDetails.Edit(tx)
	row := &pb.ChatDetails{
		Description: nilIfEmpty(cmp.Or(change.Description, old.Description)),
		AvatarUrl:   nilIfEmpty(cmp.Or(change.AvatarUrl, old.AvatarUrl)),
		Metadata:    nilIfEmpty(cmp.Or(change.Metadata, old.Metadata)),
	}
	switch {
	case proto.Equal(row, old):
		return false, nil
	case row.SizeVT() == 0:
		chatDetails.Delete(tx)
	default:
		chatDetails.Put(tx, row)
	}
	return true, nil
}

// DeleteDetails deletes the conversation's app-defined details, if any.
func DeleteDetails(tx *entity.Tx) {
	if chatDetails.Has(tx) {
		chatDetails.Delete(tx)
	}
}

func nilIfEmpty(s *string) *string {
	if s == nil || *s == "" {
		return nil
	}
	return s
}

package conversation

import (
	"bytes"
	"cmp"
	"encoding/json/jsontext"
	"strconv"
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

const (
	// maxMetadataDepth limits the nesting of JSON metadata, because every member's app parses it, often recursively.
	maxMetadataDepth = 32
	// maxCustomTypeBytes keeps the cached summaries of a user's chats small.
	maxCustomTypeBytes = 64
	// externalIDHashBytes is enough to make collisions negligible, unlike the 52 bits of a conversation's number.
	externalIDHashBytes = 16
)

// chatDetails is separate from Info, which is read for every message and written for every join.
var chatDetails = entity.OneRow[pb.ChatDetails]()

// Details returns a copy of the conversation's app-defined details, or nil if it has none.
func Details(v entity.Viewer) *pb.ChatDetails {
	row, _ := chatDetails.Get(v)
	return row.CloneVT()
}

// CustomType returns the conversation's app-defined type, or "".
func CustomType(v entity.Viewer) string {
	if !IsManaged(Of(v)) { // Saves a read for each direct chat in a list.
		return ""
	}
	row, _ := chatDetails.Get(v)
	return row.GetCustomType()
}

// SetExternalID stores the external ID of a new conversation, whose number the kernel has derived from it.
func SetExternalID(tx *entity.Tx, id string) {
	info := Info.Edit(tx)
	info.ExternalIdHash = hashExternalID(&tx.View, id)
	Info.Put(tx, info)
	chatDetails.Put(tx, &pb.ChatDetails{ExternalId: &id})
}

// HasExternalID reports whether the conversation was created with an external ID, even if its details have been deleted.
func HasExternalID(v *entity.View, id string) bool {
	return bytes.Equal(Of(v).GetExternalIdHash(), hashExternalID(v, id))
}

func hashExternalID(v *entity.View, id string) []byte {
	return v.KeyedHash("external id check", id)[:externalIDHashBytes]
}

// UpdateDetails validates and stores the fields that are set in change, which may be nil. It reports whether
// a value changed.
func UpdateDetails(tx *entity.Tx, change *pb.ChatDetails) (bool, error) {
	if change == nil {
		return false, nil
	}
	old := chatDetails.Edit(tx)
	if err := validateDetails(tx.Caller(), change, old); err != nil {
		return false, err
	}
	row := &pb.ChatDetails{
		Description: nilIfEmpty(cmp.Or(change.Description, old.Description)),
		AvatarUrl:   nilIfEmpty(cmp.Or(change.AvatarUrl, old.AvatarUrl)),
		Metadata:    nilIfEmpty(cmp.Or(change.Metadata, old.Metadata)),
		CustomType:  nilIfEmpty(cmp.Or(change.CustomType, old.CustomType)),
		ExternalId:  old.ExternalId,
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

// validateDetails accepts unchanged values of the protected fields, so that a client can send back the details that it read.
func validateDetails(by entity.Caller, change, old *pb.ChatDetails) error {
	isForbidden := func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }
	switch {
	case utf8.RuneCountInString(change.GetDescription()) > maxDescriptionChars:
		return entity.ErrFieldTooLong.With("details.description", maxDescriptionChars)
	case len(change.GetAvatarUrl()) > maxAvatarURLBytes:
		return entity.ErrFieldTooLarge.With("details.avatar_url", maxAvatarURLBytes)
	case len(change.GetMetadata()) > maxChatMetadataBytes:
		return entity.ErrFieldTooLarge.With("details.metadata", maxChatMetadataBytes)
	case strings.ContainsFunc(change.GetDescription()+change.GetAvatarUrl()+change.GetMetadata(), isForbidden):
		return entity.ErrFieldInvalid.With("details", "must not contain control characters except whitespace")
	case change.GetMetadata() != old.GetMetadata() && isNestedTooDeeply(change.GetMetadata()):
		return errMetadataTooDeep.With(maxMetadataDepth)
	case change.ExternalId != nil && change.GetExternalId() != old.GetExternalId():
		return entity.ErrFieldInvalid.With("details.external_id", "can be set only by Groups.Create, and cannot be changed")
	case change.CustomType == nil || change.GetCustomType() == old.GetCustomType():
		return nil
	case by.Key() == "":
		return entity.ErrFieldInvalid.With("details.custom_type", "requires a server key")
	}
	return ValidateCustomType("details.custom_type", change.GetCustomType())
}

// ValidateCustomType returns an error unless customType is empty or a valid custom type. field names it in the error.
func ValidateCustomType(field, customType string) error {
	if customType != "" && !entity.ValidLabel(customType, maxCustomTypeBytes) {
		return entity.ErrFieldInvalid.With(field, "must be at most "+strconv.Itoa(maxCustomTypeBytes)+" bytes of printable UTF-8, without spaces")
	}
	return nil
}

// isNestedTooDeeply reports whether a JSON parser would exceed maxMetadataDepth in text before it finds an error.
func isNestedTooDeeply(text string) bool {
	d := jsontext.NewDecoder(strings.NewReader(text), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	for d.StackDepth() <= maxMetadataDepth {
		if _, err := d.ReadToken(); err != nil {
			return false
		}
	}
	return true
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

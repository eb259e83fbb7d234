package profiles

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Custom fields are part of every card, and a reply can have 100 cards.
const (
	// maxCustomFields limits the number of a user's custom fields.
	maxCustomFields = 16
	// maxCustomFieldsBytes limits the total size of their keys and values.
	maxCustomFieldsBytes = 512
)

// customFieldKey matches keys that are identifiers in most languages.
var customFieldKey = regexp.MustCompile(`^\w{1,32}$`)

// mergeCustomFields returns old with the changes applied, sorted by key. An empty value deletes its field.
func mergeCustomFields(old, changes []*pb.CustomField) (merged []*pb.CustomField, err error) {
	values := map[string]string{}
	for _, f := range slices.Concat(old, changes) {
		switch {
		case !customFieldKey.MatchString(f.Key):
			return nil, entity.ErrFieldInvalid.With("custom_fields.key", "must be 1 to 32 ASCII letters, digits and underscores")
		case strings.ContainsFunc(f.Value, unicode.IsControl):
			return nil, entity.ErrFieldInvalid.With("custom_fields.value", "must not contain control characters")
		}
		values[f.Key] = f.Value
	}
	size := 0
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if value := values[key]; value != "" {
			merged = append(merged, &pb.CustomField{Key: key, Value: value})
			size += len(key) + len(value)
		}
	}
	switch {
	case len(merged) > maxCustomFields:
		return nil, entity.ErrTooManyItems.With("custom_fields", maxCustomFields)
	case size > maxCustomFieldsBytes:
		return nil, entity.ErrFieldTooLarge.With("custom_fields", maxCustomFieldsBytes)
	}
	return merged, nil
}

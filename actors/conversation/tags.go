package conversation

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"kith/actors/entity"
)

// Tribes and pages have tags, by which strangers find them.

const (
	// MaxTags is as many tags as fit on a card.
	MaxTags = 10
	// maxTagChars is a few words.
	maxTagChars = 30
)

// NormalizeTags returns tags in lower case, each once. If there are too many, it stops after one more than is allowed.
func NormalizeTags(given []string) (tags []string) {
	for _, tag := range given {
		if tag = strings.ToLower(strings.Join(strings.Fields(tag), " ")); !slices.Contains(tags, tag) && len(tags) <= MaxTags {
			tags = append(tags, tag)
		}
	}
	return tags
}

// ValidateTags checks each of some tags, but not their number.
func ValidateTags(tags []string) error {
	odd := func(r rune) bool { return !unicode.In(r, unicode.L, unicode.M, unicode.N) && r != '-' && r != ' ' }
	for _, tag := range tags {
		if tag == "" || utf8.RuneCountInString(tag) > maxTagChars || strings.ContainsFunc(tag, odd) {
			return entity.Errorf(entity.Invalid, "a tag has 1 to %d letters, digits, hyphens or spaces", maxTagChars)
		}
	}
	return nil
}

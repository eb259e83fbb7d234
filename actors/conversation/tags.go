package conversation

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Tags help users discover tribes and pages.

const (
	// MaxTags limits the tags of a tribe or page to the number that fits on a card.
	MaxTags = 10
	// maxTagChars limits a tag to a few words.
	maxTagChars = 30
)

// NormalizeTags lowercases tags, collapses whitespace and removes duplicates. It returns at most MaxTags+1
// tags, so that callers can detect an excess.
func NormalizeTags(given []string) (tags []string) {
	for _, tag := range given {
		tag = strings.ToLower(strings.Join(strings.Fields(tag), " "))
		if !slices.Contains(tags, tag) && len(tags) <= MaxTags {
			tags = append(tags, tag)
		}
	}
	return tags
}

// ValidateTags checks the length and characters of each tag. It does not check the number of tags.
func ValidateTags(tags []string) error {
	odd := func(r rune) bool { return !unicode.In(r, unicode.L, unicode.M, unicode.N) && r != '-' && r != ' ' }
	for _, tag := range tags {
		if tag == "" || utf8.RuneCountInString(tag) > maxTagChars || strings.ContainsFunc(tag, odd) {
			return errInvalidTag.With(maxTagChars)
		}
	}
	return nil
}

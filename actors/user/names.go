package user

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
)

var maxNameChars = policy.NewInt("max_person_name_chars", 64, policy.Setting[int]{Unit: "code points", Min: 1, Max: 255,
	About: "limits the length of a user's first name and of their last name. The default matches Telegram."})

// ValidateNames checks the length and characters of a first and last name. Either may be empty.
func ValidateNames(g policy.Provider, first, last string) error {
	most := maxNameChars.Of(g)
	switch {
	case utf8.RuneCountInString(first) > most || utf8.RuneCountInString(last) > most:
		return errUserNameTooLong.With(most)
	case strings.ContainsFunc(first+last, unicode.IsControl):
		return errNameHasControlCharacters
	}
	return nil
}

// ValidateOwnNames is a stricter ValidateNames for names that other users see. It also rejects layout
// control characters and an invisible first name.
func ValidateOwnNames(g policy.Provider, first, last string) error {
	switch {
	case strings.ContainsFunc(first+last, IsLayoutControl):
		return errNameHasControlCharacters
	case !strings.ContainsFunc(first, isVisibleRune):
		return errNameNotVisible
	}
	return ValidateNames(g, first, last)
}

// IsLayoutControl reports whether r is a control character, a line or paragraph separator, or the
// right-to-left override.
func IsLayoutControl(r rune) bool {
	const rightToLeftOverride = '\u202e'
	return unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp) || r == rightToLeftOverride
}

func isVisibleRune(r rune) bool {
	return !unicode.In(r, unicode.Z, unicode.Cf, unicode.M, unicode.Other_Default_Ignorable_Code_Point)
}

// maxReasonChars limits a moderation reason to a few sentences.
const maxReasonChars = 500

// ValidateReason checks that the reason for a moderation decision is a non-blank line of at most 500
// characters.
func ValidateReason(reason string) error {
	switch {
	case strings.TrimSpace(reason) == "":
		return errModerationReasonRequired
	case utf8.RuneCountInString(reason) > maxReasonChars:
		return entity.ErrFieldTooLong.With("reason", maxReasonChars)
	case strings.ContainsFunc(reason, unicode.IsControl):
		return entity.ErrFieldInvalid.With("reason", "must not contain control characters")
	}
	return nil
}

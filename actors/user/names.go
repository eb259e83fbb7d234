package user

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"kith/actors/entity"
	"kith/actors/policy"
)

var maxNameChars = policy.NewInt("max_person_name_chars", 64, policy.Setting[int]{Unit: "code points", Min: 1, Max: 255,
	About: "bounds a person's first name, and their last name. 64, as in Telegram."})

// ValidateNames returns an error if somebody cannot have these names. Either may be empty.
func ValidateNames(g policy.Provider, first, last string) error {
	most := maxNameChars.Of(g)
	switch {
	case utf8.RuneCountInString(first) > most || utf8.RuneCountInString(last) > most:
		return entity.Errorf(entity.TooLarge, "first and last name have at most %d characters each", most)
	case strings.ContainsFunc(first+last, unicode.IsControl):
		return entity.Errorf(entity.Invalid, "names must not contain control characters")
	}
	return nil
}

// ValidateOwnNames is stricter, because other people read these names.
func ValidateOwnNames(g policy.Provider, first, last string) error {
	switch {
	case strings.ContainsFunc(first+last, IsLayoutControl):
		return entity.Errorf(entity.Invalid, "names must not contain control characters")
	case !strings.ContainsFunc(first, isVisibleRune):
		return entity.Errorf(entity.Invalid, "a name needs a character that can be seen")
	}
	return ValidateNames(g, first, last)
}

// IsLayoutControl reports whether a character breaks the line, or turns the text after it around.
func IsLayoutControl(r rune) bool {
	const rightToLeftOverride = '\u202e'
	return unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp) || r == rightToLeftOverride
}

func isVisibleRune(r rune) bool {
	return !unicode.In(r, unicode.Z, unicode.Cf, unicode.M, unicode.Other_Default_Ignorable_Code_Point)
}

// maxReasonChars is the longest reason in characters: a few sentences.
const maxReasonChars = 500

// ValidateReason returns an error if a text cannot be the reason for a decision about somebody.
func ValidateReason(reason string) error {
	switch {
	case strings.TrimSpace(reason) == "":
		return entity.Errorf(entity.Invalid, "this needs a reason")
	case utf8.RuneCountInString(reason) > maxReasonChars:
		return entity.Errorf(entity.TooLarge, "a reason has at most %d characters", maxReasonChars)
	case strings.ContainsFunc(reason, unicode.IsControl):
		return entity.Errorf(entity.Invalid, "a reason must not contain control characters")
	}
	return nil
}

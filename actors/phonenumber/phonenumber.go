// Package phonenumber normalizes phone numbers and numeric codes as people type or paste them.
// Sign-in, contacts, profiles and token claims all use it, so every spelling of a number has the
// same hash. The numbering plans come from libphonenumber, so update it when a country changes the
// length of its numbers.
package phonenumber

import (
	"strconv"
	"strings"
	"unicode"

	"github.com/nyaruka/phonenumbers/v2"
	"golang.org/x/text/width"
)

// MinDigits and MaxDigits limit the length of a number, including its country calling code.
// The maximum is from ITU-T E.164.
const MinDigits, MaxDigits = 7, 15

// Parse returns the E.164 digits of an international number: 442079460123 for "+44 (0)20 7946 0123".
// It accepts the spellings that [Compact] does, and drops a national trunk prefix. It returns 0 and
// false if text has no plus sign, has letters or an extension, or has an impossible length for its
// country. It does not check that the range is assigned, because new ranges open between releases.
func Parse(text string) (digits uint64, ok bool) { return ParseIn(text, 0) }

// ParseIn is like [Parse], but also accepts a number as it is dialed in the country with
// callingCode, such as "020 7946 0123" or "00 49 30 23125101" for 44.
func ParseIn(text string, callingCode uint32) (digits uint64, ok bool) {
	text = Compact(text)
	if !IsDigits(strings.TrimPrefix(text, "+")) { // The library would turn letters into keypad digits.
		return 0, false
	}
	if national, ok := strings.CutPrefix(text, "+521"); ok { // Address books still have Mexico's former mobile prefix.
		text = "+52" + national
	}
	number, err := phonenumbers.Parse(text, phonenumbers.GetRegionCodeForCountryCode(int(callingCode)))
	// IsPossibleNumber would also accept a local number without its area code.
	if err != nil || phonenumbers.IsPossibleNumberWithReason(number) != phonenumbers.IS_POSSIBLE {
		return 0, false
	}
	e164 := strings.TrimPrefix(phonenumbers.Format(number, phonenumbers.E164), "+")
	if len(e164) < MinDigits || len(e164) > MaxDigits {
		return 0, false
	}
	digits, err = strconv.ParseUint(e164, 10, 64)
	return digits, err == nil
}

// Format returns the result of [Parse] in E.164 form, such as "+442079460123".
func Format(digits uint64) string { return "+" + strconv.FormatUint(digits, 10) }

// IsCallingCode reports whether code is an assigned country calling code, such as 44.
func IsCallingCode(code uint32) bool {
	return phonenumbers.GetRegionCodeForCountryCode(int(code)) != unknownRegion
}

// IsDigits reports whether text contains only ASCII digits.
func IsDigits(text string) bool { return strings.Trim(text, "0123456789") == "" }

// separators group digits, as spaces and dashes do. Japanese input methods produce the last three
// for the keys "-", "/" and ".".
const separators = "()[]./·ー・。"

// Compact converts full-width characters and the decimal digits of any script to ASCII. It removes
// spaces, dashes, brackets, dots, slashes and invisible format characters, and keeps everything else.
func Compact(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.IsDigit(r):
			return asciiDigit(r)
		case unicode.In(r, unicode.White_Space, unicode.Dash, unicode.Cf), strings.ContainsRune(separators, r):
			return -1
		}
		return r
	}, width.Fold.String(text))
}

// asciiDigit relies on Unicode encoding each set of decimal digits as a run from 0 to 9. The library's
// NormalizeDigitsOnly converts only Arabic, Persian and full-width digits.
func asciiDigit(r rune) rune {
	first := r
	for unicode.IsDigit(first - 1) {
		first--
	}
	return '0' + (r-first)%10
}

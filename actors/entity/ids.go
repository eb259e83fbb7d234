package entity

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Length limits for client-supplied ids, which appear in row keys and log lines.
const (
	MaxUserIDBytes    = 64
	MaxDeviceBytes    = 64
	MaxRequestIDBytes = 64
)

// Descriptions of the id formats, for error messages.
const (
	UserIDRule = "a user id must be 1 to 64 bytes of printable UTF-8, without spaces or colons"
	DeviceRule = "a device id must be 1 to 64 bytes of printable UTF-8, without spaces"
)

// ValidUserID reports whether id satisfies UserIDRule. Colons are reserved as separators in channel names,
// and invisible characters would allow lookalike ids.
func ValidUserID(id string) bool {
	return len(id) <= MaxUserIDBytes && printable(id) && !strings.Contains(id, ":")
}

// ValidDevice reports whether id satisfies DeviceRule.
func ValidDevice(id string) bool {
	return len(id) <= MaxDeviceBytes && printable(id)
}

// DeviceName returns a device's display name, or "" if model and os are both empty.
func DeviceName(model, os string) string { return strings.Trim(model+", "+os, ", ") }

// ValidRequestID reports whether id is at most 64 bytes of UTF-8 without NUL. An empty id is valid, but such a request is
// not safe to retry.
func ValidRequestID(id string) bool {
	return len(id) <= MaxRequestIDBytes && utf8.ValidString(id) && strings.IndexByte(id, 0) < 0
}

// printable reports whether s is non-empty and contains only visible characters. It rejects U+FFFD, which
// indicates invalid UTF-8.
func printable(s string) bool {
	for _, r := range s {
		if r == utf8.RuneError || r == ' ' || !unicode.IsPrint(r) {
			return false
		}
	}
	return s != ""
}

// Truncate shortens text to at most limit bytes without splitting a UTF-8 sequence.
func Truncate(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	for limit > 0 && !utf8.RuneStart(text[limit]) {
		limit--
	}
	return text[:max(limit, 0)]
}

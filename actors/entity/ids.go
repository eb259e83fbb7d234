package entity

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Limits of the ids that clients and tokens contain. They are in the keys of rows and in log
// lines, so they must be short.
const (
	MaxUserIDBytes    = 64
	MaxDeviceBytes    = 64
	MaxRequestIDBytes = 64
)

// The rules below as sentences, for error messages.
const (
	UserIDRule    = "a user id must be 1 to 64 bytes of printable UTF-8, without spaces or colons"
	DeviceRule    = "a device id must be 1 to 64 bytes of printable UTF-8, without spaces"
	RequestIDRule = "a request id has at most 64 bytes of UTF-8 and no zero byte"
)

// ValidUserID reports whether id can be the id of a user (UserIDRule). A colon separates the
// parts of a channel's name. Invisible characters would make two ids look the same.
func ValidUserID(id string) bool {
	return len(id) <= MaxUserIDBytes && printable(id) && !strings.Contains(id, ":")
}

// ValidDevice reports whether id can be the id of a device (DeviceRule).
func ValidDevice(id string) bool {
	return len(id) <= MaxDeviceBytes && printable(id)
}

// DeviceName returns what people recognize a device by, or "".
func DeviceName(model, os string) string { return strings.Trim(model+", "+os, ", ") }

// ValidRequestID reports whether id can be a request id (RequestIDRule). It may be empty:
// then the request cannot be retried safely.
func ValidRequestID(id string) bool {
	return len(id) <= MaxRequestIDBytes && utf8.ValidString(id) && strings.IndexByte(id, 0) < 0
}

// printable reports whether s is not empty and has only visible characters. The replacement
// character is refused, because it stands for invalid bytes.
func printable(s string) bool {
	for _, r := range s {
		if r == utf8.RuneError || r == ' ' || !unicode.IsPrint(r) {
			return false
		}
	}
	return s != ""
}

// Truncate returns the longest beginning of a text that has at most most bytes and only whole characters.
func Truncate(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	for limit > 0 && !utf8.RuneStart(text[limit]) {
		limit--
	}
	return text[:max(limit, 0)]
}

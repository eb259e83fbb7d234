package clusterpb

import (
	"strings"
	"time"
)

// Map converts each element of a slice. It returns nil for an empty slice.
func Map[From, To any](all []From, convert func(From) To) (converted []To) {
	for _, v := range all {
		converted = append(converted, convert(v))
	}
	return converted
}

// MapValues converts each value of a map. It returns nil for an empty map.
func MapValues[K comparable, From, To any](all map[K]From, convert func(From) To) map[K]To {
	if len(all) == 0 {
		return nil
	}
	converted := make(map[K]To, len(all))
	for k, v := range all {
		converted[k] = convert(v)
	}
	return converted
}

// ConvertKeys changes the type of a map's keys, which are the IDs of replica sets. It returns nil for an empty map.
func ConvertKeys[To, From uint16 | uint32](all map[From]uint64) map[To]uint64 {
	if len(all) == 0 {
		return nil
	}
	converted := make(map[To]uint64, len(all))
	for k, v := range all {
		converted[To(k)] = v
	}
	return converted
}

// Text replaces invalid UTF-8, which a string field cannot hold. Use it for text from outside, such as errors.
func Text(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }

// TimeToProto returns t in Unix nanoseconds, or 0 for the zero time.
func TimeToProto(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixNano()
}

// TimeFromProto is the inverse of TimeToProto. The result is in UTC.
func TimeFromProto(ns int64) time.Time {
	if ns == 0 {
		return time.Time{}
	}
	return time.Unix(0, ns).UTC()
}

package conversation

import (
	"encoding/base64"
	"encoding/binary"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// CalendarPath is the URL path prefix of calendar feeds.
const CalendarPath = "/calendar/"

// CalendarSecretBytes is the length of the secret in a calendar URL.
const CalendarSecretBytes = 16

// A CalendarAddress identifies a calendar feed. The meetups feature encodes it in a URL, and the gateway
// parses it.
type CalendarAddress struct {
	Owner  entity.Ref
	Tribe  uint64 // 0 selects all of the owner's meetups
	Secret [CalendarSecretBytes]byte
}

// calendarBytes is the binary layout of a CalendarAddress in a URL path.
type calendarBytes struct {
	Tenant      uint32
	User, Tribe uint64
	Secret      [CalendarSecretBytes]byte
}

// Path returns the calendar's URL path.
func (a CalendarAddress) Path() string {
	// Cannot fail for a fixed-size struct.
	packed, _ := binary.Append(nil, binary.BigEndian, calendarBytes{uint32(a.Owner.Tenant), a.Owner.ID, a.Tribe, a.Secret})
	return CalendarPath + base64.RawURLEncoding.EncodeToString(packed) + ".ics"
}

// ParseCalendarPath parses a path produced by Path, and reports whether it is valid.
func ParseCalendarPath(path string) (a CalendarAddress, ok bool) {
	var b calendarBytes
	packed, err := base64.RawURLEncoding.DecodeString(strings.TrimSuffix(strings.TrimPrefix(path, CalendarPath), ".ics"))
	if err == nil {
		_, err = binary.Decode(packed, binary.BigEndian, &b)
	}
	a = CalendarAddress{entity.Ref{Tenant: entity.Tenant(b.Tenant), Kind: pb.Kind_USER, ID: b.User}, b.Tribe, b.Secret}
	return a, err == nil && a.Path() == path && b.User != 0 && b.User < 1<<entity.NumberBits
}

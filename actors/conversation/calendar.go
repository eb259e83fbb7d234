package conversation

import (
	"encoding/base64"
	"encoding/binary"
	"strings"

	"kith/actors/entity"
	"kith/actors/pb"
)

// CalendarPath is the beginning of the path of every calendar.
const CalendarPath = "/calendar/"

// CalendarSecretBytes is the length of the secret in the address of a calendar.
const CalendarSecretBytes = 16

// A CalendarAddress says whose calendar a program wants. The feature meetups gives it out, and the gateway reads it.
type CalendarAddress struct {
	Owner  entity.Ref
	Tribe  uint64 // 0: all of their own meetups
	Secret [CalendarSecretBytes]byte
}

// calendarBytes is an address as it is in a path.
type calendarBytes struct {
	Tenant      uint32
	User, Tribe uint64
	Secret      [CalendarSecretBytes]byte
}

// Path returns the address on this server.
func (a CalendarAddress) Path() string {
	packed, _ := binary.Append(nil, binary.BigEndian, calendarBytes{uint32(a.Owner.Tenant), a.Owner.ID, a.Tribe, a.Secret}) // Its size is fixed.
	return CalendarPath + base64.RawURLEncoding.EncodeToString(packed) + ".ics"
}

// ParseCalendarPath is the reverse of Path.
func ParseCalendarPath(path string) (a CalendarAddress, ok bool) {
	var b calendarBytes
	packed, err := base64.RawURLEncoding.DecodeString(strings.TrimSuffix(strings.TrimPrefix(path, CalendarPath), ".ics"))
	if err == nil {
		_, err = binary.Decode(packed, binary.BigEndian, &b)
	}
	a = CalendarAddress{entity.Ref{Tenant: entity.Tenant(b.Tenant), Kind: pb.Kind_USER, ID: b.User}, b.Tribe, b.Secret}
	return a, err == nil && a.Path() == path && b.User != 0 && b.User < 1<<entity.NumberBits
}

package entity

import "fmt"

// A Code classifies an Error for programs. codeTable has its HTTP status and its number in
// Centrifuge's protocol.
type Code uint8

// Only append: the numbers are in stored rows and in clients.
const (
	Internal     Code = iota // A bug, or the store has failed. Nothing was done. Details are only in the server's log.
	Invalid                  // The request is malformed, or a field has an invalid value.
	Unauthorized             // There is no valid token.
	Denied                   // The caller has no permission.
	NotFound                 // It does not exist, or the caller may not know that it does.
	Conflict                 // It contradicts the current state, for instance another body for the same request id.
	TooLarge                 // It exceeds a limit, which the message names.
	Expired                  // It is too late for this.
	Exhausted                // There were too many requests just now. Clients retry by themselves, so a quota is TooLarge.
	Overloaded               // The server is overloaded and did nothing. Try again with the same request id.
	Unsupported              // There is no such method or media type.
	Damaged                  // The disk has damaged the stored data. Only a backup has it.
	Unknown                  // The command may have been executed, but its result was lost or late. Try again with the same request id.
	Restricted               // The user does not meet a requirement of the tenant yet: see Devices.Requirements.
	codes
)

// codeTable has what clients see of each code. Wire codes below 400 are Centrifuge's; the
// others are from its range for applications.
var codeTable = [codes]struct {
	name string
	http int
	wire uint32
}{
	Internal:     {"internal", 500, 100},
	Invalid:      {"invalid", 400, 107},
	Unauthorized: {"unauthorized", 401, 101},
	Denied:       {"denied", 403, 103},
	NotFound:     {"not_found", 404, 404},
	Conflict:     {"conflict", 409, 409},
	TooLarge:     {"too_large", 413, 413},
	Expired:      {"expired", 410, 410},
	Exhausted:    {"exhausted", 429, 111},
	Overloaded:   {"overloaded", 503, 503},
	Unsupported:  {"unsupported", 404, 104},
	Damaged:      {"damaged", 500, 500},
	Unknown:      {"unknown", 504, 504},
	Restricted:   {"restricted", 403, 451},
}

func (c Code) String() string {
	if c >= codes {
		return fmt.Sprintf("code(%d)", uint8(c))
	}
	return codeTable[c].name
}

// HTTP returns the HTTP status of the code.
func (c Code) HTTP() int { return codeTable[c].http }

// Wire returns the code in a Centrifuge reply.
func (c Code) Wire() uint32 { return codeTable[c].wire }

// CodeOfWire returns the code with a number in Centrifuge's protocol, and whether there is
// one.
func CodeOfWire(n uint32) (Code, bool) {
	return findCode(func(c Code) bool { return c.Wire() == n })
}

// CodeOfName returns the code with a name, and whether there is one.
func CodeOfName(name string) (Code, bool) {
	return findCode(func(c Code) bool { return c.String() == name })
}

func findCode(is func(Code) bool) (Code, bool) {
	for c := range codes {
		if is(c) {
			return c, true
		}
	}
	return Internal, false
}

// Temporary reports whether the same request may succeed later.
func (c Code) Temporary() bool {
	return c == Internal || c == Exhausted || c == Overloaded || c == Unknown
}

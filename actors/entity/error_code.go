package entity

import "fmt"

// A Code is the general category of an Error. It determines the HTTP status and the Centrifuge error code.
type Code uint8

// Error codes. Add new codes at the end, because stored rows and clients depend on the values.
const (
	Internal     Code = iota // A server bug or storage failure. The request had no effect. Details are in the server log.
	Invalid                  // The request is malformed, or a field has an invalid value.
	Unauthorized             // The token is missing or invalid.
	Denied                   // The caller lacks the required permission.
	NotFound                 // The resource does not exist, or is hidden from the caller.
	Conflict                 // The request conflicts with the current state, for example by reusing a request id.
	TooLarge                 // The request exceeds a limit or quota, which the message states.
	Expired                  // The resource has expired, or the time limit for the action has passed.
	Exhausted                // A rate limit was exceeded. Clients retry automatically, so long-term quotas use another code.
	Overloaded               // The server is overloaded and did not run the request. Retry with the same request id.
	Unsupported              // The method or media type is not supported.
	Damaged                  // Stored data is corrupt, and must be restored from a backup.
	Unknown                  // The command may have run, but its result was lost or timed out. Retry with the same request id.
	Restricted               // The user has not yet met one of the tenant's requirements. See Devices.Requirements.
	codes
)

// codeTable maps each Code to its client-visible forms. Wire codes below 400 are defined by Centrifuge.
// The rest are in its application range.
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

// Wire returns the error code used in Centrifuge replies.
func (c Code) Wire() uint32 { return codeTable[c].wire }

// CodeOfWire is the inverse of Code.Wire. It returns false for an unknown number.
func CodeOfWire(n uint32) (Code, bool) {
	return findCode(func(c Code) bool { return c.Wire() == n })
}

// CodeOfName is the inverse of Code.String. It returns false for an unknown name.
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

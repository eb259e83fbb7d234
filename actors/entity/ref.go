package entity

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"strconv"
	"strings"

	"kith/actors/pb"
)

// NumberBits is the size of the ids of users and conversations. They fit into a JSON number,
// and into the 52-bit ids of bot APIs.
const NumberBits = 52

// A Tenant is the number of an isolated customer. It is a part of every key, so that tenants
// cannot access each other's rows. 0 is the node itself.
type Tenant uint32

// A Ref is the address of an entity.
type Ref struct {
	Tenant Tenant
	Kind   pb.Kind
	ID     uint64
}

// User returns the Ref of the user with a subject.
func User(t Tenant, subject string) Ref { return Ref{t, pb.Kind_USER, UserNumber(t, subject)} }

// Conversation returns the Ref of a conversation.
func Conversation(t Tenant, id uint64) Ref { return Ref{t, pb.Kind_CONVERSATION, id} }

// Cell returns the Ref of a district of the map.
func Cell(t Tenant, district uint64) Ref { return Ref{t, pb.Kind_CELL, district} }

// Meeting returns the Ref of a meeting point.
func Meeting(t Tenant, point uint64) Ref { return Ref{t, pb.Kind_MEETING, point} }

// IsExternal reports whether the Ref is no entity, but a follower or another server.
func (r Ref) IsExternal() bool { return r.Kind == pb.Kind_OUTSIDE }

func (r Ref) String() string {
	return strconv.Itoa(int(r.Tenant)) + "/" + r.Kind.String() + "/" + strconv.FormatUint(r.ID, 10)
}

// ParseRef parses the output of String.
func ParseRef(s string) (Ref, bool) {
	parts := strings.Split(s, "/")
	if len(parts) != 3 {
		return Ref{}, false
	}
	tenant, err := strconv.ParseUint(parts[0], 10, 32)
	id, idErr := strconv.ParseUint(parts[2], 10, NumberBits)
	kind, known := pb.Kind_value[parts[1]]
	return Ref{Tenant(tenant), pb.Kind(kind), id}, err == nil && idErr == nil && known
}

// Name returns the Ref of a username. It ignores case.
func Name(t Tenant, username string) Ref {
	return Ref{t, pb.Kind_NAME, hashNumber("name", t, strings.ToLower(username))}
}

// TenantRef returns the entity with what belongs to a tenant itself, such as its server keys. The space
// keeps it apart from usernames.
func TenantRef(t Tenant) Ref { return Name(t, "server keys") }

// UserNumber returns the number of a user, which is 52 bits of a hash of their subject. The
// user's row has the subject, so that another one with the same number is refused.
func UserNumber(t Tenant, subject string) uint64 {
	n := hashNumber("user", t, subject)
	switch {
	case IsAssistant(subject):
		return n | FirstAssistant
	case n >= FirstAssistant:
		return n / 2
	}
	return n
}

// SubjectNumber returns the number of a user, or 0 if the subject is not a valid user id.
func SubjectNumber(t Tenant, subject string) uint64 {
	if !ValidUserID(subject) {
		return 0
	}
	return UserNumber(t, subject)
}

// A Secret has random bytes of a store, which are the key for hashing the numbers of
// conversations, and data that must not be stored as it is (see View.Seal). Whoever knows the
// number of an open conversation can join it, so it must not be possible to compute it from its
// creator and a request id. Tests and simulations use the zero Secret.
type Secret [32]byte

// DirectNumber returns the number of the direct conversation of two users, in any order.
func (s Secret) DirectNumber(t Tenant, a, b string) uint64 {
	if b < a {
		a, b = b, a
	}
	return s.number("direct", t, a, b)
}

// PageNumber returns the number of a user's page.
func (s Secret) PageNumber(t Tenant, user string) uint64 { return s.number("page", t, user) }

// ThreadNumber returns the number of the thread of a post in a tribe or on a page.
func (s Secret) ThreadNumber(t Tenant, above, post uint64) uint64 {
	return s.number("thread", t, strconv.FormatUint(above, 10), strconv.FormatUint(post, 10))
}

// CreatedNumber returns the number of the entity that a request creates. It is the same for a
// retry.
func (s Secret) CreatedNumber(t Tenant, user, device, requestID string) uint64 {
	return s.number("created", t, user, device, requestID)
}

// HashedName returns the keyed hash that stands for an address or the like in rows, and names its entity.
// The plus keeps it apart from all usernames.
func (s Secret) HashedName(t Tenant, purpose string, parts ...string) string {
	const bytes = 16 // So many that no two have the same.
	return "+" + hex.EncodeToString(s.mac(purpose, t, parts...)[:bytes])
}

// HashPhone is Sealed for a phone number.
func (s Secret) HashPhone(t Tenant, digits uint64) string {
	return s.HashedName(t, "phone number", strconv.FormatUint(digits, 10))
}

func (s Secret) number(purpose string, t Tenant, parts ...string) uint64 {
	return fold(s.mac(purpose, t, parts...))
}

func (s Secret) mac(purpose string, t Tenant, parts ...string) []byte {
	mac := hmac.New(sha256.New, s[:])
	_, _ = mac.Write(hashInput(purpose, t, parts)) // A hash never fails.
	return mac.Sum(nil)
}

// hashNumber hashes its arguments.
func hashNumber(purpose string, t Tenant, parts ...string) uint64 {
	sum := sha256.Sum256(hashInput(purpose, t, parts))
	return fold(sum[:])
}

// fold returns a number from 1 to 2^52-1 from a hash.
func fold(sum []byte) uint64 { return max(1, binary.BigEndian.Uint64(sum)>>(64-NumberBits)) }

// hashInput encodes its arguments so that different ones never give the same bytes.
func hashInput(purpose string, t Tenant, parts []string) []byte {
	b := make([]byte, 0, 128)
	b = append(b, purpose...)
	b = binary.BigEndian.AppendUint32(b, uint32(t))
	for _, p := range parts {
		b = binary.BigEndian.AppendUint32(b, uint32(len(p)))
		b = append(b, p...)
	}
	return b
}

package entity

import (
	"crypto/sha256"
	"encoding/binary"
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

// IsExternal reports whether the Ref is no entity, but a consumer or another server.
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

// An assistant is a user for whom a model answers. It is a member of conversations like a person. Its own entity has no
// rows and gets no tells, so that there is no list of who talks to it, and no entity through which all of them pass.

// AssistantPrefix begins the user id of an assistant. Nobody can sign in with such an id.
const AssistantPrefix = "assistant~"

// FirstAssistant is the least number of an assistant. They have the last 2^24 of those of users, so that a number says whose it is.
const FirstAssistant = 1<<NumberBits - 1<<24

// IsAssistant reports whether a user id is reserved for an assistant, whether there is one or not.
func IsAssistant(userID string) bool { return strings.HasPrefix(userID, AssistantPrefix) }

// IsAssistant reports whether the Ref is that of such a user id.
func (r Ref) IsAssistant() bool { return r.Kind == pb.Kind_USER && r.ID >= FirstAssistant }

// AsAssistant runs a part of a Step in the name of an assistant: it is the caller for hooks, and the author of events.
func (tx *Tx) AsAssistant(userID string, do func()) {
	if !IsAssistant(userID) {
		panic("entity: a Step cannot act in the name of a person who has not called it")
	}
	caller := tx.caller
	defer func() { tx.caller = caller }()
	tx.caller = tx.Person(userID)
	do()
}

package entity

import (
	"crypto/sha256"
	"encoding/binary"
	"strconv"
	"strings"

	"kith.example/actors/pb"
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

// User returns the Ref for a user id (a token's subject).
func User(t Tenant, subject string) Ref { return Ref{t, pb.Kind_USER, UserNumber(t, subject)} }

// Conversation returns the Ref of a conversation.
func Conversation(t Tenant, id uint64) Ref { return Ref{t, pb.Kind_CONVERSATION, id} }

// Cell returns the Ref of a district of the map.
func Cell(t Tenant, district uint64) Ref { return Ref{t, pb.Kind_CELL, district} }

// Meeting returns the Ref of a meeting point.
func Meeting(t Tenant, point uint64) Ref { return Ref{t, pb.Kind_MEETING, point} }

// Case returns the Ref of a case.
func Case(t Tenant, id uint64) Ref { return Ref{t, pb.Kind_CASE, id} }

// IsExternal reports whether r addresses a consumer or an external server rather than an entity.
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

// TenantRef returns the entity that stores tenant-wide data, such as server keys. Its name contains a
// space, so it cannot collide with a username.
func TenantRef(t Tenant) Ref { return Name(t, "server keys") }

// UserNumber returns a user's number: a 52-bit hash of their subject. The user's row stores the subject,
// so that a colliding subject is rejected. The chance of any collision in a tenant is 1 in 9,000 for a million
// users, and 1 in 90 for ten million. Unlike a conversation's number, it needs no Secret, because it grants no access.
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

// hashNumber derives an entity number from its arguments.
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

// BotPrefix is the prefix of bots' user ids. Such ids cannot sign in, because bots use only the Bot API.
// The bot's lowercase username follows, and then "~N" for the Nth bot to have that username: "bot~shop_bot"
// or "bot~shop_bot~2".
const BotPrefix = "bot~"

// IsBot reports whether a user id is reserved for bots. The bot need not exist.
func IsBot(userID string) bool { return strings.HasPrefix(userID, BotPrefix) }

// BotUsername returns the lowercase username in a bot's user id.
func BotUsername(botID string) string {
	username, _, _ := strings.Cut(strings.TrimPrefix(botID, BotPrefix), "~")
	return username
}

// IsAutomated reports whether a user id is reserved for bots or assistants.
func IsAutomated(userID string) bool { return IsBot(userID) || IsAssistant(userID) }

// An assistant is a user whose messages a language model writes. It joins conversations like any other
// user, but its own entity has no rows and receives no tells. This avoids both a central list of its
// contacts and a bottleneck.

// AssistantPrefix is the prefix of assistants' user ids. Such ids cannot sign in.
const AssistantPrefix = "assistant~"

// FirstAssistant is the lowest assistant number. Assistants use the top 2^24 user numbers, so they can be
// recognized by number alone.
const FirstAssistant = 1<<NumberBits - 1<<24

// IsAssistant reports whether a user id is reserved for assistants. The assistant need not exist.
func IsAssistant(userID string) bool { return strings.HasPrefix(userID, AssistantPrefix) }

// IsAssistant reports whether r is in the range reserved for assistants.
func (r Ref) IsAssistant() bool { return r.Kind == pb.Kind_USER && r.ID >= FirstAssistant }

// AsAssistant runs do with an assistant as the caller and as the author of events. It panics if userID is
// not an assistant's.
func (tx *Tx) AsAssistant(userID string, do func()) {
	if !IsAssistant(userID) {
		panic("entity: AsAssistant requires an assistant's user id")
	}
	tx.As(tx.Person(userID), do)
}

// As runs do with another caller, whose rights apply and who is the author of events. The handler must first
// check that the real caller may act for them.
func (tx *Tx) As(other Caller, do func()) {
	caller := tx.caller
	defer func() { tx.caller = caller }()
	tx.caller = other
	do()
}

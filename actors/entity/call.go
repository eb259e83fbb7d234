package entity

import (
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
)

// A Caller is the user and device for which a call is made, as verified by their token.
type Caller struct {
	Tenant Tenant
	// Limited means that the user has a LIMITED sanction. The gateway sets it, so that enforcement needs no
	// read. It is false in tells and timers, whose cause has already been checked.
	Limited bool
	// Repeated means that a restore repeats a revocation. The call has passed its checks once, but the sign-in or confirmation
	// that they relied on may be lost. It is false in tells and timers.
	Repeated bool

	User   string // public user id (the token's subject); empty for the server itself
	Number uint64 // UserNumber(Tenant, User)
	Device string // the token's device claim
}

// Ref returns the address of the caller's own entity.
func (c Caller) Ref() Ref { return Ref{c.Tenant, pb.Kind_USER, c.Number} }

const (
	// tenantNumber is the Caller.Number of a tenant. It is outside the range of user numbers.
	tenantNumber = 1 << NumberBits
	// keyDevice prefixes the Caller.Device of a server key. Tokens cannot forge it, because device ids
	// cannot contain spaces.
	keyDevice = "key "
	// ownedBotDevice and the owner's number form the Caller.Device of a user's bot. Tells, timers and calls between
	// nodes carry the device, so they all know the owner, even after the bot is deleted.
	ownedBotDevice = "bot of "
)

// UserCaller returns the Caller for a user's device. An empty device means that the server acts on the
// user's behalf.
func UserCaller(t Tenant, user, device string) Caller {
	return Caller{Tenant: t, User: user, Number: UserNumber(t, user), Device: device}
}

// KeyCaller returns the Caller for a server key that acts as user, or as the tenant if user is empty.
func KeyCaller(t Tenant, key, user string) Caller {
	if user == "" {
		return Caller{Tenant: t, Number: tenantNumber, Device: keyDevice + key}
	}
	return UserCaller(t, user, keyDevice+key)
}

// BotCaller returns the Caller for a bot's requests. ownerID is empty for a bot of the operator.
func BotCaller(t Tenant, botID, ownerID string) Caller {
	if ownerID == "" {
		return UserCaller(t, botID, "bot-api")
	}
	return UserCaller(t, botID, ownedBotDevice+strconv.FormatUint(UserNumber(t, ownerID), 10))
}

// Account returns the number of the user whose budgets and quotas the caller spends. It is the owner's number
// for a user's bot, and Number for any other caller.
func (c Caller) Account() uint64 {
	owner, ok := strings.CutPrefix(c.Device, ownedBotDevice)
	if !ok {
		return c.Number
	}
	number, _ := strconv.ParseUint(owner, 10, 64) // Only BotCaller creates such a device.
	return number
}

// AccountRef returns the address of the user that Account identifies.
func (c Caller) AccountRef() Ref { return Ref{c.Tenant, pb.Kind_USER, c.Account()} }

// IsTenant reports whether the caller is a server key acting as the tenant rather than as a user.
func (c Caller) IsTenant() bool { return c.Number == tenantNumber }

// AdminID is the user ID of the app's own account, which sends a backend's direct messages and owns its
// uploads. The name is Easemob's.
const AdminID = "admin"

// IsApp reports whether the caller is a server key acting as the tenant or as AdminID. A user who signs in
// with that ID has no special rights.
func (c Caller) IsApp() bool { return c.IsTenant() || c.User == AdminID && c.Key() != "" }

// IsAnonymous reports whether the caller is a visitor who is not signed in.
func (c Caller) IsAnonymous() bool { return c.User == "" && c.Number != 0 && !c.IsTenant() }

// Key returns the name of the server key that makes the call, or "".
func (c Caller) Key() string {
	if name, ok := strings.CutPrefix(c.Device, keyDevice); ok {
		return name
	}
	return ""
}

// A Call is an accepted request, with the address of the entity that runs it.
type Call struct {
	Method    *Method
	To        Ref
	Caller    Caller
	RequestID string // optional idempotency key, chosen by the client
	Req       proto.Message

	// Traceparent identifies the call's span, in the format of W3C Trace Context. It is empty unless the
	// call is sampled for tracing.
	Traceparent string

	// Canceled reports whether the caller has disconnected, so that a query need not be run. It
	// may be nil, and is not used for commands.
	Canceled func() bool
}

// A Result is returned to the caller once the call's effects are durable.
type Result struct {
	Reply proto.Message // the method's response; nil if Err is set
	Err   *Error

	Rows, Bytes int // read from the store or written; charged to the caller's budget
	Written     int // the part of Bytes that was written
	Effects     int // number of events and tells; charged to the caller's budget

	Took time.Duration // worker time, excluding waits; charged for slow calls
}

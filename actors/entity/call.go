package entity

import (
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith/actors/pb"
)

// A Caller is the user and device for which a call is made, as verified by their token.
type Caller struct {
	Tenant Tenant
	User   string // the token's subject, which is the public user id; empty: the server itself
	Number uint64 // UserNumber(Tenant, User)
	Device string // the token's device claim
}

// Ref returns the address of the caller's own entity.
func (c Caller) Ref() Ref { return Ref{c.Tenant, pb.Kind_USER, c.Number} }

const (
	// tenantNumber stands for the tenant where users have their numbers. No user has it.
	tenantNumber = 1 << NumberBits
	// keyDevice begins the device of a server key. No token can name it, because of the space.
	keyDevice = "key "
)

// UserCaller returns the caller for a user on one of their devices. Without a device, it is the server that acts for them.
func UserCaller(t Tenant, user, device string) Caller {
	return Caller{t, user, UserNumber(t, user), device}
}

// KeyCaller returns the caller for a server key that acts as a user or, without one, as the tenant.
func KeyCaller(t Tenant, key, user string) Caller {
	if user == "" {
		return Caller{Tenant: t, Number: tenantNumber, Device: keyDevice + key}
	}
	return UserCaller(t, user, keyDevice+key)
}

// IsTenant reports whether a server key makes the call in nobody's name.
func (c Caller) IsTenant() bool { return c.Number == tenantNumber }

// IsAnonymous reports whether the call is made for somebody who is not signed in.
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
	RequestID string // chosen by the client, for retries; empty: none
	Req       proto.Message

	// Canceled reports whether the caller has disconnected, so that a query need not be run. It
	// may be nil, and is not used for commands.
	Canceled func() bool
}

// A Result is what the caller gets, once it is durable.
type Result struct {
	Reply proto.Message // of the method's response type; nil with Err
	Err   *Error

	Rows, Bytes int // read from the store or written; charged to the caller's budget
	Written     int // the part of Bytes that was written
	Effects     int // events and tells; charged, too

	Took time.Duration // for which it has held a worker, without waits; charged if it is long
}

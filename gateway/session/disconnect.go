package session

import (
	"errors"

	"kith/gateway/wire"
)

// A Disconnect is a reason for which the server ends a session. SDKs reconnect unless it is
// terminal. They only use the code to decide that: 3500 to 3999 and 4500 to 4999 are
// terminal. 1009 is never sent, because SDKs do not reconnect after it.
type Disconnect struct {
	Name     string // in metrics
	Code     uint16
	Reason   string // the default text for people
	Terminal bool
}

// All reasons for which the server ends a session. The codes from 3000 on are
// Centrifuge's, those from 4000 on are Kith's, and those below are from RFC 6455.
var (
	Shutdown    = &Disconnect{"shutdown", 3001, "the server is shutting down; connect again", false}
	ServerError = &Disconnect{"server_error", 3004, "something went wrong on the server; connect again", false}
	Expired     = &Disconnect{"expired", 3005, "the token has expired; connect with a new one", false}
	Slow        = &Disconnect{"slow", 3008, "the client reads too slowly; connect again", false}
	NoPong      = &Disconnect{"no_pong", 3012, "the client did not answer a ping", false}

	InvalidToken    = &Disconnect{"invalid_token", 3500, "the token is not valid", true}
	BadRequest      = &Disconnect{"bad_request", 3501, "the client violated the protocol", true}
	Stale           = &Disconnect{"stale", 3502, "the connect command did not arrive in time", true}
	TooManySessions = &Disconnect{"too_many_sessions", 3504, "newer sessions of the same user have replaced this one", true}
	Unsupported     = &Disconnect{"not_offered", 3508, "this server does not support the send command; use rpc", true}
	TooManyRequests = &Disconnect{"too_many_requests", 3509, "the client keeps sending although its requests are refused", true}

	// TooLarge is for a message that is too large to be skipped. It is terminal, because
	// the client would send the message again after each reconnect.
	TooLarge = &Disconnect{"too_large", 4500, "a message was larger than 1 MiB", true}
	// SignedOut is for a device that the user has signed out, at once or when it
	// reconnects. An app should show its login, and may delete its stored data.
	SignedOut = &Disconnect{"signed_out", 4502, "this device was signed out; sign in on it again", true}
	// Restricted is for a user who does not meet a requirement of their tenant, at once or
	// when they connect. An app should call Devices.Requirements over HTTP.
	Restricted = &Disconnect{"restricted", 4503, "you have to do something before you can use this server; the app shows it", true}
	// Overloaded is for a large first message that arrives while unauthenticated connections
	// already use all memory that they may use. The same message is accepted later.
	Overloaded = &Disconnect{"crowded", 4010, "too many connections are signing in; connect again", false}
	// TooManyPings is not terminal, because the user can do nothing about it, and the cause
	// may be their network.
	TooManyPings = &Disconnect{"pinging", 4011, "the client sent too many pings", false}
	// NoLeader is for a node of a cluster that has had no leader for some seconds.
	NoLeader = &Disconnect{"cut_off", 4012, "this server cannot reach the others of its cluster; connect again", false}

	// Unencrypted is for a token that would be sent unencrypted over a network. It is
	// terminal, because the client would send the token again after each reconnect.
	Unencrypted = &Disconnect{"exposed", 4501, "this address is not encrypted, so nobody can sign in here; connect with TLS (wss://, https://)", true}

	BadFrame = &Disconnect{"bad_frame", wire.CloseProtocol, "a frame breaks RFC 6455", false}
	BadKind  = &Disconnect{"bad_kind", wire.CloseUnsupported, "a text frame instead of a binary one, or the reverse", false}
	NotUTF8  = &Disconnect{"not_utf8", wire.CloseInvalidUTF8, "text is not UTF-8", false}
)

// gone is used in metrics for a connection that was ended by the client or the network.
var gone = &Disconnect{Name: "gone"}

// disconnects has all reasons for which the server ends a session.
var disconnects = []*Disconnect{
	Shutdown, ServerError, Expired, Slow, NoPong,
	InvalidToken, BadRequest, Stale, TooManySessions, Unsupported, TooManyRequests,
	TooLarge, SignedOut, Restricted, Overloaded, TooManyPings, NoLeader, Unencrypted, BadFrame, BadKind, NotUTF8,
}

// disconnectFor returns the Disconnect for an error of package wire.
func disconnectFor(err error) *Disconnect {
	var broken *wire.Error
	switch {
	case IsTooLarge(err):
		return TooLarge
	case !errors.As(err, &broken):
		return BadRequest
	}
	for _, d := range disconnects {
		if d.Code == broken.Code {
			return d
		}
	}
	return BadFrame
}

// IsTooLarge reports whether err is package wire's error for a message that is too large.
func IsTooLarge(err error) bool {
	var broken *wire.Error
	return errors.As(err, &broken) && broken.TooLarge
}

// Codes and reasons of an `unsubscribe` push. If the client subscribed with its own
// command, SDKs subscribe again immediately after a code of 2500 or above. So such codes
// are only used if a new subscription can succeed. For channels that the server subscribed
// the client to, SDKs ignore the code; it is for debugging.
const (
	unsubscribedLeft    = 2000 // the user is not in the conversation any more
	unsubscribedIdle    = 2001 // it was removed to make room for another one
	unsubscribedBroken  = 2002 // its log cannot be read
	unsubscribedExpired = 2500 // the next event is no longer stored; a new subscription begins at the head
	unsubscribedMoved   = 2501 // the client's own subscription replaces it, and is in progress
)

var unsubscribedReason = map[uint32]string{
	unsubscribedLeft:    "you are not in the conversation any more",
	unsubscribedIdle:    "a more active conversation has replaced this one",
	unsubscribedBroken:  "the conversation cannot be read",
	unsubscribedExpired: "the events that you missed are no longer stored; subscribe again and read the history",
	unsubscribedMoved:   "your own subscription replaces this one",
}

package session

import (
	"errors"

	"kith.example/gateway/wire"
)

// A Disconnect is a reason for the server to close a session. SDKs reconnect unless the code is terminal:
// 3500 to 3999, or 4500 to 4999. Code 1009 is never sent, because it also stops SDKs from reconnecting.
type Disconnect struct {
	Name     string // metric label
	Code     uint16
	Reason   string // default human-readable text; a close frame fits 123 bytes
	Terminal bool
}

// Disconnect reasons. Codes below 3000 are defined by RFC 6455, 3000 to 3999 by Centrifuge, and the rest
// by Kith.
var (
	Shutdown    = &Disconnect{"shutdown", 3001, "the server is shutting down; reconnect", false}
	ServerError = &Disconnect{"server_error", 3004, "something went wrong on the server; reconnect", false}
	Expired     = &Disconnect{"expired", 3005, "the token has expired; reconnect with a new one", false}
	Slow        = &Disconnect{"slow", 3008, "the client is reading too slowly; reconnect", false}
	Rebalanced  = &Disconnect{"rebalanced", 3011, "another server has more room; reconnect", false}
	NoPong      = &Disconnect{"no_pong", 3012, "the client did not respond to a ping in time", false}

	InvalidToken    = &Disconnect{"invalid_token", 3500, "the token is not valid", true}
	BadRequest      = &Disconnect{"bad_request", 3501, "the client violated the protocol", true}
	TooManySessions = &Disconnect{"too_many_sessions", 3504, "the user has too many sessions; a newer session replaced this one", true}
	Unsupported     = &Disconnect{"not_offered", 3508, "this server does not support the send command; use rpc", true}
	TooManyRequests = &Disconnect{"too_many_requests", 3509, "the client repeatedly exceeded the rate limit", true}

	// TooLarge means that a message was too large even to skip. It is terminal, because the client would
	// resend the message after reconnecting.
	TooLarge = &Disconnect{"too_large", 4500, "a message was larger than 1 MiB", true}
	// SignedOut means that the device has been signed out. The app should show its sign-in screen, and may
	// delete its local data.
	SignedOut = &Disconnect{"signed_out", 4502, "this device was signed out; sign in again", true}
	// Restricted means that the user does not meet one of the tenant's requirements. The app should call
	// Devices.Requirements over HTTP for details.
	Restricted = &Disconnect{"restricted", 4503, "your account requires action before you can connect; open the app for details", true}
	// Overloaded means that a large first message arrived while the memory budget for unauthenticated
	// connections was exhausted. The client can retry later.
	Overloaded = &Disconnect{"crowded", 4010, "too many clients are connecting at once; reconnect", false}
	// TooManyPings means that the client exceeded the ping rate limit. It is not terminal, because the
	// cause may be the network rather than anything the user controls.
	TooManyPings = &Disconnect{"pinging", 4011, "the client sent too many pings", false}
	// NoLeader means that this cluster node has had no leader for several seconds.
	NoLeader = &Disconnect{"cut_off", 4012, "this server cannot reach the rest of its cluster; reconnect", false}
	// Stale means that the client did not connect in time. It replaces Centrifuge's terminal code 3502, because a slow
	// network or an overloaded machine can be the cause.
	Stale = &Disconnect{"stale", 4013, "the connect command did not arrive in time; reconnect", false}

	// Unencrypted means that the client would have to send its token over the network in plaintext. It is
	// terminal, because every reconnect would expose the token again.
	Unencrypted = &Disconnect{"exposed", 4501, "this connection is not encrypted; connect with TLS (wss:// or https://) to sign in", true}

	BadFrame = &Disconnect{"bad_frame", wire.CloseProtocol, "a WebSocket frame violates RFC 6455", false}
	BadKind  = &Disconnect{"bad_kind", wire.CloseUnsupported, "wrong frame type; use text frames for JSON and binary frames for protobuf", false}
	NotUTF8  = &Disconnect{"not_utf8", wire.CloseInvalidUTF8, "a text frame is not valid UTF-8", false}
)

// gone is the metric label for connections closed by the client or the network.
var gone = &Disconnect{Name: "gone"}

// disconnects lists every Disconnect that the server sends.
var disconnects = []*Disconnect{
	Shutdown, ServerError, Expired, Slow, Rebalanced, NoPong,
	InvalidToken, BadRequest, Stale, TooManySessions, Unsupported, TooManyRequests,
	TooLarge, SignedOut, Restricted, Overloaded, TooManyPings, NoLeader, Unencrypted, BadFrame, BadKind, NotUTF8,
}

// disconnectFor maps a wire protocol error to a Disconnect.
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

// IsTooLarge reports whether err is a wire.Error caused by an oversized message.
func IsTooLarge(err error) bool {
	var broken *wire.Error
	return errors.As(err, &broken) && broken.TooLarge
}

// Unsubscribe push codes. For client-side subscriptions, SDKs resubscribe immediately after a code of 2500
// or higher, so those codes are used only when resubscribing can succeed. For server-side subscriptions,
// SDKs ignore the code.
const (
	unsubscribedLeft    = 2000 // the user is no longer a member
	unsubscribedIdle    = 2001 // evicted to make room for another channel
	unsubscribedBroken  = 2002 // the log cannot be read
	unsubscribedExpired = 2500 // the next event has expired; a new subscription starts at the head
	unsubscribedMoved   = 2501 // replaced by the client's pending explicit subscription
)

var unsubscribedReason = map[uint32]string{
	unsubscribedLeft:    "you are no longer a member of this conversation",
	unsubscribedIdle:    "too many subscriptions; the least recently active one was dropped",
	unsubscribedBroken:  "the server could not read this conversation",
	unsubscribedExpired: "missed events have expired; resubscribe and fetch the history",
	unsubscribedMoved:   "replaced by the client's explicit subscription",
}

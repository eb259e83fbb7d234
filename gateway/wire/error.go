package wire

import "fmt"

// WebSocket close codes of RFC 6455 that the server sends when a client violates the
// WebSocket protocol. Sessions are closed with Centrifuge's codes, 3000 and above.
const (
	CloseNormal      = 1000
	CloseGoingAway   = 1001
	CloseProtocol    = 1002 // a frame breaks RFC 6455
	CloseUnsupported = 1003 // a binary message where text is expected, or the reverse
	CloseInvalidUTF8 = 1007 // text is not UTF-8
)

// An Error is the reason why a connection must be closed.
type Error struct {
	// Code is the close code. It is 0 if the session has to choose a disconnect code:
	// RFC 6455 has 1009 for messages that are too large, but Centrifuge's SDKs never
	// reconnect after it.
	Code uint16
	// TooLarge means that a limit on a size or number was exceeded.
	TooLarge bool
	Msg      string // a sentence
}

func (e *Error) Error() string { return e.Msg }

func protocolError(format string, args ...any) *Error {
	return &Error{Code: CloseProtocol, Msg: fmt.Sprintf(format, args...)}
}

func tooLarge(format string, args ...any) *Error {
	return &Error{TooLarge: true, Msg: fmt.Sprintf(format, args...)}
}

var errNotUTF8 = &Error{Code: CloseInvalidUTF8, Msg: "the text is not valid UTF-8"}

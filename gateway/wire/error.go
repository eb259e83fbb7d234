package wire

import "fmt"

// WebSocket close codes from RFC 6455 §7.4.1. Session-level disconnects use codes of 3000 and above
// instead.
const (
	CloseProtocol    = 1002 // a frame violates RFC 6455
	CloseUnsupported = 1003 // a binary message where text is expected, or the reverse
	CloseInvalidUTF8 = 1007 // text is not UTF-8
)

// An Error is a protocol violation that requires closing the connection.
type Error struct {
	// Code is the close code, or 0 if the session must choose one. Oversized messages use 0 instead of RFC
	// 6455's 1009, after which Centrifuge SDKs never reconnect.
	Code uint16
	// TooLarge is true if a size or count limit was exceeded.
	TooLarge bool
	Msg      string // sent to the client as the close reason
}

func (e *Error) Error() string { return e.Msg }

func protocolError(format string, args ...any) *Error {
	return &Error{Code: CloseProtocol, Msg: fmt.Sprintf(format, args...)}
}

func tooLarge(format string, args ...any) *Error {
	return &Error{TooLarge: true, Msg: fmt.Sprintf(format, args...)}
}

var errNotUTF8 = &Error{Code: CloseInvalidUTF8, Msg: "the text is not valid UTF-8"}

package transport

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/centrifugal/protocol"
)

// ErrUnreachable is wrapped by the errors of connection attempts and HTTP requests that got no response.
var ErrUnreachable = errors.New("reach the server")

// An Error is the server's response to a failed request. The request had no effect, unless Code is "unknown".
type Error struct {
	Code    string            `json:"code"`   // such as "too_large"
	Reason  string            `json:"reason"` // such as "message_too_long"
	Params  map[string]string `json:"params"`
	Message string            `json:"detail"`

	Status int    `json:"-"` // the HTTP status, or 0 on a Conn
	Number uint32 `json:"-"` // the Centrifuge error code, or 0 over HTTP
}

func (e *Error) Error() string { return e.Message }

func parseError(from *protocol.Error) *Error {
	e := &Error{Number: from.Code}
	if json.Unmarshal([]byte(from.Message), e) != nil {
		e.Message = from.Message
	}
	return e
}

// Problem decodes an HTTP error response (RFC 9457). The result is an [*Error] if the response came from Kith.
func Problem(resp *http.Response, body []byte) error {
	e := &Error{Status: resp.StatusCode}
	if json.Unmarshal(body, e) != nil || e.Code == "" {
		return fmt.Errorf("the URL does not point to a Kith server: %s", resp.Status)
	}
	return e
}

// A CloseError is the server's reason for closing a connection.
type CloseError struct {
	Code   uint32
	Reason string
}

func (e *CloseError) Error() string { return fmt.Sprintf("%s (code %d)", e.Reason, e.Code) }

// Terminal reports whether the code tells clients not to reconnect.
func (e *CloseError) Terminal() bool {
	return e.Code >= 3500 && e.Code < 4000 || e.Code >= 4500 && e.Code < 5000
}

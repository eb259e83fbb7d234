package wire

import (
	"encoding/json"

	"kith.example/actors/entity"
)

// An ErrorBody is the JSON form of an entity.Error. Over HTTP, its fields are part of the problem
// document (RFC 9457). In the Centrifuge protocol, it is the text of the error's message field,
// because the SDKs drop fields that they do not know.
type ErrorBody struct {
	Code   string            `json:"code"`
	Reason string            `json:"reason"`
	Detail string            `json:"detail"`
	Params map[string]string `json:"params,omitempty"`
}

// NewErrorBody returns the JSON form of e.
func NewErrorBody(e *entity.Error) ErrorBody {
	return ErrorBody{Code: e.Code.String(), Reason: e.Reason, Detail: e.Msg, Params: e.Params}
}

// ErrorMessage encodes e for the message field of a Centrifuge error.
func ErrorMessage(e *entity.Error) string {
	text, _ := json.Marshal(NewErrorBody(e)) // Encoding strings cannot fail.
	return string(text)
}

// ParseErrorMessage is the inverse of ErrorMessage. Plain text, such as an SDK's own error message,
// is returned as Detail.
func ParseErrorMessage(message string) (body ErrorBody) {
	if json.Unmarshal([]byte(message), &body) != nil {
		return ErrorBody{Detail: message}
	}
	return body
}

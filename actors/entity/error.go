package entity

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"kith.example/actors/pb"
	"kith.example/storage/kv"
)

// An Error is an error that clients receive. Declare one with DefineError. Errors are immutable.
//
// Reason and Params follow Google's ErrorInfo (AIP-193): they are part of the API, while Msg may change.
type Error struct {
	Code   Code
	Reason string            // identifies the error, such as "too_many_pins"
	Params map[string]string // the values in Msg by name, such as {"limit": "100"}
	Msg    string            // English text that says what is wrong and what to do
}

var (
	definedErrors = map[string]*Error{} // by reason; written only during package initialization

	reasonPattern = regexp.MustCompile(`^[a-z][a-z0-9_]*$`)
	paramPattern  = regexp.MustCompile(`\{[a-z_]+\}`)
)

// DefineError declares an error and adds it to the API reference. Call it only to initialize a
// package variable. The message names its parameters in braces, and With supplies their values:
//
//	var errTooManyPins = entity.DefineError(entity.TooLarge, "too_many_pins",
//		"you can pin at most {limit} messages; unpin one first")
//
//	return errTooManyPins.With(limit)
//
// It panics if reason is not in snake case, or is already declared.
func DefineError(code Code, reason, message string) *Error {
	if !reasonPattern.MatchString(reason) || definedErrors[reason] != nil {
		panic(fmt.Sprintf("entity: error reason %q must be unique and in snake case", reason))
	}
	definedErrors[reason] = &Error{Code: code, Reason: reason, Msg: message}
	return definedErrors[reason]
}

// DefinedErrors returns all declared errors, sorted by reason.
func DefinedErrors() []*Error {
	return slices.SortedFunc(maps.Values(definedErrors), func(a, b *Error) int { return strings.Compare(a.Reason, b.Reason) })
}

// A Label is a parameter value that appears as Value in Error.Params, and as Text in the message.
type Label struct {
	Value any    // a stable identifier, such as pb.Right_PIN
	Text  string // English, such as "pin messages"
}

// With returns a copy of a declared error with one value for each parameter, in the order of the
// message. Values are formatted with fmt.Sprint. TestErrors_AreUsedAsDeclared checks their number.
func (e *Error) With(values ...any) *Error {
	params := make(map[string]string, len(values))
	msg := paramPattern.ReplaceAllStringFunc(e.Msg, func(placeholder string) string {
		if len(values) == 0 {
			return placeholder
		}
		label, ok := values[0].(Label)
		if !ok {
			label = Label{values[0], fmt.Sprint(values[0])}
		}
		values = values[1:]
		params[strings.Trim(placeholder, "{}")] = formatParam(label.Value)
		return formatParam(label.Text)
	})
	return &Error{Code: e.Code, Reason: e.Reason, Params: params, Msg: msg}
}

// retryAfterParam is the parameter that tells a client how many seconds to wait.
const retryAfterParam = "retry_after"

// WithRetryAfter returns a copy of e that tells the client when to retry. wait is rounded up to whole seconds.
func (e *Error) WithRetryAfter(wait time.Duration) *Error {
	params := map[string]string{}
	maps.Copy(params, e.Params)
	params[retryAfterParam] = strconv.Itoa(max(1, int(math.Ceil(wait.Seconds()))))
	return &Error{Code: e.Code, Reason: e.Reason, Params: params, Msg: e.Msg}
}

// RetryAfter returns how long the client should wait before it retries, or 0 if the error does not say.
func (e *Error) RetryAfter() time.Duration {
	seconds, _ := strconv.Atoi(e.Params[retryAfterParam]) // A missing parameter gives 0.
	return time.Duration(seconds) * time.Second
}

// maxParamBytes limits a parameter value, which may repeat the client's input. The longest
// legitimate values are lists of field names.
const maxParamBytes = 1024

// formatParam returns value as valid UTF-8, truncated after maxParamBytes.
func formatParam(value any) string {
	s := fmt.Sprint(value)
	if len(s) > maxParamBytes {
		s = s[:maxParamBytes] + "…"
	}
	return strings.ToValidUTF8(s, "")
}

func (e *Error) Error() string { return e.Msg }

// Is makes errors.Is compare reasons, so that a declared error matches the copies that With returns.
func (e *Error) Is(target error) bool {
	other, ok := target.(*Error)
	return ok && e != nil && other != nil && e.Reason == other.Reason
}

// Proto returns the error as a message that a response can contain. It returns nil for nil.
func (e *Error) Proto() *pb.ErrorInfo {
	if e == nil {
		return nil
	}
	info := &pb.ErrorInfo{Code: e.Code.String(), Reason: e.Reason, Detail: e.Msg}
	for _, name := range slices.Sorted(maps.Keys(e.Params)) {
		info.Params = append(info.Params, &pb.ErrorInfo_Param{Name: name, Value: e.Params[name]})
	}
	return info
}

// ErrorFromProto is the inverse of Error.Proto. An unknown code becomes Internal.
func ErrorFromProto(info *pb.ErrorInfo) *Error {
	if info == nil {
		return nil
	}
	code, _ := CodeOfName(info.Code)
	e := &Error{Code: code, Reason: info.Reason, Msg: info.Detail, Params: map[string]string{}}
	for _, p := range info.Params {
		e.Params[p.Name] = p.Value
	}
	return e
}

// AsError returns the *Error in err's chain, or a Damaged error for kv.ErrCorrupted. It reports whether there is one.
func AsError(err error) (*Error, bool) {
	if errors.Is(err, kv.ErrCorrupted) {
		return errDataCorrupted, true
	}
	return errors.AsType[*Error](err)
}

// Public is like AsError. It returns ErrInternal for any other error, whose text clients must not see, and nil for nil.
func Public(err error) *Error {
	if err == nil {
		return nil
	}
	if e, ok := AsError(err); ok {
		return e
	}
	return ErrInternal
}

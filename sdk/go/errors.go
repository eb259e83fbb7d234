package kith

import (
	"context"
	"errors"
	"fmt"

	"kith.example/sdk/go/transport"
)

// Code is the general class of an [Error].
type Code string

// The server's error codes. See docs/api.md.
const (
	CodeInvalid      Code = "invalid"
	CodeUnauthorized Code = "unauthorized"
	CodeDenied       Code = "denied"
	CodeRestricted   Code = "restricted"
	CodeNotFound     Code = "not_found"
	CodeUnsupported  Code = "unsupported"
	CodeConflict     Code = "conflict"
	CodeExpired      Code = "expired" // also an outbox item that may have been sent, and is too old to retry safely
	CodeTooLarge     Code = "too_large"
	CodeExhausted    Code = "exhausted"
	CodeOverloaded   Code = "overloaded"
	CodeUnknown      Code = "unknown"
	CodeInternal     Code = "internal"
	CodeDamaged      Code = "damaged"
)

// The SDK's own error codes.
const (
	CodeOffline    Code = "offline"     // no response arrived, so the request may have taken effect
	CodeStorage    Code = "storage"     // the storage or a local file is full, corrupt or unreadable
	CodeOutboxFull Code = "outbox_full" // see Options.MaxOutbox
	CodeBlocked    Code = "blocked"     // an encrypted chat cannot send yet; see Encryption.Device and Encryption.Chats
)

// An Error is a failure reported by the server or the SDK. Use [errors.As] to get it.
type Error struct {
	Code      Code
	Reason    string            // identifies the specific error, such as "message_too_long"; see docs/errors.md
	Params    map[string]string // the values that appear in Message
	Message   string            // English text that can change between versions
	Retryable bool              // the same request, with the same request ID, may succeed later

	cause error
}

func (e *Error) Error() string { return fmt.Sprintf("kith: %s (%s)", e.Message, e.Code) }

// Unwrap returns the underlying network or storage error, if any.
func (e *Error) Unwrap() error { return e.cause }

// ErrorOf returns the Error in a non-nil error from this package or from package transport. Any other error counts as a
// network error, with the code [CodeOffline].
func ErrorOf(err error) *Error { return toError(err) }

func newError(code Code, format string, args ...any) *Error {
	err := fmt.Errorf(format, args...)
	retryable := code == CodeOffline || code == CodeExhausted || code == CodeOverloaded || code == CodeUnknown || code == CodeBlocked
	return &Error{Code: code, Message: err.Error(), Retryable: retryable, cause: errors.Unwrap(err)}
}

// toError classifies a non-nil error. Errors that come from neither the server nor the SDK are network errors.
func toError(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}
	if from, ok := errors.AsType[*transport.Error](err); ok && from.Code != "" {
		e := newError(Code(from.Code), "%w", from)
		e.Reason = from.Reason
		e.Params = from.Params
		return e
	}
	return newError(CodeOffline, "%w", err)
}

// publicError converts the result of an operation for its caller.
func publicError(ctx context.Context, err error) error {
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	}
	return toError(err)
}

func storageError(err error) error {
	if err == nil {
		return nil
	}
	return newError(CodeStorage, "%w", err)
}

func hasCode(err error, code Code) bool { return err != nil && toError(err).Code == code }

func hasReason(err error, reason string) bool { return err != nil && toError(err).Reason == reason }

func isRetryable(err error) bool { return err != nil && toError(err).Retryable }

// isUnreachable reports whether a request needs a part of the cluster that is down. Other chats may still work.
func isUnreachable(err error) bool { return hasReason(err, "cluster_unreachable") }

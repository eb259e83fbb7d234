package device

import (
	"errors"
	"slices"
)

// An Error is a failure of the server, the host or the device. It has the codes and reasons of the API.
type Error struct {
	Code    string
	Reason  string
	Message string
	Params  map[string]string
}

func (e *Error) Error() string { return e.Message + " (" + e.Code + ")" }

// Is matches an error with the same reason.
func (e *Error) Is(target error) bool {
	other, ok := target.(*Error)
	return ok && other.Reason != "" && other.Reason == e.Reason
}

func newError(code, reason, message string) *Error {
	return &Error{Code: code, Reason: reason, Message: message}
}

// The device's own errors. With the code "blocked", a retry succeeds once the chat's state has changed.
var (
	ErrStarting         = newError("blocked", "device_starting", "encryption is not set up yet")
	ErrLocked           = newError("blocked", "device_locked", "the device needs the recovery key")
	ErrUnavailable      = newError("denied", "encryption_unavailable", "the server does not offer end-to-end encryption")
	ErrWrongRecoveryKey = newError("invalid", "wrong_recovery_key", "the recovery key does not unlock the user's identity")
	ErrIdentityChanged  = newError("blocked", "identity_changed", "a recipient's identity has changed")
	ErrNoDevice         = newError("blocked", "no_device", "the other user has no device that supports encryption")
	ErrEnded            = newError("denied", "secret_chat_closed", "the chat has ended")
	ErrRefused          = newError("denied", "encryption_refused", "the server does not encrypt this chat")
	ErrUnsupported      = newError("invalid", "encrypted_chat_unsupported", "an encrypted chat does not support this request")
	ErrStoreCorrupt     = newError("storage", "store_corrupt", "the encryption store is corrupt")

	errWrongStoreKey = newError("storage", "wrong_store_key", "the key does not open the encryption store")
	errNotSynced     = newError("offline", "chat_not_synced", "the chat has not reached this device yet")
	errNotMember     = newError("denied", "not_member", "the user is no longer a member of this chat")
	errChatMismatch  = newError("denied", "chat_mismatch", "the server returned another chat")
	errNoMessage     = newError("not_found", "message_not_found", "this device does not have the message")
	errDecryption    = newError("invalid", "decryption_failed", "the data is damaged, or was encrypted to another key")
)

// ErrorOf returns the Error in a non-nil error. Any other error counts as internal.
func ErrorOf(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}
	return newError("internal", "", err.Error())
}

func hasReason(err error, reason string) bool { return err != nil && ErrorOf(err).Reason == reason }

// temporaryCodes are caused by the network, the server, the device or the session, and not by the request.
var temporaryCodes = []string{"offline", "exhausted", "overloaded", "unknown", "internal", "blocked", "storage", "unauthorized", "restricted"}

// IsRefusal reports whether an error is a permanent failure of a request.
func IsRefusal(err error) bool {
	return err != nil && !slices.Contains(temporaryCodes, ErrorOf(err).Code)
}

func ignoreRefusal(err error) error {
	if IsRefusal(err) {
		return nil
	}
	return err
}

package entity

import "kith.example/actors/pb"

// An Allowance limits what a command may store, based on the caller's remaining daily budgets. The zero
// value allows everything. A retried request always receives its stored reply.
type Allowance struct {
	// CommandErr, if set, rejects the command before it runs.
	CommandErr *Error
	// WriteErr, if set, rejects a command that writes a row, emits an event or sends a tell.
	WriteErr *Error
	// MessageErr, if set, rejects a command that sends a message.
	MessageErr *Error
	// UploadErr, if set, rejects uploads larger than UploadBytes.
	UploadErr   *Error
	UploadBytes int64
}

// Usage is what a Step adds to its tenant's metered usage.
type Usage struct {
	Messages, ActiveUsers int32
	ReceivedBytes         int64 // of uploads
}

// CountMessage meters a message that is sent as a signal. Emit meters the messages in a log.
func (tx *Tx) CountMessage() { tx.usage.Messages++ }

// CountActiveUser meters a user's first connection of the day.
func (tx *Tx) CountActiveUser() { tx.usage.ActiveUsers++ }

// CountReceived counts bytes of an upload that have arrived against the tenant's daily upload budget.
func (tx *Tx) CountReceived(bytes int64) { tx.usage.ReceivedBytes += bytes }

// IsEssential reports whether the method deletes or exports data, or protects a user. A tenant's quotas
// never reject such a method. A method that reaches other users is not essential, even if it stores nothing.
func (m *Method) IsEssential() bool {
	return m.Always || m.Urgent || m.Frees && m.Limited == pb.Op_LIMITED_UNSPECIFIED
}

// ChargeUpload counts bytes that will be stored outside the rows against the account's daily upload
// budget. It returns a TooLarge error if they do not fit that budget or the tenant's.
// Nothing is charged if the Step fails.
func (tx *Tx) ChargeUpload(bytes int64) error {
	if a := tx.allowance; a.UploadErr != nil && tx.uploadBytes+bytes > a.UploadBytes {
		return a.UploadErr
	}
	tx.uploadBytes += bytes
	return nil
}

// RefundUpload returns bytes that ChargeUpload has counted to the daily upload budget. Call it on the uploader's entity.
func (tx *Tx) RefundUpload(bytes int64) { tx.uploadBytes -= bytes }

// ReleaseBudget returns what this entity's user has stored today to the tenant's daily budgets. The user's own
// budgets stay spent. Users must not be able to cause it, because most of their rows remain on the disk.
func (tx *Tx) ReleaseBudget() { tx.releasesBudget = true }

// HasWrites reports whether the Step has changed anything so far.
func (tx *Tx) HasWrites() bool {
	return len(tx.order)+len(tx.rangeDeletes)+len(tx.logged)+len(tx.tells) > 0
}

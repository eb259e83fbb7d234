package entity

// An Allowance limits what a command may store, based on the caller's remaining daily budgets. The zero
// value allows everything. A retried request always receives its stored reply.
type Allowance struct {
	// CommandErr, if set, rejects the command before it runs.
	CommandErr *Error
	// WriteErr, if set, rejects a command that writes a row, emits an event or sends a tell.
	WriteErr *Error
	// UploadErr, if set, rejects uploads larger than UploadBytes.
	UploadErr   *Error
	UploadBytes int64
}

// ChargeUpload counts bytes that will be stored outside the rows against the caller's daily upload
// budget. It returns a TooLarge error if they do not fit. Nothing is charged if the Step fails.
func (tx *Tx) ChargeUpload(bytes int64) error {
	if a := tx.allowance; a.UploadErr != nil && tx.uploadBytes+bytes > a.UploadBytes {
		return a.UploadErr
	}
	tx.uploadBytes += bytes
	return nil
}

// hasWrites reports whether the Step has changed anything so far.
func (tx *Tx) hasWrites() bool {
	return len(tx.order)+len(tx.rangeDeletes)+len(tx.logged)+len(tx.tells) > 0
}

package entity

// A Reader reads rows as they were at one moment. Package storage implements it with Pebble,
// and the simulation with a map.
type Reader interface {
	// Get returns the value of key, or false. The caller may keep the value.
	Get(key []byte) (val []byte, ok bool, err error)

	// Scan calls yield with the rows whose keys are in [lower, upper), in
	// order, backwards if reverse, until yield returns false. Keys and values
	// are valid only until yield returns.
	Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error
}

// A Write is a row to store or to delete. After it was created, only its stamp may change,
// which is set when it is committed.
type Write struct {
	Key []byte
	Val []byte // nil: delete the row
	End []byte // not nil: delete every row in [Key, End)

	// HasRevision means that the stamp of the commit is written to the eight bytes of Val after
	// the first.
	HasRevision bool
	// First is set if an event is rewritten before it was durable. It is the value that was
	// emitted, whose stamp is kept.
	First []byte
}

// SetRevision sets the stamp to the number of the commit, if the row has one. It must be called in
// the order of the commits, and within a commit in the order of the Steps.
func (w *Write) SetRevision(revision uint64) {
	if !w.HasRevision {
		return
	}
	if w.First != nil && getRevision(w.First) != 0 {
		revision = getRevision(w.First)
	}
	PutRevision(w.Val, revision)
}

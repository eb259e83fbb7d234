// Package kv defines the key-value types that the store and the actor kernel share. It does no I/O, so pure code can
// import it.
package kv

import (
	"encoding/binary"
	"errors"
)

// ErrCorrupted is wrapped by a Reader's error if the requested rows are corrupted on the disk.
var ErrCorrupted = errors.New("rows cannot be read")

// RevisionOffset is where a value stores its revision, as 8 little-endian bytes.
const RevisionOffset = 1

// PartitionBytes is the length of the key prefix that all rows of one entity share.
const PartitionBytes = 15

// A Snapshot is a point-in-time Reader of the durable view. Close it promptly and exactly once, because it
// keeps old rows on disk.
type Snapshot interface {
	Reader
	Close() error
}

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

// A Write stores or deletes rows. It is immutable except for its revision, which is set at commit.
type Write struct {
	Key []byte
	Val []byte // nil deletes the row
	End []byte // if set, deletes every row in [Key, End)

	// HasRevision means that the commit's revision is written to Val[1:9].
	HasRevision bool
	// First is the original value of an event that was rewritten before it became durable. The rewrite
	// inherits its revision.
	First []byte
}

// SetRevision sets the revision to the number of the commit, if the row has one. It must be called in
// the order of the commits, and within a commit in the order of the Steps.
func (w *Write) SetRevision(revision uint64) {
	if !w.HasRevision {
		return
	}
	if w.First != nil && Revision(w.First) != 0 {
		revision = Revision(w.First)
	}
	PutRevision(w.Val, revision)
}

// PutRevision fills in the revision of a write with HasRevision.
func PutRevision(val []byte, revision uint64) {
	binary.LittleEndian.PutUint64(val[RevisionOffset:], revision)
}

// Revision returns the revision in a value that was written with HasRevision.
func Revision(val []byte) uint64 { return binary.LittleEndian.Uint64(val[RevisionOffset:]) }

// Contract is the newest version of the rows that this build can use. It is declared here, because both the store
// and the kernel check it. See entity.Contract.
const Contract = 2

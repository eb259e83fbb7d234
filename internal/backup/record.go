package backup

import (
	"bytes"
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/storage/kv"
)

// A record is one group of writes, encoded by kv.AppendWrites. Most groups are commits, and write the revision row.
// Every spool file and segment starts with a copy of the revision row that it continues. Applying a record twice is
// harmless, as long as the records after it follow.

// A Position identifies a commit. The time tells commits apart if a machine was rolled back and has reused a revision.
type Position struct {
	Revision uint64
	At       int64 // Unix milliseconds
}

// Time returns the time of the commit.
func (p Position) Time() time.Time { return time.UnixMilli(p.At).UTC() }

// ReadPosition returns the position of a store, which is zero before the first commit.
func ReadPosition(rows kv.Reader) (Position, error) {
	revision, meta, err := entity.ReadRevision(rows)
	if revision == 0 {
		return Position{}, err
	}
	return Position{revision, meta.At.UnixMilli()}, err
}

var revisionKey = entity.RevisionRow(0, entity.CommitMeta{}).Key

// findRevisionRow returns a group's write to the revision row.
func findRevisionRow(group []kv.Write) (row revisionRow, ok bool) {
	for _, w := range slices.Backward(group) {
		if bytes.Equal(w.Key, revisionKey) {
			return w.Val, true
		}
	}
	return nil, false
}

// A revisionRow is the value of the revision row, or nil before the first commit. It is a kv.Reader of that row only.
type revisionRow []byte

func (r revisionRow) Get([]byte) ([]byte, bool, error) { return r, r != nil, nil }

func (revisionRow) Scan(_, _ []byte, _ bool, _ func(key, val []byte) bool) error { return nil }

func (r revisionRow) record() []byte {
	return kv.AppendWrites(nil, []kv.Write{{Key: revisionKey, Val: r}})
}

// decodeRecord returns a record's writes, and the position after it, given the position before it.
func decodeRecord(record []byte, before Position) (group []kv.Write, after Position, err error) {
	if group, err = kv.DecodeWrites(record); err != nil {
		return nil, before, err
	}
	row, ok := findRevisionRow(group)
	if !ok {
		return group, before, nil
	}
	after, err = ReadPosition(row)
	return group, after, err
}

package entity

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"kith/actors/pb"
)

// A InboxScan finds all notes that a tell was received, a few at a time. They are rows of their receivers, so it has to look
// at each entity. The zero InboxScan is at the beginning.
type InboxScan struct {
	First uint16 // the shard with which it begins
	Done  bool

	shards uint16 // that were searched
	place  []byte // in the next one; nil: its beginning
}

// Next goes on for a number of seeks, and yields what DeleteInboxRow needs for each note. After an error it goes on with
// the next shard.
func (s *InboxScan) Next(rows Reader, seeks int, yield func(*Tell)) (err error) {
	for ; seeks > 0 && !s.Done && err == nil; seeks-- {
		shard := binary.BigEndian.AppendUint16(nil, (s.First+s.shards)%Shards)
		lower := s.place
		if lower == nil {
			lower = binary.BigEndian.AppendUint32(bytes.Clone(shard), 1) // The rows of the shard itself have tenant 0.
		}
		s.place = nil
		err = rows.Scan(lower, prefixEnd(shard), false, func(key, val []byte) bool {
			s.place = visitInboxRow(key, val, yield)
			return false
		})
		if s.place == nil {
			s.shards++
			s.Done = s.shards == Shards
		}
	}
	if err != nil {
		return fmt.Errorf("search the notes of tells: %w", err)
	}
	return nil
}

// visitInboxRow yields a row if it is a note, and returns the first key after it that can be one. Damaged notes are for kith verify.
func visitInboxRow(key, val []byte, yield func(*Tell)) (next []byte) {
	to := RefOfKey(key)
	notes := tableKey(refKey(nil, to), inbox.num)
	switch {
	case len(key) < entityPrefixBytes:
		return append(bytes.Clone(key), 0)
	case bytes.Compare(key, notes) < 0:
		return notes
	case !bytes.HasPrefix(key, notes):
		return prefixEnd(refKey(nil, to))
	}
	var row pb.Heard
	if rest := Key(key[len(notes):]); checkKey(tableOf(row.ProtoReflect().Descriptor()), rest) == nil && row.UnmarshalVT(val) == nil {
		k, _ := pb.HeardKey{}.TakeFrom(rest)
		yield(&Tell{From: refOf(k.From), Number: row.Number, Replayed: k.Again != "", Call: Call{To: to, Caller: Caller{Tenant: to.Tenant}}})
	}
	return append(bytes.Clone(key), 0)
}

package kv

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
)

// A write is encoded as a kind byte and a length-prefixed key. Puts add a length-prefixed value, and range
// deletions an end key. Using a protobuf message instead would cost followers three allocations per write.
const (
	putsRow = iota
	deletesRow
	deletesRange
)

var errMalformed = errors.New("malformed writes")

// AppendWrites appends the encoding of writes to b. The Raft log and the backup log store this encoding.
func AppendWrites(b []byte, writes []Write) []byte {
	size := 0
	for i := range writes {
		size += 1 + 2*binary.MaxVarintLen32 + len(writes[i].Key) + len(writes[i].Val) + len(writes[i].End)
	}
	b = slices.Grow(b, size)
	for i := range writes {
		switch w := &writes[i]; {
		case w.End != nil:
			b = protowire.AppendBytes(protowire.AppendBytes(append(b, deletesRange), w.Key), w.End)
		case w.Val == nil:
			b = protowire.AppendBytes(append(b, deletesRow), w.Key)
		default:
			b = protowire.AppendBytes(protowire.AppendBytes(append(b, putsRow), w.Key), w.Val)
		}
	}
	return b
}

// DecodeWrites is the inverse of AppendWrites. The result refers to b.
func DecodeWrites(b []byte) (writes []Write, err error) {
	take := func() []byte {
		field, n := protowire.ConsumeBytes(b)
		if n < 0 {
			n = len(b)
			err = errMalformed
		}
		b = b[n:]
		return field
	}
	for len(b) > 0 && err == nil {
		kind := b[0]
		b = b[1:]
		w := Write{Key: take()}
		switch kind {
		case putsRow:
			w.Val = take()
		case deletesRange:
			w.End = take()
		case deletesRow:
		default:
			err = fmt.Errorf("unknown write kind %d", kind)
		}
		writes = append(writes, w)
	}
	return writes, err
}

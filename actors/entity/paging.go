package entity

import (
	"bytes"
	"iter"
	"strconv"
	"strings"

	"kith/actors/pb"
)

// MaxPageBytes is the maximum EncodedSize of a page. Encoded as JSON, such a page stays below 256 KiB,
// the maximum size of a frame.
const MaxPageBytes = 96 << 10

// EncodedSize returns the size of a message as protobuf, plus what JSON needs to escape these bytes. That
// also counts most tags and lengths, which makes up for the names of the fields.
func EncodedSize(m Message) int {
	if e, ok := m.(*pb.Event); ok { // It is encoded already.
		return e.SizeVT() + escapes(e.Body)
	}
	encoded, err := m.MarshalVT()
	if err != nil {
		panic(storageFault{err})
	}
	return len(encoded) + escapes(encoded)
}

// MaxEscape is the largest EncodedSize of a byte.
const MaxEscape = len(`\u0000`)

func escapes(encoded []byte) (more int) {
	for _, b := range encoded {
		switch {
		case b == '\n' || b == '"' || b == '\\':
			more++
		case b < ' ':
			more += MaxEscape - 1
		}
	}
	for _, separator := range []string{"\u2028", "\u2029"} {
		more += (MaxEscape - len(separator)) * bytes.Count(encoded, []byte(separator))
	}
	return more
}

// ParsePage reads the cursor and the limit of a request for a page of a list. It returns the
// number after which the page begins (0: at the beginning) and the largest number of items.
// The list must be sorted by numbers, none of which is 0.
func ParsePage(v Viewer, cursor string, limit uint32) (after uint64, items int, err error) {
	items = PageItems.Of(v)
	if limit != 0 {
		items = min(int(limit), items)
	}
	if cursor == "" {
		return 0, items, nil
	}
	last, err := strconv.ParseUint(cursor, 36, 63) // So that 1 can be added.
	if err != nil || Cursor(last) != cursor {
		return 0, 0, ErrInvalidCursor
	}
	return last, items, nil
}

// Cursor returns the cursor for the page after the item with a number.
func Cursor(last uint64) string { return strconv.FormatUint(last, 36) }

// JoinCursor returns a cursor that consists of several numbers.
func JoinCursor(numbers ...uint64) string {
	var parts []string
	for _, n := range numbers {
		parts = append(parts, Cursor(n))
	}
	return strings.Join(parts, ".")
}

// SplitCursor returns the numbers of such a cursor, and whether it has as many as it should.
func SplitCursor(s string, count int) (numbers []uint64, ok bool) {
	for part := range strings.SplitSeq(s, ".") {
		n, err := strconv.ParseUint(part, 36, 64)
		if err != nil {
			return nil, false
		}
		numbers = append(numbers, n)
	}
	return numbers, len(numbers) == count && JoinCursor(numbers...) == s
}

// TakePage returns the first rows, up to a limit and to MaxPageBytes, and the cursor for the next
// page; empty: there is none. number returns the number of a row by which the list is sorted.
func TakePage[K any, M Message](rows iter.Seq2[K, M], limit int, number func(K) uint64) (page []M, cursor string) {
	last, weight := uint64(0), 0
	for key, row := range rows {
		if weight += EncodedSize(row); len(page) == limit || weight > MaxPageBytes && len(page) > 0 {
			return page, Cursor(last)
		}
		last, page = number(key), append(page, row)
	}
	return page, ""
}

package entity

import (
	"bytes"
	"iter"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
)

// MaxPageBytes is the maximum EncodedSize of a page. Encoded as JSON, such a page stays below 256 KiB,
// the maximum size of a frame.
const MaxPageBytes = 96 << 10

// EncodedSize returns a message's protobuf size plus the overhead of escaping those bytes in JSON. Most
// tag and length bytes count as escaped, which approximates the cost of JSON field names. The protobuf size
// alone is not enough: a control character takes six bytes in JSON, so one message could make every sync exceed a frame.
func EncodedSize(m proto.Message) int {
	if e, ok := m.(*pb.Event); ok { // The body is already encoded.
		return e.SizeVT() + escapes(e.Body)
	}
	encoded, err := Marshal(m)
	if err != nil {
		panic(storageFault{err})
	}
	return len(encoded) + escapes(encoded)
}

// MaxEscape is the most that a single byte can add to EncodedSize.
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

// ParsePage parses the cursor and limit of a list request. It returns the sort key to resume after (0 for
// the first page) and the page size, or ErrInvalidCursor. The list must be sorted by nonzero integers.
func ParsePage(v Viewer, cursor string, limit uint32) (after uint64, items int, err error) {
	items = PageItems.Of(v)
	if limit != 0 {
		items = min(int(limit), items)
	}
	if cursor == "" {
		return 0, items, nil
	}
	last, err := strconv.ParseUint(cursor, 36, 63) // 63 bits, so that adding 1 cannot overflow.
	if err != nil || Cursor(last) != cursor {
		return 0, 0, ErrInvalidCursor
	}
	return last, items, nil
}

// Cursor returns the cursor that resumes a list after the sort key last.
func Cursor(last uint64) string { return strconv.FormatUint(last, 36) }

// JoinCursor returns a cursor that consists of several numbers.
func JoinCursor(numbers ...uint64) string {
	var parts []string
	for _, n := range numbers {
		parts = append(parts, Cursor(n))
	}
	return strings.Join(parts, ".")
}

// SplitCursor is the inverse of JoinCursor. It returns false unless s encodes exactly count numbers.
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

// TakePage collects up to limit rows or MaxPageBytes. It returns them with the next cursor, which is empty
// on the last page. number returns a row's sort key.
func TakePage[K any, M proto.Message](rows iter.Seq2[K, M], limit int, number func(K) uint64) (page []M, cursor string) {
	last := uint64(0)
	weight := 0
	for key, row := range rows {
		weight += EncodedSize(row)
		if len(page) == limit || weight > MaxPageBytes && len(page) > 0 {
			return page, Cursor(last)
		}
		last = number(key)
		page = append(page, row)
	}
	return page, ""
}

// KeepFirst inserts item into the sorted slice first, and returns its first limit items. Adding all items of a long
// list this way is much faster than sorting the list. limit must be positive.
func KeepFirst[T any](first []T, limit int, item T, order func(a, b T) int) []T {
	if len(first) == limit {
		if order(item, first[limit-1]) >= 0 {
			return first
		}
		first = first[:limit-1]
	}
	i, _ := slices.BinarySearchFunc(first, item, order)
	return slices.Insert(first, i, item)
}

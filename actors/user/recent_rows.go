package user

import (
	"cmp"
	"iter"
	"slices"
)

// A user's short lists are keyed by item rather than by time, which deduplicates them. The helpers in this
// file sort them by time on read.

// timedRow is a row with a time in Unix milliseconds.
type timedRow interface{ GetAt() int64 }

type keyedRow[K any, M timedRow] struct {
	key K
	row M
}

// LatestFirst returns rows sorted by time, newest first.
func LatestFirst[K any, M timedRow](rows iter.Seq2[K, M]) (list []M) {
	for _, one := range byTime(rows) {
		list = append(list, one.row)
	}
	return list
}

// KeysBeyondLatest returns the keys of the rows that are not among the latest n.
func KeysBeyondLatest[K any, M timedRow](rows iter.Seq2[K, M], n int) (keys []K) {
	all := byTime(rows)
	for _, one := range all[min(n, len(all)):] {
		keys = append(keys, one.key)
	}
	return keys
}

func byTime[K any, M timedRow](rows iter.Seq2[K, M]) (all []keyedRow[K, M]) {
	for key, row := range rows {
		all = append(all, keyedRow[K, M]{key, row})
	}
	slices.SortStableFunc(all, func(a, b keyedRow[K, M]) int { return cmp.Compare(b.row.GetAt(), a.row.GetAt()) })
	return all
}

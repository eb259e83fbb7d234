package host

import "kith/actors/entity"

// A meteredReader is a view that counts the rows and bytes that are read, which are charged to the
// caller. The queries that a query makes to other entities are read through it, too.
type meteredReader struct {
	entity.Reader
	rows, bytes int
}

// Get implements entity.Reader. A missing row counts as one.
func (m *meteredReader) Get(key []byte) (val []byte, ok bool, err error) {
	val, ok, err = m.Reader.Get(key)
	m.rows++
	m.bytes += len(val)
	return val, ok, err
}

// Scan implements entity.Reader. An empty range counts as one row.
func (m *meteredReader) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	rows := 0
	err := m.Reader.Scan(lower, upper, reverse, func(key, val []byte) bool {
		rows++
		m.bytes += len(val)
		return yield(key, val)
	})
	m.rows += max(1, rows)
	return err
}

// A queryReaders has what one query reads. It is one struct to save allocations.
type queryReaders struct {
	store    meteredReader
	index    lazyIndex // only its time is charged, because the size of its rows depends on hidden words
	watchdog watchdog
}

// withIndex returns the index for the query, or nil if the node has none.
func (r *queryReaders) withIndex() entity.Reader {
	if r.index.of.indexer == nil {
		return nil
	}
	return &r.index
}

// A lazyIndex opens a view of the index when it is first read, because most queries never do.
type lazyIndex struct {
	of   *Replica
	view entity.Snapshot
}

func (l *lazyIndex) open() entity.Reader {
	if l.view == nil {
		l.view = l.of.Index.Snapshot()
	}
	return l.view
}

func (l *lazyIndex) close() {
	if l.view != nil {
		l.of.closeView(l.view)
	}
}

// Get implements entity.Reader.
func (l *lazyIndex) Get(key []byte) ([]byte, bool, error) { return l.open().Get(key) }

// Scan implements entity.Reader.
func (l *lazyIndex) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	return l.open().Scan(lower, upper, reverse, yield)
}

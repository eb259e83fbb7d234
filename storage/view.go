package storage

import (
	"bytes"
	"errors"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"kith.example/storage/kv"
)

// View is a snapshot of the store between two commits. It is safe for concurrent use. Call Close once for
// each call to DB.View.
//
// Each commit creates a new view and releases the previous view, whose Pebble snapshot is closed by its
// last reader. Creating snapshots lazily would not help, because the next commit needs one before it
// writes, and under load commits run back to back.
type View struct {
	d       *DB
	snap    *pebble.Snapshot
	epoch   *viewEpoch
	version uint64 // see rowCache
	refs    int    // readers, plus the DB while this is the current view; guarded by d.viewMu

	mu   sync.Mutex
	idle []*pebble.Iterator // open iterators that are not in use, at most maxIdle
}

var _ kv.Reader = (*View)(nil)

// maxIdle is the number of iterators that a view caches for reuse, sized for two per core on two cores.
// Opening an iterator accounts for 3 of the 5 µs that a scan of one cached row takes (BenchmarkScan).
const maxIdle = 4

// newView returns a view of everything that is visible in Pebble. It may be read
// only if it was created between commits, when everything visible is also durable.
func newView(d *DB) *View {
	epoch := d.epoch.Load()
	epoch.views.Add(1)
	return &View{d: d, snap: d.db.NewSnapshot(), epoch: epoch, refs: 1}
}

// View returns the durable view. Close it promptly, because an open view keeps compactions from dropping
// old data.
func (d *DB) View() *View {
	d.viewMu.Lock()
	defer d.viewMu.Unlock()
	if d.view == nil {
		panic("storage: View called on a closed store")
	}
	d.readers++
	d.view.refs++
	return d.view
}

// Snapshot returns the durable view as an kv.Snapshot.
func (d *DB) Snapshot() kv.Snapshot { return d.View() }

// advance replaces the durable view with a snapshot of Pebble's current state, which group has just changed.
func (d *DB) advance(group []kv.Write) error {
	next := newView(d)
	next.version = d.view.version + 1 // Only the committer replaces d.view.
	if d.rows != nil {
		d.rows.apply(group, next.version)
	}
	d.viewMu.Lock()
	last := d.view
	d.view = next
	d.viewMu.Unlock()
	return last.drop()
}

// Close releases the caller's reference to the view.
func (v *View) Close() error {
	v.d.viewMu.Lock()
	v.d.readers--
	left := v.d.readers
	v.d.viewMu.Unlock()
	if left < 0 {
		panic("storage: more views were closed than opened")
	}
	return v.drop()
}

// drop releases one reference. The last one closes the snapshot.
func (v *View) drop() error {
	v.d.viewMu.Lock()
	v.refs--
	left := v.refs
	v.d.viewMu.Unlock()
	if left > 0 {
		return nil
	}
	defer v.epoch.views.Add(-1)
	var err error
	for _, it := range v.idle {
		err = errors.Join(err, it.Close())
	}
	return errors.Join(err, v.snap.Close())
}

// getStored is Get without the row cache.
func (v *View) getStored(key []byte) (val []byte, ok bool, err error) {
	b, closer, err := v.snap.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, wrapReadError("read a row", err)
	}
	val = append(make([]byte, 0, len(b)), b...)
	if err := closer.Close(); err != nil {
		return nil, false, wrapReadError("read a row", err)
	}
	return val, true, nil
}

// scanStored is Scan without the row cache.
func (v *View) scanStored(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) (err error) {
	if upper != nil && bytes.Compare(lower, upper) >= 0 {
		return nil // The range is empty, and inverted bounds would break later scans that reuse the iterator.
	}
	if len(lower) == 0 {
		lower = nil // an empty bound has the same meaning, but fails in race builds of Pebble
	}
	it, err := v.iterator()
	if err != nil {
		return wrapReadError("scan rows", err)
	}
	whole := false
	defer func() {
		if !whole { // yield has panicked or the disk has failed
			err = errors.Join(err, it.Close())
		}
	}()
	it.SetBounds(lower, upper)
	if err := walk(it, reverse, yield); err != nil {
		return wrapReadError("scan rows", err)
	}
	whole = true
	return v.keep(it)
}

// walk yields the rows within the iterator's bounds.
func walk(it *pebble.Iterator, reverse bool, yield func(key, val []byte) bool) error {
	// A key is its own prefix, so NextPrefix is Next, except that it seeks past a row's old versions instead of
	// visiting each of them (kith load push --members 450).
	first, next := it.First, it.NextPrefix
	if reverse {
		first, next = it.Last, it.Prev
	}
	for ok := first(); ok; ok = next() {
		val, err := it.ValueAndErr()
		if err != nil {
			return err
		}
		if !yield(it.Key(), val) {
			break
		}
	}
	return it.Error()
}

// iterator returns an idle iterator or opens a new one.
func (v *View) iterator() (*pebble.Iterator, error) {
	v.mu.Lock()
	if n := len(v.idle); n > 0 {
		it := v.idle[n-1]
		v.idle = v.idle[:n-1]
		v.mu.Unlock()
		return it, nil
	}
	v.mu.Unlock()
	return v.snap.NewIter(nil)
}

// keep stores an iterator for a later scan, or closes it.
func (v *View) keep(it *pebble.Iterator) error {
	v.mu.Lock()
	if len(v.idle) < maxIdle {
		v.idle = append(v.idle, it)
		v.mu.Unlock()
		return nil
	}
	v.mu.Unlock()
	return it.Close()
}

// Get reads a row of the durable view.
func (d *DB) Get(key []byte) (val []byte, ok bool, err error) {
	v := d.View()
	val, ok, err = v.Get(key)
	return val, ok, errors.Join(err, v.Close())
}

// Scan reads rows of the durable view. All rows come from the same view, even if there
// are commits in the meantime.
func (d *DB) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) (err error) {
	v := d.View()
	defer func() { err = errors.Join(err, v.Close()) }()
	return v.Scan(lower, upper, reverse, yield)
}

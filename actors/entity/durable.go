package entity

// A queryCache reads one entity from the durable view, for one query. It caches rows, because
// several features look up the same ones.
type queryCache struct {
	Reader
	prefetch rowRange
	cached   []cachedRow // other rows that were read, at most maxCachedRows

	head       Head
	last       eventRow // the last event, which most queries need
	headLoaded bool     // head and last have been read
}

type cachedRow struct {
	key  string
	slot *slot // nil: there is no such row
}

// maxCachedRows is the number of cached rows. 16: enough for those about the entity and the
// caller; searching more would take as long as reading one.
const maxCachedRows = 16

func (d *queryCache) get(key []byte) *slot {
	if d.prefetch.to == nil && key[refBytes] >= firstFeatureTable {
		d.prefetch = prefetchRange(d.Reader, key, queryPrefetch)
	}
	if d.prefetch.has(key) {
		return d.prefetch.get(key)
	}
	for i := range d.cached {
		if d.cached[i].key == string(key) {
			return d.cached[i].slot
		}
	}
	s := readSlot(d.Reader, key)
	if len(d.cached) < maxCachedRows {
		d.cached = append(d.cached, cachedRow{string(key), s})
	}
	return s
}

func (d *queryCache) scan(lower, upper []byte, reverse bool, yield func([]byte, *slot) bool) {
	if !reverse && d.prefetch.hasAll(lower, upper) {
		d.prefetch.scan(lower, upper, yield)
		return
	}
	err := d.Scan(lower, upper, reverse, func(key, val []byte) bool {
		return yield(key, &slot{val: append([]byte{}, val...)})
	})
	if err != nil {
		panic(storageFault{err})
	}
}

// readSlot reads a row; nil: there is none.
func readSlot(r Reader, key []byte) *slot {
	val, ok, err := r.Get(key)
	if err != nil {
		panic(storageFault{err})
	}
	if !ok {
		return nil
	}
	return &slot{val: val}
}

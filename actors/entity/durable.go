package entity

// A durable reads one entity from the durable view, for one query. It caches rows, because
// several features look up the same ones.
type durable struct {
	Reader
	near  stretch
	known []knownRow // other rows that were read, at most maxKnown

	head   Head
	last   loggedRow // the last event, which most queries need
	headed bool      // head and last have been read
}

type knownRow struct {
	key  string
	slot *slot // nil: there is no such row
}

// maxKnown is the number of cached rows. 16: enough for those about the entity and the
// caller; searching more would take as long as reading one.
const maxKnown = 16

func (d *durable) get(key []byte) *slot {
	if d.near.to == nil && key[refBytes] >= firstFeatureTable {
		d.near = readStretch(d.Reader, key, ofQuery)
	}
	if d.near.has(key) {
		return d.near.get(key)
	}
	for i := range d.known {
		if d.known[i].key == string(key) {
			return d.known[i].slot
		}
	}
	s := readSlot(d.Reader, key)
	if len(d.known) < maxKnown {
		d.known = append(d.known, knownRow{string(key), s})
	}
	return s
}

func (d *durable) scan(lower, upper []byte, reverse bool, yield func([]byte, *slot) bool) {
	if !reverse && d.near.hasAll(lower, upper) {
		d.near.scan(lower, upper, yield)
		return
	}
	err := d.Scan(lower, upper, reverse, func(key, val []byte) bool {
		return yield(key, &slot{val: append([]byte{}, val...)})
	})
	if err != nil {
		panic(fault{err})
	}
}

// readSlot reads a row; nil: there is none.
func readSlot(r Reader, key []byte) *slot {
	val, ok, err := r.Get(key)
	if err != nil {
		panic(fault{err})
	}
	if !ok {
		return nil
	}
	return &slot{val: val}
}

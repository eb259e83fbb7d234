package entity

import "testing"

// emptyRow is a store with one empty row, for which a scan has a nil value, as Pebble's can.
type emptyRow struct{}

func (emptyRow) Get([]byte) ([]byte, bool, error) { return []byte{}, true, nil }

func (emptyRow) Scan(lower, _ []byte, _ bool, yield func(key, val []byte) bool) error {
	yield(lower, nil)
	return nil
}

func TestMemory_EmptyRowSurvivesScan(t *testing.T) {
	m, key := NewMemory(Ref{}, func() (Reader, func()) { return emptyRow{}, func() {} }), []byte("key")
	m.scanOverlay(key, nil, false, map[string]*slot{}, nil, func([]byte, *slot) bool { return true })
	if m.get(key).val == nil {
		t.Error("the row does not exist, want it to")
	}
}

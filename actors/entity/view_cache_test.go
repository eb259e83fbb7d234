package entity_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"kith.example/actors/entity"
	. "kith.example/test/entitytest"
)

// A query must see every stored row, wherever the prefetched range begins and ends.
func TestPrefetch_QuerySeesEveryRow(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 0))
	tables := []uint32{0x01, 0x0C, 0x10, 0x11, 0x12, 0x40, 0x7F, 0x80, 0x88, 0x7F00}
	for range 2000 {
		store := &Store{}
		var keys [][]byte
		for _, ref := range []entity.Ref{one, two} {
			for range rng.IntN(20) {
				keys = append(keys, entity.RowKey(ref, tables[rng.IntN(len(tables))], entity.Key{}.U32(rng.Uint32N(4))))
			}
		}
		for i, key := range keys {
			if err := store.Commit([]entity.Write{{Key: key, Val: bytes.Repeat([]byte{byte(i)}, i%3*(1+rng.IntN(2)*rng.IntN(600)))}}); err != nil {
				t.Fatal(err)
			}
		}
		get, scan := entity.NewQueryView(store.Rows())
		for range 20 {
			table := tables[rng.IntN(len(tables))]
			key := entity.Key{}.U32(rng.Uint32N(4))
			at := entity.RowKey(one, table, key)
			want, _, _ := store.Rows().Get(at)
			if got := get(at); !bytes.Equal(got, want) || (got == nil) != (want == nil) {
				t.Fatalf("at %x is %x, want %x", at, got, want)
			}
			lower, upper := entity.Range(one, table)
			if rng.IntN(2) == 0 {
				lower = at
			}
			gotKeys, gotVals := scan(lower, upper)
			var wantKeys, wantVals [][]byte
			_ = store.Rows().Scan(lower, upper, false, func(key, val []byte) bool { // It never fails.
				wantKeys = append(wantKeys, bytes.Clone(key))
				wantVals = append(wantVals, append([]byte{}, val...))
				return true
			})
			if !reflect.DeepEqual(gotKeys, wantKeys) || !reflect.DeepEqual(gotVals, wantVals) {
				t.Fatalf("from %x to %x are %x: %x, want %x: %x", lower, upper, gotKeys, gotVals, wantKeys, wantVals)
			}
		}
	}
}

// A damagedReader is a store in which one row cannot be read.
type damagedReader struct {
	entity.Reader
	at []byte
}

func (d damagedReader) Get(key []byte) ([]byte, bool, error) {
	if bytes.Equal(key, d.at) {
		return nil, false, errors.New("it is damaged")
	}
	return d.Reader.Get(key)
}

func (d damagedReader) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	met := false
	err := d.Reader.Scan(lower, upper, reverse, func(key, val []byte) bool {
		met = bytes.Equal(key, d.at)
		return !met && yield(key, val)
	})
	if met {
		return errors.New("it is damaged")
	}
	return err
}

func TestPrefetch_DamagedRowFailsOnlyItsReader(t *testing.T) {
	store := &Store{}
	var keys [][]byte
	for table := range uint32(5) {
		key := entity.RowKey(one, 0x10+table, nil)
		keys = append(keys, key)
		if err := store.Commit([]entity.Write{{Key: key, Val: []byte{1}}}); err != nil {
			t.Fatal(err)
		}
	}
	for bad := range keys {
		get, _ := entity.NewQueryView(damagedReader{store.Rows(), keys[bad]})
		for i, key := range keys {
			func() {
				defer func() {
					if failed := recover() != nil; failed != (i == bad) {
						t.Errorf("with row %d damaged, to read row %d fails: %t", bad, i, failed)
					}
				}()
				get(key)
			}()
		}
	}
}

// seekCounter counts the seeks of a view.
type seekCounter struct {
	entity.Reader
	seeks int
}

func (s *seekCounter) Get(key []byte) ([]byte, bool, error) {
	s.seeks++
	return s.Reader.Get(key)
}

func (s *seekCounter) Scan(lower, upper []byte, reverse bool, yield func(key, val []byte) bool) error {
	s.seeks++
	return s.Reader.Scan(lower, upper, reverse, yield)
}

func TestPrefetch_LoadsSmallEntityInThreeSeeks(t *testing.T) {
	for rows, limit := range map[int]int{5: 3, 50: 50} {
		w := newFixture(t)
		var gets []*Act
		for i := range rows {
			w.must(Add(fmt.Sprint(i)), Say("hello"))
			gets = append(gets, Get(fmt.Sprint(i)))
		}
		view := &seekCounter{Reader: w.store.Rows()}
		call := w.call(ann, &DoRequest{CounterId: 1, RequestId: "r", Acts: gets})
		out := entity.NewMemory(call.To, func() (entity.Reader, func()) { return view, func() {} }).Step(w.reg, call, w.env)
		if got := out.Reply.(*DoResponse).Numbers; !slices.Equal(got, slices.Repeat([]uint64{1}, rows)) || view.seeks > limit {
			t.Errorf("%d rows are read as %v in %d seeks, want ones in at most %d", rows, got, view.seeks, limit)
		}
	}
}

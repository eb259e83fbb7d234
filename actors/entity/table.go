package entity

import (
	"fmt"
	"iter"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith/actors/pb"
)

// A Table provides typed access to an entity's rows of type T. The key type K is generated from T's
// (table) option.
type Table[K keyOf[K, M], T any, M rowOf[T]] struct{ tableBase[T, M] }

// keyOf is the constraint for the generated key type of row type M.
type keyOf[K, M any] interface {
	AppendTo(Key) Key
	TakeFrom(Key) (K, Key)
	Row() M
}

type rowOf[T any] interface {
	*T
	Message
}

// TableBy returns the table whose keys are of type K.
func TableBy[K keyOf[K, M], M rowOf[T], T any]() Table[K, T, M] {
	return Table[K, T, M]{newTableBase[T, M]()}
}

// Get returns the row with the key k, and whether there is one. If not, M is nil, whose
// getters return zero values. The row must not be modified: see Edit.
func (t Table[K, T, M]) Get(r Viewer, k K) (M, bool) {
	v := r.view()
	return t.get(v, t.key(v, k))
}

// Has reports whether there is a row with the key k.
func (t Table[K, T, M]) Has(r Viewer, k K) bool {
	_, ok := t.Get(r, k)
	return ok
}

// Any reports whether any row's key starts with prefix. A nil prefix matches all rows.
func (t Table[K, T, M]) Any(r Viewer, prefix pb.Prefix[K]) bool {
	for range t.Scan(r, prefix) {
		return true
	}
	return false
}

// Count reads and counts the rows whose keys start with prefix. A nil prefix matches all rows.
func (t Table[K, T, M]) Count(r Viewer, prefix pb.Prefix[K]) (n int) {
	for range t.Scan(r, prefix) {
		n++
	}
	return n
}

// Edit returns a copy of the row with the key k, or an empty row. The copy can be modified
// and passed to Put.
func (t Table[K, T, M]) Edit(r Viewer, k K) M {
	return t.edit(t.Get(r, k))
}

// Scan yields the rows whose keys start with prefix, in key order. A nil prefix matches all rows. Each
// table has generated prefix constructors.
func (t Table[K, T, M]) Scan(r Viewer, prefix pb.Prefix[K]) iter.Seq2[K, M] {
	v := r.view()
	lower := rowKey(nil, v.ref, t.num, Key(prefix))
	return t.scan(v, lower, prefixEnd(lower), false)
}

// ScanAfter is like Scan, but resumes after the key last. The zero key sorts before all rows.
func (t Table[K, T, M]) ScanAfter(r Viewer, prefix pb.Prefix[K], last K) iter.Seq2[K, M] {
	v := r.view()
	lower := last.AppendTo(rowKey(nil, v.ref, t.num, nil))
	return t.scan(v, append(lower, 0), prefixEnd(rowKey(nil, v.ref, t.num, Key(prefix))), false)
}

// ScanRange yields the rows whose keys are in [from, to).
func (t Table[K, T, M]) ScanRange(r Viewer, from, to K) iter.Seq2[K, M] {
	v := r.view()
	return t.scan(v, from.AppendTo(rowKey(nil, v.ref, t.num, nil)), to.AppendTo(rowKey(nil, v.ref, t.num, nil)), false)
}

// ScanBefore yields the rows whose keys are less than key, in descending order.
func (t Table[K, T, M]) ScanBefore(r Viewer, key K) iter.Seq2[K, M] {
	v := r.view()
	return t.scan(v, rowKey(nil, v.ref, t.num, nil), key.AppendTo(rowKey(nil, v.ref, t.num, nil)), true)
}

func (t Table[K, T, M]) scan(v *View, lower, upper []byte, reverse bool) iter.Seq2[K, M] {
	start := len(rowKey(nil, v.ref, t.num, nil))
	return func(yield func(K, M) bool) {
		var key K
		v.rows.scan(lower, upper, reverse, func(full []byte, slot *slot) bool {
			v.charge(1)
			key, _ = key.TakeFrom(full[start:])
			return yield(key, t.decode(v, slot))
		})
	}
}

// Put stores a row with the key k. The row must not be modified afterwards.
func (t Table[K, T, M]) Put(tx *Tx, k K, row M) { t.put(tx, t.key(&tx.View, k), row) }

// Delete deletes the row with the key k, if there is one.
func (t Table[K, T, M]) Delete(tx *Tx, k K) { tx.put(t.num, t.key(&tx.View, k), &slot{}) }

// DeleteAll deletes all rows whose keys start with prefix, as one write and without reading
// them.
func (t Table[K, T, M]) DeleteAll(tx *Tx, prefix pb.Prefix[K]) {
	lower := rowKey(nil, tx.ref, t.num, Key(prefix))
	tx.touch(t.num)
	tx.deleteRange(lower, prefixEnd(lower))
}

// DeleteRange deletes all rows whose keys are in [from, to), as one write and without reading
// them.
func (t Table[K, T, M]) DeleteRange(tx *Tx, from, to K) {
	tx.touch(t.num)
	tx.deleteRange(from.AppendTo(rowKey(nil, tx.ref, t.num, nil)), to.AppendTo(rowKey(nil, tx.ref, t.num, nil)))
}

// key builds a full key in the view's scratch space. It is valid until the next call.
func (t Table[K, T, M]) key(v *View, k K) []byte {
	v.scratch = k.AppendTo(v.key(t.num, nil))
	return v.scratch
}

// A Row is a table with one row, which has no key.
type Row[T any, M rowOf[T]] struct{ tableBase[T, M] }

// OneRow returns the table whose only row is of type T.
func OneRow[T any, M rowOf[T]]() Row[T, M] { return Row[T, M]{newTableBase[T, M]()} }

// Get is like Table.Get. Consecutive reads of the same Row are cached and free, because every message hook
// checks the conversation's type.
func (t Row[T, M]) Get(r Viewer) (M, bool) {
	v := r.view()
	if v.lastTable != t.num {
		row, _ := t.get(v, v.key(t.num, nil))
		v.lastTable, v.lastRow = t.num, row
	}
	row := v.lastRow.(M)
	return row, row != nil
}

// Has reports whether there is a row.
func (t Row[T, M]) Has(r Viewer) bool {
	_, ok := t.Get(r)
	return ok
}

// Edit returns a copy of the row, or an empty row, for Put.
func (t Row[T, M]) Edit(r Viewer) M { return t.edit(t.Get(r)) }

// Put stores the row, which must not be modified afterwards.
func (t Row[T, M]) Put(tx *Tx, row M) { t.put(tx, tx.key(t.num, nil), row) }

// Delete deletes the row, if there is one.
func (t Row[T, M]) Delete(tx *Tx) { tx.put(t.num, tx.key(t.num, nil), &slot{}) }

// tableBase is the part that Table and Row share.
type tableBase[T any, M rowOf[T]] struct {
	num         uint32
	revisionTag byte // protobuf tag of the leading revision field; 0 if the table is not revisioned
}

func newTableBase[T any, M rowOf[T]]() tableBase[T, M] {
	d := M(new(T)).ProtoReflect().Descriptor()
	opt := tableOf(d)
	if opt == nil {
		panic("entity: " + string(d.FullName()) + " has no (table) option")
	}
	return tableBase[T, M]{opt.Number, revisionTag(d)}
}

func (f tableBase[T, M]) number() uint32 { return f.num }

func (f tableBase[T, M]) get(v *View, key []byte) (M, bool) {
	slot := v.rows.get(key)
	v.charge(1)
	if slot == nil || slot.val == nil {
		return nil, false
	}
	return f.decode(v, slot), true
}

func (f tableBase[T, M]) edit(row M, ok bool) M {
	if !ok {
		return M(new(T))
	}
	return clone[T, M](row)
}

func (f tableBase[T, M]) put(tx *Tx, key []byte, row M) {
	room := 0
	if f.revisionTag != 0 {
		room = revisionBytes
	}
	val := make([]byte, room, room+row.SizeVT())
	val, err := appendMessage(val, row)
	if err != nil {
		panic(storageFault{err})
	}
	if f.revisionTag != 0 {
		val[0] = f.revisionTag
	}
	tx.put(f.num, key, &slot{val: val, msg: row, hasRevision: f.revisionTag != 0})
}

// revisionBytes is the size of a revisioned row's prefix: a fixed64 tag and the 8-byte revision, which is
// filled in at commit.
const revisionBytes = 9

// revisionTag returns the tag of the field revision, or 0 if the table has none.
func revisionTag(d protoreflect.MessageDescriptor) byte {
	if !tableOf(d).Revisioned {
		return 0
	}
	return byte(protowire.EncodeTag(d.Fields().ByName("revision").Number(), protowire.Fixed64Type))
}

// decode decodes a slot's row and caches the result. It hides revisions from commands, because pending
// rows have none yet and a Step must not depend on which rows are pending.
func (f tableBase[T, M]) decode(v *View, s *slot) M {
	if s.msg != nil {
		return s.msg.(M)
	}
	m := M(new(T))
	val := s.val
	if s.hasRevision = f.revisionTag != 0; s.hasRevision && v.tx != nil {
		val = val[min(revisionBytes, len(val)):]
	}
	if err := m.UnmarshalVT(val); err != nil {
		panic(storageFault{fmt.Errorf("decode a row of table %#x: %w", f.num, err)})
	}
	s.msg = m
	return m
}

func clone[T any, M rowOf[T]](m M) M {
	if c, ok := any(m).(interface{ CloneVT() M }); ok {
		return c.CloneVT()
	}
	panic("entity: a row without CloneVT")
}

// A slot is a row in memory. If val is nil, the row does not exist.
type slot struct {
	val         []byte
	msg         Message // the decoded row; nil until first use
	version     uint64  // version of the Step that wrote the row; 0 if read from the store
	hasRevision bool    // val begins with a revision, which is set when the row is committed
}

// storageFault is the panic after a storage failure or a damaged row. Step recovers it, so that
// features do not have to handle it.
type storageFault struct{ error }

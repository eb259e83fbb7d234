package entity

import "kith.example/actors/pb"

// FirstNumber returns the lowest number of a kind of entity in a shard. The entity need not exist.
func FirstNumber(t Tenant, kind pb.Kind, shard uint16) uint64 {
	ref := Ref{t, kind, 1}
	for ref.Shard() != shard {
		ref.ID++
	}
	return ref.ID
}

// ScanSiblings returns the numbers of up to limit entities of v's kind in key order, starting at v's own. It
// reads only v's store, so a page can be short. To list all of a tenant's, query FirstNumber(t, kind, 0), and
// then each next until it is zero. Every entity with a row is included, such as a user without an account.
func (v *View) ScanSiblings(limit int) (numbers []uint64, next uint64) {
	t := v.ref.Tenant
	first := v.ref.Shard()
	for shard := first; shard < Shards && next == 0; shard++ {
		from := v.ref
		if shard != first {
			from.ID = FirstNumber(t, from.Kind, shard)
		}
		if stores := v.reg.stores; stores != nil && stores.StoreOf(shard) != stores.StoreOf(first) {
			return numbers, from.ID
		}
		err := Entities(v.reader(), shard, t, refKey(nil, from), func(ref Ref, _ []byte) bool {
			switch {
			case ref.Kind != from.Kind:
				return false
			case len(numbers) == limit:
				next = ref.ID
				return false
			}
			numbers = append(numbers, ref.ID)
			return true
		})
		if err != nil {
			panic(storageFault{err})
		}
	}
	v.charge(len(numbers))
	return numbers, next
}

package entity

import "kith/actors/pb"

// FirstUserNumber returns the lowest user number in a shard. The user need not exist.
func FirstUserNumber(t Tenant, shard uint16) uint64 {
	ref := Ref{t, pb.Kind_USER, 1}
	for ref.Shard() != shard {
		ref.ID++
	}
	return ref.ID
}

// ScanUsers returns the numbers of up to limit user entities in key order, starting at v's own. It reads only
// v's store, so a page can be short. To list a tenant's users, query FirstUserNumber(t, 0), and then each next
// until it is zero. Entities without an account are included.
func (v *View) ScanUsers(limit int) (users []uint64, next uint64) {
	t, first := v.ref.Tenant, v.ref.Shard()
	for shard := first; shard < Shards && next == 0; shard++ {
		from := v.ref
		if shard != first {
			from.ID = FirstUserNumber(t, shard)
		}
		if stores := v.reg.stores; stores != nil && stores.StoreOf(shard) != stores.StoreOf(first) {
			return users, from.ID
		}
		err := Entities(v.reader(), shard, t, refKey(nil, from), func(ref Ref, _ []byte) bool {
			switch {
			case ref.Kind != pb.Kind_USER:
				return false
			case len(users) == limit:
				next = ref.ID
				return false
			}
			users = append(users, ref.ID)
			return true
		})
		if err != nil {
			panic(storageFault{err})
		}
	}
	v.charge(len(users))
	return users, next
}

package entity

import (
	"bytes"
	"maps"
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"

	"kith/actors/pb"
)

// RelatedEntities returns the next entities that may have rows about the user of this entity, beginning
// after a position. It follows the user's own rows: each part CONVERSATION or ENTITY of a key names
// such an entity, and each part USER the conversation of the pair. So every feature that stores
// something about a user elsewhere needs a row here that leads to it, if only a pb.Trace.
//
// user is the user's own id. Traces reads at most 'most' rows. next is where the next page begins;
// nil: this was the last one.
func (v *View) RelatedEntities(user string, last []byte, limit int) (places []Ref, next []byte) {
	all := v.reg.linkTables()
	prefix := refKey(nil, v.ref)
	for i, t := range all {
		lower := tableKey(slices.Clone(prefix), t.number)
		end := prefixEnd(lower)
		if from := slices.Concat(prefix, last); bytes.Compare(from, lower) >= 0 {
			lower = append(from, 0)
		}
		if bytes.Compare(lower, end) >= 0 {
			continue
		}
		v.rows.scan(lower, end, false, func(key []byte, s *slot) bool {
			v.charge(1)
			if limit--; limit < 0 {
				return false
			}
			next = slices.Clone(key[len(prefix):])
			_, rest, _ := splitTable(key, len(prefix))
			if to, ok := v.linkTarget(&t, user, rest, s); ok && !v.linkedEarlier(all[:i], rest, t.part) && !slices.Contains(places, to) {
				places = append(places, to)
			}
			return true
		})
		if limit < 0 {
			return places, next
		}
	}
	return places, nil
}

// A linkTable is a table whose keys name other entities.
type linkTable struct {
	number uint32
	key    []pb.Table_Part
	part   pb.Table_Part // the one that names it
	row    protoreflect.MessageType
}

// linkTables returns the tables of features whose keys name other entities, by number.
func (r *Registry) linkTables() (all []linkTable) {
	for _, number := range slices.Sorted(maps.Keys(r.tables)) {
		key := tableOf(r.tables[number].Descriptor()).Key
		i := slices.IndexFunc(key, func(p pb.Table_Part) bool {
			return p == pb.Table_CONVERSATION || p == pb.Table_USER || p == pb.Table_ENTITY
		})
		if number >= firstFeatureTable && i >= 0 {
			all = append(all, linkTable{number, key, key[i], r.tables[number]})
		}
	}
	return all
}

// linkTarget returns the entity that a row leads to.
func (v *View) linkTarget(t *linkTable, user string, key Key, s *slot) (to Ref, ok bool) {
	for _, p := range t.key {
		n := partBytes(p, key)
		if p != t.part {
			key = key[n:]
			continue
		}
		switch p {
		case pb.Table_ENTITY:
			e, _ := key.TakeEntity()
			to = refOf(e)
		case pb.Table_CONVERSATION:
			id, _ := key.TakeU64()
			to = Conversation(v.ref.Tenant, id)
		default:
			if other := textIn(t.row, s.val, "user_id"); other != "" {
				to = Conversation(v.ref.Tenant, v.DirectNumber(user, other))
			}
		}
		break
	}
	return to, to.ID != 0 && to != v.ref && to.Tenant == v.ref.Tenant
}

// linkedEarlier reports whether an earlier table has a row with the same key. Most conversations have rows
// in several tables.
func (v *View) linkedEarlier(earlier []linkTable, key Key, part pb.Table_Part) bool {
	return slices.ContainsFunc(earlier, func(t linkTable) bool {
		if len(t.key) != 1 || t.part != part {
			return false
		}
		s := v.rows.get(rowKey(nil, v.ref, t.number, key))
		return s != nil && s.val != nil
	})
}

// textIn returns a field with text of an encoded row, or "" if it has none.
func textIn(t protoreflect.MessageType, val []byte, field protoreflect.Name) string {
	row := t.New()
	f := row.Descriptor().Fields().ByName(field)
	if f == nil || f.Kind() != protoreflect.StringKind || f.IsList() {
		return ""
	}
	if err := row.Interface().(Message).UnmarshalVT(val); err != nil {
		panic(storageFault{err})
	}
	return row.Get(f).String()
}

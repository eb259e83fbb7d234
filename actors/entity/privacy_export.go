package entity

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith/actors/pb"
)

// People can have a copy of everything that is stored about them. Each table declares whom its
// rows are about and where they appear in the copy. This file finds these rows. Messages are not
// among them: clients and exports read those in the same way.

// An ExportedRow is a row that is about a person.
type ExportedRow struct {
	Table   string
	Place   string // in the export: "people/friends"
	Purpose string // for which it is stored
	Key     []KeyPart
	Row     proto.Message
}

// exportReads is the number of rows that one call of Export reads. 2,000 take some milliseconds.
const exportReads = 2000

// WithView calls look with a View of somebody's own entity. It is for exports and badges, which keep something
// between queries. rows is the durable view. The outcome has no reply.
func (r *Registry) WithView(rows Reader, who Caller, env Env, look func(v *View)) (out Outcome) {
	defer recoverQuery(&out)
	v := r.query(rows, who.Ref(), who, env.Policy)
	v.now, v.query.Env = env.Now, env
	if len(v.ReadScope(who).Intervals) == 0 {
		return Outcome{Err: errNothingToExport.With(who.User)}
	}
	look(v)
	return Outcome{}
}

// Export yields the rows of an entity that are about the caller and belong into their copy, in the
// order of their places. A call reads a limited number of rows. It returns where the next call
// continues; nil: there are no more rows.
func (v *View) Export(of Ref, from Key, yield func(ExportedRow)) (next Key) {
	e := exporter{reg: v.reg, who: v.caller, own: of == v.caller.Ref(), left: exportReads}
	if of.Kind == pb.Kind_USER && !e.own {
		return nil // What somebody keeps about others is their own: a name that they give, a block, a report.
	}
	knows := true
	if member := v.reg.kinds[of.Kind].Member; member != nil {
		e.member, knows = member(v.reg.query(v.reader(), of, v.caller, v.policy), v.caller)
	}
	start := refKey(nil, of)
	for _, t := range v.reg.exported[v.reg.exportedAt(from):] {
		if !e.own && !ExportedElsewhere(t.Table) || !knows && !t.Submitted {
			continue
		}
		lower := append(tableKey(slices.Clone(start), t.Number), e.keyPrefix(t.Table)...)
		upper := prefixEnd(lower)
		if from != nil {
			lower, from = append(slices.Clone(start), from...), nil
		}
		err := v.reader().Scan(lower, upper, false, func(key, val []byte) bool {
			if e.left--; e.left < 0 {
				next = bytes.Clone(key[entityPrefixBytes:])
				return false
			}
			_, rest, _ := splitTable(key, entityPrefixBytes)
			e.row(t, rest, val, yield)
			return true
		})
		if err != nil {
			panic(storageFault{err})
		}
		if next != nil {
			return next
		}
	}
	return nil
}

// ExportedElsewhere reports whether a copy has the rows of a table that are about the person, and are
// outside of their own entity. t may be nil.
func ExportedElsewhere(t *pb.Table) bool {
	named := slices.Contains(t.GetKey(), pb.Table_USER) || slices.Contains(t.GetKey(), pb.Table_MEMBER)
	return t.GetExport() != "" && t.Person != "" || named && strings.HasPrefix(t.Export, "conversations/")
}

// exportedAt returns the index of the table in which a call of Export continues.
func (r *Registry) exportedAt(from Key) int {
	if from == nil {
		return 0
	}
	number, _, _ := splitTable(from, 0)
	return slices.IndexFunc(r.exported, func(t exportedTable) bool { return t.Number == number })
}

// exporter holds the state of one call of Export.
type exporter struct {
	reg    *Registry
	who    Caller
	own    bool   // the rows are those of the person's own entity, so they are all theirs
	member uint32 // their number in this entity; 0: it has no members
	left   int    // rows that may still be read
}

// An exportedTable is a table whose rows are in exports.
type exportedTable struct {
	*pb.Table
	rows protoreflect.MessageType
}

// exportedTables returns them in the order of their places, without the log.
func exportedTables(tables map[uint32]protoreflect.MessageType) (all []exportedTable) {
	for number, rows := range tables {
		if t := tableOf(rows.Descriptor()); t.Export != "" && number != logTable {
			all = append(all, exportedTable{t, rows})
		}
	}
	slices.SortFunc(all, func(a, b exportedTable) int {
		return cmp.Or(cmp.Compare(a.Export, b.Export), cmp.Compare(a.Number, b.Number))
	})
	return all
}

// keyPrefix returns the beginning of the keys of the person's rows in a table, as far as it is known.
func (e *exporter) keyPrefix(t *pb.Table) Key {
	switch {
	case e.own || len(t.Key) == 0:
		return nil
	case t.Key[0] == pb.Table_USER:
		return Key(nil).U64(e.who.Number)
	case t.Key[0] == pb.Table_MEMBER:
		return Key(nil).U32(e.member)
	default:
		return nil
	}
}

// row yields a row if it is about the person.
func (e *exporter) row(t exportedTable, key Key, val []byte, yield func(ExportedRow)) {
	if !e.own && !e.keyMatches(t.Table, key) && t.Person == "" {
		return
	}
	m := t.rows.New().Interface()
	if err := m.(Message).UnmarshalVT(val); err != nil {
		panic(storageFault{err})
	}
	if !e.own && t.Person != "" && !e.isAbout(t, m.ProtoReflect()) {
		return
	}
	removeUnexported(m.ProtoReflect())
	if !e.own && t.rows.Descriptor().Fields().Len() > 0 && proto.Size(m) == 0 {
		return // It exists only for what is withheld, and would say that there is something.
	}
	yield(ExportedRow{string(t.rows.Descriptor().Name()), t.Export, t.Purpose, exportedKey(t.Table, key), m})
}

// exportedKey returns the parts of a key without the number of the member, which counts all who came before them.
func exportedKey(t *pb.Table, key Key) (parts []KeyPart) {
	for i, part := range keyParts(t, key) {
		if t.Key[i] != pb.Table_MEMBER {
			parts = append(parts, part)
		}
	}
	return parts
}

// keyMatches reports whether a key names the person.
func (e *exporter) keyMatches(t *pb.Table, key Key) bool {
	for _, p := range t.Key {
		switch p {
		case pb.Table_USER:
			user, _ := key.TakeU64()
			return user == e.who.Number
		case pb.Table_MEMBER:
			member, _ := key.TakeU32()
			return member == e.member
		}
		key = key[partBytes(p, key):]
	}
	return false
}

// isAbout reports whether the field that names a person names this one.
func (e *exporter) isAbout(t exportedTable, row protoreflect.Message) bool {
	field := row.Descriptor().Fields().ByName(protoreflect.Name(t.Person))
	switch {
	case field == nil || field.IsList():
		return false
	case field.Kind() == protoreflect.StringKind:
		return row.Get(field).String() == e.who.User
	default:
		return uint32(row.Get(field).Uint()) == e.member
	}
}

// removeUnexported removes the fields that are left out of exports.
func removeUnexported(m protoreflect.Message) {
	m.Range(func(f protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		switch {
		case proto.GetExtension(f.Options(), pb.E_Withheld).(bool):
			m.Clear(f)
		case f.Message() == nil:
		case f.IsList():
			for i := range value.List().Len() {
				removeUnexported(value.List().Get(i).Message())
			}
		default:
			removeUnexported(value.Message())
		}
		return true
	})
}

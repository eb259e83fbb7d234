package entity

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/pb"
)

// This file finds the rows for a user's data export. Each table declares which user a row is about, and
// its path in the export. Messages are not handled here: the export reads them as a client would.

// An ExportedRow is a row in a user's data export.
type ExportedRow struct {
	Table   string
	Place   string // path in the export, such as "people/friends"
	Purpose string // why the data is stored
	Key     []KeyPart
	Row     proto.Message
}

// exportReads limits the rows read by one call to Export, to a few milliseconds of work.
const exportReads = 2000

// WithView calls look with a View of the user's own entity. It serves exports and badge counts, which keep
// state across queries. rows is the durable view. The outcome has no reply.
func (r *Registry) WithView(rows Reader, who Caller, env Env, look func(v *View)) (out Outcome) {
	defer recoverQuery(&out)
	v := r.query(rows, who.Ref(), who, env.Policy)
	v.now = env.Now
	v.query.Env = env
	if len(v.ReadScope(who).Intervals) == 0 {
		return Outcome{Err: errNothingToExport.With(who.User)}
	}
	look(v)
	return Outcome{}
}

// Export yields a batch of an entity's rows for the caller's data export, ordered by export path. It
// returns the cursor for the next batch, or nil when finished.
func (v *View) Export(of Ref, from Key, yield func(ExportedRow)) (next Key) {
	e := exporter{reg: v.reg, who: v.caller, own: of == v.caller.Ref(), left: exportReads}
	if of.Kind == pb.Kind_USER && !e.own {
		return nil // Contact names, blocks and reports belong to the user who created them.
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
			lower = append(slices.Clone(start), from...)
			from = nil
		}
		err := v.reader().Scan(lower, upper, false, func(key, val []byte) bool {
			e.left--
			if e.left < 0 {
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

// ExportedElsewhere reports whether a table's rows are exported when they are stored outside the user's
// own entity. t may be nil.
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
	own    bool   // the entity is the user's own, so every row is theirs
	member uint32 // the user's member number; 0 if the entity has no members
	left   int    // rows that may still be read
}

// An exportedTable is a table whose rows are in exports.
type exportedTable struct {
	*pb.Table
	rows protoreflect.MessageType
}

// exportedTables returns the exported tables other than the log, sorted by export path.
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

// keyPrefix returns the key prefix of the user's rows, or nil if the whole table must be scanned.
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

// row yields a row if it is about the user.
func (e *exporter) row(t exportedTable, key Key, val []byte, yield func(ExportedRow)) {
	if !e.own && !e.keyMatches(t.Table, key) && t.Person == "" {
		return
	}
	m := t.rows.New().Interface()
	if err := Unmarshal(val, m); err != nil {
		panic(storageFault{err})
	}
	if !e.own && t.Person != "" && !e.isAbout(t, m.ProtoReflect()) {
		return
	}
	removeUnexported(m.ProtoReflect())
	if !e.own && t.rows.Descriptor().Fields().Len() > 0 && proto.Size(m) == 0 {
		return // An empty row would reveal that withheld data exists.
	}
	yield(ExportedRow{string(t.rows.Descriptor().Name()), t.Export, t.Purpose, exportedKey(t.Table, key), m})
}

// exportedKey returns a key's parts without the member number, which would reveal how many members joined
// earlier.
func exportedKey(t *pb.Table, key Key) (parts []KeyPart) {
	for i, part := range keyParts(t, key) {
		if t.Key[i] != pb.Table_MEMBER {
			parts = append(parts, part)
		}
	}
	return parts
}

// keyMatches reports whether a key identifies the user.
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

// isAbout reports whether the row's declared person field identifies the user.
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

// removeUnexported recursively clears the fields marked (withheld).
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

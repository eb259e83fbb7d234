package entity

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/storage/kv"
)

// This file validates (table) options at startup. Registry.Verify checks stored rows against them.

// tableOf returns the (table) option of a message, or nil.
func tableOf(d protoreflect.MessageDescriptor) *pb.Table {
	if d.Options() == nil || !proto.HasExtension(d.Options(), pb.E_Table) {
		return nil
	}
	return proto.GetExtension(d.Options(), pb.E_Table).(*pb.Table)
}

// checkTables reports duplicate table numbers, and incomplete or inconsistent declarations. absent, if not
// nil, identifies proto packages whose features are not in this program. Their policy keys are not
// checked.
func checkTables(types *protoregistry.Types, absent func(protoreflect.FullName) bool) error {
	var errs []error
	taken := numberOwners{}
	for _, d := range findMessages(types, func(d protoreflect.MessageDescriptor) bool { return tableOf(d) != nil }) {
		t := tableOf(d)
		taken.take(t.Number, string(d.Name()))
		errs = append(errs, checkSince("table "+string(d.Name()), t.Since), checkNumber("table", d, t.Number))
		faults := slices.Concat(rowProblems(d, t), keyProblems(t), retentionProblems(d, t))
		if t.Keep != "" && !isDurationKey(t.Keep) && (absent == nil || !absent(d.ParentFile().Package())) {
			faults = append(faults, fmt.Sprintf(`has keep: %q, which is not a policy duration; write a key such as "request_window"`, t.Keep))
		}
		for _, fault := range faults {
			errs = append(errs, fmt.Errorf("table %s %s", d.Name(), fault))
		}
	}
	return errors.Join(append(errs, taken.clashes("table", tableBlock)...)...)
}

// rowProblems validates a table's number and row message.
func rowProblems(d protoreflect.MessageDescriptor, t *pb.Table) (faults []string) {
	if t.Number == 0 || t.Number > maxTable {
		faults = append(faults, fmt.Sprintf("has the number %#02x; it must be from 1 to %#x", t.Number, maxTable))
	}
	if hasMap(d) {
		faults = append(faults, "has a map, which has no deterministic encoding")
	}
	if f := d.Fields().ByName("revision"); t.Revisioned && (f == nil || f.Kind() != protoreflect.Fixed64Kind || f.Number() > 15) {
		faults = append(faults, "is revisioned, so it needs a field: fixed64 revision, with a number up to 15")
	}
	return faults
}

// keyProblems validates a table's key declaration.
func keyProblems(t *pb.Table) (faults []string) {
	names := keyNames(t)
	for i, p := range t.Key {
		switch _, known := pb.Table_Part_name[int32(p)]; {
		case !known || p == pb.Table_PART_UNSPECIFIED:
			faults = append(faults, fmt.Sprintf("has the part %s in its key; write SEQ, MEMBER or another Part", p))
		case p == pb.Table_REST && i != len(t.Key)-1:
			faults = append(faults, "has key parts after REST; write REST last")
		}
	}
	switch {
	case len(names) != len(t.Key):
		faults = append(faults, fmt.Sprintf("has %d parts in its key and %d names for them; write a name for each, or none", len(t.Key), len(names)))
	case len(slices.Compact(slices.Sorted(slices.Values(names)))) != len(names):
		faults = append(faults, fmt.Sprintf("has duplicate key part names; write names: [%s] with unique names", strings.Join(names, ", ")))
	}
	return faults
}

// retentionProblems validates a table's purpose, retention and erasure options.
func retentionProblems(d protoreflect.MessageDescriptor, t *pb.Table) (faults []string) {
	say := func(wrong bool, format string, args ...any) {
		if wrong {
			faults = append(faults, fmt.Sprintf(format, args...))
		}
	}
	timed := t.Retention == pb.Table_FOR_A_TIME
	hour := len(t.Key) > 0 && t.Key[0] == pb.Table_HOUR
	at := d.Fields().ByName(protoreflect.Name(t.At))
	say(t.At != "" && (at == nil || at.Kind() != protoreflect.Int64Kind || at.IsList()),
		"has at: %q, which is not a timestamp field; write the name of an int64", t.At)
	say(t.At != "" && t.Retention != pb.Table_WITH_ENTITY, "has at: %q, which requires retention: WITH_ENTITY", t.At)
	say(t.Keep != "" && t.At == "" && t.Retention == pb.Table_WITH_ENTITY, `has keep: %q, but no start time; write at: "…" with a timestamp field`, t.Keep)
	say(t.Purpose == "", `has no purpose; write purpose: "to …"`)
	say(t.Retention == pb.Table_RETENTION_UNSPECIFIED, "has no retention; write retention: WITH_ENTITY, WITH_MESSAGE or FOR_A_TIME")
	say(t.Retention == pb.Table_WITH_MESSAGE && !slices.Contains(t.Key, pb.Table_SEQ),
		"has retention WITH_MESSAGE but no message seq; write SEQ in its key, or retention: WITH_ENTITY")
	say(timed != hour, "must combine FOR_A_TIME with a key that starts with HOUR; write both, or neither")
	say(timed && t.Keep == "", `has no TTL; write keep: "…" with a policy key`)

	say(t.Submitted && !slices.Contains(t.Key, pb.Table_USER), "is submitted by users who may have no member number; write USER in its key")
	say(t.Erase == pb.Erase_ERASE_UNSPECIFIED, "has no erase option; "+
		"write erase: DELETE, or KEEP if it refers to users only by number")
	if t.Person == "" {
		return faults
	}
	person := fieldAt(d, t.Person)
	say(keyNamesPerson(t),
		"names a person in its key and in person: %q; leave person out", t.Person)
	say(person == nil || person.Kind() != protoreflect.StringKind && person.Kind() != protoreflect.Uint32Kind,
		"has person: %q, which is not a user id or member number field; write the name of one", t.Person)
	say(person != nil && person.Kind() == protoreflect.StringKind && t.Erase == pb.Erase_KEEP,
		"keeps rows with the user id in %q when that person is erased; write erase: DELETE", t.Person)
	return faults
}

func keyNamesPerson(t *pb.Table) bool {
	return slices.Contains(t.Key, pb.Table_MEMBER) || slices.Contains(t.Key, pb.Table_USER)
}

// namesPerson reports whether a table's rows identify the user they are about. Otherwise, they are about
// the user whose entity stores them.
func namesPerson(t *pb.Table) bool { return t.Person != "" || keyNamesPerson(t) }

// fieldAt returns the field at a path such as "tell.user", or nil.
func fieldAt(d protoreflect.MessageDescriptor, path string) protoreflect.FieldDescriptor {
	name, rest, more := strings.Cut(path, ".")
	f := d.Fields().ByName(protoreflect.Name(name))
	switch {
	case f == nil || !more:
		return f
	case f.Message() == nil:
		return nil
	default:
		return fieldAt(f.Message(), rest)
	}
}

// fieldIn returns the field at a dotted path in m, and the message that contains it.
func fieldIn(m protoreflect.Message, path string) (protoreflect.FieldDescriptor, protoreflect.Message) {
	for {
		name, rest, more := strings.Cut(path, ".")
		f := m.Descriptor().Fields().ByName(protoreflect.Name(name))
		if f == nil || !more {
			return f, m
		}
		m = m.Get(f).Message()
		path = rest
	}
}

// isDurationKey reports whether key names a policy duration.
func isDurationKey(key string) bool {
	k := policy.KeyOf(key)
	return k != nil && k.IsDuration()
}

// hasMap reports whether a message contains a map field at any depth. Maps have no deterministic encoding,
// which Steps require.
func hasMap(d protoreflect.MessageDescriptor) bool {
	seen := map[protoreflect.FullName]bool{}
	var look func(protoreflect.MessageDescriptor) bool
	look = func(d protoreflect.MessageDescriptor) bool {
		if seen[d.FullName()] {
			return false
		}
		seen[d.FullName()] = true
		for i := range d.Fields().Len() {
			f := d.Fields().Get(i)
			if f.IsMap() || f.Message() != nil && look(f.Message()) {
				return true
			}
		}
		return false
	}
	return look(d)
}

// Contract is the API version. Each method, event and table declares the version that added it. The
// first addition after a release increments it, as does any other change to stored data that the
// release would misread.
const Contract = kv.Contract

// checkSince returns an error if a since option is missing or greater than Contract.
func checkSince(what string, since uint32) error {
	if since == 0 || since > Contract {
		return fmt.Errorf("%s has since: %d in its option; new declarations use since: %d (entity.Contract)", what, since, Contract)
	}
	return nil
}

// Event and table numbers in this range are reserved for custom features. Kith's tests use higher numbers.
const (
	firstCustomNumber = 0x4000
	lastCustomNumber  = 0x6FFF
)

// checkNumber verifies that custom events and tables use the reserved range, and that built-in ones do
// not.
func checkNumber(what string, d protoreflect.MessageDescriptor, number uint32) error {
	kith := isBuiltIn(d)
	if own := firstCustomNumber <= number && number <= lastCustomNumber; own != kith {
		return nil
	}
	if kith {
		return fmt.Errorf("%s %s has the number %#02x, but %#x to %#x are reserved for custom features",
			what, d.Name(), number, firstCustomNumber, lastCustomNumber)
	}
	return fmt.Errorf("%s %s has the number %#02x, which is reserved for Kith: use one from %#x to %#x",
		what, d.FullName(), number, firstCustomNumber, lastCustomNumber)
}

// isBuiltIn reports whether a message is declared by Kith or its tests.
func isBuiltIn(d protoreflect.MessageDescriptor) bool {
	return strings.HasPrefix(string(d.ParentFile().Package()), "kith.")
}

// Features allocate numbers in blocks of these sizes, so that related events and tables are adjacent.
const (
	eventBlock = 16
	tableBlock = 8
)

// numberOwners maps each event or table number to the messages that declare it.
type numberOwners map[uint32][]string

func (n numberOwners) take(number uint32, name string) { n[number] = append(n[number], name) }

// clashes returns an error for each duplicate number, in a deterministic order.
func (n numberOwners) clashes(kind string, block uint32) (errs []error) {
	for _, number := range slices.Sorted(maps.Keys(n)) {
		names := slices.Sorted(slices.Values(n[number]))
		if len(names) < 2 || number == 0 {
			continue // A missing number is reported separately.
		}
		errs = append(errs, fmt.Errorf("%s number %#02x is taken by %s: the next free number is %#02x, the next free block begins at %#02x",
			kind, number, strings.Join(names, " and "), n.free(number, 1), n.free(number, block)))
	}
	return errs
}

// free returns the start of the first unused, aligned block of size numbers after above.
func (n numberOwners) free(above uint32, size uint32) uint32 {
	start := above/size*size + size
	for number := start; number < start+size; number++ {
		if len(n[number]) > 0 {
			return n.free(number, size)
		}
	}
	return start
}

// tablesOf returns each table's row type, keyed by table number.
func tablesOf(types *protoregistry.Types) map[uint32]protoreflect.MessageType {
	tables := map[uint32]protoreflect.MessageType{}
	for _, d := range findMessages(types, func(d protoreflect.MessageDescriptor) bool { return tableOf(d) != nil }) {
		if t, err := types.FindMessageByName(d.FullName()); err == nil {
			tables[tableOf(d).Number] = t
		}
	}
	return tables
}

// Tables returns the names of all tables.
func (r *Registry) Tables() (names []string) {
	for _, number := range slices.Sorted(maps.Keys(r.tables)) {
		names = append(names, string(r.tables[number].Descriptor().Name()))
	}
	return names
}

// TableOf returns the name of the table of a key, or an error if the key is invalid.
func (r *Registry) TableOf(key []byte) (string, error) {
	number, rest, _ := splitTable(key, tableAt(key))
	t, known := r.tables[number]
	if !known {
		return "", fmt.Errorf("the key %x belongs to no table", key)
	}
	return string(t.Descriptor().Name()), checkKey(tableOf(t.Descriptor()), rest)
}

package wire

import (
	"fmt"
	"reflect"
	"sync"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"kith/actors/pb"
)

// A plan describes a message type for reading and writing it as JSON. It is made once
// for each type.
type plan struct {
	name    string
	fields  []*field          // in the order of their declaration
	turns   []*field          // fields in the order in which they are written; a oneof appears once, as its first member
	size    int               // bytes that the empty message takes in memory
	byName  map[string]*field // by proto name and by lowerCamelCase
	event   bool              // this is pb.Event, whose type and body are written in readable form
	content bool              // this is pb.Content, to which newer clients may add types and fields
}

// field is a field of a message.
type field struct {
	desc   protoreflect.FieldDescriptor
	number protoreflect.FieldNumber
	name   string
	key    string // `"name":`
	tag    uint64 // before each value in protobuf; lists are written unpacked
	bit    uint64 // identifies this field in the bit sets of its message
	rivals uint64 // the other members of its oneof
	kind   protoreflect.Kind
	list   bool
	text   bool                         // a string, or a list of them
	price  int                          // bytes that one value takes in memory in addition to its text
	plan   *plan                        // of a message
	enum   protoreflect.EnumDescriptor  // of an enum
	oneof  protoreflect.OneofDescriptor // nil if the field is not a member of one
}

// maxFields bounds the fields of a message, so that a set of them fits into a uint64.
const maxFields = 64

// plans is shared by all goroutines. A plan never changes once it is stored.
var plans sync.Map // protoreflect.MessageDescriptor → *plan

func planOf(d protoreflect.MessageDescriptor) (*plan, error) {
	if p, ok := plans.Load(d); ok {
		return p.(*plan), nil
	}
	made := planner{}
	p, err := made.plan(d)
	if err != nil {
		return nil, err
	}
	for d, p := range made {
		plans.Store(d, p)
	}
	return p, nil
}

// planner has the plans that are being made. It is needed because message types may contain
// each other.
type planner map[protoreflect.MessageDescriptor]*plan

func (made planner) plan(d protoreflect.MessageDescriptor) (*plan, error) {
	if p := made[d]; p != nil {
		return p, nil
	}
	all := d.Fields()
	if all.Len() > maxFields {
		return nil, fmt.Errorf("%s has more than %d fields", d.FullName(), maxFields)
	}
	p := &plan{name: string(d.Name()), byName: make(map[string]*field, 2*all.Len()), size: sizeOf(d)}
	p.event = d == (*pb.Event)(nil).ProtoReflect().Descriptor()
	p.content = d == (*pb.Content)(nil).ProtoReflect().Descriptor()
	made[d] = p
	members := map[protoreflect.OneofDescriptor]uint64{}
	for i := range all.Len() {
		f, err := made.field(all.Get(i))
		if err != nil {
			return nil, err
		}
		f.bit = 1 << i
		p.fields = append(p.fields, f)
		p.byName[f.name], p.byName[f.desc.JSONName()] = f, f
		if f.oneof == nil || members[f.oneof] == 0 {
			p.turns = append(p.turns, f)
		}
		if f.oneof != nil {
			members[f.oneof] |= f.bit
		}
	}
	for _, f := range p.fields {
		f.rivals = members[f.oneof] &^ f.bit
	}
	return p, nil
}

func (made planner) field(d protoreflect.FieldDescriptor) (*field, error) {
	if d.IsMap() || d.Kind() == protoreflect.GroupKind {
		return nil, fmt.Errorf("%s is a map or a group, which payloads do not have", d.FullName())
	}
	f := &field{desc: d, number: d.Number(), name: string(d.Name()), kind: d.Kind(), list: d.IsList(), enum: d.Enum()}
	f.text = f.kind == protoreflect.StringKind
	f.key = `"` + f.name + `":`
	f.tag = protowire.EncodeTag(d.Number(), wireType(d.Kind()))
	if o := d.ContainingOneof(); o != nil && !o.IsSynthetic() {
		f.oneof = o
	}
	f.price = placeBytes
	var err error
	if d.Message() != nil {
		if f.plan, err = made.plan(d.Message()); err == nil {
			f.price += f.plan.size
		}
	}
	return f, err
}

// placeBytes is the memory that one value takes in its message. This is the size of the
// header of a string or slice, doubled because a growing list may reserve twice the memory
// that it needs.
const placeBytes = 2 * 24

// sizeOf returns the size of an empty message in memory.
func sizeOf(d protoreflect.MessageDescriptor) int {
	t, err := protoregistry.GlobalTypes.FindMessageByName(d.FullName())
	if err != nil {
		return unknownBytes
	}
	return int(reflect.TypeOf(t.Zero().Interface()).Elem().Size())
}

// unknownBytes is the assumed size of a message without generated code. Only tests have
// such messages.
const unknownBytes = 256

func wireType(k protoreflect.Kind) protowire.Type {
	switch k {
	case protoreflect.StringKind, protoreflect.BytesKind, protoreflect.MessageKind:
		return protowire.BytesType
	case protoreflect.Fixed32Kind, protoreflect.Sfixed32Kind, protoreflect.FloatKind:
		return protowire.Fixed32Type
	case protoreflect.Fixed64Kind, protoreflect.Sfixed64Kind, protoreflect.DoubleKind:
		return protowire.Fixed64Type
	}
	return protowire.VarintType
}

// member returns the field to write at the position of f: f itself, or the member of its
// oneof that is set. It returns nil if there is nothing to write.
func (p *plan) member(f *field, m protoreflect.Message) *field {
	if f.oneof != nil {
		if set := m.WhichOneof(f.oneof); set != nil {
			return p.fields[set.Index()]
		}
		return nil
	}
	if m.Has(f.desc) {
		return f
	}
	return nil
}

// bodies finds the types of event bodies by event number and by name.
var bodies = sync.OnceValue(func() (b struct {
	byNumber map[uint32]protoreflect.MessageType
	byName   map[string]uint32
}) {
	b.byNumber, b.byName = map[uint32]protoreflect.MessageType{}, map[string]uint32{}
	protoregistry.GlobalTypes.RangeMessages(func(t protoreflect.MessageType) bool {
		if o := t.Descriptor().Options(); o != nil && proto.HasExtension(o, pb.E_Event) {
			n := proto.GetExtension(o, pb.E_Event).(*pb.EventType).Number
			b.byNumber[n], b.byName[string(t.Descriptor().Name())] = t, n
		}
		return true
	})
	return b
})

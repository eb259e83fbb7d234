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

// messageInfo is the precomputed metadata for encoding and decoding one message type.
type messageInfo struct {
	name       string
	fields     []*fieldInfo          // in the order of their declaration
	writeOrder []*fieldInfo          // fields in the order in which they are written; a oneof appears once, as its first member
	size       int                   // bytes that the empty message takes in memory
	byName     map[string]*fieldInfo // by proto name and by lowerCamelCase
	event      bool                  // this is pb.Event, whose type and body are written in readable form
	content    bool                  // this is pb.Content, to which newer clients may add types and fields
}

// fieldInfo is the precomputed metadata of one field.
type fieldInfo struct {
	desc          protoreflect.FieldDescriptor
	number        protoreflect.FieldNumber
	name          string
	key           string // `"name":`
	tag           uint64 // before each value in protobuf; lists are written unpacked
	bit           uint64 // identifies this field in the bit sets of its message
	oneofSiblings uint64 // the other members of its oneof
	kind          protoreflect.Kind
	list          bool
	text          bool                         // a string, or a list of them
	memoryCost    int                          // bytes that one value takes in memory in addition to its text
	message       *messageInfo                 // of a message
	enum          protoreflect.EnumDescriptor  // of an enum
	oneof         protoreflect.OneofDescriptor // nil if the field is not a member of one
}

// maxFields bounds the fields of a message, so that a set of them fits into a uint64.
const maxFields = 64

// messageInfos is shared by all goroutines. A messageInfo never changes once it is stored.
var messageInfos sync.Map // protoreflect.MessageDescriptor → *plan

func messageInfoOf(d protoreflect.MessageDescriptor) (*messageInfo, error) {
	if p, ok := messageInfos.Load(d); ok {
		return p.(*messageInfo), nil
	}
	made := infoBuilder{}
	mi, err := made.message(d)
	if err != nil {
		return nil, err
	}
	for d, mi := range made {
		messageInfos.Store(d, mi)
	}
	return mi, nil
}

// infoBuilder holds the messageInfos under construction, so that recursive types terminate.
type infoBuilder map[protoreflect.MessageDescriptor]*messageInfo

func (made infoBuilder) message(d protoreflect.MessageDescriptor) (*messageInfo, error) {
	if mi := made[d]; mi != nil {
		return mi, nil
	}
	all := d.Fields()
	if all.Len() > maxFields {
		return nil, fmt.Errorf("%s has more than %d fields", d.FullName(), maxFields)
	}
	mi := &messageInfo{name: string(d.Name()), byName: make(map[string]*fieldInfo, 2*all.Len()), size: sizeOf(d)}
	mi.event = d == (*pb.Event)(nil).ProtoReflect().Descriptor()
	mi.content = d == (*pb.Content)(nil).ProtoReflect().Descriptor()
	made[d] = mi
	members := map[protoreflect.OneofDescriptor]uint64{}
	for i := range all.Len() {
		f, err := made.field(all.Get(i))
		if err != nil {
			return nil, err
		}
		f.bit = 1 << i
		mi.fields = append(mi.fields, f)
		mi.byName[f.name], mi.byName[f.desc.JSONName()] = f, f
		if f.oneof == nil || members[f.oneof] == 0 {
			mi.writeOrder = append(mi.writeOrder, f)
		}
		if f.oneof != nil {
			members[f.oneof] |= f.bit
		}
	}
	for _, f := range mi.fields {
		f.oneofSiblings = members[f.oneof] &^ f.bit
	}
	return mi, nil
}

func (made infoBuilder) field(d protoreflect.FieldDescriptor) (*fieldInfo, error) {
	if d.IsMap() || d.Kind() == protoreflect.GroupKind {
		return nil, fmt.Errorf("%s is a map or a group, which payloads do not have", d.FullName())
	}
	f := &fieldInfo{desc: d, number: d.Number(), name: string(d.Name()), kind: d.Kind(), list: d.IsList(), enum: d.Enum()}
	f.text = f.kind == protoreflect.StringKind
	f.key = `"` + f.name + `":`
	f.tag = protowire.EncodeTag(d.Number(), wireType(d.Kind()))
	if o := d.ContainingOneof(); o != nil && !o.IsSynthetic() {
		f.oneof = o
	}
	f.memoryCost = slotBytes
	var err error
	if d.Message() != nil {
		if f.message, err = made.message(d.Message()); err == nil {
			f.memoryCost += f.message.size
		}
	}
	return f, err
}

// slotBytes is the memory that one value takes in its message. This is the size of the
// header of a string or slice, doubled because a growing list may reserve twice the memory
// that it needs.
const slotBytes = 2 * 24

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
func (mi *messageInfo) member(f *fieldInfo, m protoreflect.Message) *fieldInfo {
	if f.oneof != nil {
		if set := m.WhichOneof(f.oneof); set != nil {
			return mi.fields[set.Index()]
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

package wire

import (
	"fmt"
	"reflect"
	"sync"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"kith.example/actors/pb"
)

// messageInfo is the precomputed metadata for encoding and decoding one message type.
type messageInfo struct {
	name       string
	fields     []*fieldInfo          // in declaration order
	writeOrder []*fieldInfo          // in output order; a oneof is represented by its first member
	size       int                   // in-memory size of the empty message, in bytes
	byName     map[string]*fieldInfo // by both proto and lowerCamelCase name
	event      bool                  // this is pb.Event, whose type and body are written in readable form
	content    bool                  // this is pb.Content, to which newer clients may add types and fields
}

// fieldInfo is the precomputed metadata of one field.
type fieldInfo struct {
	desc          protoreflect.FieldDescriptor
	number        protoreflect.FieldNumber
	name          string
	key           string // `"name":`
	tag           uint64 // protobuf tag; repeated fields are written unpacked
	bit           uint64 // identifies this field in the bit sets of its message
	oneofSiblings uint64 // bits of the other fields in the same oneof
	kind          protoreflect.Kind
	list          bool
	text          bool                         // whether the field's kind is string
	memoryCost    int                          // memory overhead per value, in bytes
	message       *messageInfo                 // set for message fields
	enum          protoreflect.EnumDescriptor  // set for enum fields
	oneof         protoreflect.OneofDescriptor // nil unless the field is in a oneof
}

// maxFields limits the number of fields in a message, so that a field set fits in a uint64.
const maxFields = 64

// messageInfos caches an immutable *messageInfo per protoreflect.MessageDescriptor.
var messageInfos sync.Map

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
		return nil, fmt.Errorf("%s is a map or a group, which payloads do not support", d.FullName())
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

// slotBytes estimates the memory overhead of one value: a slice header, doubled to allow for a list's
// spare capacity.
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

// bodies returns a lazily built index of event body types, by event number and by name.
var bodies = sync.OnceValue(func() (b struct {
	byNumber map[uint32]protoreflect.MessageType
	byName   map[string]uint32
}) {
	b.byNumber = map[uint32]protoreflect.MessageType{}
	b.byName = map[string]uint32{}
	protoregistry.GlobalTypes.RangeMessages(func(t protoreflect.MessageType) bool {
		if o := t.Descriptor().Options(); o != nil && proto.HasExtension(o, pb.E_Event) {
			n := proto.GetExtension(o, pb.E_Event).(*pb.EventType).Number
			b.byNumber[n] = t
			b.byName[string(t.Descriptor().Name())] = n
		}
		return true
	})
	return b
})

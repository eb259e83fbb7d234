package sim

import (
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// maxFillDepth limits the nesting of messages, because some messages are trees.
const maxFillDepth = 4

// Fill sets every field of a message to a different value.
func Fill(m proto.Message) {
	next := uint64(0)
	fill(m.ProtoReflect(), &next, 0)
}

func fill(m protoreflect.Message, next *uint64, depth int) {
	value := func(f protoreflect.FieldDescriptor, element func() protoreflect.Value) protoreflect.Value {
		*next++
		n := *next
		switch f.Kind() {
		case protoreflect.MessageKind:
			v := element()
			fill(v.Message(), next, depth+1)
			return v
		case protoreflect.StringKind:
			return protoreflect.ValueOfString(string(rune('a' + n%26)))
		case protoreflect.BytesKind:
			return protoreflect.ValueOfBytes([]byte{byte(n), 0, 0xff})
		case protoreflect.BoolKind:
			return protoreflect.ValueOfBool(true)
		case protoreflect.EnumKind:
			return protoreflect.ValueOfEnum(1)
		case protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
			return protoreflect.ValueOfUint32(uint32(n))
		case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
			return protoreflect.ValueOfUint64(n << 40)
		case protoreflect.Int32Kind, protoreflect.Sint32Kind:
			return protoreflect.ValueOfInt32(-int32(n))
		case protoreflect.Int64Kind, protoreflect.Sint64Kind:
			return protoreflect.ValueOfInt64(-int64(n))
		case protoreflect.DoubleKind:
			return protoreflect.ValueOfFloat64(float64(n) / 3)
		}
		panic("no value for " + f.FullName())
	}
	for i := range m.Descriptor().Fields().Len() {
		f := m.Descriptor().Fields().Get(i)
		switch {
		case f.Message() != nil && depth == maxFillDepth:
		case f.IsList():
			list := m.Mutable(f).List()
			for range 2 {
				list.Append(value(f, list.NewElement))
			}
		default:
			m.Set(f, value(f, func() protoreflect.Value { return m.NewField(f) }))
		}
	}
}

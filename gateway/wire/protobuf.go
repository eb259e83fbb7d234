package wire

import (
	"math"
	"slices"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
)

// Generated code (vtprotobuf) is faster than the reflection-based library: 0.6 µs versus 0.9 µs to decode
// a message (BenchmarkUnmarshalProto), and 0.5 µs versus 0.7 µs to encode a reply and a publication
// (BenchmarkReplyAndPublication). However, it does not validate UTF-8 or limit nesting, and it truncates
// field numbers to 32 bits. It is therefore used only for messages that pass wellFormed. Other messages
// fall back to the library.

// appendProto appends a message in protobuf. If it fails, dst is unchanged.
func appendProto(dst []byte, m proto.Message) ([]byte, error) {
	if fast, ok := m.(entity.HotMessage); ok {
		mark := len(dst)
		size := fast.SizeVT()
		out := slices.Grow(dst, size)[:mark+size]
		if _, err := fast.MarshalToSizedBufferVT(out[mark:]); err == nil && wellFormed(out[mark:], m) {
			return out, nil
		}
	}
	out, err := proto.MarshalOptions{}.MarshalAppend(dst, m)
	if err != nil {
		return dst, err
	}
	return out, nil
}

// parseProto reads a message from protobuf. Strings must be UTF-8 and messages
// nested at most MaxDepth deep.
func parseProto(b []byte, m proto.Message) error {
	if fast, ok := m.(entity.HotMessage); ok && wellFormed(b, m) {
		proto.Reset(m)
		if fast.UnmarshalVT(b) == nil {
			return nil
		}
	}
	return (proto.UnmarshalOptions{RecursionLimit: MaxDepth}).Unmarshal(b, m)
}

// wellFormed reports whether generated code can safely read b as a message of m's type.
// False does not mean that b is invalid: the library may still accept it.
func wellFormed(b []byte, m proto.Message) bool {
	return wellFormedWithin(b, m, &scanStats{budget: math.MaxInt})
}

// scanStats accumulates memory use and unknown fields while a protobuf message is validated.
type scanStats struct {
	budget  int  // remaining memory overhead allowed, in bytes; negative if exceeded
	unknown int  // number of unknown fields
	stray   bool // an unknown field was found outside pb.Content
}

// wellFormedWithin is wellFormed with a memory budget.
func wellFormedWithin(b []byte, m proto.Message, t *scanStats) bool {
	mi, err := messageInfoOf(m.ProtoReflect().Descriptor())
	return err == nil && mi.wellFormed(b, MaxDepth, t)
}

func (mi *messageInfo) wellFormed(b []byte, depth int, t *scanStats) bool {
	stray := t.stray
	if depth == 0 {
		return false
	}
	for len(b) > 0 {
		number, kind, size := protowire.ConsumeTag(b)
		if size != protowire.SizeTag(number) || number > protowire.MaxValidNumber || kind == protowire.StartGroupType {
			return false
		}
		b = b[size:]
		f := mi.fieldByNumber(number)
		if f != nil {
			t.budget -= f.memoryCost
		} else {
			t.unknown = t.unknown + 1
			t.stray = true
		}
		if t.budget < 0 {
			return false
		}
		if kind != protowire.BytesType {
			size = protowire.ConsumeFieldValue(number, kind, b)
			if size < 0 {
				return false
			}
			b = b[size:]
			continue
		}
		value, size := protowire.ConsumeBytes(b)
		if size < 0 || !f.wellFormed(value, depth, t) {
			return false
		}
		b = b[size:]
	}
	if mi.content {
		t.stray = stray
	}
	return true
}

// fieldByNumber returns the field with this number, or nil.
func (mi *messageInfo) fieldByNumber(n protowire.Number) *fieldInfo {
	for _, f := range mi.fields {
		if f.number == n {
			return f
		}
	}
	return nil
}

// wellFormed validates the value of a length-delimited field. A nil f is an unknown field, which always
// passes because it is stored without being parsed.
func (f *fieldInfo) wellFormed(value []byte, depth int, t *scanStats) bool {
	switch {
	case f == nil:
		return true
	case f.message != nil:
		return f.message.wellFormed(value, depth-1, t)
	case f.text:
		return utf8.Valid(value)
	case f.list && f.kind != protoreflect.BytesKind:
		t.budget -= packedBytes * len(value) // Assume the worst case of one element per byte.
		return t.budget >= 0
	}
	return true
}

// packedBytes is the in-memory size of one element of a packed list.
const packedBytes = 8

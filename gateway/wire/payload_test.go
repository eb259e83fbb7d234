package wire

import (
	"bytes"
	"errors"
	"runtime"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
	"kith.example/actors/feature"
	"kith.example/actors/pb"
)

// allocated returns how many bytes f allocates.
func allocated(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// lists yields one request for each repeated field of a message, including nested fields. The request contains only
// that field, with many minimal elements, and is encoded as both JSON and protobuf.
func lists(d protoreflect.MessageDescriptor, open, end string, wrap func([]byte) []byte, depth int, yield func(name, json string, proto []byte)) {
	const elements = 100_000
	for i := range d.Fields().Len() {
		f := d.Fields().Get(i)
		name := `"` + string(f.Name()) + `":`
		tag := protowire.AppendTag(nil, f.Number(), protowire.BytesType)
		switch {
		case f.IsList():
			element := "0,"
			bytes := []byte(strings.Repeat("\x01", 2*elements)) // Packed.
			packed := protowire.AppendBytes(tag, bytes)
			switch f.Kind() {
			case protoreflect.MessageKind:
				element = "{},"
			case protoreflect.StringKind, protoreflect.BytesKind:
				element = `"",`
			}
			if f.Kind() == protoreflect.MessageKind || f.Kind() == protoreflect.StringKind || f.Kind() == protoreflect.BytesKind {
				packed = []byte(strings.Repeat(string(append(tag, 0)), elements))
			}
			list := "[" + strings.TrimSuffix(strings.Repeat(element, elements), ",") + "]"
			yield(string(f.FullName()), open+name+list+end, wrap(packed))
		case f.Kind() == protoreflect.MessageKind && depth > 0:
			lists(f.Message(), open+name+"{", "}"+end, func(b []byte) []byte {
				return wrap(protowire.AppendBytes(protowire.AppendTag(nil, f.Number(), protowire.BytesType), b))
			}, depth-1, yield)
		}
	}
}

// TestUnmarshalRequest_RejectsLongListsBeforeAllocating tries every list of every method, so
// that it also covers methods that are added later.
func TestUnmarshalRequest_RejectsLongListsBeforeAllocating(t *testing.T) {
	registry := must(entity.New(feature.All...))
	found := 0
	for _, m := range registry.Methods() {
		whole := func(b []byte) []byte { return b }
		lists(m.New().ProtoReflect().Descriptor(), "{", "}", whole, 4, func(name, json string, proto []byte) {
			found++
			for payload, b := range map[Payload][]byte{JSONPayload: []byte(json), ProtoPayload: proto} {
				var err error
				req := m.New()
				used := allocated(func() { _, err = payload.UnmarshalRequest(b, req) })
				var refusal *entity.Error
				if !errors.As(err, &refusal) || refusal.Code != entity.TooLarge {
					t.Errorf("%s with a long %s in %v: %v, want too_large", m.Name, name, payload, err)
				}
				if most := uint64(len(b)) + 2*MaxPartsBytes; used > most {
					t.Errorf("%s with a long %s in %v: %d bytes were allocated for a request of %d", m.Name, name, payload, used, len(b))
				}
			}
		})
	}
	if found < 5 {
		t.Errorf("only %d lists were found", found)
	}
}

// TestUnmarshalRequest_ReportsMemorySize checks that UnmarshalRequest estimates memory
// roughly, and that it accepts a request as large as the features allow.
func TestUnmarshalRequest_ReportsMemorySize(t *testing.T) {
	req := aSend()
	text := req.Content.GetText()
	text.Text = strings.Repeat("x", 20<<10)
	text.Entities = nil
	for range 100 {
		text.Entities = append(text.Entities, &pb.TextEntity{Offset: 1, Length: 2, Value: "somebody"})
	}
	for _, payload := range []Payload{JSONPayload, ProtoPayload} {
		b := must(payload.Append(nil, req))
		got := new(pb.SendRequest)
		size := 0
		used := allocated(func() { size = must(payload.UnmarshalRequest(b, got)) })
		if !proto.Equal(got, req) {
			t.Errorf("%v: the request changed when it was read", payload)
		}
		if size < int(used)/3 || size > 3*int(used) {
			t.Errorf("%v: the estimate is %d bytes, but %d were allocated", payload, size, used)
		}
	}
}

func TestUnmarshalRequest_LimitsUnknownFields(t *testing.T) {
	for name, c := range map[string]struct {
		part     func(*pb.SendRequest) proto.Message
		fields   int
		accepted bool
	}{
		"the request": {func(r *pb.SendRequest) proto.Message { return r }, 1, false},
		"a part":      {func(r *pb.SendRequest) proto.Message { return r.Reply }, 1, false},
		"the content": {func(r *pb.SendRequest) proto.Message { return r.Content }, 1, true},
		"its text":    {func(r *pb.SendRequest) proto.Message { return r.Content.GetText() }, 256, true},
		"a padding":   {func(r *pb.SendRequest) proto.Message { return r.Content }, 257, false},
	} {
		req := aSend()
		req.Reply = &pb.Reply{Seq: 1}
		c.part(req).ProtoReflect().SetUnknown(bytes.Repeat(protowire.AppendVarint(protowire.AppendTag(nil, 999, protowire.VarintType), 0), c.fields))
		if _, err := ProtoPayload.UnmarshalRequest(must(proto.Marshal(req)), new(pb.SendRequest)); (err == nil) != c.accepted {
			t.Errorf("%d in %s get %v", c.fields, name, err)
		}
	}
}

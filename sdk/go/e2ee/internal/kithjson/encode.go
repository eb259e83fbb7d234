// Package kithjson converts messages to and from Kith's JSON, which docs/api.md describes. Unlike in protobuf's standard
// JSON, 64-bit integers are numbers, an event's type is a name, and its body is an object.
//
// It has three additions for the encryption engine:
//
//   - An unsigned number above the signed range is negative in JSON. The IDs of local chats are such numbers.
//   - The fields named "body" in the engine's own messages hold JSON, which is copied unchanged.
//   - An event that package events does not know keeps its JSON in Body, so it survives a round trip.
package kithjson

import (
	"bytes"
	"encoding/base64"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/sdk/go/api"
	"kith.example/sdk/go/e2ee/internal/events"
)

// lenient accepts the unpaired surrogates that JavaScript can produce.
var lenient = jsontext.AllowInvalidUTF8(true)

// Marshal returns a message's JSON.
func Marshal(m proto.Message) ([]byte, error) {
	var out bytes.Buffer
	e := &encoder{out: jsontext.NewEncoder(&out, lenient)}
	e.message(m.ProtoReflect())
	return bytes.TrimSpace(out.Bytes()), e.err
}

// An encoder keeps its first error.
type encoder struct {
	out *jsontext.Encoder
	err error
}

func (e *encoder) token(t jsontext.Token) {
	if e.err == nil {
		e.err = e.out.WriteToken(t)
	}
}

func (e *encoder) raw(value []byte) {
	if e.err == nil {
		e.err = e.out.WriteValue(value)
	}
}

func (e *encoder) message(m protoreflect.Message) {
	event, isEvent := m.Interface().(*api.Event)
	e.token(jsontext.BeginObject)
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		if m.Has(f) && (!isEvent || f.Name() != "type" && f.Name() != "body") {
			e.token(jsontext.String(string(f.Name())))
			e.field(f, m.Get(f))
		}
	}
	if isEvent {
		e.typeAndBody(event)
	}
	e.token(jsontext.EndObject)
}

// A typedBody has the fields of an event that differ from protobuf's.
type typedBody struct {
	Type string         `json:"type"`
	Body jsontext.Value `json:"body"`
}

func (e *encoder) typeAndBody(event *api.Event) {
	typed := typedBody{Type: "Unreadable", Body: jsontext.Value("{}")}
	body := events.NewBody(event.Type)
	switch {
	case body == nil:
		_ = json.Unmarshal(event.Body, &typed, lenient) // The event then stays unreadable.
	case proto.Unmarshal(event.Body, body) == nil:
		if data, err := Marshal(body); err == nil {
			typed = typedBody{string(proto.MessageName(body).Name()), data}
		}
	}
	e.token(jsontext.String("type"))
	e.token(jsontext.String(typed.Type))
	e.token(jsontext.String("body"))
	e.raw(typed.Body)
}

func (e *encoder) field(f protoreflect.FieldDescriptor, v protoreflect.Value) {
	switch {
	case f.IsList():
		e.token(jsontext.BeginArray)
		for i := range v.List().Len() {
			e.value(f, v.List().Get(i))
		}
		e.token(jsontext.EndArray)
	case f.IsMap():
		entries := map[string]protoreflect.Value{}
		for key, value := range v.Map().Range {
			entries[key.String()] = value
		}
		e.token(jsontext.BeginObject)
		for _, key := range slices.Sorted(maps.Keys(entries)) {
			e.token(jsontext.String(key))
			e.value(f.MapValue(), entries[key])
		}
		e.token(jsontext.EndObject)
	default:
		e.value(f, v)
	}
}

func (e *encoder) value(f protoreflect.FieldDescriptor, v protoreflect.Value) {
	switch value := v.Interface().(type) {
	case protoreflect.Message:
		e.message(value)
	case string:
		e.token(jsontext.String(value))
	case bool:
		e.token(jsontext.Bool(value))
	case []byte:
		if holdsJSON(f) {
			e.raw(value)
		} else {
			e.token(jsontext.String(base64.StdEncoding.EncodeToString(value)))
		}
	case protoreflect.EnumNumber:
		if named := f.Enum().Values().ByNumber(value); named != nil {
			e.token(jsontext.String(string(named.Name())))
		} else {
			e.token(jsontext.Int(int64(value)))
		}
	case float32, float64:
		e.token(jsontext.Float(v.Float()))
	case uint32, uint64:
		e.token(jsontext.Int(int64(v.Uint())))
	default:
		e.token(jsontext.Int(v.Int()))
	}
}

func holdsJSON(f protoreflect.FieldDescriptor) bool {
	return f.Name() == "body" && f.ParentFile().Package() == "kith.engine.v1"
}

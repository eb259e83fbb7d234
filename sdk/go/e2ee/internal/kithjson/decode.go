package kithjson

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/sdk/go/api"
	"kith.example/sdk/go/e2ee/internal/events"
)

// maxDepth limits the nesting of messages.
const maxDepth = 32

// Unmarshal adds the fields of a JSON object to a message. It ignores unknown fields and enum names.
func Unmarshal(data []byte, m proto.Message) error { return decodeMessage(data, m.ProtoReflect(), 0) }

func decodeMessage(data jsontext.Value, m protoreflect.Message, depth int) error {
	if depth > maxDepth {
		return errors.New("messages are nested too deeply")
	}
	var members map[string]jsontext.Value
	if err := json.Unmarshal(data, &members, lenient); err != nil {
		return err
	}
	if event, ok := m.Interface().(*api.Event); ok {
		if err := decodeTypeAndBody(data, event, depth); err != nil {
			return err
		}
		delete(members, "type")
		delete(members, "body")
	}
	for name, value := range members {
		f := m.Descriptor().Fields().ByName(protoreflect.Name(name))
		if f == nil || value.Kind() == 'n' {
			continue
		}
		if oneof := f.ContainingOneof(); oneof != nil && m.WhichOneof(oneof) != nil {
			return fmt.Errorf("%s: only one field of %s can be set", name, oneof.Name())
		}
		if err := decodeField(value, m, f, depth); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

func decodeTypeAndBody(data jsontext.Value, event *api.Event, depth int) (err error) {
	typed := typedBody{Body: jsontext.Value("{}")}
	if err := json.Unmarshal(data, &typed, lenient); err != nil {
		return err
	}
	event.Type = eventType(typed.Type)
	body := events.NewBody(event.Type)
	if body == nil {
		event.Body, err = json.Marshal(typed, lenient)
		return err
	}
	if err := decodeMessage(typed.Body, body.ProtoReflect(), depth+1); err != nil {
		return err
	}
	event.Body, err = proto.Marshal(body)
	return err
}

// eventType returns the number for a name such as "MessageSent", or 0.
func eventType(name string) uint32 {
	var constant strings.Builder
	for _, r := range name {
		if unicode.IsUpper(r) {
			constant.WriteByte('_')
		}
		constant.WriteRune(unicode.ToUpper(r))
	}
	return uint32(api.EventType_value["EVENT_TYPE"+constant.String()])
}

func decodeField(data jsontext.Value, m protoreflect.Message, f protoreflect.FieldDescriptor, depth int) error {
	switch {
	case f.IsList():
		var items []jsontext.Value
		if err := json.Unmarshal(data, &items, lenient); err != nil {
			return err
		}
		list := m.Mutable(f).List()
		for _, item := range items {
			v, err := decodeValue(item, f, list.NewElement(), depth)
			if err != nil {
				return err
			}
			list.Append(v)
		}
	case f.IsMap():
		var items map[string]jsontext.Value
		if err := json.Unmarshal(data, &items, lenient); err != nil || f.MapKey().Kind() != protoreflect.StringKind {
			return err
		}
		entries := m.Mutable(f).Map()
		for key, item := range items {
			v, err := decodeValue(item, f.MapValue(), entries.NewValue(), depth)
			if err != nil {
				return err
			}
			entries.Set(protoreflect.ValueOfString(key).MapKey(), v)
		}
	default:
		v, err := decodeValue(data, f, m.NewField(f), depth)
		if err != nil {
			return err
		}
		m.Set(f, v)
	}
	return nil
}

// decodeValue returns a value of the same type as empty.
func decodeValue(data jsontext.Value, f protoreflect.FieldDescriptor, empty protoreflect.Value, depth int) (protoreflect.Value, error) {
	switch value := empty.Interface().(type) {
	case protoreflect.Message:
		return empty, decodeMessage(data, value, depth+1)
	case string:
		return decodeAs[string](data)
	case bool:
		return decodeAs[bool](data)
	case []byte:
		if holdsJSON(f) {
			return protoreflect.ValueOfBytes(data), nil
		}
		return decodeAs[[]byte](data)
	case protoreflect.EnumNumber:
		return protoreflect.ValueOfEnum(decodeEnum(data, f.Enum())), nil
	case float32:
		return decodeAs[float32](data)
	case float64:
		return decodeAs[float64](data)
	case int32:
		return decodeAs[int32](data)
	case uint32:
		return decodeAs[uint32](data)
	}
	digits := strings.Trim(string(data), `"`)
	n, err := strconv.ParseInt(digits, 10, 64)
	if _, unsigned := empty.Interface().(uint64); unsigned {
		if large, err := strconv.ParseUint(digits, 10, 64); err == nil { // Swift has a local chat's ID as a UInt64.
			return protoreflect.ValueOfUint64(large), nil
		}
		return protoreflect.ValueOfUint64(uint64(n)), err
	}
	return protoreflect.ValueOfInt64(n), err
}

func decodeAs[T any](data jsontext.Value) (protoreflect.Value, error) {
	var value T
	err := json.Unmarshal(data, &value, lenient)
	return protoreflect.ValueOf(value), err
}

func decodeEnum(data jsontext.Value, enum protoreflect.EnumDescriptor) protoreflect.EnumNumber {
	text := strings.Trim(string(data), `"`)
	if named := enum.Values().ByName(protoreflect.Name(text)); named != nil {
		return named.Number()
	}
	n, _ := strconv.ParseInt(text, 10, 32) // An unknown name becomes 0.
	return protoreflect.EnumNumber(n)
}

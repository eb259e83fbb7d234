package server

import (
	"bytes"
	"encoding/json"
	"sync"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/sdk/go/api"
)

// eventTypes returns the number of each event type, by the name of its body.
var eventTypes = sync.OnceValue(func() map[string]uint32 {
	types := map[string]uint32{}
	for number := range api.EventType_name {
		if body := api.NewEventBody(uint32(number)); body != nil {
			types[string(body.ProtoReflect().Descriptor().Name())] = uint32(number)
		}
	}
	return types
})

// unmarshalJSON decodes Kith's JSON, and ignores unknown fields. Unlike in protobuf's standard JSON, an event's type
// is a name, and its body is an object.
func unmarshalJSON(data []byte, into proto.Message) error {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	var value any
	if err := decoder.Decode(&value); err != nil {
		return err
	}
	return unmarshalValue(value, into)
}

func unmarshalValue(value any, into proto.Message) error {
	if err := standardize(value, into.ProtoReflect().Descriptor()); err != nil {
		return err
	}
	data, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return protojson.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(data, into)
}

// standardize converts, in place, the events in a message or a list of messages. The JSON decoder limits the depth.
func standardize(value any, message protoreflect.MessageDescriptor) error {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			if err := standardize(item, message); err != nil {
				return err
			}
		}
	case map[string]any:
		if message == (*api.Event)(nil).ProtoReflect().Descriptor() {
			return standardizeEvent(value)
		}
		for name, item := range value {
			field := message.Fields().ByName(protoreflect.Name(name))
			if field == nil || field.Message() == nil {
				continue
			}
			if err := standardize(item, field.Message()); err != nil {
				return err
			}
		}
	}
	return nil
}

func standardizeEvent(event map[string]any) error {
	name, _ := event["type"].(string)
	number := eventTypes()[name]
	fields := event["body"]
	event["type"] = number
	delete(event, "body")
	body := api.NewEventBody(number)
	if body == nil || fields == nil {
		return nil
	}
	if err := unmarshalValue(fields, body); err != nil {
		return err
	}
	encoded, err := proto.Marshal(body)
	event["body"] = encoded
	return err
}

package main

import (
	"bytes"
	"encoding/json"
	"strings"

	"github.com/centrifugal/protocol"
	"google.golang.org/protobuf/encoding/protowire"
)

// To imitate a newer server, the proxy rewrites real events instead of adding some, so that seqs stay valid.
const (
	futureEvent   = "future-event"   // An event that contains this text gets an unknown type.
	futureContent = "future-content" // A message with this text gets an unknown content type.
	futureNumber  = 9999             // Unused as a field number, enum value and event type.
	messageSent   = 0x10             // The event type of MessageSent.
)

type schemaField struct {
	name string
	kind string // A key of schema, a message without fields of interest, or "enum".
}

// schema has the paths from responses to their events, content and enums.
var schema = map[string]map[protowire.Number]schemaField{
	"Dialogs.Sync":     {4: {"dialogs", "SyncedDialog"}, 5: {"people", "PersonItem"}},
	"Dialogs.List":     {1: {"dialogs", "DialogItem"}},
	"Messages.History": {1: {"events", "Event"}},
	"SyncedDialog":     {1: {"dialog", "DialogItem"}, 4: {"events", "Event"}},
	"DialogItem":       {5: {"state", "DialogState"}, 7: {"info", "DialogInfo"}},
	"DialogState":      {1: {"last", "Event"}},
	"DialogInfo":       {1: {"type", "enum"}, 5: {"role", "enum"}},
	"Event":            {5: {"body", "Body"}},
	"MessageEvent":     {5: {"body", "MessageSent"}},
	"UnknownEvent":     {1: {"type", "enum"}},
	"MessageSent":      {1: {"content", "Content"}},
	"Content":          {1: {"text", "Text"}},
}

// newerFrame encodes a reply or push as a newer server might. It sends an unknown signal before an unknown event.
func (s *socket) newerFrame(reply *protocol.Reply, method string) []byte {
	if reply.Rpc != nil {
		reply.Rpc.Data = newerPayload(reply.Rpc.Data, method, s.isJSON)
	} else if signal := reply.Push.GetMessage(); signal != nil {
		signal.Data = newerPayload(signal.Data, "Event", s.isJSON)
	} else if pub := reply.Push.GetPub(); pub != nil && !strings.HasPrefix(reply.Push.Channel, "p:") {
		pub.Data = newerPayload(pub.Data, "Event", s.isJSON)
		if bytes.Contains(pub.Data, []byte(futureEvent)) {
			s.count("unknown_events", 1)
			data := protowire.AppendVarint(protowire.AppendTag(nil, 1, protowire.VarintType), futureNumber)
			if s.isJSON {
				data = []byte(`{"type":"FUTURE","body":{}}`)
			}
			s.deliver(s.encode(&protocol.Reply{Push: &protocol.Push{Message: &protocol.Message{Data: data}}}))
		}
	}
	return newerPayload(s.encode(reply), "Reply", s.isJSON)
}

// newerPayload adds unknown fields, enum values, event types and content types to a message from the server.
func newerPayload(data []byte, kind string, isJSON bool) []byte {
	if !isJSON {
		return newerProto(data, kind)
	}
	var value any
	if err := json.Unmarshal(data, &value); err != nil {
		panic(err)
	}
	return []byte(encode(newerJSON(value, kind)))
}

func newerJSON(value any, kind string) any {
	switch value := value.(type) {
	case []any:
		for i := range value {
			value[i] = newerJSON(value[i], kind)
		}
	case object:
		kind = refineKind(kind, encode(value), value["type"] == "MessageSent")
		if kind == "UnknownContent" {
			clear(value)
		}
		for _, field := range schema[kind] {
			if child, ok := value[field.name]; ok {
				value[field.name] = newerJSON(child, field.kind)
			}
		}
		value["future_field"] = object{"items": []int{1}}
	case string: // An enum.
		return "FUTURE"
	}
	return value
}

func newerProto(data []byte, kind string) (out []byte) {
	isMessage := bytes.HasPrefix(data, []byte{byte(protowire.EncodeTag(1, protowire.VarintType)), messageSent})
	kind = refineKind(kind, string(data), isMessage)
	for len(data) > 0 && kind != "UnknownContent" {
		number, _, size := protowire.ConsumeField(data)
		tagSize := protowire.SizeTag(number)
		out = append(out, data[:tagSize]...)
		switch field, value := schema[kind][number], data[tagSize:size]; field.kind {
		case "":
			out = append(out, value...)
		case "enum":
			out = protowire.AppendVarint(out, futureNumber)
		default:
			child, _ := protowire.ConsumeBytes(value)
			out = protowire.AppendBytes(out, newerProto(child, field.kind))
		}
		data = data[size:]
	}
	return protowire.AppendString(protowire.AppendTag(out, futureNumber, protowire.BytesType), "future")
}

func refineKind(kind, encoded string, isMessage bool) string {
	switch {
	case kind == "Event" && strings.Contains(encoded, futureEvent):
		return "UnknownEvent"
	case kind == "Event" && isMessage:
		return "MessageEvent"
	case kind == "Content" && strings.Contains(encoded, futureContent):
		return "UnknownContent"
	}
	return kind
}

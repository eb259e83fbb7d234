// Package events knows the events that the encryption engine reads or writes. Unlike api.NewEventBody, it links only
// their types.
package events

import (
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/sdk/go/api"
)

var bodies = map[api.EventType]proto.Message{
	api.EventType_EVENT_TYPE_HOLE:             &api.Hole{},
	api.EventType_EVENT_TYPE_MESSAGE_SENT:     &api.MessageSent{},
	api.EventType_EVENT_TYPE_MESSAGE_EDITED:   &api.MessageEdited{},
	api.EventType_EVENT_TYPE_MESSAGE_REVOKED:  &api.MessageRevoked{},
	api.EventType_EVENT_TYPE_MESSAGES_EXPIRED: &api.MessagesExpired{},
	api.EventType_EVENT_TYPE_MESSAGES_HIDDEN:  &api.MessagesHidden{},
	api.EventType_EVENT_TYPE_REACTED:          &api.Reacted{},
	api.EventType_EVENT_TYPE_MAILBOX_CHANGED:  &api.MailboxChanged{},
	api.EventType_EVENT_TYPE_READ_MOVED:       &api.ReadMoved{},
	api.EventType_EVENT_TYPE_DELIVERED_MOVED:  &api.DeliveredMoved{},
}

var numbers = func() map[protoreflect.FullName]uint32 {
	numbers := map[protoreflect.FullName]uint32{}
	for number, body := range bodies {
		numbers[proto.MessageName(body)] = uint32(number)
	}
	return numbers
}()

// NewBody returns an empty body for an event type, or nil if the engine does not read that type.
func NewBody(eventType uint32) proto.Message {
	body := bodies[api.EventType(eventType)]
	if body == nil {
		return nil
	}
	return body.ProtoReflect().New().Interface()
}

// TypeOf returns the event type of a body that NewBody can return.
func TypeOf(body proto.Message) uint32 { return numbers[proto.MessageName(body)] }

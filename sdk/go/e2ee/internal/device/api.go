package device

import (
	"google.golang.org/protobuf/proto"

	"kith.example/sdk/go/e2ee/internal/events"
	"kith.example/sdk/go/e2ee/internal/kithjson"
)

// This file has what differs between the SDK's API types and the server's. The copy of this package in
// internal/demo/e2ee has its own.

func marshalAPI(m proto.Message) ([]byte, error) { return kithjson.Marshal(m) }

func unmarshalAPI(data []byte, m proto.Message) error { return kithjson.Unmarshal(data, m) }

func eventTypeOf(body proto.Message) uint32 { return events.TypeOf(body) }

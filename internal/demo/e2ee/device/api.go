package device

import (
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/gateway/wire"
)

// This file has what differs between the server's API types and the SDK's.

func marshalAPI(m proto.Message) ([]byte, error) { return wire.AppendJSON(nil, m) }

func unmarshalAPI(data []byte, m proto.Message) error {
	return protojson.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(data, m)
}

func eventTypeOf(body proto.Message) uint32 {
	return proto.GetExtension(body.ProtoReflect().Descriptor().Options(), pb.E_Event).(*pb.EventType).Number
}

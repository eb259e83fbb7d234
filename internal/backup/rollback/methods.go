package rollback

import (
	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/transport"
	"kith.example/internal/erasure"
)

// The calls to other nodes. See control.proto.
var (
	listErasuresMethod = transport.NewMethod(clusterpb.ControlClient.ListErasures, transport.EmptyCodec, erasure.ListCodec)
	settledMethod      = transport.NewMethod(clusterpb.ControlClient.Settled, transport.EmptyCodec, transport.BoolCodec)
)

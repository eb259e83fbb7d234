package erasure

import (
	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/transport"
	"kith.example/internal/datadir"
)

// The calls to other nodes. See control.proto.
var (
	addMethod      = transport.NewMethod(clusterpb.ControlClient.AddErasures, ListCodec, transport.EmptyCodec)
	addToSetMethod = transport.NewMethod(clusterpb.ControlClient.AddErasuresToSet, ListCodec, transport.EmptyCodec)
)

// ListCodec encodes erasures for another node.
var ListCodec = transport.Codec[[]datadir.Erasure, *clusterpb.Erasures]{
	Encode: func(v []datadir.Erasure) *clusterpb.Erasures {
		return &clusterpb.Erasures{Erasures: clusterpb.Map(v, erasureToProto)}
	},
	Decode: func(m *clusterpb.Erasures) []datadir.Erasure {
		return clusterpb.Map(m.Erasures, erasureFromProto)
	},
}

func erasureToProto(v datadir.Erasure) *clusterpb.Erasures_Erasure {
	return &clusterpb.Erasures_Erasure{
		AtMs:        v.At,
		User:        v.User,
		Tenant:      v.Tenant,
		ClaimedAtMs: v.ClaimedAt,
		Store:       v.Store,
	}
}

func erasureFromProto(m *clusterpb.Erasures_Erasure) datadir.Erasure {
	return datadir.Erasure{
		At:        m.GetAtMs(),
		User:      m.GetUser(),
		Tenant:    m.GetTenant(),
		ClaimedAt: m.GetClaimedAtMs(),
		Store:     m.GetStore(),
	}
}

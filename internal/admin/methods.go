package admin

import (
	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/transport"
	"kith.example/gateway/adminapi"
)

// The calls to other nodes. See control.proto.
var (
	tailMethod = transport.NewMethod(clusterpb.ControlClient.Tail, tailRequestCodec, setTailCodec)
)

var tailRequestCodec = transport.Codec[leaderTailRequest, *clusterpb.TailRequest]{
	Encode: func(v leaderTailRequest) *clusterpb.TailRequest {
		return &clusterpb.TailRequest{
			By:     clusterpb.Text(v.By),
			Who:    v.Request.Who,
			Tenant: v.Request.Tenant,
			After:  clusterpb.ConvertKeys[uint32](v.Request.After),
			Reason: v.Request.Reason,
			Sudo:   v.Request.Sudo,
		}
	},
	Decode: func(m *clusterpb.TailRequest) leaderTailRequest {
		return leaderTailRequest{By: m.By, Request: adminapi.TailRequest{
			Who:    m.Who,
			Tenant: m.Tenant,
			After:  clusterpb.ConvertKeys[uint16](m.After),
			Reason: m.Reason,
			Sudo:   m.Sudo,
		}}
	},
}

var setTailCodec = transport.Codec[setTail, *clusterpb.TailResponse]{
	Encode: func(v setTail) *clusterpb.TailResponse {
		return &clusterpb.TailResponse{
			Set:     uint32(v.Set),
			After:   v.After,
			Events:  clusterpb.Map(v.Events, tailEventToProto),
			Missed:  v.Missed,
			Tenants: int64(v.Tenants),
		}
	},
	Decode: func(m *clusterpb.TailResponse) setTail {
		return setTail{
			Set:     uint16(m.GetSet()),
			After:   m.GetAfter(),
			Events:  clusterpb.Map(m.GetEvents(), tailEventFromProto),
			Missed:  m.GetMissed(),
			Tenants: int(m.GetTenants()),
		}
	},
}

func tailEventToProto(v adminapi.TailEvent) *clusterpb.TailResponse_Event {
	return &clusterpb.TailResponse_Event{
		Tenant:         v.Tenant,
		ConversationId: v.ConversationID,
		Text:           v.Event,
	}
}

func tailEventFromProto(m *clusterpb.TailResponse_Event) adminapi.TailEvent {
	return adminapi.TailEvent{
		Tenant:         m.GetTenant(),
		ConversationID: m.GetConversationId(),
		Event:          m.GetText(),
	}
}

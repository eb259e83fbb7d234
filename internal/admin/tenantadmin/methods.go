package tenantadmin

import (
	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/internal/service/webhooks"
)

// The calls to other nodes. See control.proto.
var (
	callbackStatusMethod  = transport.NewMethod(clusterpb.ControlClient.GetCallbackStatus, transport.TenantCodec, callbacksCodec)
	replayCallbacksMethod = transport.NewMethod(clusterpb.ControlClient.ReplayCallbacks, replayCodec, transport.EmptyCodec)
)

var callbacksCodec = transport.Codec[map[string]webhooks.CallbackStatus, *clusterpb.GetCallbackStatusResponse]{
	Encode: func(v map[string]webhooks.CallbackStatus) *clusterpb.GetCallbackStatusResponse {
		return &clusterpb.GetCallbackStatusResponse{Callbacks: clusterpb.MapValues(v, callbackStatusToProto)}
	},
	Decode: func(m *clusterpb.GetCallbackStatusResponse) map[string]webhooks.CallbackStatus {
		return clusterpb.MapValues(m.Callbacks, callbackStatusFromProto)
	},
}

func callbackStatusToProto(v webhooks.CallbackStatus) *clusterpb.CallbackStatus {
	return &clusterpb.CallbackStatus{
		Attempts: clusterpb.Map(v.Attempts, webhooks.AttemptToProto),
		Pending:  clusterpb.MapValues(v.Pending, func(n int) int64 { return int64(n) }),
		Replays:  clusterpb.MapValues(v.Replays, func(n int) int64 { return int64(n) }),
	}
}

func callbackStatusFromProto(m *clusterpb.CallbackStatus) webhooks.CallbackStatus {
	return webhooks.CallbackStatus{
		Attempts: clusterpb.Map(m.GetAttempts(), webhooks.AttemptFromProto),
		Pending:  clusterpb.MapValues(m.GetPending(), func(n int64) int { return int(n) }),
		Replays:  clusterpb.MapValues(m.GetReplays(), func(n int64) int { return int(n) }),
	}
}

var replayCodec = transport.Codec[webhooks.Replay, *clusterpb.ReplayCallbacksRequest]{
	Encode: func(v webhooks.Replay) *clusterpb.ReplayCallbacksRequest {
		return &clusterpb.ReplayCallbacksRequest{
			Tenant:    uint32(v.Tenant),
			Bucket:    clusterpb.TimeToProto(v.Bucket),
			TargetUrl: clusterpb.Text(v.TargetURL),
		}
	},
	Decode: func(m *clusterpb.ReplayCallbacksRequest) webhooks.Replay {
		return webhooks.Replay{
			Tenant:    entity.Tenant(m.GetTenant()),
			Bucket:    clusterpb.TimeFromProto(m.GetBucket()),
			TargetURL: m.GetTargetUrl(),
		}
	},
}

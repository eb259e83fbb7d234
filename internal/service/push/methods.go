package push

import (
	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// ForwardMethod carries the devices of SetRouter.Forward to the leader of their replica set.
var ForwardMethod = transport.NewMethod(clusterpb.ControlClient.Push, dueCodec, transport.EmptyCodec)

var dueCodec = transport.Codec[[]DueDevices, *clusterpb.PushRequest]{
	Encode: func(v []DueDevices) *clusterpb.PushRequest {
		return &clusterpb.PushRequest{Users: clusterpb.Map(v, dueToProto)}
	},
	Decode: func(m *clusterpb.PushRequest) []DueDevices {
		return clusterpb.Map(m.Users, dueFromProto)
	},
}

func dueToProto(v DueDevices) *clusterpb.PushRequest_User {
	return &clusterpb.PushRequest_User{
		Tenant:  uint32(v.Tenant),
		User:    v.User,
		Targets: clusterpb.Map(v.Targets, targetToProto),
		Mailbox: v.Mailbox,
	}
}

func dueFromProto(m *clusterpb.PushRequest_User) DueDevices {
	return DueDevices{
		Tenant:  entity.Tenant(m.GetTenant()),
		User:    m.GetUser(),
		Targets: clusterpb.Map(m.GetTargets(), targetFromProto),
		Mailbox: m.GetMailbox(),
	}
}

func targetToProto(v *pb.PushTarget) *clusterpb.PushRequest_Target {
	return &clusterpb.PushRequest_Target{
		DeviceId: v.DeviceId,
		Provider: int32(v.Provider),
		Service:  v.Service,
	}
}

func targetFromProto(m *clusterpb.PushRequest_Target) *pb.PushTarget {
	return &pb.PushTarget{
		DeviceId: m.GetDeviceId(),
		Provider: pb.PushAddress_Provider(m.GetProvider()),
		Service:  m.GetService(),
	}
}

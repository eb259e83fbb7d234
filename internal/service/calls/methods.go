package calls

import (
	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// The calls to other nodes. See control.proto.
var (
	admitMethod = transport.NewMethod(clusterpb.ControlClient.AdmitToRelay, admitRequestCodec, serversCodec)
)

var admitRequestCodec = transport.Codec[admitRequest, *clusterpb.RelayRequest]{
	Encode: func(v admitRequest) *clusterpb.RelayRequest {
		return &clusterpb.RelayRequest{
			Instance:     v.Instance,
			Host:         clusterpb.Text(v.Host),
			Caller:       callerToProto(v.Participant.Caller),
			Conversation: v.Participant.Conversation,
			Call:         v.Participant.Call,
			Participant:  v.Participant.ID,
		}
	},
	Decode: func(m *clusterpb.RelayRequest) admitRequest {
		return admitRequest{
			Instance: m.GetInstance(),
			Host:     m.GetHost(),
			Participant: participant{
				Caller:       callerFromProto(m.Caller),
				Conversation: m.Conversation,
				Call:         m.Call,
				ID:           m.Participant,
			},
		}
	},
}

func callerToProto(v entity.Caller) *clusterpb.Caller {
	return &clusterpb.Caller{
		Tenant:   uint32(v.Tenant),
		Limited:  v.Limited,
		Repeated: v.Repeated,
		User:     v.User,
		Number:   v.Number,
		Device:   v.Device,
	}
}

func callerFromProto(m *clusterpb.Caller) entity.Caller {
	return entity.Caller{
		Tenant:   entity.Tenant(m.GetTenant()),
		Limited:  m.GetLimited(),
		Repeated: m.GetRepeated(),
		User:     m.GetUser(),
		Number:   m.GetNumber(),
		Device:   m.GetDevice(),
	}
}

var serversCodec = transport.Codec[[]*pb.IceServer, *clusterpb.RelayResponse]{
	Encode: func(v []*pb.IceServer) *clusterpb.RelayResponse {
		return &clusterpb.RelayResponse{Servers: clusterpb.Map(v, serverToProto)}
	},
	Decode: func(m *clusterpb.RelayResponse) []*pb.IceServer {
		return clusterpb.Map(m.Servers, serverFromProto)
	},
}

func serverToProto(v *pb.IceServer) *clusterpb.RelayResponse_Server {
	return &clusterpb.RelayResponse_Server{
		Username:   v.Username,
		Credential: v.Credential,
		Urls:       clusterpb.Map(v.Urls, clusterpb.Text),
	}
}

func serverFromProto(m *clusterpb.RelayResponse_Server) *pb.IceServer {
	return &pb.IceServer{
		Username:   m.GetUsername(),
		Credential: m.GetCredential(),
		Urls:       m.GetUrls(),
	}
}

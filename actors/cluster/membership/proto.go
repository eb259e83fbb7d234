package membership

import "kith.example/actors/cluster/clusterpb"

// MemberToProto encodes v for another process.
func MemberToProto(v Member) *clusterpb.Member {
	return &clusterpb.Member{
		Id:      v.ID,
		Name:    v.Name,
		Address: v.Addr,
		Voter:   v.Voter,
	}
}

// MemberFromProto is the inverse of MemberToProto.
func MemberFromProto(m *clusterpb.Member) Member {
	return Member{
		ID:    m.GetId(),
		Name:  m.GetName(),
		Addr:  m.GetAddress(),
		Voter: m.GetVoter(),
	}
}

// SetToProto encodes v for another process.
func SetToProto(v Set) *clusterpb.ReplicaSet {
	return &clusterpb.ReplicaSet{Shards: clusterpb.ShardsToProto(v.Shards), Members: clusterpb.Map(v.Members, MemberToProto)}
}

// SetFromProto is the inverse of SetToProto.
func SetFromProto(m *clusterpb.ReplicaSet) Set {
	return Set{Shards: clusterpb.ShardsFromProto(m.GetShards()), Members: clusterpb.Map(m.GetMembers(), MemberFromProto)}
}

// GatewayKeyToProto encodes v for another process.
func GatewayKeyToProto(v GatewayKey) *clusterpb.GatewayKey {
	return &clusterpb.GatewayKey{Pin: v.Pin, Created: clusterpb.TimeToProto(v.Created)}
}

// GatewayKeyFromProto is the inverse of GatewayKeyToProto.
func GatewayKeyFromProto(m *clusterpb.GatewayKey) GatewayKey {
	return GatewayKey{Pin: m.GetPin(), Created: clusterpb.TimeFromProto(m.GetCreated())}
}

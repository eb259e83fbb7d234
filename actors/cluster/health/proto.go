package health

import (
	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/gossip"
)

// SetStatusToProto encodes v for another process.
func SetStatusToProto(v SetStatus) *clusterpb.SetStatus {
	return &clusterpb.SetStatus{
		Id:        uint32(v.ID),
		Shards:    v.Shards,
		Leader:    v.Leader,
		Nodes:     clusterpb.Map(v.Nodes, nodeStatusToProto),
		Spare:     int64(v.Spare),
		Splitting: v.Splitting,
		Load:      gossip.LoadToProto(v.Load),
		Advice:    v.Advice,
	}
}

// SetStatusFromProto is the inverse of SetStatusToProto.
func SetStatusFromProto(m *clusterpb.SetStatus) SetStatus {
	return SetStatus{
		ID:        uint16(m.GetId()),
		Shards:    m.GetShards(),
		Leader:    m.GetLeader(),
		Nodes:     clusterpb.Map(m.GetNodes(), nodeStatusFromProto),
		Spare:     int(m.GetSpare()),
		Splitting: m.GetSplitting(),
		Load:      gossip.LoadFromProto(m.GetLoad()),
		Advice:    m.GetAdvice(),
	}
}

func nodeStatusToProto(v NodeStatus) *clusterpb.NodeStatus {
	return &clusterpb.NodeStatus{
		Name:    v.Name,
		Address: v.Address,
		Role:    v.Role,
		Running: v.Running,
		AwayMs:  v.AwayMs,
		Problem: clusterpb.Text(v.Problem),
		Ready:   v.Ready,
		Behind:  v.Behind,
		AheadMs: v.AheadMs,
		Version: clusterpb.Text(v.Version),
		DiskLow: v.DiskLow,
		Differs: v.Differs,
		Info:    gossip.NodeInfoToProto(v.NodeInfo),
	}
}

func nodeStatusFromProto(m *clusterpb.NodeStatus) NodeStatus {
	return NodeStatus{
		Name:     m.GetName(),
		Address:  m.GetAddress(),
		Role:     m.GetRole(),
		Running:  m.GetRunning(),
		AwayMs:   m.GetAwayMs(),
		Problem:  m.GetProblem(),
		Ready:    m.GetReady(),
		Behind:   m.GetBehind(),
		AheadMs:  m.GetAheadMs(),
		Version:  m.GetVersion(),
		DiskLow:  m.GetDiskLow(),
		Differs:  m.GetDiffers(),
		NodeInfo: gossip.NodeInfoFromProto(m.GetInfo()),
	}
}

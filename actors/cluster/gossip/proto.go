package gossip

import (
	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/host"
)

// Message encodes the heartbeat for a Gossip or Feed stream.
func (h *Heartbeat) Message() *clusterpb.Message {
	if m := transport.JSONHeartbeat(h.SetContract, h); m != nil {
		return m
	}
	return &clusterpb.Message{Kind: &clusterpb.Message_Heartbeat{Heartbeat: heartbeatToProto(*h)}}
}

// IsHeartbeat reports whether m is from Heartbeat.Message.
func IsHeartbeat(m *clusterpb.Message) bool {
	return m.GetHeartbeat() != nil || transport.IsJSONHeartbeat(m)
}

// DecodeHeartbeat is the inverse of Heartbeat.Message.
func DecodeHeartbeat(m *clusterpb.Message) (h Heartbeat, err error) {
	if transport.IsJSONHeartbeat(m) {
		err = transport.ReadJSONHeartbeat(m, &h)
		return h, err
	}
	return heartbeatFromProto(m.GetHeartbeat()), nil
}

func heartbeatToProto(v Heartbeat) *clusterpb.Heartbeat {
	return &clusterpb.Heartbeat{
		Id:            v.ID,
		Name:          v.Name,
		Version:       clusterpb.Text(v.Version),
		Contract:      v.Contract,
		SetContract:   v.SetContract,
		Leader:        v.Leader,
		Term:          v.Term,
		Applied:       v.Applied,
		Indexed:       v.Indexed,
		Ready:         v.Ready,
		DiskLow:       v.DiskLow,
		Unfit:         v.Unfit,
		Time:          clusterpb.TimeToProto(v.Time),
		MachineTime:   clusterpb.TimeToProto(v.Machine),
		Seen:          v.Seen,
		Shards:        clusterpb.ShardsToProto(v.Shards),
		Sets:          clusterpb.Map(v.Sets, membership.SetToProto),
		GatewayKeys:   clusterpb.Map(v.GatewayKeys, membership.GatewayKeyToProto),
		Members:       clusterpb.Map(v.Members, membership.MemberToProto),
		Feed:          v.Feed,
		Seeds:         v.Seeds,
		TargetFill:    v.TargetFill,
		Tenants:       tenantStateToProto(v.Tenants),
		Info:          NodeInfoToProto(v.NodeInfo),
		ChecksumIndex: v.Sum.Index,
		Checksum:      v.Sum.Hash,
	}
}

func heartbeatFromProto(m *clusterpb.Heartbeat) Heartbeat {
	return Heartbeat{
		ID:          m.GetId(),
		Name:        m.GetName(),
		Version:     m.GetVersion(),
		Contract:    m.GetContract(),
		SetContract: m.GetSetContract(),
		Leader:      m.GetLeader(),
		Term:        m.GetTerm(),
		Applied:     m.GetApplied(),
		Indexed:     m.GetIndexed(),
		Ready:       m.GetReady(),
		DiskLow:     m.GetDiskLow(),
		Unfit:       m.GetUnfit(),
		Time:        clusterpb.TimeFromProto(m.GetTime()),
		Machine:     clusterpb.TimeFromProto(m.GetMachineTime()),
		Seen:        m.GetSeen(),
		Shards:      clusterpb.ShardsFromProto(m.GetShards()),
		Sets:        clusterpb.Map(m.GetSets(), membership.SetFromProto),
		GatewayKeys: clusterpb.Map(m.GetGatewayKeys(), membership.GatewayKeyFromProto),
		Members:     clusterpb.Map(m.GetMembers(), membership.MemberFromProto),
		Feed:        m.GetFeed(),
		Seeds:       m.GetSeeds(),
		TargetFill:  m.GetTargetFill(),
		Tenants:     tenantStateFromProto(m.GetTenants()),
		NodeInfo:    NodeInfoFromProto(m.GetInfo()),
		Sum:         Checksum{Index: m.GetChecksumIndex(), Hash: m.GetChecksum()},
	}
}

func tenantStateToProto(v host.TenantState) *clusterpb.TenantState {
	return &clusterpb.TenantState{
		Version: v.Version,
		Deleted: v.Deleted,
		Started: clusterpb.MapValues(v.Started, func(numbers []uint32) *clusterpb.TenantState_Tenants {
			return &clusterpb.TenantState_Tenants{Numbers: numbers}
		}),
	}
}

func tenantStateFromProto(m *clusterpb.TenantState) host.TenantState {
	return host.TenantState{
		Version: m.GetVersion(),
		Deleted: m.GetDeleted(),
		Started: clusterpb.MapValues(m.GetStarted(), (*clusterpb.TenantState_Tenants).GetNumbers),
	}
}

// NodeInfoToProto encodes v for another process.
func NodeInfoToProto(v NodeInfo) *clusterpb.NodeInfo {
	return &clusterpb.NodeInfo{
		Settings:          clusterpb.Text(v.Settings),
		HasFiles:          v.HasFiles,
		FilesAt:           v.FilesAt,
		Connections:       int64(v.Connections),
		Capacity:          int64(v.Capacity),
		FreeBytes:         v.FreeBytes,
		Backup:            clusterpb.TimeToProto(v.Backup),
		Load:              LoadToProto(v.Load),
		Files:             string(v.Files),
		LacksRelayAddress: v.LacksRelayAddress,
	}
}

// NodeInfoFromProto is the inverse of NodeInfoToProto.
func NodeInfoFromProto(m *clusterpb.NodeInfo) NodeInfo {
	return NodeInfo{
		Settings:          m.GetSettings(),
		HasFiles:          m.GetHasFiles(),
		FilesAt:           m.GetFilesAt(),
		Connections:       int(m.GetConnections()),
		Capacity:          int(m.GetCapacity()),
		FreeBytes:         m.GetFreeBytes(),
		Backup:            clusterpb.TimeFromProto(m.GetBackup()),
		Load:              LoadFromProto(m.GetLoad()),
		Files:             FileLocation(m.GetFiles()),
		LacksRelayAddress: m.GetLacksRelayAddress(),
	}
}

// LoadToProto encodes v for another process.
func LoadToProto(v Load) *clusterpb.Load {
	return &clusterpb.Load{
		CommandsPerSecond: v.Commands,
		CpuPercent:        v.CPUPercent,
		StoreBytes:        v.StoreBytes,
	}
}

// LoadFromProto is the inverse of LoadToProto.
func LoadFromProto(m *clusterpb.Load) Load {
	return Load{
		Commands:   m.GetCommandsPerSecond(),
		CPUPercent: m.GetCpuPercent(),
		StoreBytes: m.GetStoreBytes(),
	}
}

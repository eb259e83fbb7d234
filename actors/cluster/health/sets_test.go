package health

import (
	"strings"
	"testing"

	"kith.example/actors/cluster/gossip"
	"kith.example/actors/entity"
)

func TestStatus_WorstSetDecides(t *testing.T) {
	for want, other := range map[string]SetStatus{
		"any one node in each set": {Leader: "b", Spare: 1},
		"failure in set 32":        {Leader: "b", Nodes: make([]NodeStatus, 3)},
		"in progress in set 32":    {Spare: 1},
		"Set 32 has lost":          {Spare: -1},
		"A split is in progress":   {Leader: "b", Spare: 1, Splitting: true},
		"still catching up":        {Leader: "b", Spare: 1, Nodes: []NodeStatus{{Running: true}}},
	} {
		other.ID = 32
		s := Status{Leader: "a", Sets: []SetStatus{{Leader: "a", Spare: 2}, other}}
		s.AddVerdict(0, true)
		if safe := strings.HasPrefix(want, "any"); !strings.Contains(s.Verdict, want) || s.CanLoseNode() != safe {
			t.Errorf("Verdict = %q, CanLoseNode = %v, want %q, %v", s.Verdict, s.CanLoseNode(), want, safe)
		}
	}
}

func TestStatus_AdvisesSplit(t *testing.T) {
	for want, load := range map[string]gossip.Load{
		"": {Commands: 30_000, CPUPercent: 60, StoreBytes: 100}, "commands": {Commands: 30_001}, "CPU": {CPUPercent: 61}, "second copy": {StoreBytes: 101}, "TiB": {StoreBytes: 3 << 40},
	} {
		s := SetStatus{Nodes: []NodeStatus{{Role: "leader", Running: true, NodeInfo: gossip.NodeInfo{Load: load, FreeBytes: 100}}}}
		s.Summarize(entity.AllShards)
		if !strings.Contains(s.Advice, want) || want == "" && s.Advice != "" {
			t.Errorf("Advice for %+v = %q, want %q", load, s.Advice, want)
		}
	}
}

package health

import (
	"strings"
	"testing"

	"kith.example/actors/cluster/gossip"
)

func TestStatus_WarnsOfRelayWithoutAddress(t *testing.T) {
	nodes := []NodeStatus{{Name: "a", Running: true, NodeInfo: gossip.NodeInfo{LacksRelayAddress: true}}, {Name: "b", Running: true}}
	for count, want := range map[int]bool{1: false, 2: true} {
		s := Status{Sets: []SetStatus{{Nodes: nodes[:count]}}}
		if got := strings.Join(s.ListWarnings(new(gossip.Heartbeat)), " "); strings.Contains(got, "relay on a has no public address") != want {
			t.Errorf("with %d nodes, warnings = %q", count, got)
		}
	}
}

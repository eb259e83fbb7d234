package cluster

import (
	"strings"
	"testing"
)

func TestStatus_WarnsOfRelayWithoutAddress(t *testing.T) {
	nodes := []NodeStatus{{Name: "a", Running: true, NodeInfo: NodeInfo{LacksRelayAddress: true}}, {Name: "b", Running: true}}
	for count, want := range map[int]bool{1: false, 2: true} {
		s := Status{Sets: []SetStatus{{Nodes: nodes[:count]}}}
		if got := strings.Join(s.warnings(new(Heartbeat)), " "); strings.Contains(got, "relay on a has no public address") != want {
			t.Errorf("with %d nodes, warnings = %q", count, got)
		}
	}
}

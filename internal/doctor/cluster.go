package doctor

import (
	"strings"

	"kith.example/internal/monitor"
)

// checkSets fails for each replica set that has lost its majority.
func (d diagnosis) checkSets() (all findings) {
	for _, set := range d.Host.Status().Sets {
		if set.Spare >= 0 {
			continue
		}
		var down []string
		for _, n := range set.Nodes {
			if !n.Running {
				down = append(down, n.Name)
			}
		}
		all = append(all, Failed.Findingf("Set %d has lost its majority, so the users and chats of shards %s are unavailable.", set.ID, set.Shards).
			WithFix("Start its nodes ("+strings.Join(down, ", ")+"), or fix the network. If their disks are lost, see kith cluster recover --help."))
	}
	return all
}

// isLostMajority reports whether checkSets covers a notice.
func isLostMajority(n monitor.Notice) bool {
	return strings.HasPrefix(n.What, "Cannot reach a majority of set")
}

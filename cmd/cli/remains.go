package cli

import (
	"fmt"
	"os"
	"time"

	"kith/gateway/monitor"
)

// Two things can outlast an erasure, and only the operator can prevent it: a user id that says who the
// person was, and a backup.

// backupLife is how long a backup should be kept at most. 30 d: people expect to be gone from backups within a month.
const backupLife = 30 * 24 * time.Hour

const personalWhy = "A bare user id can outlast an erasure, for example in the blocks of others. Give people random ids."

// personalIDs warns once of a tenant whose user ids are mail addresses or phone numbers.
func (n *node) personalIDs(tenant string) {
	if _, said := n.personal.LoadOrStore(tenant, true); !said {
		n.log.Warn("user ids look like mail addresses or phone numbers. "+personalWhy, "tenant", tenant)
	}
}

func (n *node) remains() (all []monitor.Notice) {
	for _, tenant := range n.console.Server.Tenants {
		if _, personal := n.personal.Load(tenant); personal {
			all = append(all, monitor.Notice{What: "User ids of " + tenant + " look like mail addresses or phone numbers", Why: personalWhy})
		}
	}
	folders, _ := os.ReadDir(n.backups) // Then there are none.
	for _, f := range folders {
		if info, err := f.Info(); err == nil && f.IsDir() && time.Since(info.ModTime()) > backupLife {
			why := fmt.Sprintf("%s still has everybody who was erased since. Delete it when you have a newer one.", f.Name())
			return append(all, monitor.Notice{What: "A backup is older than 30 days", Why: why, Page: "backups"})
		}
	}
	return all
}

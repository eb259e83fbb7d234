package console

import (
	"fmt"

	"kith/actors/entity"
	"kith/actors/trust"
	"kith/internal/monitor"
)

// caseNotices returns a notice if cases await the tenant's staff. It identifies no user, so it needs no audit
// entry.
func (t tenant) caseNotices() []monitor.Notice {
	if !t.Host.Owns(entity.TenantRef(t.number)) {
		return nil // The tenant's replica set reports its cases.
	}
	var open, severe, overdue int32
	err := t.browse(entity.TenantRef(t.number), func(v *entity.View) {
		for _, queue := range trust.QueueCounts.Scan(v, nil) {
			open = open + queue.Open
			severe = severe + queue.Severe
			overdue = overdue + queue.Overdue
		}
	})
	switch {
	case err != nil:
		return []monitor.Notice{{What: "The cases in " + t.name + " cannot be read", Why: err.Error(), Tenant: t.name}}
	case open == 0:
		return nil
	}
	why := fmt.Sprintf("Open: %d. Child safety or illegal content: %d. Overdue: %d. Staff review them in the web client.", open, severe, overdue)
	return []monitor.Notice{{What: "Cases need review in " + t.name, Why: why, Tenant: t.name}}
}

package console

import (
	"fmt"
	"slices"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/internal/monitor"
)

// caseNotices returns a notice if cases await the tenant's staff. It identifies no user, so it needs no audit
// entry.
func (t tenant) caseNotices() []monitor.Notice {
	if !t.Host.Owns(entity.TenantRef(t.number)) {
		return nil // The tenant's replica set reports its cases.
	}
	var open, severe, overdue int32
	var unstaffed []pb.StaffMember_Role
	err := t.browse(entity.TenantRef(t.number), func(v *entity.View) {
		for key, queue := range trust.QueueCounts.Scan(v, nil) {
			open = open + queue.Open
			severe = severe + queue.Severe
			overdue = overdue + queue.Overdue
			if role := pb.StaffMember_Role(key.Queue); queue.Open > 0 && !hasStaff(v, role) {
				unstaffed = append(unstaffed, role)
			}
		}
	})
	switch {
	case err != nil:
		return []monitor.Notice{{What: "The cases in " + t.name + " cannot be read", Why: err.Error(), Tenant: t.name}}
	case open == 0:
		return nil
	}
	notice := monitor.Notice{What: "Cases need review in " + t.name, Tenant: t.name}
	advice := "Staff review them in the web client."
	if roles := trust.RoleNames(unstaffed); len(roles) > 0 {
		notice.Page = "users"
		advice = fmt.Sprintf("Nobody has the %s role that they need. Open a user on the Users page and select Staff roles, "+
			"or run “kith user add-role @USERNAME %s --tenant %s”.", strings.Join(roles, " or "), strings.Join(roles, " "), t.name)
	}
	notice.Why = fmt.Sprintf("Open: %d. Child safety or illegal content: %d. Overdue: %d. %s", open, severe, overdue, advice)
	return []monitor.Notice{notice}
}

var staffRoster = entity.TableBy[pb.StaffRosterEntryKey]()

// hasStaff reports whether any user has a role. v is a view of the tenant.
func hasStaff(v *entity.View, role pb.StaffMember_Role) bool {
	for _, member := range staffRoster.Scan(v, nil) {
		if slices.Contains(member.Roles, role) {
			return true
		}
	}
	return false
}

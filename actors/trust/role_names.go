package trust

import (
	"strings"

	"kith.example/actors/pb"
)

// RoleNames returns the lowercase names that the audit log and the command line use.
func RoleNames(roles []pb.StaffMember_Role) []string {
	names := make([]string, len(roles))
	for i, role := range roles {
		names[i] = strings.ToLower(role.String())
	}
	return names
}

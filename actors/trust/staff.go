package trust

import (
	"slices"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
)

// SingleStaff waives the rules that require a second member of staff.
var SingleStaff = policy.NewBool("single_staff", false, policy.Setting[bool]{
	About: "lets one member of staff approve their own decisions, review appeals against them, and decide their own reports. Set it " +
		"only if you have no second person. The audit log and the privacy text disclose it."})

// HasRole reports whether the caller can use a staff role. A server key that acts as the tenant has the
// moderator and support roles. HasRole asks the caller's entity, so a command on that entity cannot use it.
func HasRole(v entity.Viewer, role pb.StaffMember_Role) bool {
	if v.Caller().IsTenant() {
		return role == pb.StaffMember_MODERATOR || role == pb.StaffMember_SUPPORT
	}
	return slices.Contains(entity.AskOptional[*pb.StaffRolesResponse](v, &pb.StaffRolesRequest{}).GetRoles(), role)
}

// RequireRole returns an error unless HasRole is true.
func RequireRole(v entity.Viewer, role pb.StaffMember_Role) error {
	if !HasRole(v, role) {
		return ErrStaffRoleRequired
	}
	return nil
}

// IsAboutStaff reports whether a case is about a member of staff. Use it as the NeedsApproval of an outcome that
// restricts an account, so that one reviewer cannot lock out a colleague. Ranking the roles instead would leave nobody
// who can act against an admin.
func IsAboutStaff(v entity.Viewer, c *pb.Case) bool {
	if c.About == "" {
		return false
	}
	roster := entity.AskOptional[*pb.ListStaffResponse](v, &pb.StaffRosterRequest{})
	return slices.ContainsFunc(roster.GetMembers(), func(m *pb.StaffRosterEntry) bool { return m.UserId == c.About })
}

// Actor returns the caller's user ID, or "key NAME" for a server key that acts as the tenant.
func Actor(v entity.Viewer) string {
	if v.Caller().IsTenant() {
		return v.Caller().Device
	}
	return v.Caller().User
}

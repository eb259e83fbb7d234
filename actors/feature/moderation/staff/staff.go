// Package staff manages the roles of the users who review cases for a tenant, and alerts them to urgent
// cases. A user's own entity stores their roles, and every call that needs a role asks it.
package staff

import (
	"slices"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// Feature implements the Staff service.
var Feature = entity.Feature{Name: "staff", Parts: []entity.Part{
	entity.Query(getRoles),
	entity.Query(list),
	entity.Command(set),
	entity.Command(grant),
	entity.Command(change),
	entity.Query(check),
	entity.Command(setProviderRoles),

	entity.Before(beforeActAsUser),
	entity.Before(beforeStoreCredential),
	entity.After(onCredentialsChanged),

	entity.Query(getRoster),
	entity.Command(updateRoster),
	entity.Before(beforeForgetOwner),
	entity.Before(beforeUpdateStaffQueue),
	entity.Command(alert),
}}

// maxStaff limits a tenant's staff, so that one response can list them and one Step can alert them.
const maxStaff = 200

var members = entity.OneRow[pb.StaffMember]()

func getRoles(v *entity.View, _ *pb.StaffRolesRequest) (*pb.StaffRolesResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	return usableRoles(v), nil
}

// usableRoles returns the roles that the caller, who must be this entity's user, can use now.
func usableRoles(v entity.Viewer) *pb.StaffRolesResponse {
	if !members.Has(v) || v.Caller().Key() != "" || user.IsSuspended(v) {
		return &pb.StaffRolesResponse{}
	}
	member := members.Edit(v)
	device, _ := user.Devices.Get(v, pb.DeviceKey{Device: v.Caller().Device})
	if !device.GetLogin().GetTeamProvider() {
		member.Roles = without(member.Roles, member.ProviderRoles)
	}
	if len(member.Roles) > 0 && allowsSingleFactor(v) && !device.GetLogin().GetProviderSecondFactor() {
		return &pb.StaffRolesResponse{SecondFactorRequired: true}
	}
	return &pb.StaffRolesResponse{Roles: member.Roles}
}

func requireAdmin(v entity.Viewer) error {
	if user.RequireSelf(v) != nil || !slices.Contains(usableRoles(v).Roles, pb.StaffMember_ADMIN) {
		return trust.ErrStaffRoleRequired
	}
	return nil
}

func list(v *entity.View, _ *pb.ListStaffRequest) (*pb.ListStaffResponse, error) {
	if !v.Caller().IsTenant() {
		if err := requireAdmin(v); err != nil {
			return nil, err
		}
	}
	return entity.Ask[*pb.ListStaffResponse](v, &pb.StaffRosterRequest{})
}

// set runs on the admin, so that other callers learn nothing about the target's account.
func set(tx *entity.Tx, req *pb.SetStaffRolesRequest) (*pb.SetStaffRolesResponse, error) {
	if err := requireAdmin(tx); err != nil {
		return nil, err
	}
	target, err := user.RequireOther(tx, req.UserId)
	if err != nil {
		return nil, err
	}
	if _, err := entity.Ask[*pb.CheckStaffRolesResponse](tx, &pb.CheckStaffRolesRequest{UserId: req.UserId, Roles: req.Roles}); err != nil {
		return nil, err
	}
	tx.Tell(target.Ref(), &pb.GrantStaffRolesRequest{UserId: req.UserId, Roles: req.Roles})
	return &pb.SetStaffRolesResponse{}, nil
}

func grant(tx *entity.Tx, req *pb.GrantStaffRolesRequest) (*pb.GrantStaffRolesResponse, error) {
	if tx.Caller().IsTenant() {
		if err := user.Claim(tx, req.UserId); err != nil {
			return nil, err
		}
	}
	return &pb.GrantStaffRolesResponse{}, replaceRoles(tx, req.UserId, req.Roles)
}

func change(tx *entity.Tx, req *pb.ChangeStaffRolesRequest) (*pb.StaffRolesResponse, error) {
	roles := without(append(members.Edit(tx).Roles, req.Add...), req.Remove)
	if err := replaceRoles(tx, req.UserId, roles); err != nil {
		return nil, err
	}
	markProviderRoles(tx, without(members.Edit(tx).ProviderRoles, req.Add))
	return &pb.StaffRolesResponse{Roles: members.Edit(tx).Roles, SecondFactorRequired: len(roles) > 0 && allowsSingleFactor(tx)}, nil
}

func check(v *entity.View, req *pb.CheckStaffRolesRequest) (*pb.CheckStaffRolesResponse, error) {
	return &pb.CheckStaffRolesResponse{}, validateRoles(v, req.UserId, req.Roles)
}

// validateRoles returns an error if this entity's user, whose ID must be id, cannot be given roles.
func validateRoles(v entity.Viewer, id string, roles []pb.StaffMember_Role) error {
	switch err := user.RequireKnown(v, id); {
	case err != nil:
		return err
	case slices.ContainsFunc(roles, func(r pb.StaffMember_Role) bool { return r < pb.StaffMember_SUPPORT || r > pb.StaffMember_ADMIN }):
		return entity.ErrFieldInvalid.With("roles", "must be SUPPORT, MODERATOR, PRIVACY, AUDITOR or ADMIN")
	case len(roles) == 0 || members.Has(v):
		return nil
	case longKeyToken.Edit(v).Until > v.Now().UnixMilli():
		return errRecentKeyToken.With(int(entity.TokenMaxTTL.Of(v).Hours()) + 1)
	case mayHaveKeyToken(v):
		return errRecentKeyToken.With(int(keyTokenWindow.Hours()))
	}
	all, err := entity.Ask[*pb.ListStaffResponse](v, &pb.StaffRosterRequest{})
	if len(all.GetMembers()) >= maxStaff {
		return errTooManyStaff.With(maxStaff)
	}
	return err
}

func replaceRoles(tx *entity.Tx, id string, roles []pb.StaffMember_Role) error {
	if err := validateRoles(tx, id, roles); err != nil {
		return err
	}
	roles = slices.Compact(slices.Sorted(slices.Values(roles)))
	entry := &pb.AuditEntry{Action: "staff.set", Role: pb.StaffMember_ADMIN, Detail: strings.Join(trust.RoleNames(roles), ", ")}
	if len(roles) == 0 {
		entry.Action = "staff.remove"
	}
	storeRoles(tx, roles, entry)
	return nil
}

// storeRoles stores sorted roles. If they have changed, it adds entry to the audit log.
func storeRoles(tx *entity.Tx, roles []pb.StaffMember_Role, entry *pb.AuditEntry) {
	switch old := members.Edit(tx); {
	case slices.Equal(old.Roles, roles):
		return
	case len(roles) == 0:
		members.Delete(tx)
	default:
		members.Put(tx, &pb.StaffMember{Roles: roles, ProviderRoles: without(old.ProviderRoles, without(old.Roles, roles))})
	}
	tenant := entity.TenantRef(tx.Self().Tenant)
	user.AddDataLocation(tx, tenant)
	tx.Tell(tenant, &pb.UpdateStaffRosterRequest{Member: &pb.StaffRosterEntry{UserId: user.Accounts.Edit(tx).UserId, Roles: roles}})
	entry.Subject = tx.Self().ID
	trust.RecordAudit(tx, entry)
	tx.Emit(&pb.StaffRolesChanged{})
}

// without returns a copy of roles that lacks the excluded ones.
func without(roles, excluded []pb.StaffMember_Role) []pb.StaffMember_Role {
	return slices.DeleteFunc(slices.Clone(roles), func(r pb.StaffMember_Role) bool { return slices.Contains(excluded, r) })
}

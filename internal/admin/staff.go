package admin

import (
	"strings"

	"kith.example/actors/pb"
	"kith.example/actors/trust"
	"kith.example/gateway/adminapi"
	"kith.example/internal/hostcall"
)

// staffHandlers returns the endpoints of `kith staff`, keyed by path under /admin/.
func (o *Operator) staffHandlers() map[string]adminapi.ConsoleHandler {
	return map[string]adminapi.ConsoleHandler{
		"staff":        adminapi.JSONHandler(o.listStaff),
		"staff/change": adminapi.JSONHandler(o.changeStaff),
	}
}

func (o *Operator) listStaff(operator string, req adminapi.TenantRequest) (adminapi.Staff, error) {
	list := adminapi.Staff{Members: []adminapi.StaffMember{}}
	t, err := adminapi.FindTenant(o.Tenants, req.Tenant)
	if err != nil {
		return list, err
	}
	roster, err := hostcall.Typed[*pb.ListStaffResponse](o.Host, trust.OperatorCaller(t.Number, operator), &pb.StaffRosterRequest{})
	for _, m := range roster.GetMembers() {
		list.Members = append(list.Members, adminapi.StaffMember{User: m.UserId, Roles: trust.RoleNames(m.Roles)})
	}
	return list, err
}

func (o *Operator) changeStaff(operator string, req adminapi.ChangeStaffRequest) (none adminapi.StaffMember, err error) {
	t, err := adminapi.FindTenant(o.Tenants, req.Tenant)
	if err != nil {
		return none, err
	}
	if name, ok := strings.CutPrefix(req.User, "@"); ok {
		found, err := hostcall.Typed[*pb.FindNameResponse](o.Host, trust.OperatorCaller(t.Number, operator), &pb.FindNameRequest{Username: name})
		if err != nil {
			return none, err
		}
		req.User = found.UserId
	}
	change := &pb.ChangeStaffRolesRequest{UserId: req.User}
	if change.Add, err = parseRoles(req.Add); err != nil {
		return none, err
	}
	if change.Remove, err = parseRoles(req.Remove); err != nil {
		return none, err
	}
	now, err := hostcall.Typed[*pb.StaffRolesResponse](o.Host, trust.OperatorCaller(t.Number, operator), change)
	return adminapi.StaffMember{User: req.User, Roles: trust.RoleNames(now.GetRoles()), SecondFactorRequired: now.GetSecondFactorRequired()}, err
}

func parseRoles(names []string) (roles []pb.StaffMember_Role, err error) {
	for _, name := range names {
		role := pb.StaffMember_Role(pb.StaffMember_Role_value[strings.ToUpper(name)])
		if role == pb.StaffMember_ROLE_UNSPECIFIED {
			return nil, adminapi.ErrInvalidArgument.With("unknown role " + name + "; use support, moderator, privacy, auditor or admin")
		}
		roles = append(roles, role)
	}
	return roles, nil
}

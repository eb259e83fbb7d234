package admin

import (
	"context"
	"strconv"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/actors/trust"
	"kith.example/actors/user"
	"kith.example/gateway/adminapi"
	"kith.example/internal/hostcall"
	"kith.example/internal/tenantconf"
)

// firstAdminTimeout limits how long a starting node waits for the links of first admins, in case its cluster has no leader.
const firstAdminTimeout = 3 * time.Second

// invitationHandlers returns the endpoints for one-time invitations, keyed by path under /admin/.
func (o *Operator) invitationHandlers() map[string]adminapi.ConsoleHandler {
	return map[string]adminapi.ConsoleHandler{
		"invitations":        adminapi.JSONHandler(o.listInvitations),
		"invitations/create": adminapi.JSONHandler(o.createInvitation),
		"invitations/revoke": adminapi.JSONHandler(o.revokeInvitation),
	}
}

func (o *Operator) createInvitation(operator string, req adminapi.CreateInvitationRequest) (none adminapi.OneTimeInvitation, err error) {
	t, err := adminapi.FindTenant(o.Tenants, req.Tenant)
	if err != nil {
		return none, err
	}
	if !acceptsInvitations(t) {
		return none, adminapi.ErrInvalidArgument.With(`nobody can sign up in this tenant; set accounts = "kith" and policy.sign_up = "invited"`)
	}
	roles, err := parseRoles(req.Roles)
	if err != nil {
		return none, err
	}
	create := &pb.CreateOneTimeInvitationRequest{Roles: roles, Days: req.Days}
	item, err := hostcall.Typed[*pb.OneTimeInvitationItem](o.Host, trust.OperatorCaller(t.Number, operator), create)
	if err != nil {
		return none, err
	}
	invitation := invitationOf(item)
	invitation.URL = o.RouteURL(t, "invite/"+item.Token)
	return invitation, nil
}

func (o *Operator) listInvitations(operator string, req adminapi.TenantRequest) (adminapi.Invitations, error) {
	list := adminapi.Invitations{Invitations: []adminapi.OneTimeInvitation{}}
	t, err := adminapi.FindTenant(o.Tenants, req.Tenant)
	if err != nil {
		return list, err
	}
	found, err := hostcall.Typed[*pb.ListOneTimeInvitationsResponse](o.Host, trust.OperatorCaller(t.Number, operator), &pb.ListOneTimeInvitationsRequest{})
	for _, item := range found.GetInvitations() {
		list.Invitations = append(list.Invitations, invitationOf(item))
	}
	return list, err
}

func (o *Operator) revokeInvitation(operator string, req adminapi.RevokeInvitationRequest) (none struct{}, err error) {
	t, err := adminapi.FindTenant(o.Tenants, req.Tenant)
	if err != nil {
		return none, err
	}
	id, err := strconv.ParseUint(req.ID, 10, 64)
	if err != nil {
		return none, adminapi.ErrInvalidArgument.With("an invitation's ID is a number")
	}
	_, err = hostcall.Typed[*pb.RevokeOneTimeInvitationResponse](o.Host, trust.OperatorCaller(t.Number, operator), &pb.RevokeOneTimeInvitationRequest{Id: id})
	return none, err
}

// FirstAdminLinks returns a one-time link for each configured tenant that has no account yet, by the tenant's name. A
// development server has none.
func (o *Operator) FirstAdminLinks() map[string]string {
	ctx, cancel := context.WithTimeout(context.Background(), firstAdminTimeout)
	defer cancel()
	links := map[string]string{}
	for _, name := range o.Config.ChatTenants() {
		t := o.Tenants.Named(name)
		if o.Config.Mailbox != nil || t == nil || !acceptsInvitations(t) {
			continue
		}
		if token, err := o.firstAdminToken(ctx, t); err != nil {
			o.Log.Info("cannot check whether the tenant needs a first admin; if so, run kith user invite --role admin", "tenant", name, "error", err)
		} else if token != "" {
			links[name] = o.RouteURL(t, "invite/"+token)
		}
	}
	return links
}

// firstAdminToken returns "" if the tenant needs no first admin.
func (o *Operator) firstAdminToken(ctx context.Context, t *tenancy.Tenant) (string, error) {
	server := entity.Caller{Tenant: t.Number}
	state, err := invoke.Call[*pb.AwaitsAdminResponse](ctx, o.Host, o.Host.Registry, server, &pb.AwaitsAdminRequest{})
	if !state.GetAwaits() {
		return "", err
	}
	item, err := invoke.Call[*pb.OneTimeInvitationItem](ctx, o.Host, o.Host.Registry, server, &pb.FirstAdminInvitationRequest{})
	return item.GetToken(), err
}

func acceptsInvitations(t *tenancy.Tenant) bool {
	signIn := tenantconf.Of(t).SignInTenant
	return signIn != nil && !signIn.TokensOnly && user.SignUpOf(t.Policy) != user.SignUpClosed
}

func invitationOf(item *pb.OneTimeInvitationItem) adminapi.OneTimeInvitation {
	return adminapi.OneTimeInvitation{
		ID:        strconv.FormatUint(item.Id, 10),
		Roles:     trust.RoleNames(item.Roles),
		CreatedAt: time.UnixMilli(int64(item.Id)).UTC(),
		ExpiresAt: time.UnixMilli(item.Until).UTC(),
	}
}

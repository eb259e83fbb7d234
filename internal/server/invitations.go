package server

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
)

// firstAdminTimeout limits how long a starting node waits for the links of first admins, in case its cluster has no leader.
const firstAdminTimeout = 3 * time.Second

// invitationHandlers returns the endpoints for one-time invitations, keyed by path under /admin/.
func (o Operator) invitationHandlers() map[string]adminapi.ConsoleHandler {
	return map[string]adminapi.ConsoleHandler{
		"invitations":        adminapi.JSONHandler(o.listInvitations),
		"invitations/create": adminapi.JSONHandler(o.createInvitation),
		"invitations/revoke": adminapi.JSONHandler(o.revokeInvitation),
	}
}

func (o Operator) createInvitation(operator string, req adminapi.CreateInvitationRequest) (none adminapi.OneTimeInvitation, err error) {
	t, err := o.tenantNamed(req.Tenant)
	if err != nil {
		return none, err
	}
	if !acceptsInvitations(t) {
		return none, errInvalidOperatorArgument.With(`nobody can sign up in this tenant; set accounts = "kith" and policy.sign_up = "invited"`)
	}
	roles, err := parseRoles(req.Roles)
	if err != nil {
		return none, err
	}
	create := &pb.CreateOneTimeInvitationRequest{Roles: roles, Days: req.Days}
	item, err := operatorCall[*pb.OneTimeInvitationItem](o, trust.OperatorCaller(t.Number, operator), create)
	if err != nil {
		return none, err
	}
	invitation := invitationOf(item)
	invitation.URL = o.routeURL(t, "invite/"+item.Token)
	return invitation, nil
}

func (o Operator) listInvitations(operator string, req adminapi.TenantRequest) (adminapi.Invitations, error) {
	list := adminapi.Invitations{Invitations: []adminapi.OneTimeInvitation{}}
	t, err := o.tenantNamed(req.Tenant)
	if err != nil {
		return list, err
	}
	found, err := operatorCall[*pb.ListOneTimeInvitationsResponse](o, trust.OperatorCaller(t.Number, operator), &pb.ListOneTimeInvitationsRequest{})
	for _, item := range found.GetInvitations() {
		list.Invitations = append(list.Invitations, invitationOf(item))
	}
	return list, err
}

func (o Operator) revokeInvitation(operator string, req adminapi.RevokeInvitationRequest) (none struct{}, err error) {
	t, err := o.tenantNamed(req.Tenant)
	if err != nil {
		return none, err
	}
	id, err := strconv.ParseUint(req.ID, 10, 64)
	if err != nil {
		return none, errInvalidOperatorArgument.With("an invitation's ID is a number")
	}
	_, err = operatorCall[*pb.RevokeOneTimeInvitationResponse](o, trust.OperatorCaller(t.Number, operator), &pb.RevokeOneTimeInvitationRequest{Id: id})
	return none, err
}

// FirstAdminLinks returns a one-time link for each configured tenant that has no account yet, by the tenant's name. A
// development server has none.
func (n *Node) FirstAdminLinks() map[string]string {
	ctx, cancel := context.WithTimeout(context.Background(), firstAdminTimeout)
	defer cancel()
	links := map[string]string{}
	for _, name := range n.Config.ChatTenants() {
		t := n.Tenants.Named(name)
		if n.Config.Mailbox != nil || t == nil || !acceptsInvitations(t) {
			continue
		}
		if token, err := n.firstAdminToken(ctx, t); err != nil {
			n.Log.Info("cannot check whether the tenant needs a first admin; if so, run kith user invite --role admin", "tenant", name, "error", err)
		} else if token != "" {
			links[name] = n.routeURL(t, "invite/"+token)
		}
	}
	return links
}

// firstAdminToken returns "" if the tenant needs no first admin.
func (n *Node) firstAdminToken(ctx context.Context, t *tenancy.Tenant) (string, error) {
	server := entity.Caller{Tenant: t.Number}
	state, err := invoke.Call[*pb.AwaitsAdminResponse](ctx, n.Host, n.Host.Registry, server, &pb.AwaitsAdminRequest{})
	if !state.GetAwaits() {
		return "", err
	}
	item, err := invoke.Call[*pb.OneTimeInvitationItem](ctx, n.Host, n.Host.Registry, server, &pb.FirstAdminInvitationRequest{})
	return item.GetToken(), err
}

func acceptsInvitations(t *tenancy.Tenant) bool {
	signIn := settingsOf(t).signIn
	return signIn != nil && !signIn.TokensOnly && user.SignUpOf(t.Policy) != user.SignUpClosed
}

// routeURL returns the URL of a screen of the web client, such as "invite/TOKEN".
func (n *Node) routeURL(t *tenancy.Tenant, route string) string {
	query := ""
	if t.Host == "" && (!t.CanBeDefault() || len(n.Config.ChatTenants()) > 1) { // The host name does not identify the tenant.
		query = "?tenant=" + t.Name
	}
	return n.PublicURL(t.Name) + "/" + query + "#/" + route
}

func invitationOf(item *pb.OneTimeInvitationItem) adminapi.OneTimeInvitation {
	return adminapi.OneTimeInvitation{
		ID:        strconv.FormatUint(item.Id, 10),
		Roles:     trust.RoleNames(item.Roles),
		CreatedAt: time.UnixMilli(int64(item.Id)).UTC(),
		ExpiresAt: time.UnixMilli(item.Until).UTC(),
	}
}

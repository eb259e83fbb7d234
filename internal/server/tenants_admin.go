package server

import (
	"cmp"
	"crypto/rand"
	"errors"
	"maps"
	mathrand "math/rand/v2"
	"slices"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/feature/platform/tenants"
	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/auth"
	"kith.example/internal/config"
)

// maxRegistryAttempts limits the retries of a command that drew a used number or raced with another change.
const maxRegistryAttempts = 32

// tenantHandlers returns the endpoints that manage tenants, keyed by path under /admin/. Each change is
// recorded in the audit log first, and is durable and in force on this node when its handler returns.
func (o Operator) tenantHandlers() map[string]adminapi.ConsoleHandler {
	return map[string]adminapi.ConsoleHandler{
		"tenants":         adminapi.JSONHandler(o.listTenants),
		"tenants/create":  adminapi.JSONHandler(o.createTenant),
		"tenants/set":     adminapi.JSONHandler(o.setTenant),
		"tenants/usage":   adminapi.JSONHandler(o.describeUsage),
		"tenants/secret":  adminapi.JSONHandler(o.rotateSecret),
		"tenants/suspend": adminapi.JSONHandler(o.suspendTenant),
		"tenants/resume":  adminapi.JSONHandler(o.resumeTenant),
		"tenants/delete":  adminapi.JSONHandler(o.deleteTenant),

		"tenants/callbacks":        adminapi.JSONHandler(o.listCallbacks),
		"tenants/callbacks/add":    adminapi.JSONHandler(o.addCallback),
		"tenants/callbacks/remove": adminapi.JSONHandler(o.removeCallback),
		"tenants/callbacks/retry":  adminapi.JSONHandler(o.retryCallbacks),
	}
}

func (o Operator) listTenants(_ string, req adminapi.TenantsRequest) (adminapi.Tenants, error) {
	if req.After != "" && !config.IsTenantName(req.After) {
		return adminapi.Tenants{}, entity.ErrFieldInvalid.With("after", "must be a tenant name")
	}
	rows, err := o.tenantRows(&pb.ListTenantsRequest{Prefix: req.Prefix, After: req.After, Limit: req.Limit})
	if err != nil {
		return adminapi.Tenants{}, err
	}
	page := adminapi.Tenants{Tenants: []adminapi.Tenant{}, Total: int(rows.Total) + len(o.Config.Tenants), Plans: slices.Sorted(maps.Keys(o.Config.Plans))}
	for _, row := range rows.Tenants {
		page.Tenants = append(page.Tenants, o.describeTenant(row))
		if rows.More {
			page.Next = row.Name
		}
	}
	for name, t := range o.Config.Tenants {
		if strings.HasPrefix(name, req.Prefix) && name > req.After && (!rows.More || name <= page.Next) {
			page.Tenants = append(page.Tenants, adminapi.Tenant{Tenant: name, Source: "config", State: "active", Profile: t.Profile, Plan: t.Plan})
		}
	}
	slices.SortFunc(page.Tenants, func(a, b adminapi.Tenant) int { return strings.Compare(a.Tenant, b.Tenant) })
	return page, nil
}

func (o Operator) createTenant(operator string, req adminapi.CreateTenantRequest) (none adminapi.TenantCredentials, err error) {
	row := &pb.StoredTenant{
		Name: req.Tenant, Org: cmp.Or(req.Org, req.Tenant), App: cmp.Or(req.App, req.Tenant), Profile: cmp.Or(req.Profile, config.DefaultProfile),
		ClientId: rand.Text(), Salt: []byte(rand.Text()), Owner: req.Owner,
	}
	if req.Plan != "" {
		row.Settings = append(row.Settings, &pb.TenantSetting{Key: "plan", Value: req.Plan})
	}
	if err := config.CheckTenantNames(row.Name, row.Org, row.App); err != nil {
		return none, errInvalidOperatorArgument.With(err)
	}
	if err := o.requireNeverConfigured(row.Name); err != nil {
		return none, err
	}
	if err := o.checkTenantRow(row); err != nil {
		return none, err
	}
	if err := o.auditTenant(operator, row.Name, "tenant.create"); err != nil {
		return none, err
	}
	for range maxRegistryAttempts {
		row.Number = cmp.Or(req.Number, o.newTenantNumber())
		if err = o.changeRegistry("Tenants.Create", &pb.CreateTenantRequest{Tenant: row.CloneVT()}); !errors.Is(err, tenants.ErrNumberTaken) {
			break
		}
	}
	if err != nil {
		return none, err
	}
	credentials, err := o.issueSecret(row, 0)
	if err != nil {
		return none, errTenantHasNoSecret.With(err, row.Name)
	}
	return credentials, nil
}

// newTenantNumber returns a random number that no existing tenant has.
func (o Operator) newTenantNumber() uint32 {
	for {
		number := entity.FirstStoredTenant + mathrand.N(entity.LastStoredTenant-entity.FirstStoredTenant+1)
		if _, unserved := o.registryState.problems.Load(uint32(number)); !unserved && o.Tenants.Get(number) == nil {
			return uint32(number)
		}
	}
}

// requireNeverConfigured rejects a name that any node's configuration has or had. Such a tenant keeps its
// data, and can be configured again.
func (o Operator) requireNeverConfigured(name string) error {
	if _, ok := o.shown.Load().Tenants[name]; ok {
		return errTenantIsConfigured.With(name)
	}
	known, err := o.Host.ConfiguredTenants()
	if err == nil && known[name] != 0 {
		return errTenantWasConfigured.With(name)
	}
	return err
}

func (o Operator) setTenant(operator string, req adminapi.SetTenantRequest) (none adminapi.Tenant, err error) {
	if len(req.Settings) == 0 {
		return none, entity.ErrFieldRequired.With("settings")
	}
	for attempt := range maxRegistryAttempts {
		row, err := o.tenantRow(req.Tenant)
		if err == nil {
			err = o.changeSettings(row, req.Settings)
		}
		if err == nil && attempt == 0 {
			err = o.auditTenant(operator, row.Name+": "+strings.Join(slices.Sorted(maps.Keys(req.Settings)), ", "), "tenant.set")
		}
		if err != nil {
			return none, err
		}
		err = o.changeRegistry("Tenants.Set", &pb.SetTenantRequest{Number: row.Number, Version: row.Version, Profile: row.Profile, Settings: row.Settings})
		if !errors.Is(err, tenants.ErrChanged) {
			return o.describeTenant(row), err
		}
	}
	return none, tenants.ErrChanged
}

// changeSettings applies changes to a row and validates the result. An empty value removes a setting.
func (o Operator) changeSettings(row *pb.StoredTenant, changes map[string]string) error {
	keys, err := o.keysOf(row)
	if err != nil {
		return err
	}
	for key, value := range changes {
		before := len(row.Settings)
		row.Settings = slices.DeleteFunc(row.Settings, func(s *pb.TenantSetting) bool { return s.Key == key })
		switch {
		case key == "profile":
			row.Profile = cmp.Or(value, config.DefaultProfile)
		case value != "":
			row.Settings = append(row.Settings, keys.seal(key, value))
		case len(row.Settings) == before:
			return errInvalidOperatorArgument.With(key + " has no value, and the tenant has no such setting to remove")
		}
	}
	slices.SortFunc(row.Settings, func(a, b *pb.TenantSetting) int { return strings.Compare(a.Key, b.Key) })
	return o.checkTenantRow(row)
}

// checkTenantRow returns an error if the tenant could not be served with this row, or could not charge its price.
func (o Operator) checkTenantRow(row *pb.StoredTenant) error {
	t, err := o.decodeTenant(row)
	if err != nil {
		return errInvalidOperatorArgument.With(err)
	}
	if err := t.Settings.Premium.CheckPrice(); err != nil {
		return errInvalidOperatorArgument.With("premium." + err.Error())
	}
	return nil
}

func (o Operator) rotateSecret(operator string, req adminapi.TenantSecretRequest) (adminapi.TenantCredentials, error) {
	row, err := o.auditedTenantRow(operator, req.Tenant, "tenant.secret")
	if err == nil {
		err = o.record(entity.Tenant(row.Number), adminapi.OperatorAction{Operator: operator, Action: "key.create", Detail: "client secret"})
	}
	if err != nil {
		return adminapi.TenantCredentials{}, err
	}
	return o.issueSecret(row, req.Seconds)
}

// issueSecret creates a client secret, and revokes the earlier ones after a grace period.
func (o Operator) issueSecret(row *pb.StoredTenant, graceSeconds uint32) (adminapi.TenantCredentials, error) {
	secret, hash := auth.NewServerKey(row.Name)
	key := &pb.ServerKey{Name: "client-" + strings.ToLower(rand.Text()[:8]), Hash: hash, ClientSecret: true}
	for _, scope := range slices.Sorted(maps.Keys(pb.Op_Scope_name))[1:] { // Skip SCOPE_UNSPECIFIED.
		key.Scopes = append(key.Scopes, pb.Op_Scope(scope))
	}
	tenant := entity.Tenant(row.Number)
	_, err := o.CallOn(entity.TenantRef(tenant), entity.Caller{Tenant: tenant}, "ServerKeys.Create", &pb.CreateKeyRequest{Key: key, Seconds: graceSeconds})
	return adminapi.TenantCredentials{Tenant: row.Name, Org: row.Org, App: row.App, AppKey: appKey(row), ClientID: row.ClientId, ClientSecret: secret}, err
}

func (o Operator) suspendTenant(operator string, req adminapi.TenantRequest) (adminapi.Tenant, error) {
	row, err := o.auditedTenantRow(operator, req.Tenant, "tenant.suspend")
	if err != nil {
		return adminapi.Tenant{}, err
	}
	return o.changeState(row, "Tenants.Suspend", &pb.SuspendTenantRequest{Number: row.Number})
}

func (o Operator) resumeTenant(operator string, req adminapi.TenantRequest) (adminapi.Tenant, error) {
	row, err := o.auditedTenantRow(operator, req.Tenant, "tenant.resume")
	if err != nil {
		return adminapi.Tenant{}, err
	}
	return o.changeState(row, "Tenants.Resume", &pb.ResumeTenantRequest{Number: row.Number})
}

// changeState runs a command and returns the tenant's new description.
func (o Operator) changeState(row *pb.StoredTenant, method string, req entity.Message) (none adminapi.Tenant, err error) {
	if err = o.changeRegistry(method, req); err == nil {
		row, err = o.tenantRow(row.Name)
	}
	if err != nil {
		return none, err
	}
	return o.describeTenant(row), nil
}

func (o Operator) deleteTenant(operator string, req adminapi.TenantRequest) (adminapi.Tenant, error) {
	row, err := o.auditedTenantRow(operator, req.Tenant, "tenant.delete")
	if err != nil {
		return adminapi.Tenant{}, err
	}
	if err = o.changeRegistry("Tenants.Delete", &pb.DeleteTenantRequest{Number: row.Number}); err == nil {
		err = o.recordTenantDeletion()
		// Token times are whole seconds, so a new tenant with this name must start in a later second than
		// this tenant's last token. See auth.Key.MinIssued.
		time.Sleep(time.Second - time.Duration(o.Host.Now().Nanosecond()))
	}
	return adminapi.Tenant{Tenant: row.Name, Source: "store", State: "deleted", Profile: row.Profile}, err
}

// Token implements adminapi.Admin.
func (o Operator) Token(operator string, req adminapi.TokenRequest) (token adminapi.Token, err error) {
	if _, configured := o.Config.Tenants[req.Tenant]; !configured {
		if _, err := o.tenantRow(req.Tenant); err != nil { // This also waits for changes made on other nodes.
			return token, err
		}
	}
	t, err := o.tenantNamed(req.Tenant)
	if err != nil {
		return token, err
	}
	if settingsOf(t).key == nil {
		return token, errInvalidOperatorArgument.With("keys are configured for the tenant; sign its tokens with your own key instead")
	}
	if most := entity.TokenMaxTTL.Of(t.Policy); req.Seconds > int64(most.Seconds()) {
		return token, errInvalidOperatorArgument.With("the tenant's tokens last at most " + config.DurationText(most) + " (token_max_ttl in its policy)")
	}
	now := o.Host.Now().Unix()
	token.Claims = auth.Claims{User: req.User, Tenant: t.Name, Device: req.Device, Audience: settingsOf(t).Audience, IssuedAt: now, Expires: now + req.Seconds}
	if token.Token, err = auth.Mint(settingsOf(t).key, token.Claims); err != nil {
		return token, errInvalidOperatorArgument.With(err)
	}
	if _, _, refused := o.Verifier.Verify(token.Token); refused != nil && !t.Suspended {
		return adminapi.Token{}, errInvalidOperatorArgument.With("the tenant would reject the token (" + refused.Error() +
			"); if it has its own EdDSA key, sign with that key")
	}
	if _, err := o.recordToken(operator, req); err != nil {
		return adminapi.Token{}, err
	}
	return token, nil
}

// auditedTenantRow returns a stored tenant's row, and records what the operator is about to do with it.
func (o Operator) auditedTenantRow(operator, name, action string) (*pb.StoredTenant, error) {
	row, err := o.tenantRow(name)
	if err != nil {
		return nil, err
	}
	return row, o.auditTenant(operator, name, action)
}

// auditTenant records an action in the server's audit log, which outlives the tenant.
func (o Operator) auditTenant(operator, detail, action string) error {
	return o.record(serverLog, adminapi.OperatorAction{Operator: operator, Action: action, Detail: detail})
}

// tenantRow returns a copy of the row of an active or suspended tenant.
func (o Operator) tenantRow(name string) (*pb.StoredTenant, error) {
	if name == "" {
		return nil, entity.ErrFieldRequired.With("tenant")
	}
	rows, err := o.tenantRows(&pb.ListTenantsRequest{Prefix: name, Limit: 1})
	switch _, configured := o.Config.Tenants[name]; {
	case err != nil:
		return nil, err
	case len(rows.Tenants) > 0 && rows.Tenants[0].Name == name:
		return rows.Tenants[0], nil
	case configured:
		return nil, errTenantIsConfigured.With(name)
	}
	return nil, errTenantNotConfigured.With(name)
}

// tenantRows reads the registry. The result includes every change that any node has acknowledged.
func (o Operator) tenantRows(req *pb.ListTenantsRequest) (*pb.ListTenantsResponse, error) {
	if req.Prefix != "" && !config.IsTenantName(req.Prefix) {
		req.Prefix = "?" // It matches nothing either, but is valid in a row key.
	}
	reply, err := o.CallOn(entity.TenantRegistry, entity.Caller{}, "Tenants.List", req)
	if err == nil && !o.Host.Owns(entity.TenantRegistry) {
		err = o.Host.CatchUp() // Callers also expect the changes in this node's copy.
	}
	if err != nil {
		return nil, err
	}
	return reply.(*pb.ListTenantsResponse), nil
}

func (o Operator) changeRegistry(method string, req entity.Message) error {
	_, err := o.CallOn(entity.TenantRegistry, entity.Caller{}, method, req)
	if err == nil {
		o.Host.SyncTenants()
	}
	return err
}

func (o Operator) describeTenant(row *pb.StoredTenant) adminapi.Tenant {
	t := adminapi.Tenant{
		Tenant: row.Name, Source: "store", State: strings.ToLower(row.State.String()), Profile: row.Profile, Owner: row.Owner,
		Org: row.Org, App: row.App, AppKey: appKey(row), ClientID: row.ClientId, Created: time.UnixMilli(row.CreatedAt).UTC(), Settings: map[string]string{},
	}
	if row.DeleteAt != 0 {
		t.DeleteAt = time.UnixMilli(row.DeleteAt).UTC()
	}
	for _, s := range row.Settings {
		t.Settings[s.Key] = cmp.Or(s.Value, "(not shown)")
	}
	t.Plan = t.Settings["plan"]
	if problem, ok := o.registryState.problems.Load(row.Number); ok {
		t.Problem = problem.(string)
	}
	return t
}

func appKey(row *pb.StoredTenant) string { return row.Org + "#" + row.App }

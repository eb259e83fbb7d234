// Package tenantadmin creates, changes, suspends and deletes stored tenants, for the operator and the developer portal.
// It also manages their secrets and callbacks.
package tenantadmin

import (
	"cmp"
	"crypto/rand"
	"errors"
	"log/slog"
	"maps"
	mathrand "math/rand/v2"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/cluster"
	"kith.example/actors/entity"
	"kith.example/actors/feature/platform/tenants"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/auth"
	"kith.example/internal/admin/auditlog"
	"kith.example/internal/config"
	"kith.example/internal/hostcall"
	"kith.example/internal/service/webhooks"
	"kith.example/internal/tenantconf"
)

// maxRegistryAttempts limits the retries of a command that drew a used number or raced with another change.
const maxRegistryAttempts = 32

// Deps are the dependencies of an Admin. New calls none of the functions, so their targets can open later.
type Deps struct {
	Config   config.Config
	Host     *cluster.Node
	Tenants  *tenancy.Registry
	Loader   *tenantconf.Loader
	Audit    *auditlog.Log
	Webhooks *webhooks.Worker
	Log      *slog.Logger

	// LatestConfig returns the configuration of the last reload.
	LatestConfig func() *config.Config
	// Verifier returns the verifier of users' tokens.
	Verifier func() *auth.Verifier
	// Usage returns a tenant's quotas and daily usage.
	Usage func(t *tenancy.Tenant, days uint32) (*pb.TenantUsage, error)
	// RecordDeletion adds the deleted tenants to the erasure lists of a majority of the nodes.
	RecordDeletion func() error
}

// An Admin runs the commands that manage tenants.
type Admin struct {
	Deps
	Callbacks CallbackRPCs
}

// New returns an Admin, and registers its RPCs. Call it before the host opens.
func New(deps Deps) *Admin {
	a := &Admin{Deps: deps}
	a.registerCallbackRPCs()
	return a
}

// Handlers returns the endpoints that manage tenants, keyed by path under /admin/. Each change is
// recorded in the audit log first, and is durable and in force on this node when its handler returns.
func (a *Admin) Handlers() map[string]adminapi.ConsoleHandler {
	return map[string]adminapi.ConsoleHandler{
		"tenants":         adminapi.JSONHandler(a.listTenants),
		"tenants/create":  adminapi.JSONHandler(a.createTenant),
		"tenants/set":     adminapi.JSONHandler(a.setTenant),
		"tenants/usage":   adminapi.JSONHandler(a.describeUsage),
		"tenants/secret":  adminapi.JSONHandler(a.rotateSecret),
		"tenants/suspend": adminapi.JSONHandler(a.suspendTenant),
		"tenants/resume":  adminapi.JSONHandler(a.resumeTenant),
		"tenants/delete":  adminapi.JSONHandler(a.deleteTenant),

		"tenants/callbacks":        adminapi.JSONHandler(a.listCallbacks),
		"tenants/callbacks/add":    adminapi.JSONHandler(a.addCallback),
		"tenants/callbacks/remove": adminapi.JSONHandler(a.removeCallback),
		"tenants/callbacks/retry":  adminapi.JSONHandler(a.retryCallbacks),
	}
}

func (a *Admin) listTenants(_ string, req adminapi.TenantsRequest) (adminapi.Tenants, error) {
	if req.After != "" && !config.IsTenantName(req.After) {
		return adminapi.Tenants{}, entity.ErrFieldInvalid.With("after", "must be a tenant name")
	}
	rows, err := a.tenantRows(&pb.ListTenantsRequest{Prefix: req.Prefix, After: req.After, Limit: req.Limit})
	if err != nil {
		return adminapi.Tenants{}, err
	}
	page := adminapi.Tenants{Tenants: []adminapi.Tenant{}, Total: int(rows.Total) + len(a.Config.Tenants), Plans: slices.Sorted(maps.Keys(a.Config.Plans))}
	for _, row := range rows.Tenants {
		page.Tenants = append(page.Tenants, a.describeTenant(row))
		if rows.More {
			page.Next = row.Name
		}
	}
	for name, t := range a.Config.Tenants {
		if strings.HasPrefix(name, req.Prefix) && name > req.After && (!rows.More || name <= page.Next) {
			page.Tenants = append(page.Tenants, adminapi.Tenant{Tenant: name, Source: "config", State: "active", Profile: t.Profile, Plan: t.Plan})
		}
	}
	slices.SortFunc(page.Tenants, func(a, b adminapi.Tenant) int { return strings.Compare(a.Tenant, b.Tenant) })
	return page, nil
}

func (a *Admin) createTenant(operator string, req adminapi.CreateTenantRequest) (none adminapi.TenantCredentials, err error) {
	row := &pb.StoredTenant{
		Name: req.Tenant, Org: cmp.Or(req.Org, req.Tenant), App: cmp.Or(req.App, req.Tenant), Profile: cmp.Or(req.Profile, config.DefaultProfile),
		ClientId: rand.Text(), Salt: []byte(rand.Text()), Owner: req.Owner,
	}
	if req.Plan != "" {
		row.Settings = append(row.Settings, &pb.TenantSetting{Key: "plan", Value: req.Plan})
	}
	if err := config.CheckTenantNames(row.Name, row.Org, row.App); err != nil {
		return none, adminapi.ErrInvalidArgument.With(err)
	}
	if err := a.requireNeverConfigured(row.Name); err != nil {
		return none, err
	}
	if err := a.checkTenantRow(row); err != nil {
		return none, err
	}
	if err := a.auditTenant(operator, row.Name, "tenant.create"); err != nil {
		return none, err
	}
	for range maxRegistryAttempts {
		row.Number = cmp.Or(req.Number, a.newTenantNumber())
		if err = a.changeRegistry("Tenants.Create", &pb.CreateTenantRequest{Tenant: proto.CloneOf(row)}); !errors.Is(err, tenants.ErrNumberTaken) {
			break
		}
	}
	if err != nil {
		return none, err
	}
	credentials, err := a.issueSecret(row, 0)
	if err != nil {
		return none, errTenantHasNoSecret.With(err, row.Name)
	}
	return credentials, nil
}

// newTenantNumber returns a random number that no existing tenant has.
func (a *Admin) newTenantNumber() uint32 {
	for {
		number := entity.FirstStoredTenant + mathrand.N(entity.LastStoredTenant-entity.FirstStoredTenant+1)
		if a.Loader.Problem(uint32(number)) == "" && a.Tenants.Get(number) == nil {
			return uint32(number)
		}
	}
}

// requireNeverConfigured rejects a name that any node's configuration has or had. Such a tenant keeps its
// data, and can be configured again.
func (a *Admin) requireNeverConfigured(name string) error {
	if _, ok := a.LatestConfig().Tenants[name]; ok {
		return errTenantIsConfigured.With(name)
	}
	known, err := a.Host.ConfiguredTenants()
	if err == nil && known[name] != 0 {
		return errTenantWasConfigured.With(name)
	}
	return err
}

func (a *Admin) setTenant(operator string, req adminapi.SetTenantRequest) (none adminapi.Tenant, err error) {
	if len(req.Settings) == 0 {
		return none, entity.ErrFieldRequired.With("settings")
	}
	for attempt := range maxRegistryAttempts {
		row, err := a.tenantRow(req.Tenant)
		if err == nil {
			err = a.changeSettings(row, req.Settings)
		}
		if err == nil && attempt == 0 {
			err = a.auditTenant(operator, row.Name+": "+strings.Join(slices.Sorted(maps.Keys(req.Settings)), ", "), "tenant.set")
		}
		if err != nil {
			return none, err
		}
		err = a.changeRegistry("Tenants.Set", &pb.SetTenantRequest{Number: row.Number, Version: row.Version, Profile: row.Profile, Settings: row.Settings})
		if !errors.Is(err, tenants.ErrChanged) {
			return a.describeTenant(row), err
		}
	}
	return none, tenants.ErrChanged
}

// changeSettings applies changes to a row and validates the result. An empty value removes a setting.
func (a *Admin) changeSettings(row *pb.StoredTenant, changes map[string]string) error {
	keys, err := a.Loader.KeysOf(row)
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
			row.Settings = append(row.Settings, keys.Seal(key, value))
		case len(row.Settings) == before:
			return adminapi.ErrInvalidArgument.With(key + " has no value, and the tenant has no such setting to remove")
		}
	}
	slices.SortFunc(row.Settings, func(a, b *pb.TenantSetting) int { return strings.Compare(a.Key, b.Key) })
	return a.checkTenantRow(row)
}

// checkTenantRow returns an error if the tenant could not be served with this row, or could not charge its price.
func (a *Admin) checkTenantRow(row *pb.StoredTenant) error {
	t, err := a.Loader.Decode(row)
	if err != nil {
		return adminapi.ErrInvalidArgument.With(err)
	}
	if err := t.Settings.Premium.CheckPrice(); err != nil {
		return adminapi.ErrInvalidArgument.With("premium." + err.Error())
	}
	return nil
}

func (a *Admin) rotateSecret(operator string, req adminapi.TenantSecretRequest) (adminapi.TenantCredentials, error) {
	row, err := a.auditedTenantRow(operator, req.Tenant, "tenant.secret")
	if err == nil {
		err = a.Audit.RecordIn(entity.Tenant(row.Number), adminapi.OperatorAction{Operator: operator, Action: "key.create", Detail: "client secret"})
	}
	if err != nil {
		return adminapi.TenantCredentials{}, err
	}
	return a.issueSecret(row, req.Seconds)
}

// issueSecret creates a client secret, and revokes the earlier ones after a grace period.
func (a *Admin) issueSecret(row *pb.StoredTenant, graceSeconds uint32) (adminapi.TenantCredentials, error) {
	secret, hash := auth.NewServerKey(row.Name)
	key := &pb.ServerKey{Name: "client-" + strings.ToLower(rand.Text()[:8]), Hash: hash, ClientSecret: true}
	for _, scope := range slices.Sorted(maps.Keys(pb.Op_Scope_name))[1:] { // Skip SCOPE_UNSPECIFIED.
		key.Scopes = append(key.Scopes, pb.Op_Scope(scope))
	}
	tenant := entity.Tenant(row.Number)
	_, err := hostcall.On(a.Host, entity.TenantRef(tenant), entity.Caller{Tenant: tenant}, "ServerKeys.Create",
		&pb.CreateKeyRequest{Key: key, Seconds: graceSeconds})
	return adminapi.TenantCredentials{Tenant: row.Name, Org: row.Org, App: row.App, AppKey: appKey(row), ClientID: row.ClientId, ClientSecret: secret}, err
}

func (a *Admin) suspendTenant(operator string, req adminapi.TenantRequest) (adminapi.Tenant, error) {
	row, err := a.auditedTenantRow(operator, req.Tenant, "tenant.suspend")
	if err != nil {
		return adminapi.Tenant{}, err
	}
	return a.changeState(row, "Tenants.Suspend", &pb.SuspendTenantRequest{Number: row.Number})
}

func (a *Admin) resumeTenant(operator string, req adminapi.TenantRequest) (adminapi.Tenant, error) {
	row, err := a.auditedTenantRow(operator, req.Tenant, "tenant.resume")
	if err != nil {
		return adminapi.Tenant{}, err
	}
	return a.changeState(row, "Tenants.Resume", &pb.ResumeTenantRequest{Number: row.Number})
}

// changeState runs a command and returns the tenant's new description.
func (a *Admin) changeState(row *pb.StoredTenant, method string, req proto.Message) (none adminapi.Tenant, err error) {
	if err = a.changeRegistry(method, req); err == nil {
		row, err = a.tenantRow(row.Name)
	}
	if err != nil {
		return none, err
	}
	return a.describeTenant(row), nil
}

func (a *Admin) deleteTenant(operator string, req adminapi.TenantRequest) (adminapi.Tenant, error) {
	row, err := a.auditedTenantRow(operator, req.Tenant, "tenant.delete")
	if err != nil {
		return adminapi.Tenant{}, err
	}
	if err = a.changeRegistry("Tenants.Delete", &pb.DeleteTenantRequest{Number: row.Number}); err == nil {
		err = a.RecordDeletion()
		// Token times are whole seconds, so a new tenant with this name must start in a later second than
		// this tenant's last token. See auth.Key.MinIssued.
		time.Sleep(time.Second - time.Duration(a.Host.Now().Nanosecond()))
	}
	return adminapi.Tenant{Tenant: row.Name, Source: "store", State: "deleted", Profile: row.Profile}, err
}

// Token issues a user's token, and records that in the audit log.
func (a *Admin) Token(operator string, req adminapi.TokenRequest) (token adminapi.Token, err error) {
	if _, configured := a.Config.Tenants[req.Tenant]; !configured {
		if _, err := a.tenantRow(req.Tenant); err != nil { // This also waits for changes made on other nodes.
			return token, err
		}
	}
	t, err := adminapi.FindTenant(a.Tenants, req.Tenant)
	if err != nil {
		return token, err
	}
	if tenantconf.Of(t).SigningKey == nil {
		return token, adminapi.ErrInvalidArgument.With("keys are configured for the tenant; sign its tokens with your own key instead")
	}
	if most := entity.TokenMaxTTL.Of(t.Policy); req.Seconds > int64(most.Seconds()) {
		return token, adminapi.ErrInvalidArgument.With("the tenant's tokens last at most " + config.DurationText(most) + " (token_max_ttl in its policy)")
	}
	now := a.Host.Now().Unix()
	token.Claims = auth.Claims{
		User:     req.User,
		Tenant:   t.Name,
		Device:   req.Device,
		Audience: tenantconf.Of(t).Audience,
		IssuedAt: now,
		Expires:  now + req.Seconds,
	}
	if token.Token, err = auth.Mint(tenantconf.Of(t).SigningKey, token.Claims); err != nil {
		return token, adminapi.ErrInvalidArgument.With(err)
	}
	if _, _, refused := a.Verifier().Verify(token.Token); refused != nil && !t.Suspended {
		return adminapi.Token{}, adminapi.ErrInvalidArgument.With("the tenant would reject the token (" + refused.Error() +
			"); if it has its own EdDSA key, sign with that key")
	}
	if _, err := a.Audit.RecordToken(operator, req); err != nil {
		return adminapi.Token{}, err
	}
	return token, nil
}

// auditedTenantRow returns a stored tenant's row, and records what the operator is about to do with it.
func (a *Admin) auditedTenantRow(operator, name, action string) (*pb.StoredTenant, error) {
	row, err := a.tenantRow(name)
	if err != nil {
		return nil, err
	}
	return row, a.auditTenant(operator, name, action)
}

// auditTenant records an action in the server's audit log, which outlives the tenant.
func (a *Admin) auditTenant(operator, detail, action string) error {
	return a.Audit.RecordIn(auditlog.Server, adminapi.OperatorAction{Operator: operator, Action: action, Detail: detail})
}

// tenantRow returns a copy of the row of an active or suspended tenant.
func (a *Admin) tenantRow(name string) (*pb.StoredTenant, error) {
	if name == "" {
		return nil, entity.ErrFieldRequired.With("tenant")
	}
	rows, err := a.tenantRows(&pb.ListTenantsRequest{Prefix: name, Limit: 1})
	switch _, configured := a.Config.Tenants[name]; {
	case err != nil:
		return nil, err
	case len(rows.Tenants) > 0 && rows.Tenants[0].Name == name:
		return rows.Tenants[0], nil
	case configured:
		return nil, errTenantIsConfigured.With(name)
	}
	return nil, adminapi.ErrTenantNotConfigured.With(name)
}

// tenantRows reads the registry. The result includes every change that any node has acknowledged.
func (a *Admin) tenantRows(req *pb.ListTenantsRequest) (*pb.ListTenantsResponse, error) {
	if req.Prefix != "" && !config.IsTenantName(req.Prefix) {
		req.Prefix = "?" // It matches nothing either, but is valid in a row key.
	}
	reply, err := hostcall.On(a.Host, entity.TenantRegistry, entity.Caller{}, "Tenants.List", req)
	if err == nil && !a.Host.Owns(entity.TenantRegistry) {
		err = a.Host.CatchUp() // Callers also expect the changes in this node's copy.
	}
	if err != nil {
		return nil, err
	}
	return reply.(*pb.ListTenantsResponse), nil
}

func (a *Admin) changeRegistry(method string, req proto.Message) error {
	_, err := hostcall.On(a.Host, entity.TenantRegistry, entity.Caller{}, method, req)
	if err == nil {
		a.Host.SyncTenants()
	}
	return err
}

func (a *Admin) describeTenant(row *pb.StoredTenant) adminapi.Tenant {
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
	t.Problem = a.Loader.Problem(row.Number)
	return t
}

func appKey(row *pb.StoredTenant) string { return row.Org + "#" + row.App }

package server

import (
	"bytes"
	"cmp"
	"encoding/json"

	"kith.example/actors/cluster"
	"kith.example/actors/entity"
	"kith.example/actors/policy"
	"kith.example/actors/tenancy"
	"kith.example/gateway/auth"
	"kith.example/internal/tenantconf"
)

// exportedTenant is what a node tells its gateways about a tenant: enough to verify tokens and apply limits.
// It contains nothing that can sign a token.
type exportedTenant struct {
	Name      string           `json:"name"`
	Number    entity.Tenant    `json:"number"`
	Stored    bool             `json:"stored,omitempty"`
	Suspended bool             `json:"suspended,omitempty"`
	Developer uint64           `json:"developer,omitempty"`
	Profile   string           `json:"profile"`
	Overrides map[string]int64 `json:"overrides,omitempty"`
	Audience  string           `json:"audience,omitempty"`
	Keys      json.RawMessage  `json:"keys"`
}

// exportTenant implements cluster.Config.ExportTenant.
func exportTenant(t *tenancy.Tenant) ([]byte, error) {
	tokens := tenantconf.TokensOf(t)
	keys, err := auth.ExportKeys(tokens.Keys)
	if err != nil {
		return nil, err
	}
	return json.Marshal(exportedTenant{t.Name, t.Number, t.Stored, t.Suspended, t.Developer, t.Policy.Name, t.Policy.Overrides(), tokens.Audience, keys})
}

// gatewayTenant is the type of tenancy.Tenant.Settings on a gateway.
type gatewayTenant struct {
	exported []byte
	tokens   *auth.Tenant
}

// gatewayTokensOf is like tenantconf.TokensOf, for a gateway's tenant.
func gatewayTokensOf(t *tenancy.Tenant) *auth.Tenant {
	if t == nil {
		return nil
	}
	return t.Settings.(gatewayTenant).tokens
}

// updateTenants implements cluster.GatewayConfig.UpdateTenants.
func (g *Gateway) updateTenants(exported [][]byte, all []entity.Tenant) {
	var changed []*tenancy.Tenant
	exists := map[entity.Tenant]bool{}
	for _, number := range all {
		exists[number] = true
	}
	for _, text := range exported {
		if t, err := g.importTenant(text); err != nil {
			g.Log.Error("failed to update a tenant; upgrade this gateway", "error", err)
		} else if t != nil {
			changed = append(changed, t)
		}
	}
	var removed []entity.Tenant
	for _, t := range g.Tenants.All() {
		if !exists[t.Number] {
			removed = append(removed, t.Number)
		}
	}
	tenantconf.Replace(g.Tenants, changed, removed, gatewayTokensOf)
}

// importTenant is the inverse of exportTenant. It returns nil if the tenant is unchanged.
func (g *Gateway) importTenant(text []byte) (*tenancy.Tenant, error) {
	var e exportedTenant
	if err := json.Unmarshal(text, &e); err != nil {
		return nil, err
	}
	old := g.Tenants.Get(e.Number)
	if old != nil && bytes.Equal(old.Settings.(gatewayTenant).exported, text) {
		return nil, nil
	}
	keys, err := auth.ImportKeys(e.Keys)
	if err != nil {
		return nil, err
	}
	pol := policy.WithOverrides(e.Profile, e.Overrides)
	tokens, err := auth.NewTenant(
		auth.Tenant{Name: e.Name, Number: e.Number, Audience: e.Audience, Keys: keys, Policy: pol, Suspended: e.Suspended},
		gatewayTokensOf(old),
	)
	if err != nil {
		return nil, err
	}
	return &tenancy.Tenant{
		Name: e.Name, Number: e.Number, Policy: pol, Stored: e.Stored, Suspended: e.Suspended, Developer: e.Developer,
		Settings: gatewayTenant{text, tokens},
	}, nil
}

// gatewayVerifier implements session.Verifier and session.RemoteVerifier.
type gatewayVerifier struct {
	monotonicVerifier
	claims  *auth.Verifier
	cluster *cluster.Gateway
}

func (g *Gateway) newVerifier() gatewayVerifier {
	v := auth.NewVerifier(func(name string) *auth.Tenant { return gatewayTokensOf(g.Tenants.Named(name)) }, g.Cluster.Now)
	return gatewayVerifier{monotonicVerifier{auth.NewCache(v, auth.DefaultCacheSize), g.Cluster.Now}, v, g.Cluster}
}

// VerifyRemotely implements session.RemoteVerifier. It reads the claims first, so that the lease ends if the
// key is replaced while the node checks the signature.
func (v gatewayVerifier) VerifyRemotely(token string, done func(entity.Caller, auth.Lease, *entity.Error)) {
	caller, lease, invalid := v.claims.VerifyClaims(token)
	v.cluster.VerifyToken(token, func(refused *entity.Error) { done(caller, v.convert(lease), cmp.Or(refused, invalid)) })
}

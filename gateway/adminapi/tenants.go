package adminapi

import (
	"time"

	"kith.example/actors/tenancy"
	"kith.example/gateway/auth"
)

// A TenantsRequest is the body of POST /admin/tenants.
type TenantsRequest struct {
	Prefix string `json:"prefix"` // only names that start with this text
	After  string `json:"after"`  // the previous page's Next
	Limit  uint32 `json:"limit"`  // stored tenants per page; at most 500, which is the default
}

// Tenants is the response of POST /admin/tenants.
type Tenants struct {
	Tenants []Tenant `json:"tenants"`         // sorted by name
	Next    string   `json:"next,omitempty"`  // omitted on the last page
	Total   int      `json:"total"`           // all tenants, regardless of the prefix
	Plans   []string `json:"plans,omitempty"` // the names of the configured plans
}

// A Tenant describes a tenant to the operator. A configured tenant has only the first five fields.
type Tenant struct {
	Tenant  string `json:"tenant"`
	Source  string `json:"source"` // "config" or "store"
	State   string `json:"state"`  // "active", "suspended" or "deleted"
	Profile string `json:"profile"`
	Plan    string `json:"plan,omitempty"`

	Org      string            `json:"org,omitempty"`
	App      string            `json:"app,omitempty"`
	AppKey   string            `json:"app_key,omitempty"` // "org#app"
	ClientID string            `json:"client_id,omitempty"`
	Owner    string            `json:"owner,omitempty"` // the user ID of the developer who created it in the portal
	Created  time.Time         `json:"created,omitzero"`
	DeleteAt time.Time         `json:"delete_at,omitzero"` // when a suspended tenant will be deleted
	Settings map[string]string `json:"settings,omitempty"` // with secrets redacted
	Problem  string            `json:"problem,omitempty"`  // why this node cannot serve the tenant
}

// A TenantRequest is the body of POST /admin/tenants/suspend, resume and delete. The response is a Tenant.
type TenantRequest struct {
	Tenant string `json:"tenant"`
}

// A CreateTenantRequest is the body of POST /admin/tenants/create. The response is TenantCredentials.
type CreateTenantRequest struct {
	Tenant  string `json:"tenant"`
	Org     string `json:"org"`     // defaults to Tenant
	App     string `json:"app"`     // defaults to Tenant
	Profile string `json:"profile"` // defaults to "standard"
	Plan    string `json:"plan"`    // defaults to none

	// Only the developer portal sets these.
	Number uint32 `json:"-"`
	Owner  string `json:"-"`
}

// A SetTenantRequest is the body of POST /admin/tenants/set. The response is a Tenant.
type SetTenantRequest struct {
	Tenant   string            `json:"tenant"`
	Settings map[string]string `json:"settings"` // an empty value restores the default
}

// A TenantSecretRequest is the body of POST /admin/tenants/secret. The response is TenantCredentials.
type TenantSecretRequest struct {
	Tenant  string `json:"tenant"`
	Seconds uint32 `json:"seconds"` // how long earlier secrets stay valid
}

// TenantCredentials authenticate a stored tenant's backend.
type TenantCredentials struct {
	Tenant       string `json:"tenant"`
	Org          string `json:"org"`
	App          string `json:"app"`
	AppKey       string `json:"app_key"`
	ClientID     string `json:"client_id"`
	ClientSecret string `json:"client_secret"` // a server key with all scopes, returned only once
}

// A TokenRequest is the body of POST /admin/token.
type TokenRequest struct {
	Tenant  string `json:"tenant"`
	User    string `json:"user"`
	Device  string `json:"device"`
	Seconds int64  `json:"seconds"` // the token's lifetime
}

// A Token is the response of POST /admin/token.
type Token struct {
	Token string `json:"token"`
	auth.Claims
}

// FindTenant returns the tenant of an operator's command. An empty name selects the only configured tenant.
func FindTenant(tenants *tenancy.Registry, name string) (*tenancy.Tenant, error) {
	switch t := tenants.Named(name); {
	case t != nil:
		return t, nil
	case name == "":
		return nil, ErrInvalidArgument.With("there are several tenants; choose one with --tenant")
	}
	return nil, ErrTenantNotConfigured.With(name)
}

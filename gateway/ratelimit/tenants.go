package ratelimit

import (
	"time"

	"kith.example/actors/entity"
)

// TakeTenant meters a request, and applies tenant_requests_per_minute unless the request is essential.
// It returns zero, or the time to wait. Call it after Take, so that one user's rejected requests do not use
// up the tenant's quota.
func (r *Requests) TakeTenant(number entity.Tenant, essential bool, now time.Time) (wait time.Duration) {
	t := r.Tenants.Get(number)
	if t == nil {
		return 0
	}
	return t.Meter().TakeRequest(t.Policy, essential, now)
}

// AdmitConnection returns an error if a tenant has reached tenant_connections.
func (r *Requests) AdmitConnection(number entity.Tenant) *entity.Error {
	if t := r.Tenants.Get(number); t != nil && !t.Meter().AdmitConnection(t.Policy) {
		return errTenantConnectionQuota
	}
	return nil
}

// AddConnections changes a tenant's number of open connections by delta.
func (r *Requests) AddConnections(number entity.Tenant, delta int) {
	if t := r.Tenants.Get(number); t != nil {
		t.Meter().AddConnections(delta)
	}
}

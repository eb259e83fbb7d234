package tenantadmin

import (
	"cmp"

	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/gateway/adminapi"
	"kith.example/internal/tenantconf"
)

// defaultUsageDays is the period of a usage request that names none.
const defaultUsageDays = 30

// tenantUsage returns a tenant's plan, quotas and daily usage. Zero days means defaultUsageDays.
func (a *Admin) tenantUsage(t *tenancy.Tenant, days uint32) (*pb.TenantUsage, error) {
	u, err := a.Usage(t, cmp.Or(days, defaultUsageDays))
	if err == nil {
		u.Plan = tenantconf.Of(t).Plan
	}
	return u, err
}

func (a *Admin) describeUsage(_ string, req adminapi.TenantUsageRequest) (none adminapi.TenantUsage, err error) {
	if err := a.Host.CatchUp(); err != nil { // Another node may have just changed the tenant.
		return none, err
	}
	t, err := adminapi.FindTenant(a.Tenants, req.Tenant)
	if err != nil {
		return none, err
	}
	u, err := a.tenantUsage(t, req.Days)
	if err != nil {
		return none, err
	}
	usage := adminapi.TenantUsage{Tenant: t.Name, Plan: u.Plan, Users: u.Users, Groups: u.Groups, FileBytes: u.FileBytes}
	for _, d := range u.Days {
		usage.Days = append(usage.Days, adminapi.UsageDay{
			Date: d.Date, Messages: d.Messages, Requests: d.Requests, Bytes: d.Bytes,
			PeakConnections: d.PeakConnections, ActiveUsers: d.ActiveUsers, Rejected: d.Rejected,
		})
	}
	for _, q := range u.Quotas {
		usage.Quotas = append(usage.Quotas, adminapi.Quota{Name: q.Name, Used: q.Used, Limit: q.Limit, Warning: q.Warning})
	}
	return usage, nil
}

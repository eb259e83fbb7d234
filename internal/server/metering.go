package server

import (
	"cmp"
	"context"

	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/gateway/adminapi"
	"kith.example/internal/service/metering"
)

// defaultUsageDays is the period of a usage request that names none.
const defaultUsageDays = 30

func (n *Node) meteringService() service {
	return service{
		Open: func() error {
			n.metering = metering.New(metering.Deps{
				Registry: n.registry, Node: n.Host, NodeName: n.Host.Name(), Tenants: n.Tenants, Now: n.Host.Now, RateNow: monotonicNow, Log: n.Log,
			})
			return nil
		},
		Run: func() { n.metering.Run(n.Draining) },
		Stop: func(ctx context.Context) error {
			n.metering.Stop(ctx)
			return nil
		},
	}
}

// tenantUsage returns a tenant's plan, quotas and daily usage. Zero days means defaultUsageDays.
func (n *Node) tenantUsage(t *tenancy.Tenant, days uint32) (*pb.TenantUsage, error) {
	u, err := n.metering.Usage(t, cmp.Or(days, defaultUsageDays))
	if err == nil {
		u.Plan = settingsOf(t).Plan
	}
	return u, err
}

func (o Operator) describeUsage(_ string, req adminapi.TenantUsageRequest) (none adminapi.TenantUsage, err error) {
	if err := o.Host.CatchUp(); err != nil { // Another node may have just changed the tenant.
		return none, err
	}
	t, err := o.tenantNamed(req.Tenant)
	if err != nil {
		return none, err
	}
	u, err := o.tenantUsage(t, req.Days)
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

package server

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/httpapi"
	"kith.example/internal/service/apps"
)

func (n *Node) appService() service {
	var s *apps.Service
	return service{
		Open: func() error {
			s = apps.New(apps.Deps{
				Config: &n.Config, Registry: n.registry, Tenants: n.Tenants, Admin: Operator{n}.appAdmin(), Billing: n.premium,
				Now: func() time.Time { return n.Host.Now() }, Log: n.Log,
			})
			return nil
		},
		Consumers: func() map[string]host.Consumer { return map[string]host.Consumer{"apps": s} },
		Mount:     func(h *httpapi.Server) error { return s.Mount(h) },
		Start: func() error {
			s.Serve(n.Host)
			return nil
		},
		Stop: infallible(func() { s.Stop() }),
	}
}

func (o Operator) appAdmin() apps.Admin {
	return apps.Admin{
		Find: o.findApp, Delete: o.deleteApp, NewNumber: o.newTenantNumber, Create: o.createTenant, Set: o.setTenant,
		RotateSecret: o.rotateSecret, Token: o.Token, Usage: o.tenantUsage, Audit: o.auditTenant,
		Callbacks: o.listCallbacks, AddCallback: o.addCallback, RemoveCallback: o.removeCallback, RetryCallbacks: o.retryCallbacks,
		Retry: func(call func() error) error { return o.retryTransient(call, isBusy) }, OpenFile: o.fetchForExport,
	}
}

func (o Operator) findApp(app *pb.DeveloperApp) (*adminapi.Tenant, error) {
	rows, err := o.tenantRows(&pb.ListTenantsRequest{Prefix: app.Tenant, Limit: 1})
	if err != nil || len(rows.Tenants) == 0 || rows.Tenants[0].Number != app.Number {
		return nil, err
	}
	return new(o.describeTenant(rows.Tenants[0])), nil
}

func (o Operator) deleteApp(actor string, number uint32) error {
	if t := o.Tenants.Get(entity.Tenant(number)); t != nil {
		if err := o.auditTenant(actor, t.Name, "tenant.delete"); err != nil {
			return err
		}
	}
	if err := o.changeRegistry("Tenants.Delete", &pb.DeleteTenantRequest{Number: number}); err != nil {
		return err
	}
	if err := o.recordTenantDeletion(); err != nil { // The developer cannot fix this, and cleanUpDeletedTenants retries it.
		o.Log.Error("failed to record an app's deletion", "error", err)
	}
	return nil
}

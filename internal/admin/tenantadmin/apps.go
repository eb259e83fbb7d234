package tenantadmin

import (
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/internal/service/apps"
	"kith.example/internal/service/exports"
)

// ForApps returns the commands that the developer portal runs for its apps. archiver exports their data.
func (a *Admin) ForApps(archiver *exports.Archiver) apps.Admin {
	return apps.Admin{
		Find:           a.findApp,
		Delete:         a.deleteApp,
		NewNumber:      a.newTenantNumber,
		Create:         a.createTenant,
		Set:            a.setTenant,
		RotateSecret:   a.rotateSecret,
		Token:          a.Token,
		Usage:          a.tenantUsage,
		Audit:          a.auditTenant,
		Callbacks:      a.listCallbacks,
		AddCallback:    a.addCallback,
		RemoveCallback: a.removeCallback,
		RetryCallbacks: a.retryCallbacks,
		Retry:          archiver.RetryWhileBusy,
		OpenFile:       archiver.OpenFile,
	}
}

func (a *Admin) findApp(app *pb.DeveloperApp) (*adminapi.Tenant, error) {
	rows, err := a.tenantRows(&pb.ListTenantsRequest{Prefix: app.Tenant, Limit: 1})
	if err != nil || len(rows.Tenants) == 0 || rows.Tenants[0].Number != app.Number {
		return nil, err
	}
	return new(a.describeTenant(rows.Tenants[0])), nil
}

func (a *Admin) deleteApp(actor string, number uint32) error {
	if t := a.Tenants.Get(entity.Tenant(number)); t != nil {
		if err := a.auditTenant(actor, t.Name, "tenant.delete"); err != nil {
			return err
		}
	}
	if err := a.changeRegistry("Tenants.Delete", &pb.DeleteTenantRequest{Number: number}); err != nil {
		return err
	}
	if err := a.RecordDeletion(); err != nil { // The developer cannot fix this, and erasure.List.CleanUpTenants retries it.
		a.Log.Error("failed to record an app's deletion", "error", err)
	}
	return nil
}

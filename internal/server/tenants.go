package server

import (
	"cmp"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/tenancy"
	"kith.example/gateway/auth"
	"kith.example/internal/admin/tenantadmin"
	"kith.example/internal/config"
	"kith.example/internal/tenantconf"
)

func (n *Node) openTenantLoader() error {
	n.TenantLoader = tenantconf.NewLoader(tenantconf.Deps{
		Config:             n.Config,
		DB:                 n.DB,
		Host:               n.Host,
		Tenants:            n.Tenants,
		Log:                n.Log,
		AtRest:             n.encryption.AtRest,
		HasSkippedErasures: func(t entity.Tenant) bool { return n.Erasures.IsSkipped(t) },
		Pause:              func(d time.Duration) { n.pause(d) },
		NotReloaded:        n.notReloaded,
	})
	return nil
}

// configuredTenantService needs the open host.
func (n *Node) configuredTenantService() service {
	return service{
		Open:   func() error { return n.TenantLoader.OpenConfigured(n.loadServiceKeys) },
		Reload: func(cfg config.Config) { n.TenantLoader.Reload(cfg) },
	}
}

func (n *Node) loadServiceKeys(t *tenancy.Tenant) (err error) {
	for _, s := range n.services {
		if s.LoadKeys != nil {
			err = cmp.Or(err, s.LoadKeys(t))
		}
	}
	return err
}

func (n *Node) openTenantAdmin() error {
	n.tenantAdmin = tenantadmin.New(tenantadmin.Deps{
		Config:         n.Config,
		Host:           n.Host,
		Tenants:        n.Tenants,
		Loader:         n.TenantLoader,
		Audit:          n.audit,
		Webhooks:       n.Webhooks,
		Log:            n.Log,
		LatestConfig:   n.shown.Load,
		Verifier:       func() *auth.Verifier { return n.Verifier },
		Usage:          func(t *tenancy.Tenant, days uint32) (*pb.TenantUsage, error) { return n.metering.Usage(t, days) },
		RecordDeletion: func() error { return n.Erasures.RecordTenantDeletion() },
	})
	return nil
}

package server

import (
	"kith.example/actors/feature/moderation/audit"
	"kith.example/actors/host"
	"kith.example/internal/admin"
	"kith.example/internal/admin/auditlog"
	"kith.example/internal/service/exports"
	"kith.example/internal/service/signin"
)

func (n *Node) auditService() service {
	return service{
		Open: func() error {
			n.audit = &auditlog.Log{Host: n.Host, Tenants: n.Tenants, Logger: n.Log}
			return nil
		},
		Consumers: func() map[string]host.Consumer {
			return map[string]host.Consumer{audit.ConsumerName: auditlog.CheckpointLogger{
				Registry:   n.registry,
				DB:         n.DB,
				Tenants:    n.Tenants,
				Intrusions: n.Intrusions,
				Log:        n.Log,
			}}
		},
	}
}

func (n *Node) openArchiver() error {
	n.Archiver = &exports.Archiver{
		Host:       n.Host,
		Files:      n.Files,
		Intrusions: n.Intrusions,
		Draining:   n.Draining,
		SignIn:     func() *signin.Service { return n.SignIn },
	}
	return nil
}

func (n *Node) openAdmin() error {
	n.Operator = admin.New(admin.Deps{
		Config:      n.Config,
		Host:        n.Host,
		Tenants:     n.Tenants,
		Index:       n.Index,
		Audit:       n.audit,
		Backups:     n.backups,
		Encryption:  n.encryption,
		FileStore:   n.fileStore,
		Archiver:    n.Archiver,
		TenantAdmin: n.tenantAdmin,
		Bots:        n.Bots,
		Calls:       n.Calls,
		Log:         n.Log,
		PublicURL:   n.PublicURL,
		BaseURL:     n.baseURL,
		RouteURL:    n.routeURL,
	})
	return nil
}

package server

import (
	"context"

	"kith.example/gateway/adminapi"
	"kith.example/internal/admin/auditlog"
	"kith.example/internal/atrest"
	"kith.example/internal/config"
)

func (n *Node) encryptionService() service {
	return service{
		Open: func() (err error) {
			n.encryption, err = atrest.Open(atrest.Deps{
				Config:           n.Config,
				DB:               n.DB,
				Log:              n.Log,
				Metrics:          n.Metrics,
				Draining:         n.Draining,
				BackupLock:       n.backups.Locker(),
				Stores:           n.encryptedStores,
				AwaitSnapshots:   func(ctx context.Context) error { return n.Host.AwaitSnapshots(ctx) },
				IsSharded:        func() bool { return n.Host.Sharded() },
				PlaintextObjects: func() (uint64, uint64, error) { return n.fileStore.PlaintextObjects() },
				Reread:           func() (config.Config, error) { return n.Reread() },
				Audit:            n.auditKeyChange,
			})
			return err
		},
		Run: func() {
			n.background.Go(n.encryption.RunRotations)
			n.encryption.RunProbes()
		},
		Reload: func(cfg config.Config) { n.encryption.Reload(cfg) },
	}
}

func (n *Node) encryptedStores() map[string]atrest.Store {
	all := map[string]atrest.Store{atrest.MainStore: n.DB}
	if n.Index != nil {
		all[atrest.IndexStore] = n.Index
	}
	if log := n.Host.LogStore(); log != nil {
		all[atrest.LogStore] = log
	}
	return all
}

// auditKeyChange writes an audit entry. In a cluster, the entry names the node, because each has its own keyring.
func (n *Node) auditKeyChange(operator, action, detail string) error {
	if n.Host.Clustered() {
		detail += " on node " + n.Console.Server.Name
	}
	return n.audit.RecordIn(auditlog.Server, adminapi.OperatorAction{Operator: operator, Action: action, Detail: detail})
}

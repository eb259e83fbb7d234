// Package atrest manages a running node's encryption at rest: it checks and replaces the key holders, rotates the data
// key, and reports how well the data is protected.
package atrest

import (
	"context"
	"log/slog"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/internal/config"
	"kith.example/internal/workgroup"
	"kith.example/storage"
)

// Deps are the dependencies of a Manager. Open calls none of the functions, so their targets can open later.
type Deps struct {
	Config   config.Config
	DB       *storage.DB
	Log      *slog.Logger
	Metrics  prometheus.Registerer
	Draining workgroup.Draining

	// BackupLock excludes backups. The manager takes it before its own lock.
	BackupLock sync.Locker
	// Stores returns the node's open stores by name.
	Stores func() map[string]Store
	// AwaitSnapshots waits for the transfers of the store to other nodes.
	AwaitSnapshots func(context.Context) error
	// IsSharded reports whether the cluster has several replica sets.
	IsSharded func() bool
	// PlaintextObjects counts the uploaded files that are not encrypted.
	PlaintextObjects func() (objects, bytes uint64, err error)
	// Reread reads the configuration again.
	Reread func() (config.Config, error)
	// Audit records a change of the keys in the audit log.
	Audit func(operator, action, detail string) error
}

// A Manager maintains the keyring of a running node.
type Manager struct {
	Deps
	holders  holderState
	rotation rotationState
}

// Open returns a Manager. Call RunProbes and RunRotations once the node has started.
func Open(deps Deps) (*Manager, error) {
	m := &Manager{Deps: deps}
	m.rotation.wake = make(chan struct{}, 1) // Repeated wakeups coalesce.
	m.holders.settings.Store(&m.Config.Encryption)
	m.holders.atRest.Store(m.assessProtection())
	if m.DB.Keys() == nil {
		return m, nil
	}
	return m, m.Metrics.Register(encryptionCollector{m})
}

package atrest

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"kith.example/gateway/adminapi"
	"kith.example/internal/datadir"
	"kith.example/storage/keyring"
)

// rotationRetry is the delay before a failed rotation is retried. An attempt can rewrite most of the store.
const rotationRetry = 10 * time.Minute

// rotationState is the in-memory state of a key rotation. The only durable state is the keyring: a rotation is
// in progress while it has more than one data key.
type rotationState struct {
	wake    chan struct{}
	failure atomic.Pointer[string] // the last attempt's error, or nil
}

// A Store is one of a node's Pebble databases.
type Store interface {
	BytesByKey() (map[keyring.ID]int64, error)
	Reencrypt(context.Context) error
}

// The names of a node's stores.
const (
	MainStore  = "store"
	IndexStore = "search index"
	LogStore   = "Raft log"
)

// startRotation adds a data key, or retries the rotation in progress. It does not wait for the result.
func (m *Manager) startRotation(operator string, _ struct{}) (none adminapi.EncryptionStatus, err error) {
	keys := m.DB.Keys()
	if keys == nil {
		return none, errStoreNotEncrypted
	}
	if err := m.Audit(operator, "encryption.rotate", fmt.Sprint("replaces key ", keys.IDs()[0])); err != nil {
		return none, err
	}
	m.BackupLock.Lock()
	defer m.BackupLock.Unlock()
	if len(keys.IDs()) == 1 {
		if err := keys.Rotate(); err != nil {
			return none, err
		}
	}
	m.wakeRotation()
	return m.encryptionStatus()
}

func (m *Manager) wakeRotation() {
	m.rotation.failure.Store(nil)
	select {
	case m.rotation.wake <- struct{}{}:
	default:
	}
}

// RunRotations finishes each rotation, including one that was interrupted by a restart, until the node stops.
func (m *Manager) RunRotations() {
	ctx, cancel := m.Draining.Context()
	defer cancel()
	for keys := m.DB.Keys(); keys != nil && ctx.Err() == nil; {
		if len(keys.IDs()) > 1 {
			m.rotation.failure.Store(nil)
			if err := m.finishRotation(ctx, keys); err != nil && ctx.Err() == nil {
				m.rotation.failure.Store(new(err.Error()))
				m.Log.Error("failed to finish the key rotation", "error", err, "retry_in", rotationRetry)
			}
		}
		select {
		case <-ctx.Done():
		case <-m.rotation.wake:
		case <-time.After(rotationRetry):
		}
	}
}

// finishRotation rewrites everything that uses an old data key, and then drops the old keys. It is idempotent.
func (m *Manager) finishRotation(ctx context.Context, keys *keyring.Keyring) error {
	began := time.Now()
	target := keys.Active().ID
	m.Log.Info("re-encrypting with a new data key", "key_id", target.String())
	for name, store := range m.Stores() {
		if err := store.Reencrypt(ctx); err != nil {
			return fmt.Errorf("re-encrypt the %s: %w", name, err)
		}
	}
	// Snapshots and backups in progress have hard links to old files. Those that start from now on do not.
	if err := m.AwaitSnapshots(ctx); err != nil {
		return err
	}
	m.BackupLock.Lock()
	defer m.BackupLock.Unlock()
	if keys.Active().ID != target { // A rewrap has added a newer key, and has requested another pass.
		return nil
	}
	if err := datadir.ResealSecrets(m.Config.DataDir, keys, keys); err != nil {
		return fmt.Errorf("re-encrypt the secret files: %w", err)
	}
	if err := keys.DropOldKeys(); err != nil {
		return err
	}
	m.Log.Info("key rotation finished", "took", time.Since(began).Round(time.Millisecond))
	return nil
}

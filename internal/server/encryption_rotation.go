package server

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

// An encryptedStore is one of a node's Pebble databases.
type encryptedStore interface {
	BytesByKey() (map[keyring.ID]int64, error)
	Reencrypt(context.Context) error
}

const mainStoreName, indexStoreName, logStoreName = "store", "search index", "Raft log"

// encryptedStores returns the node's open stores by name.
func (n *Node) encryptedStores() map[string]encryptedStore {
	all := map[string]encryptedStore{mainStoreName: n.DB}
	if n.Index != nil {
		all[indexStoreName] = n.Index
	}
	if log := n.Host.LogStore(); log != nil {
		all[logStoreName] = log
	}
	return all
}

func (n *Node) rotationService() service {
	n.rotation.wake = make(chan struct{}, 1) // Repeated wakeups coalesce.
	return service{Run: n.runRotations}
}

// startRotation adds a data key, or retries the rotation in progress. It does not wait for the result.
func (o Operator) startRotation(operator string, _ struct{}) (none adminapi.EncryptionStatus, err error) {
	keys := o.DB.Keys()
	if keys == nil {
		return none, errStoreNotEncrypted
	}
	if err := o.recordKeyChange(operator, "encryption.rotate", fmt.Sprint("replaces key ", keys.IDs()[0])); err != nil {
		return none, err
	}
	o.backups.running.Lock()
	defer o.backups.running.Unlock()
	if len(keys.IDs()) == 1 {
		if err := keys.Rotate(); err != nil {
			return none, err
		}
	}
	o.wakeRotation()
	return o.encryptionStatus()
}

func (n *Node) wakeRotation() {
	n.rotation.failure.Store(nil)
	select {
	case n.rotation.wake <- struct{}{}:
	default:
	}
}

// runRotations finishes each rotation, including one that was interrupted by a restart, until the node stops.
func (n *Node) runRotations() {
	ctx, cancel := n.untilDraining()
	defer cancel()
	for keys := n.DB.Keys(); keys != nil && ctx.Err() == nil; {
		if len(keys.IDs()) > 1 {
			n.rotation.failure.Store(nil)
			if err := n.finishRotation(ctx, keys); err != nil && ctx.Err() == nil {
				n.rotation.failure.Store(new(err.Error()))
				n.Log.Error("failed to finish the key rotation", "error", err, "retry_in", rotationRetry)
			}
		}
		select {
		case <-ctx.Done():
		case <-n.rotation.wake:
		case <-time.After(rotationRetry):
		}
	}
}

// finishRotation rewrites everything that uses an old data key, and then drops the old keys. It is idempotent.
func (n *Node) finishRotation(ctx context.Context, keys *keyring.Keyring) error {
	began := time.Now()
	target := keys.Active().ID
	n.Log.Info("re-encrypting with a new data key", "key_id", target.String())
	for name, store := range n.encryptedStores() {
		if err := store.Reencrypt(ctx); err != nil {
			return fmt.Errorf("re-encrypt the %s: %w", name, err)
		}
	}
	// Snapshots and backups in progress have hard links to old files. Those that start from now on do not.
	if err := n.Host.AwaitSnapshots(ctx); err != nil {
		return err
	}
	n.backups.running.Lock()
	defer n.backups.running.Unlock()
	if keys.Active().ID != target { // A rewrap has added a newer key, and has requested another pass.
		return nil
	}
	if err := datadir.ResealSecrets(n.Config.DataDir, keys, keys); err != nil {
		return fmt.Errorf("re-encrypt the secret files: %w", err)
	}
	if err := keys.DropOldKeys(); err != nil {
		return err
	}
	n.Log.Info("key rotation finished", "took", time.Since(began).Round(time.Millisecond))
	return nil
}

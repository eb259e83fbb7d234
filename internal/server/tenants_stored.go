package server

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/feature/platform/tenants"
	"kith.example/actors/pb"
	"kith.example/internal/config"
)

// registryState tracks how much of entity.TenantRegistry is in force on this node.
type registryState struct {
	masterKey atomic.Pointer[[]byte] // nil until first use
	problems  sync.Map               // tenant number (uint32) → why the tenant is not served (string)
	version   uint64                 // used only by loadStoredTenants, which the host never calls concurrently
}

// loadStoredTenants puts into force the rows that changed since its last call. A tenant with unusable
// settings is not served until the operator repairs them, and does not affect the others.
func (n *Node) loadStoredTenants(starting bool) error {
	var rows []*pb.StoredTenant
	view := n.DB.Snapshot()
	err := entity.ReadStoredTenants(view, n.registryState.version, func(row *pb.StoredTenant) { rows = append(rows, row) })
	if err = errors.Join(err, view.Close()); err != nil {
		return fmt.Errorf("read the stored tenants: %w", err)
	}
	if len(rows) == 0 {
		return nil
	}
	if starting && slices.ContainsFunc(rows, tenants.Exists) {
		if _, err := n.masterKey(); err != nil {
			return err
		}
	}
	changed := make([]StoredTenant, 0, len(rows)) // The elements are kilobytes long, so avoid growing the slice.
	var removed []entity.Tenant
	for _, row := range rows {
		n.registryState.problems.Delete(row.Number)
		if !tenants.Exists(row) {
			removed = append(removed, entity.Tenant(row.Number))
		} else if t, err := n.decodeTenant(row); err != nil {
			n.Log.Error("stored tenant is not served", "tenant", row.Name, "error", err)
			n.registryState.problems.Store(row.Number, err.Error())
			removed = append(removed, entity.Tenant(row.Number))
		} else if _, ok := n.Erasures.skipped.Load(t.Number); ok {
			n.registryState.problems.Store(row.Number, "restart the server, which must reapply the tenant's erasures before serving it")
		} else {
			changed = append(changed, t)
		}
	}
	n.registryState.version = rows[len(rows)-1].Version
	if err := n.UpdateStoredTenants(changed, removed); err != nil { // Failing would let one row stop every node.
		n.Log.Error("failed to update a stored tenant", "error", err)
	}
	return nil
}

// checkStoredTenants returns an error if any stored tenant is not served.
func (n *Node) checkStoredTenants() error {
	for range n.registryState.problems.Range {
		return errors.New("some stored tenants have unusable settings and are not served; see kith tenant list")
	}
	return nil
}

// checkTenantConflicts returns an error if cfg configures a stored tenant.
func (n *Node) checkTenantConflicts(cfg config.Config) (err error) {
	for name := range cfg.Tenants {
		if number, _ := n.Host.Tenant(name); number.IsStored() {
			err = errors.Join(err, entity.TenantConflict(name))
		}
	}
	return err
}

// masterKey returns the key from which the keys of stored tenants are derived. It is created on first use.
// A cluster's nodes copy it when they join, or else derive it from the cluster's secret.
func (n *Node) masterKey() ([]byte, error) {
	if key := n.registryState.masterKey.Load(); key != nil {
		return *key, nil
	}
	if err := n.deriveOwnKey(config.MasterKeyName); err != nil {
		return nil, err
	}
	key, err := n.Config.MasterKey()
	if err != nil {
		return nil, fmt.Errorf("load the key of the stored tenants: %w", err)
	}
	n.registryState.masterKey.Store(&key)
	return key, nil
}

// tenantKeys is the secret from which one stored tenant's keys are derived.
type tenantKeys []byte

// keysOf returns a tenant's keys. They do not depend on its name, so a later tenant with the same name
// rejects its tokens.
func (n *Node) keysOf(row *pb.StoredTenant) (tenantKeys, error) {
	master, err := n.masterKey()
	if err != nil {
		return nil, err
	}
	return deriveKey(master, fmt.Sprintf("tenant %d %x", row.Number, row.Salt)), nil
}

// deriveKey returns a 32-byte key for a purpose.
func deriveKey(secret []byte, purpose string) []byte {
	mac := hmac.New(sha256.New, secret)
	mac.Write([]byte(purpose))
	return mac.Sum(nil)
}

func (k tenantKeys) settingsCipher() cipher.AEAD {
	block, _ := aes.NewCipher(deriveKey(k, "settings")) // The key size is valid.
	gcm, _ := cipher.NewGCMWithRandomNonce(block)       // The cipher is AES.
	return gcm
}

// seal returns the stored form of a setting, which is encrypted if the setting is a secret.
func (k tenantKeys) seal(key, value string) *pb.TenantSetting {
	if !config.IsSecretSetting(key) {
		return &pb.TenantSetting{Key: key, Value: value}
	}
	return &pb.TenantSetting{Key: key, Sealed: k.settingsCipher().Seal(nil, nil, []byte(value), []byte(key))}
}

// decodeTenant decrypts and validates a tenant's row. UpdateStoredTenants accepts every result.
func (n *Node) decodeTenant(row *pb.StoredTenant) (StoredTenant, error) {
	if _, ok := n.Config.Tenants[row.Name]; ok {
		return StoredTenant{}, entity.TenantConflict(row.Name)
	}
	k, err := n.keysOf(row)
	if err != nil {
		return StoredTenant{}, err
	}
	values := map[string]string{"profile": row.Profile}
	lost := []string(nil)
	for _, s := range row.Settings {
		values[s.Key] = s.Value
		if len(s.Sealed) > 0 {
			plain, err := k.settingsCipher().Open(nil, nil, s.Sealed, []byte(s.Key))
			values[s.Key] = string(plain)
			if err != nil {
				lost = append(lost, s.Key)
			}
		}
	}
	if lost != nil {
		return StoredTenant{}, fmt.Errorf("the master key was replaced, so these settings must be set again: %s", strings.Join(lost, ", "))
	}
	settings, keys, err := config.StoredTenant(row.Name, values, n.Config.Plans)
	if err == nil {
		err = n.Config.WithTenant(row.Name, settings).CheckRegion(row.Name)
	}
	for i := range keys {
		keys[i].MinIssued = time.UnixMilli(row.CreatedAt).Unix()
	}
	return StoredTenant{
		Org: row.Org, App: row.App, ClientID: row.ClientId, Owner: row.Owner,
		Name: row.Name, Number: entity.Tenant(row.Number), Suspended: row.State == pb.StoredTenant_SUSPENDED,
		Settings: settings, Keys: keys, SigningKey: ed25519.NewKeyFromSeed(deriveKey(k, "tokens")),
	}, err
}

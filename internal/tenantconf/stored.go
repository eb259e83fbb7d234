package tenantconf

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
	version   uint64                 // used only by LoadStored, which the host never calls concurrently
}

// LoadStored puts into force the rows that changed since its last call. A tenant with unusable
// settings is not served until the operator repairs them, and does not affect the others.
func (l *Loader) LoadStored(starting bool) error {
	var rows []*pb.StoredTenant
	view := l.DB.Snapshot()
	err := entity.ReadStoredTenants(view, l.registryState.version, func(row *pb.StoredTenant) { rows = append(rows, row) })
	if err = errors.Join(err, view.Close()); err != nil {
		return fmt.Errorf("read the stored tenants: %w", err)
	}
	if len(rows) == 0 {
		return nil
	}
	if starting && slices.ContainsFunc(rows, tenants.Exists) {
		if _, err := l.masterKey(); err != nil {
			return err
		}
	}
	changed := make([]StoredTenant, 0, len(rows)) // The elements are kilobytes long, so avoid growing the slice.
	var removed []entity.Tenant
	for _, row := range rows {
		l.registryState.problems.Delete(row.Number)
		if !tenants.Exists(row) {
			removed = append(removed, entity.Tenant(row.Number))
		} else if t, err := l.Decode(row); err != nil {
			l.Log.Error("stored tenant is not served", "tenant", row.Name, "error", err)
			l.registryState.problems.Store(row.Number, err.Error())
			removed = append(removed, entity.Tenant(row.Number))
		} else if l.HasSkippedErasures(t.Number) {
			l.registryState.problems.Store(row.Number, "restart the server, which must reapply the tenant's erasures before serving it")
		} else {
			changed = append(changed, t)
		}
	}
	l.registryState.version = rows[len(rows)-1].Version
	if err := l.UpdateStored(changed, removed); err != nil { // Failing would let one row stop every node.
		l.Log.Error("failed to update a stored tenant", "error", err)
	}
	return nil
}

// CheckStored returns an error if any stored tenant is not served.
func (l *Loader) CheckStored() error {
	for range l.registryState.problems.Range {
		return errors.New("some stored tenants have unusable settings and are not served; see kith tenant list")
	}
	return nil
}

// Problem returns why a stored tenant is not served, or "".
func (l *Loader) Problem(number uint32) string {
	if problem, ok := l.registryState.problems.Load(number); ok {
		return problem.(string)
	}
	return ""
}

// CheckConflicts returns an error if cfg configures a stored tenant.
func (l *Loader) CheckConflicts(cfg config.Config) (err error) {
	for name := range cfg.Tenants {
		if number, _ := l.Host.Tenant(name); number.IsStored() {
			err = errors.Join(err, entity.TenantConflict(name))
		}
	}
	return err
}

// masterKey returns the key from which the keys of stored tenants are derived. It is created on first use.
// A cluster's nodes copy it when they join, or else derive it from the cluster's secret.
func (l *Loader) masterKey() ([]byte, error) {
	if key := l.registryState.masterKey.Load(); key != nil {
		return *key, nil
	}
	if err := l.deriveOwnKey(config.MasterKeyName); err != nil {
		return nil, err
	}
	key, err := l.Config.MasterKey()
	if err != nil {
		return nil, fmt.Errorf("load the key of the stored tenants: %w", err)
	}
	l.registryState.masterKey.Store(&key)
	return key, nil
}

// Keys is the secret from which one stored tenant's keys are derived.
type Keys []byte

// KeysOf returns a tenant's keys. They do not depend on its name, so a later tenant with the same name
// rejects its tokens.
func (l *Loader) KeysOf(row *pb.StoredTenant) (Keys, error) {
	master, err := l.masterKey()
	if err != nil {
		return nil, err
	}
	return DeriveKey(master, fmt.Sprintf("tenant %d %x", row.Number, row.Salt)), nil
}

// DeriveKey returns a 32-byte key for a purpose.
func DeriveKey(secret []byte, purpose string) []byte {
	mac := hmac.New(sha256.New, secret)
	mac.Write([]byte(purpose))
	return mac.Sum(nil)
}

func (k Keys) settingsCipher() cipher.AEAD {
	block, _ := aes.NewCipher(DeriveKey(k, "settings")) // The key size is valid.
	gcm, _ := cipher.NewGCMWithRandomNonce(block)       // The cipher is AES.
	return gcm
}

// Seal returns the stored form of a setting, which is encrypted if the setting is a secret.
func (k Keys) Seal(key, value string) *pb.TenantSetting {
	if !config.IsSecretSetting(key) {
		return &pb.TenantSetting{Key: key, Value: value}
	}
	return &pb.TenantSetting{Key: key, Sealed: k.settingsCipher().Seal(nil, nil, []byte(value), []byte(key))}
}

// Decode decrypts and validates a tenant's row. UpdateStored accepts every result.
func (l *Loader) Decode(row *pb.StoredTenant) (StoredTenant, error) {
	if _, ok := l.Config.Tenants[row.Name]; ok {
		return StoredTenant{}, entity.TenantConflict(row.Name)
	}
	k, err := l.KeysOf(row)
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
	settings, keys, err := config.StoredTenant(row.Name, values, l.Config.Plans)
	if err == nil {
		err = l.Config.WithTenant(row.Name, settings).CheckRegion(row.Name)
	}
	for i := range keys {
		keys[i].MinIssued = time.UnixMilli(row.CreatedAt).Unix()
	}
	return StoredTenant{
		Org: row.Org, App: row.App, ClientID: row.ClientId, Owner: row.Owner,
		Name: row.Name, Number: entity.Tenant(row.Number), Suspended: row.State == pb.StoredTenant_SUSPENDED,
		Settings: settings, Keys: keys, SigningKey: ed25519.NewKeyFromSeed(DeriveKey(k, "tokens")),
	}, err
}

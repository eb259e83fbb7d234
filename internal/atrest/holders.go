package atrest

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"kith.example/gateway/adminapi"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/internal/legal"
	"kith.example/storage/keyring"
)

const (
	// holderProbeInterval is the time between checks of the key holders. A running server does not need
	// them, so a lost holder would otherwise go unnoticed until the next restart.
	holderProbeInterval = time.Hour
	// holderProbeRetry replaces holderProbeInterval after a failure, so that a short outage clears quickly.
	holderProbeRetry = 5 * time.Minute
)

// holderState tracks the key holders of a running node.
type holderState struct {
	mu sync.Mutex // held during a probe or a rewrap, so that a probe never mixes old holders and new shares

	settings  atomic.Pointer[keyring.Config] // from startup, or from the last rewrap
	atRest    atomic.Pointer[legal.AtRest]
	lastProbe atomic.Pointer[holderProbe] // nil until the first probe has finished
	rewrapDue atomic.Bool                 // the last reload found different holders

	plaintextFiles atomic.Bool // the store is encrypted, but some uploaded files were not at the last count
}

// holderProbe is the result of checking all key holders.
type holderProbe struct {
	at        time.Time
	holders   []adminapi.KeyHolder // sorted by name
	available int
	spare     int // available minus the threshold
}

// AtRest describes how the stored data is protected.
func (m *Manager) AtRest() legal.AtRest {
	atRest := *m.holders.atRest.Load()
	atRest.PlaintextFiles = m.holders.plaintextFiles.Load()
	return atRest
}

// KeyConfig returns the configuration with the key holders that are in effect.
func (m *Manager) KeyConfig() config.Config {
	cfg := m.Config
	cfg.Encryption = *m.holders.settings.Load()
	return cfg
}

// holderSettings returns the settings of the holders in effect by name, including the default holder's.
func (m *Manager) holderSettings() map[string]keyring.HolderConfig {
	if configured := m.holders.settings.Load().Holders; len(configured) > 0 {
		return configured
	}
	return map[string]keyring.HolderConfig{config.DefaultHolder: {File: m.Config.DefaultKeyFile()}}
}

// assessProtection determines whether the data disk alone unlocks the keyring. It reads only local files.
func (m *Manager) assessProtection() *legal.AtRest {
	keys := m.DB.Keys()
	if keys == nil {
		return &legal.AtRest{Protection: legal.NotEncrypted}
	}
	onDisk := 0
	for _, h := range m.holderSettings() {
		// The default key is still in every disk snapshot, even if the file has just been lost.
		if m.isOnDataDisk(h) || h.File == m.Config.DefaultKeyFile() && isMissing(h.File) {
			onDisk++
		}
	}
	atRest := &legal.AtRest{Protection: legal.KeyElsewhere, Threshold: keys.Threshold(), Holders: len(keys.HolderNames())}
	if onDisk >= atRest.Threshold || m.hasLeftoverKey() {
		atRest.Protection = legal.KeyOnDisk
	} else if atRest.Threshold > 1 {
		atRest.Protection = legal.KeySplit
	}
	return atRest
}

// hasLeftoverKey reports whether the default key file is still in the data directory after other holders have
// replaced it. It opens all older backups, and the keyring too if it was copied instead of moved.
func (m *Manager) hasLeftoverKey() bool {
	for _, h := range m.holderSettings() {
		if h.File == m.Config.DefaultKeyFile() {
			return false
		}
	}
	return !isMissing(m.Config.DefaultKeyFile())
}

func isMissing(path string) bool {
	_, err := os.Lstat(path)
	return os.IsNotExist(err)
}

// isOnDataDisk reports whether a holder's key or token is on the data directory's file system. A command's
// credentials are unknown, and are assumed to be elsewhere.
func (m *Manager) isOnDataDisk(h keyring.HolderConfig) bool {
	return onSameDisk(cmp.Or(h.File, h.TokenFile), m.Config.DataDir)
}

// onSameDisk reports whether two paths exist on one file system.
func onSameDisk(a, b string) bool {
	var statA, statB syscall.Stat_t
	return syscall.Stat(a, &statA) == nil && syscall.Stat(b, &statB) == nil && statA.Dev == statB.Dev
}

// RunProbes checks the key holders at startup and then periodically, until the node stops.
func (m *Manager) RunProbes() {
	for counted := false; m.DB.Keys() != nil && m.Draining.Err() == nil; {
		if !counted || m.holders.plaintextFiles.Load() { // Another node may have converted them.
			_, _, err := m.CountPlaintextFiles()
			counted = err == nil || !m.IsSharded() // Another set may still be starting. The store reports its own read errors.
		}
		if m.probeHolders() {
			m.Draining.Sleep(holderProbeInterval)
		} else {
			m.Draining.Sleep(holderProbeRetry)
		}
	}
}

// probeHolders asks each holder for its share, and records and logs the result.
func (m *Manager) probeHolders() (healthy bool) {
	ctx, cancel := m.Draining.Context()
	defer cancel()
	m.holders.mu.Lock()
	defer m.holders.mu.Unlock()
	if err := m.DB.Keys().Repair(); err != nil {
		m.Log.Error("failed to repair the stored keyring; do not restart the server", "error", err)
	}
	results := m.DB.Keys().Probe(ctx, m.KeyConfig().KeyHolders())
	if ctx.Err() != nil {
		return false
	}
	probe := &holderProbe{at: time.Now().UTC()}
	for _, name := range slices.Sorted(maps.Keys(results)) {
		h := m.describeHolder(name)
		if err := results[name]; err != nil {
			h.Error = err.Error()
		} else {
			probe.available++
		}
		probe.holders = append(probe.holders, h)
		if h.IsFailing() {
			m.Log.Warn("key holder is unavailable", "holder", name, "error", h.Error)
		}
	}
	probe.spare = probe.available - m.DB.Keys().Threshold()
	if probe.spare < 0 {
		m.Log.Error("too few key holders are available; do not restart the server, and run kith encryption status", "missing", -probe.spare)
	}
	m.holders.atRest.Store(m.assessProtection())
	m.holders.lastProbe.Store(probe)
	return !slices.ContainsFunc(probe.holders, adminapi.KeyHolder.IsFailing)
}

// CanRestart checks the key holders, and reports whether enough of them are available. The store must be encrypted.
func (m *Manager) CanRestart() bool {
	m.probeHolders()
	probe := m.holders.lastProbe.Load()
	return probe == nil || probe.spare >= 0
}

func (m *Manager) describeHolder(name string) adminapi.KeyHolder {
	settings := m.holderSettings()[name]
	h := adminapi.KeyHolder{Name: name, OnDataDisk: m.isOnDataDisk(settings), Offline: settings.Offline}
	switch {
	case settings.File != "":
		h.Type = "file"
		h.Location = settings.File
	case settings.Transit != "":
		address, _ := url.Parse(settings.Transit) // It was validated.
		h.Type = "transit"
		h.Location = address.Redacted()
	case len(settings.Command) > 0:
		h.Type = "command"
		h.Location = settings.Command[0] // The arguments may contain a secret.
	}
	return h
}

// Reload only warns about changed holders, because replacing them must be deliberate.
func (m *Manager) Reload(cfg config.Config) {
	due := m.DB.Keys() != nil && !reflect.DeepEqual(cfg.Encryption.Build(), m.holders.settings.Load().Build())
	m.holders.rewrapDue.Store(due)
	if due {
		m.Log.Warn("the changed key holders are not in effect; run kith encryption rewrap before you restart the server")
	}
}

// rewrap splits a new root key among the holders that are in the configuration file now, and starts a rotation.
// The request cannot name holders, because it could then make the server run any command.
func (m *Manager) rewrap(operator string, _ struct{}) (none adminapi.EncryptionStatus, err error) {
	if m.DB.Keys() == nil {
		return none, errStoreNotEncrypted
	}
	read, err := m.Reread()
	if err != nil {
		return none, errRewrapFailed.With(err)
	}
	next := m.Config
	next.Encryption = read.Encryption
	holders := next.KeyHolders()
	detail := fmt.Sprintf("%d of %s", holders.Threshold, strings.Join(slices.Sorted(maps.Keys(holders.ByName)), ", "))
	if err := m.Audit(operator, "encryption.rewrap", detail); err != nil {
		return none, err
	}
	if err := m.replaceHolders(next); err != nil {
		return none, err
	}
	m.Log.Info("keyring rewrapped", "holders", detail)
	m.probeHolders()
	return m.encryptionStatus()
}

func (m *Manager) replaceHolders(next config.Config) error {
	ctx, cancel := m.Draining.Context()
	defer cancel()
	m.BackupLock.Lock()
	defer m.BackupLock.Unlock()
	m.holders.mu.Lock()
	defer m.holders.mu.Unlock()
	if err := m.DB.Keys().Rewrap(ctx, next.KeyHolders()); err != nil {
		return errRewrapFailed.With(err)
	}
	m.holders.settings.Store(&next.Encryption)
	m.holders.rewrapDue.Store(false)
	m.wakeRotation()
	return nil
}

// SealSecrets encrypts any plain secrets beside an encrypted store, or warns that the store is not encrypted.
func (m *Manager) SealSecrets() error {
	if m.Config.Keyring != nil {
		if err := datadir.SealPlainSecrets(m.Config.DataDir, m.Config.Keyring); err != nil { // A full disk must not prevent startup.
			m.Log.Warn("failed to encrypt a key file; retrying at the next start", "error", err)
		}
	} else if m.Config.Encryption.Enabled {
		m.Log.Warn("the store is not encrypted; convert it with kith restore --encrypt, or replace a cluster's nodes one by one. " +
			"To keep it unencrypted, set encryption.enabled = false")
	}
	return nil
}

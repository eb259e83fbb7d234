package server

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

func (n *Node) openHolders() error {
	n.holders.settings.Store(&n.Config.Encryption)
	n.holders.atRest.Store(n.assessProtection())
	n.policies.AtRest = n.atRest
	if n.DB.Keys() == nil {
		return nil
	}
	return n.Metrics.Register(encryptionCollector{n})
}

func (n *Node) atRest() legal.AtRest {
	atRest := *n.holders.atRest.Load()
	atRest.PlaintextFiles = n.holders.plaintextFiles.Load()
	return atRest
}

// keyConfig returns n.Config with the key holders that are in effect.
func (n *Node) keyConfig() config.Config {
	cfg := n.Config
	cfg.Encryption = *n.holders.settings.Load()
	return cfg
}

// holderSettings returns the settings of the holders in effect by name, including the default holder's.
func (n *Node) holderSettings() map[string]keyring.HolderConfig {
	if configured := n.holders.settings.Load().Holders; len(configured) > 0 {
		return configured
	}
	return map[string]keyring.HolderConfig{config.DefaultHolder: {File: n.Config.DefaultKeyFile()}}
}

// assessProtection determines whether the data disk alone unlocks the keyring. It reads only local files.
func (n *Node) assessProtection() *legal.AtRest {
	keys := n.DB.Keys()
	if keys == nil {
		return &legal.AtRest{Protection: legal.NotEncrypted}
	}
	onDisk := 0
	for _, h := range n.holderSettings() {
		// The default key is still in every disk snapshot, even if the file has just been lost.
		if n.isOnDataDisk(h) || h.File == n.Config.DefaultKeyFile() && isMissing(h.File) {
			onDisk++
		}
	}
	atRest := &legal.AtRest{Protection: legal.KeyElsewhere, Threshold: keys.Threshold(), Holders: len(keys.HolderNames())}
	if onDisk >= atRest.Threshold || n.hasLeftoverKey() {
		atRest.Protection = legal.KeyOnDisk
	} else if atRest.Threshold > 1 {
		atRest.Protection = legal.KeySplit
	}
	return atRest
}

// hasLeftoverKey reports whether the default key file is still in the data directory after other holders have
// replaced it. It opens all older backups, and the keyring too if it was copied instead of moved.
func (n *Node) hasLeftoverKey() bool {
	for _, h := range n.holderSettings() {
		if h.File == n.Config.DefaultKeyFile() {
			return false
		}
	}
	return !isMissing(n.Config.DefaultKeyFile())
}

func isMissing(path string) bool {
	_, err := os.Lstat(path)
	return os.IsNotExist(err)
}

// isOnDataDisk reports whether a holder's key or token is on the data directory's file system. A command's
// credentials are unknown, and are assumed to be elsewhere.
func (n *Node) isOnDataDisk(h keyring.HolderConfig) bool {
	return onSameDisk(cmp.Or(h.File, h.TokenFile), n.Config.DataDir)
}

// onSameDisk reports whether two paths exist on one file system.
func onSameDisk(a, b string) bool {
	var statA, statB syscall.Stat_t
	return syscall.Stat(a, &statA) == nil && syscall.Stat(b, &statB) == nil && statA.Dev == statB.Dev
}

// runHolderProbes checks the key holders at startup and then periodically, until the node stops.
func (n *Node) runHolderProbes() {
	for counted := false; n.DB.Keys() != nil && n.checkRunning() == nil; {
		if !counted || n.holders.plaintextFiles.Load() { // Another node may have converted them.
			_, _, err := n.countPlaintextFiles()
			counted = err == nil || !n.Host.Sharded() // Another set may still be starting. The store reports its own read errors.
		}
		if n.probeHolders() {
			n.sleep(holderProbeInterval)
		} else {
			n.sleep(holderProbeRetry)
		}
	}
}

// probeHolders asks each holder for its share, and records and logs the result.
func (n *Node) probeHolders() (healthy bool) {
	ctx, cancel := n.untilDraining()
	defer cancel()
	n.holders.mu.Lock()
	defer n.holders.mu.Unlock()
	if err := n.DB.Keys().Repair(); err != nil {
		n.Log.Error("failed to repair the stored keyring; do not restart the server", "error", err)
	}
	results := n.DB.Keys().Probe(ctx, n.keyConfig().KeyHolders())
	if ctx.Err() != nil {
		return false
	}
	probe := &holderProbe{at: time.Now().UTC()}
	for _, name := range slices.Sorted(maps.Keys(results)) {
		h := n.describeHolder(name)
		if err := results[name]; err != nil {
			h.Error = err.Error()
		} else {
			probe.available++
		}
		probe.holders = append(probe.holders, h)
		if h.IsFailing() {
			n.Log.Warn("key holder is unavailable", "holder", name, "error", h.Error)
		}
	}
	probe.spare = probe.available - n.DB.Keys().Threshold()
	if probe.spare < 0 {
		n.Log.Error("too few key holders are available; do not restart the server, and run kith encryption status", "missing", -probe.spare)
	}
	n.holders.atRest.Store(n.assessProtection())
	n.holders.lastProbe.Store(probe)
	return !slices.ContainsFunc(probe.holders, adminapi.KeyHolder.IsFailing)
}

func (n *Node) describeHolder(name string) adminapi.KeyHolder {
	settings := n.holderSettings()[name]
	h := adminapi.KeyHolder{Name: name, OnDataDisk: n.isOnDataDisk(settings), Offline: settings.Offline}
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

// reloadHolders only warns about changed holders, because replacing them must be deliberate.
func (n *Node) reloadHolders(cfg config.Config) {
	due := n.DB.Keys() != nil && !reflect.DeepEqual(cfg.Encryption.Build(), n.holders.settings.Load().Build())
	n.holders.rewrapDue.Store(due)
	if due {
		n.Log.Warn("the changed key holders are not in effect; run kith encryption rewrap before you restart the server")
	}
}

// rewrap splits a new root key among the holders that are in the configuration file now, and starts a rotation.
// The request cannot name holders, because it could then make the server run any command.
func (o Operator) rewrap(operator string, _ struct{}) (none adminapi.EncryptionStatus, err error) {
	if o.DB.Keys() == nil {
		return none, errStoreNotEncrypted
	}
	read, err := o.Reread()
	if err != nil {
		return none, errRewrapFailed.With(err)
	}
	next := o.Config
	next.Encryption = read.Encryption
	holders := next.KeyHolders()
	detail := fmt.Sprintf("%d of %s", holders.Threshold, strings.Join(slices.Sorted(maps.Keys(holders.ByName)), ", "))
	if err := o.recordKeyChange(operator, "encryption.rewrap", detail); err != nil {
		return none, err
	}
	if err := o.replaceHolders(next); err != nil {
		return none, err
	}
	o.Log.Info("keyring rewrapped", "holders", detail)
	o.probeHolders()
	return o.encryptionStatus()
}

func (n *Node) replaceHolders(next config.Config) error {
	ctx, cancel := n.untilDraining()
	defer cancel()
	n.backups.running.Lock()
	defer n.backups.running.Unlock()
	n.holders.mu.Lock()
	defer n.holders.mu.Unlock()
	if err := n.DB.Keys().Rewrap(ctx, next.KeyHolders()); err != nil {
		return errRewrapFailed.With(err)
	}
	n.holders.settings.Store(&next.Encryption)
	n.holders.rewrapDue.Store(false)
	n.wakeRotation()
	return nil
}

// recordKeyChange writes an audit entry. In a cluster, the entry names the node, because each has its own keyring.
func (o Operator) recordKeyChange(operator, action, detail string) error {
	if o.Host.Clustered() {
		detail += " on node " + o.Console.Server.Name
	}
	return o.record(serverLog, adminapi.OperatorAction{Operator: operator, Action: action, Detail: detail})
}

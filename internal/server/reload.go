package server

import (
	"crypto/ed25519"
	"errors"
	"maps"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"kith/gateway/auth"
	"kith/internal/config"
)

// reloadSignals receives SIGHUP, which makes the node reload its configuration and the files it
// names. Each change is logged, as is each setting that is invalid or needs a restart.
type reloadSignals struct {
	signals  chan os.Signal
	terminal bool // the node stops when its terminal is closed
}

// listen subscribes to SIGHUP. If the signal was ignored, as under nohup, the node keeps running after its
// terminal closes.
func (s *reloadSignals) listen() {
	s.terminal = !signal.Ignored(syscall.SIGHUP) && hasTerminal()
	s.signals = make(chan os.Signal, 1) // Repeated signals coalesce into one reload.
	signal.Notify(s.signals, syscall.SIGHUP)
}

// hasTerminal reports whether the process has a terminal.
func hasTerminal() bool {
	f, err := os.Open("/dev/tty")
	if err != nil {
		return false
	}
	_ = f.Close() // Nothing was written.
	return true
}

// sleep waits for d, or until shutdown starts.
func (n *Node) sleep(d time.Duration) {
	select {
	case <-n.Draining:
	case <-time.After(d):
	}
}

// handleReloads handles SIGHUP until the node is stopped.
func (n *Node) handleReloads() {
	defer signal.Stop(n.reloadSignals.signals)
	for {
		select {
		case <-n.Draining:
			return
		case <-n.reloadSignals.signals:
		}
		if n.reloadSignals.terminal && !hasTerminal() {
			n.Log.Info("terminal closed; shutting down")
			if err := syscall.Kill(os.Getpid(), syscall.SIGTERM); err != nil {
				n.Failed <- err
			}
			return
		}
		n.Reload()
	}
}

// Reload applies the settings that can change without a restart. A setting that fails to apply keeps its
// old value and does not block other changes.
func (n *Node) Reload() {
	n.ReloadFailed.Store(false)
	cfg, err := n.Reread()
	if err != nil {
		// Still reread the files from the last valid configuration, so that key revocation works even when
		// the new configuration is broken.
		for line := range strings.Lines(err.Error()) {
			n.notReloaded("failed to reload the configuration", "error", strings.TrimSpace(line))
		}
		cfg = n.latest
	}
	later := settingsNeedingRestart(n.Config, cfg)
	n.latest = n.keepTenants(cfg)
	n.shown.Store(new(n.latest))
	n.restartDue.Store(&later)
	n.reloadKeys(n.latest)
	n.reloadWebhooks(n.latest)
	if err := n.setAccounts(n.latest); err != nil {
		n.notReloaded("failed to reload sign-in settings", "error", err)
	}
	n.certs.Reload(n.latest.TLS)
	n.reloadLog(n.latest.Log)
	n.logWarnings(cfg)
	for _, key := range later {
		n.Log.Warn("setting change requires a restart", "setting", key)
	}
}

func (n *Node) notReloaded(what string, details ...any) {
	n.ReloadFailed.Store(true)
	n.Log.Error(what, details...)
}

// keepTenants returns cfg with the previous settings of any tenant that was removed or lost its keys. Such
// changes require a restart: the file may be only partly written, and falling back to the server-generated
// key would lock out all users.
func (n *Node) keepTenants(cfg config.Config) config.Config {
	cfg.Tenants = maps.Clone(cfg.Tenants)
	for name, was := range n.latest.Tenants {
		now, there := cfg.Tenants[name]
		if there && (now.Keys.Set() || !was.Keys.Set()) {
			continue
		}
		if there {
			n.Log.Warn("removing a tenant's keys requires a restart", "tenant", name)
		}
		cfg.Tenants[name] = was
	}
	return cfg
}

const (
	// keySettleTime is how long key files must be unchanged before they are read, because a partly written
	// secret would look valid. Saving or copying a file takes only milliseconds.
	keySettleTime = time.Second
	// maxKeySettleWaits limits how many times a reload waits for keySettleTime.
	maxKeySettleWaits = 10
)

var errBeingWritten = errors.New("the key files keep changing; send SIGHUP again when they are complete")

// awaitKeys waits for the key files to stop changing, and returns the tenants whose files never did. It
// returns immediately if no file has changed since the last call.
func (n *Node) awaitKeys(cfg config.Config) (changing map[string]bool) {
	for range maxKeySettleWaits {
		now := cfg.KeyFileStates()
		changing = map[string]bool{}
		for tenant, state := range now {
			if state != n.keyFiles[tenant] {
				changing[tenant] = true
			}
		}
		if n.keyFiles = now; len(changing) == 0 {
			break
		}
		n.pause(keySettleTime)
	}
	return changing
}

// reloadKeys reads the keys of every tenant.
func (n *Node) reloadKeys(cfg config.Config) {
	changing := n.awaitKeys(cfg)
	cfg.DataDir = n.Config.DataDir
	same := 0
	for _, name := range slices.Sorted(maps.Keys(n.Config.Tenants)) {
		tenant, err := n.authTenant(cfg, name)
		if changing[name] {
			err = errBeingWritten
		}
		var added, gone int
		if err == nil {
			added, gone, err = n.Verifier.Replace(tenant)
		}
		switch {
		case err != nil:
			n.notReloaded("failed to reload tenant keys", "tenant", name, "error", err)
		case added+gone == 0:
			same++
		default:
			n.Log.Info("tenant keys changed; closing connections that used removed keys", "tenant", name,
				"keys", len(tenant.Keys), "new", added, "gone", gone)
		}
	}
	if same > 0 {
		n.Log.Info("tenant keys unchanged", "tenants", same)
	}
}

// authTenant returns a tenant's token verification settings.
func (n *Node) authTenant(cfg config.Config, name string) (auth.Tenant, error) {
	number, _ := n.Host.Tenant(name) // Every configured tenant is registered at startup.
	keys, err := cfg.VerifierKeys(name)
	if err == nil && n.Config.HasAccounts(name) {
		var private ed25519.PrivateKey
		if private, err = cfg.OwnKey(name); err == nil {
			keys = append(keys, auth.AccessKey(private))
		}
	}
	return auth.Tenant{Name: name, Number: number, Audience: cfg.Tenants[name].Audience, Keys: keys, Policy: n.Host.Policy(number)}, err
}

// reloadWebhooks adds, changes and removes webhooks. It skips a webhook whose check setting changed,
// because that setting is part of the policy and requires a restart.
func (n *Node) reloadWebhooks(cfg config.Config) {
	for _, name := range slices.Sorted(maps.Keys(n.Config.Tenants)) {
		hook := cfg.Tenants[name].Webhook
		if hook.Check != n.Config.Tenants[name].Webhook.Check {
			continue
		}
		changed, err := n.Webhooks.Change(name, hook)
		if err == nil {
			n.effective.change(name, func(is *config.Tenant) { is.Webhook, is.Processors = hook, cfg.Tenants[name].Processors })
		}
		switch {
		case err != nil:
			n.notReloaded("failed to reload webhook", "tenant", name, "error", err)
		case changed && !hook.Set():
			n.Log.Warn("webhook removed; events are no longer sent", "tenant", name)
		case changed:
			n.Log.Info("webhook changed", "tenant", name)
		}
	}
}

func (n *Node) reloadLog(c config.Log) {
	if level := logLevel.Level(); level != c.Level {
		logLevel.Set(c.Level)
		n.Log.Info("log level changed", "level", c.Level, "before", level)
	}
}

// settingsNeedingRestart returns the keys of changed settings that require a restart. An added or removed tenant is
// reported as the single key "tenants.NAME".
func settingsNeedingRestart(old, new config.Config) []string {
	var keys []string
	before, after := config.Flat(old), config.Flat(new)
	for _, values := range []map[string]string{before, after} {
		for key := range values {
			was, there := before[key]
			is, stays := after[key]
			parts := strings.Split(key, ".")
			of := func(c config.Config) bool { return parts[0] != "tenants" || c.Tenants[parts[1]].Profile != "" }
			switch {
			case there && stays && was == is:
			case !of(old) || !of(new):
				keys = append(keys, "tenants."+parts[1])
			case !reloadable(old, new, parts):
				keys = append(keys, key)
			}
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// reloadable reports whether a setting can change without a restart.
func reloadable(old, new config.Config, key []string) bool {
	switch key[0] {
	case "tenants":
	case "tls":
		return old.TLS.Set() == new.TLS.Set()
	default:
		return slices.Equal(key, []string{"log", "level"})
	}
	was, is := old.Tenants[key[1]], new.Tenants[key[1]]
	switch key[2] {
	case "keys", "audience", "sign_in", "processors":
		return true
	case "webhook":
		return was.Webhook.Check == is.Webhook.Check
	case "policy":
		return was.Profile != is.Profile // Report a profile change once, not for each policy key.
	}
	return false
}

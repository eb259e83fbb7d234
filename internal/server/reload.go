package server

import (
	"maps"
	"os"
	"os/signal"
	"reflect"
	"slices"
	"strings"
	"syscall"

	"kith.example/internal/config"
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
	if err == nil {
		err = n.TenantLoader.CheckConflicts(cfg)
	}
	if err != nil {
		// Still reread the files from the last valid configuration, so that key revocation works even when
		// the new configuration is broken.
		for line := range strings.Lines(err.Error()) {
			n.notReloaded("failed to reload the configuration", "error", strings.TrimSpace(line))
		}
		cfg = n.latest
	}
	cfg.Keyring = n.Config.Keyring
	later := settingsNeedingRestart(n.Config, cfg)
	n.latest = n.keepTenants(cfg)
	n.shown.Store(new(n.latest))
	n.restartDue.Store(&later)
	for _, s := range n.services {
		if s.Reload != nil {
			s.Reload(n.latest)
		}
	}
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

func (n *Node) reloadLog(cfg config.Config) {
	c := cfg.Log
	if level := logLevel.Level(); level != c.Level {
		logLevel.Set(c.Level)
		n.Log.Info("log level changed", "level", c.Level, "before", level)
	}
}

// settingsNeedingRestart returns the keys of changed settings that require a restart. An added or removed tenant is
// reported as the single key "tenants.NAME".
func settingsNeedingRestart(old, new config.Config) []string {
	old.Tenants, new.Tenants = maps.Clone(old.Tenants), maps.Clone(new.Tenants)
	for name, t := range old.Tenants { // Flattening thousands of unchanged tenants would take gigabytes.
		if reflect.DeepEqual(t, new.Tenants[name]) {
			delete(old.Tenants, name)
			delete(new.Tenants, name)
		}
	}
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
	case "encryption":
		return true // A rewrap applies it. After only a restart, the keyring would stay locked.
	case "tls":
		return old.TLS.Set() == new.TLS.Set()
	default:
		return slices.Equal(key, []string{"log", "level"})
	}
	was := old.Tenants[key[1]]
	is := new.Tenants[key[1]]
	switch key[2] {
	case "keys", "audience", "sign_in", "processors", "webhook", "callbacks":
		return true
	case "policy":
		return was.Profile != is.Profile || was.Plan != is.Plan // Report such a change once, not for each policy key.
	}
	return false
}

package cli

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"kith/gateway/auth"
)

// hangups receives SIGHUP, after which the node reads its configuration and the files in it
// again. The log has a line for each change, and for each setting that is invalid or needs a
// restart.
type hangups struct {
	signals  chan os.Signal
	terminal bool // the node stops when its terminal is closed
}

// listen starts to receive signals. With nohup, SIGHUP was ignored before, and the node does
// not stop with its terminal.
func (h *hangups) listen() {
	h.terminal = !signal.Ignored(syscall.SIGHUP) && hasTerminal()
	h.signals = make(chan os.Signal, 1) // One waiting signal is enough.
	signal.Notify(h.signals, syscall.SIGHUP)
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

// linger waits for some time, or until the node is stopped.
func (n *node) linger(d time.Duration) {
	select {
	case <-n.draining:
	case <-time.After(d):
	}
}

// reloads handles SIGHUP until the node is stopped.
func (n *node) reloads() {
	defer signal.Stop(n.hangups.signals)
	for {
		select {
		case <-n.draining:
			return
		case <-n.hangups.signals:
		}
		if n.hangups.terminal && !hasTerminal() {
			n.log.Info("the terminal was closed")
			if err := syscall.Kill(os.Getpid(), syscall.SIGTERM); err != nil {
				n.failed <- err
			}
			return
		}
		n.reload()
	}
}

// reload applies the settings that can change while the node runs. If one of them is invalid,
// it keeps its old value, and the others change.
func (n *node) reload() {
	n.reloadFailed.Store(false)
	config, err := n.reread()
	if err != nil {
		// The files in the last valid configuration are still read again, so that removed keys
		// become invalid in any case.
		for line := range strings.Lines(err.Error()) {
			n.notReloaded("the configuration was not changed because it has an error", "error", strings.TrimSpace(line))
		}
		config = n.latest
	}
	later := laterSettings(n.config, config)
	n.latest = n.keepTenants(config)
	n.shown.Store(new(n.latest))
	n.restartDue.Store(&later)
	n.reloadKeys(n.latest)
	n.reloadWebhooks(n.latest)
	if err := n.setAccounts(n.latest); err != nil {
		n.notReloaded("the settings for sign-in were not changed because of an error", "error", err)
	}
	n.certs.Reload(n.latest.TLS)
	n.reloadLog(n.latest.Log)
	for _, key := range later {
		n.log.Warn("a changed setting takes effect after a restart", "setting", key)
	}
}

func (n *node) notReloaded(what string, details ...any) {
	n.reloadFailed.Store(true)
	n.log.Error(what, details...)
}

// keepTenants returns a configuration in which tenants that were removed, or whose keys were,
// are unchanged until a restart. The file may be half written, and with the server's own key
// instead nobody could connect.
func (n *node) keepTenants(config Config) Config {
	config.Tenants = maps.Clone(config.Tenants)
	for name, was := range n.latest.Tenants {
		now, there := config.Tenants[name]
		if there && (now.Keys.any() || !was.Keys.any()) {
			continue
		}
		if there {
			n.log.Warn("the keys of a tenant were removed from the configuration; that takes effect after a restart", "tenant", name)
		}
		config.Tenants[name] = was
	}
	return config
}

const (
	// keyRest is how long files with keys must not have changed before they are read, because
	// half of a secret would be accepted, too. 1 s: an editor or a copy takes milliseconds.
	keyRest = time.Second
	// maxKeyRests bounds the number of such waits.
	maxKeyRests = 10
)

// errBeingWritten is for files with keys that keep changing.
var errBeingWritten = errors.New("its files keep changing; send SIGHUP again when they are complete")

// awaitKeys waits until no file with keys is being written, and returns the tenants whose
// files still change. It does not wait if no file has changed since the last time.
func (n *node) awaitKeys(config Config) (changing map[string]bool) {
	for range maxKeyRests {
		now := config.keyFileStates()
		changing = map[string]bool{}
		for tenant, state := range now {
			if state != n.keyFiles[tenant] {
				changing[tenant] = true
			}
		}
		if n.keyFiles = now; len(changing) == 0 {
			break
		}
		n.pause(keyRest)
	}
	return changing
}

// keyFileStates returns the times and sizes of the files with keys of each tenant.
func (c Config) keyFileStates() map[string]string {
	all := map[string]string{}
	for name, t := range c.Tenants {
		for _, path := range []string{t.Keys.EdDSA, t.Keys.RS256, t.Keys.ES256, t.Keys.HS256, t.Keys.JWKS} {
			if info, err := os.Stat(path); err == nil {
				all[name] += fmt.Sprintln(path, info.ModTime().UnixNano(), info.Size())
			}
		}
	}
	return all
}

// reloadKeys reads the keys of every tenant.
func (n *node) reloadKeys(config Config) {
	changing := n.awaitKeys(config)
	config.DataDir = n.config.DataDir
	same := 0
	for _, name := range slices.Sorted(maps.Keys(n.config.Tenants)) {
		tenant, err := n.authTenant(config, name)
		if changing[name] {
			err = errBeingWritten
		}
		var added, gone int
		if err == nil {
			added, gone, err = n.keys.Replace(tenant)
		}
		switch {
		case err != nil:
			n.notReloaded("the keys of a tenant were not changed because of an error", "tenant", name, "error", err)
		case added+gone == 0:
			same++
		default:
			n.log.Info("the keys of a tenant have changed; connections that used removed keys are closed", "tenant", name,
				"keys", len(tenant.Keys), "new", added, "gone", gone)
		}
	}
	if same > 0 {
		n.log.Info("the keys were read again and have not changed", "tenants", same)
	}
}

// authTenant returns the data that is needed to verify the tokens of a tenant.
func (n *node) authTenant(config Config, name string) (auth.Tenant, error) {
	number, _ := n.host.Tenant(name) // All tenants got one at the start.
	keys, err := config.VerifierKeys(name)
	if err == nil && n.config.hasAccounts(name) {
		var private ed25519.PrivateKey
		if private, err = config.ownKey(name); err == nil {
			keys = append(keys, auth.AccessKey(private))
		}
	}
	return auth.Tenant{Name: name, Number: number, Audience: config.Tenants[name].Audience, Keys: keys, Policy: n.host.Policy(number)}, err
}

// reloadWebhooks adds, changes and removes webhooks. Whether a webhook checks messages is a part of
// the policy, so if that has changed, the webhook needs a restart.
func (n *node) reloadWebhooks(config Config) {
	for _, name := range slices.Sorted(maps.Keys(n.config.Tenants)) {
		hook := config.Tenants[name].Webhook
		if hook.Check != n.config.Tenants[name].Webhook.Check {
			continue
		}
		changed, err := n.outbound.Change(name, hook)
		if err == nil {
			n.inForce.change(name, func(is *Tenant) { is.Webhook, is.Processors = hook, config.Tenants[name].Processors })
		}
		switch {
		case err != nil:
			n.notReloaded("the webhook of a tenant was not changed because of an error", "tenant", name, "error", err)
		case changed && !hook.Set():
			n.log.Warn("the webhook of a tenant was removed; its events are no longer sent", "tenant", name)
		case changed:
			n.log.Info("the webhook of a tenant has changed", "tenant", name)
		}
	}
}

func (n *node) reloadLog(c Log) {
	if level := logLevel.Level(); level != c.Level {
		logLevel.Set(c.Level)
		n.log.Info("the log level has changed", "level", c.Level, "before", level)
	}
}

// laterSettings returns the changed settings that need a restart. For a tenant that was added
// or removed it returns only the tenant.
func laterSettings(old, new Config) []string {
	var keys []string
	before, after := flat(old), flat(new)
	for _, values := range []map[string]string{before, after} {
		for key := range values {
			was, there := before[key]
			is, stays := after[key]
			parts := strings.Split(key, ".")
			of := func(c Config) bool { return parts[0] != "tenants" || c.Tenants[parts[1]].Profile != "" }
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

// reloadable reports whether reload can change a setting.
func reloadable(old, new Config, key []string) bool {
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
		return was.Profile != is.Profile // If the profile has changed, that is reported instead of each key.
	}
	return false
}

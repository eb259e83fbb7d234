package server

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"kith.example/actors/policy"
	"kith.example/gateway/adminapi"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/internal/monitor"
	"kith.example/internal/service/console"
	"kith.example/web"
)

// openConsole creates the operator console. Call it after all metrics are registered.
func (n *Node) openConsole(socket string) adminapi.Console {
	machine, _ := os.Hostname() // The name is only for display.
	n.shown.Store(new(n.Config))
	n.Console = &console.Console{
		Server: console.Server{
			Name:     cmp.Or(n.Config.Cluster.Name, machine),
			Version:  Version,
			Started:  time.Now().UTC(),
			Profiles: policy.ProfileNames(),
			Socket:   socket,
			Mailbox:  n.Config.Mailbox != nil,
		},
		Host:          n.Host,
		Admin:         n.Operator,
		Notices:       n.Notices,
		Log:           n.recentLog,
		Webhooks:      n.Webhooks,
		Backups:       n.backups.Status,
		Settings:      n.settings,
		SignIn:        n.SignIn,
		Mailbox:       n.Config.Mailbox,
		Monitor:       monitor.Open(filepath.Join(n.Config.DataDir, datadir.FiguresFile), n.Metrics, n.Log, time.Now),
		Diagnostics:   n.diagnostics.Totals,
		FlushAdCounts: n.sponsored.Flush,
		DiskRoom:      n.Files.DiskRoom,
		RouteURL:      n.routeURL,
	}
	n.Console.RegisterRPCs()
	n.monitor.Store(n.Console.Monitor)
	handlers := n.Console.Handlers()
	maps.Copy(handlers, n.Operator.Handlers())
	checks := n.newDoctor()
	handlers["doctor"] = adminapi.JSONHandler(checks.Diagnose)
	handlers["policy/check"] = adminapi.JSONHandler(checks.CheckPolicy)
	return adminapi.Console{Files: web.Console(), Handlers: handlers, Now: monotonicNow}
}

// Notices returns the current health, security, backup, configuration and cluster problems.
func (n *Node) Notices() (all []monitor.Notice) {
	for _, check := range n.readinessChecks() {
		if err := check.Ready(); err != nil {
			all = append(all, monitor.Notice{What: "Health check “" + check.Name + "” is failing", Why: "Error: " + err.Error() + ".", Page: "log"})
		}
	}
	all = slices.Concat(
		all,
		n.intrusionNotices(),
		n.encryption.Notices(),
		n.encryption.KeyReminderNotices(),
		n.backups.DestinationNotices(),
		n.backups.Notices(),
		n.relayNotices(),
	)
	if n.ReloadFailed.Load() {
		all = append(all, monitor.Notice{What: "Some changed settings are not in effect", Why: "The last reload (SIGHUP) failed to apply " +
			"them. See the log for details.", Page: "configuration"})
	}
	if later := n.restartDue.Load(); later != nil && len(*later) > 0 {
		all = append(all, monitor.Notice{What: "Some changed settings need a restart", Why: strings.Join(*later, ", "), Page: "configuration"})
	}
	for _, warning := range n.Host.Status().Warnings {
		what, why, _ := strings.Cut(warning, ". ")
		all = append(all, monitor.Notice{What: strings.TrimSuffix(what, "."), Why: why, Page: "cluster"})
	}
	return slices.Concat(all, n.fileStore.Notices(), n.personalIDNotices())
}

// urlPath matches a URL's path and query for redaction, because some webhook URLs embed a secret.
var urlPath = regexp.MustCompile(`(://[^/?"]+)[/?].*"`)

// maxListedTenants limits the tenants on the console's configuration page. Each has hundreds of settings.
const maxListedTenants = 100

// withListedTenants returns c with only its first maxListedTenants tenants.
func withListedTenants(c config.Config) config.Config {
	if names := slices.Sorted(maps.Keys(c.Tenants)); len(names) > maxListedTenants {
		c.Tenants = maps.Clone(c.Tenants)
		maps.DeleteFunc(c.Tenants, func(name string, _ config.Tenant) bool { return name >= names[maxListedTenants] })
	}
	return c
}

// settings returns each setting's current value, along with any change that requires a restart.
func (n *Node) settings() (all []console.Setting) {
	first, latest := withListedTenants(n.Config), withListedTenants(*n.shown.Load())
	latest.Encryption = n.encryption.KeyConfig().Encryption
	var profiles []string
	for name, t := range first.Tenants {
		profiles = append(profiles, "tenants."+name+".profile="+t.Profile)
	}
	plain, _ := config.Load(config.Flags{Set: profiles}, nil) // The profiles were already validated.
	started := config.Flat(first)
	read := config.Flat(latest)
	defaults := config.Flat(plain)
	keys := slices.AppendSeq(slices.Collect(maps.Keys(started)), maps.Keys(read))
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		s := console.Setting{Key: key, Value: started[key]}
		parts := strings.Split(key, ".")
		ofTenant := parts[0] == "tenants"
		ofPolicy := ofTenant && parts[2] == "policy"
		switch {
		case !ofPolicy && (!ofTenant || n.Config.Tenants[parts[1]].Profile != "") && reloadable(n.Config, latest, parts):
			s.Value = read[key]
		case read[key] != s.Value:
			s.Next = read[key]
		}
		if defaults[key] != s.Value {
			s.Default = cmp.Or(defaults[key], `""`)
		}
		if strings.HasSuffix(key, ".url") {
			s.Value = urlPath.ReplaceAllString(s.Value, `$1/…"`)
			s.Next = urlPath.ReplaceAllString(s.Next, `$1/…"`)
		}
		if ofPolicy {
			s.About = parts[3] + " " + policy.KeyOf(parts[3]).About
		}
		all = append(all, s)
	}
	return all
}

package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"kith/actors/entity"
	"kith/gateway/console"
	"kith/gateway/httpapi"
	"kith/gateway/monitor"
	"kith/web"
)

// ConsoleCmd prints a link to the console.
type ConsoleCmd struct {
	AdminFlags

	SignOut bool `help:"Instead, end all links and sign everybody out of the console."`
}

// Help is what `kith console --help` says below its first line.
func (ConsoleCmd) Help() string {
	return `Examples:

  kith console
  xdg-open "$(kith console)"
  ssh -L 8002:127.0.0.1:8002 HOST      from another machine; then run kith console there, and open the link here

Only root and the user who runs the server get a link. It works once, within five minutes, and signs that browser
in for twelve hours or until the server restarts. The console shows no messages, and records each look at people.`
}

// Run prints the link.
func (c *ConsoleCmd) Run() error { return c.run(os.Stdout) }

func (c *ConsoleCmd) run(out io.Writer) error {
	var link httpapi.ConsoleLink
	address, err := c.address()
	if err == nil {
		err = c.ask(context.Background(), http.MethodPost, "/admin/console", httpapi.ConsoleRequest{Sudo: os.Getenv("SUDO_USER"), SignOut: c.SignOut}, &link)
	}
	switch {
	case err != nil:
	case c.SignOut:
		_, err = fmt.Fprintln(out, "everybody is signed out of the console")
	case onTerminal(out):
		_, err = fmt.Fprintf(out, "Open this before %s, on this machine or through an SSH tunnel. It works once.\n\n  http://%s%s\n\n", link.Until.Local().Format("15:04"), address, link.Path)
	default:
		_, err = fmt.Fprintf(out, "http://%s%s\n", address, link.Path)
	}
	return err
}

// figuresFile is where the charts are kept, in the data folder.
const figuresFile = "figures.json"

// keeping returns a logger whose latest lines are also kept for the console.
func keeping(log *slog.Logger) (*slog.Logger, *monitor.Log) {
	kept := &monitor.Log{}
	options := &slog.HandlerOptions{Level: &logLevel, ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Value.Kind() == slog.KindDuration {
			return slog.String(a.Key, a.Value.String())
		}
		return a
	}}
	return slog.New(slog.NewMultiHandler(log.Handler(), slog.NewJSONHandler(kept, options))), kept
}

// openConsole is called when all metrics are registered.
func (n *node) openConsole(socket string) httpapi.Console {
	machine, _ := os.Hostname() // It is only shown.
	n.shown.Store(new(n.config))
	n.console = &console.Console{
		Server: console.Server{
			Name: machine, Version: version, Started: time.Now().UTC(), Tenants: slices.Sorted(maps.Keys(n.config.Tenants)), Socket: socket, Mailbox: n.config.Mailbox != nil,
		},
		Host: n.host, Admin: operator{n}, Notices: n.notices, Log: n.logged, Webhooks: n.outbound, BackupDir: n.backups, Settings: n.settings, Mailbox: n.config.Mailbox,
		Monitor: monitor.Open(filepath.Join(n.config.DataDir, figuresFile), n.metrics, n.log, time.Now),
	}
	return httpapi.Console{Files: web.Console(), Questions: n.console.Questions(), Now: steady}
}

// notices returns what is wrong with the process and its configuration.
func (n *node) notices() (all []monitor.Notice) {
	for _, check := range n.checks() {
		if err := check.Ready(); err != nil {
			all = append(all, monitor.Notice{What: "The check “" + check.Name + "” fails", Why: "It says: " + err.Error() + ".", Page: "log"})
		}
	}
	if n.backupFailed.Load() {
		all = append(all, monitor.Notice{What: "The last backup has failed", Why: "The log says why.", Page: "log"})
	}
	if n.reloadFailed.Load() {
		all = append(all, monitor.Notice{What: "Some changed settings are not in effect", Why: "They had an error at the last SIGHUP. The log names them.", Page: "configuration"})
	}
	if later := n.restartDue.Load(); later != nil && len(*later) > 0 {
		all = append(all, monitor.Notice{What: "Some changed settings need a restart", Why: strings.Join(*later, ", "), Page: "configuration"})
	}
	return append(all, n.remains()...)
}

// urlPath finds what follows the host of an address. Some webhooks have their secret there.
var urlPath = regexp.MustCompile(`(://[^/?"]+)[/?].*"`)

// settings returns the configuration that is in effect, and what waits for a restart.
func (n *node) settings() (all []console.Setting) {
	latest := *n.shown.Load()
	var profiles []string
	for name, t := range n.config.Tenants {
		profiles = append(profiles, "tenants."+name+".profile="+t.Profile)
	}
	plain, _ := Load(ConfigFlags{Set: profiles}, nil) // It has only profiles that the server has accepted.
	started, read, defaults := flat(n.config), flat(latest), flat(plain)
	keys := slices.AppendSeq(slices.Collect(maps.Keys(started)), maps.Keys(read))
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		s, parts := console.Setting{Key: key, Value: started[key]}, strings.Split(key, ".")
		ofTenant := parts[0] == "tenants"
		ofPolicy := ofTenant && parts[2] == "policy"
		switch {
		case !ofPolicy && (!ofTenant || n.config.Tenants[parts[1]].Profile != "") && reloadable(n.config, latest, parts):
			s.Value = read[key]
		case read[key] != s.Value:
			s.Next = read[key]
		}
		if defaults[key] != s.Value {
			s.Default = cmp.Or(defaults[key], `""`)
		}
		if strings.HasSuffix(key, ".url") {
			s.Value, s.Next = urlPath.ReplaceAllString(s.Value, `$1/…"`), urlPath.ReplaceAllString(s.Next, `$1/…"`)
		}
		if ofPolicy {
			s.About = parts[3] + " " + entity.PolicyKeyOf(parts[3]).About
		}
		all = append(all, s)
	}
	return all
}

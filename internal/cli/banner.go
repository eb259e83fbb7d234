package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"kith.example/actors/entity"
	"kith.example/gateway/socket"
	"kith.example/internal/config"
	"kith.example/internal/server"
	"kith.example/internal/service/signin"
)

// demoUsers are the demo users for trying out a new server.
var demoUsers = []string{"ann", "bob", "cat"}

// banner holds the addresses that a node prints when it is ready.
type banner struct {
	WebSocket string `json:"websocket"`
	TCP       string `json:"tcp,omitempty"`
	HTTP      string `json:"http"`
	Internal  string `json:"internal"`
	Relay     string `json:"relay,omitempty"` // empty with an external TURN server

	KeyReminder string `json:"key_reminder,omitempty"`
	// AdminLinks maps the name of each tenant that awaits its first admin to a one-time invitation.
	AdminLinks map[string]string `json:"admin_links,omitempty"`

	operator string // path of the operator socket
}

// printBanner announces that the node is ready. It prints sign-in links only if out is a terminal and the
// server is not public. Otherwise it prints the listener addresses and the command that creates a link.
func (c *ServeCmd) printBanner(out io.Writer, n *server.Node) error {
	w := banner{
		WebSocket: n.WebSocketURL(),
		HTTP:      n.HTTPURL(),
		Internal:  "http://" + n.InternalPort.Addr().String(),
		Relay:     n.Calls.Addr(),
		operator:  n.OperatorSocket.Addr().String(),
	}
	if addr := n.Socket.Addr(socket.Stream); addr != nil {
		w.TCP = n.Config.URLOf("tcp", addr.String())
	}
	w.KeyReminder = n.Config.KeyReminder()
	if c.temporary && w.KeyReminder != "" && len(n.Config.Encryption.Holders) == 0 {
		w.KeyReminder = "Encryption key: " + n.Config.DefaultKeyFile() + " (deleted on exit; copy it if you keep a backup)"
	}
	w.AdminLinks = n.Operator.FirstAdminLinks()
	if c.JSON {
		return json.NewEncoder(out).Encode(w)
	}
	if _, err := io.WriteString(out, reminderText(w.KeyReminder)); err != nil {
		return err
	}
	links := signInLinks(n, out, demoUsers...)
	if links == "" {
		hints := cmp.Or(adminLinksText(w.AdminLinks), c.signInHint(n.Config))
		if n.Config.Mailbox != nil {
			hints += codesHint(w.HTTP)
		}
		return w.print(out, tenantSummary(n)+hints)
	}
	if n.Config.Mailbox != nil && n.Config.HasAccounts(demoTenant(n, out)) {
		links += "\nOr sign up at " + n.SignInURL() + " with any email address. The code will appear here.\n"
	}
	_, err := fmt.Fprintf(out, "\nKith is ready. Open each link in its own browser tab to sign in as that user:\n\n%s\n%s\n"+
		"%sPress Ctrl-C to stop.\n",
		links, tenantSummary(n)+adminLinksText(w.AdminLinks), c.suggestions(n.Config, demoTenant(n, out)))
	return err
}

// tenantSummary returns a line with the profile and public URL of each tenant, and a link to the documentation.
func tenantSummary(n *server.Node) string {
	var lines strings.Builder
	names := n.Config.ChatTenants()
	for _, name := range names {
		fmt.Fprintf(&lines, "Tenant %s, profile %s: %s\n", name, n.Config.Tenants[name].Profile, n.PublicURL(name))
	}
	if n.Config.HasPlatform() && n.Config.Web {
		fmt.Fprintf(&lines, "Developer portal: %s/developers\n", n.PublicURL(config.DevelopersTenant))
	}
	if n.Config.Docs {
		fmt.Fprintf(&lines, "API reference and tutorial: %s/docs\n", n.PublicURL(names[0]))
	}
	return lines.String()
}

func adminLinksText(links map[string]string) string {
	var text strings.Builder
	for _, tenant := range slices.Sorted(maps.Keys(links)) {
		fmt.Fprintf(&text, "\nOpen this one-time link to sign up as the admin of %s:\n\n  %s\n", tenant, links[tenant])
	}
	return text.String()
}

// signInHint returns a line with the command that prints a sign-in link, or "" if that command would fail.
func (c *ServeCmd) signInHint(cfg config.Config) string {
	tenant := firstOwnKeyTenant(cfg)
	if tenant == "" || !cfg.Web {
		return ""
	}
	return "To get a sign-in link, run: kith token ann --link" + c.tokenFlags(cfg, tenant) + "\n"
}

func codesHint(baseURL string) string { return "Sign-up codes: " + baseURL + signin.MailboxPath + "\n" }

// suggestions returns lines with commands to run in another terminal.
func (c *ServeCmd) suggestions(cfg config.Config, tenant string) string {
	flags := c.tokenFlags(cfg, tenant)
	if cfg.ClockSpeed > 1 { // The tokens of `kith examples` would expire too soon.
		return "More users:    kith token NAME --link" + flags + "\nNew links work until the server's clock is more than --ttl " +
			"ahead of real time.\n"
	}
	return "More users:    kith token NAME --link" + flags + "\nAPI examples:  kith examples" + flags + "\n"
}

// tokenFlags returns the flags that `kith token` needs to issue a token for this node.
func (c *ServeCmd) tokenFlags(cfg config.Config, tenant string) string {
	flags := ""
	add := func(flag, prefix, value string) {
		if value != "" {
			flags += " " + flag + " " + shellQuote(prefix+value)
		}
	}
	add("--config", "", c.File)
	add("--data-dir", "", c.DataDir)
	for _, setting := range c.Set {
		add("--set", "", setting)
	}
	add("--set", "listen.ws=", c.ListenWS)
	add("--set", "listen.http=", c.ListenHTTP)
	if len(cfg.ChatTenants()) > 1 {
		add("--tenant", "", tenant)
	}
	if t := cfg.Tenants[tenant]; cfg.ClockSpeed > 1 { // The command uses the machine's clock, so the token needs a long TTL.
		add("--set", "tenants."+tenant+".profile=", t.Profile)
		add("--ttl", "", config.DurationText(entity.TokenMaxTTL.Of(&t.Policy)))
	}
	return flags
}

var plainWord = regexp.MustCompile(`^[\w./:=,@+-]+$`)

// shellQuote quotes text, if necessary, as a single shell word.
func shellQuote(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

func (b *banner) print(out io.Writer, footer string) error {
	tcp := b.TCP
	if tcp == "" {
		tcp = "disabled (enable with --listen-tcp)"
	}
	relay := "external (calls.turn_urls)"
	if b.Relay != "" {
		relay = b.Relay + "   (UDP and TCP)"
	}
	_, err := fmt.Fprintf(out, `
Kith is ready (version %s).

  WebSocket   %s
  Raw TCP     %s
  HTTP        %s
  Call relay  %s
  Internal    %s   (/healthz /readyz /version)
  Operator    %s   (and /metrics /debug/pprof/)

%s`, server.Version, b.WebSocket, tcp, b.HTTP, relay, b.Internal, b.operator, footer)
	return err
}

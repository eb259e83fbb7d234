package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"strings"
	"time"

	"kith.example/gateway/adminapi"
	"kith.example/internal/config"
)

// TenantCmd manages the tenants of a running server.
type TenantCmd struct {
	Create  TenantCreateCmd  `cmd:"" help:"Create a tenant. Its client secret is shown only once."`
	List    TenantListCmd    `cmd:"" help:"List all tenants."`
	Set     TenantSetCmd     `cmd:"" help:"Change a tenant's settings."`
	Usage   TenantUsageCmd   `cmd:"" help:"Show a tenant's quotas and daily usage."`
	Secret  TenantSecretCmd  `cmd:"" help:"Replace a tenant's client secret."`
	Suspend TenantSuspendCmd `cmd:"" help:"Disconnect a tenant's users and reject its requests."`
	Resume  TenantResumeCmd  `cmd:"" help:"End a tenant's suspension."`
	Delete  TenantDeleteCmd  `cmd:"" help:"Permanently delete a tenant and all its data."`

	Callback CallbackCmd `cmd:"" help:"Manage a tenant's pre-send and post-send callbacks."`
}

// Help returns the detailed help for `kith tenant`.
func (TenantCmd) Help() string {
	return `Examples:

  kith tenant create acme
  kith token ann --tenant acme --link

A tenant is an isolated app with its own users and settings. These commands need no restart, and work on any node
of a cluster. They cannot change the tenants in the configuration file.`
}

// TenantFlags are shared by the `kith tenant` commands.
type TenantFlags struct {
	AdminFlags

	JSON bool `name:"json" help:"Print the result as one line of JSON."`
}

// TenantCreateCmd creates a tenant.
type TenantCreateCmd struct {
	TenantFlags

	Name    string `arg:"" help:"Name of the tenant: up to 32 lowercase letters, digits and hyphens."`
	Org     string `placeholder:"ORG" help:"Organization in the app key ORG#APP. Default: the tenant's name."`
	App     string `placeholder:"APP" help:"App in the app key ORG#APP. Default: the tenant's name."`
	Profile string `placeholder:"PROFILE" help:"Policy profile. Default: standard."`
	Plan    string `placeholder:"PLAN" help:"One of the plans in the configuration. Default: none, so there are no quotas."`
}

// Help returns the detailed help for `kith tenant create`.
func (TenantCreateCmd) Help() string {
	return `Examples:

  kith tenant create acme
  kith tenant create shop --org acme --app shop --profile easemob --json

The client secret is a server key with all scopes.`
}

// Run implements `kith tenant create`.
func (c *TenantCreateCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its output as an argument.
func (c *TenantCreateCmd) Execute(out io.Writer) error {
	cfg, err := c.cfg()
	if err != nil {
		return err
	}
	// The server may not have read this version of the file, and would fail at its next start.
	if _, ok := cfg.Tenants[c.Name]; ok && config.IsSet("tenants", c.configFlags(), os.Environ()) {
		return codedError{fmt.Errorf("the tenant %s already exists in the configuration file; choose another name", c.Name), exitRefused}
	}
	return c.issue(out, "create", adminapi.CreateTenantRequest{Tenant: c.Name, Org: c.Org, App: c.App, Profile: c.Profile, Plan: c.Plan})
}

// TenantListCmd lists tenants.
type TenantListCmd struct{ TenantFlags }

// Help returns the detailed help for `kith tenant list`.
func (TenantListCmd) Help() string {
	return `Examples:

  kith tenant list
  kith tenant list --json

The JSON output includes the settings of stored tenants, without secrets.`
}

// Run implements `kith tenant list`.
func (c *TenantListCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its output as an argument.
func (c *TenantListCmd) Execute(out io.Writer) error {
	var all adminapi.Tenants
	for more := true; more; more = all.Next != "" {
		var page adminapi.Tenants
		if err := c.call(context.Background(), http.MethodPost, "/admin/tenants", adminapi.TenantsRequest{After: all.Next}, &page); err != nil {
			return err
		}
		page.Tenants = append(all.Tenants, page.Tenants...)
		all = page
	}
	if c.JSON {
		return printJSON(out, all)
	}
	return printTable(out, all.Tenants, "no tenants", "NAME\tSOURCE\tPROFILE\tPLAN\tAPP KEY\tCREATED\tSTATE", func(t adminapi.Tenant) []string {
		return []string{t.Tenant, t.Source, t.Profile, cmp.Or(t.Plan, "-"), cmp.Or(t.AppKey, "-"), localTime(t.Created, "-"), tenantState(t)}
	})
}

// TenantSetCmd changes a tenant's settings.
type TenantSetCmd struct {
	TenantFlags

	Name     string   `arg:"" help:"Name of the tenant."`
	Settings []string `arg:"" name:"key=value" sep:"none" help:"Settings to change."`
}

// Help returns the detailed help for `kith tenant set`.
func (TenantSetCmd) Help() string {
	return `Examples:

  kith tenant set acme plan=pro
  kith tenant set acme policy.edit_window=1h
  kith tenant set acme policy.edit_window=
  kith tenant set acme webhook.url=https://acme.example/hook webhook.secret=@secret.txt

An empty value restores the default. KEY=@FILE reads the value from a file. Use it for secrets, because command
lines are visible to other users. If any setting is invalid, nothing changes.`
}

// Run implements `kith tenant set`.
func (c *TenantSetCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its output as an argument.
func (c *TenantSetCmd) Execute(out io.Writer) error {
	req := adminapi.SetTenantRequest{Tenant: c.Name, Settings: map[string]string{}}
	size := 0
	for i, pair := range c.Settings {
		key, value, ok := strings.Cut(pair, "=")
		if !ok || key == "" {
			return usage(fmt.Sprintf("setting %d must have the form KEY=VALUE, such as policy.edit_window=1h", i+1))
		}
		if file, ok := strings.CutPrefix(value, "@"); ok {
			text, err := config.ReadBounded(file)
			if err != nil {
				return fmt.Errorf("read the value of %s: %w", key, err)
			}
			value = strings.TrimSpace(string(text))
			if value == "" {
				return usage(fmt.Sprintf("%s is empty; to remove the setting, use %s=", file, key))
			}
		}
		req.Settings[key] = value
		size = size + len(key) + len(value)
	}
	if size > config.MaxStoredSettingsBytes {
		return usage(fmt.Sprintf("the settings are %d bytes long; the limit is %d", size, config.MaxStoredSettingsBytes))
	}
	return c.change(out, "set", req, func(adminapi.Tenant) string { return "updated" })
}

// TenantSecretCmd replaces a tenant's client secret.
type TenantSecretCmd struct {
	TenantFlags

	Name  string `arg:"" help:"Name of the tenant."`
	After string `help:"Keep earlier secrets valid for this long, such as 24h. Default: revoke them immediately."`
}

// Help returns the detailed help for `kith tenant secret`.
func (TenantSecretCmd) Help() string {
	return `Examples:

  kith tenant secret acme
  kith tenant secret acme --after 24h

User tokens and the keys from kith key create stay valid.`
}

// Run implements `kith tenant secret`.
func (c *TenantSecretCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its output as an argument.
func (c *TenantSecretCmd) Execute(out io.Writer) error {
	grace, ok := config.ParseDuration(cmp.Or(c.After, "0s"))
	if !ok || grace > math.MaxUint32*time.Second {
		return usage(c.After + " is not a valid duration; use a value such as 30m, 24h or 90d")
	}
	return c.issue(out, "secret", adminapi.TenantSecretRequest{Tenant: c.Name, Seconds: uint32(math.Ceil(grace.Seconds()))})
}

// TenantSuspendCmd suspends a tenant.
type TenantSuspendCmd struct {
	TenantFlags

	Name string `arg:"" help:"Name of the tenant."`
}

// Help returns the detailed help for `kith tenant suspend`.
func (TenantSuspendCmd) Help() string {
	return "Examples:\n\n  kith tenant suspend acme\n\nA tenant that stays suspended for 183 days is deleted."
}

// Run implements `kith tenant suspend`.
func (c *TenantSuspendCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its output as an argument.
func (c *TenantSuspendCmd) Execute(out io.Writer) error {
	return c.change(out, "suspend", adminapi.TenantRequest{Tenant: c.Name}, tenantState)
}

// TenantResumeCmd ends a tenant's suspension.
type TenantResumeCmd struct {
	TenantFlags

	Name string `arg:"" help:"Name of the tenant."`
}

// Help returns the detailed help for `kith tenant resume`.
func (TenantResumeCmd) Help() string {
	return "Examples:\n\n  kith tenant resume acme\n\nThe tenant's unexpired tokens and keys work again."
}

// Run implements `kith tenant resume`.
func (c *TenantResumeCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its output as an argument.
func (c *TenantResumeCmd) Execute(out io.Writer) error {
	return c.change(out, "resume", adminapi.TenantRequest{Tenant: c.Name}, tenantState)
}

// TenantDeleteCmd deletes a tenant.
type TenantDeleteCmd struct {
	TenantFlags

	Name string `arg:"" help:"Name of the tenant."`
	Yes  bool   `help:"Confirm the deletion. Required."`
}

// Help returns the detailed help for `kith tenant delete`.
func (TenantDeleteCmd) Help() string {
	return `Examples:

  kith tenant delete acme --yes

Deleting a tenant cannot be undone, even by restoring a backup. Its tokens and keys stop working and its name can be
reused immediately. Its data is deleted in the background.`
}

// Run implements `kith tenant delete`.
func (c *TenantDeleteCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its output as an argument.
func (c *TenantDeleteCmd) Execute(out io.Writer) error {
	if !c.Yes {
		return usage(fmt.Sprintf("this permanently deletes %s with all its users, messages and files; add --yes to confirm", printable(c.Name)))
	}
	return c.change(out, "delete", adminapi.TenantRequest{Tenant: c.Name}, tenantState)
}

// issue sends a request that returns credentials, and prints them.
func (f *TenantFlags) issue(out io.Writer, action string, req any) error {
	var c adminapi.TenantCredentials
	if err := f.call(context.Background(), http.MethodPost, "/admin/tenants/"+action, req, &c); err != nil {
		return err
	}
	if f.JSON {
		return printJSON(out, c)
	}
	_, err := fmt.Fprintf(out,
		"Tenant:         %s\nApp key:        %s\nClient ID:      %s\nClient secret:  %s\n\nSave the secret now. It is not shown again.\n",
		c.Tenant, c.AppKey, c.ClientID, c.ClientSecret)
	return err
}

// change sends a request that returns a tenant, and prints the result.
func (f *TenantFlags) change(out io.Writer, action string, req any, result func(adminapi.Tenant) string) error {
	var t adminapi.Tenant
	if err := f.call(context.Background(), http.MethodPost, "/admin/tenants/"+action, req, &t); err != nil {
		return err
	}
	if f.JSON {
		return printJSON(out, t)
	}
	_, err := fmt.Fprintf(out, "Tenant %s is %s.\n", t.Tenant, result(t))
	return err
}

func tenantState(t adminapi.Tenant) string {
	state := t.State
	if !t.DeleteAt.IsZero() {
		state += " (deletion on " + t.DeleteAt.Local().Format(time.DateOnly) + ")"
	}
	if t.Problem != "" {
		state += ", but not served: " + printable(t.Problem)
	}
	return state
}

// tenantOrDefault returns name, or the only configured tenant if name is empty. Only the server knows
// whether a name belongs to a stored tenant.
func tenantOrDefault(cfg config.Config, name string) (string, error) {
	if name != "" {
		return name, nil
	}
	return cfg.TenantNamed("")
}

package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"kith/gateway/httpapi"
	"kith/gateway/signin"
)

// The values of Tenant.Accounts.
const (
	ownAccounts  = "own"
	kithAccounts = "kith"
)

func (t Tenant) checkAccounts(k *checker, key string) {
	switch {
	case t.Accounts != "" && t.Accounts != ownAccounts && t.Accounts != kithAccounts:
		k.refuse("%s.accounts is %q; it must be %s or %s", key, t.Accounts, ownAccounts, kithAccounts)
	case t.Accounts == kithAccounts && t.Keys.any():
		k.refuse("%s.accounts is %q, so the server signs the tokens itself; remove %[1]s.keys", key, kithAccounts)
	case t.Accounts != kithAccounts && (t.SignIn.Mail.Server != "" || t.SignIn.Phone.URL != "" || len(t.SignIn.Providers) > 0):
		k.refuse("%s.sign_in has no effect without %[1]s.accounts = %q", key, kithAccounts)
	}
	k.lines(key+".sign_in.", t.SignIn.Validate())
}

// hasAccounts reports whether the people of a tenant sign in here.
func (c Config) hasAccounts(tenant string) bool {
	t := c.Tenants[tenant]
	return t.Accounts == kithAccounts || t.Accounts == "" && c.Mailbox != nil && !t.Keys.any()
}

// mailbox returns where a development server puts its codes, or nil if others can reach it: whoever
// reads them can sign in as anybody.
func (c Config) mailbox(out io.Writer) *signin.Mailbox {
	switch {
	case c.publicDoor() != "" || len(c.TrustedProxies) > 0:
		return nil
	case onTerminal(out):
		return &signin.Mailbox{Terminal: out}
	}
	return &signin.Mailbox{}
}

// openDesk lets people sign in.
func (n *node) openDesk() error {
	n.desk = signin.New(signin.Deps{
		Registry: n.host.Registry, Node: n.host, Secret: n.db.Secret(), Steady: steady, Post: n.outbound.Post, Mailbox: n.config.Mailbox, Log: n.log,
	})
	if err := n.setAccounts(n.config); err != nil {
		return fmt.Errorf("sign-in: %w", err)
	}
	return nil
}

// setAccounts gives the Desk the settings and the keys of the tenants that have had accounts since the
// start.
func (n *node) setAccounts(config Config) error {
	var errs []error
	for name, t := range config.Tenants {
		number, served := n.host.Tenant(name)
		if !served || !n.config.hasAccounts(name) {
			continue
		}
		key, err := n.config.ownKey(name)
		maps, unread := signin.ReadNetworkMaps(t.SignIn.NetworkMaps)
		if errs = append(errs, err, unread); err == nil && unread == nil {
			n.desk.Set(signin.Tenant{Config: t.SignIn, Name: name, Number: number, Policy: n.host.Policy(number), Audience: t.Audience, Key: key, Maps: maps, Page: n.signInURL})
			n.inForce.change(name, func(is *Tenant) { is.SignIn = t.SignIn })
		}
	}
	return errors.Join(errs...)
}

// sites returns the tenants with their addresses, in the order of their names.
func (n *node) sites() (all []httpapi.Site) {
	tenants := n.shown.Load().Tenants
	for _, name := range slices.Sorted(maps.Keys(tenants)) {
		if number, served := n.host.Tenant(name); served {
			all = append(all, httpapi.Site{Tenant: number, URL: cmp.Or(tenants[name].SignIn.URL, n.httpURL())})
		}
	}
	return all
}

// signInURL returns the address of the web client with a name, because passkeys refuse an IP address.
func (n *node) signInURL() string {
	return strings.Replace(n.httpURL(), "//127.0.0.1:", "//localhost:", 1)
}

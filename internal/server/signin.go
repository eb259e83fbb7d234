package server

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"kith/internal/config"
	"kith/internal/service/publicpages"
	"kith/internal/service/signin"
)

// openSignIn creates the sign-in service.
func (n *Node) openSignIn() error {
	n.SignIn = signin.New(signin.Deps{
		Registry: n.Host.Registry, Node: n.Host, Secret: n.DB.Secret(), Monotonic: monotonicNow, Post: n.Webhooks.Post, Mailbox: n.Config.Mailbox,
		Log: n.Log, Metrics: n.Metrics,
	})
	if err := n.setAccounts(n.Config); err != nil {
		return fmt.Errorf("sign-in: %w", err)
	}
	return nil
}

// setAccounts updates the sign-in service's settings and keys. It covers only tenants that had Kith
// accounts enabled at startup.
func (n *Node) setAccounts(cfg config.Config) error {
	var errs []error
	for name, t := range cfg.Tenants {
		number, served := n.Host.Tenant(name)
		if !served || !n.Config.HasAccounts(name) {
			continue
		}
		key, err := n.Config.OwnKey(name)
		maps, unread := signin.ReadGeoIP(t.SignIn.NetworkMaps)
		if errs = append(errs, err, unread); err == nil && unread == nil {
			n.SignIn.Set(signin.Tenant{Config: t.SignIn, Name: name, Number: number, Policy: n.Host.Policy(number), Audience: t.Audience, Key: key, GeoIP: maps, Page: n.SignInURL})
			n.effective.change(name, func(is *config.Tenant) { is.SignIn = t.SignIn })
		}
	}
	return errors.Join(errs...)
}

// sites returns the tenants and their public URLs, sorted by tenant name.
func (n *Node) sites() (all []publicpages.Site) {
	tenants := n.shown.Load().Tenants
	for _, name := range slices.Sorted(maps.Keys(tenants)) {
		if number, served := n.Host.Tenant(name); served {
			all = append(all, publicpages.Site{Tenant: number, URL: n.PublicURL(name)})
		}
	}
	return all
}

// SignInURL returns the public URL for tenants without sign_in.url. It replaces 127.0.0.1 with localhost,
// because passkeys do not work on IP addresses.
func (n *Node) SignInURL() string {
	return strings.Replace(n.PublicURL(""), "//127.0.0.1:", "//localhost:", 1)
}

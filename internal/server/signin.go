package server

import (
	"strings"

	"kith/actors/tenancy"
	"kith/internal/service/signin"
)

// openSignIn creates the sign-in service.
func (n *Node) openSignIn() error {
	n.SignIn = signin.New(signin.Deps{
		Registry: n.Host.Registry, Node: n.Host, Secret: n.DB.Secret(), Monotonic: monotonicNow, Post: n.Webhooks.Post, Mailbox: n.Config.Mailbox,
		Log: n.Log, Metrics: n.Metrics,
		Tenants: n.Tenants, Settings: func(t *tenancy.Tenant) *signin.Tenant { return settingsOf(t).signIn }, Page: n.SignInURL, Pool: n.outbound,
	})
	return nil
}

// SignInURL returns the public URL for tenants without sign_in.url. It replaces 127.0.0.1 with localhost,
// because passkeys do not work on IP addresses.
func (n *Node) SignInURL() string {
	return strings.Replace(n.PublicURL(""), "//127.0.0.1:", "//localhost:", 1)
}

package server

import (
	"context"
	"strings"

	"kith.example/actors/host"
	"kith.example/actors/tenancy"
	"kith.example/internal/service/signin"
	"kith.example/internal/tenantconf"
)

// openSignIn creates the sign-in service.
func (n *Node) openSignIn() error {
	n.SignIn = signin.New(signin.Deps{
		Registry: n.Host.Registry, Node: n.Host, Secret: n.DB.Secret(), Monotonic: monotonicNow, Post: n.Webhooks.Post, Mailbox: n.Config.Mailbox,
		Log: n.Log, Metrics: n.Metrics, Intrusions: n.Intrusions,
		Tenants: n.Tenants, Settings: func(t *tenancy.Tenant) *signin.Tenant { return tenantconf.Of(t).SignInTenant }, Page: n.SignInURL, Pool: n.outbound,
	})
	return nil
}

// mailerService emails security notices.
func (n *Node) mailerService() service {
	mailer := signin.NewMailer(n.Log)
	return service{
		Consumers: func() map[string]host.Consumer { return map[string]host.Consumer{signin.MailerName: mailer} },
		Start: func() error {
			mailer.Serve(n.SignIn, localSubmitter{n.Host})
			return nil
		},
		Stop: func(ctx context.Context) error {
			mailer.Stop(ctx)
			return nil
		},
	}
}

// providerCheckService asks teams' identity providers whether their users still have access.
func (n *Node) providerCheckService() service {
	checker := signin.NewProviderChecker(n.Log)
	return service{
		Consumers: func() map[string]host.Consumer { return map[string]host.Consumer{signin.ProviderCheckerName: checker} },
		Start: func() error {
			checker.Serve(n.SignIn, localSubmitter{n.Host})
			return nil
		},
		Stop: func(ctx context.Context) error {
			checker.Stop(ctx)
			return nil
		},
	}
}

// SignInURL returns the public URL for tenants without sign_in.url. It replaces 127.0.0.1 with localhost,
// because passkeys do not work on IP addresses.
func (n *Node) SignInURL() string {
	return strings.Replace(n.PublicURL(""), "//127.0.0.1:", "//localhost:", 1)
}

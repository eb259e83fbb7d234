package cli

import (
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"kith.example/actors/entity"
	"kith.example/gateway/httpapi"
	"kith.example/internal/config"
	"kith.example/internal/server"
)

// A sign-in link carries its token in the URL fragment (#token=…), which browsers do not send to the
// server. Such a link fills five terminal lines, so the banner prints a short link (/in/CODE) that
// redirects to it.
const (
	signInPath = "/in/"
	tokenMark  = "/#token="

	// signInChars is the length of a short link's code. Its 60 bits prevent guessing by local users.
	signInChars = 12

	// demoTokenTTL is how long a demo user stays signed in, unless the tenant's maximum TTL is shorter.
	demoTokenTTL = 30 * 24 * time.Hour
)

// signInLinks returns one line per user with a link that signs in as that user. The links work until the
// node stops. It returns "" if there is no demoTenant or the web client is disabled.
func signInLinks(n *server.Node, out io.Writer, users ...string) string {
	tenant := demoTenant(n, out)
	if tenant == "" || !n.Config.Web {
		return ""
	}
	width := 0
	for _, user := range users {
		width = max(width, len(user))
	}
	var lines strings.Builder
	for _, user := range users {
		path := signInPath + strings.ToLower(rand.Text()[:signInChars])
		if err := n.HTTP.Mount(signInRoute(n, path, tenant, user)); err != nil {
			panic(err) // The path is well-formed and random.
		}
		fmt.Fprintf(&lines, "  %-*s   %s\n", width, user, n.PublicURL(tenant)+path)
	}
	return lines.String()
}

// signInRoute redirects from path to the web client, with a new token for user.
func signInRoute(n *server.Node, path, tenant, user string) httpapi.Route {
	return httpapi.Route{Path: path, Name: "demo_sign_in", Methods: []string{http.MethodGet}, Serve: func(x *httpapi.Exchange) *httpapi.Problem {
		token, err := demoToken(n, tenant, user)
		if err != nil {
			n.Log.Warn("cannot issue a demo token", "error", err)
			return httpapi.ProblemOf(entity.ErrInternal)
		}
		x.Ctx.Response.Header.Set("Location", tokenMark+token)
		x.Ctx.Response.Header.Set("Referrer-Policy", "no-referrer")
		x.Ctx.SetStatusCode(http.StatusSeeOther)
		return nil
	}}
}

// demoTenant returns the first tenant for which the server signs tokens. It returns "" if sign-in links must not be
// printed: on a public server, or if out may be a log.
func demoTenant(n *server.Node, out io.Writer) string { return demoTenantOf(n.Config, out) }

func demoTenantOf(cfg config.Config, out io.Writer) string {
	if !onTerminal(out) || cfg.IsPublic() {
		return ""
	}
	return firstOwnKeyTenant(cfg)
}

// firstOwnKeyTenant returns the first tenant for which the server signs tokens, or "".
func firstOwnKeyTenant(cfg config.Config) string {
	for _, name := range cfg.ChatTenants() {
		if !cfg.Tenants[name].Keys.Set() {
			return name
		}
	}
	return ""
}

func demoToken(n *server.Node, tenant, user string) (string, error) {
	t := n.Config.Tenants[tenant]
	life := min(demoTokenTTL, entity.TokenMaxTTL.Of(&t.Policy))
	return (&TokenCmd{Tenant: tenant, User: user, Device: "laptop", TTL: life.String()}).issue(n.Config, n.Host.Now())
}

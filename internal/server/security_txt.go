package server

import (
	"fmt"
	"strings"
	"time"

	"kith.example/gateway/httpapi"
)

const (
	securityTxtPath = "/.well-known/security.txt"
	// securityTxtTTL is how long readers may rely on the contact. The date moves on while the setting exists.
	securityTxtTTL = 30 * 24 * time.Hour
)

// mountSecurityTxt publishes security_contact in the format of RFC 9116.
func (n *Node) mountSecurityTxt(h *httpapi.Server) error {
	return h.Mount(httpapi.Route{Path: securityTxtPath, Name: "page", Serve: n.serveSecurityTxt})
}

func (n *Node) serveSecurityTxt(x *httpapi.Exchange) *httpapi.Problem {
	if n.Config.SecurityContact == "" {
		return httpapi.ProblemOf(httpapi.ErrPathNotFound)
	}
	expires := time.Now().UTC().Add(securityTxtTTL).Truncate(24 * time.Hour)
	x.Ctx.SetContentType("text/plain; charset=utf-8")
	fmt.Fprintf(x.Ctx, "Contact: %s\nExpires: %s\n", n.Config.SecurityContact, expires.Format(time.RFC3339))
	// Readers distrust a file whose Canonical is not its own URL, so omit it on a tenant's own host.
	if n.Config.IsHTTPS() {
		origin := n.PublicURL("")
		host, _, _ := strings.Cut(strings.TrimPrefix(origin, "https://"), ":")
		if strings.EqualFold(host, x.Host()) {
			fmt.Fprintf(x.Ctx, "Canonical: %s%s\n", origin, securityTxtPath)
		}
	}
	return nil
}

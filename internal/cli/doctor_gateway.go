package cli

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"slices"

	"kith.example/gateway/adminapi"
	"kith.example/gateway/client"
	"kith.example/internal/config"
	"kith.example/internal/doctor"
)

// diagnoseGateway runs the checks in this process, because a gateway has no operator socket.
func (c *DoctorCmd) diagnoseGateway(ctx context.Context, cfg config.Config) (all []doctor.Finding, err error) {
	wants := func(check string) bool { return len(c.Checks) == 0 || slices.Contains(c.Checks, check) }
	add := func(check string, found ...doctor.Finding) {
		for _, f := range found {
			f.Check = check
			all = append(all, f)
		}
	}
	for _, check := range c.Checks {
		if !slices.Contains([]string{"server", "tls", "proxy"}, check) {
			add(check, doctor.Skipped.Findingf("This is a gateway. Run this check on a node."))
		}
	}
	if wants("server") {
		address, err := c.address()
		if err != nil {
			return nil, err
		}
		add("server", checkGatewayHealth(ctx, address)...)
	}
	setup, _, err := requestSetup(ctx, cfg.Cluster)
	if err != nil {
		add("server", doctor.Failed.Findingf("Cannot verify cluster.join with a node: %v.", err).
			WithFix("Run kith cluster on a node. If the invitation was revoked or the nodes have moved, put a new one into cluster.join."))
		return all, nil
	}
	public, err := url.Parse(setup.PublicURL)
	if err != nil {
		return nil, err
	}
	site := doctor.Site{URL: public, ProbePath: setup.ProbePath}
	tls := doctor.Skipped.Findingf("Only this machine can connect.")
	if cfg.IsPublic() || public.Scheme == "https" {
		tls = site.CheckTLS(ctx)
	}
	if wants("tls") {
		add("tls", tls)
	}
	switch {
	case !wants("proxy"):
	case public.Scheme == "https" && tls.Status == doctor.Failed:
		add("proxy", doctor.Failed.Findingf("Cannot connect to %s.", public).WithFix("Fix the tls check first."))
	default:
		add("proxy", site.CheckProxy(ctx)...)
	}
	return all, nil
}

// checkGatewayHealth reports the checks of /readyz at a gateway's internal address.
func checkGatewayHealth(ctx context.Context, address string) (all []doctor.Finding) {
	checks, err := readinessChecks(ctx, address)
	if err != nil {
		return append(all, doctor.Failed.Findingf("Cannot reach the gateway at %s: %v.", address, client.Cause(err)).
			WithFix("Start the gateway, and read its log. With systemd: systemctl start kith; journalctl -u kith"))
	}
	const fix = "Run kith cluster on a node. Start the nodes that are down, and open their cluster.listen ports to this machine."
	switch {
	case checks["sets"] != "ok":
		all = append(all, doctor.Failed.Findingf("Some users and chats are unavailable: %s.", checks["sets"]).WithFix(fix))
	case checks["cluster"] != "ok":
		all = append(all, doctor.Failed.Findingf("The gateway is not ready: %s.", checks["cluster"]).WithFix(fix))
	default:
		all = append(all, doctor.OK.Findingf("The gateway is ready, and reaches every replica set."))
	}
	if problem := checks["certificate"]; problem != "ok" {
		all = append(all, doctor.Warning.Findingf("The gateway's own certificate: %s.", problem).WithFix("Replace the files in tls.cert and tls.key."))
	}
	return all
}

// readinessChecks returns "ok" or an error message for each check of /readyz.
func readinessChecks(ctx context.Context, address string) (map[string]string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+"/readyz", nil)
	if err != nil {
		return nil, err
	}
	req.Host = "localhost" // The internal listener rejects most other names.
	resp, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	var health struct{ Checks map[string]string }
	err = json.NewDecoder(io.LimitReader(resp.Body, adminapi.MaxAdminBytes)).Decode(&health)
	return health.Checks, err
}

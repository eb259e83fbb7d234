package server

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"net/url"
	"slices"
	"sync"

	"kith.example/actors/tenancy"
	"kith.example/gateway/httpapi"
	"kith.example/internal/doctor"
	"kith.example/internal/legal"
	"kith.example/internal/monitor"
)

// A diagnosis is one run of `kith doctor` or `kith policy check`. The checks run in the server, so that they use its current
// settings, permissions and network.
type diagnosis struct {
	*Node
	ctx       context.Context
	tenant    *tenancy.Tenant
	site      doctor.Site
	email     string
	apnsToken string
}

type findings = []doctor.Finding

// diagnose handles POST /admin/doctor.
func (n *Node) diagnose(_ string, req doctor.Request) (findings, error) {
	d, err := n.newDiagnosis(req)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(n.HTTP.Context(), doctor.Timeout)
	defer cancel()
	d.ctx = ctx
	checks := []struct {
		name string
		run  func() findings
	}{
		{"server", d.checkServer}, {"tls", d.checkTLS}, {"proxy", d.checkProxy}, {"mail", d.checkMail}, {"sms", d.checkSMS},
		{"push", d.checkPush}, {"apns", d.checkAPNs}, {"stripe", d.checkStripe},
		{"relay", d.checkRelay}, {"keys", d.checkKeys}, {"files", d.checkFiles}, {"backups", d.checkBackups},
	}
	results := make([]findings, len(checks))
	var running sync.WaitGroup
	for i, check := range checks {
		if len(req.Checks) > 0 && !slices.Contains(req.Checks, check.name) {
			continue
		}
		running.Go(func() {
			for _, f := range check.run() {
				f.Check = check.name
				results[i] = append(results[i], f)
			}
		})
	}
	running.Wait()
	return slices.Concat(results...), nil
}

func (n *Node) newDiagnosis(req doctor.Request) (diagnosis, error) {
	tenant, err := n.tenantNamed(req.Tenant)
	if err != nil {
		return diagnosis{}, err
	}
	public, err := url.Parse(n.PublicURL(tenant.Name))
	if err != nil {
		return diagnosis{}, err
	}
	return diagnosis{n, n.HTTP.Context(), tenant, doctor.Site{URL: public, ProbePath: n.proxyProbePath()}, req.Email, req.APNsToken}, nil
}

func (n *Node) mountProxyProbe(h *httpapi.Server) error {
	return h.Mount(doctor.ProbeRoute(n.proxyProbePath(), h.Config().Proxies))
}

// proxyProbePath is the same on all nodes of a cluster, because a load balancer may choose any of them.
func (n *Node) proxyProbePath() string {
	secret := n.DB.Secret()
	mac := hmac.New(sha256.New, secret[:])
	mac.Write([]byte("proxy probe"))
	return fmt.Sprintf("/v1/doctor/%x", mac.Sum(nil))
}

func findingsOf(status doctor.Status, notices []monitor.Notice) (all findings) {
	for _, n := range notices {
		all = append(all, status.Findingf("%s.", n.What).WithFix(n.Why))
	}
	return all
}

// checkServer reports the console's warnings that no other check covers.
func (d diagnosis) checkServer() findings {
	lostSets := d.checkSets()
	for _, check := range d.readinessChecks() {
		if err := check.Ready(); err != nil && (!check.Warns || check.Name == "disk") {
			if check.Name == "cluster" && lostSets != nil {
				return lostSets
			}
			return findings{doctor.Failed.Findingf("The server is not ready: %v.", err).WithFix("Check the log, the disk and kith cluster status.")}
		}
	}
	covered := slices.Concat(d.encryptionNotices(), d.keyReminderNotices(), d.backupNotices(), d.destinationNotices(), d.relayNotices())
	others := slices.DeleteFunc(d.Notices(), func(n monitor.Notice) bool { return slices.Contains(covered, n) || isLostMajority(n) })
	all := slices.Concat(findings{doctor.OK.Findingf("Version %s is ready.", Version)}, lostSets, findingsOf(doctor.Warning, others))
	if d.Config.IsHTTPS() && d.Config.SecurityContact == "" {
		all = append(all, doctor.Skipped.Findingf("No address for security reports is published. To serve %s, set security_contact.", securityTxtPath))
	}
	if d.Config.ClusterFolders().IsMember() && d.Config.Cluster.Listen == "" {
		all = append(all, doctor.Warning.Findingf("If this node loses its data directory, it may start as a new, empty server.").
			WithFix("Add a [cluster] section to its configuration, and restart it. See /docs/cluster."))
	}
	return all
}

func (d diagnosis) checkTLS() findings {
	if !d.Config.IsPublic() && d.site.URL.Scheme != "https" {
		return findings{doctor.Skipped.Findingf("Only this machine can connect. To set up a public server, run kith init.")}
	}
	return findings{d.site.CheckTLS(d.ctx)}
}

func (d diagnosis) checkProxy() findings {
	if d.site.URL.Scheme == "https" && d.site.CheckTLS(d.ctx).Status == doctor.Failed {
		return findings{doctor.Failed.Findingf("Cannot connect to %s.", d.site.URL).WithFix("Fix the tls check first.")}
	}
	return d.site.CheckProxy(d.ctx)
}

func (d diagnosis) checkMail() findings {
	mail := settingsOf(d.tenant).SignIn.Mail
	if mail.Server == "" {
		return findings{doctor.Skipped.Findingf("No mail server is configured. To send email, set sign_in.mail.")}
	}
	if err := mail.Check(d.ctx, d.site.URL.Hostname(), d.email); err != nil {
		return findings{doctor.Failed.Findingf("Cannot send through %s: %v.", mail.Server, err).
			WithFix("Check server, from, user and password in sign_in.mail. Many hosting providers block port 25, so prefer 587.")}
	}
	if d.email != "" {
		return findings{doctor.OK.Findingf("%s accepted a test email. Check the inbox and the spam folder.", mail.Server)}
	}
	return findings{doctor.OK.Findingf("Connected to %s. To send a test email, add --email ADDRESS.", mail.Server)}
}

func (d diagnosis) checkSMS() findings {
	switch phone := settingsOf(d.tenant).SignIn.Phone; {
	case !phone.IsSet():
		return findings{doctor.Skipped.Findingf("No SMS provider is configured (sign_in.phone).")}
	case !phone.Twilio.IsSet():
		return findings{doctor.Skipped.Findingf("To test your SMS webhook, sign in with a phone number.")}
	default:
		if err := d.SignIn.CheckTwilio(d.ctx, phone.Twilio); err != nil {
			return findings{doctor.Failed.Findingf("Twilio: %v", err).WithFix("Allow outgoing HTTPS, and check sign_in.phone.twilio.")}
		}
		return findings{doctor.OK.Findingf("Twilio accepts the credentials.")}
	}
}

func (d diagnosis) checkPush() findings {
	if err := d.pushSettings(d.tenant).Check(d.ctx, Version); err != nil {
		return findings{doctor.Failed.Findingf("Some notifications cannot be sent.\n%v", err).
			WithFix("Allow DNS and outgoing HTTPS. If a key was rejected, replace it.")}
	}
	return findings{doctor.OK.Findingf("The push services are reachable.")}
}

func (d diagnosis) checkRelay() findings {
	relay := d.Calls.Check(d.site.URL.Hostname())[0]
	results := make(findings, len(relay.Urls))
	var running sync.WaitGroup
	for i, link := range relay.Urls {
		running.Go(func() { results[i] = doctor.CheckRelay(d.ctx, relay, link) })
	}
	running.Wait()
	return append(results, findingsOf(doctor.Warning, d.relayNotices())...)
}

func (d diagnosis) checkKeys() findings {
	if d.DB.Keys() == nil {
		return findings{doctor.Warning.Findingf("Stored data is not encrypted.").WithFix("Restore a backup with kith restore --encrypt.")}
	}
	severity := doctor.Warning
	d.probeHolders()
	if probe := d.holders.lastProbe.Load(); probe != nil && probe.spare < 0 {
		severity = doctor.Failed
	}
	protection := d.atRest().Protection
	summary := doctor.OK.Findingf("%s", protectionSummaries[protection])
	if protection == legal.KeyOnDisk {
		summary.Status = doctor.Warning
		summary.Fix = "Put the data directory on its own volume, or move the key. See /docs/backups#encryption-at-rest."
	}
	return slices.Concat(findingsOf(severity, d.encryptionNotices()), findings{summary}, findingsOf(doctor.Warning, d.keyReminderNotices()))
}

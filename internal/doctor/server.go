package doctor

import (
	"context"
	"net/url"
	"slices"
	"sync"

	"kith.example/actors/cluster"
	"kith.example/actors/tenancy"
	"kith.example/gateway/adminapi"
	"kith.example/internal/atrest"
	"kith.example/internal/backup/runner"
	"kith.example/internal/config"
	"kith.example/internal/legal"
	"kith.example/internal/monitor"
	"kith.example/internal/service/calls"
	"kith.example/internal/service/push"
	"kith.example/internal/service/reconciler"
	"kith.example/internal/service/signin"
	"kith.example/internal/tenantconf"
	"kith.example/storage"
)

// A Server is the running server that the checks examine.
type Server struct {
	Config     config.Config
	Version    string
	DB         *storage.DB
	Host       *cluster.Node
	Tenants    *tenancy.Registry
	Backups    *runner.Runner
	Encryption *atrest.Manager
	SignIn     *signin.Service
	Calls      *calls.Service
	Push       *push.Worker
	Reconciler *reconciler.Reconciler

	ProbePath       string           // where the server has mounted ProbeRoute
	SecurityTxtPath string           // where it publishes security_contact
	ReadinessChecks []adminapi.Check // those of /readyz

	// Context returns the context that limits all checks.
	Context func() context.Context
	// PublicURL returns the base of all links for a tenant.
	PublicURL func(tenant string) string
	// PushSettings returns a tenant's push settings, with their defaults.
	PushSettings func(*tenancy.Tenant) push.Config
	// Notices returns all of the console's warnings.
	Notices func() []monitor.Notice
	// RelayNotices returns those about the call relay.
	RelayNotices func() []monitor.Notice
}

// A diagnosis is one run of `kith doctor` or `kith policy check`. The checks run in the server, so that they use its current
// settings, permissions and network.
type diagnosis struct {
	*Server
	ctx       context.Context
	tenant    *tenancy.Tenant
	site      Site
	email     string
	apnsToken string
}

type findings = []Finding

// Diagnose handles POST /admin/doctor.
func (s *Server) Diagnose(_ string, req Request) ([]Finding, error) {
	d, err := s.newDiagnosis(req)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(s.Context(), Timeout)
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

func (s *Server) newDiagnosis(req Request) (diagnosis, error) {
	tenant, err := adminapi.FindTenant(s.Tenants, req.Tenant)
	if err != nil {
		return diagnosis{}, err
	}
	public, err := url.Parse(s.PublicURL(tenant.Name))
	if err != nil {
		return diagnosis{}, err
	}
	return diagnosis{s, s.Context(), tenant, Site{URL: public, ProbePath: s.ProbePath}, req.Email, req.APNsToken}, nil
}

func findingsOf(status Status, notices []monitor.Notice) (all findings) {
	for _, n := range notices {
		all = append(all, status.Findingf("%s.", n.What).WithFix(n.Why))
	}
	return all
}

// checkServer reports the console's warnings that no other check covers.
func (d diagnosis) checkServer() findings {
	lostSets := d.checkSets()
	for _, check := range d.ReadinessChecks {
		if err := check.Ready(); err != nil && (!check.Warns || check.Name == "disk") {
			if check.Name == "cluster" && lostSets != nil {
				return lostSets
			}
			return findings{Failed.Findingf("The server is not ready: %v.", err).WithFix("Check the log, the disk and kith cluster status.")}
		}
	}
	covered := slices.Concat(
		d.Encryption.Notices(),
		d.Encryption.KeyReminderNotices(),
		d.Backups.Notices(),
		d.Backups.DestinationNotices(),
		d.RelayNotices(),
	)
	others := slices.DeleteFunc(d.Notices(), func(n monitor.Notice) bool { return slices.Contains(covered, n) || isLostMajority(n) })
	all := slices.Concat(findings{OK.Findingf("Version %s is ready.", d.Version)}, lostSets, findingsOf(Warning, others))
	if d.Config.IsHTTPS() && d.Config.SecurityContact == "" {
		all = append(all, Skipped.Findingf("No address for security reports is published. To serve %s, set security_contact.", d.SecurityTxtPath))
	}
	if d.Config.ClusterFolders().IsMember() && d.Config.Cluster.Listen == "" {
		all = append(all, Warning.Findingf("If this node loses its data directory, it may start as a new, empty server.").
			WithFix("Add a [cluster] section to its configuration, and restart it. See /docs/cluster."))
	}
	return all
}

func (d diagnosis) checkTLS() findings {
	if !d.Config.IsPublic() && d.site.URL.Scheme != "https" {
		return findings{Skipped.Findingf("Only this machine can connect. To set up a public server, run kith init.")}
	}
	return findings{d.site.CheckTLS(d.ctx)}
}

func (d diagnosis) checkProxy() findings {
	if d.site.URL.Scheme == "https" && d.site.CheckTLS(d.ctx).Status == Failed {
		return findings{Failed.Findingf("Cannot connect to %s.", d.site.URL).WithFix("Fix the tls check first.")}
	}
	return d.site.CheckProxy(d.ctx)
}

func (d diagnosis) checkMail() findings {
	mail := tenantconf.Of(d.tenant).SignIn.Mail
	if mail.Server == "" {
		return findings{Skipped.Findingf("No mail server is configured. To send email, set sign_in.mail.")}
	}
	if err := mail.Check(d.ctx, d.site.URL.Hostname(), d.email); err != nil {
		return findings{Failed.Findingf("Cannot send through %s: %v.", mail.Server, err).
			WithFix("Check server, from, user and password in sign_in.mail. Many hosting providers block port 25, so prefer 587.")}
	}
	if d.email != "" {
		return findings{OK.Findingf("%s accepted a test email. Check the inbox and the spam folder.", mail.Server)}
	}
	return findings{OK.Findingf("Connected to %s. To send a test email, add --email ADDRESS.", mail.Server)}
}

func (d diagnosis) checkSMS() findings {
	switch phone := tenantconf.Of(d.tenant).SignIn.Phone; {
	case !phone.IsSet():
		return findings{Skipped.Findingf("No SMS provider is configured (sign_in.phone).")}
	case !phone.Twilio.IsSet():
		return findings{Skipped.Findingf("To test your SMS webhook, sign in with a phone number.")}
	default:
		if err := d.SignIn.CheckTwilio(d.ctx, phone.Twilio); err != nil {
			return findings{Failed.Findingf("Twilio: %v", err).WithFix("Allow outgoing HTTPS, and check sign_in.phone.twilio.")}
		}
		return findings{OK.Findingf("Twilio accepts the credentials.")}
	}
}

func (d diagnosis) checkPush() findings {
	if err := d.PushSettings(d.tenant).Check(d.ctx, d.Version); err != nil {
		return findings{Failed.Findingf("Some notifications cannot be sent.\n%v", err).
			WithFix("Allow DNS and outgoing HTTPS. If a key was rejected, replace it.")}
	}
	return findings{OK.Findingf("The push services are reachable.")}
}

func (d diagnosis) checkRelay() findings {
	relay := d.Calls.Check(d.site.URL.Hostname())[0]
	results := make(findings, len(relay.Urls))
	var running sync.WaitGroup
	for i, link := range relay.Urls {
		running.Go(func() { results[i] = CheckRelay(d.ctx, relay, link) })
	}
	running.Wait()
	return append(results, findingsOf(Warning, d.RelayNotices())...)
}

func (d diagnosis) checkKeys() findings {
	if d.DB.Keys() == nil {
		return findings{Warning.Findingf("Stored data is not encrypted.").WithFix("Restore a backup with kith restore --encrypt.")}
	}
	severity := Warning
	if !d.Encryption.CanRestart() {
		severity = Failed
	}
	protection := d.Encryption.AtRest().Protection
	summary := OK.Findingf("%s", atrest.ProtectionSummaries[protection])
	if protection == legal.KeyOnDisk {
		summary.Status = Warning
		summary.Fix = "Put the data directory on its own volume, or move the key. See /docs/backups#encryption-at-rest."
	}
	return slices.Concat(findingsOf(severity, d.Encryption.Notices()), findings{summary}, findingsOf(Warning, d.Encryption.KeyReminderNotices()))
}

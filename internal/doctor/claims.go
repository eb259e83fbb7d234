package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/policy"
	"kith.example/actors/trust"
	"kith.example/internal/atrest"
	"kith.example/internal/claims"
	"kith.example/internal/legal"
	"kith.example/internal/tenantconf"
)

// A PolicyReport is the response of POST /admin/policy/check.
type PolicyReport struct {
	Profile string        `json:"profile"`
	Claims  []ClaimResult `json:"claims"` // empty if the profile follows no privacy policy
}

// A ClaimResult is a claim with the warnings and failures that the server found for it.
type ClaimResult struct {
	ID       string        `json:"id"`
	Status   claims.Status `json:"status"`
	Text     string        `json:"text"`
	Note     string        `json:"note,omitempty"`
	Problems []Finding     `json:"problems,omitempty"`
}

// CheckPolicy handles POST /admin/policy/check.
func (s *Server) CheckPolicy(_ string, req Request) (PolicyReport, error) {
	d, err := s.newDiagnosis(req)
	if err != nil {
		return PolicyReport{}, err
	}
	report := PolicyReport{Profile: d.tenant.Policy.Name}
	for _, c := range claims.Of(report.Profile) {
		report.Claims = append(report.Claims, ClaimResult{c.ID, c.Status, c.Text, c.Note, d.checkClaim(c)})
	}
	return report, nil
}

func (d diagnosis) checkClaim(c claims.Claim) (all findings) {
	for _, setting := range c.Settings {
		if !d.hasSetting(setting) { // A feature that is off harms no user, so this is not a failure.
			all = append(all, Warning.Findingf("This needs %s, which is not configured.", setting).
				WithFix("Configure it, or remove this claim from your policy. See /docs/claims."))
		}
	}
	if c.Status == claims.Config && len(c.Settings) == 0 {
		var cancel context.CancelFunc
		d.ctx, cancel = context.WithTimeout(d.Context(), Timeout)
		defer cancel()
		all = slices.DeleteFunc(d.checkConfigClaim(c.ID), func(f Finding) bool { return f.Status == OK })
	}
	for _, setting := range c.Unmet(d.tenant.Policy) {
		all = append(all, Failed.Findingf("The tenant's policy overrides a key that this depends on.").WithFix("Restore "+setting+"."))
	}
	for i := range all {
		all[i].Check = c.ID
		if all[i].Status == Skipped { // What kith doctor treats as optional is promised here.
			all[i].Status = Failed
		}
	}
	return all
}

// hasSetting reports whether one of a claim's settings is configured or turned on.
func (d diagnosis) hasSetting(name string) bool {
	settings := tenantconf.Of(d.tenant)
	p := d.tenant.Policy
	if key, ok := strings.CutPrefix(name, "policy."); ok {
		return policy.KeyOf(key).Value(p) == true
	}
	isSet, known := map[string]bool{
		"accounts":                 settings.Accounts == "kith",
		"sign_in.mail":             settings.SignIn.Mail.Server != "",
		"sign_in.phone.calls_from": settings.SignIn.Phone.CallsFrom != "",
		"sign_in.providers":        len(settings.SignIn.Providers) > 0,
		"sign_in.regions":          len(settings.SignIn.Regions) > 1, // With one region, nobody is sent anywhere.
		"assistants":               len(p.Assistants) > 0,
		"review":                   len(settings.Review.Rules) > 0 || settings.Review.Moderation.URL != "" || settings.Review.Webhook.URL != "",
		"translator":               settings.Translator.URL != "",
		"transcriber":              settings.Transcriber.URL != "",
		"premium":                  settings.Premium.Enabled,
		"region":                   d.Config.Region != "",
		"processors":               d.Config.Region != "", // A server with a region does not start unless its processors have one.
	}[name]
	if !known {
		panic("doctor: no check for the setting " + name)
	}
	return isSet
}

func (d diagnosis) checkConfigClaim(id string) findings {
	settings := tenantconf.Of(d.tenant)
	atRest := d.Encryption.AtRest()
	switch id {
	case "tls":
		return d.checkTLS()
	case "email":
		return d.checkMail()
	case "phone-sign-in":
		return failUnless(settings.SignIn.Phone.IsSet(), "No SMS provider is configured.", "Set sign_in.phone.")
	case "encryption-at-rest":
		return failUnless(atRest.Protection != legal.NotEncrypted && !atRest.PlaintextFiles, "Some data is not encrypted.", "See /docs/backups#encryption-at-rest.")
	case "split-key":
		return failUnless(
			atRest.Protection == legal.KeySplit,
			atrest.ProtectionSummaries[atRest.Protection],
			"Require several key holders. See /docs/backups#encryption-at-rest.",
		)
	case "backups":
		return failUnless(d.Backups.IsCurrent(), "Backups are not scheduled, or are overdue.", "Run kith doctor backups.")
	case "region-china":
		return d.checkRegion("China")
	case "region-netherlands":
		return d.checkRegion("Netherlands")
	case "transfers":
		return d.checkRegion("")
	case "deadlines":
		return d.checkDeadlines()
	case "contact":
		return failUnless(settings.RunBy != "", "The tenant has no contact details.", "Set run_by.")
	case "terms":
		return failUnless(settings.Terms != "", "Users see only Kith's built-in privacy notice.", "Set terms. See /docs/privacy.")
	case "review-rules":
		return failUnless(
			d.hasSetting("review") || len(d.tenant.Policy.Assistants) == 0,
			"Questions and answers are not reviewed.",
			"Set review. See /docs/assistants.",
		)
	}
	panic("doctor: no check for the claim " + id)
}

// checkRegion requires a region whose name contains country.
func (d diagnosis) checkRegion(country string) findings {
	region := d.Config.Region
	return failUnless(region != "" && strings.Contains(region, country), fmt.Sprintf("The region is %q.", region), "See /docs/configure#keep-data-in-one-region.")
}

func (d diagnosis) checkDeadlines() findings {
	ref := entity.TenantRef(d.tenant.Number)
	if !d.Host.Owns(ref) {
		return findings{Warning.Findingf("Another replica set stores the tenant's cases.").WithFix("Run this command on a node of that set.")}
	}
	rows := d.DB.Snapshot()
	defer rows.Close() //nolint:errcheck // A view that was only read has no error.
	var overdue int32
	out := d.Host.Registry.Browse(rows, ref, d.tenant.Policy, func(v *entity.View) {
		for _, queue := range trust.QueueCounts.Scan(v, nil) {
			overdue += queue.Overdue
		}
	})
	if out.Err != nil {
		return findings{Failed.Findingf("Cannot read the cases: %v.", out.Err).WithFix("Check the log.")}
	}
	return failUnless(overdue == 0, fmt.Sprintf("Overdue cases: %d.", overdue), "Have staff decide them in the web client.")
}

func failUnless(ok bool, problem, fix string) findings {
	if ok {
		return nil
	}
	return findings{{Status: Failed, Detail: problem, Fix: fix}}
}

package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"

	"kith.example/internal/claims"
	"kith.example/internal/doctor"
)

// PolicyCmd groups the commands about privacy policies.
type PolicyCmd struct {
	Check PolicyCheckCmd `cmd:"" help:"Report which promises of the tenant's privacy policy the server keeps."`
}

// PolicyCheckCmd checks a running server against the claims of a tenant's profile.
type PolicyCheckCmd struct {
	AdminFlags

	Tenant string `placeholder:"NAME" help:"Tenant to check. Default: the only tenant."`
	JSON   bool   `name:"json" help:"Print every claim, as one line of JSON."`
}

// Help returns the detailed help for `kith policy check`.
func (PolicyCheckCmd) Help() string {
	return "Examples:\n\n  kith policy check\n  kith policy check --tenant acme --json\n\n" +
		"The exit code is 1 if the configuration breaks a claim. Missing claims and your own duties do not affect it. See /docs/claims."
}

// Run implements `kith policy check`.
func (c *PolicyCheckCmd) Run() error {
	return c.Execute(os.Stdout)
}

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *PolicyCheckCmd) Execute(out io.Writer) error {
	ctx, cancel := context.WithTimeout(context.Background(), 3*doctor.Timeout) // The TLS and mail checks run in sequence.
	defer cancel()
	var report doctor.PolicyReport
	err := c.call(ctx, http.MethodPost, "/admin/policy/check", doctor.Request{Tenant: c.Tenant}, &report)
	switch {
	case err != nil:
	case c.JSON:
		err = printJSON(out, report)
	default:
		_, err = io.WriteString(out, formatPolicyReport(report, paletteFor(out)))
	}
	if err == nil && slices.ContainsFunc(report.Claims, isBrokenClaim) {
		return errors.New("the configuration breaks some claims")
	}
	return err
}

func isBrokenClaim(c doctor.ClaimResult) bool {
	return slices.ContainsFunc(c.Problems, func(f doctor.Finding) bool { return f.Status == doctor.Failed })
}

// formatPolicyReport lists the claims that need the operator's attention, and counts all of them.
func formatPolicyReport(report doctor.PolicyReport, colors palette) string {
	if len(report.Claims) == 0 {
		return fmt.Sprintf("The profile %s follows no privacy policy, so it has no claims. See /docs/claims.\n", report.Profile)
	}
	shownAs := map[claims.Status]doctor.Status{claims.Missing: doctor.Warning, claims.Operator: doctor.Manual, claims.Config: doctor.OK}
	var listed, problems []doctor.Finding
	counts := map[claims.Status]int{}
	for _, c := range report.Claims {
		counts[c.Status]++
		text := strings.TrimSpace(c.ID + ": " + c.Text + " " + c.Note)
		for _, f := range c.Problems {
			f.Check = string(c.Status)
			f.Detail = text + "\n" + f.Detail
			problems = append(problems, f)
		}
		if status, ok := shownAs[c.Status]; ok && len(c.Problems) == 0 {
			listed = append(listed, doctor.Finding{Check: string(c.Status), Status: status, Detail: text})
		}
	}
	var totals []string
	for _, status := range claims.Statuses {
		totals = append(totals, fmt.Sprint(counts[status], " ", status))
	}
	return fmt.Sprintf("%s\nClaims of %s: %s.\n", formatFindings(append(listed, problems...), colors), report.Profile, strings.Join(totals, ", "))
}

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

	"kith.example/internal/config"
	"kith.example/internal/doctor"
)

// DoctorCmd checks a running server.
type DoctorCmd struct {
	AdminFlags

	Checks    []string `arg:"" optional:"" enum:"server,tls,proxy,mail,sms,push,apns,stripe,relay,keys,files,backups" help:"Checks to run: ${enum}. Default: all."`
	Tenant    string   `placeholder:"NAME" help:"Tenant whose URL, mail, SMS, push and Stripe settings to check. Default: the only tenant."`
	Email     string   `placeholder:"ADDRESS" help:"Also send a test email to this address."`
	APNsToken string   `name:"apns-token" placeholder:"TOKEN" help:"Also send a test notification to the Apple device with this token."`
	JSON      bool     `name:"json" help:"Print the findings as one line of JSON."`
}

// Help returns the detailed help for `kith doctor`.
func (DoctorCmd) Help() string {
	return "Examples:\n\n  kith doctor\n  kith doctor mail --email you@example.com\n\n" +
		"Reads " + systemConfigFile + " unless you name another server. The exit code is 1 if a check fails; warnings do not affect it. " +
		"The server connects to its own public addresses, so it can miss a firewall that blocks only outside clients."
}

// Run implements `kith doctor`.
func (c *DoctorCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *DoctorCmd) Execute(out io.Writer) error {
	all, err := c.diagnose()
	switch {
	case err != nil:
	case c.JSON:
		err = printJSON(out, all)
	default:
		_, err = io.WriteString(out, formatFindings(all, paletteFor(out)))
	}
	if err == nil && slices.ContainsFunc(all, func(f doctor.Finding) bool { return f.Status == doctor.Failed }) {
		return errors.New("some checks failed")
	}
	return err
}

func (c *DoctorCmd) diagnose() (all []doctor.Finding, err error) {
	_, faults, warnings := config.Check(c.configFlags(), os.Environ())
	for _, fault := range faults {
		all = append(all, doctor.Finding{Check: "config", Status: doctor.Failed, Detail: fault.String(), Fix: "Correct this before you restart the server."})
	}
	for _, warning := range warnings {
		problem, fix, _ := strings.Cut(warning, "; ")
		all = append(all, doctor.Finding{Check: "config", Status: doctor.Warning, Detail: problem, Fix: fix})
	}
	cfg, err := c.cfg()
	if err != nil { // The server's address is unknown.
		return all, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), 3*doctor.Timeout) // Key holders have their own timeout.
	defer cancel()
	if cfg.Cluster.IsGateway() {
		found, err := c.diagnoseGateway(ctx, cfg)
		return append(all, found...), err
	}
	var fromServer []doctor.Finding
	req := doctor.Request{Tenant: c.Tenant, Checks: c.Checks, Email: c.Email, APNsToken: c.APNsToken}
	err = c.call(ctx, http.MethodPost, "/admin/doctor", req, &fromServer)
	if err != nil && ExitCode(err) == exitError {
		return append(all, doctor.Finding{Check: "server", Status: doctor.Failed, Detail: err.Error(),
			Fix: "Start the server, and read its log. With systemd: systemctl start kith; journalctl -u kith"}), nil
	}
	return append(all, fromServer...), err
}

func formatFindings(all []doctor.Finding, colors palette) string {
	const column, textWidth = 9, 80 - 2*9
	colorOf := map[doctor.Status]string{doctor.OK: green, doctor.Skipped: faint, doctor.Manual: faint, doctor.Warning: yellow, doctor.Failed: red}
	var b strings.Builder
	for _, f := range all {
		if f.Fix != "" {
			f.Detail += "\nFix: " + f.Fix
		}
		var lines []string
		for paragraph := range strings.Lines(f.Detail) {
			lines = append(lines, config.WrapText(paragraph, textWidth)...)
		}
		status := colors.paint(colorOf[f.Status], fmt.Sprintf("%-*s", column, f.Status))
		fmt.Fprintf(&b, "%s%-*s%s\n", status, column, f.Check, strings.Join(lines, "\n"+strings.Repeat(" ", 2*column)))
	}
	return b.String()
}

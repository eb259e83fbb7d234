package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	"kith.example/actors/feature/moderation/audit"
	"kith.example/gateway/adminapi"
)

// AuditCmd reads and verifies an audit log.
type AuditCmd struct {
	List       AuditListCmd       `cmd:"" help:"Show what staff and operators did, newest first."`
	Checkpoint AuditCheckpointCmd `cmd:"" help:"Print a signed hash of the log, to store elsewhere."`
	Verify     AuditVerifyCmd     `cmd:"" help:"Check that the log still matches a checkpoint."`
}

// Help returns the detailed help for `kith audit`.
func (AuditCmd) Help() string {
	return `Examples:

  kith audit list --user ann
  kith audit checkpoint > checkpoint.txt
  kith audit verify checkpoint.txt

Anyone with root access to this machine can rewrite the log and sign it again, so keep checkpoints on another
machine. The server also sends them to the tenant's webhook and writes them to its own log.`
}

// AuditFlags are shared by the `kith audit` commands.
type AuditFlags struct {
	AdminFlags

	Tenant string `placeholder:"NAME" xor:"log" help:"The log's tenant. Default: the only configured tenant."`
	Server bool   `xor:"log" help:"Use the server's log, which records changes to tenants and encryption keys, and access to several tenants at once."`
	JSON   bool   `name:"json" help:"Print the result as one line of JSON."`
}

func (f *AuditFlags) log() adminapi.AuditLog {
	return adminapi.AuditLog{Tenant: f.Tenant, Server: f.Server}
}

// AuditListCmd prints entries.
type AuditListCmd struct {
	AuditFlags

	User  string `placeholder:"ID" help:"Show only entries by or about this user."`
	Case  uint64 `placeholder:"ID" help:"Show only the entries of this case."`
	Limit int    `default:"100" help:"Maximum number of entries."`
}

// Help returns the detailed help for `kith audit list`.
func (AuditListCmd) Help() string {
	return "Examples:\n\n  kith audit list --user ann\n  kith audit list --server"
}

// Run implements `kith audit list`.
func (c *AuditListCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *AuditListCmd) Execute(out io.Writer) error {
	if c.Limit < 1 {
		return usage("--limit must be at least 1")
	}
	req := adminapi.AuditRequest{AuditLog: c.log(), User: c.User, Case: c.Case}
	entries := []adminapi.AuditEntry{}
	for more := true; more; more = req.Cursor != "" && len(entries) < c.Limit {
		var page adminapi.AuditPage
		if err := c.call(context.Background(), http.MethodPost, "/admin/audit", req, &page); err != nil {
			return err
		}
		entries = append(entries, page.Entries...)
		req.Cursor = page.Cursor
	}
	entries = entries[:min(len(entries), c.Limit)]
	if c.JSON {
		return printJSON(out, adminapi.AuditPage{Entries: entries})
	}
	return printTable(out, entries, "no entries", "INDEX\tTIME\tACTOR\tACTION\tSUBJECT\tCASE\tDETAIL", auditRow)
}

func auditRow(e adminapi.AuditEntry) []string {
	caseID := "-"
	detail := printable(e.Detail)
	if e.Case != 0 {
		caseID = fmt.Sprint(e.Case)
	}
	if e.Confidential {
		detail += " [confidential]"
	}
	if e.SingleStaff {
		detail += " [single_staff]"
	}
	return []string{
		fmt.Sprint(e.Index),
		localTime(e.At, ""),
		printable(e.Actor),
		e.Action,
		cmp.Or(printable(e.Subject), "-"),
		caseID,
		strings.TrimSpace(detail),
	}
}

// AuditCheckpointCmd prints the current checkpoint.
type AuditCheckpointCmd struct{ AuditFlags }

// Help returns the detailed help for `kith audit checkpoint`.
func (AuditCheckpointCmd) Help() string {
	return "Examples:\n\n  kith audit checkpoint > checkpoint.txt"
}

// Run implements `kith audit checkpoint`.
func (c *AuditCheckpointCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *AuditCheckpointCmd) Execute(out io.Writer) error {
	var signed adminapi.AuditCheckpoint
	if err := c.call(context.Background(), http.MethodPost, "/admin/audit/checkpoint", c.log(), &signed); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, signed)
	}
	_, err := io.WriteString(out, signed.Checkpoint)
	return err
}

// AuditVerifyCmd compares the log with a checkpoint.
type AuditVerifyCmd struct {
	AuditFlags

	Checkpoint *os.File `arg:"" help:"File that contains the checkpoint, or - for standard input."`
}

// maxCheckpointBytes limits the file that is read. A checkpoint has about 200 bytes.
const maxCheckpointBytes = 1024

// Help returns the detailed help for `kith audit verify`.
func (AuditVerifyCmd) Help() string {
	return "Examples:\n\n  kith audit verify checkpoint.txt\n\nThe command fails if an entry that the checkpoint covers was edited, deleted or lost in a restore."
}

// Run implements `kith audit verify`.
func (c *AuditVerifyCmd) Run() error { return c.Execute(c.Checkpoint, os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *AuditVerifyCmd) Execute(checkpoint io.Reader, out io.Writer) error {
	text, err := io.ReadAll(io.LimitReader(checkpoint, maxCheckpointBytes))
	if err != nil {
		return fmt.Errorf("read the checkpoint: %w", err)
	}
	// Also accept the quoted form that the server's log and webhooks contain.
	signed := strings.Trim(strings.NewReplacer(`\n`, "\n", "\r", "").Replace(string(text)), "\" \n") + "\n"
	var report audit.Report
	request := adminapi.VerifyAuditRequest{AuditLog: c.log(), Checkpoint: signed}
	if err := c.call(context.Background(), http.MethodPost, "/admin/audit/verify", request, &report); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, report)
	}
	summary := fmt.Sprintf("the log matches the checkpoint\nverified entries: %d\nnewer entries, not covered: %d\n", report.Verified, report.Newer)
	if report.Expired > 0 {
		summary += fmt.Sprintf("expired entries: %d, through %s\n", report.Expired, localTime(report.ExpiredThrough, ""))
	}
	_, err = io.WriteString(out, summary)
	return err
}

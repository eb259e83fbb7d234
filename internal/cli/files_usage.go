package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"kith.example/internal/service/console"
)

// FilesTopCmd shows the largest consumers of file storage.
type FilesTopCmd struct {
	AdminFlags

	Tenant string `placeholder:"NAME" help:"Tenant whose accounts to list. Default: the tenant that stores the most."`
	JSON   bool   `name:"json" help:"Print the result as one line of JSON."`
}

// Help returns the detailed help for `kith files top`.
func (FilesTopCmd) Help() string {
	return `Examples:

  kith files top
  kith files top --tenant acme --json

Sizes include unfinished uploads and the attachments of encrypted chats. A bot's files count toward its owner.
To free space, run kith files remove.`
}

// Run implements `kith files top`.
func (c *FilesTopCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its output as an argument.
func (c *FilesTopCmd) Execute(out io.Writer) error {
	var u console.FileUsage
	if err := c.call(context.Background(), http.MethodPost, "/admin/files/usage", console.FileUsageRequest{Tenant: c.Tenant}, &u); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, u)
	}
	fmt.Fprintf(out, "Free for files: %s\n\n", humanize.IBytes(u.FreeBytes))
	err := printTable(out, u.Tenants, "no tenants", "TENANT\tSIZE", func(t console.TenantFiles) []string {
		return []string{t.Name, humanize.IBytes(t.Bytes)}
	})
	fmt.Fprintf(out, "\nLargest accounts in %s:\n", u.Tenant)
	err = errors.Join(err, printTable(out, u.Accounts, "none", "USER\tSIZE\tOF WHICH BOTS\tEVIDENCE", func(a console.AccountFiles) []string {
		return []string{printable(a.ID), humanize.IBytes(a.Bytes), humanize.IBytes(a.BotBytes), humanize.IBytes(a.EvidenceBytes)}
	}))
	fmt.Fprintf(out, "\nEvidence of reports in %s, including that of erased accounts: %s\n", u.Tenant, humanize.IBytes(u.EvidenceBytes))
	fmt.Fprintf(out, "\nLargest encrypted files in %s, of %s in total:\n", u.Tenant, humanize.IBytes(u.EncryptedBytes))
	return errors.Join(err, printTable(out, u.Encrypted, "none", "ID\tSIZE\tEXPIRES", func(f console.EncryptedFile) []string {
		return []string{f.ID, humanize.IBytes(f.Bytes), f.Expires.Format(time.DateOnly)}
	}))
}

// FilesRemoveCmd removes files to free space.
type FilesRemoveCmd struct {
	AdminFlags

	Tenant    string `placeholder:"NAME" help:"Tenant of the files. Default: the only configured tenant."`
	User      string `xor:"files" placeholder:"ID" help:"Remove all files of a user and their bots."`
	All       bool   `xor:"files" help:"Remove all files of the tenant."`
	Encrypted string `xor:"files" placeholder:"ID" help:"Remove one encrypted file."`
	Oldest    string `name:"oldest-encrypted" xor:"files" placeholder:"SIZE" help:"Remove the oldest encrypted files, until this much is freed."`
	Largest   string `name:"largest-encrypted" xor:"files" placeholder:"SIZE" help:"Remove the largest encrypted files, until this much is freed."`
	Evidence  bool   `help:"With --user or --all, remove the files that cases keep as evidence instead."`
	Yes       bool   `help:"Skip the confirmation prompt."`
	JSON      bool   `name:"json" help:"Print the result as one line of JSON."`
}

// Help returns the detailed help for `kith files remove`.
func (FilesRemoveCmd) Help() string {
	return `Examples:

  kith files remove --user eve
  kith files remove --user eve --evidence
  kith files remove --tenant acme --all
  kith files remove --encrypted 5f0c2a9be1d34c7788a1b2c3d4e5f607
  kith files remove --oldest-encrypted 10GiB --yes

This cannot be undone, and is recorded in the audit log. Messages remain, but their files can no longer be
downloaded. --user and --all include unfinished uploads, stickers and encrypted backups. They keep profile
photos and the evidence of reports. --evidence removes only that evidence, even from open cases, but keeps
files under a legal hold.`
}

// Run implements `kith files remove`.
func (c *FilesRemoveCmd) Run() error { return c.Execute(os.Stdin, os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *FilesRemoveCmd) Execute(in io.Reader, out io.Writer) error {
	req, err := c.request()
	if err != nil {
		return err
	}
	if !c.Yes {
		if err := confirmRemoval(in, out); err != nil {
			return err
		}
	}
	var removed console.RemovedFiles
	if err := c.call(context.Background(), http.MethodPost, "/admin/files/remove", req, &removed); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, removed)
	}
	_, err = fmt.Fprintf(out, "Files removed: %s (%s)\n", commas(removed.Files), humanize.IBytes(removed.Bytes))
	return err
}

func (c *FilesRemoveCmd) request() (req console.RemoveFilesRequest, err error) {
	req = console.RemoveFilesRequest{Tenant: c.Tenant, User: c.User, All: c.All, EncryptedID: c.Encrypted, Evidence: c.Evidence}
	switch {
	case c.Oldest != "":
		req.Encrypted = "oldest"
		req.Bytes, err = humanize.ParseBytes(c.Oldest)
	case c.Largest != "":
		req.Encrypted = "largest"
		req.Bytes, err = humanize.ParseBytes(c.Largest)
	case c.User == "" && !c.All && c.Encrypted == "":
		return req, usage("choose the files with --user, --all, --encrypted, --oldest-encrypted or --largest-encrypted")
	}
	if err != nil {
		return req, usage("the size must look like 500MiB or 10GiB")
	}
	return req, nil
}

func confirmRemoval(in io.Reader, out io.Writer) error {
	if f, ok := in.(*os.File); ok && !onTerminal(f) {
		return usage("cannot prompt for confirmation without a terminal; use --yes in scripts")
	}
	fmt.Fprint(out, "This permanently removes the files. Type yes to confirm: ")
	line, _ := bufio.NewReader(in).ReadString('\n') // A failed read confirms nothing.
	if strings.TrimSpace(line) != "yes" {
		return errors.New("no files were removed")
	}
	return nil
}

package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	"kith.example/gateway/adminapi"
	"kith.example/internal/service/files"
)

// FilesCmd groups the file storage commands.
type FilesCmd struct {
	Top    FilesTopCmd    `cmd:"" help:"Show the tenants and accounts that store the most."`
	Remove FilesRemoveCmd `cmd:"" help:"Remove the files of an account or a tenant, or encrypted files."`
	Move   FilesMoveCmd   `cmd:"" help:"Move uploaded files from the disk to S3, while the server runs."`
	Check  FilesCheckCmd  `cmd:"" help:"Check file storage for missing, damaged and orphaned objects."`
}

// FilesCheckCmd finds missing, damaged and orphaned objects in file storage.
type FilesCheckCmd struct {
	AdminFlags

	Delete  bool `help:"Delete orphaned objects, which no file references."`
	Read    bool `help:"Read every object to detect corruption."`
	Encrypt bool `help:"Encrypt the objects that were stored before encryption at rest was enabled."`
	JSON    bool `name:"json" help:"Print the result as one line of JSON."`
}

// Help returns the detailed help for `kith files check`.
func (FilesCheckCmd) Help() string {
	return `Examples:

  kith files check
  kith files check --read
  kith files check --delete
  kith files check --encrypt
  kith files check --json | jq .missing.names

Checks that every uploaded file has a stored object of the right size. With --read, it also verifies the
contents. The server stays online. Run this command as root or as the user who runs the server. The exit code
is 1 if problems remain.

To repair missing, truncated or corrupted objects, copy them from a backup on another disk.

--encrypt replaces each plaintext object with an encrypted copy. If it is interrupted, run it again. Create a
backup afterward: with files in S3, older backups refer to objects that no longer exist.

Orphaned objects are left behind by a restore or a failed deletion, and erasing a user does not remove them.
Objects that the running server stored in the last hour are skipped. Do not use --delete if another server
shares the directory, or the bucket and prefix: it would delete that server's files.`
}

// Run implements `kith files check`.
func (c *FilesCheckCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *FilesCheckCmd) Execute(out io.Writer) error {
	var done files.CheckResult
	err := c.call(
		context.Background(),
		http.MethodPost,
		"/admin/files/check",
		adminapi.FilesCheckRequest{Delete: c.Delete, Read: c.Read, Encrypt: c.Encrypt},
		&done,
	)
	switch {
	case err != nil:
	case c.JSON:
		err = printJSON(out, done)
	default:
		_, err = io.WriteString(out, checkedText(done))
	}
	switch {
	case err != nil:
		return err
	case done.Missing.Objects+done.Truncated.Objects+done.Changed.Objects > 0:
		return errors.New("some files cannot be downloaded; restore their objects from a backup or a copy of the bucket. In " +
			"a cluster, rerun the check first, because nodes repair objects from their peers")
	case done.Plaintext > 0:
		return errors.New("some objects are still not encrypted; check that every tenant is configured and every node is encrypted, then try again")
	case done.Unnamed.Objects > done.Deleted:
		return errors.New("found orphaned objects; run kith files check --delete to remove them")
	}
	return nil
}

func checkedText(done files.CheckResult) string {
	var text strings.Builder
	list := func(what string, f files.Finding) {
		for _, name := range f.Names {
			fmt.Fprintln(&text, name, what)
		}
		if more := f.Objects - int64(len(f.Names)); more > 0 {
			fmt.Fprintf(&text, "and %d more\n", more)
		}
	}
	list("is missing", done.Missing)
	list("has the wrong size", done.Truncated)
	list("is corrupted", done.Changed)
	list("is orphaned", done.Unnamed)
	fmt.Fprintf(&text, "%d objects, %d bytes; missing: %d, truncated: %d, orphaned: %d (%d bytes), deleted: %d, too recent to check: %d\n",
		done.Objects, done.Bytes, done.Missing.Objects, done.Truncated.Objects, done.Unnamed.Objects, done.Unnamed.Bytes, done.Deleted, done.Young)
	if done.Encrypted+done.Plaintext > 0 {
		fmt.Fprintf(&text, "encrypted: %d, still plaintext: %d; create a new backup now\n", done.Encrypted, done.Plaintext)
	}
	return text.String()
}

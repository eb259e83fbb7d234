package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	"kith/gateway/httpapi"
	"kith/internal/service/files"
)

// FilesCmd has the operator's commands for files.
type FilesCmd struct {
	Check FilesCheckCmd `cmd:"" help:"Compare the folder or the bucket for files with what a running server expects there."`
}

// FilesCheckCmd finds objects that are missing, and those that nothing needs.
type FilesCheckCmd struct {
	AdminFlags

	Delete bool `help:"Delete the objects that no row names."`
	Read   bool `help:"Read all objects, to find those that the disk has changed."`
	JSON   bool `name:"json" help:"Print the result as one line of JSON."`
}

// Help is what `kith files check --help` says below its first line.
func (FilesCheckCmd) Help() string {
	return `Examples:

  kith files check
  kith files check --read
  kith files check --delete
  kith files check --json | jq .missing.names

Only root and the user who runs the server can do this. The server keeps running. An object has the bytes of a file.
The command lists all objects and compares their sizes; it reads them only with --read. Missing, truncated and changed
ones can be copied back from a backup on another disk. Objects that no row names are left by a restore, and no erasure
finds them; or their deletion fails. Those that were stored in the last hour and since the server started are ignored.

Do not use --delete if another server uses the same folder, or the same bucket and prefix: its files would be
deleted. The exit code is 1 if problems remain.`
}

// Run checks.
func (c *FilesCheckCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is Run with explicit inputs and outputs.
func (c *FilesCheckCmd) Execute(out io.Writer) error {
	var done files.CheckResult
	err := c.call(context.Background(), http.MethodPost, "/admin/files/check", httpapi.FilesCheckRequest{Delete: c.Delete, Read: c.Read}, &done)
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
		return errors.New("some files cannot be fetched; copy their objects back from a backup, or from a copy of the bucket. A node of a cluster tries those of the others, so check again first")
	case done.Unnamed.Objects > done.Deleted:
		return errors.New("some objects belong to no file; kith files check --delete deletes them")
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
	list("has other bytes than it should", done.Changed)
	list("is named by no row", done.Unnamed)
	fmt.Fprintf(&text, "%d objects, %d bytes; missing: %d, truncated: %d, named by no row: %d (%d bytes), deleted: %d, too young to tell: %d\n",
		done.Objects, done.Bytes, done.Missing.Objects, done.Truncated.Objects, done.Unnamed.Objects, done.Unnamed.Bytes, done.Deleted, done.Young)
	return text.String()
}

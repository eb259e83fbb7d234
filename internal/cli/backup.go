package cli

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"

	"kith/gateway/httpapi"
)

// BackupCmd makes a running server copy its store.
type BackupCmd struct {
	AdminFlags

	Name string `arg:"" help:"Name of the backup. The server creates a folder with this name in its folder for backups (operator.backup_dir; default: backups in the data folder)."`
	JSON bool   `name:"json" help:"Print the result as one line of JSON."`
}

// Help is what `kith backup --help` says below its first line.
func (BackupCmd) Help() string {
	return `Examples:

  kith backup $(date +%F)
  kith backup now && kith verify data/backups/now

Only root and the user who runs the server can do this. The server keeps running. The backup contains
everything that was acknowledged before the command, with the files that people have uploaded, unless these are in
S3. On the same disk it links and does not copy, so it is quick and takes no space: copy it to another disk, and
verify it there. On another disk it checks each file that it copies. While it is made, the bytes of deleted files stay.
It does not contain keys (<data_dir>/keys) and the configuration.`
}

// Run backs up.
func (c *BackupCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is Run with explicit inputs and outputs.
func (c *BackupCmd) Execute(out io.Writer) error {
	var done httpapi.BackupResult
	if err := c.call(context.Background(), http.MethodPost, "/admin/backup", httpapi.BackupRequest{Dir: c.Name}, &done); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, done)
	}
	_, err := fmt.Fprintf(out, "backed up to %s in %d ms\n%s", done.Dir, done.TookMs, backupFilesText(done.Files))
	return err
}

// backupFilesText says what a backup has of the files.
func backupFilesText(f httpapi.BackupFiles) string {
	if f.InS3 {
		return "It has no files, because they are in S3: back up the bucket, too. A file that is deleted there is missing after a restore.\n"
	}
	text := fmt.Sprintf("It has %d objects of files, %d bytes.\n", f.Objects, f.Bytes)
	if f.Lost > 0 {
		text += fmt.Sprintf("The server has lost %d more: keep your older backups, and run kith files check --read.\n", f.Lost)
	}
	return text
}

package cli

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"

	"kith.example/gateway/adminapi"
	"kith.example/internal/backup"
	"kith.example/internal/config"
)

// BackupsCmd groups the backup commands.
type BackupsCmd struct {
	Create BackupCmd       `cmd:"" default:"withargs" help:"Back up a running server (default)."`
	List   BackupListCmd   `cmd:"" help:"List local and S3 backups. Works without a running server."`
	Delete BackupDeleteCmd `cmd:"" help:"Delete a backup. Works without a running server."`
}

// Help returns the detailed help for `kith backup`.
func (BackupsCmd) Help() string { return BackupCmd{}.Help() }

// BackupCmd backs up the store and uploaded files of a running server.
type BackupCmd struct {
	AdminFlags

	Name string `arg:"" optional:"" help:"Backup name. A named backup does not count toward backup.keep, but expires after backup.max_age. Default: the current UTC time."`
	JSON bool   `name:"json" help:"Print the result as one line of JSON."`
}

// Help returns the detailed help for `kith backup create`.
func (BackupCmd) Help() string {
	return `Examples:

  kith backup                   # expires according to backup.keep and backup.max_age
  kith backup before-upgrade    # expires only after backup.max_age
  kith backup list

The server stays online and writes the backup to backup.s3 or backup.dir. From then on, it also ships every
commit there, and takes new backups by itself.

A backup contains every acknowledged write and all uploaded files, except files stored in files.s3. It is
encrypted like the store. Save the encryption key and the configuration separately: without the key, no backup
can be restored.`
}

// Run implements `kith backup create`.
func (c *BackupCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *BackupCmd) Execute(out io.Writer) error {
	var done adminapi.BackupResult
	if err := c.call(context.Background(), http.MethodPost, "/admin/backup", adminapi.BackupRequest{Dir: c.Name}, &done); err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, done)
	}
	text := backupFilesText(done.Files)
	if c.Name != "" {
		text += "It is deleted after backup.max_age, unless it is then the newest good backup.\n"
	}
	_, err := fmt.Fprintf(out, "backed up to %s in %d ms\n%s%s", done.Dir, done.TookMs, text, reminderText(done.KeyReminder))
	return err
}

// reminderText formats a key reminder, which may be empty, as a paragraph with one sentence per line.
func reminderText(reminder string) string {
	if reminder == "" {
		return ""
	}
	return "\n" + strings.ReplaceAll(reminder, ". ", ".\n") + "\n"
}

// backupFilesText describes the uploaded files in a backup.
func backupFilesText(f adminapi.BackupFiles) string {
	if f.InS3 {
		return "Uploaded files are not included because they are stored in S3 (files.s3). Back up that bucket separately.\n"
	}
	text := fmt.Sprintf("It contains %s (%s).\n", uploadedFiles(f.Objects), humanize.IBytes(uint64(f.Bytes)))
	if f.Lost > 0 {
		text += fmt.Sprintf("Missing or damaged files: %d. Keep your older backups and run kith files check --read.\n", f.Lost)
	}
	return text
}

func uploadedFiles(n int64) string { return plural(n, "uploaded file") }

// plural returns a count with its noun, such as "1 entity" or "2 entities".
func plural[N int | int64 | uint64](n N, noun string) string { return english.Plural(int(n), noun, "") }

// BackupListCmd lists backups.
type BackupListCmd struct {
	StoreFlags

	DataDir string `name:"data-dir" placeholder:"DIR" help:"Server data directory (data_dir), if backups are stored there."`
	JSON    bool   `name:"json" help:"Print the list as one line of JSON."`
}

// Help returns the detailed help for `kith backup list`.
func (BackupListCmd) Help() string {
	return `Examples:

  kith backup list --config kith.toml

Pass the first column to kith verify or kith restore. UPLOADED is the part of a backup in S3 that no earlier
backup had. SETS lists its replica sets. STORE distinguishes servers that share a destination.`
}

// Run implements `kith backup list`.
func (c *BackupListCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *BackupListCmd) Execute(out io.Writer) error {
	repo, err := c.backups(c.DataDir)
	if err != nil {
		return err
	}
	all, err := repo.List(context.Background())
	switch {
	case err != nil:
		return err
	case c.JSON:
		return printJSON(out, all)
	case len(all) == 0:
		_, err = fmt.Fprintln(out, "no backups in", repo.Destination())
		return err
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "BACKUP\tTIME (UTC)\tSIZE\tUPLOADED\tSETS\tSTORE\tNOTE")
	continued := map[string]bool{"": true} // the histories whose newest backup has been printed
	for _, b := range all {
		note := ""
		switch {
		case b.Damaged:
			note = "damaged"
		case b.LostFiles > 0:
			note = "missing " + uploadedFiles(b.LostFiles)
		case b.Named:
			note = "kept for backup.max_age"
		}
		if !continued[b.History] {
			continued[b.History] = true
			if head, _ := repo.LogOf(b).Head(context.Background(), 0); head.To.Time().After(b.At) { // The note is optional.
				note = strings.TrimPrefix(note+"; log until "+head.To.Time().Format(time.DateTime), "; ")
			}
		}
		uploaded, sets := describeSets(b.Sets)
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%.8s\t%s\n", printable(b.Location), b.At.Format(time.DateTime),
			humanize.IBytes(uint64(b.Bytes)), uploaded, sets, printable(b.Store), note)
	}
	return table.Flush()
}

// describeSets returns the size of an incremental backup's new files, and the IDs of its replica sets.
func describeSets(all []backup.Set) (uploaded, ids string) {
	if all == nil {
		return "-", "-"
	}
	var bytes int64
	for _, set := range all {
		bytes += set.Uploaded
		ids += fmt.Sprint(",", set.Shards.First)
	}
	return humanize.IBytes(uint64(bytes)), ids[1:]
}

// BackupDeleteCmd deletes a backup.
type BackupDeleteCmd struct {
	StoreFlags

	DataDir string `name:"data-dir" placeholder:"DIR" help:"Server data directory (data_dir), if backups are stored there."`
	Name    string `arg:"" help:"Backup name, or the location shown by kith backup list."`
}

// Help returns the detailed help for `kith backup delete`.
func (BackupDeleteCmd) Help() string {
	return `Examples:

  kith backup delete before-upgrade --config kith.toml`
}

// Run implements `kith backup delete`.
func (c *BackupDeleteCmd) Run() error { return c.Execute(os.Stdout) }

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *BackupDeleteCmd) Execute(out io.Writer) error {
	repo, err := c.backups(c.DataDir)
	if err != nil {
		return err
	}
	all, err := repo.List(context.Background())
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(b backup.Info) bool { return b.Name != c.Name && b.Location != c.Name })
	if len(all) != 1 {
		return fmt.Errorf("%d backups match %q; use the first column of kith backup list", len(all), c.Name)
	}
	if err := repo.Delete(context.Background(), all[0]); err != nil {
		return err
	}
	if err := repo.TrimLogs(context.Background()); err != nil {
		return err
	}
	if _, err := fmt.Fprintln(out, "deleted", all[0].Location); err != nil || repo.Bucket == nil {
		return err
	}
	return repo.Bucket.DeleteUnused(context.Background(), time.Now())
}

func (f StoreFlags) backups(dataDir string) (backup.Repository, error) {
	cfg, err := config.Load(config.Flags{File: f.File, DataDir: dataDir, Set: f.Set}, os.Environ())
	if err != nil {
		return backup.Repository{}, err
	}
	return cfg.Backups()
}

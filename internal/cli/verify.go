package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"kith.example/actors/cluster/nodedir"
	"kith.example/actors/entity"
	feature "kith.example/actors/feature/messaging/files"
	"kith.example/internal/backup"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/internal/filestore"
	"kith.example/internal/server"
	"kith.example/internal/service/files"
	"kith.example/storage"
	"kith.example/storage/keyring"
	"kith.example/storage/objects"
)

// VerifyCmd checks a store for corruption and inconsistencies.
type VerifyCmd struct {
	StoreFlags
	UnlockFlags

	Dir  string `arg:"" optional:"" help:"Store, data directory, backup directory or s3:NAME. Default: the configured data directory."`
	Most int    `default:"100" placeholder:"N" help:"Print at most N problems. The rest are only counted."`
	JSON bool   `name:"json" help:"Print the problems and counts as one line of JSON."`

	ReplicaSet *uint16 `placeholder:"ID" help:"Check only one replica set of a backup in S3."`
}

// Help returns the detailed help for `kith verify`.
func (VerifyCmd) Help() string {
	return `Examples:

  kith verify                         # the store in ./data of a stopped server
  kith verify /backups/2026-03-01     # a backup
  kith verify s3:NAME -c kith.toml    # a backup in S3, downloaded to TMPDIR
  kith verify BACKUP --key-file COPY  # also tests your saved copy of the encryption key
  kith verify --json | jq .problems

Reads every row without modifying the store. It reports missing events, unreadable rows, incorrect counts and
undeliverable internal commands. If a store file is damaged, it reports the file and the affected
conversations, then continues. The exit code is 1 if there are problems.

Uploaded files in the backup or data directory are also verified. For files in S3 or files.dir, run kith files
check --read on a running server.

The server reminds you to save its encryption key until you verify a backup with keys from outside the data
directory. Run the command on the server's machine, with the server's configuration.`
}

// Run implements `kith verify`.
func (c *VerifyCmd) Run() error { return c.Execute(os.Stdout, os.Stderr) }

// verifyReport is the output of `kith verify --json`.
type verifyReport struct {
	OK       bool               `json:"ok"`
	Store    string             `json:"store"`
	Shards   string             `json:"shards"` // "0-63", unless the store belongs to one of several replica sets
	Counts   entity.VerifyStats `json:"counts"`
	Damaged  bool               `json:"damaged"`  // part of the store is unreadable
	Problems []verifyProblem    `json:"problems"` // limited by --most

	FilesChecked bool `json:"files_checked"` // all referenced objects were checked
	KeyVerified  bool `json:"key_verified"`  // the server no longer reminds the operator to save the key
}

type verifyProblem struct {
	Entity string `json:"entity,omitempty"` // "<tenant>/<kind>/<id>"
	Text   string `json:"text"`
}

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *VerifyCmd) Execute(out, terminal io.Writer) error {
	cfg, err := c.load()
	if err != nil {
		return err
	}
	if strings.HasPrefix(c.Dir, backup.S3Prefix) {
		return inTempDir(func(scratch string) error {
			d := download{StoreFlags: c.StoreFlags, UnlockFlags: c.UnlockFlags, location: c.Dir, set: c.ReplicaSet}
			return d.run(filepath.Join(scratch, "download"), func(dir string) error { return c.report(cfg, dir, c.Dir, out, terminal) })
		})
	}
	dir, err := storeDir(cmp.Or(c.Dir, cfg.DataDir))
	if err != nil {
		return err
	}
	return c.report(cfg, dir, dir, out, terminal)
}

// report verifies the store in dir and prints the result, labeled with name.
func (c *VerifyCmd) report(cfg config.Config, dir, name string, out, terminal io.Writer) error {
	store, err := c.unlock(cfg, dir, "")
	if err != nil {
		return err
	}
	report, err := verify(store, "", terminal, func(p entity.Problem, n int) error {
		if c.JSON || n > c.Most {
			return nil
		}
		_, err := fmt.Fprintln(out, p)
		return err
	}, c.Most)
	if err != nil {
		return err
	}
	report.Store = name
	if report.OK && store.isBackup && store.Keys != nil {
		report.KeyVerified = confirmKeySaved(cfg, store, terminal)
	}
	n := report.Counts.Problems
	if c.JSON {
		err = printJSON(out, report)
	} else {
		note := ""
		if report.OK && !report.FilesChecked {
			note = "Uploaded files were not checked because they are stored elsewhere. To check them, run kith files check " +
				"on the running server.\n"
		}
		if report.Shards != entity.AllShards.String() {
			note += "This store has only shards " + report.Shards + ". To check all replica sets together, verify a whole backup.\n"
		}
		all := report.Counts
		_, err = fmt.Fprintf(out, "%s%s: %s, %s, %s, %s, %s pending, %s; problems: %d\n", note, name,
			plural(all.Entities, "entity"), plural(all.Events, "event"),
			plural(all.Rows, "row"), plural(all.Timers, "timer"), plural(all.Tells, "tell"), plural(all.DeadLetters, "dead letter"), n)
	}
	switch {
	case err != nil:
		return err
	case report.Damaged:
		return fmt.Errorf("the store is damaged: restore a backup, or recover the readable data with `kith restore --salvage %s NEW-DIR`", name)
	case n == 1:
		return errors.New("the store has a problem")
	case n > 0:
		return fmt.Errorf("the store has %d problems", n)
	}
	return nil
}

// confirmKeySaved tries to turn off the server's key reminder after a backup was verified, and prints the outcome.
func confirmKeySaved(cfg config.Config, verified unlockedStore, terminal io.Writer) bool {
	cfg.DataDir = cmp.Or(verified.dataDir, cfg.DataDir)
	err := cfg.ConfirmKeySaved(context.Background(), verified.holders)
	switch {
	case err == nil:
		fmt.Fprintf(terminal, "The key opens this backup and %s, so the reminder to save it is now off. Keep a copy away from this machine.\n", cfg.DataDir)
	case errors.Is(err, keyring.ErrMissing):
		fmt.Fprintln(terminal, "The key opens this backup. To turn off the reminder to save it, run this command on the server, with its --config.")
	default:
		fmt.Fprintf(terminal, "This check does not count as a test of your saved key: %v.\n", err)
	}
	return err == nil
}

// StoreFlags locate the store and the backups without a running server.
type StoreFlags struct {
	File string   `name:"config" short:"c" placeholder:"FILE" help:"Server configuration file, used to find the data directory, backups and key holders. Default: $$KITH_CONFIG."`
	Set  []string `name:"set" sep:"none" placeholder:"KEY=VALUE" help:"Override a configuration setting. Can be repeated."`
}

func (f StoreFlags) load() (config.Config, error) {
	return config.Load(config.Flags{File: f.File, Set: f.Set}, os.Environ())
}

// storeDir returns dir if it is a store, or the store inside dir if it is a data directory.
func storeDir(dir string) (string, error) {
	is, err := storage.IsStore(dir)
	if err != nil || is {
		return dir, err
	}
	below := filepath.Join(dir, datadir.Store)
	if is, err = storage.IsStore(below); err != nil || is {
		return below, err
	}
	return "", fmt.Errorf("there is no store or backup in %s", dir)
}

// verify checks the store of a stopped server. It calls found for each problem, numbered from 1, and most
// limits how many problems the report includes. filesDir is optional; see objectsBeside.
func verify(store unlockedStore, filesDir string, terminal io.Writer, found func(p entity.Problem, n int) error, most int) (report verifyReport, err error) {
	far := &progress{out: terminal}
	defer far.clear()
	report = verifyReport{Store: store.Dir, Problems: []verifyProblem{}}
	n := 0
	var broken error
	problem := func(p entity.Problem) {
		n++
		if broken == nil {
			far.clear()
			broken = found(p, n)
		}
		if len(report.Problems) < most {
			report.Problems = append(report.Problems, problemOf(p))
		}
	}
	damage := func(text string) {
		report.Damaged = true
		problem(entity.Problem{Text: text})
	}
	db, err := storage.Open(storage.Config{
		Dir: store.Dir, Keys: store.Keys, Logger: slog.New(slog.DiscardHandler),
		Salvage: func(_ string, err error) { damage(err.Error()) },
	})
	if err != nil {
		return report, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	registry, err := server.RegistryOf(db)
	if err != nil {
		return report, err
	}
	view := db.View()
	defer func() { err = errors.Join(err, view.Close()) }()
	part := entity.StorePart{Rows: storage.SkipDamaged(view, func(l storage.Gap) { damage(lostText(l)) })}
	part.Shards, _ = nodedir.StoredShards(view) // The scan reports an unreadable row.
	report.Shards = part.Shards.String()
	report.Counts, err = registry.VerifyPart(part, problem, func(so entity.VerifyStats) {
		far.show("%d rows, %d entities, %d problems", so.Rows, so.Entities, n)
	})
	if err == nil && !report.Damaged && part.Shards == entity.AllShards {
		var unread error
		report.FilesChecked, unread = verifyObjects(registry, view, store, filesDir, problem)
		if unread != nil {
			problem(entity.Problem{Text: "cannot check uploaded files: " + unread.Error()})
		}
	}
	if _, err := store.signingKeys(); err != nil {
		problem(entity.Problem{Text: "cannot read the signing keys: " + err.Error()})
	}
	report.Counts.Problems = uint64(n)
	report.OK = n == 0
	return report, errors.Join(err, broken)
}

// lostText describes a part of a store that cannot be read.
func lostText(l storage.Gap) string {
	name := func(key []byte, end string) string {
		if ref := entity.RefOfKey(key); ref != (entity.Ref{}) {
			return ref.String()
		}
		return end
	}
	after, before := name(l.After, "the beginning"), name(l.Before, "the end")
	whose := "of " + after
	if after != before {
		whose = "from " + after + " to " + before
	}
	return fmt.Sprintf("%s is damaged: rows %s cannot be read", l.File, whose)
}

func problemOf(p entity.Problem) verifyProblem {
	if p.Ref == (entity.Ref{}) {
		return verifyProblem{Text: p.Text}
	}
	return verifyProblem{Entity: p.Ref.String(), Text: p.Text}
}

// verifyObjects reports each referenced object that is missing, truncated or corrupted. It returns false
// if the objects could not be checked because they are in S3 or a custom files.dir.
func verifyObjects(registry *entity.Registry, rows entity.Reader, store unlockedStore, filesDir string, problem func(entity.Problem)) (checked bool, err error) {
	dir, err := objectsBeside(store.Dir, filesDir)
	if err != nil {
		return false, err
	}
	manifest, noManifest := backup.ReadManifest(store.Dir)
	here := noManifest == nil && !manifest.FilesInS3 || filesDir != "" || dir != "" && datadir.HasAnyFile(dir)
	var source objects.Store
	if dir != "" {
		if source, err = objects.Folder(dir); err != nil {
			return false, err
		}
	}
	checked = true
	reported := map[string]bool{}
	for _, name := range store.lostFiles {
		reported[name] = true
	}
	err = feature.Objects(registry, rows, func(o feature.Object) error {
		switch name := files.Name(o.Tenant, o.Name); {
		case o.Bytes == 0 || reported[name]:
		case !here:
			checked = false
		default:
			if err := requireObject(source, o); err != nil {
				reported[name] = true
				problem(entity.Problem{Text: fmt.Sprintf("file object %s is missing or damaged: %v", name, err)})
			}
		}
		return nil
	})
	return checked && err == nil, err
}

// requireObject returns an error unless source, which may be nil, holds an intact copy of o.
func requireObject(source objects.Store, o feature.Object) error {
	if source == nil {
		return errors.New("the objects directory does not exist")
	}
	return filestore.StoredObject(o).Verify(context.Background(), source)
}

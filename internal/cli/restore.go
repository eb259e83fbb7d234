package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"kith.example/actors/cluster/nodedir"
	"kith.example/actors/entity"
	"kith.example/gateway/adminapi"
	"kith.example/gateway/auth"
	"kith.example/internal/backup"
	"kith.example/internal/datadir"
	"kith.example/storage"
	"kith.example/storage/keyfile"
	"kith.example/storage/keyring"
	"kith.example/storage/objects"
)

// RestoreCmd creates a data directory from a backup.
type RestoreCmd struct {
	StoreFlags
	UnlockFlags

	Src  string `arg:"" optional:"" help:"A backup destination (a directory, or s3:), one backup in it, or a stopped server's data directory. Default: the configured destination."`
	Dest string `arg:"" optional:"" help:"Data directory to restore into. It must not contain a store. Default: data_dir."`

	At           string `placeholder:"TIME" help:"Restore the state of this time, such as \"2026-03-01 14:30\" (UTC), or \"latest\". Default: the latest point of a destination, or the time of one backup."`
	KeepSessions bool   `help:"Do not make users sign in again, even if the log may lack later sign-outs."`

	ReplicaSet *uint16 `placeholder:"ID" help:"Restore only this replica set of a backup in S3. Default: merge all sets into a single server."`

	FilesDir  string `placeholder:"DIR" help:"Directory to restore uploaded files into (files.dir). Default: DEST/files."`
	FilesFrom string `placeholder:"DIR" help:"Directory containing the stopped server's uploaded files (files.dir). Default: SRC/files."`

	Erased []string `type:"existingfile" sep:"none" placeholder:"FILE" help:"Additional erasure list to merge, such as another node's erased.txt. Can be repeated."`

	Encrypt  bool `help:"Encrypt an unencrypted store or backup, using the configured key holders or a new key file."`
	NoVerify bool `help:"Skip checking the backup for corruption and missing files."`
	Salvage  bool `help:"Recover the readable parts of a damaged store and report what was lost."`
	Older    bool `help:"With --salvage, replace lost rows with older versions. Deleted data may reappear."`
	JSON     bool `name:"json" help:"Print the result as one line of JSON."`

	Rehearsal bool `help:"Create an isolated test copy that sends no notifications and does not modify production data."`

	shards   entity.ShardRange // of the source; set by verify
	prepared bool              // all checks have passed, so Dest may have changed
	log      *logReport        // nil unless the source is a backup
}

// Help returns the detailed help for `kith restore`.
func (RestoreCmd) Help() string {
	return `Examples:

  kith restore --config kith.toml
  kith restore --config kith.toml --at "2026-03-01 14:30"
  kith restore /backups /var/lib/kith --key-file saved.key
  kith restore /backups/2026-03-01 /var/lib/kith --key-file saved.key
  kith restore s3: /var/lib/kith --config kith.toml --replica-set 32
  kith restore --files-dir /srv/files /backups/2026-03-01 /var/lib/kith
  kith restore --rehearsal /backups/2026-03-01 /tmp/try
  kith restore --salvage ./data ./saved
  kith restore --encrypt ./data ./encrypted

A restore applies the log of commits to the newest backup, and stops before any gap. If it ends at an earlier point,
the server repeats every later sign-out, password change, ban, block, deletion and erasure before it serves clients.
If the log is missing or may be incomplete, all users must sign in again. If it ended more than a few minutes ago,
the restore asks whether the server stopped then. Without a terminal, it assumes no. Clients resync automatically.

If the original server is still in use, always pass --rehearsal. Otherwise the copy notifies real users and
deletes files that the original needs.

An encrypted backup needs the key that the server had when it created the backup. Pass it with --key-file, or pass
the key holders with --config. The signing keys are restored from the backup. To restore in place, move "store"
out of the data directory first. A restore never replaces a keyring, or a key that has been used.

An unencrypted backup has no signing keys. Copy the old keys to DEST/keys. If they are lost, delete
DEST/fingerprints. The server then generates new keys, which signs everyone out.

If you have no usable backup, --salvage recovers the readable parts of a damaged store. It skips every row that a
damaged block may have changed, which can be most of the store if the block is recent. Add --older to use older
versions of those rows instead. This can leave rows inconsistent and bring back deleted messages, including
messages of users erased since the last purge.`
}

// Run implements `kith restore`.
func (c *RestoreCmd) Run() error { return c.Execute(os.Stdout, os.Stderr) }

// restoreReport is the output of `kith restore --json`.
type restoreReport struct {
	From     string `json:"from"`
	DataDir  string `json:"data_dir"`
	Verified bool   `json:"verified"`
	storage.CopyProgress
	Objects adminapi.BackupFiles `json:"objects"`
	Log     *logReport           `json:"log,omitempty"`
}

// Execute is like Run, but takes its inputs and outputs as arguments.
func (c *RestoreCmd) Execute(out, terminal io.Writer) error {
	err := c.execute(out, terminal)
	if c.prepared { // Also after a failure, so that the directory's owner can repeat the restore.
		err = errors.Join(err, giveToOwnerOf(c.Dest, c.FilesDir))
	}
	return err
}

func (c *RestoreCmd) execute(out, terminal io.Writer) error {
	if c.Older && !c.Salvage {
		return usage("--older needs --salvage")
	}
	if c.Rehearsal && c.FilesDir != "" {
		return usage("--rehearsal always restores files into DEST, so it cannot be used with --files-dir")
	}
	if c.Salvage && c.At != "" {
		return usage("--salvage cannot be used with --at")
	}
	cfg, err := c.load()
	if err != nil {
		return err
	}
	c.Dest = cmp.Or(c.Dest, cfg.DataDir)
	if err := datadir.MayRestore(c.Dest); err != nil {
		return err
	}
	ctx := context.Background()
	point, err := c.findPoint(ctx, cfg)
	if err != nil {
		return err
	}
	inBucket := point != nil && point.backup.InBucket()
	if c.ReplicaSet != nil && (c.Rehearsal || c.Salvage || !inBucket) {
		return usage("--replica-set needs a backup in S3, and cannot be used with --rehearsal or --salvage")
	}
	if point == nil {
		return c.restore(c.Src, out, terminal)
	}
	c.Src = point.backup.Location
	if !pathExists(c.Dest) {
		defer os.Remove(c.Dest) //nolint:errcheck // It succeeds only if the restore was refused, which leaves Dest empty.
	}
	missingEnd, err := c.findMissingEnd(ctx, point, terminal)
	if err != nil {
		return err
	}
	replay := c.newRollForward(cfg, point, filepath.Join(c.Dest, keyfile.TempPrefix+"download")) // On the same disk, so that files can be hard-linked.
	restore := func(dir string) error {
		c.log = &replay.report
		c.log.Gap = cmp.Or(c.log.Gap, missingEnd)
		c.log.SignInAgain = c.log.Gap != "" && !c.KeepSessions
		return c.restore(dir, out, terminal)
	}
	if !inBucket {
		return replay.fromDirectory(ctx, restore)
	}
	d := download{StoreFlags: c.StoreFlags, UnlockFlags: c.UnlockFlags, location: c.Src, set: c.ReplicaSet, partial: c.NoVerify || c.Salvage, dest: c.Dest}
	d.replay = replay.fromDownload
	return d.run(replay.scratch, restore)
}

// restore restores from src, which is Src or its downloaded copy.
func (c *RestoreCmd) restore(src string, out, terminal io.Writer) error {
	from, plan, err := c.prepare(src, terminal)
	if err != nil {
		return err
	}
	c.prepared = true
	if err := c.markRehearsal(); err != nil {
		return err
	}
	if err := c.markReplicaSet(src); err != nil {
		return err
	}
	// Restore the erasure list first. Without it, the store would serve erased users' data.
	if err := c.restoreErased(src, terminal); err != nil {
		return err
	}
	// Delete the previous store's search index now. Otherwise its contents stay on disk until the server
	// starts.
	if err := storage.RemoveScratch(filepath.Join(c.Dest, datadir.Index)); err != nil {
		return fmt.Errorf("delete the old search index: %w", err)
	}
	if err := c.restoreKeys(from.Dir, plan, terminal); err != nil {
		return fmt.Errorf("restore the keys: %w", err)
	}
	if err := c.restoreRevocations(plan.keys); err != nil {
		return err
	}
	// Restore the files before the store, whose presence marks the restore as complete.
	objects, err := c.restoreFiles(from.Dir, terminal)
	if err != nil {
		return fmt.Errorf("restore the files: %w", err)
	}
	to := storage.Location{Dir: filepath.Join(c.Dest, datadir.Store), Keys: plan.keys}
	if c.Salvage {
		return c.salvage(from.Location, to, objects, out, terminal)
	}
	far := &progress{out: terminal}
	done, err := storage.Copy(from.Location, to, func(so storage.CopyProgress) { far.show("%d files, %d MiB", so.Files, so.Bytes>>20) })
	far.clear()
	if err != nil {
		return err
	}
	if c.JSON {
		return printJSON(out, restoreReport{From: c.Src, DataDir: c.Dest, Verified: !c.NoVerify, CopyProgress: done, Objects: objects, Log: c.log})
	}
	text := fmt.Sprintf("restored the store (%s)%s", humanize.IBytes(uint64(done.Bytes)), c.howToStart(objects))
	if c.log != nil {
		text += "\n\n" + c.log.describe()
	}
	if c.shards != entity.AllShards {
		text += "\n\n" + replicaSetNote
	}
	if c.Rehearsal {
		text += "\n\n" + datadir.RehearsalNote
	}
	_, err = fmt.Fprintln(out, text)
	return err
}

// prepare unlocks and checks the source and the destination. It changes neither.
func (c *RestoreCmd) prepare(src string, terminal io.Writer) (from unlockedStore, plan *keyPlan, err error) {
	cfg, err := c.load()
	if err != nil {
		return from, nil, err
	}
	if from, err = c.unlock(cfg, src, c.Dest); err != nil {
		return from, nil, err
	}
	if c.log != nil {
		from.lostFiles = c.log.LostFiles
	}
	if plan, err = c.planKeys(cfg, from); err != nil {
		return from, nil, err
	}
	return from, plan, c.verify(from, terminal)
}

// markRehearsal marks Dest as a test copy if --rehearsal is set. It rejects a real restore into a former
// test copy.
func (c *RestoreCmd) markRehearsal() error {
	switch {
	case c.Rehearsal:
		return keyfile.Make(filepath.Join(c.Dest, datadir.RehearsalFile), []byte(datadir.RehearsalNote+"\n"))
	case datadir.IsRehearsal(c.Dest): // Its erasure list may contain users who were erased only as a test.
		return fmt.Errorf("%s was used for a rehearsal; use another directory", c.Dest)
	}
	return nil
}

// markReplicaSet tells the server at its first start that Dest has one of several replica sets.
func (c *RestoreCmd) markReplicaSet(src string) error {
	marker := filepath.Join(c.Dest, datadir.RestoredSetFile)
	if c.shards == entity.AllShards {
		return os.RemoveAll(marker) // It may be left from an interrupted restore.
	}
	manifest, err := backup.ReadManifest(src)
	if err != nil {
		return err
	}
	return keyfile.Replace(marker, []byte(manifest.UploadID+" "+backup.FormatTime(c.log.RestoredTo))) // All sets must have the same.
}

// restoreRevocations tells the server at its first start what it must repeat, and whether anything is unknown.
func (c *RestoreCmd) restoreRevocations(keys *keyring.Keyring) error {
	log := cmp.Or(c.log, new(logReport))
	if err := keyfile.MakeFolder(c.Dest); err != nil {
		return err
	}
	if err := datadir.WriteRevocations(c.Dest, keys, log.revocations); err != nil {
		return err
	}
	if log.SignInAgain {
		return datadir.MarkIncompleteRestore(c.Dest, log.RestoredTo)
	}
	return datadir.ClearIncompleteRestore(c.Dest) // It may be left from an interrupted restore.
}

// howToStart returns the end of the summary line: the restored file count and the command that starts the
// server.
func (c *RestoreCmd) howToStart(objects adminapi.BackupFiles) (text string) {
	if objects.Objects > 0 {
		text = fmt.Sprintf(" and %s (%s)", uploadedFiles(objects.Objects), humanize.IBytes(uint64(objects.Bytes)))
	}
	text += "; start the server with: kith serve --data-dir " + c.Dest
	if c.File != "" {
		text += " --config " + c.File
	}
	if c.FilesDir != "" {
		text += " --set files.dir=" + c.FilesDir
	}
	return text
}

const replicaSetNote = `Start the node of set 0 first, with cluster.listen but without cluster.join. For each other set, run kith cluster
invite on that node, and set cluster.join to the invitation. The nodes serve clients once all sets have joined.`

func (c *RestoreCmd) verify(from unlockedStore, terminal io.Writer) error {
	var err error
	c.shards, err = readShards(from.Location)
	switch {
	case err != nil:
		return err
	case c.shards != entity.AllShards && c.ReplicaSet == nil:
		return fmt.Errorf("%s belongs to one of several replica sets, and has only shards %s; restore a backup, which has all shards", from.Dir, c.shards)
	case c.NoVerify || c.Salvage:
		return nil
	}
	report, err := verify(from, c.FilesFrom, terminal, func(entity.Problem, int) error { return nil }, 1)
	if err != nil || report.OK {
		return err
	}
	anyway := "--no-verify restores it anyway"
	if report.Damaged {
		anyway = "--salvage restores what is readable"
	}
	return fmt.Errorf("the backup has %s, starting with: %s %s; `kith verify %s` lists all problems, and %s",
		plural(report.Counts.Problems, "problem"), report.Problems[0].Entity, report.Problems[0].Text, c.Src, anyway)
}

// readShards returns the shards of a store. It fails if the store is in use, or needs a key that its keyring lacks.
// It ignores damage.
func readShards(store storage.Location) (entity.ShardRange, error) {
	db, err := storage.Open(storage.Config{Dir: store.Dir, Keys: store.Keys, Salvage: func(string, error) {}, Logger: slog.New(slog.DiscardHandler)})
	switch {
	case err == nil:
		shards, _ := nodedir.StoredShards(db) // Damage yields all shards.
		return shards, db.Close()
	case errors.Is(err, keyring.ErrUnknownKey), errors.Is(err, storage.ErrInUse):
		return entity.AllShards, err
	}
	return entity.AllShards, nil
}

// restoreErased copies the erasure list into the new data directory.
func (c *RestoreCmd) restoreErased(src string, terminal io.Writer) error {
	found, err := datadir.RestoreErased(src, c.Dest, c.Erased...)
	if err != nil {
		return fmt.Errorf("restore the erasure list: %w", err)
	}
	if !found {
		fmt.Fprintf(terminal, "No erasure list was found next to the backup. If any users were erased after the backup, copy "+
			"%s from the old server's data or backup directory to %s before you start the server.\n", datadir.ErasedFile, c.Dest)
	}
	return nil
}

// restoreKeys copies the key fingerprints, so that the restored server requires the original signing keys. It
// then writes the planned keys, and warns about each signing key that is still missing.
func (c *RestoreCmd) restoreKeys(from string, plan *keyPlan, terminal io.Writer) error {
	if _, err := os.Stat(filepath.Join(from, datadir.Fingerprints)); err != nil && filepath.Base(from) == datadir.Store {
		from = filepath.Dir(filepath.Clean(from))
	}
	tenants, err := datadir.CopyFingerprints(from, c.Dest)
	if err != nil {
		return err
	}
	if err := plan.write(terminal); err != nil {
		return err
	}
	for _, tenant := range tenants {
		key := auth.OwnKeyPath(c.Dest, tenant)
		if _, err := os.Stat(key); err != nil {
			fmt.Fprintf(terminal, "A signing key was not restored. Before you start the server, copy the old server's key to %s, or "+
				"delete %s to generate a new key, which signs everyone out.\n", key, filepath.Join(c.Dest, datadir.Fingerprints, tenant))
		}
	}
	return nil
}

// restoreFiles copies the uploaded files that belong to store.
func (c *RestoreCmd) restoreFiles(store string, terminal io.Writer) (done adminapi.BackupFiles, err error) {
	from, err := objectsBeside(store, c.FilesFrom)
	if err != nil {
		return done, err
	}
	if from == "" {
		fmt.Fprintln(terminal, "There are no files to restore. If the old server used files.s3 or files.dir, configure the "+
			"new server the same way. "+checkAfterRestore)
		return done, nil
	}
	to := filepath.Join(cmp.Or(c.FilesDir, filepath.Join(c.Dest, datadir.Files)), datadir.Objects)
	if earlier, _ := os.ReadDir(to); len(earlier) > 0 { // NewMirror reports an unusable directory.
		fmt.Fprintf(terminal, "%s already contains files. %s\n", to, checkAfterRestore)
	}
	source, err := objects.Folder(from)
	if err != nil {
		return done, err
	}
	mirror, err := objects.NewMirror(from, to)
	if err != nil {
		return done, err
	}
	far := &progress{out: terminal}
	ctx := context.Background()
	defer far.clear()
	var failed error
	err = source.List(ctx, func(name string, bytes int64, _ time.Time) bool {
		switch _, err := mirror.Add(ctx, name); {
		case err == nil:
			done.Objects = done.Objects + 1
			done.Bytes = done.Bytes + bytes
		case c.Salvage && unreadable(source, name, bytes):
			done.Lost++
		default:
			failed = err
		}
		far.show("%s, %d MiB", uploadedFiles(done.Objects), done.Bytes>>20)
		return failed == nil
	})
	return done, errors.Join(err, failed, mirror.Close())
}

const checkAfterRestore = "After starting the server, run kith files check to find missing files and orphaned files. Erasing " +
	"a user does not delete orphaned files."

// unreadable reports whether an object cannot be read from source. It distinguishes a damaged source from
// a failure to write the destination.
func unreadable(source objects.Store, name string, bytes int64) bool {
	r, err := source.Open(context.Background(), name, 0, bytes)
	if err != nil {
		return true
	}
	_, err = io.Copy(io.Discard, r)
	return errors.Join(err, r.Close()) != nil
}

// objectsBeside returns the objects directory that belongs to a backup or store, or "" if there is none. A
// nonempty filesDir overrides the default locations.
func objectsBeside(store, filesDir string) (string, error) {
	if filesDir != "" {
		dir := filepath.Join(filesDir, datadir.Objects)
		_, err := os.Stat(dir)
		return dir, err
	}
	places := []string{store}
	if filepath.Base(store) == datadir.Store {
		places = append(places, filepath.Dir(filepath.Clean(store)))
	}
	for _, place := range places {
		dir := filepath.Join(place, datadir.Files, datadir.Objects)
		if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
			return dir, err
		}
	}
	return "", nil
}

// salvageReport is the output of `kith restore --salvage --json`.
type salvageReport struct {
	From    string   `json:"from"`
	DataDir string   `json:"data_dir"`
	Lost    []string `json:"lost"` // descriptions of what could not be read
	storage.SalvageProgress
	Objects adminapi.BackupFiles `json:"objects"`
}

// salvage restores the readable parts of a damaged store and reports what was lost.
func (c *RestoreCmd) salvage(from, to storage.Location, objects adminapi.BackupFiles, out, terminal io.Writer) error {
	far := &progress{out: terminal}
	result := salvageReport{From: c.Src, DataDir: c.Dest, Lost: []string{}, Objects: objects}
	lost := func(text string) { result.Lost = append(result.Lost, text) }
	var err error
	result.SalvageProgress, err = storage.Salvage(from, to, c.Older,
		func(l storage.Gap) { lost(lostText(l)) },
		func(_ string, err error) { lost(err.Error()) },
		func(so storage.SalvageProgress) { far.show("%d rows, %d MiB", so.Rows, so.Bytes>>20) })
	far.clear()
	if err == nil {
		err = checkSalvaged(to, result.Lost)
	}
	switch {
	case errors.Is(err, entity.ErrNodeLost) && !c.Older:
		err = fmt.Errorf("%w, or salvage into another directory with --older", err)
	case err == nil && c.Older:
		err = skipCommits(to)
	}
	if err != nil {
		return err
	}
	if objects.Lost > 0 {
		lost(uploadedFiles(objects.Lost) + " cannot be read")
	}
	if c.JSON {
		return printJSON(out, result)
	}
	for _, text := range result.Lost {
		if _, err := fmt.Fprintln(out, text); err != nil {
			return err
		}
	}
	if c.log != nil {
		fmt.Fprintln(terminal, c.log.describe())
	}
	if len(result.Lost) > 0 {
		fmt.Fprintln(terminal, afterSalvage)
	}
	_, err = fmt.Fprintf(out, "saved %d rows, %d bytes%s\n", result.Rows, result.Bytes, c.howToStart(objects))
	return err
}

const afterSalvage = `Next steps:
  1. Start the server and run kith deadletters replay to retry work that failed because of the damage.
  2. Run kith files check.
  3. Stop the server and run kith verify. It lists messages that erasure would miss because of lost rows.`

// checkSalvaged returns an error if a server could not start with the salvaged store.
func checkSalvaged(store storage.Location, lost []string) error {
	db, err := storage.Open(storage.Config{Dir: store.Dir, Keys: store.Keys, ReadOnly: true, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return err
	}
	view := db.View()
	revision, _, err := entity.ReadRevision(view)
	switch {
	case err != nil:
	case revision == 0 && len(lost) > 0:
		err = fmt.Errorf("%s; %w", strings.Join(lost, "; "), entity.ErrNodeLost)
	default:
		err = entity.CheckNode(view)
	}
	return errors.Join(err, view.Close(), db.Close())
}

// skippedCommits exceeds the number of commits that a damaged file could hold. It covers a year at 100
// commits per second.
const skippedCommits = 1 << 32

// skipCommits advances the store's revision. With --older, the salvaged revision counter may be behind the
// revisions in other rows.
func skipCommits(store storage.Location) error {
	db, err := storage.Open(storage.Config{Dir: store.Dir, Keys: store.Keys, MustExist: true, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return err
	}
	revision, last, err := entity.ReadRevision(db)
	if err == nil {
		err = db.Commit([]entity.Write{entity.RevisionRow(revision+skippedCommits, last)})
	}
	return errors.Join(err, db.Close())
}

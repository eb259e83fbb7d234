package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"kith.example/actors/cluster/nodedir"
	feature "kith.example/actors/feature/messaging/files"
	"kith.example/internal/backup"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/internal/filestore"
	"kith.example/internal/server"
	"kith.example/storage"
	"kith.example/storage/keyfile"
	"kith.example/storage/objects"
)

// A logReport says what a restore has taken from the log.
type logReport struct {
	RestoredTo  time.Time `json:"restored_to"`          // the time of the restored state
	Commits     uint64    `json:"commits"`              // applied to the checkpoint
	Revocations int       `json:"revocations"`          // repeated at the first start
	Gap         string    `json:"gap,omitempty"`        // why later changes are unknown
	LastCommit  time.Time `json:"last_commit,omitzero"` // the newest commit in the log
	SignInAgain bool      `json:"sign_in_again"`        // all sessions end at the first start
	LostFiles   []string  `json:"lost_files,omitempty"` // objects that neither the backup nor the log has

	revocations [][]byte
}

// A rollForward continues the checkpoints of a restorePoint with its log.
type rollForward struct {
	*restorePoint
	unlock  func(dir string) (unlockedStore, error)
	scratch string
	usesLog bool
	report  logReport
}

func (c *RestoreCmd) newRollForward(cfg config.Config, p *restorePoint, scratch string) *rollForward {
	r := &rollForward{restorePoint: p, scratch: scratch}
	r.unlock = func(dir string) (unlockedStore, error) { return c.unlock(cfg, dir, c.Dest) }
	r.report.RestoredTo = p.backup.At
	if c.Salvage {
		r.report.Gap = "a salvage does not read the log"
	}
	r.usesLog = p.backup.History != "" && !c.Salvage
	return r
}

// changesStore reports whether commits are applied. Otherwise the log is only searched for revocations.
func (r *rollForward) changesStore() bool { return r.usesLog && !r.until.IsZero() }

// fromDirectory continues a backup in a directory, and calls use with the result. It never changes the backup.
func (r *rollForward) fromDirectory(ctx context.Context, use func(dir string) error) (err error) {
	dir := r.backup.Location
	if !r.usesLog {
		return use(dir)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(r.scratch)) }()
	if err := errors.Join(os.RemoveAll(r.scratch), keyfile.MakeFolder(r.scratch)); err != nil {
		return err
	}
	if r.changesStore() {
		if dir, err = r.copyDirectory(dir); err != nil {
			return r.checkpointError(err)
		}
	}
	if err := r.run(ctx, []string{dir}, filepath.Join(r.backup.Location, datadir.Files)); err != nil {
		return err
	}
	return use(dir)
}

// fromDownload continues the downloaded directories of a backup's replica sets in place.
func (r *rollForward) fromDownload(ctx context.Context, dirs []string) error {
	files := filepath.Join(r.scratch, datadir.Files)
	if r.changesStore() && !r.backup.FilesInS3 {
		if err := os.Rename(filepath.Join(dirs[0], datadir.Files), files); err != nil {
			return err
		}
	}
	return r.run(ctx, dirs, files)
}

// checkpointError adds advice to an error about a damaged checkpoint.
func (r *rollForward) checkpointError(err error) error {
	if !errors.Is(err, storage.ErrDamaged) {
		return err
	}
	return fmt.Errorf("%w; restore an older backup from kith backup list with --at latest, or %s with --salvage", err, r.backup.Location)
}

// copyDirectory copies a backup into the scratch directory, except for its uploaded files, and returns the copy.
func (r *rollForward) copyDirectory(src string) (string, error) {
	from, err := r.unlock(src)
	if err != nil {
		return "", err
	}
	if err := backup.RequireSpace(r.scratch, r.backup.Bytes); err != nil {
		return "", err
	}
	dir := filepath.Join(r.scratch, "checkpoint")
	if _, err := storage.Copy(from.Location, storage.Location{Dir: dir, Keys: from.Keys}, nil); err != nil {
		return "", err
	}
	if _, err := datadir.CopyFingerprints(src, dir); err != nil {
		return "", err
	}
	if _, err := datadir.RestoreErased(src, r.scratch); err != nil {
		return "", err
	}
	return dir, os.CopyFS(filepath.Join(dir, backup.MetaDir), os.DirFS(filepath.Join(src, backup.MetaDir)))
}

// run reads the log for the checkpoints in dirs, one for each replica set. files is the directory that has the backup's uploaded files.
func (r *rollForward) run(ctx context.Context, dirs []string, files string) error {
	if !r.usesLog {
		return nil
	}
	var cut *backup.Cut
	if r.changesStore() && len(r.backup.Revisions) > 1 {
		found, err := r.repo.LogOf(r.backup).FindCut(ctx, r.backup, r.until)
		if err != nil {
			return err
		}
		cut = &found
	}
	for _, dir := range dirs {
		if err := r.replaySet(ctx, dir, files, cut); err != nil {
			return err
		}
	}
	if cut != nil {
		r.report.RestoredTo = cut.At
	}
	r.report.Revocations = len(r.report.revocations)
	if len(dirs) == len(r.backup.Revisions) {
		return nil
	}
	isWhole, err := r.repo.LogOf(r.backup).IsWhole(ctx, r.backup) // The sets on other machines must end their sessions alike.
	if !isWhole {
		r.report.Gap = cmp.Or(r.report.Gap, "the log of another replica set has a gap")
	}
	return err
}

// replaySet replays the log of one replica set. cut is nil unless there are several.
func (r *rollForward) replaySet(ctx context.Context, dir, files string, cut *backup.Cut) (err error) {
	store, err := r.unlock(dir)
	if err != nil {
		return err
	}
	db, err := storage.Open(storage.Config{Dir: dir, Keys: store.Keys, MustExist: true, ReadOnly: !r.changesStore(), Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return r.checkpointError(err)
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	shards, err := nodedir.StoredShards(db)
	if err != nil {
		return err
	}
	replay := backup.Replay{Log: r.repo.LogOf(r.backup), Set: shards.First, DB: db, Holders: store.holders, Scratch: r.scratch}
	switch {
	case cut != nil:
		replay.Includes = func(p backup.Position) bool { return p.Revision <= cut.Revisions[shards.First] }
	case r.changesStore():
		replay.Includes = func(p backup.Position) bool { return !p.Time().After(r.until) }
	}
	result, err := replay.Run(ctx)
	if err != nil {
		return fmt.Errorf("replay the log: %w", err)
	}
	if _, err := nodedir.AdoptContract(db); err != nil {
		return err
	}
	if cut != nil && result.Reached.Revision < cut.Revisions[shards.First] {
		return fmt.Errorf("%s; restore all replica sets with --at %s", result.Gap, backup.FormatTime(result.Reached.Time()))
	}
	later, err := r.laterRevocations(ctx, db, store.holders, shards, result.Reached)
	if err != nil {
		return fmt.Errorf("read the log of a later restore: %w", err)
	}
	r.report.Commits += result.Commits
	r.report.Gap = cmp.Or(r.report.Gap, result.Gap)
	r.report.revocations = slices.Concat(r.report.revocations, result.Revocations, later)
	if result.Commits > 0 {
		r.report.RestoredTo = result.Reached.Time()
	}
	if result.Last.Time().After(r.report.LastCommit) {
		r.report.LastCommit = result.Last.Time()
	}
	if !r.changesStore() {
		return nil
	}
	return errors.Join(addSigningKeys(store, result.SigningKeys), r.collectFiles(ctx, db, dir, files))
}

// addSigningKeys adds the keys of the tenants that are newer than a backup to its copy.
func addSigningKeys(store unlockedStore, logged map[string][]byte) error {
	own, unreadable := store.signingKeys()
	if len(logged) == 0 || unreadable != nil { // Verification reports unreadable keys.
		return nil
	}
	maps.Copy(logged, own)
	return backup.WriteKeys(store.Dir, store.Keys, logged)
}

// collectFiles gives the backup in dir exactly the uploaded files that db refers to. It takes them from files, or else from the log.
func (r *rollForward) collectFiles(ctx context.Context, db *storage.DB, dir, files string) error {
	if r.backup.FilesInS3 {
		return nil
	}
	registry, err := server.RegistryOf(db)
	if err != nil {
		return err
	}
	to := filepath.Join(dir, datadir.Files, datadir.Objects)
	mirror, err := objects.NewMirror(filepath.Join(files, datadir.Objects), to)
	if err != nil {
		return err
	}
	newer := map[string]objects.Object{}
	err = feature.Objects(registry, db, func(referenced feature.Object) error {
		o := filestore.StoredObject(referenced)
		if o.Bytes == 0 { // Unfinished uploads restart after a restore.
			return nil
		}
		_, err := mirror.Add(ctx, o.Name)
		if errors.Is(err, objects.ErrNotFound) {
			newer[o.Name] = o
			return nil
		}
		return err
	})
	if err = errors.Join(err, mirror.Close()); err != nil {
		return err
	}
	if err := r.repo.LogOf(r.backup).FetchFiles(ctx, slices.Collect(maps.Keys(newer)), to); err != nil {
		return err
	}
	for name, o := range newer {
		switch err := o.Verify(ctx, mirror.Copies()); {
		case errors.Is(err, objects.ErrNotFound), errors.Is(err, objects.ErrCorrupt), errors.Is(err, objects.ErrDamaged):
			r.report.LostFiles = append(r.report.LostFiles, name)
			if err := mirror.Copies().Delete(ctx, name); err != nil {
				return err
			}
		case err != nil:
			return err
		}
	}
	return nil
}

// describe returns the paragraphs that tell the operator what was restored.
func (r *logReport) describe() string {
	text := "It has the state of " + backup.FormatTime(r.RestoredTo)
	if r.Commits > 0 {
		text += ", including " + plural(r.Commits, "commit") + " from the log"
	}
	text += "."
	if r.LastCommit.After(r.RestoredTo) {
		text += " The log ends at " + backup.FormatTime(r.LastCommit) + "."
	}
	if r.Revocations > 0 {
		text += fmt.Sprintf("\nBefore it serves clients, the server repeats the later sign-outs, password changes, bans, blocks and deletions (%d).", r.Revocations)
	}
	if len(r.LostFiles) > 0 {
		text += fmt.Sprintf("\nUploaded files that the backup and the log lack: %d. After the start, kith files check lists them.", len(r.LostFiles))
	}
	switch {
	case r.SignInAgain:
		text += "\n\nLater changes may be missing: " + r.Gap + ".\n" + signInAgainNote
	case r.Gap != "":
		text += "\n\nLater changes may be missing: " + r.Gap + ".\n" + rollbackWarning
	}
	return text
}

const signInAgainNote = `All users must therefore sign in again, and get a service message with the date. Their devices keep their data.
Revoked server keys and bot tokens may work again, so review kith key list.`

// rollbackWarning warns about the security-relevant changes that a restore with --keep-sessions rolls back.
const rollbackWarning = `Signed-out devices may be signed in again, old passwords and revoked server keys may work again, and bans and
deletions may be undone. Notify your users and review kith key list.`

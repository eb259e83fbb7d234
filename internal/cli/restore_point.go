package cli

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"kith.example/internal/backup"
	"kith.example/internal/config"
)

// A restorePoint is the state that a restore aims for: a backup, and how far the log continues it.
type restorePoint struct {
	repo   backup.Repository
	backup backup.Info
	all    []backup.Info // at the same destination, newest first
	until  time.Time     // zero means the backup itself
}

// latest is later than every commit.
var latest = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)

// parseRestoreTime parses --at. A time without a zone is in UTC, like those of kith backup list.
func parseRestoreTime(text string) (time.Time, error) {
	switch text {
	case "":
		return time.Time{}, nil
	case "latest":
		return latest, nil
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04Z07:00", "2006-01-02T15:04:05", "2006-01-02T15:04"} {
		if at, err := time.Parse(layout, strings.Replace(text, " ", "T", 1)); err == nil {
			return at, nil
		}
	}
	return time.Time{}, usage(`--at must be "latest", or a time such as "2026-03-01 14:30" (UTC) or 2026-03-01T15:30:00+01:00`)
}

// findPoint resolves Src and At. It returns nil if Src is a stopped server's data.
func (c *RestoreCmd) findPoint(ctx context.Context, cfg config.Config) (p *restorePoint, err error) {
	p = new(restorePoint)
	if p.until, err = parseRestoreTime(c.At); err != nil {
		return nil, err
	}
	name, inBucket := strings.CutPrefix(c.Src, backup.S3Prefix)
	if inBucket || c.Src == "" {
		if p.repo, err = cfg.Backups(); err != nil {
			return nil, err
		}
		if inBucket && (p.repo.Bucket == nil || strings.Contains(name, "/")) {
			return nil, errNoBucket
		}
	} else {
		dir, notAStore := storeDir(c.Src)
		if notAStore == nil && !pathExists(filepath.Join(dir, backup.MetaDir)) {
			if c.At != "" {
				return nil, usage("--at needs a backup, but " + c.Src + " is a server's data")
			}
			return nil, nil
		}
		if p.repo.Dir, err = filepath.Abs(c.Src); err != nil {
			return nil, err
		}
		name = ""
		if notAStore == nil {
			return p, p.useDirectory(ctx, dir)
		}
	}
	if p.all, err = p.repo.List(ctx); err != nil {
		return nil, fmt.Errorf("list the backups: %w", err)
	}
	if name != "" {
		return p, p.useNamed(c.Src)
	}
	if p.until.IsZero() {
		p.until = latest
	}
	return p, p.useNewest(cfg.AbandonStores)
}

// useDirectory selects the backup in dir. Its parent may hold the log, but need not be readable.
func (p *restorePoint) useDirectory(ctx context.Context, dir string) error {
	resolved, err := filepath.EvalSymlinks(dir)
	if err == nil {
		resolved, err = filepath.Abs(resolved)
	}
	if err != nil {
		return err
	}
	p.repo.Dir = filepath.Dir(resolved)
	p.all, _ = p.repo.List(ctx)
	p.backup = backup.ReadDirectory(dir)
	return p.requireNotNewer()
}

func (p *restorePoint) useNamed(location string) error {
	i := slices.IndexFunc(p.all, func(b backup.Info) bool { return b.Location == location })
	if i < 0 {
		return fmt.Errorf("%s has no backup named %q; see kith backup list", p.repo.Destination(), strings.TrimPrefix(location, backup.S3Prefix))
	}
	p.backup = p.all[i]
	return p.requireNotNewer()
}

func (p *restorePoint) requireNotNewer() error {
	if !p.until.IsZero() && p.backup.At.After(p.until) {
		return fmt.Errorf("the backup is from %s, which is after --at; see kith backup list", backup.FormatTime(p.backup.At))
	}
	return nil
}

// useNewest selects the newest undamaged backup that is not after until. It skips the stores that the operator has given up.
func (p *restorePoint) useNewest(abandoned []string) error {
	usable := slices.DeleteFunc(slices.Clone(p.all), func(b backup.Info) bool { return b.Damaged || slices.Contains(abandoned, b.Store) })
	switch {
	case len(usable) == 0:
		return fmt.Errorf("there is no store or backup in %s", p.repo.Destination())
	case slices.ContainsFunc(usable, func(b backup.Info) bool { return b.Store != usable[0].Store }):
		return errors.New(p.repo.Destination() + " has the backups of several servers; pick one from kith backup list, and run " +
			"kith restore BACKUP DEST --at latest")
	}
	// A checkpoint is taken at some point while its backup runs.
	i := slices.IndexFunc(usable, func(b backup.Info) bool { return !b.At.Add(time.Duration(b.TookMs) * time.Millisecond).After(p.until) })
	if i < 0 {
		i = len(usable) - 1
	}
	p.backup = usable[i]
	return p.requireNotNewer()
}

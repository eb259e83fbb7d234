// Package runner takes the backups of a running node: checkpoints on request and on schedule, the continuous log, and
// retention. Package backup defines what it writes.
package runner

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/robfig/cron/v3"

	"kith.example/actors/cluster"
	"kith.example/internal/backup"
	"kith.example/internal/config"
	"kith.example/internal/workgroup"
	"kith.example/storage"
	"kith.example/storage/objects"
)

// Deps are the dependencies of a Runner. Open calls none of the functions, so their targets can open later.
type Deps struct {
	Config   config.Config
	DB       *storage.DB
	Log      *slog.Logger
	Draining workgroup.Draining

	// WithoutDeletions calls do while no uploaded file can be deleted.
	WithoutDeletions func(do func(context.Context) error) error
	// IsCorrupt reports whether an uploaded file's object is known to be damaged.
	IsCorrupt func(name string) bool
	// FetchObject copies an object from another node, unless this node has it.
	FetchObject func(context.Context, objects.Object) (fetched bool, err error)
	// SyncErasures updates all copies of the erasure list.
	SyncErasures func() error
	// KeyReminder explains how to save the encryption key, or returns "" if it is saved.
	KeyReminder func() string
	// OnBackup is called after each successful backup.
	OnBackup func(name string, took time.Duration)
}

// A Runner takes one node's backups. The next scheduled run is derived from the newest backup, so the schedule
// survives restarts and leader changes without storing any state.
type Runner struct {
	Deps
	Repository backup.Repository

	node     *cluster.Node // set by Attach
	schedule cron.Schedule // nil if backups are not scheduled
	started  time.Time
	running  sync.Mutex                    // held while a backup is in progress
	failedAt atomic.Pointer[time.Time]     // nil unless the last attempt failed
	listed   atomic.Pointer[[]backup.Info] // the last listing, newest first

	isAutomatic  atomic.Bool // the server itself has started the backup in progress
	isListed     atomic.Bool // a listing has succeeded
	isLogTrimmed atomic.Bool // no backup has expired since the log was trimmed
	log          backupLog

	sets   setBackupRPCs
	setJob atomic.Pointer[setBackupJob] // nil unless this node is backing up its replica set
}

// Open starts to record commits if continuous backup is on. Call it before anything is committed, and then call Attach.
func Open(deps Deps) (_ *Runner, err error) {
	r := &Runner{Deps: deps}
	if r.Repository, err = r.Config.Backups(); err != nil {
		return nil, err
	}
	r.Repository.KeepFree = 2 * r.Config.Storage.MinFreeBytes // See requireBackupSpace.
	r.started = time.Now()
	r.listed.Store(new([]backup.Info))
	if r.schedule, err = r.Config.Backup.ParseSchedule(); err != nil {
		return nil, err
	}
	if err := r.openBackupLog(); err != nil {
		return nil, err
	}
	return r, nil
}

// Locker returns the lock that a backup holds. Hold it while changing the keyring, so that a backup's keys match its data.
func (r *Runner) Locker() sync.Locker { return &r.running }

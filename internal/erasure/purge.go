package erasure

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/actors/host"
	"kith.example/internal/config"
	"kith.example/internal/datadir"
	"kith.example/storage"
	"kith.example/storage/keyfile"
)

const (
	// PurgeAfter is the delay between an erasure and its purge, which gives other entities time to delete
	// the user's data. The next regular purge removes anything deleted later.
	PurgeAfter = time.Minute
	// purgeRest is the minimum interval before an early purge, as a multiple of the last purge's duration.
	// It limits purging to 1% of a core, no matter how many users are erased.
	purgeRest = 100
	// lowDiskPurgeRest replaces purgeRest while the disk is nearly full. Most writes are rejected in that
	// state, and only a purge reclaims the space of deleted rows.
	lowDiskPurgeRest = 4
	// purgeRetry is the minimum delay before retrying a failed purge of the store.
	purgeRetry = 10 * time.Minute
)

// A Purger physically removes deleted data from the store's files. It runs periodically, soon after an
// erasure, and about once a minute while the disk is nearly full. Its schedule is persisted, so a restart
// neither delays nor triggers a purge.
type Purger struct {
	db     *storage.DB
	beside func(ctx context.Context, regular bool) error // purges the search index and Raft log
	every  time.Duration
	path   string
	now    func() time.Time
	log    *slog.Logger

	mu     sync.Mutex    // guards the fields below, and the file
	began  int64         // start of the last successful purge, in Unix seconds
	took   time.Duration // duration of the last successful purge
	erased int64         // time of the latest erasure, in Unix seconds
	first  int64         // time of the oldest unpurged erasure; not persisted, since erased approximates it

	deletions uint64 // the last host.Deletions.Version that counted as an erasure
}

// NewPurger resumes the persisted purge schedule. For a new or restored store, the first interval starts
// now.
func NewPurger(cfg config.Config, db *storage.DB, beside func(context.Context, bool) error, log *slog.Logger) *Purger {
	p := &Purger{db: db, beside: beside, every: cfg.Storage.PurgeEvery, path: filepath.Join(cfg.DataDir, datadir.PurgedFile), now: time.Now, log: log}
	text, _ := keyfile.Read(p.path) // An unreadable file resets the schedule.
	var incarnation uint64
	if _, err := fmt.Sscan(string(text), &incarnation, &p.began, &p.took, &p.erased, &p.deletions); err != nil || incarnation != db.Incarnation() {
		p.began = p.now().Unix()
		p.took = 0
		p.erased = 0
		p.deletions = 0
		p.store()
	}
	return p
}

// NoteErasure records an erasure, which schedules an early purge.
func (p *Purger) NoteErasure() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.markErased() {
		p.store()
	}
}

// noteDeletions schedules an early purge if the deleted tenants have changed, even before a restart.
func (p *Purger) noteDeletions(version uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if version != p.deletions {
		p.deletions = version
		p.markErased()
		p.store()
	}
}

// markErased records an erasure at the current time, and reports whether that changed the schedule. The
// caller must hold p.mu.
func (p *Purger) markErased() (changed bool) {
	now := p.now().Unix()
	if now == p.erased {
		return false
	}
	if !p.uncovered(p.first) {
		p.first = now
		if p.uncovered(p.erased) {
			p.first = p.erased
		}
	}
	p.erased = now
	return true
}

// uncovered reports whether the last purge may have missed an erasure that started at the Unix time
// erased. The caller must hold p.mu.
func (p *Purger) uncovered(erased int64) bool { return erased+int64(PurgeAfter/time.Second) > p.began }

// Run purges on schedule until stop is closed. deletions returns the deleted tenants.
func (p *Purger) Run(stop <-chan struct{}, deletions func() *host.Deletions) {
	ctx, cancel := context.WithCancel(context.Background())
	go func() { // Runs until stop is closed.
		<-stop
		cancel()
	}()
	for wait := time.Second; ; {
		select {
		case <-stop:
			return
		case <-time.After(wait):
		}
		p.noteDeletions(deletions().Version)
		wait = time.Second
		if p.now().Before(p.due()) && !(p.db.Low() && p.dueOnLowDisk()) {
			continue
		}
		if rest, err := p.purge(ctx); err != nil && ctx.Err() == nil {
			wait = min(p.every, rest)
			p.log.Error("failed to purge deleted data", "error", err, "retry_in", wait)
		}
	}
}

// due returns the time of the next purge.
func (p *Purger) due() time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	began := time.Unix(p.began, 0)
	now := p.now()
	if began.After(now) {
		return now // The clock was wrong, so the last purge may have been long ago.
	}
	due := began.Add(p.every)
	erased := p.erased
	if p.uncovered(p.first) { // Later erasures must not postpone the purge.
		erased = min(erased, p.first)
	}
	if forgotten := time.Unix(erased, 0).Add(PurgeAfter); p.uncovered(erased) {
		if early := began.Add(max(forgotten.Sub(began), purgeRest*p.took)); early.Before(due) {
			return early
		}
	}
	return due
}

// dueOnLowDisk reports whether a nearly full disk should be purged now, with or without an erasure.
func (p *Purger) dueOnLowDisk() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.now().Sub(time.Unix(p.began, 0)) >= max(PurgeAfter, lowDiskPurgeRest*p.took)
}

// purge runs one purge. On error, it also returns the delay before retrying. The recorded duration covers
// only the store. Index time is mostly spent waiting, and counting it would let a user who floods the
// index postpone purges.
func (p *Purger) purge(ctx context.Context) (rest time.Duration, err error) {
	began := p.now()
	since := time.Now()
	err = p.db.Purge(ctx)
	took := time.Since(since)
	if err != nil {
		return p.retryDelay(purgeRetry, took), err
	}
	if err := p.beside(ctx, p.regular(began)); err != nil {
		return p.retryDelay(PurgeAfter, took), err
	}
	p.log.Info("purged deleted data", "took", took.Round(time.Millisecond))
	p.mu.Lock()
	defer p.mu.Unlock()
	p.began = began.Unix()
	p.took = took
	p.store()
	return 0, nil
}

// retryDelay returns the wait after a failed purge. A nearly full disk shortens it.
func (p *Purger) retryDelay(usual, took time.Duration) time.Duration {
	if p.db.Low() {
		return max(PurgeAfter, lowDiskPurgeRest*took)
	}
	return max(usual, purgeRest*took)
}

// regular reports whether the periodic purge is due at the given time, regardless of erasures.
func (p *Purger) regular(at time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return at.Sub(time.Unix(p.began, 0)).Abs() >= p.every
}

// store persists the purge schedule. The caller must hold p.mu.
func (p *Purger) store() {
	if err := keyfile.Replace(p.path, fmt.Appendln(nil, p.db.Incarnation(), p.began, int64(p.took), p.erased, p.deletions)); err != nil {
		p.log.Warn("failed to save the purge schedule; a restart may delay the next purge beyond storage.purge_interval", "error", err)
	}
}

// Collector returns the gauge that reports overdue purges.
func (p *Purger) Collector() prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "kith_storage_purge_late_seconds", Help: "How long the purge of deleted data is overdue, relative to storage.purge_interval.",
	}, func() float64 {
		p.mu.Lock()
		defer p.mu.Unlock()
		return max(0, p.now().Sub(time.Unix(p.began, 0).Add(p.every)).Seconds())
	})
}

// Age advances the purger's schedule by passed, for tests. The returned function reports whether a
// purge has completed since the call.
func (p *Purger) Age(passed time.Duration, deletions *host.Deletions) (purged func() bool) {
	p.noteDeletions(deletions.Version)
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, at := range []*int64{&p.began, &p.erased, &p.first} {
		*at -= int64(passed.Seconds())
	}
	began := p.began
	return func() bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		return p.began != began
	}
}

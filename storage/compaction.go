package storage

import (
	"errors"
	"fmt"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// compactionPause is the backoff after a compaction fails because of a corrupted SSTable or a full disk.
// The failure loses no data, but Pebble would otherwise retry in a tight loop.
const compactionPause = time.Minute

// compactionPacer wraps Pebble's compaction scheduler so that compactions can be paused. The scheduler's
// periodic timer cannot be stopped, so it is disabled and DB.maintain calls poll instead.
type compactionPacer struct {
	*pebble.ConcurrencyLimitScheduler
	until atomic.Int64 // end of the pause, in Unix nanoseconds
}

func newPacer() *compactionPacer {
	return &compactionPacer{ConcurrencyLimitScheduler: pebble.NewConcurrencyLimitSchedulerWithNoPeriodicGrantingForTest()}
}

// Register implements pebble.CompactionScheduler.
func (p *compactionPacer) Register(goroutines int, db pebble.DBForCompaction) {
	p.ConcurrencyLimitScheduler.Register(goroutines, pacedDB{db, p})
}

// pause pauses compactions for compactionPause.
func (p *compactionPacer) pause() { p.until.Store(time.Now().Add(compactionPause).UnixNano()) }

// poll starts any pending compactions.
func (p *compactionPacer) poll() {
	if may, grant := p.TrySchedule(); may {
		grant.Done() // Done schedules the next compaction.
	}
}

type pacedDB struct {
	pebble.DBForCompaction
	by *compactionPacer
}

// GetAllowedWithoutPermission implements pebble.DBForCompaction.
func (p pacedDB) GetAllowedWithoutPermission() int {
	if time.Now().UnixNano() < p.by.until.Load() {
		return 0
	}
	return p.DBForCompaction.GetAllowedWithoutPermission()
}

// compactionCategory is the category that Pebble gives to files written by compactions.
const compactionCategory = "pebble-compaction"

// compactionFile is the output of a compaction. It reports a full disk as ErrFull, which is not a
// fault.
type compactionFile struct {
	vfs.File
	checkSpace func(bytes int) error
}

func (c compactionFile) Write(b []byte) (int, error) {
	if err := c.checkSpace(len(b)); err != nil {
		return 0, err
	}
	n, err := c.File.Write(b)
	return n, markFull(err)
}

// markFull wraps err in ErrFull if it was caused by a full disk.
func markFull(err error) error {
	if errors.Is(err, syscall.ENOSPC) {
		return fmt.Errorf("%w: %w", ErrFull, err)
	}
	return err
}

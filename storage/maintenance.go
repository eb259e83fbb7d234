package storage

import (
	"errors"
	"fmt"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"kith.example/storage/tick"
)

// maintenanceInterval is how often the background workers run. It is short because a disk that writes 500
// MB/s quickly uses up the MinFreeBytes margin.
const maintenanceInterval = time.Second

// monitor is a watchdog that reports a fault if a commit takes too long, because a full disk can block a
// commit forever without an error. It never touches the disk or Pebble, so it cannot be blocked by the
// same stall.
func (d *DB) monitor() {
	for {
		select {
		case <-d.stop:
			return
		case <-tick.After(maintenanceInterval):
			d.checkCommit(time.Since(d.opened))
		}
	}
}

// checkCommit reports a fault if the current commit has exceeded CommitTimeout. now is relative to
// d.opened.
func (d *DB) checkCommit(now time.Duration) {
	began := time.Duration(d.commitBegan.Load())
	if began == 0 || now-began <= d.cfg.CommitTimeout {
		return
	}
	_ = d.fail(fmt.Errorf("%w: a commit has been running for %v", ErrStuck, now-began)) // fail has called Config.Fatal
}

// maintain periodically measures free disk space, starts pending compactions, and renews the anchor
// snapshot.
//
// The anchor is never read; it exists to be Pebble's oldest snapshot. Closing the oldest snapshot makes
// Pebble wait for any manifest write and then look for a compaction. The anchor moves that work from every
// commit to this goroutine. This cuts the cost per commit from 1.4 to 0.6 µs and from 9 allocations to 1,
// and keeps commits from waiting for a flush's fsync. The anchor pins only rows overwritten in the last
// second.
func (d *DB) maintain() {
	anchor := newView(d)
	defer func() {
		if err := anchor.drop(); err != nil {
			d.log.Error("failed to close snapshot", "err", err)
		}
	}()
	for {
		select {
		case <-d.stop:
			return
		case <-tick.After(maintenanceInterval):
			d.measureDisk()
			d.updateReserve()
			d.pacer.poll()
			last := anchor
			anchor = newView(d)
			if err := last.drop(); err != nil {
				d.log.Error("failed to close snapshot", "err", err)
			}
		}
	}
}

// recordLogLength writes the newest WAL's durable length to the identity file once a second, so that Open
// can detect truncation. A failure is not fatal, because the previously recorded length remains valid.
func (d *DB) recordLogLength() {
	for failing := false; ; {
		select {
		case <-d.stop:
			return
		case <-d.faulted:
			return
		case <-tick.After(maintenanceInterval):
			err := d.files.writeIfDirty()
			if err != nil && !failing {
				d.log.Error("failed to record the write-ahead log's length; retrying every second", "err", err)
			}
			failing = err != nil
		}
	}
}

// Low reports whether the free disk space was below MinFreeBytes at the last check, at
// most a second ago. The host then accepts only writes that free space. It costs one
// atomic load.
func (d *DB) Low() bool { return d.low.Load() }

// FreeBytes returns the free disk space at the last check.
func (d *DB) FreeBytes() uint64 { return d.freeBytes.Load() }

// measureDisk updates the free space and Low. If the file system cannot report it, Low
// stays false.
func (d *DB) measureDisk() {
	usage, err := d.cfg.disk().GetDiskUsage(d.cfg.Dir)
	if errors.Is(err, vfs.ErrUnsupported) {
		return
	}
	if err != nil {
		d.log.Error("failed to check free disk space", "err", err)
		return
	}
	d.freeBytes.Store(usage.AvailBytes)
	low := usage.AvailBytes < d.cfg.MinFreeBytes
	if d.low.Swap(low) != low {
		d.log.Warn("free disk space crossed the configured minimum", "low", low,
			"free_bytes", usage.AvailBytes, "minimum_bytes", d.cfg.MinFreeBytes)
	}
}

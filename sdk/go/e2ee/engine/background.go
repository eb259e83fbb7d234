package engine

import (
	"errors"
	"math"

	"kith.example/sdk/go/e2ee/internal/device"
)

const (
	// The delay before failed background work is repeated doubles from minRetryDelay to maxRetryDelay, in milliseconds.
	minRetryDelay = 100
	maxRetryDelay = 60_000

	never = math.MaxInt64
)

// background has the state of the work that no request waits for.
type background struct {
	isConnected     bool
	isScheduleStale bool  // the device may have changed since nextSync was computed
	nextSync        int64 // the result of Device.NextSync
	restores        int   // in progress; they pause downloads, which would fetch the backup's files a second time

	sync, expiry, downloads job
}

// A job runs at most once at a time, and is retried with backoff.
type job struct {
	isRunning bool
	retryAt   int64
	delay     int64
}

func (e *Engine) setConnected(connected bool) {
	e.isConnected = connected
	if connected && e.device != nil {
		e.device.Connected()
		e.retryNow()
	}
}

// retryNow ends the backoff, because something has happened that failed work may have waited for.
func (e *Engine) retryNow() {
	e.isScheduleStale = true
	for _, j := range []*job{&e.sync, &e.downloads} {
		j.retryAt = 0
		j.delay = 0
	}
}

// startDueWork runs the jobs whose time has come, and returns when the next one is due, or 0.
func (e *Engine) startDueWork() (wakeAt int64) {
	for e.config != nil && !e.config.Preview {
		if e.isScheduleStale {
			e.isScheduleStale = false
			e.nextSync = e.device.NextSync()
		}
		next := e.schedule(&e.expiry, e.device.NextExpiry(), e.expire)
		if e.isConnected {
			next = min(next, e.schedule(&e.sync, e.nextSync, e.syncDevice))
		}
		if e.isConnected && e.restores == 0 && e.device.HasDownloads() {
			next = min(next, e.schedule(&e.downloads, 0, e.download))
		}
		if len(e.tasks.runnable) == 0 || e.tasks.exclusive != nil {
			return next % never
		}
		e.tasks.run()
	}
	return 0
}

// schedule starts a job if it is due, and otherwise returns when it will be.
func (e *Engine) schedule(j *job, due int64, work func() error) int64 {
	if j.isRunning {
		return never
	}
	due = max(due, j.retryAt)
	if due > e.now {
		return due
	}
	j.isRunning = true
	e.spawn(func() {
		lastID := e.lastID
		err := e.protect(work)
		j.isRunning = false
		if err != nil && j.delay == 0 {
			e.report(err)
		}
		if err == nil {
			j.delay = 0
		} else {
			j.delay = min(max(2*j.delay, minRetryDelay), maxRetryDelay)
		}
		j.retryAt = e.now + j.delay
		if e.lastID == lastID { // Work that stays due without any I/O must not spin.
			j.retryAt = max(j.retryAt, e.now+minRetryDelay)
		}
	})
	return never
}

func (e *Engine) expire() error {
	return e.change(func(d *device.Device) error {
		d.Expire()
		return nil
	})
}

func (e *Engine) syncDevice() error { return e.change((*device.Device).Sync) }

// download fetches the attachments that have arrived, one at a time. It skips those that the server has lost.
func (e *Engine) download() error {
	var refs []string
	errs := []error{e.change(func(d *device.Device) error {
		refs = d.PendingDownloads()
		return nil
	})}
	for _, ref := range refs {
		if err := e.fetch(ref); !device.IsRefusal(err) {
			errs = append(errs, err)
		}
		if !e.isConnected {
			break
		}
	}
	return errors.Join(errs...)
}

func (e *Engine) fetch(ref string) error {
	return e.tasks.holding("file "+ref, func() error {
		return e.change(func(d *device.Device) error { return d.Fetch(ref) })
	})
}

package storage

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
)

// fail records the first fault and calls Config.Fatal, which normally ends the process. If
// Fatal returns, fail returns the first fault. While the store is being opened, Fatal is not
// called; Open returns the fault instead.
func (d *DB) fail(err error) error {
	err = fmt.Errorf("storage: %w", err)
	if !d.fault.CompareAndSwap(nil, &err) {
		return *d.fault.Load()
	}
	close(d.faulted)
	if d.serving.Load() {
		d.cfg.Fatal(err)
	}
	return err
}

// failLogCreation reports a failure to create a WAL file as a fault. If Config.Fatal returns, it blocks
// forever, because Pebble cannot handle the error (see trackingFS.Create).
func (d *DB) failLogCreation(err error) error {
	err = d.fail(fmt.Errorf("create a WAL file: %w", err))
	if d.serving.Load() {
		select {}
	}
	return err
}

// pebbleLog receives Pebble's log messages. Its Fatalf never returns.
type pebbleLog struct{ d *DB }

// Infof logs Pebble's normal activity: files, flushes, compactions.
func (l pebbleLog) Infof(format string, args ...any) {
	if l.d.log.Enabled(context.Background(), slog.LevelDebug) {
		l.d.log.Debug("pebble", "message", fmt.Sprintf(format, args...))
	}
}

// Errorf logs errors after which Pebble continues.
func (l pebbleLog) Errorf(format string, args ...any) {
	l.d.log.Error("pebble error", "message", fmt.Sprintf(format, args...))
}

// Fatalf is called when Pebble must not continue, because it would acknowledge data
// that is not on the disk. For a failed commit it panics, and Commit recovers and
// returns the fault. Every other goroutine blocks forever, with the locks that it
// holds. If a future version of Pebble changes the text for a failed commit, the
// committer blocks too, which is just as safe.
func (l pebbleLog) Fatalf(format string, args ...any) {
	err := l.d.fail(fatalError{fmt.Sprintf(format, args...), args})
	if strings.HasPrefix(format, "pebble: fatal commit error") {
		panic(err)
	}
	select {}
}

// fatalError is a fatal message from Pebble. It wraps the errors among its arguments.
type fatalError struct {
	text string
	args []any
}

func (s fatalError) Error() string { return s.text }

func (s fatalError) Unwrap() (errs []error) {
	for _, arg := range s.args {
		if err, ok := arg.(error); ok {
			errs = append(errs, err)
		}
	}
	return errs
}

// backgroundError handles a failed flush or compaction. On its own, Pebble would silently retry forever
// while blocking all writers.
func (d *DB) backgroundError(err error) {
	d.metrics.backgroundErrors.Inc()
	if isDamage(err) || errors.Is(err, ErrFull) { // These errors come from compactions, so no data is lost.
		d.pacer.pause()
		d.log.Error("compaction failed; will retry", "err", err.Error())
		return
	}
	_ = d.fail(fmt.Errorf("flush or compact: %w", err)) // there is no caller to return it to
	if !d.serving.Load() {
		select {} // Open returns the error. This keeps Pebble from retrying until the process ends.
	}
}

package erasure

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"kith.example/storage"
)

func openStore(t *testing.T) *storage.DB {
	t.Helper()
	db, err := storage.Open(storage.Config{Dir: t.TempDir(), Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := db.Close(); err != nil {
			t.Error(err)
		}
	})
	return db
}

func TestPurger_BatchesManyErasures(t *testing.T) {
	const began = 1_000_000
	for _, c := range []struct {
		what              string
		took              time.Duration
		erased, now, want int64 // seconds after the last purge began
	}{
		{"nobody was erased", time.Second, -began, 10, 86400},
		{"the last purge had it", time.Second, -60, 10, 86400},
		{"the last purge may have been too early", time.Second, -59, 10, 100},
		{"a small store", time.Second, 5000, 5001, 5060},
		{"a large store", time.Minute, 100, 200, 6000},
		{"a very large store", time.Hour, 100, 4000, 86400},
		{"the clock was ahead", time.Second, -began, -500, -500},
	} {
		p := &Purger{every: 24 * time.Hour, began: began, took: c.took, erased: began + c.erased, now: func() time.Time { return time.Unix(began+c.now, 0) }}
		if got := p.due().Unix() - began; got != c.want {
			t.Errorf("%s: the next purge is after %d s, want %d", c.what, got, c.want)
		}
	}
}

func TestPurger_LaterErasuresDoNotDelayPurge(t *testing.T) {
	now := time.Now()
	p := &Purger{
		db:    openStore(t),
		every: 24 * time.Hour,
		path:  filepath.Join(t.TempDir(), "purged"),
		log:   slog.New(slog.DiscardHandler),
		began: now.Unix() - 3600,
		now:   func() time.Time { return now },
	}
	first := now.Add(PurgeAfter).Unix()
	for range 2 {
		p.NoteErasure()
		now = now.Add(45 * time.Second)
	}
	if due := p.due().Unix(); due != first {
		t.Errorf("the purge is %d s late", due-first)
	}
	p.began = first // This purge began too early to cover the second erasure.
	if due := p.due().Unix(); due != first+45 {
		t.Errorf("the next purge is %d s later, want 45", due-first)
	}
}

func TestPurger_IndexWaitDoesNotDelayPurge(t *testing.T) {
	db := openStore(t)
	began := time.Now()
	worked := time.Duration(0)
	behind := errors.New("the index is behind")
	p := &Purger{
		db:    db,
		every: 24 * time.Hour,
		path:  filepath.Join(t.TempDir(), "purged"),
		log:   slog.New(slog.DiscardHandler),
		now:   time.Now,
		beside: func(context.Context, bool) error {
			worked = time.Since(began)
			for time.Since(began) < worked+time.Millisecond {
			}
			return behind
		},
	}
	if rest, err := p.purge(t.Context()); !errors.Is(err, behind) || rest > max(PurgeAfter, purgeRest*worked) {
		t.Errorf("after %v of work it rests for %v: %v", worked, rest, err)
	}
	behind = nil
	began = time.Now()
	if _, err := p.purge(t.Context()); err != nil || p.took > worked {
		t.Errorf("%v of work count as %v: %v", worked, p.took, err)
	}
}

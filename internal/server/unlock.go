package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync/atomic"
	"time"

	"kith.example/gateway/adminapi"
	"kith.example/internal/config"
	"kith.example/storage/keyring"
)

// The pause between attempts to unlock the keyring doubles from minUnlockPause to maxUnlockPause. A token file
// often appears just after the start, but a key service that is down should not be flooded.
const minUnlockPause, maxUnlockPause = 100 * time.Millisecond, 10 * time.Second

// AwaitKeyring is like cfg.UnlockOrCreate, but while too few key holders answer, it retries until ctx is done.
// Meanwhile it writes nothing, and /readyz names the holders that have failed. /healthz fails too: after a passed
// startup probe, a liveness probe could interrupt the snapshot download that may follow.
func AwaitKeyring(ctx context.Context, cfg *config.Config, log *slog.Logger) error {
	keepFilesPrivate()
	err := cfg.UnlockOrCreate(ctx)
	if !isLocked(err) {
		return err
	}
	listener, listenErr := net.Listen("tcp", cfg.Listen.Internal)
	if listenErr != nil {
		return errors.Join(err, fmt.Errorf("open listen.internal: %w", listenErr))
	}
	var latest atomic.Pointer[error]
	latest.Store(new(err))
	stop := adminapi.ServeUnready(listener, adminapi.Check{Name: "keyring", Ready: func() error { return *latest.Load() }})
	defer stop()
	for pause, logged := minUnlockPause, ""; isLocked(err); pause = min(2*pause, maxUnlockPause) {
		latest.Store(new(err))
		if err.Error() != logged && ctx.Err() == nil {
			logged = err.Error()
			log.Error("waiting for key holders; the server starts as soon as enough of them answer", "error", err)
		}
		select {
		case <-ctx.Done():
			return errors.Join(ctx.Err(), err)
		case <-time.After(pause):
		}
		err = cfg.Unlock(ctx)
	}
	if err == nil {
		log.Info("keyring unlocked")
	}
	return err
}

func isLocked(err error) bool { return errors.As(err, new(*keyring.LockedError)) }

package loadtest

import (
	"context"
	"net"

	"kith.example/loadtest/exit"
)

// A Barrier makes two load generators measure the same seconds. They hold the two ends of Conn, and must call Wait
// equally often.
type Barrier struct{ Conn net.Conn }

// Wait blocks until the other load generator also calls Wait. It fails if that process exits, so the timeouts of
// its workload limit the wait. A nil Barrier does not block.
func (b *Barrier) Wait(ctx context.Context) error {
	if b == nil {
		return nil
	}
	stop := context.AfterFunc(ctx, func() { _ = b.Conn.Close() }) // Unblocks Read, which reports the error.
	defer stop()
	var signal [1]byte
	_, err := b.Conn.Write(signal[:])
	if err == nil {
		_, err = b.Conn.Read(signal[:])
	}
	if err != nil {
		return exit.Errorf(exit.Process, "wait for the other load generator: %w", err)
	}
	return nil
}

package socket

import (
	"testing"
	"time"
)

func TestServer_TicksRarelyWithFewConnections(t *testing.T) {
	t.Parallel()
	s := newFixture(t).server
	for connections, want := range map[int64]time.Duration{
		0:       250 * time.Millisecond,
		400:     250 * time.Millisecond,
		5000:    50 * time.Millisecond,
		100_000: fastTick,
	} {
		s.open.Add(connections)
		if got, _ := s.OnTick(); got != want {
			t.Errorf("with %d connections the next tick is after %v, want %v", connections, got, want)
		}
		s.open.Add(-connections)
	}
}

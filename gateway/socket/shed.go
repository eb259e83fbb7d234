package socket

import (
	"math/rand/v2"
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
)

// A loadShedder rejects calls when an event loop falls behind. Requests then wait in socket buffers, where the
// host's admission control cannot see them (kith load day --overload).
//
// A round is the time between two calls of loop.work, in which the loop reads each ready socket once. After a round that took n
// times maxRound, the next one admits a random 1/n of its calls. The zero value admits all calls.
type loadShedder struct {
	began    time.Time    // start of this round; used only on the event loop
	calls    atomic.Int64 // in this round
	overlong atomic.Int64 // duration of the last round if it was overloaded, or else 0
}

const (
	// maxRound also limits the time of a reconnect, which takes about five rounds.
	maxRound = 250 * time.Millisecond
	// minRoundCalls keeps an idle period or a paused process from counting as overload.
	minRoundCalls = 4096
)

func (s *loadShedder) beginRound(now time.Time) {
	took := now.Sub(s.began)
	if calls := s.calls.Swap(0); calls < minRoundCalls || took <= maxRound {
		took = 0
	}
	s.began = now
	s.overlong.Store(int64(took))
}

// admit reports whether a call of m may run. Paced calls, such as typing indicators, are rejected first.
func (s *loadShedder) admit(m *entity.Method) bool {
	s.calls.Add(1)
	took := time.Duration(s.overlong.Load())
	return took == 0 || m.Urgent || m.Pace == 0 && rand.N(took) < maxRound
}

// Admit implements session.Admitter.
func (c *conn) Admit(m *entity.Method) bool {
	admitted := c.loop.shedder.admit(m)
	if !admitted {
		c.loop.server.metrics.overloaded.Inc()
	}
	return admitted
}

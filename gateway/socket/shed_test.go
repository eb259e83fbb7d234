package socket

import (
	"bytes"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/gateway/wire"
)

func TestShedder_AdmitsShareOfLongRound(t *testing.T) {
	for _, c := range []struct {
		name     string
		calls    int
		took     time.Duration
		method   entity.Method
		min, max int // admitted of 1,000
	}{
		{"burst", minRoundCalls, maxRound, entity.Method{}, 1000, 1000},
		{"pause", minRoundCalls - 1, time.Minute, entity.Method{}, 1000, 1000},
		{"overload", minRoundCalls, 4 * maxRound, entity.Method{}, 150, 350},
		{"typing", minRoundCalls, maxRound + 1, entity.Method{Pace: time.Second}, 0, 0},
		{"urgent", minRoundCalls, time.Minute, entity.Method{Urgent: true}, 1000, 1000},
	} {
		var s loadShedder
		round := func(calls int, took time.Duration) (admitted int) {
			for range calls {
				if s.admit(&c.method) {
					admitted++
				}
			}
			s.beginRound(s.began.Add(took))
			return admitted
		}
		round(c.calls, c.took)
		if got := round(1000, maxRound); got < c.min || got > c.max {
			t.Errorf("%s: admitted %d calls, want %d to %d", c.name, got, c.min, c.max)
		}
		if got := round(1000, maxRound); got != 1000 {
			t.Errorf("%s: admitted %d calls after a short round, want all", c.name, got)
		}
	}
}

func TestShedder_RepliesWithRetryDelay(t *testing.T) {
	fx := newFixture(t, func(c *Config) { c.Loops = 1 })
	ann := fx.welcome("ann", "")
	l := (*fx.server.loops.Load())[0]
	defer l.expectGnetTask()()
	for !l.state.CompareAndSwap(loopPolling, loopBusy) { // Keep the next round from beginning.
		time.Sleep(time.Millisecond)
	}
	defer l.allowRun()
	l.shedder.overlong.Store(int64(2 * maxRound))
	ann.write(frame(wire.Text, `{"id":2,"rpc":{"method":"Typing.Type","data":{"conversation_id":1}}}`))
	if _, b := ann.frame(); !bytes.Contains(b, []byte("server_overloaded")) || !bytes.Contains(b, []byte("retry_after")) {
		t.Errorf("got %s, want server_overloaded with retry_after", b)
	}
}

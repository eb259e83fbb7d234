package loadtest

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"kith.example/loadtest/exit"
	"kith.example/loadtest/oracle"
	"kith.example/loadtest/simclient"
)

// runWithStall runs a load against a server that holds its lock for d at the first publication of the measurement.
func runWithStall(t *testing.T, p Plan, d time.Duration) (*Report, error) {
	var due atomic.Bool
	p.onMeasure = func() { due.Store(true) }
	s := newFakeServer(codecs["protobuf"])
	s.tamper = func(_ string, _ int, frame []byte) [][]byte {
		if due.Swap(false) {
			time.Sleep(d)
		}
		return [][]byte{frame}
	}
	return Direct(t.Context(), s.listen(t), p)
}

// In a closed loop, a stall delays only the two messages in flight. In an open loop, it delays every message that is
// scheduled during the stall, so it shows in the p99 latency.
func TestOpenLoop_RevealsStall(t *testing.T) {
	const stall = 400 * time.Millisecond
	p := plan(2)
	p.InFlight = 1
	p.Duration = stall + stall/2
	p.Rate = 1000
	open, err := runWithStall(t, p, stall)
	if err != nil {
		t.Fatal(err)
	}
	if *open.E2EP99Ms < 300 || *open.AckP99Ms < 300 || open.Sent < 600 || open.Delivered != open.Sent {
		t.Errorf("open loop: p99 = %v ms, %d of %d delivered; want most of %v, and all of 600", *open.E2EP99Ms, open.Delivered, open.Sent, stall)
	}
	for p.Rate = 0; ; p.Duration *= 2 { // Repeat until a run has enough messages.
		closed, err := runWithStall(t, p, stall)
		if err != nil {
			t.Fatal(err)
		}
		if *closed.Rate*p.Duration.Seconds() < 1000 { // Sent includes messages outside the measurement.
			continue
		}
		if *closed.E2EP99Ms >= 300 {
			t.Errorf("closed loop: p99 = %v ms, want it to hide the stall", *closed.E2EP99Ms)
		}
		return
	}
}

func TestOpenLoop_RevealsFinalStall(t *testing.T) {
	p := plan(2)
	p.Rate = 1000
	r, err := runWithStall(t, p, 300*time.Millisecond)
	if err != nil || r.E2EP99Ms == nil || *r.E2EP99Ms < 250 || r.Delivered != r.Sent {
		t.Errorf("%+v, %v; want all messages, and a p99 of 300 ms", r, err)
	}
}

func TestOpenLoop_CountsDuplicates(t *testing.T) {
	s := newFakeServer(codecs["protobuf"])
	s.tamper = func(_ string, n int, frame []byte) [][]byte {
		if n == 0 {
			return [][]byte{frame, frame}
		}
		return [][]byte{frame}
	}
	p := plan(2)
	p.Rate = 1000
	if r, err := Direct(t.Context(), s.listen(t), p); exit.Of(err) != exit.Wrong || r.Duplicated != 2 {
		t.Errorf("%+v, %v; want 2 duplicates", r, err)
	}
}

func TestOpenLoop_ReportsLateness(t *testing.T) {
	p := plan(2)
	p.Rate = 1000
	l, err := newDirect(newFakeServer(codecs["protobuf"]).listen(t), p)
	if err != nil {
		t.Fatal(err)
	}
	l.tasks = []periodicTask{l.sendTask(1000, l.users()), {rate: 10, do: func(int64) { time.Sleep(3 * onScheduleLag) }}}
	l.plan.Duration = 25 * onScheduleLag
	r, err := l.run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if r.Schedule.Kept || !strings.Contains(strings.Join(r.Warnings, " "), "fell behind schedule") {
		t.Errorf("%+v, warnings = %q; want one", r.Schedule, r.Warnings)
	}
}

func TestOpenLoop_CountsUnsentAsSlow(t *testing.T) {
	rules := &simclient.Config{
		Codec:   codecs["raw"],
		Senders: 1,
		Open:    true,
		Signer:  oracle.NewSigner(),
		Times:   simclient.NewTimes(),
		Now:     func() int64 { return 3e9 },
	}
	p := simclient.NewConversation(rules, 0, []string{"ann"}).Users[0]
	p.Due(1e9)
	r := &ScheduleReport{Unsent: p.GiveUp()}
	if got := rules.Times.Delivered.Max(); got < 2e6 || exit.Of(r.err()) != exit.Missed {
		t.Errorf("latency = %d µs, err = %v; want 2 s, and a missed rate", got, r.err())
	}
}

package loadtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"golang.org/x/sys/unix"

	"kith.example/loadtest/exit"
	"kith.example/loadtest/result"
	"kith.example/loadtest/simclient"
)

const (
	// MaxRate is the maximum open-loop rate in messages per second. It exceeds what one event loop can
	// send.
	MaxRate = 2_000_000
	// minSleep is the minimum interval between scheduler ticks, each of which costs about 10 µs.
	minSleep = 200 * time.Microsecond
	// maxSleep ensures that the scheduler notices cancellation promptly.
	maxSleep = 20 * time.Millisecond
	// maxTurn limits a task's runs per tick, so that reads are not starved.
	maxTurn = 2048
	// onScheduleLag is the highest p99 lag at which the load generator counts as on schedule.
	onScheduleLag = 10 * time.Millisecond
	// maxScheduleLag is the lag at which a run is aborted, because its results would no longer reflect the
	// server.
	maxScheduleLag = 5 * time.Second
	// catchUp is how long the send backlog may take to drain after the schedule ends.
	catchUp = 10 * time.Second
)

// periodicTask is an action that is due at a fixed rate.
type periodicTask struct {
	rate float64         // runs per second
	do   func(due int64) // runs on the event loop
	done int64
}

// A schedule drives an open loop: it runs tasks at fixed rates, regardless of the server's response times.
type schedule struct {
	pool    *connPool
	cancel  context.CancelFunc
	pacing  sync.WaitGroup
	maxLate time.Duration

	// These are used only on the event loop.
	tasks []periodicTask
	begun int64
	late  *hdrhistogram.Histogram // load generator lag in µs
}

// ScheduleReport describes how closely an open loop followed its schedule.
type ScheduleReport struct {
	Unsent    int     `json:"unsent"`      // scheduled messages that never got an in-flight slot
	LateP99Ms float64 `json:"late_p99_ms"` // load generator lag, which the latencies include
	LateMaxMs float64 `json:"late_max_ms"`
	Kept      bool    `json:"kept"` // p99 lag was at most 10 ms

	WorstP99Ms float64 `json:"worst_p99_ms,omitempty"` // highest p99 delivery latency of any 10 seconds
}

// addTo adds the schedule metrics to r. s may be nil.
func (s *ScheduleReport) addTo(r *Report) {
	r.Schedule = s
	if s == nil {
		return
	}
	r.More.Row("open loop", result.Count("due_rate", "target per second", r.Parameters.Rate), result.Faults("unsent", uint64(s.Unsent)))
	r.More.Row("load generator lag",
		result.Fact("late_p99", "p99", s.LateP99Ms, result.Milliseconds),
		result.Fact("late_max", "max", s.LateMaxMs, result.Milliseconds))
	if s.WorstP99Ms > 0 {
		r.More.Row("worst 10 seconds", result.Cost("worst_p99", "delivery p99", s.WorstP99Ms, result.Milliseconds))
	}
	if !s.Kept {
		r.Warnings = append(r.Warnings, "The load generator fell behind schedule. Latencies include this lag, so the server may be faster than reported.")
	}
}

// err returns an error if any scheduled message could not be sent.
func (s *ScheduleReport) err() error {
	if s == nil || s.Unsent == 0 {
		return nil
	}
	return exit.Errorf(exit.Missed,
		"the server is too slow for this rate: %d scheduled messages were never sent because the --inflight limit was reached",
		s.Unsent)
}

// sendTask returns a task that cycles through senders in a fixed, shuffled order.
func (l *load) sendTask(rate float64, senders []*simclient.User) periodicTask {
	order := rand.New(rand.NewPCG(1, 1)).Perm(len(senders))
	n := 0
	return periodicTask{rate: rate, do: func(due int64) {
		l.write(senders[order[n%len(order)]], due)
		n++
	}}
}

// write queues a message from p and sends it if an in-flight slot is free.
func (l *load) write(p *simclient.User, due int64) {
	p.Due(due)
	if err := p.Conversation().Send(); err != nil {
		l.pool.fail(err)
	}
}

// beginSchedule starts the load's periodic tasks. The default task sends messages at Plan.Rate. The caller
// must call stop.
func (l *load) beginSchedule(ctx context.Context) *schedule {
	s := &schedule{pool: l.pool, maxLate: cmp.Or(l.plan.maxLate, maxScheduleLag), tasks: l.tasks, begun: l.pool.now(), late: simclient.NewHistogram()}
	if s.tasks == nil {
		var senders []*simclient.User
		for _, c := range l.all {
			senders = append(senders, c.Senders()...)
		}
		s.tasks = []periodicTask{l.sendTask(float64(l.plan.Rate), senders)}
	}
	ctx, s.cancel = context.WithCancel(ctx)
	s.pacing.Go(func() { s.pace(ctx) })
	return s
}

func (s *schedule) pace(ctx context.Context) {
	var next int64
	turn := func() { next = s.runDue() }
	for ctx.Err() == nil {
		if err := s.pool.do(ctx, turn); err != nil {
			if !errors.Is(err, context.Cause(ctx)) {
				s.pool.fail(err) // do consumed the pool's error, so put it back.
			}
			return
		}
		if wait := time.Duration(next - s.pool.now()); wait > -minSleep {
			preciseSleep(min(max(wait, minSleep), maxSleep))
		}
	}
}

// preciseSleep sleeps with select(2). time.Sleep can overshoot by a millisecond, which would inflate every
// latency.
func preciseSleep(d time.Duration) {
	limit := unix.NsecToTimeval(int64(d))
	_, _ = unix.Select(0, nil, nil, nil, &limit) // An early wakeup by a signal is harmless.
}

// runDue runs the tasks that are due and returns the next due time.
func (s *schedule) runDue() (next int64) {
	next = math.MaxInt64
	begun := s.pool.now()
	for i := range s.tasks {
		b := &s.tasks[i]
		if b.rate <= 0 {
			continue
		}
		for n := 0; n < maxTurn && s.due(b) <= begun; n++ {
			late := time.Duration(s.pool.now() - s.due(b))
			if late > s.maxLate {
				s.pool.fail(exit.Errorf(exit.Process, "the load generator is more than %v behind schedule; lower --rate or give it more CPU", s.maxLate))
				return next
			}
			simclient.Record(s.late, int64(late))
			b.do(s.due(b))
			b.done++
		}
		next = min(next, s.due(b))
	}
	return next
}

func (s *schedule) due(b *periodicTask) int64 {
	return s.begun + int64(float64(b.done)/b.rate*float64(time.Second))
}

func (s *schedule) stop() {
	s.cancel()
	s.pacing.Wait()
}

// endSchedule stops the schedule and drains its messages. It adds their latencies to last, so that a stall
// at the end of the run is not missed.
func (l *load) endSchedule(ctx context.Context, s *schedule, last *snapshot) error {
	s.stop()
	l.plan.Progress.Clear()
	if err := l.pool.do(ctx, func() { s.runDue() }); err != nil { // Run one final tick.
		return err
	}
	if err := l.population.awaitRecovery(ctx); err != nil {
		return err
	}
	if err := l.population.awaitScheduled(ctx); err != nil {
		return err
	}
	people := l.users()
	r := &ScheduleReport{}
	timeout := catchUp
	if l.plan.Hasty {
		timeout = time.Second
	}
	if _, err := l.await(ctx, timeout, func() bool {
		for _, p := range people {
			if p.Backlog() > 0 {
				return false
			}
		}
		return true
	}); err != nil {
		return err
	}
	if err := l.pool.do(ctx, func() {
		for _, p := range people {
			r.Unsent += p.GiveUp()
		}
	}); err != nil {
		return err
	}
	if err := l.drain(ctx); err != nil {
		return fmt.Errorf("wait for the last messages: %w", err)
	}
	last.schedule = r
	return l.pool.do(ctx, func() {
		rest := l.rules.Times.Take()
		last.times.Acked.Merge(rest.Acked)
		last.times.Delivered.Merge(rest.Delivered)
		r.WorstP99Ms = float64(l.rules.Times.Window.WorstP99()) / 1e3
		r.LateP99Ms = float64(s.late.ValueAtQuantile(99)) / 1e3
		r.LateMaxMs = float64(s.late.Max()) / 1e3
		r.Kept = r.LateP99Ms <= float64(onScheduleLag.Milliseconds())
	})
}

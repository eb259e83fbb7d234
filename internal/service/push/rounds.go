package push

import (
	"context"
	"errors"
	"slices"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/invoke"
	"kith.example/actors/pb"
)

const (
	// These constants set the number of conversations fanned out concurrently. A round spends most of its time
	// waiting for a commit.
	roundsPerCore = 4
	minRounds     = 32
	maxRounds     = 128
	// flushThreshold is the number of queued events above which rounds skip the batching delay, so that
	// the consumer does not fall behind.
	flushThreshold = entity.MaxConcurrentEvents / 2
	// minWaitDivisor sets a message's minimum delay to Config.Wait / minWaitDivisor. Newer messages are left for the
	// next round.
	minWaitDivisor = 3
	// overloadPause is the backoff before retrying a round that failed because the server was overloaded.
	overloadPause = time.Second
)

// eventQueue holds one entity's events, in order, until a round handles them. It is always waiting
// for its timer, in Worker.ready, or in a round. Worker.mu guards it.
type eventQueue struct {
	ref    entity.Ref
	wait   time.Duration
	events []event

	// ack and cursor belong to the current round, which resumes at that member cursor after an overload. Only that
	// round accesses them.
	ack    *roundAck
	cursor uint64
}

type event struct {
	seq       uint64
	sent      bool // true for MessageSent
	arrivedAt time.Time
	done      func(error)
	epoch     uint64 // Worker.epoch on arrival
}

// Wants implements host.Consumer. The host already skips tenants that have never had a push token.
func (*Worker) Wants(entity.Tenant) bool { return true }

// Handle implements host.Consumer.
func (w *Worker) Handle(e entity.JournalEntry, done func(error)) {
	if e.Type == w.givenUpType {
		w.metrics.givenUp.Inc()
		go done(nil) // The goroutine exits when done returns.
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	q, waits := w.queues[e.Ref]
	if !waits {
		q = &eventQueue{ref: e.Ref}
		if t := w.tenant(e.Ref.Tenant); t != nil && e.Ref.Kind == pb.Kind_CONVERSATION {
			q.wait = t.wait
		}
		w.queues[e.Ref] = q
	}
	q.events = append(q.events, event{e.Seq, e.Type == w.sentType, time.Now(), done, w.epoch.Load()})
	w.events++
	if !waits {
		w.schedule(q, q.wait)
	}
}

// Yield drops the queued events. Call it when another node becomes the leader and takes them over.
func (w *Worker) Yield() { w.epoch.Add(1) }

// schedule starts q's next round after a delay, or immediately if there is a backlog. w.mu must be held.
func (w *Worker) schedule(q *eventQueue, after time.Duration) {
	if after <= 0 || w.events > flushThreshold {
		after = 0
	}
	time.AfterFunc(after, func() {
		select {
		case w.ready <- q:
		case <-w.group.Context().Done():
		}
	})
}

func (w *Worker) runRounds() {
	for {
		select {
		case <-w.group.Context().Done():
			return
		case q := <-w.ready:
			w.round(q)
		}
	}
}

// round processes q's due events.
func (w *Worker) round(q *eventQueue) {
	if q.ack == nil {
		q.ack = newRoundAck(w.dueEvents(q))
	}
	events := q.ack.events
	err := w.group.Try(func() error {
		own := slices.DeleteFunc(slices.Clone(events), func(e event) bool { return e.epoch != w.epoch.Load() })
		switch {
		case len(own) == 0:
			return nil
		case q.ref.Kind == pb.Kind_USER:
			return w.sendDue(q.ref)
		}
		return w.tellMembers(q, newsOf(own))
	})
	if transient(err) {
		time.AfterFunc(overloadPause, func() { w.completeEvents(q, 0) })
		return
	}
	if err != nil {
		w.metrics.unread.Inc()
	}
	q.ack.release()
	q.ack = nil
	q.cursor = 0
	w.completeEvents(q, len(events))
}

// dueEvents returns the events for q's next round: the oldest event, plus any others that have waited the
// minimum delay.
func (w *Worker) dueEvents(q *eventQueue) []event {
	w.mu.Lock()
	defer w.mu.Unlock()
	n := 1
	now := time.Now()
	for n < len(q.events) && (now.Sub(q.events[n].arrivedAt) >= q.wait/minWaitDivisor || w.events > flushThreshold) {
		n++
	}
	return slices.Clone(q.events[:n])
}

// completeEvents removes the given number of events from the front of q, and schedules another round if
// any remain.
func (w *Worker) completeEvents(q *eventQueue, events int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.events -= events
	q.events = slices.Delete(q.events, 0, events)
	if len(q.events) == 0 {
		delete(w.queues, q.ref)
		return
	}
	w.schedule(q, q.wait)
}

func transient(err error) bool {
	refusal, ok := errors.AsType[*entity.Error](err)
	return ok && refusal.Code == entity.Overloaded || errors.Is(err, context.Canceled)
}

func newsOf(events []event) *pb.PushLogRange {
	news := &pb.PushLogRange{}
	for _, e := range events {
		switch {
		case !e.sent:
			news.Deleted = true
		case news.Through == 0:
			news.After = e.seq - 1
			news.Through = e.seq
		default:
			news.Through = e.seq
		}
	}
	return news
}

// tellMembers enqueues notifications for every member affected by news, one page of members at a time.
func (w *Worker) tellMembers(q *eventQueue, news *pb.PushLogRange) error {
	for of := q.ref; ; {
		page, err := await[*pb.PushReceiversResponse](w, w.start(of.Tenant, "", &pb.PushReceiversRequest{ConversationId: of.ID, News: news, Cursor: q.cursor}))
		if err != nil {
			return err
		}
		if err := w.tellPage(q, news, page.Receivers); err != nil {
			return err
		}
		q.cursor = page.Cursor
		if q.cursor == 0 {
			return nil
		}
	}
}

// tellPage enqueues notifications for users concurrently, so that the calls share a commit. It returns
// only transient errors; a permanent error or an unavailable replica set skips that user.
func (w *Worker) tellPage(q *eventQueue, news *pb.PushLogRange, users []*pb.PushReceiver) (failure error) {
	of := q.ref
	run := w.runID()
	hasRoom := w.acceptsHandoffs()
	results := make([]invoke.Future, len(users))
	for i, user := range users {
		_, isOwn := w.setOf(DueDevices{Tenant: of.Tenant, User: user.UserId})
		results[i] = w.enqueue(of.Tenant, q.ack, &pb.EnqueuePushRequest{
			ConversationId: of.ID,
			News:           news,
			Receiver:       user,
			Run:            run,
			HandOff:        hasRoom && isOwn,
		}, isOwn)
	}
	var due []DueDevices
	for i, user := range users {
		switch enqueued, err := await[*pb.EnqueuePushResponse](w, results[i]); {
		case errors.Is(err, entity.ErrClusterUnreachable): // Waiting for this user's replica set would delay all others.
			w.metrics.unread.Inc()
		case transient(err):
			failure = err
		case err != nil:
			w.metrics.unread.Inc()
		default:
			w.metrics.slowed.Add(float64(enqueued.Slowed))
			if len(enqueued.Due) > 0 {
				due = append(due, DueDevices{Tenant: of.Tenant, User: user.UserId, Targets: enqueued.Due})
			}
		}
	}
	w.route(due...)
	return failure
}

// sendDue dispatches the notifications that are due on a user's devices.
func (w *Worker) sendDue(user entity.Ref) error {
	due, err := await[*pb.DuePushResponse](w, w.start(user.Tenant, "", &pb.DuePushRequest{User: user.ID}))
	if err == nil {
		w.Dispatch(DueDevices{Tenant: user.Tenant, User: due.UserId, Targets: due.Due})
	}
	return err
}

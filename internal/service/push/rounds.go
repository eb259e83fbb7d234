package push

import (
	"context"
	"errors"
	"slices"
	"time"

	"kith/actors/entity"
	"kith/actors/invoke"
	"kith/actors/pb"
)

const (
	// maxRounds is the number of conversations whose members are asked at one time. Most of a round is the wait for a commit.
	maxRounds = 32
	// flushThreshold is the number of waiting events from which on rounds begin at once, so that the consumer does not fall behind.
	flushThreshold = entity.MaxConcurrentEvents / 2
	// youngPart is the part of the wait that a message has at least: one that is younger is left for the next round.
	youngPart = 3
	// overloadPause is the time until a round is repeated that the server had no room for.
	overloadPause = time.Second
)

// eventQueue holds one entity's events, in order, until a round handles them. It is always waiting
// for its timer, in Worker.ready, or in a round. Worker.mu guards it.
type eventQueue struct {
	ref    entity.Ref
	wait   time.Duration
	events []event

	// A round that the server had no room for goes on with the same events, at the same page of members. Only that round uses these.
	again  int
	cursor uint64
}

type event struct {
	seq       uint64
	sent      bool // it is a new message
	arrivedAt time.Time
	done      func(error)
	epoch     uint64 // Worker.epoch when it came
}

// Wants implements host.Consumer. The host leaves out the tenants in which nobody has ever had a token.
func (*Worker) Wants(entity.Tenant) bool { return true }

// Handle implements host.Consumer.
func (w *Worker) Handle(e entity.JournalEntry, done func(error)) {
	if e.Type == w.givenUpType {
		w.metrics.givenUp.Inc()
		go done(nil) // It ends when done returns.
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	q, waits := w.queues[e.Ref]
	if !waits {
		q = &eventQueue{ref: e.Ref}
		if t := w.tenants[e.Ref.Tenant]; t != nil && e.Ref.Kind == pb.Kind_CONVERSATION {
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

// Yield drops the events that wait, because another node leads now and handles them.
func (w *Worker) Yield() { w.epoch.Add(1) }

// schedule lets the next round of a queue begin after a time. w.mu is held.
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

// round handles the events of a queue that have waited long enough.
func (w *Worker) round(q *eventQueue) {
	events := w.dueEvents(q)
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
		q.again = len(events)
		time.AfterFunc(overloadPause, func() { w.completeEvents(q, 0) })
		return
	}
	q.again, q.cursor = 0, 0
	if err != nil {
		w.metrics.unread.Inc()
	}
	for _, e := range events {
		e.done(nil)
	}
	w.completeEvents(q, len(events))
}

// dueEvents returns the first event of a queue, and those after it that are old enough.
func (w *Worker) dueEvents(q *eventQueue) []event {
	w.mu.Lock()
	defer w.mu.Unlock()
	n, now := max(1, q.again), time.Now()
	for q.again == 0 && n < len(q.events) && (now.Sub(q.events[n].arrivedAt) >= q.wait/youngPart || w.events > flushThreshold) {
		n++
	}
	return q.events[:n:n]
}

// completeEvents removes the first events of a queue.
func (w *Worker) completeEvents(q *eventQueue, events int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.events -= events
	if q.events = slices.Delete(q.events, 0, events); len(q.events) == 0 {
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
			news.After, news.Through = e.seq-1, e.seq
		default:
			news.Through = e.seq
		}
	}
	return news
}

// tellMembers lets each member whom news may concern note what their devices are owed.
func (w *Worker) tellMembers(q *eventQueue, news *pb.PushLogRange) error {
	for of := q.ref; ; {
		page, err := await[*pb.PushReceiversResponse](w, w.start(of.Tenant, "", &pb.PushReceiversRequest{ConversationId: of.ID, News: news, Cursor: q.cursor}))
		if err != nil {
			return err
		}
		if err := w.tellPage(of, news, page.UserIds); err != nil {
			return err
		}
		if q.cursor = page.Cursor; q.cursor == 0 {
			return nil
		}
	}
}

// tellPage makes its calls together, so that they share a commit. One that is refused for good stops no other.
func (w *Worker) tellPage(of entity.Ref, news *pb.PushLogRange, users []string) (failure error) {
	results := make([]invoke.Future, len(users))
	for i, user := range users {
		results[i] = w.start(of.Tenant, user, &pb.EnqueuePushRequest{ConversationId: of.ID, News: news})
	}
	for i, user := range users {
		switch owed, err := await[*pb.EnqueuePushResponse](w, results[i]); {
		case transient(err):
			failure = err
		case err != nil:
			w.metrics.unread.Inc()
		default:
			w.metrics.slowed.Add(float64(owed.Slowed))
			w.dispatch(of.Tenant, user, owed.Due)
		}
	}
	return failure
}

// sendDue sends what a user's devices are owed.
func (w *Worker) sendDue(user entity.Ref) error {
	due, err := await[*pb.DuePushResponse](w, w.start(user.Tenant, "", &pb.DuePushRequest{User: user.ID}))
	if err == nil {
		w.dispatch(user.Tenant, due.UserId, due.Due)
	}
	return err
}

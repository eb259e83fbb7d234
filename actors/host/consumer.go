package host

import (
	"errors"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
)

// Consumer handles the events that an entity.Consumer declares.
type Consumer interface {
	// Wants reports whether the consumer handles a tenant's events. It runs on the commit path, and must
	// not block.
	Wants(t entity.Tenant) bool
	// Handle starts processing an event without blocking, and calls done from another goroutine. A failed
	// event is retried for as long as the tenant's policy allows. Delivery is at least once. Unless the
	// consumer is Concurrent, each entity's events arrive one at a time and in order.
	Handle(e entity.JournalEntry, done func(error))
}

// consumerSet holds the consumers of a Core. The committer writes the events they want to the
// journal. Each consumer reads it independently, so a slow one delays no other. The journal has one row per commit,
// without text, because a row per event and consumer would multiply the cost of a message.
type consumerSet struct {
	core   *Core
	byName map[string]*consumerRunner // does not change after the start
	all    []*consumerRunner          // sorted by name

	journal entity.Journal // for the next commit; owned by the committer
	dropped atomic.Uint64  // the journal has no rows up to this commit
}

// consumerRunner feeds the journal to one consumer, with a queue per entity. If an event fails or
// times out, its whole queue spills to the outbox and is retried there in order. The consumer moves
// on, and the journal stays short.
type consumerRunner struct {
	core *Core
	*entity.Consumer
	handler Consumer

	progress       atomic.Pointer[entity.Progress] // everything up to here was handled or is in the outbox
	stored         atomic.Pointer[entity.Progress] // progress as of the latest commit
	readScheduled  atomic.Bool                     // a call to read is queued
	startedTenants atomic.Pointer[[]uint32]        // see Progress.Begun
	wanted         atomic.Uint64                   // last commit that may have an event for this consumer; set by the committer

	reading      sync.Mutex    // held by read; guards the fields below
	commit       uint64        // last commit read from the journal
	backfillKey  []byte        // backfill cursor; nil when not backfilling
	lastBackfill time.Duration // Clock.Elapsed at the last backfill read
	stuckAt      int64         // see Progress.StuckAt
	faultLogged  bool          // the current read failure has been logged

	mu       sync.Mutex     // guards the fields below
	pages    []*journalPage // unfinished pages, oldest first
	queues   map[entity.Ref]*eventQueue
	held     int  // events in memory
	resumeAt int  // read again when held drops to this; if negative, wait for new events
	pause    bool // wait backfillPause before that read
}

// journalPage tracks the events found by one call of read.
type journalPage struct {
	until *entity.Progress // the consumer's progress once this page is finished
	left  int              // number of unfinished events
}

// eventQueue holds the buffered events of one entity. The first one is being handled.
type eventQueue struct {
	events []queuedEvent
	begun  time.Duration // Clock.Elapsed when handling of the first event started

	// spilled is set once the queue has spilled to the outbox. From then on, events holds only the entries
	// whose outbox rows are not yet durable.
	spilled bool
	first   *entity.Tell // the event in flight when the queue spilled, or nil
}

type queuedEvent struct {
	seq      uint64
	page     *journalPage
	backfill bool // read by the backfill rather than from the journal
}

const (
	// maxBufferedEvents limits a consumer's buffer to about 1 MB, or half a second of events on a busy
	// server.
	maxBufferedEvents = 16 << 10
	// maxBackfillEvents limits buffered backfill events, so that they do not delay new events.
	maxBackfillEvents = 256
	// backfillPause is the delay between backfill reads. A million messages take 20 s and a seventh of a
	// core. The pause reduces p99 call latency during a backfill from 4-10 ms to 0.5 ms (BenchmarkPast).
	backfillPause = 5 * time.Millisecond
	// handleTimeout is how long an event can be in flight before its queue spills to the outbox. Most
	// servers respond sooner, which avoids an outbox row that costs half as much as a message.
	handleTimeout = 2 * time.Second
	// backfillHandleTimeout replaces handleTimeout for backfilled events.
	backfillHandleTimeout = time.Hour
	// maxStuck is how long a consumer retries an unreadable journal row before skipping it. It lets an
	// operator repair the store after a weekend. The journal grows in the meantime.
	// The wait survives restarts, and kith_host_consumer_lag shows it. Webhooks miss the events of a skipped row.
	maxStuck = 3 * 24 * time.Hour
)

// startConsumers resumes each consumer from its stored progress. A new consumer starts at the current
// commit, or with a backfill. Its starting point is committed before any other write.
func (c *Core) startConsumers(view entity.Reader, at entity.CommitMeta) error {
	cs := &c.consumers
	cs.core = c
	cs.byName = map[string]*consumerRunner{}
	if c.indexConsumer != nil && c.replicatedLog != nil {
		kept, _ := c.journalStart(at)
		cs.dropped.Store(kept) // An upper bound, stored by an earlier leader.
	}
	before := at.Consumers
	begins := false
	for _, name := range slices.Sorted(maps.Keys(c.Consumers)) {
		declared := c.Registry.Consumer(name)
		if declared == nil {
			return fmt.Errorf("no feature declares the consumer %s", name)
		}
		f := &consumerRunner{core: c, Consumer: declared, handler: c.Consumers[name], queues: map[entity.Ref]*eventQueue{}, resumeAt: -1}
		if i := slices.IndexFunc(before, func(p *entity.Progress) bool { return p.Consumer == name }); i >= 0 {
			f.progress.Store(before[i])
		} else {
			begins = true
			f.progress.Store(&entity.Progress{Consumer: name, Commit: c.revision, Read: f.backfillStart()})
		}
		come := f.progress.Load()
		f.startedTenants.Store(&come.Begun)
		f.wanted.Store(c.journaled.Load())
		f.commit = come.Commit
		f.backfillKey = come.Read
		f.stuckAt = come.StuckAt
		cs.byName[name] = f
		cs.all = append(cs.all, f)
	}
	if !begins {
		return nil
	}
	at.Consumers = cs.progress() // Keep the stored time, since the current time is unverified.
	return c.commit([]entity.Write{entity.RevisionRow(c.revision, at)})
}

// backfillStart returns the initial backfill cursor, or nil if the consumer does not backfill.
func (f *consumerRunner) backfillStart() []byte {
	if f.Backfill {
		return []byte{0}
	}
	return nil
}

// progress returns the consumer positions to store with a commit.
func (cs *consumerSet) progress() (all []*entity.Progress) {
	for _, f := range cs.all {
		come := f.progress.Load()
		f.stored.Store(come)
		all = append(all, f.withStartedTenants(come))
	}
	if commit, any := cs.indexed(); any {
		all = append(all, &entity.Progress{Consumer: cs.core.indexConsumer.Name, Commit: max(commit, cs.dropped.Load())})
	}
	return all
}

// indexed returns the last commit that every node's index has read, or false if no node has an index.
func (cs *consumerSet) indexed() (commit uint64, any bool) {
	c := cs.core
	commit, any = c.Indexed()
	if c.indexConsumer == nil || c.OthersIndexed == nil {
		return commit, any
	}
	others, some := c.OthersIndexed()
	switch {
	case !some:
		return commit, any
	case !any:
		return min(others, c.journaled.Load()), true
	}
	return min(commit, others), true
}

// record adds an event to the journal if a consumer, an index or a tail needs it.
func (cs *consumerSet) record(e *entity.Event) {
	c := cs.core
	entry := e.JournalEntry()
	wanted := c.tails.any.Load() || c.indexConsumer != nil && (c.indexer != nil || c.replicatedLog != nil) && c.indexConsumer.Consumes(entry)
	for _, f := range cs.all {
		if f.StartsWith(e.Type.Number) {
			f.startTenant(e.Ref.Tenant)
		}
		if f.hasStarted(e.Ref.Tenant) && f.Consumes(entry) && f.handler.Wants(e.Ref.Tenant) {
			wanted = true
			f.wanted.Store(e.Revision)
		}
	}
	if wanted {
		cs.journal.Add(e)
	}
}

// released wakes the consumers that may have events in a commit. Other consumers skip past it on the next
// tick.
func (cs *consumerSet) released(revision uint64) {
	for _, f := range cs.all {
		if f.wanted.Load() >= revision {
			f.wake()
		}
	}
}

// tick spills slow events to the outbox, and trims the part of the journal that all consumers have
// handled. The same commit stores their progress.
func (cs *consumerSet) tick() {
	done := cs.core.journaled.Load()
	changed := false
	for _, f := range cs.all {
		f.spillSlow()
		f.wake()
		come := f.progress.Load()
		done = min(done, come.Commit)
		changed = changed || come != f.stored.Load()
	}
	if commit, any := cs.indexed(); any {
		done = min(done, commit)
	}
	done = max(cs.core.tails.seen(cs.core.Clock.Elapsed(), done), cs.dropped.Load())
	if done > cs.dropped.Load() || changed {
		cs.dropped.Store(done)
		cs.core.push(0, commitItem{out: entity.Outcome{Writes: []entity.Write{entity.DropJournal(done)}}})
	}
}

// wake schedules a call to read, unless one is already queued.
func (f *consumerRunner) wake() {
	if !f.readScheduled.Swap(true) && !f.core.Scheduler.Query(f.read) {
		f.readScheduled.Store(false) // The pool is full; tick tries again.
	}
}

// read loads the next events from the journal and, during a backfill, from the logs.
func (f *consumerRunner) read() {
	f.reading.Lock()
	defer f.reading.Unlock()
	f.readScheduled.Store(false) // Later commits must schedule another read.
	room, past := f.capacity()
	if room <= 0 {
		return
	}
	view := f.core.Storage.Snapshot()
	defer f.core.closeView(view)
	var events []entity.JournalEntry
	before := f.commit
	stuckAt := f.stuckAt
	if durable := min(f.core.published.Load(), f.core.journaled.Load()); f.wanted.Load() <= f.commit { // wanted must be loaded last.
		f.commit = max(f.commit, durable) // Skip commits with no events for this consumer.
	}
	err := entity.ReadJournal(view, f.commit, func(commit uint64, all []entity.JournalEntry) bool {
		for _, e := range all {
			// Skip events that the backfill has yet to reach.
			if f.wants(e) && (f.backfillKey == nil || e.Before(f.backfillKey)) {
				events = append(events, e)
			}
		}
		f.commit = commit
		return len(events) < room
	})
	f.trackStall(view, err)
	recent := len(events)
	walks := f.backfillKey != nil
	if now := f.core.Clock.Elapsed(); err == nil && walks && recent < room && past > 0 && now-f.lastBackfill >= backfillPause {
		f.lastBackfill = now
		events, err = f.readLogs(view, events, past)
	}
	f.failed(err)
	if f.commit != before || f.stuckAt != stuckAt || walks {
		f.add(events, recent, room)
	}
}

// trackStall records how long the journal has been unreadable. After maxStuck, the consumer skips the
// corrupt rows. A Backfill consumer then rereads all logs, so it misses nothing.
func (f *consumerRunner) trackStall(view entity.Reader, err error) {
	switch now := f.core.Now().UnixMilli(); {
	case err == nil:
		f.stuckAt = 0
	case f.stuckAt == 0 || f.stuckAt > now:
		f.stuckAt = now
	case now-f.stuckAt >= maxStuck.Milliseconds():
		from := f.commit
		last := f.core.journaled.Load()
		for step := uint64(1); err != nil && f.commit < last; step *= 2 {
			f.commit = min(last, f.commit+step)
			err = entity.ReadJournal(view, f.commit, func(uint64, []entity.JournalEntry) bool { return false })
		}
		f.stuckAt = 0
		f.backfillKey = f.backfillStart()
		f.core.metrics.skipped.Add(float64(f.commit - from))
		f.core.Log.Error("consumer skipped corrupt journal entries", "consumer", f.Name, "commits", f.commit-from)
	}
}

// behind returns the consumer's lag, in commits.
func (f *consumerRunner) behind() float64 {
	return max(0, float64(f.wanted.Load())-float64(f.progress.Load().Commit))
}

// wants reports whether the consumer handles an event.
func (f *consumerRunner) wants(e entity.JournalEntry) bool {
	return f.Consumes(e) && f.core.Owns(e.Ref) && f.core.Policy(e.Ref.Tenant) != nil && f.hasStarted(e.Ref.Tenant) && f.handler.Wants(e.Ref.Tenant)
}

// capacity returns the free buffer space for all events and for backfilled events. If the buffer is full,
// it arranges for read to resume once the buffer drains.
func (f *consumerRunner) capacity() (all, past int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	most := maxBufferedEvents
	if f.Concurrent {
		most = entity.MaxConcurrentEvents
	}
	if f.held >= most {
		f.resumeAt = maxBufferedEvents / 2
	}
	return most - f.held, maxBackfillEvents - f.held
}

// readLogs appends backfilled events in key order. It must use the same view as the journal read, so that
// no event is missed between the two.
func (f *consumerRunner) readLogs(view entity.Reader, events []entity.JournalEntry, room int) ([]entity.JournalEntry, error) {
	rows := 0
	ended := true
	err := entity.ReadLogs(view, f.backfillKey, func(key entity.Key, e entity.JournalEntry) bool {
		f.backfillKey = slices.Clone(key)
		if f.wants(e) {
			events = append(events, e)
			room--
		}
		rows++
		ended = room > 0 && rows < maxBufferedEvents
		return ended
	})
	if ended && err == nil {
		f.backfillKey = nil
	}
	return events, err
}

// failed logs the first of a series of read errors. The consumer retries every second, because skipping
// the events would hide the corruption.
func (f *consumerRunner) failed(err error) {
	if err != nil && !f.faultLogged {
		f.core.metrics.unreadable.Inc()
		f.core.Log.Error("consumer failed to read events; retrying", "consumer", f.Name, "error", err)
	}
	f.faultLogged = err != nil
}

// add queues a page of events, and starts any that are at the head of their queue. events[recent:] come
// from the backfill.
func (f *consumerRunner) add(events []entity.JournalEntry, recent, room int) {
	p := &journalPage{until: &entity.Progress{Consumer: f.Name, Commit: f.commit, Read: f.backfillKey, StuckAt: f.stuckAt}, left: len(events)}
	type first struct {
		entity.JournalEntry
		line *eventQueue
	}
	var begun []first
	f.mu.Lock()
	f.pages = append(f.pages, p)
	f.held += len(events)
	f.pause = recent < room && f.backfillKey != nil
	switch {
	case f.pause:
		f.resumeAt = maxBackfillEvents / 2
	case recent >= room:
		f.resumeAt = maxBufferedEvents / 2
	}
	for i, e := range events {
		if f.Concurrent {
			break
		}
		if l := f.queue(e, queuedEvent{e.Seq, p, i >= recent}); l != nil {
			begun = append(begun, first{e, l})
		}
	}
	f.advance()
	f.mu.Unlock()
	for _, b := range begun {
		f.begin(b.JournalEntry, b.line)
	}
	for i := 0; f.Concurrent && i < len(events); i++ {
		f.beginConcurrent(events[i], p)
	}
}

// queue appends an event to its entity's queue. It returns the queue if the event can start now, or nil.
// f.mu must be held.
func (f *consumerRunner) queue(e entity.JournalEntry, one queuedEvent) *eventQueue {
	l := f.queues[e.Ref]
	last := uint64(0)
	waits := l != nil
	if waits {
		last = l.events[len(l.events)-1].seq
	} else {
		last, waits = f.core.outbox.newest(pair{e.Ref, f.To(e.Ref.Tenant)})
		l = &eventQueue{spilled: waits, begun: f.core.Clock.Elapsed()}
	}
	if waits && e.Seq <= last { // Duplicate.
		f.done(one)
		return nil
	}
	f.queues[e.Ref] = l
	l.events = append(l.events, one)
	if l.spilled {
		f.store(e.Ref, l, f.RetryTell(e, f.core.Now()))
	}
	if waits {
		return nil
	}
	return l
}

// begin handles the first event of a queue.
func (f *consumerRunner) begin(e entity.JournalEntry, l *eventQueue) {
	f.handle(e, func(err error, panicked bool) { f.ended(e, l, err, panicked) })
}

// handle calls the consumer. A panic counts as a failure. Its value may contain the text of a
// message, so only its type is logged.
func (f *consumerRunner) handle(e entity.JournalEntry, done func(err error, panicked bool)) {
	defer func() {
		if p := recover(); p != nil {
			f.core.metrics.panics.Inc()
			f.core.Log.Error("consumer panicked", "consumer", f.Name, "panic", fmt.Sprintf("%T", p), "stack", string(debug.Stack()))
			done(errPanicked, true)
		}
	}()
	switch {
	case f.core.ended.Load():
	case f.core.Deletions().Has(e.Ref.Tenant):
		done(nil, false)
	default:
		f.handler.Handle(e, func(err error) { done(err, false) })
	}
}

var errPanicked = errors.New("the consumer panicked on this event; see the server log")

// ended starts a queue's next event after the first one finishes. On failure, it spills the queue to the
// outbox.
func (f *consumerRunner) ended(e entity.JournalEntry, l *eventQueue, err error, panicked bool) {
	f.mu.Lock()
	if err != nil && !l.spilled && l.isFirst(e) {
		f.spill(e.Ref, l)
	}
	if l.spilled || !l.isFirst(e) {
		f.mu.Unlock()
		if l.first != nil && l.first.Number == e.Seq { // Otherwise done was called twice.
			f.core.outbox.consumerDone(l.first, err, panicked)
		}
		return
	}
	f.dequeue(e.Ref, l)
	more := len(l.events) > 0
	if more {
		e.Seq = l.events[0].seq
		l.begun = f.core.Clock.Elapsed()
	}
	f.mu.Unlock()
	if more {
		f.begin(e, l)
	}
}

func (l *eventQueue) isFirst(e entity.JournalEntry) bool {
	return len(l.events) > 0 && l.events[0].seq == e.Seq
}

// spillSlow spills the queues whose first event has timed out. Backfilled events get a much longer
// timeout, so that a slow backfill does not copy the logs to the outbox.
func (f *consumerRunner) spillSlow() {
	f.mu.Lock()
	defer f.mu.Unlock()
	var late []entity.Ref
	now := f.core.Clock.Elapsed()
	for ref, l := range f.queues {
		if took := now - l.begun; !l.spilled && took > handleTimeout && (!l.events[0].backfill || took > backfillHandleTimeout) {
			late = append(late, ref)
		}
	}
	slices.SortFunc(late, func(a, b entity.Ref) int { return strings.Compare(a.String(), b.String()) }) // The simulation needs a deterministic order.
	for _, ref := range late {
		f.spill(ref, f.queues[ref])
	}
}

// spill stores the events of a queue in the outbox. The first one is still being handled. f.mu is
// held.
func (f *consumerRunner) spill(ref entity.Ref, l *eventQueue) {
	l.spilled = true
	for i, one := range l.events {
		t := f.RetryTell(entity.JournalEntry{Ref: ref, Seq: one.seq}, f.core.Now())
		if i == 0 {
			l.first = t
			f.core.outbox.adopt(t)
		}
		f.store(ref, l, t)
	}
}

// store writes an event's outbox row, and dequeues the event once the row is durable.
func (f *consumerRunner) store(ref entity.Ref, l *eventQueue, t *entity.Tell) {
	it := commitItem{out: entity.Outcome{Writes: []entity.Write{t.Store()}}}
	if t != l.first { // The outbox has already adopted l.first.
		it.out.Tells = []*entity.Tell{t}
	}
	it.after = func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.dequeue(ref, l)
	}
	f.core.enqueueWrites(ref.Shard(), it)
}

// dequeue removes the first event of a queue. f.mu must be held.
func (f *consumerRunner) dequeue(ref entity.Ref, l *eventQueue) {
	f.done(l.events[0])
	l.events = l.events[1:]
	if len(l.events) == 0 {
		delete(f.queues, ref)
	}
	f.advance()
}

func (f *consumerRunner) done(one queuedEvent) {
	one.page.left--
	f.held--
}

// advance moves the consumer's progress past finished pages, and schedules a read if there is room. f.mu
// must be held.
func (f *consumerRunner) advance() {
	for len(f.pages) > 0 && f.pages[0].left == 0 {
		f.progress.Store(f.pages[0].until)
		f.pages = f.pages[1:]
	}
	switch {
	case f.held > f.resumeAt:
		return
	case f.pause:
		f.core.Scheduler.After(backfillPause, f.wake)
	default:
		f.wake()
	}
	f.resumeAt = -1
}

// The rest of this file supports StartEvent and Concurrent (see entity.Consumer).

// concurrentRetryDelay is the retry delay for Concurrent consumers, which fail only during overload or
// shutdown.
const concurrentRetryDelay = time.Second

// maxStartedTenants limits Progress.Begun, which every commit stores. A consumer with a full list handles
// the events of all tenants.
const maxStartedTenants = 64

// startTenant enables the consumer for a tenant when its StartEvent occurs. This is stored in the same
// commit as the event, so no later event is missed.
func (f *consumerRunner) startTenant(t entity.Tenant) {
	for {
		old := f.startedTenants.Load()
		at, known := slices.BinarySearch(*old, uint32(t))
		if known || len(*old) >= maxStartedTenants || f.startedTenants.CompareAndSwap(old, new(slices.Insert(slices.Clone(*old), at, uint32(t)))) {
			return
		}
	}
}

func (f *consumerRunner) hasStarted(t entity.Tenant) bool {
	started := *f.startedTenants.Load()
	_, known := slices.BinarySearch(started, uint32(t))
	return known || len(started) >= maxStartedTenants || f.StartEvent == nil
}

// withStartedTenants returns the given progress with the list of started tenants filled in.
func (f *consumerRunner) withStartedTenants(come *entity.Progress) *entity.Progress {
	if begun := *f.startedTenants.Load(); len(begun) > 0 {
		come = come.CloneVT()
		come.Begun = begun
	}
	return come
}

// beginConcurrent handles an event without queueing it, and retries on error. An event that causes a panic
// is dropped, because it would prevent the journal from ever being trimmed.
func (f *consumerRunner) beginConcurrent(e entity.JournalEntry, p *journalPage) {
	var once sync.Once
	f.handle(e, func(err error, panicked bool) {
		once.Do(func() {
			if err != nil && !panicked {
				f.core.Scheduler.After(concurrentRetryDelay, func() { f.beginConcurrent(e, p) })
				return
			}
			f.mu.Lock()
			defer f.mu.Unlock()
			f.done(queuedEvent{page: p})
			f.advance()
		})
	})
}

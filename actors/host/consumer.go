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

	"kith/actors/entity"
	"kith/actors/mutant"
)

// Consumer handles the events that an entity.Consumer declares.
type Consumer interface {
	// Wants reports whether it handles the events of a tenant. It must return at once, because
	// commits wait for it.
	Wants(t entity.Tenant) bool
	// Handle starts to handle an event and returns at once. It calls done from another goroutine.
	// After an error the event is handled again later, for as long as the tenant's policy allows.
	// The events of an entity come one at a time and in order, unless it has Concurrent. One may come twice.
	Handle(e entity.JournalEntry, done func(error))
}

// consumerSet holds the consumers of a Core. The committer writes the events they want to the
// journal. Each consumer reads it independently, so a slow one delays no other.
type consumerSet struct {
	core   *Core
	byName map[string]*consumerRunner // does not change after the start
	all    []*consumerRunner          // by name

	journal entity.Journal // of the next commit; the committer's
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
	stored         atomic.Pointer[entity.Progress] // the same in the latest commit
	readScheduled  atomic.Bool                     // read will run
	startedTenants atomic.Pointer[[]uint32]        // as in entity.Progress; the committer replaces it
	wanted         atomic.Uint64                   // no commit after this one has an event for it; the committer raises it

	reading      sync.Mutex    // held by read; guards what is below
	commit       uint64        // the last one whose events were read
	backfillKey  []byte        // while it reads all logs: the key of the last event; nil: it does not
	lastBackfill time.Duration // when it last read some of them, by Clock.Elapsed
	stuckAt      int64         // as in entity.Progress
	faultLogged  bool          // the log says that reading has failed

	mu       sync.Mutex     // guards what is below
	pages    []*journalPage // that are not done, oldest first
	queues   map[entity.Ref]*eventQueue
	held     int  // events in memory
	resumeAt int  // read again when no more than this are in memory; negative: when there are new ones
	pause    bool // and after a pause, because it reads the past
}

// journalPage tracks the events found by one call of read.
type journalPage struct {
	until *entity.Progress // how far the consumer has come when all of it is done
	left  int              // events that are not done
}

// eventQueue holds the buffered events of one entity. The first one is being handled.
type eventQueue struct {
	events []queuedEvent
	begun  time.Duration // when the first one was begun, by Clock.Elapsed

	// The queue has moved to the outbox, and events are those whose rows are not durable yet.
	moved bool
	first *entity.Tell // the event that was being handled then; nil: none
}

type queuedEvent struct {
	seq      uint64
	page     *journalPage
	backfill bool // it was read in its log, not in the journal
}

const (
	// maxBufferedEvents bounds the events of a consumer that are in memory. 16,384: about as many as a
	// busy server has in half a second, and a megabyte.
	maxBufferedEvents = 16 << 10
	// maxBackfillEvents bounds them while a consumer reads the past, so that new events do not wait for it.
	maxBackfillEvents = 256
	// backfillPause is the time between two reads of the past. 5 ms: a million messages take 20 s, and a
	// seventh of a core. Without a pause, one call in a hundred took 4 to 10 ms meanwhile, and with it
	// half a millisecond (BenchmarkPast).
	backfillPause = 5 * time.Millisecond
	// handleTimeout is how long a consumer may take for an event before its queue moves to the
	// outbox. 2 s: most servers answer sooner, and a row in the outbox costs half a message.
	handleTimeout = 2 * time.Second
	// backfillHandleTimeout is the same for an event of the past.
	backfillHandleTimeout = time.Hour
	// maxStuck is how long a consumer waits at a row of the journal that cannot be read. 3 d: an
	// operator can mend the store after a weekend. Meanwhile the journal grows.
	maxStuck = 3 * 24 * time.Hour
)

// startConsumers starts the consumers where they were at the last commit. A new one begins now, or with the
// oldest event of all logs. That must be durable before anything happens.
func (c *Core) startConsumers(view entity.Reader, at entity.CommitMeta) error {
	cs := &c.consumers
	cs.core, cs.byName = c, map[string]*consumerRunner{}
	if c.indexConsumer != nil && c.replicatedLog != nil {
		kept, _ := c.journalStart(at)
		cs.dropped.Store(kept) // At most, as an earlier leader has stored.
	}
	before, begins := at.Consumers, false
	for _, name := range slices.Sorted(maps.Keys(c.Consumers)) {
		declared := c.Registry.Consumer(name)
		if declared == nil {
			return fmt.Errorf("no feature has the consumer %s", name)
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
		f.commit, f.backfillKey, f.stuckAt = come.Commit, come.Read, come.StuckAt
		cs.byName[name], cs.all = f, append(cs.all, f)
	}
	if !begins {
		return nil
	}
	at.Consumers = cs.progress() // The time stays: nothing says yet that it is right.
	return c.commit([]entity.Write{entity.RevisionRow(c.revision, at)})
}

// backfillStart returns a key before all logs for a consumer that wants the past.
func (f *consumerRunner) backfillStart() []byte {
	if f.Backfill {
		return []byte{0}
	}
	return nil
}

// progress returns what a commit stores about the consumers.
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

// indexed returns the last commit that the indexes of all nodes have read, if there may be any.
func (cs *consumerSet) indexed() (commit uint64, any bool) {
	c := cs.core
	if commit, any = c.Indexed(); c.indexConsumer == nil || c.OthersIndexed == nil {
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

// record adds an event to the journal if somebody wants it.
func (cs *consumerSet) record(e *entity.Event) {
	c := cs.core
	wanted := c.tails.any.Load() || c.indexConsumer != nil && (c.indexer != nil || c.replicatedLog != nil) && c.indexConsumer.Consumes(e.Type.Number)
	for _, f := range cs.all {
		if f.StartsWith(e.Type.Number) {
			f.startTenant(e.Ref.Tenant)
		}
		if f.hasStarted(e.Ref.Tenant) && f.Consumes(e.Type.Number) && f.handler.Wants(e.Ref.Tenant) {
			wanted = true
			f.wanted.Store(e.Revision)
		}
	}
	if wanted {
		cs.journal.Add(e)
	}
}

// released wakes the consumers for whom a commit may have events. The others pass over it at the next tick.
func (cs *consumerSet) released(revision uint64) {
	for _, f := range cs.all {
		if f.wanted.Load() >= revision {
			f.wake()
		}
	}
}

// tick moves events that take too long to the outbox, and deletes the part of the journal that all
// consumers have handled. The same commit stores how far they have come.
func (cs *consumerSet) tick() {
	done, changed := cs.core.journaled.Load(), false
	for _, f := range cs.all {
		f.spillSlow()
		f.wake()
		come := f.progress.Load()
		done, changed = min(done, come.Commit), changed || come != f.stored.Load()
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

// wake makes read run soon.
func (f *consumerRunner) wake() {
	if !f.readScheduled.Swap(true) && !f.core.Scheduler.Query(f.read) {
		f.readScheduled.Store(false) // The pool is full; tick tries again.
	}
}

// read takes the events of the next commits, and then, while it reads the past, some from the logs.
func (f *consumerRunner) read() {
	f.reading.Lock()
	defer f.reading.Unlock()
	f.readScheduled.Store(false) // What becomes durable from now on needs another call.
	room, past := f.capacity()
	if room <= 0 {
		return
	}
	view := f.core.Storage.Snapshot()
	defer f.core.closeView(view)
	var events []entity.JournalEntry
	before, stuckAt := f.commit, f.stuckAt
	if durable := min(f.core.published.Load(), f.core.journaled.Load()); f.wanted.Load() <= f.commit { // Read in this order.
		f.commit = max(f.commit, durable) // The events in between are for others.
	}
	err := entity.ReadJournal(view, f.commit, func(commit uint64, all []entity.JournalEntry) bool {
		for _, e := range all {
			// What is still ahead in the logs will be found there.
			if f.wants(e) && (f.backfillKey == nil || e.Before(f.backfillKey)) {
				events = append(events, e)
			}
		}
		f.commit = commit
		return len(events) < room
	})
	f.trackStall(view, err)
	recent, walks := len(events), f.backfillKey != nil
	if now := f.core.Clock.Elapsed(); err == nil && walks && recent < room && past > 0 && now-f.lastBackfill >= backfillPause {
		f.lastBackfill = now
		events, err = f.readLogs(view, events, past)
	}
	f.failed(err)
	if f.commit != before || f.stuckAt != stuckAt || walks {
		f.add(events, recent, room)
	}
}

// trackStall notes since when the journal cannot be read. After maxStuck the consumer goes on behind the
// damage. One that wants the past reads all logs again, so it misses nothing.
func (f *consumerRunner) trackStall(view entity.Reader, err error) {
	switch now := f.core.Now().UnixMilli(); {
	case err == nil:
		f.stuckAt = 0
	case f.stuckAt == 0 || f.stuckAt > now:
		f.stuckAt = now
	case now-f.stuckAt >= maxStuck.Milliseconds():
		from, last := f.commit, f.core.journaled.Load()
		for step := uint64(1); err != nil && f.commit < last; step *= 2 {
			f.commit = min(last, f.commit+step)
			err = entity.ReadJournal(view, f.commit, func(uint64, []entity.JournalEntry) bool { return false })
		}
		f.stuckAt, f.backfillKey = 0, f.backfillStart()
		f.core.metrics.skipped.Add(float64(f.commit - from))
		f.core.Log.Error("a consumer has skipped a damaged part of the journal", "consumer", f.Name, "commits", f.commit-from)
	}
}

// behind returns by how many commits the consumer is behind its last event.
func (f *consumerRunner) behind() float64 {
	return max(0, float64(f.wanted.Load())-float64(f.progress.Load().Commit))
}

// wants reports whether the consumer handles an event.
func (f *consumerRunner) wants(e entity.JournalEntry) bool {
	return f.Consumes(e.Type) && f.core.policies[e.Ref.Tenant] != nil && f.hasStarted(e.Ref.Tenant) && f.handler.Wants(e.Ref.Tenant)
}

// capacity returns how many events may be read, and how many of the past. If there is no room, read
// runs again when half of the events are done.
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

// readLogs adds events of the past, in the order of their keys. It reads the same view as the
// journal: whatever comes later is in the journal, after the key at which this ends.
func (f *consumerRunner) readLogs(view entity.Reader, events []entity.JournalEntry, room int) ([]entity.JournalEntry, error) {
	rows, ended := 0, true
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

// failed logs once that the journal or a log cannot be read. The consumer tries again every second:
// to go on without these events would hide the damage.
func (f *consumerRunner) failed(err error) {
	if err != nil && !f.faultLogged {
		f.core.metrics.unreadable.Inc()
		f.core.Log.Error("a consumer cannot read what has happened; it waits", "consumer", f.Name, "error", err)
	}
	f.faultLogged = err != nil
}

// add puts the events of a page into their queues, and begins with those that are first. Events from
// recent on are of the past.
func (f *consumerRunner) add(events []entity.JournalEntry, recent, room int) {
	p := &journalPage{until: &entity.Progress{Consumer: f.Name, Commit: f.commit, Read: f.backfillKey, StuckAt: f.stuckAt}, left: len(events)}
	if f.core.Mutant.Is(mutant.ConsumerAhead) {
		f.progress.Store(p.until)
	}
	type first struct {
		entity.JournalEntry
		line *eventQueue
	}
	var begun []first
	f.mu.Lock()
	f.pages = append(f.pages, p)
	f.held += len(events)
	switch f.pause = recent < room && f.backfillKey != nil; {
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

// queue adds an event to its queue. If it is to be handled now, it returns the queue. f.mu is held.
func (f *consumerRunner) queue(e entity.JournalEntry, one queuedEvent) *eventQueue {
	l := f.queues[e.Ref]
	last, waits := uint64(0), l != nil
	if waits {
		last = l.events[len(l.events)-1].seq
	} else {
		last, waits = f.core.outbox.newest(pair{e.Ref, f.To(e.Ref.Tenant)})
		l = &eventQueue{moved: waits, begun: f.core.Clock.Elapsed()}
	}
	if waits && e.Seq <= last { // It has come before.
		f.done(one)
		return nil
	}
	f.queues[e.Ref] = l
	l.events = append(l.events, one)
	if l.moved {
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
			f.core.Log.Error("a consumer panicked", "consumer", f.Name, "panic", fmt.Sprintf("%T", p), "stack", string(debug.Stack()))
			done(errPanicked, true)
		}
	}()
	if !f.core.ended.Load() {
		f.handler.Handle(e, func(err error) { done(err, false) })
	}
}

var errPanicked = errors.New("the consumer has panicked at this event; the server's log has the details")

// ended goes on after the first event of a queue was handled. If that has failed, the queue moves to
// the outbox.
func (f *consumerRunner) ended(e entity.JournalEntry, l *eventQueue, err error, panicked bool) {
	f.mu.Lock()
	if err != nil && !l.moved && l.isFirst(e) {
		f.spill(e.Ref, l)
	}
	if l.moved || !l.isFirst(e) {
		f.mu.Unlock()
		if l.first != nil && l.first.Number == e.Seq { // If not, the consumer has said it twice.
			f.core.outbox.consumerDone(l.first, err, panicked)
		}
		return
	}
	f.dequeue(e.Ref, l)
	more := len(l.events) > 0
	if more {
		e.Seq, l.begun = l.events[0].seq, f.core.Clock.Elapsed()
	}
	f.mu.Unlock()
	if more {
		f.begin(e, l)
	}
}

func (l *eventQueue) isFirst(e entity.JournalEntry) bool {
	return len(l.events) > 0 && l.events[0].seq == e.Seq
}

// spillSlow moves the queues whose first event takes too long to the outbox. If the whole past takes
// long, it stays where it is: in the logs.
func (f *consumerRunner) spillSlow() {
	f.mu.Lock()
	defer f.mu.Unlock()
	var late []entity.Ref
	now := f.core.Clock.Elapsed()
	for ref, l := range f.queues {
		if took := now - l.begun; !l.moved && took > handleTimeout && (!l.events[0].backfill || took > backfillHandleTimeout) {
			late = append(late, ref)
		}
	}
	slices.SortFunc(late, func(a, b entity.Ref) int { return strings.Compare(a.String(), b.String()) }) // The simulation repeats it.
	for _, ref := range late {
		f.spill(ref, f.queues[ref])
	}
}

// spill stores the events of a queue in the outbox. The first one is still being handled. f.mu is
// held.
func (f *consumerRunner) spill(ref entity.Ref, l *eventQueue) {
	l.moved = true
	for i, one := range l.events {
		t := f.RetryTell(entity.JournalEntry{Ref: ref, Seq: one.seq}, f.core.Now())
		if i == 0 {
			l.first = t
			f.core.outbox.adopt(t)
		}
		f.store(ref, l, t)
	}
}

// store writes the row of an event, after which the outbox has it.
func (f *consumerRunner) store(ref entity.Ref, l *eventQueue, t *entity.Tell) {
	it := commitItem{out: entity.Outcome{Writes: []entity.Write{t.Store()}}}
	if t != l.first { // The outbox has that one already.
		it.out.Tells = []*entity.Tell{t}
	}
	it.after = func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.dequeue(ref, l)
	}
	f.core.enqueueWrites(ref.Shard(), it)
}

// dequeue removes the first event of a queue. f.mu is held.
func (f *consumerRunner) dequeue(ref entity.Ref, l *eventQueue) {
	f.done(l.events[0])
	if l.events = l.events[1:]; len(l.events) == 0 {
		delete(f.queues, ref)
	}
	f.advance()
}

func (f *consumerRunner) done(one queuedEvent) {
	one.page.left--
	f.held--
}

// advance notes how far the consumer has come, and reads more if there is room. f.mu is held.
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

// concurrentRetryDelay is the pause after which a consumer with Concurrent gets an event again that has failed. It fails
// only while the server is overloaded or stops.
const concurrentRetryDelay = time.Second

// startTenant notes that the event with which the consumer begins has happened in a tenant. The commit of
// that event stores it, so no later event is missed.
func (f *consumerRunner) startTenant(t entity.Tenant) {
	old := *f.startedTenants.Load()
	if at, known := slices.BinarySearch(old, uint32(t)); !known {
		f.startedTenants.Store(new(slices.Insert(slices.Clone(old), at, uint32(t))))
	}
}

func (f *consumerRunner) hasStarted(t entity.Tenant) bool {
	_, known := slices.BinarySearch(*f.startedTenants.Load(), uint32(t))
	return known || f.StartEvent == nil
}

// withStartedTenants adds to how far the consumer has come in which tenants it has begun.
func (f *consumerRunner) withStartedTenants(come *entity.Progress) *entity.Progress {
	if begun := *f.startedTenants.Load(); len(begun) > 0 {
		come = come.CloneVT()
		come.Begun = begun
	}
	return come
}

// beginConcurrent handles an event that waits in no queue. One that makes the consumer panic is dropped, because it would keep
// the journal for ever.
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

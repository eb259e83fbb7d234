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

// A Consumer handles the events that a feature follows (see entity.Consumer).
type Consumer interface {
	// Wants reports whether it handles the events of a tenant. It must return at once, because
	// commits wait for it.
	Wants(t entity.Tenant) bool
	// Handle starts to handle an event and returns at once. It calls done from another goroutine.
	// After an error the event is handled again later, for as long as the tenant's policy allows.
	// The events of an entity come one at a time and in order, unless it has Together. One may come twice.
	Handle(e entity.JournalEntry, done func(error))
}

// followers are all followers of a Core. The committer writes a row with the events that they want
// to the journal. Each of them reads these rows, so that a slow one delays no other.
type followers struct {
	core   *Core
	byName map[string]*following // does not change after the start
	all    []*following          // by name

	journal entity.Journal // of the next commit; the committer's
	dropped atomic.Uint64  // the journal has no rows up to this commit
}

// A following is one follower at work. The events of an entity wait in a line. If one of them fails
// or takes too long, its whole line moves to the outbox, where they are tried again in order. So the
// follower goes on with the next commits, and the journal stays short.
type following struct {
	core *Core
	*entity.Consumer
	does Consumer

	come   atomic.Pointer[entity.Progress] // everything up to here was handled or is in the outbox
	stored atomic.Pointer[entity.Progress] // the same in the latest commit
	asked  atomic.Bool                     // read will run
	begun  atomic.Pointer[[]uint32]        // as in entity.Progress; the committer replaces it
	wanted atomic.Uint64                   // no commit after this one has an event for it; the committer raises it

	reading sync.Mutex    // held by read; guards what is below
	commit  uint64        // the last one whose events were read
	walked  []byte        // while it reads all logs: the key of the last event; nil: it does not
	rested  time.Duration // when it last read some of them, by Clock.Elapsed
	stuckAt int64         // as in entity.Progress
	faulty  bool          // the log says that reading has failed

	mu    sync.Mutex // guards what is below
	pages []*page    // that are not done, oldest first
	lines map[entity.Ref]*eventLine
	held  int  // events in memory
	more  int  // read again when no more than this are in memory; negative: when there are new ones
	calm  bool // and after a pause, because it reads the past
}

// A page is what one call of read has found.
type page struct {
	until *entity.Progress // how far the follower has come when all of it is done
	left  int              // events that are not done
}

// An eventLine has the events of one entity that are in memory. The first one is being handled.
type eventLine struct {
	events []lined
	begun  time.Duration // when the first one was begun, by Clock.Elapsed

	// The line has moved to the outbox, and events are those whose rows are not durable yet.
	moved bool
	first *entity.Tell // the event that was being handled then; nil: none
}

type lined struct {
	seq  uint64
	page *page
	past bool // it was read in its log, not in the journal
}

const (
	// maxFollowed bounds the events of a follower that are in memory. 16,384: about as many as a
	// busy server has in half a second, and a megabyte.
	maxFollowed = 16 << 10
	// maxPast bounds them while a follower reads the past, so that new events do not wait for it.
	maxPast = 256
	// pastPause is the time between two reads of the past. 5 ms: a million messages take 20 s, and a
	// seventh of a core. Without a pause, one call in a hundred took 4 to 10 ms meanwhile, and with it
	// half a millisecond (BenchmarkPast).
	pastPause = 5 * time.Millisecond
	// maxHandling is how long a follower may take for an event before its line moves to the
	// outbox. 2 s: most servers answer sooner, and a row in the outbox costs half a message.
	maxHandling = 2 * time.Second
	// maxHandlingPast is the same for an event of the past.
	maxHandlingPast = time.Hour
	// maxStuck is how long a follower waits at a row of the journal that cannot be read. 3 d: an
	// operator can mend the store after a weekend. Meanwhile the journal grows.
	maxStuck = 3 * 24 * time.Hour
)

// follow starts the followers where they were at the last commit. A new one begins now, or with the
// oldest event of all logs. That must be durable before anything happens.
func (c *Core) follow(view entity.Reader, at entity.CommitMeta) error {
	fs := &c.followers
	fs.core, fs.byName = c, map[string]*following{}
	if c.indexing != nil && c.shared != nil {
		kept, _ := c.keptAfter(at)
		fs.dropped.Store(kept) // At most, as an earlier leader has stored.
	}
	before, begins := at.Consumers, false
	for _, name := range slices.Sorted(maps.Keys(c.Consumers)) {
		declared := c.Registry.Consumer(name)
		if declared == nil {
			return fmt.Errorf("no feature has the follower %s", name)
		}
		f := &following{core: c, Consumer: declared, does: c.Consumers[name], lines: map[entity.Ref]*eventLine{}, more: -1}
		if i := slices.IndexFunc(before, func(p *entity.Progress) bool { return p.Follower == name }); i >= 0 {
			f.come.Store(before[i])
		} else {
			begins = true
			f.come.Store(&entity.Progress{Follower: name, Commit: c.stamp, Read: f.beginning()})
		}
		come := f.come.Load()
		f.begun.Store(&come.Begun)
		f.wanted.Store(c.journaled.Load())
		f.commit, f.walked, f.stuckAt = come.Commit, come.Read, come.StuckAt
		fs.byName[name], fs.all = f, append(fs.all, f)
	}
	if !begins {
		return nil
	}
	at.Consumers = fs.progress() // The time stays: nothing says yet that it is right.
	return c.commit([]entity.Write{entity.RevisionRow(c.stamp, at)})
}

// beginning returns a key before all logs for a follower that wants the past.
func (f *following) beginning() []byte {
	if f.Backfill {
		return []byte{0}
	}
	return nil
}

// progress returns what a commit stores about the followers.
func (fs *followers) progress() (all []*entity.Progress) {
	for _, f := range fs.all {
		come := f.come.Load()
		f.stored.Store(come)
		all = append(all, f.withBegun(come))
	}
	if commit, any := fs.indexed(); any {
		all = append(all, &entity.Progress{Follower: fs.core.indexing.Name, Commit: max(commit, fs.dropped.Load())})
	}
	return all
}

// indexed returns the last commit that the indexes of all nodes have read, if there may be any.
func (fs *followers) indexed() (commit uint64, any bool) {
	c := fs.core
	if commit, any = c.Indexed(); c.indexing == nil || c.OthersIndexed == nil {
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

// note adds an event to the journal if somebody wants it.
func (fs *followers) note(e *entity.Event) {
	c := fs.core
	wanted := c.tails.any.Load() || c.indexing != nil && (c.indexer != nil || c.shared != nil) && c.indexing.Consumes(e.Type.Number)
	for _, f := range fs.all {
		if f.StartsWith(e.Type.Number) {
			f.beginIn(e.Ref.Tenant)
		}
		if f.hasBegun(e.Ref.Tenant) && f.Consumes(e.Type.Number) && f.does.Wants(e.Ref.Tenant) {
			wanted = true
			f.wanted.Store(e.Revision)
		}
	}
	if wanted {
		fs.journal.Add(e)
	}
}

// released wakes the followers for whom a commit may have events. The others pass over it at the next tick.
func (fs *followers) released(stamp uint64) {
	for _, f := range fs.all {
		if f.wanted.Load() >= stamp {
			f.wake()
		}
	}
}

// tick moves events that take too long to the outbox, and deletes the part of the journal that all
// followers have handled. The same commit stores how far they have come.
func (fs *followers) tick() {
	done, changed := fs.core.journaled.Load(), false
	for _, f := range fs.all {
		f.moveLate()
		f.wake()
		come := f.come.Load()
		done, changed = min(done, come.Commit), changed || come != f.stored.Load()
	}
	if commit, any := fs.indexed(); any {
		done = min(done, commit)
	}
	done = max(fs.core.tails.seen(fs.core.Clock.Elapsed(), done), fs.dropped.Load())
	if done > fs.dropped.Load() || changed {
		fs.dropped.Store(done)
		fs.core.push(0, item{out: entity.Outcome{Writes: []entity.Write{entity.DropJournal(done)}}})
	}
}

// wake makes read run soon.
func (f *following) wake() {
	if !f.asked.Swap(true) && !f.core.Scheduler.Query(f.read) {
		f.asked.Store(false) // The pool is full; tick tries again.
	}
}

// read takes the events of the next commits, and then, while it reads the past, some from the logs.
func (f *following) read() {
	f.reading.Lock()
	defer f.reading.Unlock()
	f.asked.Store(false) // What becomes durable from now on needs another call.
	room, past := f.room()
	if room <= 0 {
		return
	}
	view := f.core.Storage.Snapshot()
	defer f.core.giveBack(view)
	var events []entity.JournalEntry
	before, stuckAt := f.commit, f.stuckAt
	if durable := min(f.core.published.Load(), f.core.journaled.Load()); f.wanted.Load() <= f.commit { // Read in this order.
		f.commit = max(f.commit, durable) // The events in between are for others.
	}
	err := entity.ReadJournal(view, f.commit, func(commit uint64, all []entity.JournalEntry) bool {
		for _, e := range all {
			// What is still ahead in the logs will be found there.
			if f.wants(e) && (f.walked == nil || e.Before(f.walked)) {
				events = append(events, e)
			}
		}
		f.commit = commit
		return len(events) < room
	})
	f.endure(view, err)
	recent, walks := len(events), f.walked != nil
	if now := f.core.Clock.Elapsed(); err == nil && walks && recent < room && past > 0 && now-f.rested >= pastPause {
		f.rested = now
		events, err = f.readLogs(view, events, past)
	}
	f.failed(err)
	if f.commit != before || f.stuckAt != stuckAt || walks {
		f.add(events, recent, room)
	}
}

// endure notes since when the journal cannot be read. After maxStuck the follower goes on behind the
// damage. One that wants the past reads all logs again, so it misses nothing.
func (f *following) endure(view entity.Reader, err error) {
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
		f.stuckAt, f.walked = 0, f.beginning()
		f.core.metrics.skipped.Add(float64(f.commit - from))
		f.core.Log.Error("a follower has skipped a damaged part of the journal", "follower", f.Name, "commits", f.commit-from)
	}
}

// behind returns by how many commits the follower is behind its last event.
func (f *following) behind() float64 {
	return max(0, float64(f.wanted.Load())-float64(f.come.Load().Commit))
}

// wants reports whether the follower handles an event.
func (f *following) wants(e entity.JournalEntry) bool {
	return f.Consumes(e.Type) && f.core.policies[e.Ref.Tenant] != nil && f.hasBegun(e.Ref.Tenant) && f.does.Wants(e.Ref.Tenant)
}

// room returns how many events may be read, and how many of the past. If there is no room, read
// runs again when half of the events are done.
func (f *following) room() (all, past int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	most := maxFollowed
	if f.Concurrent {
		most = entity.MaxConcurrentEvents
	}
	if f.held >= most {
		f.more = maxFollowed / 2
	}
	return most - f.held, maxPast - f.held
}

// readLogs adds events of the past, in the order of their keys. It reads the same view as the
// journal: whatever comes later is in the journal, after the key at which this ends.
func (f *following) readLogs(view entity.Reader, events []entity.JournalEntry, room int) ([]entity.JournalEntry, error) {
	rows, ended := 0, true
	err := entity.ReadLogs(view, f.walked, func(key entity.Key, e entity.JournalEntry) bool {
		f.walked = slices.Clone(key)
		if f.wants(e) {
			events = append(events, e)
			room--
		}
		rows++
		ended = room > 0 && rows < maxFollowed
		return ended
	})
	if ended && err == nil {
		f.walked = nil
	}
	return events, err
}

// failed logs once that the journal or a log cannot be read. The follower tries again every second:
// to go on without these events would hide the damage.
func (f *following) failed(err error) {
	if err != nil && !f.faulty {
		f.core.metrics.unreadable.Inc()
		f.core.Log.Error("a follower cannot read what has happened; it waits", "follower", f.Name, "error", err)
	}
	f.faulty = err != nil
}

// add puts the events of a page into their lines, and begins with those that are first. Events from
// recent on are of the past.
func (f *following) add(events []entity.JournalEntry, recent, room int) {
	p := &page{until: &entity.Progress{Follower: f.Name, Commit: f.commit, Read: f.walked, StuckAt: f.stuckAt}, left: len(events)}
	if f.core.Mutant.Is(mutant.ConsumerAhead) {
		f.come.Store(p.until)
	}
	type first struct {
		entity.JournalEntry
		line *eventLine
	}
	var begun []first
	f.mu.Lock()
	f.pages = append(f.pages, p)
	f.held += len(events)
	switch f.calm = recent < room && f.walked != nil; {
	case f.calm:
		f.more = maxPast / 2
	case recent >= room:
		f.more = maxFollowed / 2
	}
	for i, e := range events {
		if f.Concurrent {
			break
		}
		if l := f.queue(e, lined{e.Seq, p, i >= recent}); l != nil {
			begun = append(begun, first{e, l})
		}
	}
	f.proceed()
	f.mu.Unlock()
	for _, b := range begun {
		f.begin(b.JournalEntry, b.line)
	}
	for i := 0; f.Concurrent && i < len(events); i++ {
		f.beginBeside(events[i], p)
	}
}

// queue adds an event to its line. If it is to be handled now, it returns the line. f.mu is held.
func (f *following) queue(e entity.JournalEntry, one lined) *eventLine {
	l := f.lines[e.Ref]
	last, waits := uint64(0), l != nil
	if waits {
		last = l.events[len(l.events)-1].seq
	} else {
		last, waits = f.core.outbox.newest(pair{e.Ref, f.To(e.Ref.Tenant)})
		l = &eventLine{moved: waits, begun: f.core.Clock.Elapsed()}
	}
	if waits && e.Seq <= last { // It has come before.
		f.done(one)
		return nil
	}
	f.lines[e.Ref] = l
	l.events = append(l.events, one)
	if l.moved {
		f.store(e.Ref, l, f.RetryTell(e, f.core.Now()))
	}
	if waits {
		return nil
	}
	return l
}

// begin handles the first event of a line.
func (f *following) begin(e entity.JournalEntry, l *eventLine) {
	f.handle(e, func(err error, panicked bool) { f.ended(e, l, err, panicked) })
}

// handle calls the follower. A panic counts as a failure. Its value may contain the text of a
// message, so only its type is logged.
func (f *following) handle(e entity.JournalEntry, done func(err error, panicked bool)) {
	defer func() {
		if p := recover(); p != nil {
			f.core.metrics.panics.Inc()
			f.core.Log.Error("a follower panicked", "follower", f.Name, "panic", fmt.Sprintf("%T", p), "stack", string(debug.Stack()))
			done(errPanicked, true)
		}
	}()
	if !f.core.ended.Load() {
		f.does.Handle(e, func(err error) { done(err, false) })
	}
}

var errPanicked = errors.New("the follower has panicked at this event; the server's log has the details")

// ended goes on after the first event of a line was handled. If that has failed, the line moves to
// the outbox.
func (f *following) ended(e entity.JournalEntry, l *eventLine, err error, panicked bool) {
	f.mu.Lock()
	if err != nil && !l.moved && l.isFirst(e) {
		f.move(e.Ref, l)
	}
	if l.moved || !l.isFirst(e) {
		f.mu.Unlock()
		if l.first != nil && l.first.Number == e.Seq { // If not, the follower has said it twice.
			f.core.outbox.followed(l.first, err, panicked)
		}
		return
	}
	f.leave(e.Ref, l)
	more := len(l.events) > 0
	if more {
		e.Seq, l.begun = l.events[0].seq, f.core.Clock.Elapsed()
	}
	f.mu.Unlock()
	if more {
		f.begin(e, l)
	}
}

func (l *eventLine) isFirst(e entity.JournalEntry) bool {
	return len(l.events) > 0 && l.events[0].seq == e.Seq
}

// moveLate moves the lines whose first event takes too long to the outbox. If the whole past takes
// long, it stays where it is: in the logs.
func (f *following) moveLate() {
	f.mu.Lock()
	defer f.mu.Unlock()
	var late []entity.Ref
	now := f.core.Clock.Elapsed()
	for ref, l := range f.lines {
		if took := now - l.begun; !l.moved && took > maxHandling && (!l.events[0].past || took > maxHandlingPast) {
			late = append(late, ref)
		}
	}
	slices.SortFunc(late, func(a, b entity.Ref) int { return strings.Compare(a.String(), b.String()) }) // The simulation repeats it.
	for _, ref := range late {
		f.move(ref, f.lines[ref])
	}
}

// move stores the events of a line in the outbox. The first one is still being handled. f.mu is
// held.
func (f *following) move(ref entity.Ref, l *eventLine) {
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
func (f *following) store(ref entity.Ref, l *eventLine, t *entity.Tell) {
	it := item{out: entity.Outcome{Writes: []entity.Write{t.Store()}}}
	if t != l.first { // The outbox has that one already.
		it.out.Tells = []*entity.Tell{t}
	}
	it.after = func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.leave(ref, l)
	}
	f.core.enqueueWrites(ref.Shard(), it)
}

// leave removes the first event of a line. f.mu is held.
func (f *following) leave(ref entity.Ref, l *eventLine) {
	f.done(l.events[0])
	if l.events = l.events[1:]; len(l.events) == 0 {
		delete(f.lines, ref)
	}
	f.proceed()
}

func (f *following) done(one lined) {
	one.page.left--
	f.held--
}

// proceed notes how far the follower has come, and reads more if there is room. f.mu is held.
func (f *following) proceed() {
	for len(f.pages) > 0 && f.pages[0].left == 0 {
		f.come.Store(f.pages[0].until)
		f.pages = f.pages[1:]
	}
	switch {
	case f.held > f.more:
		return
	case f.calm:
		f.core.Scheduler.After(pastPause, f.wake)
	default:
		f.wake()
	}
	f.more = -1
}

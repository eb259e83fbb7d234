package host

import (
	"math"
	"slices"
	"time"

	"kith/actors/entity"
)

// A chore is an entity whose rows in the index have to be brought up to date.
type chore struct {
	ref     entity.Ref
	news    entity.IndexDelta
	since   time.Duration // when it was found, by Clock.Elapsed
	changed uint64        // no change in the news is from an earlier commit
	walked  bool          // it was found because the index is being built
	stored  bool          // the index has a row with its news
	done    bool
}

// chores has what the index still has to do. Each tenant has two lines: one of chores that have not had a turn, most of
// which need only one, and one of those that need more. The line that has used least time comes next. So whoever floods
// the index takes a share of it, and no more. The zero value is empty.
type chores struct {
	all     map[entity.Ref]*chore
	lines   []*choreLine    // those that are not empty, or were not before the last turn
	touched map[*chore]bool // since the last call of rows
}

type choreLine struct {
	tenant entity.Tenant
	long   bool
	spent  time.Duration
	fifo[*chore]
}

// maxChanges is the number of waiting changes from which a log is entered anew instead. 16,384: a row of 48 KiB.
const maxChanges = 16 << 10

// of returns the chore of an entity, whose news the caller will change.
func (cs *chores) of(ref entity.Ref, now time.Duration) *chore {
	if cs.all == nil {
		cs.all, cs.touched = map[entity.Ref]*chore{}, map[*chore]bool{}
	}
	ch := cs.all[ref]
	if ch == nil {
		ch = &chore{ref: ref, since: now}
		cs.all[ref] = ch
		cs.queue(ch, false)
	}
	cs.touched[ch] = true
	return ch
}

// queue puts a chore at the end of a line. A new line begins with the time of the one that has used least.
func (cs *chores) queue(ch *chore, long bool) {
	var least time.Duration
	for i, l := range cs.lines {
		if l.tenant == ch.ref.Tenant && l.long == long {
			l.push(ch)
			return
		}
		if i == 0 || l.spent < least {
			least = l.spent
		}
	}
	l := &choreLine{tenant: ch.ref.Tenant, long: long, spent: least}
	l.push(ch)
	cs.lines = append(cs.lines, l)
}

// next takes the chore whose turn it is out of its line, or returns nil. The caller sets done, or queues it again.
func (cs *chores) next() (first *choreLine, ch *chore) {
	for _, l := range cs.lines {
		if l.len() > 0 && (first == nil || l.spent <= first.spent) {
			first = l
		}
	}
	if first == nil {
		return nil, nil
	}
	ch = first.pop()
	cs.touched[ch] = true
	return first, ch
}

// rows adds the writes that keep the chores in the index, and forgets those that are done.
func (cs *chores) rows(writes []entity.Write) []entity.Write {
	for ch := range cs.touched {
		switch {
		case !ch.done:
			writes, ch.stored = append(writes, entity.IndexDeltaRow(ch.ref, &ch.news)), true
			continue
		case ch.stored:
			writes = append(writes, entity.IndexDeltaRow(ch.ref, nil))
		}
		delete(cs.all, ch.ref)
	}
	clear(cs.touched)
	cs.lines = slices.DeleteFunc(cs.lines, func(l *choreLine) bool { return l.len() == 0 })
	return writes
}

// survey returns when the oldest chore was found, at the latest now, and whether the index is being built with some.
func (cs *chores) survey(now time.Duration) (oldest time.Duration, builds bool) {
	for _, ch := range cs.all {
		now, builds = min(now, ch.since), builds || ch.walked
	}
	return now, builds
}

// changed reports whether a change up to a commit may still be waiting.
func (cs *chores) changed(commit uint64) bool {
	for _, ch := range cs.all {
		if ch.changedBy(commit) {
			return true
		}
	}
	return false
}

// dropChanged returns the writes that delete the rows of all entities for which changed is true.
func (cs *chores) dropChanged(commit uint64) (writes []entity.Write) {
	for _, ch := range cs.all {
		if ch.changedBy(commit) {
			writes, cs.touched[ch] = append(writes, ch.drop()), true
		}
	}
	return writes
}

func (ch *chore) changedBy(commit uint64) bool {
	return len(ch.news.Changes) > 0 && ch.changed <= commit
}

// drop returns the write that deletes the entity's rows. From then on the chore is to enter its whole log.
func (ch *chore) drop() entity.Write {
	ch.news = entity.IndexDelta{Last: math.MaxUint64}
	return entity.Unindex(ch.ref)
}

package host

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"kith/actors/entity"
)

// tailSet tracks the operators who run kith tail --all. Each has a cursor into the journal, which
// records all events while any cursor is open.
type tailSet struct {
	any atomic.Bool

	mu   sync.Mutex // guards what is below
	open map[string]tailCursor
}

// tailCursor is one operator's position in the journal.
type tailCursor struct {
	commit uint64        // they have seen everything up to it
	asked  time.Duration // when they last asked for more, by Clock.Elapsed
	reads  bool          // it is recorded that they read messages
}

const (
	// tailTimeout is how long the journal waits for somebody who watches. 10 s: clients ask
	// several times a second.
	tailTimeout = 10 * time.Second
	// maxTail bounds the events of one answer. 1,000: nobody can read more in half a second.
	maxTail = 1000
)

// TailRequest asks for the conversation events after a commit.
type TailRequest struct {
	Who   string                   // tells one who watches from another
	After uint64                   // Commit of the last answer; 0: begin now
	Wants func(entity.Tenant) bool // the tenants
	Reads *entity.AuditRecord      // recorded before the first answer; nil: they read no messages
}

// A Tail is what has happened since somebody last asked.
type Tail struct {
	Events []*entity.Event // without those that were deleted meanwhile
	Commit uint64          // the place of the next question
	Missed bool            // some events are missing, because there were too many or the question came late

	Recorded bool // from now on it is recorded that they read messages
}

// Tail returns what has happened since somebody last asked.
func (c *Core) Tail(q TailRequest) (t Tail, err error) {
	dropped, reads := c.tails.ask(q, c)
	if q.Reads != nil && !reads {
		if err := c.RecordAudit(*q.Reads); err != nil {
			return t, err
		}
		t.Recorded = true
	}
	view := c.Storage.Snapshot()
	defer c.closeView(view)
	if t.Commit, _, err = entity.ReadRevision(view); err != nil || q.After == 0 {
		return t, err
	}
	t.Missed = q.After < dropped
	err = entity.ReadJournal(view, q.After, func(_ uint64, events []entity.JournalEntry) bool {
		for _, e := range events {
			if !q.Wants(e.Ref.Tenant) || !c.watchable(e.Ref) {
				continue
			}
			if len(t.Events) == maxTail {
				t.Missed = true
				return false
			}
			event, fault := c.Registry.EventAt(view, e, c.policies[e.Ref.Tenant])
			if c.recordReadFault(e.Ref, fault); event != nil {
				t.Events = append(t.Events, event)
			}
		}
		return true
	})
	if err != nil {
		return t, fmt.Errorf("read the journal: %w", err)
	}
	return t, nil
}

// watchable reports whether an entity is a conversation. The logs of people are their own: they say,
// for example, whom somebody has blocked.
func (c *Core) watchable(ref entity.Ref) bool {
	channel := c.Registry.Channel(ref, "")
	return channel != "" && !strings.HasSuffix(channel, ":")
}

// ask notes a question. It returns the last commit whose events the journal may lack, and whether it is
// recorded already that they read messages.
func (ts *tailSet) ask(q TailRequest, c *Core) (dropped uint64, reads bool) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if ts.open == nil {
		ts.open = map[string]tailCursor{}
	}
	before, known := ts.open[q.Who]
	if !known {
		dropped = c.published.Load() // Until now, nothing was written for them.
	}
	ts.open[q.Who] = tailCursor{q.After, c.Clock.Elapsed(), q.Reads != nil}
	ts.any.Store(true)
	return dropped, before.reads
}

// seen returns the last commit that everybody who watches has seen, at most the given one. It forgets
// those who no longer ask.
func (ts *tailSet) seen(now time.Duration, most uint64) uint64 {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	for who, t := range ts.open {
		if now-t.asked > tailTimeout {
			delete(ts.open, who)
		} else {
			most = min(most, t.commit)
		}
	}
	ts.any.Store(len(ts.open) > 0)
	return most
}

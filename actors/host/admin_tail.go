package host

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
)

// tailSet tracks the operators who run kith tail --all. Each has a cursor into the journal, which
// records all events while any cursor is open.
type tailSet struct {
	any atomic.Bool

	mu   sync.Mutex // guards the fields below
	open map[string]tailCursor
}

// tailCursor is one operator's position in the journal.
type tailCursor struct {
	commit uint64        // last commit that the operator has received
	asked  time.Duration // Clock.Elapsed at the last poll
	reads  bool          // access to message content has been audited
}

const (
	// tailTimeout is how long an idle cursor retains the journal. Clients poll several times per second.
	tailTimeout = 10 * time.Second
	// maxTail limits the events per response. It is more than an operator can read between polls.
	maxTail = 1000
)

// TailRequest asks for the conversation events after a commit.
type TailRequest struct {
	Who   string                   // identifies the operator's cursor
	After uint64                   // Commit of the previous response; 0 starts from now
	Wants func(entity.Tenant) bool // tenant filter
	Audit func() error             // must succeed before a cursor's first response; nil if no message content is read
}

// A Tail is the response to a TailRequest.
type Tail struct {
	Events []*entity.Event // excludes events that have since been deleted
	Commit uint64          // the After value for the next request
	Missed bool            // events were skipped, because there were too many or the cursor expired
}

// Tail returns the conversation events committed after q.After.
func (c *Core) Tail(q TailRequest) (t Tail, err error) {
	dropped, reads := c.tails.ask(q, c)
	if q.Audit != nil && !reads {
		if err := q.Audit(); err != nil {
			return t, err
		}
		c.tails.markAudited(q.Who)
	}
	view := c.Storage.Snapshot()
	defer c.closeView(view)
	if t.Commit, _, err = entity.ReadRevision(view); err != nil || q.After == 0 {
		return t, err
	}
	t.Missed = q.After < dropped
	err = entity.ReadJournal(view, q.After, func(_ uint64, events []entity.JournalEntry) bool {
		for _, e := range events {
			pol := c.Policy(e.Ref.Tenant)
			if pol == nil || !c.Owns(e.Ref) || !q.Wants(e.Ref.Tenant) || !c.watchable(e.Ref) {
				continue
			}
			if len(t.Events) == maxTail {
				t.Missed = true
				return false
			}
			event, fault := c.Registry.EventAt(view, e, pol)
			c.recordReadFault(e.Ref, fault)
			if event != nil {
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

// watchable reports whether an entity is a conversation. User logs are excluded, because they reveal
// private actions such as blocks.
func (c *Core) watchable(ref entity.Ref) bool {
	channel := c.Registry.Channel(ref, "")
	return channel != "" && !strings.HasSuffix(channel, ":")
}

// ask updates an operator's cursor. It returns the last commit that may be missing from the journal, and
// whether access to messages was already audited.
func (ts *tailSet) ask(q TailRequest, c *Core) (dropped uint64, reads bool) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if ts.open == nil {
		ts.open = map[string]tailCursor{}
	}
	before, known := ts.open[q.Who]
	if !known {
		dropped = c.published.Load() // Earlier events were not journaled for this cursor.
	}
	ts.open[q.Who] = tailCursor{q.After, c.Clock.Elapsed(), before.reads}
	ts.any.Store(true)
	return dropped, before.reads
}

func (ts *tailSet) markAudited(who string) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if cursor, ok := ts.open[who]; ok {
		cursor.reads = true
		ts.open[who] = cursor
	}
}

// seen expires idle cursors, and returns the lowest commit among the remaining cursors and most.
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

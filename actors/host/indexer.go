package host

import (
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"kith/actors/entity"
)

// An IndexStore has the rows of an entity.Index.
type IndexStore interface {
	// Commit and Snapshot are as in Storage.
	Commit(group []entity.Write) error
	Snapshot() entity.Snapshot
	// Damaged reports whether some of its rows cannot be read.
	Damaged() bool
	// Discard deletes all rows.
	Discard() error
}

// An indexer is the follower that keeps the index. Other followers get one event at a time, and the node's store says
// how far they have come. This one reads the journal in pages, and stores its place in the same write as its rows: so
// whatever is left of an index after a crash fits its place, and each node of a cluster can have an index of its own.
type indexer struct {
	core *Core
	*entity.Follower

	come    atomic.Pointer[entity.Progress] // as it is stored in the index; Read is set while the index is being built
	current atomic.Int64                    // when it has last read the journal to its end, by Clock.Elapsed
	hurry   chan struct{}                   // ends the rest of Host.index
	spent   prometheus.Counter
	begun   *prometheus.CounterVec

	mu     sync.Mutex       // guards what is below, and writing to the index
	chores []chore          // what is left of a page
	until  *entity.Progress // how far it has come when they are done
	whole  time.Duration    // when the page was read, if it ended with the journal; else negative
}

// A chore is an entity whose rows in the index have to be brought up to date.
type chore struct {
	ref  entity.Ref
	news entity.News
}

const (
	// indexEvery is the time between two pages. 1 s: each costs an fsync, and searches read the latest messages in the log.
	indexEvery = time.Second
	// indexRest is how many times as long as it has worked the indexer rests. 3: it takes a quarter of a core at most.
	indexRest = 3
	// A page has about so many events of the journal, and, while the index is built, so many logs.
	maxIndexedEvents = 64 << 10
	maxIndexedLogs   = 256
	// indexAtOnce is about how long it works for one commit. 100 ms: some 25,000 messages.
	indexAtOnce = 100 * time.Millisecond
)

// Why an index is built anew. They are the values of a metric's label.
const (
	indexMissing = "missing" // there is none, or it is that of another store or version
	indexStale   = "stale"   // the journal does not begin where it ends
	indexDamaged = "damaged"
	indexAsked   = "asked"
)

// openIndex continues the index where it was, or begins a new one. last is the moment of the store's last commit.
func (c *Core) openIndex(last entity.Moment) error {
	follower := c.Registry.Indexer()
	if c.Index == nil || follower == nil {
		return nil
	}
	ix := &indexer{core: c, Follower: follower, hurry: make(chan struct{}, 1)}
	ix.spent = prometheus.NewCounter(prometheus.CounterOpts{Name: "kith_index_work_seconds_total", Help: "Time in which the search index was being written."})
	ix.begun = prometheus.NewCounterVec(prometheus.CounterOpts{Name: "kith_index_builds_total", Help: "How often the search index was begun anew."}, []string{"because"})
	ix.current.Store(int64(c.Clock.Elapsed()))
	c.indexer = ix
	view := c.Index.Snapshot()
	val, found, err := view.Get(ix.progressKey())
	c.giveBack(view)
	come := &entity.Progress{}
	// The journal has everything after the commit that the store knows of, if it knows the follower.
	known := slices.IndexFunc(last.Followers, func(p *entity.Progress) bool { return p.Follower == ix.Name })
	switch {
	case err != nil || come.UnmarshalVT(val) != nil:
		return ix.restart(indexDamaged, c.stamp)
	case !found:
		return ix.restart(indexMissing, c.stamp)
	case known < 0 || come.Commit < last.Followers[known].Commit || come.Commit > c.stamp:
		return ix.restart(indexStale, c.stamp)
	}
	ix.come.Store(come)
	return nil
}

func (ix *indexer) progressKey() []byte { return ix.Index.ProgressKey(ix.core.Storage.Incarnation()) }

// restart throws the index away. The new one has what the logs have, and follows the journal after a durable commit.
func (ix *indexer) restart(because string, commit uint64) error {
	ix.begun.WithLabelValues(because).Inc()
	if commit > 0 {
		ix.core.Log.Info("the search index is being built; until then searches find only the latest messages", "because", because)
	}
	ix.chores, ix.until = nil, nil
	ix.come.Store(&entity.Progress{Commit: commit, Read: []byte{0}})
	if err := ix.core.Index.Discard(); err != nil {
		return fmt.Errorf("throw the search index away: %w", err)
	}
	return nil
}

// An IndexStatus says how far the index has come.
type IndexStatus struct {
	Built  float64       // about which share of all logs it has, from 0 to 1
	Behind time.Duration // for how long it has not caught up with new events; 0: it has all
}

// IndexStatus returns how far the index has come, and false if the node has none.
func (c *Core) IndexStatus() (s IndexStatus, ok bool) {
	if c.indexer == nil {
		return s, false
	}
	come := c.indexer.come.Load()
	if s.Built = 1; come.Read != nil {
		s.Built = min(entity.ShareBefore(come.Read), 0.99)
	}
	if come.Commit < c.followers.written.Load() {
		s.Behind = max(1, c.Clock.Elapsed()-time.Duration(c.indexer.current.Load()))
	}
	return s, true
}

// RebuildIndex throws the index away, and begins to build it anew. The node must have one.
func (c *Core) RebuildIndex() error {
	ix := c.indexer
	ix.mu.Lock()
	defer ix.mu.Unlock()
	if c.Storage.Low() {
		return entity.Errorf(entity.Overloaded, "the disk is nearly full, so no new index could be written; make room first")
	}
	select {
	case ix.hurry <- struct{}{}:
	default: // It has been told.
	}
	return ix.restart(indexAsked, c.published.Load())
}

// IndexSome does the next piece of work for the index, and reports whether more is waiting.
func (c *Core) IndexSome() (more bool) {
	ix := c.indexer
	ix.mu.Lock()
	defer ix.mu.Unlock()
	if c.Storage.Low() {
		return false // What is left of the disk is for the store.
	}
	began := c.Clock.Elapsed()
	err := ix.work()
	ix.spent.Add((c.Clock.Elapsed() - began).Seconds())
	if err != nil {
		c.Fatal(err)
		return false
	}
	return ix.until != nil || ix.whole < 0 || ix.come.Load().Read != nil
}

// work does some chores, and stores their rows in one commit.
func (ix *indexer) work() error {
	c := ix.core
	if c.Index.Damaged() {
		return ix.restart(indexDamaged, c.published.Load())
	}
	if ix.until == nil {
		if err := ix.readPage(); err != nil { // The logs have all that the journal has lost.
			c.noteRead(entity.Ref{}, err)
			return ix.restart(indexStale, c.published.Load())
		}
	}
	writes := ix.doChores()
	come, done := ix.come.Load(), len(ix.chores) == 0
	if done && (ix.until.Commit != come.Commit || come.Read != nil) {
		val, err := ix.until.MarshalVT()
		if err != nil {
			return err
		}
		writes, come = append(writes, entity.Write{Key: ix.progressKey(), Val: append([]byte{}, val...)}), ix.until
	}
	if err := c.Index.Commit(writes); err != nil {
		return fmt.Errorf("write the search index: %w", err)
	}
	if ix.come.Store(come); done {
		ix.until = nil
		ix.current.Store(max(ix.current.Load(), int64(ix.whole)))
	}
	return nil
}

// readPage finds the next chores.
func (ix *indexer) readPage() error {
	c := ix.core
	ix.until, ix.whole = ix.come.Load().CloneVT(), c.Clock.Elapsed()
	view := c.Storage.Snapshot()
	defer c.giveBack(view)
	places, events := map[entity.Ref]int{}, 0
	newsOf := func(ref entity.Ref) *entity.News {
		i, ok := places[ref]
		if !ok {
			i, places[ref], ix.chores = len(ix.chores), len(ix.chores), append(ix.chores, chore{ref: ref})
		}
		return &ix.chores[i].news
	}
	err := entity.ReadJournal(view, ix.until.Commit, func(commit uint64, all []entity.Entry) bool {
		for _, e := range all {
			if ix.Follows(e.Type) && e.Ref.Kind == ix.Index.On {
				c.Registry.Note(newsOf(e.Ref), e)
			}
		}
		if ix.until.Commit, events = commit, events+len(all); events >= maxIndexedEvents {
			ix.whole = -1
		}
		return ix.whole >= 0
	})
	for logs := 0; ix.until.Read != nil && logs < maxIndexedLogs; logs++ {
		ref, next, err := entity.NextLog(view, ix.until.Read)
		if c.noteRead(ref, err); err != nil { // `kith verify` says what is lost.
			next = entity.PastShard(ix.until.Read)
		} else if next != nil && ref.Kind == ix.Index.On {
			newsOf(ref).Last = math.MaxUint64
		}
		ix.until.Read = next
	}
	return err
}

// doChores returns the writes of the next chores. It ends at one that needs its own writes to go on.
func (ix *indexer) doChores() (all []entity.Write) {
	c := ix.core
	view, index := c.Storage.Snapshot(), c.Index.Snapshot()
	defer c.giveBack(view)
	defer c.giveBack(index)
	for began := c.Clock.Elapsed(); len(ix.chores) > 0 && c.Clock.Elapsed()-began < indexAtOnce; {
		next := &ix.chores[0]
		writes, more, fault := c.Registry.UpdateIndex(ix.Index, view, index, next.ref, &next.news)
		c.noteRead(next.ref, fault) // One damaged log must not stop the index of all others.
		if all = append(all, writes...); more {
			break
		}
		ix.chores = ix.chores[1:]
	}
	return all
}

func (ix *indexer) register(r prometheus.Registerer) {
	gauge := func(name, help string, of func(IndexStatus) float64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, func() float64 {
			s, _ := ix.core.IndexStatus()
			return of(s)
		})
	}
	r.MustRegister(ix.spent, ix.begun,
		gauge("kith_index_behind_seconds", "For how long the search index has not caught up with new messages.", func(s IndexStatus) float64 { return s.Behind.Seconds() }),
		gauge("kith_index_built_ratio", "About which share of all conversations the search index has; below 1 while it is being built.", func(s IndexStatus) float64 { return s.Built }))
}

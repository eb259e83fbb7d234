package host

import (
	"errors"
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

// An indexer is the consumer that keeps the index. Other consumers get one event at a time, and the node's store says
// how far they have come. This one reads the journal in pages, and stores its place in the same write as its rows and jobs: so
// whatever is left of an index after a crash fits its place, and each node of a cluster can have an index of its own.
type indexer struct {
	replica *Replica
	*entity.Consumer

	progress atomic.Pointer[entity.Progress] // as it is stored in the index; Read is set while the index is being built
	current  atomic.Int64                    // up to when it has all events, by Clock.Elapsed
	hasJobs  atomic.Bool                     // it has jobs
	building atomic.Bool                     // some of them are whole logs
	wake     chan struct{}                   // ends the rest of Host.index
	spent    prometheus.Counter
	rebuilds *prometheus.CounterVec

	mu   sync.Mutex // guards what is below, and writing to the index
	jobs indexQueue // what it has read, and not yet taken in
}

const (
	// indexInterval is the time between two pages. 1 s: each costs an fsync, and searches read the latest messages in the log.
	indexInterval = time.Second
	// indexIdleFactor is how many times as long as it has worked the indexer rests. 3: it takes a quarter of a core at most.
	indexIdleFactor = 3
	// A page has about so many events of the journal, and, while the index is built, so many logs.
	maxIndexedEvents = 64 << 10
	maxIndexedLogs   = 256
	// indexBatchTime is about how long it works for one commit. 100 ms: some 25,000 messages.
	indexBatchTime = 100 * time.Millisecond
)

// Why an index is built anew. They are the values of a metric's label.
const (
	indexMissing = "missing" // there is none, or it is that of another store or version
	indexStale   = "stale"   // the journal does not begin where it ends
	indexDamaged = "damaged"
	indexAsked   = "asked"
	indexFlooded = "flooded" // a purge is due, and it has too many jobs to find the deletions
)

// openIndex continues the index where it was, or begins a new one. last is the moment of the store's last commit.
func (r *Replica) openIndex(revision uint64, last entity.CommitMeta) error {
	if r.Index == nil || r.indexConsumer == nil {
		return nil
	}
	ix := &indexer{replica: r, Consumer: r.indexConsumer, wake: make(chan struct{}, 1)}
	ix.spent = prometheus.NewCounter(prometheus.CounterOpts{Name: "kith_index_work_seconds_total", Help: "Time in which the search index was being written."})
	ix.rebuilds = prometheus.NewCounterVec(prometheus.CounterOpts{Name: "kith_index_builds_total", Help: "How often the search index was begun anew."}, []string{"because"})
	ix.current.Store(int64(r.Clock.Elapsed()))
	r.indexer = ix
	view := r.Index.Snapshot()
	val, found, err := view.Get(ix.progressKey())
	err = errors.Join(err, entity.ReadIndexDeltas(view, func(ref entity.Ref, delta entity.IndexDelta) {
		job := ix.jobs.jobFor(ref, r.Clock.Elapsed())
		job.delta, job.stored = delta, true
	}))
	r.closeView(view)
	come := &entity.Progress{}
	kept, known := r.journalStart(last)
	switch {
	case err != nil || come.UnmarshalVT(val) != nil:
		return ix.restart(indexDamaged, revision)
	case !found:
		return ix.restart(indexMissing, revision)
	case !known || come.Commit < kept || come.Commit > revision:
		return ix.restart(indexStale, revision)
	}
	ix.progress.Store(come)
	ix.hasJobs.Store(len(ix.jobs.all) > 0)
	return nil
}

// journalStart returns the commit after which the journal has everything, if the store knows the consumer.
func (r *Replica) journalStart(last entity.CommitMeta) (commit uint64, known bool) {
	i := slices.IndexFunc(last.Consumers, func(p *entity.Progress) bool { return p.Consumer == r.indexConsumer.Name })
	if i < 0 {
		return 0, false
	}
	return last.Consumers[i].Commit, true
}

// Indexed returns the last commit that the index has read, and false if the node has none.
func (r *Replica) Indexed() (commit uint64, has bool) {
	if r.indexer == nil {
		return 0, false
	}
	return r.indexer.progress.Load().Commit, true
}

func (ix *indexer) progressKey() []byte {
	return ix.Index.ProgressKey(ix.replica.Storage.Incarnation())
}

// restart throws the index away. The new one has what the logs have, and follows the journal after a durable commit.
func (ix *indexer) restart(because string, commit uint64) error {
	ix.rebuilds.WithLabelValues(because).Inc()
	if commit > 0 {
		ix.replica.Log.Info("the search index is being built; until then searches find only the latest messages", "because", because)
	}
	ix.jobs = indexQueue{}
	ix.progress.Store(&entity.Progress{Commit: commit, Read: []byte{0}})
	if err := ix.replica.Index.Discard(); err != nil {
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
func (r *Replica) IndexStatus() (s IndexStatus, ok bool) {
	if r.indexer == nil {
		return s, false
	}
	come := r.indexer.progress.Load()
	if s.Built = 1; come.Read != nil {
		s.Built = min(entity.FractionBefore(come.Read), 0.99)
	} else if r.indexer.building.Load() {
		s.Built = 0.99
	}
	if r.indexer.hasJobs.Load() || come.Commit < r.journaled.Load() {
		s.Behind = max(1, r.Clock.Elapsed()-time.Duration(r.indexer.current.Load()))
	}
	return s, true
}

// RebuildIndex throws the index away, and begins to build it anew. The node must have one.
func (r *Replica) RebuildIndex() error {
	ix := r.indexer
	ix.mu.Lock()
	defer ix.mu.Unlock()
	if r.Storage.Low() {
		return errDiskNearlyFull
	}
	select {
	case ix.wake <- struct{}{}:
	default: // It has been told.
	}
	return ix.restart(indexAsked, r.published.Load())
}

// IndexSome does the next piece of work for the index, and reports whether more is waiting.
func (r *Replica) IndexSome() (more bool) { return r.indexer.commit(r.indexer.runJobs) }

// cleanIndex makes sure that the index has no words that were deleted up to a commit, however far it is behind: it drops
// the rows of the logs whose changes are still waiting, and enters those logs again later. It reports whether it has read
// the journal up to the commit. If not, it must be called again. An index that can read no further is built anew.
func (r *Replica) cleanIndex(commit uint64) bool {
	ix := r.indexer
	ix.commit(func() []entity.Write { return ix.jobs.dropChanged(commit) })
	ix.mu.Lock()
	if ix.progress.Load().Commit < commit && len(ix.jobs.all) >= r.MaxIndexJobs {
		if err := ix.restart(indexFlooded, r.published.Load()); err != nil {
			r.Fatal(err)
		}
	}
	ix.mu.Unlock()
	return r.indexClean(commit)
}

// indexClean reports whether the index has taken in all changes up to a commit.
func (r *Replica) indexClean(commit uint64) bool {
	ix := r.indexer
	ix.mu.Lock()
	defer ix.mu.Unlock()
	return ix.progress.Load().Commit >= commit && !ix.jobs.changed(commit)
}

// commit reads what is new, and stores it with the writes of some work. It reports whether more is waiting.
func (ix *indexer) commit(work func() []entity.Write) (more bool) {
	c := ix.replica
	ix.mu.Lock()
	defer ix.mu.Unlock()
	if c.Storage.Low() {
		return false // What is left of the disk is for the store.
	}
	began := c.Clock.Elapsed()
	whole, err := ix.advance(work)
	ix.spent.Add((c.Clock.Elapsed() - began).Seconds())
	if err != nil {
		c.Fatal(err)
		return false
	}
	oldest, builds := ix.jobs.status(began)
	if whole {
		ix.current.Store(int64(oldest))
	}
	ix.hasJobs.Store(len(ix.jobs.all) > 0)
	ix.building.Store(builds)
	return !whole || ix.hasJobs.Load() || ix.progress.Load().Read != nil
}

// advance is commit without the figures. whole means that it has read the journal to its end.
func (ix *indexer) advance(work func() []entity.Write) (whole bool, err error) {
	c := ix.replica
	if c.Index.Damaged() {
		return false, ix.restart(indexDamaged, c.published.Load())
	}
	come := ix.progress.Load()
	until := come.CloneVT()
	if whole, err = ix.readPage(until); err != nil { // The logs have all that the journal has lost.
		if err != errJournalDropped {
			c.recordReadFault(entity.Ref{}, err)
		}
		return false, ix.restart(indexStale, c.published.Load())
	}
	writes := ix.jobs.rows(work())
	if until.Commit != come.Commit || come.Read != nil {
		val, err := until.MarshalVT()
		if err != nil {
			return false, err
		}
		writes = append(writes, entity.Write{Key: ix.progressKey(), Val: append([]byte{}, val...)})
	}
	if err := c.Index.Commit(writes); err != nil {
		return false, fmt.Errorf("write the search index: %w", err)
	}
	ix.building.Store(come.Read != nil || ix.building.Load()) // Until commit knows better.
	ix.hasJobs.Store(len(ix.jobs.all) > 0)
	ix.progress.Store(until)
	return whole, nil
}

// errJournalDropped is for a node that was away from its cluster for so long that the journal was not kept for it.
var errJournalDropped = errors.New("the journal begins after the place of the index")

// readPage finds the next jobs, and moves until past them. That is quick, so it does not wait for those that it has.
func (ix *indexer) readPage(until *entity.Progress) (whole bool, err error) {
	c := ix.replica
	if len(ix.jobs.all) >= c.MaxIndexJobs {
		return false, nil
	}
	view, now, events := c.Storage.Snapshot(), c.Clock.Elapsed(), 0
	defer c.closeView(view)
	_, last, _ := entity.ReadRevision(view) // Whoever needs that row reports its damage.
	if kept, _ := c.journalStart(last); kept > until.Commit {
		return false, errJournalDropped
	}
	err = entity.ReadJournal(view, until.Commit, func(commit uint64, all []entity.JournalEntry) bool {
		for _, e := range all {
			if ix.Consumes(e.Type) && e.Ref.Kind == ix.Index.On {
				job := ix.jobs.jobFor(e.Ref, now)
				if len(job.delta.Changes) == 0 {
					job.changed = commit
				}
				c.Registry.AddToDelta(&job.delta, e)
			}
		}
		until.Commit, events = commit, events+len(all)
		return events < maxIndexedEvents
	})
	if _, builds := ix.jobs.status(now); !builds {
		ix.readLogs(view, until, now)
	}
	return events < maxIndexedEvents, err
}

// readLogs makes jobs of the next logs, while the index is being built.
func (ix *indexer) readLogs(view entity.Reader, until *entity.Progress, now time.Duration) {
	for logs := 0; until.Read != nil && logs < maxIndexedLogs; logs++ {
		ref, next, err := entity.NextLog(view, until.Read)
		if ix.replica.recordReadFault(ref, err); err != nil { // `kith verify` says what is lost.
			next = entity.SkipShard(until.Read)
		} else if next != nil && ref.Kind == ix.Index.On {
			job := ix.jobs.jobFor(ref, now)
			job.delta.Last, job.backfill = math.MaxUint64, true
		}
		until.Read = next
	}
}

// runJobs returns the writes of the jobs whose turn it is.
func (ix *indexer) runJobs() (all []entity.Write) {
	c := ix.replica
	view, index := c.Storage.Snapshot(), c.Index.Snapshot()
	defer c.closeView(view)
	defer c.closeView(index)
	var unfinished []*indexJob // They need their own writes to go on.
	for began, now := c.Clock.Elapsed(), time.Duration(0); now < indexBatchTime; {
		line, job := ix.jobs.next()
		if job == nil {
			break
		}
		writes, more := []entity.Write(nil), true
		if len(job.delta.Changes) > maxChanges {
			writes = append(writes, job.drop())
		} else {
			var fault error
			writes, more, fault = c.Registry.UpdateIndex(ix.Index, view, index, job.ref, &job.delta)
			c.recordReadFault(job.ref, fault) // One damaged log must not stop the index of all others.
		}
		if all, job.done = append(all, writes...), !more; more {
			unfinished = append(unfinished, job)
		}
		took := c.Clock.Elapsed() - began - now
		line.spent, now = line.spent+took, now+took
	}
	for _, job := range unfinished {
		ix.jobs.queue(job, true)
	}
	return all
}

func (ix *indexer) register(r prometheus.Registerer) {
	gauge := func(name, help string, of func(IndexStatus) float64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, func() float64 {
			s, _ := ix.replica.IndexStatus()
			return of(s)
		})
	}
	r.MustRegister(ix.spent, ix.rebuilds,
		gauge("kith_index_lag_seconds", "For how long the search index has not caught up with new messages.", func(s IndexStatus) float64 { return s.Behind.Seconds() }),
		gauge("kith_index_built_ratio", "About which share of all conversations the search index has; below 1 while it is being built.", func(s IndexStatus) float64 { return s.Built }))
}

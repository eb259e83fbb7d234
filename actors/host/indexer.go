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

	"kith.example/actors/entity"
)

// An IndexStore stores the rows of an entity.Index.
type IndexStore interface {
	// Commit and Snapshot are as in Storage.
	Commit(group []entity.Write) error
	Snapshot() entity.Snapshot
	// Damaged reports whether some of its rows cannot be read.
	Damaged() bool
	// Discard deletes all rows.
	Discard() error
}

// An indexer is the consumer that maintains the search index. Unlike other consumers, it reads the journal
// in pages and stores its progress in the index, atomically with its rows and jobs. The index is therefore
// consistent after a crash, and each node of a cluster can have its own.
//
// An ordinary consumer moves late events to the outbox, which at peak load would cost a row per message. The main
// store also records the indexer's position, so an index that missed events, or belongs to another store, is discarded.
type indexer struct {
	replica *Replica
	*entity.Consumer

	progress atomic.Pointer[entity.Progress] // as stored in the index; Read is set during a build
	current  atomic.Int64                    // Clock.Elapsed up to which all events are indexed
	hasJobs  atomic.Bool
	building atomic.Bool   // some jobs are backfills of whole logs
	wake     chan struct{} // interrupts the sleep in Reader.index
	spent    prometheus.Counter
	rebuilds *prometheus.CounterVec

	mu        sync.Mutex        // guards the fields below, and writing to the index
	jobs      indexQueue        // updates that were read but not yet applied
	shards    entity.ShardRange // the shards that may have rows in the index
	deletions uint64            // the Deletions.Version up to which deleted tenants were removed
}

const (
	// indexInterval is the delay between pages once the index is current. Each page costs an fsync, and
	// searches read newer messages directly from the log.
	indexInterval = time.Second
	// indexIdleFactor is the indexer's ratio of sleep to work. It limits indexing to a quarter of a core.
	indexIdleFactor = 3
	// Approximate limits per page: journal events and, during a build, whole logs.
	maxIndexedEvents = 64 << 10
	maxIndexedLogs   = 256
	// indexBatchTime is the target work time per index commit, enough for about 25,000 messages.
	indexBatchTime = 100 * time.Millisecond
)

// Reasons for rebuilding the index, used as metric label values.
const (
	indexMissing = "missing" // no index exists for this store and version
	indexStale   = "stale"   // the journal does not continue from the index's position
	indexDamaged = "damaged"
	indexAsked   = "asked"
	indexFlooded = "flooded" // a purge is due, but the backlog is too large to find the deletions
)

// openIndex resumes the existing index, or starts a rebuild. revision and last describe the store's last
// commit.
func (r *Replica) openIndex(revision uint64, last entity.CommitMeta) error {
	if r.Index == nil || r.indexConsumer == nil {
		return nil
	}
	ix := &indexer{replica: r, Consumer: r.indexConsumer, shards: entity.AllShards, wake: make(chan struct{}, 1)}
	ix.spent = prometheus.NewCounter(prometheus.CounterOpts{Name: "kith_index_work_seconds_total", Help: "Time spent updating the search index."})
	ix.rebuilds = prometheus.NewCounterVec(prometheus.CounterOpts{Name: "kith_index_builds_total", Help: "Search index builds started."}, []string{"because"})
	ix.current.Store(int64(r.Clock.Elapsed()))
	r.indexer = ix
	view := r.Index.Snapshot()
	val, found, err := view.Get(ix.progressKey())
	if err == nil {
		ix.deletions, err = entity.ReadIndexDeletions(view)
	}
	err = errors.Join(err, entity.ReadIndexDeltas(view, func(ref entity.Ref, delta entity.IndexDelta) {
		job := ix.jobs.jobFor(ref, r.Clock.Elapsed())
		job.delta = delta
		job.stored = true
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

// journalStart returns the commit after which the journal is complete for the indexer, or false if the
// store has no record of it.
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

// restart discards the index. The new index is backfilled from the logs, and follows the journal after
// commit, which must be durable.
func (ix *indexer) restart(because string, commit uint64) error {
	ix.rebuilds.WithLabelValues(because).Inc()
	if commit > 0 {
		ix.replica.Log.Info("building the search index; searches find only recent messages until it is done", "because", because)
	}
	ix.jobs = indexQueue{}
	ix.deletions = 0
	ix.progress.Store(&entity.Progress{Commit: commit, Read: []byte{0}})
	if err := ix.replica.Index.Discard(); err != nil {
		return fmt.Errorf("discard the search index: %w", err)
	}
	return nil
}

// An IndexStatus describes the indexer's progress.
type IndexStatus struct {
	Built  float64       // estimated fraction of logs indexed, from 0 to 1
	Behind time.Duration // lag behind new events; 0 if caught up
}

// IndexStatus returns the indexer's progress, or false if the node has no index.
func (r *Replica) IndexStatus() (s IndexStatus, ok bool) {
	if r.indexer == nil {
		return s, false
	}
	come := r.indexer.progress.Load()
	s.Built = 1
	if come.Read != nil {
		s.Built = min(entity.FractionBefore(come.Read), 0.99)
	} else if r.indexer.building.Load() {
		s.Built = 0.99
	}
	if r.indexer.hasJobs.Load() || come.Commit < r.journaled.Load() {
		s.Behind = max(1, r.Clock.Elapsed()-time.Duration(r.indexer.current.Load()))
	}
	return s, true
}

// RebuildIndex discards the index and starts a rebuild. The node must have an index.
func (r *Replica) RebuildIndex() error {
	ix := r.indexer
	ix.mu.Lock()
	defer ix.mu.Unlock()
	if r.Storage.Low() {
		return errDiskNearlyFull
	}
	select {
	case ix.wake <- struct{}{}:
	default: // A wakeup is already pending.
	}
	return ix.restart(indexAsked, r.published.Load())
}

// IndexSome runs one batch of indexing, and reports whether more work remains.
func (r *Replica) IndexSome() (more bool) { return r.indexer.commit(r.indexer.runJobs) }

// cleanIndex removes text deleted up to commit from a lagging index. It drops the rows of every log with
// pending changes, and reindexes those logs later. It returns false if it has not yet read the journal up
// to commit, and must then be called again. If the job queue is full, it rebuilds the index.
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

// indexClean reports whether the index has applied all changes up to commit.
func (r *Replica) indexClean(commit uint64) bool {
	ix := r.indexer
	ix.mu.Lock()
	defer ix.mu.Unlock()
	return ix.progress.Load().Commit >= commit && !ix.jobs.changed(commit) && !ix.hasDeleted() && ix.shards == r.Owned()
}

// commit reads new journal entries, runs work, and stores the results. It reports whether more work
// remains.
func (ix *indexer) commit(work func() []entity.Write) (more bool) {
	c := ix.replica
	ix.mu.Lock()
	defer ix.mu.Unlock()
	if c.Storage.Low() {
		return false // Save the remaining disk space for the main store.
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
	return !whole || ix.hasJobs.Load() || ix.progress.Load().Read != nil || ix.hasDeleted()
}

// advance implements commit, apart from the metrics. whole reports whether it reached the end of the
// journal.
func (ix *indexer) advance(work func() []entity.Write) (whole bool, err error) {
	c := ix.replica
	if c.Index.Damaged() {
		return false, ix.restart(indexDamaged, c.published.Load())
	}
	come := ix.progress.Load()
	until := come.CloneVT()
	if whole, err = ix.readPage(until); err != nil { // Rebuild from the logs, which still contain the events.
		if err != errJournalDropped {
			c.recordReadFault(entity.Ref{}, err)
		}
		return false, ix.restart(indexStale, c.published.Load())
	}
	writes := append(append(ix.jobs.rows(work()), ix.unindexDeleted()...), ix.unindexForeign()...)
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
	ix.building.Store(come.Read != nil || ix.building.Load()) // Provisional; commit sets the final value.
	ix.hasJobs.Store(len(ix.jobs.all) > 0)
	ix.progress.Store(until)
	return whole, nil
}

// errJournalDropped means that a node was offline for so long that its cluster trimmed journal entries
// that the node had not indexed.
var errJournalDropped = errors.New("journal was trimmed past the index position")

// readPage queues the next jobs, and advances until past them. Reading is cheap, so it does not wait for
// earlier jobs to finish.
func (ix *indexer) readPage(until *entity.Progress) (whole bool, err error) {
	c := ix.replica
	if len(ix.jobs.all) >= c.MaxIndexJobs {
		return false, nil
	}
	view := c.Storage.Snapshot()
	now := c.Clock.Elapsed()
	events := 0
	defer c.closeView(view)
	_, last, _ := entity.ReadRevision(view) // Other readers of this row report corruption.
	if kept, _ := c.journalStart(last); kept > until.Commit {
		return false, errJournalDropped
	}
	err = entity.ReadJournal(view, until.Commit, func(commit uint64, all []entity.JournalEntry) bool {
		for _, e := range all {
			if ix.Consumes(e) && e.Ref.Kind == ix.Index.On {
				job := ix.jobs.jobFor(e.Ref, now)
				if len(job.delta.Changes) == 0 {
					job.changed = commit
				}
				c.Registry.AddToDelta(&job.delta, e)
			}
		}
		until.Commit = commit
		events = events + len(all)
		return events < maxIndexedEvents
	})
	if _, builds := ix.jobs.status(now); !builds {
		ix.readLogs(view, until, now)
	}
	return events < maxIndexedEvents, err
}

// readLogs queues backfill jobs for the next logs during a build.
func (ix *indexer) readLogs(view entity.Reader, until *entity.Progress, now time.Duration) {
	for logs := 0; until.Read != nil && logs < maxIndexedLogs; logs++ {
		ref, next, err := entity.NextLog(view, until.Read)
		ix.replica.recordReadFault(ref, err)
		if err != nil { // Skip the shard; `kith verify` reports the damage.
			next = entity.SkipShard(until.Read)
		} else if next != nil && ref.Kind == ix.Index.On {
			job := ix.jobs.jobFor(ref, now)
			job.delta.Last = math.MaxUint64
			job.backfill = true
		}
		until.Read = next
	}
}

// runJobs runs queued jobs for about indexBatchTime, and returns their writes.
func (ix *indexer) runJobs() (all []entity.Write) {
	c := ix.replica
	view := c.Storage.Snapshot()
	index := c.Index.Snapshot()
	defer c.closeView(view)
	defer c.closeView(index)
	var unfinished []*indexJob // These cannot continue until their writes are committed.
	for began, now := c.Clock.Elapsed(), time.Duration(0); now < indexBatchTime; {
		line, job := ix.jobs.next()
		if job == nil {
			break
		}
		writes := []entity.Write(nil)
		more := true
		switch {
		case c.Deletions().Has(job.ref.Tenant), !c.Owns(job.ref):
			more = false
		case len(job.delta.Changes) > maxChanges:
			writes = append(writes, job.drop())
		default:
			var fault error
			writes, more, fault = c.Registry.UpdateIndex(ix.Index, view, index, job.ref, &job.delta)
			c.recordReadFault(job.ref, fault) // One corrupt log must not stop indexing.
		}
		all = append(all, writes...)
		job.done = !more
		if more {
			unfinished = append(unfinished, job)
		}
		took := c.Clock.Elapsed() - began - now
		line.spent = line.spent + took
		now = now + took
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
		gauge("kith_index_lag_seconds", "How far the search index lags behind new messages.", func(s IndexStatus) float64 { return s.Behind.Seconds() }),
		gauge("kith_index_built_ratio", "Estimated fraction of conversations in the search index. Less than 1 during a build.",
			func(s IndexStatus) float64 { return s.Built }))
}

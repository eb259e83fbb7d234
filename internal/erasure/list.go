// Package erasure makes the deletion of users and tenants permanent. A [List] records each one outside the store, so that
// a restore can repeat it, and a [Purger] removes the deleted data from the store's files.
package erasure

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/cluster"
	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/internal/backup"
	"kith.example/internal/datadir"
	"kith.example/storage"
)

// A List keeps all copies of the erasure list up to date. As the host's ExternalResolver, it
// handles RecordErasure asks and forwards all other asks to the tenant's backend.
//
// Pending entries are written in batches. With one write per entry, hundreds of erasures on a slow disk
// would retry faster than the writes complete.
type List struct {
	webhooks      Backend
	data, backups string         // the directories that hold a copy
	bucket        *backup.Bucket // holds a third copy; may be nil
	node          *cluster.Node
	db            *storage.DB // for looking up tenant names
	purger        *Purger
	toOthers      func([]datadir.Erasure) error // replicates entries to the other nodes
	log           *slog.Logger

	applied atomic.Bool // set once startup has reapplied all erasures
	written sync.Map    // entries already made durable, to deduplicate retries
	skipped sync.Map    // the tenants whose erasures were not reapplied, because they were not served at startup

	recheckBucket atomic.Bool       // the next write reads the bucket even if the list is unchanged
	synced        []datadir.Erasure // the list after the last sync with the bucket; owned by writeAll
	syncErr       error             // the last sync's error; owned by writeAll

	mu      sync.Mutex                // guards the fields below
	lines   []datadir.Erasure         // entries for the next write
	waiting []chan erasureWriteResult // callers waiting for the next write
	writing bool
	failure error // the last write's error
}

// A Backend forwards calls to the tenants' own servers.
type Backend interface {
	host.ExternalResolver
	Wants(entity.Tenant) bool // reports whether the tenant subscribes to events
}

// Deps are the dependencies of a List.
type Deps struct {
	DataDir string
	Backups backup.Repository
	DB      *storage.DB
	Host    *cluster.Node
	Backend Backend
	Purger  *Purger
	Log     *slog.Logger
}

// NewList returns a List, and registers its RPC. Call it before the host opens.
func NewList(deps Deps) *List {
	l := &List{
		webhooks: deps.Backend,
		data:     deps.DataDir,
		backups:  deps.Backups.Dir,
		bucket:   deps.Backups.Bucket,
		node:     deps.Host,
		db:       deps.DB,
		purger:   deps.Purger,
		log:      deps.Log,
	}
	l.toOthers = cluster.Broadcast(deps.Host, addMethod, addToSetMethod, l.addFromPeer)
	return l
}

// Read merges the copies and returns all entries. It only logs a failure to write, so it also works on a full disk.
func (l *List) Read() ([]datadir.Erasure, error) {
	list := l.merge(nil)
	return list.people, list.unread
}

// ReadAtStart is like Read, but always includes the bucket's copy.
func (l *List) ReadAtStart() ([]datadir.Erasure, error) {
	l.recheckBucket.Store(true)
	return l.Read()
}

// Sync merges all copies, including the bucket's, and waits until the result is written.
func (l *List) Sync() error {
	l.recheckBucket.Store(true)
	return l.update()
}

// MarkApplied records that startup has reapplied the erasures. From then on, a failure to update any copy is an error.
func (l *List) MarkApplied() { l.applied.Store(true) }

// MarkSkipped records that a tenant's erasures were not reapplied, so the node must not serve it.
func (l *List) MarkSkipped(t entity.Tenant) { l.skipped.Store(t, true) }

// IsSkipped reports whether MarkSkipped was called for a tenant.
func (l *List) IsSkipped(t entity.Tenant) bool {
	_, ok := l.skipped.Load(t)
	return ok
}

// Answer implements host.ExternalResolver. An erasure continues only after its entry is durable.
func (l *List) Answer(q *entity.PendingAsk, done func()) {
	req, ok := q.Req.(*pb.RecordErasureRequest)
	if !ok {
		l.webhooks.Answer(q, done)
		return
	}
	go func() { // Runs until the write finishes.
		defer done()
		if err := l.add(q.To.Tenant, req); err != nil {
			q.Answer(nil, errErasureListWriteFailed)
			return
		}
		q.Answer(&pb.RecordErasureResponse{Followed: l.webhooks.Wants(q.To.Tenant)}, nil)
	}()
}

// Warning returns an error if a copy may not be up to date.
func (l *List) Warning() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failure == nil {
		return nil
	}
	return fmt.Errorf("%s cannot be updated, so erasures are paused and a restore could bring back erased users; check the "+
		"log, then run kith backup to retry", datadir.ErasedFile)
}

// add durably records an erasure and replicates it to the other nodes.
func (l *List) add(t entity.Tenant, req *pb.RecordErasureRequest) error {
	tenant, err := l.tenant(t)
	if err != nil {
		return l.report(err)
	}
	line := datadir.Erasure{At: req.At, User: req.User, Tenant: tenant, ClaimedAt: req.ClaimedAt, Store: datadir.StoreID(l.db)}
	if _, ok := l.written.Load(line); ok {
		return nil
	}
	if err = l.update(line); err == nil {
		l.purger.NoteErasure()
		err = l.toOthers([]datadir.Erasure{line})
	}
	if err == nil {
		l.written.Store(line, true)
	}
	return err
}

// addFromPeer merges entries received from another node.
func (l *List) addFromPeer(lines []datadir.Erasure) error {
	before := l.merge(nil)
	after := l.merge(lines)
	if len(after.people) > len(before.people) {
		l.purger.NoteErasure()
	}
	return cmp.Or(after.unread, after.unwritten)
}

// SendToPeers sends the whole list to the other nodes, which may have missed entries while offline.
func (l *List) SendToPeers() error {
	list := l.merge(nil)
	if list.unread != nil || len(list.people) == 0 {
		return list.unread
	}
	return l.toOthers(list.people)
}

// tenant returns the name under which a tenant's users are listed.
func (l *List) tenant(number entity.Tenant) (string, error) {
	if number.IsStored() {
		return datadir.StoredTenantName(number), nil
	}
	view := l.db.Snapshot()
	known, err := entity.ReadConfiguredTenants(view)
	if err = errors.Join(err, view.Close()); err != nil {
		return "", err
	}
	for name, t := range known {
		if t == number {
			return name, nil
		}
	}
	return "", fmt.Errorf("tenant %d has no name", number)
}

// update merges lines with all copies of the list and waits until the result is written.
func (l *List) update(lines ...datadir.Erasure) error {
	done := l.merge(lines)
	return cmp.Or(done.unread, done.unwritten)
}

// erasureWriteResult is the result of writing the erasure list.
type erasureWriteResult struct {
	people            []datadir.Erasure // the complete list
	unread, unwritten error
}

func (l *List) merge(lines []datadir.Erasure) erasureWriteResult {
	done := make(chan erasureWriteResult, 1) // Buffered so that writeAll never blocks.
	l.mu.Lock()
	l.lines = append(l.lines, lines...)
	l.waiting = append(l.waiting, done)
	if !l.writing {
		l.writing = true
		go l.writeAll() // Runs until no callers are waiting.
	}
	l.mu.Unlock()
	return <-done
}

func (l *List) writeAll() {
	for {
		l.mu.Lock()
		lines := l.lines
		waiting := l.waiting
		l.lines = nil
		l.waiting = nil
		l.writing = len(waiting) > 0
		l.mu.Unlock()
		if len(waiting) == 0 {
			return
		}
		result := l.write(lines)
		for _, done := range waiting {
			done <- result
		}
	}
}

// write adds lines to every copy. It rereads the copies each time, because a disk may have been mounted or
// replaced.
func (l *List) write(lines []datadir.Erasure) erasureWriteResult {
	people, err := datadir.ReadErased(append(datadir.ErasureListsIn(l.data), filepath.Join(l.backups, datadir.ErasedFile))...)
	starting := !l.applied.Load()
	var unreadable error
	if starting && errors.As(err, new(*fs.PathError)) { // A failed backup disk must not prevent startup.
		unreadable = err
		people, err = datadir.ReadErased(filepath.Join(l.data, datadir.ErasedFile))
	}
	if err != nil {
		return erasureWriteResult{unread: l.report(err)}
	}
	if starting {
		lines = slices.DeleteFunc(lines, func(e datadir.Erasure) bool { return slices.ContainsFunc(people, e.IsReapplied) })
	}
	people = datadir.Deduplicate(append(people, lines...))
	people = l.syncBucket(people, starting)
	if err = l.replace(people, starting, unreadable); err == nil && l.syncErr != nil {
		if err = l.report(l.syncErr); starting {
			err = nil // An S3 outage must not prevent startup.
		}
	}
	return erasureWriteResult{people: people, unwritten: err}
}

// erasureSyncTimeout limits one sync of the list with the bucket.
const erasureSyncTimeout = time.Minute

// syncBucket merges the list with the bucket's copy, returns the result and sets syncErr. It does not
// retry during startup, which each attempt could delay.
func (l *List) syncBucket(people []datadir.Erasure, starting bool) []datadir.Erasure {
	needed := l.recheckBucket.Swap(false) || !slices.Equal(people, l.synced) || l.syncErr != nil && !starting
	if l.bucket == nil || !needed {
		return people
	}
	ctx, cancel := context.WithTimeout(context.Background(), erasureSyncTimeout)
	defer cancel()
	l.synced, l.syncErr = l.bucket.SyncErasures(ctx, people)
	if l.syncErr != nil {
		l.synced = people
	}
	return l.synced
}

// replace overwrites the copies in the data and backup directories. It keeps the second one if that was unreadable.
func (l *List) replace(people []datadir.Erasure, starting bool, unreadable error) error {
	text := datadir.FormatErased(people)
	if err := datadir.WriteErased(filepath.Join(l.data, datadir.ErasedFile), text); err != nil {
		return l.report(err)
	}
	if unreadable != nil {
		_ = l.report(unreadable) // It only logs and warns.
		return nil
	}
	if starting && len(people) == 0 {
		return nil // Do not create the backup directory until it is needed.
	}
	if err := l.report(datadir.WriteErased(filepath.Join(l.backups, datadir.ErasedFile), text)); !starting {
		return err
	}
	return nil // Start anyway: backups are often read-only during disaster recovery.
}

// report logs a write's error, records it for Warning and returns it.
func (l *List) report(err error) error {
	if err != nil {
		l.log.Error("failed to write the erasure list", "error", err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failure = err
	return err
}

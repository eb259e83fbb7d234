package server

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

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
	"kith.example/internal/backup"
	"kith.example/internal/datadir"
	"kith.example/storage"
)

// An erasureList keeps all copies of the erasure list up to date. As the host's ExternalResolver, it
// handles RecordErasure asks and forwards all other asks to the tenant's backend.
//
// Pending entries are written in batches. With one write per entry, hundreds of erasures on a slow disk
// would retry faster than the writes complete.
type erasureList struct {
	webhooks      tenantBackend
	data, backups string         // the directories that hold a copy
	bucket        *backup.Bucket // holds a third copy; may be nil
	db            *storage.DB    // for looking up tenant names
	purger        *purger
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

// tenantBackend forwards calls to the tenants' own servers.
type tenantBackend interface {
	host.ExternalResolver
	Wants(entity.Tenant) bool // reports whether the tenant subscribes to events
}

// Answer implements host.ExternalResolver. An erasure continues only after its entry is durable.
func (l *erasureList) Answer(q *entity.PendingAsk, done func()) {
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
func (l *erasureList) Warning() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failure == nil {
		return nil
	}
	return fmt.Errorf("%s cannot be updated, so erasures are paused and a restore could bring back erased users; check the "+
		"log, then run kith backup to retry", datadir.ErasedFile)
}

// add durably records an erasure and replicates it to the other nodes.
func (l *erasureList) add(t entity.Tenant, req *pb.RecordErasureRequest) error {
	tenant, err := l.tenant(t)
	if err != nil {
		return l.report(err)
	}
	line := datadir.Erasure{At: req.At, User: req.User, Tenant: tenant, ClaimedAt: req.ClaimedAt, Store: storeID(l.db)}
	if _, ok := l.written.Load(line); ok {
		return nil
	}
	if err = l.update(line); err == nil {
		l.purger.noteErasure()
		err = l.toOthers([]datadir.Erasure{line})
	}
	if err == nil {
		l.written.Store(line, true)
	}
	return err
}

// addFromPeer merges entries received from another node.
func (l *erasureList) addFromPeer(lines []datadir.Erasure) error {
	before := l.merge(nil)
	after := l.merge(lines)
	if len(after.people) > len(before.people) {
		l.purger.noteErasure()
	}
	return cmp.Or(after.unread, after.unwritten)
}

// sendToPeers sends the whole list to the other nodes, which may have missed entries while offline.
func (l *erasureList) sendToPeers() error {
	list := l.merge(nil)
	if list.unread != nil || len(list.people) == 0 {
		return list.unread
	}
	return l.toOthers(list.people)
}

// tenant returns the name under which a tenant's users are listed.
func (l *erasureList) tenant(number entity.Tenant) (string, error) {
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

// storeID returns the ID of a store and its backups. It distinguishes stores that share a backup
// directory.
func storeID(db *storage.DB) string {
	secret := db.Secret()
	return datadir.Fingerprint(secret[:])
}

// update merges lines with all copies of the list and waits until the result is written.
func (l *erasureList) update(lines ...datadir.Erasure) error {
	done := l.merge(lines)
	return cmp.Or(done.unread, done.unwritten)
}

// erasureWriteResult is the result of writing the erasure list.
type erasureWriteResult struct {
	people            []datadir.Erasure // the complete list
	unread, unwritten error
}

func (l *erasureList) merge(lines []datadir.Erasure) erasureWriteResult {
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

func (l *erasureList) writeAll() {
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
func (l *erasureList) write(lines []datadir.Erasure) erasureWriteResult {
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
func (l *erasureList) syncBucket(people []datadir.Erasure, starting bool) []datadir.Erasure {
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
func (l *erasureList) replace(people []datadir.Erasure, starting bool, unreadable error) error {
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
func (l *erasureList) report(err error) error {
	if err != nil {
		l.log.Error("failed to write the erasure list", "error", err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failure = err
	return err
}

// reapplyErasures deletes listed tenants and users that still exist because the store was restored from an
// earlier state, and waits until the users' data is gone. Cluster members use finishRollback instead.
func (n *Node) reapplyErasures() error {
	defer n.Erasures.applied.Store(true)
	n.Erasures.recheckBucket.Store(true)
	list := n.Erasures.merge(nil)
	if list.unread != nil || n.Host.Clustered() { // Write errors are only logged, so that the server can start on a full disk.
		return list.unread
	}
	settled := n.Host.Leading().Settled
	if err := n.repeatRevocations(settled); err != nil {
		return err
	}
	return n.reapply(list.people, settled, finishFor)
}

// reapply erases the listed tenants and users again, and waits until settled returns true. If all erasures
// had already begun, it waits at most for timeout.
func (n *Node) reapply(list []datadir.Erasure, settled func() bool, timeout time.Duration) error {
	if err := n.reapplyTenantDeletions(list); err != nil {
		return err
	}
	store := n.StoreID()
	begun := 0
	for _, e := range list {
		tenant, ok := e.StoredTenant()
		if !ok {
			tenant, ok = n.Host.Tenant(e.Tenant)
		}
		if !ok || !e.AppliesTo(store) {
			continue // The user is not served by this server.
		}
		if n.Host.Policy(tenant) == nil {
			n.Erasures.skipped.Store(tenant, true)
			continue
		}
		reply, err := n.CallAs(entity.Caller{Tenant: tenant, Number: e.User}, "Accounts.Erase", &pb.EraseAccountRequest{Before: e.At, ClaimedAt: e.ClaimedAt})
		switch {
		case err != nil && entity.Public(err).Code == entity.Damaged:
			n.Log.Error("cannot reapply an erasure because the store is damaged; a restored store may expose the user's messages",
				"tenant", e.Tenant, "user", e.User)
		case err != nil:
			return fmt.Errorf("erase user %d of %s again: %w", e.User, e.Tenant, err)
		case reply.(*pb.EraseAccountResponse).Begun:
			begun++
		}
	}
	if begun == 0 {
		for since := time.Now(); len(list) > 0 && !settled() && time.Since(since) < timeout; {
			time.Sleep(settleEvery)
		}
		return nil
	}
	n.Log.Info("reapplying erasures to the restored store before serving", "users", begun)
	waitUntilIdle(settled, settleFor, n.Log)
	return nil
}

// settleEvery is how often startup polls for pending work, and settleFor is how long it waits before
// logging an error. Erasing hundreds of users takes seconds, but a backup may contain other pending work.
const (
	settleEvery = 10 * time.Millisecond
	settleFor   = 5 * time.Minute
)

// finishFor limits how long startup waits for erasures interrupted by a shutdown or backup. It is short
// because these cannot be distinguished from other pending work, which may be stuck.
const finishFor = 3 * time.Second

// waitUntilIdle blocks until settled returns true, logging an error every waitTimeout. Serving any earlier
// could expose erased users' messages.
func waitUntilIdle(settled func() bool, waitTimeout time.Duration, log *slog.Logger) {
	for since := time.Now(); !settled(); time.Sleep(settleEvery) {
		if time.Since(since) >= waitTimeout {
			log.Error("startup is blocked by pending work from the backup; check earlier log lines for errors")
			since = time.Now()
		}
	}
}

// CallAs calls an internal method of a user's entity.
func (n *Node) CallAs(who entity.Caller, method string, req entity.Message) (proto.Message, error) {
	return n.CallOn(who.Ref(), who, method, req)
}

// CallOn calls an internal method of any entity.
func (n *Node) CallOn(to entity.Ref, who entity.Caller, method string, req entity.Message) (proto.Message, error) {
	return n.Host.Await(&entity.Call{Method: n.Host.Registry.ByName(method), To: to, Caller: who, Req: req})
}

const (
	// Erase polls for completion every eraseEvery, for at most eraseFor.
	eraseEvery = 20 * time.Millisecond
	eraseFor   = time.Minute
)

// Erase implements adminapi.Admin.
func (o Operator) Erase(tenant, user string) (adminapi.EraseResult, error) {
	who, err := o.Person(tenant, user)
	if err != nil {
		return adminapi.EraseResult{}, err
	}
	if _, err := o.CallAs(who, "Accounts.Erase", &pb.EraseAccountRequest{}); err != nil {
		return adminapi.EraseResult{}, err
	}
	o.Log.Info("operator is erasing a user")
	for began := time.Now(); time.Since(began) < eraseFor; time.Sleep(eraseEvery) {
		reply, err := o.CallAs(who, "Accounts.ErasureStatus", &pb.ErasureStatusRequest{})
		if err != nil {
			return adminapi.EraseResult{}, err
		}
		if far := reply.(*pb.ErasureStatusResponse); far.Done {
			return adminapi.EraseResult{User: user, At: time.UnixMilli(far.ErasedAt).UTC(), Places: int(far.Places)}, nil
		}
	}
	return adminapi.EraseResult{}, errErasureStillRunning
}

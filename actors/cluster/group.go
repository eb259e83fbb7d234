package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc"

	"kith.example/actors/cluster/raft"
	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/storage"
)

// group holds the state that a Node needs only as a member of a cluster.
type group struct {
	*Node
	identity   *identity
	started    time.Time
	transport  *transport
	server     *grpc.Server
	listener   *peerListener
	logStore   *storage.DB
	entries    *raft.Log
	member     *raft.Member
	machine    stateMachine
	router     router
	commitWait prometheus.Histogram
	sets       *setRouter

	publishedMembership *membership                  // as of the last published entry; owned by the publisher goroutine
	tellReceiver        atomic.Pointer[tellReceiver] // nil unless this node runs the entities

	toPublisher chan publishJob
	waitingJobs atomic.Int64  // publish jobs waiting for an entry to be applied
	changed     chan struct{} // signaled when the Raft status changes
	term        atomic.Pointer[term]
	fileSync    atomic.Pointer[fileSync] // the latest file sync requested by this node
	changeMu    sync.Mutex               // held by the leader while it changes the membership or the tenants

	proposing sync.RWMutex // shared by proposals; a global snapshot locks it to pause them

	peersMu    sync.Mutex // serializes updates to peers
	peers      atomic.Pointer[map[uint64]*peer]
	heartbeat  atomic.Pointer[Heartbeat]
	comparison comparison
	copies     atomic.Int64 // number of snapshots being sent
	retainedAt atomic.Int64 // time of the last retainLog, relative to started

	localSeats presenceSet // this node's room occupants
	gateways   gatewayPeers
	feeds      feeds

	lastContact          atomic.Int64 // last confirmed leader contact, relative to started
	hadContact, isolated atomic.Bool  // has ever reached a leader; has had no contact for downTimeout
	confirming, failed   atomic.Bool
	lowDisks             atomic.Bool // see quorumLacksSpace
	leaders              atomic.Uint64
	foreignClusterSeen   atomic.Pointer[time.Time] // time of the last request with this cluster's key but a different cluster ID

	ctx       context.Context
	cancel    context.CancelFunc
	runningMu sync.Mutex // serializes enter with cancel
	running   sync.WaitGroup
}

// ErrBehind stops a node that needs a snapshot of the store. The node fetches the snapshot on its next
// start.
var ErrBehind = raft.ErrBehind

const (
	// pollInterval is the polling period for short waits.
	pollInterval = 10 * time.Millisecond
	// maxUnpublished limits the entries that have been applied but not yet published to sessions. At the
	// limit, the apply loop blocks.
	maxUnpublished = 64
	// Descriptors estimates the file descriptors that a member needs for its connections and the Raft log.
	Descriptors = 2*maxNodeConnections + maxGatewayConnections + maxUnauthenticated + logFiles
)

// ownIdentity returns the identity of this node, or nil if it is a single server.
func (n *Node) ownIdentity() (*identity, error) {
	c, err := n.Folders.readIdentity()
	if err != nil {
		return nil, err
	}
	r, _, err := readMembership(n.DB, n.DB.Incarnation())
	shards, _ := StoredShards(n.DB) // It reads the same row.
	switch {
	case err != nil:
		return nil, err
	case r == nil && shards != entity.AllShards:
		return nil, fmt.Errorf("the store is a copy that has only shards %s; use kith restore --replica-set", shards)
	case c == nil && r != nil:
		return nil, unusableFolder(n.Folders.own("") + " is missing")
	case c == nil || c.Cluster == 0:
		return nil, nil
	case c.Cluster != n.DB.Incarnation():
		return nil, unusableFolder("the store was copied or restored and may be missing acknowledged writes")
	case r == nil: // Bootstrap was interrupted before any node was invited.
		return nil, os.RemoveAll(n.Folders.own(""))
	case r.Contract > entity.Contract:
		return nil, fmt.Errorf("the cluster was upgraded to contract %d, but this version of kith supports only %d; upgrade this node",
			r.Contract, entity.Contract)
	case r.Region != "" && n.Settings.Region != "" && r.Region != n.Settings.Region: // A rolling restart can set or remove the region.
		return nil, errNodeRegionMismatch.With(n.Settings.Region, r.Region)
	}
	return c, nil
}

func (n *Node) openMember(c *identity, cfg host.Config) error {
	g, err := n.startGroup(c, nil)
	if err != nil {
		return err
	}
	cfg.Contract = func() uint32 { return g.machine.membership.Load().Contract }
	if err = n.DB.RaiseContract(cfg.Contract()); err == nil {
		err = g.numberTenants(cfg.RetentionHashes())
	}
	if err == nil {
		g.machine.mu.Lock()
		shards := g.machine.membership.Load().Shards
		cfg.InitialOwnership = host.Ownership{Map: entity.ShardMap(0).With(shards), Set: shards.First}
		if n.Reader, err = host.Open(cfg); err == nil {
			g.serve()
		}
		g.machine.mu.Unlock()
	}
	if err != nil {
		return errors.Join(err, g.stop())
	}
	return nil
}

// startGroup starts the Raft member and the peer streams. If found is not nil, it is called to bootstrap
// the store once the listener and the log are open.
func (n *Node) startGroup(c *identity, found func(addr string) error) (g *group, err error) {
	previous := c.Listen
	c.Listen = cmp.Or(n.Settings.Listen, previous)
	listener, err := listenForPeers(c.Listen, previous)
	if err != nil {
		return nil, errClusterListenFailed.With(err)
	}
	if strings.HasSuffix(c.Listen, ":0") {
		c.Listen = listener.Addr().String()
	}
	g = &group{Node: n, identity: c, started: time.Now(), toPublisher: make(chan publishJob, maxUnpublished), changed: make(chan struct{}, 1)}
	if g.logStore, g.entries, err = n.Folders.openLog(c, n.Log); err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	if err = g.startMember(found); err != nil {
		return nil, errors.Join(err, listener.Close(), g.logStore.Close())
	}
	g.listener = newPeerListener(listener, g.roleOf)
	g.server = g.newServer()
	g.sets = g.newSetRouter()
	g.updateHeartbeat()
	n.group.Store(g)
	n.DB.CountFsyncsOf(g.logStore)
	g.watchLocalPresence()
	g.syncPeers(g.machine.membership.Load())
	g.spawn(func() { _ = g.server.Serve(g.listener) }) // Returns when stop stops the server.
	g.spawn(func() { g.member.Run(g.ctx) })
	g.spawn(func() { g.runHeartbeats(g.ctx) })
	return g, nil
}

func (g *group) startMember(found func(addr string) error) (err error) {
	if g.identity.Log != g.logStore.Incarnation() {
		return unusableFolder("the Raft log was copied or restored and may be missing acknowledged writes")
	}
	if g.transport, err = newTransport(g.identity.Key); err != nil {
		return err
	}
	g.transport.cluster = g.identity.Cluster
	g.transport.id = g.identity.ID
	g.transport.addr = cmp.Or(g.Settings.Advertise, g.identity.Listen)
	if err = errors.Join(g.Folders.writeIdentity(g.identity), os.RemoveAll(g.Folders.own("copies"))); err == nil && found != nil {
		err = found(g.transport.addr)
	}
	r, applied, readErr := readMembership(g.DB, g.identity.Cluster)
	if err = errors.Join(err, readErr); err != nil {
		return err
	}
	g.router.id = newID()
	g.commitWait = newCommitWait()
	g.machine.db = g.DB
	g.machine.id = g.identity.ID
	g.machine.router = g.router.id
	g.machine.applied = g.applied
	g.machine.signOuts.signedOut = g.Sessions.SignedOutDevices
	g.machine.membership.Store(r)
	if r.Sets != nil { // Sessions outlast an outage of this set, so their feeds must be able to resume.
		g.retainLog()
	}
	g.peers.Store(&map[uint64]*peer{})
	g.ctx, g.cancel = context.WithCancel(context.Background())
	g.member, err = raft.Start(raft.Config{
		ID: g.identity.ID, Log: g.entries, Machine: &g.machine, Applied: applied, Voters: r.ids(true), Learners: r.ids(false), Send: g.send, Fail: g.fail,
		Group: g.machine.Group(),
		Changed: func() {
			select {
			case g.changed <- struct{}{}:
			default: // A wakeup is already pending.
			}
		},
	})
	if errors.Is(err, ErrBehind) {
		return errors.Join(err, g.noteBehind())
	}
	return err
}

// serve starts publishing applied entries to sessions. The caller must hold g.machine.mu.
func (g *group) serve() {
	g.machine.replica = g.Replica
	_, applied, _ := readMembership(g.DB, g.identity.Cluster) // These rows were validated at startup.
	c := &publisher{deliver: g.deliver, router: &g.router, index: applied.Index}
	g.router.seen.Store(applied.Index)
	g.sets.publishMu.Lock()
	g.publishMembership(g.machine.membership.Load(), 0)
	g.sets.publishMu.Unlock()
	g.spawn(func() {
		for {
			select {
			case <-g.ctx.Done():
				return
			case e := <-g.toPublisher:
				c.take(e)
				g.waitingJobs.Store(int64(len(c.waiting)))
			}
		}
	})
}

// deliver publishes an entry to the subscribed gateways and the local sessions.
func (g *group) deliver(index uint64, e *entry) {
	g.feeds.each(func(s *subscription) { s.publish(index, e) })
	g.sets.publishMu.Lock()
	defer g.sets.publishMu.Unlock()
	g.Replica.Publish(&e.results)
	if e.membership != nil {
		g.publishMembership(e.membership, index)
	}
}

// publishMembership routes calls by the membership as of a log index. See setRouter.followSplits.
func (g *group) publishMembership(r *membership, index uint64) {
	g.publishedMembership = r
	g.sets.followSplits(r.Shards.First, r.Sets, index)
}

// setID returns the ID of this node's replica set.
func (g *group) setID() uint16 { return g.machine.membership.Load().Shards.First }

func (g *group) begin() {
	g.lastContact.Store(int64(time.Since(g.started)))
	g.spawn(func() { g.runRoles(g.ctx) })
}

// applied is called by the state machine after it applies an entry.
func (g *group) applied(index uint64, e *entry) {
	if e.membership != nil {
		g.syncPeers(e.membership)
		g.listener.closeOutdated()
		switch before, after := e.replaced, e.membership; {
		case before.Shards != after.Shards:
			g.splitApplied(before.Shards, after.Shards)
		case before.Split != nil && after.Split == nil:
			g.Log.Info("split finished", "shards", after.Shards.String())
			g.spawn(g.OnShardsDeleted)
		}
	}
	if e.compare != nil {
		g.startChecksum(index, e.compare)
	}
	if g.machine.replica != nil {
		g.enqueue(publishJob{index: index, entry: e})
	}
}

// afterEntry runs do on the publisher goroutine once the entry at index has been published.
func (g *group) afterEntry(index uint64, do func()) { g.enqueue(publishJob{index: index, do: do}) }

func (g *group) enqueue(e publishJob) {
	select {
	case g.toPublisher <- e:
	case <-g.ctx.Done():
	}
}

// enter increments g.running. It returns false instead if the group has stopped.
func (g *group) enter() bool {
	g.runningMu.Lock()
	defer g.runningMu.Unlock()
	if g.ctx.Err() != nil {
		return false
	}
	g.running.Add(1)
	return true
}

// spawn runs work in a goroutine that stop waits for. It does nothing if the group has stopped.
func (g *group) spawn(work func()) {
	if g.enter() {
		go func() {
			defer g.running.Done()
			work()
		}()
	}
}

// fail shuts the node down with err. Only the first call has an effect.
func (g *group) fail(err error) {
	if g.failed.Swap(true) || !g.enter() {
		return
	}
	go func() { // Use a short-lived goroutine, because the caller may hold Raft's lock.
		g.member.Stop()
		switch {
		case errors.Is(err, ErrBehind):
			err = errors.Join(err, g.noteBehind())
		case errors.Is(err, raft.ErrRolledBack):
			err = unusableFolder("the node was rolled back to an earlier state and is missing acknowledged writes")
		}
		g.running.Done() // stop waits for the writes above, but not for Fail, which may block.
		g.Fail(err)
	}()
}

// noteBehind records in the identity file that the next start must fetch a snapshot.
func (g *group) noteBehind() error {
	c := *g.identity
	for _, p := range *g.peers.Load() {
		c.Fetch = append(c.Fetch, *p.addr.Load())
	}
	for _, m := range g.machine.membership.Load().Members {
		if m.ID != c.ID && g.peer(m.ID) == nil {
			c.Fetch = append(c.Fetch, m.Addr)
		}
	}
	_, applied, err := readMembership(g.DB, c.Cluster)
	c.After = max(applied.Index+1, g.entries.LastTrimmed().Index)
	return errors.Join(err, g.Folders.writeIdentity(&c))
}

func (g *group) stop() error {
	g.router.refuse(true)
	g.runningMu.Lock()
	g.cancel()
	g.runningMu.Unlock()
	g.member.Stop()
	g.server.Stop()
	g.running.Wait()
	g.transport.close()
	return errors.Join(g.DB.Sync(), g.logStore.Close())
}

// purgeWait is how long a purge waits for peers to apply the entries that it is about to remove.
const purgeWait = 10 * time.Second

// PurgeLog removes all applied entries from the Raft log's files, because they may contain data that has
// since been deleted. It fails if a peer still needs the entries. If must is true, it removes them anyway,
// and that peer will need a snapshot.
func (n *Node) PurgeLog(ctx context.Context, must bool) error {
	g := n.group.Load()
	if g == nil {
		return nil
	}
	through := g.member.Status().Applied.Index
	if g.machine.membership.Load().Split != nil {
		return errors.New("an unfinished split still needs the Raft log")
	}
	for end := time.Now().Add(cmp.Or(n.Settings.PurgeWait, purgeWait)); g.appliedByAll() < through && time.Now().Before(end) && sleep(ctx, heartbeatInterval); {
	}
	if g.appliedByAll() < through && !must {
		return errors.New("an unreachable node still needs the Raft log; it is retained until the next scheduled purge")
	}
	for g.member.Trim(through); g.entries.LastTrimmed().Index < through; {
		if !sleep(ctx, pollInterval) {
			return ctx.Err()
		}
	}
	return g.logStore.Purge(ctx)
}

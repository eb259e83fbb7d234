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

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/feed"
	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/nodedir"
	"kith.example/actors/cluster/peers"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/cluster/replica"
	"kith.example/actors/cluster/sets"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/storage"
)

// group holds the state that a Node needs only as a member of a cluster.
type group struct {
	*Node
	*transport.Scope

	identity   *nodedir.Identity
	started    time.Time
	transport  *transport.Client
	server     *grpc.Server
	listener   *transport.Listener
	logStore   *storage.DB
	entries    *raft.Log
	member     *raft.Member
	machine    replica.StateMachine
	router     replica.Router
	commitWait prometheus.Histogram
	local      *replica.Local
	sets       *sets.Router

	publishedMembership *membership.State                 // as of the last published entry; owned by the publisher goroutine
	tellReceiver        atomic.Pointer[sets.TellReceiver] // nil unless this node runs the entities

	joins       chan struct{} // semaphore for join requests
	toPublisher chan replica.PublishJob
	waitingJobs atomic.Int64  // publish jobs waiting for an entry to be applied
	changed     chan struct{} // signaled when the Raft status changes
	term        atomic.Pointer[term]
	fileSync    atomic.Pointer[fileSync] // the latest file sync requested by this node
	changeMu    sync.Mutex               // held by the leader while it changes the membership or the tenants

	proposing sync.RWMutex // shared by proposals; a global snapshot locks it to pause them

	peers      *peers.Table
	heartbeat  atomic.Pointer[gossip.Heartbeat]
	comparison comparison
	copies     atomic.Int64 // number of snapshots being sent
	retainedAt atomic.Int64 // time of the last retainLog, relative to started

	localSeats gossip.PresenceSet // this node's room occupants
	presence   *gossip.Receiver
	feeds      *feed.Server

	lastContact          atomic.Int64 // last confirmed leader contact, relative to started
	hadContact, isolated atomic.Bool  // has ever reached a leader; has had no contact for gossip.DownTimeout
	confirming, failed   atomic.Bool
	lowDisks             atomic.Bool // see quorumLacksSpace
	leaders              atomic.Uint64
	foreignClusterSeen   atomic.Pointer[time.Time] // time of the last request with this cluster's key but a different cluster ID

}

// ErrBehind stops a node that needs a snapshot of the store. The node fetches the snapshot on its next
// start.
var ErrBehind = raft.ErrBehind

const (
	// maxUnpublished limits the entries that have been applied but not yet published to sessions. At the
	// limit, the apply loop blocks.
	maxUnpublished = 64
	// Descriptors estimates the file descriptors that a member needs for its connections and the Raft log.
	Descriptors = transport.Descriptors + nodedir.LogFiles
)

// ownIdentity returns the identity of this node, or nil if it is a single server.
func (n *Node) ownIdentity() (*nodedir.Identity, error) {
	c, err := n.Folders.ReadIdentity()
	if err != nil {
		return nil, err
	}
	r, _, err := membership.Read(n.DB, n.DB.Incarnation())
	shards, _ := nodedir.StoredShards(n.DB) // It reads the same row.
	switch {
	case err != nil:
		return nil, err
	case r == nil && shards != entity.AllShards:
		return nil, fmt.Errorf("the store is a copy that has only shards %s; use kith restore --replica-set", shards)
	case c == nil && r != nil:
		return nil, nodedir.UnusableFolder(n.Folders.Path("") + " is missing")
	case c == nil || c.Cluster == 0:
		return nil, nil
	case c.Cluster != n.DB.Incarnation():
		return nil, nodedir.UnusableFolder("the store was copied or restored and may be missing acknowledged writes")
	case r == nil: // Bootstrap was interrupted before any node was invited.
		return nil, os.RemoveAll(n.Folders.Path(""))
	case r.Contract > entity.Contract:
		return nil, fmt.Errorf("the cluster was upgraded to contract %d, but this version of kith supports only %d; upgrade this node",
			r.Contract, entity.Contract)
	case r.Region != "" && n.Settings.Region != "" && r.Region != n.Settings.Region: // A rolling restart can set or remove the region.
		return nil, errNodeRegionMismatch.With(n.Settings.Region, r.Region)
	}
	return c, nil
}

func (n *Node) openMember(c *nodedir.Identity, cfg host.Config) error {
	g, err := n.startGroup(c, nil)
	if err != nil {
		return err
	}
	cfg.Contract = g.contract
	if err = n.DB.RaiseContract(cfg.Contract()); err == nil {
		err = g.numberTenants(cfg.RetentionHashes())
	}
	if err == nil {
		g.machine.Mu.Lock()
		shards := g.machine.Membership.Load().Shards
		cfg.InitialOwnership = host.Ownership{Map: entity.ShardMap(0).With(shards), Set: shards.First}
		if n.Reader, err = host.Open(cfg); err == nil {
			g.local.Reader = n.Reader
			g.serve()
		}
		g.machine.Mu.Unlock()
	}
	if err != nil {
		return errors.Join(err, g.stop())
	}
	return nil
}

// startGroup starts the Raft member and the peer streams. If found is not nil, it is called to bootstrap
// the store once the listener and the log are open.
func (n *Node) startGroup(c *nodedir.Identity, found func(addr string) error) (g *group, err error) {
	previous := c.Listen
	c.Listen = cmp.Or(n.Settings.Listen, previous)
	listener, err := transport.Listen(c.Listen, previous)
	if err != nil {
		return nil, errClusterListenFailed.With(err)
	}
	if strings.HasSuffix(c.Listen, ":0") {
		c.Listen = listener.Addr().String()
	}
	g = &group{Node: n, identity: c, started: time.Now(), toPublisher: make(chan replica.PublishJob, maxUnpublished), changed: make(chan struct{}, 1)}
	g.joins = make(chan struct{}, maxPendingJoins)
	if g.logStore, g.entries, err = n.Folders.OpenLog(c, n.Log); err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	if err = g.startMember(found); err != nil {
		return nil, errors.Join(err, listener.Close(), g.logStore.Close())
	}
	g.listener = transport.NewListener(listener, g.roleOf)
	g.server = transport.NewServer(g.transport, g.Scope, g.admitCall)
	clusterpb.RegisterClusterServer(g.server, service{group: g})
	n.handlers.Register(g.server)
	g.local = &replica.Local{Reader: n.Reader, Router: &g.router, Machine: &g.machine, ReadIndex: n.readIndex}
	g.sets = g.newSetRouter()
	g.feeds = g.newFeedServer()
	g.updateHeartbeat()
	n.group.Store(g)
	n.DB.CountFsyncsOf(g.logStore)
	g.watchLocalPresence()
	g.peers.Sync(g.machine.Membership.Load())
	g.Spawn(func() { _ = g.server.Serve(g.listener) }) // Returns when stop stops the server.
	g.Spawn(func() { g.member.Run(g.Ctx) })
	g.Spawn(func() { g.runHeartbeats(g.Ctx) })
	return g, nil
}

func (g *group) startMember(found func(addr string) error) (err error) {
	if g.identity.Log != g.logStore.Incarnation() {
		return nodedir.UnusableFolder("the Raft log was copied or restored and may be missing acknowledged writes")
	}
	if g.transport, err = transport.NewClient(g.identity.Key); err != nil {
		return err
	}
	g.transport.Cluster = g.identity.Cluster
	g.transport.ID = g.identity.ID
	g.transport.Contract = g.contract
	g.transport.Addr = cmp.Or(g.Settings.Advertise, g.identity.Listen)
	if err = errors.Join(g.Folders.WriteIdentity(g.identity), os.RemoveAll(g.Folders.Path("copies"))); err == nil && found != nil {
		err = found(g.transport.Addr)
	}
	r, applied, readErr := membership.Read(g.DB, g.identity.Cluster)
	if err = errors.Join(err, readErr); err != nil {
		return err
	}
	g.router.ID = membership.NewID()
	g.commitWait = newCommitWait()
	g.machine.DB = g.DB
	g.machine.ID = g.identity.ID
	g.machine.RouterID = g.router.ID
	g.machine.OnApplied = g.applied
	g.machine.SignOuts.SignedOut = g.Sessions.SignedOutDevices
	g.machine.Membership.Store(r)
	if r.Sets != nil { // Sessions outlast an outage of this set, so their feeds must be able to resume.
		g.retainLog()
	}
	g.Scope = transport.NewScope()
	g.presence = &gossip.Receiver{Scope: g.Scope, Shards: g.ownShards, Changed: g.applyPresence}
	g.peers = g.newPeerTable()
	g.member, err = raft.Start(raft.Config{
		ID: g.identity.ID, Log: g.entries, Machine: &g.machine, Applied: applied, Voters: r.IDs(true), Learners: r.IDs(false), Send: g.peers.Send, Fail: g.fail,
		Group: g.machine.Group(),
		Changed: func() {
			select {
			case g.changed <- struct{}{}:
			default: // A wakeup is already pending.
			}
		},
	})
	g.peers.Member = g.member
	if errors.Is(err, ErrBehind) {
		return errors.Join(err, g.noteBehind())
	}
	return err
}

func (g *group) newPeerTable() *peers.Table {
	return &peers.Table{
		Scope:         g.Scope,
		Transport:     g.transport,
		Machine:       &g.machine,
		Presence:      g.presence,
		Seeds:         g.Settings.Join,
		Log:           g.Log,
		HeartbeatFor:  g.heartbeatFor,
		LocalPresence: g.Sessions.LocalPresence,
		Stays:         g.stays,
		Fail:          g.fail,
	}
}

// serve starts publishing applied entries to sessions. The caller must hold g.machine.mu.
func (g *group) serve() {
	g.machine.Replica = g.Replica
	_, applied, _ := membership.Read(g.DB, g.identity.Cluster) // These rows were validated at startup.
	c := &replica.Publisher{Deliver: g.deliver, Router: &g.router, Index: applied.Index}
	g.router.Seen.Store(applied.Index)
	g.sets.PublishMu.Lock()
	g.publishMembership(g.machine.Membership.Load(), 0)
	g.sets.PublishMu.Unlock()
	g.Spawn(func() {
		for {
			select {
			case <-g.Ctx.Done():
				return
			case e := <-g.toPublisher:
				c.Take(e)
				g.waitingJobs.Store(int64(c.WaitingJobs()))
			}
		}
	})
}

// deliver publishes an entry to the subscribed gateways and the local sessions.
func (g *group) deliver(index uint64, e *replica.Entry) {
	g.feeds.PublishEntry(index, e)
	g.sets.PublishMu.Lock()
	defer g.sets.PublishMu.Unlock()
	g.Replica.Publish(&e.Results)
	if e.Membership != nil {
		g.publishMembership(e.Membership, index)
	}
}

// publishMembership routes calls by the membership as of a log index. See sets.Router.FollowSplits.
func (g *group) publishMembership(r *membership.State, index uint64) {
	g.publishedMembership = r
	g.sets.FollowSplits(r.Shards.First, r.Sets, index)
}

// setID returns the ID of this node's replica set.
func (g *group) setID() uint16 { return g.machine.Membership.Load().Shards.First }

func (g *group) ownShards() entity.ShardRange { return g.machine.Membership.Load().Shards }

// contract returns the contract that this node's replica set has reached.
func (g *group) contract() uint32 { return g.machine.Membership.Load().Contract }

func (g *group) begin() {
	g.lastContact.Store(int64(time.Since(g.started)))
	g.Spawn(func() { g.runRoles(g.Ctx) })
}

// applied is called by the state machine after it applies an entry.
func (g *group) applied(index uint64, e *replica.Entry) {
	if e.Membership != nil {
		g.peers.Sync(e.Membership)
		g.listener.CloseOutdated()
		switch before, after := e.Replaced, e.Membership; {
		case before.Shards != after.Shards:
			g.splitApplied(before.Shards, after.Shards)
		case before.Split != nil && after.Split == nil:
			g.Log.Info("split finished", "shards", after.Shards.String())
			g.Spawn(g.OnShardsDeleted)
		}
	}
	if e.Compare != nil {
		g.startChecksum(index, e.Compare)
	}
	if g.machine.Replica != nil {
		g.enqueue(replica.PublishJob{Index: index, Entry: e})
	}
}

// AfterEntry runs do on the publisher goroutine once the entry at index has been published.
func (g *group) afterEntry(index uint64, do func()) {
	g.enqueue(replica.PublishJob{Index: index, Do: do})
}

func (g *group) enqueue(e replica.PublishJob) {
	select {
	case g.toPublisher <- e:
	case <-g.Ctx.Done():
	}
}

// fail shuts the node down with err. Only the first call has an effect.
func (g *group) fail(err error) {
	if g.failed.Swap(true) || !g.Enter() {
		return
	}
	go func() { // Use a short-lived goroutine, because the caller may hold Raft's lock.
		g.member.Stop()
		switch {
		case errors.Is(err, ErrBehind):
			err = errors.Join(err, g.noteBehind())
		case errors.Is(err, raft.ErrRolledBack):
			err = nodedir.UnusableFolder("the node was rolled back to an earlier state and is missing acknowledged writes")
		}
		g.Exit() // stop waits for the writes above, but not for Fail, which may block.
		g.Fail(err)
	}()
}

// noteBehind records in the identity file that the next start must fetch a snapshot.
func (g *group) noteBehind() error {
	c := *g.identity
	for _, p := range g.peers.All() {
		c.Fetch = append(c.Fetch, p.Address().Addr)
	}
	for _, m := range g.machine.Membership.Load().Members {
		if m.ID != c.ID && g.peers.Get(m.ID) == nil {
			c.Fetch = append(c.Fetch, m.Addr)
		}
	}
	_, applied, err := membership.Read(g.DB, c.Cluster)
	c.After = max(applied.Index+1, g.entries.LastTrimmed().Index)
	return errors.Join(err, g.Folders.WriteIdentity(&c))
}

func (g *group) stop() error {
	g.router.Refuse(true)
	g.Cancel()
	g.member.Stop()
	g.server.Stop()
	g.Wait()
	g.transport.Close()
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
	if g.machine.Membership.Load().Split != nil {
		return errors.New("an unfinished split still needs the Raft log")
	}
	for end := time.Now().Add(cmp.Or(n.Settings.PurgeWait, purgeWait)); g.appliedByAll() < through && time.Now().Before(end) && transport.Sleep(ctx, gossip.HeartbeatInterval); {
	}
	if g.appliedByAll() < through && !must {
		return errors.New("an unreachable node still needs the Raft log; it is retained until the next scheduled purge")
	}
	for g.member.Trim(through); g.entries.LastTrimmed().Index < through; {
		if !transport.Sleep(ctx, transport.PollInterval) {
			return ctx.Err()
		}
	}
	return g.logStore.Purge(ctx)
}

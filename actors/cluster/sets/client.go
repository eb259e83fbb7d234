package sets

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/replica"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
)

// A client connects a process to one replica set that it is not a member of. It sends commands to the
// set's leader, and receives their results, events and reads from one node's feed. If either node fails, it
// continues with another one, and the sessions stay connected.
type client struct {
	*Router
	set    uint16 // the set's first shard
	router replica.Router
	reads  pendingReads
	gate   callGate // for the calls of this set's users to other sets

	links    atomic.Pointer[[]*nodeLink]         // copied on write, by run
	members  atomic.Pointer[[]membership.Member] // as last reported by the set or by another one
	feedLink atomic.Pointer[nodeLink]            // of the last subscription; it gets the presence of all users
	wake     chan struct{}                       // makes run check the feed and the leader immediately
	state    atomic.Int32
	revision atomic.Uint64

	// Owned by run.
	leader      leaderStream
	lastContact time.Time // when both the feed and the leader last worked
	lastFeed    time.Time // when the feed last worked

	// Guarded by PublishMu.
	feed      clientFeed
	publisher replica.Publisher
	seats     gossip.PresenceSet // the room occupants of the whole cluster; only on a gateway
	contract  uint32             // of the set, from the last heartbeat of any of its nodes
	skips     bool               // a new feed starts at the end of the log, and then disconnects any sessions
}

// The states of a setClient.
const (
	clientConnecting = iota // calls wait
	clientConnected
	clientIsolated // calls are rejected
)

// newClient returns a client whose feed starts after a log index, or at the end of the log if that is zero.
func newClient(s *Router, set membership.Set, index uint64) *client {
	c := &client{Router: s, set: set.Shards.First, wake: make(chan struct{}, 1), lastContact: time.Now(), lastFeed: time.Now()}
	c.router.ID = membership.NewID()
	c.router.Seen.Store(index)
	c.publisher = replica.Publisher{Deliver: c.deliver, Router: &c.router, Index: index}
	c.links.Store(&[]*nodeLink{})
	c.members.Store(&set.Members)
	return c
}

func (c *client) shards() entity.ShardRange { return c.table.Load().shards.RangeOf(c.set) }
func (c *client) Commands() *replica.Router { return &c.router }
func (c *client) PublishedRevision() uint64 { return c.revision.Load() }

// CheckInterval is how often a client checks its feed and the leader while either does not work. Otherwise each
// heartbeat of the feed causes a check, so that an idle process needs no wake-ups of its own.
const CheckInterval = 100 * time.Millisecond

// heartbeatInterval is the least time between a client's heartbeats, which makes it send one with every fourth check.
// It can be long, because no failover depends on it.
const heartbeatInterval = time.Second - gossip.HeartbeatInterval/2

// run keeps the client connected until ctx is done.
func (c *client) run(ctx context.Context) {
	defer c.gate.release(true, FailUnreachable)
	defer c.reads.refuse(true)
	defer c.router.Refuse(true)
	defer c.leader.stop()
	heartbeats := rate.Sometimes{Interval: heartbeatInterval}
	for woken := false; ; {
		c.updateLinks(ctx)
		c.followLeader(ctx)
		feedWorks := c.checkFeed()
		c.checkContact(feedWorks)
		c.checkGate(feedWorks)
		heartbeats.Do(func() { c.broadcast(c.heartbeat().Message()) })
		wait := CheckInterval
		if woken && feedWorks && c.state.Load() == clientConnected {
			wait = 2 * gossip.HeartbeatInterval
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
			woken = false
		case <-c.wake:
			woken = true
		}
	}
}

func (c *client) checkNow() {
	select {
	case c.wake <- struct{}{}:
	default: // A wakeup is already pending.
	}
}

func (c *client) heartbeat() *gossip.Heartbeat {
	h := c.OwnHeartbeat()
	c.PublishMu.Lock()
	defer c.PublishMu.Unlock()
	h.SetContract = c.contract
	h.Applied = c.resumeIndex()
	if c.feed.link != nil {
		h.Feed = c.feed.link.name()
	}
	return h
}

// leaderStream is the goroutine that sends a client's commands to the leader of one term.
type leaderStream struct {
	link *nodeLink // nil if no leader is known
	term uint64
	end  context.CancelFunc
	done sync.WaitGroup
}

func (s *leaderStream) stop() {
	if s.link != nil {
		s.end()
		s.done.Wait()
	}
}

// leaderLink returns the node that claims to lead the highest term and its heartbeat, or nil.
func (c *client) leaderLink() (leader *nodeLink, heartbeat *gossip.Heartbeat) {
	for _, l := range *c.links.Load() {
		if h := l.heartbeat.Load(); h != nil && h.Leader == h.ID && (leader == nil || h.Term > heartbeat.Term) {
			leader = l
			heartbeat = h
		}
	}
	return leader, heartbeat
}

// followLeader directs the commands to the current leader.
func (c *client) followLeader(ctx context.Context) {
	var term uint64
	leader, heartbeat := c.leaderLink()
	if leader != nil {
		term = heartbeat.Term
	}
	s := &c.leader
	if leader == s.link && term == s.term {
		return
	}
	s.stop()
	s.link = leader
	s.term = term
	if leader == nil {
		return
	}
	ctx, s.end = context.WithCancel(ctx)
	s.done.Go(func() {
		for ; ctx.Err() == nil; transport.Sleep(ctx, transport.PollInterval) { // A new leader may not be accepting streams yet.
			replica.SendCommands(transport.WithSet(ctx, c.set), c.Transport.To(transport.Address{Addr: leader.addr}), term, &c.router, c.attach)
		}
	})
}

// attach connects the router to l once the entry at index has been published. See group.attach.
func (c *client) attach(ctx context.Context, index uint64, l replica.LeaderConn) {
	c.PublishMu.Lock()
	defer c.PublishMu.Unlock()
	c.publisher.Take(replica.PublishJob{Index: index, Do: func() { c.router.Attach(l, func() bool { return ctx.Err() != nil }) }})
}

// checkContact disconnects the set's users after gossip.DownTimeout without both a working feed and a leader, because
// their commands would hang and their reads would be stale.
func (c *client) checkContact(feedWorks bool) {
	state := c.state.Load()
	if _, attached, _ := c.router.State(); feedWorks && attached && c.leader.link != nil && c.leader.link.responds(gossip.LivenessTimeout) {
		state = clientConnected
		c.lastContact = time.Now()
	} else if time.Since(c.lastContact) > gossip.DownTimeout {
		state = clientIsolated
	}
	if state == c.state.Load() {
		return
	}
	c.PublishMu.Lock()
	defer c.PublishMu.Unlock()
	cut := state == clientIsolated
	c.router.Refuse(cut)
	c.reads.refuse(cut)
	c.state.Store(state)
	c.skips = cut && c.shards() == entity.AllShards
	if cut {
		c.Log.Error("no contact with a replica set; disconnecting its users", "set", c.set)
		c.Sessions.DisconnectUsers(c.shards())
	} else {
		c.Log.Info("connected to a replica set", "set", c.set)
	}
}

// checkGate holds, releases or fails the calls of the set's users. See signOutDelay.
func (c *client) checkGate(feedWorks bool) {
	switch {
	case c.state.Load() == clientIsolated:
		c.gate.release(false, FailUnreachable)
	case feedWorks:
		c.lastFeed = time.Now()
		c.gate.release(true, c.route)
	case time.Since(c.lastFeed) > signOutDelay:
		c.gate.close()
	}
}

// FailUnreachable fails a call with entity.ErrClusterUnreachable.
func FailUnreachable(_ *entity.Call, done func(entity.Result)) {
	done(entity.Result{Err: entity.ErrClusterUnreachable})
}

// recoverCallback keeps one session's panic from stopping the process. The value may contain the text of a
// message, so only its type is logged.
func (c *client) recoverCallback() {
	if p := recover(); p != nil {
		c.Log.Error("callback panicked", "panic", fmt.Sprintf("%T", p), "stack", string(debug.Stack()))
	}
}

package cluster

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
)

// A setClient connects a process to one replica set that it is not a member of. It sends commands to the
// set's leader, and receives their results, events and reads from one node's feed. If either node fails, it
// continues with another one, and the sessions stay connected.
type setClient struct {
	*setRouter
	set    uint16 // the set's first shard
	router router
	reads  pendingReads
	gate   callGate // for the calls of this set's users to other sets

	links    atomic.Pointer[[]*nodeLink] // copied on write, by run
	members  atomic.Pointer[[]member]    // as last reported by the set or by another one
	feedLink atomic.Pointer[nodeLink]    // of the last subscription; it gets the presence of all users
	wake     chan struct{}               // makes run check the feed and the leader immediately
	state    atomic.Int32
	revision atomic.Uint64

	// Owned by run.
	leader      leaderStream
	lastContact time.Time // when both the feed and the leader last worked
	lastFeed    time.Time // when the feed last worked

	// Guarded by publishMu.
	feed      clientFeed
	publisher publisher
	seats     presenceSet // the room occupants of the whole cluster; only on a gateway
	skips     bool        // a new feed starts at the end of the log, and then disconnects any sessions
}

// The states of a setClient.
const (
	clientConnecting = iota // calls wait
	clientConnected
	clientIsolated // calls are rejected
)

// newSetClient returns a client whose feed starts after a log index, or at the end of the log if that is zero.
func newSetClient(s *setRouter, set setRecord, index uint64) *setClient {
	c := &setClient{setRouter: s, set: set.Shards.First, wake: make(chan struct{}, 1), lastContact: time.Now(), lastFeed: time.Now()}
	c.router.id = newID()
	c.router.seen.Store(index)
	c.publisher = publisher{deliver: c.deliver, router: &c.router, index: index}
	c.links.Store(&[]*nodeLink{})
	c.members.Store(&set.Members)
	return c
}

func (c *setClient) shards() entity.ShardRange { return c.table.Load().shards.RangeOf(c.set) }
func (c *setClient) commands() *router         { return &c.router }
func (c *setClient) published() uint64         { return c.revision.Load() }

// checkInterval is how often a client checks its feed and the leader.
const checkInterval = 100 * time.Millisecond

// run keeps the client connected until ctx is done.
func (c *setClient) run(ctx context.Context) {
	checks := time.NewTicker(checkInterval)
	heartbeats := time.NewTicker(heartbeatInterval)
	if c.node != nil {
		heartbeats.Reset(otherSetHeartbeatInterval)
	}
	defer checks.Stop()
	defer heartbeats.Stop()
	defer c.gate.release(true, failUnreachable)
	defer c.reads.refuse(true)
	defer c.router.refuse(true)
	defer c.leader.stop()
	for {
		c.updateLinks(ctx)
		c.followLeader(ctx)
		feedWorks := c.checkFeed()
		c.checkContact(feedWorks)
		c.checkGate(feedWorks)
		select {
		case <-ctx.Done():
			return
		case <-heartbeats.C:
			c.broadcast(c.heartbeat().message())
		case <-checks.C:
		case <-c.wake:
		}
	}
}

func (c *setClient) checkNow() {
	select {
	case c.wake <- struct{}{}:
	default: // A wakeup is already pending.
	}
}

func (c *setClient) heartbeat() *Heartbeat {
	h := c.ownHeartbeat()
	h.ListsOnSubscribe = true
	c.publishMu.Lock()
	defer c.publishMu.Unlock()
	h.Applied = c.resumeIndex()
	if c.feed.link != nil {
		h.Feed = c.feed.link.name()
	}
	return h
}

// leaderStream is the goroutine that sends a setClient's commands to the leader of one term.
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
func (c *setClient) leaderLink() (leader *nodeLink, heartbeat *Heartbeat) {
	for _, l := range *c.links.Load() {
		if h := l.heartbeat.Load(); h != nil && h.Leader == h.ID && (leader == nil || h.Term > heartbeat.Term) {
			leader = l
			heartbeat = h
		}
	}
	return leader, heartbeat
}

// followLeader directs the commands to the current leader.
func (c *setClient) followLeader(ctx context.Context) {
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
		for ; ctx.Err() == nil; sleep(ctx, pollInterval) { // A new leader may not be accepting streams yet.
			sendCommands(withSet(ctx, c.set), c.transport.client(address{addr: leader.addr}), term, &c.router, c.attach)
		}
	})
}

// attach connects the router to l once the entry at index has been published. See group.attach.
func (c *setClient) attach(ctx context.Context, index uint64, l leaderConn) {
	c.publishMu.Lock()
	defer c.publishMu.Unlock()
	c.publisher.take(publishJob{index: index, do: func() { c.router.attach(l, func() bool { return ctx.Err() != nil }) }})
}

// checkContact disconnects the set's users after downTimeout without both a working feed and a leader, because
// their commands would hang and their reads would be stale.
func (c *setClient) checkContact(feedWorks bool) {
	state := c.state.Load()
	if _, attached, _ := c.router.state(); feedWorks && attached && c.leader.link != nil && c.leader.link.responds(livenessTimeout) {
		state = clientConnected
		c.lastContact = time.Now()
	} else if time.Since(c.lastContact) > downTimeout {
		state = clientIsolated
	}
	if state == c.state.Load() {
		return
	}
	c.publishMu.Lock()
	defer c.publishMu.Unlock()
	cut := state == clientIsolated
	c.router.refuse(cut)
	c.reads.refuse(cut)
	c.state.Store(state)
	c.skips = cut && c.shards() == entity.AllShards
	if cut {
		c.log.Error("no contact with a replica set; disconnecting its users", "set", c.set)
		c.sessions.DisconnectUsers(c.shards())
	} else {
		c.log.Info("connected to a replica set", "set", c.set)
	}
}

// checkGate holds, releases or fails the calls of the set's users. See signOutDelay.
func (c *setClient) checkGate(feedWorks bool) {
	switch {
	case c.state.Load() == clientIsolated:
		c.gate.release(false, failUnreachable)
	case feedWorks:
		c.lastFeed = time.Now()
		c.gate.release(true, c.route)
	case time.Since(c.lastFeed) > signOutDelay:
		c.gate.close()
	}
}

func failUnreachable(_ *entity.Call, done func(entity.Result)) {
	done(entity.Result{Err: entity.ErrClusterUnreachable})
}

// recoverCallback keeps one session's panic from stopping the process. The value may contain the text of a
// message, so only its type is logged.
func (c *setClient) recoverCallback() {
	if p := recover(); p != nil {
		c.log.Error("callback panicked", "panic", fmt.Sprintf("%T", p), "stack", string(debug.Stack()))
	}
}

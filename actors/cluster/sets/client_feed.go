package sets

import (
	"slices"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/replica"
	"kith.example/actors/entity"
)

const (
	// responseTimeout is how long a node may be silent and still count as a better source of the feed.
	responseTimeout = 3 * gossip.HeartbeatInterval
	// feedTimeout is how long a feed may be silent, or stand still while another node is ahead, before the
	// client subscribes elsewhere. A feed may advance only with each heartbeat. An election takes longer.
	feedTimeout = 4 * gossip.HeartbeatInterval
	// stallPenalty is how long a client prefers other nodes after one's feed has stalled.
	stallPenalty = 10 * time.Second
)

// clientFeed is the state of a client's current subscription.
type clientFeed struct {
	link     *nodeLink // nil without a subscription
	id       uint64
	accepted bool // the link's messages belong to this subscription
	live     bool // a commit has arrived
	skipped  bool // the subscription started at the end of the log

	index    uint64    // the published index at the last check
	deadline time.Time // when the feed counts as stalled, unless it advances
}

// checkFeed subscribes to another node if the feed has ended or stalled, or if a better node is available.
// It reports whether the feed keeps up and its node has a leader.
func (c *client) checkFeed() (works bool) {
	c.PublishMu.Lock()
	defer c.PublishMu.Unlock()
	f := &c.feed
	index := c.publisher.Index
	others := slices.DeleteFunc(c.allLinks(), func(l *nodeLink) bool { return l == c.feed.link })
	behind := slices.ContainsFunc(others, func(l *nodeLink) bool {
		h := l.heartbeat.Load()
		return h != nil && h.Applied > index
	})
	advances := f.live && (index > f.index || !behind)
	f.index = index
	switch {
	case f.link == nil:
	case advances && f.link.responds(feedTimeout):
		f.deadline = f.link.lastMessage.Load().Add(feedTimeout)
	case time.Now().After(f.deadline) && slices.ContainsFunc(others, func(l *nodeLink) bool { return l.responds(responseTimeout) }):
		f.link.stalledAt = time.Now() // If no node responds, the client itself is overloaded, and a switch would add work.
	}
	if best := c.bestFeed(); best != nil && best != f.link {
		c.subscribe(best)
		return false // An isolated client must accept no command until the new feed has fixed its starting point.
	}
	return advances && f.link.ready(gossip.LivenessTimeout)
}

// bestFeed returns the node to subscribe to, or nil if none is ready. It spares the leader, which is the
// busiest node. The caller must hold c.PublishMu.
func (c *client) bestFeed() *nodeLink {
	ready := slices.DeleteFunc(c.allLinks(), func(l *nodeLink) bool { return !l.ready(gossip.LivenessTimeout) })
	return preferredLink(ready, c.router.ID, func(l *nodeLink, h *gossip.Heartbeat) int {
		return 4*countTrue(time.Since(l.stalledAt) > stallPenalty) + 2*countTrue(!h.Unfit) + countTrue(h.Leader != h.ID)
	})
}

// subscribe resumes the feed on another link, and resends the pending reads. The caller must hold c.PublishMu.
func (c *client) subscribe(l *nodeLink) {
	previous := c.feed.link
	c.feed = clientFeed{link: l, id: c.subscriptions.Add(1), index: c.publisher.Index, deadline: time.Now().Add(gossip.LivenessTimeout)}
	req := &clusterpb.Subscribe{
		Id:         c.feed.id,
		After:      c.resumeIndex(),
		MinIndex:   max(c.publisher.Index, c.reads.highestIndex()),
		StaleCards: c.gateway != nil,
	}
	c.feed.skipped = req.After == 0
	c.reportOtherUsers(l)
	l.out.Put(&clusterpb.Message{Kind: &clusterpb.Message_Subscribe{Subscribe: req}})
	c.reads.redirect(l)
	if previous != nil { // After redirect, because a node rejects reads without a subscription.
		previous.out.Put(&clusterpb.Message{Kind: &clusterpb.Message_Unsubscribe{Unsubscribe: &clusterpb.Empty{}}})
	}
	c.Log.Info("subscribing to a node's feed", "node", l.name())
}

// reportOtherUsers sends the online users of other replica sets to the node of a new subscription.
func (c *client) reportOtherUsers(l *nodeLink) {
	c.feedLink.Store(l) // Before the list is taken, so that no change is missed.
	if c.shards() == entity.AllShards {
		return
	}
	for _, p := range c.Sessions.LocalPresence() {
		if !gossip.ConcernsSet(p, c.shards()) {
			l.out.Put(clusterpb.PresenceMessage(p))
		}
	}
}

// resumeIndex returns the log index after which the next feed starts, or zero for the end of the log. The
// caller must hold c.PublishMu.
func (c *client) resumeIndex() uint64 {
	if c.skips {
		return 0
	}
	return c.publisher.Index
}

// skipMissedEvents is called if a node cannot resume the feed. Once the client is isolated, no other node has
// resumed it either.
func (c *client) skipMissedEvents() {
	c.PublishMu.Lock()
	defer c.PublishMu.Unlock()
	c.skips = c.state.Load() == clientIsolated
}

// linkClosed ends the subscription on a link whose stream has ended.
func (c *client) linkClosed(l *nodeLink) {
	c.PublishMu.Lock()
	defer c.PublishMu.Unlock()
	l.heartbeat.Store(nil)
	if c.feed.link == l {
		c.feed = clientFeed{}
		c.reads.redirect(nil)
	}
	c.checkNow()
}

// handleBatch processes the messages of a node. It ignores those of an earlier subscription.
func (c *client) handleBatch(l *nodeLink, b *clusterpb.Batch) (err error) {
	c.PublishMu.Lock()
	defer c.PublishMu.Unlock()
	for i := 0; i < len(b.Messages) && err == nil; i++ {
		switch m := b.Messages[i]; {
		case gossip.IsHeartbeat(m):
			err = c.handleHeartbeat(l, m)
		case c.feed.link != l:
		case c.feed.accepted:
			err = c.handleFeedMessage(m)
		case m.GetSubscribed() == c.feed.id:
			c.feed.accepted = true
			c.seats.BeginList()
		}
	}
	if c.feed.link == l {
		c.Sessions.Released()
	}
	return err
}

// handleFeedMessage processes a message of the current subscription. The caller must hold c.PublishMu.
func (c *client) handleFeedMessage(m *clusterpb.Message) error {
	if c.gateway != nil {
		c.gateway.handleGatewayMessage(c, m)
	}
	switch m := m.Kind.(type) {
	case *clusterpb.Message_Commit:
		sets, err := membership.Decode(m.Commit.Sets)
		if err != nil {
			return err
		}
		e := &replica.Entry{Membership: sets}
		if err := e.DecodeOutcomes(m.Commit.Outcomes, c.Registry, c.router.ID); err != nil {
			return err
		}
		if c.feed.skipped && !c.feed.live && c.state.Load() == clientIsolated {
			c.Log.Warn("missed events of a replica set; all clients must reconnect", "set", c.set)
			c.Sessions.DisconnectUsers(entity.AllShards)
		}
		e.Results.Revision = m.Commit.Revision
		c.publisher.Take(replica.PublishJob{Index: m.Commit.Index, Entry: e})
		c.feed.live = true
	case *clusterpb.Message_Signals:
		signals, err := clusterpb.DecodeEvents(c.Registry, m.Signals.Events)
		if err != nil {
			return err
		}
		c.publish(signals)
	case *clusterpb.Message_ReadResult:
		if done := c.reads.take(m.ReadResult); done != nil {
			go func() { // Encoding a reply for a client must not delay events. maxPendingReads limits these goroutines.
				defer c.recoverCallback()
				done(m.ReadResult)
			}()
		}
	case *clusterpb.Message_Presence:
		if p := clusterpb.PresenceFromProto(m.Presence); p.Room == 0 {
			c.Sessions.RefreshCard(entity.User(p.Tenant, p.User))
		}
	case *clusterpb.Message_StaleCards:
		for user := range m.StaleCards.All() {
			c.Sessions.RefreshCard(user)
		}
	case *clusterpb.Message_PresenceComplete: // A new subscription has missed signals and presence changes.
		c.Sessions.SignalsLost()
		c.Sessions.RefreshAllCards()
	case *clusterpb.Message_SignalsLost:
		c.Sessions.SignalsLost()
	}
	return nil
}

// deliver passes a commit's results and events to the sessions. The caller must hold c.PublishMu.
func (c *client) deliver(index uint64, e *replica.Entry) {
	for i := range e.Results.Calls {
		n := &e.Results.Calls[i]
		if n.Done != nil {
			c.reads.whileTellsPending(n.To, n.TellsPending, func() {
				defer c.recoverCallback()
				n.Done(n.Result)
			})
		}
		c.publish(n.Events)
	}
	c.revision.Store(max(c.revision.Load(), e.Results.Revision))
	if e.Membership == nil {
		return
	}
	if c.feed.skipped && !c.feed.live { // Any split happened at an unknown earlier index.
		index = 0
	}
	c.FollowSplits(c.set, e.Membership.Sets, index)
}

func (c *client) publish(events []*entity.Event) {
	for _, e := range events {
		func() {
			defer c.recoverCallback()
			c.Sessions.Published(e)
		}()
	}
}

package cluster

import (
	"slices"
	"time"

	"kith/actors/cluster/clusterpb"
	"kith/actors/entity"
)

const (
	// feedTimeout is how long a feed may be silent, or stand still while another node is ahead, before the
	// gateway subscribes elsewhere. Both can add up, and still take less time than an election.
	feedTimeout = 2 * heartbeatInterval
	// stallPenalty is how long a gateway prefers other nodes after one's feed has stalled.
	stallPenalty = 10 * time.Second
)

// gatewayFeed is the state of a gateway's current subscription.
type gatewayFeed struct {
	link     *nodeLink // nil without a subscription
	id       uint64
	accepted bool // the link's messages belong to this subscription
	live     bool // a commit has arrived

	index    uint64    // the published index at the last check
	deadline time.Time // when the feed counts as stalled, unless it advances
}

// checkFeed subscribes to another node if the feed has ended or stalled, or if a better node is available.
// It reports whether the feed keeps up and its node has a leader.
func (g *Gateway) checkFeed() (works bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	f, index, others := &g.feed, g.publisher.index, slices.DeleteFunc(g.allLinks(), func(l *nodeLink) bool { return l == g.feed.link })
	behind := slices.ContainsFunc(others, func(l *nodeLink) bool { h := l.heartbeat.Load(); return h != nil && h.Applied > index })
	advances := f.live && (index > f.index || !behind)
	switch f.index = index; {
	case f.link == nil:
	case advances && f.link.responds(feedTimeout):
		f.deadline = time.Now().Add(feedTimeout)
	case time.Now().After(f.deadline) && slices.ContainsFunc(others, func(l *nodeLink) bool { return l.responds(feedTimeout) }):
		f.link.stalledAt = time.Now() // If no node responds, the gateway itself is overloaded, and a switch would add work.
	}
	if best := g.bestFeed(); best != nil && best != f.link {
		g.subscribe(best)
		return false // An isolated gateway must accept no command until the new feed has fixed its starting point.
	}
	return advances && f.link.ready(livenessTimeout)
}

// bestFeed returns the node to subscribe to, or nil if none is ready. It spares the leader, which is the
// busiest node. The caller must hold g.mu.
func (g *Gateway) bestFeed() *nodeLink {
	ready := slices.DeleteFunc(g.allLinks(), func(l *nodeLink) bool { return !l.ready(livenessTimeout) })
	return preferredLink(ready, g.router.id, func(l *nodeLink, h *Heartbeat) int {
		return 4*countTrue(time.Since(l.stalledAt) > stallPenalty) + 2*countTrue(!h.Unfit) + countTrue(h.Leader != h.ID)
	})
}

// subscribe resumes the feed on another link, and resends the pending reads. An isolated gateway has no
// sessions and no pending commands, so it skips to the end of the log. The caller must hold g.mu.
func (g *Gateway) subscribe(l *nodeLink) {
	previous := g.feed.link
	g.feed = gatewayFeed{link: l, id: g.switches.Add(1), index: g.publisher.index, deadline: time.Now().Add(livenessTimeout)}
	req := &clusterpb.Subscribe{Id: g.feed.id, After: g.publisher.index, MinIndex: max(g.publisher.index, g.reads.highestIndex())}
	if g.isolated.Load() {
		req.After = 0
	}
	l.out.put(&clusterpb.Message{Kind: &clusterpb.Message_Subscribe{Subscribe: req}})
	g.reads.redirect(l)
	if previous != nil { // After redirect, because a node rejects reads without a subscription.
		previous.out.put(&clusterpb.Message{Kind: &clusterpb.Message_Unsubscribe{Unsubscribe: &clusterpb.Empty{}}})
	}
	g.Log.Info("subscribing to a node's feed", "node", l.name())
}

// linkClosed ends the subscription on a link whose stream has ended.
func (g *Gateway) linkClosed(l *nodeLink) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if l.heartbeat.Store(nil); g.feed.link == l {
		g.feed = gatewayFeed{}
		g.reads.redirect(nil)
	}
	g.checkNow()
}

// handleBatch processes the messages of a node. It ignores those of an earlier subscription.
func (g *Gateway) handleBatch(l *nodeLink, b *clusterpb.Batch) (err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for i := 0; i < len(b.Messages) && err == nil; i++ {
		switch m := b.Messages[i]; {
		case m.GetHeartbeat() != nil:
			err = g.handleHeartbeat(l, m.GetHeartbeat())
		case g.feed.link != l:
		case g.feed.accepted:
			err = g.handleFeedMessage(m)
		case m.GetSubscribed() == g.feed.id:
			g.feed.accepted = true
			g.seats.beginList()
		}
	}
	if g.feed.link == l {
		g.Sessions.Released()
	}
	return err
}

// handleFeedMessage processes a message of the current subscription. The caller must hold g.mu.
func (g *Gateway) handleFeedMessage(m *clusterpb.Message) error {
	switch m := m.Kind.(type) {
	case *clusterpb.Message_Commit:
		e := &entry{}
		if err := e.decodeOutcomes(m.Commit.Outcomes, g.Registry, g.router.id); err != nil {
			return err
		}
		e.results.Revision, g.feed.live = m.Commit.Revision, true
		g.publisher.take(publishJob{index: m.Commit.Index, entry: e})
	case *clusterpb.Message_Signals:
		signals, err := decodeEvents(g.Registry, m.Signals.Events)
		if err != nil {
			return err
		}
		g.publish(signals)
	case *clusterpb.Message_ReadResult:
		if done := g.reads.take(m.ReadResult); done != nil {
			go func() { // Encoding a reply for a client must not delay events. maxPendingReads limits these goroutines.
				defer g.recoverCallback()
				done(m.ReadResult)
			}()
		}
	case *clusterpb.Message_Tenants:
		all := make([]entity.Tenant, len(m.Tenants.Numbers))
		for i, number := range m.Tenants.Numbers {
			all[i] = entity.Tenant(number)
		}
		g.UpdateTenants(m.Tenants.Changed, all)
	case *clusterpb.Message_Presence:
		if c := presenceFromProto(m.Presence); c.Room == 0 {
			g.Sessions.RefreshCard(c.Tenant, c.User)
		} else if g.seats.apply(c) {
			g.Sessions.ApplyRemotePresence(c)
		}
	case *clusterpb.Message_PresenceComplete: // The subscription has caught up, but signals are not in the log.
		g.seats.dropStale(g.Sessions.ApplyRemotePresence)
		g.Sessions.RefreshAllCards()
		g.Sessions.SignalsLost()
	case *clusterpb.Message_SignalsLost:
		g.Sessions.SignalsLost()
	}
	return nil
}

// deliver passes a commit's results and events to the sessions. The caller must hold g.mu.
func (g *Gateway) deliver(_ uint64, e *entry) {
	for i := range e.results.Calls {
		n := &e.results.Calls[i]
		if n.Done != nil {
			g.reads.whileTellsPending(n.To, n.TellsPending, func() {
				defer g.recoverCallback()
				n.Done(n.Result)
			})
		}
		g.publish(n.Events)
	}
	g.revision.Store(max(g.revision.Load(), e.results.Revision))
}

func (g *Gateway) publish(events []*entity.Event) {
	for _, e := range events {
		func() {
			defer g.recoverCallback()
			g.Sessions.Published(e)
		}()
	}
}

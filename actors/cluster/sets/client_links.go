package sets

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/grpc/metadata"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
)

// A nodeLink is a client's connection to the node at one address. It reopens its Feed stream until it is
// removed.
type nodeLink struct {
	addr   string
	out    transport.MessageQueue
	remove context.CancelFunc

	heartbeat   atomic.Pointer[gossip.Heartbeat] // nil unless a stream is open
	lastMessage atomic.Pointer[time.Time]        // or when the stream was opened
	tunnels     atomic.Pointer[tunnelGroup]

	stalledAt time.Time // when its feed last stalled; owned by client.run
}

// tunnelGroup holds the context of a link's HTTP tunnels.
type tunnelGroup struct {
	ctx   context.Context
	close context.CancelFunc
}

// resetTunnels closes the link's tunnels. Later ones last until ctx is done.
func (l *nodeLink) resetTunnels(ctx context.Context) {
	next := &tunnelGroup{}
	next.ctx, next.close = context.WithCancel(ctx)
	if previous := l.tunnels.Swap(next); previous != nil {
		previous.close()
	}
}

func (l *nodeLink) name() string {
	if h := l.heartbeat.Load(); h != nil {
		return h.Name
	}
	return l.addr
}

// responds reports whether the node has sent anything within timeout.
func (l *nodeLink) responds(timeout time.Duration) bool {
	return l.heartbeat.Load() != nil && time.Since(*l.lastMessage.Load()) < timeout
}

// ready reports whether the node responds, and has contact with the leader.
func (l *nodeLink) ready(timeout time.Duration) bool {
	h := l.heartbeat.Load()
	return h != nil && h.Ready && l.responds(timeout)
}

// allLinks returns a copy of the list of links.
func (c *client) allLinks() []*nodeLink { return slices.Clone(*c.links.Load()) }

// broadcast queues a message for every node.
func (c *client) broadcast(m *clusterpb.Message) {
	for _, l := range *c.links.Load() {
		l.out.Put(m)
	}
}

// updateLinks opens and closes links to match the cluster's members. It also closes the tunnels to a node
// that is not ready, if their requests could go to another one.
func (c *client) updateLinks(ctx context.Context) {
	var links []*nodeLink
	wanted := c.nodeAddresses()
	anyReady := slices.ContainsFunc(c.allLinks(), func(l *nodeLink) bool { return l.ready(gossip.LivenessTimeout) })
	for _, l := range c.allLinks() {
		if anyReady && !l.ready(gossip.LivenessTimeout) {
			l.resetTunnels(ctx)
		}
		if slices.Contains(wanted, l.addr) {
			links = append(links, l)
		} else {
			l.remove()
			l.tunnels.Load().close()
		}
	}
	known := len(links)
	for _, addr := range wanted {
		if !slices.ContainsFunc(links, func(l *nodeLink) bool { return l.addr == addr }) {
			l := &nodeLink{addr: addr, out: transport.NewMessageQueue(gossip.MaxFeedBytes)}
			l.resetTunnels(ctx)
			links = append(links, l)
		}
	}
	c.links.Store(&links) // A link must be listed before its stream starts, or it would miss presence changes.
	for _, l := range links[known:] {
		linkCtx, remove := context.WithCancel(ctx)
		l.remove = remove
		c.Spawn(func() { c.maintainLink(linkCtx, l) })
	}
}

// nodeAddresses returns the members that the most up-to-date node reports. If no node responds, it returns
// every known address.
func (c *client) nodeAddresses() (addrs []string) {
	var newest *gossip.Heartbeat
	for _, l := range c.allLinks() {
		if h := l.heartbeat.Load(); h != nil && l.responds(gossip.LivenessTimeout) && (newest == nil || h.Applied > newest.Applied) {
			newest = h
		}
		addrs = append(addrs, l.addr)
	}
	addrs = append(addrs, c.Seeds...)
	if newest != nil {
		addrs = addrs[:0]
		c.members.Store(&newest.Members)
	}
	for _, m := range *c.members.Load() {
		addrs = append(addrs, m.Addr)
	}
	return addrs
}

var errNodeSilent = errors.New("the node has stopped responding")

// maintainLink reopens a link's stream until ctx is done. It logs a failure once, however often it repeats.
func (c *client) maintainLink(ctx context.Context, l *nodeLink) {
	logged := ""
	transport.Redial(ctx, func(stream context.Context, end context.CancelCauseFunc) {
		began := time.Now()
		err := c.runLink(stream, end, l)
		if cause := context.Cause(stream); cause == errNodeSilent || cause == transport.ErrTooSlow {
			err = cause
		}
		if errors.Is(err, transport.ErrFeedCannotResume) {
			c.skipMissedEvents()
		}
		if ctx.Err() == nil && !isNormalInSplit(err) && (err.Error() != logged || time.Since(began) > 2*gossip.DownTimeout) {
			logged = err.Error()
			c.Log.Warn("no connection to a node", "address", l.addr, "error", err)
		}
	})
}

// isNormalInSplit reports whether a link can fail with err because its node, or this one, has changed sets.
func isNormalInSplit(err error) bool {
	return errors.Is(err, transport.ErrWrongSet) || errors.Is(err, transport.ErrStreamClosed) || errors.Is(err, transport.ErrPeerAddressReused)
}

// runLink runs one Feed stream until it fails, or the node is silent for gossip.DownTimeout.
func (c *client) runLink(ctx context.Context, end context.CancelCauseFunc, l *nodeLink) error {
	ctx = metadata.AppendToOutgoingContext(transport.WithSet(ctx, c.set), transport.RouterField, strconv.FormatUint(c.router.ID, 10))
	stream, err := c.Transport.To(transport.Address{Addr: l.addr}).Feed(ctx)
	if err != nil {
		return err
	}
	var sending sync.WaitGroup
	defer sending.Wait()
	defer end(nil)
	defer c.linkClosed(l)
	l.out.Reset(true)
	sending.Go(func() {
		defer l.out.Reset(false)
		own := slices.DeleteFunc(c.Sessions.LocalPresence(), func(p entity.PresenceChange) bool { return !gossip.ConcernsSet(p, c.shards()) })
		if gossip.SendPresence(stream.Send, c.heartbeat().Message(), own) == nil { // Otherwise Recv returns the cause.
			end(l.out.SendTo(ctx, stream.Send))
		}
	})
	silent := time.AfterFunc(gossip.DownTimeout, func() { end(errNodeSilent) })
	defer silent.Stop()
	return transport.ReceiveAll(stream.Recv, func(b *clusterpb.Batch) error {
		silent.Reset(gossip.DownTimeout)
		l.lastMessage.Store(new(time.Now()))
		return c.handleBatch(l, b)
	})
}

// handleHeartbeat records a node's heartbeat. The caller must hold c.PublishMu.
func (c *client) handleHeartbeat(l *nodeLink, m *clusterpb.Message) error {
	h, err := gossip.DecodeHeartbeat(m)
	if err != nil {
		return err
	}
	if h.Shards.First != c.set {
		if c.gateway != nil && c.publisher.Index == 0 { // The set may be down, so do not wait for its feed to name the others.
			c.FollowSplits(c.set, h.Sets, 0)
		}
		c.noteMembers(h.Sets)
		return transport.ErrWrongSet
	}
	if entity.Generation(h.Applied) < entity.Generation(c.publisher.Index) {
		return transport.ErrNodeRemoved // It was lost before the set's recovery.
	}
	c.contract = h.SetContract
	if before := l.heartbeat.Swap(&h); before == nil || before.Ready != h.Ready || before.Leader != h.Leader || l == c.feed.link {
		c.checkNow()
	}
	if c.gateway != nil && c.set == 0 && h.Leader == h.ID && !h.Time.IsZero() {
		c.gateway.offset.Store(int64(h.Time.Sub(time.Now().Round(0))))
	}
	return nil
}

// preferredLink returns the link with the highest score, or nil if none has an open stream. Ties are broken
// by rendezvous hashing on key, so each key has a stable choice and different keys spread evenly.
func preferredLink(links []*nodeLink, key uint64, score func(*nodeLink, *gossip.Heartbeat) int) (best *nodeLink) {
	bestScore := -1
	bestHash := uint64(0)
	for _, l := range links {
		h := l.heartbeat.Load()
		if h == nil {
			continue
		}
		s := score(l, h)
		hash := xxhash.Sum64(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, key), h.ID))
		if s > bestScore || s == bestScore && hash > bestHash {
			best = l
			bestScore = s
			bestHash = hash
		}
	}
	return best
}

// countTrue returns the number of conditions that hold.
func countTrue(conditions ...bool) (n int) {
	for _, holds := range conditions {
		if holds {
			n++
		}
	}
	return n
}

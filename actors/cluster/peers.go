package cluster

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"kith/actors/cluster/raft"
	"kith/actors/entity"
)

// peer holds the state of another node, including the Raft and gossip streams to it.
type peer struct {
	id       uint64
	addr     atomic.Pointer[string]
	listed   atomic.Pointer[string] // address in the latest membership; nil if never listed
	messages *sendQueue[*raft.Message]
	gossip   *sendQueue[gossip]
	ctx      context.Context // canceled when the peer is removed
	remove   context.CancelFunc

	since         time.Time                         // when this node learned of the peer
	lastHeartbeat atomic.Pointer[receivedHeartbeat] // nil until the first heartbeat
	failure       atomic.Pointer[error]             // last error of the Raft stream; nil while connected
	missed        atomic.Bool                       // the peer missed an object and has not been notified yet

	reading sync.Mutex // held while reading the gossip stream; guards the fields below
	present map[entity.PresenceChange]uint64
	stream  uint64 // gossip stream generation; present stores the generation that last reported each user
	reader  atomic.Pointer[context.CancelFunc]
}

const (
	// redialAfter is the delay between attempts to open a stream.
	redialAfter = 200 * time.Millisecond
	// maxWaitingBytes limits each stream's send queue. It is twice Raft's limit on in-flight bytes.
	maxWaitingBytes = 32 << 20
)

// IsRemoved reports whether err means that the node is permanently out of its cluster (ErrRemoved or
// ErrAbandoned).
func IsRemoved(err error) bool { return errors.Is(err, ErrRemoved) || errors.Is(err, ErrAbandoned) }

// IsOrderlyStop reports whether err means that the node was removed or needs a snapshot. Neither is a
// local failure, so the node can shut down gracefully.
func IsOrderlyStop(err error) bool { return IsRemoved(err) || errors.Is(err, ErrBehind) }

// ErrAbandoned stops a node whose cluster has been replaced by kith cluster recover.
var ErrAbandoned = errors.New("this node's cluster was replaced by kith cluster recover. " +
	"The data directory may contain messages that the new cluster lacks; move it aside, and rejoin with an empty directory")

// ErrRemoved stops a node that has been removed from its cluster.
var ErrRemoved = errors.New("this node was removed from its cluster. Its data directory still contains all user data and the cluster's keys; save any backups stored there, and then delete it. " +
	"The node can rejoin with an empty directory")

func (p *peer) address() address { return address{p.id, *p.addr.Load()} }

// peer returns the peer with the given ID, or nil.
func (g *group) peer(id uint64) *peer { return (*g.peers.Load())[id] }

// ensurePeer returns the peer with the given ID, creating it and starting its streams if needed. The peer
// does not have to be in the local membership, because the current leader may have joined while this node
// was down.
func (g *group) ensurePeer(id uint64, addr string) *peer {
	g.peersMu.Lock()
	defer g.peersMu.Unlock()
	if p := g.peer(id); p != nil {
		return p
	}
	p := &peer{
		id: id, since: time.Now(), present: map[entity.PresenceChange]uint64{},
		messages: newSendQueue[*raft.Message](maxWaitingBytes), gossip: newSendQueue[gossip](maxWaitingBytes),
	}
	p.addr.Store(&addr)
	p.ctx, p.remove = context.WithCancel(g.ctx)
	all := maps.Clone(*g.peers.Load())
	all[id] = p
	g.peers.Store(&all)
	g.spawn(func() { redial(p.ctx, func(ctx context.Context) { g.sendMessages(ctx, p) }) })
	g.spawn(func() { redial(p.ctx, func(ctx context.Context) { g.sendGossip(ctx, p) }) })
	g.spawn(func() {
		for sleep(p.ctx, time.Second) {
			g.rediscover(p)
			g.notifyMissedObject(p)
		}
	})
	return p
}

// syncPeers adds and removes peers to match a new membership.
func (g *group) syncPeers(r *membership) {
	for _, m := range r.Members {
		if m.ID != g.identity.ID {
			g.ensurePeer(m.ID, m.Addr).listedAt(m.Addr)
		}
	}
	g.peersMu.Lock()
	defer g.peersMu.Unlock()
	all := maps.Clone(*g.peers.Load())
	for _, id := range r.Removed {
		if p := all[id]; p != nil {
			delete(all, id)
			p.remove()
			g.spawn(func() { g.clearPresence(p, true) })
		}
	}
	if g.peers.Store(&all); slices.Contains(r.Removed, g.identity.ID) {
		g.fail(ErrRemoved)
	}
}

// listedAt records the peer's address from a membership. It switches to that address only if the address
// has changed and the peer is down, because the address that the peer reported itself may be newer.
func (p *peer) listedAt(addr string) {
	if before := p.listed.Swap(&addr); before != nil && *before != addr && !p.alive() {
		p.addr.Store(&addr)
	}
}

// rediscover looks for an unreachable peer at the addresses in cluster.join. This is the only way for
// nodes to find each other after all their addresses have changed.
func (g *group) rediscover(p *peer) {
	for _, addr := range g.Settings.Join {
		if p.alive() || isInvitation(addr) || addr == g.transport.addr || addr == *p.addr.Load() {
			continue
		}
		ctx, cancel := context.WithTimeout(p.ctx, connectTimeout)
		if g.transport.call(ctx, address{p.id, addr}, probePath, struct{}{}, &struct{}{}) == nil {
			p.addr.Store(&addr)
		}
		cancel()
	}
}

// redial reruns stream whenever it returns, until ctx is done.
func redial(ctx context.Context, stream func(context.Context)) {
	for ctx.Err() == nil {
		one, cancel := context.WithCancel(ctx)
		stream(one)
		cancel()
		sleep(ctx, redialAfter)
	}
}

// sleep waits for d. It returns false if ctx is done first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// send implements raft.Config.Send.
func (g *group) send(m *raft.Message) {
	if p := g.peer(m.GetTo()); p != nil {
		const overhead = 128
		bytes := overhead
		for _, e := range m.Entries {
			bytes += len(e.Data)
		}
		p.messages.add(m, bytes)
	}
}

func (g *group) sendMessages(ctx context.Context, p *peer) {
	conn, _, err := g.transport.openStream(ctx, p.address(), "/raft", connectTimeout)
	if err == nil {
		if p.failure.Swap(nil) != nil {
			g.Log.Info("node is reachable again", "node", g.nameOf(p.id))
		}
		p.messages.reset(true)
		err = p.messages.writeTo(ctx, conn, func(b []byte, all []*raft.Message) (_ []byte, err error) {
			for i := 0; i < len(all) && err == nil; i++ {
				b, err = appendFrame(b, func(b []byte) ([]byte, error) { return proto.MarshalOptions{}.MarshalAppend(b, all[i]) })
			}
			return b, err
		})
	}
	switch g.member.Unreachable(p.id); {
	case ctx.Err() != nil:
	case statusOf(err) == http.StatusGone:
		g.fail(ErrRemoved)
	case statusOf(err) == http.StatusLocked:
		g.fail(ErrAbandoned)
	case p.failure.Swap(&err) == nil:
		g.Log.Warn("node is unreachable", "node", g.nameOf(p.id), "address", *p.addr.Load(), "error", err)
	}
}

func (g *group) readMessages(w http.ResponseWriter, r *http.Request) {
	p := g.sender(r)
	readStream(p.ctx, w, 0, 0, func(frame []byte) error {
		m := &raft.Message{}
		if err := proto.Unmarshal(frame, m); err != nil || m.GetFrom() != p.id {
			return errMalformed
		}
		g.member.Step(m)
		return nil
	})
}

// sender returns the peer that sent r, and updates its address from the request header.
func (g *group) sender(r *http.Request) *peer {
	addr := r.Header.Get(addrField)
	p := g.ensurePeer(numberIn(r.Header.Get(fromField)), addr)
	p.addr.Store(&addr)
	return p
}

func numberIn(text string) uint64 {
	number, _ := strconv.ParseUint(text, 10, 64) // Malformed input yields 0, which is not a valid ID, term or index.
	return number
}

// ServeHTTP authenticates and routes peer requests. Non-members may only send join requests.
func (g *group) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !g.transport.isMember(r.TLS) {
		limitUnauthenticated(w)
	} else if !g.listener.admit(r.Context()) {
		limitUnauthenticated(w)
		refuse(w, http.StatusServiceUnavailable, errTooManyPeerConnections)
		return
	}
	if !g.enter() {
		refuse(w, http.StatusServiceUnavailable, entity.ErrServerStopping)
		return
	}
	defer g.running.Done()
	of, from, to := numberIn(r.Header.Get(clusterField)), numberIn(r.Header.Get(fromField)), numberIn(r.Header.Get(toField))
	switch {
	case r.Header.Get(formatField) != ownFormat && (r.URL.Path == joinPath || g.transport.isMember(r.TLS)):
		refuse(w, http.StatusUpgradeRequired, errStorageFormatMismatch)
	case r.URL.Path == joinPath:
		r.Body = http.MaxBytesReader(w, r.Body, maxJoinBytes)
		jsonHandler(g.handleJoin)(w, r)
	case !g.transport.isMember(r.TLS):
		refuse(w, http.StatusForbidden, errNotAClusterNode)
	case of != 0 && of == g.machine.membership.Load().Replaces:
		refuse(w, http.StatusLocked, errPeerRecovered)
	case of != g.identity.Cluster:
		g.foreignClusterSeen.Store(new(time.Now()))
		refuse(w, http.StatusPreconditionFailed, errClusterMismatch)
	case slices.Contains(g.machine.membership.Load().Removed, from):
		refuse(w, http.StatusGone, ErrRemoved)
	case from == 0 || from == g.identity.ID || to != 0 && to != g.identity.ID:
		refuse(w, http.StatusConflict, errPeerAddressReused)
	default:
		g.routes.ServeHTTP(w, r)
	}
}

// nameOf returns a member's display name.
func (g *group) nameOf(id uint64) string {
	if m := g.machine.membership.Load().byID(id); m != nil {
		return m.Name
	}
	return "a new node"
}

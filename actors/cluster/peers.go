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

// A peer is another node, and the two streams to it.
type peer struct {
	id       uint64
	addr     atomic.Pointer[string]
	listed   atomic.Pointer[string] // its address in the last membership; nil: it was in none
	messages *sendQueue[*raft.Message]
	gossip   *sendQueue[gossip]
	ctx      context.Context // ends when it is removed
	remove   context.CancelFunc

	since         time.Time                         // when this node began to listen for it
	lastHeartbeat atomic.Pointer[receivedHeartbeat] // nil: not yet
	failure       atomic.Pointer[error]             // why the stream for Raft cannot be opened; nil: it is open
	missed        atomic.Bool                       // an object of this node has not reached it, and it does not know yet

	reading sync.Mutex // held while its notes are read; guards what is below
	present map[entity.PresenceChange]uint64
	stream  uint64 // counts its streams of notes; present says which has last named somebody
	reader  atomic.Pointer[context.CancelFunc]
}

const (
	// redialAfter is the pause between two attempts to open a stream.
	redialAfter = 200 * time.Millisecond
	// maxWaitingBytes bounds what waits for one stream. Twice what Raft has on its way.
	maxWaitingBytes = 32 << 20
)

// IsRemoved reports whether an error ends a node for good: it was removed, or given up.
func IsRemoved(err error) bool { return errors.Is(err, ErrRemoved) || errors.Is(err, ErrAbandoned) }

// IsOrderlyStop reports whether an error is what the cluster has decided about a node. Nothing is broken then, so the node stops in order.
func IsOrderlyStop(err error) bool { return IsRemoved(err) || errors.Is(err, ErrBehind) }

// ErrAbandoned ends a node whose cluster has been replaced by a recovered one.
var ErrAbandoned = errors.New("kith cluster recover has given this node up for lost, and a new cluster has taken the place of its own. " +
	"Its data folder may have messages that the new one lacks: move it aside, and let the node join with an empty one")

// ErrRemoved ends a node that is no member any more.
var ErrRemoved = errors.New("this node was removed from its cluster. Its data folder has everybody's data and the cluster's keys: save the backups in it, and delete it. " +
	"With an empty one it can join again")

func (p *peer) address() address { return address{p.id, *p.addr.Load()} }

// peer returns a peer, or nil.
func (g *group) peer(id uint64) *peer { return (*g.peers.Load())[id] }

// ensurePeer returns the peer with an id, and begins its streams if it is new. It need not be in the membership: a node that was
// away has to answer a leader that has joined since.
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

// syncPeers makes the peers those of a new membership.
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

// listedAt takes the address in a membership, if that has changed. Otherwise it may be older than the peer's own word.
func (p *peer) listedAt(addr string) {
	if before := p.listed.Swap(&addr); before != nil && *before != addr && !p.alive() {
		p.addr.Store(&addr)
	}
}

// rediscover looks for a peer that is away at the addresses of cluster.join. If all nodes have moved, nothing else says where they are.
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

// redial runs a stream again and again, until ctx ends.
func redial(ctx context.Context, stream func(context.Context)) {
	for ctx.Err() == nil {
		one, cancel := context.WithCancel(ctx)
		stream(one)
		cancel()
		sleep(ctx, redialAfter)
	}
}

// sleep reports whether ctx has lasted.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// send is raft.Config.Send.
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
			g.Log.Info("a node can be reached again", "node", g.nameOf(p.id))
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
		g.Log.Warn("a node cannot be reached", "node", g.nameOf(p.id), "address", *p.addr.Load(), "error", err)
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

// sender returns the peer that opens a stream. Its own word says where it is now.
func (g *group) sender(r *http.Request) *peer {
	addr := r.Header.Get(addrField)
	p := g.ensurePeer(numberIn(r.Header.Get(fromField)), addr)
	p.addr.Store(&addr)
	return p
}

func numberIn(text string) uint64 {
	number, _ := strconv.ParseUint(text, 10, 64) // 0 is no member, no term and no entry.
	return number
}

// ServeHTTP lets only members of this cluster past it, and those who ask to join.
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

// nameOf returns what operators call a member.
func (g *group) nameOf(id uint64) string {
	if m := g.machine.membership.Load().byID(id); m != nil {
		return m.Name
	}
	return "a new node"
}

package feed

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/health"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
)

// gatewayPeer is a node's state for one gateway process. It outlives a broken stream by gossip.DownTimeout, so
// that the gateway's users stay online while it reconnects.
type gatewayPeer struct {
	gossip.Reporter
	id     uint64 // of its router
	set    uint16 // the replica set that it takes this node to be in
	isNode bool   // it is a node of another replica set
	pin    transport.KeyPin
	feed   atomic.Pointer[feedStream] // the latest stream
	ctx    context.Context            // canceled when the gateway is dropped
	cancel context.CancelFunc
}

// gatewayPeers holds the gateways that are connected to a node. The zero value is empty.
type gatewayPeers struct {
	mu   sync.Mutex // guards ByID
	byID map[uint64]*gatewayPeer
}

func (s *gatewayPeers) all() []*gatewayPeer {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.byID))
}

// sendingGateway returns the gateway that makes a call, and adds it if it is new.
func (g *Server) sendingGateway(ctx context.Context) (*gatewayPeer, error) {
	s := &g.gateways
	id := transport.NumberField(ctx, transport.RouterField)
	pin := transport.SenderOf(ctx).Pin
	isNode := transport.SenderOf(ctx).Role == transport.RoleNode
	s.mu.Lock()
	defer s.mu.Unlock()
	switch known := s.byID[id]; {
	case id == 0, known != nil && known.pin != pin:
		return nil, transport.ErrInvalidPeerRequest
	case known != nil:
		return known, nil
	case !isNode && len(s.byID) >= transport.MaxGateways+g.OtherNodes():
		return nil, errTooManyGateways.With(transport.MaxGateways)
	case s.byID == nil:
		s.byID = map[uint64]*gatewayPeer{}
	}
	p := &gatewayPeer{id: id, pin: pin, set: transport.SetOf(ctx), isNode: isNode}
	p.Since = time.Now()
	p.ctx, p.cancel = context.WithCancel(g.Ctx)
	s.byID[id] = p
	return p, nil
}

// DropSilent forgets the gateways that have been silent for gossip.DownTimeout, and marks their users as
// having left.
func (g *Server) DropSilent() {
	for _, p := range g.gateways.all() {
		if p.Silence() <= gossip.DownTimeout {
			continue
		}
		g.gateways.mu.Lock()
		delete(g.gateways.byID, p.id)
		g.gateways.mu.Unlock()
		p.cancel()
		g.Presence.Clear(&p.Reporter)
		if h := p.LastHeartbeat.Load(); h != nil && !p.isNode && p.set == g.Machine.Membership.Load().Shards.First {
			g.Log.Info("gateway disconnected", "gateway", h.Name)
		}
	}
}

// SendHeartbeats sends a heartbeat on each feed, after everything that waits for one. Unless toAll is set, it skips
// the gateways that have not subscribed here, whose streams grow with the square of the cluster's size.
func (g *Server) SendHeartbeats(toAll bool) {
	stale := g.stale.take()
	gateways := g.gateways.all()
	if len(gateways) == 0 {
		return
	}
	heartbeat := g.gatewayHeartbeat()
	subscribed := map[*gatewayPeer]bool{}
	for _, s := range g.feeds.all() {
		subscribed[s.gateway] = true
		s.queueProgress()
		if stale != nil && s.staleCards {
			s.out.PutLazily(stale)
		}
	}
	for _, p := range gateways {
		if f := p.feed.Load(); f != nil && (toAll || subscribed[p]) {
			f.out.Put(heartbeat)
		}
	}
	g.feeds.each((*subscription).refreshTenants) // A reload changes tenants without a log entry.
}

// Heartbeats returns the latest heartbeat of each connected gateway.
func (g *Server) Heartbeats() (all []*gossip.ReceivedHeartbeat) {
	for _, p := range g.gateways.all() {
		if h := p.LastHeartbeat.Load(); h != nil {
			all = append(all, h)
		}
	}
	return all
}

// gatewayWarningPercent is the share of the gateways' capacity above which Status includes a warning.
const gatewayWarningPercent = 80

// AddStatus adds the gateways and their warnings to s.
func (g *Server) AddStatus(s *health.Status) {
	r := g.Machine.Membership.Load()
	for _, k := range r.GatewayKeys {
		s.GatewayInvitations = append(s.GatewayInvitations, health.GatewayInvitation{ID: k.ID(), Created: k.Created})
	}
	connections := 0
	capacity := 0
	outdated := false
	fewSeeds := false
	for _, p := range g.gateways.all() {
		if !p.Alive() || p.isNode || p.set != r.Shards.First {
			continue
		}
		h := p.LastHeartbeat.Load()
		s.Gateways = append(s.Gateways, health.GatewayStatus{Name: h.Name, Invitation: membership.GatewayKey{Pin: p.pin[:]}.ID(), Ready: h.Ready, Feed: h.Feed, Connections: h.Connections, Capacity: h.Capacity, Version: h.Version})
		connections = connections + h.Connections
		capacity = capacity + h.Capacity
		outdated = outdated || h.Contract < entity.Contract
		unknown := slices.DeleteFunc(slices.Clone(r.Members), func(m membership.Member) bool { return slices.Contains(h.Seeds, m.Addr) })
		fewSeeds = fewSeeds || r.Sets == nil && len(unknown) > len(r.Members)/2
	}
	slices.SortFunc(s.Gateways, func(a, b health.GatewayStatus) int { return cmp.Compare(a.Name, b.Name) })
	if connections*100 > capacity*gatewayWarningPercent {
		s.Warnings = append(s.Warnings, "The gateways use more than 80% of their max_connections. Add a gateway.")
	}
	if fewSeeds {
		s.Warnings = append(s.Warnings, "A gateway's invitation lacks the addresses of most nodes. It may be unable to start while a node is down. "+
			"Create a new invitation, or add the addresses to the gateway's cluster.join.")
	}
	if outdated {
		s.Warnings = append(s.Warnings, "A gateway runs an older version of Kith. New API methods are unavailable until it is upgraded.")
	}
}

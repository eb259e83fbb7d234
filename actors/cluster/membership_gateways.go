package cluster

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"encoding/hex"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"kith.example/actors/entity"
)

// Gateways are not members: they come and go without a log entry. The membership holds only the keys with
// which they can connect. Any number of gateways can share a key, so that an autoscaler can start more.

const (
	// maxGateways limits the gateways that are connected to a node.
	maxGateways = 128
	// maxGatewayKeys limits the gateway invitations, because every change rewrites the whole membership.
	maxGatewayKeys = 128
)

// gatewayKey is the stored form of a gateway's invitation.
type gatewayKey struct {
	Pin     []byte    `json:"pin"`
	Created time.Time `json:"created"`
}

// id returns the short name under which operators see the key.
func (k gatewayKey) id() string { return hex.EncodeToString(k.Pin[:4]) }

// gatewayKey returns the key with the given pin, or nil.
func (r *membership) gatewayKey(pin keyPin) *gatewayKey {
	if i := slices.IndexFunc(r.GatewayKeys, func(k gatewayKey) bool { return slices.Equal(k.Pin, pin[:]) }); i >= 0 {
		return &r.GatewayKeys[i]
	}
	return nil
}

// InviteGateway returns an invitation that admits any number of gateways until it is revoked, and the
// invitation's ID. For listen, see Invite.
func (n *Node) InviteGateway(listen string) (text, id string, err error) {
	if err := n.bootstrap(listen, nil, 0); err != nil {
		return "", "", err
	}
	g := n.group.Load()
	i := invitation{g.transport.pin, random(gatewayInvitation.secretBytes), []string{g.transport.addr}}
	for _, p := range *g.peers.Load() {
		i.addrs = append(i.addrs, *p.addr.Load())
	}
	pin := pinOf(ed25519.NewKeyFromSeed(i.secret))
	id, err = n.rpcs.addGatewayKey(0, gatewayKey{Pin: pin[:], Created: n.Now().UTC()})
	return gatewayInvitation.format(i), id, err
}

// RevokeGatewayInvitation disconnects the gateways that use an invitation, and rejects them from now on.
func (n *Node) RevokeGatewayInvitation(id string) error {
	_, err := n.rpcs.revokeGatewayKey(0, id)
	return err
}

func (t *term) addGatewayKey(k gatewayKey) (id string, err error) {
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	next := t.machine.membership.Load().clone()
	if next.Backup != "" {
		return "", errRestoreInProgress
	}
	if len(next.GatewayKeys) >= maxGatewayKeys {
		return "", errTooManyGatewayInvitations.With(maxGatewayKeys)
	}
	next.GatewayKeys = append(next.GatewayKeys, k)
	return k.id(), proposalError(t.propose(t.number, &entry{membership: next}))
}

func (t *term) revokeGatewayKey(id string) (none struct{}, err error) {
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	next := t.machine.membership.Load().clone()
	i := slices.IndexFunc(next.GatewayKeys, func(k gatewayKey) bool { return k.id() == id })
	if i < 0 {
		return none, errGatewayInvitationNotFound.With(id)
	}
	next.GatewayKeys = slices.Delete(next.GatewayKeys, i, i+1)
	t.Log.Info("revoking gateway invitation", "invitation", id)
	return none, proposalError(t.propose(t.number, &entry{membership: next}))
}

// gatewayPeer is a node's state for one gateway process. It outlives a broken stream by downTimeout, so
// that the gateway's users stay online while it reconnects.
type gatewayPeer struct {
	reporter
	id     uint64 // of its router
	set    uint16 // the replica set that it takes this node to be in
	isNode bool   // it is a node of another replica set
	pin    keyPin
	feed   atomic.Pointer[feedStream] // the latest stream
	ctx    context.Context            // canceled when the gateway is dropped
	cancel context.CancelFunc
}

// gatewayPeers holds the gateways that are connected to a node. The zero value is empty.
type gatewayPeers struct {
	mu   sync.Mutex // guards byID
	byID map[uint64]*gatewayPeer
}

func (s *gatewayPeers) all() []*gatewayPeer {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Values(s.byID))
}

// sendingGateway returns the gateway that makes a call, and adds it if it is new.
func (g *group) sendingGateway(ctx context.Context) (*gatewayPeer, error) {
	s := &g.gateways
	id := numberField(ctx, routerField)
	pin := senderOf(ctx).pin
	isNode := senderOf(ctx).role == roleNode
	s.mu.Lock()
	defer s.mu.Unlock()
	switch known := s.byID[id]; {
	case id == 0, known != nil && known.pin != pin:
		return nil, errInvalidPeerRequest
	case known != nil:
		return known, nil
	case !isNode && len(s.byID) >= maxGateways+len(g.sets.clientLinks()):
		return nil, errTooManyGateways.With(maxGateways)
	case s.byID == nil:
		s.byID = map[uint64]*gatewayPeer{}
	}
	p := &gatewayPeer{id: id, pin: pin, set: setOf(ctx), isNode: isNode}
	p.since = time.Now()
	p.ctx, p.cancel = context.WithCancel(g.ctx)
	s.byID[id] = p
	return p, nil
}

// dropSilentGateways forgets the gateways that have been silent for downTimeout, and marks their users as
// having left.
func (g *group) dropSilentGateways() {
	for _, p := range g.gateways.all() {
		if p.silence() <= downTimeout {
			continue
		}
		g.gateways.mu.Lock()
		delete(g.gateways.byID, p.id)
		g.gateways.mu.Unlock()
		p.cancel()
		g.clearPresence(&p.reporter)
		if h := p.lastHeartbeat.Load(); h != nil && !p.isNode && p.set == g.setID() {
			g.Log.Info("gateway disconnected", "gateway", h.Name)
		}
	}
}

// sendGatewayHeartbeats sends a heartbeat on each feed. Unless toAll is set, it skips the nodes of other sets that
// have not subscribed here, whose streams grow with the square of the cluster's size.
func (g *group) sendGatewayHeartbeats(toAll bool) {
	gateways := g.gateways.all()
	if len(gateways) == 0 {
		return
	}
	heartbeat := g.gatewayHeartbeat()
	subscribed := map[*gatewayPeer]bool{}
	for _, s := range g.feeds.all() {
		subscribed[s.gateway] = true
		if s.gateway.isNode {
			s.sendProgress()
		}
	}
	for _, p := range gateways {
		if f := p.feed.Load(); f != nil && (toAll || !p.isNode || subscribed[p]) {
			f.out.put(heartbeat)
		}
	}
	g.feeds.each((*subscription).refreshTenants) // A reload changes tenants without a log entry.
}

// gatewayHeartbeats returns the latest heartbeat of each connected gateway.
func (g *group) gatewayHeartbeats() (all []*receivedHeartbeat) {
	for _, p := range g.gateways.all() {
		if h := p.lastHeartbeat.Load(); h != nil {
			all = append(all, h)
		}
	}
	return all
}

// GatewayStatus describes a gateway that is connected to the reporting node.
type GatewayStatus struct {
	Name        string `json:"name"`
	Invitation  string `json:"invitation"` // the ID of the invitation that it uses
	Ready       bool   `json:"ready"`
	Feed        string `json:"feed"` // the node from which it receives events and reads
	Connections int    `json:"connections"`
	Capacity    int    `json:"capacity"` // its max_connections
	Version     string `json:"version"`
}

// GatewayInvitation describes an invitation that admits gateways.
type GatewayInvitation struct {
	ID      string    `json:"id"`
	Created time.Time `json:"created"`
}

// gatewayWarningPercent is the share of the gateways' capacity above which Status includes a warning.
const gatewayWarningPercent = 80

// addGatewayStatus adds the gateways and their warnings to s.
func (g *group) addGatewayStatus(s *Status) {
	r := g.machine.membership.Load()
	for _, k := range r.GatewayKeys {
		s.GatewayInvitations = append(s.GatewayInvitations, GatewayInvitation{k.id(), k.Created})
	}
	connections := 0
	capacity := 0
	outdated := false
	fewSeeds := false
	for _, p := range g.gateways.all() {
		if !p.alive() || p.isNode || p.set != r.Shards.First {
			continue
		}
		h := p.lastHeartbeat.Load()
		s.Gateways = append(s.Gateways, GatewayStatus{h.Name, gatewayKey{Pin: p.pin[:]}.id(), h.Ready, h.Feed, h.Connections, h.Capacity, h.Version})
		connections = connections + h.Connections
		capacity = capacity + h.Capacity
		outdated = outdated || h.Contract < entity.Contract
		unknown := slices.DeleteFunc(slices.Clone(r.Members), func(m member) bool { return slices.Contains(h.Seeds, m.Addr) })
		fewSeeds = fewSeeds || r.Sets == nil && len(unknown) > len(r.Members)/2
	}
	slices.SortFunc(s.Gateways, func(a, b GatewayStatus) int { return cmp.Compare(a.Name, b.Name) })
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

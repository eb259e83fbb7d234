package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/cluster/sets"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/host"
)

// AtLeader registers an RPC and returns a function that any node can call to run do on the leader.
// Requests and responses are encoded as JSON, so that other packages can add a rare call without a schema. The name
// must be unique.
func AtLeader[Req, Resp any](n *Node, name string, do func(*host.Host, Req) (Resp, error)) func(Req) (Resp, error) {
	return atLeader(n, name, func(q Req) (a Resp, err error) {
		if h := n.Leading(); h != nil {
			return do(h, q)
		}
		return a, transport.ErrNoLeader
	})
}

// inTerm is like AtLeader, but passes the leader's term to do. It is used for cluster management.
func inTerm[Req, Resp any](n *Node, name string, do func(*term, Req) (Resp, error)) func(Req) (Resp, error) {
	return atLeader(n, name, func(q Req) (a Resp, err error) {
		g := n.group.Load()
		if g == nil {
			return a, errNotACluster
		}
		if t := g.term.Load(); t != nil {
			return do(t, q)
		}
		return a, transport.ErrNoLeader
	})
}

// atLeader returns a function that runs do locally, and forwards the request to the leader if do returns
// transport.ErrNoLeader. It retries for gossip.DownTimeout to allow for an election.
func atLeader[Req, Resp any](n *Node, name string, do func(Req) (Resp, error)) func(Req) (Resp, error) {
	register(n, name, do)
	return func(q Req) (Resp, error) {
		for end := time.Now().Add(gossip.DownTimeout); ; {
			a, err := do(q)
			g := n.group.Load()
			if err != transport.ErrNoLeader || g == nil {
				return a, err
			}
			if leader := g.peer(g.member.Status().Leader); leader != nil && leader.Alive() {
				if err = g.invoke(g.Ctx, leader, name, q, &a); !errors.Is(err, transport.ErrNoLeader) {
					return a, err
				}
			}
			if time.Now().After(end) || !transport.Sleep(g.Ctx, 5*transport.PollInterval) {
				return a, transport.ErrNoLeader
			}
		}
	}
}

// A procedure is a registered function with a JSON request and response.
type procedure func(request []byte) (response []byte, err error)

// register makes do available to the other nodes. The name must be unique.
func register[Req, Resp any](n *Node, name string, do func(Req) (Resp, error)) {
	n.procedures.Store(name, procedure(func(request []byte) ([]byte, error) {
		var q Req
		if json.Unmarshal(request, &q) != nil {
			return nil, transport.ErrInvalidPeerRequest
		}
		a, err := do(q)
		if err != nil {
			return nil, err
		}
		return json.Marshal(a)
	}))
}

// Invoke implements clusterpb.ClusterServer.
func (s service) Invoke(_ context.Context, req *clusterpb.InvokeRequest) (*clusterpb.InvokeResponse, error) {
	do, ok := s.procedures.Load(req.Procedure)
	if !ok {
		return nil, transport.ErrClusterNotUpgraded.With(req.Procedure)
	}
	response, err := do.(procedure)(req.Json)
	return &clusterpb.InvokeResponse{Json: response}, err
}

// invoke runs a procedure on a peer, and decodes the result into response. It gives up after transport.RpcTimeout.
func (g *group) invoke(ctx context.Context, p *peer, name string, request, response any) error {
	return g.transport.Invoke(ctx, p.address(), name, request, response)
}

// AtNode registers an RPC and returns a function that runs do on the named node, which may be this one. The
// function fails if that node does not answer before ctx is done.
func AtNode[Req, Resp any](n *Node, name string, do func(Req) (Resp, error)) func(ctx context.Context, node string, q Req) (Resp, error) {
	register(n, name, do)
	return func(ctx context.Context, node string, q Req) (a Resp, err error) {
		if node == n.Settings.NodeName() {
			return do(q)
		}
		g := n.group.Load()
		if g == nil {
			return a, errNotACluster
		}
		if m := g.machine.Membership.Load().ByName(node); m != nil {
			if p := g.peer(m.ID); p != nil && p.Silence() < gossip.DownTimeout {
				err = g.invoke(ctx, p, name, q, &a)
				return a, err
			}
		}
		if to, ok := g.sets.AddressOfNode(node); ok {
			err = g.transport.Invoke(ctx, to, name, q, &a)
			return a, err
		}
		return a, errors.New("the node is down or has left the cluster")
	}
}

// Broadcast registers an RPC and returns a function that runs do on all other nodes. The function returns as
// soon as a quorum of every replica set has succeeded. This node counts toward its quorum, so the caller must
// apply the change locally first.
func Broadcast[Req any](n *Node, name string, do func(Req) error) func(Req) error {
	register(n, name, func(q Req) (struct{}, error) { return struct{}{}, do(q) })
	toPeers := func(q Req) (none struct{}, _ error) {
		g := n.group.Load()
		return none, g.onQuorum(func(p *peer) error { return g.invoke(p.ctx, p, name, q, &struct{}{}) })
	}
	register(n, name+"_in_set", func(q Req) (none struct{}, _ error) {
		if err := do(q); err != nil {
			return none, err
		}
		return toPeers(q)
	})
	toSet := inAnySet(n, name+"_in_set", toPeers)
	return func(q Req) (err error) {
		if n.Clustered() {
			_, err = sets.Each(n.Sets(), func(set uint16) (struct{}, error) { return toSet(set, q) })
		}
		return err
	}
}

// onQuorum calls do concurrently for every live peer. It returns nil as soon as this node and the
// successful peers form a quorum.
func (g *group) onQuorum(do func(*peer) error) error {
	type result struct {
		id  uint64
		err error
	}
	peers := *g.peers.Load()
	results := make(chan result, len(peers))
	asked := 0
	for _, p := range peers {
		if p.Silence() < gossip.DownTimeout && g.Enter() {
			asked++
			go func() { // Exits at the latest when p.ctx is done.
				defer g.Exit()
				results <- result{p.id, do(p)}
			}()
		}
	}
	errs := []error{errors.New("failed to replicate to a majority of the cluster")}
	done := map[uint64]bool{g.identity.ID: true}
	for ; g.machine.Membership.Load().QuorumMargin(func(id uint64) bool { return done[id] }) < 0; asked-- {
		if asked == 0 {
			return errors.Join(errs...)
		}
		r := <-results
		done[r.id] = r.err == nil
		errs = append(errs, r.err)
	}
	return nil
}

// leaderRPCs holds this package's remote calls to the leader.
type leaderRPCs struct {
	tenants tenantRPCs
	invite  func(membership.InvitationRecord) (struct{}, error)
	claim   func(setupClaim) (struct{}, error)
	admit   func(membership.Admission) (struct{}, error)

	// These take the ID of a replica set.
	admitSet         func(uint16, membership.Admission) ([]byte, error)
	online           func(uint16, []entity.Ref) ([]entity.Ref, error)
	finishRollback   func(uint16, struct{}) (struct{}, error)
	remove, lead     func(uint16, string) (struct{}, error)
	compare          func(uint16, struct{}) (uint64, error)
	comparison       func(uint16, uint64) (*ComparisonResult, error)
	addGatewayKey    func(uint16, membership.GatewayKey) (string, error)
	revokeGatewayKey func(uint16, string) (struct{}, error)
	split            func(uint16, []string) ([]entity.ShardRange, error)
	splitDone        func(uint16, entity.ShardRange) (bool, error)

	replay        func(struct{}) ([]int, error)
	clock         func(struct{}) ([]time.Duration, error)
	budgetUsage   func(entity.Tenant) ([][]host.BudgetUsage, error)
	pendingEvents func(pendingEventsRequest) ([][]entity.JournalEntry, error)
}

type pendingEventsRequest struct {
	Consumer string
	Tenant   entity.Tenant
	Hurry    bool
}

func (a *leaderRPCs) register(n *Node) {
	a.tenants.register(n)
	a.invite = inTerm(n, "invite", (*term).invite)
	a.claim = inTerm(n, "claim_invitation", (*term).claimInvitation)
	a.admit = inTerm(n, "admit", (*term).admit)
	a.admitSet = inTermOfSet(n, "admit_set", (*term).admitSet)
	a.finishRollback = inTermOfSet(n, "finish_rollback", (*term).finishRollback)
	a.online = inAnySet(n, "online", n.onlineInSet)
	register(n, "online", n.onlineInSet)
	register(n, membership.DescribeSetRPC, n.describeSet)
	a.remove = inTermOfSet(n, "remove", (*term).remove)
	a.lead = inTermOfSet(n, "lead", (*term).transferLeadershipTo)
	a.compare = inTermOfSet(n, "compare", (*term).compareAll)
	a.comparison = inAnySet(n, "comparison", n.finishedComparison)
	register(n, "comparison", n.finishedComparison)
	register(n, "set_status", n.reportSetStatus)
	a.addGatewayKey = inTermOfSet(n, "add_gateway_key", (*term).addGatewayKey)
	a.revokeGatewayKey = inTermOfSet(n, "revoke_gateway_key", (*term).revokeGatewayKey)
	a.split = inTermOfSet(n, "split", (*term).split)
	a.splitDone = inTermOfSet(n, "split_done", (*term).splitDone)
	a.replay = AtEachLeader(n, "replay", func(h *host.Host, _ struct{}) (int, error) { return h.ReplayDeadLetters() })
	a.clock = AtEachLeader(n, "clock", func(h *host.Host, _ struct{}) (time.Duration, error) { return h.AcceptClock(), nil })
	a.budgetUsage = AtEachLeader(n, "budgets", func(h *host.Host, t entity.Tenant) ([]host.BudgetUsage, error) { return h.BudgetUsage(t), nil })
	a.pendingEvents = AtEachLeader(n, "pending events", func(h *host.Host, q pendingEventsRequest) ([]entity.JournalEntry, error) {
		return h.PendingEvents(q.Consumer, q.Tenant, q.Hurry), nil
	})
}

// ReplayDeadLetters calls host.Core.ReplayDeadLetters on each leader.
func (n *Node) ReplayDeadLetters() (sum int, err error) {
	sets, err := n.rpcs.replay(struct{}{})
	for _, letters := range sets {
		sum += letters
	}
	return sum, err
}

// AcceptClock sets the server time on all nodes to their leader's system clock.
func (n *Node) AcceptClock() error {
	_, err := n.rpcs.clock(struct{}{})
	return err
}

// BudgetUsage returns the sum of host.Core.BudgetUsage over all leaders.
func (n *Node) BudgetUsage(t entity.Tenant) ([]host.BudgetUsage, error) {
	sets, err := n.rpcs.budgetUsage(t)
	sum := sets[0]
	for _, set := range sets[1:] {
		for i := range min(len(sum), len(set)) {
			sum[i].Add(set[i])
		}
	}
	return sum, err
}

// PendingEvents calls host.Core.PendingEvents on each leader.
func (n *Node) PendingEvents(consumer string, tenant entity.Tenant, hurry bool) ([]entity.JournalEntry, error) {
	sets, err := n.rpcs.pendingEvents(pendingEventsRequest{consumer, tenant, hurry})
	return slices.Concat(sets...), err
}

// proposalError converts Raft's proposal errors to the client error errLeaderChanged.
func proposalError(err error) error {
	if errors.Is(err, raft.ErrLost) || errors.Is(err, raft.ErrChanging) {
		return errLeaderChanged
	}
	return err
}

package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/nodedir"
	"kith.example/actors/cluster/peers"
	"kith.example/actors/cluster/raft"
	"kith.example/actors/cluster/sets"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/host"
)

// AtLeader registers an RPC and returns a function that any node can call to run do on the leader.
// Each method can be registered only once.
func AtLeader[Req, Resp any](n *Node, method transport.Method[Req, Resp], do func(*host.Host, Req) (Resp, error)) func(Req) (Resp, error) {
	return atLeader(n, method, func(q Req) (a Resp, err error) {
		if h := n.Leading(); h != nil {
			return do(h, q)
		}
		return a, transport.ErrNoLeader
	})
}

// inTerm is like AtLeader, but passes the leader's term to do. It is used for cluster management.
func inTerm[Req, Resp any](n *Node, method transport.Method[Req, Resp], do func(*term, Req) (Resp, error)) func(Req) (Resp, error) {
	return atLeader(n, method, func(q Req) (a Resp, err error) {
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
func atLeader[Req, Resp any](n *Node, method transport.Method[Req, Resp], do func(Req) (Resp, error)) func(Req) (Resp, error) {
	method.Handle(&n.handlers, do)
	return func(q Req) (Resp, error) {
		for end := time.Now().Add(gossip.DownTimeout); ; {
			a, err := do(q)
			g := n.group.Load()
			if err != transport.ErrNoLeader || g == nil {
				return a, err
			}
			if leader := g.peers.Get(g.member.Status().Leader); leader != nil && leader.Alive() {
				if a, err = method.Call(g.Ctx, g.transport, leader.Address(), q); !errors.Is(err, transport.ErrNoLeader) {
					return a, err
				}
			}
			if time.Now().After(end) || !transport.Sleep(g.Ctx, 5*transport.PollInterval) {
				return a, transport.ErrNoLeader
			}
		}
	}
}

// AtNode registers an RPC and returns a function that runs do on the named node, which may be this one. The
// function fails if that node does not answer before ctx is done.
func AtNode[Req, Resp any](
	n *Node,
	method transport.Method[Req, Resp],
	do func(Req) (Resp, error),
) func(ctx context.Context, node string, q Req) (Resp, error) {
	method.Handle(&n.handlers, do)
	return func(ctx context.Context, node string, q Req) (a Resp, err error) {
		if node == n.Settings.NodeName() {
			return do(q)
		}
		g := n.group.Load()
		if g == nil {
			return a, errNotACluster
		}
		if m := g.machine.Membership.Load().ByName(node); m != nil {
			if p := g.peers.Get(m.ID); p != nil && p.Silence() < gossip.DownTimeout {
				return method.Call(ctx, g.transport, p.Address(), q)
			}
		}
		if to, ok := g.sets.AddressOfNode(node); ok {
			return method.Call(ctx, g.transport, to, q)
		}
		return a, errors.New("the node is down or has left the cluster")
	}
}

// Broadcast registers an RPC and returns a function that runs do on all other nodes. The function returns as
// soon as a quorum of every replica set has succeeded. This node counts toward its quorum, so the caller must
// apply the change locally first. A node passes a call of inSet on to its peers as toNode.
func Broadcast[Req any](n *Node, toNode, inSet transport.Method[Req, struct{}], do func(Req) error) func(Req) error {
	toNode.Handle(&n.handlers, func(q Req) (struct{}, error) { return struct{}{}, do(q) })
	toPeers := func(q Req) (none struct{}, _ error) {
		g := n.group.Load()
		return none, g.peers.OnQuorum(func(p *peers.Peer) error {
			_, err := toNode.Call(p.Ctx, g.transport, p.Address(), q)
			return err
		})
	}
	inSet.Handle(&n.handlers, func(q Req) (none struct{}, _ error) {
		if err := do(q); err != nil {
			return none, err
		}
		return toPeers(q)
	})
	toSet := inAnySet(n, inSet, toPeers)
	return func(q Req) (err error) {
		if n.Clustered() {
			_, err = sets.Each(n.Sets(), func(set uint16) (struct{}, error) { return toSet(set, q) })
		}
		return err
	}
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
	a.invite = inTerm(n, inviteMethod, (*term).invite)
	a.claim = inTerm(n, claimInvitationMethod, (*term).claimInvitation)
	a.admit = inTerm(n, admitMethod, (*term).admit)
	a.admitSet = inTermOfSet(n, admitSetMethod, (*term).admitSet)
	a.finishRollback = inTermOfSet(n, finishRollbackMethod, (*term).finishRollback)
	a.online = inAnySet(n, onlineMethod, n.onlineInSet)
	onlineMethod.Handle(&n.handlers, n.onlineInSet)
	nodedir.DescribeSetMethod.Handle(&n.handlers, n.describeSet)
	a.remove = inTermOfSet(n, removeMethod, (*term).remove)
	a.lead = inTermOfSet(n, leadMethod, (*term).transferLeadershipTo)
	a.compare = inTermOfSet(n, compareMethod, (*term).compareAll)
	a.comparison = inAnySet(n, getComparisonMethod, n.finishedComparison)
	getComparisonMethod.Handle(&n.handlers, n.finishedComparison)
	reportStatusMethod.Handle(&n.handlers, n.reportSetStatus)
	a.addGatewayKey = inTermOfSet(n, addGatewayKeyMethod, (*term).addGatewayKey)
	a.revokeGatewayKey = inTermOfSet(n, revokeGatewayKeyMethod, (*term).revokeGatewayKey)
	a.split = inTermOfSet(n, splitMethod, (*term).split)
	a.splitDone = inTermOfSet(n, splitDoneMethod, (*term).splitDone)
	a.replay = AtEachLeader(n, replayDeadLettersMethod, func(h *host.Host, _ struct{}) (int, error) { return h.ReplayDeadLetters() })
	a.clock = AtEachLeader(n, acceptClockMethod, func(h *host.Host, _ struct{}) (time.Duration, error) { return h.AcceptClock(), nil })
	a.budgetUsage = AtEachLeader(n, getBudgetsMethod, func(h *host.Host, t entity.Tenant) ([]host.BudgetUsage, error) { return h.BudgetUsage(t), nil })
	a.pendingEvents = AtEachLeader(n, pendingEventsMethod, func(h *host.Host, q pendingEventsRequest) ([]entity.JournalEntry, error) {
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

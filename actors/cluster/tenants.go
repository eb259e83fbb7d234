package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/cluster/gossip"
	"kith.example/actors/cluster/replica"
	"kith.example/actors/cluster/sets"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
)

// Every replica set serves every tenant. Set 0 assigns the numbers of configured tenants. Stored tenants are
// rows of entity.TenantRegistry, which the other sets copy from its owner.

// tenantRPCs holds the calls that keep the tenants of all nodes the same.
type tenantRPCs struct {
	number func(set uint16, lives map[string]uint64) (map[string]entity.Tenant, error)
	sync   func(set uint16, _ struct{}) (struct{}, error)
}

func (a *tenantRPCs) register(n *Node) {
	a.number = inAnySet(n, numberTenantsMethod, atLeader(n, numberTenantsMethod, func(lives map[string]uint64) (map[string]entity.Tenant, error) {
		return n.group.Load().addTenants(lives)
	}))
	a.sync = inTermOfSet(n, syncTenantsMethod, func(t *term, none struct{}) (struct{}, error) { return none, t.syncTenants() })
	changedTenantsMethod.Handle(&n.handlers, n.changedTenants)
}

// ConfiguredTenants returns the numbers of all tenants that were ever configured on any node, by name.
func (n *Node) ConfiguredTenants() (map[string]entity.Tenant, error) {
	if !n.Owned().Has(0) {
		return n.rpcs.tenants.number(0, nil)
	}
	if err := n.CatchUp(); err != nil {
		return nil, err
	}
	return entity.ReadConfiguredTenants(n.DB)
}

// SyncTenants waits until the acknowledged changes to stored tenants are in force on this node and on the
// leader of every reachable replica set. The remaining sets catch up when they are reachable again.
func (n *Node) SyncTenants() {
	if !n.Sharded() {
		return
	}
	_, err := sets.Each(n.Sets(), func(set uint16) (struct{}, error) { return n.rpcs.tenants.sync(set, struct{}{}) })
	if err = errors.Join(err, n.CatchUp()); err != nil {
		n.Log.Warn("a change to a tenant has not reached every replica set yet", "error", err)
	}
}

// numberTenants asks the leader to assign numbers to new tenants, and waits until the numbers are in the
// local store.
func (g *group) numberTenants(lives map[string]uint64) error {
	for waited := false; ; waited = true {
		if _, missing, err := host.NumberTenants(g.DB, lives); err != nil || len(missing) == 0 {
			return err
		}
		if g.failed.Load() {
			return errors.New("the node stopped before its new tenants were registered")
		}
		if _, err := g.rpcs.tenants.number(g.setID(), lives); err != nil && !waited {
			g.Log.Warn("waiting for a leader to register new tenants", "error", err)
		}
		time.Sleep(gossip.HeartbeatInterval)
	}
}

// addTenants stores the numbers of new tenants, and returns all numbers. It does not use the host, so it also
// works on a leader that is still starting up in numberTenants.
func (g *group) addTenants(lives map[string]uint64) (_ map[string]entity.Tenant, err error) {
	s := g.member.Status()
	if !s.Leading {
		return nil, transport.ErrNoLeader
	}
	var writes []entity.Write
	if g.setID() != 0 {
		writes, err = g.fetchTenantNumbers(lives)
	} else {
		g.changeMu.Lock()
		defer g.changeMu.Unlock()
		_, writes, err = host.NumberTenants(g.DB, lives)
	}
	if err == nil && len(writes) > 0 {
		err = g.propose(s.Term, &replica.Entry{Writes: writes})
	}
	if err != nil {
		return nil, proposalError(err)
	}
	return entity.ReadConfiguredTenants(g.DB)
}

// fetchTenantNumbers has set 0 number the tenants, and returns the writes that store the new numbers.
func (g *group) fetchTenantNumbers(lives map[string]uint64) (writes []entity.Write, err error) {
	addrs := slices.Clone(g.sets.Seeds) // A node that is starting has no clients of other sets yet.
	for _, set := range g.machine.Membership.Load().Sets {
		for i := 0; set.Shards.Has(0) && i < len(set.Members); i++ {
			addrs = append(addrs, set.Members[i].Addr)
		}
	}
	var numbers map[string]entity.Tenant
	if !slices.ContainsFunc(addrs, func(addr string) bool {
		ctx, cancel := context.WithTimeout(transport.WithSet(g.Ctx, 0), gossip.DownTimeout)
		defer cancel()
		numbers, err = numberTenantsMethod.Call(ctx, g.transport, transport.Address{Addr: addr}, lives)
		return err == nil
	}) {
		return nil, errors.Join(errors.New("replica set 0 has not assigned the numbers"), err)
	}
	known, err := entity.ReadConfiguredTenants(g.DB)
	for name, hash := range lives {
		if known[name] == 0 {
			writes = append(writes, entity.TenantRow(name, numbers[name], hash))
		}
	}
	return writes, err
}

// followTenants acts on the host.TenantState in the heartbeats of the other leaders, until the term ends.
func (t *term) followTenants() {
	h := t.runner
	for t.shards != entity.AllShards && transport.Sleep(t.ctx, gossip.HeartbeatInterval) {
		own := h.TenantState()
		outdated := false
		var deleted [entity.Shards]uint64 // stays 0 for the shards of an unreachable set
		for _, other := range append(t.sets.Heartbeats(), &gossip.Heartbeat{Shards: t.shards, Tenants: own}) {
			h.StartConsumers(other.Tenants)
			outdated = outdated || other.Tenants.Version > own.Version && other.Shards.Has(entity.TenantRegistry.Shard())
			for shard := range other.Shards.All() {
				deleted[shard] = max(deleted[shard], other.Tenants.Deleted)
			}
		}
		if h.Owns(entity.TenantRegistry) {
			h.FinishDeletions(slices.Min(deleted[:]))
		} else if outdated {
			if err := t.syncTenants(); err != nil && t.ctx.Err() == nil {
				t.Log.Warn("failed to copy the stored tenants from another replica set; retrying", "error", err)
			}
		}
	}
}

// syncTenants puts all acknowledged changes to stored tenants into force on this leader.
func (t *term) syncTenants() error {
	h := t.runner
	if h.Owns(entity.TenantRegistry) {
		return t.CatchUp()
	}
	t.tenantsMu.Lock()
	defer t.tenantsMu.Unlock()
	ctx, cancel := context.WithTimeout(t.ctx, gossip.DownTimeout)
	defer cancel()
	var changed pb.ListTenantsResponse
	encoded, err := callSet(ctx, t.group, entity.TenantRegistry.Shard(), changedTenantsMethod, h.TenantState().Version)
	if err == nil {
		err = proto.Unmarshal(encoded, &changed)
	}
	if err != nil || len(changed.Tenants) == 0 {
		return err
	}
	return h.CopyTenants(t.ctx, changed.Tenants)
}

// changedTenants returns the registry's rows after a version, as an encoded ListTenantsResponse. It does not
// page, because a part could contain a new tenant without the deletion that freed its name.
func (n *Node) changedTenants(after uint64) ([]byte, error) {
	if err := n.CatchUp(); err != nil {
		return nil, err
	}
	var changed pb.ListTenantsResponse
	view := n.DB.Snapshot()
	err := entity.ReadStoredTenants(view, after, func(row *pb.StoredTenant) { changed.Tenants = append(changed.Tenants, row) })
	if err = errors.Join(err, view.Close()); err != nil {
		return nil, err
	}
	return proto.Marshal(&changed)
}

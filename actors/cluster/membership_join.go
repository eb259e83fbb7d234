package cluster

import (
	"cmp"
	"context"
	"crypto/sha256"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/nodedir"
	"kith.example/actors/cluster/transport"
	"kith.example/actors/entity"
)

// Invite returns an invitation for one node. A single server first becomes a one-node cluster, using the
// listen address unless cluster.listen is configured.
func (n *Node) Invite(listen string) (string, error) {
	if err := n.bootstrap(listen, nil, 0); err != nil {
		return "", err
	}
	g := n.group.Load()
	i := membership.Invitation{Pin: g.transport.Pin, Secret: membership.Random(membership.NodeInvitation.SecretBytes), Addrs: []string{g.transport.Addr}}
	hash := sha256.Sum256(i.Secret)
	_, err := n.rpcs.invite(membership.InvitationRecord{Hash: hash[:], Until: n.Now().Add(membership.InvitationTTL).UTC()})
	return membership.NodeInvitation.Format(i), err
}

// bootstrap turns a single server into a one-node cluster without pausing commits. Commits that bypass the
// Raft log during the switch are still in every snapshot, because no node can join until the host has
// switched to the log.
func (n *Node) bootstrap(listen string, key []byte, replaces uint64) (err error) {
	n.bootstrapMu.Lock()
	defer n.bootstrapMu.Unlock()
	listen = cmp.Or(n.Settings.Listen, listen)
	switch {
	case n.Clustered():
		return nil
	case n.leaving.Load():
		return entity.ErrServerStopping
	case listen == "":
		return errClusterAddressRequired
	}
	if err := membership.CheckAddresses(listen, n.Settings.Advertise); err != nil {
		return errInvalidClusterAddress.With(err)
	}
	if key == nil {
		if key, err = nodedir.NewKey(n.Settings.SecretFile); err != nil {
			return err
		}
	}
	c := &nodedir.Identity{ID: membership.NewID(), Cluster: n.DB.Incarnation(), Key: key, Listen: listen}
	g, err := n.startGroup(c, func(addr string) error {
		return membership.BootstrapStore(n.DB, membership.Member{ID: c.ID, Name: n.Settings.NodeName(), Addr: addr}, replaces)
	})
	if err != nil {
		return err
	}
	g.machine.Mu.Lock()
	g.serve()
	g.machine.Mu.Unlock()
	g.begin()
	n.Log.Info("cluster created", "node", n.Settings.NodeName(), "address", g.transport.Addr)
	return nil
}

// Join implements clusterpb.ClusterServer.
func (s service) Join(ctx context.Context, req *clusterpb.JoinRequest) (*clusterpb.JoinResponse, error) {
	g := s.group
	a := membership.Admission{JoinRequest: req, HasKey: transport.SenderOf(ctx).Role == transport.RoleNode}
	if !a.HasKey {
		select {
		case g.joins <- struct{}{}:
			defer func() { <-g.joins }()
		default:
			return nil, errTooManyJoiningNodes
		}
	}
	if a.Id == 0 {
		return g.sendSetup(ctx, req)
	}
	given := &clusterpb.JoinResponse{Cluster: g.identity.Cluster, Key: g.identity.Key, Addresses: []string{g.transport.Addr}}
	var err error
	if a.Backup == "" {
		_, err = g.rpcs.admit(a)
	} else {
		given.Sets, err = g.rpcs.admitSet(0, a)
	}
	if err != nil {
		return nil, err
	}
	for _, p := range g.peers.All() {
		if p.ID != a.Id {
			given.Addresses = append(given.Addresses, p.Address().Addr)
		}
	}
	err = g.CatchUp()
	if err == nil {
		given.Files, err = g.Folders.ReadShared()
	}
	return given, err
}

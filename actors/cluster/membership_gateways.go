package cluster

import (
	"crypto/ed25519"
	"slices"

	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/replica"
	"kith.example/actors/cluster/transport"
)

// Gateways are not members: they come and go without a log entry. The membership holds only the keys with
// which they can connect. Any number of gateways can share a key, so that an autoscaler can start more.

const (
	// maxGatewayKeys limits the gateway invitations, because every change rewrites the whole membership.
	maxGatewayKeys = 128
)

// InviteGateway returns an invitation that admits any number of gateways until it is revoked, and the
// invitation's ID. For listen, see Invite.
func (n *Node) InviteGateway(listen string) (text, id string, err error) {
	if err := n.bootstrap(listen, nil, 0); err != nil {
		return "", "", err
	}
	g := n.group.Load()
	i := membership.Invitation{Pin: g.transport.Pin, Secret: membership.Random(membership.GatewayInvitation.SecretBytes), Addrs: []string{g.transport.Addr}}
	for _, p := range g.peers.All() {
		i.Addrs = append(i.Addrs, p.Address().Addr)
	}
	pin := transport.PinOf(ed25519.NewKeyFromSeed(i.Secret))
	id, err = n.rpcs.addGatewayKey(0, membership.GatewayKey{Pin: pin[:], Created: n.Now().UTC()})
	return membership.GatewayInvitation.Format(i), id, err
}

// RevokeGatewayInvitation disconnects the gateways that use an invitation, and rejects them from now on.
func (n *Node) RevokeGatewayInvitation(id string) error {
	_, err := n.rpcs.revokeGatewayKey(0, id)
	return err
}

func (t *term) addGatewayKey(k membership.GatewayKey) (id string, err error) {
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	next := t.machine.Membership.Load().Clone()
	if next.Backup != "" {
		return "", errRestoreInProgress
	}
	if len(next.GatewayKeys) >= maxGatewayKeys {
		return "", errTooManyGatewayInvitations.With(maxGatewayKeys)
	}
	next.GatewayKeys = append(next.GatewayKeys, k)
	return k.ID(), proposalError(t.propose(t.number, &replica.Entry{Membership: next}))
}

func (t *term) revokeGatewayKey(id string) (none struct{}, err error) {
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	next := t.machine.Membership.Load().Clone()
	i := slices.IndexFunc(next.GatewayKeys, func(k membership.GatewayKey) bool { return k.ID() == id })
	if i < 0 {
		return none, errGatewayInvitationNotFound.With(id)
	}
	next.GatewayKeys = slices.Delete(next.GatewayKeys, i, i+1)
	t.Log.Info("revoking gateway invitation", "invitation", id)
	return none, proposalError(t.propose(t.number, &replica.Entry{Membership: next}))
}

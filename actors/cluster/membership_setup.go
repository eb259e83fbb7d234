package cluster

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"net"
	"slices"

	grpcpeer "google.golang.org/grpc/peer"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/nodedir"
	"kith.example/actors/cluster/replica"
	"kith.example/actors/cluster/transport"
)

// sendSetup answers RequestSetup.
func (g *group) sendSetup(ctx context.Context, req *clusterpb.JoinRequest) (*clusterpb.JoinResponse, error) {
	forGateway := len(req.Secret) == membership.GatewayInvitation.SecretBytes
	var err error
	if forGateway {
		err = g.checkGatewaySecret(req.Secret)
	} else {
		err = g.checkNewNode(req)
	}
	if err != nil {
		return nil, err
	}
	setup, err := g.ExportSetup(forGateway)
	if err == nil && !forGateway {
		err = g.claimAndAudit(ctx, req)
	}
	if err != nil {
		return nil, err
	}
	return &clusterpb.JoinResponse{Files: map[string][]byte{nodedir.SetupFile: setup}}, nil
}

// claimAndAudit must succeed before a machine receives any key.
func (g *group) claimAndAudit(ctx context.Context, req *clusterpb.JoinRequest) error {
	from, _ := grpcpeer.FromContext(ctx)              // Every handler's context has a peer.
	ip, _, _ := net.SplitHostPort(from.Addr.String()) // It tells clones of one disk image apart.
	if _, err := g.rpcs.claim(setupClaim{req.Secret, req.Name, slices.Concat([]byte(ip), req.Machine)}); err != nil {
		g.Log.Warn("refused to send the configuration to a machine with an invitation", "node", req.Name, "address", ip, "error", err)
		return err
	}
	g.Log.Info("sending the configuration and its keys to an invited machine", "node", req.Name, "address", ip)
	return g.AuditSetup(req.Name, ip)
}

// A setupClaim asks the leader to reserve an invitation for one machine.
type setupClaim struct {
	Secret  []byte
	Name    string
	Machine []byte
}

func (t *term) claimInvitation(c setupClaim) (none struct{}, err error) {
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	next := t.machine.Membership.Load().Clone()
	claimed := membership.InvitationHash(c.Secret, []byte(c.Name), c.Machine)
	switch i := next.FindInvitation(c.Secret, t.Now()); {
	case i == nil || i.UsedBy != 0:
		return none, membership.ErrClusterInvitationExpired
	case bytes.Equal(i.Hash, claimed):
		return none, nil
	case i.IsClaimed():
		return none, membership.ErrClusterInvitationClaimed
	default:
		i.Hash = claimed
		return none, proposalError(t.propose(t.number, &replica.Entry{Membership: next}))
	}
}

// checkGatewaySecret needs no leader, like a gateway's handshake.
func (g *group) checkGatewaySecret(seed []byte) error {
	if g.roleOf(transport.PinOf(ed25519.NewKeyFromSeed(seed))) != transport.RoleGateway {
		return errGatewayInvitationRevoked
	}
	return nil
}

// checkNewNode finds the mistakes for which the leader would reject the node at its first start.
func (g *group) checkNewNode(req *clusterpb.JoinRequest) error {
	if err := g.CatchUp(); err != nil {
		return err
	}
	r := g.machine.Membership.Load()
	if i := r.FindInvitation(req.Secret, g.Now()); i == nil || i.UsedBy != 0 {
		return membership.ErrClusterInvitationExpired
	}
	if !membership.ValidName.MatchString(req.Name) {
		return membership.ErrInvalidName
	}
	if m, set := r.InOtherSet(req.Name); m != nil {
		return transport.ErrNodeInOtherSet.With(req.Name, set)
	}
	if m := r.ByName(req.Name); m != nil && g.alive(m.ID) {
		return errNodeNameInUse.With(req.Name)
	}
	return nil
}

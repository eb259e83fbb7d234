package cluster

import (
	"bytes"
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"kith/actors/cluster/clusterpb"
)

// A new machine needs a configuration before it can join. It requests one with a Join call that has no member ID,
// which changes nothing in the cluster and does not use up the invitation. Older nodes reject such a call.

// setupFile is the only file in the response to that call.
const setupFile = "setup"

// RequestSetup returns the result of Config.ExportSetup on a node that the invitation in s.Join names, and that
// node's address. It fails if the invitation is not valid, or if a running node already has the name in s.
func RequestSetup(ctx context.Context, s Settings) (setup []byte, addr string, err error) {
	kind := nodeInvitation
	if s.IsGateway() {
		kind = gatewayInvitation
	}
	if len(s.Join) == 0 || !kind.matches(s.Join[0]) {
		return nil, "", errors.New("this is not an invitation; create one on a node with kith cluster invite")
	}
	i, err := kind.parse(s.Join[0])
	if err != nil {
		return nil, "", errors.New("the invitation is incomplete or mistyped; copy it again")
	}
	t := &transport{pin: i.pin}
	defer t.close()
	var refused, unreachable error
	for _, addr := range slices.Concat(i.addrs, s.Join[1:]) {
		asking, cancel := context.WithTimeout(ctx, rpcTimeout)
		given, err := t.client(address{addr: addr}).Join(asking, &clusterpb.JoinRequest{Name: s.name(), Secret: i.secret})
		cancel()
		switch {
		case err == nil:
			return given.Files[setupFile], addr, nil
		case errors.Is(err, errNodeCannotJoin):
			refused = cmp.Or(refused, fmt.Errorf("the node at %s is too old to send its configuration; upgrade it", addr))
		case isRemote(err), errors.Is(err, errWrongKey), errors.Is(err, errStorageFormatMismatch):
			refused = cmp.Or(refused, err)
		default:
			unreachable = cmp.Or(unreachable, fmt.Errorf("cannot reach the node at %s: %w; start it, and open that port to this machine", addr, err))
		}
	}
	return nil, "", cmp.Or(refused, unreachable)
}

// sendSetup answers RequestSetup.
func (g *group) sendSetup(req *clusterpb.JoinRequest) (*clusterpb.JoinResponse, error) {
	forGateway := len(req.Secret) == gatewayInvitation.secretBytes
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
	if err != nil {
		return nil, err
	}
	if !forGateway {
		g.Log.Info("sending the configuration and its keys to an invited machine", "node", req.Name)
	}
	return &clusterpb.JoinResponse{Files: map[string][]byte{setupFile: setup}}, nil
}

// checkGatewaySecret needs no leader, like a gateway's handshake.
func (g *group) checkGatewaySecret(seed []byte) error {
	if g.roleOf(pinOf(ed25519.NewKeyFromSeed(seed))) != roleGateway {
		return errGatewayInvitationRevoked
	}
	return nil
}

// checkNewNode finds the mistakes for which the leader would reject the node at its first start.
func (g *group) checkNewNode(req *clusterpb.JoinRequest) error {
	if err := g.CatchUp(); err != nil {
		return err
	}
	r := g.machine.membership.Load()
	hash := sha256.Sum256(req.Secret)
	if !slices.ContainsFunc(r.Invitations, func(i invitationRecord) bool {
		return bytes.Equal(i.Hash, hash[:]) && i.UsedBy == 0 && !g.Now().After(i.Until)
	}) {
		return errClusterInvitationExpired
	}
	if m, set := r.inOtherSet(req.Name); m != nil {
		return errNodeInOtherSet.With(req.Name, set)
	}
	if m := r.byName(req.Name); m != nil && g.alive(m.ID) {
		return errNodeNameInUse.With(req.Name)
	}
	return nil
}

// DefaultName returns the name of a node or gateway without the setting cluster.name.
func DefaultName() string { return Settings{}.name() }

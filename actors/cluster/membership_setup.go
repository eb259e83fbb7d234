package cluster

import (
	"bytes"
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	grpcpeer "google.golang.org/grpc/peer"

	"kith.example/actors/cluster/clusterpb"
)

// A new machine needs a configuration before it can join. It requests one with a Join call that has no member ID,
// which older nodes reject. A node's configuration includes the encryption key, so the first such call claims the
// invitation: only that machine can repeat the call, and only a node with its name can join.

// setupFile is the only file in the response to that call.
const setupFile = "setup"

// RequestSetup returns the result of Config.ExportSetup on a node that the invitation in s.Join names, and that
// node's address. It fails if the invitation is not valid, or if a running node already has the name in s.
// machine is a description of this machine that is the same for each attempt. Only a hash of it is sent.
func RequestSetup(ctx context.Context, s Settings, machine string) (setup []byte, addr string, err error) {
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
	if !validName.MatchString(s.name()) { // The invitation would be bound to a name that cannot join.
		return nil, "", errInvalidName
	}
	digest := sha256.Sum256(slices.Concat(i.secret, []byte(machine)))
	req := &clusterpb.JoinRequest{Name: s.name(), Secret: i.secret, Machine: digest[:]}
	t := &transport{pin: i.pin}
	defer t.close()
	var refused, unreachable error
	for _, addr := range slices.Concat(i.addrs, s.Join[1:]) {
		asking, cancel := context.WithTimeout(ctx, rpcTimeout)
		given, err := t.client(address{addr: addr}).Join(asking, req)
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
func (g *group) sendSetup(ctx context.Context, req *clusterpb.JoinRequest) (*clusterpb.JoinResponse, error) {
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
	if err == nil && !forGateway {
		err = g.claimAndAudit(ctx, req)
	}
	if err != nil {
		return nil, err
	}
	return &clusterpb.JoinResponse{Files: map[string][]byte{setupFile: setup}}, nil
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
	next := t.machine.membership.Load().clone()
	claimed := invitationHash(c.Secret, []byte(c.Name), c.Machine)
	switch i := next.invitation(c.Secret, t.Now()); {
	case i == nil || i.UsedBy != 0:
		return none, errClusterInvitationExpired
	case bytes.Equal(i.Hash, claimed):
		return none, nil
	case i.isClaimed():
		return none, errClusterInvitationClaimed
	default:
		i.Hash = claimed
		return none, proposalError(t.propose(t.number, &entry{membership: next}))
	}
}

// invitationHash concatenates the SHA-256 of each part.
func invitationHash(parts ...[]byte) (hash []byte) {
	for _, part := range parts {
		sum := sha256.Sum256(part)
		hash = append(hash, sum[:]...)
	}
	return hash
}

func (i *invitationRecord) isClaimed() bool { return len(i.Hash) > sha256.Size }

// invitation returns the unexpired invitation with the given secret, or nil.
func (r *membership) invitation(secret []byte, now time.Time) *invitationRecord {
	hash := invitationHash(secret)
	i := slices.IndexFunc(r.Invitations, func(i invitationRecord) bool { return bytes.HasPrefix(i.Hash, hash) && !now.After(i.Until) })
	if i < 0 {
		return nil
	}
	return &r.Invitations[i]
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
	if i := r.invitation(req.Secret, g.Now()); i == nil || i.UsedBy != 0 {
		return errClusterInvitationExpired
	}
	if !validName.MatchString(req.Name) {
		return errInvalidName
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

package nodedir

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/membership"
	"kith.example/actors/cluster/transport"
)

// A new machine needs a configuration before it can join. It requests one with a Join call that has no member ID.
// A node's configuration includes the encryption key, so the first such call claims the
// invitation: only that machine can repeat the call, and only a node with its name can join.

// SetupFile is the only file in the response to that call.
const SetupFile = "setup"

// RequestSetup returns the result of Config.ExportSetup on a node that the invitation in s.Join names, and that
// node's address. It fails if the invitation is not valid, or if a running node already has the name in s.
// machine is a description of this machine that is the same for each attempt. Only a hash of it is sent.
func RequestSetup(ctx context.Context, s membership.Settings, machine string) (setup []byte, addr string, err error) {
	kind := membership.NodeInvitation
	if s.IsGateway() {
		kind = membership.GatewayInvitation
	}
	if len(s.Join) == 0 || !kind.Matches(s.Join[0]) {
		return nil, "", errors.New("this is not an invitation; create one on a node with kith cluster invite")
	}
	i, err := kind.Parse(s.Join[0])
	if err != nil {
		return nil, "", errors.New("the invitation is incomplete or mistyped; copy it again")
	}
	if !membership.ValidName.MatchString(s.NodeName()) { // The invitation would be bound to a name that cannot join.
		return nil, "", membership.ErrInvalidName
	}
	digest := sha256.Sum256(slices.Concat(i.Secret, []byte(machine)))
	req := &clusterpb.JoinRequest{Name: s.NodeName(), Secret: i.Secret, Machine: digest[:]}
	t := &transport.Client{Pin: i.Pin}
	defer t.Close()
	var refused, unreachable error
	for _, addr := range slices.Concat(i.Addrs, s.Join[1:]) {
		asking, cancel := context.WithTimeout(ctx, transport.RPCTimeout)
		given, err := t.To(transport.Address{Addr: addr}).Join(asking, req)
		cancel()
		switch {
		case err == nil:
			return given.Files[SetupFile], addr, nil
		case transport.IsRemote(err), errors.Is(err, transport.ErrWrongKey), errors.Is(err, transport.ErrStorageFormatMismatch):
			refused = cmp.Or(refused, err)
		default:
			unreachable = cmp.Or(unreachable, fmt.Errorf("cannot reach the node at %s: %w; start it, and open that port to this machine", addr, err))
		}
	}
	return nil, "", cmp.Or(refused, unreachable)
}

package rollback

import (
	"errors"
	"fmt"

	"kith.example/actors/entity"
	"kith.example/actors/host"
	"kith.example/actors/pb"
	"kith.example/internal/datadir"
)

// repeatRevocations repeats the sign-outs, bans and deletions that kith restore has found after the restored state, and waits
// until settled returns true. It must run before clients or timers can add messages, whose seqs the commands might name.
func (r *Reapplier) repeatRevocations(settled func() bool) error {
	lines, err := datadir.ReadRevocations(r.Config.DataDir, r.Config.Keyring)
	if err != nil || len(lines) == 0 {
		return err
	}
	h := r.Host.Leading()
	if h == nil {
		return errors.New("this node does not lead its replica set yet")
	}
	r.Log.Info("repeating revocations on the restored store before serving", "commands", len(lines))
	refused := map[string]int{}
	for _, line := range lines {
		call, err := r.Host.Registry.DecodeRevocation(line)
		if err != nil {
			return fmt.Errorf("repeat the revocations in %s: %w", datadir.RevocationsFile, err)
		}
		if err := repeatRevocation(h, call); err != nil {
			refused[call.Method.Name+": "+entity.Public(err).Reason]++
		}
	}
	for what, count := range refused {
		r.Log.Info("revocations had no effect, usually because their target is newer than the restored state", "result", what, "commands", count)
	}
	waitUntilIdle(settled, settleFor, r.Log)
	if err := r.Draining.Err(); err != nil { // The next start repeats them.
		return err
	}
	return datadir.WriteRevocations(r.Config.DataDir, r.Config.Keyring, nil)
}

// repeatRevocation runs one call. If its caller has gained the right to make it only after the restored state, such as a new
// moderator, the tenant makes it instead.
func repeatRevocation(h *host.Host, call *entity.Call) error {
	_, err := host.Await(h.Submit, call)
	if err == nil || call.Method.AsTenant == pb.Op_SCOPE_UNSPECIFIED {
		return err
	}
	asTenant := *call
	asTenant.Caller = entity.KeyCaller(call.To.Tenant, "restore", "")
	asTenant.Caller.Repeated = true
	if _, tenantErr := host.Await(h.Submit, &asTenant); tenantErr == nil {
		return nil
	}
	return err
}
